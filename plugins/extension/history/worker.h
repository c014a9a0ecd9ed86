/* Runs the operations of database.h one after the other, on one worker thread at a time.
 *
 * Nothing here waits for the disk. The queues are bounded, and an entry that does not fit
 * is counted and dropped. Loop thread only. */
#ifndef HST_WORKER_H
#define HST_WORKER_H

#include "database.h"
#include "kit/codec_routes.h"
#include "kit/jobs.h"

enum { HST_JOBS_MAX = 64, HST_ENTRIES_MAX = 4000, HST_HANG_MS = 30000 };

/* The owner sets the members up to `db`. */
struct hst_worker {
    const struct mu_host *host;
    struct plug_jobs jobs;
    struct hst_db *db;

    struct hst_job *running, *waiting;
    json_t *entries, *batch; /* not handed over yet, and handed over */
    uint64_t dropped;
    struct mu_timer *flush_timer, *hang_timer;
    bool is_stopping;
    char trouble[200]; /* as from hst_db_trouble() */
};

/* Only `kind` is required. */
struct hst_entry {
    const char *kind, *app, *user, *host, *task, *state;
    const char *key;   /* equal for equal facts, on all masters; NULL: a random one */
    const char *model; /* a second app that the reader must be allowed to see */
    int64_t at_ms;     /* 0: now */
    int64_t version_ms;
    uint32_t number;
    bool is_bad;
};

/* `out` is lent, and NULL after a failure. */
typedef void (*hst_done_cb)(void *arg, json_t *out);
/* Takes `in`. cb may be NULL. It runs once, later, and before `jobs` are over. */
void hst_submit(
    struct hst_worker *w, hst_operation *op, json_t *in, hst_done_cb cb, void *arg);
void hst_record(struct hst_worker *w, const struct hst_entry *e, const char *fmt, ...)
    MU_PRINTF(3, 4);
/* Submit the recorded entries now, and not in a moment. */
void hst_flush(struct hst_worker *w);
/* Write the rest, and close the file. */
void hst_worker_stop(struct hst_worker *w, mu_cb stopped_cb, void *arg);

#endif
