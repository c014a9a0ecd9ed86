/* The file of a backup, and the warden that saves and restores it. The stores are real.
 * The registry and the timers are fakes, so a test can end a leadership after any
 * callback. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <errno.h>

#include "base/alloc.h"
#include "base/list.h"
#include "base/vec.h"
#include "store/registry_store.h"
#include "store/warden.h"

/* JOBS is the store of a framework that has no fixed place in the file. */
enum { JOBS = BACKUP_STORES, STORES };
static const char *store_names[STORES] = {"master", "apps", "jobs"};

static size_t store_of(const char *name)
{
    size_t i = 0;
    while (i < JOBS && strcmp(name, store_names[i]) != 0) {
        i++;
    }
    return i;
}

/* ---- a registry that answers from the loop ---- */

struct pair {
    char *key, *value;
    size_t len;
};

struct mu_registry_store {
    struct world *world;
    MU_VEC(struct pair) pairs; /* sorted; they outlive a process */
    size_t calls;              /* not answered */
    bool is_recovered;
};

struct owner {
    struct registry_store *store;
    struct mu_buf seen; /* the keys, and the first byte of each value */
    bool is_loaded;
    int status;
    size_t committed;
};

struct world {
    struct mu_host host;
    struct mu_list timers;
    size_t store_count; /* without or with JOBS */
    struct mu_registry_store disks[STORES];
    bool is_dead;     /* calls that are under way store nothing */
    int commit_error; /* of all commits */
    int recover_error;
    bool is_clock_stopped; /* timers with a delay never fire */
    bool are_jobs_silent;  /* their store is never recovered */
    struct owner owners[STORES];
    struct warden *warden;
    struct warden_config cfg;
    const char *other[STORES]; /* what a search finds */
    size_t abdications;
    char *failure;
    /* The answer to a save or restore: */
    bool is_answered;
    int status;
    struct mu_buf file;
};

struct mu_timer {
    struct mu_list link;
    mu_cb cb;
    void *arg;
};

static struct mu_timer *
timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct world *w = h->impl;
    struct mu_timer *t = MU_NEW(struct mu_timer);
    *t = (struct mu_timer){.cb = cb, .arg = arg};
    mu_list_init(&t->link);
    if (delay_ms == 0 || !w->is_clock_stopped) {
        mu_list_append(&w->timers, &t->link);
    }
    return t;
}

static void timer_cancel(const struct mu_host *h, struct mu_timer *t)
{
    (void)h;
    if (t != NULL) {
        mu_list_remove(&t->link);
        free(t);
    }
}

/* Run at most `count` callbacks. Return true if more are left. */
static bool run_some(struct world *w, size_t count)
{
    for (struct mu_list *node; count > 0 && (node = mu_list_pop(&w->timers)) != NULL;
         count--) {
        mu_auto_free struct mu_timer *t = mu_list_entry(node, struct mu_timer, link);
        t->cb(t->arg);
    }
    return !mu_list_empty(&w->timers);
}

static void run(struct world *w)
{
    assert_false(run_some(w, 100000));
}

