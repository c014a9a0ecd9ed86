/* See warden.h.
 *
 * The callbacks of the stores only note what has happened. step() runs in the next loop
 * iteration, when no machine is in a step, and begins the next read or write. */
#include "store/warden.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "base/sm.h"
#include "base/vec.h"
#include "store/registry_store.h"

/* ---- the writes of a restore ---- */

/* The writes of a restore. The functions do no I/O.
 *
 * A restore changes several stores, and is larger than one commit. So the leader first
 * copies the file into one store, the "home" ("staging"). Each key takes one commit:
 *
 *   the home:          !restore/0000, !restore/0001, ...   the file, in pieces
 *   each other store:  !restore                            "look at the home first"
 *   the home:          !restore                            the number of pieces
 *
 * The last commit decides. Before it, the keys are garbage, which this leader or the next
 * deletes. After it, each new leader carries the restore out before it uses a store, and
 * last in the home. The last commit in each store deletes its '!' keys. So a leader may
 * die at any point, and the next one goes on. */

/* One commit of the staging. `op` points into this struct and into the file. */
struct staging_write {
    size_t store; /* 0: the home. The other stores follow. */
    struct mu_registry_op op;
    bool is_last;
    char text[32];
};

/* The way from the entries that a store has to those that it shall have. */
struct staging_change {
    struct backup_entries own; /* begins with the '!' keys */
    struct backup_entries have, want;
    MU_VEC(struct mu_registry_op) batch;
};

#define MARK "!restore"
#define PIECE_KEY MARK "/%04zu"
/* Such a batch fits into one request of ZooKeeper, and takes a few milliseconds. */
#define BATCH_BYTES STAGING_PIECE_BYTES
#define BATCH_OPS 1000u
#define SWEEP_AGAIN_MS 10000u
#define SAVE_BYTES_AT_ONCE ((size_t)128 * 1024)

/* Get the write with this number, beginning with 0. */
static void staging_write_get(const char *file,
                              size_t len,
                              size_t store_count,
                              size_t number,
                              struct staging_write *out)
{
    size_t pieces = (len + STAGING_PIECE_BYTES - 1) / STAGING_PIECE_BYTES;
    *out = (struct staging_write){0};
    if (number < pieces) {
        size_t at = number * STAGING_PIECE_BYTES;
        size_t left = len - at;
        (void)snprintf(out->text, sizeof(out->text), PIECE_KEY, number);
        out->op = (struct mu_registry_op){
            out->text, file + at,
            left < STAGING_PIECE_BYTES ? left : STAGING_PIECE_BYTES};
        return;
    }
    out->store = store_count - 1 - (number - pieces);
    out->is_last = out->store == 0;
    (void)snprintf(out->text, sizeof(out->text), "%zu", pieces);
    out->op = (struct mu_registry_op){MARK, out->text, strlen(out->text)};
}

/* Append the staged file to out. `home` has all entries of that store. Return false if
 * the staging was not completed. */
static bool staging_read(struct backup_entries home, struct mu_buf *out)
{
    struct mu_registry_op e;
    if (!backup_entries_take(&home, &e) || strcmp(e.key, MARK) != 0) {
        return false;
    }
    /* A longer restore that was given up may have left more pieces. If the number or a
     * piece is damaged, the file's checksum shows it. */
    mu_auto_free char *text = mu_xstrndup(e.value, e.value_len);
    uint64_t pieces = 0;
    if (mu_parse_u64(text, &pieces, NULL) < 0) {
        return true;
    }
    for (uint64_t i = 0; i < pieces && backup_entries_take(&home, &e); i++) {
        (void)mu_buf_append(out, e.value, e.value_len);
    }
    return true;
}

/* ---- carrying a restore out ---- */

static bool take_own(struct backup_entries *list, struct mu_registry_op *out)
{
    return list->len > 0 && list->data[0] == BACKUP_OWN_KEY &&
           backup_entries_take(list, out);
}

/* If want is NULL, only the '!' keys are deleted. The bytes of both lists are
 * borrowed. */
