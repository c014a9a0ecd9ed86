/* When backups and trials are due. Times are minutes since Thursday, 1 January 1970. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <muster/jobs.h>

#include "cron/cron.h"
#include "kit/alloc.h"
#include "leader/operations.h"
#include "leader/schedule.h"
#include "leader/trial.h"

#define MINUTE_MS ((json_int_t)60000)
/* Three o'clock in Berlin, and five o'clock there on the first Sunday. */
enum { DAY = 1440, DUE = 120, SUNDAY = 3 * DAY + 240 };

/* A negative time is that of a failure. */
static json_t *result_at(int minute)
{
    return minute != 0
               ? json_pack("{s:b,s:I}", "ok", minute > 0, "time", abs(minute) * MINUTE_MS)
               : NULL;
}

static void the_ledger_decides_what_is_due(void **state)
{
    (void)state;
    static const struct {
        const char *what;
        int now, since, last, failures, trial;
        bool is_saving;
        int next, next_trial;
        bool is_overdue;
    } cases[] = {
        {"new", 10, 5, 0, 0, 0, false, DUE, 0, false},
        {"due", DUE + 60, 5, 0, 0, 0, false, DUE, 0, false},
        {"missed", DUE + 61, 5, 0, 0, 0, false, DUE, 0, true},
        {"a long upload", DUE + 61, 5, 0, 0, 0, true, DUE, 0, false},
        {"an endless upload", DUE + DAY + 1, 5, 0, 0, 0, true, DUE, 0, true},
        {"the first backup", 130, DUE, 125, 0, 0, false, DUE + DAY, 125, false},
        {"proven", 140, DUE, 125, 0, 130, false, DUE + DAY, SUNDAY, false},
        {"a failed trial", 140, DUE, 125, 0, -130, false, DUE + DAY, SUNDAY, false},
        {"a backup after it", 160, 150, 155, 0, -130, false, DUE + DAY, 155, false},
        {"failed once", 122, 5, -121, 1, 0, false, 131, 0, false},
        {"failed three times", 200, 5, -141, 3, 0, false, DUE + DAY, 0, true},
        {"failed by hand, earlier", 121, 5, -20, 3, 0, false, DUE, 0, false},
        {"the clock was ahead", 130, 900 * DAY, 0, 0, 0, false, DUE, 0, false},
    };
    struct cron_zones *zones = cron_zones_create(NULL);
    json_auto_t *policy =
        json_pack("{s:s,s:s,s:{s:s}}", "schedule", "0 3 * * *", "timezone",
                  "Europe/Berlin", "verify", "schedule", "0 5 * * 0");
    for (size_t n = 0; n < MU_COUNT_OF(cases); n++) {
        json_auto_t *ledger =
            json_pack("{s:I,s:o*,s:i,s:o*}", "since", cases[n].since * MINUTE_MS, "last",
                      result_at(cases[n].last), "failures", cases[n].failures, "trial",
                      result_at(cases[n].trial));
        struct bk_instance i = {.policy = policy, .ledger = ledger};
        print_message("%s\n", cases[n].what);
        bk_instance_plan(&i, zones, cases[n].is_saving, cases[n].now * MINUTE_MS);
        assert_int_equal(i.next_ms, cases[n].next * MINUTE_MS);
        assert_int_equal(i.trial_ms, cases[n].next_trial * MINUTE_MS);
        assert_int_equal(i.is_overdue, cases[n].is_overdue);
    }
    cron_zones_destroy(zones);
}

static int query_twins(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c;
    if (type == MU_Q_APPS) {
        struct mu_app *app = mu_app_create();
        mu_text_set(&app->id, "/db");
        mu_text_set(&app->backup_json, "{\"to\":\"safe\"}");
        cb(arg, &(struct mu_app_row){.app = app});
        mu_app_unref(app);
    }
    for (int i = 0; type == MU_Q_HOMES && i < 2; i++) {
        cb(arg, &(struct mu_home_row){.app_id = key,
                                      .id = i == 0 ? "a" : "b",
                                      .agent_id = "",
                                      .host = "",
                                      .restore = &(struct mu_pairs){0}});
    }
    return 1;
}

static int64_t one_day(const struct mu_host *host)
{
    (void)host;
    return DAY * MINUTE_MS;
}

static void homes_with_one_number_do_not_put_off_the_due_time(void **state)
{
    (void)state;
    json_auto_t *ledger = json_pack("{s:s,s:i}", "instance", "a", "since", 5);
    json_auto_t *ledgers = json_pack("{s:O}", "safe volumes/db.0", ledger);
    struct bk_leader l = {.ledgers = ledgers, .zones = cron_zones_create(NULL)};
    struct bk_env env = {.host = &(struct mu_host){.wall_ms = one_day},
                         .core = &(struct mu_core){.query = query_twins},
                         .leader = &l};
    mu_list_init(&l.operations);
    assert_true(bk_instances_each(&env, NULL, NULL));
    assert_int_equal(plug_number(ledger, "seen"), DAY * MINUTE_MS);
    assert_int_equal(plug_number(ledger, "since"), 5);
    cron_zones_destroy(l.zones);
}

static int expect_network(void *instance,
                          const struct mu_once_order *order,
                          struct mu_once **out,
                          struct mu_error *err)
{
    (void)instance, (void)out, (void)err;
    const struct mu_app *app = mock_ptr_type(const struct mu_app *);
    assert_int_equal(order->task->network_mode, app->network_mode);
    assert_int_equal(order->task->network_names.count, app->network_names.count);
    assert_int_equal(order->task->is_private, app->is_private);
    assert_int_equal(order->like->is_private, app->is_private);
    assert_int_equal(order->task->segments.count, app->segments.count);
    return MU_E_UNAVAILABLE;
}

