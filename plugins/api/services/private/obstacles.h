/* Says in sentences what is wrong with the private network: why a host can run no task of
 * it, and why two hosts cannot talk. It also tells schedulers when an obstacle has
 * changed. Loop thread only. */
#ifndef PRL_OBSTACLES_H
#define PRL_OBSTACLES_H

#include "network.h"

enum prl_obstacle {
    PRL_NO_OBSTACLE,
    PRL_NOT_YET, /* a report that is not overdue */
    PRL_OFF,
    PRL_NO_REPORT,
    PRL_NO_SERVICES,
    PRL_NO_FEED,
    PRL_OWN,
    PRL_CONFLICT,
    PRL_NO_TUNNEL,
    PRL_NO_STORE,
    PRL_FULL,
    PRL_CUT_OFF,
    PRL_OBSTACLES
};

/* Append a sentence without its full stop, unless the result is PRL_NO_OBSTACLE. */
enum prl_obstacle
prl_obstacle_of(const struct prl_network *n, const char *agent_id, struct mu_buf *text);
/* The same for a host whose engine cannot join. Returns whether it has appended one. */
bool prl_engine_obstacle_of(const struct prl_network *n,
                            const char *agent_id,
                            struct mu_buf *text);
/* Whether the report's obstacle is a fault. That of a gateway without names is none. */
bool prl_is_hindered(const struct prl_network *n,
                     const char *id,
                     const struct svc_node *report);
/* If only one direction is closed, the host at the open end still has handshakes, and
 * gets no answer. So both directions decide. Returns an enum svc_path. */
uint32_t prl_path_state(const struct prl_network *n,
                        const char *from,
                        const char *to,
                        const struct prl_path *path);
/* Append such a sentence for a fault of the path between two peers. */
void prl_path_explain(const struct prl_network *n,
                      const char *from,
                      const char *to,
                      const struct prl_path *path,
                      struct mu_buf *text);
/* Add a few sentences, in the form of <muster/problems.h>. */
void prl_problems(const struct prl_network *n, struct mu_strings *out);
/* The same without the paths. */
void prl_host_problems(const struct prl_network *n, struct mu_strings *out);
/* The same for facts that are no faults. */
void prl_advice(const struct prl_network *n, struct mu_strings *out);

/* The interface "network_hosts" of <muster/network.h>. A zeroed struct is ready. */
struct prl_askers {
    struct prl_watch {
        void (*cb)(void *arg, const char *agent_id);
        void *arg;
    } * watches;
    size_t watch_count;
    struct mu_map refused; /* an agent's id -> the sentence that a scheduler has got */
};
bool prl_askers_ask(struct prl_askers *a,
                    const struct prl_network *n,
                    const char *agent_id,
                    bool is_for_engine,
                    struct mu_buf *text);
void prl_askers_watch(struct prl_askers *a, struct prl_watch watch);
/* Look at the touched agents, or at all that were refused. */
void prl_askers_tell(struct prl_askers *a, struct prl_network *n, bool of_all);
void prl_askers_release(struct prl_askers *a);

#endif
