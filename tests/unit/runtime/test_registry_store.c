/* The registry store, through which a master reads and writes its state. The tests check
 * how the store recovers when the registry has no space, and how it delivers a large
 * number of entries. The registry and the timers are fakes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <errno.h>

#include "store/registry_store.h"

struct world {
    struct mu_host host; /* must be the first member */
    struct {
        mu_cb cb;
        void *arg;
    } timers[8]; /* in the order of their start */
    size_t timer_count;
    int next_status; /* the registry's answer to the next commits */
    unsigned opened, closed, commits;
    int committed[8]; /* the answers, by token */
    struct registry_store *store;
    size_t stored, got; /* entries in the registry, and entries delivered so far */
    size_t drops_at;    /* the owner ends its leadership at this entry; 0: never */
    size_t late;        /* entries that a recovery leaves out */
    unsigned recovered;
    int recovery_status; /* the registry's answer to the next recoveries */
};

static struct mu_timer *
timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct world *x = h->impl;
    (void)delay_ms;
    assert_true(x->timer_count < 8);
    x->timers[x->timer_count].cb = cb;
    x->timers[x->timer_count].arg = arg;
    x->timer_count++;
    return arg;
}

static void timer_cancel(const struct mu_host *h, struct mu_timer *timer)
{
    struct world *x = h->impl;
    /* These tests cancel only the newest timer. */
    if (timer != NULL && x->timer_count > 0) {
        x->timer_count--;
    }
}

static void begin_work(const struct mu_host *h, const char *what)
{
    (void)h;
    (void)what;
}

static bool has_time(const struct mu_host *h)
{
    (void)h;
    return false;
}

static MU_PRINTF(4, 5) void silent(
    const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)h;
    (void)level;
    (void)message;
    (void)fmt;
}

static void run_timer(struct world *x)
{
    mu_cb cb = x->timers[0].cb;
    void *arg = x->timers[0].arg;
    x->timer_count--;
    memmove(&x->timers[0], &x->timers[1], x->timer_count * sizeof(x->timers[0]));
    cb(arg);
}

/* Run all timers, including timers that the callbacks start. */
static void run_timers(struct world *x)
{
    while (x->timer_count > 0) {
        run_timer(x);
    }
}

static int open_store(void *instance,
                      const char *name,
                      const struct mu_registry_events *events,
                      void *arg,
                      struct mu_registry_store **out,
                      struct mu_error *err)
{
    struct world *x = instance;
    (void)name;
    (void)events;
    (void)arg;
    (void)err;
    x->opened++;
    *out = (struct mu_registry_store *)x;
    return 0;
}

static int recover(struct mu_registry_store *s,
                   uint64_t epoch,
                   mu_registry_entry_cb on_entry,
                   mu_registry_done_cb cb,
                   void *arg,
                   struct mu_error *err)
{
    const struct world *x = (struct world *)s;
    (void)err;
    for (size_t i = 0; i < x->stored; i++) {
        char key[32];
        snprintf(key, sizeof(key), "tasks/%04zu", i);
        on_entry(arg, key, &i, sizeof(i));
    }
    assert_int_equal(epoch, 7);
    cb(arg, x->recovery_status, NULL);
    return 0;
}

static int commit(struct mu_registry_store *s,
                  const struct mu_registry_op *ops,
                  size_t count,
                  mu_registry_done_cb cb,
                  void *arg,
                  struct mu_error *err)
{
    struct world *x = (struct world *)s;
    (void)ops;
    (void)count;
    (void)err;
    x->commits++;
    cb(arg, x->next_status, x->next_status < 0 ? "too much waits" : NULL);
    return 0;
}

static void close_store(struct mu_registry_store *s, mu_cb closed_cb, void *arg)
{
    ((struct world *)s)->closed++;
    closed_cb(arg);
}

static const struct mu_registry_ops ops = {.struct_size = sizeof(ops),
                                           .open = open_store,
                                           .recover = recover,
                                           .commit = commit,
                                           .close = close_store};

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct world *x = arg;
    char expected[32];
    snprintf(expected, sizeof(expected), "tasks/%04zu", x->got);
    assert_string_equal(key, expected);
    assert_int_equal(len, sizeof(x->got));
    assert_memory_equal(value, &x->got, len);
    if (++x->got == x->drops_at) {
        registry_store_drop(x->store);
    }
}

static void on_recovered(void *arg, int status, const char *text)
{
    struct world *x = arg;
    (void)text;
    assert_int_equal(status, x->recovery_status);
    assert_int_equal(x->got, x->stored - x->late);
    x->recovered++;
}

static void on_committed(void *arg, uint64_t token, int status, const char *text)
{
    struct world *x = arg;
    (void)text;
    x->committed[token] = status;
}

static const struct registry_store_events events = {on_entry, on_recovered, on_committed,
                                                    NULL};

