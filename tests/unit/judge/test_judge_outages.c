/* Releases of the Compose service /p/web, second by second, with a mock of the scheduler.
 * The project also has /p/db, and /p/proxy in front. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define MU_PLUGIN_VERSION "0"
/* NOLINTNEXTLINE(bugprone-suspicious-include): for its callbacks */
#include "extension/judge/plugin.c"

#include "apps/compose/conventions.h"

enum { WATCH_S = 5, LONGEST_WATCH_S = 35, VERSIONS_MAX = 4 };
enum outcome { PASSED, WARNED, ROLLED_BACK };

/* A story has a letter for each second, and its last letter repeats:
 *   g  good responses        e  500                   m  503
 *   h  half of them 500      n  95 % 500              -  no request
 *   s  good responses, and a scanner with 20 times as many 500
 *   o  500, counted by a host of 0.5.0                q  one 500 in three seconds
 * The database is up (u), down (d), or down because the release replaces it (r). */
struct row {
    const char *name;
    enum outcome outcome;
    int seconds;        /* of the watch. 0: any */
    const char *young;  /* from when the new instance is ready */
    const char *before; /* the last 30 seconds before the release. NULL: good */
    const char *old;    /* 3 seconds while the new instance starts. NULL: good */
    const char *db;     /* NULL: up */
    uint32_t action;
    bool is_behind_proxy, has_no_depends_on, stops_first, is_marathon_app, is_return;
    const char *has_data; /* the id of a service with a volume and no health check */
    bool fails_over;      /* when the new instance is ready */
};

static struct version {
    struct mu_app *app;
    bool is_good, is_undo, has_evidence;
    struct mu_evidence evidence;
} versions[VERSIONS_MAX];

static struct {
    const struct row *row;
    struct judge judge;
    struct mu_app *db, *proxy;
    size_t version_count;
    size_t serving; /* the version of web's only ready task. VERSIONS_MAX: none */
    char db_state;
    bool is_deploying, has_failed;
    char deployment[8], reason[400];
    uint64_t now_ms, doubt_ms, not_503;
    unsigned warnings;
    mu_command_cb cb;
    void *arg;
    int status;
} w;

static struct version *newest(void)
{
    return &versions[w.version_count - 1];
}

static uint64_t read_clock(const struct mu_host *host)
{
    (void)host;
    return w.now_ms;
}

static void note_log(
    const struct mu_host *host, int level, const char *message, const char *fields, ...)
{
    (void)host;
    (void)message;
    (void)fields;
    w.warnings += level == MU_WARN;
}

static const void *find_nothing(const struct mu_host *host, const char *name, void **out)
{
    (void)host;
    (void)name;
    (void)out;
    return NULL;
}

static uint64_t tell_not_503(const struct mu_request_count *count)
{
    (void)count;
    return w.not_503;
}

static int show_app(const char *id, mu_row_cb cb, void *arg)
{
    const char *deployment = w.deployment;
    struct mu_app_row row = {
        .app = w.proxy, .deployments = &deployment, .is_known_good = true};
    if (strcmp(id, "/p/web") == 0) {
        row.app = newest()->app;
        row.is_known_good = newest()->is_good;
        row.evidence = newest()->has_evidence ? &newest()->evidence : NULL;
        row.deployment_count = w.is_deploying;
    } else if (strcmp(id, "/p/db") == 0) {
        row.app = w.db;
        row.deployment_count = w.db_state == 'r';
    }
    cb(arg, &row);
    return 1;
}

/* The id of a task is its version. */
static int show_tasks(const char *key, mu_row_cb cb, void *arg)
{
    struct mu_app_task_row row = {.id = "1", .state = MU_TASK_RUNNING, .version_ms = 1};
    if (strncmp(key, MU_KEY_OF_TASK, strlen(MU_KEY_OF_TASK)) == 0) {
        row.version_ms = key[strlen(MU_KEY_OF_TASK)] - '0';
    } else if (strcmp(key, "/p/web") == 0) {
        row.version_ms = (int64_t)w.serving + 1;
        row.closed_port = w.serving == VERSIONS_MAX ? 80 : 0;
    } else if (strcmp(key, "/p/db") == 0 && w.db_state != 'u') {
        return 0;
    }
    cb(arg, &row);
    return 1;
}

static int answer_query(
    const struct mu_core *core, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)core;
    if (type == MU_Q_APPS_BELOW) {
        return show_app("/p/db", cb, arg) + show_app("/p/proxy", cb, arg) +
               show_app("/p/web", cb, arg);
    }
    for (size_t i = w.version_count; type == MU_Q_APP_VERSIONS && i-- > 0;) {
        const struct version *v = &versions[i];
        cb(arg, &(struct mu_app_row){.app = v->app,
                                     .is_known_good = v->is_good,
                                     .is_undo = v->is_undo,
                                     .evidence = v->has_evidence ? &v->evidence : NULL});
    }
    if (type == MU_Q_APPS) {
        return show_app(key, cb, arg);
    }
    return type == MU_Q_APP_TASKS ? show_tasks(key, cb, arg) : 0;
}