static void staging_change_init(struct staging_change *c,
                                struct backup_entries have,
                                const struct backup_entries *want)
{
    *c = (struct staging_change){.own = have};
    if (want != NULL) {
        struct mu_registry_op e;
        while (take_own(&have, &e)) {
        }
        c->have = have;
        c->want = *want;
    }
}

/* Take the smallest key from the two lists. Return false if that entry stays as it is. */
static bool take_difference(struct staging_change *c, struct mu_registry_op *out)
{
    /* Each list begins with its first key. */
    int order = c->have.len == 0   ? 1
                : c->want.len == 0 ? -1
                                   : strcmp(c->have.data, c->want.data);
    struct mu_registry_op old = {0};
    if (order <= 0) {
        (void)backup_entries_take(&c->have, &old);
    }
    if (order < 0) {
        *out = (struct mu_registry_op){.key = old.key};
        return true;
    }
    (void)backup_entries_take(&c->want, out);
    return old.value == NULL || old.value_len != out->value_len ||
           memcmp(old.value, out->value, old.value_len) != 0;
}

/* Put the next commit into c->batch. Return false if the change is complete. */
static bool staging_change_next(struct staging_change *c, bool is_restore)
{
    struct mu_registry_op op = {0};
    size_t bytes = 0;
    c->batch.count = 0;
    while ((c->have.len > 0 || c->want.len > 0) && bytes < BATCH_BYTES &&
           c->batch.count < BATCH_OPS) {
        if (take_difference(c, &op)) {
            MU_VEC_PUSH(&c->batch, op);
            bytes += strlen(op.key) + op.value_len;
        }
    }
    /* The '!' keys go last and together, because they make the next leader go on. */
    if (c->batch.count == 0) {
        while (take_own(&c->own, &op)) {
            const struct mu_registry_op removal = {.key = op.key};
            MU_VEC_PUSH(&c->batch, removal);
        }
        if (is_restore && c->batch.count > 0) {
            const struct mu_registry_op news = {REGISTRY_STORE_RESTORED, "{}", 2};
            MU_VEC_PUSH(&c->batch, news);
        }
    }
    return c->batch.count > 0;
}

static void staging_change_release(struct staging_change *c)
{
    MU_VEC_RELEASE(&c->batch);
    *c = (struct staging_change){0};
}

/* ---- the warden ---- */

enum phase {
    IDLE,
    SAVING,    /* the stores are read for a backup */
    COMPARING, /* the stores are read, because a restore must not replace any state */
    STAGING,
    DECIDING, /* the last write of the staging is under way */
    CHANGING, /* a store gets the entries of a staged file, or loses its garbage */
    SWEEPING, /* one key of a failed staging is deleted */
    FAILED,   /* the process ends */
    PHASES
};

#define TO MU_SM_TO
static const struct mu_sm_state phases[PHASES] = {
    [IDLE] = {"idle", MU_SM_INITIAL,
              TO(SAVING) | TO(COMPARING) | TO(STAGING) | TO(CHANGING) | TO(SWEEPING) |
                  TO(FAILED)},
    [SAVING] = {"saving", 0, TO(IDLE)},
    [COMPARING] = {"comparing", 0, TO(STAGING) | TO(IDLE)},
    [STAGING] = {"staging", 0, TO(DECIDING) | TO(IDLE)},
    [DECIDING] = {"deciding", 0, TO(IDLE)},
    [CHANGING] = {"changing", 0, TO(IDLE)},
    [SWEEPING] = {"sweeping", 0, TO(IDLE)},
    [FAILED] = {"failed", MU_SM_FINAL, 0},
};
static const struct mu_sm phase_sm = {"warden", phases, PHASES};

struct side {
    struct warden *warden;
    struct registry_store *store;
    const char *name;
    bool is_master, is_exempt;
    enum registry_store_state state;
    bool is_busy;          /* a read or write has not been answered */
    bool is_left_out;      /* of the latest request, because it was absent */
    bool is_searched;      /* in this leadership */
    char *found;           /* the result of that search */
    struct mu_buf entries; /* of a read, or of a store that is STAGED */
    size_t garbage;        /* keys that undecided stagings of this leader have written */
};

