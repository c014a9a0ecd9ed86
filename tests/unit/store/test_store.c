/* The parts of <muster/store.h>, and the history as their user. The core, its registry
 * and the timers are fakes, so a test can end a leadership at any moment. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>

#include "base/vec.h"
#include "master/history.c" /* NOLINT(bugprone-suspicious-include): for its lists */
#include "parts.h"

struct mu_timer {
    struct mu_list link;
    uint64_t at_ms;
    mu_cb cb;
    void *arg;
};

struct change {
    uint64_t token;
    char *key;
    struct mu_buf *value; /* NULL: a removal */
};

struct user {
    struct mu_host host; /* impl is the name */
    struct mu_store *part;
    char seen[128];
};

static struct world {
    struct mu_host host;
    struct mu_framework_core core;
    struct sto_parts parts;
    struct mu_list timers;
    uint64_t now_ms;
    struct mu_omap disk; /* key -> struct mu_buf */
    MU_VEC(struct change) sent;
    size_t commits, abdications;
    bool leads;
    struct user a, b;
    struct mu_core api;
    struct mst m;
} w;

static const struct mu_store_calls *const store = &sto_interface;

/* ---- the fakes ---- */

static struct mu_timer *
timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct mu_timer *t = MU_NEW(struct mu_timer);
    (void)h;
    *t = (struct mu_timer){.at_ms = w.now_ms + delay_ms, .cb = cb, .arg = arg};
    mu_list_init(&t->link);
    mu_list_append(&w.timers, &t->link);
    return t;
}

static void timer_cancel(const struct mu_host *h, struct mu_timer *t)
{
    (void)h;
    mu_list_remove(&t->link);
    free(t);
}

static struct mu_timer *due_timer(void)
{
    mu_list_each (struct mu_timer, t, &w.timers, link) {
        if (t->at_ms <= w.now_ms) {
            return t;
        }
    }
    return NULL;
}

static void run(uint64_t ms)
{
    w.now_ms += ms;
    for (struct mu_timer *t; (t = due_timer()) != NULL; free(t)) {
        mu_list_remove(&t->link);
        t->cb(t->arg);
    }
}

static uint64_t now_ms(const struct mu_host *h)
{
    (void)h;
    return w.now_ms;
}

static MU_PRINTF(4, 5) void silent(
    const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)h, (void)level, (void)message, (void)fmt;
}

static const void *find_interface(const struct mu_host *h, const char *name, void **out)
{
    (void)h, (void)name;
    *out = &w.parts;
    return store;
}

static const char *plugin_of(const struct mu_host *h)
{
    return h->impl != NULL ? h->impl : "api_muster";
}

static bool may_act(const struct mu_framework_core *c)
{
    (void)c;
    return w.leads;
}

static bool is_restored(const struct mu_framework_core *c)
{
    (void)c;
    return false;
}

static void abdicate(const struct mu_framework_core *c)
{
    (void)c;
    w.abdications++;
}

static void commit(const struct mu_framework_core *c,
                   const struct mu_registry_op *ops,
                   size_t count,
                   uint64_t token)
{
    (void)c;
    assert_int_equal(mu_registry_check_ops(ops, count, NULL), 0);
    w.commits++;
    for (size_t i = 0; i < count; i++) {
        struct change one = {token, mu_xstrdup(ops[i].key), NULL};
        if (ops[i].value != NULL) {
            one.value = MU_NEW(struct mu_buf);
            mu_buf_init(one.value, MU_REGISTRY_VALUE_MAX);
            (void)mu_buf_append(one.value, ops[i].value, ops[i].value_len);
        }
        MU_VEC_PUSH(&w.sent, one);
    }
}

static void value_destroy(struct mu_buf *value)
{
    if (value != NULL) {
        mu_buf_release(value);
        free(value);
    }
}

/* End the oldest commit on the disk, and return its token. */
static uint64_t write_out(bool is_stored)
{
    assert_true(w.sent.count > 0);
    uint64_t token = w.sent.v[0].token;
    while (w.sent.count > 0 && w.sent.v[0].token == token) {
        struct change one = w.sent.v[0];
        value_destroy(!is_stored          ? one.value
                      : one.value != NULL ? mu_omap_put(&w.disk, one.key, one.value)
                                          : mu_omap_remove(&w.disk, one.key));
        free(one.key);
        MU_VEC_REMOVE(&w.sent, 0);
    }
    return token;
}

