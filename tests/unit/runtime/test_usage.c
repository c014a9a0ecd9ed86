/* The agent's measurements of CPU and memory: how samples are computed from readings, the
 * history of the last hour, and requests to containerizers that are slow or never
 * answer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <errno.h>
#include <unistd.h>

#include "base/vec.h"
#include "extension/usage/usage_sampler.h"
#include "host/host.h"
#include "lib/test_host.h"

/* ---- the history ---- */

static void add(struct usage_history *h, uint64_t mono_ms, uint64_t cpu_us)
{
    const struct mu_now now = {mono_ms, 1000000 + (int64_t)mono_ms};
    const struct mu_container_usage u = {.cpu_user_us = cpu_us / 2,
                                         .cpu_system_us = cpu_us - cpu_us / 2,
                                         .mem_rss_bytes = 4096,
                                         .processes = 3};
    usage_history_add(h, &now, &u);
}

static void a_sample_holds_the_number_of_busy_cores(void **state)
{
    (void)state;
    struct usage_history h = {0};
    /* The task is older than the clock's zero. */
    usage_history_begin(&h, -5000);
    add(&h, 5000, 5000000);   /* half a core for 10 s */
    add(&h, 20000, 35000000); /* two cores for 15 s */
    add(&h, 35000, 1000000);  /* the total falls when a process ends */
    add(&h, 35000, 1002000);  /* no time has passed */
    assert_int_equal(h.count, 4);
    assert_int_equal(h.samples[0].cpu_milli, 500);
    assert_int_equal(h.samples[1].cpu_milli, 2000);
    assert_int_equal(h.samples[2].cpu_milli, 0);
    assert_int_equal(h.samples[3].cpu_milli, 2000);
    assert_int_equal(h.samples[1].wall_ms, 1020000);
    assert_int_equal(h.samples[1].mem_bytes, 4096);
    assert_int_equal(h.samples[1].processes, 3);
    usage_history_release(&h);
}

static void the_first_reading_after_an_agent_restart_gives_no_sample(void **state)
{
    (void)state;
    struct usage_history h = {0};
    add(&h, 1000, 3600000000); /* the agent has restarted, and the task is old */
    assert_int_equal(h.count, 0);
    add(&h, 16000, 3615000000);
    assert_int_equal(h.count, 1);
    assert_int_equal(h.samples[0].cpu_milli, 1000);
    usage_history_release(&h);
}

static void the_history_holds_one_hour(void **state)
{
    (void)state;
    struct usage_history h = {0};
    usage_history_begin(&h, 0);
    for (uint64_t i = 1; i <= USAGE_SAMPLES_MAX + 100; i++) {
        add(&h, i * USAGE_INTERVAL_MS, 0);
    }
    assert_int_equal(h.count, 240);
    assert_int_equal(h.samples[0].wall_ms, 1000000 + 101 * USAGE_INTERVAL_MS);
    assert_int_equal(h.samples[239].wall_ms, 1000000 + 340 * USAGE_INTERVAL_MS);
    usage_history_release(&h);
}

/* ---- the host ---- */

static void host_usage_excludes_idle_cpu_time_and_available_memory(void **state)
{
    (void)state;
    struct mu_container_usage u = {0};
    uint64_t tick_us = 1000000u / (uint64_t)sysconf(_SC_CLK_TCK);
    assert_int_equal(
        usage_host_parse_cpu("cpu  10 1 20 5000 300 3 4 50 60 70\ncpu0 1 1 1", &u), 0);
    assert_int_equal(u.cpu_user_us, 11 * tick_us);
    assert_int_equal(u.cpu_system_us, 27 * tick_us);
    assert_int_equal(usage_host_parse_cpu("cpu  10 1", &u), -EINVAL);
    assert_int_equal(usage_host_parse_mem("MemTotal:  100 kB\nMemFree:   1 kB\n"
                                          "MemAvailable:     30 kB\n",
                                          &u),
                     0);
    assert_int_equal(u.mem_rss_bytes, 70 * 1024);
    assert_int_equal(usage_host_parse_mem("MemTotal: 100 kB\n", &u), -EINVAL);
}

/* ---- the sampler ---- */

enum { TASKS = 40, INTERVAL_MS = 200 };

