/* See omap.h. The map is a treap: a search tree that is sorted by key, and at the same
 * time a heap that is sorted by priority. The priorities keep the tree balanced on
 * average. All entries also form a list in the order of their keys.
 *
 * The priority of an entry is the hash of its key. So the tree needs no random numbers,
 * and its shape depends only on its keys, which walks of the tree rely on. A change needs
 * only a few priorities, so they are not stored. The parent of a new leaf is always its
 * neighbour in the list, so a new entry finds its place in the list in O(1).
 */
#include "base/omap.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"

static uint64_t priority(const struct mu_omap_entry *e)
{
    /* Any constant is fine as the seed. */
    return mu_hash_key(UINT64_C(0x6d7573746572), e->key, strlen(e->key));
}

void mu_omap_init(struct mu_omap *m)
{
    *m = (struct mu_omap){0};
}

void mu_omap_release(struct mu_omap *m)
{
    struct mu_omap_entry *e = m->first;
    while (e != NULL) {
        struct mu_omap_entry *next = e->next;
        free(e);
        e = next;
    }
    *m = (struct mu_omap){0};
}

struct mu_omap_entry *mu_omap_find(const struct mu_omap *m, const char *key)
{
    struct mu_omap_entry *e = m->root;
    while (e != NULL) {
        int order = strcmp(key, e->key);
        if (order == 0) {
            break;
        }
        e = e->child[order > 0];
    }
    return e;
}

void *mu_omap_get(const struct mu_omap *m, const char *key)
{
    const struct mu_omap_entry *e = mu_omap_find(m, key);
    return e != NULL ? e->value : NULL;
}

/* Return the first entry whose key is greater than key. With or_equal, an entry with an
 * equal key is accepted too. */
static struct mu_omap_entry *
bound(const struct mu_omap *m, const char *key, bool or_equal)
{
    struct mu_omap_entry *e = m->root;
    struct mu_omap_entry *best = NULL;
    while (e != NULL) {
        int order = strcmp(key, e->key);
        if (order < 0 || (order == 0 && or_equal)) {
            best = e;
            e = e->child[0];
        } else {
            e = e->child[1];
        }
    }
    return best;
}

struct mu_omap_entry *mu_omap_lower_bound(const struct mu_omap *m, const char *key)
{
    return bound(m, key, true);
}

struct mu_omap_entry *mu_omap_upper_bound(const struct mu_omap *m, const char *key)
{
    return bound(m, key, false);
}

/* Return the address of the pointer to e. That pointer is in e's parent, or it is m->root
 * if e is the root. */
static struct mu_omap_entry **link_to(struct mu_omap *m, const struct mu_omap_entry *e)
{
    if (e->parent == NULL) {
        return &m->root;
    }
    return &e->parent->child[e->parent->child[1] == e];
}

/* Rotate the tree so that e becomes the parent of its parent. The order of the keys stays
 * the same. */
static void rotate_up(struct mu_omap *m, struct mu_omap_entry *e)
{
    struct mu_omap_entry *p = e->parent;
    int side = p->child[1] == e;
    struct mu_omap_entry *inner = e->child[!side];
    *link_to(m, p) = e;
    e->parent = p->parent;
    e->child[!side] = p;
    p->parent = e;
    p->child[side] = inner;
    if (inner != NULL) {
        inner->parent = p;
    }
}

/* Add the new leaf e to the list. `side` is 0 if e is the left child of its parent, and 1
 * if e is the right child. */
static void link_order(struct mu_omap *m, struct mu_omap_entry *e, int side)
{
    struct mu_omap_entry *p = e->parent;
    if (p != NULL) {
        e->prev = side == 1 ? p : p->prev;
        e->next = side == 1 ? p->next : p;
    }
    if (e->prev != NULL) {
        e->prev->next = e;
    } else {
        m->first = e;
    }
    if (e->next != NULL) {
        e->next->prev = e;
    } else {
        m->last = e;
    }
}

void *mu_omap_put(struct mu_omap *m, const char *key, void *value)
{
    MU_PRE(value != NULL);
    struct mu_omap_entry **link = &m->root;
    struct mu_omap_entry *parent = NULL;
    int side = 0;
    /* Keys often arrive in ascending order, for example when they are loaded from a
     * registry. A key that is greater than all others needs no search: it becomes the
     * right child of the last entry, which never has a right child yet. */
    if (m->last != NULL && strcmp(key, m->last->key) > 0) {
        parent = m->last;
        side = 1;
        link = &parent->child[1];
    }
    while (*link != NULL) {
        int order = strcmp(key, (*link)->key);
        if (order == 0) {
            void *before = (*link)->value;
            (*link)->value = value;
            return before;
        }
        parent = *link;
        side = order > 0;
        link = &parent->child[side];
    }
    size_t len = strlen(key);
    struct mu_omap_entry *e = mu_xalloc(sizeof(*e) + len + 1);
    *e = (struct mu_omap_entry){.value = value, .parent = parent};
    memcpy(e->key, key, len + 1);
    *link = e;
    link_order(m, e, side);
    /* The new leaf may have a higher priority than its parent. Move it up until the
     * priorities form a heap again. */
    uint64_t own = priority(e);
    while (e->parent != NULL && priority(e->parent) < own) {
        rotate_up(m, e);
    }
    m->count++;
    return NULL;
}

void *mu_omap_remove(struct mu_omap *m, const char *key)
{
    struct mu_omap_entry *e = mu_omap_find(m, key);
    if (e == NULL) {
        return NULL;
    }
    /* Move e down until it has at most one child, which then takes its place. */
    while (e->child[0] != NULL && e->child[1] != NULL) {
        rotate_up(m, e->child[priority(e->child[1]) > priority(e->child[0])]);
    }
    struct mu_omap_entry *only = e->child[e->child[0] == NULL];
    *link_to(m, e) = only;
    if (only != NULL) {
        only->parent = e->parent;
    }
    *(e->prev != NULL ? &e->prev->next : &m->first) = e->next;
    *(e->next != NULL ? &e->next->prev : &m->last) = e->prev;
    m->count--;
    void *value = e->value;
    free(e);
    return value;
}
