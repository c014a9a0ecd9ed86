/* The texts that muster prints about itself: --help in its forms, --version,
 * --list_plugins. */
#ifndef MU_PROCESS_STARTUP_HELP_H
#define MU_PROCESS_STARTUP_HELP_H

#include <muster/buf.h>

struct flags;
struct loader;

struct startup_ask {
    /* The topic of --help, such as "all", "man" or "man1". It is "" for --help without a
     * topic, and NULL if --help was not given. */
    const char *help;
    bool version, list_plugins;
};

/* The help of a subcommand: its flags, and those of the plugins that it would load. */
void startup_help(const struct flags *f, uint32_t command, struct mu_buf *out);
/* Print the texts that startup_help() does not cover: the overview, the help topics, the
 * version and the list of plugins. command is 0 if there is no subcommand. Returns false
 * after an error, and appends the reason to errors: no subcommand, an unknown topic, or a
 * file that is not a plugin. */
bool startup_print(const struct startup_ask *ask,
                   uint32_t command,
                   struct loader *loader,
                   struct mu_buf *out,
                   struct mu_buf *errors);

#endif
