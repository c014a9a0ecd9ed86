/* The verdict about a canary whose host falls silent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define MU_PLUGIN_VERSION "0"
/* NOLINTNEXTLINE(bugprone-suspicious-include): for its trials */
#include "extension/judge/plugin.c"

static uint64_t clock_ms;
static struct mu_agent_row canary_host;
static const struct mu_agent_row living = {.connected = true, .registered_ms = 1};

static uint64_t read_clock(const struct mu_host *host)
{
    (void)host;
    return clock_ms;
}

/* A task and its agent have the same id. */
static int answer_query(
    const struct mu_core *core, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)core;
    if (type == MU_Q_AGENTS) {
        cb(arg, strcmp(key, "canary") == 0 ? &canary_host : &living);
    } else {
        cb(arg, &(struct mu_app_task_row){
                    .version_ms = strcmp(key, MU_KEY_OF_TASK "old") == 0 ? 1 : 2});
    }
    return 1;
}

static int refuse_command(const struct mu_core *core,
                          const struct mu_command_request *command,
                          mu_command_cb cb,
                          void *arg,
                          struct mu_error *err)
{
    (void)core;
    (void)command;
    (void)cb;
    (void)arg;
    (void)err;
    return MU_E_LIMIT;
}

static void serve(struct trial *t, int seconds, const char *id, uint64_t bad)
{
    for (int i = 0; i < seconds; i++) {
        clock_ms += 1000;
        on_request_count(t->judge,
                         &(struct mu_request_count){"/web", id, id, 50, bad, 0});
        on_request_count(t->judge,
                         &(struct mu_request_count){"/web", "old", "old", 500, 0, 0});
        settle_trial(t, clock_ms);
    }
}

static void only_the_faults_of_a_living_host_fail_a_release(void **state)
{
    (void)state;
    static const struct {
        struct mu_agent_row host;
        uint64_t stand_in_bad;
        uint32_t verdict;
    } rows[] = {
        {{.registered_ms = 1, .connected = true}, 0, MU_VERDICT_WORSE},
        {{.registered_ms = 1, .silence = MU_SILENCE_DISCONNECTED}, 0, MU_VERDICT_WORSE},
        {{.registered_ms = 1, .silence = MU_SILENCE_NO_ANSWER}, 1, MU_VERDICT_NO_WORSE},
        {{.registered_ms = 1, .silence = MU_SILENCE_NO_ANSWER}, 25, MU_VERDICT_WORSE},
        {{.registered_ms = 0}, 0, MU_VERDICT_NO_WORSE}, /* awaited by a new leader */
    };
    const struct mu_host host = {.now_ms = read_clock};
    const struct mu_core core = {.query = answer_query, .submit = refuse_command};
    const struct mu_app app = {
        .last_config_ms = 2,
        .release = {.is_set = true, .canaries = 1, .watch_ms = 12000}};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct judge j = {.host = &host, .core = &core};
        struct trial t = {.judge = &j, .app = &app};
        jdg_score_init(&t.score, &app, NULL);
        (void)mu_map_put(&j.trials, "/web", &t);
        canary_host = living;
        serve(&t, 5, "canary", 0);
        serve(&t, 2, "canary", 50);
        canary_host = rows[i].host;
        serve(&t, 5, "canary", 50);
        serve(&t, 6, "stand-in", rows[i].stand_in_bad);
        assert_int_equal(t.evidence.verdict, rows[i].verdict);
        clear_map(&t.instances);
        mu_map_release(&j.trials);
        forget_trials(&j);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_faults_of_a_living_host_fail_a_release),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
