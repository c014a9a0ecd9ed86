/* See reading.h. */
#include "reading.h"

#include <stdio.h>

#include "kit/alloc.h"

#define READS_MAX 256u /* reads that are sent and not answered yet */
/* The number of names in the lists that are asked for and not answered yet. All answers
 * may arrive in one turn of the loop. */
#define NAMES_MAX 2048u

void zkr_reading_release(struct zkr_reading *r)
{
    for (size_t i = 0; i < r->count; i++) {
        free(r->items[i]);
    }
    free(r->series.key);
    free(r->series.value);
    for (size_t i = 0; i < r->chunk_count; i++) {
        free(r->chunks[i]);
    }
    free(r->chunks);
    free(r->items);
    free(r->damage);
    *r = (struct zkr_reading){0};
}

/* Make room for the value, and read its chunks later. */
static void add_chunks(struct zkr_reading *r, struct zkr_entry *e)
{
    e->value = plug_alloc(e->ref.len + 1);
    for (uint32_t i = 0; i < e->ref.count; i++) {
        struct zkr_item *it = PLUG_NEW(struct zkr_item);
        *it = (struct zkr_item){e, i};
        r->items = plug_grow(r->items, r->count, &r->capacity, sizeof(*r->items));
        r->items[r->count++] = it;
    }
}

static void
damaged(struct mu_registry_store *s, const struct zkr_entry *e, const char *why)
{
    if (s->reading->damage == NULL) {
        struct mu_error err;
        (void)mu_fail(&err, MU_E_CORRUPT, "registry zk: '%s' is damaged: entry '%s': %s",
                      s->root, e->key, why);
        s->reading->damage = plug_strdup(err.text);
    }
}

/* Count an answer. Return false if the reading has failed. */
static bool take_answer(struct mu_registry_store *s, int rc)
{
    s->reading->waiting--;
    if (rc != ZOK) {
        /* done() begins a new round, so the outstanding answers are ignored. */
        s->reading->done(s, rc);
    }
    return rc == ZOK;
}

/* After a missing node, read the other nodes anyway. on_looked() in recovery.c finds out
 * whether the store is damaged or was changed by another writer. */
static bool take_read(struct mu_registry_store *s, int rc)
{
    return take_answer(s, rc == ZNONODE ? ZOK : rc);
}

static void read_more(struct mu_registry_store *s);

static void
on_chunk(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    if (!take_read(s, a->rc)) {
        return;
    }
    const struct zkr_item *it = subject;
    size_t from = (size_t)it->chunk * ZKR_CHUNK_BYTES;
    size_t left = it->entry->ref.len - from;
    if (a->rc == ZNONODE) {
        damaged(s, it->entry, "a piece of it is missing");
    } else if (a->len != (left < ZKR_CHUNK_BYTES ? left : ZKR_CHUNK_BYTES)) {
        /* All chunks of a value are full, except the last one. */
        damaged(s, it->entry, "a piece of it has the wrong length");
    } else {
        memcpy(it->entry->value + from, a->data, a->len);
    }
    read_more(s);
}

static void
on_entry(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    if (!take_read(s, a->rc)) {
        return;
    }
    struct zkr_entry *e = subject;
    struct mu_error err;
    const char *value;
    if (a->rc == ZNONODE) {
        damaged(s, e, "it vanished");
    } else if (zkr_entry_parse(a->data, a->len, &value, &e->ref, &err) < 0) {
        damaged(s, e, err.text);
    } else if (value != NULL) {
        e->value = plug_copy(value, e->ref.len);
    } else {
        add_chunks(s->reading, e);
    }
    read_more(s);
}

static void read_more(struct mu_registry_store *s)
{
    struct zkr_reading *r = s->reading;
    char name[ZKR_NAME_MAX], path[ZKR_PATH_MAX];
    for (; r->unread != NULL && r->waiting < READS_MAX; r->waiting++) {
        struct zkr_entry *e = r->unread;
        r->unread = zkr_entries_next(&s->entries, e->key);
        zkr_entry_name(e->key, name);
        zkr_store_path(s, name, path);
        zks_get(s->session, path, false, zkr_on_answer, zkr_ask(s, on_entry, e));
    }
    for (; r->next < r->count && r->waiting < READS_MAX; r->waiting++) {
        struct zkr_item *it = r->items[r->next++];
        (void)snprintf(path, sizeof(path), "%s/chunks/%s-%u", s->root, it->entry->ref.set,
                       it->chunk);
        zks_get(s->session, path, false, zkr_on_answer, zkr_ask(s, on_chunk, it));
    }
    if (r->waiting == 0) {
        r->done(s, ZOK);
    }
}

