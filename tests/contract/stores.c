#include "contract/stores.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "contract/report.h"
#include "contract/runner.h"
#include "interfaces/app_registry.h"

const struct mu_registry_ops *ops;
bool is_shared;
static void *rival; /* the second instance; NULL: none */

static void heard_fenced(void *arg)
{
    struct subject *s = arg;
    trace("%s: event fenced", s->who);
    s->fenced++;
    s->was_fenced = true;
}

const struct mu_registry_events events = {heard_fenced};

void answer_init(struct answer *a)
{
    *a = (struct answer){.who = "A", .call = "commit", .status = PENDING};
    mu_buf_init(&a->entries, 64 * 1024 * 1024);
}

void stores_be_patient(void)
{
    enum { FACTOR = 6 };
    kit.limit_ms *= FACTOR; /* each test has its own process */
}

void await_answer(const struct answer *a)
{
    char what[64];
    snprintf(what, sizeof(what), "the callback of %s's %s", a->who, a->call);
    kit_await(&kit, &a->is_done, what);
}

void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct answer *a = arg;
    require_rule(a->count == 0,
                 "recover passes all entries before it calls its callback.",
                 "The entry '%s' came later.", key);
    a->entry_count++;
    mu_buf_puts(&a->entries, key);
    mu_buf_putc(&a->entries, '=');
    mu_buf_append(&a->entries, value, len);
    mu_buf_putc(&a->entries, ';');
}

void on_answer(void *arg, int status, const char *text)
{
    struct answer *a = arg;
    if (strcmp(a->call, "recover") == 0 && status == 0) {
        trace("%s: recover -> 0, after %zu entries", a->who, a->entry_count);
    } else {
        trace("%s: %s -> %s", a->who, a->call, status_text(status, text));
    }
    require_rule(a->count == 0, RULE_ONCE, "The callback of %s has run twice.", a->call);
    require_rule(status == 0 || text != NULL, "An error comes with a text.",
                 "error_text is NULL.");
    snprintf(a->text, sizeof(a->text), "%s", status != 0 ? text : "");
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

static void open_in(void *instance, const char *who, struct subject *s, const char *name)
{
    struct mu_error err;
    *s = (struct subject){.who = who};
    trace("%s: open(\"%s\")", who, name);
    int rc = ops->open(instance, name, &events, s, &s->store, &err);
    require(rc >= 0, "open has returned %s.", status_text(rc, err.text));
}

void open_store(struct subject *s, const char *name)
{
    open_in(kit.instance, "A", s, name);
}

void open_rival(struct subject *s, const char *name)
{
    void *first = kit.instance;
    if (is_shared && rival == NULL) {
        trace("B is a second instance with the same flags, as on another master");
        kit_create(&kit);
        kit_start(&kit);
        rival = kit.instance;
        kit.instance = first;
    }
    open_in(is_shared ? rival : first, "B", s, name);
}

void close_store(struct subject *s)
{
    bool closed = false;
    trace("%s: close()", s->who);
    ops->close(s->store, kit_set_flag, &closed);
    require_later(closed);
    kit_await(&kit, &closed, "the callback of close");
    s->store = NULL;
}

void ask_recover(struct subject *s, uint64_t epoch, struct answer *a)
{
    struct mu_error err;
    answer_init(a);
    a->who = s->who;
    a->call = "recover";
    trace("%s: recover(epoch %ju)", s->who, (uintmax_t)epoch);
    int rc = ops->recover(s->store, epoch, on_entry, on_answer, a, &err);
    require(rc >= 0, "recover has returned %s.", status_text(rc, err.text));
    require_later(a->is_done || a->entry_count > 0);
}

void recover_expect(struct subject *s, uint64_t epoch, const char *entries)
{
    struct answer a;
    ask_recover(s, epoch, &a);
    await_answer(&a);
    require(a.status == 0, "recover has failed with %s.", status_text(a.status, a.text));
    require(strcmp(mu_buf_str(&a.entries), entries) == 0,
            "recover has passed the entries \"%.200s\", but must pass \"%s\".",
            mu_buf_str(&a.entries), entries);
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

static void
trace_commit(const struct subject *s, const struct mu_registry_op *v, size_t n)
{
    MU_AUTO_BUF(text, 1024);
    for (size_t i = 0; i < n && i < 3; i++) {
        const char *value = v[i].value != NULL ? v[i].value : "";
        int len = 0;
        while ((size_t)len < v[i].value_len && len < 12 && value[len] > ' ') {
            len++;
        }
        mu_buf_printf(&text, "%s%s %.24s%s%.*s", i > 0 ? ", " : "",
                      v[i].value != NULL ? "put" : "delete", v[i].key,
                      v[i].value != NULL ? "=" : "", len, value);
    }
    if (n > 3) {
        mu_buf_printf(&text, ", and %zu more", n - 3);
    }
    trace("%s: commit(%s)", s->who, mu_buf_str(&text));
}

int try_commit(struct subject *s,
               const struct mu_registry_op *v,
               size_t n,
               struct answer *a)
{
    struct mu_error err = {0};
    answer_init(a);
    a->who = s->who;
    trace_commit(s, v, n);
    int rc = ops->commit(s->store, v, n, on_answer, a, &err);
    require_later(a->is_done);
    if (rc < 0) {
        trace("%s: commit returns %s", s->who, status_text(rc, err.text));
        snprintf(a->text, sizeof(a->text), "%.199s", err.text);
    }
    return rc;
}

void ask_commit(struct subject *s,
                const struct mu_registry_op *v,
                size_t n,
                struct answer *a)
{
    int rc = try_commit(s, v, n, a);
    require(rc >= 0, "commit has returned %s.", status_text(rc, a->text));
}

int commit(struct subject *s, const struct mu_registry_op *v, size_t n)
{
    struct answer a;
    ask_commit(s, v, n, &a);
    await_answer(&a);
    return a.status;
}

int put_one(struct subject *s, const char *key, const char *value)
{
    const struct mu_registry_op op = put(key, value);
    return commit(s, &op, 1);
}

/* ---- the instances ---- */

int stores_setup(void **state)
{
    (void)state;
    kit_host_open(&kit);
    kit_create(&kit);
    kit_start(&kit);
    return 0;
}

int stores_teardown(void **state)
{
    (void)state;
    report_rule(RULE_STOP);
    kit_destroy(&kit, true);
    if (rival != NULL) {
        kit.instance = mu_steal(&rival);
        kit_destroy(&kit, true);
    }
    kit_host_close(&kit);
    return 0;
}

bool stores_are_private(void)
{
    return plug_registry_is_private(kit.plugin);
}

static void probe_sharing(void **state)
{
    (void)state;
    struct subject first, second;
    struct mu_buf remedy;
    mu_buf_init(&remedy, 1024);
    enum plug_sharing declared = plug_sharing_of(kit.plugin, kit.instance, &remedy);
    mu_buf_release(&remedy);
    assert_true(declared != PLUG_NOT_SHARED);
    if (declared == PLUG_SHARING_UNKNOWN) {
        is_shared = true; /* only in the probe's process */
        open_store(&first, "master");
        recover_expect(&first, 1, "");
        assert_int_equal(put_one(&first, "a", "1"), 0);
        open_rival(&second, "master");
        recover_expect(&second, 2, "a=1;");
    }
    _exit(0); /* other tests check the stop */
}

void stores_prepare(void)
{
    const struct contract_test probe = TEST_WITH(probe_sharing, NULL, stores_setup, NULL);
    ops = kit.plugin->ops;
    is_shared = runner_probe(&probe);
}
