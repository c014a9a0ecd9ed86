/* Compose files for the commands: `muster convert`, and the reading that `muster apply`
 * and `muster diff` use. */
#ifndef MU_CLI_TRANSLATE_COMPOSE_H
#define MU_CLI_TRANSLATE_COMPOSE_H

#include <stdbool.h>
#include <stddef.h>

#include "cli/translate/stack.h"

struct cli_images;
struct cli_session;

/* Whether the document of a file is Compose's, and not a definition. */
bool cli_is_compose(const json_t *document);
/* Read the files as one project, with the session's --name, --env-file, --profile
 * and --network. It asks the masters for the project's form, and builds into `images`.
 * Prints warnings and errors, and returns the exit status. On success, the caller
 * releases `out`. The object `inputs` remembers the files for a further call, because a
 * pipe can be read only once. With `restarting` (struct cmp_request), the call prints
 * only errors. */
int cli_compose_read(struct cli_session *s,
                     const char *const *paths,
                     size_t count,
                     struct cli_images *images,
                     json_t *inputs,
                     const json_t *restarting,
                     struct cli_stack *out);

int cli_convert(struct cli_session *s);

#endif