struct warden {
    struct warden_config cfg;
    const struct mu_host *host;
    /* The first is the home of warden.h: the store of the apps if there is one, because
     * leaders of all versions look there. */
    struct side sides[WARDEN_STORES_MAX];
    size_t count;
    enum phase phase;
    struct mu_timer *turn;
    struct mu_timer *rest;  /* after a deletion of garbage has failed */
    struct side *searched;  /* NULL: no search is running */
    bool waits_for_restore; /* an empty store is held back */
    /* The first error in this phase. After MU_E_NOT_LEADER, no answer follows. */
    struct mu_error error;
    int status;
    /* The request in SAVING, COMPARING, STAGING and DECIDING. */
    mu_backup_cb cb;
    void *cb_arg;
    int64_t began_ms;
    struct mu_slice file;
    size_t writes;
    bool may_replace;
    /* SAVING, after the stores are read. `content` points into them and into `others`. */
    struct backup_file content;
    struct mu_buf others, saved;
    uint32_t crc;
    /* CHANGING. SWEEPING uses only the first. */
    struct side *changed;
    struct mu_buf staged;
    struct staging_change change;
    bool is_restore;
};

static void on_turn(void *arg);

static void step_later(struct warden *k)
{
    if (k->turn == NULL) {
        k->turn = k->host->timer_start(k->host, 0, on_turn, k);
    }
}

static void move(struct warden *k, enum phase phase)
{
    k->phase = mu_sm_move(&phase_sm, k->phase, phase);
    k->status = 0;
}

static bool has_state(const struct warden *k, enum registry_store_state state)
{
    for (size_t i = 0; i < k->count; i++) {
        if (k->sides[i].state == state) {
            return true;
        }
    }
    return false;
}

/* A store that is new in this version may not answer for a long time, because a new
 * replicated log needs all masters. It holds nothing if the home says that it was never
 * written. An empty home says nothing, because it may be in the wrong registry. */
static bool is_absent(const struct warden *k, const struct side *s)
{
    enum registry_store_state home = k->sides[0].state;
    return s->state == REGISTRY_STORE_CLOSED && registry_store_is_unused(s->store) &&
           registry_store_damage(s->store) == NULL &&
           (home == REGISTRY_STORE_OPEN || home == REGISTRY_STORE_STAGED);
}

static bool is_loading(const struct warden *k)
{
    for (size_t i = 0; i < k->count; i++) {
        const struct side *s = &k->sides[i];
        if (s->state == REGISTRY_STORE_CLOSED && !is_absent(k, s) &&
            registry_store_damage(s->store) == NULL) {
            return true;
        }
    }
    return false;
}

/* A backup would lack a damaged store, and a restore would have to overwrite it. */
static int check_damage(const struct warden *k, struct mu_error *err)
{
    for (size_t i = 0; i < k->count; i++) {
        const char *damage = registry_store_damage(k->sides[i].store);
        if (damage != NULL) {
            return mu_fail(err, MU_E_CONFLICT,
                           "the store '%s' cannot be read, so repair it first (%s)",
                           k->sides[i].name, damage);
        }
    }
    return 0;
}

static struct backup_entries entries_of(const struct side *s)
{
    return (struct backup_entries){mu_buf_str(&s->entries), s->entries.len};
}

static void forget(struct mu_buf *b)
{
    mu_buf_release(b);
    /* A store with a staged file holds the file, and entries of the same size. */
    mu_buf_init(b, 3 * (size_t)MU_BACKUP_MAX);
}

static void write_to(struct side *s, const struct mu_registry_op *ops, size_t count)
{
    s->is_busy = true;
    registry_store_write(s->store, ops, count);
}

/* ---- events of the stores ---- */

