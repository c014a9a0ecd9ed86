/* See driver.h. */
#include "driver.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "health.h"
#include "kit/alloc.h"
#include "log_paths.h"
#include "masters/outgoing.h"

/* A replica stops if its disk hangs until the held writes are larger than this. The
 * host's journal has the same limit for its own queue. */
#define HELD_BYTES_MAX ((size_t)256 * 1024 * 1024)

struct replay {
    struct paxos *machine;
    int status;
    struct mu_error *err;
};

struct rewrite {
    struct rlog_driver *driver;
    bool is_needed;
};

/* A STORE or REWRITE effect that the journal has not received yet. */
struct rlog_write {
    struct rlog_write *next;
    bool is_rewrite, is_needed;
    struct paxos_entries entries; /* of a rewrite */
    char *bytes;                  /* of a store */
    size_t len;                   /* of the entries or the bytes */
};

static void step(struct rlog_driver *d, struct paxos_event *ev);
static void write_held(struct rlog_driver *d);

/* ---- effects of the machine ---- */

static void on_durable(void *arg, int status)
{
    struct rlog_driver *d = arg;
    struct paxos_event ev = {.type = PAXOS_EV_DURABLE, .status = status};
    step(d, &ev);
    /* The step may have answered requests of the owner. */
    d->events->stepped(d->arg, true);
}

static void on_rewritten(void *arg, int status)
{
    struct rewrite *r = arg;
    struct rlog_driver *d = r->driver;
    bool is_needed = r->is_needed;
    free(r);
    /* After a failure the old journal remains. The failure is reported to the machine
     * only if the machine cannot continue with the old journal (is_needed). */
    if (status < 0) {
        d->host->log(d->host, MU_WARN, "the registry's log could not be rewritten",
                     "path=%s error=%s", d->path, mu_strerror(status));
    } else {
        d->host->log(d->host, MU_INFO, "the registry's log was rewritten",
                     "path=%s bytes=%" PRIu64, d->path,
                     d->host->journal_size(d->journal));
    }
    if (is_needed && status == 0) {
        d->is_holding = false;
        write_held(d);
    }
    on_durable(d, is_needed ? status : 0);
}

/* The argument `why` is the machine's own error text, or NULL if the journal has
 * failed. */
static void note_failure(struct rlog_driver *d, int status, const char *why)
{
    /* Later errors are consequences of the first one, so keep the first text. */
    if (d->status != 0) {
        return;
    }
    d->status = status;
    if (why != NULL) {
        (void)mu_fail(&d->error, status, "registry replicated_log: %s (%s)", why,
                      d->path);
    } else {
        (void)mu_fail(&d->error, status, "registry replicated_log: write '%s': %s",
                      d->path,
                      status == -EEXIST    ? "another file has been put in its place"
                      : status == -ENODATA ? "the file was truncated"
                                           : mu_strerror(status));
    }
}

/* The journal has refused an entry. step() notifies the machine after the current step.
 * Until then, this file drops all entries that follow: they must not become durable
 * without the refused one. */
static void fail_journal(struct rlog_driver *d, int status)
{
    note_failure(d, status, NULL);
    d->events->failed(d->arg);
}

static void append(struct rlog_driver *d, const char *bytes, size_t len)
{
    int rc = d->host->journal_append(d->journal, bytes, len, on_durable, d);
    if (rc < 0) {
        fail_journal(d, rc);
    }
}

static void begin_rewrite(struct rlog_driver *d, struct rlog_write *w)
{
    struct rewrite *r = plug_alloc(sizeof(*r));
    *r = (struct rewrite){d, w->is_needed};
    /* Entries that are stored from now on follow the snapshot in the new journal
     * (host.h). So no entry is lost. */
    int rc = d->host->journal_rewrite_bufs(d->journal, w->entries.v, w->entries.count,
                                           on_rewritten, r);
    w->entries = (struct paxos_entries){0};
    if (rc < 0) {
        free(r);
        fail_journal(d, rc);
        return;
    }
    /* If the rewrite fails, the journal appends later entries to the old file. After a
     * needed rewrite, these entries do not fit the old file, and the file could never be
     * replayed again. So they must wait until the rewrite has succeeded. */
    d->is_holding = w->is_needed;
}

