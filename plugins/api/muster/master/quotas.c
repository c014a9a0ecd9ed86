/* See quotas.h. */
#include "master/quotas.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "kit/json_members.h"
#include "master/leader.h"
#include "requests/answers.h"
#include "requests/arguments.h"
#include "volumes/inventory.h"

enum { QUOTA_KINDS = 3, QUOTA_GROUP_MAX = 200 };
static const char *const quota_kinds[QUOTA_KINDS] = {"cpus", "mem", "disk"};

static void write_quota_amounts(struct mu_jw *w, const char *key, const int64_t *milli)
{
    plug_kv_object(w, key);
    for (size_t i = 0; i < QUOTA_KINDS; i++) {
        mu_jw_kv_milli(w, quota_kinds[i], milli[i]);
    }
    mu_jw_object_end(w);
}

static void write_group_quota(void *arg, const void *row)
{
    static const int64_t none[QUOTA_KINDS];
    struct mu_jw *w = arg;
    const struct mu_group_row *g = row;
    if (memcmp(g->quota_milli, none, sizeof(none)) != 0) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "group", g->id);
        write_quota_amounts(w, "limits", g->quota_milli);
        write_quota_amounts(w, "reserved", g->reserved_milli);
        mu_jw_object_end(w);
    }
}

void mst_on_quotas(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_object o;
    struct plug_viewer viewer;
    if (!mst_lead(m, x, mst_on_quotas)) {
        return;
    }
    mst_viewer_init(m, req, &viewer);
    mst_object_begin(&o);
    plug_kv_array(&o.w, "quotas");
    int rc = plug_view(&viewer, MU_Q_GROUPS, NULL, write_group_quota, &o.w);
    mu_jw_array_end(&o.w);
    if (rc < 0) {
        mst_object_drop(&o);
        mst_refuse_code(m, x, rc);
    } else {
        mst_object_reply(&o, m, x);
    }
}

static bool is_top_group_name(const char *name)
{
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");
    return len > 0 && len <= QUOTA_GROUP_MAX && name[len] == '\0' && name[0] != '-' &&
           name[len - 1] != '-';
}

/* Write the parameter to `out` in thousandths, or "" if it is missing. */
static bool get_quota_amount(struct mst *m,
                             struct mu_http_exchange *x,
                             const char *name,
                             char out[MST_TEXT_MAX])
{
    int64_t milli;
    if (!mst_get_text(m, x, name, out)) {
        return false;
    }
    if (out[0] == '\0') {
        return true;
    }
    /* A tiny limit must not be rounded to 0, which means no limit. */
    if (mu_milli_parse(out, &milli, NULL) < 0 || milli < 0 ||
        (milli == 0 && strpbrk(out, "123456789") != NULL)) {
        mst_refuse(m, x, 400, "'%s' must be a number from 0.001, or 0 for no limit.",
                   name);
        return false;
    }
    (void)snprintf(out, MST_TEXT_MAX, "%" PRId64, milli);
    return true;
}

void mst_on_quota_set(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct plug_viewer viewer;
    if (!mst_lead(m, x, mst_on_quota_set)) {
        return;
    }
    mst_viewer_init(m, req, &viewer);
    const char *name = req->params[0];
    if (!plug_may(&viewer, MU_ACTION_CHANGE_QUOTAS, name)) {
        mst_refuse(m, x, 403, "Only an administrator can change a quota.");
        return;
    }
    if (!is_top_group_name(name)) {
        mst_refuse(m, x, 400,
                   "A quota needs the name of a top-level group, with lowercase letters, "
                   "digits and hyphens.");
        return;
    }
    char group[QUOTA_GROUP_MAX + 2], amounts[QUOTA_KINDS][MST_TEXT_MAX];
    const char *ids[1 + QUOTA_KINDS] = {group};
    bool has_amount = false;
    (void)snprintf(group, sizeof(group), "/%s", name);
    for (size_t i = 0; i < QUOTA_KINDS; i++) {
        if (!get_quota_amount(m, x, quota_kinds[i], amounts[i])) {
            return;
        }
        ids[1 + i] = amounts[i];
        has_amount |= amounts[i][0] != '\0';
    }
    if (!has_amount) {
        mst_refuse(m, x, 400,
                   "Give at least one of the query parameters cpus, mem and disk.");
        return;
    }
    struct mu_command_request command = {
        .type = MU_CMD_QUOTA_SET, .ids = ids, .id_count = 1 + QUOTA_KINDS};
    struct mst_object response;
    mst_object_begin(&response);
    mu_jw_kv_string(&response.w, "group", group);
    mst_submit(m, x, &command, &response);
}
