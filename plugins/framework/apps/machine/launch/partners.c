/* See partners.h. */
#include "machine/launch/partners.h"

#include "apps/compose/wording.h"
#include "containers/partners.h"
#include "machine/apps/apps.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/tasks/kills.h"

bool partners_are_needed(const struct mu_app *def)
{
    return def != NULL && plug_partner_name(&def->parameters) != NULL;
}

static bool can_be_joined(const struct sched_task *t, const struct mu_app *def)
{
    bool runs = t->counted_class == CLASS_FRESH || t->counted_class == CLASS_SETTLING ||
                t->counted_class == CLASS_UP || t->counted_class == CLASS_SICK;
    return t->is_counted && runs &&
           plug_partner_agrees(&t->def->parameters, &def->parameters, def->id);
}

/* Does a task of the wanted version make t the wrong partner? A canary does not. */
static bool is_superseded(const struct sched_task *t, const struct mu_app *def)
{
    if (!t->is_old || t->app->is_held_back) {
        return false;
    }
    mu_omap_foreach (e, &t->app->tasks) {
        const struct sched_task *other = e->value;
        bool is_per_host = def->every_host || other->def->every_host;
        if (!other->is_old && (!is_per_host || other->agent == t->agent) &&
            can_be_joined(other, def)) {
            return true;
        }
    }
    return false;
}

const struct sched_task *
partners_find(const struct scheduler *s, const struct mu_app *def, const char *agent_id)
{
    const struct plug_app_id id =
        plug_sibling_id(def->id, plug_partner_name(&def->parameters));
    const struct sched_app *partner = app_get(s, id.s);
    if (partner == NULL) {
        return NULL;
    }
    mu_omap_foreach (e, &partner->tasks) {
        const struct sched_task *t = e->value;
        if ((agent_id == NULL || strcmp(t->agent->id.s, agent_id) == 0) &&
            can_be_joined(t, def) && !is_superseded(t, def)) {
            return t;
        }
    }
    return NULL;
}

static bool has_lost_partner(const struct scheduler *s, const struct sched_task *t)
{
    const char *id = task_rare(t)->partner;
    if (id == NULL) {
        return partners_are_needed(t->def); /* it is an adopted orphan */
    }
    const struct sched_task *partner = task_get(s, id);
    return partner == NULL || partner->phase == TASK_ENDED ||
           partner->kill != KILL_NONE || is_superseded(partner, t->def);
}

void partners_settle(struct scheduler *s, struct sched_app *a)
{
    mu_omap_foreach_safe (e, &a->tasks) {
        struct sched_task *t = e->value;
        if (t->phase != TASK_ENDED && t->kill == KILL_NONE && has_lost_partner(s, t)) {
            task_kill(s, t, false);
        }
    }
}

bool partners_put_waiting(const struct scheduler *s,
                          const struct sched_app *a,
                          struct mu_buf *out)
{
    const struct mu_app *def = a->launch.def;
    if (!partners_are_needed(def)) {
        return false;
    }
    const char *name = plug_partner_name(&def->parameters),
               *refusal = needs_refusal(&a->launch);
    const struct sched_task *t = partners_find(s, def, NULL);
    if (t == NULL) {
        (void)mu_buf_printf(out,
                            "the %s waits for a running instance of '%s' that shares "
                            "its namespaces with it",
                            plug_app_noun(def), name);
    } else {
        (void)mu_buf_printf(
            out, "the %s must be on %s, beside '%s': %s", plug_app_noun(def),
            t->host->name, name,
            refusal[0] != '\0' ? refusal : "there is no fitting offer of this host");
    }
    return true;
}