static int64_t wall_ms(const struct mu_host *h)
{
    (void)h;
    return 1234;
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

static struct pair pair_of(const char *key, const void *value, size_t len)
{
    struct pair p = {mu_xstrdup(key), NULL, len};
    if (value != NULL) {
        p.value = memcpy(mu_xalloc(len + 1), value, len);
    }
    return p;
}

/* This takes the pair. */
static void apply(struct mu_registry_store *d, struct pair p)
{
    size_t at = 0;
    while (at < d->pairs.count && strcmp(d->pairs.v[at].key, p.key) < 0) {
        at++;
    }
    if (at < d->pairs.count && strcmp(d->pairs.v[at].key, p.key) == 0) {
        free(d->pairs.v[at].key);
        free(d->pairs.v[at].value);
        MU_VEC_REMOVE(&d->pairs, at);
    }
    if (p.value == NULL) {
        free(p.key);
        return;
    }
    MU_VEC_PUSH(&d->pairs, p);
    memmove(&d->pairs.v[at + 1], &d->pairs.v[at], (d->pairs.count - 1 - at) * sizeof(p));
    d->pairs.v[at] = p;
}

static bool has_next;

struct call {
    struct mu_registry_store *disk;
    bool is_recover;
    mu_registry_entry_cb on_entry;
    mu_registry_done_cb cb;
    void *arg;
    MU_VEC(struct pair) ops;
};

static void on_call(void *arg)
{
    mu_auto_free struct call *c = arg;
    struct mu_registry_store *d = c->disk;
    const struct world *w = d->world;
    int status = w->is_dead      ? -ECANCELED
                 : c->is_recover ? w->recover_error
                                 : w->commit_error;
    for (size_t i = 0; i < c->ops.count; i++) {
        if (status == 0) {
            apply(d, c->ops.v[i]);
        } else {
            free(c->ops.v[i].key);
            free(c->ops.v[i].value);
        }
    }
    MU_VEC_RELEASE(&c->ops);
    for (size_t i = 0; status == 0 && c->on_entry != NULL && i < d->pairs.count; i++) {
        c->on_entry(c->arg, d->pairs.v[i].key, d->pairs.v[i].value, d->pairs.v[i].len);
    }
    d->is_recovered = c->is_recover ? status == 0 : d->is_recovered;
    d->calls--;
    c->cb(c->arg, status, status == 0 ? NULL : "the fake fails");
}

static struct call *call(struct mu_registry_store *d, mu_registry_done_cb cb, void *arg)
{
    struct call *c = MU_NEW(struct call);
    *c = (struct call){.disk = d, .cb = cb, .arg = arg};
    d->calls++;
    (void)timer_start(&d->world->host, 0, on_call, c);
    return c;
}

static int fake_open(void *instance,
                     const char *name,
                     const struct mu_registry_events *events,
                     void *arg,
                     struct mu_registry_store **out,
                     struct mu_error *err)
{
    struct world *w = instance;
    (void)events;
    (void)arg;
    (void)err;
    *out = &w->disks[store_of(name)];
    return 0;
}

static int fake_recover(struct mu_registry_store *d,
                        uint64_t epoch,
                        mu_registry_entry_cb on_entry,
                        mu_registry_done_cb cb,
                        void *arg,
                        struct mu_error *err)
{
    (void)err;
    assert_int_equal(epoch, 7);
    assert_int_equal(d->calls, 0); /* a real registry may abort them */
    assert_true(on_entry == NULL || !has_next);
    d->is_recovered = false;
    struct call *c = call(d, cb, arg);
    c->is_recover = true;
    c->on_entry = on_entry;
    return 0;
}

static int fake_commit(struct mu_registry_store *d,
                       const struct mu_registry_op *ops,
                       size_t count,
                       mu_registry_done_cb cb,
                       void *arg,
                       struct mu_error *err)
{
    assert_true(d->is_recovered);
    assert_int_equal(mu_registry_check_ops(ops, count, err), 0);
    struct call *c = call(d, cb, arg);
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++) {
        const struct pair p = pair_of(ops[i].key, ops[i].value, ops[i].value_len);
        MU_VEC_PUSH(&c->ops, p);
        bytes += ops[i].value_len;
    }
    assert_true(bytes < 2 * STAGING_PIECE_BYTES);
    return 0;
}

static void fake_close(struct mu_registry_store *d, mu_cb cb, void *arg)
{
    (void)timer_start(&d->world->host, 0, cb, arg);
}

static int fake_next(struct mu_registry_store *d,
                     const char *after,
                     struct mu_registry_op *out,
                     struct mu_error *err)
{
    (void)err;
    assert_true(d->is_recovered);
    for (size_t i = 0; i < d->pairs.count; i++) {
        const struct pair *p = &d->pairs.v[i];
        if (strcmp(p->key, after) > 0) {
            *out = (struct mu_registry_op){p->key, p->value, p->len};
            return 1;
        }
    }
    return 0;
}

/* main() runs some tests again with the method `next`. */
static struct mu_registry_ops fake_ops = {.struct_size = sizeof(fake_ops),
                                          .open = fake_open,
                                          .recover = fake_recover,
                                          .commit = fake_commit,
                                          .close = fake_close};

/* ---- a process with two owners ---- */

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct owner *o = arg;
    (void)mu_buf_printf(&o->seen, "%s=%.*s ", key, len > 0, (const char *)value);
}

static void on_recovered(void *arg, int status, const char *text)
{
    struct owner *o = arg;
    (void)text;
    o->is_loaded = status == 0;
    o->status = status;
}

static void on_committed(void *arg, uint64_t token, int status, const char *text)
{
    struct owner *o = arg;
    (void)text;
    assert_int_equal(token, o->committed++);
    o->status = status;
}

static void on_fenced(void *arg)
{
    struct owner *o = arg;
    o->is_loaded = false;
}

static const struct registry_store_events events = {on_entry, on_recovered, on_committed,
                                                    on_fenced};

static void on_search(void *arg, const char *store)
{
    struct world *w = arg;
    warden_searched(w->warden, w->other[store_of(store)]);
}

static void on_abdicate(void *arg)
{
    struct world *w = arg;
    w->abdications++;
    for (size_t i = 0; i < w->store_count; i++) {
        registry_store_drop(w->owners[i].store);
        w->owners[i].is_loaded = false;
    }
}

static void on_failed(void *arg, const char *text)
{
    struct world *w = arg;
    w->failure = mu_xstrdup(text);
}

static void on_answer(void *arg, int status, const char *text, struct mu_buf *file)
{
    struct world *w = arg;
    assert_false(w->is_answered);
    assert_true(status == 0 || text[0] != '\0');
    w->is_answered = true;
    w->status = status;
    if (file != NULL) {
        mu_buf_release(&w->file);
        w->file = *file;
        *file = (struct mu_buf){0};
    }
}

/* Start a process, which is elected at once. */
static void begin(struct world *w)
{
    w->is_dead = false;
    for (size_t i = 0; i < w->store_count; i++) {
        struct owner *o = &w->owners[i];
        *o = (struct owner){0};
        mu_buf_init(&o->seen, 1 << 20);
        o->store =
            registry_store_create(&w->host, &fake_ops, w, store_names[i], &events, o);
        w->cfg.stores[i] = o->store;
    }
    w->warden = warden_create(&w->cfg);
    for (size_t i = 0; i < w->store_count; i++) {
        if (i != JOBS || !w->are_jobs_silent) {
            registry_store_recover(w->owners[i].store, 7);
        }
    }
}

