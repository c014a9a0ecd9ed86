/* See master.h. */
#include "master.h"

#include <stdio.h>
#include <stdlib.h>

#include <muster/json_writer.h>

#include "answers.h"
#include "frameworks.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/leadership.h"
#include "kit/pieces.h"
#include "leader.h"
#include "objects.h"
#include "peers/mesos_release.h"
#include "query.h"
#include "resources.h"
#include "slaves.h"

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
    plug_kv_object(w, "leader_info");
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
    plug_kv_array(w, "capabilities");
    for (size_t i = 0; plug_master_capability(i) != NULL; i++) {
        mu_jw_string(w, plug_master_capability(i));
    }
    mu_jw_array_end(w);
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
    plug_kv_object(w, "registry");
    (void)plug_view(v, MU_Q_REGISTRY, NULL, write_store, w);
    mu_jw_object_end(w);
}

/* A master's answer that lists all agents, or all frameworks and their tasks. Such an
 * answer can have 100 MB, so it is written in pieces (kit/pieces.h). The tasks may
 * change between two pieces. Each task appears once, in the state that it has when it is
 * written. */

struct mso_long;

struct mso_long {
    struct plug_pieces pieces;
    struct mso *m;
    struct plug_viewer viewer;
    struct plug_leadership leadership;
    struct mu_jw w; /* keeps its state from one piece to the next */
    struct mso_slaves slaves;
    struct mso_frameworks frameworks;
    const char *const *empty;
    struct mso_script script;
};

static void destroy(struct plug_pieces *p)
{
    struct mso_long *l = (struct mso_long *)p;
    mso_slaves_release(&l->slaves);
    mso_frameworks_release(&l->frameworks);
    plug_pieces_release(p);
    free(l);
}

static int write_some(struct plug_pieces *p)
{
    struct mso_long *l = (struct mso_long *)p;
    int rc = plug_leadership_check(&l->leadership, l->viewer.core);
    rc = rc != 0 ? rc : mso_slaves_write(&l->slaves);
    rc = rc != 0 ? rc : mso_frameworks_write(&l->frameworks);
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; l->empty[i] != NULL; i++) {
        mso_write_empty(&l->w, l->empty[i]);
    }
    mu_jw_object_end(&l->w);
    (void)mu_buf_puts(&p->out, l->script.end);
    return 0;
}

/* Begin an answer with a JSON object. The caller writes its first members with
 * long_writer(), and chooses the lists that follow with the two mso_long_add
 * functions. */
static struct mso_long *long_begin(const struct mso_route *r,
                                   struct mu_http_exchange *x,
                                   const struct mu_http_request *req)
{
    struct mso_long *l = PLUG_NEW(struct mso_long);
    plug_pieces_init(&l->pieces, r->mso->host, x, MSO_JSON_MAX);
    l->pieces.write = write_some;
    l->pieces.destroy = destroy;
    l->m = r->mso;
    mso_viewer_init(r, req, &l->viewer);
    plug_leadership_note(&l->leadership, l->viewer.core);
    mso_script_of(req, &l->script);
    (void)mu_buf_puts(&l->pieces.out, l->script.begin);
    mu_jw_init(&l->w, &l->pieces.out);
    mu_jw_object_begin(&l->w);
    return l;
}

static struct mu_jw *long_writer(struct mso_long *l)
{
    return &l->w;
}

static const struct plug_viewer *long_viewer(const struct mso_long *l)
{
    return &l->viewer;
}

/* id selects one agent or framework, and NULL selects all. If is_full is true, the answer
 * also lists each reservation and volume. */
static void long_add_slaves(struct mso_long *l, const char *id, bool is_full)
{
    mso_slaves_begin(&l->slaves, &l->viewer, &l->w, id, is_full);
}

static void long_add_frameworks(struct mso_long *l, const char *id)
{
    mso_frameworks_begin(&l->frameworks, &l->viewer, &l->w, id);
}

/* Write the chosen lists, then an empty list for each key in `empty`, and send the
 * answer. `empty` ends with NULL. It is not copied, so it must stay valid until the
 * answer is complete. */
static void long_send(struct mso_long *l, const char *const *empty)
{
    l->empty = empty;
    mso_send_pieces(l->m, &l->pieces, l->script.type);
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
    struct mso_long *l = long_begin(r, x, req);
    const struct plug_viewer *v = long_viewer(l);
    struct mu_jw *w = long_writer(l);
    mso_write_build(r->mso->core, w);
    (void)plug_view(v, MU_Q_MASTER, NULL, write_master, w);
    mso_write_flag(v, w, "cluster");
    mso_write_flag(v, w, "log_dir");
    mso_write_flags(v, w);
    write_registry(v, w);
    long_add_slaves(l, NULL, false);
    long_add_frameworks(l, NULL);
    long_send(l, empty);
}