static void begin(struct world *x, size_t stored)
{
    *x = (struct world){.host = {.struct_size = sizeof(x->host),
                                 .impl = x,
                                 .timer_start = timer_start,
                                 .timer_cancel = timer_cancel,
                                 .begin_work = begin_work,
                                 .has_time = has_time,
                                 .log = silent},
                        .stored = stored};
    x->store = registry_store_create(&x->host, &ops, x, "apps", &events, x);
    registry_store_recover(x->store, 7);
}

static void no_room(int status)
{
    struct world x;
    begin(&x, 0);
    registry_store_commit(x.store, NULL, 0, 1);
    assert_int_equal(x.committed[1], 0);

    x.next_status = status;
    registry_store_commit(x.store, NULL, 0, 2);
    assert_int_equal(x.committed[2], status);
    /* The store sends no commit to the registry until the store has been reopened. */
    x.next_status = 0;
    registry_store_commit(x.store, NULL, 0, 3);
    assert_int_equal(x.commits, 2);

    run_timers(&x);
    assert_int_equal(x.committed[3], status);
    assert_int_equal(x.closed, 1);
    assert_int_equal(x.opened, 2);
    registry_store_commit(x.store, NULL, 0, 4);
    assert_int_equal(x.committed[4], 0);
    assert_int_equal(x.commits, 3);
    registry_store_destroy(x.store);
}

static void commits_work_again_after_a_full_disk(void **state)
{
    (void)state;
    no_room(-ENOSPC);
    no_room(-EDQUOT);
}

static void commits_work_again_after_a_full_queue(void **state)
{
    (void)state;
    no_room(-ENOBUFS);
}

enum { AT_ONCE = 1 }; /* because has_time() is false */

static void many_entries_are_delivered_over_several_loop_iterations(void **state)
{
    (void)state;
    struct world x;
    begin(&x, 2 * AT_ONCE + 1);
    assert_int_equal(x.got, AT_ONCE);
    run_timer(&x);
    assert_int_equal(x.got, 2 * AT_ONCE);
    assert_int_equal(x.recovered, 0);
    run_timers(&x);
    assert_int_equal(x.recovered, 1);
    registry_store_destroy(x.store);
}

static void losing_the_leadership_stops_the_delivery_of_entries(void **state)
{
    (void)state;
    for (int is_within_a_turn = 0; is_within_a_turn < 2; is_within_a_turn++) {
        struct world x;
        begin(&x, 3 * AT_ONCE);
        if (is_within_a_turn) {
            x.drops_at = AT_ONCE + 1;
        } else {
            registry_store_drop(x.store);
        }
        run_timers(&x);
        assert_int_equal(x.got, AT_ONCE + is_within_a_turn);
        assert_int_equal(x.recovered, 0);
        /* The next leadership gets all entries from the beginning. */
        x.got = x.drops_at = 0;
        registry_store_recover(x.store, 7);
        run_timers(&x);
        assert_int_equal(x.recovered, 1);
        registry_store_destroy(x.store);
    }
}

static void late_keys_come_when_the_owner_asks_for_them(void **state)
{
    (void)state;
    struct world x;
    char place[REGISTRY_STORE_PLACE] = "";
    begin(&x, 0);
    registry_store_set_late(x.store, "tasks/");
    x.stored = x.late = 3;
    registry_store_recover(x.store, 7);
    run_timers(&x);
    assert_int_equal(x.recovered, 2);
    assert_int_equal(registry_store_load_late(x.store, "tasks/.", place), 0);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(x.got, i);
        assert_int_equal(registry_store_load_late(x.store, "tasks/", place), i < 3);
    }
    registry_store_destroy(x.store);
}

static void only_a_lasting_error_counts_as_damage(void **state)
{
    (void)state;
    static const struct {
        int status;
        bool is_damage;
    } rows[] = {{MU_E_CORRUPT, true}, {-EACCES, true},  {MU_E_UNAVAILABLE, false},
                {-EMFILE, false},     {-ENFILE, false}, {-ENOMEM, false}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct world x;
        begin(&x, 0);
        registry_store_drop(x.store);
        registry_store_set_optional(x.store);
        x.recovery_status = rows[i].status;
        registry_store_recover(x.store, 7);
        run_timers(&x);
        assert_int_equal(x.recovered, 2);
        assert_int_equal(registry_store_damage(x.store) != NULL, rows[i].is_damage);
        registry_store_destroy(x.store);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(commits_work_again_after_a_full_disk),
        cmocka_unit_test(commits_work_again_after_a_full_queue),
        cmocka_unit_test(many_entries_are_delivered_over_several_loop_iterations),
        cmocka_unit_test(late_keys_come_when_the_owner_asks_for_them),
        cmocka_unit_test(losing_the_leadership_stops_the_delivery_of_entries),
        cmocka_unit_test(only_a_lasting_error_counts_as_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