static void note_error(struct warden *k, int status, const char *text)
{
    if (status < 0 && k->status == 0 && k->phase != IDLE) {
        k->status =
            mu_fail(&k->error, status, "%s", text != NULL ? text : mu_strerror(status));
    }
}

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct side *s = arg;
    /* A read leaves out the garbage of a staging that has failed. */
    if ((s->state == REGISTRY_STORE_CLOSED || key[0] != BACKUP_OWN_KEY) &&
        !backup_leaves_out(s->name, key)) {
        backup_entries_append(&s->entries, key, value, len);
    }
}

static void on_state(void *arg, enum registry_store_state state)
{
    struct side *s = arg;
    struct warden *k = s->warden;
    s->state = state;
    if (state == REGISTRY_STORE_CLOSED) {
        note_error(k, MU_E_NOT_LEADER, "the leadership has ended");
        s->is_busy = false;
        s->is_searched = false;
        s->garbage = 0;
        k->waits_for_restore = false;
        forget(&s->entries);
    } else if (s->is_left_out && state != REGISTRY_STORE_EMPTY && k->phase != CHANGING) {
        note_error(k, MU_E_UNAVAILABLE, "the registry was not loaded yet");
    }
    step_later(k);
}

static void on_done(void *arg, int status, const char *text)
{
    struct side *s = arg;
    s->is_busy = false;
    note_error(s->warden, status, text);
    step_later(s->warden);
}

/* The comparison does not see later commits, and the restore would undo them. Once the
 * last write is under way, the restore cannot give way any more. */
static bool on_commit(void *arg, const struct mu_registry_op *ops, size_t count)
{
    const struct side *s = arg;
    struct warden *k = s->warden;
    bool gives_way = !k->may_replace && (k->phase == COMPARING || k->phase == STAGING);
    for (size_t i = 0; gives_way && i < count; i++) {
        if (ops[i].value != NULL && backup_is_setting(s->name, ops[i].key)) {
            note_error(k, MU_E_EXISTS, "the cluster has apps or settings");
        }
    }
    return k->may_replace || k->phase != DECIDING;
}

static const struct registry_store_warden store_events = {on_entry, on_state, on_done,
                                                          on_commit};

/* ---- requests ---- */

static void answer(struct warden *k, int status, const char *text, struct mu_buf *file)
{
    for (size_t i = 0; i < k->count; i++) {
        if (k->sides[i].state != REGISTRY_STORE_STAGED) {
            forget(&k->sides[i].entries);
        }
    }
    mu_buf_release(&k->others);
    mu_buf_release(&k->saved);
    move(k, IDLE);
    step_later(k); /* garbage may be left, or the next leadership may have begun */
    k->cb(k->cb_arg, status, text, file);
}

static int
accept_request(struct warden *k, mu_backup_cb cb, void *arg, struct mu_error *err)
{
    if (k->phase != IDLE && k->phase != CHANGING && k->phase != FAILED) {
        return mu_fail(err, MU_E_UNAVAILABLE, "another backup or restore is running");
    }
    if (check_damage(k, err) < 0) {
        return MU_E_CONFLICT;
    }
    if (k->phase != IDLE || is_loading(k) || has_state(k, REGISTRY_STORE_STAGED)) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "the registry is not loaded yet, and 'muster status' says why");
    }
    if (has_state(k, REGISTRY_STORE_EMPTY) && !k->waits_for_restore) {
        return mu_fail(err, MU_E_UNAVAILABLE, "the registry is not checked yet");
    }
    for (size_t i = 0; i < k->count; i++) {
        k->sides[i].is_left_out = is_absent(k, &k->sides[i]);
    }
    k->cb = cb;
    k->cb_arg = arg;
    k->began_ms = k->host->wall_ms(k->host);
    return 0;
}

/* All stores hold their commits back from the same moment on. So the entries are those
 * that a leader would have found if this one had died in that moment. */
static void read_stores(struct warden *k)
{
    for (size_t i = 0; i < k->count; i++) {
        if (!k->sides[i].is_left_out) {
            k->sides[i].is_busy = true;
            registry_store_read(k->sides[i].store);
        }
    }
}

