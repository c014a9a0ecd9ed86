/* See output.h.
 *
 * A client that follows the output goes through a cycle. A worker reads until the end of
 * the file. Then the loop thread polls the size of the file every MST_LOOK_MS, and the
 * worker reads again when the file has grown. */
#include "agent/output.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/time.h>

#include "agent/output_file.h"
#include "agent/sandbox.h"
#include "agent/transfer.h"
#include "containers/output_times.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "peers/refusal.h"
#include "requests/answers.h"
#include "requests/arguments.h"

/* While a task writes nothing, its file is polled. After this many polls, ask the core
 * whether the task has ended. */
#define LOOKS_PER_QUESTION 5
#define YEAR_10000_MS INT64_C(253402300800000)

struct output {
    /* the request */
    char *task_id, *sandbox;
    struct mst_old_task old; /* if the worker has to find the sandbox */
    const char *name;        /* "stdout" or "stderr" */
    bool follows, has_offset, has_tail;
    uint64_t offset, tail, limit;
    bool has_times;
    uint64_t since_ms;
    /* the work */
    struct mst_output_file file;
    int times_fd;    /* -1: not open yet */
    bool is_in_line; /* the last line of the answer has no end yet */
    /* The file did not exist when the request arrived, so the client gets the whole
     * file. */
    bool was_missing;
    int64_t begin; /* where the answer begins */
    int status;    /* a negative errno code */
    uint64_t sent;
    /* The task has ended. So the file will not grow any more. */
    bool has_ended;
    unsigned looks;
};

/* The file appears with the first output. */
static void open_times(struct output *o)
{
    if (o->times_fd < 0) {
        mu_auto_free char *sandbox = plug_format("%s%s", o->sandbox, o->old.below);
        int folder = plug_times_open_folder(sandbox);
        o->times_fd = plug_times_open(folder, sandbox, o->name, O_RDONLY);
        plug_close(folder);
    }
}

static void skip_older(struct output *o)
{
    /* The size comes first, because the task may write during the search. */
    int64_t size = lseek(o->file.fd, 0, SEEK_END);
    open_times(o);
    int64_t from = plug_times_find(o->times_fd, (int64_t)o->since_ms);
    from = from < size ? from : size;
    if (from > o->file.offset) {
        mst_output_seek(&o->file, from);
    }
}

/* Like mst_output_read(), with the time before each line. */
static int64_t read_with_times(struct output *o, struct mu_buf *out, size_t max)
{
    MU_AUTO_BUF(text, 2 * max + 1);
    int64_t n = mst_output_read(&o->file, &text, max);
    if (n <= 0) {
        return n;
    }
    open_times(o);
    int64_t start = o->file.offset - n, wall_ms = 0;
    mu_auto_free struct plug_moment *moments =
        plug_alloc_array(text.len, sizeof(*moments));
    size_t count = plug_times_read(o->times_fd, start, moments, text.len), next = 0;
    for (size_t at = 0, len; at < text.len; at += len) {
        const char *end = memchr(text.data + at, '\n', text.len - at);
        len = end != NULL ? (size_t)(end + 1 - text.data) - at : text.len - at;
        while (next < count && moments[next].offset <= start + (int64_t)at) {
            wall_ms = moments[next++].wall_ms;
        }
        char time[MU_TIME_TEXT] = "";
        if (wall_ms > 0 && wall_ms < YEAR_10000_MS) {
            mu_time_format(wall_ms, time);
        }
        if (!o->is_in_line) {
            (void)mu_buf_puts(out, time);
            (void)mu_buf_puts(out, time[0] != '\0' ? " " : PLUG_NO_TIME);
        }
        (void)mu_buf_append(out, text.data + at, len);
        o->is_in_line = end == NULL;
    }
    return n;
}

static void place(struct output *o)
{
    /* The client has waited for this output from its beginning, so `offset` and `tail` do
     * not apply. */
    if (o->was_missing) {
        return;
    }
    if (o->has_offset) {
        mst_output_seek(&o->file, (int64_t)o->offset);
    } else if (o->has_tail) {
        mst_output_tail(&o->file, o->tail);
    }
    if (o->since_ms > 0) {
        skip_older(o);
    }
    o->begin = o->file.offset;
}

/* Returns 0 if the file is open, or if it does not exist yet but can still appear. */
static int open_output(struct output *o)
{
    struct stat st;
    if (o->sandbox == NULL) {
        mst_old_task_find(&o->old);
        o->sandbox = mu_steal(&o->old.run);
    }
    if (o->sandbox == NULL) {
        return -ENOENT;
    }
    mu_auto_free char *path = plug_format(".%s/%s", o->old.below, o->name);
    int rc = mst_output_open(&o->file, o->sandbox, path);
    if (rc == 0) {
        place(o);
    }
    /* Before its first output, a task has no file yet. */
    if (rc == -ENOENT && stat(o->sandbox, &st) == 0) {
        o->was_missing = true;
        rc = 0;
    }
    return rc;
}