void mso_on_frameworks(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req)
{
    static const char *const empty[] = {"unregistered_frameworks", NULL};
    const struct mso_route *r = arg;
    char only[MU_ID_MAX];
    if (mso_lead_or_redirect(r, x, req)) {
        struct mso_long *l = long_begin(r, x, req);
        long_add_frameworks(l, mso_query_id(req, "framework_id", only));
        long_send(l, empty);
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
        struct mso_long *l = long_begin(r, x, req);
        long_add_slaves(l, mso_query_id(req, "slave_id", only), true);
        long_send(l, empty);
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

static void write_id(struct mu_jw *w, const char *id)
{
    plug_kv_object(w, "id");
    mu_jw_kv_string(w, "value", id);
    mu_jw_object_end(w);
}

static void write_master_info(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_master_row *m = row;
    plug_kv_object(w, "info");
    mu_jw_kv_string(w, "id", m->id);
    mu_jw_kv_string(w, "hostname", m->hostname);
    mu_jw_kv_int(w, "port", m->port);
    mso_write_version(w, m->version);
    mu_jw_object_end(w);
}

static void write_agent(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_agent_row *a = row;
    mu_jw_object_begin(w);
    plug_kv_object(w, "info");
    write_id(w, a->id);
    mu_jw_kv_string(w, "hostname", a->hostname);
    mu_jw_kv_int(w, "port", a->port);
    mso_write_full(w, "resources", a->total_detailed);
    mu_jw_object_end(w);
    if (a->deactivated) {
        mu_jw_kv_bool(w, "deactivated", true);
    }
    mu_jw_object_end(w);
}

/* Mesos keeps only the weights that differ from 1. */
static void write_weight(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_role_row *r = row;
    if (r->weight_milli != 1000) {
        mu_jw_object_begin(w);
        plug_kv_object(w, "info");
        mu_jw_kv_string(w, "role", r->name);
        mu_jw_key(w, "weight");
        mu_jw_milli_double(w, (int64_t)r->weight_milli);
        mu_jw_object_end(w);
        mu_jw_object_end(w);
    }
}

static void
write_quantities(struct mu_jw *w, const char *key, const struct mu_resources *r)
{
    plug_kv_object(w, key);
    for (size_t i = 0; i < r->count; i++) {
        plug_kv_object(w, r->v[i].name);
        mu_jw_key(w, "value");
        mu_jw_milli_double(w, r->v[i].scalar_milli);
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
}

static void write_quota(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_role_row *r = row;
    if (r->guarantee != NULL) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "role", r->name);
        write_quantities(w, "guarantees", r->guarantee);
        write_quantities(w, "limits", r->limit);
        mu_jw_object_end(w);
    }
}

static void write_list(const struct plug_viewer *v,
                       struct mu_jw *w,
                       const char *key,
                       uint32_t type,
                       mu_row_cb write)
{
    plug_kv_array(w, key);
    (void)plug_view(v, type, NULL, write, w);
    mu_jw_array_end(w);
}

struct registrar_answer {
    struct plug_pieces pieces; /* first */
    struct plug_viewer viewer;
    struct plug_leadership leadership;
    struct mso_script script;
    struct plug_reader *agents;
    struct mu_jw w;
};

static int write_registrar(struct plug_pieces *p)
{
    enum { AGENTS_AT_ONCE = 32 };
    struct registrar_answer *a = (struct registrar_answer *)p;
    int rc = plug_leadership_check(&a->leadership, a->viewer.core);
    if (rc < 0) {
        return rc;
    }
    if (plug_read_next(a->agents, AGENTS_AT_ONCE, write_agent, &a->w) == 1) {
        return 1;
    }
    mu_jw_array_end(&a->w);
    mu_jw_object_end(&a->w);
    write_list(&a->viewer, &a->w, "weights", MU_Q_ROLES, write_weight);
    write_list(&a->viewer, &a->w, "quota_configs", MU_Q_ROLES, write_quota);
    mu_jw_object_end(&a->w);
    (void)mu_buf_puts(&p->out, a->script.end);
    return 0;
}

static void destroy_registrar(struct plug_pieces *p)
{
    plug_read_end(((struct registrar_answer *)p)->agents);
    plug_pieces_release(p);
    free(p);
}

void mso_on_registrar(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    /* Only the leader knows the cluster. */
    if (!mso_lead_or_redirect(r, x, req)) {
        return;
    }
    struct registrar_answer *a = PLUG_NEW(struct registrar_answer);
    plug_pieces_init(&a->pieces, r->mso->host, x, MSO_JSON_MAX);
    a->pieces.write = write_registrar;
    a->pieces.destroy = destroy_registrar;
    mso_script_of(req, &a->script);
    mso_viewer_init(r, req, &a->viewer);
    plug_leadership_note(&a->leadership, a->viewer.core);
    a->agents = plug_read_begin(&a->viewer, MU_Q_AGENTS, NULL);
    (void)mu_buf_puts(&a->pieces.out, a->script.begin);
    mu_jw_init(&a->w, &a->pieces.out);
    mu_jw_object_begin(&a->w);
    plug_kv_object(&a->w, "master");
    (void)plug_view(&a->viewer, MU_Q_MASTER, NULL, write_master_info, &a->w);
    mu_jw_object_end(&a->w);
    plug_kv_object(&a->w, "slaves");
    plug_kv_array(&a->w, "slaves");
    mso_send_pieces(r->mso, &a->pieces, a->script.type);
}
