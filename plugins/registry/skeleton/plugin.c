/* A registry to copy from: --registry=skeleton. It keeps each store in a journal of the
 * host, so it is only for one master. <muster/kind/registry.h> says what a registry must
 * do. For a database that several masters share, start from the example etcd/registry.c.
 *
 * Every request appends one record: the newest epoch, and the operations of a commit. The
 * journal answers later and in order, which is what the core expects of a registry. A
 * real registry also rewrites its journal when it grows, and has a faster map. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/back_ends.h>
#include <muster/buf.h>
#include <muster/kind/registry.h>
#include <muster/plugin.h>

#define DELETED UINT64_MAX /* in place of the length of a value */

struct entry {
    struct entry *next; /* in the order of the keys */
    size_t value_len;
    char key[]; /* the value follows the key's NUL byte */
};

/* The data under one name. Several stores may be open on it. */
struct map {
    struct map *next;
    struct mu_journal *journal;
    struct entry *entries;
    uint64_t epoch;
    struct mu_registry_store *writer; /* has called recover last */
    struct mu_registry_store *leader; /* its recover has succeeded last */
    char name[];
};

struct mu_registry_store {
    struct mu_registry_store *next;
    struct registry *registry;
    struct map *map;
    const struct mu_registry_events *events;
    void *arg;
    bool is_recovered;
    mu_cb closed_cb;
    void *closed_arg;
};

struct request {
    struct mu_registry_store *store;
    int status;
    struct mu_buf record;
    mu_registry_entry_cb on_entry; /* only for recover */
    mu_registry_done_cb cb;
    void *arg;
};

struct registry {
    const struct mu_host *host;
    struct map *maps;
    struct mu_registry_store *stores;
    size_t closing_count;
    mu_cb stopped_cb;
    void *stopped_arg;
};

static void *allocate(size_t size)
{
    void *p = calloc(1, size);
    if (p == NULL) {
        abort(); /* as Muster does without memory */
    }
    return p;
}

static void put(struct map *m, const char *key, const char *value, uint64_t len)
{
    struct entry **at = &m->entries;
    while (*at != NULL && strcmp((*at)->key, key) < 0) {
        at = &(*at)->next;
    }
    if (*at != NULL && strcmp((*at)->key, key) == 0) {
        struct entry *old = *at;
        *at = old->next;
        free(old);
    }
    if (len != DELETED) {
        size_t key_size = strlen(key) + 1;
        struct entry *e = allocate(sizeof(*e) + key_size + (size_t)len);
        e->next = *at;
        e->value_len = (size_t)len;
        memcpy(e->key, key, key_size);
        memcpy(e->key + key_size, value, e->value_len);
        *at = e;
    }
}

/* A record is an epoch, and for each operation the key, the value's length and the value.
 * The journal has checksums, so the record is as this plugin wrote it. */
static void apply(void *map, const void *record, size_t size)
{
    struct map *m = map;
    const char *end = (const char *)record + size;
    uint64_t epoch = 0;
    memcpy(&epoch, record, sizeof(epoch));
    m->epoch = epoch > m->epoch ? epoch : m->epoch;
    for (const char *key = (const char *)record + sizeof(epoch); key < end;) {
        uint64_t len = 0;
        const char *value = key + strlen(key) + 1 + sizeof(len);
        memcpy(&len, value - sizeof(len), sizeof(len));
        put(m, key, value, len);
        key = value + (len != DELETED ? len : 0);
    }
}

static void take_over(const struct request *r)
{
    struct map *m = r->store->map;
    if (m->leader != NULL && m->leader != r->store) {
        m->leader->events->fenced(m->leader->arg);
    }
    m->leader = r->store;
    for (const struct entry *e = m->entries; e != NULL; e = e->next) {
        r->on_entry(r->arg, e->key, e->key + strlen(e->key) + 1, e->value_len);
    }
    r->store->is_recovered = true;
}

