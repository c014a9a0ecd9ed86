/* The contract of registry plugins (core/include/muster/kind/registry.h). main.c
 * explains how to run the suite. */
#include <errno.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <muster/buf.h>
#include <muster/json_writer.h>
#include <muster/kind/registry.h>

#include "base/alloc.h"
#include "contract/contract_kit.h"
#include "contract/report.h"
#include "contract/stores.h"
#include "contract/suites.h"

static void new_store_is_empty(void **state)
{
    (void)state;
    struct subject s;
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    close_store(&s);
}

static void entries_come_in_key_order_whatever_order_they_were_put_in(void **state)
{
    (void)state;
    struct subject s;
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    const struct mu_registry_op first[] = {put("b", "2"), put("a/b", "4"),
                                           put("\xc3\xa9", "8"), put("a", "1")};
    assert_int_equal(commit(&s, first, 4), 0);
    const struct mu_registry_op second[] = {put("a-b", "3"), put("B", "0"),
                                            put("aa", "5")};
    assert_int_equal(commit(&s, second, 3), 0);
    recover_expect(&s, 2, "B=0;a=1;a-b=3;a/b=4;aa=5;b=2;\xc3\xa9=8;");
    close_store(&s);
}

static void operations_of_a_batch_are_applied_in_the_order_given(void **state)
{
    (void)state;
    struct subject s;
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    const struct mu_registry_op first[] = {put("a", "1"), put("b", "1"), put("c", "1")};
    assert_int_equal(commit(&s, first, 3), 0);
    const struct mu_registry_op second[] = {
        put("a", "longer than it was"),
        drop("b"),
        drop("never there"),
        put("c", "2"),
        drop("c"),
        drop("d"),
        put("d", "3"),
    };
    assert_int_equal(commit(&s, second, 7), 0);
    recover_expect(&s, 2, "a=longer than it was;d=3;");
    close_store(&s);
}

static void empty_batch_and_empty_value_are_fine(void **state)
{
    (void)state;
    struct subject s;
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    assert_int_equal(commit(&s, NULL, 0), 0);
    assert_int_equal(put_one(&s, "empty", ""), 0);
    recover_expect(&s, 1, "empty=;");
    /* A registry may store only once what a value repeats of its key. */
    assert_int_equal(put_one(&s, "t/id", "<id>id"), 0);
    assert_int_equal(put_one(&s, "t/x", "x"), 0);
    recover_expect(&s, 1, "empty=;t/id=<id>id;t/x=x;");
    close_store(&s);
}

static void values_are_bytes_and_are_copied(void **state)
{
    (void)state;
    struct subject s;
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    char key[] = "key";
    char value[] = {'a', '\0', '\xff', ';'};
    const struct mu_registry_op op = {key, value, sizeof(value)};
    struct answer a;
    ask_commit(&s, &op, 1, &a);
    memset(key, 'x', 3);
    memset(value, 'x', sizeof(value));
    await_answer(&a);
    ask_recover(&s, 1, &a);
    await_answer(&a);
    assert_int_equal(a.entries.len, 9);
    assert_memory_equal(a.entries.data, "key=a\0\xff;;", 9);
    mu_buf_release(&a.entries);
    close_store(&s);
}

static int
refused(struct subject *s, const struct mu_registry_op *v, size_t n, char *text)
{
    struct answer a;
    int rc = try_commit(s, v, n, &a);
    require(rc < 0, "commit has returned 0, but must refuse the call.");
    kit_turn(&kit);
    require_rule(!a.is_done, "If a call returns an error, its callback never runs.",
                 "The callback of commit has run.");
    memcpy(text, a.text, sizeof(a.text));
    return rc;
}