static void on_stopped(void *arg)
{
    (void)arg;
}

static void die(struct world *w)
{
    w->is_dead = true;
    for (size_t i = 0; i < w->store_count; i++) {
        registry_store_stop(w->owners[i].store, on_stopped, NULL);
    }
    run(w);
    warden_destroy(w->warden);
    for (size_t i = 0; i < w->store_count; i++) {
        registry_store_destroy(w->owners[i].store);
        mu_buf_release(&w->owners[i].seen);
    }
    free(mu_steal(&w->failure));
}

static struct world *world_create(void)
{
    struct world *w = MU_NEW(struct world);
    w->host = (struct mu_host){.impl = w,
                               .timer_start = timer_start,
                               .timer_cancel = timer_cancel,
                               .begin_work = begin_work,
                               .has_time = has_time,
                               .wall_ms = wall_ms,
                               .log = silent};
    mu_list_init(&w->timers);
    w->disks[BACKUP_MASTER].world = w->disks[BACKUP_APPS].world = w->disks[JOBS].world =
        w;
    w->store_count = BACKUP_STORES;
    w->cfg = (struct warden_config){.host = &w->host,
                                    .has_one_plugin = true,
                                    .search = on_search,
                                    .abdicate = on_abdicate,
                                    .failed = on_failed,
                                    .arg = w};
    return w;
}

static void world_destroy(struct world *w)
{
    die(w);
    for (size_t i = 0; i < w->store_count; i++) {
        while (w->disks[i].pairs.count > 0) {
            apply(&w->disks[i], pair_of(w->disks[i].pairs.v[0].key, NULL, 0));
        }
        MU_VEC_RELEASE(&w->disks[i].pairs);
    }
    mu_buf_release(&w->file);
    free(w);
}

static void put(struct world *w, size_t store, const char *key, char letter, size_t len)
{
    mu_auto_free char *value = memset(mu_xalloc(len + 1), letter, len);
    apply(&w->disks[store], pair_of(key, value, len));
}

static const char *seen(const struct world *w, size_t store)
{
    return w->owners[store].is_loaded ? mu_buf_str(&w->owners[store].seen) : "waits";
}

#define OLD_MASTER "agents/1=o agents/2=o quotas=o "
#define OLD_APPS "apps/a=o apps/b=o framework=f tasks/1=o "
#define NEW_MASTER "agents/1=n weights=n "
#define NEW_APPS "apps/b=n apps/c=n apps/d=n apps/e=n empty= framework=f "

static struct world *world_with_old_state(void)
{
    struct world *w = world_create();
    put(w, BACKUP_MASTER, "agents/1", 'o', 5);
    put(w, BACKUP_MASTER, "agents/2", 'o', 5);
    put(w, BACKUP_MASTER, "quotas", 'o', 5);
    put(w, BACKUP_APPS, "apps/a", 'o', 5);
    put(w, BACKUP_APPS, "apps/b", 'o', 5);
    put(w, BACKUP_APPS, "framework", 'f', 5);
    put(w, BACKUP_APPS, "tasks/1", 'o', 5);
    return w;
}

static void add_jobs(struct world *w, const char *key, char letter)
{
    w->store_count = STORES;
    put(w, JOBS, key, letter, 5);
}

static void save(struct world *w)
{
    struct mu_error err;
    w->is_answered = false;
    assert_int_equal(warden_save(w->warden, on_answer, w, &err), 0);
}

static void restore(struct world *w, const struct mu_buf *file, bool may_replace)
{
    struct mu_error err;
    w->is_answered = false;
    assert_int_equal(warden_restore(w->warden, (struct mu_slice){file->data, file->len},
                                    may_replace, on_answer, w, &err),
                     0);
}

/* With a large value_len, the staging and the change each need several commits. */
static struct mu_buf new_file_with(size_t value_len, bool has_jobs)
{
    struct world *w = world_create();
    if (has_jobs) {
        add_jobs(w, "new", 'n');
    }
    put(w, BACKUP_MASTER, "agents/1", 'n', 5);
    put(w, BACKUP_MASTER, "weights", 'n', 5);
    put(w, BACKUP_APPS, "apps/b", 'n', 5);
    put(w, BACKUP_APPS, "apps/c", 'n', value_len);
    put(w, BACKUP_APPS, "apps/d", 'n', value_len);
    put(w, BACKUP_APPS, "apps/e", 'n', value_len);
    put(w, BACKUP_APPS, "empty", 'n', 0);
    put(w, BACKUP_APPS, "framework", 'f', 5);
    begin(w);
    run(w);
    save(w);
    run(w);
    assert_int_equal(w->status, 0);
    struct mu_buf file = w->file;
    w->file = (struct mu_buf){0};
    world_destroy(w);
    return file;
}

static struct mu_buf new_file(size_t value_len)
{
    return new_file_with(value_len, false);
}

/* ---- the file ---- */