/* Take over w, and add it to the held writes. */
static void hold(struct rlog_driver *d, struct rlog_write *w)
{
    *(d->held == NULL ? &d->held : d->held_end) = w;
    d->held_end = &w->next;
    d->held_bytes += w->len;
    if (d->is_holding && d->held_bytes > HELD_BYTES_MAX) {
        fail_journal(d, -ENOBUFS);
    }
}

static void drop_oldest_held(struct rlog_driver *d)
{
    struct rlog_write *w = d->held;
    d->held = w->next;
    d->held_bytes -= w->len;
    paxos_entries_release(&w->entries);
    free(w->bytes);
    free(w);
}

/* Pass the held writes to the journal, up to the next rewrite that is needed. */
static void write_held(struct rlog_driver *d)
{
    while (d->held != NULL && !d->is_holding && d->status == 0 && !d->is_closing) {
        if (d->held->is_rewrite) {
            begin_rewrite(d, d->held);
        } else {
            append(d, d->held->bytes, d->held->len);
        }
        drop_oldest_held(d);
    }
}

static void store(struct rlog_driver *d, const struct paxos_effect *fx)
{
    if (d->status < 0) {
        return;
    }
    if (!d->is_holding) {
        append(d, mu_buf_str(&fx->bytes), fx->bytes.len);
        return;
    }
    struct rlog_write *w = PLUG_NEW(struct rlog_write);
    w->len = fx->bytes.len;
    w->bytes = memcpy(plug_alloc(w->len + 1), mu_buf_str(&fx->bytes), w->len);
    hold(d, w);
}

static void rewrite(struct rlog_driver *d, struct paxos_effect *fx)
{
    if (d->status < 0) {
        return;
    }
    struct rlog_write *w = PLUG_NEW(struct rlog_write);
    w->is_rewrite = true;
    w->is_needed = fx->is_needed;
    paxos_entries_move(&w->entries, &fx->entries);
    for (size_t i = 0; i < w->entries.count; i++) {
        w->len += w->entries.v[i].len;
    }
    hold(d, w);
    write_held(d);
}

static void log_line(const struct rlog_driver *d, const struct paxos_effect *fx)
{
    const char *pairs = fx->bytes.len > 0 ? strstr(fx->text, ": ") : NULL;
    char *message = plug_copy(fx->text, pairs != NULL ? (size_t)(pairs - fx->text)
                                                      : strlen(fx->text));
    char *format = plug_format("log=%%s%s", mu_buf_str(&fx->bytes));
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* paxos_log() doubles each % */
    d->host->log(d->host, fx->level, message, format, d->name);
#pragma GCC diagnostic pop
    free(format);
    free(message);
}

static void apply(struct rlog_driver *d, struct paxos_effect *fx)
{
    switch ((enum paxos_effect_type)fx->type) {
    case PAXOS_FX_SEND:
        /* A log with --quorum=1 has no links. */
        if (d->links != NULL) {
            rlog_outgoing_send(d->links, fx->peer, mu_buf_str(&fx->bytes), fx->bytes.len);
        }
        break;
    case PAXOS_FX_STORE:
        store(d, fx);
        break;
    case PAXOS_FX_REWRITE:
        rewrite(d, fx);
        break;
    case PAXOS_FX_LED:
    case PAXOS_FX_DONE:
        d->events->finished(d->arg, fx->token, fx->status, fx->text);
        break;
    case PAXOS_FX_FENCED:
        d->events->fenced(d->arg);
        break;
    case PAXOS_FX_LOG:
        if (d->is_opening && fx->level == MU_ERROR) {
            break; /* rlog_driver_open() returns this error, and its caller logs it */
        }
        log_line(d, fx);
        break;
    }
}

static void on_deadline(void *arg)
{
    struct rlog_driver *d = arg;
    d->deadline = NULL;
    /* A working machine ticks at least once per second, so the gauges need no timer of
     * their own. */
    rlog_health_publish(d);
    struct paxos_event ev = {.type = PAXOS_EV_TICK};
    step(d, &ev);
    d->events->stepped(d->arg, true);
}

