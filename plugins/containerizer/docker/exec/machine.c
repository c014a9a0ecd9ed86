#include "machine.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>

#include "reason.h"

enum {
    /* Intervals of the lookups while the connection is open. The lookups return the pid,
     * which is needed to kill the program if the engine becomes unavailable. They also
     * notice if the program has ended while the connection stays open. Most programs end
     * before the first lookup. */
    OPEN_LOOK_MS = 1000,
    OPEN_LOOK_MAX_MS = 10000,
    /* Intervals of the lookups while the program should end. */
    END_LOOK_MS = 10,
    END_LOOK_MAX_MS = 500,
    LEFT_LOOK_MAX_MS = 10000,

    /* How long a program may save its work after its terminal was hung up. */
    GRACE_MS = 1000,
    /* How long output may still arrive after the program's end. See linger(). */
    LINGER_MS = 1000,
    /* How long the machine waits until a killed program ends, or until an unreachable
     * engine answers again. */
    END_WAIT_MS = 5000,
    /* Once the signal was sent, or sending has failed, the rest of the wait for the
     * program's end (END_WAIT_MS) is cut to this time. */
    SETTLED_WAIT_MS = 1000,
    /* How long the machine waits for the program's end when the agent stops. The time is
     * short, because the agent cannot exit before this wait is over. */
    STOP_WAIT_MS = 2000,
    /* How long the machine keeps trying to kill a program that may still run, after the
     * owner got its answer. */
    LEFT_MS = 120000,
    /* A lookup takes a few milliseconds. If a lookup takes longer than this time, assume
     * that the engine does not answer. */
    SILENT_MS = 500,

    /* Engines report this exit code or a higher code if they cannot start the program. */
    CODE_CANNOT_START = 126,
    CODE_KILLED = 128 + SIGKILL,
};

#define TO(state) (1u << DKR_RUN_##state)

const struct dkr_state_info dkr_run_states[DKR_RUN_STATE_COUNT] = {
    [DKR_RUN_CREATE] = {"create", TO(UP) | TO(OVER)},
    [DKR_RUN_UP] = {"up", TO(ENDING) | TO(OVER)},
    [DKR_RUN_ENDING] = {"ending", TO(LEFT) | TO(OVER)},
    [DKR_RUN_LEFT] = {"left", TO(OVER)},
    [DKR_RUN_OVER] = {"over", 0},
};

static void move(struct dkr_run *r, enum dkr_run_state to)
{
    assert(dkr_run_states[r->state].next & (1u << to));
    r->state = to;
    /* A new state begins with short intervals again. See look_delay(). */
    r->looks = 0;
}

/* ---- reports to the owner ---- */

/* Write why the program was killed: "timed out after 5 s", "killed", ... If there is no
 * reason, out is "". */
static void why_it_ends(const struct dkr_run *r, char *out, size_t size)
{
    bool is_seconds = r->timeout_ms % 1000 == 0;
    if (r->is_timed_out) {
        (void)snprintf(
            out, size, "timed out after %llu %s",
            (unsigned long long)(is_seconds ? r->timeout_ms / 1000 : r->timeout_ms),
            is_seconds ? "s" : "ms");
    } else {
        (void)snprintf(out, size, "%s", /* fits */
                       r->is_stopping   ? "killed because the agent is stopping"
                       : r->is_unwanted ? "killed"
                       : r->is_lost && r->was_signalled
                           ? "killed because the docker engine does not respond"
                           : "");
    }
}

static void tell(struct dkr_run *r, struct dkr_run_effects *fx)
{
    if (r->state != DKR_RUN_LEFT) {
        /* In DKR_RUN_LEFT the owner has its answer already, and must not get a second
         * answer. */
        r->exit.struct_size = sizeof(r->exit);
        r->exit.message = r->exit_text;
        fx->tell = true;
    }
}

static void finish(struct dkr_run *r, struct dkr_run_effects *fx)
{
    tell(r, fx);
    move(r, DKR_RUN_OVER);
    fx->over = true;
}

static void not_started(struct dkr_run *r,
                        const char *text,
                        bool has_engine_failed,
                        struct dkr_run_effects *fx)
{
    char why[64];
    char reason[512];
    if (r->state != DKR_RUN_LEFT) {
        why_it_ends(r, why, sizeof(why));
        dkr_exec_reason(text, reason, sizeof(reason));
        /* There is no status, because no program has run. */
        r->exit = (struct mu_exec_exit){.timed_out = r->is_timed_out,
                                        .engine_failed = has_engine_failed};
        (void)snprintf(r->exit_text, sizeof(r->exit_text), "%s%sdid not start: %s", why,
                       why[0] == '\0' ? "" : ": ", reason); /* fits */
    }
    finish(r, fx);
}

