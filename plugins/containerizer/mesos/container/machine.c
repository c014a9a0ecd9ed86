#include "machine.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exit_status.h"

#define TO(s) (1u << NAT_IS_##s)

static const struct {
    const char *name;
    unsigned next; /* allowed moves */
} states[NAT_IS_COUNT] = {
    /* clang-format off */
    [NAT_IS_NEW] = {"new", TO(IMAGE) | TO(USER) | TO(ADOPTING) | TO(EXAMINING) | TO(STOPPING) | TO(REMOVING) | TO(GONE)},
    [NAT_IS_IMAGE] = {"image", TO(USER) | TO(GONE)},
    [NAT_IS_USER] = {"user", TO(STARTING) | TO(GONE)},
    [NAT_IS_STARTING] = {"starting", TO(RUNNING) | TO(STOPPING) | TO(EXITED) | TO(REMOVING)},
    [NAT_IS_ADOPTING] = {"adopting", TO(RUNNING) | TO(STOPPING) | TO(EXAMINING) | TO(EXITED) | TO(REMOVING)},
    [NAT_IS_RUNNING] = {"running", TO(STOPPING) | TO(EXAMINING) | TO(EXITED)},
    [NAT_IS_STOPPING] = {"stopping", TO(REMOVING) | TO(EXAMINING)},
    [NAT_IS_EXAMINING] = {"examining", TO(EXITED) | TO(REMOVING)},
    [NAT_IS_EXITED] = {"exited", TO(REMOVING)},
    [NAT_IS_REMOVING] = {"removing", TO(GONE) | TO(STUCK)},
    [NAT_IS_STUCK] = {"stuck", TO(REMOVING)},
    [NAT_IS_GONE] = {"gone", 0},
    /* clang-format on */
};

/* Change the state. A transition that the table does not allow is a bug in this file. */
static void move_to(struct nat_machine *m, enum nat_state next)
{
    if ((states[m->state].next & (1u << next)) == 0) {
        fprintf(stderr, "native container: no move from %s to %s\n",
                states[m->state].name, states[next].name);
        abort();
    }
    m->state = next;
}

static struct nat_effect *put(struct nat_effects *out, enum nat_effect_type type)
{
    if (out->count == NAT_EFFECTS_MAX) {
        abort(); /* no step has that many effects */
    }
    struct nat_effect *fx = &out->v[out->count++];
    *fx = (struct nat_effect){.type = type, .text = ""};
    return fx;
}

/* Remember how the container ended. The text stays in the machine, because the agent's
 * callback borrows it. */
static void keep_exit(struct nat_machine *m, const struct nat_status *s)
{
    nat_exit_text(s, m->exit_text, sizeof(m->exit_text));
    m->exit = (struct mu_container_exit){
        .struct_size = sizeof(m->exit),
        .has_status = s->has_status,
        .wait_status = s->wait_status,
        .oom = s->oom,
        .was_killed = s->asked || m->was_killed,
        .message = m->exit_text,
        .plain_end = s->oom || s->is_host_oom || s->is_overdue ? 0 : MU_END_OF_COMMAND,
    };
}

/* The launch failed. Only the first reason is kept. */
static void keep_failure(struct nat_machine *m, int code, const char *text)
{
    if (m->fail_code == 0) {
        m->fail_code = code;
        snprintf(m->fail_text, sizeof(m->fail_text), "%s", text);
    }
}

static void clean(struct nat_machine *m, bool is_removing, struct nat_effects *out)
{
    struct nat_effect *fx = put(out, NAT_FX_CLEAN);
    fx->is_removing = is_removing;
    /* Only a removal may kill a supervisor that still lives. */
    fx->is_forced = is_removing;
    /* Without processes and cgroups, only the files are left. */
    fx->is_simple = is_removing && !m->has_leftover;
}

/* Kill all processes that are left, and remove everything else. NAT_EV_CLEANED
 * follows. */
static void remove_all(struct nat_machine *m, struct nat_effects *out)
{
    move_to(m, NAT_IS_REMOVING);
    clean(m, true, out);
}

