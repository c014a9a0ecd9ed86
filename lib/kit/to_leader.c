/* See to_leader.h.
 *
 * A passage is one request on its way to the leader. It waits until a leader is known,
 * and then gets a relay (relay.h). If the leader cannot be reached, the passage waits
 * again. A host without power ends no connection, so relays to a former leader are ended
 * here. */
#include "kit/to_leader.h"

#include <stdio.h>
#include <string.h>

#include "kit/alloc.h"
#include "kit/hops.h"

#define POLL_MS 50u
#define CONNECT_MS 3000u
/* The election after a loss of power takes longer than others, because ZooKeeper's own
 * leader may be lost too. */
#define SLOW_ELECTION_MS 9000u
/* A former leader that lives has answered before the last of these reviews. */
#define REVIEW_MS 1000u
#define REVIEWS_MAX 3u
/* With this many passages, further requests get 503. Each passage holds a connection and
 * a request body. */
#define PASSAGES_MAX 4096u
/* The maximum number of waiting requests that one poll passes on. A new leader could not
 * accept all connections at once. */
#define BEGIN_MAX 64u

struct plug_passage {
    struct plug_to_leader *t;
    struct plug_passage *next, *before;
    struct mu_http_exchange *x;
    mu_http_handler_cb again;
    void *arg;
    uint64_t wait_until_ms;
    bool is_marathon; /* the request came to the port of Marathon's API */
    bool is_waiting;  /* otherwise it has a relay */
    char why[256];    /* why it last had to wait */
    bool has_met_silence;
    /* While it has a relay: */
    struct plug_relay *relay;
    char address[320];
    uint64_t passed_ms;
    unsigned late_reviews; /* in a row, which have found another leader */
};

/* ---- where the leader is ---- */

enum place { NOWHERE, HERE, THERE };

struct leader {
    enum place place;
    bool is_marathon; /* use the port of Marathon's API */
    char address[320];
    const char *why; /* for NOWHERE */
};

/* Masters connect by IP address, because this host may not be able to resolve the
 * leader's name. */
static void on_master(void *arg, const void *row)
{
    const struct mu_master_row *r = row;
    const struct mu_member *m = r->leader;
    struct leader *l = arg;
    if (r->leading) {
        l->place = r->recovered ? HERE : NOWHERE;
        l->why = "this master leads, but is still loading its state";
        return;
    }
    if (m == NULL || (r->id != NULL && m->id != NULL && strcmp(r->id, m->id) == 0)) {
        return; /* no leader is known, or the election names this master */
    }
    const char *host = m->ip != NULL && m->ip[0] != '\0' ? m->ip : m->hostname;
    if (host == NULL || host[0] == '\0') {
        return;
    }
    unsigned port = l->is_marathon && m->app_port != 0 ? m->app_port : m->port;
    bool is_ip6 = strchr(host, ':') != NULL;
    (void)snprintf(l->address, sizeof(l->address), is_ip6 ? "[%.255s]:%u" : "%.255s:%u",
                   host, port);
    l->place = THERE;
}

static void
find_leader(const struct plug_to_leader *t, bool is_marathon, struct leader *out)
{
    *out = (struct leader){.place = NOWHERE,
                           .is_marathon = is_marathon,
                           .why = "no master leads at the moment"};
    (void)t->core->query(t->core, MU_Q_MASTER, NULL, on_master, out);
}

/* ---- passages ---- */

static void append(struct plug_passage *p)
{
    struct plug_to_leader *t = p->t;
    p->before = t->last;
    *(t->last != NULL ? &t->last->next : &t->first) = p;
    t->last = p;
    t->count++;
}

static void drop(struct plug_passage *p)
{
    struct plug_to_leader *t = p->t;
    *(p->before != NULL ? &p->before->next : &t->first) = p->next;
    *(p->next != NULL ? &p->next->before : &t->last) = p->before;
    t->count--;
    free(p);
}

static void refuse(struct plug_passage *p, int status, const char *text)
{
    struct plug_to_leader *t = p->t;
    struct mu_http_exchange *x = p->x;
    char copy[sizeof(p->why)];
    (void)snprintf(copy, sizeof(copy), "%s", text);
    drop(p);
    t->refuse(t->arg, x, status, copy);
}

static void on_client_gone(void *arg)
{
    drop(arg);
}

static void arm(struct plug_to_leader *t);

static void wait(struct plug_passage *p, const char *why)
{
    struct plug_to_leader *t = p->t;
    if (t->is_stopping || t->host->now_ms(t->host) >= p->wait_until_ms) {
        refuse(p, 503, why);
        return;
    }
    (void)snprintf(p->why, sizeof(p->why), "%s", why);
    p->is_waiting = true;
    t->host->http_on_close(p->x, on_client_gone, p);
    arm(t);
}

static void
on_refused(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    struct plug_passage *p = arg;
    const struct mu_host *host = p->t->host;
    const struct mu_http_request *req = host->http_request_of(x);
    bool only_reads =
        strcmp(req->method, "GET") == 0 &&
        mu_http_header_get(req->headers, req->header_count, "Upgrade") == NULL;
    /* Clients repeat a read that gets 503, perhaps at a better master, but no change. */
    if (only_reads && p->late_reviews >= REVIEWS_MAX) {
        status = 503;
    } else if (!only_reads && !p->has_met_silence &&
               host->now_ms(host) - p->passed_ms >= CONNECT_MS / 2) {
        p->has_met_silence = true;
        p->wait_until_ms += SLOW_ELECTION_MS;
    }
    /* 503 means that the leader has not received the request. The leader may be dead, so
     * wait for the next leader and try again. */
    if (status == 503) {
        wait(p, text);
    } else {
        refuse(p, status, text);
    }
}