static void ended(struct dkr_run *r, struct dkr_run_effects *fx)
{
    /* The engine reports 128 + N both when signal N killed the program and when the
     * program exited with this status. We know that the program was killed only if we
     * sent the signal. */
    bool was_killed = r->was_signalled && r->code == CODE_KILLED;
    char signal[32] = "";

    if (r->state == DKR_RUN_LEFT) {
        finish(r, fx);
        return;
    }
    r->exit = (struct mu_exec_exit){
        .has_status = true,
        .wait_status = was_killed ? SIGKILL : (int32_t)((r->code & 0xff) << 8),
        .timed_out = r->is_timed_out && r->was_signalled,
        /* We killed the program because the engine did not answer. So the exit status
         * does not mean that the program itself has failed. */
        .engine_failed = r->is_lost && was_killed,
    };
    if (r->was_signalled) {
        why_it_ends(r, r->exit_text, sizeof(r->exit_text));
    } else {
        if (r->code > 128 && r->code < 128 + 65) {
            (void)snprintf(signal, sizeof(signal), " (signal %d)", /* fits */
                           (int)r->code - 128);
        }
        (void)snprintf(r->exit_text, sizeof(r->exit_text), "exited with status %d%s",
                       (int)r->code, signal); /* fits */
    }
    finish(r, fx);
}

static void kill_it(struct dkr_run *r, uint64_t now_ms, struct dkr_run_effects *fx)
{
    bool is_hang_up = now_ms < r->kill_at_ms && !r->is_forgotten;
    if (is_hang_up && r->was_signalled) {
        /* The program already got SIGHUP. The lookups continue, and the first lookup
         * after the grace period leads to SIGKILL. */
        return;
    }
    if (!r->kill_pending) {
        r->is_hang_up_pending = fx->is_hang_up = is_hang_up;
    }
    /* One kill at a time. A second kill would signal the same processes. */
    fx->kill = fx->kill || !r->kill_pending;
    r->kill_pending = true;
}

/* The program's end is unknown. Return true if the engine is to blame for that, because
 * it did not answer. Return false if the program has timed out and was signalled: the
 * program had its full time, so the result is a timeout. */
static bool has_engine_failed(const struct dkr_run *r, uint64_t now_ms)
{
    bool is_silent = !r->was_taken || r->was_unanswered ||
                     (r->look_pending && now_ms >= r->looked_at_ms + SILENT_MS);
    return is_silent && !(r->is_timed_out && r->was_signalled);
}

/* The machine does not know how the program ended. Give the owner its answer anyway. If a
 * later lookup still finds the program, the machine kills the program again. */
static void leave(struct dkr_run *r, uint64_t now_ms, struct dkr_run_effects *fx)
{
    char why[64];
    char process[32] = "it";
    const char *trouble =
        r->trouble[0] == '\0' ? "the docker engine does not respond" : r->trouble;
    why_it_ends(r, why, sizeof(why));
    if (r->pid > 0) {
        (void)snprintf(process, sizeof(process), "process %lld", /* fits */
                       (long long)r->pid);
    }
    r->exit = (struct mu_exec_exit){.timed_out = r->is_timed_out,
                                    .engine_failed = has_engine_failed(r, now_ms)};
    if (r->was_signalled && !r->is_unkillable) {
        /* The program got SIGKILL. The engine has not confirmed its end yet. */
        r->exit.has_status = true;
        r->exit.wait_status = SIGKILL;
        (void)snprintf(r->exit_text, sizeof(r->exit_text), "%s", why); /* fits */
    } else {
        (void)snprintf(r->exit_text, sizeof(r->exit_text), "%s%s%s may still run: %s",
                       why, why[0] == '\0' ? "" : ", but ", process, trouble); /* fits */
    }
    tell(r, fx);
    if (r->is_stopping) {
        move(r, DKR_RUN_OVER);
        fx->over = true;
        return;
    }
    move(r, DKR_RUN_LEFT);
    r->give_up_at_ms = now_ms + LEFT_MS;
    kill_it(r, now_ms, fx);
}

/* ---- events ---- */

/* A process that the program left in the background may hold its output open for ever. So
 * when the program's end is known, its output gets only LINGER_MS more, unless the owner
 * pauses. */
static void linger(struct dkr_run *r, uint64_t now_ms)
{
    uint64_t until_ms = now_ms + LINGER_MS;
    if (r->state != DKR_RUN_ENDING || r->give_up_at_ms > until_ms) {
        r->give_up_at_ms = r->is_paused ? 0 : until_ms;
    }
}