/* Ask the supervisor to kill all processes. NAT_EV_ENDED follows, unless the supervisor
 * hangs or dies. */
static void stop(struct nat_machine *m, struct nat_effects *out)
{
    move_to(m, NAT_IS_STOPPING);
    put(out, NAT_FX_STOP);
    /* The supervisor may hang. Then on_timer() cleans up by force. */
    put(out, NAT_FX_TIMER)->delay_ms = m->config->stop_ms;
}

/* Report the container's exit status to the agent. If the agent still waits for the
 * answer to recover(), the status is that answer. Otherwise the status is sent as an
 * event. */
static void report_exit(struct nat_machine *m, struct nat_effects *out)
{
    if (m->owes_recovered) {
        m->owes_recovered = false;
        put(out, NAT_FX_RECOVERED)->exit = &m->exit;
    } else if (m->owes_exit) {
        put(out, NAT_FX_EXITED)->exit = &m->exit;
    }
    m->owes_exit = false;
}

/* The command runs. Report that to the agent as the answer to launch() or recover(). */
static void report_started(struct nat_machine *m, struct nat_effects *out)
{
    if (m->owes_launched) {
        m->owes_launched = false;
        put(out, NAT_FX_LAUNCHED);
    }
    if (m->owes_recovered) {
        m->owes_recovered = false;
        put(out, NAT_FX_RECOVERED)->is_running = true;
    }
    m->owes_exit = true;
}

static void report_not_launched(struct nat_machine *m, struct nat_effects *out)
{
    if (m->owes_launched) {
        struct nat_effect *fx = put(out, NAT_FX_LAUNCHED);
        /* If the agent has destroyed the container, report that as the reason, even if
         * something else has failed, too. */
        fx->code = m->is_destroying ? -ECANCELED : m->fail_code;
        fx->text = m->is_destroying ? "destroyed before it was started" : m->fail_text;
    }
    m->owes_launched = false;
}

/* Nothing is left of the container. Give the agent the callbacks that it still waits for,
 * and forget the container. */
static void gone(struct nat_machine *m, struct nat_effects *out)
{
    move_to(m, NAT_IS_GONE);
    /* A failed launch is reported only now, after the removal. The agent relies on a
     * failed launch leaving nothing behind. */
    report_not_launched(m, out);
    if (m->owes_recovered) {
        put(out, NAT_FX_RECOVERED); /* without an exit: it never started */
    }
    if (m->owes_destroyed) {
        put(out, NAT_FX_DESTROYED);
    }
    m->owes_recovered = m->owes_destroyed = false;
    put(out, NAT_FX_FORGET);
}

static bool has_run(const struct nat_machine *m, const struct nat_status *s)
{
    /* The agent or the supervisor may have died before it could record the start. So one
     * of these signs is enough. */
    return m->was_launched || s->started || s->has_status;
}

static void
on_recover(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    m->owes_recovered = true;
    m->was_launched = ev->was_launched;
    /* It is not known yet what the container has left behind, so assume that a full
     * clean-up is needed. */
    m->has_leftover = true;
    switch (ev->found) {
    case NAT_FOUND_ALIVE:
        move_to(m, NAT_IS_ADOPTING);
        put(out, NAT_FX_TIMER)->delay_ms = m->config->adopt_ms;
        break;
    case NAT_FOUND_DEAD:
        move_to(m, NAT_IS_EXAMINING);
        clean(m, false, out);
        break;
    case NAT_FOUND_NOTHING:
        if (m->was_launched) {
            /* The journal says that it was launched, but its directory is gone. So its
             * exit status is lost. */
            const struct nat_status lost = {0};
            keep_exit(m, &lost);
            report_exit(m, out);
        }
        gone(m, out);
        break;
    }
}

static void
on_orphan(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    /* The agent does not know the container, so it expects no callbacks. */
    m->is_orphan = true;
    m->is_destroying = true;
    m->has_leftover = true;
    if (ev->found == NAT_FOUND_ALIVE) {
        stop(m, out);
    } else {
        remove_all(m, out);
    }
}

