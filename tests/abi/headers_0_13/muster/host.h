/* struct mu_host: all functions that the core offers to plugins. Tests and fuzzers pass a
 * host of their own to the same plugin binary.
 *
 * Call these functions on the loop thread, unless a comment says "any thread". The host
 * calls callbacks from the loop, never inside the call that asked for them. The host
 * of a test may have virtual time. Its loop() then returns NULL. */
#ifndef MU_HOST_H
#define MU_HOST_H

#include <muster/error.h>
#include <muster/flag.h>
#include <muster/http.h>
#include <muster/journal.h>
#include <muster/log.h>
#include <muster/stream.h>

MU_EXTERN_C_BEGIN

struct mu_buf;
struct mu_task_info;
struct uv_loop_s;
struct mu_inbox;
struct mu_timer;

/* Since 0.9. Receives one metric. */
typedef void (*mu_metric_cb)(void *arg, const char *name, double value);

/* The list link of a message that another thread sends to the loop. Embed it in a struct
 * of your own, and find that struct from the item's address (container_of). The sender
 * allocates the message, the receiver frees it. */
struct mu_inbox_item {
    struct mu_inbox_item *next;
};
typedef void (*mu_inbox_cb)(void *arg, struct mu_inbox_item *item);
typedef void (*mu_cb)(void *arg);

struct mu_host {
    uint32_t struct_size;
    uint16_t abi_major, abi_minor;
    void *impl; /* private */

    /* Write a line to the log. message is constant text. fmt gives the values as "key=%s
     * other=%d", or is NULL. Pass values that come from users as arguments for %s, never
     * as fmt: the log escapes the arguments. Any thread. */
    void (*log)(const struct mu_host *h,
                int level,
                const char *message,
                const char *fmt,
                ...) MU_PRINTF(4, 5);
    uint64_t (*now_ms)(const struct mu_host *h); /* monotonic */
    /* Milliseconds since 1970. This clock can jump, so never compare it with now_ms. */
    int64_t (*wall_ms)(const struct mu_host *h);
    uint64_t (*random)(const struct mu_host *h);
    struct uv_loop_s *(*loop)(const struct mu_host *h);
    /* Report that the plugin cannot continue. The core then stops the process in an
     * orderly way, with a non-zero exit status. */
    void (*failed)(const struct mu_host *h, const struct mu_error *err);

    /* Call cb once after delay_ms. With 0, cb runs in the next iteration of the loop. The
     * handle is invalid as soon as cb runs or the timer is cancelled. timer_cancel
     * accepts NULL. */
    struct mu_timer *(*timer_start)(const struct mu_host *h,
                                    uint64_t delay_ms,
                                    mu_cb cb,
                                    void *arg);
    void (*timer_cancel)(const struct mu_host *h, struct mu_timer *t);

    /* Messages from other threads to the loop. cb receives each item on the loop thread.
     * inbox_close passes the items that cb did not get to drop_cb, so that drop_cb can
     * free them. drop_cb may be NULL. */
    struct mu_inbox *(*inbox_open)(const struct mu_host *h,
                                   mu_inbox_cb cb,
                                   mu_inbox_cb drop_cb,
                                   void *arg);
    void (*inbox_post)(struct mu_inbox *in, struct mu_inbox_item *item); /* any thread */
    void (*inbox_close)(struct mu_inbox *in, mu_cb closed_cb, void *arg);

    /* Run work(arg) on a worker thread, then done(arg) on the loop. Of the functions in
     * this table, work(arg) may call only log and inbox_post. */
    int (*work)(const struct mu_host *h, mu_cb work, mu_cb done, void *arg);

    /* Update a metric. A counter grows by delta, a gauge gets a new value. name is as in
     * /metrics/snapshot, for example "master/uptime_secs". The host copies the name. */
    void (*counter_add)(const struct mu_host *h, const char *name, double delta);
    void (*gauge_set)(const struct mu_host *h, const char *name, double value);
    void (*metrics_each)(const struct mu_host *h,
                         void (*cb)(void *arg, const char *name, double value),
                         void *arg);

