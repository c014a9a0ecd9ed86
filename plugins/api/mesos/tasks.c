/* See tasks.h.
 *
 * One pass reads the tasks in parts (kit/pieces.h). A heap keeps the text of the first
 * offset + limit tasks, and its root is the last of them. The page is then sorted and
 * sent, also in short steps. A second pass could not write the tasks, because they change
 * in between. */
#include "tasks.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "answers.h"
#include "kit/alloc.h"
#include "kit/leadership.h"
#include "kit/pieces.h"
#include "leader.h"
#include "query.h"
#include "task.h"

#define LIMIT 100 /* as in Mesos */

enum { TASKS_AT_ONCE = 64 };

/* The page that a query asks for. As in Mesos, a negative limit means no limit. */
struct wish {
    int64_t offset, limit;
    bool is_ascending;
};

static int
read_wish(const struct mu_http_request *req, struct wish *out, struct mu_error *err)
{
    char order[32] = "";
    int len = mso_query_get(req->query, "order", order, sizeof(order));
    *out = (struct wish){.limit = LIMIT};
    out->is_ascending = len > 0 && strcasecmp(order, "asc") == 0;
    /* Mesos' manual says "desc", and its source says "des". */
    bool is_descending =
        len > 0 ? strcasecmp(order, "desc") == 0 || strcasecmp(order, "des") == 0
                : len == 0 || len == MU_E_NOT_FOUND;
    if (!out->is_ascending && !is_descending) {
        return mu_fail(err, MU_E_INVALID,
                       "Failed to parse order: '%s' is neither 'asc' nor 'desc'",
                       len < 0 ? "" : order);
    }
    if (mso_query_number(req, "limit", &out->limit, err) < 0 ||
        mso_query_number(req, "offset", &out->offset, err) < 0) {
        return MU_E_INVALID;
    }
    return out->offset < 0 ? mu_fail(err, MU_E_INVALID, "Negative offset provided: %lld",
                                     (long long)out->offset)
                           : 0;
}

struct entry {
    int64_t began_ms; /* the time of the first status */
    size_t number;    /* the row's index among the matching tasks */
    char *json;
};

struct page {
    struct plug_pieces pieces;
    struct mso_script script;
    struct plug_viewer viewer;
    struct plug_leadership leadership;
    struct wish wish;
    char *task_id; /* selects one task, or NULL for all */
    struct mu_strings frameworks;
    size_t framework; /* the index of the one whose tasks are being read */
    struct plug_reader *tasks;
    size_t rows;     /* that have matched */
    struct entry *v; /* the heap, and behind it the sorted entries */
    size_t count, cap, heap_count;
    size_t sent; /* entries that were written or skipped */
    struct mu_buf text;
};

/* ---- the heap ---- */

static bool is_before(const struct page *p, const struct entry *a, const struct entry *b)
{
    if (a->began_ms == b->began_ms) {
        return a->number < b->number;
    }
    return (a->began_ms < b->began_ms) == p->wish.is_ascending;
}

static void push(struct page *p, struct entry e)
{
    p->v = plug_grow(p->v, p->count, &p->cap, sizeof(*p->v));
    size_t at = p->count;
    for (; at > 0 && is_before(p, &p->v[(at - 1) / 2], &e); at = (at - 1) / 2) {
        p->v[at] = p->v[(at - 1) / 2];
    }
    p->v[at] = e;
    p->heap_count = ++p->count;
}

/* Put e into the heap in the place of the root, and return the old root. */
static struct entry replace_root(struct page *p, struct entry e)
{
    const struct entry root = p->v[0];
    size_t at = 0;
    for (size_t child = 1; child < p->heap_count; at = child, child = 2 * at + 1) {
        child +=
            child + 1 < p->heap_count && is_before(p, &p->v[child], &p->v[child + 1]);
        if (!is_before(p, &e, &p->v[child])) {
            break;
        }
        p->v[at] = p->v[child];
    }
    p->v[at] = e;
    return root;
}

/* ---- the steps ---- */