void dkr_run_pause(struct dkr_run *r, bool is_paused, uint64_t now_ms)
{
    /* Ignore a pause if the program must end. Otherwise the program could wait for ever
     * with its output blocked. */
    if (r->is_paused != is_paused && !(is_paused && r->must_end)) {
        r->is_paused = is_paused;
        if (r->has_code) {
            linger(r, now_ms);
        }
    }
}

static void end_it(struct dkr_run *r, uint64_t now_ms, struct dkr_run_effects *fx)
{
    uint64_t wait_ms = r->is_stopping ? STOP_WAIT_MS : END_WAIT_MS;

    r->must_end = true;
    /* The end is reported only after the output is delivered, so a pause would delay the
     * end. */
    dkr_run_pause(r, false, now_ms);
    if (r->state == DKR_RUN_CREATE) {
        /* The exec is not started yet, and it never will be. So nothing runs, and there
         * is nothing to kill. */
        not_started(r, "the docker engine has not responded yet", true, fx);
    } else if (r->state == DKR_RUN_UP && !r->has_code) {
        move(r, DKR_RUN_ENDING);
        r->give_up_at_ms = now_ms + wait_ms;
        r->look_at_ms = now_ms;
        r->kill_at_ms = r->has_terminal && r->is_unwanted ? now_ms + GRACE_MS : 0;
        kill_it(r, now_ms, fx);
    } else if (r->state == DKR_RUN_ENDING && r->is_stopping &&
               r->give_up_at_ms > now_ms + wait_ms) {
        r->give_up_at_ms = now_ms + wait_ms;
    } else if (r->state == DKR_RUN_LEFT && r->is_stopping) {
        finish(r, fx);
    }
}

static void
created(struct dkr_run *r, const struct dkr_run_event *ev, struct dkr_run_effects *fx)
{
    if (ev->outcome != DKR_OK) {
        not_started(r, ev->text, ev->outcome != DKR_REFUSED, fx);
        return;
    }
    move(r, DKR_RUN_UP);
    r->is_open = true;
    r->look_at_ms = ev->now_ms + OPEN_LOOK_MS;
    fx->attach = true;
}

/* The engine reports that the program does not run. */
static void seen_ended(struct dkr_run *r,
                       const struct dkr_run_event *ev,
                       const char *held,
                       struct dkr_run_effects *fx)
{
    bool had_process = ev->seen.pid > 0 || r->pid > 0;

    if (!had_process && r->is_held && ev->seen.code >= CODE_CANNOT_START) {
        /* There never was a process, so the held output is the engine's error text. */
        not_started(r, held, false, fx);
        return;
    }
    if (!had_process && !r->was_taken) {
        /* The engine has a status for an exec whose start it never confirmed. */
        not_started(r, "the docker engine gave no answer", true, fx);
        return;
    }
    fx->release = r->is_held;
    r->is_held = false;
    r->has_code = true;
    r->code = ev->seen.code;
    if (r->is_open && r->state != DKR_RUN_LEFT) {
        /* The last output may still be on its way. */
        linger(r, ev->now_ms);
        return;
    }
    ended(r, fx);
}

static void seen(struct dkr_run *r,
                 const struct dkr_run_event *ev,
                 const char *held,
                 struct dkr_run_effects *fx)
{
    if (!ev->seen.is_running && ev->seen.has_code) {
        seen_ended(r, ev, held, fx);
        return;
    }
    if (!ev->seen.is_running && !r->is_open) {
        /* The engine knows the exec, but has never started it, and the connection for the
         * start is gone. */
        not_started(r, "the connection to the docker engine was lost", true, fx);
        return;
    }
    if (r->state == DKR_RUN_UP) {
        r->give_up_at_ms = 0; /* the engine answers again */
        r->trouble[0] = '\0';
    }
    if (ev->seen.is_running && ev->seen.pid > 0) {
        r->pid = ev->seen.pid;
        fx->release = r->is_held;
        r->is_held = false;
    }
    if (r->state != DKR_RUN_UP) {
        /* Kill again. At the time of the last kill, the program may not have been running
         * yet. It may also have started new processes since then. */
        kill_it(r, ev->now_ms, fx);
    }
}

/* The engine does not know the program's status, because it was restarted or the
 * container is gone. */