/* The result points into `others`, which the caller releases. */
static struct backup_file what_was_read(const struct warden *k, struct mu_buf *others)
{
    struct backup_file file = {.saved_ms = k->began_ms};
    mu_buf_init(others, MU_BACKUP_MAX);
    for (size_t i = 0; i < k->count; i++) {
        /* A store that is left out may be loading, which moves its entries. */
        const struct side *s = &k->sides[i];
        backup_file_add(&file, s->name,
                        s->is_left_out ? (struct backup_entries){"", 0} : entries_of(s),
                        others);
    }
    return file;
}

int warden_save(struct warden *k, mu_backup_cb cb, void *arg, struct mu_error *err)
{
    /* An empty file would replace the backup that the cluster is waiting for. */
    if (k->waits_for_restore) {
        return mu_fail(err, MU_E_CONFLICT,
                       "the registry is empty, and waits for 'muster backup restore'");
    }
    int rc = accept_request(k, cb, arg, err);
    if (rc == 0) {
        move(k, SAVING);
        read_stores(k);
    }
    return rc;
}

static void finish_save(struct warden *k)
{
    if (k->saved.len == 0) {
        k->content = what_was_read(k, &k->others);
        k->crc = 0;
        mu_buf_init(&k->saved, MU_BACKUP_MAX);
    }
    while (backup_file_encode_part(&k->content, SAVE_BYTES_AT_ONCE, &k->crc, &k->saved)) {
        if (!k->host->has_time(k->host)) {
            step_later(k);
            return;
        }
    }
    struct mu_buf file = k->saved;
    k->saved = (struct mu_buf){0};
    if (mu_buf_ok(&file) && mu_buf_ok(&k->others)) {
        k->host->log(k->host, MU_INFO, "backup saved", "bytes=%zu", file.len);
        answer(k, 0, NULL, &file);
    } else {
        answer(k, -E2BIG, "the state is larger than the limit of 512 MiB", NULL);
    }
    mu_buf_release(&file);
}

static int
check_stores(const struct warden *k, const struct backup_file *file, struct mu_error *err)
{
    const char *names[WARDEN_STORES_MAX];
    for (size_t i = 0; i < k->count; i++) {
        names[i] = k->sides[i].name;
    }
    const char *other = backup_file_find_other(file, names, k->count);
    if (other != NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "it holds the store '%.40s', which no framework here has. Add its "
                       "framework to --frameworks",
                       other);
    }
    return 0;
}

int warden_restore(struct warden *k,
                   struct mu_slice file,
                   bool may_replace,
                   mu_backup_cb cb,
                   void *arg,
                   struct mu_error *err)
{
    struct backup_file content;
    if (file.len > MU_BACKUP_MAX) {
        return mu_fail(err, -E2BIG, "it is larger than the limit of 512 MiB");
    }
    int rc = backup_file_decode(file.data, file.len, &content, err);
    if (rc < 0) {
        return rc;
    }
    if (content.has_master && k->cfg.stores[0] == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "it holds the state of masters, and 'muster scheduler' has only "
                       "apps. Use 'muster export' and 'muster import'");
    }
    for (size_t i = 0; i < k->count; i++) {
        const char *name = k->sides[i].name;
        if (is_absent(k, &k->sides[i]) && backup_file_get(&content, name).len > 0) {
            return mu_fail(err, MU_E_UNAVAILABLE,
                           "it holds the store '%s', which is not loaded yet, and "
                           "'muster status' says why",
                           name);
        }
    }
    if (check_stores(k, &content, err) < 0) {
        return MU_E_UNSUPPORTED;
    }
    rc = accept_request(k, cb, arg, err);
    if (rc < 0) {
        return rc;
    }
    k->file = file;
    k->writes = 0;
    k->may_replace = may_replace;
    move(k, may_replace ? STAGING : COMPARING);
    if (may_replace) {
        step_later(k);
    } else {
        read_stores(k);
    }
    return 0;
}

