/* Docker containers that run in the namespaces of another app's container, which is
 * called their partner. No I/O.
 *
 * The parameters join-network, join-pid and join-ipc name the partner. It must agree with
 * share-network, share-pid or share-ipc, which name the joiner. So only a user who may
 * change the partner can open it. Each name is the last part of an id in the same group.
 * The agent enforces this, and the app scheduler keeps the two together. */
#ifndef PLUG_PARTNERS_H
#define PLUG_PARTNERS_H

#include "apps/app_of_task.h"
#include "containers/docker_options.h"

#define PLUG_OPTIONS_JOIN " join-network join-pid join-ipc "
#define PLUG_OPTIONS_SHARE " share-network share-pid share-ipc "
/* A label with the id of the partner's task. Without it, the agent chooses one. */
#define PLUG_LABEL_PARTNER "MUSTER_PARTNER"

/* Return the value of the first parameter that has one of these names, or NULL. */
static inline const char *plug_option_find(const struct mu_pairs *parameters,
                                           const char *names)
{
    for (size_t i = 0; i < parameters->count; i++) {
        if (plug_option_is_in(names, parameters->v[i].key)) {
            return parameters->v[i].value != NULL ? parameters->v[i].value : "";
        }
    }
    return NULL;
}

/* Return the name of the partner, or NULL. */
static inline const char *plug_partner_name(const struct mu_pairs *parameters)
{
    return plug_option_find(parameters, PLUG_OPTIONS_JOIN);
}

/* Return the id that `name` has in the group of app_id, or "" if there can be none. */
static inline struct plug_app_id plug_sibling_id(const char *app_id, const char *name)
{
    struct plug_app_id id;
    int group_len = (int)(strrchr(app_id, '/') - app_id);
    if (name == NULL || strchr(name, '/') != NULL ||
        snprintf(id.s, sizeof(id.s), "%.*s/%s", group_len, app_id, name) >=
            (int)sizeof(id.s)) {
        id.s[0] = '\0';
    }
    return id;
}

/* Does the partner share each namespace that the joiner asks for? */
static inline bool plug_partner_agrees(const struct mu_pairs *of_partner,
                                       const struct mu_pairs *of_joiner,
                                       const char *joiner_id)
{
    const char *name = strrchr(joiner_id, '/') + 1;
    bool agrees = true;
    for (size_t i = 0; agrees && i < of_joiner->count; i++) {
        const char *key = of_joiner->v[i].key;
        agrees = !plug_option_is_in(PLUG_OPTIONS_JOIN, key);
        for (size_t k = 0; !agrees && k < of_partner->count; k++) {
            const struct mu_pair *p = &of_partner->v[k];
            agrees = plug_option_is_in(PLUG_OPTIONS_SHARE, p->key) &&
                     strcmp(strrchr(p->key, '-'), strrchr(key, '-')) == 0 &&
                     p->value != NULL && strcmp(p->value, name) == 0;
        }
    }
    return agrees;
}

#endif