static void cut_and_change(bool has_jobs)
{
    struct mu_buf file = new_file_with(3, has_jobs);
    struct backup_file out;
    struct mu_error err;
    assert_int_equal(backup_file_decode(file.data, file.len, &out, &err), 0);
    const struct backup_counts n = backup_file_count(&out);
    assert_true(out.saved_ms == 1234 && n.apps == 4 && n.agents == 1 &&
                n.settings == (has_jobs ? 6 : 5));
    for (size_t i = 0; i < file.len; i++) {
        mu_auto_free char *cut = memcpy(mu_xalloc(i + 1), file.data, i);
        assert_int_equal(backup_file_decode(cut, i, &out, &err), MU_E_CORRUPT);
        file.data[i] ^= 0x10;
        assert_true(backup_file_decode(file.data, file.len, &out, &err) < 0);
        file.data[i] ^= 0x10;
    }
    file.data[strlen("Muster backup ")] = '3';
    assert_int_equal(backup_file_decode(file.data, file.len, &out, &err),
                     MU_E_UNSUPPORTED);
    assert_int_equal(backup_file_decode("{\"apps\": []}", 12, &out, &err), MU_E_INVALID);
    mu_buf_release(&file);
}

static void a_file_that_is_cut_or_changed_at_any_byte_is_refused(void **state)
{
    (void)state;
    cut_and_change(false);
    cut_and_change(true);
}

static void entries_that_a_restore_could_not_finish_are_refused(void **state)
{
    (void)state;
    char long_key[MU_REGISTRY_KEY_MAX + 2] = {0};
    memset(long_key, 'z', sizeof(long_key) - 1);
    mu_auto_free char *value = mu_xcalloc(MU_REGISTRY_VALUE_MAX + 1, 1);
    const struct {
        const char *first, *second;
        size_t len;
    } cases[] = {{"b", "a", 1},      {"a", "a", 1},
                 {"", "a", 1},       {"!restore", "a", 1},
                 {"a", long_key, 1}, {"a", "b", MU_REGISTRY_VALUE_MAX + 1}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_buf list, file;
        mu_buf_init(&list, 1 << 24);
        mu_buf_init(&file, 1 << 24);
        backup_entries_append(&list, cases[i].first, value, 1);
        backup_entries_append(&list, cases[i].second, value, cases[i].len);
        struct backup_file content = {.stores[BACKUP_APPS] = {list.data, list.len}};
        struct mu_error err;
        for (uint32_t crc = 0; backup_file_encode_part(&content, 7, &crc, &file);) {
        }
        assert_int_equal(backup_file_decode(file.data, file.len, &content, &err),
                         MU_E_CORRUPT);
        mu_buf_release(&list);
        mu_buf_release(&file);
    }
}

/* ---- save ---- */

static void commit(struct world *w, enum backup_store store, const char *key, uint64_t n)
{
    const struct mu_registry_op ops[] = {{key, "x", 1}, {"agents/2", NULL, 0}};
    registry_store_commit(w->owners[store].store, ops, MU_COUNT_OF(ops), n);
}

static void a_save_has_all_earlier_commits_and_no_later_one(void **state)
{
    (void)state;
    struct world *w = world_with_old_state();
    begin(w);
    run(w);
    commit(w, BACKUP_APPS, "apps/before", 0);
    save(w);
    commit(w, BACKUP_APPS, "apps/after", 1);
    commit(w, BACKUP_MASTER, "agents/after", 0);
    commit(w, BACKUP_APPS, "apps/later", 2);
    run(w);
    assert_true(w->is_answered && w->status == 0);
    assert_non_null(memmem(w->file.data, w->file.len, "apps/before", 11));
    assert_non_null(memmem(w->file.data, w->file.len, "agents/2", 8));
    assert_null(memmem(w->file.data, w->file.len, "after", 5));
    assert_int_equal(w->owners[BACKUP_APPS].committed, 3);
    assert_string_equal(seen(w, BACKUP_APPS), OLD_APPS); /* the owner got nothing twice */
    die(w);
    begin(w);
    run(w);
    assert_string_equal(seen(w, BACKUP_MASTER), "agents/1=o agents/after=x quotas=o ");
    assert_non_null(strstr(seen(w, BACKUP_APPS), "apps/later=x"));
    world_destroy(w);
}

static void a_leadership_may_end_at_any_point_of_a_save(void **state)
{
    (void)state;
    struct world *w = world_with_old_state();
    bool is_cut = true;
    for (size_t steps = 0; is_cut; steps++) {
        begin(w);
        run(w);
        save(w);
        (void)run_some(w, steps);
        is_cut = !w->is_answered;
        on_abdicate(w);
        run(w);
        assert_true(w->is_answered);
        assert_int_equal(w->status, is_cut ? MU_E_UNAVAILABLE : 0);
        die(w);
    }
    begin(w);
    run(w);
    world_destroy(w);
}

