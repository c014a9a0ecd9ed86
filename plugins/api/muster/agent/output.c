/* See output.h.
 *
 * A client that follows the output goes through a cycle. A worker reads until the end of
 * the file. Then the loop thread polls the size of the file every MST_LOOK_MS, and the
 * worker reads again when the file has grown. */
#include "agent/output.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/output_file.h"
#include "agent/sandbox.h"
#include "agent/transfer.h"
#include "kit/alloc.h"
#include "peers/refusal.h"
#include "requests/answers.h"
#include "requests/arguments.h"

/* While a task writes nothing, its file is polled. After this many polls, ask the core
 * whether the task has ended. */
#define LOOKS_PER_QUESTION 5

struct output {
    /* the request */
    char *task_id, *sandbox;
    struct mst_old_task old; /* if the worker has to find the sandbox */
    const char *name;        /* "stdout" or "stderr" */
    bool follows, has_offset, has_tail;
    uint64_t offset, tail, limit;
    /* the work */
    struct mst_output_file file;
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
    size_t max = left < MST_PIECE_BYTES ? (size_t)left : MST_PIECE_BYTES;
    int64_t n = o->file.fd >= 0 ? mst_output_read(&o->file, out, max) : 0;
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
    };
    /* Do not compress output that the client follows, because a compressor would hold
     * back the newest lines. */
    m->host->http_stream_begin(x, 200, headers, PLUG_COUNT_OF(headers), !o->follows);
    return true;
}

static void release(void *source)
{
    struct output *o = source;
    mst_output_close(&o->file);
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