struct fixture {
    struct test_host *th;
    struct usage_sampler *sampler;
    struct mu_task_info *infos[TASKS];
    struct mu_container_id ids[TASKS];
    size_t running;
    size_t open, open_max;
    /* The containerizer never answers for the first `silent` tasks. */
    size_t silent;
    /* Requests that have no answer yet. */
    MU_VEC(struct held {
        mu_usage_cb cb;
        void *arg;
    })
    held;
    size_t answers;
    size_t wanted;
    bool is_enough;
};

static int list(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    struct fixture *f = arg;
    if (type == MU_Q_LOCAL_AGENT) {
        const struct mu_agent_row row = {.id = "m-S0"};
        cb(cb_arg, &row);
        return 1;
    }
    for (size_t i = 0; i < f->running; i++) {
        const struct mu_local_task_row row = {.info = f->infos[i],
                                              .container = &f->ids[i],
                                              .containerizer = "fake",
                                              .state = MU_TASK_RUNNING};
        if (key == NULL || strcmp(key, f->infos[i]->id.s) == 0) {
            cb(cb_arg, &row);
        }
    }
    return (int)f->running;
}

struct later {
    struct fixture *f;
    struct held held;
};

static void answer(void *arg)
{
    struct later *l = arg;
    struct fixture *f = l->f;
    const struct mu_container_usage u = {.mem_rss_bytes = 1, .processes = 1};
    f->open--;
    f->answers++;
    f->is_enough = f->answers >= f->wanted;
    l->held.cb(l->held.arg, 0, &u);
    free(l);
}

static int fake_usage(void *instance,
                      const struct mu_container_id *id,
                      mu_usage_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    struct fixture *f = instance;
    (void)err;
    size_t i = (size_t)atoi(id->s + 1);
    const struct held held = {cb, arg};
    if (i < f->silent) {
        MU_VEC_PUSH(&f->held, held);
        return 0;
    }
    struct later *l = MU_NEW(struct later);
    *l = (struct later){f, held};
    f->open++;
    f->open_max = f->open > f->open_max ? f->open : f->open_max;
    (void)f->th->host->timer_start(f->th->host, 1, answer, l);
    return 0;
}

static const struct mu_containerizer_ops fake_ops = {.struct_size = sizeof(fake_ops),
                                                     .usage = fake_usage};

static void begin(struct fixture *f, size_t running, size_t silent)
{
    static struct agent_containerizer fake;
    static struct mu_agent_services agent;
    *f = (struct fixture){.th = test_host_open(), .running = running, .silent = silent};
    for (size_t i = 0; i < TASKS; i++) {
        f->infos[i] = mu_task_info_create();
        (void)snprintf(f->infos[i]->id.s, sizeof(f->infos[i]->id.s), "t%zu", i);
        (void)snprintf(f->ids[i].s, sizeof(f->ids[i].s), "c%zu", i);
    }
    fake = (struct agent_containerizer){.name = "fake", .ops = &fake_ops, .instance = f};
    agent = (struct mu_agent_services){
        .impl = f, .containerizers = &fake, .containerizer_count = 1, .query = list};
    f->sampler = usage_sampler_create(f->th->host, INTERVAL_MS);
    usage_sampler_attach(f->sampler, &agent);
    usage_sampler_start(f->sampler);
}

