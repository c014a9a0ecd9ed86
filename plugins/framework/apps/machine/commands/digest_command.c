/* See digest_command.h. */
#include "machine/commands/digest_command.h"

#include "machine/apps/definition.h"
#include "machine/commands/version_notes.h"
#include "machine/deployments/resolving.h"
#include "machine/machine.h"
#include "machine/tasks/tasks.h"

static void replace_version(const struct mu_app **ref, const struct mu_app *def)
{
    if (*ref != NULL && (*ref)->version_ms == def->version_ms) {
        mu_app_unref(*ref);
        *ref = mu_app_ref(def);
    }
}

struct proposal *digest_command_next(struct scheduler *s)
{
    const struct mu_app *def = resolving_take_result(s);
    if (def == NULL) {
        return NULL;
    }
    const struct sched_app *a = app_get(s, def->id);
    struct proposal *p = MU_NEW(struct proposal);
    p->command = MU_NEW(struct queued_command);
    p->command->token = SCHED_NO_TOKEN;
    p->resolved = def;
    (void)version_notes_again(p, a, a->versions.count - 1);
    replace_version(&p->noted.v[0].app, def);
    return p;
}

void digest_command_apply(struct scheduler *s, const struct mu_app *def)
{
    struct sched_app *a = app_get(s, def->id);
    if (a->deployment != NULL) {
        struct scheduler_change *c = &a->deployment->changes[a->change];
        a->deployment->states[a->change].awaited = NULL; /* it points into `to` */
        replace_version(&c->from, def);
        replace_version(&c->to, def);
        replace_version(&c->back, def);
    }
    mu_omap_foreach (e, &a->tasks) {
        replace_version(&((struct sched_task *)e->value)->def, def);
    }
    app_define(s, a, def);
    mu_app_unref(mu_steal(&a->slots.shown));
    /* Instances of an older version may turn out to run the same image. */
    task_judge_all(s, a);
}