static void forgotten(struct dkr_run *r, struct dkr_run_effects *fx)
{
    char why[64];
    if (r->state != DKR_RUN_LEFT) {
        why_it_ends(r, why, sizeof(why));
        r->exit = (struct mu_exec_exit){.timed_out = r->is_timed_out,
                                        .engine_failed =
                                            !(r->is_timed_out && r->was_signalled)};
        (void)snprintf(r->exit_text, sizeof(r->exit_text), /* fits */
                       "%s%sits status is not known: the docker engine does not know the "
                       "program any more",
                       why, why[0] == '\0' ? "" : ": ");
    }
    finish(r, fx);
}

static void
not_seen(struct dkr_run *r, const struct dkr_run_event *ev, struct dkr_run_effects *fx)
{
    /* 404 means that the engine does not know the exec. */
    r->is_forgotten = ev->outcome == DKR_REFUSED && ev->http_status == 404;
    if (r->is_forgotten) {
        /* The container may have survived a restart of the engine. Then the program still
         * runs, but its status cannot be looked up. So kill it. */
        kill_it(r, ev->now_ms, fx);
        return;
    }
    (void)snprintf(r->trouble, sizeof(r->trouble), "%s", ev->text); /* may be cut */
    if (r->state == DKR_RUN_UP && !r->is_open && r->give_up_at_ms == 0) {
        /* Without a connection, only the engine's status can show the program's end. So
         * give the engine a limited time to answer again. */
        r->give_up_at_ms = ev->now_ms + END_WAIT_MS;
    }
}

static void
killed(struct dkr_run *r, const struct dkr_run_event *ev, struct dkr_run_effects *fx)
{
    r->kill_pending = false;
    r->was_signalled = r->was_signalled || ev->signalled > 0;
    r->is_unkillable = ev->text[0] != '\0';
    if (r->is_forgotten && r->is_hang_up_pending) {
        /* The engine has forgotten the exec, so no lookup can show whether SIGHUP was
         * enough. Send SIGKILL. */
        kill_it(r, ev->now_ms, fx);
        return;
    }
    if (r->is_forgotten) {
        /* The engine cannot report the status any more. not_seen() asked for this kill to
         * make sure that no process keeps running. */
        forgotten(r, fx);
        return;
    }
    if (r->is_unkillable || (r->pid > 0 && !r->was_signalled)) {
        (void)snprintf(r->trouble, sizeof(r->trouble), "%s", /* may be cut */
                       r->is_unkillable ? ev->text : "the agent does not see it");
    }
    /* The program has received its signal, or cannot be signalled, or the engine has been
     * unavailable for a long time. So wait only a little longer for the end. */
    uint64_t from_ms = ev->now_ms > r->kill_at_ms ? ev->now_ms : r->kill_at_ms;
    if ((r->is_unkillable || r->was_signalled || r->is_lost) &&
        r->state == DKR_RUN_ENDING && r->give_up_at_ms > from_ms + SETTLED_WAIT_MS) {
        r->give_up_at_ms = from_ms + SETTLED_WAIT_MS;
    }
}

static void take_event(struct dkr_run *r,
                       const struct dkr_run_event *ev,
                       const char *held,
                       struct dkr_run_effects *fx)
{
    switch (ev->type) {
    case DKR_RUN_EV_CREATED:
        created(r, ev, fx);
        break;
    case DKR_RUN_EV_OPENED:
        r->was_taken = true;
        break;
    case DKR_RUN_EV_REFUSED:
        not_started(r, ev->text, ev->outcome != DKR_REFUSED, fx);
        break;
    case DKR_RUN_EV_HELD:
        r->is_held = true;
        r->look_at_ms = ev->now_ms;
        break;
    case DKR_RUN_EV_CLOSED:
        /* The end of the connection is usually the end of the program, so ask for the
         * status at once. */
        r->is_open = false;
        r->looks = 0;
        r->look_at_ms = ev->now_ms;
        if (r->has_code) {
            ended(r, fx);
        }
        break;
    case DKR_RUN_EV_LOOKED:
        r->look_pending = false;
        r->was_unanswered = ev->outcome != DKR_OK && ev->outcome != DKR_REFUSED;
        if (ev->outcome == DKR_OK) {
            seen(r, ev, held, fx);
        } else {
            not_seen(r, ev, fx);
        }
        break;
    case DKR_RUN_EV_KILLED:
        killed(r, ev, fx);
        break;
    case DKR_RUN_EV_KILL:
    case DKR_RUN_EV_STOP:
        r->is_unwanted = true;
        r->is_stopping = r->is_stopping || ev->type == DKR_RUN_EV_STOP;
        end_it(r, ev->now_ms, fx);
        break;
    /* settle() handles the deadlines, after every event. */
    case DKR_RUN_EV_TIMER:
        break;
    }
}

/* ---- the consequences, after every event ---- */

