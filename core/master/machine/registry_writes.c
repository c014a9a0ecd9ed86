/* See registry_writes.h. */
#include "master/machine/registry_writes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <muster/log.h>

#include "base/alloc.h"
#include "master/machine/effects.h"
#include "master/machine/master.h"
#include "master/machine/number_key.h"
#include "master/machine/structs.h"
#include "master/machine/timers.h"

#define SLOW_MS 5000u
#define TELL_MS 60000u /* the longest time between two warnings */
#define WHY_MAX 4096u

/* Remember c until the registry answers, and add the effect that sends c. The caller
 * fills in the effect's record. */
static struct master_effect *send_commit(struct master *m, struct master_commit *c)
{
    c->sent_ms = m->now.mono_ms;
    uint64_t token = ++m->next_token;
    struct number_key key = number_key(token);
    (void)mu_map_put(&m->leadership->commits, key.s, c); /* tokens are new */
    /* One timer is enough for all writes, because master_registry_warn() checks only the
     * oldest write. */
    if (!mu_heap_has(&m->leadership->slow.timer.node)) {
        master_timer_set(m, &m->leadership->slow.timer, TIMER_REGISTRY_SLOW, SLOW_MS);
    }
    struct master_effect *fx = master_effect(m, MASTER_FX_COMMIT);
    fx->token = token;
    fx->epoch = m->leadership->epoch;
    return fx;
}

void master_commit_settings(struct master *m,
                            uint64_t order,
                            enum master_record_kind record,
                            const struct master_settings *settings)
{
    struct master_commit *c = MU_NEW(struct master_commit);
    c->kind = COMMIT_SETTINGS;
    c->order = order;
    c->record = record;
    master_settings_copy(&c->settings, settings);
    struct master_effect *fx = send_commit(m, c);
    fx->record.kind = record;
    master_settings_copy(&fx->record.settings, settings);
}

/* Write the record of agent a. The caller fills in the rest of the effect. */
static struct master_effect *commit_agent(struct master *m,
                                          const struct master_agent *a,
                                          enum master_commit_kind kind,
                                          const struct mu_agent_info *info,
                                          uint64_t order)
{
    struct master_commit *c = MU_NEW(struct master_commit);
    c->kind = kind;
    c->order = order;
    c->drain = a->drain_written;
    mu_agent_info_copy(&c->info, info);
    c->info.id = a->info.id;
    struct master_effect *fx = send_commit(m, c);
    mu_agent_info_copy(&fx->record.agent, &c->info);
    fx->record.state = MASTER_AGENT_ADMITTED;
    fx->record.since_ms = m->now.wall_ms;
    fx->record.drain = c->drain;
    return fx;
}

void master_commit(struct master *m,
                   const struct master_agent *a,
                   enum master_commit_kind kind,
                   const struct mu_agent_info *info)
{
    struct master_effect *fx = commit_agent(m, a, kind, info, 0);
    fx->record.state =
        kind == COMMIT_UNREACHABLE ? MASTER_AGENT_UNREACHABLE : MASTER_AGENT_ADMITTED;
    fx->record.remove = kind == COMMIT_REMOVE || kind == COMMIT_FORGET;
}

void master_commit_gone(struct master *m, const struct master_agent *a, uint64_t order)
{
    commit_agent(m, a, COMMIT_GONE, &a->info, order)->record.state = MASTER_AGENT_GONE;
}

void master_commit_drain(struct master *m, const struct master_agent *a, uint64_t order)
{
    const struct mu_agent_info *next = master_commit_info(m, a);
    struct master_effect *fx =
        commit_agent(m, a, COMMIT_DRAIN, next != NULL ? next : &a->info, order);
    if (a->state == AGENT_UNREACHABLE || a->is_stale) {
        fx->record.state = MASTER_AGENT_UNREACHABLE;
        fx->record.since_ms = a->since_ms;
    }
}

const struct master_drain *master_commit_last_drain(const struct master *m,
                                                    const struct master_agent *a)
{
    const struct master_drain *last = NULL;
    mu_map_foreach (e, &m->leadership->commits) {
        const struct master_commit *c = e->value;
        if (c->kind != COMMIT_SETTINGS && strcmp(c->info.id.s, a->info.id.s) == 0) {
            last = &c->drain; /* the map keeps the order of the writes */
        }
    }
    return last;
}