static void batch_over_a_limit_is_refused_with_the_limit_and_changes_nothing(void **state)
{
    (void)state;
    struct subject s;
    struct mu_error text;
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    mu_auto_free char *value = mu_xcalloc(1, MU_REGISTRY_VALUE_MAX + 1);
    memset(value, 'v', MU_REGISTRY_VALUE_MAX);
    char key[MU_REGISTRY_KEY_MAX + 2] = {0};
    memset(key, 'k', MU_REGISTRY_KEY_MAX);

    struct mu_registry_op v[] = {put("good", "1"),
                                 {"big", value, MU_REGISTRY_VALUE_MAX + 1}};
    assert_int_equal(refused(&s, v, 2, text.text), -E2BIG);
    assert_non_null(strstr(text.text, "big"));
    v[1] = (struct mu_registry_op){"", value, 1};
    assert_int_equal(refused(&s, v, 2, text.text), MU_E_INVALID);
    key[MU_REGISTRY_KEY_MAX] = 'k';
    v[1] = put(key, "1");
    assert_int_equal(refused(&s, v, 2, text.text), -E2BIG);
    recover_expect(&s, 1, "");

    key[MU_REGISTRY_KEY_MAX] = '\0';
    v[0] = put(key, "1");
    v[1] = (struct mu_registry_op){"big", value, MU_REGISTRY_VALUE_MAX};
    assert_int_equal(commit(&s, v, 2), 0);
    struct answer a;
    ask_recover(&s, 1, &a);
    await_answer(&a);
    assert_int_equal(a.entry_count, 2);
    assert_int_equal(a.entries.len, 5 + MU_REGISTRY_VALUE_MAX + MU_REGISTRY_KEY_MAX + 3);
    mu_buf_release(&a.entries);
    close_store(&s);
}

static void commit_before_recover_has_answered_is_refused(void **state)
{
    (void)state;
    struct subject s;
    struct mu_error text;
    struct answer a;
    open_store(&s, "master");
    const struct mu_registry_op op = put("a", "1");
    assert_int_equal(refused(&s, &op, 1, text.text), MU_E_INVALID);
    ask_recover(&s, 1, &a);
    struct answer b;
    assert_int_equal(try_commit(&s, &op, 1, &b), MU_E_INVALID);
    await_answer(&a);
    assert_int_equal(put_one(&s, "a", "1"), 0);
    close_store(&s);
}

static void pipelined_commits_are_answered_in_order_and_all_stored(void **state)
{
    (void)state;
    struct subject s;
    struct order order = {.count = 0};
    static struct answer answers[50]; /* too large for the stack */
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    for (int i = 0; i < 50; i++) {
        char value[8];
        snprintf(value, sizeof(value), "%d", i);
        const struct mu_registry_op v[] = {put("last", value), put(value, "x")};
        ask_commit(&s, v, 2, &answers[i]);
        answers[i].order = &order;
    }
    await_answer(&answers[49]);
    assert_int_equal(order.count, 50);
    for (int i = 0; i < 50; i++) {
        require(order.v[i] == &answers[i], "Callback %d belongs to commit %td.", i + 1,
                order.v[i] - answers + 1);
        assert_int_equal(answers[i].status, 0);
    }
    struct answer a;
    ask_recover(&s, 1, &a);
    await_answer(&a);
    assert_int_equal(a.entry_count, 51);
    assert_non_null(strstr(mu_buf_str(&a.entries), "last=49;"));
    mu_buf_release(&a.entries);
    close_store(&s);
}

static void expect_separate(const char *one, const char *other)
{
    struct subject master;
    struct subject apps;
    open_store(&master, one);
    open_store(&apps, other);
    recover_expect(&master, 7, "");
    recover_expect(&apps, 3, "");
    assert_int_equal(put_one(&master, "a", "m"), 0);
    assert_int_equal(put_one(&apps, "a", "s"), 0);
    recover_expect(&master, 7, "a=m;");
    recover_expect(&apps, 3, "a=s;");
    assert_int_equal(master.fenced + apps.fenced, 0);
    close_store(&master);
    close_store(&apps);
}

static void stores_with_different_names_are_separate(void **state)
{
    (void)state;
    expect_separate("master", "apps");
    expect_separate("a_name_with_the_most_letters_031",
                    "a_name_with_the_most_letters_032");
}

