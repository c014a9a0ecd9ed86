/* The registry in the memory of this process. All data is lost when the instance is
 * destroyed.
 *
 * Each store name has one sorted map, which remains when its stores are closed. Several
 * stores may be open under one name. The store that called recover last is the writer.
 * The other stores are fenced, which means that their commits fail.
 *
 * The plugin accepts or refuses a request at once. The request takes effect in a later
 * iteration of the event loop, and its callback runs in that iteration. The requests keep
 * their order. The plugin uses only the timers of the host, so it also runs with virtual
 * time. */
#include <muster/kind/registry.h>
#include <muster/plugin.h>

#include <errno.h>
#include <search.h>

#include "kit/alloc.h"
#include "kit/list.h"
#include "kit/no_work.h"

/* Small values often repeat the last part of their key, such as the id of a task. They
 * are stored without these bytes. */
#define SMALL_BYTES 1024u

struct rim_entry {
    uint32_t value_len; /* without the cut */
    /* The last cut_len bytes of the key belong into the value, at cut_at. */
    uint16_t cut_at;
    uint8_t cut_len;
    bool is_removal;
    char key[]; /* the value follows */
};

struct rim_map {
    struct rim_map *next;
    void *root; /* of tsearch: struct rim_entry, by key */
    uint64_t epoch;
    struct mu_registry_store *writer;
    char name[];
};

struct mu_registry_store {
    struct mu_registry_store *next;
    struct rim *rim;
    struct rim_map *map;
    const struct mu_registry_events *events;
    void *arg;
    bool is_recovered; /* its last recover has succeeded */
    bool owes_fenced;
    bool is_closing;
};

enum rim_kind { RIM_RECOVER, RIM_COMMIT, RIM_CLOSE };

struct rim_request {
    struct rim_request *next;
    enum rim_kind kind;
    struct mu_registry_store *store;
    /* The preliminary result, set when the request is made. */
    int status;
    mu_registry_entry_cb on_entry;
    mu_registry_done_cb done;
    mu_cb closed;
    void *arg;
    size_t count;
    struct rim_entry *entries[]; /* of a commit */
};

/* A value that rim_next() has put together. */
struct rim_loan {
    struct rim_loan *next;
    char value[];
};

struct rim {
    const struct mu_host *host;
    struct rim_map *maps;
    struct mu_registry_store *stores;
    struct rim_request *requests, **requests_end;
    struct mu_timer *turn;  /* calls on_turn(); NULL: no call is pending */
    struct rim_loan *loans; /* on_turn() frees them */
    bool is_stopping;
    mu_cb stopped_cb;
    void *stopped_arg;
};

static const struct mu_flag rim_flags[] = {
    {.name = "quorum",
     .type = MU_FLAG_INT,
     .bits = MU_FLAG_GLOBAL_NAME,
     .default_text = "1",
     .help = "How many replicas must store a change; this state store has no replicas "
             "and only checks that the number is positive."},
    {0},
};

static int by_key(const void *a, const void *b)
{
    const struct rim_entry *x = a;
    const struct rim_entry *y = b;
    return strcmp(x->key, y->key);
}

static void apply(struct rim_map *m, struct rim_entry *e)
{
    struct rim_entry **slot = tsearch(e, &m->root, by_key);
    if (slot == NULL) {
        abort(); /* out of memory */
    }
    /* The key is the same, so the new entry can take the place of the old one. */
    if (*slot != e) {
        free(*slot);
        *slot = e;
    }
    if (e->is_removal) {
        (void)tdelete(e, &m->root, by_key);
        free(e);
    }
}

static size_t whole_len(const struct rim_entry *e)
{
    return (size_t)e->value_len + e->cut_len;
}

/* Return the value. If it has a cut, it is put together in `whole`. */
static const char *value_of(const struct rim_entry *e, char *whole)
{
    const char *key_end = e->key + strlen(e->key), *value = key_end + 1;
    if (e->cut_len == 0) {
        return value;
    }
    memcpy(whole, value, e->cut_at);
    memcpy(whole + e->cut_at, key_end - e->cut_len, e->cut_len);
    memcpy(whole + e->cut_at + e->cut_len, value + e->cut_at, e->value_len - e->cut_at);
    return whole;
}

