/* The texts that muster prints about itself: --help in its forms, --version,
 * --list_plugins. */
#ifndef MU_PROCESS_STARTUP_HELP_H
#define MU_PROCESS_STARTUP_HELP_H

#include <muster/buf.h>

#include "system/programs.h"

struct flags;
struct loader;
struct mu_plugin;

/* The help of a subcommand: its flags, and those of the plugins that it would load. */
void startup_help(const struct flags *f, uint32_t command, struct mu_buf *out);
/* The heading of a plugin's flags. The caller frees it. */
char *startup_plugin_title(const struct mu_plugin *p);
/* Print the texts that startup_help() does not cover: the help topics, the version and
 * the list of plugins. command is 0 if there is no subcommand. Returns false after an
 * error, and appends the reason to errors: an unknown topic, a text that the command line
 * prints (cli/daemon.c), or a file that is not a plugin. */
bool startup_print(const struct programs_ask *ask,
                   uint32_t command,
                   struct loader *loader,
                   struct mu_buf *out,
                   struct mu_buf *errors);

#endif
