/* The state machine of a program that runs in a task's container (Docker's exec). There
 * is a test for each way in which the program can end. Another test plays thousands of
 * random runs, with an engine that is slow, unreachable, restarted or wrong. */
#include "docker_kit.h"

#include <signal.h>
#include <stdio.h>

#include "base/prng.h"
#include "exec/machine.h"
#include "exec/reason.h"

/* ---- one machine, step by step ---- */

struct life {
    struct dkr_run r;
    struct dkr_run_effects fx; /* of the last step */
    uint64_t now_ms;
    const char *held;
};

static void begin_with(struct life *l, uint64_t timeout_ms, bool has_terminal)
{
    *l = (struct life){.now_ms = 1000};
    dkr_run_begin(&l->r, timeout_ms, has_terminal, l->now_ms, &l->fx);
}

static void begin(struct life *l, uint64_t timeout_ms)
{
    begin_with(l, timeout_ms, false);
}

static void step(struct life *l, struct dkr_run_event ev)
{
    struct mu_error err;
    ev.now_ms = l->now_ms;
    dkr_run_step(&l->r, &ev, l->held, &l->fx);
    if (dkr_run_check(&l->r, &err) < 0) {
        fail_msg("in state %s: %s", dkr_run_states[l->r.state].name, err.text);
    }
}

static void plain(struct life *l, enum dkr_run_event_type type)
{
    step(l, (struct dkr_run_event){.type = type, .text = "no such exec"});
}

static void later(struct life *l, uint64_t ms)
{
    l->now_ms += ms;
    plain(l, DKR_RUN_EV_TIMER);
}

static void looked(struct life *l, struct dkr_run_seen seen)
{
    step(l, (struct dkr_run_event){.type = DKR_RUN_EV_LOOKED, .seen = seen});
}

static void not_looked(struct life *l, enum dkr_outcome outcome, int http_status)
{
    step(l, (struct dkr_run_event){.type = DKR_RUN_EV_LOOKED,
                                   .outcome = outcome,
                                   .http_status = http_status,
                                   .text = "the engine is away"});
}

static void killed(struct life *l, unsigned signalled, const char *text)
{
    step(l, (struct dkr_run_event){
                .type = DKR_RUN_EV_KILLED, .signalled = signalled, .text = text});
}

static const struct dkr_run_seen is_up = {.is_running = true, .pid = 77};

static struct dkr_run_seen has_ended(int64_t code)
{
    return (struct dkr_run_seen){.pid = 77, .has_code = true, .code = code};
}

static void be_up(struct life *l, uint64_t timeout_ms)
{
    begin(l, timeout_ms);
    plain(l, DKR_RUN_EV_CREATED);
    assert_true(l->fx.attach);
    plain(l, DKR_RUN_EV_OPENED);
}

static void assert_told(const struct life *l, const char *text, bool is_over)
{
    assert_true(l->fx.tell);
    assert_string_equal(l->r.exit.message, text);
    assert_int_equal(l->fx.over, is_over);
}