static void answer_commit(int status)
{
    sto_owner.committed(&w.parts, write_out(status == 0), status, NULL);
    run(0);
}

static void hand_over(void)
{
    w.leads = true;
    mu_omap_foreach (e, &w.disk) {
        const struct mu_buf *value = e->value;
        sto_owner.entry(&w.parts, e->key, value->data, value->len);
    }
}

static void lead(void)
{
    hand_over();
    sto_owner.recovered(&w.parts, 0, NULL);
    run(0);
}

static void follow(void)
{
    w.leads = false;
    sto_owner.follow(&w.parts);
}

/* ---- two plugins ---- */

static void note(struct user *u, const char *word)
{
    size_t len = strlen(u->seen);
    (void)snprintf(u->seen + len, sizeof(u->seen) - len, "%s ", word);
}

static void on_loaded(void *arg, bool is_from_backup)
{
    (void)is_from_backup;
    note(arg, "loaded");
}

static void on_lost(void *arg)
{
    note(arg, "lost");
}

static void on_done(void *arg, int status, const char *text)
{
    assert_true(status == 0 || text[0] != '\0');
    note(arg, status == 0                      ? "ok"
              : status == MU_E_UNKNOWN_OUTCOME ? "unknown"
                                               : "refused");
}

static void on_listed(void *arg, const char *key, const void *value, size_t len)
{
    (void)len;
    note(arg, key);
    note(arg, value);
}

static void on_problem(void *arg, const char *text)
{
    *(size_t *)arg += strstr(text, "extension_a") != NULL ? 1 : 100;
}

static size_t problems(void)
{
    size_t count = 0;
    store->problems(&w.parts, on_problem, &count);
    return count;
}

static void open_user(struct user *u, uint32_t max_bytes)
{
    const struct mu_store_user user = {sizeof(user), max_bytes, on_loaded, on_lost, u};
    assert_int_equal(store->open(&w.parts, &u->host, &user, &u->part, NULL), 0);
}

static int put(struct user *u, const char *key, const char *value)
{
    const struct mu_registry_op op = {key, value, value != NULL ? strlen(value) : 0};
    return store->commit(u->part, &op, 1, on_done, u, NULL);
}

static void has_seen(struct user *u, const char *words)
{
    assert_string_equal(u->seen, words);
    u->seen[0] = '\0';
}

static void has_entries(struct user *u, const char *prefix, const char *words)
{
    struct user listed = {0};
    assert_int_equal(store->list(u->part, prefix, on_listed, &listed, NULL), 0);
    assert_string_equal(listed.seen, words);
}

static struct mu_watch *watch(const struct mu_core *c, mu_event_cb cb, void *arg)
{
    (void)c, (void)cb, (void)arg;
    return NULL;
}

static int set_up(void **state)
{
    static char a[] = "extension_a", b[] = "extension_ab";
    (void)state;
    w = (struct world){
        .host = {.timer_start = timer_start,
                 .timer_cancel = timer_cancel,
                 .now_ms = now_ms,
                 .log = silent,
                 .find_interface = find_interface},
        .core = {.may_act = may_act,
                 .is_restored = is_restored,
                 .abdicate = abdicate,
                 .commit = commit},
        .parts = {.host = &w.host, .plugin_of = plugin_of},
        .a.host.impl = a,
        .b.host.impl = b,
        .api.watch = watch,
        .m = {.host = &w.host, .core = &w.api, .roles = MU_ROLE_SCHEDULER}};
    mu_list_init(&w.timers);
    mu_list_init(&w.parts.commits);
    sto_owner.attach(&w.parts, &w.core);
    open_user(&w.a, 20);
    open_user(&w.b, 20);
    mst_history_start(&w.m);
    lead();
    has_seen(&w.a, "loaded ");
    has_seen(&w.b, "loaded ");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    mst_history_stop(&w.m);
    sto_stop(&w.parts);
    run(0);
    assert_true(mu_list_empty(&w.timers) && mu_list_empty(&w.parts.commits));
    sto_release(&w.parts);
    while (w.sent.count > 0) {
        (void)write_out(false);
    }
    MU_VEC_RELEASE(&w.sent);
    mu_omap_foreach (e, &w.disk) {
        value_destroy(e->value);
    }
    mu_omap_release(&w.disk);
    return 0;
}

/* ---- the store ---- */

