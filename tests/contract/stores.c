#include "contract/stores.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

const struct mu_registry_ops *ops;

static void heard_fenced(void *arg)
{
    struct subject *s = arg;
    s->fenced++;
    s->was_fenced = true;
}

const struct mu_registry_events events = {heard_fenced};

void answer_init(struct answer *a)
{
    *a = (struct answer){.status = PENDING};
    mu_buf_init(&a->entries, 64 * 1024 * 1024);
}

void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct answer *a = arg;
    assert_int_equal(a->count, 0); /* all entries come before the answer */
    a->entry_count++;
    mu_buf_puts(&a->entries, key);
    mu_buf_putc(&a->entries, '=');
    mu_buf_append(&a->entries, value, len);
    mu_buf_putc(&a->entries, ';');
}

void on_answer(void *arg, int status, const char *text)
{
    struct answer *a = arg;
    assert_int_equal(a->count, 0); /* exactly once */
    assert_true(status == 0 || text != NULL);
    a->count++;
    a->status = status;
    a->is_done = true;
    if (a->order != NULL) {
        a->order->v[a->order->count++] = a;
    }
    if (a->then != NULL) {
        a->then(a->then_arg);
    }
}

void open_store(struct subject *s, const char *name)
{
    struct mu_error err;
    *s = (struct subject){0};
    if (ops->open(kit.instance, name, &events, s, &s->store, &err) < 0) {
        fail_msg("open: %s", err.text);
    }
}

void close_store(struct subject *s)
{
    bool closed = false;
    ops->close(s->store, kit_set_flag, &closed);
    assert_false(closed);
    assert_true(kit_run_until(&kit, &closed));
    s->store = NULL;
}

void ask_recover(struct subject *s, uint64_t epoch, struct answer *a)
{
    struct mu_error err;
    answer_init(a);
    if (ops->recover(s->store, epoch, on_entry, on_answer, a, &err) < 0) {
        fail_msg("recover: %s", err.text);
    }
    assert_false(a->is_done); /* never inside the call */
    assert_int_equal(a->entry_count, 0);
}

void recover_expect(struct subject *s, uint64_t epoch, const char *entries)
{
    struct answer a;
    ask_recover(s, epoch, &a);
    assert_true(kit_run_until(&kit, &a.is_done));
    assert_int_equal(a.status, 0);
    assert_string_equal(mu_buf_str(&a.entries), entries);
    mu_buf_release(&a.entries);
}

struct mu_registry_op put(const char *key, const char *value)
{
    return (struct mu_registry_op){key, value, strlen(value)};
}

struct mu_registry_op drop(const char *key)
{
    return (struct mu_registry_op){key, NULL, 0};
}

void ask_commit(struct subject *s,
                const struct mu_registry_op *v,
                size_t n,
                struct answer *a)
{
    struct mu_error err;
    answer_init(a);
    if (ops->commit(s->store, v, n, on_answer, a, &err) < 0) {
        fail_msg("commit: %s", err.text);
    }
    assert_false(a->is_done); /* never inside the call */
}

int commit(struct subject *s, const struct mu_registry_op *v, size_t n)
{
    struct answer a;
    ask_commit(s, v, n, &a);
    assert_true(kit_run_until(&kit, &a.is_done));
    return a.status;
}

int put_one(struct subject *s, const char *key, const char *value)
{
    const struct mu_registry_op op = put(key, value);
    return commit(s, &op, 1);
}
