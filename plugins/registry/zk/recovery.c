/* See recovery.h. */
#include "recovery.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "kit/alloc.h"
#include "kit/list.h"
#include "privacy.h"
#include "reading.h"
#include "series.h"
#include "writer.h"

/* How many times the node `series` may be missing although the fence announces a series.
 * The node is missing for a good reason if another writer has just finished the series.
 * If it is missing again and again, the store is damaged. */
#define MISSED_MAX 3u
/* How many times the recovery tries again when ZooKeeper refuses a request. After that
 * the recovery fails, so that another master may try. The first pause lasts REFUSED_MS,
 * and each further pause is twice as long. */
#define REFUSED_MAX 3u
#define REFUSED_MS 1000u
#define DELETES_MAX 64u /* chunks that one request deletes */

struct zkr_recovery {
    mu_registry_entry_cb on_entry;
    mu_registry_done_cb cb;
    void *arg;
    /* False while the recovery waits for the session or for a retry. */
    bool is_running;
    size_t making; /* nodes that are being created */
    /* How many times ZooKeeper has refused a request. */
    unsigned refused;
    int64_t last_zxid; /* ZooKeeper's number of the change that wrote the node `last` */
    struct zkr_reading reading;
    /* A series that its writer has not finished. If series.count is 0, there is none. */
    struct zkr_ref series;
    uint64_t found_takeover_id; /* the TAKEOVER_ID of its writer: see layout.h */
    /* How many times the node `series` was missing. */
    unsigned missed;
    struct mu_registry_op *ops; /* the series' operations; they point into `reading` */
    size_t op_count;
};

static void get_fence(struct mu_registry_store *s);

/* ---- garbage ---- */

/* Return true if the chunk, such as "<set>-3", belongs to one of these sets. */
static bool is_used(const char *chunk, const char **sets, size_t count)
{
    const char *dash = strrchr(chunk, '-');
    if (dash == NULL) {
        return false;
    }
    char *set = plug_copy(chunk, (size_t)(dash - chunk));
    bool found = bsearch(&set, sets, count, sizeof(*sets), plug_compare_texts) != NULL;
    free(set);
    return found;
}

static void delete_chunks(struct mu_registry_store *s, char **names, size_t count)
{
    struct zks_op ops[DELETES_MAX + 1];
    char fence[ZKR_PATH_MAX];
    zkr_store_path(s, "/fence", fence);
    /* If another writer has taken the store in the meantime, ZooKeeper refuses the whole
     * request. */
    ops[0] = (struct zks_op){.kind = ZKS_OP_CHECK, .path = fence, .version = s->fence};
    for (size_t i = 0; i < count; i++) {
        char *path = plug_format("%s/chunks/%s", s->root, names[i]);
        ops[i + 1] = (struct zks_op){.kind = ZKS_OP_DELETE, .path = path, .version = -1};
    }
    zks_multi(s->session, ops, count + 1, zkr_on_answer, zkr_ask(s, NULL, NULL));
    for (size_t i = 0; i < count; i++) {
        free((void *)(uintptr_t)ops[i + 1].path);
    }
}

/* Delete the chunks that no entry and no series refers to. They belong to batches that
 * were never completed. Call this after reading the store, if this master is still the
 * store's writer. If a request fails, the next recovery deletes the chunks. */
static void zkr_garbage_delete(struct mu_registry_store *s, const struct zkr_reading *r)
{
    const char **sets = plug_alloc_array(r->count + 1, sizeof(*sets));
    char *garbage[DELETES_MAX];
    size_t count = r->count, found = 0, all = 0;
    for (size_t i = 0; i < count; i++) {
        sets[i] = r->items[i]->entry->ref.set;
    }
    qsort(sets, count, sizeof(*sets), plug_compare_texts);
    for (size_t i = 0; i < r->chunk_count; i++) {
        if (!is_used(r->chunks[i], sets, count)) {
            garbage[found++] = r->chunks[i];
            all++;
        }
        if (found == DELETES_MAX || (found > 0 && i + 1 == r->chunk_count)) {
            delete_chunks(s, garbage, found);
            found = 0;
        }
    }
    free(sets);
    if (all > 0) {
        s->host->log(s->host, MU_INFO, "registry: deleting data of unfinished changes",
                     "store=%s count=%zu", s->name, all);
    }
}

