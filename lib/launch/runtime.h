/* Decides whether the runtime of a host suits a definition. All placement asks here,
 * through match_kind(). Pure, apart from the view that the request names.
 *
 * A host runs the type DOCKER in an engine, or natively. A native host takes no task that
 * needs an engine. And it yields to the hosts with an engine that could take the task,
 * present or away, unless it is an equal. So an upgrade or an outage moves no task to
 * another runtime. */
#ifndef MU_LAUNCH_RUNTIME_H
#define MU_LAUNCH_RUNTIME_H

#include "launch/matcher.h"

/* Return true if the host's runtime cannot start the app or must leave it to others. Then
 * out->text says why, and out->yields and out->needs_engine tell the cases apart. */
bool runtime_bars(const struct match_request *in, struct match_result *out);
/* The hosts with an engine, present or away, that meet the constraints of `app` and can
 * have its volumes. */
struct runtime_engines {
    const struct mu_app *app;
    const char *hostname; /* may be NULL */
    bool has_named_host, has_other_host;
};
/* The callback for PLUG_Q_ENGINE_HOSTS that fills a struct runtime_engines. */
void runtime_note_engine(void *engines, const void *row);

/* The leader's views PLUG_Q_ENGINE_HOSTS, MU_Q_AGENTS and MU_Q_HOMES. */
struct runtime_cluster {
    int (*query)(
        const void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg);
    const void *arg;
    int64_t wall_ms;
};
/* Return true if the definition needs an engine, and no host of the cluster, present or
 * away, could ever run it, or if the host of its volumes lacks an ability. Then append
 * the setting, the reason and a remedy to out_why, which may be NULL. In doubt the result
 * is false, as in a cluster without agents. `like` is NULL, or another app whose volumes
 * the tasks get. */
bool runtime_has_no_host(const struct runtime_cluster *c,
                         const struct mu_app *app,
                         const char *like,
                         struct mu_buf *out_why);

/* Append what runtime_bars() reads of the app, for match_put_key(). */
void runtime_put_key(const struct mu_app *app, struct mu_buf *out);

#endif
