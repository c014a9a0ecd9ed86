/* See teams.h. */
#include "teams.h"

#include <muster/kind/election.h>

#include "kit/administrator.h"

enum { TEAM_RECEIVERS_MAX = 3, RESERVED_SLOTS = 4, TEAM_SETTINGS_MAX = 128 * 1024 };

bool al_is_of_team(const struct alerts *a, const char *principal)
{
    return plug_has_role(principal) && !plug_administers(a->host, principal);
}

bool al_may_with_apps(const struct alerts *a,
                      const char *principal,
                      enum mu_action action,
                      const char *apps)
{
    bool may = apps[0] != '\0';
    for (; may && *apps != '\0'; apps += *apps == ',') {
        mu_auto_free char *id = mu_xstrndup(apps, strcspn(apps, ","));
        may = a->host->may(a->host, principal, action, id);
        apps += strlen(id);
    }
    return may || !al_is_of_team(a, principal);
}

const char *al_team_obstacle(const struct alerts *a,
                             const char *principal,
                             const struct al_receiver *r)
{
    if (!al_is_of_team(a, principal)) {
        return NULL;
    }
    MU_AUTO_BUF(value, TEAM_SETTINGS_MAX);
    mu_auto_free char *as = mu_xasprintf("receiver %s", r->name);
    json_auto_t *settings =
        plug_records_unseal(&a->records, as, r->sealed, &value, NULL, NULL) == 0
            ? json_loads(mu_buf_str(&value), 0, NULL)
            : NULL;
    return json_is_true(json_object_get(settings, AL_PUBLIC_ONLY)) &&
                   al_may_with_apps(a, principal, MU_ACTION_CHANGE_APPS, r->apps)
               ? NULL
               : "The receiver with this name belongs to the administrators, or to "
                 "another group.";
}

const char *al_team_put_obstacle(const struct alerts *a,
                                 const char *principal,
                                 const struct al_receiver *r,
                                 const char *apps)
{
    if (!al_is_of_team(a, principal)) {
        return NULL;
    }
    if (!al_may_with_apps(a, principal, MU_ACTION_CHANGE_APPS, apps)) {
        return "Your role gets only the alerts of its own groups. Name them with --apps.";
    }
    if (r->name != NULL) {
        return al_team_obstacle(a, principal, r);
    }
    unsigned own = 0, free_slots = 0;
    for (unsigned slot = 0; slot < AL_RECEIVERS_MAX; slot++) {
        const struct al_receiver *other = &a->book.receivers[slot];
        free_slots += other->name == NULL;
        own += other->name != NULL && al_team_obstacle(a, principal, other) == NULL;
    }
    return own >= TEAM_RECEIVERS_MAX || free_slots <= RESERVED_SLOTS
               ? "Your groups have 3 receivers, or the cluster has 12. Remove one, or "
                 "ask an administrator."
               : NULL;
}
