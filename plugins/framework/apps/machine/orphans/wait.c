/* See wait.h. */
#include "machine/orphans/wait.h"

#include <inttypes.h>

#include "machine/emit.h"
#include "machine/machine.h"
#include "machine/store/batch.h"

static uint64_t left_ms(const struct scheduler *s, uint64_t wait_ms, uint64_t now_ms)
{
    uint64_t end_ms =
        later_ms(s->orphans.is_prolonged ? now_ms : s->orphans.returned_ms, wait_ms);
    return s->orphans.returned_ms != 0 && end_ms > now_ms ? end_ms - now_ms : 0;
}

static void set_timer(struct scheduler *s)
{
    uint64_t left = left_ms(s, ORPHANS_WAIT_MS, s->now.mono_ms);
    left = left > 0 ? left : left_ms(s, ORPHANS_WAIT_FOR_VOLUMES_MS, s->now.mono_ms);
    bool runs = left > 0 && !s->orphans.is_prolonged;
    timer_set(s, &s->orphans.wait_timer,
              runs ? later_ms(s->now.mono_ms, left) : MU_NEVER_MS);
}

void orphans_note_return(struct scheduler *s)
{
    if (left_ms(s, ORPHANS_WAIT_MS, s->now.mono_ms) == 0) {
        emit_log(s, MU_WARN,
                 "the registry lacks agents, tasks or volumes, so launches wait for "
                 "agents that may have more: wait_ms=%u wait_for_volumes_ms=%u",
                 ORPHANS_WAIT_MS, ORPHANS_WAIT_FOR_VOLUMES_MS);
    }
    s->orphans.returned_ms = s->now.mono_ms != 0 ? s->now.mono_ms : 1;
    set_timer(s);
}

void orphans_on_wait_timer(struct scheduler *s)
{
    s->demand.new_work = true;
    set_timer(s);
}

bool orphans_hold_launches(struct scheduler *s)
{
    s->orphans.has_held_back = s->orphans.has_held_back || s->orphans.asked > 0;
    return s->orphans.asked > 0 || left_ms(s, ORPHANS_WAIT_MS, s->now.mono_ms) > 0;
}

static void prolong(struct scheduler *s)
{
    bool is = (s->orphans.has_queue || s->link != LINK_SUBSCRIBED) &&
              left_ms(s, ORPHANS_WAIT_FOR_VOLUMES_MS, s->now.mono_ms) > 0;
    if (is != s->orphans.is_prolonged) {
        s->orphans.is_prolonged = is;
        s->orphans.returned_ms = s->now.mono_ms != 0 ? s->now.mono_ms : 1;
        set_timer(s);
    }
}

void orphans_wait_settle(struct scheduler *s)
{
    prolong(s);
    bool is_marked =
        s->orphans.by_id.count > 0 || left_ms(s, ORPHANS_WAIT_MS, s->now.mono_ms) > 0;
    if (is_marked != s->orphans.is_marked) {
        s->orphans.is_marked = is_marked;
        store_orphans_mark(s);
    }
    if (s->orphans.has_held_back && s->orphans.asked == 0) {
        s->orphans.has_held_back = false;
        s->demand.new_work = true;
    }
}

/* Return an orphan that holds data of def, or may hold some. The app has not adopted it,
 * although it wants another instance. */
static const struct orphan *obstacle(const struct scheduler *s, const struct mu_app *def)
{
    if (def->disk_count == 0) {
        return NULL;
    }
    for (const struct orphan *o = orphans_first(s, def->id); o != NULL;
         o = orphans_next(s, o)) {
        if (orphan_has_volumes(o) || (!o->is_home && o->parts.count == 0)) {
            return o;
        }
    }
    return NULL;
}

static uint64_t
left_for_volumes_ms(const struct scheduler *s, const struct mu_app *def, uint64_t now_ms)
{
    uint64_t left = left_ms(s, ORPHANS_WAIT_FOR_VOLUMES_MS, now_ms);
    if (left == 0 || (def->disk_count == 0 && def->externals.count == 0)) {
        return 0;
    }
    /* A person who has deleted the app or wiped an instance expects an empty volume. */
    for (const struct sched_home *h = homes_first(s, def->id); h != NULL;
         h = homes_next(s, h)) {
        left = h->state == HOME_GIVEN_UP ? 0 : left;
    }
    return left;
}

bool orphans_hold_volumes(const struct scheduler *s, const struct mu_app *def)
{
    return left_for_volumes_ms(s, def, s->now.mono_ms) > 0 || obstacle(s, def) != NULL;
}

bool orphans_put_wait(const struct scheduler *s,
                      const struct mu_app *def,
                      uint64_t now_ms,
                      struct mu_buf *out)
{
    const struct orphan *o = obstacle(s, def);
    uint64_t left = left_for_volumes_ms(s, def, now_ms);
    left = left > 0 ? left : left_ms(s, ORPHANS_WAIT_MS, now_ms);
    if (o != NULL) {
        (void)mu_buf_printf(out,
                            "the app waits for a decision about %s on %s, which may hold "
                            "its data ('muster "
                            "orphan list' says why the app has not adopted it)",
                            o->id, orphan_host_name(o->host));
    } else if (s->orphans.is_prolonged) {
        (void)mu_buf_puts(out, "the app waits for agents that may have instances which "
                               "the registry lacks, until the master has taken back all "
                               "agents that wait for it");
    } else if (left > 0) {
        (void)mu_buf_printf(
            out,
            "the app waits for agents that may have instances which the registry "
            "lacks, for another %" PRIu64 " s",
            (left + 999) / 1000);
    }
    return o != NULL || left > 0;
}