static void a_failed_save_leaves_no_leader_that_cannot_write(void **state)
{
    (void)state;
    struct world *w = world_with_old_state();
    begin(w);
    run(w);
    int *error = has_next ? &w->commit_error : &w->recover_error;
    /* A full disk is repaired under the same leadership. */
    *error = -ENOSPC;
    save(w);
    while (!w->is_answered) {
        (void)run_some(w, 1);
    }
    assert_int_equal(w->status, MU_E_UNAVAILABLE);
    *error = 0;
    run(w);
    commit(w, BACKUP_APPS, "apps/x", 0);
    run(w);
    assert_true(w->owners[BACKUP_APPS].is_loaded && w->owners[BACKUP_APPS].status == 0);

    *error = -EIO;
    save(w);
    run(w);
    assert_int_equal(w->status, MU_E_UNAVAILABLE);
    assert_false(w->owners[BACKUP_APPS].is_loaded);
    world_destroy(w);
}

/* ---- restore ---- */

/* An owner must never see a mixture, also if its leader dies right afterwards. */
static void check_owners(const struct world *w, bool is_new)
{
    if (w->owners[BACKUP_MASTER].is_loaded) {
        assert_string_equal(seen(w, BACKUP_MASTER), is_new ? NEW_MASTER : OLD_MASTER);
    }
    if (w->owners[BACKUP_APPS].is_loaded) {
        assert_string_equal(seen(w, BACKUP_APPS), is_new ? NEW_APPS : OLD_APPS);
    }
    if (w->owners[JOBS].is_loaded) {
        assert_string_equal(seen(w, JOBS), is_new ? "new=n " : "old=o ");
    }
}

static void kill_two_leaders_everywhere(bool has_jobs)
{
    struct mu_buf file = new_file_with(STAGING_PIECE_BYTES * 2 / 3, has_jobs);
    size_t outcomes[2] = {0};
    bool first_was_busy = true;
    for (size_t first = 0; first_was_busy; first++) {
        bool second_was_busy = true;
        for (size_t second = 0; second_was_busy; second++) {
            struct world *w = world_with_old_state();
            if (has_jobs) {
                add_jobs(w, "old", 'o');
            }
            begin(w);
            run(w);
            restore(w, &file, true);
            first_was_busy = run_some(w, first);
            bool is_new = strcmp(w->disks[BACKUP_APPS].pairs.v[0].key, "!restore") == 0;
            die(w);
            assert_true(w->is_answered);
            assert_true(w->status == MU_E_UNKNOWN_OUTCOME ||
                        w->status == (is_new ? 0 : MU_E_UNAVAILABLE));
            begin(w);
            second_was_busy = run_some(w, second);
            check_owners(w, is_new);
            bool was_told = w->owners[BACKUP_MASTER].is_loaded;
            die(w);
            begin(w);
            run(w);
            /* One leader learns of the restore, and the news does not last for ever. */
            bool is_told = registry_store_is_restored(w->owners[BACKUP_MASTER].store);
            assert_true(was_told || is_told == is_new);
            assert_true(second_was_busy || !is_told);
            assert_true(w->owners[0].is_loaded && w->owners[1].is_loaded);
            assert_int_equal(w->owners[JOBS].is_loaded, has_jobs);
            check_owners(w, is_new);
            outcomes[is_new]++;
            world_destroy(w);
        }
    }
    assert_true(outcomes[false] > 10 && outcomes[true] > 10);
    mu_buf_release(&file);
}

static void a_restore_is_all_or_nothing_wherever_two_leaders_die(void **state)
{
    (void)state;
    kill_two_leaders_everywhere(false);
    kill_two_leaders_everywhere(true);
}

static void a_restore_is_news_until_the_owner_has_stored_something(void **state)
{
    (void)state;
    struct mu_buf file = new_file(3);
    struct world *w = world_with_old_state();
    w->is_clock_stopped = true;
    begin(w);
    run(w);
    restore(w, &file, true);
    run(w);
    for (int leader = 0; leader < 3; leader++) {
        die(w);
        w->commit_error = 0;
        begin(w);
        run(w);
        assert_int_equal(registry_store_is_restored(w->owners[BACKUP_MASTER].store),
                         leader < 2);
        w->commit_error = leader == 0 ? -ENOSPC : 0;
        commit(w, BACKUP_MASTER, "agents/1", 0);
        run(w);
    }
    world_destroy(w);
    mu_buf_release(&file);
}

static void a_leader_that_lacks_a_store_leaves_the_restore_to_another(void **state)
{
    (void)state;
    struct mu_buf file = new_file_with(3, true);
    struct world *w = world_with_old_state();
    add_jobs(w, "old", 'o');
    begin(w);
    run(w);
    restore(w, &file, true);
    run(w);
    die(w);
    w->store_count = BACKUP_STORES;
    w->cfg.stores[JOBS] = NULL;
    begin(w);
    run(w);
    bool has_said = w->failure != NULL && strstr(w->failure, "'jobs'") != NULL;
    die(w);
    w->store_count = STORES;
    begin(w);
    run(w);
    assert_string_equal(seen(w, JOBS), "new=n ");
    assert_true(has_said);
    world_destroy(w);
    mu_buf_release(&file);
}

