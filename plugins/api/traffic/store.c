#include "store.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

enum {
    RECORD_BYTES = 1024 * 1024, /* and the rest of the last line */
    SLACK_BYTES = 256 * 1024,
    RETRY_MS = 10000
};

struct trf_store {
    const struct mu_host *host;
    const struct trf_store_events *events;
    void *arg;
    char *path, *marker;
    struct mu_journal *journal; /* NULL: it cannot be opened */
    bool was_current, is_loading;
    bool is_whole; /* the journal has all changes, if the pending writes succeed */
    uint64_t snapshot_bytes, change_bytes;
    size_t rewrites; /* that are under way */
    struct mu_timer *retry_timer;

    bool is_closing;
    mu_cb closed_cb;
    void *closed_arg;
};

static void on_record(void *arg, const void *data, size_t len)
{
    struct trf_store *s = arg;
    struct svc_splitter splitter = {0};
    s->change_bytes += len;
    if (s->is_loading) {
        svc_split(&splitter, data, len, s->events->line, s->arg);
        svc_splitter_release(&splitter);
    }
}

static int open_journal(struct trf_store *s)
{
    struct mu_error err;
    int rc = s->host->journal_open(s->host, s->path, on_record, s, &s->journal, &err);
    if (rc == MU_E_CORRUPT || rc == MU_E_UNSUPPORTED) {
        s->host->log(s->host, MU_WARN,
                     "the stored table of services is unreadable, and the leader's takes "
                     "its place",
                     "error=%s", err.text);
        s->was_current = false;
        (void)unlink(s->marker); /* if this or the next fails, so does the second open */
        (void)unlink(s->path);
        rc = s->host->journal_open(s->host, s->path, on_record, s, &s->journal, &err);
    }
    return rc;
}

static void store_snapshot(struct trf_store *s);

static void on_store_retry(void *arg)
{
    struct trf_store *s = arg;
    s->retry_timer = NULL;
    store_snapshot(s);
}

static void store_failed(struct trf_store *s, int status)
{
    s->is_whole = false;
    (void)unlink(s->marker); /* this works on a full disk; it may be gone already */
    if (s->is_closing || s->retry_timer != NULL) {
        return;
    }
    s->retry_timer = s->host->timer_start(s->host, RETRY_MS, on_store_retry, s);
    mu_auto_free char *text =
        plug_format("The table of services cannot be stored in %s: %s. Traffic goes on, "
                    "but after a reboot this host needs a master. Check its disk.",
                    s->path, mu_strerror(status));
    s->events->problem(s->arg, text);
}

static void on_appended(void *arg, int status)
{
    struct trf_store *s = arg;
    if (status < 0 && s->rewrites == 0) { /* a later rewrite has these changes too */
        store_failed(s, status);
    }
}

static void on_rewritten(void *arg, int status)
{
    struct trf_store *s = arg;
    s->rewrites--;
    if (status < 0) {
        store_failed(s, status);
    } else if (s->is_whole) {
        /* Without the marker, the next agent only waits for the leader. */
        plug_close(open(s->marker, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
        if (!s->is_closing) {
            s->events->problem(s->arg, NULL);
        }
    }
}

static void store_snapshot(struct trf_store *s)
{
    int rc = s->journal == NULL ? open_journal(s) : 0;
    MU_AUTO_BUF(all, SIZE_MAX / 2);
    if (rc == 0) {
        s->events->snapshot(s->arg, &all);
        mu_auto_free struct mu_slice *records =
            plug_alloc_array(all.len / RECORD_BYTES + 1, sizeof(*records));
        size_t count = 0;
        for (size_t at = 0; at < all.len; at += records[count++].len) {
            size_t len = all.len - at;
            if (len > RECORD_BYTES) {
                len = RECORD_BYTES + strcspn(all.data + at + RECORD_BYTES, "\n") + 1;
            }
            records[count] = (struct mu_slice){all.data + at, len};
        }
        rc = s->host->journal_rewrite(s->journal, records, count, on_rewritten, s);
    }
    if (rc < 0) {
        store_failed(s, rc);
        return;
    }
    s->rewrites++;
    s->is_whole = true;
    s->snapshot_bytes = all.len;
    s->change_bytes = 0;
}

struct trf_store *trf_store_open(const struct mu_host *host,
                                 const char *dir,
                                 const struct trf_store_events *events,
                                 void *arg)
{
    struct trf_store *s = PLUG_NEW(struct trf_store);
    s->host = host;
    s->events = events;
    s->arg = arg;
    s->path = plug_format("%s/table", dir);
    s->marker = plug_format("%s/table.current", dir);
    s->was_current = access(s->marker, F_OK) == 0;
    s->is_loading = true;
    /* The first append tries again, and reports the error. */
    s->was_current = open_journal(s) == 0 && s->was_current && s->change_bytes > 0;
    s->is_loading = false;
    s->is_whole = s->was_current;
    return s;
}

bool trf_store_was_current(const struct trf_store *s)
{
    return s->was_current;
}

void trf_store_append(struct trf_store *s, const struct mu_buf *lines)
{
    if (s->retry_timer != NULL || (s->is_whole && lines->len == 0)) {
        return;
    }
    s->change_bytes += lines->len;
    if (!s->is_whole || lines->len > RECORD_BYTES ||
        s->change_bytes > s->snapshot_bytes + SLACK_BYTES) {
        store_snapshot(s);
        return;
    }
    int rc = s->host->journal_append(s->journal, lines->data, lines->len, on_appended, s);
    if (rc < 0) {
        on_appended(s, rc);
    }
}

static void on_store_closed(void *arg)
{
    struct trf_store *s = arg;
    mu_cb cb = s->closed_cb;
    void *cb_arg = s->closed_arg;
    free(s->path);
    free(s->marker);
    free(s);
    cb(cb_arg);
}

void trf_store_close(struct trf_store *s, mu_cb closed_cb, void *arg)
{
    s->is_closing = true;
    s->closed_cb = closed_cb;
    s->closed_arg = arg;
    s->host->timer_cancel(s->host, s->retry_timer);
    if (s->journal != NULL) {
        s->host->journal_close(s->journal, on_store_closed, s);
    } else {
        (void)s->host->timer_start(s->host, 0, on_store_closed, s); /* never cancelled */
    }
}
