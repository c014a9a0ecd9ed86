/* See roles.h. */
#include "master/roles.h"

#include <string.h>

#include "master/leader.h"
#include "requests/answers.h"

/* Leave out a resource that has no limit, because 0 would mean that the role gets
 * nothing. */
static void write_limit(struct mu_jw *w, const struct mu_resources *limit)
{
    mu_jw_key(w, "limit");
    mu_jw_object_begin(w);
    for (size_t i = 0; i < limit->count; i++) {
        const struct mu_resource *r = &limit->v[i];
        if (strcmp(r->name, "mem") == 0 || strcmp(r->name, "disk") == 0) {
            mst_write_bytes(w, r->name, r->scalar_milli);
        } else {
            mu_jw_kv_milli(w, r->name, r->scalar_milli);
        }
    }
    mu_jw_object_end(w);
}

static void on_role(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_role_row *r = row;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", r->name);
    mu_jw_kv_milli(w, "weight", (int64_t)r->weight_milli);
    mu_jw_key(w, "frameworks");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < r->framework_count; i++) {
        mu_jw_string(w, r->frameworks[i]);
    }
    mu_jw_array_end(w);
    mst_write_resources(w, "reserved", r->allocated);
    mst_write_resources(w, "offered", r->offered);
    mst_write_resources(w, "kept", r->reserved);
    if (r->guarantee != NULL) {
        mst_write_resources(w, "guarantee", r->guarantee);
        write_limit(w, r->limit);
    }
    mu_jw_object_end(w);
}

void mst_on_roles(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_object o;
    struct plug_viewer viewer;
    if (!mst_lead(m, x, mst_on_roles)) {
        return;
    }
    mst_object_begin(&o);
    mst_viewer_init(m, req, &viewer);
    mu_jw_key(&o.w, "roles");
    mu_jw_array_begin(&o.w);
    (void)plug_view(&viewer, MU_Q_ROLES, NULL, on_role, &o.w);
    mu_jw_array_end(&o.w);
    mst_object_reply(&o, m, x);
}
