/* See reading.h. */
#include "reading.h"

#include <stdio.h>

#include "common/alloc.h"

#define READS_MAX 256u /* reads that are sent and not answered yet */

static void free_item(struct zkr_item *it)
{
    if (it != NULL) {
        free(it->key);
        free(it->path);
        free(it->value);
        free(it);
    }
}

void zkr_reading_release(struct zkr_reading *r)
{
    for (size_t i = 0; i < r->count; i++) {
        free_item(r->items[i]);
    }
    free_item(r->big);
    for (size_t i = 0; i < r->chunk_count; i++) {
        free(r->chunks[i]);
    }
    free(r->chunks);
    free(r->items);
    free(r->damage);
    *r = (struct zkr_reading){0};
}

static struct zkr_item *add_item(struct zkr_reading *r)
{
    r->items = plug_grow(r->items, r->count, &r->capacity, sizeof(*r->items));
    struct zkr_item *it = plug_alloc(sizeof(*it));
    it->of = r;
    r->items[r->count++] = it;
    return it;
}

static bool keep_chunk(struct zkr_item *it, const struct zks_answer *a)
{
    struct zkr_item *entry = it->entry;
    size_t from = (size_t)it->chunk * ZKR_CHUNK_BYTES;
    size_t len =
        entry->ref.len - from < ZKR_CHUNK_BYTES ? entry->ref.len - from : ZKR_CHUNK_BYTES;
    /* All chunks of a value are full, except the last one. */
    if (a->len != len) {
        return false;
    }
    memcpy(entry->value + from, a->data, len);
    return true;
}

static void add_chunks(struct zkr_reading *r, struct zkr_item *it)
{
    for (uint32_t i = 0; i < it->ref.count; i++) {
        struct zkr_item *chunk = add_item(r);
        chunk->entry = it;
        chunk->chunk = i;
    }
}

/* Read the unfinished series. It is stored in chunks like a big value, but it is not an
 * entry. */
static void add_series(struct zkr_reading *r)
{
    if (r->series.count > 0) {
        r->big = plug_alloc(sizeof(*r->big));
        r->big->of = r;
        r->big->key = plug_copy("(series)", sizeof("(series)") - 1);
        r->big->ref = r->series;
        r->big->len = r->series.len;
        r->big->value = plug_alloc(r->series.len + 1);
        add_chunks(r, r->big);
    }
}

static bool
keep_entry(struct zkr_item *it, const struct zks_answer *a, struct mu_error *err)
{
    const char *value;
    if (zkr_entry_parse(a->data, a->len, &value, &it->ref, err) < 0) {
        return false;
    }
    it->len = it->ref.len;
    it->value = value != NULL ? plug_copy(value, it->len) : plug_alloc(it->len + 1);
    add_chunks(it->of, it);
    return true;
}

static void
damaged(struct mu_registry_store *s, const struct zkr_item *it, const char *why)
{
    struct zkr_reading *r = it->of;
    if (r->damage == NULL) {
        struct mu_error err;
        (void)mu_fail(&err, MU_E_CORRUPT, "registry zk: '%s' is damaged: entry '%s': %s",
                      s->root, it->entry != NULL ? it->entry->key : it->key, why);
        r->damage = plug_strdup(err.text);
    }
}

static void read_more(struct mu_registry_store *s, struct zkr_reading *r);

static void
on_read(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    struct zkr_item *it = subject;
    struct mu_error err;
    struct zkr_reading *r = it->of;
    r->waiting--;
    if (a->rc == ZNONODE) {
        /* Read the other nodes anyway. on_looked() in recovery.c finds out whether the
         * store is damaged or was changed by another writer. */
        damaged(s, it, it->entry != NULL ? "a piece of it is missing" : "it vanished");
    } else if (a->rc != ZOK) {
        /* done() begins a new round, so the outstanding answers are ignored. */
        r->done(s, a->rc);
        return;
    } else if (it->entry != NULL && !keep_chunk(it, a)) {
        damaged(s, it, "a piece of it has the wrong length");
    } else if (it->entry == NULL && !keep_entry(it, a, &err)) {
        damaged(s, it, err.text);
    }
    read_more(s, r);
}