static bool is_due(uint64_t at_ms, uint64_t now_ms)
{
    return at_ms != 0 && now_ms >= at_ms;
}

static uint64_t look_delay(const struct dkr_run *r)
{
    bool is_calm = r->state == DKR_RUN_UP && r->is_open;
    uint64_t ms = is_calm ? OPEN_LOOK_MS : END_LOOK_MS;
    uint64_t max = is_calm                    ? OPEN_LOOK_MAX_MS
                   : r->state == DKR_RUN_LEFT ? LEFT_LOOK_MAX_MS
                                              : END_LOOK_MAX_MS;
    for (unsigned i = 0; i < r->looks && ms < max; i++) {
        ms *= 2;
    }
    return ms < max ? ms : max;
}

static void settle_time(struct dkr_run *r, uint64_t now_ms, struct dkr_run_effects *fx)
{
    if (is_due(r->timeout_at_ms, now_ms)) {
        r->timeout_at_ms = 0;
        if (r->state < DKR_RUN_ENDING) {
            /* If the program has ended already, only its output is late. Then the program
             * itself did not time out. */
            r->is_timed_out = !r->has_code;
            end_it(r, now_ms, fx);
        }
    }
    /* The deadline of the current wait has passed. */
    if (is_due(r->give_up_at_ms, now_ms)) {
        r->give_up_at_ms = 0;
        if (r->has_code) {
            ended(r, fx);
        } else if (r->state == DKR_RUN_UP) {
            /* Kill the program, because the connection is closed and the engine does not
             * answer lookups. */
            r->is_lost = true;
            end_it(r, now_ms, fx);
        } else if (r->state == DKR_RUN_ENDING) {
            leave(r, now_ms, fx);
        } else {
            finish(r, fx);
        }
    }
}

static bool can_look(const struct dkr_run *r)
{
    /* Do not look up the status while a kill is under way. The lookup would often still
     * find the program, which would cause another kill. */
    return r->state != DKR_RUN_CREATE && !r->look_pending && !r->kill_pending &&
           !r->has_code;
}

static void settle_look(struct dkr_run *r, uint64_t now_ms, struct dkr_run_effects *fx)
{
    if (!can_look(r)) {
        return;
    }
    if (r->look_at_ms == 0) {
        r->look_at_ms = now_ms + look_delay(r);
        r->looks++;
    }
    if (is_due(r->look_at_ms, now_ms)) {
        r->look_at_ms = 0;
        r->look_pending = true;
        r->looked_at_ms = now_ms;
        fx->look = true;
    }
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

static void settle(struct dkr_run *r, uint64_t now_ms, struct dkr_run_effects *fx)
{
    if (r->state != DKR_RUN_OVER) {
        settle_time(r, now_ms, fx);
    }
    if (r->state != DKR_RUN_OVER) {
        settle_look(r, now_ms, fx);
        fx->wake_ms = earlier(r->timeout_at_ms, r->give_up_at_ms);
        fx->wake_ms = earlier(fx->wake_ms, can_look(r) ? r->look_at_ms : 0);
    }
}

void dkr_run_begin(struct dkr_run *r,
                   uint64_t timeout_ms,
                   bool has_terminal,
                   uint64_t now_ms,
                   struct dkr_run_effects *out)
{
    *r = (struct dkr_run){.has_terminal = has_terminal,
                          .timeout_ms = timeout_ms,
                          .timeout_at_ms = timeout_ms == 0 ? 0 : now_ms + timeout_ms};
    *out = (struct dkr_run_effects){.wake_ms = r->timeout_at_ms};
}

void dkr_run_step(struct dkr_run *r,
                  const struct dkr_run_event *ev,
                  const char *held,
                  struct dkr_run_effects *out)
{
    *out = (struct dkr_run_effects){0};
    assert(r->state != DKR_RUN_OVER);
    take_event(r, ev, held, out);
    settle(r, ev->now_ms, out);
}

int dkr_run_check(const struct dkr_run *r, struct mu_error *err)
{
    bool is_over = r->state == DKR_RUN_OVER;
    bool has_work = r->state == DKR_RUN_CREATE || r->look_pending || r->kill_pending ||
                    r->look_at_ms != 0 ||
                    (r->has_code && (r->give_up_at_ms != 0 || r->is_paused));
    if (!is_over && !has_work) {
        return mu_fail(err, MU_E_CONFLICT, "stuck: nothing will tell how it ends");
    }
    if ((r->state == DKR_RUN_ENDING || r->state == DKR_RUN_LEFT) &&
        r->give_up_at_ms == 0) {
        return mu_fail(err, MU_E_CONFLICT, "it may wait for an end without a limit");
    }
    return 0;
}