static void stage_more(struct warden *k)
{
    struct staging_write w;
    do {
        staging_write_get(k->file.data, k->file.len, k->count, k->writes++, &w);
    } while (k->sides[w.store].is_left_out);
    struct side *s = &k->sides[w.store];
    size_t keys = w.store == 0 ? k->writes : 1;
    s->garbage = keys > s->garbage ? keys : s->garbage;
    if (w.is_last) {
        move(k, DECIDING);
        for (size_t i = 0; i < k->count; i++) {
            k->sides[i].garbage = 0; /* the next leader needs these keys */
        }
    }
    write_to(s, &w.op, 1);
}

/* A leader may last for months, and the pieces may be what has filled its registry. */
static void sweep(struct warden *k)
{
    for (size_t i = 0; i < k->count && k->phase == IDLE && k->rest == NULL; i++) {
        if (k->sides[i].garbage > 0) {
            char piece[32];
            k->changed = &k->sides[i];
            (void)snprintf(piece, sizeof(piece), PIECE_KEY, k->changed->garbage - 1);
            move(k, SWEEPING);
            write_to(k->changed, &(struct mu_registry_op){.key = i == 0 ? piece : MARK},
                     1);
        }
    }
}

static void on_rested(void *arg)
{
    struct warden *k = arg;
    k->rest = NULL;
    step_later(k);
}

static void finish_sweep(struct warden *k)
{
    if (k->status == 0) {
        k->changed->garbage--;
    } else if (k->changed->garbage > 0) {
        k->rest = k->host->timer_start(k->host, SWEEP_AGAIN_MS, on_rested, k);
    }
    move(k, IDLE);
    step_later(k);
}

static void finish_comparison(struct warden *k)
{
    struct mu_buf others;
    const struct backup_file content = what_was_read(k, &others);
    bool is_used = !mu_buf_ok(&others) || backup_file_count(&content).settings > 0;
    mu_buf_release(&others);
    if (is_used) {
        answer(k, MU_E_EXISTS, "the cluster has apps or settings", NULL);
    } else {
        move(k, STAGING);
        stage_more(k);
    }
}

static void finish_restore(struct warden *k)
{
    int status = k->status;
    const struct mu_error error = k->error;
    k->host->log(k->host, MU_WARN, "ending the leadership to restore a backup",
                 "bytes=%zu outcome=%s", k->file.len,
                 status == 0 ? "stored" : error.text);
    /* A write that has failed may have been stored all the same. Then this leader must
     * not go on either, because the next one would undo its changes. */
    k->cfg.abdicate(k->cfg.arg);
    answer(k, status == 0 ? 0 : MU_E_UNKNOWN_OUTCOME, error.text, NULL);
}

/* ---- the beginning of a leadership ---- */

static void fail(struct warden *k, const char *text)
{
    move(k, FAILED);
    k->cfg.failed(k->cfg.arg, text);
}

static void change_more(struct warden *k)
{
    if (k->status == 0 && staging_change_next(&k->change, k->is_restore)) {
        write_to(k->changed, k->change.batch.v, k->change.batch.count);
        return;
    }
    int status = k->status;
    const struct mu_error error = k->error;
    staging_change_release(&k->change);
    forget(&k->staged);
    move(k, IDLE);
    if (status == 0) {
        k->host->log(k->host, MU_INFO,
                     k->is_restore ? "backup restored"
                                   : "deleted the remains of an abandoned restore",
                     "store=%s", k->changed->name);
        registry_store_reload(k->changed->store);
    } else if (status != MU_E_NOT_LEADER) {
        registry_store_release(k->changed->store, status, error.text);
    }
    step_later(k);
}