/* The agent wants the container to be gone. This request may arrive in any state. */
static void on_destroy(struct nat_machine *m, struct nat_effects *out)
{
    bool is_first = !m->is_destroying;
    m->owes_destroyed = true;
    m->is_destroying = true;
    m->was_killed = true;
    switch (m->state) {
    case NAT_IS_IMAGE:
        /* on_image() ends the launch. Cancel only once. */
        if (is_first) {
            put(out, NAT_FX_CANCEL_IMAGE);
        }
        break;
    case NAT_IS_STARTING:
    case NAT_IS_ADOPTING:
    case NAT_IS_RUNNING:
        stop(m, out);
        break;
    case NAT_IS_EXITED:
    case NAT_IS_STUCK:
        remove_all(m, out);
        break;
    case NAT_IS_NEW:
    case NAT_IS_USER:      /* on_user() ends the launch */
    case NAT_IS_STOPPING:  /* it is ending already */
    case NAT_IS_EXAMINING: /* examined() removes it */
    case NAT_IS_REMOVING:
    case NAT_IS_GONE:
    case NAT_IS_COUNT:
        break;
    }
}

/* Return true if the launch continues. Otherwise forget the container. No clean-up is
 * needed, because nothing was created for the container yet. */
static bool
goes_on(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    if (ev->code < 0 || m->is_destroying) {
        keep_failure(m, ev->code, ev->code < 0 ? ev->text : "");
        gone(m, out);
        return false;
    }
    return true;
}

static void
on_launch(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    m->owes_launched = true;
    move_to(m, ev->has_image ? NAT_IS_IMAGE : NAT_IS_USER);
    put(out, ev->has_image ? NAT_FX_GET_IMAGE : NAT_FX_FIND_USER);
}

static void
on_image(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    if (m->state == NAT_IS_IMAGE && goes_on(m, ev, out)) {
        /* The image may name the user. */
        move_to(m, NAT_IS_USER);
        put(out, NAT_FX_FIND_USER);
    }
}

static void
on_user(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    if (m->state != NAT_IS_USER || !goes_on(m, ev, out)) {
        return;
    }
    move_to(m, NAT_IS_STARTING);
    put(out, NAT_FX_SPAWN);
}

static void on_started(struct nat_machine *m, struct nat_effects *out)
{
    switch (m->state) {
    case NAT_IS_STARTING:
    case NAT_IS_ADOPTING:
        if (m->state == NAT_IS_ADOPTING) {
            put(out, NAT_FX_TIMER_STOP);
        }
        move_to(m, NAT_IS_RUNNING);
        m->was_launched = true;
        report_started(m, out);
        break;
    case NAT_IS_NEW:
    case NAT_IS_IMAGE:
    case NAT_IS_USER:
    /* In the state RUNNING, the supervisor's answer has arrived after adopt_ms, and
     * on_timer() has already reported the start. */
    case NAT_IS_RUNNING:
    case NAT_IS_STOPPING:
    case NAT_IS_EXAMINING:
    case NAT_IS_EXITED:
    case NAT_IS_REMOVING:
    case NAT_IS_STUCK:
    case NAT_IS_GONE:
    case NAT_IS_COUNT:
        break;
    }
}

/* The start has failed after on_timer() reported the container as running. The agent
 * waits for the container's end, so report an end without an exit status. */
static void
failed_late(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    const struct nat_status none = {0};
    keep_failure(m, ev->code, ev->text);
    keep_exit(m, &none);
    m->exit.message = m->fail_text;
    m->has_leftover = ev->status != NULL && ev->status->leftover;
    move_to(m, NAT_IS_EXITED);
    report_exit(m, out);
}

/* The supervisor could not be started, or it reports that the command could not be
 * started. */