static int take_command(const struct mu_core *core,
                        const struct mu_command_request *c,
                        mu_command_cb cb,
                        void *arg,
                        struct mu_error *err)
{
    (void)core;
    (void)err;
    w.cb = cb;
    w.arg = arg;
    w.doubt_ms = w.now_ms + c->hold_ms;
    w.status = c->id_count > 2 && w.row->is_return ? MU_E_UNSUPPORTED : 0;
    if (w.status == 0 && c->id_count > 2) {
        w.has_failed = true;
        (void)snprintf(w.reason, sizeof(w.reason), "%s", c->ids[2]);
    }
    if (w.status == 0 && c->evidence != NULL) {
        newest()->has_evidence = true;
        newest()->evidence = *c->evidence;
    }
    return 0;
}

static struct mu_app *make_service(const char *id, int64_t version_ms, const char *needs)
{
    struct mu_app *a = mu_app_create();
    a->id = mu_xstrdup(id);
    a->instances = 1;
    a->version_ms = a->last_config_ms = version_ms;
    a->release =
        (struct mu_release_policy){.is_set = true, .watch_ms = (uint64_t)WATCH_S * 1000};
    a->upgrade.min_health_ppm = w.row->stops_first ? 0 : 1000000;
    (void)mu_app_add_port(a);
    if (!w.row->is_marathon_app) {
        mu_pairs_add(&a->labels, PLUG_LABEL_PORT_VARIABLES, "false");
    }
    if (w.row->has_data != NULL && strcmp(w.row->has_data, id) == 0) {
        a->has_container = true;
        a->container_type = MU_CONTAINER_DOCKER;
        mu_pairs_add(&a->parameters, "mount", "type=volume,source=data,target=/data");
    }
    if (needs != NULL && !w.row->has_no_depends_on) {
        mu_strings_add(&a->dependencies, needs);
    }
    if (strcmp(id, w.row->is_behind_proxy ? "/p/proxy" : "/p/web") == 0) {
        mu_app_add_exposed(a)->host = mu_xstrdup("example.org");
        a->traffic_action = w.row->action;
    }
    return a;
}

static void add_version(void)
{
    versions[w.version_count] = (struct version){
        .app = make_service("/p/web", (int64_t)w.version_count + 1, "/p/db")};
    w.version_count++;
}

static char letter_at(const char *story, int second, char otherwise)
{
    if (story == NULL) {
        return otherwise;
    }
    size_t last = strlen(story) - 1;
    return story[(size_t)second < last ? (size_t)second : last];
}

static void report(char letter)
{
    static const char letters[] = "gemhnsoq";
    static const uint64_t counts[][3] = {{20, 0, 0},   {20, 20, 20}, {20, 20, 0},
                                         {20, 10, 10}, {20, 19, 19}, {420, 400, 400},
                                         {20, 20, 0},  {1, 1, 1}};
    if (letter == '-' || (letter == 'q' && w.now_ms % 3000 != 0)) {
        return;
    }
    const uint64_t *n = counts[strchr(letters, letter) - letters];
    const char task[] = {(char)(w.row->is_behind_proxy ? '1' : '1' + w.serving), '\0'};
    w.not_503 = n[2];
    on_request_count(&w.judge, &(struct mu_request_count){
                                   w.row->is_behind_proxy ? "/p/proxy" : "/p/web", task,
                                   "agent", n[0], n[1], 0});
}

static void pass_second(char letter)
{
    w.now_ms += 1000;
    report(letter);
    for (int tick = 0; tick < 2; tick++) {
        struct trial *t = mu_map_get(&w.judge.trials, "/p/web");
        if (t != NULL) {
            settle_trial(t, w.now_ms);
        }
        if (w.cb != NULL) {
            mu_command_cb cb = w.cb;
            w.cb = NULL;
            cb(w.arg, &(struct mu_command_result){.status = w.status});
        }
    }
}

static void pass(const char *story, int seconds)
{
    for (int s = 0; s < seconds; s++) {
        pass_second(letter_at(story, s, 'g'));
    }
}

enum deployment_news { BEGINS, SUCCEEDS, FAILS };
static void tell_judge(enum deployment_news news)
{
    const char *id = "/p/web";
    const struct mu_deployment_action action = {.kind = MU_ACTION_RESTART, .app_id = id};
    const struct mu_deployment_step step = {.actions = &action, .count = 1};
    const struct mu_deployment_row d = {.id = w.deployment,
                                        .version_ms = newest()->app->version_ms,
                                        .affected = &id,
                                        .affected_count = 1,
                                        .steps = &step,
                                        .step_count = 1,
                                        .current_step = 1};
    w.is_deploying = news == BEGINS;
    if (news == BEGINS) {
        open_trials(&w.judge, &d);
    } else {
        close_trials(&w.judge, &d, news == SUCCEEDS);
    }
}

