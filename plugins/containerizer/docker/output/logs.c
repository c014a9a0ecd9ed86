#include "logs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/time.h>

#include "demux.h"
#include "kit/alloc.h"
#include "log_files.h"

enum {
    /* With more output in memory than this, stop reading until the disk catches up. */
    PENDING_MAX = 4 * 1024 * 1024,
    /* The buffers are larger, because one more read may arrive before the stream is
     * closed. */
    PENDING_ROOM = 8 * 1024 * 1024,
    RETRY_FIRST_MS = 500,
    RETRY_MAX_MS = 10000,
    /* How long the stream may be silent after the container's end. */
    END_WAIT_MS = 3000,
    FINAL_TIMEOUT_MS = 30000,
    FINAL_ATTEMPTS = 3,
    /* The limit for all reading after the end. It is below DRAIN_MS of the container's
     * machine, so that there is time to say in stderr that output is missing. */
    READ_REST_MS = 55000,
    /* See yield_to_engine(). */
    FLOOD_MESSAGES = 2000,
    PROBE_PAUSE_MS = 500,
    PROBE_STUCK_MS = 500,
    /* See is_cut_by_engine(). */
    ENGINE_BUFFER_BYTES = 1000000,
    LATE_FOR_PIPES_MS = 3000,
    LATE_FOR_BUFFER_MS = 9000,
    /* See on_stall_due(). */
    STALL_MS = 3000,
    BURST_BYTES = 512 * 1024,
    URL_PATH_MAX = 1024,
    API_OF_DOCKER_23 = 142,
};

enum job_type { JOB_OPEN, JOB_WRITE, JOB_FORGET };

/* The times of the output in one buffer. */
struct dkr_moments {
    struct plug_moment *v;
    size_t count, cap;
    char last[sizeof("2014-05-06T07:08:09.012") - 1];
};

/* A job for the worker thread. While it runs, only the worker touches it. */
struct job {
    enum job_type type;
    const struct dkr_log_files *files;
    bool is_resumed;
    struct mu_buf data[DKR_STREAMS];
    struct dkr_moments moments[DKR_STREAMS];
    struct dkr_position pos[DKR_STREAMS]; /* after this data; JOB_OPEN: the result */
    size_t written[DKR_STREAMS];
    int rc;
    struct mu_error err;
};

struct dkr_logs {
    const struct mu_host *host;
    struct dkr_engine *engine;
    struct dkr_log_files files;
    char engine_id[DKR_ENGINE_ID_SIZE];
    bool has_tty, is_resumed;

    bool is_open; /* the position from which to read is known */
    struct dkr_demux demux;
    struct dkr_position committed[DKR_STREAMS]; /* everything before it is in the files */
    struct mu_buf pending[DKR_STREAMS];
    struct dkr_moments moments[DKR_STREAMS];
    struct job job;
    bool is_busy;

    bool follows, drains;
    bool final_done, is_unreadable, is_gone;
    bool has_stream_ended; /* the engine has ended the last answer in good order */
    bool has_new_bytes;    /* since the wait for the end of the stream began */
    uint64_t read_bytes;
    int64_t end_wall_ms;
    struct mu_timer *rest_timer; /* READ_REST_MS */
    struct mu_timer *stall_timer;
    uint64_t watched_bytes; /* read_bytes when stall_timer was started */
    bool had_burst;         /* since the stream was last silent */
    struct dkr_call *probe; /* see yield_to_engine() */
    uint64_t probe_ms;      /* when the last one was sent */
    struct dkr_call *call;
    bool call_is_final;
    /* Begins the next try, or limits the wait for the end of the stream. */
    struct mu_timer *timer;
    unsigned attempts, final_attempts;
    bool write_is_failing;
    unsigned write_failures; /* in a row; failures to open count, too */
    struct mu_timer *done_timer;
    mu_cb done_cb;
    void *done_arg;

    bool is_closing, forget_note;
    mu_cb closed_cb;
    void *closed_arg;
};

static void tick(struct dkr_logs *logs);