static void another_store_changes_the_file_only_if_it_has_entries(void **state)
{
    (void)state;
    struct mu_buf plain = new_file(3), with_jobs = new_file_with(3, true);
    struct world *w = world_create();
    struct mu_error err;
    begin(w);
    run(w);
    assert_int_equal(warden_restore(w->warden,
                                    (struct mu_slice){with_jobs.data, with_jobs.len},
                                    true, on_answer, w, &err),
                     MU_E_UNSUPPORTED);
    assert_non_null(strstr(err.text, "'jobs'"));
    die(w);
    add_jobs(w, "old", 'o');
    begin(w);
    run(w);
    restore(w, &plain, false);
    run(w);
    assert_int_equal(w->status, MU_E_EXISTS);
    restore(w, &plain, true);
    run(w);
    die(w);
    begin(w);
    run(w);
    assert_string_equal(seen(w, JOBS), "");
    save(w);
    run(w);
    assert_int_equal(w->file.len, plain.len);
    assert_memory_equal(w->file.data, plain.data, plain.len);
    world_destroy(w);
    mu_buf_release(&plain);
    mu_buf_release(&with_jobs);
}

static void a_restore_replaces_state_only_if_it_may(void **state)
{
    (void)state;
    struct mu_buf file = new_file(3);
    const struct {
        enum backup_store store;
        const char *key;
        int status;
    } cases[] = {{BACKUP_APPS, "apps/a", MU_E_EXISTS},
                 {BACKUP_APPS, "groups/g", MU_E_EXISTS},
                 {BACKUP_MASTER, "quotas", MU_E_EXISTS},
                 {BACKUP_MASTER, "agents/1", 0},
                 {BACKUP_APPS, "framework", 0}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world *w = world_create();
        put(w, cases[i].store, cases[i].key, 'o', 1);
        begin(w);
        run(w);
        restore(w, &file, false);
        run(w);
        assert_int_equal(w->status, cases[i].status);
        assert_int_equal(w->abdications, cases[i].status == 0);
        assert_true(cases[i].status == 0 ||
                    w->disks[0].pairs.count + w->disks[1].pairs.count == 1);
        world_destroy(w);
    }
    mu_buf_release(&file);
}

static void a_restore_that_may_not_replace_undoes_no_acknowledged_change(void **state)
{
    (void)state;
    struct mu_buf file = new_file(STAGING_PIECE_BYTES);
    size_t outcomes[2] = {0};
    bool is_late = false;
    for (size_t i = 0; !is_late; i++) {
        bool is_app = i % 2 == 0;
        struct world *w = world_create();
        begin(w);
        run(w);
        restore(w, &file, false);
        (void)run_some(w, i / 2);
        is_late = w->is_answered;
        if (!is_late) {
            commit(w, BACKUP_APPS, is_app ? "apps/mine" : "framework", 0);
        }
        run(w);
        bool must_stay = is_app && w->owners[BACKUP_APPS].committed == 1;
        assert_int_equal(w->status, must_stay ? MU_E_EXISTS : 0);
        assert_true(!must_stay || w->disks[0].pairs.count + w->disks[1].pairs.count == 1);
        die(w);
        begin(w);
        run(w);
        assert_string_equal(seen(w, BACKUP_APPS), must_stay ? "apps/mine=x " : NEW_APPS);
        outcomes[must_stay] += is_app && !is_late;
        world_destroy(w);
    }
    assert_true(outcomes[false] > 0 && outcomes[true] > 10);
    mu_buf_release(&file);
}

/* The disk has space again, but three pieces of the file are still on it. */
static struct world *world_after_a_failed_staging(void)
{
    struct mu_buf large = new_file(STAGING_PIECE_BYTES);
    struct world *w = world_with_old_state();
    begin(w);
    run(w);
    restore(w, &large, true);
    while (w->disks[BACKUP_APPS].pairs.count < 4 + 3) {
        (void)run_some(w, 1);
    }
    w->commit_error = -ENOSPC;
    while (!w->is_answered) {
        (void)run_some(w, 1);
    }
    assert_true(w->status == MU_E_UNAVAILABLE && w->abdications == 0);
    w->commit_error = 0;
    mu_buf_release(&large);
    return w;
}

static void a_leader_deletes_the_pieces_of_its_failed_staging(void **state)
{
    (void)state;
    struct world *w = world_after_a_failed_staging();
    run(w);
    assert_int_equal(w->disks[BACKUP_APPS].pairs.count, 4);
    world_destroy(w);
}

static void a_failed_staging_harms_no_save_and_no_later_restore(void **state)
{
    (void)state;
    struct mu_buf small = new_file(3);
    struct world *w = world_after_a_failed_staging();
    /* The first deletion finds the store under repair, and is not repeated. */
    w->is_clock_stopped = true;
    run(w);
    assert_int_equal(w->disks[BACKUP_APPS].pairs.count, 4 + 3);
    w->is_clock_stopped = false;
    save(w);
    run(w);
    assert_true(w->status == 0 && w->file.len < 1000);
    restore(w, &small, true);
    run(w);
    die(w);
    /* The next leader has no space, and says so. The one after it finishes. */
    w->commit_error = -ENOSPC;
    begin(w);
    while (w->owners[BACKUP_MASTER].status == 0) {
        assert_true(run_some(w, 1));
    }
    assert_int_equal(w->owners[BACKUP_MASTER].status, -ENOSPC);
    die(w);
    w->commit_error = 0;
    begin(w);
    run(w);
    assert_string_equal(seen(w, BACKUP_MASTER), NEW_MASTER);
    assert_string_equal(seen(w, BACKUP_APPS), NEW_APPS);
    assert_true(registry_store_is_restored(w->owners[BACKUP_MASTER].store));
    world_destroy(w);
    mu_buf_release(&small);
}

