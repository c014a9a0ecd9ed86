/* See link_guard.h. */
#include "link/link_guard.h"

#include <errno.h>

static int check_one(const struct link_guard *g,
                     const char *principal,
                     const struct mu_msg *msg,
                     struct mu_error *err)
{
    /* A framework could run programs on all hosts. */
    if (msg->type == MU_MSG_SUBSCRIBE) {
        return mu_fail(err, -EACCES, "this route is for agents, and not for frameworks");
    }
    if (g->ids.calls == NULL ||
        (msg->type != MU_MSG_REGISTER && msg->type != MU_MSG_REREGISTER)) {
        return 0;
    }
    const struct plug_agent_claim claim = g->claim_of(g->master, msg);
    return g->ids.calls->admit(g->ids.instance, principal, &claim, err);
}

int link_guard_check(const struct link_guard *g,
                     const char *principal,
                     const struct mu_msg *msgs,
                     size_t count,
                     struct mu_error *err)
{
    if (principal == NULL) {
        return 0;
    }
    const char *revocation = g->ids.calls != NULL
                                 ? g->ids.calls->revocation(g->ids.instance, principal)
                                 : NULL;
    /* A removed agent must still learn that it is gone, so that it ends its tasks. */
    if (revocation != NULL && (count != 1 || msgs[0].type != MU_MSG_REREGISTER)) {
        (void)mu_fail(err, -EACCES, "%s", revocation);
        return 401;
    }
    for (size_t i = 0; i < count; i++) {
        if (check_one(g, principal, &msgs[i], err) < 0) {
            return err->code == MU_E_UNAVAILABLE ? 503 : revocation != NULL ? 401 : 403;
        }
    }
    return 0;
}

void link_guard_on_call(const struct link_guard *g,
                        struct link_holder *h,
                        const char *principal)
{
    if (g->ids.calls == NULL || principal == NULL ||
        (h->principal != NULL && strcmp(h->principal, principal) == 0)) {
        return;
    }
    mu_text_set(&h->principal, principal);
    if (!MU_ID_EMPTY(h->agent_id)) {
        g->ids.calls->seat(g->ids.instance, principal, h->agent_id.s, false);
    }
}

void link_guard_on_send(const struct link_guard *g,
                        struct link_holder *h,
                        const struct mu_msg *msg)
{
    if (h->principal == NULL) {
        return;
    }
    if (msg->type == MU_MSG_REGISTERED || msg->type == MU_MSG_REREGISTERED) {
        h->agent_id = msg->agent_id;
        g->ids.calls->seat(g->ids.instance, h->principal, h->agent_id.s, true);
    }
    for (size_t i = 0; i < msg->task_count; i++) {
        g->ids.calls->grant_task(g->ids.instance, h->agent_id.s, msg->tasks[i]);
    }
}