struct dkr_logs *dkr_logs_create(const struct mu_host *host,
                                 struct dkr_engine *engine,
                                 const char *sandbox,
                                 bool has_tty,
                                 bool is_resumed)
{
    struct dkr_logs *logs = plug_alloc(sizeof(*logs));
    logs->host = host;
    logs->engine = engine;
    logs->has_tty = has_tty;
    logs->is_resumed = is_resumed;
    dkr_log_files_init(&logs->files, sandbox);
    for (int i = 0; i < DKR_STREAMS; i++) {
        mu_buf_init(&logs->pending[i], PENDING_ROOM);
    }
    return logs;
}

void dkr_logs_bound(struct dkr_logs *logs, uint64_t max_bytes)
{
    logs->files.max = max_bytes;
}

static void logs_free(struct dkr_logs *logs)
{
    for (int i = 0; i < DKR_STREAMS; i++) {
        mu_buf_release(&logs->pending[i]);
        free(logs->moments[i].v);
        mu_buf_release(&logs->job.data[i]);
    }
    dkr_log_files_release(&logs->files);
    free(logs);
}

static size_t pending_bytes(const struct dkr_logs *logs)
{
    return logs->pending[DKR_STDOUT].len + logs->pending[DKR_STDERR].len;
}

static void stop_timer(struct dkr_logs *logs)
{
    logs->host->timer_cancel(logs->host, logs->timer);
    logs->timer = NULL;
}

static void stop_rest_timer(struct dkr_logs *logs)
{
    logs->host->timer_cancel(logs->host, logs->rest_timer);
    logs->rest_timer = NULL;
}

static void on_retry_due(void *arg)
{
    struct dkr_logs *logs = arg;
    logs->timer = NULL;
    tick(logs);
}

/* Call tick() again after a pause. The pause grows with each failure, until there is
 * output again. */
static void retry_later(struct dkr_logs *logs)
{
    uint64_t ms = RETRY_FIRST_MS;
    for (unsigned i = 0; i < logs->attempts && ms < RETRY_MAX_MS; i++) {
        ms *= 2;
    }
    logs->attempts++;
    stop_timer(logs);
    logs->timer = logs->host->timer_start(
        logs->host, ms < RETRY_MAX_MS ? ms : RETRY_MAX_MS, on_retry_due, logs);
}

/* ---- the worker ---- */

static void job_write(struct job *job)
{
    for (int i = 0; i < DKR_STREAMS && job->rc == 0; i++) {
        if (job->data[i].len > 0) {
            dkr_log_files_time(job->files, i, job->moments[i].v, job->moments[i].count);
            job->rc = dkr_log_files_append(job->files, i, mu_buf_str(&job->data[i]),
                                           job->data[i].len, &job->written[i], &job->err);
        }
    }
    /* The note comes after the output. If the agent dies in between, dkr_log_files_open()
     * sees that the file has grown since the note. */
    if (job->rc == 0) {
        job->rc = dkr_log_files_note(job->files, job->pos, &job->err);
    }
}

static void on_work(void *arg)
{
    struct dkr_logs *logs = arg;
    struct job *job = &logs->job;

    switch (job->type) {
    case JOB_OPEN:
        job->rc = dkr_log_files_open(job->files, job->is_resumed, job->pos, &job->err);
        break;
    case JOB_WRITE:
        job_write(job);
        break;
    case JOB_FORGET:
        dkr_log_files_forget(job->files);
        break;
    }
}

static void drop_call(struct dkr_logs *logs)
{
    dkr_engine_cancel(logs->call);
    logs->call = NULL;
}

/* Forget output that may not be in the files, and read it again later. */
static void fall_back(struct dkr_logs *logs)
{
    drop_call(logs);
    logs->final_done = false;
    for (int i = 0; i < DKR_STREAMS; i++) {
        mu_buf_clear(&logs->pending[i]);
        logs->moments[i].count = 0;
        logs->demux.pos[i] = logs->committed[i];
    }
    retry_later(logs);
}

