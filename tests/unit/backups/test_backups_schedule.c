/* When backups and trials are due. Times are minutes since Thursday, 1 January 1970. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <muster/jobs.h>

#include "cron/cron.h"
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
    char id[] = "/db", policy[] = "{\"to\":\"safe\"}";
    struct mu_app app = {.id = id, .backup_json = policy};
    if (type == MU_Q_APPS) {
        cb(arg, &(struct mu_app_row){.app = &app});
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
    assert_int_equal(bk_number(ledger, "seen"), DAY * MINUTE_MS);
    assert_int_equal(bk_number(ledger, "since"), 5);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_ledger_decides_what_is_due),
        cmocka_unit_test(homes_with_one_number_do_not_put_off_the_due_time),
        cmocka_unit_test(a_native_check_reaches_no_more_than_its_app),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
