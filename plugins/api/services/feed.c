/* See feed.h. */
#include "feed.h"

#include "interfaces/identities.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "services/copy.h"

enum {
    PIECE_BYTES = 64 * 1024,
    /* One turn of the loop makes at most so many writes, of about so many bytes. */
    TURN_WRITES = 256,
    TURN_BYTES = 2 * 1024 * 1024,
    /* After a failover all hosts come at once. Each snapshot fills a socket's buffers. */
    SNAPSHOTS_MAX = 64,
    BACKLOG_MIN_BYTES = 4 * 1024 * 1024,
    HELLO_MS = 5000,
    HEARD_LINE_MAX = 16 * 1024,
    PEER_PROBLEMS_MAX = 256,
    PEER_SITES_MAX = 2048,
    /* The hosts have much the same instances on awaited agents, and there may be very
     * many. So only a few hosts are asked for them, and only if few agents are left. */
    FULL_ASKS_MAX = 3,
    FULL_ASK_AGENTS_MAX = 16,
};

/* The stored line of an entry. A removed one stays, without text, while a snapshot has
 * stopped at it. */
struct stored {
    struct stored *next, *prev;
    char *text;
    size_t len, pins;
};

enum link_state { LINK_NEW, LINK_WAITING, LINK_SNAPSHOT, LINK_CURRENT, LINK_CUT };

struct feed_link {
    struct svl_peer peer; /* first, so that the map of peers also leads to the link */
    struct feed_link *next, *prev;
    struct feed_link *next_in_queue;
    bool is_queued; /* a link that is cut meanwhile is freed when its turn comes */
    struct svl_feed *feed;
    struct mu_stream *stream;
    char *principal; /* NULL: it has not signed in */
    struct svc_splitter splitter;
    enum link_state state;
    uint64_t sent;         /* the position in the log, at the end of a line */
    struct stored *cursor; /* the last line that the snapshot has passed */
    uint64_t end_number;   /* of its snapshot */
    uint64_t heard_ms, written_ms, had_room_ms;
    bool must_ask, is_asked; /* SVC_LINE_ASK is still to be sent, or to be answered */
    uint64_t asked_ms;
    bool has_turn; /* it counts in snapshot_count */
    size_t told_bytes;
};

struct link_queue {
    struct feed_link *first, *last;
};

struct svl_feed {
    const struct mu_host *host;
    const struct svl_feed_events *events;
    void *arg;
    bool is_open;
    struct plug_identities identities;

    struct mu_map lines;      /* a letter for the kind, and the id -> struct stored */
    struct stored head, *end; /* the list that a snapshot walks */
    size_t stored_bytes;
    struct mu_buf line, piece;

    struct mu_buf log;
    uint64_t log_start; /* the position of its first byte */
    uint64_t number;    /* the last that was given out */
    uint64_t change;    /* that of the latest batch of changes */
    bool has_batch;     /* that batch still grows */

    struct feed_link *links; /* the newest first */
    size_t link_count, snapshot_count, reader_count;
    size_t awaited_count, full_asks, untold_count;
    bool are_answers_short; /* the last one to SVC_LINE_ASK was */
    struct mu_map peers;
    struct link_queue waiting, ready; /* for a snapshot, and for a write */
};

static uint64_t feed_now(const struct svl_feed *f)
{
    return f->host->now_ms(f->host);
}

static void enqueue(struct link_queue *q, struct feed_link *l)
{
    if (!l->is_queued) {
        l->is_queued = true;
        l->next_in_queue = NULL;
        *(q->first != NULL ? &q->last->next_in_queue : &q->first) = l;
        q->last = l;
    }
}

static struct feed_link *dequeue(struct link_queue *q)
{
    while (q->first != NULL) {
        struct feed_link *l = q->first;
        q->first = l->next_in_queue;
        l->is_queued = false;
        if (l->state != LINK_CUT) {
            return l;
        }
        free(l);
    }
    return NULL;
}

