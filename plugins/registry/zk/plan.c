/* See plan.h. */
#include "plan.h"

#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <string.h>

#include "kit/alloc.h"

#define INLINE_MAX (ZKR_REQUEST_MAX / 7) /* bigger values are always stored in chunks */
/* Smaller values are never stored in chunks, because that would save no space in the
 * request. */
#define CHUNK_MIN 1024u
#define OP_BYTES 192u /* the most that an operation takes beside its path and data */

/* ---- entries ---- */

static int compare(const void *a, const void *b)
{
    const struct zkr_entry *x = a, *y = b;
    return strcmp(x->key, y->key);
}

struct zkr_entry *zkr_entries_get(const struct zkr_entries *e, const char *key)
{
    const struct zkr_entry wanted = {.key = (char *)(uintptr_t)key};
    struct zkr_entry *const *found = tfind(&wanted, &e->root, compare);
    return found == NULL ? NULL : *found;
}

struct bound {
    const char *after;
    struct zkr_entry **least; /* of the greater entries that the search has met */
};

/* This never reports a match, so tfind() descends to the gap behind `after`. The last
 * greater entry on that path is the next entry. */
static int compare_bound(const void *key, const void *entry)
{
    const struct bound *b = key;
    struct zkr_entry *e = (struct zkr_entry *)(uintptr_t)entry;
    if (strcmp(b->after, e->key) >= 0) {
        return 1;
    }
    *b->least = e;
    return -1;
}

struct zkr_entry *zkr_entries_next(const struct zkr_entries *e, const char *after)
{
    struct zkr_entry *next = NULL;
    (void)tfind(&(struct bound){after, &next}, &e->root, compare_bound);
    return next;
}

struct zkr_entry *zkr_entries_put(struct zkr_entries *e, const char *key)
{
    struct zkr_entry *entry = zkr_entries_get(e, key);
    if (entry == NULL) {
        entry = plug_alloc(sizeof(*entry));
        entry->key = plug_strdup(key);
        if (tsearch(entry, &e->root, compare) == NULL) {
            abort(); /* out of memory */
        }
        e->in_bucket[zkr_bucket_of(key)]++;
    }
    return entry;
}

static void destroy(void *p)
{
    struct zkr_entry *entry = p;
    free(entry->key);
    free(entry->value);
    free(entry);
}

void zkr_entries_remove(struct zkr_entries *e, const char *key)
{
    struct zkr_entry *entry = zkr_entries_get(e, key);
    if (entry != NULL) {
        e->in_bucket[zkr_bucket_of(key)]--;
        (void)tdelete(entry, &e->root, compare);
        destroy(entry);
    }
}

bool zkr_entries_remove_any(struct zkr_entries *e)
{
    if (e->root == NULL) {
        return false;
    }
    zkr_entries_remove(e, (*(struct zkr_entry **)e->root)->key);
    return true;
}

void zkr_entries_release(struct zkr_entries *e)
{
    tdestroy(e->root, destroy);
    *e = (struct zkr_entries){0};
}

uint64_t zkr_entries_buckets(const struct zkr_entries *e)
{
    uint64_t buckets = 0;
    for (unsigned i = 0; i < ZKR_BUCKETS; i++) {
        buckets |= (uint64_t)(e->in_bucket[i] > 0) << i;
    }
    return buckets;
}

/* ---- sizes ---- */

/* The most bytes that this operation can add to a request. */
static size_t cost_of(const struct mu_registry_op *op,
                      const struct zkr_entries *entries,
                      size_t root_len,
                      bool in_chunks)
{
    const struct zkr_entry *old = zkr_entries_get(entries, op->key);
    size_t one = OP_BYTES + root_len + ZKR_SET_MAX;
    /* Each byte of the key may be escaped with three characters. The name of the bucket
     * precedes the key. */
    size_t bytes = OP_BYTES + root_len + strlen(op->key) * 3 + 8;
    /* Add the operations that delete the old value's chunks. */
    bytes += old != NULL ? old->ref.count * one : 0;
    if (op->value == NULL) {
        return bytes;
    }
    if (!in_chunks) {
        return bytes + op->value_len + 1;
    }
    /* Each chunk may need two operations: a check, and a delete if the batch writes the
     * key again. */
    return bytes + ZKR_SET_MAX + 32 + zkr_chunks_of(op->value_len) * one * 2;
}

/* The cost of the operations for fence, last and the summary. */
static size_t frame_cost(size_t root_len)
{
    return 3 * (OP_BYTES + root_len);
}