static void on_durable(void *arg, int status)
{
    struct request *r = arg;
    status = status < 0 ? status : r->status;
    if (status == 0 && r->on_entry == NULL) {
        apply(r->store->map, r->record.data, r->record.len);
    } else if (status == 0 && r->store->map->writer == r->store) {
        take_over(r);
    } else if (status == 0) {
        status = MU_E_FENCED; /* another store has called recover meanwhile */
    }
    r->cb(r->arg, status, status == 0 ? NULL : mu_strerror(status));
    mu_buf_release(&r->record);
    free(r);
}

static int append(const struct request *what,
                  const struct mu_registry_op *ops,
                  size_t count,
                  struct mu_error *err)
{
    const struct map *m = what->store->map;
    const struct mu_host *host = what->store->registry->host;
    struct request *r = allocate(sizeof(*r));
    *r = *what;
    mu_buf_init(&r->record, MU_JOURNAL_RECORD_MAX);
    /* mu_buf_ok() below tells whether all of it has fitted. */
    (void)mu_buf_append(&r->record, &m->epoch, sizeof(m->epoch));
    for (size_t i = 0; r->status == 0 && i < count; i++) {
        uint64_t len = ops[i].value != NULL ? ops[i].value_len : DELETED;
        (void)mu_buf_append(&r->record, ops[i].key, strlen(ops[i].key) + 1);
        (void)mu_buf_append(&r->record, &len, sizeof(len));
        if (len != DELETED) {
            (void)mu_buf_append(&r->record, ops[i].value, ops[i].value_len);
        }
    }
    int status = mu_buf_ok(&r->record)
                     ? host->journal_append(m->journal, r->record.data, r->record.len,
                                            on_durable, r)
                     : -E2BIG;
    if (status < 0) {
        mu_buf_release(&r->record);
        free(r);
        return mu_fail(err, status, "store '%s': %s", m->name, mu_strerror(status));
    }
    return 0;
}

static int store_recover(struct mu_registry_store *s,
                         uint64_t epoch,
                         mu_registry_entry_cb on_entry,
                         mu_registry_done_cb cb,
                         void *arg,
                         struct mu_error *err)
{
    struct request r = {.store = s, .on_entry = on_entry, .cb = cb, .arg = arg};
    /* Fencing: a former leader must not write once a later one has read the store. */
    if (epoch < s->map->epoch) {
        r.status = MU_E_FENCED;
    } else {
        s->map->epoch = epoch;
        s->map->writer = s;
        s->is_recovered = false;
    }
    return append(&r, NULL, 0, err);
}

static int store_commit(struct mu_registry_store *s,
                        const struct mu_registry_op *ops,
                        size_t count,
                        mu_registry_done_cb cb,
                        void *arg,
                        struct mu_error *err)
{
    struct request r = {.store = s, .cb = cb, .arg = arg};
    if (!s->is_recovered) {
        return mu_fail(err, MU_E_INVALID, "commit before recover");
    }
    r.status = s->map->writer == s ? 0 : MU_E_FENCED;
    int status = mu_registry_check_ops(ops, count, err);
    return status < 0 ? status : append(&r, ops, count, err);
}

static void on_store_closed(void *store, int status, const char *error_text)
{
    struct mu_registry_store *s = store;
    struct mu_registry_store **at = &s->registry->stores;
    (void)status; /* the record of this request changes nothing */
    (void)error_text;
    while (*at != s) {
        at = &(*at)->next;
    }
    *at = s->next;
    s->map->writer = s->map->writer == s ? NULL : s->map->writer;
    s->map->leader = s->map->leader == s ? NULL : s->map->leader;
    s->closed_cb(s->closed_arg);
    free(s);
}

/* An empty commit is answered after all earlier requests. */
static void store_close(struct mu_registry_store *s, mu_cb closed_cb, void *arg)
{
    const struct request r = {.store = s, .cb = on_store_closed, .arg = s};
    const struct mu_host *host = s->registry->host;
    struct mu_error err;
    s->closed_cb = closed_cb;
    s->closed_arg = arg;
    if (append(&r, NULL, 0, &err) < 0) {
        /* The disk has failed. registry_destroy() frees the store. */
        (void)host->timer_start(host, 0, closed_cb, arg);
        host->failed(host, &err);
    }
}