/* ---- entries ---- */

static void drop_if_unused(struct svl_feed *f, struct stored *s)
{
    if (s->text == NULL && s->pins == 0 && s != &f->head) {
        s->prev->next = s->next;
        *(s->next != NULL ? &s->next->prev : &f->end) = s->prev;
        free(s);
    }
}

static void move_cursor(struct feed_link *l, struct stored *to)
{
    struct stored *from = l->cursor;
    l->cursor = to;
    if (to != NULL) {
        to->pins++;
    }
    if (from != NULL) {
        from->pins--;
        drop_if_unused(l->feed, from);
    }
}

static void log_line(struct svl_feed *f)
{
    if (f->reader_count > 0) {
        (void)mu_buf_append(&f->log, f->line.data, f->line.len);
    }
    mu_buf_clear(&f->line);
    if (!f->has_batch) {
        f->has_batch = true;
        f->change = ++f->number;
        f->events->has_work(f->arg);
    }
}

/* f->line has the new line of the entry, or the line that removes the entry. */
static void record(struct svl_feed *f, char kind, const char *id, bool is_gone)
{
    char *key = plug_format("%c%s", kind, id);
    struct stored *s =
        is_gone ? mu_map_remove(&f->lines, key) : mu_map_get(&f->lines, key);
    if (s == NULL) {
        s = PLUG_NEW(struct stored);
        /* A host must know the awaited agents before it gets any service. */
        s->prev = kind == 'a' ? &f->head : f->end;
        s->next = s->prev->next;
        *(s->next != NULL ? &s->next->prev : &f->end) = s;
        s->prev->next = s;
        if (!is_gone) {
            (void)mu_map_add(&f->lines, key, s);
        }
    }
    free(key);
    free(s->text);
    f->stored_bytes -= s->len;
    s->len = is_gone ? 0 : f->line.len;
    s->text = is_gone ? NULL : plug_copy(f->line.data, s->len);
    f->stored_bytes += s->len;
    drop_if_unused(f, s);
    log_line(f);
}

static void record_gone(struct svl_feed *f, char kind, uint32_t type, const char *id)
{
    svc_encode_line(&f->line, &(struct svc_line){.type = type, .id = id});
    record(f, kind, id, true);
}

static void on_service_entry(void *arg,
                             const struct svc_service *before,
                             const struct svc_service *after)
{
    struct svl_feed *f = arg;
    if (after == NULL) {
        record_gone(f, 's', SVC_LINE_SERVICE_GONE, before->id);
        return;
    }
    svc_encode_service(&f->line, after, 0);
    record(f, 's', after->id, false);
}

static void on_instance_entry(void *arg,
                              const struct svc_instance *before,
                              const struct svc_instance *after)
{
    struct svl_feed *f = arg;
    if (after == NULL) {
        record_gone(f, 'i', SVC_LINE_INSTANCE_GONE, before->id);
        return;
    }
    svc_encode_instance(&f->line, after, 0);
    record(f, 'i', after->id, false);
}

static void
on_node_entry(void *arg, const struct svc_node *before, const struct svc_node *after)
{
    struct svl_feed *f = arg;
    if (after == NULL) {
        record_gone(f, 'n', SVC_LINE_NODE_GONE, before->id);
        return;
    }
    svc_encode_node(&f->line, after, 0);
    record(f, 'n', after->id, false);
}

const struct svc_table_events svl_feed_table_events = {
    .service = on_service_entry, .instance = on_instance_entry, .node = on_node_entry};

void svl_feed_await(struct svl_feed *f, const char *agent_id, bool is_awaited)
{
    f->awaited_count = is_awaited ? f->awaited_count + 1 : f->awaited_count - 1;
    if (!is_awaited) {
        record_gone(f, 'a', SVC_LINE_SETTLED, agent_id);
        return;
    }
    svc_encode_line(&f->line,
                    &(struct svc_line){.type = SVC_LINE_AWAITED, .id = agent_id});
    record(f, 'a', agent_id, false);
}