static int too_many(size_t count, struct mu_error *err)
{
    return mu_fail(err, -E2BIG,
                   "registry zk: a change of %zu entries at once does not fit into one "
                   "request to ZooKeeper (%u bytes)",
                   count, ZKR_REQUEST_MAX);
}

/* Choose which values are stored in chunks. Take the biggest values first, until the rest
 * of the batch fits into one request. */
static int choose(bool *in_chunks,
                  size_t root_len,
                  const struct zkr_entries *entries,
                  const struct mu_registry_op *ops,
                  size_t count,
                  struct mu_error *err)
{
    size_t total = frame_cost(root_len);
    if (count > ZKR_REQUEST_MAX / OP_BYTES) {
        return too_many(count, err); /* it cannot fit, whatever the operations are */
    }
    for (size_t i = 0; i < count; i++) {
        in_chunks[i] = ops[i].value != NULL && ops[i].value_len > INLINE_MAX;
        total += cost_of(&ops[i], entries, root_len, in_chunks[i]);
    }
    while (total > ZKR_REQUEST_MAX) {
        size_t biggest = count;
        for (size_t i = 0; i < count; i++) {
            if (!in_chunks[i] && ops[i].value != NULL && ops[i].value_len > CHUNK_MIN &&
                (biggest == count || ops[i].value_len > ops[biggest].value_len)) {
                biggest = i;
            }
        }
        if (biggest == count) {
            return too_many(count, err);
        }
        total -= cost_of(&ops[biggest], entries, root_len, false);
        in_chunks[biggest] = true;
        total += cost_of(&ops[biggest], entries, root_len, true);
    }
    return 0;
}

size_t zkr_plan_fits(const char *root,
                     const struct zkr_entries *entries,
                     const struct mu_registry_op *ops,
                     size_t count)
{
    size_t root_len = strlen(root), total = frame_cost(root_len);
    for (size_t i = 0; i < count; i++) {
        bool in_chunks = ops[i].value != NULL && ops[i].value_len > INLINE_MAX;
        total += cost_of(&ops[i], entries, root_len, in_chunks);
        if (total > ZKR_REQUEST_MAX) {
            return i > 0 ? i : 1;
        }
    }
    return count;
}

/* ---- operations ---- */

static struct zks_op *push_to(struct zks_op **list, size_t *count)
{
    /* The capacity is not stored. Instead, the list doubles whenever count has the form
     * 2^n - 1. */
    if ((*count & (*count + 1)) == 0) {
        struct zks_op *more = realloc(*list, (*count + 1) * 2 * sizeof(**list));
        if (more == NULL) {
            abort();
        }
        *list = more;
    }
    return &(*list)[(*count)++];
}

static void
init(struct zkr_plan *p, struct zks_op *op, int kind, const char *root, const char *name)
{
    size_t root_len = strlen(root), len = root_len + strlen(name);
    char *path = plug_alloc(len + 1);
    memcpy(path, root, root_len);
    memcpy(path + root_len, name, len - root_len + 1);
    *op = (struct zks_op){.kind = kind, .path = path, .version = -1};
    p->bytes += sizeof(*op) + len;
}

struct zks_op *
zkr_plan_push(struct zkr_plan *p, int kind, const char *root, const char *name)
{
    struct zks_op *op = push_to(&p->ops, &p->count);
    init(p, op, kind, root, name);
    return op;
}

void zkr_plan_set_data(
    struct zkr_plan *p, struct zks_op *op, char tag, const void *data, size_t len)
{
    size_t head = tag != '\0';
    char *copy = plug_alloc(head + len + 1);
    copy[0] = tag;
    if (len > 0) {
        memcpy(copy + head, data, len);
    }
    op->data = copy;
    op->len = head + len;
    p->bytes += op->len;
}

void zkr_plan_drop_chunks(struct zkr_plan *p, const char *root, const struct zkr_ref *ref)
{
    for (uint32_t i = 0; i < ref->count; i++) {
        char name[ZKR_SET_MAX + 32];
        (void)snprintf(name, sizeof(name), "/chunks/%s-%u", ref->set, i);
        (void)zkr_plan_push(p, ZKS_OP_DELETE, root, name);
    }
}