/* A callback may call recover or close. Such a call sets s->turn, and the loop then skips
 * the remaining entries. */
static void tell_entries(struct mu_registry_store *s, const struct zkr_recovery *r)
{
    char key[MU_REGISTRY_KEY_MAX + 1] = "";
    const struct zkr_entry *e;
    while (s->turn == NULL && (e = zkr_entries_next(&s->entries, key)) != NULL) {
        (void)snprintf(key, sizeof(key), "%s", e->key);
        r->on_entry(r->arg, key, e->value, e->ref.len);
    }
}

/* End the recovery. The caller's callback runs last, because it may call recover again or
 * close the store. */
static void end(struct mu_registry_store *s, int status, const char *text)
{
    struct zkr_recovery *r = s->recovery;
    mu_registry_done_cb cb = r->cb;
    void *arg = r->arg;
    s->recovery = NULL;
    s->reading = NULL;
    zkr_store_new_round(s);
    if (status == 0) {
        zkr_writer_open(s);
    }
    if (status == 0 && s->privacy != NULL) {
        zkr_privacy_begin(s->privacy);
    }
    if (status == 0 && r->series.count > 0) {
        zkr_writer_finish_series(s, r->ops, r->op_count, &r->series);
    }
    /* The writer has put the changes of the series into the entries. */
    if (status == 0 && r->on_entry != NULL) {
        tell_entries(s, r);
    }
    if (status == 0 && s->turn != NULL) {
        status = -ECANCELED;
        text = "it is being recovered again or closed";
    }
    zkr_reading_release(&r->reading);
    free(r->ops);
    free(r);
    cb(arg, status, text);
}

void zkr_recovery_end(struct mu_registry_store *s, int status, const char *text)
{
    if (s->recovery != NULL) {
        end(s, status, text);
    }
}

static void fail(struct mu_registry_store *s, int status, const char *text)
{
    zkr_store_enter(s, status == MU_E_FENCED ? ZKR_FENCED : ZKR_IDLE);
    end(s, status, text);
}

static void begin_again(struct mu_registry_store *s, uint64_t delay_ms)
{
    s->recovery->is_running = false;
    zkr_store_new_round(s); /* ignore the other answers of this step */
    zkr_retry_later(s, delay_ms, zkr_recovery_resume);
}

/* ZooKeeper has refused a request. Try again a few times, because an operator may correct
 * the reason. Then fail, so that another master may try. */
static void refused(struct mu_registry_store *s, int rc)
{
    struct zkr_recovery *r = s->recovery;
    struct mu_error err;
    (void)mu_fail(&err, MU_E_UNAVAILABLE, "registry zk: '%s': %s", s->root,
                  zks_error_text(rc));
    if (r->refused == REFUSED_MAX) {
        fail(s, MU_E_UNAVAILABLE, err.text);
        return;
    }
    uint64_t delay_ms = REFUSED_MS << r->refused++;
    s->host->log(s->host, MU_ERROR, "the registry cannot be read, trying again",
                 "store=%s path=%s error=%s retry_ms=%" PRIu64, s->name, s->root,
                 zks_error_text(rc), delay_ms);
    begin_again(s, delay_ms);
}

/* Return true if the request has succeeded. Otherwise this function has scheduled a retry
 * or ended the recovery. */
static bool check_answer(struct mu_registry_store *s, int rc)
{
    if (zkr_is_lost(rc)) {
        begin_again(s, ZKR_RETRY_MS);
        return false;
    }
    if (rc != ZOK) {
        refused(s, rc);
        return false;
    }
    return true;
}

/* ---- the end of the reading ---- */

static void finish(struct mu_registry_store *s)
{
    struct zkr_recovery *r = s->recovery;
    const struct zkr_entry *series = &r->reading.series;
    struct mu_error err;
    if (series->ref.count > 0 && zkr_series_decode(series->value, series->ref.len,
                                                   &r->ops, &r->op_count, &err) < 0) {
        fail(s, MU_E_CORRUPT, err.text);
        return;
    }
    zkr_garbage_delete(s, &r->reading);
    if (s->turn == NULL) { /* otherwise on_turn() in stores.c ends this recovery */
        end(s, 0, NULL);
    }
}