static void lower_epoch_is_fenced_and_the_same_one_is_not(void **state)
{
    (void)state;
    struct subject s;
    struct answer a;
    open_store(&s, "master");
    recover_expect(&s, 5, "");
    assert_int_equal(put_one(&s, "a", "1"), 0);
    ask_recover(&s, 4, &a);
    await_answer(&a);
    assert_int_equal(a.status, MU_E_FENCED);
    assert_int_equal(a.entry_count, 0);
    recover_expect(&s, 5, "a=1;");
    close_store(&s);
}

/* A registry may learn of the fence only from this commit. */
static void expect_fence(struct subject *old)
{
    int status = put_one(old, "stale", "1");
    require(status == MU_E_FENCED,
            "The commit of %s's earlier epoch has ended with %s, but must end with "
            "MU_E_FENCED.",
            old->who, status_text(status, NULL));
}

static void newer_epoch_fences_the_writer_before_it(void **state)
{
    (void)state;
    struct subject old;
    struct subject new;
    open_store(&old, "master");
    recover_expect(&old, 1, "");
    open_rival(&new, "master");
    kit_turn(&kit);
    assert_int_equal(put_one(&old, "a", "1"), 0); /* open() alone does not fence */
    require(old.fenced == 0, "A has got the event fenced before B has called recover.");
    recover_expect(&new, 2, "a=1;");
    expect_fence(&old);
    expect_fence(&old);
    assert_int_equal(put_one(&new, "c", "1"), 0);
    recover_expect(&new, 2, "a=1;c=1;");
    require(new.fenced == 0, "The newest writer has got the event fenced.");
    close_store(&old);
    close_store(&new);
}

/* The core takes an empty commit as proof that it is still the writer. */
static void empty_commit_of_an_earlier_epoch_is_fenced(void **state)
{
    (void)state;
    struct subject old;
    struct subject new;
    open_store(&old, "master");
    recover_expect(&old, 1, "");
    open_rival(&new, "master");
    recover_expect(&new, 2, "");
    assert_int_equal(commit(&old, NULL, 0), MU_E_FENCED);
    close_store(&old);
    close_store(&new);
}

static void second_instance_has_the_entries_and_the_epoch(void **state)
{
    (void)state;
    struct subject first;
    struct subject second;
    struct answer a;
    if (!is_shared) {
        report_unclaimed(
            "the fence between masters (the registry is not shared, so it is "
            "only for one master)");
    }
    open_store(&first, "master");
    /* Elections take epochs from clocks and counters, so all 64 bits count. */
    uint64_t epoch = (UINT64_C(1) << 40) + 1;
    recover_expect(&first, epoch, "");
    assert_int_equal(put_one(&first, "a", "1"), 0);
    open_rival(&second, "master");
    ask_recover(&second, 9, &a);
    await_answer(&a);
    require(
        a.status == MU_E_FENCED,
        "recover with a lower epoch has ended with %s, but must end with MU_E_FENCED.",
        status_text(a.status, a.text));
    assert_int_equal(put_one(&first, "b", "2"), 0);
    recover_expect(&second, epoch + 1, "a=1;b=2;");
    close_store(&first);
    close_store(&second);
}

static void next_reads_in_order_until_another_writer_comes(void **state)
{
    (void)state;
    if (ops->next == NULL) {
        report_unclaimed("reading in pieces (the plugin has no next)");
    }
    struct subject old;
    struct subject new;
    struct mu_registry_op e;
    open_store(&old, "master");
    assert_true(ops->next(old.store, "", &e, NULL) < 0);
    recover_expect(&old, 1, "");
    assert_int_equal(put_one(&old, "c", "2"), 0);
    assert_int_equal(put_one(&old, "a", "1"), 0);
    assert_int_equal(ops->next(old.store, "", &e, NULL), 1);
    assert_string_equal(e.key, "a");
    assert_int_equal(ops->next(old.store, "a", &e, NULL), 1);
    assert_string_equal(e.key, "c");
    assert_memory_equal(e.value, "2", e.value_len);
    assert_int_equal(ops->next(old.store, "c", &e, NULL), 0);
    /* A value stays valid during later calls, also if it repeats a part of its key. */
    struct mu_registry_op later;
    assert_int_equal(put_one(&old, "t/x", "1x2"), 0);
    assert_int_equal(put_one(&old, "t/y", "3y4"), 0);
    assert_int_equal(ops->next(old.store, "c", &e, NULL), 1);
    assert_int_equal(ops->next(old.store, e.key, &later, NULL), 1);
    assert_int_equal(e.value_len, 3);
    assert_memory_equal(e.value, "1x2", 3);
    assert_memory_equal(later.value, "3y4", 3);
    open_rival(&new, "master");
    recover_expect(&new, 2, "a=1;c=2;t/x=1x2;t/y=3y4;");
    assert_int_equal(put_one(&new, "b", "5"), 0);
    assert_true(ops->next(old.store, "a", &e, NULL) < 0 || strcmp(e.key, "c") == 0);
    expect_fence(&old);
    assert_true(ops->next(old.store, "", &e, NULL) < 0);
    close_store(&old);
    close_store(&new);
}

