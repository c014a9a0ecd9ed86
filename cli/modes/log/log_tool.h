/* The command `muster log`. It asks a registry plugin about the contents of its files
 * while no master uses these files. The plugin knows the format. The core gives the
 * plugin functions to read and replace journals, and prints the answer. Runs on the main
 * thread without a loop. */
#ifndef MU_LOG_LOG_TOOL_H
#define MU_LOG_LOG_TOOL_H

#include <muster/buf.h>
#include <muster/flag.h>
#include <muster/kind/registry.h>

struct mu_plugin;

struct log_tool {
    uint32_t question, bits;                 /* of struct mu_registry_inspection */
    const char *work_dir, *store, *registry; /* these belong to the flags */
    const struct mu_registry_ops *ops;
};

/* The usage text with an explanation of the actions. */
const char *log_tool_usage(void);
/* Check the command line. action is the word after "log", or NULL if there is none. If
 * there are mistakes, append one line for each to errors and return MU_E_INVALID. */
MU_NODISCARD int log_tool_prepare(const char *action,
                                  const struct mu_flags *flags,
                                  struct log_tool *out,
                                  struct mu_buf *errors);
/* Choose the registry plugin that reads the files. Returns MU_E_UNSUPPORTED if the plugin
 * has no inspect(). */
MU_NODISCARD int
log_tool_bind(struct log_tool *t, const struct mu_plugin *plugin, struct mu_error *err);
/* Print the answer to stdout and append problems to errors. Returns the exit status. */
int log_tool_run(const struct log_tool *t, struct mu_buf *errors);

#endif