void svl_feed_await_dead(struct svl_feed *f, const char *agent_id)
{
    const struct svc_line line = {
        .type = SVC_LINE_AWAITED, .id = agent_id, .seems_dead = true};
    svc_encode_line(&f->line, &line);
    record(f, 'a', agent_id, false);
}

void svl_feed_announce(struct svl_feed *f, const struct svc_line *line)
{
    svc_encode_line(&f->line, line);
    log_line(f);
}

bool svl_feed_is_applied_by(const struct svl_feed *f, const struct svl_peer *p)
{
    return p->behind_since_ms == 0 && !f->has_batch;
}

uint64_t svl_feed_change(const struct svl_feed *f)
{
    return f->change;
}

/* ---- the end of a link ---- */

static bool is_reader(const struct feed_link *l)
{
    return l->state == LINK_SNAPSHOT || l->state == LINK_CURRENT;
}

static void free_host_problem(struct svl_host_problem *p)
{
    if (p != NULL) {
        free(p->service);
        free(p->text);
        free(p);
    }
}

static void free_peer_site(struct svl_peer_site *s)
{
    if (s != NULL) {
        free(s->thumbprint);
        free(s->version);
        free(s->obstacle);
        free(s);
    }
}

static void end_turn(struct feed_link *l)
{
    l->feed->snapshot_count -= l->has_turn;
    l->has_turn = false;
}

static void end_link(struct feed_link *l)
{
    struct svl_feed *f = l->feed;
    if (l->stream != NULL) {
        f->host->stream_close(l->stream);
    }
    PLUG_DLIST_REMOVE(&f->links, l);
    f->link_count--;
    f->reader_count -= is_reader(l);
    f->untold_count -= l->must_ask || l->is_asked;
    end_turn(l);
    move_cursor(l, NULL);
    l->state = LINK_CUT;
    if (l->peer.agent_id != NULL) {
        (void)mu_map_remove(&f->peers, l->peer.agent_id);
    }
    if (l->peer.agent_id != NULL && f->events != NULL) {
        f->events->left(f->arg, &l->peer);
        f->events->has_work(f->arg); /* another snapshot may begin */
    }
    mu_map_foreach (e, &l->peer.problems) {
        free_host_problem(e->value);
    }
    mu_map_release(&l->peer.problems);
    mu_map_release(&l->peer.ejected[false]);
    mu_map_release(&l->peer.ejected[true]);
    mu_map_foreach (e, &l->peer.sites) {
        free_peer_site(e->value);
    }
    mu_map_release(&l->peer.sites);
    svc_splitter_release(&l->splitter);
    free(l->principal);
    free(l->peer.agent_id);
    free(l->peer.groups);
    free(l->peer.gateway_ip);
    if (!l->is_queued) {
        free(l);
    }
}

static void cut_link(struct feed_link *l, const char *why)
{
    const struct mu_host *host = l->feed->host;
    host->log(host, MU_WARN, "cutting a host off the feed of services",
              "agent=%s ip=%s why=%s", l->peer.agent_id != NULL ? l->peer.agent_id : "",
              l->peer.ip, why);
    host->counter_add(host, "services/feed/cut", 1);
    end_link(l);
}

void svl_feed_cut(struct svl_feed *f, const char *agent_id, const char *why)
{
    struct feed_link *l = mu_map_get(&f->peers, agent_id);
    if (l != NULL) {
        cut_link(l, why);
    }
}

/* ---- writing ---- */

static uint64_t log_end(const struct svl_feed *f)
{
    return f->log_start + f->log.len;
}

static bool has_room(const struct feed_link *l)
{
    return l->feed->host->stream_unsent(l->stream) <= MU_STREAM_LOW_BYTES;
}

static void write_link(struct feed_link *l, const char *data, size_t len)
{
    /* The stream has room. If it has broken, its last event follows. */
    (void)l->feed->host->stream_write(l->stream, data, len);
    l->written_ms = feed_now(l->feed);
}