static void
expect_seen_if_done(const struct answer *a, const char *entries, const char *entry)
{
    bool is_seen = strstr(entries, entry) != NULL;
    require(a->status == (is_seen ? 0 : MU_E_FENCED),
            "A's commit of %s has ended with %s, and B's recover has %s it.", entry,
            status_text(a->status, a->text), is_seen ? "passed" : "missed");
}

static void commit_under_way_at_the_fence_is_either_done_or_refused(void **state)
{
    (void)state;
    struct subject old;
    struct subject new;
    struct answer before;
    struct answer after;
    struct answer recovered;
    open_store(&old, "master");
    open_rival(&new, "master");
    recover_expect(&old, 1, "");
    const struct mu_registry_op first = put("before", "1");
    const struct mu_registry_op second = put("after", "1");
    ask_commit(&old, &first, 1, &before);
    ask_recover(&new, 2, &recovered);
    ask_commit(&old, &second, 1, &after);
    await_answer(&after);
    await_answer(&before);
    await_answer(&recovered);
    assert_int_equal(recovered.status, 0);
    const char *entries = mu_buf_str(&recovered.entries);
    expect_seen_if_done(&before, entries, "before=1;");
    /* The plugin decides when the fence takes effect, so "after" may succeed. */
    expect_seen_if_done(&after, entries, "after=1;");
    mu_buf_release(&recovered.entries);
    expect_fence(&old);
    close_store(&old);
    close_store(&new);
}

static void recover_overtaken_by_a_newer_one_is_fenced(void **state)
{
    (void)state;
    struct subject old;
    struct subject new;
    struct answer first;
    struct answer second;
    open_store(&old, "master");
    open_rival(&new, "master");
    ask_recover(&old, 1, &first);
    ask_recover(&new, 2, &second);
    await_answer(&first);
    await_answer(&second);
    assert_int_equal(second.status, 0);
    /* The first recover may have ended before the second one began. */
    if (first.status != MU_E_FENCED) {
        assert_int_equal(first.status, 0);
        expect_fence(&old);
    }
    assert_int_equal(put_one(&new, "a", "1"), 0);
    close_store(&old);
    close_store(&new);
}

static void fenced_store_writes_again_after_a_recover_of_a_higher_epoch(void **state)
{
    (void)state;
    struct subject a;
    struct subject b;
    open_store(&a, "master");
    open_rival(&b, "master");
    recover_expect(&a, 1, "");
    recover_expect(&b, 2, "");
    expect_fence(&a);
    recover_expect(&a, 3, "");
    assert_int_equal(put_one(&a, "k", "a"), 0);
    expect_fence(&b);
    close_store(&b);
    recover_expect(&a, 3, "k=a;");
    close_store(&a);
}

static void reopened_store_has_its_entries_and_its_epoch(void **state)
{
    (void)state;
    struct subject s;
    struct answer a;
    open_store(&s, "master");
    recover_expect(&s, 9, "");
    assert_int_equal(put_one(&s, "a", "1"), 0);
    close_store(&s);
    open_store(&s, "master");
    ask_recover(&s, 8, &a);
    await_answer(&a);
    assert_int_equal(a.status, MU_E_FENCED);
    recover_expect(&s, 9, "a=1;");
    assert_int_equal(s.fenced, 0);
    close_store(&s);
}