static void the_exit_status_is_looked_up_when_the_streams_close(void **state)
{
    static const struct {
        int64_t code;
        const char *text;
    } cases[] = {
        {0, "exited with status 0"},
        {3, "exited with status 3"},
        {126, "exited with status 126"},
        {137, "exited with status 137 (signal 9)"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct life l;
        be_up(&l, 5000);
        assert_false(l.fx.look);
        plain(&l, DKR_RUN_EV_CLOSED);
        assert_true(l.fx.look);
        /* If the engine reports the program as running, the program has closed its
         * output, or the engine is slow. */
        looked(&l, is_up);
        assert_false(l.fx.look);
        later(&l, 10);
        assert_true(l.fx.look);
        looked(&l, has_ended(cases[i].code));
        assert_told(&l, cases[i].text, true);
        assert_true(l.r.exit.has_status && !l.r.exit.timed_out);
        assert_int_equal(l.r.exit.wait_status, cases[i].code << 8);
    }
}

static void a_program_that_never_started_is_reported_with_the_reason(void **state)
{
    struct life l;
    (void)state;
    begin(&l, 0);
    step(&l, (struct dkr_run_event){.type = DKR_RUN_EV_CREATED,
                                    .outcome = DKR_REFUSED,
                                    .text = "it is paused"});
    assert_told(&l, "did not start: it is paused", true);
    assert_false(l.r.exit.has_status);

    begin(&l, 0);
    plain(&l, DKR_RUN_EV_CREATED);
    plain(&l, DKR_RUN_EV_REFUSED);
    assert_told(&l, "did not start: no such exec", true);

    be_up(&l, 0);
    l.held = "OCI runtime exec failed: exec failed: exec: \"x\": not found: unknown\r\n";
    plain(&l, DKR_RUN_EV_HELD);
    assert_true(l.fx.look);
    looked(&l, (struct dkr_run_seen){.has_code = true, .code = 126});
    assert_told(&l, "did not start: \"x\": not found", true);
    assert_false(l.fx.release);
}

static void
held_output_is_released_once_the_program_is_known_to_have_started(void **state)
{
    struct life l;
    (void)state;
    be_up(&l, 0);
    l.held = "name:\r\n";
    plain(&l, DKR_RUN_EV_HELD);
    looked(&l, is_up);
    assert_true(l.fx.release && !l.fx.tell);

    /* The text and the status look like a failed start, but the program had a process. */
    be_up(&l, 0);
    l.held = "OCI runtime exec failed: exec failed: no\r\n";
    plain(&l, DKR_RUN_EV_HELD);
    plain(&l, DKR_RUN_EV_CLOSED);
    assert_false(l.fx.look); /* a lookup is already running */
    looked(&l, has_ended(126));
    assert_true(l.fx.release);
    assert_told(&l, "exited with status 126", true);
}

static void after_a_timeout_the_kill_is_repeated_until_the_program_has_ended(void **state)
{
    struct life l;
    (void)state;
    be_up(&l, 900);
    assert_int_equal(l.fx.wake_ms, 1900);
    later(&l, 900);
    assert_true(l.fx.kill && !l.fx.look && !l.fx.tell);
    /* There is no process yet, because the engine is still starting the program. */
    killed(&l, 0, "");
    assert_true(l.fx.look);
    looked(&l, (struct dkr_run_seen){.is_running = true});
    assert_true(l.fx.kill);
    killed(&l, 2, "");
    later(&l, 20);
    assert_true(l.fx.look);
    looked(&l, has_ended(137));
    assert_false(l.fx.tell); /* the last output may still be on its way */
    plain(&l, DKR_RUN_EV_CLOSED);
    assert_told(&l, "timed out after 900 ms", true);
    assert_true(l.r.exit.timed_out && l.r.exit.has_status);
    assert_int_equal(l.r.exit.wait_status, SIGKILL);
}

static void a_program_that_exits_just_in_time_has_not_timed_out(void **state)
{
    struct life l;
    (void)state;
    be_up(&l, 900);
    later(&l, 900);
    killed(&l, 0, "");
    looked(&l, has_ended(0));
    plain(&l, DKR_RUN_EV_CLOSED);
    assert_told(&l, "exited with status 0", true);
    assert_false(l.r.exit.timed_out);
}

static void
a_process_that_cannot_be_killed_is_reported_and_the_kill_is_repeated(void **state)
{
    struct life l;
    (void)state;
    be_up(&l, 2000);
    later(&l, 1000);
    looked(&l, is_up);
    later(&l, 1000);
    killed(&l, 0, "not permitted");
    later(&l, 1000);
    assert_told(&l, "timed out after 2 s, but process 77 may still run: not permitted",
                false);
    assert_true(l.r.exit.timed_out && !l.r.exit.has_status);
    assert_true(l.fx.kill); /* the machine keeps trying to kill the program */
    killed(&l, 1, "");
    looked(&l, has_ended(137));
    assert_true(l.fx.over && !l.fx.tell);
}

static void a_kill_needs_no_engine(void **state)
{
    struct life l;
    (void)state;
    be_up(&l, 3000);
    later(&l, 1000);
    assert_true(l.fx.look); /* this lookup gets no answer */
    plain(&l, DKR_RUN_EV_KILL);
    assert_true(l.fx.kill);
    killed(&l, 1, "");
    later(&l, 999);
    assert_false(l.fx.tell);
    later(&l, 1);
    assert_told(&l, "killed", false);
    assert_true(l.r.exit.has_status && l.r.exit.wait_status == SIGKILL);
}

static void a_program_that_the_engine_starts_after_the_timeout_is_killed(void **state)
{
    struct life l;
    (void)state;
    begin(&l, 3000);
    plain(&l, DKR_RUN_EV_CREATED);
    later(&l, 3000);
    killed(&l, 0, "");
    later(&l, 5000);
    assert_told(&l,
                "timed out after 3 s, but it may still run: the docker engine does not "
                "respond",
                false);
    killed(&l, 0, "");
    looked(&l, is_up);
    assert_true(l.fx.kill);
}

static void a_timeout_or_a_kill_before_the_start_ends_the_exec_at_once(void **state)
{
    struct life l;
    (void)state;
    begin(&l, 3000);
    later(&l, 3000);
    assert_told(
        &l, "timed out after 3 s: did not start: the docker engine has not responded yet",
        true);
    assert_true(l.r.exit.timed_out);
    begin(&l, 0);
    assert_int_equal(l.fx.wake_ms, 0);
    plain(&l, DKR_RUN_EV_KILL);
    assert_true(l.fx.tell && l.fx.over);
}

static void
the_exit_is_reported_although_other_processes_keep_the_output_open(void **state)
{
    struct life l;
    (void)state;
    be_up(&l, 60000);
    later(&l, 1000);
    looked(&l, has_ended(4));
    assert_false(l.fx.tell);
    later(&l, 1000);
    assert_told(&l, "exited with status 4", true);
}

static void
a_program_that_a_restarted_engine_forgot_ends_with_an_unknown_status(void **state)
{
    struct life l;
    (void)state;
    be_up(&l, 0);
    later(&l, 1000);
    looked(&l, is_up);
    plain(&l, DKR_RUN_EV_CLOSED);
    not_looked(&l, DKR_UNREACHED, 0);
    later(&l, 10);
    not_looked(&l, DKR_REFUSED, 404);
    assert_true(l.fx.kill); /* the container may have survived the engine's restart */
    killed(&l, 0, "gone");
    assert_told(
        &l,
        "its status is not known: the docker engine does not know the program any "
        "more",
        true);
}

static void an_agent_that_stops_does_not_wait_long(void **state)
{
    struct life l;
    (void)state;
    be_up(&l, 0);
    plain(&l, DKR_RUN_EV_STOP);
    assert_true(l.fx.kill);
    assert_int_equal(l.fx.wake_ms, l.now_ms + 2000);
    later(&l, 2000);
    assert_told(&l,
                "killed because the agent is stopping, but it may still run: the docker "
                "engine does not respond",
                true);
}

static void paused_output_is_waited_for_until_the_program_must_end(void **state)
{
    struct life l;
    (void)state;
    for (int must_end = 0; must_end < 2; must_end++) {
        be_up(&l, must_end ? 60000 : 0);
        dkr_run_pause(&l.r, true, l.now_ms);
        later(&l, 1000);
        looked(&l, has_ended(4));
        later(&l, 59000 - 1);
        assert_false(l.fx.tell);
        if (must_end) {
            later(&l, 1); /* the program's timeout expires */
        } else {
            dkr_run_pause(&l.r, false, l.now_ms);
            later(&l, 0);
        }
        assert_false(l.r.is_paused || l.fx.tell);
        later(&l, 1000);
        assert_told(&l, "exited with status 4", true);
        assert_false(l.r.exit.timed_out);
    }
}

static void a_program_is_killed_if_the_engine_stays_unreachable(void **state)
{
    struct life l;
    (void)state;
    for (unsigned is_there = 0; is_there < 2; is_there++) {
        be_up(&l, 0);
        plain(&l, DKR_RUN_EV_CLOSED);
        not_looked(&l, DKR_UNREACHED, 0);
        later(&l, 4999);
        assert_false(l.fx.kill);
        not_looked(&l, DKR_UNREACHED, 0);
        later(&l, 1);
        assert_true(l.fx.kill);
        killed(&l, is_there, "");
        later(&l, 1000);
        assert_told(&l,
                    is_there ? "killed because the docker engine does not respond"
                             : "it may still run: the engine is away",
                    false);
        assert_int_equal(l.r.exit.has_status, is_there);
    }
}

/* A health check must not count a failure of the engine against the task. The check must
 * also not blame the engine for a program that hangs. */
static void the_exit_report_shows_whether_the_engine_failed(void **state)
{
    struct life l;
    (void)state;
    begin(&l, 900);
    later(&l, 900); /* the engine has not answered the create call */
    assert_true(l.fx.tell && l.r.exit.timed_out && l.r.exit.engine_failed);

    begin(&l, 900);
    step(&l, (struct dkr_run_event){.type = DKR_RUN_EV_CREATED,
                                    .outcome = DKR_REFUSED,
                                    .text = "it is paused"});
    assert_true(l.fx.tell && !l.r.exit.engine_failed);

    for (unsigned is_there = 0; is_there < 2; is_there++) {
        be_up(&l, 900);
        later(&l, 900);
        /* If is_there is 0, the program has ended, but the engine does not report the
         * end. */
        killed(&l, is_there, "");
        assert_true(l.fx.look);
        later(&l, 5000);
        assert_true(l.fx.tell && l.r.exit.timed_out);
        assert_int_equal(l.r.exit.engine_failed, !is_there);
    }

    be_up(&l, 900); /* the agent cannot reach the process, but the engine answers */
    later(&l, 900);
    killed(&l, 0, "not permitted");
    looked(&l, is_up);
    killed(&l, 0, "not permitted");
    later(&l, 1000);
    assert_true(l.fx.tell && l.r.exit.timed_out && !l.r.exit.engine_failed);
}

static void a_terminal_is_hung_up_before_its_program_is_killed(void **state)
{
    struct life l;
    (void)state;
    for (unsigned ignores = 0; ignores < 2; ignores++) {
        begin_with(&l, 0, true);
        plain(&l, DKR_RUN_EV_CREATED);
        plain(&l, DKR_RUN_EV_OPENED);
        plain(&l, DKR_RUN_EV_KILL);
        assert_true(l.fx.kill && l.fx.is_hang_up);
        killed(&l, 1, "");
        assert_true(l.fx.look);
        looked(&l, is_up);
        assert_false(l.fx.kill); /* the program gets time to save its work */
        if (ignores) {
            later(&l, 1000);
            looked(&l, is_up);
            assert_true(l.fx.kill && !l.fx.is_hang_up);
            killed(&l, 1, "");
        } else {
            later(&l, 10);
        }
        looked(&l, has_ended(ignores ? 137 : 0));
        plain(&l, DKR_RUN_EV_CLOSED);
        assert_told(&l, "killed", true);
        assert_int_equal(l.r.exit.wait_status, ignores ? SIGKILL : 0);
    }
}

/* ---- at random ---- */

#define NEVER UINT64_MAX
enum { KILL_WAIT_MS = 5000, RUNS = 20000, STEPS_MAX = 2000 };

/* An engine with one program, and the times of the next events. */
struct model {
    struct mu_prng rng;
    struct life l;
    uint64_t created_at, opened_at, started_at, ended_at, closed_at, looked_at, killed_at;
    uint64_t restart_at, owner_kills_at, pause_at;
    bool can_start, can_kill, is_forgotten, is_alive;
    bool ignores_hang_up, is_hang_up; /* is_hang_up: the pending signal is SIGHUP */
    int64_t code;                     /* -1: the program has not ended */
    unsigned told;
    uint64_t unwanted_at; /* the time since which the program must end */
};

static uint64_t in_ms(struct model *m, uint64_t most)
{
    return m->l.now_ms + mu_prng_below(&m->rng, most + 1);
}

static bool chance(struct model *m, unsigned percent)
{
    return mu_prng_chance(&m->rng, percent * 10000);
}

static void take_effects(struct model *m)
{
    const struct dkr_run_effects *fx = &m->l.fx;
    if (fx->attach) {
        m->opened_at = in_ms(m, 500);
    }
    if (fx->look) {
        assert_int_equal(m->looked_at, NEVER);
        m->looked_at = in_ms(m, chance(m, 10) ? 9000 : 50);
    }
    if (fx->kill) {
        assert_int_equal(m->killed_at, NEVER);
        m->killed_at = in_ms(m, 50);
        m->is_hang_up = fx->is_hang_up;
    }
    if (fx->tell) {
        m->told++;
        assert_true(m->unwanted_at == NEVER ||
                    m->l.now_ms <= m->unwanted_at + KILL_WAIT_MS);
        assert_true(m->l.r.exit.message[0] != '\0');
    }
}

static void answer_look(struct model *m)
{
    m->looked_at = NEVER;
    if (m->is_forgotten) {
        not_looked(&m->l, DKR_REFUSED, 404);
    } else if (chance(m, 5)) {
        not_looked(&m->l, chance(m, 50) ? DKR_UNREACHED : DKR_UNKNOWN, 0);
    } else if (m->is_alive) {
        looked(&m->l, is_up);
    } else if (m->code >= 0) {
        looked(&m->l, m->can_start
                          ? has_ended(m->code)
                          : (struct dkr_run_seen){.has_code = true, .code = m->code});
    } else {
        looked(&m->l, (struct dkr_run_seen){.is_running = m->opened_at == NEVER});
    }
}

static void answer_kill(struct model *m)
{
    bool hits = m->can_kill && m->is_alive;
    m->killed_at = NEVER;
    if (hits && !(m->is_hang_up && m->ignores_hang_up)) {
        m->is_alive = false;
        m->code = 137;
        m->ended_at = NEVER;
        m->closed_at = in_ms(m, 100);
    }
    killed(&m->l, hits ? 1 : 0, m->is_alive && !hits ? "not permitted" : "");
}

static void program_starts(struct model *m)
{
    m->started_at = NEVER;
    if (m->can_start) {
        m->is_alive = true;
        m->ended_at = chance(m, 30) ? NEVER : in_ms(m, 20000);
    } else {
        m->code = 126;
        m->l.held = "exec failed: no\r\n";
        plain(&m->l, DKR_RUN_EV_HELD);
        m->closed_at = in_ms(m, 10);
    }
}

static void program_ends(struct model *m)
{
    m->ended_at = NEVER;
    m->is_alive = false;
    m->code = 5;
    m->closed_at = chance(m, 20) ? NEVER : in_ms(m, 100);
}

static void engine_restarts(struct model *m)
{
    m->restart_at = NEVER;
    m->is_forgotten = true;
    m->closed_at = m->l.now_ms;
}

/* Let the earliest event happen. */
static void happen(struct model *m)
{
    uint64_t timer_at = m->l.fx.wake_ms == 0 ? NEVER : m->l.fx.wake_ms;
    uint64_t *const times[] = {
        &m->created_at,     &m->opened_at, &m->started_at, &m->ended_at,
        &m->closed_at,      &m->looked_at, &m->killed_at,  &m->restart_at,
        &m->owner_kills_at, &timer_at,     &m->pause_at,
    };
    uint64_t *next = times[0];
    for (size_t i = 1; i < sizeof(times) / sizeof(times[0]); i++) {
        next = *times[i] < *next ? times[i] : next;
    }
    assert_true(*next != NEVER);
    m->l.now_ms = *next > m->l.now_ms ? *next : m->l.now_ms;
    uint64_t wake_ms = m->l.fx.wake_ms;
    m->l.fx = (struct dkr_run_effects){.wake_ms = wake_ms};
    if (next == &timer_at) {
        plain(&m->l, DKR_RUN_EV_TIMER);
    } else if (next == &m->looked_at) {
        answer_look(m);
    } else if (next == &m->killed_at) {
        answer_kill(m);
    } else if (next == &m->started_at) {
        program_starts(m);
    } else if (next == &m->ended_at) {
        program_ends(m);
    } else if (next == &m->restart_at) {
        engine_restarts(m);
    } else if (next == &m->pause_at) {
        dkr_run_pause(&m->l.r, !m->l.r.is_paused, m->l.now_ms);
        plain(&m->l, DKR_RUN_EV_TIMER);
        m->pause_at = in_ms(m, 20000);
    } else {
        *next = NEVER;
        if (next == &m->opened_at) {
            m->started_at = in_ms(m, 3000);
        } else if (next == &m->owner_kills_at && m->unwanted_at == NEVER) {
            m->unwanted_at = m->l.now_ms;
        }
        plain(&m->l, next == &m->created_at  ? DKR_RUN_EV_CREATED
                     : next == &m->opened_at ? DKR_RUN_EV_OPENED
                     : next == &m->closed_at ? DKR_RUN_EV_CLOSED
                                             : DKR_RUN_EV_KILL);
    }
    take_effects(m);
}

static void run_one(uint64_t seed)
{
    struct model m = {.unwanted_at = NEVER, .code = -1};
    mu_prng_seed(&m.rng, seed);
    uint64_t timeout_ms = chance(&m, 50) ? 0 : 1 + mu_prng_below(&m.rng, 20000);
    begin_with(&m.l, timeout_ms, chance(&m, 30));
    m.ignores_hang_up = chance(&m, 50);
    m.opened_at = m.started_at = m.ended_at = m.closed_at = m.looked_at = m.killed_at =
        NEVER;
    m.created_at = in_ms(&m, 2000);
    m.owner_kills_at = in_ms(&m, 40000);
    m.pause_at = chance(&m, 30) ? in_ms(&m, 20000) : NEVER;
    m.restart_at = chance(&m, 10) ? 1000 + in_ms(&m, 40000) : NEVER;
    m.can_start = chance(&m, 90);
    m.can_kill = chance(&m, 90);
    if (m.l.r.timeout_ms != 0) {
        m.unwanted_at = m.l.now_ms + m.l.r.timeout_ms;
    }
    for (int steps = 0; m.l.r.state != DKR_RUN_OVER; steps++) {
        if (steps > STEPS_MAX) {
            fail_msg("seed %llu: the exec does not end but stays in state %s",
                     (unsigned long long)seed, dkr_run_states[m.l.r.state].name);
        }
        happen(&m);
    }
    assert_int_equal(m.told, 1);
    if (m.is_alive && m.can_kill) {
        fail_msg("seed %llu: the exec has ended, but its program still runs",
                 (unsigned long long)seed);
    }
}

static void the_exit_is_reported_exactly_once_in_random_runs(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= RUNS; seed++) {
        run_one(seed);
    }
}

