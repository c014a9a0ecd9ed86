/* See task_rows.h.
 *
 * The reader shows live tasks in the order of their numbers. A task may end between two
 * parts, and must not appear again in the history. So for each part, the reader notes the
 * number of the last task shown and how many tasks had ended by then. */
#include "master/machine/task_rows.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/master.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/history.h"

#define CACHE_LINE ((size_t)64)
#define MARK_GAP 1024u /* shown tasks between two marks, unless a part has more */

/* One or more parts of a read. `last` is the number of the last live task that they
 * showed. `completed` is the framework's completed_total at that time. */
struct stretch {
    uint64_t last, completed;
};

/* A live task that was shown. The reader can continue behind it while it lives. */
struct mark {
    struct mu_task_id id;
    uint64_t number;
};

struct master_task_reader {
    uint64_t epoch;
    struct mu_framework_id framework;
    uint64_t last; /* the number of the last live task that was shown; 0: none yet */
    MU_VEC(struct mark) marks; /* that task, and some earlier ones before it */
    size_t gap;                /* tasks that were shown since the last mark but one */
    MU_VEC(struct stretch) stretches;
    bool is_over;
};

/* Where the rows go. `statuses` is reused for each row, and grows to the largest number
 * of statuses that a task has had so far. */
struct rows {
    mu_row_cb cb;
    void *arg;
    int count;
    struct {
        struct mu_task_status *v;
        size_t count, cap;
    } statuses;
};

const char *master_task_role(const struct master_task *t)
{
    const char *role = t->model->info->role;
    return role != NULL ? role : master_framework_role(&t->framework->info);
}

static void show(struct rows *r, const struct master_task *t)
{
    while (r->statuses.count < t->note_count) {
        MU_VEC_PUSH_ZERO(&r->statuses);
    }
    const struct mu_task_info *info = master_task_describe(t);
    for (size_t i = 0; i < t->note_count; i++) {
        master_note_expand(info, &t->notes[i], &r->statuses.v[i]);
    }
    const struct mu_task_row row = {
        .info = info,
        .state = t->is_written_off ? (uint32_t)MU_TASK_KILLED : t->state,
        .completed = t->is_completed || t->is_written_off,
        .statuses = r->statuses.v,
        .status_count = t->note_count,
        .context = master_task_context(t),
        .role = master_task_role(t),
    };
    r->cb(r->arg, &row);
    mu_task_info_unref(info);
    r->count++;
}

static void prefetch(const void *p, size_t size)
{
    /* p need not be the start of a cache line. A wrong address does no harm here. */
    uintptr_t end = (uintptr_t)p + size;
    for (uintptr_t at = (uintptr_t)p & ~(CACHE_LINE - 1); at < end; at += CACHE_LINE) {
        __builtin_prefetch((const void *)at);
    }
}

/* The tasks are scattered in memory, so a large query spends most of its time on cache
 * misses. Prefetch the next three tasks while the row of e is written. Each call reads
 * pointers only from memory that the previous call has prefetched. */
static void fetch_ahead(const struct mu_map_entry *e)
{
    const struct master_task *next[3];
    for (size_t i = 0; i < MU_COUNT_OF(next); i++) {
        e = e->next;
        if (e == NULL) {
            return;
        }
        next[i] = e->value;
    }
    if (e->next != NULL) {
        prefetch(e->next, 2 * CACHE_LINE); /* with the id */
    }
    /* The two extra cache lines cover the member `patch` at the end of the struct. */
    prefetch(next[2], sizeof(struct master_task) + 2 * CACHE_LINE);
    prefetch(next[1]->model, sizeof(struct master_model));
    prefetch(next[1]->notes, next[1]->note_count * 2 * CACHE_LINE);
    prefetch(next[0]->model->info, sizeof(struct mu_task_info));
}

int master_task_rows(const struct master_framework *f,
                     const char *id,
                     mu_row_cb cb,
                     void *arg)
{
    struct rows r = {.cb = cb, .arg = arg};
    const struct mu_map_entry *e =
        id != NULL ? mu_map_find(&f->tasks, id) : f->tasks.first;
    for (; e != NULL; e = id != NULL ? NULL : e->next) {
        fetch_ahead(e);
        show(&r, e->value);
    }
    /* Several completed tasks may have had the same id. */
    if (id == NULL || mu_map_get(&f->completed_by_id, id) != NULL) {
        mu_list_each (const struct master_task, t, &f->completed, by_age) {
            if (id == NULL || strcmp(t->id, id) == 0) {
                show(&r, t);
            }
        }
    }
    MU_VEC_RELEASE(&r.statuses);
    return r.count;
}

/* ---- in parts ---- */