static void write_failed(struct dkr_logs *logs)
{
    struct job *job = &logs->job;
    /* If only the note has failed, all output is in the files. */
    bool is_all_written = job->written[DKR_STDOUT] == job->data[DKR_STDOUT].len &&
                          job->written[DKR_STDERR] == job->data[DKR_STDERR].len;

    for (int i = 0; i < DKR_STREAMS; i++) {
        /* Advance the two positions only if both streams were written completely.
         * dkr_since() starts near the later position. If only one position advanced, the
         * next read would skip the unwritten messages of the other stream. After a
         * partial write, only count the written bytes, so that they are not written
         * twice. */
        if (is_all_written) {
            logs->committed[i] = job->pos[i];
        } else {
            logs->committed[i].extra += job->written[i];
        }
    }
    if (!logs->write_is_failing) {
        /* Log only the first of consecutive failures. */
        logs->host->log(logs->host, MU_WARN,
                        "container output cannot be written, trying again",
                        "sandbox=%s reason=%s", logs->files.sandbox, job->err.text);
    }
    logs->write_is_failing = true;
    logs->write_failures++;
    fall_back(logs);
}

static void on_work_done(void *arg)
{
    struct dkr_logs *logs = arg;
    struct job *job = &logs->job;

    logs->is_busy = false;
    if (job->type == JOB_OPEN && job->rc < 0) {
        logs->host->log(logs->host, MU_WARN,
                        "files for container output cannot be opened, trying again",
                        "sandbox=%s reason=%s", logs->files.sandbox, job->err.text);
        logs->write_failures++;
        retry_later(logs);
    } else if (job->type == JOB_OPEN) {
        logs->is_open = true;
        logs->write_failures = 0;
        for (int i = 0; i < DKR_STREAMS; i++) {
            logs->committed[i] = job->pos[i];
            logs->demux.pos[i] = job->pos[i];
        }
    } else if (job->type == JOB_WRITE && job->rc < 0) {
        write_failed(logs);
    } else if (job->type == JOB_WRITE) {
        /* The output is in the files. If a later write fails, reading goes on from
         * here. */
        memcpy(logs->committed, job->pos, sizeof(logs->committed));
        logs->write_is_failing = false;
        logs->write_failures = 0;
    } else {
        logs->forget_note = false;
    }
    for (int i = 0; i < DKR_STREAMS; i++) {
        mu_buf_release(&job->data[i]);
        free(mu_steal(&job->moments[i].v));
    }
    tick(logs);
}

static void start_job(struct dkr_logs *logs, enum job_type type)
{
    struct job *job = &logs->job;

    *job =
        (struct job){.type = type, .files = &logs->files, .is_resumed = logs->is_resumed};
    if (type == JOB_WRITE) {
        memcpy(job->pos, logs->demux.pos, sizeof(job->pos));
        /* While the job runs, new output goes into fresh buffers. */
        for (int i = 0; i < DKR_STREAMS; i++) { /* the job takes over the buffers */
            job->data[i] = logs->pending[i];
            job->moments[i] = logs->moments[i];
            logs->moments[i] = (struct dkr_moments){0};
            mu_buf_init(&logs->pending[i], PENDING_ROOM);
        }
    }
    logs->is_busy = true;
    if (logs->host->work(logs->host, on_work, on_work_done, logs) < 0) {
        /* The host cannot start a thread. Do the work here, but report the result in the
         * next loop iteration, as the thread would. */
        on_work(logs);
        (void)logs->host->timer_start(logs->host, 0, on_work_done, logs);
    }
}

/* ---- the stream ---- */

/* Nobody must take a part of the output for the whole. So say it in stderr, where the
 * user looks for output. */
static void say_missing(struct dkr_logs *logs, const char *why)
{
    logs->host->log(logs->host, MU_WARN, "last output of a container may be missing",
                    "container=%s reason=%s", logs->engine_id, why);
    (void)mu_buf_printf(&logs->pending[DKR_STDERR],
                        "\n[muster: output may be missing here, because %s]\n", why);
}