static void open_world(const struct row *row)
{
    static const struct mu_host host = {
        .now_ms = read_clock, .log = note_log, .find_interface = find_nothing};
    static const struct mu_core core = {.query = answer_query, .submit = take_command};
    static const struct mu_request_count_calls counts = {.struct_size = sizeof(counts),
                                                         .not_503 = tell_not_503};
    memset(&w, 0, sizeof(w));
    w.row = row;
    w.judge = (struct judge){.host = &host,
                             .core = &core,
                             .counts = &counts,
                             .commands.host = &host,
                             .lead_ms = 1};
    w.db_state = 'u';
    w.db = make_service("/p/db", 1, NULL);
    w.proxy = make_service("/p/proxy", 1, "/p/web");
    add_version();
    newest()->is_good = true;
    pass(row->before, 30);
}

static void close_world(void)
{
    forget_trials(&w.judge);
    mu_map_release(&w.judge.trials);
    mu_app_unref(w.db);
    mu_app_unref(w.proxy);
    for (size_t i = 0; i < w.version_count; i++) {
        mu_app_unref(versions[i].app);
    }
}

/* It ends when the new instance is ready. */
static void begin_release(const char *old)
{
    add_version();
    (void)snprintf(w.deployment, sizeof(w.deployment), "d%zu", w.version_count);
    w.has_failed = false;
    w.warnings = 0;
    tell_judge(BEGINS);
    if (w.row->stops_first) {
        w.serving = VERSIONS_MAX;
        old = w.row->is_behind_proxy ? "e" : "-";
    }
    pass(old, 3);
    w.serving = w.version_count - 1;
}

static void fail_over(void)
{
    forget_trials(&w.judge);
    tell_judge(BEGINS);
    w.judge.lead_ms = 1;
}

static void expect_outcome(const struct row *r)
{
    int s = 0;
    for (; !w.has_failed && s < LONGEST_WATCH_S && (s < WATCH_S || w.now_ms < w.doubt_ms);
         s++) {
        w.db_state = letter_at(r->db, s, 'u');
        pass_second(letter_at(r->young, s, 'g'));
    }
    enum outcome outcome = w.warnings > 0 ? WARNED : PASSED;
    if (w.has_failed && w.warnings == (r->young[0] == 'm')) {
        outcome = ROLLED_BACK;
    }
    if (outcome != r->outcome || w.has_failed != (outcome == ROLLED_BACK) ||
        (r->seconds != 0 && s != r->seconds) || w.warnings > 1) {
        fail_msg("%s: outcome %d with %u warnings after %d s", r->name, outcome,
                 w.warnings, s);
    }
    newest()->is_good = !w.has_failed;
    tell_judge(w.has_failed ? FAILS : SUCCEEDS);
}

static void try_rows(const struct row *rows, size_t count)
{
    for (const struct row *r = rows; r < rows + count; r++) {
        open_world(r);
        begin_release(r->old);
        if (r->fails_over) {
            fail_over();
        }
        expect_outcome(r);
        close_world();
    }
}

static void a_version_that_fails_nearly_all_requests_is_rolled_back(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"all fail", ROLLED_BACK, 16, .young = "e"},
        {"nearly all fail", ROLLED_BACK, 16, .young = "n"},
        {"it stops first", ROLLED_BACK, 16, "e", .stops_first = true},
        {"the first requests succeed", ROLLED_BACK, 18, .young = "gge"},
        {"503 while it starts", ROLLED_BACK, 20, .young = "mmmme"},
        {"an outage that is over", ROLLED_BACK, 16, "e", .before = "ggeeeg"},
        {"the database was replaced too", ROLLED_BACK, 24, "e", .db = "rrrrrrrru"},
        {"a failover", ROLLED_BACK, 16, "e", .stops_first = true, .fails_over = true},
        {"behind a proxy", ROLLED_BACK, 23, "e", .is_behind_proxy = true},
        {"behind a proxy, and it stops first", ROLLED_BACK, 23, "e",
         .is_behind_proxy = true, .stops_first = true},
        {"behind a proxy without depends_on", ROLLED_BACK, 23, "e",
         .is_behind_proxy = true, .has_no_depends_on = true},
        {"action: fail", ROLLED_BACK, 0, "h", .action = MU_TRAFFIC_FAIL},
    };
    try_rows(rows, MU_COUNT_OF(rows));
}

