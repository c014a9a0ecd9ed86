/* Who counts as an administrator. A route that reveals or changes something for the whole
 * cluster asks this, because MU_ACTION_CHANGE alone admits people whom --acls limits to
 * some apps. `principal` is that of struct mu_http_request. Loop thread only. */
#ifndef PLUG_ADMINISTRATOR_H
#define PLUG_ADMINISTRATOR_H

#include <string.h>

#include <muster/authenticator.h>
#include <muster/host.h>

/* Return true for the users and tokens of an authenticator. */
static inline bool plug_has_role(const char *principal)
{
    return principal != NULL &&
           (strncmp(principal, MU_PRINCIPAL_USER, strlen(MU_PRINCIPAL_USER)) == 0 ||
            strncmp(principal, MU_PRINCIPAL_TOKEN, strlen(MU_PRINCIPAL_TOKEN)) == 0);
}

/* Return true if the person may change the cluster, and may see and change every app,
 * with every system user and every secret. */
static inline bool plug_administers(const struct mu_host *host, const char *principal)
{
    static const enum mu_action needed[] = {
        MU_ACTION_VIEW_APPS,   MU_ACTION_VIEW_FRAMEWORKS, MU_ACTION_VIEW_TASKS,
        MU_ACTION_CHANGE,      MU_ACTION_CHANGE_APPS,     MU_ACTION_RUN_TASKS,
        MU_ACTION_USE_SECRETS, MU_ACTION_CLAIM_HOSTS,     MU_ACTION_CLAIM_PORTS};
    for (size_t i = 0; i < sizeof(needed) / sizeof(needed[0]); i++) {
        if (!host->may(host, principal, needed[i], NULL)) {
            return false;
        }
    }
    return !plug_has_role(principal) ||
           host->may(host, principal, MU_ACTION_REACH_HOSTS, NULL);
}

#endif
