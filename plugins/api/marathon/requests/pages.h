/* Long answers, written in pieces so that the loop can do other work in between.
 *
 * An answer is a list of entries: literal strings and app ids. When the writer reaches an
 * app id, the app is looked up and written as it is at that moment. An app that was
 * deleted meanwhile is left out. So even a very long list needs little memory. An app can
 * have very many tasks, so a list of tasks is written in pieces too.
 *
 * An answer that fits into one piece is sent whole, with its Content-Length. If this
 * master loses the leadership halfway, or the plugin stops, the connection is cut.
 * Otherwise the client could mistake a truncated plain-text list for a complete list. */
#ifndef MRT_PAGES_H
#define MRT_PAGES_H

#include "kit/pieces.h"
#include "requests/answer.h"
#include "rows/endpoint_lines.h"
#include "rows/pod_row.h"
#include "rows/task_stats.h"

struct mrt_pages;

/* Write the part of the answer for app_id to p->pieces.out. Returns 0 when that part is
 * complete, or 1 if the function must be called again to continue it. A negative code
 * ends the answer. */
typedef int (*mrt_pages_cb)(struct mrt_pages *p, const char *app_id);

struct mrt_pages {
    struct plug_pieces pieces; /* pieces.out: the piece that is being written */
    struct mrt *m;
    struct plug_viewer viewer;
    const char *type;
    mrt_pages_cb write_app;
    /* for write_app */
    uint32_t embed;
    uint32_t states; /* bits of enum mu_task_state to show; 0: all */
    bool v1;         /* use the text form of Marathon 0.6 */
    bool comma;      /* the next element needs a comma */
    /* The tasks that write_app has begun to write. NULL: none. */
    struct plug_reader *tasks;
    char *tasks_of; /* id of the app of the last task that was read */
    bool is_app_shown;
    /* The plain-text lines that are being collected for the current app. They hold a
     * reference to its definition. */
    struct mrt_tasks_text lines;
    /* The app or pod that write_app has begun, as a reference. NULL: none. */
    struct mu_app *app;
    /* What is collected from the tasks of an app before the app is written. */
    bool is_collected;
    struct mrt_task_stats stats;
    struct mu_buf readiness; /* an open JSON array */
    struct mu_jw w;          /* writes `readiness`, or a list that is begun */
    struct mrt_pod_tally tally;
    /* The text that follows the embedded tasks of an app. */
    struct mu_buf tail;
    size_t tail_at; /* where the tail begins in pieces.out, before it is moved */
    /* The entries of the answer, and the offset of the next entry to write. */
    struct mu_buf entries;
    size_t at;
};

/* Convert the result of a query about one app to a return value of write_app. A missing
 * app is not an error, because the app may have been deleted since its id was added. */
static inline int mrt_pages_written(int rows)
{
    return rows >= 0 || rows == MU_E_NOT_FOUND ? 0 : rows;
}

struct mrt_pages *
mrt_pages_create(const struct mrt_request *rq, const char *type, mrt_pages_cb write_app);
void mrt_pages_add_text(struct mrt_pages *p, const char *text);
/* The app_id "" means all apps, if write_app supports that. */
void mrt_pages_add_app(struct mrt_pages *p, const char *app_id);
/* Send the answer. This function takes the ownership of p. */
void mrt_pages_send(struct mrt_pages *p);
/* Free p without sending. The caller must answer the exchange itself. */
void mrt_pages_free(struct mrt_pages *p);
/* Release p->lines. */
void mrt_pages_drop_lines(struct mrt_pages *p);
/* Begin an element of a JSON list: write a comma if another element comes before it. */
void mrt_pages_separate(struct mrt_pages *p);

#endif