static void all_pending_calls_are_answered_before_the_store_is_closed(void **state)
{
    (void)state;
    struct subject s;
    struct answer answers[10];
    struct answer recovered;
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    for (int i = 0; i < 10; i++) {
        char key[8];
        snprintf(key, sizeof(key), "%d", i);
        const struct mu_registry_op op = put(key, "x");
        ask_commit(&s, &op, 1, &answers[i]);
    }
    ask_recover(&s, 2, &recovered);
    close_store(&s);
    require(recovered.is_done, "recover has got no callback.");
    mu_buf_release(&recovered.entries);
    for (int i = 0; i < 10; i++) {
        require(answers[i].is_done, "Commit %d has got no callback.", i + 1);
        require(i == 0 || answers[i].status < 0 || answers[i - 1].status == 0,
                "Commit %d has succeeded, although the one before it was cancelled.",
                i + 1);
    }
    open_store(&s, "master");
    ask_recover(&s, 3, &recovered);
    await_answer(&recovered);
    for (int i = 0; i < 10; i++) {
        char entry[8];
        snprintf(entry, sizeof(entry), "%d=x;", i);
        bool is_there = strstr(mu_buf_str(&recovered.entries), entry) != NULL;
        assert_true(is_there || answers[i].status != 0);
    }
    mu_buf_release(&recovered.entries);
    close_store(&s);
}

static void store_that_never_recovered_can_be_closed(void **state)
{
    (void)state;
    struct subject s;
    open_store(&s, "master");
    close_store(&s);
}

/* Each callback makes the next call of this chain: recover, commit, recover, close. */
struct chain {
    struct subject s;
    struct answer recovered, committed, again;
    bool is_closed;
};
static void chain_closed(void *arg)
{
    struct chain *c = arg;
    c->is_closed = true;
}
static void chain_again(void *arg)
{
    struct chain *c = arg;
    assert_int_equal(c->again.status, 0);
    assert_string_equal(mu_buf_str(&c->again.entries), "a=1;");
    mu_buf_release(&c->again.entries);
    ops->close(c->s.store, chain_closed, c);
    assert_false(c->is_closed);
}
static void chain_committed(void *arg)
{
    struct chain *c = arg;
    assert_int_equal(c->committed.status, 0);
    ask_recover(&c->s, 2, &c->again);
    c->again.then = chain_again;
    c->again.then_arg = c;
}
static void chain_recovered(void *arg)
{
    struct chain *c = arg;
    assert_int_equal(c->recovered.status, 0);
    const struct mu_registry_op op = put("a", "1");
    ask_commit(&c->s, &op, 1, &c->committed);
    c->committed.then = chain_committed;
    c->committed.then_arg = c;
}

static void callbacks_may_commit_recover_and_close(void **state)
{
    (void)state;
    struct chain c = {.is_closed = false};
    open_store(&c.s, "master");
    ask_recover(&c.s, 1, &c.recovered);
    c.recovered.then = chain_recovered;
    c.recovered.then_arg = &c;
    await(c.is_closed);
}

static void stop_inside(void *is_closed)
{
    kit_set_flag(is_closed);
    kit_ask_stop(&kit);
}

static void stop_may_come_inside_the_callback_of_close(void **state)
{
    (void)state;
    struct subject s;
    bool is_closed = false;
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    trace("A: close()");
    ops->close(s.store, stop_inside, &is_closed);
    kit_await(&kit, &is_closed, "the callback of close");
}

static void stop_answers_the_pending_commit_of_an_open_store(void **state)
{
    (void)state;
    struct subject s;
    struct answer a;
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    const struct mu_registry_op op = put("a", "1");
    ask_commit(&s, &op, 1, &a);
    kit_destroy(&kit, true);
    assert_true(a.is_done);
    kit_create(&kit); /* for teardown */
    kit_start(&kit);
}

