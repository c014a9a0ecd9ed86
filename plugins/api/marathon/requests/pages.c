/* See pages.h. `entries` holds the entries of the answer one after the other. Each entry
 * is a byte for its kind, the text and a NUL. */
#include "requests/pages.h"

#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "marathon.h"

enum {
    /* Maximum size of a piece. It is large, because the definition of an app is never
     * split across pieces. */
    OUT_MAX = 512 * 1024 * 1024,
    /* Maximum total size of the entries. */
    ENTRIES_MAX_BYTES = 512 * 1024 * 1024,
};

enum kind { KIND_TEXT = 't', KIND_APP = 'a' };

static void add(struct mrt_pages *p, enum kind kind, const char *text)
{
    (void)mu_buf_putc(&p->entries, (char)kind);
    (void)mu_buf_append(&p->entries, text, strlen(text) + 1);
}

void mrt_pages_add_text(struct mrt_pages *p, const char *text)
{
    add(p, KIND_TEXT, text);
}

void mrt_pages_add_app(struct mrt_pages *p, const char *app_id)
{
    add(p, KIND_APP, app_id);
}

void mrt_pages_separate(struct mrt_pages *p)
{
    if (p->comma) {
        (void)mu_buf_putc(&p->pieces.out, ',');
    }
    p->comma = true;
}

void mrt_pages_drop_lines(struct mrt_pages *p)
{
    mu_app_unref(p->lines.app);
    mrt_tasks_text_release(&p->lines);
}

void mrt_pages_free(struct mrt_pages *p)
{
    mrt_pages_drop_lines(p);
    plug_pieces_release(&p->pieces);
    mu_buf_release(&p->entries);
    mu_buf_release(&p->tail);
    mu_app_unref(p->app);
    mrt_task_stats_release(&p->stats);
    mu_buf_release(&p->readiness);
    plug_read_end(p->tasks);
    free(p->tasks_of);
    free(p);
}

/* The next entry. NULL: the answer is complete. */
static const char *current(const struct mrt_pages *p)
{
    return p->at < p->entries.len ? p->entries.data + p->at : NULL;
}

static void go_on(struct mrt_pages *p)
{
    p->at += strlen(current(p)) + 1;
}

/* Write the next literal texts, and then the app that follows them or a part of that app.
 * Returns 1 if more remains, 0 at the end, or a negative code. */
static int write_some(struct plug_pieces *pieces)
{
    struct mrt_pages *p = (struct mrt_pages *)pieces;
    const char *entry;
    for (; (entry = current(p)) != NULL && entry[0] == KIND_TEXT; go_on(p)) {
        (void)mu_buf_puts(&pieces->out, entry + 1);
        /* A literal text opens or closes a list, so the next element needs no comma. */
        p->comma = false;
    }
    int rc = entry != NULL ? p->write_app(p, entry + 1) : 0;
    if (entry != NULL && rc == 0) {
        go_on(p);
    }
    return rc < 0 ? rc : current(p) != NULL;
}

static void destroy(struct plug_pieces *pieces)
{
    mrt_pages_free((struct mrt_pages *)pieces);
}

struct mrt_pages *
mrt_pages_create(const struct mrt_request *rq, const char *type, mrt_pages_cb write_app)
{
    struct mrt_pages *p = PLUG_NEW(struct mrt_pages);
    p->m = rq->m;
    p->viewer = rq->viewer;
    p->type = type;
    p->write_app = write_app;
    plug_pieces_init(&p->pieces, rq->m->host, rq->x, OUT_MAX);
    p->pieces.write = write_some;
    p->pieces.destroy = destroy;
    mu_buf_init(&p->entries, ENTRIES_MAX_BYTES);
    mu_buf_init(&p->tail, OUT_MAX);
    mu_buf_init(&p->readiness, OUT_MAX);
    return p;
}

void mrt_pages_send(struct mrt_pages *p)
{
    struct mrt *m = p->m;
    struct mu_http_exchange *x = p->pieces.x;
    int rc = mu_buf_ok(&p->entries) ? plug_pieces_fill(&p->pieces) : MU_E_LIMIT;
    if (rc == 1) {
        struct mu_http_header headers[MRT_HEADERS_MAX];
        struct mrt_header_text text;
        size_t n = mrt_headers(m, m->host->http_request_of(x), p->type, &text, headers);
        plug_pieces_send(&p->pieces, &m->long_answers, headers, n);
        return;
    }
    if (rc == 0) {
        mrt_answer_with(m, x, 200, p->type, &p->pieces.out, NULL, 0);
    } else {
        /* Nothing has been sent yet, so a proper error is still possible. */
        mrt_answer_not_ready(m, x, rc);
    }
    mrt_pages_free(p);
}
