/* `muster node drain`, `undrain`, `remove` and `confirm`. */
#ifndef MU_CLI_DRAIN_H
#define MU_CLI_DRAIN_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;

/* Find an agent by its host or its id. A host that was installed anew has a dead agent
 * and a live one, and prefers_dead chooses between them. The caller owns *out. */
int cli_find_node(struct cli_session *s,
                  const char *wanted,
                  bool prefers_dead,
                  json_t **out);
/* Does this answer of /muster/nodes show the agent as connected? */
bool cli_node_is_live(const json_t *answer, const char *id);
int cli_node_mark_gone(struct cli_session *s, const char *id);

int cli_node_drain(struct cli_session *s);
int cli_node_undrain(struct cli_session *s);
int cli_node_remove(struct cli_session *s);
int cli_node_confirm(struct cli_session *s);

#endif