static void
on_looked(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    if (!check_answer(s, a->rc)) {
        return;
    }
    if (a->stat.version != s->fence) {
        /* Another writer has taken the store: compare its epoch with ours. */
        get_fence(s);
    } else if (s->recovery->reading.damage != NULL) {
        char *damage = s->recovery->reading.damage;
        s->recovery->reading.damage = NULL;
        fail(s, MU_E_CORRUPT, damage);
        free(damage);
    } else {
        finish(s);
    }
}

static void on_all_read(struct mu_registry_store *s, int rc)
{
    if (check_answer(s, rc)) {
        zkr_get(s, "/fence", on_looked);
    }
}

/* ---- taking over ---- */

static void
on_summary(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    struct zkr_recovery *r = s->recovery;
    if (!check_answer(s, a->rc)) {
        return;
    }
    /* The numbers may agree by chance if somebody has copied or replaced nodes. So the
     * same request must have written both nodes. */
    uint64_t buckets = s->number == 0 || a->stat.mzxid == r->last_zxid
                           ? zkr_summary_parse(a->data, a->len, s->number)
                           : ZKR_ALL_BUCKETS;
    zkr_reading_begin(s, &r->reading, &r->series, buckets, on_all_read);
}

static void
on_number(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    struct mu_error err;
    if (!check_answer(s, a->rc)) {
        return;
    }
    if (zkr_last_parse(a->data, a->len, &s->number, &err) < 0) {
        fail(s, MU_E_CORRUPT, err.text);
        return;
    }
    s->version = a->stat.version;
    s->recovery->last_zxid = a->stat.mzxid;
}

/* The store is ours. version is the version of the fence that we have written. */
static void taken(struct mu_registry_store *s, int32_t version)
{
    s->fence = version;
    zkr_get(s, "/last", on_number);
    zkr_get(s, "", on_summary);
}

static void
on_taken(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    if (a->rc == ZBADVERSION || a->rc == ZNONODE) {
        get_fence(s); /* another master was quicker: compare its epoch with ours */
    } else if (check_answer(s, a->rc)) {
        taken(s, s->fence + 1);
    }
}

static void push_text(
    struct zkr_plan *p, const char *root, const char *name, const char *text, int version)
{
    struct zks_op *op = zkr_plan_push(p, ZKS_OP_SET, root, name);
    zkr_plan_set_data(p, op, '\0', text, strlen(text));
    op->version = version;
}

/* Write the fence, provided that its node still has this version. If there is an
 * unfinished series, keep ZKR_EPOCH_SERIES in the fence, and write our epoch into the
 * node `series` instead. */
static void take(struct mu_registry_store *s, int32_t version)
{
    const struct zkr_ref *series = &s->recovery->series;
    struct zkr_plan p = {0};
    char text[ZKR_SERIES_TEXT_MAX];
    zkr_fence_format(text, series->count > 0 ? ZKR_EPOCH_SERIES : s->epoch,
                     s->takeover_id);
    push_text(&p, s->root, "/fence", text, version);
    if (series->count > 0) {
        zkr_series_format(text, s->epoch, series);
        /* The version of the fence protects this node, too, because both change together
         * or not at all. */
        push_text(&p, s->root, "/series", text, -1);
    }
    s->fence = version;
    zks_multi(s->session, p.ops, p.count, zkr_on_answer, zkr_ask(s, on_taken, NULL));
    zkr_plan_release(&p);
}

static void
on_fence_made(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    if (a->rc == ZNODEEXISTS || check_answer(s, a->rc)) {
        get_fence(s);
    }
}

static void
on_made(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    struct zkr_recovery *r = s->recovery;
    r->making--;
    int rc = a->rc == ZNODEEXISTS ? ZOK : a->rc;
    if (check_answer(s, rc) && r->making == 0) {
        char path[ZKR_PATH_MAX];
        zkr_store_path(s, "/fence", path);
        zks_create(s->session, path, "", 0, 0, zkr_on_answer,
                   zkr_ask(s, on_fence_made, NULL));
    }
}

static void make(struct mu_registry_store *s, const char *path)
{
    s->recovery->making++;
    zks_create(s->session, path, "", 0, 0, zkr_on_answer, zkr_ask(s, on_made, NULL));
}

/* Create the nodes of the store. If the fence exists, a recovery assumes that all the
 * other nodes exist, too. So on_made() creates the fence only after ZooKeeper has
 * confirmed the other nodes. Sending the fence's request last would not be enough,
 * because ZooKeeper may throttle one request and carry out the next. */
