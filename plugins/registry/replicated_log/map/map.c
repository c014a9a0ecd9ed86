/* See map.h. The map is a tree of tsearch(). Each entry is one allocation. */
#include "map.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "codec.h"
#include "kit/alloc.h"

struct rlog_entry {
    size_t len;
    const char *value; /* stored after key in the same memory */
    char key[];
};

struct walk {
    mu_registry_entry_cb cb;
    void *arg;
};

static int compare(const void *a, const void *b)
{
    const struct rlog_entry *x = a;
    const struct rlog_entry *y = b;
    return strcmp(x->key, y->key);
}

static struct rlog_entry *entry_create(const char *key, const void *value, size_t len)
{
    size_t key_size = strlen(key) + 1;
    struct rlog_entry *e = plug_alloc(sizeof(*e) + key_size + len);
    e->len = len;
    e->value = e->key + key_size;
    memcpy(e->key, key, key_size);
    if (len > 0) {
        memcpy(e->key + key_size, value, len);
    }
    return e;
}

static uint64_t encoded_bytes(const struct rlog_entry *e)
{
    return RLOG_OP_BYTES(strlen(e->key), e->len);
}

void rlog_map_put(struct rlog_map *m, const char *key, const void *value, size_t len)
{
    struct rlog_entry *e = entry_create(key, value, len);
    struct rlog_entry **place = (struct rlog_entry **)tsearch(e, &m->root, compare);
    if (place == NULL) {
        abort(); /* out of memory */
    }
    if (*place == e) {
        m->count++;
    } else {
        m->live_bytes -= encoded_bytes(*place);
        free(*place);
        *place = e;
    }
    m->live_bytes += encoded_bytes(e);
}

void rlog_map_delete(struct rlog_map *m, const char *key)
{
    /* tfind() compares entries, so it needs an entry with this key. */
    struct rlog_entry *wanted = entry_create(key, NULL, 0);
    struct rlog_entry **place = (struct rlog_entry **)tfind(wanted, &m->root, compare);
    if (place != NULL) {
        struct rlog_entry *e = *place;
        (void)tdelete(wanted, &m->root, compare); /* returns the parent, not the entry */
        m->live_bytes -= encoded_bytes(e);
        m->count--;
        free(e);
    }
    free(wanted);
}

struct bound {
    const char *after;
    const struct rlog_entry **least; /* of the greater entries that the search has met */
};

/* This never reports a match, so tfind() descends to the gap behind `after`. The last
 * greater entry on that path is the next entry. */
static int compare_bound(const void *key, const void *entry)
{
    const struct bound *b = key;
    const struct rlog_entry *e = entry;
    if (strcmp(b->after, e->key) >= 0) {
        return 1;
    }
    *b->least = e;
    return -1;
}

bool rlog_map_next(const struct rlog_map *m,
                   const char *after,
                   struct mu_registry_op *out)
{
    const struct rlog_entry *e = NULL;
    (void)tfind(&(struct bound){after, &e}, &m->root, compare_bound);
    if (e != NULL) {
        *out = (struct mu_registry_op){e->key, e->value, e->len};
    }
    return e != NULL;
}

static void on_node(const void *node, VISIT visit, void *arg)
{
    const struct walk *w = arg;
    /* twalk_r() visits an inner node three times. The visit `postorder` comes between the
     * two subtrees, so the entries come in the order of their keys. */
    if (visit == postorder || visit == leaf) {
        const struct rlog_entry *e = *(struct rlog_entry *const *)node;
        w->cb(w->arg, e->key, e->value, e->len);
    }
}

void rlog_map_each(const struct rlog_map *m, mu_registry_entry_cb cb, void *arg)
{
    struct walk w = {cb, arg};
    twalk_r(m->root, on_node, &w);
}

/* This matches the first entry that a search meets, which is the root. */
static int compare_any(const void *key, const void *entry)
{
    (void)key;
    (void)entry;
    return 0;
}

void rlog_map_shrink(struct rlog_map *m, size_t count)
{
    for (; count > 0 && m->root != NULL; count--) {
        struct rlog_entry *e = *(struct rlog_entry **)m->root;
        (void)tdelete(e, &m->root, compare_any); /* returns the parent */
        m->live_bytes -= encoded_bytes(e);
        m->count--;
        free(e);
    }
}

void rlog_map_release(struct rlog_map *m)
{
    tdestroy(m->root, free);
    *m = (struct rlog_map){0};
}