/* Call the optional describe() and explain(). describe() must write members of one
 * object. explain() must write nothing while the store works. */
static void look_at(const char *name, bool works)
{
    struct mu_buf text;
    struct mu_jw w;
    mu_buf_init(&text, 1 << 20);
    if (ops->describe != NULL) {
        mu_jw_init(&w, &text);
        mu_jw_object_begin(&w);
        ops->describe(kit.instance, name, &w);
        assert_int_equal(w.depth, 1);
        assert_false(w.after_key);
        mu_jw_object_end(&w);
        assert_true(mu_buf_ok(&text));
    }
    mu_buf_clear(&text);
    if (ops->explain != NULL) {
        ops->explain(kit.instance, name, &text);
        require(!works || text.len == 0, "The store works, but explain says: %s",
                mu_buf_str(&text));
    }
    mu_buf_release(&text);
}

static void describe_and_explain_work_on_open_and_closed_stores(void **state)
{
    (void)state;
    struct subject s;
    struct answer a;
    look_at("master", false);
    open_store(&s, "master");
    look_at("master", false);
    recover_expect(&s, 1, "");
    look_at("master", true);
    const struct mu_registry_op op = put("k", "v");
    ask_commit(&s, &op, 1, &a);
    look_at("master", false); /* while a commit waits for its answer */
    await_answer(&a);
    assert_int_equal(a.status, 0);
    mu_buf_release(&a.entries);
    look_at("master", false);
    look_at("other", false);
    close_store(&s);
    look_at("master", false);
}

static void thousands_of_entries_come_back(void **state)
{
    (void)state;
    struct subject s;
    struct answer a;
    open_store(&s, "master");
    recover_expect(&s, 1, "");
    for (int batch = 0; batch < 50; batch++) {
        char keys[100][16];
        struct mu_registry_op v[100];
        for (int i = 0; i < 100; i++) {
            int number = (batch * 100 + i) * 7919 % 5000; /* each number once, mixed */
            snprintf(keys[i], sizeof(keys[i]), "agents/%04d", number);
            v[i] = put(keys[i], keys[i]);
        }
        assert_int_equal(commit(&s, v, 100), 0);
    }
    ask_recover(&s, 2, &a);
    await_answer(&a);
    assert_int_equal(a.entry_count, 5000);
    const char *at = mu_buf_str(&a.entries);
    for (int i = 0; i < 5000; i++) {
        char entry[32];
        snprintf(entry, sizeof(entry), "agents/%04d=agents/%04d;", i, i);
        assert_memory_equal(at, entry, strlen(entry));
        at += strlen(entry);
    }
    mu_buf_release(&a.entries);
    close_store(&s);
}

/* Such a batch occurs when a user deletes a group of thousands of apps. */
static void
a_batch_of_thousands_of_entries_is_applied_completely_and_in_order(void **state)
{
    (void)state;
    enum { MANY = 9000 };
    struct subject s;
    struct answer first, a;
    stores_be_patient();
    open_store(&s, "apps");
    recover_expect(&s, 1, "");
    char(*keys)[64] = mu_xcalloc(MANY, sizeof(*keys));
    struct mu_registry_op *v = mu_xcalloc(MANY, sizeof(*v));
    for (int i = 0; i < MANY; i++) {
        snprintf(keys[i], sizeof(keys[i]), "tasks/group/of/apps/app-%04d.instance", i);
        v[i] = put(keys[i], keys[i]);
    }
    /* The header allows a largest commit. */
    int rc = try_commit(&s, v, MANY, &first);
    if (rc == -E2BIG) {
        recover_expect(&s, 2, "");
        report_skip("a commit of 9000 keys (the registry refuses it, so a large group of "
                    "apps cannot be deleted at once)");
    }
    require(rc == 0, "commit has returned %s.", status_text(rc, first.text));
    assert_int_equal(put_one(&s, keys[7], "new"), 0); /* sent before the first answer */
    assert_int_equal(first.status, 0);
    ask_recover(&s, 2, &a);
    await_answer(&a);
    assert_int_equal(a.entry_count, MANY);
    assert_non_null(strstr(mu_buf_str(&a.entries), "app-0007.instance=new;"));
    mu_buf_release(&a.entries);
    for (int i = 1; i < MANY; i++) {
        v[i] = drop(keys[i]);
    }
    v[0] = put(keys[0], "left");
    assert_int_equal(commit(&s, v, MANY), 0);
    recover_expect(&s, 3, "tasks/group/of/apps/app-0000.instance=left;");
    free(v);
    free(keys);
    close_store(&s);
}