    /* Prefer http_serve(), which lets you name the action of the route. With
     * http_route(), the action is MU_ACTION_READ for GET, and MU_ACTION_CHANGE for every
     * other method. */
    int (*http_route)(const struct mu_host *h,
                      const char *listener,
                      const char *method,
                      const char *pattern,
                      mu_http_handler_cb handler,
                      void *arg,
                      struct mu_error *err);
    /* Send the whole answer and end the exchange. The core adds Content-Length and Date,
     * handles HEAD and keep-alive, and compresses the body where possible. It copies the
     * body. */
    void (*http_reply)(struct mu_http_exchange *x,
                       int status,
                       const struct mu_http_header *headers,
                       size_t header_count,
                       const void *body,
                       size_t len);
    /* Send an answer in pieces: begin, any number of writes, end. The core compresses it
     * only if bounded is true. Set bounded for an answer that ends soon, not for an
     * endless stream, because the compressor holds data back.
     *
     * http_stream_write copies the data. It returns 0, or -EPIPE if the client has
     * disconnected. It returns -E2BIG if too many bytes are unsent because the client
     * reads too slowly; the core then disconnects the client. After either error, the
     * on_close callback follows. */
    void (*http_stream_begin)(struct mu_http_exchange *x,
                              int status,
                              const struct mu_http_header *headers,
                              size_t header_count,
                              bool bounded);
    int (*http_stream_write)(struct mu_http_exchange *x, const void *data, size_t len);
    /* Call cb once, from the loop, when fewer than low_bytes of the stream are unsent.
     * Use it for answers that are longer than the limit of unsent bytes. */
    void (*http_stream_drain)(struct mu_http_exchange *x,
                              size_t low_bytes,
                              mu_cb cb,
                              void *arg);
    void (*http_stream_end)(struct mu_http_exchange *x);
    /* Call cb if the client disconnects or the server stops before the answer is
     * complete. cb is not called after http_reply, http_stream_end or http_stream_abort.
     * An exchange has one such callback: a later call replaces the callback, and a cb of
     * NULL removes it. */
    void (*http_on_close)(struct mu_http_exchange *x, mu_http_closed_cb cb, void *arg);
    const struct mu_http_request *(*http_request_of)(const struct mu_http_exchange *x);

    /* Send an HTTP request. If this returns an error, on_done is never called. */
    int (*http_request)(const struct mu_host *h,
                        const struct mu_http_ask *ask,
                        struct mu_http_call **out_call,
                        struct mu_error *err);
    /* Cancel a request. Its on_done callback follows with the status -ECANCELED. */
    void (*http_cancel)(struct mu_http_call *call);

    /* Open a journal (see journal.h). This locks the file, passes every record to
     * on_record before it returns, and cuts off an incomplete record at the end. Errors:
     * -EWOULDBLOCK (another process has the file open), MU_E_CORRUPT, errno codes. */
    int (*journal_open)(const struct mu_host *h,
                        const char *path,
                        mu_journal_record_cb on_record,
                        void *arg,
                        struct mu_journal **out,
                        struct mu_error *err);
    int (*journal_append)(struct mu_journal *j,
                          const void *data,
                          size_t len,
                          mu_journal_done_cb cb,
                          void *arg);
    /* Replace all records of the journal with `records`. The host writes a new file,
     * syncs it and renames it, so after a crash the journal holds either the old records
     * or the new ones. Records that are appended after this call follow the new
     * records. */
    int (*journal_rewrite)(struct mu_journal *j,
                           const struct mu_slice *records,
                           size_t count,
                           mu_journal_done_cb cb,
                           void *arg);
    /* Return the size of the file in bytes. The journal's owner uses the size to decide
     * when to rewrite the journal. */
    uint64_t (*journal_size)(const struct mu_journal *j);
    /* Finish all appends and rewrites, then call closed_cb. */
    void (*journal_close)(struct mu_journal *j, mu_cb closed_cb, void *arg);

    /* The directory for the process's files (--work_dir). The string belongs to the host
     * and does not change after the start. */
    const char *(*work_dir)(const struct mu_host *h); /* NULL: none given */

    /* Set the format of the error answers that the server generates itself on a listener.
     * The server does so when no handler gets the request: the path is unknown, or the
     * request is malformed or too large. The last call wins. cb must stay valid until the
     * process ends, which is true for every function of a plugin. */
    void (*http_error_body)(const struct mu_host *h,
                            const char *listener,
                            mu_http_error_body_cb cb);

    /* End a stream that cannot be completed. The core cuts the connection, so that the
     * client notices that the answer is incomplete. Data that is still unsent may be
     * lost. This ends the exchange, and on_close is not called. */
    void (*http_stream_abort)(struct mu_http_exchange *x);

    /* Get the limits of open files (RLIMIT_NOFILE) that this process was started with.
     * Muster raises its own soft limit. Give the original limit to every program that you
     * start on behalf of users, because many programs loop over all possible descriptors
     * or use select(). Returns false if the limits are not known. */
    bool (*descriptor_limit)(const struct mu_host *h,
                             uint64_t *out_soft,
                             uint64_t *out_hard);

    /* The address at which other masters reach this master: the advertised "host:port" of
     * the listener "master". NULL if this process is not a master. The string belongs to
     * the host and does not change after plugins are started. */
    const char *(*master_address)(const struct mu_host *h);