const struct mu_agent_info *master_commit_info(const struct master *m,
                                               const struct master_agent *a)
{
    const struct mu_agent_info *last = NULL;
    mu_map_foreach (e, &m->leadership->commits) {
        const struct master_commit *c = e->value;
        if (c->kind == COMMIT_INFO && strcmp(c->info.id.s, a->info.id.s) == 0) {
            last = &c->info; /* the map keeps the order of the writes */
        }
    }
    return last;
}

/* The registry has answered this write, which is not in leadership.commits any more. */
static void note_answer(struct master *m, const struct master_commit *answered)
{
    struct leadership *l = m->leadership;
    if (l->slow.pause_ms > 0) {
        master_log(m, MU_INFO, "the registry answers again: after_ms=%" PRIu64,
                   m->now.mono_ms - answered->sent_ms);
        l->slow.pause_ms = 0;
        master_timer_set(m, &l->slow.timer, TIMER_REGISTRY_SLOW, SLOW_MS);
    }
    if (l->commits.count == 0) {
        master_timer_stop(m, &l->slow.timer);
    }
}

struct master_commit *master_commit_take(struct master *m, uint64_t token)
{
    struct number_key key = number_key(token);
    struct master_commit *c = mu_map_remove(&m->leadership->commits, key.s);
    if (c != NULL) {
        note_answer(m, c);
    }
    return c;
}

void master_commit_destroy(struct master_commit *c)
{
    mu_agent_info_release(&c->info);
    master_settings_release(&c->settings);
    free(c);
}

/* ---- a registry that does not answer ---- */

/* Find the commit that has waited longest for its answer. NULL: none waits. */
static const struct master_commit *oldest(const struct master *m)
{
    const struct master_commit *found = NULL;
    mu_map_foreach (e, &m->leadership->commits) {
        const struct master_commit *c = e->value;
        found = found == NULL || c->sent_ms < found->sent_ms ? c : found;
    }
    return found;
}

/* Write to out why the registry does not answer, or nothing if it gives no reason. */
static void ask_why(const struct master *m, struct mu_buf *out)
{
    mu_buf_init(out, WHY_MAX);
    if (m->cfg.explain_registry != NULL) {
        m->cfg.explain_registry(m->cfg.explain_arg, out);
    }
}

void master_registry_explain(const struct master *m, struct mu_buf *out)
{
    struct mu_buf why;
    ask_why(m, &why);
    if (why.len > 0) {
        mu_buf_printf(out, ": %s", mu_buf_str(&why));
    }
    mu_buf_release(&why);
}

bool master_registry_is_slow(const struct master *m)
{
    return m->leadership->slow.pause_ms > 0;
}

void master_registry_warn(struct master *m)
{
    struct leadership *l = m->leadership;
    const struct master_commit *c = oldest(m);
    if (c == NULL) {
        return;
    }
    uint64_t age_ms = m->now.mono_ms - c->sent_ms;
    if (age_ms < SLOW_MS) {
        master_timer_set(m, &l->slow.timer, TIMER_REGISTRY_SLOW, SLOW_MS - age_ms);
        return;
    }
    struct mu_buf why;
    ask_why(m, &why);
    master_log(m, MU_WARN,
               "the registry has not answered, so agents wait to be admitted or removed: "
               "for_ms=%" PRIu64 " commits=%zu first_agent=%s cause=%s",
               age_ms, l->commits.count, c->info.id.s,
               why.len > 0 ? mu_buf_str(&why) : "unknown");
    mu_buf_release(&why);
    /* Warn less and less often, so that a long outage does not fill the log. */
    uint64_t next = l->slow.pause_ms == 0 ? SLOW_MS : 2 * l->slow.pause_ms;
    l->slow.pause_ms = next < TELL_MS ? next : TELL_MS;
    master_timer_set(m, &l->slow.timer, TIMER_REGISTRY_SLOW, l->slow.pause_ms);
}
