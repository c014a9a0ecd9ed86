/* See log.h. */
#include "log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "kit/list.h"
#include "map/codec.h"
#include "paxos/paxos.h"

/* The leader gives up if, in this many consecutive checks, the list of masters is long
 * enough for a quorum but the leader cannot reach a quorum. Together the checks take long
 * enough for the ZooKeeper session of a dead master to end. So by the last check, a dead
 * master has left the list, and the leader does not mistake that master's death for a
 * broken connection. */
#define CUT_OFF_ROUNDS 4u

struct mu_registry_store {
    struct mu_registry_store *next;
    struct rlog_log *log;
    const struct mu_registry_events *events;
    void *arg;
    uint64_t epoch;
    /* The token of the last call of recover. An earlier call fails with MU_E_FENCED. */
    uint64_t recovery;
    bool is_recovered; /* its last recover has succeeded */
    bool is_refused;   /* its last recover has failed with MU_E_FENCED */
    bool owes_fenced;
    bool is_closing;
};

static void drain(struct rlog_log *log, bool is_due);
static void on_turn(void *arg);

static void answer_later(struct rlog_log *log)
{
    if (log->turn == NULL) {
        log->turn = log->driver.host->timer_start(log->driver.host, 0, on_turn, log);
    }
}

static void requests_init(struct rlog_requests *q)
{
    *q = (struct rlog_requests){0};
    q->end = &q->first;
}

static struct rlog_request *requests_add(struct rlog_requests *q,
                                         enum rlog_request_kind kind,
                                         struct mu_registry_store *store,
                                         void *arg)
{
    struct rlog_request *r = plug_alloc(sizeof(*r));
    *r = (struct rlog_request){
        .kind = kind, .store = store, .arg = arg, .token = ++q->last_token};
    *q->end = r;
    q->end = &r->next;
    return r;
}

/* Record the result of the request with this token, if that request exists. text may be
 * NULL. */
static void
requests_finish(struct rlog_requests *q, uint64_t token, int status, const char *text)
{
    /* Results usually come in order, and many requests may wait for their answer. */
    struct rlog_request *r =
        q->finished != NULL && q->finished->token < token ? q->finished : q->first;
    while (r != NULL && r->token != token) {
        r = r->next;
    }
    if (r != NULL) {
        q->finished = r;
        r->is_ready = true;
        r->status = status;
        r->text = plug_strdup(text);
    }
}

/* The log has failed. Fail all recoveries and commits that have no result yet. */
static void requests_fail(struct rlog_requests *q, int status)
{
    for (struct rlog_request *r = q->first; r != NULL; r = r->next) {
        /* Skip close requests, because a store can be closed although its log has failed.
         * Also skip requests that have their result already. */
        if (r->kind != RLOG_REQUEST_CLOSE && !r->is_ready) {
            r->is_ready = true;
            r->status = status;
        }
    }
}

/* Remove the first request. The caller frees it with request_free(). */
static struct rlog_request *requests_take(struct rlog_requests *q)
{
    struct rlog_request *r = q->first;
    q->first = r->next;
    q->finished = q->finished == r ? NULL : q->finished;
    if (q->first == NULL) {
        q->end = &q->first;
    }
    return r;
}

static void request_free(struct rlog_request *r)
{
    free(r->text);
    free(r);
}

/* ---- the driver's events ---- */

static void on_finished(void *arg, uint64_t token, int status, const char *text)
{
    struct rlog_log *log = arg;
    requests_finish(&log->requests, token, status, text);
}

static void on_fenced(void *arg)
{
    struct rlog_log *log = arg;
    /* Only record the event here. It may arrive inside a call from the core, and the core
     * must not get a callback there. drain() notifies the store. */
    if (log->writer != NULL && log->writer->is_recovered) {
        log->writer->owes_fenced = true;
    }
    log->writer = NULL;
}

static void on_failed(void *arg)
{
    answer_later(arg);
}