static void map_destroy(struct map *m)
{
    while (m->entries != NULL) {
        struct entry *e = m->entries;
        m->entries = e->next;
        free(e);
    }
    free(m);
}

static int store_open(void *instance,
                      const char *name,
                      const struct mu_registry_events *events,
                      void *arg,
                      struct mu_registry_store **out,
                      struct mu_error *err)
{
    struct registry *g = instance;
    const char *work_dir = g->host->work_dir(g->host);
    if (name[0] == '\0' || work_dir == NULL) {
        return mu_fail(err, MU_E_INVALID, "a store needs a name and --work_dir");
    }
    struct map *m = g->maps;
    while (m != NULL && strcmp(m->name, name) != 0) {
        m = m->next;
    }
    if (m == NULL) {
        char path[4096];
        (void)snprintf(path, sizeof(path), "%s/skeleton-%s", work_dir, name);
        m = allocate(sizeof(*m) + strlen(name) + 1);
        memcpy(m->name, name, strlen(name) + 1);
        int status = g->host->journal_open(g->host, path, apply, m, &m->journal, err);
        if (status < 0) {
            map_destroy(m);
            return status;
        }
        m->next = g->maps;
        g->maps = m;
    }
    *out = allocate(sizeof(**out));
    **out = (struct mu_registry_store){
        .next = g->stores, .registry = g, .map = m, .events = events, .arg = arg};
    g->stores = *out;
    return 0;
}

static int registry_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    struct registry *g = allocate(sizeof(*g));
    (void)values;
    (void)err;
    g->host = host;
    *out_instance = g;
    return 0;
}

/* A registry on other hosts connects to them here. */
static int registry_start(void *instance, struct mu_error *err)
{
    (void)instance;
    (void)err;
    return 0;
}

static void on_part_closed(void *instance)
{
    struct registry *g = instance;
    if (--g->closing_count == 0) {
        g->stopped_cb(g->stopped_arg);
    }
}

/* A journal answers all its appends before it closes. */
static void registry_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct registry *g = instance;
    g->stopped_cb = stopped_cb;
    g->stopped_arg = arg;
    g->closing_count = 1; /* the timer answers if there is no journal */
    (void)g->host->timer_start(g->host, 0, on_part_closed, g);
    for (const struct map *m = g->maps; m != NULL; m = m->next) {
        g->closing_count++;
        g->host->journal_close(m->journal, on_part_closed, g);
    }
}

static void registry_destroy(void *instance)
{
    struct registry *g = instance;
    while (g->stores != NULL) {
        struct mu_registry_store *s = g->stores;
        g->stores = s->next;
        free(s);
    }
    while (g->maps != NULL) {
        struct map *m = g->maps;
        g->maps = m->next;
        map_destroy(m);
    }
    free(g);
}

static const struct mu_registry_ops registry_ops = {
    .struct_size = sizeof(struct mu_registry_ops),
    .open = store_open,
    .recover = store_recover,
    .commit = store_commit,
    .close = store_close,
};

static bool is_shared(void *instance, struct mu_buf *remedy)
{
    (void)instance;
    (void)remedy;
    return false; /* true for a registry on a database that all masters reach */
}

static const struct mu_sharing_calls sharing_calls = {
    .struct_size = sizeof(sharing_calls), .is_shared = is_shared};
static const struct mu_interface offers[] = {{MU_SHARING_INTERFACE, &sharing_calls}, {0}};

MU_PLUGIN_DEFINE(registry_skeleton) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_REGISTRY,
    .name = "skeleton",
    .version = "1",
    .summary = "template of a registry: a journal on this host",
    .ops = &registry_ops,
    .create = registry_create,
    .start = registry_start,
    .stop = registry_stop,
    .destroy = registry_destroy,
    .interfaces = offers,
};
