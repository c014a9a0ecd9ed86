/* See hosts.h. */
#include "definitions/jobs/hosts.h"

#include "base/alloc.h"
#include "launch/runtime.h"

/* Everybody may see the agents, but not the volumes of every app. */
static int query_as_viewer(
    const void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    const struct plug_viewer *v = arg;
    return type == MU_Q_HOMES ? plug_view(v, type, key, cb, cb_arg)
                              : v->core->query(v->core, type, key, cb, cb_arg);
}

static bool job_has_no_host(const struct plug_viewer *v,
                            const struct job *job,
                            struct mu_buf *out_why)
{
    const struct runtime_cluster cluster = {query_as_viewer, v,
                                            v->host->wall_ms(v->host)};
    return runtime_has_no_host(&cluster, job->task,
                               job->has_like_volumes ? job->like : NULL, out_why);
}

char *job_describe_hostless(const struct plug_viewer *v,
                            const struct job *next,
                            const struct job *stored,
                            bool *out_is_new)
{
    MU_AUTO_BUF(why, 8192);
    if (!job_has_no_host(v, next, &why)) {
        return NULL;
    }
    *out_is_new = stored == NULL || !job_has_no_host(v, stored, NULL);
    return mu_xasprintf("The job %s could not run: %s", next->id, mu_buf_str(&why));
}
