/* See replies.h. */
#include "machine/commands/replies.h"

#include <string.h>

#include "base/alloc.h"
#include "machine/apps/apps.h"
#include "machine/commands/proposal.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/planner.h"
#include "machine/emit.h"
#include "machine/machine.h"

struct scheduler_reply *reply_begin(struct scheduler *s, uint64_t token, int status)
{
    struct scheduler_effect *fx = emit(s, SCHED_FX_REPLY);
    fx->token = token;
    fx->reply.status = status;
    return &fx->reply;
}

void reply_error(struct scheduler *s, uint64_t token, int status, const char *text)
{
    reply_begin(s, token, status)->text = mu_xstrdup(text);
}

static void
reply_apps(const struct scheduler *s, struct scheduler_reply *r, const struct proposal *p)
{
    r->apps = mu_xcalloc(p->results.count, sizeof(*r->apps));
    for (size_t i = 0; i < p->results.count; i++) {
        r->apps[r->app_count++] = slots_show(s, p->results.v[i]);
    }
    for (size_t i = 0; i < p->hazards.count; i++) {
        hazards_add(&r->hazards, &p->hazards.v[i]);
    }
}

void reply_done(struct scheduler *s, const struct proposal *p)
{
    struct scheduler_reply *r = reply_begin(s, p->command->token, 0);
    /* A running deployment already does what the client wants, so the reply names that
     * deployment. */
    if (proposal_is_under_way(p)) {
        r->version_ms = p->under_way_version_ms;
        r->deployment_id = p->under_way;
    } else if (p->deployment != NULL) {
        r->version_ms = p->deployment->version_ms;
        r->deployment_id = p->deployment->id;
    }
    reply_apps(s, r, p);
}

void reply_to_watches(struct scheduler *s, const char *why)
{
    struct mu_event *ev = emit_event(s, MU_EV_GROUP_CHANGE_FAILED);
    ev->version_ms = s->last_version_ms;
    ev->text = mu_arena_strdup(&s->arena, why);
}

void reply_refused(struct scheduler *s, const struct queued_command *c, struct outcome *o)
{
    struct scheduler_reply *r = reply_begin(s, c->token, o->status);
    for (size_t i = 0; o->app_id != NULL && i < c->apps.count && r->app_count == 0; i++) {
        if (strcmp(c->apps.v[i]->id, o->app_id) == 0) {
            r->apps = mu_xcalloc(1, sizeof(*r->apps));
            r->apps[r->app_count++] = mu_app_ref(c->apps.v[i]);
        }
    }
    r->text = mu_xstrdup(o->long_text != NULL ? o->long_text : o->err.text);
    r->limit = o->limit;
    r->refused_hazard = o->hazard;
    /* Only the reply to an invalid request names a member of the request. */
    r->path = o->status == MU_E_INVALID ? mu_xstrdup(o->path) : NULL;
    r->conflicts = o->conflicts;
    o->conflicts = (struct mu_strings){0};
    if (o->other.without[0] != '\0') {
        r->without = mu_xstrdup(o->other.without);
        r->other_app = mu_xstrdup(o->other.id);
    }
    if (o->refuses_tree) {
        reply_to_watches(s, o->err.text);
    }
}

void reply_steps(struct scheduler *s, struct proposal *p)
{
    const struct planner_plan *plan = &p->deployment->plan;
    struct scheduler_reply *r = reply_begin(s, p->command->token, 0);
    r->steps = emit_keep_steps(s, plan);
    r->step_count = plan->step_count;
    reply_apps(s, r, p);
    r->replaced = mu_xcalloc(r->app_count, sizeof(*r->replaced));
}