    /* Report how long the disk takes to store records. Set out->struct_size before the
     * call. */
    void (*journal_stats)(const struct mu_journal *j, struct mu_journal_stats *out);

    /* The members below exist since 0.4. stream.h describes streams. */

    /* Take over the connection of a request, for example to change the protocol. This
     * ends the exchange, so do not use the request afterwards. The caller writes the
     * whole answer to the stream, beginning with the status line. Bytes that the client
     * has sent after the request arrive through the event data(). If the client has
     * disconnected, only closed() follows. The server refuses a request with the header
     * Upgrade if the request comes from a web page of another site. Such a request never
     * reaches a handler. */
    struct mu_stream *(*http_take)(struct mu_http_exchange *x,
                                   const struct mu_stream_events *events,
                                   void *arg);
    /* Connect to another master or agent of this cluster. address is "host:port". The
     * host uses TLS if the cluster does, and opened() is called after the handshake. If
     * this returns an error, no event follows. */
    int (*stream_connect)(const struct mu_host *h,
                          const char *address,
                          uint64_t timeout_ms,
                          const struct mu_stream_events *events,
                          void *arg,
                          struct mu_stream **out,
                          struct mu_error *err);
    /* Write a copy of the data, of any length. Returns -EAGAIN if more than
     * MU_STREAM_UNSENT_MAX bytes are already unsent. In that case nothing was accepted,
     * and the event room() follows. Returns -EPIPE if the connection has ended, and the
     * event closed() follows. Data that is written before opened() is queued. */
    int (*stream_write)(struct mu_stream *s, const void *data, size_t len);
    size_t (*stream_unsent)(const struct mu_stream *s);
    /* While a stream is paused, data() is not called, and the other side has to wait as
     * soon as the buffers are full. */
    void (*stream_pause)(struct mu_stream *s, bool is_paused);
    /* Send the unsent bytes, then close the connection. The host cuts the connection if
     * the other side takes too long to read these bytes. If the connection is not
     * established yet, the host abandons the attempt. No event follows. */
    void (*stream_close)(struct mu_stream *s);

    /* Register a handler for requests. A route cannot be removed. Errors: -EEXIST (the
     * route exists already), MU_E_INVALID (action, method or pattern). */
    int (*http_serve)(const struct mu_host *h,
                      const struct mu_http_route *route,
                      struct mu_error *err);
    /* Return true if the principal may perform the action on the object. Take the
     * principal from struct mu_http_request. access.h says what the object of each action
     * is. If object is NULL, the principal must be allowed to perform the action on every
     * object. */
    bool (*may)(const struct mu_host *h,
                const char *principal,
                enum mu_action action,
                const char *object);
    /* The value of the header Authorization with which this process signs in to other
     * masters and agents. Use it for requests that you write to a stream. NULL: this
     * process has no credential. */
    const char *(*member_authorization)(const struct mu_host *h);

    /* Since 0.6. Append the task to out as Mesos' message TaskInfo, in protobuf or as a
     * JSON object. -ENOTSUP: this process is not an agent. */
    int (*write_task)(const struct mu_host *h,
                      const struct mu_task_info *task,
                      bool is_json,
                      struct mu_buf *out);

    /* Since 0.9. All clients wait while a callback runs. So do long work in slices:
     * continue while has_time() is true, which is for a few milliseconds, and do the rest
     * from a timer with a delay of 0. Always do at least one step.
     *
     * The host begins a slice when it calls a timer, an inbox, done() of work(), or a
     * callback of an HTTP exchange or a stream. Call begin_work() first in a callback of
     * your own libuv handle, or to give the work a better name. `what` is constant text,
     * which the log shows if the turn of the loop takes long. */
    void (*begin_work)(const struct mu_host *h, const char *what);
    bool (*has_time)(const struct mu_host *h);
    /* Like journal_rewrite(), but the loop copies nothing, so the call is quick for any
     * amount of data. The host takes the buffers and their array, which comes from
     * malloc(). It frees them after an error too. */
    int (*journal_rewrite_bufs)(struct mu_journal *j,
                                struct mu_buf *records,
                                size_t count,
                                mu_journal_done_cb cb,
                                void *arg);

    /* Since 0.10. Return the table that the core or a plugin offers under this name
     * (struct mu_interface in plugin.h), and set *out_instance to the first argument of
     * its functions. NULL: nothing in this process offers the name. The result is always
     * NULL in `create`, and never changes afterwards. Do not call the table's functions
     * in `destroy`. */
    const void *(*find_interface)(const struct mu_host *h,
                                  const char *name,
                                  void **out_instance);
};

MU_EXTERN_C_END
#endif
