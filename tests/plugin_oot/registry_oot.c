/* A registry plugin. Each store is a journal in the work_dir with one record per batch,
 * and a list of its entries in memory. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <muster/kind/registry.h>
#include <muster/plugin.h>

#include "oot_common.h"

struct entry {
    struct entry *next; /* in the order of the keys */
    char *key;
    void *value;
    size_t value_len;
};

struct mu_registry_store {
    const struct mu_host *host;
    struct mu_journal *journal;
    struct entry *entries;
    mu_cb closed_cb;
    void *closed_arg;
};

struct answer {
    struct mu_registry_store *store;
    mu_registry_entry_cb on_entry; /* only for recover() */
    mu_registry_done_cb cb;
    void *arg;
    size_t len;
    char *batch;
};

static void *allocate(size_t size)
{
    void *p = calloc(1, size);
    if (p == NULL) {
        abort();
    }
    return p;
}

static void put(struct mu_registry_store *s, const char *key, const char *value, size_t n)
{
    struct entry **at = &s->entries;
    while (*at != NULL && strcmp((*at)->key, key) < 0) {
        at = &(*at)->next;
    }
    if (*at != NULL && strcmp((*at)->key, key) == 0) {
        struct entry *old = *at;
        *at = old->next;
        free(old->key);
        free(old->value);
        free(old);
    }
    if (value != NULL) {
        struct entry *e = (struct entry *)allocate(sizeof(*e));
        e->next = *at;
        e->key = strdup(key);
        e->value = allocate(n + 1);
        e->value_len = n;
        memcpy(e->value, value, n);
        *at = e;
    }
}

/* Apply a batch. Each operation consists of the key, a zero byte, the length of the value
 * as text (-1: delete the key), a zero byte, and the value. */
static void apply(void *store, const void *data, size_t len)
{
    const char *at = (const char *)data;
    const char *end = at + len;
    while (at < end) {
        const char *key = at;
        const char *size = key + strlen(key) + 1;
        const char *value = size + strlen(size) + 1;
        long n = strtol(size, NULL, 10);
        put((struct mu_registry_store *)store, key, n < 0 ? NULL : value,
            n < 0 ? 0 : (size_t)n);
        at = value + (n < 0 ? 0 : n);
    }
}

static int oot_open(void *instance,
                    const char *name,
                    const struct mu_registry_events *events,
                    void *arg,
                    struct mu_registry_store **out,
                    struct mu_error *err)
{
    const struct mu_host *host = ((struct oot *)instance)->host;
    struct mu_registry_store *s = (struct mu_registry_store *)allocate(sizeof(*s));
    char path[4096];
    int status;
    (void)events;
    (void)arg;
    (void)snprintf(path, sizeof(path), "%s/oot-%s", host->work_dir(host), name);
    s->host = host;
    status = host->journal_open(host, path, apply, s, &s->journal, err);
    if (status < 0) {
        free(s);
        return status;
    }
    *out = s;
    return 0;
}

static void give_entries(void *arg)
{
    struct answer a = *(struct answer *)arg;
    const struct entry *e;
    free(arg);
    for (e = a.store->entries; e != NULL; e = e->next) {
        a.on_entry(a.arg, e->key, e->value, e->value_len);
    }
    a.cb(a.arg, 0, NULL);
}

static int oot_recover(struct mu_registry_store *s,
                       uint64_t epoch,
                       mu_registry_entry_cb on_entry,
                       mu_registry_done_cb cb,
                       void *arg,
                       struct mu_error *err)
{
    struct answer *a = (struct answer *)allocate(sizeof(*a));
    (void)epoch; /* the store is local, so there is no other leader to fence */
    (void)err;
    a->store = s;
    a->on_entry = on_entry;
    a->cb = cb;
    a->arg = arg;
    (void)s->host->timer_start(s->host, 0, give_entries, a);
    return 0;
}

static void on_durable(void *arg, int status)
{
    struct answer a = *(struct answer *)arg;
    free(arg);
    if (status == 0) {
        apply(a.store, a.batch, a.len);
    }
    free(a.batch);
    a.cb(a.arg, status, status == 0 ? NULL : mu_strerror(status));
}

static int oot_commit(struct mu_registry_store *s,
                      const struct mu_registry_op *ops,
                      size_t count,
                      mu_registry_done_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    struct answer *a = (struct answer *)allocate(sizeof(*a));
    size_t i, size = 1;
    (void)err;
    for (i = 0; i < count; i++) {
        /* The 32 bytes are for the length, written as text. */
        size += strlen(ops[i].key) + ops[i].value_len + 32;
    }
    a->store = s;
    a->cb = cb;
    a->arg = arg;
    a->batch = (char *)allocate(size);
    for (i = 0; i < count; i++) {
        char *at = a->batch + a->len;
        long n = ops[i].value == NULL ? -1 : (long)ops[i].value_len;
        size_t head =
            (size_t)snprintf(at, size - a->len, "%s%c%ld", ops[i].key, 0, n) + 1;
        if (n > 0) {
            memcpy(at + head, ops[i].value, (size_t)n);
        }
        a->len += head + (n > 0 ? (size_t)n : 0);
    }
    return s->host->journal_append(s->journal, a->batch, a->len, on_durable, a);
}

/* The journal calls this after it has answered all batches, so the store can be freed. */
static void on_closed(void *arg)
{
    struct mu_registry_store s = *(struct mu_registry_store *)arg;
    free(arg);
    while (s.entries != NULL) {
        put(&s, s.entries->key, NULL, 0);
    }
    s.closed_cb(s.closed_arg);
}

static void oot_close(struct mu_registry_store *s, mu_cb closed_cb, void *arg)
{
    s->closed_cb = closed_cb;
    s->closed_arg = arg;
    s->host->journal_close(s->journal, on_closed, s);
}

static const struct mu_registry_ops ops = {
    .struct_size = sizeof(struct mu_registry_ops),
    .open = oot_open,
    .recover = oot_recover,
    .commit = oot_commit,
    .close = oot_close,
};

MU_PLUGIN_DEFINE(registry_oot) = {
    MU_PLUGIN_HEAD, .kind = MU_KIND_REGISTRY, .name = "oot", .ops = &ops, OOT_LIFE,
};
