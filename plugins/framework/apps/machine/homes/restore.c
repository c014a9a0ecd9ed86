/* See restore.h. */
#include "machine/homes/restore.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "domain/reservation.h"
#include "machine/emit.h"
#include "machine/homes/heirs.h"
#include "machine/homes/settle.h"
#include "machine/machine.h"
#include "machine/roles.h"
#include "machine/store/batch.h"

static bool is_restoring(const struct sched_home *h)
{
    return h->restore.count > 0 && h->state != HOME_GIVEN_UP;
}

bool restore_needs_room(const struct sched_home *h)
{
    return is_restoring(h) && mu_resources_empty(&h->resources);
}

bool restore_fits(const struct scheduler *s,
                  const struct sched_home *h,
                  const struct mu_offer *o)
{
    /* An agent without MU_CAN_RESTORE would create empty volumes. */
    return (h->is_wanted || h->is_switched) && h->state == HOME_ASKED &&
           !h->is_being_given_up && strcmp(o->agent_id.s, h->agent_id.s) == 0 &&
           roles_fit_home(s, h, o) && (o->abilities & MU_CAN_RESTORE) != 0 &&
           !(h->is_switched && heirs_must_wait(s, h));
}

void restore_match_offer(struct scheduler *s,
                         const struct sched_home *h,
                         const struct match_request *in,
                         struct home_match *out)
{
    /* The constraints must not count the home against itself. */
    struct constraint_place *others = mu_xcalloc(in->placed_count + 1, sizeof(*others));
    struct match_request request = *in;
    request.is_tied = true;
    request.placed = others;
    request.placed_count = 0;
    for (size_t i = 0; i < in->placed_count; i++) {
        if (in->placed[i].attributes != &h->attributes) {
            others[request.placed_count++] = in->placed[i];
        }
    }
    mu_auto_free char *role = roles_of_home(s, h);
    const struct home_owner owner = {role, s->cfg.principal, s->framework_id.s, h->id.s,
                                     &h->restore_roots};
    home_match_offer(&request, &owner, &s->prng, out);
    free(others);
}

void restore_again(struct scheduler *s, struct sched_home *h)
{
    mu_resources_release(&h->resources);
    free(mu_steal(&h->ports));
    h->port_count = 0;
    if (h->state != HOME_ASKED) {
        home_asked(s, h);
    }
    store_home(s, h);
    s->demand.new_work = true;
}

static bool has_volume_of(const struct mu_offer *o, const struct sched_home *h)
{
    bool has = false;
    for (size_t i = 0; i < o->resources.count; i++) {
        const char *role = o->resources.v[i].role;
        has = has || (reservation_is_volume(role) && strstr(role, h->id.s) != NULL);
    }
    return has;
}

/* The attempt that seemed to have failed has made the home. The host may have no room for
 * another attempt, and the data has moved already. */
static void take_back(struct scheduler *s, struct sched_home *h, const struct mu_offer *o)
{
    for (size_t i = 0; i < o->resources.count; i++) {
        const struct mu_resources one = {.v = &o->resources.v[i], .count = 1, .cap = 1};
        int rc =
            home_is_in(&one, h->id.s) ? mu_resources_add(&h->resources, &one, NULL) : 0;
        MU_ASSERT(rc == 0); /* the parts of one offer do not overflow */
    }
    mu_pairs_copy(&h->attributes, &o->attributes);
    store_home(s, h);
}

bool restore_check_offer(struct scheduler *s, const struct mu_offer *o)
{
    if (!s->homes.may_restore) {
        return false;
    }
    s->homes.may_restore = false;
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_ACCEPT);
    mu_omap_foreach (e, &s->homes.all) {
        struct sched_home *h = e->value;
        s->homes.may_restore = s->homes.may_restore || is_restoring(h);
        if (restore_needs_room(h) && restore_fits(s, h, o) && has_volume_of(o, h)) {
            take_back(s, h, o);
        }
        if (!is_restoring(h) || !h->is_overdue || restore_needs_room(h) ||
            !restore_fits(s, h, o) || has_volume_of(o, h)) {
            continue;
        }
        emit_log(s, MU_WARN,
                 "a kept volume was not restored in time, trying again: app=%s host=%s "
                 "volume=%s",
                 h->app_id, h->host, h->restore.v[0].value);
        home_add_clearing(&m, &o->resources, h->id.s, h->app_id);
        restore_again(s, h);
    }
    if (m.operation_count == 0) {
        mu_msg_release(&m);
        return false;
    }
    mu_msg_add_offer_id(&m, &o->id);
    emit_send(s, &m);
    return true;
}

void restore_end(struct scheduler *s, struct sched_home *h)
{
    if (h != NULL && h->restore.count > 0) {
        mu_pairs_release(&h->restore);
        mu_pairs_release(&h->restore_roots);
        s->demand.new_work |= h->is_switched; /* the replaced home can go */
        h->is_switched = false;
        store_home(s, h);
    }
}

const struct sched_home *restore_awaited(const struct scheduler *s, const char *app_id)
{
    const struct sched_home *h = homes_first(s, app_id);
    while (h != NULL && !(is_restoring(h) && h->is_wanted && h->task == NULL)) {
        h = homes_next(s, h);
    }
    return h;
}

void restore_put_waiting(const struct sched_home *h,
                         const char *refusal,
                         struct mu_buf *out)
{
    (void)mu_buf_printf(out,
                        "the instance waits for the restore of the kept volume %s on %s",
                        h->restore.v[0].value, h->host);
    if (restore_needs_room(h) && refusal[0] != '\0') {
        (void)mu_buf_printf(out, ": %s", refusal);
    } else {
        (void)mu_buf_puts(out, " ('muster volume list' shows whether it still exists)");
    }
}