/* ---- listing ---- */

static void
on_chunks_listed(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    struct zkr_reading *r = s->reading;
    if (!take_answer(s, a->rc)) {
        return;
    }
    r->chunks = plug_alloc_array(a->child_count + 1, sizeof(*r->chunks));
    r->chunk_count = a->child_count;
    for (size_t i = 0; i < a->child_count; i++) {
        r->chunks[i] = plug_strdup(a->children[i]);
    }
    /* This is the last answer, so all buckets are listed. */
    r->unread = zkr_entries_next(&s->entries, "");
    /* An unfinished series is stored in chunks like a big value. */
    if (r->series.ref.count > 0) {
        r->series.key = plug_strdup("(series)");
        add_chunks(r, &r->series);
    }
    read_more(s);
}

static void not_ours(const struct mu_registry_store *s, const char *node)
{
    s->host->log(s->host, MU_WARN, "registry: ignoring a node that Muster did not create",
                 "store=%s node=%s", s->name, node);
}

static void add_entry(struct mu_registry_store *s, const char *key, unsigned bucket)
{
    char name[ZKR_NAME_MAX], begin[8];
    zkr_entry_name(key, name);
    (void)snprintf(begin, sizeof(begin), "/b%02x/", bucket);
    if (strncmp(name, begin, strlen(begin)) != 0) {
        not_ours(s, key); /* this key belongs to another bucket */
        return;
    }
    (void)zkr_entries_put(&s->entries, key);
}

static void list_more(struct mu_registry_store *s, size_t names_per_bucket);

/* Remove the lowest bucket from a set that is not empty. */
static unsigned take_bucket(uint64_t *buckets)
{
    unsigned bucket = (unsigned)__builtin_ctzll(*buckets);
    *buckets &= *buckets - 1;
    return bucket;
}

/* This request must be the last one, because its answer starts the reading of the
 * entries. */
static void list_chunks(struct mu_registry_store *s)
{
    char path[ZKR_PATH_MAX];
    zkr_store_path(s, "/chunks", path);
    s->reading->waiting++;
    zks_children(s->session, path, false, zkr_on_answer,
                 zkr_ask(s, on_chunks_listed, NULL));
}

static void
on_bucket_listed(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    if (!take_answer(s, a->rc)) {
        return;
    }
    unsigned bucket = take_bucket(&s->reading->unlisted); /* the answers come in order */
    for (size_t i = 0; i < a->child_count; i++) {
        char key[MU_REGISTRY_KEY_MAX + 1];
        if (zkr_key_parse(a->children[i], key)) {
            add_entry(s, key, bucket);
        } else {
            not_ours(s, a->children[i]);
        }
    }
    list_more(s, a->child_count);
}

/* The buckets have about the same size, so one answer tells how many to ask for. */
static void list_more(struct mu_registry_store *s, size_t names_per_bucket)
{
    struct zkr_reading *r = s->reading;
    char path[ZKR_PATH_MAX];
    while (r->unasked != 0 && r->waiting * names_per_bucket < NAMES_MAX) {
        (void)snprintf(path, sizeof(path), "%s/b%02x", s->root, take_bucket(&r->unasked));
        r->waiting++;
        zks_children(s->session, path, false, zkr_on_answer,
                     zkr_ask(s, on_bucket_listed, NULL));
        if (r->unasked == 0) {
            list_chunks(s);
        }
    }
}

void zkr_reading_begin(struct mu_registry_store *s,
                       struct zkr_reading *r,
                       const struct zkr_ref *series,
                       uint64_t buckets,
                       void (*done)(struct mu_registry_store *s, int rc))
{
    zkr_reading_release(r);
    zkr_entries_release(&s->entries); /* of a reading that another writer has spoiled */
    s->reading = r;
    r->series.ref = *series;
    r->done = done;
    r->unasked = r->unlisted = buckets;
    if (buckets == 0) {
        list_chunks(s);
    } else {
        /* While some buckets are empty, the others have only a few entries. */
        list_more(s, buckets == ZKR_ALL_BUCKETS ? NAMES_MAX : 1);
    }
}
