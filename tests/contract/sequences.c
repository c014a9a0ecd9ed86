/* See sequences.h. */
#include "contract/sequences.h"

#include <fcntl.h>
#include <inttypes.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "contract/containers.h"
#include "contract/report.h"
#include "system/clock.h"

enum { SEQUENCES_MAX = 1000, SHORTENING_MS = 20000 };

struct sequence sequence;

/* ---- the runner's process ---- */

static bool is_before(uint64_t began_us, uint64_t ms)
{
    return rt_clock_now_us() - began_us < ms * 1000;
}

/* Leave out ever smaller parts, as long as the test still fails. */
static void shorten(const struct contract_test *t,
                    void (*run_once)(const struct contract_test *t))
{
    static struct report best;
    uint64_t began_us = rt_clock_now_us();
    struct sequence failing = sequence;
    best = *report;
    for (size_t part = failing.count / 2; part > 0; part /= 2) {
        for (size_t end = failing.count;
             end >= part && is_before(began_us, SHORTENING_MS); end -= part) {
            sequence = failing;
            memmove(&sequence.steps[end - part], &sequence.steps[end],
                    (sequence.count - end) * sizeof(sequence.steps[0]));
            sequence.count -= part;
            run_once(t);
            if (report->outcome == OUTCOME_FAILED) {
                failing = sequence;
                best = *report;
            }
        }
    }
    sequence = failing;
    *report = best;
}

void sequences_search(const struct contract_test *t,
                      void (*run_once)(const struct contract_test *t))
{
    uint64_t began_us = rt_clock_now_us();
    uint64_t seed = kit.seed;
    for (;; seed++) {
        struct mu_prng dice;
        mu_prng_seed(&dice, seed);
        for (sequence.count = 0; sequence.count < t->steps; sequence.count++) {
            sequence.steps[sequence.count] = mu_prng_next(&dice);
        }
        run_once(t);
        if (report->outcome != OUTCOME_NONE || seed - kit.seed + 1 == SEQUENCES_MAX ||
            !is_before(began_us, kit.random_ms)) {
            break;
        }
    }
    if (report->outcome == OUTCOME_FAILED) {
        shorten(t, run_once);
        snprintf(report->seed, sizeof(report->seed),
                 "seed=%" PRIu64 ", shortened from %zu steps to %zu", seed, t->steps,
                 sequence.count);
    } else if (report->outcome == OUTCOME_NONE) {
        snprintf(report->seed, sizeof(report->seed), "seeds %" PRIu64 " to %" PRIu64,
                 kit.seed, seed);
    }
}

/* ---- the processes of a test ---- */

void *sequence_share(size_t size)
{
    void *memory =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(memory != MAP_FAILED);
    return memory;
}

static int live_fd; /* tells the test's process that the SIGKILL is intended */

bool sequence_live(void (*live)(void))
{
    int status = 0;
    char word;
    pid_t pid = helper_start(&live_fd);
    if (pid == 0) {
        /* A plugin that signals the process group 0 by mistake hits only itself. */
        (void)setpgid(0, 0);
        live();
        _exit(0); /* other tests check the stop */
    }
    (void)alarm(0); /* the process has its own time limits */
    assert_int_equal(waitpid(pid, &status, 0), pid);
    kit_expect_progress(&kit, 0);
    (void)fcntl(live_fd, F_SETFL, O_NONBLOCK);
    bool is_intended = read(live_fd, &word, 1) == 1 && status == SIGKILL;
    close(live_fd);
    if (status != 0 && !is_intended && report->outcome == OUTCOME_NONE) {
        runner_explain_end(status);
    }
    return is_intended && report->outcome == OUTCOME_NONE;
}

void sequence_die_soon(struct mu_prng *dice, uint64_t ms)
{
    /* Short delays are more likely, because a fast plugin is done early. */
    uint64_t us = 1 + (mu_prng_below(dice, ms * 1000 + 1) >> mu_prng_below(dice, 5));
    struct sigevent death = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
    const struct itimerspec when = {
        .it_value = {(time_t)(us / 1000000), (long)(us % 1000000) * 1000}};
    timer_t timer;
    trace("in %" PRIu64 " us, the process gets SIGKILL, and a new one starts", us);
    helper_send(live_fd, 1);
    assert_int_equal(timer_create(CLOCK_MONOTONIC, &death, &timer), 0);
    assert_int_equal(timer_settime(timer, 0, &when, NULL), 0);
}

void sequence_follow_outcome(void)
{
    if (report->outcome != OUTCOME_NONE) {
        report->end();
    }
}