/* ---- a store that does not answer ---- */

static void restart(struct world *w, bool are_jobs_silent)
{
    die(w);
    w->store_count = STORES;
    w->are_jobs_silent = are_jobs_silent;
    begin(w);
    run(w);
}

static bool can_save(struct world *w)
{
    struct mu_error err;
    w->is_answered = false;
    int rc = warden_save(w->warden, on_answer, w, &err);
    run(w);
    return rc == 0 && w->status == 0;
}

static void a_store_that_was_never_written_holds_nothing_up(void **state)
{
    (void)state;
    struct mu_buf plain = new_file(3), with_jobs = new_file_with(3, true);
    struct world *w = world_with_old_state();
    struct mu_error err;
    begin(w);
    restart(w, true);
    assert_int_equal(warden_restore(w->warden,
                                    (struct mu_slice){with_jobs.data, with_jobs.len},
                                    true, on_answer, w, &err),
                     MU_E_UNAVAILABLE);
    restore(w, &plain, true);
    run(w);
    restart(w, true);
    assert_string_equal(seen(w, BACKUP_MASTER), NEW_MASTER);
    assert_string_equal(seen(w, BACKUP_APPS), NEW_APPS);
    assert_true(can_save(w));
    assert_int_equal(w->file.len, plain.len);
    assert_memory_equal(w->file.data, plain.data, plain.len);
    world_destroy(w);
    mu_buf_release(&plain);
    mu_buf_release(&with_jobs);
}

static void entries_that_backups_leave_out_hold_nothing_up_and_stay(void **state)
{
    (void)state;
    store_names[JOBS] = BACKUP_PLUGINS;
    struct mu_buf plain = new_file(3);
    struct world *w = world_with_old_state();
    begin(w);
    restart(w, false);
    registry_store_commit(w->owners[JOBS].store, &(struct mu_registry_op){"a/~1", "x", 1},
                          1, 0);
    run(w);
    restart(w, false);
    restart(w, true);
    assert_true(can_save(w));
    put(w, JOBS, "b/key", 'o', 1);
    restart(w, false);
    restart(w, true);
    assert_false(can_save(w));
    restart(w, false);
    restore(w, &plain, true);
    run(w);
    restart(w, false);
    assert_int_equal(w->disks[JOBS].pairs.count, 1);
    assert_string_equal(w->disks[JOBS].pairs.v[0].key, "a/~1");
    assert_true(can_save(w) && w->file.len == plain.len);
    assert_false(backup_is_setting(BACKUP_PLUGINS, "a/~1"));
    world_destroy(w);
    mu_buf_release(&plain);
    store_names[JOBS] = "jobs";
}

static void kill_the_first_writer_everywhere(bool is_saving)
{
    bool was_busy = true;
    for (size_t steps = 0; was_busy; steps++) {
        struct world *w = world_with_old_state();
        begin(w);
        restart(w, false);
        if (is_saving) {
            save(w); /* the note waits for this read */
        }
        commit(w, (enum backup_store)JOBS, "first", 0);
        commit(w, (enum backup_store)JOBS, "second", 1);
        was_busy = run_some(w, steps);
        assert_true(was_busy || w->owners[JOBS].committed == 2);
        restart(w, true);
        assert_string_equal(seen(w, BACKUP_APPS), OLD_APPS);
        assert_true(w->disks[JOBS].pairs.count == 0 || !can_save(w));
        world_destroy(w);
    }
}

static void a_written_store_is_never_left_out_wherever_its_writer_dies(void **state)
{
    (void)state;
    kill_the_first_writer_everywhere(false);
    kill_the_first_writer_everywhere(true);
}

static void a_store_gets_no_commit_that_the_apps_could_not_note(void **state)
{
    (void)state;
    struct world *w = world_with_old_state();
    begin(w);
    restart(w, false);
    w->commit_error = -EIO;
    commit(w, (enum backup_store)JOBS, "first", 0);
    (void)run_some(w, 1);
    w->commit_error = 0;
    run(w);
    assert_int_equal(w->owners[JOBS].status, -EIO);
    assert_int_equal(w->disks[JOBS].pairs.count, 0);
    assert_int_equal(w->disks[BACKUP_APPS].pairs.count, 4); /* the note has failed */
    world_destroy(w);
}

static void entries_without_a_note_are_not_left_out_for_long(void **state)
{
    (void)state;
    struct world *w = world_with_old_state();
    begin(w);
    restart(w, true);
    add_jobs(w, "old", 'o');
    registry_store_recover(w->owners[JOBS].store, 7);
    assert_false(can_save(w));
    assert_true(can_save(w));
    restart(w, true);
    assert_false(can_save(w));
    world_destroy(w);
}

/* ---- empty stores ---- */

enum { MASTER = 1 << BACKUP_MASTER, APPS = 1 << BACKUP_APPS, BOTH = MASTER | APPS };