struct master_task_reader *master_task_reader_create(const struct master *m,
                                                     const char *framework_id)
{
    const struct leadership *l = m->mode == MASTER_LEADING ? m->leadership : NULL;
    const struct master_framework *f = NULL;
    if (l != NULL) {
        f = mu_map_get(&l->frameworks, framework_id);
        f = f != NULL ? f : mu_map_get(&l->completed, framework_id);
    }
    struct master_task_reader *r = MU_NEW(struct master_task_reader);
    r->epoch = l != NULL ? l->epoch : 0;
    /* A master that does not lead cannot tell whether the framework has tasks. Its reader
     * must fail in master_task_reader_next(), and not report an empty list. */
    r->is_over = l != NULL && f == NULL;
    if (f != NULL) {
        r->framework = f->info.id;
    }
    return r;
}

void master_task_reader_destroy(struct master_task_reader *r)
{
    if (r != NULL) {
        MU_VEC_RELEASE(&r->marks);
        MU_VEC_RELEASE(&r->stretches);
        free(r);
    }
}

static uint64_t number_of(const struct mu_map_entry *e)
{
    return ((const struct master_task *)e->value)->number;
}

/* Move the last mark to t, which is `distance` tasks further on, or add a mark. */
static void
note_mark(struct master_task_reader *r, const struct master_task *t, size_t distance)
{
    if (r->marks.count <= 1 || r->gap >= MARK_GAP) {
        MU_VEC_PUSH_ZERO(&r->marks);
        r->gap = 0;
    }
    r->marks.v[r->marks.count - 1] = (struct mark){master_task_id(t), t->number};
    r->gap += distance;
}

/* The first live task that was not shown yet. */
static const struct mu_map_entry *next_live(struct master_task_reader *r,
                                            const struct master_framework *f)
{
    const struct mu_map_entry *e = f->tasks.first;
    for (; r->marks.count > 0; r->marks.count--) {
        const struct mark *k = &r->marks.v[r->marks.count - 1];
        const struct mu_map_entry *found = mu_map_find(&f->tasks, k->id.s);
        /* A newer task may have the same id. */
        if (found != NULL && number_of(found) == k->number) {
            e = found->next;
            break;
        }
        r->gap = MARK_GAP; /* keep the mark before this one */
    }
    for (; e != NULL && number_of(e) <= r->last; e = e->next) {
        note_mark(r, e->value, 1); /* so that the next search is short, too */
    }
    return e;
}

static void note_stretch(struct master_task_reader *r, const struct master_framework *f)
{
    size_t count = r->stretches.count;
    if (count > 0 && r->stretches.v[count - 1].completed == f->completed_total) {
        r->stretches.v[count - 1].last = r->last;
    } else {
        const struct stretch s = {r->last, f->completed_total};
        MU_VEC_PUSH(&r->stretches, s);
    }
}

/* Was this completed task shown while it was live? */
static bool was_shown(const struct master_task_reader *r, const struct master_task *t)
{
    for (size_t i = 0; i < r->stretches.count; i++) {
        if (t->number <= r->stretches.v[i].last) {
            return t->completed_as > r->stretches.v[i].completed;
        }
    }
    return false;
}

static void show_history(const struct master_task_reader *r,
                         const struct master_framework *f,
                         struct rows *rows)
{
    mu_list_each (const struct master_task, t, &f->completed, by_age) {
        if (!was_shown(r, t)) {
            show(rows, t);
        }
    }
}

int master_task_reader_next(const struct master *m,
                            struct master_task_reader *r,
                            size_t max,
                            mu_row_cb cb,
                            void *arg)
{
    const struct leadership *l = m->mode == MASTER_LEADING ? m->leadership : NULL;
    if (r->is_over) {
        return 0;
    }
    /* The position is not valid in a new leadership. The tasks have other numbers there,
     * and many are missing until their agents re-register. */
    if (l == NULL || l->epoch != r->epoch) {
        return MU_E_NOT_LEADER;
    }
    const struct master_framework *f = mu_map_get(&l->frameworks, r->framework.s);
    f = f != NULL ? f : mu_map_get(&l->completed, r->framework.s);
    if (f == NULL) {
        r->is_over = true; /* the master has forgotten the framework */
        return 0;
    }
    struct rows rows = {.cb = cb, .arg = arg};
    const struct mu_map_entry *e = next_live(r, f);
    const struct master_task *last = NULL;
    for (; e != NULL && (size_t)rows.count < max; e = e->next) {
        last = e->value;
        fetch_ahead(e);
        show(&rows, last);
    }
    if (last != NULL) {
        r->last = last->number;
        note_mark(r, last, (size_t)rows.count);
        note_stretch(r, f);
    }
    if (e == NULL) {
        r->is_over = true;
        show_history(r, f, &rows);
    }
    MU_VEC_RELEASE(&rows.statuses);
    return r->is_over ? 0 : 1;
}
