/* See records.h. */
#include "kit/records.h"

#include "kit/alloc.h"
#include "kit/codec_routes.h"

struct plug_batch_entry {
    char *key, *value;
    size_t len;
};

struct plug_stored_answer {
    struct plug_stored_answer *next;
    struct mu_http_exchange *x;
    uint64_t version;
    json_t *body;
};

/* ---- reading ---- */

static int check_open(const struct plug_records *r, struct mu_error *err)
{
    if (r->calls == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED, "the leader lacks the extension store");
    }
    return r->part != NULL ? 0 : mu_fail(err, MU_E_NOT_LEADER, "this master is stopping");
}

int plug_records_get(const struct plug_records *r,
                     const char *key,
                     struct mu_slice *out,
                     struct mu_error *err)
{
    return r->part != NULL ? r->calls->get(r->part, key, out, err) : check_open(r, err);
}

int plug_records_list(const struct plug_records *r,
                      const char *prefix,
                      mu_registry_entry_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    return r->part != NULL ? r->calls->list(r->part, prefix, cb, arg, err)
                           : check_open(r, err);
}

int plug_records_check(const struct plug_records *r, struct mu_error *err)
{
    int rc = plug_records_get(r, "any", &(struct mu_slice){0}, err);
    return rc < 0 ? rc : 0;
}

json_t *plug_records_read(const struct plug_records *r, const char *key)
{
    struct mu_slice value = {0};
    return plug_records_get(r, key, &value, NULL) > 0
               ? json_loadb(value.data, value.len, 0, NULL)
               : NULL;
}

struct loading {
    plug_decode_cb decode;
    void *arg;
    bool is_damaged;
};

static void load_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct loading *l = arg;
    l->is_damaged |= !l->decode(l->arg, key, value, len);
}

bool plug_records_load(struct plug_records *r,
                       const char *prefix,
                       plug_decode_cb decode,
                       void *arg,
                       const char *why)
{
    struct loading l = {decode, arg, false};
    if (plug_records_list(r, prefix, load_entry, &l, NULL) < 0) {
        r->is_loaded = false;
    } else if (l.is_damaged) {
        plug_records_damage(r, why);
    }
    return r->is_loaded;
}

void plug_records_damage(struct plug_records *r, const char *why)
{
    r->is_loaded = false;
    if (r->part != NULL) {
        r->calls->report_damage(
            r->part, why != NULL ? why : "a record is damaged, or of a newer version");
    }
}

/* ---- commits ---- */

void plug_batch_put_bytes(struct plug_batch *b,
                          const char *key,
                          const void *value,
                          size_t len)
{
    b->v = plug_grow(b->v, b->count, &b->cap, sizeof(*b->v));
    b->v[b->count++] = (struct plug_batch_entry){
        plug_strdup(key), value != NULL ? plug_copy(value, len) : NULL, len};
}

void plug_batch_put(struct plug_batch *b, const char *key, const json_t *value)
{
    if (value == NULL || json_is_null(value)) {
        plug_batch_put_bytes(b, key, NULL, 0);
        return;
    }
    mu_auto_free char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    /* A value that cannot be written must not delete its record. The store refuses a
     * commit with an empty key. */
    plug_batch_put_bytes(b, text != NULL ? key : "", text,
                         text != NULL ? strlen(text) : 0);
}

