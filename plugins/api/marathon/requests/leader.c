/* See leader.h. */
#include "requests/leader.h"

#include <stdio.h>
#include <string.h>

#include "apps/job_view.h"
#include "kit/no_work.h"

struct readiness {
    struct mrt *m;
    bool recovered;
};

static void on_scheduler(void *arg, const void *row)
{
    const struct mu_scheduler_row *r = row;
    struct readiness *x = arg;
    x->recovered = r->recovered;
    (void)snprintf(x->m->role, sizeof(x->m->role), "%s", r->role == NULL ? "*" : r->role);
}

static void write_address(char *out, size_t cap, const char *host, uint32_t port)
{
    bool is_ip6 = strchr(host, ':') != NULL;
    /* RFC 3986, section 3.2.2: an IPv6 address in a URL is written in brackets, because
     * it contains colons itself. */
    (void)snprintf(out, cap, is_ip6 ? "[%.*s]:%u" : "%.*s:%u", MRT_NAME_MAX - 1, host,
                   (unsigned)port);
}

static bool is_given(const char *text)
{
    return text != NULL && text[0] != '\0';
}

static void on_process(void *arg, const void *row)
{
    const struct mu_process_row *r = row;
    struct mrt *m = arg;
    const char *host = is_given(r->hostname) ? r->hostname : r->ip;
    /* A master that waits for its Marathon port serves this API on its Mesos port. */
    uint32_t port = r->marathon_port != 0 ? r->marathon_port : r->master_port;
    if (host != NULL && port != 0) {
        write_address(m->self, sizeof(m->self), host, port);
        m->is_self_final = r->marathon_port != 0;
    }
}

int mrt_refresh_leadership(struct mrt *m)
{
    struct readiness x = {m, false};
    if (!m->is_self_final) {
        (void)m->core->query(m->core, MU_Q_PROCESS, NULL, on_process, m);
    }
    int rc = m->core->query(m->core, MU_Q_SCHEDULER, NULL, on_scheduler, &x);
    /* Only the leading master has an app scheduler that answers. */
    m->leads = rc >= 0;
    if (rc < 0) {
        return rc;
    }
    /* A new leader first reads its state. Until then, its answers would say that there
     * are no apps. */
    return x.recovered ? 0 : MU_E_UNAVAILABLE;
}

int mrt_readiness_for(const struct mrt_request *rq, int code)
{
    const struct mu_core *core = rq->m->core;
    struct readiness x = {rq->m, false};
    /* While the jobs are loaded, every id gives this answer. */
    if (rq->needs_jobs &&
        core->query(core, PLUG_Q_JOB, "", plug_ignore_row, NULL) == MU_E_UNAVAILABLE) {
        return MU_E_UNAVAILABLE;
    }
    if (code == MU_E_UNAVAILABLE && rq->changes_one_app) {
        (void)core->query(core, MU_Q_SCHEDULER, rq->id, on_scheduler, &x);
    }
    return x.recovered ? 0 : code;
}

/* Like an agent, this master connects to the leader by IP address, because this host may
 * not be able to resolve the leader's name. Answers to clients contain the name. */
static void on_master(void *arg, const void *row)
{
    const struct mu_master_row *r = row;
    const struct mu_member *l = r->leader;
    struct mrt_leader *out = arg;
    if (l == NULL || (!is_given(l->hostname) && !is_given(l->ip))) {
        return;
    }
    const char *name = is_given(l->hostname) ? l->hostname : l->ip;
    write_address(out->name, sizeof(out->name), name,
                  l->app_port != 0 ? l->app_port : l->port);
    if (l->app_port != 0) {
        write_address(out->target, sizeof(out->target), is_given(l->ip) ? l->ip : name,
                      l->app_port);
    }
    out->is_self = r->id != NULL && l->id != NULL && strcmp(r->id, l->id) == 0;
}

bool mrt_find_leader(struct mrt *m, struct mrt_leader *out)
{
    *out = (struct mrt_leader){.is_self = false};
    /* This sets m->leads and m->self, which the test below reads. */
    (void)mrt_refresh_leadership(m);
    if (m->leads && m->self[0] != '\0') {
        memcpy(out->name, m->self, sizeof(out->name));
        memcpy(out->target, m->self, sizeof(out->target));
        out->is_self = true;
    } else {
        (void)m->core->query(m->core, MU_Q_MASTER, NULL, on_master, out);
    }
    return out->target[0] != '\0';
}

static void on_registry(void *arg, const void *row)
{
    const struct mu_registry_row *r = row;
    if (r->waiting_for != NULL) {
        (void)mu_buf_puts(arg, r->waiting_for);
    }
}

void mrt_registry_why(struct mrt *m, struct mu_buf *out)
{
    (void)m->core->query(m->core, MU_Q_REGISTRY, "apps", on_registry, out);
}
