/* See shared.h. */
#include "shared.h"

#include "apps/app_network.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/texts.h"
#include "rights/shared_networks.h"
#include "services/reach.h"

/* Compose calls the network `back` of the project my_shop "my_shop_back". Its group is
 * /my-shop. Return the app's segment that has such a name, or NULL. */
static const char *segment_named(const struct mu_app *app, const char *name)
{
    size_t len = svc_group_len(app->id) - 1;
    for (size_t i = 0; i < len; i++) {
        char letter = app->id[i + 1];
        if (name[i] != letter && !(name[i] == '_' && (letter == '-' || letter == '/'))) {
            return NULL;
        }
    }
    if (name[len] != '_') {
        return NULL;
    }
    const char *segment = name + len + 1;
    bool has = app->segments.count > 0 ? mu_pairs_get(&app->segments, segment) != NULL
                                       : strcmp(segment, "default") == 0;
    return has ? segment : NULL;
}

/* Return the id of another group's segment with the name of the network `plain`, or NULL.
 * `is_used` tells whether another group is on `plain` itself. */
static char *find_segment(const struct svl_catalog *c,
                          const struct plug_viewer *viewer,
                          const char *plain,
                          const char *group,
                          bool *is_used)
{
    mu_auto_free char *found = NULL, *asker = plug_format("%s/_", group);
    *is_used = false;
    mu_map_foreach (e, &c->apps) {
        const struct mu_app *app = ((const struct svl_app *)e->value)->def;
        if (app == NULL || !app->is_private || svc_is_in_group_of(app->id, asker)) {
            continue;
        }
        *is_used |= plug_is_listed(&app->shared_networks, plain);
        const char *segment = segment_named(app, plain + strlen(PLUG_NETWORKS_PREFIX));
        if (found != NULL || segment == NULL) {
            continue;
        }
        mu_auto_free char *id =
            plug_format("%.*s/%s", (int)svc_group_len(app->id), app->id, segment);
        if (plug_may(viewer, MU_ACTION_VIEW_APPS, app->id) || plug_may_join(viewer, id)) {
            found = mu_steal(&id);
        }
    }
    return mu_steal(&found);
}

int prl_write_shared(const struct svl_catalog *c,
                     const struct plug_viewer *viewer,
                     const char *query,
                     struct mu_jw *w)
{
    char name[MU_APP_ID_MAX], group[MU_APP_ID_MAX];
    if (mu_http_query_get(query, "name", 0, name, sizeof(name)) <= 0 ||
        mu_http_query_get(query, "group", 0, group, sizeof(group)) <= 0) {
        mu_jw_kv_string(w, "message",
                        "The parameter name must name a network, and group the group "
                        "that would join it.");
        return 400;
    }
    mu_auto_free char *plain = plug_format(PLUG_NETWORKS_PREFIX "%s", name);
    bool is_used;
    mu_auto_free char *segment = find_segment(c, viewer, plain, group, &is_used);
    /* No project can take the name of a network that other groups use. But a permission
     * for only the project's network shows which of the two the asker means. */
    bool is_segment =
        segment != NULL &&
        (!is_used || (plug_may_join(viewer, segment) && !plug_may_join(viewer, plain)));
    const char *id = is_segment ? segment : plain;
    if (!is_segment && plug_may_join(viewer, plain)) {
        mu_jw_kv_bool(w, "unused", !is_used);
        plug_kv_optional(w, "same_name", segment);
    }
    mu_jw_kv_string(w, "id", id);
    mu_auto_free char *right = plug_network_right(id);
    mu_jw_kv_string(w, "right", right);
    mu_jw_kv_bool(w, "may_join", plug_may_join(viewer, id));
    return 200;
}