static void begin_change(struct warden *k, struct side *s)
{
    const struct side *home = &k->sides[0];
    struct backup_file file = {0};
    struct mu_error err = {.text = "the registry is too large"};
    bool is_decided = home->state == REGISTRY_STORE_STAGED &&
                      staging_read(entries_of(home), &k->staged);
    if (!mu_buf_ok(&s->entries) || (is_decided && check_damage(k, &err) < 0) ||
        (is_decided &&
         backup_file_decode(mu_buf_str(&k->staged), k->staged.len, &file, &err) < 0) ||
        check_stores(k, &file, &err) < 0) {
        mu_auto_free char *text = mu_xasprintf(
            "the restore of a backup has begun, and cannot be finished: %s", err.text);
        fail(k, text);
        return;
    }
    k->is_restore = is_decided && (!s->is_master || file.has_master);
    const struct backup_entries want = backup_file_get(&file, s->name);
    k->changed = s;
    staging_change_init(&k->change, entries_of(s), k->is_restore ? &want : NULL);
    move(k, CHANGING);
    change_more(k);
}

void warden_searched(struct warden *k, const char *found)
{
    struct side *s = k->searched;
    k->searched = NULL;
    s->is_searched = true;
    mu_text_set(&s->found, found);
    step_later(k);
}

static bool needs_search(const struct warden *k, const struct side *s)
{
    /* The store of a master without agents and settings stays empty, and so does that of
     * an idle framework. If the home is in the same registry, this cluster has worked
     * with that registry. */
    const struct side *home = &k->sides[0];
    bool is_in_use = home->state == REGISTRY_STORE_OPEN &&
                     (k->cfg.has_one_plugin || s->is_master == home->is_master);
    return s->state == REGISTRY_STORE_EMPTY && !s->is_exempt &&
           k->cfg.policy != WARDEN_START && !is_in_use;
}

static void wait_for_restore(struct warden *k)
{
    k->waits_for_restore = true;
    k->host->log(k->host, MU_WARN,
                 "the registry is empty: waiting for 'muster backup restore FILE', "
                 "because of --empty_registry=restore",
                 NULL);
}

static void refuse_to_start(struct warden *k, const struct side *s)
{
    mu_auto_free char *text = mu_xasprintf(
        "this process would start with an empty registry, but %s. To keep that state, go "
        "back to that registry and run 'muster backup save FILE'. Then start with the "
        "new "
        "registry and --empty_registry=restore, and run 'muster backup restore FILE'. To "
        "start without that state, add --empty_registry=start",
        s->found);
    fail(k, text);
}

/* Return true if the owners may have their empty stores. The answer is the same for all
 * stores, because an owner soon writes to its store, which then looks used. */
static bool may_start_empty(struct warden *k)
{
    bool is_patient = k->cfg.policy == WARDEN_RESTORE;
    bool is_doubtful = is_patient;
    for (size_t i = 0; i < k->count; i++) {
        is_doubtful = is_doubtful || needs_search(k, &k->sides[i]);
    }
    if (!is_doubtful) {
        return true;
    }
    if (is_loading(k) || k->searched != NULL) {
        return false;
    }
    if (is_patient && k->sides[0].state == REGISTRY_STORE_EMPTY) {
        wait_for_restore(k);
        return false;
    }
    for (size_t i = 0; i < k->count; i++) {
        struct side *s = &k->sides[i];
        if (!needs_search(k, s) || (s->is_searched && s->found == NULL)) {
            continue;
        }
        if (!s->is_searched) {
            k->searched = s;
            k->cfg.search(k->cfg.arg, s->name);
        } else if (is_patient) {
            wait_for_restore(k);
        } else {
            refuse_to_start(k, s);
        }
        return false;
    }
    return true;
}

/* A store without '!' keys and with other keys goes to its owner without the warden. */
static void settle_stores(struct warden *k)
{
    if (has_state(k, REGISTRY_STORE_STAGED)) {
        struct side *s = &k->sides[k->count - 1];
        while (s->state != REGISTRY_STORE_STAGED) {
            s--; /* the home comes last */
        }
        if (!is_loading(k)) {
            begin_change(k, s);
        }
    } else if (has_state(k, REGISTRY_STORE_EMPTY) && !k->waits_for_restore &&
               may_start_empty(k)) {
        for (size_t i = k->count; i-- > 0;) {
            /* An owner may end the leadership, which closes the other stores. */
            if (k->sides[i].state == REGISTRY_STORE_EMPTY) {
                registry_store_release(k->sides[i].store, 0, NULL);
            }
        }
    }
}

