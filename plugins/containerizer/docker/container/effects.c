#include "effects.h"

#include <assert.h>

enum {
    BACKOFF_FIRST_MS = 100,
    BACKOFF_MAX_MS = 5000,
    /* output/logs.c has a shorter limit of its own. This one ensures that the agent is
     * notified of the container's end, even if a write to the sandbox hangs. */
    DRAIN_MS = 60000,
};

struct dkr_effect *dkr_fx_emit(struct dkr_effects *out, enum dkr_effect_type type)
{
    assert(out->count < DKR_EFFECTS_MAX);
    struct dkr_effect *fx = &out->v[out->count++];
    *fx = (struct dkr_effect){.type = type};
    return fx;
}

/* Ask the driver for a call of the engine. DKR_EV_ANSWER follows. */
static void call(struct dkr_machine *m, struct dkr_effects *out, enum dkr_effect_type t)
{
    /* An answer does not say which call it belongs to, so there is only one call at a
     * time. */
    assert(!m->call_pending);
    dkr_fx_emit(out, t)->force = t == DKR_FX_IMAGE && m->force_pull;
    m->call_pending = true;
}

void dkr_fx_timer(struct dkr_machine *m, struct dkr_effects *out, uint64_t delay_ms)
{
    dkr_fx_emit(out, DKR_FX_TIMER)->delay_ms = delay_ms;
    m->timer_armed = true;
}

/* The pause doubles with each attempt. */
static uint64_t backoff_ms(unsigned attempts)
{
    uint64_t ms = BACKOFF_FIRST_MS;
    for (unsigned i = 1; i < attempts && ms < BACKOFF_MAX_MS; i++) {
        ms *= 2;
    }
    return ms < BACKOFF_MAX_MS ? ms : BACKOFF_MAX_MS;
}

void dkr_fx_back_off(struct dkr_machine *m, struct dkr_effects *out, unsigned attempts)
{
    dkr_fx_timer(m, out, backoff_ms(attempts));
}

void dkr_fx_wait(struct dkr_machine *m, struct dkr_effects *out)
{
    if (!m->wait_pending) {
        (void)dkr_fx_emit(out, DKR_FX_WAIT);
        m->wait_pending = true;
        /* Forget the exit status from an earlier poll, because it may belong to an
         * earlier run of the container. */
        m->has_wait_code = false;
    }
}

void dkr_fx_follow_logs(struct dkr_machine *m, struct dkr_effects *out)
{
    if (!m->logs_open) {
        (void)dkr_fx_emit(out, DKR_FX_LOGS_FOLLOW);
        m->logs_open = true;
    }
}

void dkr_fx_stop_following(struct dkr_machine *m, struct dkr_effects *out)
{
    if (m->wait_pending) {
        (void)dkr_fx_emit(out, DKR_FX_CANCEL_WAIT);
        m->wait_pending = false;
    }
    if (m->logs_open) {
        (void)dkr_fx_emit(out, DKR_FX_LOGS_STOP);
        m->logs_open = false;
    }
}

void dkr_act(struct dkr_machine *m, struct dkr_effects *out)
{
    switch (m->state) {
    case DKR_IMAGE:
        call(m, out, DKR_FX_IMAGE);
        break;
    case DKR_CREATE:
        call(m, out, DKR_FX_CREATE);
        break;
    case DKR_ADOPT:
    case DKR_CLASH:
    case DKR_FIND:
        call(m, out, DKR_FX_INSPECT_NAME);
        break;
    case DKR_START:
        call(m, out, DKR_FX_START);
        break;
    case DKR_HOOKS:
        call(m, out, DKR_FX_HOOKS);
        break;
    case DKR_LOOK:
    case DKR_EXAMINE:
        /* The id is not known if the engine gave no answer during the recovery. */
        call(m, out, m->id[0] != '\0' ? DKR_FX_INSPECT : DKR_FX_INSPECT_NAME);
        break;
    case DKR_KILLING:
        m->kills++;
        /* The long poll must run before the signal, or it could miss the end. */
        dkr_fx_wait(m, out);
        call(m, out, DKR_FX_KILL);
        break;
    case DKR_CLEAR:
    case DKR_REMOVE:
        call(m, out, DKR_FX_REMOVE);
        break;
    case DKR_RUNNING:
        dkr_fx_wait(m, out);
        break;
    case DKR_DRAIN:
        /* If the container ended while the agent was down, no log stream is open.
         * DKR_FX_LOGS_DRAIN reads the rest of the log in that case, too. */
        (void)dkr_fx_emit(out, DKR_FX_LOGS_DRAIN);
        m->logs_open = true;
        dkr_fx_timer(m, out, DRAIN_MS);
        break;
    case DKR_NEW:
    case DKR_EXITED:
    case DKR_GONE:
    case DKR_STATE_COUNT:
        break;
    }
}

void dkr_enter(struct dkr_machine *m, struct dkr_effects *out, enum dkr_state next)
{
    assert(dkr_states[m->state].next & (1u << next));
    /* The next state would mistake the old state's answer or timer for its own. */
    if (m->call_pending) {
        (void)dkr_fx_emit(out, DKR_FX_CANCEL);
        m->call_pending = false;
    }
    if (m->timer_armed) {
        (void)dkr_fx_emit(out, DKR_FX_TIMER_STOP);
        m->timer_armed = false;
    }
    m->state = next;
    m->attempts = 0;
}

void dkr_move(struct dkr_machine *m, struct dkr_effects *out, enum dkr_state next)
{
    dkr_enter(m, out, next);
    dkr_act(m, out);
}

/* ---- callbacks to the agent ---- */

void dkr_fx_launched(struct dkr_machine *m, struct dkr_effects *out, int status)
{
    if (m->owes_launched) {
        struct dkr_effect *fx = dkr_fx_emit(out, DKR_FX_LAUNCHED);
        fx->status = status;
        fx->text = status < 0 ? m->fail_text : "";
        m->owes_launched = false;
        /* The agent expects an end only from a container that has started. */
        m->owes_exit = status == 0;
        m->was_launched = status == 0;
    }
}

void dkr_fx_recovered_running(struct dkr_machine *m, struct dkr_effects *out)
{
    if (m->owes_recovered) {
        dkr_fx_emit(out, DKR_FX_RECOVERED)->is_running = true;
        m->owes_recovered = false;
        m->owes_exit = true;
    }
}

void dkr_fx_exit(struct dkr_machine *m, struct dkr_effects *out)
{
    m->exit.was_killed = m->was_killed;
    /* The answer to recover can carry the end, so the agent gets no separate callback for
     * the end. */
    if (m->owes_recovered) {
        dkr_fx_emit(out, DKR_FX_RECOVERED)->exit = m->was_launched ? &m->exit : NULL;
    } else if (m->owes_exit) {
        dkr_fx_emit(out, DKR_FX_EXITED)->exit = &m->exit;
    }
    m->owes_recovered = false;
    m->owes_exit = false;
}

void dkr_fx_destroyed(struct dkr_machine *m, struct dkr_effects *out, int status)
{
    if (m->owes_destroyed) {
        struct dkr_effect *fx = dkr_fx_emit(out, DKR_FX_DESTROYED);
        fx->status = status;
        fx->text = status < 0 ? m->fail_text : "";
        m->owes_destroyed = false;
    }
}