static void on_stepped(void *arg, bool may_close)
{
    struct rlog_log *log = arg;
    bool has_work =
        log->requests.first != NULL || log->stores != NULL || log->driver.status < 0;
    if (may_close) {
        drain(log, false);
    } else if (!log->driver.is_closing && has_work) {
        answer_later(log); /* drain() may close the log */
    }
}

static const struct rlog_driver_events driver_events = {on_finished, on_fenced, on_failed,
                                                        on_stepped};

/* ---- life ---- */

static void on_closed(void *arg)
{
    struct rlog_log *log = arg;
    /* Copy what is needed first, because the log is freed before the callbacks. The
     * callbacks may open the log again. */
    mu_cb closed_cb = log->closed_cb;
    void *closed_arg = log->closed_arg;
    void (*end_cb)(void *owner) = log->end_cb;
    void *owner = log->owner;
    log->gone_cb(log);
    rlog_log_destroy(log);
    if (closed_cb != NULL) {
        closed_cb(closed_arg);
    }
    end_cb(owner);
}

static void begin_close(struct rlog_log *log)
{
    log->driver.host->timer_cancel(log->driver.host, log->turn);
    log->turn = NULL;
    rlog_driver_close(&log->driver, on_closed);
}

int rlog_log_open(struct rlog_log *log, const struct mu_host *host, struct mu_error *err)
{
    const struct rlog_driver_config cfg = {.host = host,
                                           .name = log->name,
                                           .quorum = log->quorum,
                                           .is_replicated = log->is_replicated,
                                           .events = &driver_events,
                                           .arg = log};
    requests_init(&log->requests);
    int rc = rlog_driver_open(&log->driver, &cfg, err);
    /* Closing a journal takes some time, so the caller cannot destroy the log at once. */
    if (rc < 0 && log->driver.journal != NULL) {
        begin_close(log);
    }
    return rc;
}

void rlog_log_destroy(struct rlog_log *log)
{
    rlog_driver_release(&log->driver);
    free(log->name);
    free(log);
}

/* ---- answering requests, in their order ---- */

static void tell_fenced(struct rlog_log *log)
{
    /* A callback may close its store, but that takes effect later. So the list remains
     * valid. */
    for (struct mu_registry_store *s = log->stores; s != NULL; s = s->next) {
        if (s->owes_fenced) {
            s->owes_fenced = false;
            s->events->fenced(s->arg);
        }
    }
}

static const char *text_of(const struct rlog_log *log, const struct rlog_request *r)
{
    if (r->status == 0) {
        return NULL;
    }
    if (r->text != NULL) {
        return r->text;
    }
    return r->status == log->driver.status ? log->driver.error.text
                                           : mu_strerror(r->status);
}

static void answer_recover(struct rlog_log *log, struct rlog_request *r)
{
    struct mu_registry_store *s = r->store;
    bool is_last = s->recovery == r->token;
    if (r->status == 0 && (log->writer != s || !is_last)) {
        r->status = MU_E_FENCED; /* a later recover was called meanwhile */
    }
    if (r->status == 0) {
        struct paxos_view v;
        paxos_view(log->driver.machine, &v);
        /* Fence the former writer before the new one begins. */
        tell_fenced(log);
        if (r->on_entry != NULL) {
            rlog_map_each(&v.state->map, r->on_entry, r->arg);
        }
        s->is_recovered = true;
    } else if (log->writer == s && is_last) {
        log->writer = NULL;
    }
    s->is_refused = r->status == MU_E_FENCED;
    r->done(r->arg, r->status, text_of(log, r));
}

/* A close is the last request of its store. */
static void answer_close(struct rlog_log *log, struct rlog_request *r)
{
    struct mu_registry_store *s = r->store;
    PLUG_UNLINK(&log->stores, s);
    if (log->writer == s) {
        log->writer = NULL;
        rlog_driver_resign(&log->driver);
    }
    free(s);
    /* A replicated log stays open without a store, because a standby's replica votes,
     * too. */
    bool ends = log->stores == NULL && (!log->is_replicated || log->driver.status < 0);
    if (ends) {
        log->closed_cb = r->closed;
        log->closed_arg = r->arg;
        begin_close(log);
    } else if (r->closed != NULL) {
        r->closed(r->arg);
    }
}