static void on_over(void *arg)
{
    drop(arg);
}

static const struct plug_relay_end relay_end = {.refused = on_refused, .over = on_over};

static void on_review(void *arg)
{
    struct plug_to_leader *t = arg;
    struct leader leaders[2];
    find_leader(t, false, &leaders[0]);
    find_leader(t, true, &leaders[1]);
    for (struct plug_passage *p = t->first, *next; p != NULL; p = next) {
        const struct leader *l = &leaders[p->is_marathon];
        next = p->next;
        bool is_late =
            !p->is_waiting && l->place != NOWHERE && strcmp(l->address, p->address) != 0;
        p->late_reviews = is_late ? p->late_reviews + 1 : 0;
        if (p->late_reviews >= REVIEWS_MAX) {
            plug_relay_abort(p->relay, "another master has taken over meanwhile");
        }
    }
    t->review_timer =
        t->first != NULL ? t->host->timer_start(t->host, REVIEW_MS, on_review, t) : NULL;
}

static void pass(struct plug_passage *p, const char *address)
{
    struct plug_to_leader *t = p->t;
    struct mu_error err = {0};
    struct mu_stream *target;
    p->is_waiting = false;
    struct plug_relay *r = plug_relay_begin(&t->relays, p->x, &relay_end, p);
    p->relay = r;
    (void)snprintf(p->address, sizeof(p->address), "%s", address);
    p->passed_ms = t->host->now_ms(t->host);
    p->late_reviews = 0;
    if (t->review_timer == NULL) {
        t->review_timer = t->host->timer_start(t->host, REVIEW_MS, on_review, t);
    }
    int rc = t->host->stream_connect(t->host, address, CONNECT_MS, &plug_relay_target, r,
                                     &target, &err);
    if (rc < 0) {
        plug_relay_refuse(r, 503, err.text);
    } else {
        plug_relay_send(r, target, NULL, NULL);
    }
}

/* This master has become the leader. */
static void answer_here(struct plug_passage *p)
{
    const struct mu_host *host = p->t->host;
    struct mu_http_exchange *x = p->x;
    mu_http_handler_cb again = p->again;
    void *arg = p->arg;
    host->http_on_close(x, NULL, NULL);
    drop(p);
    again(arg, x, host->http_request_of(x));
}

static void go_on(struct plug_passage *p, const struct leader *l)
{
    if (l->place == HERE) {
        answer_here(p);
    } else if (l->place == THERE) {
        pass(p, l->address);
    } else {
        wait(p, l->why);
    }
}

static void on_poll(void *arg)
{
    struct plug_to_leader *t = arg;
    t->timer = NULL;
    struct leader leaders[2];
    find_leader(t, false, &leaders[0]);
    find_leader(t, true, &leaders[1]);
    /* go_on() may free p, but no other passage, so `next` stays valid. */
    size_t begun = 0;
    for (struct plug_passage *p = t->first, *next; p != NULL && begun < BEGIN_MAX;
         p = next) {
        const struct leader *l = &leaders[p->is_marathon];
        next = p->next;
        if (p->is_waiting) {
            begun += l->place != NOWHERE;
            go_on(p, l);
        }
    }
    arm(t);
}

static void arm(struct plug_to_leader *t)
{
    bool any = false;
    for (const struct plug_passage *p = t->first; p != NULL && !any; p = p->next) {
        any = p->is_waiting;
    }
    if (any && t->timer == NULL && !t->is_stopping) {
        t->timer = t->host->timer_start(t->host, POLL_MS, on_poll, t);
    }
}

bool plug_to_leader(struct plug_to_leader *t,
                    struct mu_http_exchange *x,
                    mu_http_handler_cb again,
                    void *arg)
{
    const struct mu_http_request *req = t->host->http_request_of(x);
    /* The API on a plugin's own port is on Marathon's port too. */
    bool is_marathon = req->listener != NULL && strcmp(req->listener, "master") != 0;
    struct leader l;
    find_leader(t, is_marathon, &l);
    if (l.place == HERE) {
        return true;
    }
    /* Another master passed the request on because it believes that this master leads.
     * Refuse the request, so that the sender has to find the leader again. Otherwise two
     * masters could pass a request back and forth. */
    if (plug_hops_was_passed(req) && l.place == THERE) {
        t->refuse(t->arg, x, 503, "this master does not lead any more");
        return false;
    }
    if (t->is_stopping || t->count >= PASSAGES_MAX) {
        t->refuse(t->arg, x, 503,
                  t->is_stopping ? "this master is stopping"
                                 : "too many requests are being passed on to the leader");
        return false;
    }
    t->relays.host = t->host;
    t->relays.self = t->host->master_address(t->host);
    struct plug_passage *p = PLUG_NEW(struct plug_passage);
    *p = (struct plug_passage){
        .t = t, .x = x, .again = again, .arg = arg, .is_marathon = is_marathon};
    p->wait_until_ms = t->host->now_ms(t->host) + t->wait_ms;
    append(p);
    go_on(p, &l);
    return false;
}

void plug_to_leader_stop(struct plug_to_leader *t)
{
    t->is_stopping = true;
    plug_relays_stop(&t->relays); /* this ends their passages too */
    for (struct plug_passage *p = t->first, *next; p != NULL; p = next) {
        next = p->next;
        t->host->http_on_close(p->x, NULL, NULL);
        refuse(p, 503, "this master is stopping");
    }
    t->host->timer_cancel(t->host, t->timer);
    t->timer = NULL;
    t->host->timer_cancel(t->host, t->review_timer);
    t->review_timer = NULL;
}