static void on_task(void *arg, const void *row)
{
    struct page *p = arg;
    const struct mu_task_row *t = row;
    if (p->wish.limit == 0 ||
        (p->task_id != NULL && strcmp(t->info->id.s, p->task_id) != 0)) {
        return;
    }
    /* As in Mesos, tasks without a status count as the oldest ones. */
    struct entry e = {.began_ms =
                          t->status_count > 0 ? t->statuses[0].wall_ms : INT64_MIN,
                      .number = p->rows++};
    bool is_full = p->wish.limit > 0 &&
                   p->count == (uint64_t)p->wish.offset + (uint64_t)p->wish.limit;
    if (is_full && !is_before(p, &e, &p->v[0])) {
        return;
    }
    struct mu_jw w;
    const struct mso_task task = {t->info,         t->state, t->statuses,
                                  t->status_count, t->role,  &t->context};
    mu_buf_clear(&p->text);
    mu_jw_init(&w, &p->text);
    mso_write_task(&w, &task);
    /* Pass an overflow on, so that the answer does not silently omit tasks. */
    p->pieces.out.overflow |= p->text.overflow;
    e.json = plug_copy(mu_buf_str(&p->text), p->text.len);
    if (is_full) {
        free(replace_root(p, e).json);
    } else {
        push(p, e);
    }
}

static int read_some(struct page *p)
{
    int rc = plug_leadership_check(&p->leadership, p->viewer.core);
    if (rc < 0) {
        return rc;
    }
    if (p->tasks == NULL) {
        p->tasks = plug_read_begin(&p->viewer, MU_Q_TASKS, p->frameworks.v[p->framework]);
    }
    rc = plug_read_next(p->tasks, TASKS_AT_ONCE, on_task, p);
    if (rc == 0) {
        plug_read_end(p->tasks);
        p->tasks = NULL;
        p->framework++;
    }
    return rc < 0 ? rc : 1;
}

static int write_some(struct plug_pieces *pieces)
{
    struct page *p = (struct page *)pieces;
    const uint64_t offset = (uint64_t)p->wish.offset;
    if (p->framework < p->frameworks.count) {
        return read_some(p);
    }
    /* Heapsort. The entries before the offset need no order. */
    for (int i = 0; i < TASKS_AT_ONCE && p->heap_count > offset; i++) {
        size_t last = --p->heap_count;
        const struct entry root = replace_root(p, p->v[last]);
        p->v[last] = root;
    }
    if (p->heap_count > offset) {
        return 1;
    }
    for (int i = 0; i < TASKS_AT_ONCE && p->sent < p->count; i++, p->sent++) {
        if (p->sent >= offset) {
            (void)mu_buf_puts(&pieces->out, p->sent > offset ? "," : "");
            (void)mu_buf_puts(&pieces->out, p->v[p->sent].json);
        }
        free(p->v[p->sent].json);
    }
    if (p->sent < p->count) {
        return 1;
    }
    (void)mu_buf_printf(&pieces->out, "]}%s", p->script.end);
    return 0;
}

static void destroy(struct plug_pieces *pieces)
{
    struct page *p = (struct page *)pieces;
    for (size_t i = p->sent; i < p->count; i++) {
        free(p->v[i].json);
    }
    plug_read_end(p->tasks);
    mu_strings_release(&p->frameworks);
    mu_buf_release(&p->text);
    plug_pieces_release(pieces);
    free(p->task_id);
    free(p->v);
    free(p);
}

static void note_framework(void *arg, const void *row)
{
    mu_strings_add(arg, ((const struct mu_framework_row *)row)->id);
}

void mso_on_tasks(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    char id[MU_ID_MAX];
    struct wish wish;
    struct mu_error err;
    if (!mso_lead_or_redirect(r, x, req)) {
        return;
    }
    if (read_wish(req, &wish, &err) < 0) {
        mso_refuse(r->mso, x, &err);
        return;
    }
    struct page *p = PLUG_NEW(struct page);
    plug_pieces_init(&p->pieces, r->mso->host, x, MSO_JSON_MAX);
    p->pieces.write = write_some;
    p->pieces.destroy = destroy;
    p->wish = wish;
    p->task_id = plug_strdup(mso_query_id(req, "task_id", id));
    mu_buf_init(&p->text, MSO_JSON_MAX);
    mso_script_of(req, &p->script);
    mso_viewer_init(r, req, &p->viewer);
    plug_leadership_note(&p->leadership, p->viewer.core);
    (void)plug_view(&p->viewer, MU_Q_FRAMEWORKS, mso_query_id(req, "framework_id", id),
                    note_framework, &p->frameworks);
    (void)mu_buf_printf(&p->pieces.out, "%s{\"tasks\":[", p->script.begin);
    mso_send_pieces(r->mso, &p->pieces, p->script.type);
}