static void start_recovery(struct rlog_log *log, struct rlog_request *r)
{
    r->is_started = true;
    /* Cancel the recovery of a store that is closing. The recovery may never get a
     * quorum, and the close would wait behind it for ever. */
    if (log->driver.status < 0 || r->store->is_closing) {
        r->is_ready = true;
        r->status = log->driver.status < 0 ? log->driver.status : -ECANCELED;
        answer_later(log);
        return;
    }
    rlog_driver_lead(&log->driver, r->store->epoch, r->token);
    /* The driver may have answered at once. The core must get the callback later. */
    answer_later(log);
}

static void answer(struct rlog_log *log, struct rlog_request *r)
{
    switch (r->kind) {
    case RLOG_REQUEST_RECOVER:
        answer_recover(log, r);
        break;
    case RLOG_REQUEST_COMMIT:
        r->done(r->arg, r->status, text_of(log, r));
        break;
    case RLOG_REQUEST_CLOSE:
        answer_close(log, r);
        break;
    }
    request_free(r);
}

/* This master cannot write, but another master may be able to. So fence the writer: this
 * master must not keep the leadership while it waits for disk space or for the other
 * masters. */
static void give_up_writing(struct rlog_log *log)
{
    if (log->writer != NULL && log->is_replicated) {
        log->writer->owes_fenced = log->writer->is_recovered;
        log->writer = NULL;
    }
}

/* One vote may complete thousands of commits. Their answers may wait for the next turn,
 * unless the news that the leadership has ended would overtake them. */
static bool is_put_off(const struct rlog_log *log, const struct rlog_request *r)
{
    const struct mu_host *host = log->driver.host;
    return r->kind == RLOG_REQUEST_COMMIT && r->store == log->writer &&
           log->driver.status == 0 && !host->has_time(host);
}

/* Answer the requests that are ready. If a callback makes a new request, that request is
 * not answered in this call, but in a later iteration of the event loop. With is_due,
 * the first answer is not put off. */
static void drain(struct rlog_log *log, bool is_due)
{
    if (log->is_answering) {
        return;
    }
    /* A callback may make new requests, and the driver may then call this function again.
     */
    log->is_answering = true;
    struct rlog_request **end = log->requests.end;
    struct rlog_request *r = log->requests.first;
    while (r != NULL && r->is_ready && (is_due || !is_put_off(log, r))) {
        bool is_last = &r->next == end;
        bool is_end = r->kind == RLOG_REQUEST_CLOSE;
        (void)requests_take(&log->requests); /* this is r */
        answer(log, r);
        /* The last store is closed, and the log is closing with it. No request is
         * left. */
        if (is_end && log->driver.is_closing) {
            log->is_answering = false;
            return;
        }
        r = is_last ? NULL : log->requests.first;
        is_due = false;
    }
    /* Earlier commits may still succeed, and a new PAXOS_EV_LEAD would abort these
     * commits. So a waiting recovery starts only when it has become the first request in
     * the queue. */
    if (log->requests.first != NULL &&
        log->requests.first->kind == RLOG_REQUEST_RECOVER &&
        !log->requests.first->is_started) {
        start_recovery(log, log->requests.first);
    }
    if (log->requests.first != NULL && log->requests.first->is_ready) {
        answer_later(log);
    }
    if (log->driver.status < 0) {
        log->failed_cb(log);
        give_up_writing(log);
    }
    tell_fenced(log);
    log->is_answering = false;
    if (log->driver.status < 0 && log->stores == NULL && log->is_replicated &&
        !log->driver.is_closing) {
        begin_close(log);
    }
}