static void make_all(struct mu_registry_store *s)
{
    char path[ZKR_PATH_MAX];
    s->recovery->making = 0;
    char *above = plug_copy(s->root, strlen(s->root) - strlen(s->name) - 1);
    /* ZooKeeper creates the nodes in the order of these requests. */
    make(s, above);
    free(above);
    make(s, s->root);
    for (unsigned i = 0; i < ZKR_BUCKETS; i++) {
        (void)snprintf(path, sizeof(path), "%s/b%02x", s->root, i);
        make(s, path);
    }
    zkr_store_path(s, "/chunks", path);
    make(s, path);
    zkr_store_path(s, "/last", path);
    make(s, path);
}

/* Decide whether this master may take the store over. f describes the last writer: it has
 * that writer's epoch, and `takeover_id`, the random number that identifies its takeover
 * (layout.h). */
static void look_at_fence(struct mu_registry_store *s, const struct zkr_fence *f)
{
    struct mu_error err;
    if (f->epoch > s->epoch) {
        (void)mu_fail(&err, MU_E_FENCED,
                      "registry zk: '%s' was taken under the epoch %" PRIu64
                      ", which is above %" PRIu64,
                      s->name, f->epoch, s->epoch);
        s->rival_epoch = f->epoch;
        fail(s, MU_E_FENCED, err.text);
    } else if (f->epoch == s->epoch && f->takeover_id == s->takeover_id) {
        taken(s, s->read_fence); /* we have taken it already, but the answer was lost */
    } else {
        take(s, s->read_fence);
    }
}

/* The fence shows that a series is unfinished. The node `series` contains the epoch of
 * the writer. If the writer finishes the series in the meantime, the version of the fence
 * changes, and our attempt to take the store fails. */
static void
on_series(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    struct mu_error err;
    struct zkr_fence f = {.takeover_id = s->recovery->found_takeover_id};
    if (a->rc == ZNONODE && s->recovery->missed++ < MISSED_MAX) {
        begin_again(s, ZKR_RETRY_MS);
    } else if (a->rc == ZNONODE) {
        fail(s, MU_E_CORRUPT,
             "registry zk: the node 'series' is missing, which the node 'fence' names");
    } else if (!check_answer(s, a->rc)) {
        return;
    } else if (zkr_series_parse(a->data, a->len, &f.epoch, &s->recovery->series, &err) <
               0) {
        fail(s, MU_E_CORRUPT, err.text);
    } else {
        look_at_fence(s, &f);
    }
}

static void
on_fence(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    struct zkr_fence f;
    struct mu_error err;
    s->recovery->series = (struct zkr_ref){0};
    if (a->rc == ZNONODE) {
        make_all(s);
    } else if (!check_answer(s, a->rc)) {
        return;
    } else if (zkr_fence_parse(a->data, a->len, &f, &err) < 0) {
        fail(s, MU_E_CORRUPT, err.text);
    } else {
        s->read_fence = a->stat.version;
        if (f.epoch == ZKR_EPOCH_SERIES) {
            s->recovery->found_takeover_id = f.takeover_id;
            zkr_get(s, "/series", on_series);
        } else {
            look_at_fence(s, &f);
        }
    }
}

static void get_fence(struct mu_registry_store *s)
{
    zkr_get(s, "/fence", on_fence);
}

void zkr_recovery_resume(struct mu_registry_store *s)
{
    if (s->recovery == NULL || s->recovery->is_running) {
        return;
    }
    /* The entries are those of an earlier leadership, or of a reading that has failed. */
    if (!zkr_store_forget(s)) {
        zkr_retry_later(s, 0, zkr_recovery_resume);
    } else if (zks_is_ready(s->session)) {
        s->recovery->is_running = true;
        get_fence(s);
    }
}

void zkr_recovery_begin(struct mu_registry_store *s,
                        mu_registry_entry_cb on_entry,
                        mu_registry_done_cb cb,
                        void *arg)
{
    struct zkr_recovery *r = plug_alloc(sizeof(*r));
    *r = (struct zkr_recovery){.on_entry = on_entry, .cb = cb, .arg = arg};
    s->recovery = r;
    zkr_store_enter(s, ZKR_RECOVERING);
    /* The answer to our write of the fence may be lost. This random number then shows
     * whether the fence is ours (look_at_fence()). */
    s->takeover_id = s->host->random(s->host);
    zkr_recovery_resume(s);
}