static void a_plugin_sees_only_its_own_acknowledged_entries(void **state)
{
    (void)state;
    const char *const keys[] = {"x/2", "x/1", "y", "../extension_ab/x"};
    store->close(w.a.part);
    open_user(&w.a, 100);
    run(0);
    for (size_t i = 0; i < MU_COUNT_OF(keys); i++) {
        assert_int_equal(put(&w.a, keys[i], i == 0 ? "" : "v"), 0);
    }
    has_entries(&w.a, "", "");
    for (size_t i = 0; i < MU_COUNT_OF(keys); i++) {
        answer_commit(0);
    }
    has_entries(&w.a, "x/", "x/1 v x/2  ");
    follow();
    lead();
    has_seen(&w.a, "loaded ok ok ok ok lost loaded ");
    has_entries(&w.a, "x/", "x/1 v x/2  ");
    has_entries(&w.b, "", "");
}

static void a_bad_commit_is_refused_whole(void **state)
{
    (void)state;
    char long_key[MU_STORE_KEY_MAX + 2] = "";
    memset(long_key, 'k', sizeof(long_key) - 1);
    const struct {
        struct mu_registry_op second;
        int rc;
    } cases[] = {{{"", "v", 1}, MU_E_INVALID},
                 {{NULL, "v", 1}, MU_E_INVALID},
                 {{long_key, NULL, 0}, MU_E_INVALID},
                 {{"a", NULL, 0}, MU_E_INVALID},
                 {{"b", "v", MU_REGISTRY_VALUE_MAX + 1}, MU_E_LIMIT},
                 {{"b", long_key, 18}, MU_E_LIMIT},
                 {{"b", long_key, 17}, 0}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const struct mu_registry_op ops[] = {{"a", "v", 1}, cases[i].second};
        assert_int_equal(store->commit(w.a.part, ops, 2, on_done, &w.a, NULL),
                         cases[i].rc);
        assert_int_equal(w.commits, cases[i].rc == 0);
    }
    /* The part will be full, and then is. */
    assert_int_equal(put(&w.a, "c", ""), -EAGAIN);
    assert_int_equal(problems(), 0);
    answer_commit(0);
    assert_int_equal(problems(), 1);
    assert_int_equal(put(&w.a, "c", ""), MU_E_LIMIT);
    assert_int_equal(put(&w.b, "c", ""), 0);
    assert_int_equal(put(&w.a, "b", NULL), 0);
}

static void commits_in_flight_get_an_unknown_outcome_before_lost(void **state)
{
    (void)state;
    assert_int_equal(put(&w.a, "stored", "1"), 0);
    assert_int_equal(put(&w.a, "not", "2"), 0);
    w.leads = false; /* the lease has ended */
    assert_int_equal(put(&w.a, "late", "3"), MU_E_NOT_LEADER);
    assert_int_equal(store->get(w.a.part, "stored", &(struct mu_slice){0}, NULL),
                     MU_E_NOT_LEADER);
    follow();
    (void)write_out(true);
    (void)write_out(false);
    /* The next leadership is loaded before the plugin has heard of the end. */
    hand_over();
    sto_owner.recovered(&w.parts, 0, NULL);
    assert_int_equal(put(&w.a, "stale", "4"), MU_E_UNAVAILABLE);
    has_seen(&w.a, "");
    run(0);
    has_seen(&w.a, "unknown unknown lost loaded ");
    has_entries(&w.a, "", "stored 1 ");
}

static void only_a_lack_of_space_leaves_the_leadership_alone(void **state)
{
    (void)state;
    assert_int_equal(put(&w.a, "k", "1"), 0);
    answer_commit(-ENOSPC);
    has_seen(&w.a, "refused ");
    has_entries(&w.a, "", "");
    assert_int_equal(w.abdications, 0);
    assert_int_equal(put(&w.a, "k", "2"), 0);
    assert_int_equal(put(&w.b, "k", "3"), 0);
    answer_commit(-EIO);
    answer_commit(-EIO);
    has_seen(&w.a, "unknown lost ");
    has_seen(&w.b, "unknown lost ");
    assert_int_equal(w.abdications, 1);
}

static void a_stop_answers_each_commit_once_and_ends_a_load(void **state)
{
    (void)state;
    assert_int_equal(put(&w.a, "k", "1"), 0);
    assert_int_equal(put(&w.b, "k", "2"), 0);
    store->close(w.a.part);
    has_seen(&w.a, "unknown ");
    answer_commit(0);
    follow();
    hand_over();
    sto_stop(&w.parts);
    hand_over();
    sto_owner.recovered(&w.parts, 0, NULL);
    run(0);
    has_seen(&w.a, "");
    has_seen(&w.b, "unknown lost ");
}