static void
on_failed(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    if (m->state == NAT_IS_RUNNING) {
        failed_late(m, ev, out);
        return;
    }
    bool is_waiting = m->state == NAT_IS_STARTING || m->state == NAT_IS_ADOPTING ||
                      m->state == NAT_IS_STOPPING;
    if (!is_waiting) {
        /* The machine does not wait for this answer any more. */
        return;
    }
    keep_failure(m, ev->code, ev->text);
    m->has_leftover = ev->status != NULL && ev->status->leftover;
    if (m->state != NAT_IS_STARTING) {
        put(out, NAT_FX_TIMER_STOP);
    }
    remove_all(m, out);
}

/* The container has ended, and its supervisor has reported how. */
static void
on_ended(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    switch (m->state) {
    case NAT_IS_STARTING: /* the supervisor's NAT_STARTED did not arrive */
    case NAT_IS_ADOPTING:
    case NAT_IS_RUNNING:
        if (m->state == NAT_IS_ADOPTING) {
            put(out, NAT_FX_TIMER_STOP);
        }
        if (m->state == NAT_IS_STARTING) {
            /* The agent expects the answer to the launch before the end. */
            report_started(m, out);
        }
        m->has_leftover = ev->status->leftover;
        keep_exit(m, ev->status);
        move_to(m, NAT_IS_EXITED);
        report_exit(m, out);
        break;
    case NAT_IS_STOPPING:
        put(out, NAT_FX_TIMER_STOP);
        m->has_leftover = ev->status->leftover;
        keep_exit(m, ev->status);
        report_exit(m, out);
        remove_all(m, out);
        break;
    case NAT_IS_NEW:
    case NAT_IS_IMAGE:
    case NAT_IS_USER:
    case NAT_IS_EXAMINING:
    case NAT_IS_EXITED:
    case NAT_IS_REMOVING:
    case NAT_IS_STUCK:
    case NAT_IS_GONE:
    case NAT_IS_COUNT:
        break;
    }
}

/* The supervisor died (SIGKILL, a bug), or it ended before it accepted our connection. */
static void on_lost(struct nat_machine *m, struct nat_effects *out)
{
    switch (m->state) {
    case NAT_IS_STARTING:
        keep_failure(m, MU_E_UNKNOWN_OUTCOME,
                     "its supervisor died before the command was started");
        m->has_leftover = true;
        remove_all(m, out);
        break;
    case NAT_IS_ADOPTING:
    case NAT_IS_RUNNING:
    case NAT_IS_STOPPING:
        if (m->state != NAT_IS_RUNNING) {
            put(out, NAT_FX_TIMER_STOP);
        }
        m->has_leftover = true;
        move_to(m, NAT_IS_EXAMINING);
        clean(m, false, out);
        break;
    case NAT_IS_NEW:
    case NAT_IS_IMAGE:
    case NAT_IS_USER:
    case NAT_IS_EXAMINING:
    case NAT_IS_EXITED:
    case NAT_IS_REMOVING:
    case NAT_IS_STUCK:
    case NAT_IS_GONE:
    case NAT_IS_COUNT:
        break;
    }
}

/* The clean-up has found out how the container ended. */
static void
examined(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    /* A clean-up without an error leaves only the state directory. */
    m->has_leftover = ev->code < 0;
    if (!has_run(m, ev->status)) {
        /* After the removal, gone() reports that the container never started. */
        remove_all(m, out);
        return;
    }
    keep_exit(m, ev->status);
    report_exit(m, out);
    if (m->is_destroying) {
        remove_all(m, out);
    } else {
        move_to(m, NAT_IS_EXITED);
    }
}

