/* See ledger.h. */
#include "master/ledger.h"

#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"

/* The maximum number of entries for deleted apps. Above this limit, the ledger removes
 * all such entries. A page with an older change number then reads the whole list
 * again. */
#define GONE_MAX 1000

static int compare_ids(const void *a, const void *b)
{
    const struct mst_ledger_entry *ea = a;
    const struct mst_ledger_entry *eb = b;
    return strcmp(ea->id, eb->id);
}

static struct mst_ledger_entry *find(const struct mst_ledger *l, const char *id)
{
    const struct mst_ledger_entry key = {.id = (char *)(uintptr_t)id};
    return l->count > 0 ? bsearch(&key, l->v, l->count, sizeof(*l->v), compare_ids)
                        : NULL;
}

static void forget(struct mst_ledger_entry *v, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        free(v[i].id);
        free(v[i].text);
    }
    free(v);
}

void mst_ledger_release(struct mst_ledger *l)
{
    forget(l->v, l->count);
    forget(l->next, l->next_count);
    *l = (struct mst_ledger){0};
}

/* ---- a snapshot of all apps ---- */

static struct mst_ledger_entry *add_next(struct mst_ledger *l, const char *id)
{
    l->next = plug_grow(l->next, l->next_count, &l->next_cap, sizeof(*l->next));
    struct mst_ledger_entry *e = &l->next[l->next_count++];
    *e = (struct mst_ledger_entry){.id = plug_strdup(id), .changed = l->number + 1};
    return e;
}

void mst_ledger_put(struct mst_ledger *l,
                    const char *id,
                    const char *text,
                    size_t len,
                    const struct mst_measured *used)
{
    const struct mst_ledger_entry *old = find(l, id);
    struct mst_ledger_entry *e = add_next(l, id);
    e->text = plug_copy(text, len);
    e->len = len;
    e->used = *used;
    if (old != NULL && old->text != NULL && old->len == len &&
        memcmp(old->text, text, len) == 0) {
        e->changed = old->changed;
    }
}

/* Add an entry without JSON text for each app that is in the ledger but not in the new
 * snapshot. */
static void mark_gone(struct mst_ledger *l, size_t put_count)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct mst_ledger_entry *old = &l->v[i];
        if (put_count == 0 ||
            bsearch(old, l->next, put_count, sizeof(*l->next), compare_ids) == NULL) {
            struct mst_ledger_entry *e = add_next(l, old->id);
            if (old->text == NULL) {
                e->changed = old->changed;
            }
            l->gone_count++;
        }
    }
}

static void drop_gone(struct mst_ledger *l)
{
    size_t kept = 0;
    for (size_t i = 0; i < l->count; i++) {
        if (l->v[i].text != NULL) {
            l->v[kept++] = l->v[i];
        } else {
            free(l->v[i].id);
        }
    }
    l->count = kept;
    l->gone_count = 0;
    l->oldest = l->number;
}

void mst_ledger_end(struct mst_ledger *l)
{
    bool has_changed = false;
    size_t put_count = l->next_count;
    if (put_count > 1) {
        qsort(l->next, put_count, sizeof(*l->next), compare_ids);
    }
    l->gone_count = 0;
    mark_gone(l, put_count);
    if (l->next_count > 1) {
        qsort(l->next, l->next_count, sizeof(*l->next), compare_ids);
    }
    for (size_t i = 0; i < l->next_count; i++) {
        has_changed = has_changed || l->next[i].changed > l->number;
    }
    l->number += has_changed;
    forget(l->v, l->count);
    l->v = l->next;
    l->count = l->next_count;
    l->next = NULL;
    l->next_count = l->next_cap = 0;
    if (l->gone_count > GONE_MAX) {
        drop_gone(l);
    }
}

/* ---- measured use ---- */

static bool is_near(int64_t a, int64_t b, int64_t reserved)
{
    int64_t difference = a > b ? a - b : b - a;
    return difference <= reserved / 20;
}

struct mst_measured mst_ledger_steady(const struct mst_ledger *l,
                                      const char *id,
                                      const struct mst_measured *used,
                                      const struct mst_measured *reserved)
{
    const struct mst_ledger_entry *old = find(l, id);
    bool is_steady =
        old != NULL && old->used.is_known && used->is_known &&
        is_near(old->used.cpus_milli, used->cpus_milli, reserved->cpus_milli) &&
        is_near((int64_t)old->used.mem_bytes, (int64_t)used->mem_bytes,
                (int64_t)reserved->mem_bytes);
    return is_steady ? old->used : *used;
}

/* ---- answers ---- */

bool mst_ledger_covers(const struct mst_ledger *l, uint64_t since)
{
    return since >= l->oldest && since <= l->number;
}

void mst_ledger_write_changed(const struct mst_ledger *l, uint64_t since, struct mu_jw *w)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < l->count; i++) {
        if (l->v[i].text != NULL && l->v[i].changed > since) {
            mu_jw_raw(w, l->v[i].text, l->v[i].len);
        }
    }
    mu_jw_array_end(w);
}

void mst_ledger_write_gone(const struct mst_ledger *l, uint64_t since, struct mu_jw *w)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < l->count; i++) {
        if (l->v[i].text == NULL && l->v[i].changed > since) {
            mu_jw_string(w, l->v[i].id);
        }
    }
    mu_jw_array_end(w);
}
