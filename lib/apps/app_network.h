/* A definition's place in the private network (<muster/network.h>). No I/O. */
#ifndef PLUG_APP_NETWORK_H
#define PLUG_APP_NETWORK_H

#include <string.h>

#include <muster/app.h>
#include <muster/network.h>

#include "containers/docker_options.h"

#define PLUG_SEGMENT_OPEN "open"
#define PLUG_SEGMENT_INTERNAL "internal"
/* The ids of the shared networks that belong to no group begin with this. */
#define PLUG_NETWORKS_PREFIX "/networks/"

/* Whether the definition has a network with the private network's name. That may also be
 * an ordinary network: only `is_private` says that it is not. */
static inline bool plug_names_private_network(const struct mu_app *app)
{
    bool names = false;
    for (size_t i = 0; i < app->network_names.count; i++) {
        names |= strcmp(app->network_names.v[i], MU_PRIVATE_NETWORK) == 0;
    }
    return names;
}

static inline bool plug_is_network_label(const char *key)
{
    return strcmp(key, MU_LABEL_MEMBER) == 0 || strcmp(key, MU_LABEL_NUMBER) == 0;
}

/* Append the value of MU_LABEL_MEMBER for the tasks that have this id in the network. */
static inline void
plug_member_format(const char *id, const struct mu_app *app, struct mu_buf *out)
{
    const struct mu_pairs *segments = &app->segments;
    bool is_internal = segments->count > 0;
    for (size_t i = 0; i < segments->count; i++) {
        is_internal &= strcmp(segments->v[i].value, PLUG_SEGMENT_INTERNAL) == 0;
    }
    (void)mu_buf_printf(out, "%s %s", id,
                        is_internal ? PLUG_SEGMENT_INTERNAL : PLUG_SEGMENT_OPEN);
    for (size_t i = 0; i < segments->count; i++) {
        (void)mu_buf_printf(out, " %s", segments->v[i].key);
    }
    if (segments->count == 0 && app->shared_networks.count > 0) {
        (void)mu_buf_puts(out, " default");
    }
    for (size_t i = 0; i < app->shared_networks.count; i++) {
        (void)mu_buf_printf(out, " %s", app->shared_networks.v[i]);
    }
}

/* Return the name of a parameter for Docker that would change the container's network, or
 * open a port that Muster does not know. NULL: there is none. */
static inline const char *plug_network_option(const struct mu_pairs *parameters)
{
    for (size_t i = 0; i < parameters->count; i++) {
        const char *key = parameters->v[i].key;
        if (plug_option_is_in(" net network net-alias network-alias ip ip6 link-local-ip"
                              " link join-network publish p publish-all P ",
                              key)) {
            return key + strspn(key, "-");
        }
    }
    return NULL;
}

#endif