static void note_moment(struct dkr_logs *logs, int stream)
{
    struct dkr_moments *all = &logs->moments[stream];
    struct plug_moment now = {.offset = (int64_t)logs->pending[stream].len};
    const char *stamp = logs->demux.stamp;
    bool is_same = all->count > 0 && memcmp(all->last, stamp, sizeof(all->last)) == 0;
    if (!is_same && mu_time_parse(stamp, &now.wall_ms, NULL) == 0) {
        memcpy(all->last, stamp, sizeof(all->last));
        all->v = plug_grow(all->v, all->count, &all->cap, sizeof(*all->v));
        all->v[all->count++] = now;
    }
}

static void on_bytes(void *arg, int stream, const char *data, size_t len)
{
    struct dkr_logs *logs = arg;
    if (logs->demux.has_gap) {
        logs->demux.has_gap = false;
        say_missing(logs, "the Docker engine rotated its log before the agent read it");
    }
    note_moment(logs, stream);
    logs->read_bytes += len;
    logs->has_new_bytes = true;
    logs->has_stream_ended = false;
    (void)mu_buf_append(&logs->pending[stream], data, len); /* on_data() ensures space */
}

static void on_probed(void *arg, const struct dkr_reply *reply)
{
    struct dkr_logs *logs = arg;
    (void)reply; /* only the time of the answer matters */
    logs->probe = NULL;
    tick(logs);
}

static void drop_probe(struct dkr_logs *logs)
{
    dkr_engine_cancel(logs->probe);
    logs->probe = NULL;
}

/* After a container's end, the engine has only some seconds to log what is in its buffer
 * (see is_cut_by_engine()), and a reader that follows the log halves its speed. So close
 * the stream for that time. The engine reports the end only afterwards, but meanwhile it
 * answers no question about the container. So ask one during a flood of lines. */
static void yield_to_engine(struct dkr_logs *logs)
{
    uint64_t now_ms = logs->host->now_ms(logs->host);
    char path[URL_PATH_MAX];

    if (logs->probe != NULL && now_ms - logs->probe_ms >= PROBE_STUCK_MS) {
        drop_call(logs);
    } else if (logs->probe == NULL && logs->demux.messages >= FLOOD_MESSAGES &&
               now_ms - logs->probe_ms >= PROBE_PAUSE_MS) {
        logs->demux.messages = 0;
        logs->probe_ms = now_ms;
        (void)snprintf(path, sizeof(path), "/containers/%s/json", /* fits */
                       logs->engine_id);
        logs->probe = dkr_engine_ask(logs->engine,
                                     &(struct dkr_ask){.method = "GET",
                                                       .path = path,
                                                       .timeout_ms = FINAL_TIMEOUT_MS},
                                     on_probed, logs);
    }
}

static void watch_for_stall(struct dkr_logs *logs);

/* If its log rotates twice in a burst, Docker before 23 can go on following a deleted
 * file, and sends nothing more. So open the stream again when it falls silent after a
 * burst. Other pauses do not count, because the engine decodes its whole log for that. */
static void on_stall_due(void *arg)
{
    struct dkr_logs *logs = arg;
    uint64_t bytes = logs->read_bytes - logs->watched_bytes;
    logs->stall_timer = NULL;
    if (bytes > 0) {
        logs->had_burst = logs->had_burst || bytes >= BURST_BYTES;
        watch_for_stall(logs);
    } else if (logs->had_burst && logs->follows && !logs->drains) {
        logs->had_burst = false;
        drop_call(logs);
        tick(logs);
    }
}