static void on_work(void *arg)
{
    struct rlog_driver *d = arg;
    d->work = NULL;
    d->host->begin_work(d->host, "a copy of the replicated log's map");
    do {
        struct paxos_event ev = {.type = PAXOS_EV_WORK};
        step(d, &ev);
    } while (paxos_has_work(d->machine) && d->host->has_time(d->host));
}

static void arm(struct rlog_driver *d, uint64_t now_ms)
{
    if (d->work == NULL && paxos_has_work(d->machine) && !d->is_closing) {
        d->work = d->host->timer_start(d->host, 0, on_work, d);
    }
    uint64_t at = paxos_deadline_ms(d->machine);
    /* Most steps do not change the deadline, so the timer can stay. */
    if (d->deadline != NULL && at == d->deadline_ms) {
        return;
    }
    d->host->timer_cancel(d->host, d->deadline);
    d->deadline = NULL;
    d->deadline_ms = at;
    if (at != UINT64_MAX && !d->is_closing) {
        d->deadline =
            d->host->timer_start(d->host, at > now_ms ? at - now_ms : 0, on_deadline, d);
    }
}

/* The machine has failed in this step. If the reason is not a failed write (DURABLE), the
 * machine has logged an error that says what is wrong with the log. */
static void note_own_failure(struct rlog_driver *d,
                             const struct paxos_event *ev,
                             const struct paxos_effects *fx,
                             int status)
{
    const char *why = NULL;
    for (size_t i = 0; i < fx->count && ev->type != PAXOS_EV_DURABLE; i++) {
        if (fx->v[i].type == PAXOS_FX_LOG && fx->v[i].level == MU_ERROR) {
            why = fx->v[i].text;
        }
    }
    note_failure(d, status, why);
}

/* Return the error that has stopped the machine, or 0 if the machine works. */
static int step_once(struct rlog_driver *d, const struct paxos_event *ev)
{
    struct paxos_effects fx = {0};
    struct paxos_view v;
    paxos_step(d->machine, ev, &fx);
    for (size_t i = 0; i < fx.count; i++) {
        apply(d, &fx.v[i]);
    }
    paxos_view(d->machine, &v);
    if (v.failed != 0) { /* after the effects, because they contain the reason */
        note_own_failure(d, ev, &fx, v.failed);
    }
    paxos_effects_release(&fx);
    return v.failed;
}

/* Pass one event to the machine. No callback of a store runs inside this call. */
static void step(struct rlog_driver *d, struct paxos_event *ev)
{
    if (d->is_closing) {
        return;
    }
    ev->now_ms = d->host->now_ms(d->host);
    if (step_once(d, ev) == 0 && d->status < 0) {
        /* The journal has refused an entry. Notify the machine, so that it fails all
         * requests that wait for the journal. */
        const struct paxos_event failed = {
            .type = PAXOS_EV_DURABLE, .now_ms = ev->now_ms, .status = d->status};
        (void)step_once(d, &failed); /* d->status has this failure already */
    }
    arm(d, ev->now_ms);
}

void rlog_driver_lead(struct rlog_driver *d, uint64_t epoch, uint64_t token)
{
    struct paxos_event ev = {.type = PAXOS_EV_LEAD, .epoch = epoch, .token = token};
    step(d, &ev);
}

void rlog_driver_resign(struct rlog_driver *d)
{
    struct paxos_event ev = {.type = PAXOS_EV_RESIGN};
    step(d, &ev);
}

void rlog_driver_append(struct rlog_driver *d, const struct mu_buf *batch, uint64_t token)
{
    struct paxos_event ev = {.type = PAXOS_EV_APPEND,
                             .data = mu_buf_str(batch),
                             .len = batch->len,
                             .token = token};
    step(d, &ev);
}

/* ---- links ---- */

/* The links call on_up() and on_down() while they walk their lists, so the driver must
 * not be closed inside these calls. */
static void on_up(void *arg, uint64_t id, const char *address)
{
    struct paxos_event ev = {.type = PAXOS_EV_PEER_UP, .peer = id, .address = address};
    struct rlog_driver *d = arg;
    step(d, &ev);
    d->events->stepped(d->arg, false);
}

static void on_down(void *arg, uint64_t id)
{
    struct paxos_event ev = {.type = PAXOS_EV_PEER_DOWN, .peer = id};
    struct rlog_driver *d = arg;
    step(d, &ev);
    d->events->stepped(d->arg, false);
}