static void damage_stops_one_plugin_until_its_part_is_wiped(void **state)
{
    (void)state;
    assert_int_equal(put(&w.b, "k", "safe"), 0);
    answer_commit(0);
    for (int is_too_large = 0; is_too_large < 2; is_too_large++) {
        assert_int_equal(put(&w.a, "k", "12345"), 0);
        assert_int_equal(sto_wipe(&w.parts, "extension_ab", on_done, &w.b, NULL),
                         MU_E_CONFLICT);
        if (is_too_large) {
            answer_commit(0);
            store->close(w.a.part);
            open_user(&w.a, 5);
            follow();
            lead();
        } else {
            store->report_damage(w.a.part, "it is odd");
            run(0);
            answer_commit(0);
        }
        has_seen(&w.a, is_too_large ? "ok " : "ok lost ");
        assert_int_equal(problems(), 1);
        assert_int_equal(put(&w.a, "k", NULL), MU_E_CORRUPT);
        has_entries(&w.b, "", "k safe ");
        assert_int_equal(sto_wipe(&w.parts, "extension_a", on_done, &w.a, NULL), 0);
        answer_commit(0);
        has_seen(&w.a, "ok loaded ");
        assert_true(problems() == 0 && w.disk.count == 1);
    }
}

/* ---- the history ---- */

/* A deployment of `apps` apps ends, which adds one entry to each list. */
static void deploy(int64_t number, size_t apps)
{
    char id[24], (*names)[24] = mu_xcalloc(apps, sizeof(*names));
    mu_auto_free struct mu_deployment_action *actions =
        mu_xcalloc(apps, sizeof(*actions));
    (void)snprintf(id, sizeof(id), "%" PRId64, number);
    for (size_t i = 0; i < apps; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "/app-%zu", i);
        actions[i] =
            (struct mu_deployment_action){.kind = MU_ACTION_SCALE, .app_id = names[i]};
    }
    const struct mu_deployment_step step = {.actions = actions, .count = apps};
    const struct mu_deployment_row row = {.id = id, .steps = &step, .step_count = 1};
    remember_event(w.m.history, &(struct mu_event){.type = MU_EV_DEPLOYMENT_SUCCESS,
                                                   .wall_ms = number,
                                                   .deployment = &row});
    free(names);
}

static void save(void)
{
    run(PAUSE_MS);
    answer_commit(0);
}

static void has_deployments_up_to(uint64_t last)
{
    const struct mst_history *h = w.m.history;
    assert_true(h->event_count == last && h->deployment_count == last &&
                h->since_ms == 1);
    for (uint64_t n = last; n > 0 && last - n < EVENTS_KEPT; n--) {
        assert_int_equal(h->events[(n - 1) % EVENTS_KEPT].at_ms, n);
        assert_true(last - n >= DEPLOYMENTS_KEPT ||
                    h->deployments[(n - 1) % DEPLOYMENTS_KEPT].ended_ms == (int64_t)n);
    }
}

static void the_history_is_whole_after_each_failover_while_its_rings_turn(void **state)
{
    (void)state;
    static const int batches[] = {1, 19, 1, 78, 2, 880, 30, 999, 1000, 2500, 7};
    int64_t last = 0;
    for (size_t i = 0; i < MU_COUNT_OF(batches); i++) {
        size_t before = w.commits;
        for (int k = 0; k < batches[i]; k++) {
            deploy(++last, 1);
        }
        run(PAUSE_MS);
        assert_true(batches[i] > 1 || w.sent.count == 3); /* only what has changed */
        answer_commit(0);
        run(PAUSE_MS);
        assert_int_equal(w.commits, before + 1);
        follow();
        run(0);
        assert_int_equal(w.m.history->event_count, 0);
        lead();
        has_deployments_up_to((uint64_t)last);
    }
    assert_int_equal(w.disk.count, KEYS);
}

static void events_before_the_load_and_of_a_failed_commit_are_stored_later(void **state)
{
    (void)state;
    deploy(1, 1);
    save();
    follow();
    run(0);
    deploy(2, 1);
    lead();
    run(PAUSE_MS);
    answer_commit(-ENOSPC);
    run((uint64_t)10 * PAUSE_MS);
    answer_commit(0);
    follow();
    lead();
    has_deployments_up_to(2);
}