static void watch_for_stall(struct dkr_logs *logs)
{
    if (logs->stall_timer == NULL) {
        logs->watched_bytes = logs->read_bytes;
        logs->stall_timer =
            logs->host->timer_start(logs->host, STALL_MS, on_stall_due, logs);
    }
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct dkr_logs *logs = arg;

    if (!dkr_engine_is_podman(logs->engine) &&
        dkr_engine_newest_version(logs->engine) < API_OF_DOCKER_23) {
        logs->demux.repeating_engine_ms = logs->host->wall_ms(logs->host);
        watch_for_stall(logs);
    }
    dkr_demux_feed(&logs->demux, data, len);
    if (logs->demux.is_broken) {
        logs->host->log(logs->host, MU_WARN,
                        "container output cannot be decoded, reading it again",
                        "container=%s", logs->engine_id);
        drop_call(logs);
        retry_later(logs);
    } else if (pending_bytes(logs) > PENDING_MAX) {
        /* The disk is slower than the container. Close the stream, so that the output
         * stays in the engine's log. tick() resumes reading when the output in memory is
         * written. */
        drop_call(logs);
    } else if (!logs->drains) {
        yield_to_engine(logs);
    }
    /* The stream works. If it breaks again, the retries begin with the shortest pause. */
    if (pending_bytes(logs) > 0) {
        logs->attempts = 0;
    }
    tick(logs);
}

/* The container's log driver keeps no output that the engine can return. Write a message
 * about this into stderr, where the user looks for output. */
static void note_unreadable(struct dkr_logs *logs, const char *why)
{
    logs->is_unreadable = true;
    logs->host->log(logs->host, MU_WARN,
                    "container output cannot be read from the engine",
                    "container=%s reason=%s", logs->engine_id, why);
    (void)mu_buf_printf(&logs->pending[DKR_STDERR],
                        "The logs of this container cannot be read: %s\n", why);
}

/* Return true if the engine may have thrown the end of the output away.
 *
 * The engine takes output into a buffer of 1 to 2 MB, and logs it from there line by
 * line. After the container's end, it waits 2 s for room for what is still in the pipes
 * (handleContainerExit() in Moby), and then 10 s for the buffer to empty
 * (Container.Reset()). It drops the rest, and its API does not tell. But a message has
 * the time at which it left the buffer, so the last one shows how far behind the engine
 * was. */
static bool is_cut_by_engine(const struct dkr_logs *logs)
{
    int64_t last_ms = 0;
    if (logs->end_wall_ms <= 0 ||
        mu_time_parse(dkr_last_stamp(logs->demux.pos), &last_ms, NULL) < 0) {
        return false;
    }
    /* An earlier agent may have read most of the output. */
    bool may_have_filled = logs->is_resumed || logs->read_bytes >= ENGINE_BUFFER_BYTES;
    return last_ms - logs->end_wall_ms >=
           (may_have_filled ? LATE_FOR_PIPES_MS : LATE_FOR_BUFFER_MS);
}

/* The final read of the log, after the container's end, is over. Decide whether it must
 * be repeated. */
static void final_ended(struct dkr_logs *logs, const struct dkr_reply *reply)
{
    logs->final_attempts++;
    if (reply->outcome == DKR_OK || logs->is_gone || logs->is_unreadable) {
        /* The whole log was read, or there is none to read. */
        logs->final_done = true;
        if (is_cut_by_engine(logs)) {
            say_missing(logs, "the Docker engine was too busy to log it in time. Write "
                              "large results to a file");
        } else if (logs->is_gone && !logs->has_stream_ended) {
            say_missing(logs, "the container was removed before the agent read its log");
        }
    } else if (logs->final_attempts >= FINAL_ATTEMPTS) {
        char why[DKR_TEXT_SIZE + 64];
        (void)snprintf(why, sizeof(why), /* may cut the engine's text */
                       "the Docker engine did not send its log: %s", reply->text);
        logs->final_done = true;
        say_missing(logs, why);
    } else {
        retry_later(logs);
    }
}

/* The answer has ended, because the container's output is over, the connection to the
 * engine broke, or the engine refused the call. */
