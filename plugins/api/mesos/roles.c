/* See roles.h. */
#include "roles.h"

#include <string.h>

#include "answers.h"
#include "kit/json_members.h"
#include "leader.h"
#include "objects.h"
#include "resources.h"

/* Add the unreserved resources in `more` to sum. */
static void add_unreserved(struct mu_resources *sum, const struct mu_resources *more)
{
    for (size_t i = 0; i < more->count; i++) {
        const struct mu_resources one = {.v = &more->v[i], .count = 1, .cap = 1};
        if (strcmp(more->v[i].role, "*") == 0 && mu_resources_add(sum, &one, NULL) < 0) {
            return; /* the sum has overflowed */
        }
    }
}

/* As in Mesos, a role consumes all resources that are reserved for it, even unused
 * resources, plus the unreserved resources that its frameworks use. Offers do not
 * count. */
static void write_consumed(struct mu_jw *w, const struct mu_role_row *r)
{
    struct mu_resources consumed = {0};
    mu_resources_copy(&consumed, r->reserved);
    add_unreserved(&consumed, r->allocated);
    mso_write_quantities(w, "consumed", &consumed);
    mu_resources_release(&consumed);
}

static void write_quota(struct mu_jw *w, const struct mu_role_row *r)
{
    static const struct mu_resources none;
    plug_kv_object(w, "quota");
    mu_jw_kv_string(w, "role", r->name);
    mso_write_quantities(w, "guarantee", r->guarantee != NULL ? r->guarantee : &none);
    mso_write_quantities(w, "limit", r->limit != NULL ? r->limit : &none);
    write_consumed(w, r);
    mu_jw_object_end(w);
}

static void write_sum(struct mu_jw *w, const struct mu_role_row *r)
{
    struct mu_resources both = {0};
    mu_resources_copy(&both, r->allocated);
    int rc = mu_resources_add(&both, r->offered, NULL);
    mso_write_quantities(w, "resources", rc == 0 ? &both : r->allocated);
    mu_resources_release(&both);
}

static void write_role(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_role_row *r = row;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", r->name);
    mu_jw_key(w, "weight");
    mu_jw_milli_double(w, (int64_t)r->weight_milli);
    write_quota(w, r);
    write_sum(w, r);
    mso_write_quantities(w, "allocated", r->allocated);
    mso_write_quantities(w, "offered", r->offered);
    mso_write_quantities(w, "reserved", r->reserved);
    mso_write_strings(w, "frameworks", r->frameworks, r->framework_count);
    mu_jw_object_end(w);
}

void mso_on_roles(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    struct plug_viewer v;
    struct mso_object o;
    if (!mso_lead_or_redirect(r, x, req)) {
        return;
    }
    mso_viewer_init(r, req, &v);
    mso_object_begin(&o);
    plug_kv_array(&o.w, "roles");
    plug_view_roles(&v, write_role, &o.w);
    mu_jw_array_end(&o.w);
    mso_object_reply(&o, r->mso, x);
}