static bool needs_ping(const struct feed_link *l)
{
    return feed_now(l->feed) - l->written_ms >= SVC_PING_MS - 1000 && has_room(l);
}

static void send_ping(struct feed_link *l)
{
    struct svl_feed *f = l->feed;
    mu_buf_clear(&f->piece);
    svc_encode_line(&f->piece, &(struct svc_line){.type = SVC_LINE_PING});
    write_link(l, f->piece.data, f->piece.len);
}

/* Drop what all hosts have got, and cut those that keep too much of the log alive. */
static void trim_log(struct svl_feed *f)
{
    uint64_t oldest = log_end(f);
    for (struct feed_link *l = f->links, *next; l != NULL; l = next) {
        next = l->next;
        if (is_reader(l) && log_end(f) - l->sent > BACKLOG_MIN_BYTES + f->stored_bytes &&
            !has_room(l)) {
            cut_link(l, "it reads too slowly");
        } else if (is_reader(l) && l->sent < oldest) {
            oldest = l->sent;
        }
    }
    size_t done = (size_t)(oldest - f->log_start);
    if (done > 0 && done >= f->log.len / 2) {
        mu_buf_consume(&f->log, done);
        f->log_start = oldest;
    }
    if (f->log.len == 0 && f->log.cap > BACKLOG_MIN_BYTES) {
        free(mu_buf_take(&f->log));
    }
}

static void end_batch(struct svl_feed *f)
{
    f->has_batch = false;
    if (f->reader_count == 0) {
        return;
    }
    svc_encode_line(&f->log,
                    &(struct svc_line){.type = SVC_LINE_PING, .number = f->change});
    uint64_t now = feed_now(f);
    for (struct feed_link *l = f->links; l != NULL; l = l->next) {
        if (is_reader(l)) {
            l->peer.behind_since_ms =
                l->peer.behind_since_ms != 0 ? l->peer.behind_since_ms : now;
            enqueue(&f->ready, l);
        }
    }
}

static void begin_snapshots(struct svl_feed *f)
{
    struct feed_link *l;
    while (f->is_open && f->snapshot_count < SNAPSHOTS_MAX &&
           (l = dequeue(&f->waiting)) != NULL) {
        l->state = LINK_SNAPSHOT;
        l->sent = log_end(f);
        l->has_turn = true;
        f->snapshot_count++;
        f->reader_count++;
        f->host->counter_add(f->host, "services/feed/snapshots", 1);
        enqueue(&f->ready, l);
    }
}

static size_t send_changes(struct feed_link *l)
{
    struct svl_feed *f = l->feed;
    const char *data = f->log.data + (l->sent - f->log_start);
    size_t len = (size_t)(log_end(f) - l->sent);
    if (len > PIECE_BYTES) {
        const char *end = memchr(data + PIECE_BYTES, '\n', len - PIECE_BYTES);
        len = (size_t)(end - data) + 1;
    }
    write_link(l, data, len);
    l->sent += len;
    return len;
}

static void ask_host(struct feed_link *l)
{
    struct svl_feed *f = l->feed;
    bool wants_all = f->awaited_count > 0 && f->awaited_count <= FULL_ASK_AGENTS_MAX &&
                     f->full_asks < FULL_ASKS_MAX;
    f->full_asks += wants_all;
    svc_encode_line(&f->piece,
                    &(struct svc_line){.type = SVC_LINE_ASK, .wants_all = wants_all});
    l->must_ask = false;
    l->is_asked = true;
    l->asked_ms = feed_now(f);
    /* After a loss of the registry, the answers are long, and each one makes the next
     * ones shorter. Otherwise no other host needs to wait for this one. */
    if (f->are_answers_short) {
        end_turn(l);
    }
}

