/* See probation_commands.h. */
#include "machine/commands/probation_commands.h"

#include "base/vec.h"
#include "machine/commands/version_notes.h"
#include "machine/machine.h"
#include "machine/releases/failure.h"

static struct queued_command *create_own_command(void)
{
    struct queued_command *c = MU_NEW(struct queued_command);
    c->token = SCHED_NO_TOKEN;
    return c;
}

/* One version at a time, because each record contains a whole definition. */
static struct proposal *propose_marks(const struct sched_app *a)
{
    for (size_t i = a->releases.count; i-- > 0;) {
        const struct release *r = &a->releases.v[i];
        if (!r->has_unstored_marks) {
            continue;
        }
        struct proposal *p = MU_NEW(struct proposal);
        p->command = create_own_command();
        struct scheduler_version_note *note = version_notes_again(p, a, i);
        /* A new failure is stored with the rollback or the pause, and never before. */
        if (r->failure == NULL) {
            release_failure_destroy(mu_steal(&note->failure));
        }
        return p;
    }
    return NULL;
}

static struct queued_command *reopen_update(struct sched_app *a)
{
    struct queued_command *c = create_own_command();
    c->type = MU_CMD_APPS_PUT;
    c->client_ip = mu_xstrdup("");
    c->uri = mu_xstrdup("");
    MU_VEC_PUSH(&c->apps, mu_app_ref(a->def));
    a->probation.update = UPDATE_REOPENED;
    return c;
}

struct probation_command probation_next_command(struct scheduler *s)
{
    if (!s->commands.has_probations) {
        return (struct probation_command){0};
    }
    mu_omap_foreach (e, &s->apps) {
        struct sched_app *a = e->value;
        if (!a->probation.wants_command || a->def == NULL) {
            continue;
        }
        a->probation.wants_command = false;
        struct proposal *marks = propose_marks(a);
        if (marks != NULL) {
            return (struct probation_command){.marks = marks};
        }
        /* With UPDATE_REOPENED, the last command was not stored. */
        if (a->probation.update >= UPDATE_CRASHING && a->deployment == NULL) {
            return (struct probation_command){.redeployment = reopen_update(a)};
        }
    }
    s->commands.has_probations = false;
    return (struct probation_command){0};
}
