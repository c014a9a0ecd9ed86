/* See registry.h. */
#include "operator/registry.h"

#include "answers.h"
#include "leader.h"
#include "resources.h"

static void write_id(struct mu_jw *w, const char *id)
{
    mu_jw_key(w, "id");
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "value", id);
    mu_jw_object_end(w);
}

static void write_master(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_master_row *m = row;
    mu_jw_key(w, "info");
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", m->id);
    mu_jw_kv_string(w, "hostname", m->hostname);
    mu_jw_kv_int(w, "port", m->port);
    mu_jw_kv_string(w, "version", m->version);
    mu_jw_object_end(w);
}

static void write_agent(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_agent_row *a = row;
    mu_jw_object_begin(w);
    mu_jw_key(w, "info");
    mu_jw_object_begin(w);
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
        mu_jw_key(w, "info");
        mu_jw_object_begin(w);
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
    mu_jw_key(w, key);
    mu_jw_object_begin(w);
    for (size_t i = 0; i < r->count; i++) {
        mu_jw_key(w, r->v[i].name);
        mu_jw_object_begin(w);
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
    mu_jw_key(w, key);
    mu_jw_array_begin(w);
    (void)plug_view(v, type, NULL, write, w);
    mu_jw_array_end(w);
}

void mso_on_registrar(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    struct plug_viewer v;
    struct mso_object o;
    /* Only the leader knows the cluster. */
    if (!mso_lead_or_redirect(r, x, req)) {
        return;
    }
    mso_viewer_init(r, req, &v);
    mso_object_begin(&o);
    mu_jw_key(&o.w, "master");
    mu_jw_object_begin(&o.w);
    (void)plug_view(&v, MU_Q_MASTER, NULL, write_master, &o.w);
    mu_jw_object_end(&o.w);
    mu_jw_key(&o.w, "slaves");
    mu_jw_object_begin(&o.w);
    write_list(&v, &o.w, "slaves", MU_Q_AGENTS, write_agent);
    mu_jw_object_end(&o.w);
    write_list(&v, &o.w, "weights", MU_Q_ROLES, write_weight);
    write_list(&v, &o.w, "quota_configs", MU_Q_ROLES, write_quota);
    mso_object_reply(&o, r->mso, x);
}