static size_t send_piece(struct feed_link *l)
{
    struct svl_feed *f = l->feed;
    struct stored *at = l->cursor;
    mu_buf_clear(&f->piece);
    if (at == NULL) {
        svc_encode_line(&f->piece, &(struct svc_line){.type = SVC_LINE_BEGIN});
        at = &f->head;
        l->sent = log_end(f);
    }
    while (at->next != NULL && f->piece.len < PIECE_BYTES) {
        at = at->next;
        if (at->text != NULL) {
            (void)mu_buf_append(&f->piece, at->text, at->len);
        }
    }
    if (at->next == NULL && l->must_ask) {
        ask_host(l);
    } else if (at->next == NULL) {
        /* A number of its own tells the answer to it from those to earlier changes. */
        l->end_number = ++f->number;
        svc_encode_line(
            &f->piece, &(struct svc_line){.type = SVC_LINE_END, .number = l->end_number});
        l->state = LINK_CURRENT;
        end_turn(l);
        at = NULL;
    }
    move_cursor(l, at);
    write_link(l, f->piece.data, f->piece.len);
    return f->piece.len;
}

static bool needs_piece(const struct feed_link *l)
{
    return l->state == LINK_SNAPSHOT && !l->is_asked;
}

static size_t serve_link(struct feed_link *l)
{
    struct svl_feed *f = l->feed;
    size_t bytes = 0;
    bool has_begun = l->state == LINK_CURRENT || l->cursor != NULL;
    if (has_begun && l->sent < log_end(f) && has_room(l)) {
        bytes += send_changes(l);
    }
    if (needs_piece(l) && (!has_begun || l->sent == log_end(f)) && has_room(l)) {
        bytes += send_piece(l);
    }
    if (needs_ping(l)) {
        send_ping(l);
    }
    /* Without room, the stream's event brings the link back. */
    if ((needs_piece(l) || l->sent < log_end(f)) && has_room(l)) {
        enqueue(&f->ready, l);
    }
    return bytes;
}

void svl_feed_send(struct svl_feed *f)
{
    bool has_grown = f->has_batch;
    if (has_grown) {
        end_batch(f);
    }
    size_t bytes = 0;
    for (int i = 0; i < TURN_WRITES && bytes < TURN_BYTES; i++) {
        begin_snapshots(f);
        struct feed_link *l = dequeue(&f->ready);
        if (l == NULL) {
            break;
        }
        bytes += serve_link(l);
    }
    begin_snapshots(f);
    if (bytes > 0) {
        f->host->counter_add(f->host, "services/feed/sent_bytes", (double)bytes);
    }
    /* This visits all links. A short log can wait for the tick. */
    if (has_grown && f->log.len > BACKLOG_MIN_BYTES) {
        trim_log(f);
    }
    if (f->ready.first != NULL) {
        f->events->has_work(f->arg);
    }
}

void svl_feed_open(struct svl_feed *f)
{
    f->is_open = true;
    f->events->has_work(f->arg);
}

static void tick_link(struct feed_link *l, uint64_t now)
{
    struct svl_feed *f = l->feed;
    l->had_room_ms = has_room(l) ? now : l->had_room_ms;
    if (now - l->heard_ms >= (l->state == LINK_NEW ? HELLO_MS : SVC_SILENCE_MS)) {
        cut_link(l, "it is silent");
    } else if (l->state != LINK_NEW &&
               !plug_speaks_for(f->identities, l->principal, l->peer.agent_id)) {
        cut_link(l, "it was removed, or has another credential now");
    } else if (now - l->had_room_ms >= SVC_SILENCE_MS) {
        cut_link(l, "it does not read");
    } else if (l->is_asked && now - l->asked_ms >= SVC_SILENCE_MS) {
        cut_link(l, "it does not tell what its table has");
    } else if (needs_ping(l) && is_reader(l)) {
        /* After a change, the pings of all hosts are due in the same tick. */
        enqueue(&f->ready, l);
        f->events->has_work(f->arg);
    } else if (needs_ping(l)) {
        send_ping(l);
    }
}

