/* The questions to may() of the host, on which viewer.c and all checks in this folder
 * rest. viewer.h and walls.h declare them. */
#include <string.h>

#include <muster/authenticator.h>

#include "rights/walls.h"

bool plug_may(const struct plug_viewer *v, enum mu_action action, const char *object)
{
    return v->is_process || v->host->may(v->host, v->principal, action, object);
}

/* Only an authenticator refuses its actions, and only to its own principals. */
static bool
role_refuses(const struct plug_viewer *v, enum mu_action action, const char *object)
{
    return v->principal != NULL &&
           (strncmp(v->principal, MU_PRINCIPAL_USER, strlen(MU_PRINCIPAL_USER)) == 0 ||
            strncmp(v->principal, MU_PRINCIPAL_TOKEN, strlen(MU_PRINCIPAL_TOKEN)) == 0) &&
           !plug_may(v, action, object);
}

bool plug_is_walled(const struct plug_viewer *v)
{
    return role_refuses(v, MU_ACTION_REACH_HOSTS, NULL);
}

const char *
plug_remedy(const struct plug_viewer *v, const char *for_acls, const char *for_role)
{
    return plug_is_walled(v) ? for_role : for_acls;
}

bool plug_sees_variables(const struct plug_viewer *v, const char *app_id)
{
    return !role_refuses(v, MU_ACTION_VIEW_VARIABLES, app_id);
}

bool plug_is_administrator(const struct plug_viewer *v)
{
    return v->sees_all && plug_may(v, MU_ACTION_CHANGE, NULL) &&
           plug_may(v, MU_ACTION_CHANGE_APPS, NULL) &&
           plug_may(v, MU_ACTION_RUN_TASKS, NULL) &&
           plug_may(v, MU_ACTION_USE_SECRETS, NULL) &&
           plug_may(v, MU_ACTION_CLAIM_HOSTS, NULL) &&
           plug_may(v, MU_ACTION_CLAIM_PORTS, NULL);
}