static void pass_entry(const struct rim_request *r, const struct rim_entry *e)
{
    char whole[SMALL_BYTES];
    r->on_entry(r->arg, e->key, value_of(e, whole), whole_len(e));
}

static void free_loans(struct rim *rim)
{
    while (rim->loans != NULL) {
        struct rim_loan *loan = rim->loans;
        rim->loans = loan->next;
        free(loan);
    }
}

static void on_node(const void *node, VISIT visit, void *arg)
{
    const struct rim_request *r = arg;
    /* twalk_r() visits an inner node three times. The visit `postorder` comes between its
     * two subtrees, so the entries come in the order of their keys. */
    if (visit == postorder || visit == leaf) {
        pass_entry(r, *(struct rim_entry *const *)node);
    }
}

static void on_turn(void *arg);

static void arm(struct rim *rim)
{
    if (rim->turn == NULL) {
        rim->turn = rim->host->timer_start(rim->host, 0, on_turn, rim);
    }
}

static struct rim_request *
ask(struct mu_registry_store *s, enum rim_kind kind, size_t count)
{
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): it is an array of pointers */
    size_t entries_size = count * sizeof(struct rim_entry *);
    struct rim_request *r = plug_alloc(sizeof(*r) + entries_size);
    r->kind = kind;
    r->store = s;
    *s->rim->requests_end = r;
    s->rim->requests_end = &r->next;
    arm(s->rim);
    return r;
}

static void finish_recover(struct rim_request *r)
{
    struct mu_registry_store *s = r->store;
    if (r->status == 0 && s->map->writer != s) {
        r->status = MU_E_FENCED; /* another store has called recover meanwhile */
    }
    if (r->status == 0) {
        /* Fence the former writer before the new one begins. */
        for (struct mu_registry_store *o = s->rim->stores; o != NULL; o = o->next) {
            if (o->map == s->map && o->owes_fenced) {
                o->owes_fenced = false;
                o->events->fenced(o->arg);
            }
        }
        if (r->on_entry != NULL) {
            twalk_r(s->map->root, on_node, r);
        }
        s->is_recovered = true;
    }
    r->done(r->arg, r->status, r->status == 0 ? NULL : mu_strerror(r->status));
}

static void finish_commit(struct rim_request *r)
{
    for (size_t i = 0; i < r->count; i++) {
        if (r->status == 0) {
            apply(r->store->map, r->entries[i]);
        } else {
            free(r->entries[i]);
        }
    }
    r->done(r->arg, r->status, r->status == 0 ? NULL : mu_strerror(r->status));
}

static void finish_close(struct rim_request *r)
{
    struct mu_registry_store *s = r->store;
    PLUG_UNLINK(&s->rim->stores, s);
    if (s->map->writer == s) {
        s->map->writer = NULL;
    }
    free(s);
    if (r->closed != NULL) {
        r->closed(r->arg);
    }
}

/* Answer the requests. If a callback makes a new request, that request waits for the next
 * call of on_turn(). */
static void on_turn(void *arg)
{
    struct rim *rim = arg;
    rim->turn = NULL;
    rim->host->begin_work(rim->host, "answers of the registry");
    free_loans(rim);
    struct rim_request *r = rim->requests, **end = rim->requests_end;
    rim->requests = NULL;
    rim->requests_end = &rim->requests;
    while (r != NULL) {
        struct rim_request *next = r->next;
        switch (r->kind) {
        case RIM_RECOVER:
            finish_recover(r);
            break;
        case RIM_COMMIT:
            finish_commit(r);
            break;
        case RIM_CLOSE:
            finish_close(r);
            break;
        }
        free(r);
        r = next;
        if (r != NULL && !rim->host->has_time(rim->host)) {
            /* The rest stays ahead of the requests that the callbacks have made. */
            *end = rim->requests;
            rim->requests_end = rim->requests != NULL ? rim->requests_end : end;
            rim->requests = r;
            arm(rim);
            break;
        }
    }
    /* If a callback has made another request, rim->turn is set, and the stop waits until
     * that request is answered. */
    if (rim->is_stopping && rim->stores == NULL && rim->turn == NULL) {
        rim->is_stopping = false;
        rim->stopped_cb(rim->stopped_arg);
    }
}

