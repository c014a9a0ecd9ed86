/* See add_versions.h. Rules that concern other apps, such as free service ports, are not
 * checked here. A rollback sends the old definition as a new one, and put_apps() checks
 * these rules during the rollback. */
#include "machine/commands/add_versions.h"

#include <stdlib.h>
#include <string.h>

#include <muster/time.h>

#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/commands/proposal.h"
#include "machine/machine.h"

static int by_version(const void *a, const void *b)
{
    const struct mu_app *const *x = a, *const *y = b;
    return ((*x)->version_ms > (*y)->version_ms) - ((*x)->version_ms < (*y)->version_ms);
}

/* `before` is the next older version in the same request, or NULL. */
static int check_version(const struct sched_app *a,
                         const struct mu_app *version,
                         const struct mu_app *before,
                         struct outcome *o)
{
    char text[MU_TIME_TEXT], present[MU_TIME_TEXT];
    mu_time_format(version->version_ms, text);
    mu_time_format(a->def->version_ms, present);
    if (strcmp(version->id, a->id) != 0) {
        return mu_fail(&o->err, MU_E_INVALID, "version %s belongs to app '%s', not '%s'",
                       text, version->id, a->id);
    }
    if ((version->pod != NULL) != (a->def->pod != NULL)) {
        return mu_fail(&o->err, MU_E_INVALID, "'%s' is %s, but version %s is %s", a->id,
                       a->def->pod != NULL ? "a pod" : "an app", text,
                       a->def->pod != NULL ? "not a pod" : "a pod");
    }
    /* A registry key contains the version as 20 digits, without a minus sign. */
    if (version->version_ms <= 0) {
        return mu_fail(&o->err, MU_E_INVALID, "version %s is not after 1970", text);
    }
    if (version->version_ms >= a->def->version_ms) {
        return mu_fail(&o->err, MU_E_INVALID,
                       "version %s is not older than the current version, %s", text,
                       present);
    }
    if (before != NULL && before->version_ms == version->version_ms) {
        return mu_fail(&o->err, MU_E_INVALID, "version %s is given twice", text);
    }
    if (app_version(a, version->version_ms) != NULL) {
        return mu_fail(&o->err, MU_E_EXISTS, "App '%s' already has a version %s", a->id,
                       text);
    }
    return 0;
}

void add_versions(const struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct queued_command *c = p->command;
    const char *id = c->ids.count > 0 ? c->ids.v[0] : "";
    const struct sched_app *a = app_get(s, id);
    if (a == NULL || a->def == NULL) {
        o->status = mu_fail(&o->err, MU_E_NOT_FOUND, "App '%s' does not exist", id);
        return;
    }
    if (c->apps.count == 0) {
        return;
    }
    qsort(c->apps.v, c->apps.count, sizeof(*c->apps.v), by_version);
    for (size_t i = 0; i < c->apps.count && o->status == 0; i++) {
        o->status = check_version(a, c->apps.v[i], i > 0 ? c->apps.v[i - 1] : NULL, o);
    }
    /* An app keeps at most max_versions versions, and its existing versions are not
     * removed. If the given versions do not all fit, add only the newest of them. */
    size_t max = s->cfg.max_versions;
    size_t room = max > a->versions.count ? max - a->versions.count : 0;
    size_t first = c->apps.count > room ? c->apps.count - room : 0;
    for (size_t i = first; i < c->apps.count && o->status == 0; i++) {
        MU_VEC_PUSH(&p->older, mu_app_ref(c->apps.v[i]));
        MU_VEC_PUSH(&p->results, mu_app_ref(c->apps.v[i]));
    }
}