/* Add the stored fields of newer versions to the entry. */
static int
fit_entry(const struct plug_records *r, struct plug_batch_entry *e, struct mu_error *err)
{
    const struct plug_record_kind *kind = r->user.kinds;
    if (kind == NULL || e->value == NULL) {
        return 0;
    }
    while (kind->prefix != NULL &&
           strncmp(e->key, kind->prefix, strlen(kind->prefix)) != 0) {
        kind++;
    }
    if (kind->shape == NULL) {
        return kind->prefix != NULL
                   ? 0
                   : mu_fail(err, MU_E_INVALID, "the kind of a record is not declared");
    }
    json_auto_t *record = json_loadb(e->value, e->len, JSON_ALLOW_NUL, NULL);
    if (record == NULL) {
        return mu_fail(err, MU_E_INVALID, "a record is not JSON");
    }
    json_auto_t *stored = plug_records_read(r, e->key);
    char *whole = plug_shape_keep(kind->shape, record, stored)
                      ? json_dumps(record, JSON_COMPACT)
                      : NULL;
    if (whole != NULL) {
        free(e->value);
        e->value = whole;
        e->len = strlen(whole);
    }
    return plug_shape_check(kind->shape, record, stored, err);
}

/* The record is stored all the same, because a refusal would lose more. */
static void report_fault(struct plug_records *r, const struct mu_error *fault)
{
    plug_shape_fail_test(fault);
    if (!r->has_warned) {
        r->host->log(r->host, MU_WARN, "a record differs from its declaration",
                     "reason=%s", fault->text);
    }
    r->has_warned = true;
}

int plug_records_try(struct plug_records *r,
                     struct plug_batch *batch,
                     mu_registry_done_cb cb,
                     void *arg,
                     struct mu_error *err)
{
    mu_auto_free struct mu_registry_op *ops =
        plug_alloc_array(batch->count + 1, sizeof(*ops));
    int rc = plug_records_check(r, err);
    for (size_t i = 0; rc == 0 && i < batch->count; i++) {
        struct plug_batch_entry *e = &batch->v[i];
        struct mu_error fault;
        if (fit_entry(r, e, &fault) < 0) {
            report_fault(r, &fault);
        }
        ops[i] = (struct mu_registry_op){e->key, e->value, e->len};
    }
    rc = rc < 0 ? rc : r->calls->commit(r->part, ops, batch->count, cb, arg, err);
    for (size_t i = 0; i < batch->count; i++) {
        free(batch->v[i].key);
        free(batch->v[i].value);
    }
    free(batch->v);
    *batch = (struct plug_batch){0};
    return rc;
}

static void log_failed_commit(void *arg, int status, const char *text)
{
    const struct plug_records *r = arg;
    if (status < 0) {
        r->host->log(r->host, MU_WARN, "a record was not stored", "reason=%s",
                     text != NULL ? text : mu_strerror(status));
    }
}

void plug_records_commit(struct plug_records *r,
                         struct plug_batch *batch,
                         mu_registry_done_cb cb,
                         void *arg)
{
    struct mu_error err = {0};
    if (cb == NULL) {
        cb = log_failed_commit;
        arg = r;
    }
    int rc = plug_records_try(r, batch, cb, arg, &err);
    if (rc < 0) {
        cb(arg, rc, err.text);
    }
}

void plug_records_put(struct plug_records *r,
                      const char *key,
                      const json_t *value,
                      mu_registry_done_cb cb,
                      void *arg)
{
    struct plug_batch batch = {0};
    plug_batch_put(&batch, key, value);
    plug_records_commit(r, &batch, cb, arg);
}

/* ---- saves ---- */

/* With a failure, no request waits on. */
static void settle_answers(struct plug_records *r, const char *failure)
{
    while (r->answers != NULL &&
           (failure != NULL || r->answers->version <= r->saved_version)) {
        mu_auto_free struct plug_stored_answer *a = r->answers;
        r->answers = a->next;
        if (failure != NULL) {
            json_decref(a->body);
            plug_refuse(r->host, a->x, 504,
                        "The change may not be stored: %s. Repeat it.", failure);
        } else {
            plug_reply(r->host, a->x, 200, a->body);
        }
    }
}

void plug_records_answer(struct plug_records *r,
                         struct mu_http_exchange *x,
                         uint64_t version,
                         json_t *body)
{
    struct plug_stored_answer **end = &r->answers;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = PLUG_NEW(struct plug_stored_answer);
    **end = (struct plug_stored_answer){NULL, x, version, body};
    settle_answers(r, r->is_loaded ? NULL : "the leader has changed");
}