static int rim_open(void *instance,
                    const char *name,
                    const struct mu_registry_events *events,
                    void *arg,
                    struct mu_registry_store **out,
                    struct mu_error *err)
{
    struct rim *rim = instance;
    if (name[0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "registry in_memory: a store needs a name");
    }
    struct rim_map *m = rim->maps;
    while (m != NULL && strcmp(m->name, name) != 0) {
        m = m->next;
    }
    if (m == NULL) {
        m = plug_alloc(sizeof(*m) + strlen(name) + 1);
        memcpy(m->name, name, strlen(name) + 1);
        m->next = rim->maps;
        rim->maps = m;
    }
    struct mu_registry_store *s = plug_alloc(sizeof(*s));
    *s = (struct mu_registry_store){
        .next = rim->stores, .rim = rim, .map = m, .events = events, .arg = arg};
    rim->stores = s;
    *out = s;
    return 0;
}

static int rim_recover(struct mu_registry_store *s,
                       uint64_t epoch,
                       mu_registry_entry_cb on_entry,
                       mu_registry_done_cb cb,
                       void *arg,
                       struct mu_error *err)
{
    if (s->is_closing) {
        return mu_fail(err, -ECANCELED, "registry in_memory: the store is closing");
    }
    struct rim_request *r = ask(s, RIM_RECOVER, 0);
    r->on_entry = on_entry;
    r->done = cb;
    r->arg = arg;
    struct rim_map *m = s->map;
    /* A later leader has taken this store. on_turn() reports the error to the
     * callback. */
    if (epoch < m->epoch) {
        r->status = MU_E_FENCED;
        return 0;
    }
    m->epoch = epoch;
    if (m->writer != NULL && m->writer != s) {
        /* A store whose recover has not succeeded does not lead, so it needs no event. */
        m->writer->owes_fenced = m->writer->is_recovered;
    }
    m->writer = s;
    /* The store must not commit until the core has received the stored entries. */
    s->is_recovered = false;
    s->owes_fenced = false;
    return 0;
}

static struct rim_entry *copy_op(const struct mu_registry_op *op)
{
    size_t key_size = strlen(op->key) + 1;
    size_t value_len = op->value != NULL ? op->value_len : 0;
    const char *value = op->value != NULL ? op->value : "";
    const char *slash = strrchr(op->key, '/');
    size_t cut_len = slash != NULL ? strlen(slash + 1) : 0;
    const char *cut = cut_len > 0 && cut_len <= UINT8_MAX && value_len <= SMALL_BYTES
                          ? memmem(value, value_len, slash + 1, cut_len)
                          : NULL;
    size_t head = cut != NULL ? (size_t)(cut - value) : 0;
    cut_len = cut != NULL ? cut_len : 0;
    struct rim_entry *e = plug_alloc(sizeof(*e) + key_size + value_len - cut_len);
    e->value_len =
        (uint32_t)(value_len - cut_len); /* mu_registry_check_ops() limits it */
    e->cut_at = (uint16_t)head;
    e->cut_len = (uint8_t)cut_len;
    e->is_removal = op->value == NULL;
    memcpy(e->key, op->key, key_size);
    memcpy(e->key + key_size, value, head);
    memcpy(e->key + key_size + head, value + head + cut_len, e->value_len - head);
    return e;
}

static int rim_commit(struct mu_registry_store *s,
                      const struct mu_registry_op *ops,
                      size_t count,
                      mu_registry_done_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    if (s->is_closing) {
        return mu_fail(err, -ECANCELED, "registry in_memory: the store is closing");
    }
    if (!s->is_recovered) {
        return mu_fail(err, MU_E_INVALID, "registry in_memory: commit before recover");
    }
    int rc = mu_registry_check_ops(ops, count, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "registry in_memory");
    }
    struct rim_request *r = ask(s, RIM_COMMIT, count);
    r->done = cb;
    r->arg = arg;
    r->status = s->map->writer == s ? 0 : MU_E_FENCED;
    r->count = count;
    for (size_t i = 0; i < count; i++) {
        r->entries[i] = copy_op(&ops[i]);
    }
    return 0;
}