static void read_more(struct mu_registry_store *s, struct zkr_reading *r)
{
    /* The list grows while it is read: each entry with a big value adds its chunks. */
    while (r->next < r->count && r->waiting < READS_MAX) {
        struct zkr_item *it = r->items[r->next++];
        char path[ZKR_PATH_MAX];
        if (it->entry != NULL) {
            (void)snprintf(path, sizeof(path), "%s/chunks/%s-%u", s->root,
                           it->entry->ref.set, it->chunk);
        } else {
            zkr_store_path(s, it->path, path);
        }
        r->waiting++;
        zks_get(s->session, path, false, zkr_on_answer, zkr_ask(s, on_read, it));
    }
    if (r->waiting == 0 && r->next == r->count) {
        r->done(s, ZOK);
    }
}

/* ---- listing ---- */

static void
on_chunks_listed(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    struct zkr_reading *r = subject;
    r->waiting--;
    if (a->rc != ZOK) {
        r->done(s, a->rc);
        return;
    }
    r->chunks = plug_alloc_array(a->child_count + 1, sizeof(*r->chunks));
    r->chunk_count = a->child_count;
    for (size_t i = 0; i < a->child_count; i++) {
        r->chunks[i] = plug_strdup(a->children[i]);
    }
    r->entry_count = r->count; /* this is the last answer, so all buckets are listed */
    add_series(r);
    read_more(s, r);
}

static void not_ours(const struct mu_registry_store *s, const char *node)
{
    s->host->log(s->host, MU_WARN, "registry: ignoring a node that Muster did not create",
                 "store=%s node=%s", s->name, node);
}

static void add_entry(const struct mu_registry_store *s,
                      struct zkr_reading *r,
                      const char *key,
                      unsigned bucket)
{
    char name[ZKR_NAME_MAX], begin[8];
    zkr_entry_name(key, name);
    (void)snprintf(begin, sizeof(begin), "/b%02x/", bucket);
    if (strncmp(name, begin, strlen(begin)) != 0) {
        not_ours(s, key); /* this key belongs to another bucket */
        return;
    }
    struct zkr_item *it = add_item(r);
    it->key = plug_strdup(key);
    it->path = plug_strdup(name);
}

static void
on_bucket_listed(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    struct zkr_reading *r = subject;
    r->waiting--;
    if (a->rc != ZOK) {
        r->done(s, a->rc);
        return;
    }
    unsigned bucket = r->listed++; /* the answers come in the order of the requests */
    for (size_t i = 0; i < a->child_count; i++) {
        char key[MU_REGISTRY_KEY_MAX + 1];
        if (zkr_key_parse(a->children[i], key)) {
            add_entry(s, r, key, bucket);
        } else {
            not_ours(s, a->children[i]);
        }
    }
}

void zkr_reading_begin(struct mu_registry_store *s,
                       struct zkr_reading *r,
                       const struct zkr_ref *series,
                       void (*done)(struct mu_registry_store *s, int rc))
{
    char path[ZKR_PATH_MAX];
    zkr_reading_release(r);
    r->series = *series;
    r->done = done;
    r->waiting = ZKR_BUCKETS + 1;
    r->listed = 0;
    for (unsigned i = 0; i < ZKR_BUCKETS; i++) {
        (void)snprintf(path, sizeof(path), "%s/b%02x", s->root, i);
        zks_children(s->session, path, false, zkr_on_answer,
                     zkr_ask(s, on_bucket_listed, r));
    }
    zkr_store_path(s, "/chunks", path);
    /* This request must be the last one, because its answer starts the reading of the
     * entries. */
    zks_children(s->session, path, false, zkr_on_answer, zkr_ask(s, on_chunks_listed, r));
}