static void on_saved(void *arg, int status, const char *text)
{
    struct plug_records *r = arg;
    uint64_t version = r->saving_version;
    r->saving_version = 0;
    if (status < 0) {
        (void)mu_fail(&r->failure, status, "%s",
                      text != NULL ? text : mu_strerror(status));
        settle_answers(r, r->failure.text);
        return;
    }
    r->failure.code = 0;
    r->saved_version = version;
    settle_answers(r, NULL);
    if (r->user.saved != NULL) {
        r->user.saved(r->arg);
    }
}

void plug_records_save(struct plug_records *r, uint64_t version)
{
    if (!r->is_loaded || r->saving_version != 0 || version <= r->saved_version) {
        return;
    }
    struct plug_batch batch = {0};
    r->saving_version = version;
    r->user.collect(r->arg, &batch);
    plug_records_commit(r, &batch, on_saved, r);
}

/* ---- secrets ---- */

static int lack_secrets(struct mu_error *err)
{
    return mu_fail(err, MU_E_UNAVAILABLE, "the leader lacks the plugin 'secrets'");
}

char *plug_records_seal(const struct plug_records *r,
                        const char *name,
                        const char *value,
                        struct mu_error *err)
{
    MU_AUTO_BUF(sealed, MU_STORE_BYTES_MAX);
    int rc = r->sealing != NULL ? r->sealing->seal(r->sealer, name, value, &sealed, err)
                                : lack_secrets(err);
    return rc < 0 ? NULL : mu_buf_take(&sealed);
}

int plug_records_unseal(const struct plug_records *r,
                        const char *name,
                        const char *sealed,
                        struct mu_buf *out,
                        char **out_again,
                        struct mu_error *err)
{
    size_t start = out->len;
    int rc = r->sealing != NULL ? r->sealing->open(r->sealer, name, sealed, out, err)
                                : lack_secrets(err);
    if (out_again != NULL) {
        struct mu_error
            ignored; /* the old text still opens, and the next call tries again */
        *out_again =
            rc > 0 ? plug_records_seal(r, name, mu_buf_str(out) + start, &ignored) : NULL;
    }
    return rc < 0 ? rc : 0;
}

/* ---- the leadership ---- */

static void on_part_loaded(void *arg, bool is_restored)
{
    struct plug_records *r = arg;
    r->is_loaded = r->owes_lost = true;
    if (r->user.loaded != NULL) {
        r->user.loaded(r->arg, is_restored);
    }
}

static void on_part_lost(void *arg)
{
    struct plug_records *r = arg;
    bool owes_lost = r->owes_lost;
    r->is_loaded = r->owes_lost = false;
    settle_answers(r, "the leader has changed");
    r->failure.code = 0;
    r->saved_version = r->saving_version = 0;
    if (owes_lost && r->user.lost != NULL) {
        r->user.lost(r->arg);
    }
}

int plug_records_open(struct plug_records *r,
                      const struct mu_host *host,
                      const struct plug_records_user *user,
                      void *arg,
                      struct mu_error *err)
{
    const struct mu_store_user own = {
        sizeof(own), user->max_bytes != 0 ? user->max_bytes : MU_STORE_BYTES_MAX,
        on_part_loaded, on_part_lost, r};
    void *store;
    *r = (struct plug_records){.host = host, .user = *user, .arg = arg};
    r->sealing = host->find_interface(host, MU_SEALING_INTERFACE, &r->sealer);
    r->calls = host->find_interface(host, MU_STORE_INTERFACE, &store);
    return r->calls != NULL ? r->calls->open(store, host, &own, &r->part, err) : 0;
}

void plug_records_close(struct plug_records *r)
{
    if (r->part != NULL) {
        r->calls->close(mu_steal(&r->part));
    }
    on_part_lost(r);
}