static void wait_for(struct fixture *f, size_t answers)
{
    f->answers = 0;
    f->wanted = answers;
    f->is_enough = false;
    assert_true(test_host_run_until(f->th, &f->is_enough, TEST_LIMIT_MS));
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static void end(struct fixture *f)
{
    usage_sampler_stop(f->sampler);
    for (size_t i = 0; i < f->held.count; i++) {
        f->held.v[i].cb(f->held.v[i].arg, -ECANCELED, NULL);
    }
    MU_VEC_RELEASE(&f->held);
    while (f->open > 0) {
        test_host_turn(f->th, 1);
    }
    /* A reading of the host may still run on a worker thread. */
    bool is_idle = false;
    rt_host_wait_for_work(f->th->rt, set_flag, &is_idle);
    assert_true(test_host_run_until(f->th, &is_idle, TEST_LIMIT_MS));
    usage_sampler_destroy(f->sampler);
    for (size_t i = 0; i < TASKS; i++) {
        mu_task_info_unref(f->infos[i]);
    }
    test_host_close(f->th);
}

struct seen {
    size_t hosts, tasks, samples, readings;
};

static void on_row(void *arg, const void *data)
{
    struct seen *seen = arg;
    const struct mu_usage_row *row = data;
    assert_string_equal(row->agent_id, "m-S0");
    assert_true(row->task_id != NULL || seen->tasks == 0);
    assert_true(row->task_id != NULL ? row->latest != NULL || row->sample_count == 0
                                     : row->latest == NULL);
    seen->readings += row->latest != NULL;
    seen->hosts += row->task_id == NULL;
    seen->tasks += row->task_id != NULL;
    seen->samples += row->task_id != NULL && row->sample_count > 0;
}

static struct seen look(struct fixture *f, const char *task_id)
{
    struct seen seen = {0};
    int rows = usage_sampler_query(f->sampler, task_id, on_row, &seen);
    assert_int_equal(rows, seen.hosts + seen.tasks);
    return seen;
}

/* Wait until this many tasks have a sample. A task has its first sample after two answers
 * of the containerizer. */
static void wait_for_samples(struct fixture *f, size_t tasks)
{
    /* The suite's time limit ends the test if the samples never arrive. */
    while (look(f, NULL).samples < tasks) {
        wait_for(f, 1);
    }
}

static void every_running_task_is_measured(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, TASKS, 0);
    assert_int_equal(look(&f, NULL).tasks, 0);
    wait_for_samples(&f, TASKS);
    assert_int_equal(look(&f, NULL).hosts, 1);
    assert_true(f.open_max <= 4);
    assert_int_equal(look(&f, "t7").tasks, 1);
    assert_int_equal(look(&f, "t7").hosts, 0);
    /* The row of an ended task disappears at once. */
    f.running = 2;
    assert_int_equal(look(&f, NULL).tasks, 2);
    /* The next round removes the histories of the ended tasks, too. The current round may
     * still ask about all of them. */
    wait_for(&f, TASKS + 8);
    f.running = TASKS;
    assert_true(look(&f, NULL).tasks < TASKS);
    end(&f);
}

static void unanswered_usage_requests_do_not_block_other_tasks(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, TASKS, 10);
    wait_for_samples(&f, TASKS - 10);
    /* Each silent task has one open request. The sampler does not add another in each
     * round. */
    assert_int_equal(f.held.count, 10);
    end(&f);
}

static void count_call(void *arg)
{
    (*(size_t *)arg)++;
}

/* The first round begins after a second, so all readings here are those for clients. */
static void clients_share_fresh_readings_of_new_tasks(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 8, 0);
    size_t calls = 0;
    bool is_done = false;
    for (size_t i = 0; i < 100; i++) {
        assert_true(usage_sampler_measure(f.sampler, count_call, &calls));
    }
    f.running = 9; /* a task starts while the others are measured */
    assert_true(usage_sampler_measure(f.sampler, set_flag, &is_done));
    assert_int_equal(f.open, 4);
    assert_true(test_host_run_until(f.th, &is_done, TEST_LIMIT_MS));
    assert_int_equal(calls, 100);
    assert_int_equal(look(&f, NULL).readings, 9);
    /* On a slow machine, rounds have begun too. Each asks once about each task. */
    assert_true(f.answers < 100);
    end(&f);
}

static void a_client_does_not_wait_for_ever_or_past_the_stop(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, 1);
    bool is_done = false;
    assert_true(usage_sampler_measure(f.sampler, set_flag, &is_done));
    assert_true(test_host_run_until(f.th, &is_done, TEST_LIMIT_MS));
    is_done = false;
    size_t held = f.held.count;
    assert_true(usage_sampler_measure(f.sampler, set_flag, &is_done));
    assert_int_equal(f.held.count, held);
    usage_sampler_stop(f.sampler);
    assert_true(is_done);
    assert_false(usage_sampler_measure(f.sampler, set_flag, &is_done));
    end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sample_holds_the_number_of_busy_cores),
        cmocka_unit_test(the_first_reading_after_an_agent_restart_gives_no_sample),
        cmocka_unit_test(the_history_holds_one_hour),
        cmocka_unit_test(host_usage_excludes_idle_cpu_time_and_available_memory),
        cmocka_unit_test(every_running_task_is_measured),
        cmocka_unit_test(clients_share_fresh_readings_of_new_tasks),
        cmocka_unit_test(a_client_does_not_wait_for_ever_or_past_the_stop),
        cmocka_unit_test(unanswered_usage_requests_do_not_block_other_tasks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