static void other_releases_go_through(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"good", PASSED, WATCH_S, .young = "g"},
        {"no visitors", PASSED, WATCH_S, "-", .before = "-", .old = "-"},
        {"a quiet site", PASSED, 0, .young = "q"},
        {"no baseline", PASSED, 0, "e", .before = "-", .old = "-"},
        {"a short cold start", PASSED, 0, .young = "eg"},
        {"a long cold start", WARNED, 16, .young = "eeeeeeeeeeeeeeg"},
        {"half of the requests fail", WARNED, WATCH_S, .young = "h"},
        {"a maintenance page", WARNED, WATCH_S, .young = "m"},
        {"a host of 0.5.0", WARNED, WATCH_S, .young = "o"},
        {"a scanner", WARNED, 16, .young = "s"},
        {"the database is down", WARNED, WATCH_S, "e", .db = "d"},
        {"the database is down, without depends_on", WARNED, WATCH_S, "e", .db = "d",
         .has_no_depends_on = true},
        {"the database's outage is noticed late", WARNED, 11, "e", .db = "uuuuuuuuuud"},
        {"a slow database", WARNED, 0, "eeeeeeeeeeeeeeeeeeeeeeeg",
         .db = "rrrrrrrrrrrrrrrrrrrru"},
        {"the old instances fail too", WARNED, 0, "e", .old = "gge"},
        {"the same, and a failover", WARNED, 0, "e", .old = "gge", .fails_over = true},
        {"an outage since just before the release", WARNED, 0, "e",
         .before = "gggggggggggggggggggggggggggge", .stops_first = true},
        {"it was failing often", PASSED, 0, "e", .before = "h", .old = "h"},
        {"a return to a good version", WARNED, 16, "e", .is_return = true},
        {"action: warn", WARNED, WATCH_S, "e", .action = MU_TRAFFIC_WARN},
        {"action: off", PASSED, WATCH_S, "e", .action = MU_TRAFFIC_OFF},
        {"no Compose service", WARNED, WATCH_S, "e", .is_marathon_app = true},
        {"the proxy's 502 until the new instance is ready", PASSED, WATCH_S, "e-",
         .is_behind_proxy = true, .stops_first = true},
        {"a maintenance page behind a proxy", PASSED, WATCH_S, "m",
         .is_behind_proxy = true},
        {"a database loads its data behind its client", PASSED, WATCH_S, "e",
         .is_behind_proxy = true, .has_data = "/p/web"},
        {"the database is down behind a proxy", PASSED, WATCH_S, "e", .db = "d",
         .is_behind_proxy = true},
        {"the old instances fail too behind a proxy", PASSED, WATCH_S, "e", .old = "gge",
         .is_behind_proxy = true},
        {"the proxy has action: warn", PASSED, WATCH_S, "e", .action = MU_TRAFFIC_WARN,
         .is_behind_proxy = true},
    };
    try_rows(rows, MU_COUNT_OF(rows));
}

/* The first bad version serves for so long that no earlier count would be left. */
static void a_release_inherits_the_baseline_of_an_unfinished_one(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"its own requests", ROLLED_BACK, 16, .young = "e"},
        {"a failover", ROLLED_BACK, 16, "e", .fails_over = true},
        {"behind a proxy", ROLLED_BACK, 23, "e", .is_behind_proxy = true},
        {"a bad baseline", PASSED, 0, "e", .before = "e", .old = "e"},
        {"a bad baseline, and a failover", PASSED, 0, "e", .before = "e", .old = "e",
         .fails_over = true},
    };
    for (const struct row *r = rows; r < rows + MU_COUNT_OF(rows); r++) {
        open_world(r);
        begin_release(r->old);
        pass("m", 400);
        tell_judge(FAILS);
        if (r->fails_over) {
            forget_trials(&w.judge);
        }
        begin_release("m");
        expect_outcome(r);
        close_world();
    }
}

static void a_rolled_back_version_does_not_excuse_the_next_one(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"its own requests", ROLLED_BACK, 16, .young = "e"},
        {"behind a proxy", ROLLED_BACK, 23, "e", .is_behind_proxy = true},
    };
    for (const struct row *r = rows; r < rows + MU_COUNT_OF(rows); r++) {
        open_world(r);
        begin_release(NULL);
        expect_outcome(r);
        assert_int_equal(strstr(w.reason, "/p/proxy") != NULL, r->is_behind_proxy);
        add_version();
        newest()->is_undo = true;
        pass("e", 15);
        w.serving = w.version_count - 1;
        pass("g", 2);
        begin_release(NULL);
        expect_outcome(r);
        close_world();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_version_that_fails_nearly_all_requests_is_rolled_back),
        cmocka_unit_test(other_releases_go_through),
        cmocka_unit_test(a_release_inherits_the_baseline_of_an_unfinished_one),
        cmocka_unit_test(a_rolled_back_version_does_not_excuse_the_next_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