static void the_stored_history_is_bounded_and_quotes_no_task(void **state)
{
    (void)state;
    const struct mu_app app = {0};
    const struct mu_app_task_row task = {.id = "web.1",
                                         .app_id = "/web",
                                         .host = "h",
                                         .app = &app,
                                         .state = MU_TASK_FAILED};
    const struct mu_deployment_row release = {0};
    struct mst_history *h = w.m.history;
    deploy(1, 10000);
    remember_event(h, &(struct mu_event){
                          .type = MU_EV_STATUS_UPDATE, .task = &task, .text = "hunter2"});
    remember_event(h, &(struct mu_event){.type = MU_EV_RELEASE_FAILED,
                                         .app_id = "/web",
                                         .deployment = &release,
                                         .text = "hunter2."});
    save();
    assert_string_equal(h->events[1].text, "web.1 has failed on h: hunter2.");
    follow();
    lead();
    assert_string_equal(h->events[1].text, "web.1 has failed on h.");
    assert_string_equal(h->events[2].text, "The release of /web has failed.");
    assert_true(h->events[1].is_bad && h->deployments[0].app_count == 10000);
    assert_in_range(h->deployments[0].count, 1000, 2000);
}

static void a_cut_history_is_left_alone_and_memory_takes_its_place(void **state)
{
    (void)state;
    deploy(1, 1);
    save();
    mu_omap_foreach (e, &w.disk) {
        struct mu_buf *value = e->value;
        size_t whole = value->len, damaged = 0;
        for (value->len = 0; value->len < whole; value->len++) {
            follow();
            lead();
            if (problems() > 0) {
                damaged++;
                deploy(2, 1);
                run(PAUSE_MS);
                assert_true(w.m.history->event_count == 1 && w.sent.count == 0);
                remember_event(w.m.history,
                               &(struct mu_event){.type = MU_EV_LEADERSHIP_LOST});
            }
        }
        assert_true(damaged > 0);
    }
}

/* Never change these bytes: masters have stored such values. '|' stands for a 0 byte. */
static void a_history_of_format_1_is_read(void **state)
{
    (void)state;
    char head[] = "1|5|1|1|", events[] = "7|1|task|/web|web.1|It has failed.|",
         deployment[] = "id|5|6|It was stopped.|older|1|0|1|2|3|/web|";
    const struct {
        const char *key;
        char *value;
    } stored[] = {{"api_muster/~0", head},
                  {"api_muster/~1", events},
                  {"api_muster/~51", deployment}};
    follow();
    for (size_t i = 0; i < MU_COUNT_OF(stored); i++) {
        size_t len = strlen(stored[i].value);
        for (char *bar; (bar = strrchr(stored[i].value, '|')) != NULL;) {
            *bar = '\0';
        }
        sto_owner.entry(&w.parts, stored[i].key, stored[i].value, len);
    }
    lead();
    const struct past_event *e = &w.m.history->events[0];
    const struct past_deployment *d = &w.m.history->deployments[0];
    assert_true(w.m.history->since_ms == 5 && e->at_ms == 7 && e->is_bad);
    assert_string_equal(e->task, "web.1");
    assert_true(d->ended_ms == 6 && d->has_failed && !d->is_given_up && d->is_automatic);
    assert_true(d->app_count == 2 && d->count == 1 && d->actions[0].kind == 3);
    assert_string_equal(d->undoes, "older");
}

#define WORLD_TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_plugin_sees_only_its_own_acknowledged_entries),
        WORLD_TEST(a_bad_commit_is_refused_whole),
        WORLD_TEST(commits_in_flight_get_an_unknown_outcome_before_lost),
        WORLD_TEST(only_a_lack_of_space_leaves_the_leadership_alone),
        WORLD_TEST(a_stop_answers_each_commit_once_and_ends_a_load),
        WORLD_TEST(damage_stops_one_plugin_until_its_part_is_wiped),
        WORLD_TEST(the_history_is_whole_after_each_failover_while_its_rings_turn),
        WORLD_TEST(events_before_the_load_and_of_a_failed_commit_are_stored_later),
        WORLD_TEST(the_stored_history_is_bounded_and_quotes_no_task),
        WORLD_TEST(a_history_of_format_1_is_read),
        WORLD_TEST(a_cut_history_is_left_alone_and_memory_takes_its_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
