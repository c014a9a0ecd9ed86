/* See version_check.h. */
#include "machine/commands/version_check.h"

#include <string.h>

#include "machine/machine.h"

int version_check(const struct scheduler *s,
                  const char *since,
                  const char *feature,
                  const char *path,
                  struct outcome *o)
{
    const struct oldest_master *m = &s->commands.oldest;
    if (m->version[0] == '\0' || strverscmp(m->version, since) >= 0) {
        return 0;
    }
    o->path = path;
    return mu_fail(&o->err, MU_E_INVALID,
                   "The master %s has version %s, which cannot keep %s. Upgrade all "
                   "masters to version %s or later first.",
                   m->name, m->version, feature, since);
}