/* ---- steps ---- */

static void step(struct warden *k)
{
    for (size_t i = 0; i < k->count; i++) {
        if (k->sides[i].is_busy) {
            return;
        }
    }
    if (k->status < 0 &&
        (k->phase == SAVING || k->phase == COMPARING || k->phase == STAGING)) {
        const struct mu_error error = k->error;
        answer(k, k->status == MU_E_EXISTS ? MU_E_EXISTS : MU_E_UNAVAILABLE, error.text,
               NULL);
        return;
    }
    switch (k->phase) {
    case IDLE:
        settle_stores(k);
        sweep(k);
        break;
    case SWEEPING:
        finish_sweep(k);
        break;
    case SAVING:
        finish_save(k);
        break;
    case COMPARING:
        finish_comparison(k);
        break;
    case STAGING:
        stage_more(k);
        break;
    case DECIDING:
        finish_restore(k);
        break;
    case CHANGING:
        change_more(k);
        break;
    case FAILED:
    case PHASES:
        break;
    }
}

static void on_turn(void *arg)
{
    struct warden *k = arg;
    k->turn = NULL;
    step(k);
}

void warden_explain(const struct warden *k, struct mu_buf *out)
{
    if (k == NULL || out->len > 0) {
        return;
    }
    if (has_state(k, REGISTRY_STORE_STAGED)) {
        (void)mu_buf_puts(out, "a backup is being restored");
    } else if (k->waits_for_restore) {
        (void)mu_buf_puts(out, "the registry is empty, and waits for 'muster backup "
                               "restore FILE' (--empty_registry=restore)");
    } else if (k->searched != NULL) {
        (void)mu_buf_puts(out, "the registry is empty, and it is not known yet whether "
                               "another registry has state (see --empty_registry)");
    }
}

/* ---- life ---- */

static void add_sides(struct warden *k, bool of_apps)
{
    for (size_t i = 0; i < WARDEN_STORES_MAX; i++) {
        struct registry_store *store = k->cfg.stores[i];
        const char *name = store != NULL ? registry_store_name(store) : NULL;
        if (name != NULL &&
            (strcmp(name, backup_store_name(BACKUP_APPS)) == 0) == of_apps) {
            struct side *s = &k->sides[k->count++];
            *s = (struct side){k, store, name, .is_master = i == 0,
                               .is_exempt = k->cfg.is_exempt[i]};
            forget(&s->entries);
            registry_store_set_warden(store, &store_events, s);
        }
    }
}

struct warden *warden_create(const struct warden_config *cfg)
{
    struct warden *k = MU_NEW(struct warden);
    k->cfg = *cfg;
    k->host = cfg->host;
    forget(&k->staged);
    add_sides(k, true);
    bool has_apps = k->count > 0;
    add_sides(k, false);
    /* The master's store is as old as that of the apps, and may be in another registry.
     * Without apps, it is the witness of the plugins' store. It always hides such notes,
     * because --frameworks may change. */
    bool is_master_home = k->sides[0].is_master && cfg->has_one_plugin;
    for (size_t i = 0; i < k->count; i++) {
        const struct side *s = &k->sides[i];
        if (s->is_master) {
            registry_store_set_witness(s->store, s->store);
        } else if (has_apps || (is_master_home && strcmp(s->name, BACKUP_PLUGINS) == 0)) {
            registry_store_set_witness(s->store, k->sides[0].store);
        }
    }
    return k;
}

void warden_destroy(struct warden *k)
{
    if (k == NULL) {
        return;
    }
    k->host->timer_cancel(k->host, k->turn);
    k->host->timer_cancel(k->host, k->rest);
    for (size_t i = 0; i < k->count; i++) {
        mu_buf_release(&k->sides[i].entries);
        free(k->sides[i].found);
    }
    staging_change_release(&k->change);
    mu_buf_release(&k->staged);
    mu_buf_release(&k->others);
    mu_buf_release(&k->saved);
    free(k);
}