static void cancel_nothing(struct mu_once *run)
{
    (void)run;
}

static const void *find_jobs(const struct mu_host *host, const char *name, void **out)
{
    static const struct mu_jobs_interface jobs = {.struct_size = sizeof(jobs),
                                                  .run_once = expect_network,
                                                  .cancel_once = cancel_nothing};
    (void)host, (void)name;
    *out = NULL;
    return &jobs;
}

static void a_native_check_reaches_no_more_than_its_app(void **state)
{
    (void)state;
    static const uint32_t modes[] = {MU_APP_NET_HOST, MU_APP_NET_BRIDGE,
                                     MU_APP_NET_CONTAINER};
    struct bk_env env = {.host = &(struct mu_host){.find_interface = find_jobs}};
    json_auto_t *directories = json_pack("{s:s}", "data", "/copy");
    for (size_t i = 0; i < 3; i++) {
        struct mu_app *app = mu_app_create();
        mu_text_set(&app->id, "/shop/db");
        mu_text_set(&mu_app_add_disk(app)->container_path, "data");
        app->network_mode = modes[i];
        app->is_private = modes[i] == MU_APP_NET_CONTAINER;
        if (app->is_private) {
            mu_strings_add(&app->network_names, "muster");
            mu_pairs_add(&app->segments, "back", "internal");
        }
        will_return(expect_network, app);
        const struct bk_trial_order order = {
            .app = app, .directories = directories, .cmd = "true"};
        assert_null(bk_trial_begin(&env, &order, NULL, NULL, NULL));
        mu_app_unref(app);
    }
}

/* The pending timer and commit. */
static struct {
    mu_cb look;
    mu_registry_done_cb done;
    void *done_arg;
} pending;

static struct mu_timer *
note_timer(const struct mu_host *host, uint64_t ms, mu_cb cb, void *arg)
{
    (void)host, (void)ms;
    pending.look = cb;
    return arg;
}

static void cancel_timer(const struct mu_host *host, struct mu_timer *timer)
{
    (void)host, (void)timer;
}

static uint64_t one_ms(const struct mu_host *host)
{
    (void)host;
    return 1;
}

static void
drop_line(const struct mu_host *host, int level, const char *text, const char *fmt, ...)
{
    (void)host, (void)level, (void)text, (void)fmt;
}

static void drop_gauge(const struct mu_host *host, const char *name, double value)
{
    (void)host, (void)name, (void)value;
}

static int query_nothing(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c, (void)type, (void)key, (void)cb, (void)arg;
    return 0;
}

static int get_nothing(struct mu_store *s,
                       const char *key,
                       struct mu_slice *out,
                       struct mu_error *err)
{
    (void)s, (void)key, (void)out, (void)err;
    return 0;
}

static int note_commit(struct mu_store *s,
                       const struct mu_registry_op *ops,
                       size_t count,
                       mu_registry_done_cb cb,
                       void *arg,
                       struct mu_error *err)
{
    (void)s, (void)count, (void)err;
    assert_non_null(strstr(ops->value, "\"state\":\"failed\""));
    assert_null(pending.done_arg);
    pending.done = cb;
    pending.done_arg = arg;
    return 0;
}

static void expect_shown(struct bk_env *env, const char *key, const char *text)
{
    for (int i = 0; i < 10; i++) {
        pending.look(env);
    }
    json_auto_t *all = bk_operations_list(env);
    assert_int_equal(json_array_size(all), 1);
    assert_string_equal(plug_text(json_array_get(all, 0), key), text);
}

static void an_end_is_shown_only_when_it_is_stored(void **state)
{
    (void)state;
    json_auto_t *ended = json_array();
    json_auto_t *record = json_pack("{s:s,s:s,s:s,s:s}", "id", "1", "kind", "restore",
                                    "app", "/db", "instance", "gone");
    struct bk_leader l = {.ended = ended};
    struct bk_env env = {.host = &(struct mu_host){.wall_ms = one_day,
                                                   .now_ms = one_ms,
                                                   .log = drop_line,
                                                   .gauge_set = drop_gauge,
                                                   .timer_start = note_timer,
                                                   .timer_cancel = cancel_timer},
                         .core = &(struct mu_core){.query = query_nothing},
                         .records.calls = &(struct mu_store_calls){.get = get_nothing,
                                                                   .commit = note_commit},
                         .records.part = (void *)&pending,
                         .leader = &l};
    mu_list_init(&l.operations);
    bk_operations_add(&env, record, true);
    expect_shown(&env, "reason", "");
    pending.done(mu_steal(&pending.done_arg), MU_E_LIMIT, "it is full");
    expect_shown(&env, "note", "its result cannot be stored: it is full");
    expect_shown(&env, "reason", "");
    pending.done(mu_steal(&pending.done_arg), 0, NULL);
    expect_shown(&env, "state", "failed");
    assert_int_equal(l.operation_count, 0);
    json_decref(l.watched);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_ledger_decides_what_is_due),
        cmocka_unit_test(homes_with_one_number_do_not_put_off_the_due_time),
        cmocka_unit_test(a_native_check_reaches_no_more_than_its_app),
        cmocka_unit_test(an_end_is_shown_only_when_it_is_stored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