/* ---- texts ---- */

static void the_engines_prefixes_are_removed_from_error_messages(void **state)
{
    static const char id[] =
        "32d2ed7a57dcf5deae27ee45bd8cf725ce9e0c8abfb0430413987c4228473532";
    char text[256];
    char refusal[256];
    static const struct {
        const char *text, *reason;
    } cases[] = {
        {"OCI runtime exec failed: exec failed: unable to start container process: exec: "
         "\"nope\": executable file not found in $PATH: unknown\r\n",
         "\"nope\": executable file not found in $PATH"},
        {"OCI runtime exec failed: exec failed: container_linux.go:380: starting "
         "container "
         "process caused: exec: \"x\": permission denied: unknown\r\n",
         "\"x\": permission denied"},
        {"unable to find user x: no matching entries in passwd file\r\n",
         "unable to find user x: no matching entries in passwd file"},
        {"Container c1 is paused", "Container c1 is paused"},
        {": unknown", ": unknown"},
        {"", ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        dkr_exec_reason(cases[i].text, text, sizeof(text));
        assert_string_equal(text, cases[i].reason);
    }
    snprintf(refusal, sizeof(refusal), "Container %s is not running", id);
    dkr_exec_reason(refusal, text, sizeof(text));
    assert_string_equal(text, "the container is not running");
    dkr_exec_reason("exec: cut here", text, 4);
    assert_string_equal(text, "cut");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_exit_status_is_looked_up_when_the_streams_close),
        cmocka_unit_test(a_program_that_never_started_is_reported_with_the_reason),
        cmocka_unit_test(
            held_output_is_released_once_the_program_is_known_to_have_started),
        cmocka_unit_test(
            after_a_timeout_the_kill_is_repeated_until_the_program_has_ended),
        cmocka_unit_test(a_program_that_exits_just_in_time_has_not_timed_out),
        cmocka_unit_test(
            a_process_that_cannot_be_killed_is_reported_and_the_kill_is_repeated),
        cmocka_unit_test(a_kill_needs_no_engine),
        cmocka_unit_test(a_program_that_the_engine_starts_after_the_timeout_is_killed),
        cmocka_unit_test(a_timeout_or_a_kill_before_the_start_ends_the_exec_at_once),
        cmocka_unit_test(
            the_exit_is_reported_although_other_processes_keep_the_output_open),
        cmocka_unit_test(
            a_program_that_a_restarted_engine_forgot_ends_with_an_unknown_status),
        cmocka_unit_test(a_program_is_killed_if_the_engine_stays_unreachable),
        cmocka_unit_test(a_terminal_is_hung_up_before_its_program_is_killed),
        cmocka_unit_test(the_exit_report_shows_whether_the_engine_failed),
        cmocka_unit_test(an_agent_that_stops_does_not_wait_long),
        cmocka_unit_test(paused_output_is_waited_for_until_the_program_must_end),
        cmocka_unit_test(the_exit_is_reported_exactly_once_in_random_runs),
        cmocka_unit_test(the_engines_prefixes_are_removed_from_error_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