static void on_turn(void *arg)
{
    struct rlog_log *log = arg;
    log->turn = NULL;
    if (log->driver.status < 0) {
        /* Requests that the machine has not answered would wait for ever. */
        requests_fail(&log->requests, log->driver.status);
    }
    drain(log, true);
}

void rlog_log_check_quorum(struct rlog_log *log, size_t listed)
{
    struct paxos_view v;
    paxos_view(log->driver.machine, &v);
    /* Before the log has begun, it has no members, and any replica may become a
     * member. */
    size_t reachable = v.members->count > 0 ? v.reachable_members : v.reachable;
    bool is_cut_off = log->writer != NULL && reachable < v.quorum && listed >= v.quorum;
    /* A leader can work without this log, and the other logs show whether it is cut off.
     * This log alone loses members if masters were replaced under a leader without it. */
    if (is_cut_off && !log->writer->is_recovered && strcmp(log->name, "plugins") == 0) {
        is_cut_off = false;
    }
    log->cut_off_rounds = is_cut_off ? log->cut_off_rounds + 1 : 0;
    if (log->cut_off_rounds < CUT_OFF_ROUNDS || log->driver.is_closing) {
        return;
    }
    log->cut_off_rounds = 0;
    log->driver.host->log(
        log->driver.host, MU_WARN,
        "giving up the leadership, because too few masters of the log are reachable",
        "log=%s reachable=%zu quorum=%" PRIu32, log->name, reachable, v.quorum);
    rlog_driver_resign(&log->driver);
    give_up_writing(log);
    answer_later(log);
}

/* ---- requests ---- */

static void answer_at_once(struct rlog_log *log, struct rlog_request *r, int status)
{
    r->is_ready = true;
    r->status = status;
    answer_later(log);
}

struct mu_registry_store *rlog_store_create(struct rlog_log *log,
                                            const struct mu_registry_events *events,
                                            void *arg)
{
    struct mu_registry_store *s = plug_alloc(sizeof(*s));
    *s = (struct mu_registry_store){
        .next = log->stores, .log = log, .events = events, .arg = arg};
    log->stores = s;
    return s;
}

int rlog_store_recover(struct mu_registry_store *s,
                       uint64_t epoch,
                       mu_registry_entry_cb on_entry,
                       mu_registry_done_cb cb,
                       void *arg,
                       struct mu_error *err)
{
    struct rlog_log *log = s->log;
    if (s->is_closing) {
        return mu_fail(err, -ECANCELED, "registry replicated_log: the store is closing");
    }
    struct rlog_request *r = requests_add(&log->requests, RLOG_REQUEST_RECOVER, s, arg);
    r->on_entry = on_entry;
    r->done = cb;
    s->is_refused = false;
    struct paxos_view v;
    paxos_view(log->driver.machine, &v);
    if (epoch < v.epoch) { /* this replica has promised a later epoch */
        answer_at_once(log, r, MU_E_FENCED);
        return 0;
    }
    if (log->writer != NULL && log->writer != s) {
        log->writer->owes_fenced = log->writer->is_recovered;
    }
    log->writer = s;
    s->recovery = r->token;
    s->epoch = epoch;
    s->is_recovered = false;
    s->owes_fenced = false;
    /* While this replica leads, earlier commits may still succeed. A new PAXOS_EV_LEAD
     * would abort these commits with an unknown outcome. */
    if (!v.leads || log->requests.first == r) {
        start_recovery(log, r);
    } else {
        answer_later(log); /* drain() starts it when the earlier requests are answered */
    }
    return 0;
}

static int encode(struct mu_buf *b,
                  uint64_t epoch,
                  const struct mu_registry_op *ops,
                  size_t count,
                  struct mu_error *err)
{
    if (count > UINT32_MAX) {
        return mu_fail(err, -E2BIG, "registry replicated_log: %zu operations", count);
    }
    int rc = mu_registry_check_ops(ops, count, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "registry replicated_log");
    }
    rlog_encode_batch_head(b, epoch, (uint32_t)count);
    for (size_t i = 0; i < count; i++) {
        rlog_encode_op(b, &ops[i]);
    }
    if (!mu_buf_ok(b)) {
        return mu_fail(err, -E2BIG,
                       "registry replicated_log: a batch of %zu operations is over the "
                       "limit of %u bytes (16 MiB, less the headers) for one "
                       "batch",
                       count, RLOG_BATCH_MAX);
    }
    return 0;
}