void svl_feed_tick(struct svl_feed *f, size_t links_max)
{
    uint64_t now = feed_now(f);
    for (struct feed_link *l = f->links, *next; l != NULL; l = next) {
        next = l->next;
        if (f->link_count > links_max) {
            cut_link(l, "the agents need its connection. Raise the limit of open files");
        } else {
            tick_link(l, now);
        }
    }
    trim_log(f);
}

/* ---- reading ---- */

static void take_hello(struct feed_link *l, const struct svc_line *line)
{
    struct svl_feed *f = l->feed;
    struct feed_link *older = mu_map_get(&f->peers, line->id);
    if (older != NULL) {
        end_link(older); /* the agent has restarted, or has given that connection up */
    }
    struct svl_peer *p = &l->peer;
    p->agent_id = plug_strdup(line->id);
    p->has_names = line->has_names;
    /* A gateway gets the keys of the sites and the console. */
    p->is_gateway = line->is_gateway && !plug_is_no_gateway(l->principal);
    if (p->is_gateway != line->is_gateway) {
        struct svl_host_problem *problem = PLUG_NEW(struct svl_host_problem);
        problem->text =
            plug_strdup("Its token had --no-gateway, so it gets no keys of sites. Start "
                        "its agent without --gateway, or join it with another token.");
        (void)mu_map_add(&p->problems, "no-gateway", problem);
    }
    p->spares_ipv6 = line->spares_ipv6;
    p->has_own_tls = line->has_own_tls;
    p->filters_ports = line->filters_ports;
    p->defends_sites = line->defends_sites;
    p->groups = plug_strdup(line->text);
    p->gateway_ip = plug_strdup(line->gateway_ip);
    p->http_port = line->http_port;
    p->https_port = line->https_port;
    p->behind_since_ms = feed_now(f);
    (void)mu_map_add(&f->peers, p->agent_id, l);
    l->must_ask = line->remembers;
    f->untold_count += l->must_ask;
    l->state = LINK_WAITING;
    enqueue(&f->waiting, l);
    f->events->joined(f->arg, p);
    f->events->has_work(f->arg);
}

static void take_applied(struct feed_link *l, uint64_t number)
{
    struct svl_feed *f = l->feed;
    /* Before the end of its snapshot, a host may lack changes with lower numbers. */
    if (l->state == LINK_CURRENT && number >= l->end_number && number <= f->number) {
        l->peer.behind_since_ms = number >= f->change ? 0 : feed_now(f);
        f->events->applied(f->arg, &l->peer, number);
    }
}

static void take_problem(struct svl_peer *peer, const struct svc_line *line)
{
    free_host_problem(mu_map_remove(&peer->problems, line->id));
    if (line->text != NULL && peer->problems.count < PEER_PROBLEMS_MAX) {
        struct svl_host_problem *p = PLUG_NEW(struct svl_host_problem);
        p->service = plug_strdup(line->service_id);
        p->text = plug_strdup(line->text);
        (void)mu_map_add(&peer->problems, line->id, p);
    }
}

static void take_ejection(struct svl_peer *peer, const struct svc_line *line)
{
    struct mu_map *ids = &peer->ejected[line->is_gateway];
    if (line->passes) {
        (void)mu_map_remove(ids, line->id);
    } else if (ids->count < PEER_PROBLEMS_MAX) {
        (void)mu_map_put(ids, line->id, peer);
    }
}

static void take_site(struct svl_peer *peer, const struct svc_line *line)
{
    free_peer_site(mu_map_remove(&peer->sites, line->id));
    if ((line->thumbprint != NULL || line->version != NULL || line->text != NULL) &&
        peer->sites.count < PEER_SITES_MAX) {
        struct svl_peer_site *s = PLUG_NEW(struct svl_peer_site);
        *s = (struct svl_peer_site){plug_strdup(line->thumbprint),
                                    plug_strdup(line->version), plug_strdup(line->text)};
        (void)mu_map_add(&peer->sites, line->id, s);
    }
}