static void on_stream_end(void *arg, const struct dkr_reply *reply)
{
    struct dkr_logs *logs = arg;

    logs->call = NULL;
    if (reply->outcome == DKR_REFUSED && reply->http_status == 404) {
        /* The engine does not know the container any more, and its log is gone with
         * it. */
        logs->is_gone = true;
    } else if (reply->outcome == DKR_OK) {
        logs->has_stream_ended = true;
    } else if (reply->outcome == DKR_REFUSED && !logs->is_unreadable &&
               (reply->http_status == 501 ||
                strstr(reply->text, "does not support reading") != NULL)) {
        note_unreadable(logs, reply->text);
    }
    if (logs->call_is_final) {
        final_ended(logs, reply);
    } else if (logs->drains) {
        stop_timer(logs); /* the stream ended by itself, in time */
    } else {
        retry_later(logs);
    }
    tick(logs);
}

static void start_stream(struct dkr_logs *logs, bool is_final)
{
    struct mu_buf path;
    char since[DKR_SINCE_SIZE];
    struct dkr_position pos[DKR_STREAMS];

    /* `since` is only a rough start: the engine repeats some messages. The demuxer drops
     * the messages before the position. */
    memcpy(pos, logs->demux.pos, sizeof(pos));
    dkr_demux_init(&logs->demux, logs->has_tty, pos, on_bytes, logs);
    dkr_since(pos, since);
    mu_buf_init(&path, URL_PATH_MAX);
    (void)mu_buf_printf(&path, "/containers/%s/logs?stdout=1&stderr=1&timestamps=1%s%s%s",
                        logs->engine_id, is_final ? "" : "&follow=1",
                        since[0] == '\0' ? "" : "&since=", since);
    /* Without "follow", the engine sends what the log holds, and then ends the answer. */
    logs->call_is_final = is_final;
    logs->call =
        dkr_engine_ask(logs->engine,
                       &(struct dkr_ask){.method = "GET",
                                         .path = mu_buf_str(&path),
                                         .timeout_ms = is_final ? FINAL_TIMEOUT_MS : 0,
                                         .on_data = on_data},
                       on_stream_end, logs);
    mu_buf_release(&path);
}

/* ---- the next step ---- */

static void on_done_due(void *arg)
{
    struct dkr_logs *logs = arg;
    logs->done_timer = NULL;
    logs->done_cb(logs->done_arg); /* the callback may close the logs */
}

static void on_closed(void *arg)
{
    struct dkr_logs *logs = arg;
    mu_cb closed_cb = logs->closed_cb;
    void *closed_arg = logs->closed_arg;
    logs_free(logs);
    closed_cb(closed_arg);
}

static void close_tick(struct dkr_logs *logs)
{
    /* If writes fail, do not try again here: a full disk must not keep the plugin from
     * stopping. */
    if (pending_bytes(logs) > 0 && logs->is_open && !logs->write_is_failing) {
        start_job(logs, JOB_WRITE);
    } else if (logs->forget_note) {
        start_job(logs, JOB_FORGET);
    } else if (logs->done_timer == NULL) {
        stop_timer(logs);
        logs->done_timer = logs->host->timer_start(logs->host, 0, on_closed, logs);
    }
}

/* Return true if nothing more can be read or written. If output is missing, a warning has
 * already been logged. */
static bool is_drained(const struct dkr_logs *logs)
{
    bool is_hopeless = logs->write_failures >= FINAL_ATTEMPTS;
    return logs->drains && !logs->is_busy && logs->call == NULL &&
           (is_hopeless ||
            (pending_bytes(logs) == 0 && (logs->final_done || logs->is_unreadable)));
}

/* Decide what to do next. The callbacks of the worker, the stream and the retry timer end
 * with a call of this function. */
static void tick(struct dkr_logs *logs)
{
    if (logs->is_busy) {
        return;
    }
    if (logs->is_closing) {
        close_tick(logs);
        return;
    }
    if (is_drained(logs)) {
        stop_timer(logs);
        stop_rest_timer(logs);
        logs->drains = false;
        logs->follows = false;
        logs->done_timer = logs->host->timer_start(logs->host, 0, on_done_due, logs);
        return;
    }
    if (!logs->is_open) {
        /* First find out how much an earlier agent has copied. */
        if ((logs->follows || logs->drains) && logs->timer == NULL) {
            start_job(logs, JOB_OPEN);
        }
        return;
    }
    /* After a failed write, do not write again until the retry timer has fired. */
    if (pending_bytes(logs) > 0 && !(logs->write_is_failing && logs->timer != NULL)) {
        start_job(logs, JOB_WRITE); /* reading goes on meanwhile */
    }
    if (logs->call != NULL || logs->timer != NULL || pending_bytes(logs) > PENDING_MAX) {
        return;
    }
    if (logs->drains && !logs->final_done && !logs->is_unreadable) {
        start_stream(logs, true);
    } else if (logs->follows && !logs->drains && !logs->is_unreadable &&
               logs->probe == NULL) {
        start_stream(logs, false);
    }
}