static void all_limits_may_be_reached_at_once(void **state)
{
    (void)state;
    enum { KEYS = 1200, LARGE_VALUES = 4 };
    static char keys[KEYS][MU_REGISTRY_KEY_MAX + 1], value[MU_REGISTRY_VALUE_MAX];
    static struct mu_registry_op v[KEYS];
    struct subject s;
    struct answer a;
    MU_AUTO_BUF(wanted, 2 * LARGE_VALUES * MU_REGISTRY_VALUE_MAX);
    stores_be_patient();
    memset(value, 'v', sizeof(value));
    for (unsigned i = 0; i < KEYS; i++) {
        /* The keys differ only at their end. */
        snprintf(keys[i], sizeof(keys[i]), "%0*u", (int)MU_REGISTRY_KEY_MAX, i);
        v[i] =
            (struct mu_registry_op){keys[i], value, i < LARGE_VALUES ? sizeof(value) : 1};
        mu_buf_printf(&wanted, "%s=%.*s;", keys[i], (int)v[i].value_len, value);
    }
    open_store(&s, "a_name_with_the_most_letters_032");
    recover_expect(&s, UINT64_C(1) << 62, "");
    int status = try_commit(&s, v, KEYS, &a);
    if (status >= 0) {
        await_answer(&a);
        status = a.status;
    }
    /* The header allows a largest commit. */
    for (size_t i = 0; status == -E2BIG && i < KEYS; i++) {
        assert_int_equal(commit(&s, &v[i], 1), 0);
    }
    require(status == 0 || status == -E2BIG, "commit has failed with %s.",
            status_text(status, a.text));
    ask_recover(&s, UINT64_C(1) << 62, &a);
    await_answer(&a);
    assert_int_equal(a.status, 0);
    assert_int_equal(a.entries.len, wanted.len);
    assert_memory_equal(a.entries.data, wanted.data, wanted.len);
    mu_buf_release(&a.entries);
    close_store(&s);
}

static void acknowledged_commits_survive_a_restart_if_the_plugin_is_durable(void **state)
{
    (void)state;
    struct subject s;
    struct answer a;
    bool is_durable = kit.is_durable || is_shared;
    if (!is_durable && !stores_are_private()) {
        skip();
    }
    open_store(&s, "master");
    recover_expect(&s, 5, "");
    assert_int_equal(put_one(&s, "a", "1"), 0);
    assert_int_equal(put_one(&s, "b", "2"), 0);
    close_store(&s);
    kit_destroy(&kit, true);
    kit_create(&kit);
    kit_start(&kit);
    open_store(&s, "master");
    ask_recover(&s, 4, &a);
    await_answer(&a);
    assert_int_equal(a.status, is_durable ? MU_E_FENCED : 0);
    recover_expect(&s, 5, is_durable ? "a=1;b=2;" : "");
    close_store(&s);
}

