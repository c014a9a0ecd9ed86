/* See permission.h. */
#include "master/machine/permission.h"

#include <string.h>

const char *master_framework_principal(const char *claimed)
{
    return claimed != NULL && strchr(claimed, ':') == NULL ? claimed : NULL;
}

bool master_may(const struct master *m,
                const struct master_framework *f,
                enum mu_action action,
                const char *object)
{
    return f->is_own || master_may_as(m, master_framework_principal(f->info.principal),
                                      action, object);
}

bool master_may_as(const struct master *m,
                   const char *principal,
                   enum mu_action action,
                   const char *object)
{
    return m->cfg.may == NULL ||
           m->cfg.may(m->cfg.may_arg, principal, (uint32_t)action, object);
}