static void on_known(void *arg)
{
    struct rlog_driver *d = arg;
    struct paxos_event ev = {.type = PAXOS_EV_KNOWN, .count = rlog_links_known(d->links)};
    step(d, &ev);
    d->events->stepped(d->arg, false);
}

void rlog_driver_set_peers(struct rlog_driver *d,
                           const char *const *addresses,
                           size_t count)
{
    if (d->links != NULL && !d->is_closing) {
        rlog_links_set(d->links, addresses, count);
        on_known(d);
    }
}

static void on_message(void *arg, uint64_t id, const void *data, size_t len)
{
    struct paxos_event ev = {
        .type = PAXOS_EV_MESSAGE, .peer = id, .data = data, .len = len};
    struct rlog_driver *d = arg;
    step(d, &ev);
    d->events->stepped(d->arg, true);
}

/* ---- life ---- */

static void on_record(void *arg, const void *data, size_t len)
{
    struct replay *r = arg;
    if (r->status == 0) {
        r->status = paxos_replay(r->machine, data, len, r->err);
    }
}

static void create_machine(struct rlog_driver *d, uint32_t quorum)
{
    const char *address =
        d->host->master_address == NULL ? NULL : d->host->master_address(d->host);
    /* The id 0 means "no replica" in messages. If the journal contains an id, the replay
     * replaces this random id with it. */
    uint64_t id = d->host->random(d->host);
    const struct paxos_config cfg = {.id = id == 0 ? 1 : id,
                                     .address = address == NULL ? "" : address,
                                     .quorum = quorum,
                                     .seed = d->host->random(d->host),
                                     .seats = plug_seats_find(d->host)};
    d->machine = paxos_create(&cfg);
}

static void create_links(struct rlog_driver *d)
{
    struct paxos_view v;
    paxos_view(d->machine, &v);
    const struct rlog_links_config cfg = {.host = d->host,
                                          .name = d->name,
                                          .id = v.id,
                                          .up = on_up,
                                          .down = on_down,
                                          .known = on_known,
                                          .message = on_message,
                                          .arg = d};
    d->links = rlog_links_create(&cfg);
}

int rlog_driver_open(struct rlog_driver *d,
                     const struct rlog_driver_config *cfg,
                     struct mu_error *err)
{
    *d = (struct rlog_driver){
        .host = cfg->host, .name = cfg->name, .events = cfg->events, .arg = cfg->arg};
    d->path = rlog_paths_path(d->host->work_dir(d->host), d->name);
    create_machine(d, cfg->quorum);
    struct replay r = {.machine = d->machine, .err = err};
    int rc = d->host->journal_open(d->host, d->path, on_record, &r, &d->journal, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "registry replicated_log");
    }
    if (r.status < 0) {
        return mu_wrap(err, r.status, "registry replicated_log: '%s'", d->path);
    }
    /* The links tell other masters this replica's id, which may come from the journal. So
     * the links are created after the replay. */
    if (cfg->is_replicated) {
        create_links(d);
    }
    struct paxos_event ev = {.type = PAXOS_EV_START};
    d->is_opening = true;
    step(d, &ev);
    d->is_opening = false;
    rlog_health_publish(d);
    if (d->status < 0) { /* the log is readable, but this master cannot use it */
        return mu_fail(err, d->status, "%s", d->error.text);
    }
    return 0;
}

static void on_links_closed(void *arg)
{
    struct rlog_driver *d = arg;
    d->links = NULL;
    d->host->journal_close(d->journal, d->closed_cb, d->arg);
}

void rlog_driver_close(struct rlog_driver *d, mu_cb closed_cb)
{
    d->is_closing = true;
    d->closed_cb = closed_cb;
    rlog_health_retract(d);
    d->host->timer_cancel(d->host, d->deadline);
    d->host->timer_cancel(d->host, d->work);
    d->deadline = d->work = NULL;
    if (d->links != NULL) {
        rlog_links_close(d->links, on_links_closed, d);
    } else {
        on_links_closed(d);
    }
}

void rlog_driver_release(struct rlog_driver *d)
{
    while (d->held != NULL) {
        drop_oldest_held(d);
    }
    paxos_destroy(d->machine);
    free(d->path);
}