static void take_answer(struct feed_link *l, const struct svc_line *line)
{
    struct svl_feed *f = l->feed;
    if (line->type == SVC_LINE_INSTANCE) {
        f->events->told_instance(f->arg, line->instance);
    } else if (line->type == SVC_LINE_SERVICE) {
        f->events->told_service(f->arg, line->service);
    } else if (line->type == SVC_LINE_NODE) {
        f->events->told_node(f->arg, line->node);
    } else if (line->type == SVC_LINE_TOLD) {
        f->untold_count--;
        l->is_asked = false;
        f->are_answers_short = l->told_bytes < PIECE_BYTES;
        enqueue(&f->ready, l);
        f->events->has_work(f->arg);
    }
}

/* Returns NULL, or why the link must be cut. */
static const char *take_line(struct feed_link *l, const struct svc_line *line)
{
    if (line->type == SVC_LINE_SKIPPED || line->type == SVC_LINE_PING) {
        return NULL;
    }
    if ((line->type == SVC_LINE_HELLO) != (l->state == LINK_NEW)) {
        return "it must say hello first, and only once";
    }
    if (line->type == SVC_LINE_HELLO &&
        !plug_speaks_for(l->feed->identities, l->principal, line->id)) {
        return "its credential is not that of the agent that it names";
    }
    /* The feed is open to an agent that the leader refuses because of its version. */
    if (line->type == SVC_LINE_HELLO && line->is_gateway && !line->checks_passwords) {
        return "its gateway would ignore the passwords of domains";
    }
    if (line->type == SVC_LINE_HELLO) {
        take_hello(l, line);
    } else if (line->type == SVC_LINE_APPLIED) {
        take_applied(l, line->number);
    } else if (line->type == SVC_LINE_CONNECTIONS) {
        l->feed->events->connections(l->feed->arg, &l->peer, line->id, line->open);
    } else if (line->type == SVC_LINE_REQUESTS || line->type == SVC_LINE_TCP_COUNTS) {
        l->feed->events->requests(l->feed->arg, line);
    } else if (line->type == SVC_LINE_ROLE) {
        l->feed->events->role(l->feed->arg, &l->peer, line);
    } else if (line->type == SVC_LINE_PROBLEM) {
        take_problem(&l->peer, line);
    } else if (line->type == SVC_LINE_EJECTION) {
        take_ejection(&l->peer, line);
    } else if (line->type == SVC_LINE_SITE) {
        take_site(&l->peer, line);
    } else if (line->type == SVC_LINE_PATH || line->type == SVC_LINE_CALL ||
               line->type == SVC_LINE_ALL_CALLS ||
               (line->type == SVC_LINE_NODE && line->number != SVC_TOLD_NODE)) {
        l->feed->events->network(l->feed->arg, &l->peer, line);
    } else if (l->is_asked) {
        take_answer(l, line);
    }
    return NULL;
}

static size_t longest_line(const struct feed_link *l)
{
    return l->is_asked ? SVC_LINE_MAX : HEARD_LINE_MAX;
}

static bool on_heard_line(void *arg, const char *text, size_t len)
{
    struct feed_link *l = arg;
    const char *why = "its line is too long";
    l->told_bytes += l->is_asked ? len : 0;
    if (text != NULL && len <= longest_line(l)) {
        struct svc_line line;
        struct mu_error err;
        /* A bad line is skipped. If it was the hello, the link ends in silence. */
        why = svc_decode_line(text, len, &line, &err) == 0 ? take_line(l, &line) : NULL;
        svc_line_release(&line);
    }
    if (why != NULL) {
        cut_link(l, why);
    } else if (l->state != LINK_NEW) {
        l->heard_ms = feed_now(l->feed);
    }
    return why == NULL;
}

static void on_link_data(void *arg, const char *data, size_t len)
{
    struct feed_link *l = arg;
    if (svc_split(&l->splitter, data, len, on_heard_line, l) &&
        l->splitter.rest.len > longest_line(l)) {
        cut_link(l, "its line is too long");
    }
}