static void wait_for_end(struct dkr_logs *logs);

static void on_end_wait_over(void *arg)
{
    struct dkr_logs *logs = arg;
    logs->timer = NULL;
    if (logs->call != NULL && logs->has_new_bytes) {
        /* For a new call, the engine would decode its log from the start again. */
        wait_for_end(logs);
        return;
    }
    /* The stream did not end by itself. tick() reads the rest with a last call. */
    drop_call(logs);
    tick(logs);
}

static void wait_for_end(struct dkr_logs *logs)
{
    logs->has_new_bytes = false;
    logs->timer =
        logs->host->timer_start(logs->host, END_WAIT_MS, on_end_wait_over, logs);
}

static void on_rest_overdue(void *arg)
{
    struct dkr_logs *logs = arg;
    logs->rest_timer = NULL;
    if (!logs->final_done && !logs->is_unreadable) {
        drop_call(logs);
        stop_timer(logs);
        logs->final_done = true;
        say_missing(logs, "the Docker engine did not send its log in time");
        tick(logs);
    }
}

static void set_engine_id(struct dkr_logs *logs, const char *engine_id)
{
    (void)snprintf(logs->engine_id, sizeof(logs->engine_id), "%s", engine_id); /* fits */
}

void dkr_logs_follow(struct dkr_logs *logs, const char *engine_id)
{
    set_engine_id(logs, engine_id);
    logs->follows = true;
    tick(logs);
}

void dkr_logs_set_end(struct dkr_logs *logs, int64_t wall_ms)
{
    logs->end_wall_ms = wall_ms;
}

void dkr_logs_drain(struct dkr_logs *logs,
                    const char *engine_id,
                    mu_cb done_cb,
                    void *arg)
{
    if (engine_id[0] != '\0') {
        /* The engine may not know the container any more. Then there is no new id, and
         * the id from dkr_logs_follow() stays. */
        set_engine_id(logs, engine_id);
    }
    drop_probe(logs);
    logs->drains = true;
    /* Reset the count, so that earlier failures do not reduce the number of attempts to
     * write the last output. */
    logs->write_failures = 0;
    logs->done_cb = done_cb;
    logs->done_arg = arg;
    if (logs->engine_id[0] == '\0') {
        logs->final_done = true; /* the engine never had this container */
    }
    stop_timer(logs);
    /* Give the open stream some time to end by itself. Then a last call reads the
     * rest. */
    if (logs->call != NULL) {
        wait_for_end(logs);
    }
    stop_rest_timer(logs);
    logs->rest_timer =
        logs->host->timer_start(logs->host, READ_REST_MS, on_rest_overdue, logs);
    tick(logs);
}

void dkr_logs_stop(struct dkr_logs *logs)
{
    drop_call(logs);
    drop_probe(logs);
    stop_timer(logs);
    stop_rest_timer(logs);
    logs->host->timer_cancel(logs->host, logs->done_timer);
    logs->done_timer = NULL;
    logs->host->timer_cancel(logs->host, logs->stall_timer);
    logs->stall_timer = NULL;
    logs->follows = false;
    logs->drains = false;
}

void dkr_logs_close(struct dkr_logs *logs, bool forget_note, mu_cb closed_cb, void *arg)
{
    dkr_logs_stop(logs);
    logs->is_closing = true;
    logs->forget_note = forget_note;
    logs->closed_cb = closed_cb;
    logs->closed_arg = arg;
    tick(logs);
}
