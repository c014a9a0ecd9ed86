/* See guards.h. */
#include "machine/guards/guards.h"

#include <stdio.h>

#include "apps/app_fields.h"
#include "apps/applying/guards.h"
#include "base/alloc.h"
#include "machine/guards/losses.h"
#include "machine/guards/runtimes.h"
#include "machine/guards/sharing.h"
#include "machine/guards/writers.h"

static int refuse_hazard(struct proposal *p, const struct mu_hazard *h, struct outcome *o)
{
    /* A forced cancellation does not undo anything, so force is no way forward there. */
    bool may_force = p->command->type != MU_CMD_DEPLOYMENT_STOP;
    mu_auto_free char *advice = mu_xasprintf(" To go on anyway, repeat the command with "
                                             "--allow-%s. In the API, use force=true.",
                                             plug_hazard_of_kind(h->kind)->guard);
    p->refusal = mu_xasprintf("%s%s", h->text, may_force ? advice : "");
    o->long_text = p->refusal;
    o->hazard = h->kind;
    o->app_id = h->app_id;
    o->path = h->kind == MU_HAZARD_SECOND_INSTANCE ? "/instances" : "/container";
    if (h->named.app_id != NULL) {
        o->other.id = h->named.app_id;
        (void)snprintf(o->other.without, sizeof(o->other.without), "%s",
                       h->named.without);
    }
    return mu_fail(&o->err, MU_E_INVALID, "The change would endanger %.200s.", h->app_id);
}

static int
judge_proposal(const struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct queued_command *c = p->command;
    if (plug_author_yields(c->principal) || c->type == MU_CMD_TASKS_KILL) {
        return 0;
    }
    writers_find_services(s, p);
    /* A cancellation returns each app to the instances and mounts that it just had. */
    if (c->type != MU_CMD_DEPLOYMENT_STOP) {
        writers_find_instances(s, p);
        losses_find(s, p);
        runtimes_find_stranded(s, p);
    }
    if (c->force && !c->keeps_guards) {
        return 0;
    }
    for (size_t i = 0; i < p->hazards.count; i++) {
        const struct mu_hazard *h = &p->hazards.v[i];
        if (h->needs_force && (c->accepted_hazards & h->kind) == 0) {
            return refuse_hazard(p, h, o);
        }
    }
    return 0;
}

int guards_check(const struct scheduler *s, struct proposal *p, struct outcome *o)
{
    sharing_record(s, p);
    int rc = judge_proposal(s, p, o);
    if (rc == 0) {
        sharing_record_accepted(p);
    }
    return rc;
}