static void an_empty_store_is_used_only_if_the_state_is_not_elsewhere(void **state)
{
    (void)state;
    const struct {
        enum warden_policy policy;
        bool has_two_plugins;
        unsigned own, other, exempt; /* which stores have entries, ... */
        unsigned loaded;
        bool fails;
    } cases[] = {
        {WARDEN_CHECK, .loaded = BOTH},
        {WARDEN_CHECK, .other = APPS, .fails = true},
        {WARDEN_CHECK, .other = MASTER, .fails = true},
        {WARDEN_CHECK, .own = BOTH, .other = BOTH, .loaded = BOTH},
        {WARDEN_CHECK, .own = APPS, .other = BOTH, .loaded = BOTH},
        {WARDEN_CHECK, true, .own = APPS, .other = BOTH, .loaded = APPS, .fails = true},
        {WARDEN_CHECK, .own = MASTER, .other = APPS, .loaded = MASTER, .fails = true},
        {WARDEN_CHECK, .other = BOTH, .exempt = BOTH, .loaded = BOTH},
        {WARDEN_START, .other = BOTH, .loaded = BOTH},
        {WARDEN_RESTORE, .loaded = 0},
        {WARDEN_RESTORE, .exempt = BOTH},
        {WARDEN_RESTORE, .own = APPS, .other = BOTH, .loaded = BOTH},
        {WARDEN_RESTORE, true, .own = APPS, .other = MASTER, .loaded = APPS},
    };
    struct mu_buf file = new_file(3);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world *w = world_create();
        w->cfg.policy = cases[i].policy;
        w->cfg.has_one_plugin = !cases[i].has_two_plugins;
        for (enum backup_store s = 0; s < BACKUP_STORES; s++) {
            if ((cases[i].own >> s & 1) != 0) {
                put(w, s, s == BACKUP_APPS ? "framework" : "agents/1", 'o', 1);
            }
            w->other[s] = (cases[i].other >> s & 1) != 0 ? "it is elsewhere" : NULL;
            w->cfg.is_exempt[s] = (cases[i].exempt >> s & 1) != 0;
        }
        begin(w);
        run(w);
        assert_int_equal(w->owners[BACKUP_MASTER].is_loaded * MASTER +
                             w->owners[BACKUP_APPS].is_loaded * APPS,
                         cases[i].loaded);
        assert_int_equal(w->failure != NULL, cases[i].fails);
        if (cases[i].loaded != BOTH && !cases[i].fails) {
            struct mu_error err;
            assert_int_equal(warden_save(w->warden, on_answer, w, &err), MU_E_CONFLICT);
            restore(w, &file, false);
            run(w);
            die(w);
            begin(w);
            run(w);
            assert_string_equal(seen(w, BACKUP_MASTER), NEW_MASTER);
            assert_string_equal(seen(w, BACKUP_APPS), NEW_APPS);
        }
        world_destroy(w);
    }
    mu_buf_release(&file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_that_is_cut_or_changed_at_any_byte_is_refused),
        cmocka_unit_test(entries_that_a_restore_could_not_finish_are_refused),
        cmocka_unit_test(a_save_has_all_earlier_commits_and_no_later_one),
        cmocka_unit_test(a_failed_save_leaves_no_leader_that_cannot_write),
        cmocka_unit_test(a_restore_is_all_or_nothing_wherever_two_leaders_die),
        cmocka_unit_test(a_restore_replaces_state_only_if_it_may),
        cmocka_unit_test(a_restore_is_news_until_the_owner_has_stored_something),
        cmocka_unit_test(a_leader_that_lacks_a_store_leaves_the_restore_to_another),
        cmocka_unit_test(another_store_changes_the_file_only_if_it_has_entries),
        cmocka_unit_test(a_restore_that_may_not_replace_undoes_no_acknowledged_change),
        cmocka_unit_test(a_leader_deletes_the_pieces_of_its_failed_staging),
        cmocka_unit_test(a_failed_staging_harms_no_save_and_no_later_restore),
        cmocka_unit_test(a_store_that_was_never_written_holds_nothing_up),
        cmocka_unit_test(a_written_store_is_never_left_out_wherever_its_writer_dies),
        cmocka_unit_test(entries_that_backups_leave_out_hold_nothing_up_and_stay),
        cmocka_unit_test(a_store_gets_no_commit_that_the_apps_could_not_note),
        cmocka_unit_test(entries_without_a_note_are_not_left_out_for_long),
        cmocka_unit_test(an_empty_store_is_used_only_if_the_state_is_not_elsewhere),
    };
    const struct CMUnitTest reads[] = {
        cmocka_unit_test(a_save_has_all_earlier_commits_and_no_later_one),
        cmocka_unit_test(a_failed_save_leaves_no_leader_that_cannot_write),
        cmocka_unit_test(a_restore_replaces_state_only_if_it_may),
        cmocka_unit_test(a_leadership_may_end_at_any_point_of_a_save),
    };
    int failed = cmocka_run_group_tests_name("without next", tests, NULL, NULL);
    has_next = true;
    fake_ops.next = fake_next;
    return failed + cmocka_run_group_tests_name("with next", reads, NULL, NULL);
}