struct rim_bound {
    const char *after;
    const struct rim_entry **least; /* of the greater entries that the search has met */
};

/* This never reports a match, so tfind() descends to the gap behind `after`. The last
 * greater entry on that path is the next entry. */
static int by_bound(const void *key, const void *entry)
{
    const struct rim_bound *b = key;
    const struct rim_entry *e = entry;
    if (strcmp(b->after, e->key) >= 0) {
        return 1;
    }
    *b->least = e;
    return -1;
}

static int rim_next(struct mu_registry_store *s,
                    const char *after,
                    struct mu_registry_op *out,
                    struct mu_error *err)
{
    if (s->is_closing || !s->is_recovered) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "registry in_memory: the store is not recovered");
    }
    if (s->map->writer != s) {
        return mu_fail(err, MU_E_FENCED,
                       "registry in_memory: this store is not the writer any more");
    }
    const struct rim_entry *e = NULL;
    (void)tfind(&(struct rim_bound){after, &e}, &s->map->root, by_bound);
    if (e == NULL) {
        return 0;
    }
    struct rim_loan *loan =
        plug_alloc(sizeof(*loan) + (e->cut_len > 0 ? whole_len(e) : 0));
    loan->next = s->rim->loans;
    s->rim->loans = loan;
    arm(s->rim);
    *out = (struct mu_registry_op){e->key, value_of(e, loan->value), whole_len(e)};
    return 1;
}

static void rim_close(struct mu_registry_store *s, mu_cb closed_cb, void *arg)
{
    s->is_closing = true;
    struct rim_request *r = ask(s, RIM_CLOSE, 0);
    r->closed = closed_cb;
    r->arg = arg;
}

static int rim_create(const struct mu_host *host,
                      const struct mu_flags *values,
                      void **out_instance,
                      struct mu_error *err)
{
    if (mu_flags_int(values, "quorum") < 1) {
        return mu_fail(err, MU_E_INVALID, "--quorum must be at least 1");
    }
    struct rim *rim = plug_alloc(sizeof(*rim));
    rim->host = host;
    rim->requests_end = &rim->requests;
    *out_instance = rim;
    return 0;
}

static void rim_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct rim *rim = instance;
    rim->is_stopping = true;
    rim->stopped_cb = stopped_cb;
    rim->stopped_arg = arg;
    for (struct mu_registry_store *s = rim->stores; s != NULL; s = s->next) {
        if (!s->is_closing) {
            rim_close(s, NULL, NULL);
        }
    }
    /* Schedule on_turn() even if no store has made a request, so that stopped_cb is
     * called. */
    arm(rim);
}

static void rim_destroy(void *instance)
{
    struct rim *rim = instance;
    if (rim == NULL) {
        return;
    }
    free_loans(rim);
    while (rim->maps != NULL) {
        struct rim_map *m = rim->maps;
        rim->maps = m->next;
        tdestroy(m->root, free);
        free(m);
    }
    free(rim);
}

static const struct mu_registry_ops rim_ops = {
    .struct_size = sizeof(struct mu_registry_ops),
    .open = rim_open,
    .recover = rim_recover,
    .commit = rim_commit,
    .close = rim_close,
    .bits = MU_REGISTRY_PRIVATE,
    .next = rim_next,
};

MU_PLUGIN_DEFINE(registry_in_memory) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_REGISTRY,
    .name = "in_memory",
    .version = MU_PLUGIN_VERSION,
    .summary = "keeps the state of the cluster in this process only",
    .flags = rim_flags,
    .ops = &rim_ops,
    .create = rim_create,
    .start = plug_start_nothing,
    .stop = rim_stop,
    .destroy = rim_destroy,
};
