/* `muster template` copies a directory that is embedded in this binary into a project.
 * It needs no cluster, and knows nothing about the content. cli/meson.build lists the
 * files, which are text. */
#ifndef MU_CLI_TEMPLATE_H
#define MU_CLI_TEMPLATE_H

struct cli_session;

int cli_template(struct cli_session *s);

#endif
