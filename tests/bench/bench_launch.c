/* Measures how fast an agent starts tasks. The program is a simple master for that agent
 * (lone_master.h).
 *
 *     bench_launch SINGLE AT_ONCE ROUNDS
 *
 * It prints "port N", waits for the agent, and measures the time from RUN_TASK to
 * TASK_RUNNING. First it starts SINGLE tasks one after the other, and prints "single
 * MEDIAN MIN MAX" in ms. Then it starts AT_ONCE tasks together, ROUNDS times, and prints
 * "rate BEST MEDIAN" in launches per second. Before each measurement, the tasks of the
 * previous measurement have ended. */
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "lone_master.h"

#define PATIENCE_MS 120000u

struct bench {
    struct lone_master master;
    uv_timer_t patience;
    uint64_t next_task;
    uint64_t asked_ns, last_running_ns;
    unsigned running, ended;
    bool is_late;
};

static void on_status(void *arg, const struct mu_task_status *s)
{
    struct bench *b = arg;
    if (s->state == MU_TASK_RUNNING) {
        b->running++;
        b->last_running_ns = uv_hrtime();
    } else if (s->state == MU_TASK_KILLED) {
        b->ended++;
    }
}

static void on_patience(uv_timer_t *timer)
{
    struct bench *b = timer->data;
    b->is_late = true;
    uv_stop(timer->loop); /* or this turn may still wait for an event */
}

static void turn(struct bench *b, const char *what)
{
    (void)uv_run(&b->master.loop, UV_RUN_ONCE);
    if (b->is_late) {
        lone_master_fail("not within %u s: %s", PATIENCE_MS / 1000, what);
    }
}

/* Start `count` tasks, wait until all of them run, and kill them. Return the time in ns
 * from the first RUN_TASK to the last TASK_RUNNING. */
static uint64_t launch(struct bench *b, unsigned count)
{
    uv_timer_start(&b->patience, on_patience, PATIENCE_MS, 0);
    b->running = b->ended = 0;
    uint64_t first = b->next_task;
    b->asked_ns = uv_hrtime();
    for (unsigned i = 0; i < count; i++) {
        lone_master_run(&b->master, lone_master_task(b->next_task++));
    }
    while (b->running < count) {
        turn(b, "tasks run");
    }
    uint64_t took = b->last_running_ns - b->asked_ns;
    for (unsigned i = 0; i < count; i++) {
        lone_master_kill(&b->master, first + i);
    }
    while (b->ended < count) {
        turn(b, "tasks are killed");
    }
    return took;
}

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static void measure(struct bench *b, unsigned single, unsigned at_once, unsigned rounds)
{
    double *v = mu_xcalloc(single + rounds, sizeof(*v));
    for (unsigned i = 0; i < single; i++) {
        v[i] = (double)launch(b, 1) / 1e6;
    }
    qsort(v, single, sizeof(*v), by_value);
    printf("single %.2f %.2f %.2f\n", v[single / 2], v[0], v[single - 1]);
    for (unsigned i = 0; i < rounds; i++) {
        v[i] = at_once * 1e9 / (double)launch(b, at_once);
    }
    qsort(v, rounds, sizeof(*v), by_value);
    printf("rate %.0f %.0f\n", v[rounds - 1], v[rounds / 2]);
    free(v);
}

static unsigned count_of(const char *text)
{
    uint64_t v = 0;
    if (mu_parse_u64(text, &v, NULL) < 0 || v == 0 || v > 100000) {
        lone_master_fail("'%s' is not a number from 1 to 100000", text);
    }
    return (unsigned)v;
}

int main(int argc, char **argv)
{
    static struct bench b;
    if (argc != 4) {
        lone_master_fail("usage: bench_launch SINGLE AT_ONCE ROUNDS");
    }
    lone_master_open(&b.master, on_status, &b);
    uv_timer_init(&b.master.loop, &b.patience);
    b.patience.data = &b;
    printf("port %u\n", b.master.port);
    fflush(stdout);
    uv_timer_start(&b.patience, on_patience, PATIENCE_MS, 0);
    while (b.master.link == 0) {
        turn(&b, "an agent registers");
    }
    measure(&b, count_of(argv[1]), count_of(argv[2]), count_of(argv[3]));
    return 0; /* the end of the process closes everything */
}
