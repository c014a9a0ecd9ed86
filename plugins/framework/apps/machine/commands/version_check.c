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

struct agent_search {
    const char *since, *feature;
    struct mu_error *err;
    int status;
};

static void check_agent_version(void *arg, const void *data)
{
    struct agent_search *x = arg;
    const struct mu_agent_row *row = data;
    if (row->version != NULL && row->version[0] != '\0' &&
        strverscmp(row->version, x->since) < 0) {
        x->status = mu_fail(x->err, MU_E_INVALID,
                            "The agent on %.60s has version %.30s, which ignores %s. "
                            "Upgrade all hosts to version %s or later first.",
                            row->hostname, row->version, x->feature, x->since);
    }
}

int version_check_hosts(const struct scheduler *s,
                        const char *since,
                        const char *feature,
                        struct outcome *o)
{
    struct agent_search x = {since, feature, &o->err, 0};
    if (s->cfg.query_master != NULL) {
        /* A remote master does not tell, and then no agent counts as older. */
        (void)s->cfg.query_master(s->cfg.explain_arg, MU_Q_AGENTS, NULL,
                                  check_agent_version, &x);
    }
    o->path = x.status != 0 ? "/version" : o->path;
    return x.status != 0 ? x.status : version_check(s, since, feature, "/version", o);
}