void zkr_plan_write_chunks(struct zkr_plan *p,
                           const char *root,
                           const struct zkr_ref *ref,
                           const char *value)
{
    for (uint32_t i = 0; i < ref->count; i++) {
        char name[ZKR_SET_MAX + 32];
        (void)snprintf(name, sizeof(name), "/chunks/%s-%u", ref->set, i);
        size_t from = (size_t)i * ZKR_CHUNK_BYTES;
        size_t len =
            ref->len - from < ZKR_CHUNK_BYTES ? ref->len - from : ZKR_CHUNK_BYTES;
        struct zks_op *chunk = push_to(&p->chunks, &p->chunk_count);
        init(p, chunk, ZKS_OP_CREATE, root, name);
        zkr_plan_set_data(p, chunk, '\0', value + from, len);
        /* A chunk never changes, so its version is 0. If the chunk could not be created,
         * this check fails, and so does the whole batch. */
        zkr_plan_push(p, ZKS_OP_CHECK, root, name)->version = 0;
    }
}

static void put(struct zkr_plan *p,
                const char *root,
                struct zkr_entries *entries,
                const struct mu_registry_op *op,
                const struct zkr_ref *ref)
{
    char name[ZKR_NAME_MAX];
    zkr_entry_name(op->key, name);
    /* ZooKeeper's CREATE fails if the node exists, and its SET fails if the node is
     * missing. So the plan must know whether the key is new. */
    bool is_new = zkr_entries_get(entries, op->key) == NULL;
    struct zkr_entry *entry = zkr_entries_put(entries, op->key);
    zkr_plan_drop_chunks(p, root, &entry->ref);
    entry->ref = *ref;
    free(entry->value);
    entry->value = plug_copy(op->value, op->value_len);
    if (ref->count > 0) {
        zkr_plan_write_chunks(p, root, ref, op->value);
    }
    struct zks_op *to = zkr_plan_push(p, is_new ? ZKS_OP_CREATE : ZKS_OP_SET, root, name);
    if (ref->count > 0) {
        char text[ZKR_SET_MAX + 48];
        (void)snprintf(text, sizeof(text), "C%u %zu %s", ref->count, ref->len, ref->set);
        zkr_plan_set_data(p, to, '\0', text, strlen(text));
    } else {
        zkr_plan_set_data(p, to, 'V', op->value, op->value_len);
    }
}

static void take_out(struct zkr_plan *p,
                     const char *root,
                     struct zkr_entries *entries,
                     const char *key)
{
    const struct zkr_entry *entry = zkr_entries_get(entries, key);
    /* The core may delete a missing key, but ZooKeeper would refuse the whole request. */
    if (entry == NULL) {
        return;
    }
    char name[ZKR_NAME_MAX];
    zkr_entry_name(key, name);
    zkr_plan_drop_chunks(p, root, &entry->ref);
    (void)zkr_plan_push(p, ZKS_OP_DELETE, root, name);
    zkr_entries_remove(entries, key);
}

int zkr_plan_make(struct zkr_plan *out_plan,
                  const char *root,
                  struct zkr_entries *entries,
                  const struct mu_registry_op *ops,
                  size_t count,
                  const char *set,
                  struct mu_error *err)
{
    *out_plan = (struct zkr_plan){0};
    bool *in_chunks = plug_alloc_array(count + 1, sizeof(*in_chunks));
    /* choose() decides whether the batch fits. It must run first, because put() and
     * take_out() change `entries`. */
    int rc = choose(in_chunks, strlen(root), entries, ops, count, err);
    if (rc == 0) {
        /* store.h explains why each batch checks the fence and sets the number. */
        (void)zkr_plan_push(out_plan, ZKS_OP_CHECK, root, "/fence");
        (void)zkr_plan_push(out_plan, ZKS_OP_SET, root, "/last");
    }
    for (size_t i = 0; i < count && rc == 0; i++) {
        struct zkr_ref ref = {.len = ops[i].value_len};
        if (ops[i].value == NULL) {
            take_out(out_plan, root, entries, ops[i].key);
            continue;
        }
        if (in_chunks[i]) {
            ref.count = zkr_chunks_of(ref.len);
            (void)snprintf(ref.set, sizeof(ref.set), "%s-%zx", set, i);
        }
        put(out_plan, root, entries, &ops[i], &ref);
    }
    free(in_chunks);
    return rc;
}

static void release_list(struct zks_op *list, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        free((void *)(uintptr_t)list[i].path);
        free((void *)(uintptr_t)list[i].data);
    }
    free(list);
}

void zkr_plan_release(struct zkr_plan *p)
{
    release_list(p->chunks, p->chunk_count);
    release_list(p->ops, p->count);
    *p = (struct zkr_plan){0};
}
