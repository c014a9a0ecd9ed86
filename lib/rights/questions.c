/* The questions to may() of the host, on which viewer.c and all checks in this folder
 * rest. viewer.h and walls.h declare them. */
#include "rights/walls.h"

#include "kit/administrator.h"

bool plug_may(const struct plug_viewer *v, enum mu_action action, const char *object)
{
    return v->is_process || v->host->may(v->host, v->principal, action, object);
}

/* Only an authenticator refuses its actions, and only to its own principals. */
static bool
role_refuses(const struct plug_viewer *v, enum mu_action action, const char *object)
{
    return plug_has_role(v->principal) && !plug_may(v, action, object);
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
    return v->is_process || plug_administers(v->host, v->principal);
}
