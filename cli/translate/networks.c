/* See networks.h. */
#include "cli/translate/networks.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include <muster/network.h>

bool cmp_has_address(const struct cmp_app *a)
{
    return !cmp_is(a->service, "network_mode", "host") &&
           !cmp_is(a->service, "network_mode", "none");
}

static bool is_internal_network(const struct cmp_apps *all, const char *key)
{
    return cmp_is(cmp_member(cmp_get(all->root, "networks"), key), "internal", "true");
}

bool cmp_is_internal(const struct cmp_apps *all, const struct cmp_app *a)
{
    const struct cmp_node *joined = cmp_get(a->service, "networks");
    if (cmp_first(joined) == NULL) {
        /* Docker's own bridge is none of the file's networks. */
        return cmp_has_address(a) && !cmp_is(a->service, "network_mode", "bridge") &&
               is_internal_network(all, "default");
    }
    CMP_EACH(network, joined)
    {
        if (!is_internal_network(all, network->key)) {
            return false;
        }
    }
    return true;
}

void cmp_networks_begin(struct cmp_apps *all, bool is_private)
{
    const struct cmp_node *networks = cmp_get(all->root, "networks");
    all->is_private = is_private;
    for (size_t i = 0; i < all->count; i++) {
        struct cmp_app *a = &all->v[i];
        const struct cmp_node *own =
            cmp_get(a->service, a->is_job ? "x-muster.run" : "x-muster");
        a->is_private =
            is_private && cmp_has_address(a) && cmp_member(own, "networks") == NULL;
    }
    if (!is_private && networks != NULL) {
        cmp_warn(all->r, networks,
                 "'networks' separates nothing outside the private network. All services "
                 "use the default bridge of their host, and can reach each other.");
    }
}

static void add_segment(struct cmp_apps *all, struct cmp_app *a, const char *network)
{
    const struct cmp_node *networks = cmp_get(all->root, "networks");
    char *name = mu_arena_strdup(&all->r->arena, network);
    for (char *p = name; *p != '\0'; p++) {
        *p = (char)tolower((unsigned char)*p);
    }
    CMP_EACH(other, networks)
    {
        if (strcasecmp(other->key, network) == 0 && strcmp(other->key, network) != 0) {
            cmp_error(all->r, other,
                      "Two networks would be the segment '%s'. Rename one.", name);
        }
    }
    cmp_json_add(a->json, "segments",
                 is_internal_network(all, network)
                     ? json_pack("{sssb}", "name", name, "internal", true)
                     : json_string(name));
}

static void write_segments(struct cmp_apps *all, struct cmp_app *a)
{
    struct cmp_node *joined = cmp_get(a->service, "networks");
    if (cmp_first(joined) == NULL) {
        add_segment(all, a, "default");
    }
    cmp_sort(joined, "");
    CMP_EACH(network, joined)
    {
        add_segment(all, a, network->key);
    }
    const json_t *segments = json_object_get(a->json, "segments");
    const char *first = json_string_value(json_array_get(segments, 0));
    /* Without the member, a job would get the segments of the app that it runs like. */
    if (a->lender == NULL && json_array_size(segments) == 1 && first != NULL &&
        strcmp(first, "default") == 0) {
        (void)json_object_del(a->json, "segments");
    }
}

void cmp_networks_write(struct cmp_apps *all, struct cmp_app *a)
{
    const char *mode = cmp_text(a->service, "network_mode", "default");
    if (cmp_has_address(a) && strcmp(mode, "bridge") != 0 &&
        strcmp(mode, "default") != 0) {
        cmp_error(all->r, cmp_get(a->service, "network_mode"),
                  "Muster cannot do 'network_mode: %s'. Remove it, and let the services "
                  "use each other's names instead of localhost, each with its own "
                  "'ports'. Processes that must share one address need a pod.",
                  mode);
    }
    CMP_EACH(network, cmp_get(a->service, "networks"))
    {
        if (strcmp(network->key, "default") != 0 &&
            cmp_member(cmp_get(all->root, "networks"), network->key) == NULL) {
            cmp_error(all->r, network,
                      "'%s' is not among the top-level 'networks'. Declare it there.",
                      network->key);
        }
    }
    cmp_json_add(
        a->json, "networks",
        a->is_private
            ? json_pack("{ssss}", "mode", "container", "name", MU_PRIVATE_NETWORK)
            : json_pack("{ss}", "mode", cmp_has_address(a) ? "container/bridge" : mode));
    if (a->is_private) {
        write_segments(all, a);
    }
}

void cmp_networks_label(const struct cmp_apps *all, struct cmp_app *a)
{
    /* A move leaves a service without an address alone, if another one has the label. */
    bool has_other = false;
    for (size_t i = 0; i < all->count; i++) {
        has_other |= cmp_has_address(&all->v[i]) && !all->v[i].is_job;
    }
    if (!all->is_private || (!cmp_has_address(a) && has_other)) {
        return;
    }
    if (json_object_get(a->json, "labels") == NULL) {
        cmp_json_set(a->json, "labels", json_object());
    }
    cmp_json_set(json_object_get(a->json, "labels"), CMP_LABEL_PRIVATE,
                 json_string("true"));
}