int rlog_store_commit(struct mu_registry_store *s,
                      const struct mu_registry_op *ops,
                      size_t count,
                      mu_registry_done_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    struct rlog_log *log = s->log;
    if (s->is_closing) {
        return mu_fail(err, -ECANCELED, "registry replicated_log: the store is closing");
    }
    if (!s->is_recovered) {
        return mu_fail(err, MU_E_INVALID,
                       "registry replicated_log: commit before recover");
    }
    struct mu_buf b;
    mu_buf_init(&b, RLOG_BATCH_MAX);
    int rc = encode(&b, s->epoch, ops, count, err);
    if (rc == 0) {
        struct rlog_request *r =
            requests_add(&log->requests, RLOG_REQUEST_COMMIT, s, arg);
        r->done = cb;
        if (log->driver.status < 0 || log->writer != s) {
            answer_at_once(log, r,
                           log->driver.status < 0 ? log->driver.status : MU_E_FENCED);
        } else {
            rlog_driver_append(&log->driver, &b, r->token);
            /* The driver may have answered at once, for example because another
             * coordinator leads. The core must get the callback later. */
            if (log->requests.first->is_ready) {
                answer_later(log);
            }
        }
    }
    mu_buf_release(&b);
    return rc;
}

int rlog_store_next(struct mu_registry_store *s,
                    const char *after,
                    struct mu_registry_op *out,
                    struct mu_error *err)
{
    if (s->is_closing || !s->is_recovered) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "registry replicated_log: the store is not recovered");
    }
    struct paxos_view v;
    paxos_view(s->log->driver.machine, &v);
    /* The replica goes on learning when another master leads. */
    if (s->log->writer != s || v.state->epoch != s->epoch) {
        return mu_fail(err, MU_E_FENCED,
                       "registry replicated_log: this master is not the writer any more");
    }
    return rlog_map_next(&v.state->map, after, out);
}

uint64_t rlog_store_rival_epoch(struct mu_registry_store *s, uint32_t *out_state)
{
    const struct paxos_rival rival = paxos_rival(s->log->driver.machine);
    *out_state = rival.state;
    return s->is_refused ? rival.epoch : 0;
}

bool rlog_log_explain_rival(const struct rlog_log *log, struct mu_buf *out)
{
    const struct mu_registry_store *s = log->stores;
    while (s != NULL && !s->is_refused) {
        s = s->next;
    }
    const char *leader = s != NULL ? paxos_rival(log->driver.machine).leader : NULL;
    if (leader != NULL) {
        mu_buf_printf(out,
                      "%s leads the log, but this master's ZooKeeper has not elected it: "
                      "restart the masters with the same --zk",
                      leader);
    }
    return leader != NULL;
}

void rlog_store_close(struct mu_registry_store *s, mu_cb closed_cb, void *arg)
{
    struct rlog_log *log = s->log;
    s->is_closing = true;
    if (log->writer == s && log->quorum > 1) { /* its commits might wait for ever */
        rlog_driver_resign(&log->driver);
    }
    struct rlog_request *r = requests_add(&log->requests, RLOG_REQUEST_CLOSE, s, arg);
    r->closed = closed_cb;
    answer_at_once(log, r, 0);
}

void rlog_log_stop(struct rlog_log *log)
{
    log->is_replicated = false; /* so that the log is closed with its last store */
    bool has_stores = log->stores != NULL;
    for (struct mu_registry_store *s = log->stores; s != NULL; s = s->next) {
        if (!s->is_closing) {
            rlog_store_close(s, NULL, NULL);
        }
    }
    if (!has_stores && !log->driver.is_closing) {
        begin_close(log);
    }
}
