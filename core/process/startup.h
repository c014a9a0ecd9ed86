/* Turns the command line into checked options and loaded plugins, or into a text to print
 * (help, version, errors). It creates no plugin and opens no sockets, so that tests can
 * call it like any function. Main thread, before the loop exists.
 */
#ifndef MU_PROCESS_STARTUP_H
#define MU_PROCESS_STARTUP_H

#include <muster/buf.h>

#include "log/log_tool.h"
#include "process/plugin_life.h"

struct flags;
struct loader;

struct startup_input {
    int argc; /* argv[0] is the program */
    const char *const *argv;
    const char *const *envp;
    /* the default directories, searched after --plugin_dir */
    const char *const *plugin_dirs;
    size_t plugin_dir_count;
    /* limits of open files at the start; 0: unknown */
    uint64_t descriptors_soft, descriptors_hard;
};

enum startup_outcome {
    STARTUP_RUN = 0, /* start the roles with the options in struct startup */
    STARTUP_LOG,     /* call log_tool_run */
    STARTUP_PRINTED, /* print the buffer `out`; exit status 0 */
    STARTUP_REFUSED, /* print the buffer `errors`; exit status 1 */
    /* No command, or an unknown one: print the buffer `errors`; exit status 2. Commands
     * such as `muster app` also exit with 2 if their command line is wrong. */
    STARTUP_NO_COMMAND,
};

struct startup {
    uint32_t command; /* enum options_command; 0: none given */
    struct loader *loader;
    struct flags *flags;
    struct flags *master_flags; /* for the masters' election plugin; NULL: none */
    struct mu_flag *core_table;
    const struct mu_flags *core;
    struct options options; /* of STARTUP_RUN */
    struct log_tool log;    /* of STARTUP_LOG */
    struct plugin_choice choices[RUNTIME_PLUGINS_MAX];
    size_t choice_count;
    struct mu_pairs switch_helps; /* an extension's name, and the help of its switch */
    struct mu_flag switches[RUNTIME_EXTENSIONS_MAX + 1];
    const struct mu_scheduler_dialect *dialect; /* of `muster scheduler` */
    uint64_t descriptors_soft, descriptors_hard;
    struct mu_buf out, errors, warnings;
    struct mu_buf left_out; /* a line for each wanted plugin that is not loaded */
};

/* Fill s, which must be zeroed. The caller releases s after every outcome. */
enum startup_outcome startup_prepare(struct startup *s, const struct startup_input *in);
void startup_release(struct startup *s);

#endif