static void
on_cleaned(struct nat_machine *m, const struct nat_event *ev, struct nat_effects *out)
{
    if (m->state == NAT_IS_EXAMINING) {
        examined(m, ev, out);
        return;
    }
    if (m->state != NAT_IS_REMOVING) {
        return;
    }
    /* The agent may still wait for the exit status, because the clean-up killed the
     * supervisor before the status was sent. The supervisor may have written the status
     * to its file, which the clean-up has read. */
    if (m->owes_exit || (m->owes_recovered && has_run(m, ev->status))) {
        keep_exit(m, ev->status);
        report_exit(m, out);
    }
    if (ev->code == 0 || !m->owes_destroyed) {
        /* If something is left, a later recovery finds it again. */
        gone(m, out);
        return;
    }
    /* The agent waits for an answer to destroy. Report the error, so that the agent can
     * repeat the request. */
    move_to(m, NAT_IS_STUCK);
    report_not_launched(m, out);
    m->has_leftover = true;
    m->owes_destroyed = false;
    struct nat_effect *fx = put(out, NAT_FX_DESTROYED);
    fx->code = ev->code;
    fx->text = ev->text;
}

static void on_timer(struct nat_machine *m, struct nat_effects *out)
{
    if (m->state == NAT_IS_ADOPTING) {
        /* The supervisor lives but does not answer. It may be suspended by SIGSTOP, or it
         * may still be setting the container up. Treat the container as running. */
        move_to(m, NAT_IS_RUNNING);
        report_started(m, out);
    } else if (m->state == NAT_IS_STOPPING) {
        /* The supervisor does not end the container in time: clean up by force. */
        m->has_leftover = true;
        remove_all(m, out);
    }
}

void nat_machine_init(struct nat_machine *m, const struct nat_machine_config *config)
{
    *m = (struct nat_machine){.state = NAT_IS_NEW, .config = config};
}

void nat_machine_step(struct nat_machine *m,
                      const struct nat_event *ev,
                      struct nat_effects *out)
{
    out->count = 0;
    switch (ev->type) {
    case NAT_EV_LAUNCH:
        on_launch(m, ev, out);
        break;
    case NAT_EV_IMAGE:
        on_image(m, ev, out);
        break;
    case NAT_EV_RECOVER:
        on_recover(m, ev, out);
        break;
    case NAT_EV_ORPHAN:
        on_orphan(m, ev, out);
        break;
    case NAT_EV_DESTROY:
        on_destroy(m, out);
        break;
    case NAT_EV_SIGNALLED:
        m->was_killed = true;
        break;
    case NAT_EV_USER_KNOWN:
        on_user(m, ev, out);
        break;
    case NAT_EV_FAILED:
        on_failed(m, ev, out);
        break;
    case NAT_EV_STARTED:
        on_started(m, out);
        break;
    case NAT_EV_ENDED:
        on_ended(m, ev, out);
        break;
    case NAT_EV_LOST:
        on_lost(m, out);
        break;
    case NAT_EV_CLEANED:
        on_cleaned(m, ev, out);
        break;
    case NAT_EV_TIMER:
        on_timer(m, out);
        break;
    }
}

bool nat_machine_can_signal(const struct nat_machine *m)
{
    /* Before the supervisor runs, the signal is saved and sent later. See
     * nat_supervisor_signal(). */
    return m->state == NAT_IS_STARTING || m->state == NAT_IS_ADOPTING ||
           m->state == NAT_IS_RUNNING;
}

const char *nat_state_name(enum nat_state s)
{
    return states[s].name;
}

int nat_machine_check(const struct nat_machine *m, struct mu_error *err)
{
    bool is_over = m->state == NAT_IS_GONE;
    bool is_owing =
        m->owes_launched || m->owes_recovered || m->owes_exit || m->owes_destroyed;
    if (is_over && is_owing) {
        return mu_fail(err, MU_E_INVALID, "gone, but something is still owed");
    }
    if (m->owes_launched && m->owes_exit) {
        return mu_fail(err, MU_E_INVALID, "an end is owed for what was not started");
    }
    if (m->owes_exit && (m->state == NAT_IS_EXITED || m->state == NAT_IS_STUCK)) {
        return mu_fail(err, MU_E_INVALID, "ended, but the end is still owed");
    }
    if (m->owes_destroyed && (m->state == NAT_IS_RUNNING || m->state == NAT_IS_EXITED)) {
        return mu_fail(err, MU_E_INVALID, "destroy is owed, but nothing is done for it");
    }
    return 0;
}
