/* Passes requests on to agents. A request about a task is sent to the agent that runs the
 * task. A request below /muster/nodes/{id}/agent/ is sent to the HTTP server of that
 * agent. The agents need no open port, because each agent opens the connection to the
 * master itself. */
#ifndef MST_AGENTS_H
#define MST_AGENTS_H

#include "instance.h"
#include "kit/relay_veto.h"

void mst_agents_init(struct mst *m);
/* Pass the request on to the agent with this path. If `path` is NULL, the request keeps
 * its own path. The agent trusts its master, so check the user's permissions first. */
void mst_pass_to_agent(struct mst *m,
                       struct mu_http_exchange *x,
                       const char *agent_id,
                       const char *path);
/* The same. veto gets m, and its text is a sentence without the full stop. */
void mst_pass_with_veto(struct mst *m,
                        struct mu_http_exchange *x,
                        const char *agent_id,
                        const char *path,
                        plug_relay_veto_cb veto);
/* The same with the request's own path, and another body. veto may be NULL. */
void mst_pass_with_body(struct mst *m,
                        struct mu_http_exchange *x,
                        const char *agent_id,
                        const char *body,
                        plug_relay_veto_cb veto);
void mst_on_task_rest(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req);
void mst_on_node_rest(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req);
void mst_on_node_reboot(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);

#endif