static enum mst_more read_output(void *source, struct mu_buf *out)
{
    struct output *o = source;
    /* Decide this before the file is read. If the task has ended before the read, its
     * last output is already in the file. */
    bool is_last = o->has_ended || !o->follows;
    if (o->file.fd < 0) {
        o->status = open_output(o);
    }
    if (o->status < 0) {
        return MST_BROKEN;
    }
    uint64_t left = o->limit - o->sent;
    /* Each byte may be a line. */
    size_t room = MST_PIECE_BYTES / (o->has_times ? PLUG_TIME_PREFIX + 1 : 1);
    size_t max = left < room ? (size_t)left : room;
    int64_t n = o->file.fd < 0 ? 0
                : o->has_times ? read_with_times(o, out, max)
                               : mst_output_read(&o->file, out, max);
    if (n < 0) {
        return MST_BROKEN;
    }
    o->sent += (uint64_t)n;
    /* A full piece means that more may follow at once. A shorter piece ended at the
     * present end of the file. */
    return o->sent == o->limit ? MST_END
           : (size_t)n == max  ? MST_MORE
           : is_last           ? MST_END
                               : MST_WAIT;
}

static enum mst_more look(void *source, struct mst *m)
{
    struct output *o = source;
    if (o->file.fd >= 0 && mst_output_has_more(&o->file)) {
        return MST_MORE;
    }
    /* Polling the file is cheaper than asking the core whether the task has ended, so ask
     * the core less often. */
    if (++o->looks % LOOKS_PER_QUESTION != 0) {
        return MST_WAIT;
    }
    /* Read once more after the task has ended, because it may have written its last
     * output just now. */
    o->has_ended = mst_task_has_ended(m, o->task_id);
    return o->has_ended || o->file.fd < 0 ? MST_MORE : MST_WAIT;
}

static bool begin(void *source, struct mst *m, struct mu_http_exchange *x)
{
    const struct output *o = source;
    char offset[32];
    if (o->status < 0) {
        /* A link that leads out of the sandbox looks like a missing file. */
        mst_refuse_as(m, x, 404, PLUG_NO_OUTPUT, "The task has no %s: %s.", o->name,
                      o->status == -ENOENT ? "its sandbox was removed"
                                           : "the file cannot be read");
        return false;
    }
    (void)snprintf(offset, sizeof(offset), "%" PRId64, o->begin);
    const struct mu_http_header headers[] = {
        {"Content-Type", "text/plain; charset=utf-8"},
        {"Cache-Control", "no-store"},
        {"X-Content-Type-Options", "nosniff"},
        {"Muster-Offset", offset},
        {"Muster-Times", "true"},
    };
    /* Do not compress output that the client follows, because a compressor would hold
     * back the newest lines. */
    m->host->http_stream_begin(x, 200, headers, PLUG_COUNT_OF(headers) - !o->has_times,
                               !o->follows);
    return true;
}

static void release(void *source)
{
    struct output *o = source;
    mst_output_close(&o->file);
    plug_close(o->times_fd);
    free(o->task_id);
    free(o->sandbox);
    free(o->old.work_dir);
    free(o);
}

static const struct mst_transfer_ops ops = {
    .read = read_output, .begin = begin, .look = look, .release = release};

static bool has(const struct mu_http_request *req, const char *name)
{
    char unused[1];
    return mu_http_query_get(req->query, name, 0, unused, sizeof(unused)) !=
           MU_E_NOT_FOUND;
}

static bool read_request(struct mst *m, struct mu_http_exchange *x, struct output *o)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    char stream[MST_TEXT_MAX];
    o->limit = UINT64_MAX;
    if (!mst_get_text(m, x, "stream", stream) ||
        !mst_get_number(m, x, "offset", INT64_MAX, &o->offset) ||
        !mst_get_number(m, x, "tail", MST_TAIL_MAX, &o->tail) ||
        !mst_get_number(m, x, "limit", INT64_MAX, &o->limit) ||
        !mst_get_number(m, x, "since_ms", INT64_MAX, &o->since_ms) ||
        !mst_get_flag(m, x, "times", &o->has_times) ||
        !mst_get_flag(m, x, "follow", &o->follows)) {
        return false;
    }
    /* An offset of 0 is valid, so the number alone does not show whether the parameter
     * was given. */
    o->has_offset = has(req, "offset");
    o->has_tail = has(req, "tail");
    o->name = strcmp(stream, "stderr") == 0 ? "stderr" : "stdout";
    if (stream[0] != '\0' && strcmp(stream, o->name) != 0) {
        mst_refuse(m, x, 400,
                   "The parameter 'stream' must be stdout or stderr, not '%.64s'.",
                   stream);
        return false;
    }
    if (o->has_offset && o->has_tail) {
        mst_refuse(m, x, 400, "Give 'offset' or 'tail', not both.");
        return false;
    }
    return true;
}

void mst_on_output(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_sandbox sandbox = {.has_ended = true};
    struct output *o = PLUG_NEW(struct output);
    (void)req;
    o->file.fd = -1;
    o->times_fd = -1;
    if (!read_request(m, x, o) ||
        (!mst_old_task_wanted(m, x, &o->old) &&
         !mst_sandbox_wanted(m, x, MU_ACTION_ACCESS_SANDBOXES, &sandbox))) {
        release(o);
        return;
    }
    o->task_id = plug_strdup(sandbox.task_id.s);
    o->sandbox = sandbox.directory;
    o->has_ended = sandbox.has_ended;
    mst_transfer_start(m, x, &ops, o);
}