static void on_link_room(void *arg)
{
    struct feed_link *l = arg;
    l->had_room_ms = feed_now(l->feed);
    if (is_reader(l)) {
        enqueue(&l->feed->ready, l);
        l->feed->events->has_work(l->feed->arg);
    }
}

static void on_link_closed(void *arg, int status, const char *why)
{
    struct feed_link *l = arg;
    (void)status;
    (void)why;
    l->stream = NULL;
    end_link(l);
}

void svl_feed_accept(struct svl_feed *f, struct mu_http_exchange *x)
{
    static const struct mu_stream_events events = {.struct_size = sizeof(events),
                                                   .data = on_link_data,
                                                   .room = on_link_room,
                                                   .closed = on_link_closed};
    static const char head[] = "HTTP/1.1 101 Switching Protocols\r\n"
                               "Connection: Upgrade\r\n"
                               "Upgrade: " SVC_FEED_PROTOCOL "\r\n\r\n";
    struct feed_link *l = PLUG_NEW(struct feed_link);
    /* "10.0.0.1:4711" or "[::1]:4711" */
    const char *peer = f->host->http_request_of(x)->peer;
    const char *colon = strrchr(peer, ':');
    int bracket = peer[0] == '[';
    (void)snprintf(l->peer.ip, sizeof(l->peer.ip), "%.*s",
                   colon != NULL ? (int)(colon - peer) - 2 * bracket : 0, peer + bracket);
    l->feed = f;
    l->principal = plug_strdup(f->host->http_request_of(x)->principal);
    l->heard_ms = l->written_ms = l->had_room_ms = feed_now(f);
    l->stream = f->host->http_take(x, &events, l);
    PLUG_DLIST_ADD(&f->links, l);
    f->link_count++;
    write_link(l, head, sizeof(head) - 1);
}

/* ---- life cycle ---- */

size_t svl_feed_link_count(const struct svl_feed *f)
{
    return f->link_count;
}

size_t svl_feed_untold_count(const struct svl_feed *f)
{
    return f->untold_count;
}

const struct mu_map *svl_feed_peers(const struct svl_feed *f)
{
    return &f->peers;
}

struct svl_feed *svl_feed_create(const struct mu_host *host,
                                 const struct svl_feed_events *events,
                                 void *arg)
{
    struct svl_feed *f = PLUG_NEW(struct svl_feed);
    *f = (struct svl_feed){
        .host = host, .events = events, .arg = arg, .number = 1, .change = 1};
    f->end = &f->head;
    f->identities = plug_identities_find(host);
    /* The table limits a line, and trim_log() limits the log. */
    mu_buf_init(&f->line, SIZE_MAX / 4);
    mu_buf_init(&f->piece, SIZE_MAX / 4);
    mu_buf_init(&f->log, SIZE_MAX / 4);
    return f;
}

void svl_feed_close(struct svl_feed *f)
{
    f->events = NULL;
    for (struct feed_link *l = f->links, *next; l != NULL; l = next) {
        next = l->next;
        end_link(l);
    }
    (void)dequeue(&f->waiting); /* frees them all, because all are cut */
    (void)dequeue(&f->ready);
}

bool svl_feed_destroy_some(struct svl_feed *f)
{
    /* The map has no more entries than the list. */
    for (size_t i = 0; i < 64 && f->head.next != NULL; i++) {
        struct stored *s = f->head.next;
        f->head.next = s->next;
        free(s->text);
        free(s);
        if (f->lines.first != NULL) {
            (void)mu_map_remove(&f->lines, f->lines.first->key);
        }
    }
    if (f->head.next != NULL) {
        return false;
    }
    mu_map_release(&f->lines);
    mu_map_release(&f->peers);
    mu_buf_release(&f->line);
    mu_buf_release(&f->piece);
    mu_buf_release(&f->log);
    free(f);
    return true;
}