#define TEST(name, rule) TEST_WITH(name, rule, stores_setup, stores_teardown)
static const struct contract_test tests[] = {
    TEST(new_store_is_empty,
         "recover of a store that was never written succeeds, without entries. Each "
         "test needs an empty place: put '@' into a flag's value."),
    TEST(entries_come_in_key_order_whatever_order_they_were_put_in,
         "recover passes the entries in the order of strcmp, which compares bytes "
         "and ignores the locale."),
    TEST(operations_of_a_batch_are_applied_in_the_order_given,
         "The operations of a commit apply in their order, so the last one for a key "
         "wins. Deleting a missing key is no error."),
    TEST(empty_batch_and_empty_value_are_fine,
         "A commit may have no operations, and an empty value is not a deletion."),
    TEST(values_are_bytes_and_are_copied,
         "Values are bytes, including NUL. The plugin copies the operations before "
         "commit returns."),
    TEST(batch_over_a_limit_is_refused_with_the_limit_and_changes_nothing,
         "commit refuses what mu_registry_check_ops refuses, and accepts the longest "
         "key and the largest value."),
    TEST(commit_before_recover_has_answered_is_refused,
         "commit returns MU_E_INVALID until recover has succeeded."),
    TEST(pipelined_commits_are_answered_in_order_and_all_stored,
         "The owner may commit again before the last commit is acknowledged. Commits "
         "and their callbacks keep the order of the calls."),
    TEST(stores_with_different_names_are_separate,
         "Stores with different names have their own keys and their own epoch."),
    TEST(lower_epoch_is_fenced_and_the_same_one_is_not,
         "recover with a lower epoch than the store has seen fails with MU_E_FENCED. "
         "The same epoch may recover again."),
    TEST(newer_epoch_fences_the_writer_before_it,
         "After recover with a newer epoch, commits of earlier epochs fail with "
         "MU_E_FENCED. The database must check the epoch, because the old writer may "
         "be on another host."),
    TEST(empty_commit_of_an_earlier_epoch_is_fenced,
         "Commits of earlier epochs fail with MU_E_FENCED, also if they have no "
         "operations."),
    TEST(second_instance_has_the_entries_and_the_epoch,
         "All masters of a shared registry see the same entries and the same epoch."),
    TEST(next_reads_in_order_until_another_writer_comes,
         "next finds the entries in the order of their keys. It fails before "
         "recover, and never shows changes of a later writer."),
    TEST(commit_under_way_at_the_fence_is_either_done_or_refused,
         "A commit that overlaps a takeover either succeeds and is seen by the new "
         "writer, or fails with MU_E_FENCED and changes nothing."),
    TEST(recover_overtaken_by_a_newer_one_is_fenced,
         "If two masters recover at the same time, the higher epoch becomes the only "
         "writer."),
    TEST(fenced_store_writes_again_after_a_recover_of_a_higher_epoch,
         "A fenced store becomes the writer again through recover with a higher "
         "epoch."),
    TEST(reopened_store_has_its_entries_and_its_epoch,
         "A store keeps its entries and its epoch when it is closed."),
    TEST(all_pending_calls_are_answered_before_the_store_is_closed,
         "Each pending call gets its callback before the callback of close runs. It "
         "is either carried out or cancelled with -ECANCELED."),
    TEST(store_that_never_recovered_can_be_closed,
         "close works without a recover before it."),
    TEST(callbacks_may_commit_recover_and_close,
         "The owner may call commit, recover and close inside a callback."),
    TEST(stop_may_come_inside_the_callback_of_close,
         "The owner may stop the plugin as soon as its last store is closed."),
    TEST(stop_answers_the_pending_commit_of_an_open_store,
         "After stop, the plugin has no callback left, so it answers pending calls "
         "first."),
    TEST(describe_and_explain_work_on_open_and_closed_stores,
         "describe and explain work for any store, also if it is not open. explain "
         "appends nothing while the store works."),
    TEST(thousands_of_entries_come_back,
         "recover passes all entries, however many there are."),
    TEST(a_batch_of_thousands_of_entries_is_applied_completely_and_in_order,
         "A commit has no limit on its number of operations. If the database limits "
         "its transactions, stage the operations, or refuse the commit with -E2BIG."),
    TEST(all_limits_may_be_reached_at_once,
         "A commit may have many of the longest keys, and several of the largest "
         "values. The plugin stores it, or refuses it with -E2BIG."),
    TEST(acknowledged_commits_survive_a_restart_if_the_plugin_is_durable,
         "A durable registry keeps its entries and its epoch over a restart. One "
         "with MU_REGISTRY_PRIVATE starts empty."),
};

void registry_suite(void)
{
    stores_prepare();
    runner_run(tests, MU_COUNT_OF(tests));
    registry_safety_suite();
}
