/* See master.h. */
#include "master.h"

#include <stdio.h>

#include "answers.h"
#include "leader.h"
#include "long_answer.h"
#include "objects.h"
#include "query.h"

static void pid_text(const char *ip, uint32_t port, char *out, size_t size)
{
    (void)snprintf(out, size, "master@%s:%u", ip == NULL ? "" : ip, port);
}

/* ---- the master itself ---- */

static void write_count(struct mu_jw *w, const char *key, uint32_t n)
{
    mu_jw_key(w, key);
    /* Mesos writes these counts as doubles. */
    mu_jw_milli_double(w, (int64_t)n * 1000);
}

static void write_leader(struct mu_jw *w, const struct mu_member *leader)
{
    char pid[320];
    pid_text(leader->ip, leader->port, pid, sizeof(pid));
    /* Older clients parse this address. leader_info has the same data in separate
     * members. */
    mu_jw_kv_string(w, "leader", pid);
    mu_jw_key(w, "leader_info");
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", leader->id);
    mu_jw_kv_string(w, "pid", pid);
    mu_jw_kv_int(w, "port", leader->port);
    mu_jw_kv_string(w, "hostname", mso_host_of(leader));
    mu_jw_object_end(w);
}

static void write_master(void *arg, const void *data)
{
    struct mu_jw *w = arg;
    const struct mu_master_row *m = data;
    char pid[320];
    pid_text(m->ip, m->port, pid, sizeof(pid));
    mso_write_time(w, "start_time", m->start_ms);
    /* Only the leader has an election time. */
    if (m->elected_ms != 0) {
        mso_write_time(w, "elected_time", m->elected_ms);
    }
    mu_jw_kv_string(w, "id", m->id);
    mu_jw_kv_string(w, "pid", pid);
    mu_jw_kv_string(w, "hostname", m->hostname);
    /* Capabilities are optional abilities of Mesos. This endpoint announces none, unlike
     * the MasterInfo of the v1 API. */
    mso_write_empty(w, "capabilities");
    write_count(w, "activated_slaves", m->agents_active);
    write_count(w, "deactivated_slaves", m->agents_inactive);
    write_count(w, "unreachable_slaves", m->agents_unreachable);
    if (m->leader != NULL) {
        write_leader(w, m->leader);
    }
    /* Muster adds this member. Clients of Mesos ignore members that they do not know. */
    mso_write_waiting(w, m->waiting_for);
}

/* ---- the registry ---- */

static void write_store(void *arg, const void *data)
{
    struct mu_jw *w = arg;
    const struct mu_registry_row *r = data;
    mu_jw_key(w, r->store);
    mu_jw_raw(w, r->details, r->details_len);
}

static void write_registry(const struct plug_viewer *v, struct mu_jw *w)
{
    /* Muster adds this member, which Mesos does not have. It shows the state of this
     * master's registry. */
    mu_jw_key(w, "registry");
    mu_jw_object_begin(w);
    (void)plug_view(v, MU_Q_REGISTRY, NULL, write_store, w);
    mu_jw_object_end(w);
}

void mso_on_master_state(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    if (!mso_lead_or_redirect(r, x, req)) {
        return;
    }
    static const char *const empty[] = {"orphan_tasks", "unregistered_frameworks", NULL};
    struct mso_long *l = mso_long_begin(r, x, req);
    const struct plug_viewer *v = mso_long_viewer(l);
    struct mu_jw *w = mso_long_writer(l);
    mso_write_build(w);
    (void)plug_view(v, MU_Q_MASTER, NULL, write_master, w);
    mso_write_flag(v, w, "cluster");
    mso_write_flag(v, w, "log_dir");
    mso_write_flags(v, w);
    write_registry(v, w);
    mso_long_add_slaves(l, NULL, false);
    mso_long_add_frameworks(l, NULL);
    mso_long_send(l, empty);
}

void mso_on_frameworks(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req)
{
    static const char *const empty[] = {"unregistered_frameworks", NULL};
    const struct mso_route *r = arg;
    char only[MU_ID_MAX];
    if (mso_lead_or_redirect(r, x, req)) {
        struct mso_long *l = mso_long_begin(r, x, req);
        mso_long_add_frameworks(l, mso_query_id(req, "framework_id", only));
        mso_long_send(l, empty);
    }
}

void mso_on_slaves(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    static const char *const empty[] = {NULL};
    const struct mso_route *r = arg;
    char only[MU_ID_MAX];
    if (mso_lead_or_redirect(r, x, req)) {
        struct mso_long *l = mso_long_begin(r, x, req);
        mso_long_add_slaves(l, mso_query_id(req, "slave_id", only), true);
        mso_long_send(l, empty);
    }
}

/* Show the state of this master's own registry stores. A standby master answers too, and
 * does not redirect. */
void mso_on_master_registry(void *arg,
                            struct mu_http_exchange *x,
                            const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    struct plug_viewer v;
    struct mso_object o;
    mso_viewer_init(r, req, &v);
    mso_object_begin(&o);
    (void)plug_view(&v, MU_Q_MASTER, NULL, write_master, &o.w);
    write_registry(&v, &o.w);
    mso_object_reply(&o, r->mso, x);
}
