/* See link.h. */
#include "link.h"

#include <inttypes.h>
#include <sys/socket.h>

#include "common/alloc.h"
#include "connection.h"
#include "servers.h"

/* The pause after all servers were tried in vain. It is a 60th of the session timeout, as
 * in ZooKeeper's own client, but within these limits. */
#define PAUSE_MIN_MS 50u
#define PAUSE_MAX_MS 1000u
/* The pause before host names are looked up again, if none of them has an address. */
#define NAMES_MIN_MS 1000u
#define NAMES_MAX_MS 10000u
/* The time limit for one server to open the session. A server that has just started may
 * lose the first frame, so the limit must not be long. */
#define ATTEMPT_MIN_MS 500u
#define ATTEMPT_MAX_MS 5000u
/* How long a closing link waits for the server. */
#define LEAVE_MS 1500u
#define SECOND_LOOK_MS 10u /* see on_watch() */

/* The link leaves a server that is silent for half of the session timeout. ZooKeeper's
 * own client waits for two thirds. That is too long here, because a leader's lease ends
 * after three quarters of the timeout, and renewing the lease at another server takes
 * time. The link sends a ping when it has sent nothing for a quarter of the timeout. Each
 * *_PARTS constant is a divisor of the timeout. */
#define SILENCE_PARTS 2u
#define PING_PARTS 4u
/* A master must notice sooner that the host of its ZooKeeper server is down. So the link
 * of a master is "eager": it sends pings more often. If a request has no answer for
 * DOUBT_MS, the link opens a second connection to the same server, the probe. The kernel
 * of a live host accepts the probe at once, even if the host is busy. If the probe is not
 * accepted within PROBE_MS, the link switches to another server. Agents must not probe.
 * While a server is stalled, the probes of hundreds of agents would fill its queue of new
 * connections. Further probes would time out, and the agents would leave a server that is
 * alive. */
#define EAGER_PING_PARTS 6u
#define DOUBT_MS 300u
#define PROBE_MS 400u

struct zkl {
    const struct mu_host *host;
    const struct zks_url *url;
    uint64_t wanted_ms;
    const struct zkl_events *events;
    void *arg;
    struct zks_servers *servers; /* NULL: closed */
    struct zkc *connection;      /* NULL: none */
    bool is_up, is_resting;
    bool is_eager;          /* the client is a master */
    struct mu_timer *pause; /* before the next attempt */
    /* Limits the attempt, or detects a silent server. */
    struct mu_timer *watch;
    struct zkp_session session;
    int64_t last_change;
    uint64_t up_ms, heard_ms, sent_ms, names_ms;
    struct sockaddr_storage address; /* of the server */
    /* When the link sent the first request since the server's last frame. 0: none. */
    uint64_t asked_ms;
    struct zkc *probe;            /* the second connection. NULL: none */
    struct mu_timer *probe_timer; /* the time limit of the probe */
    bool is_probe_doubted;        /* the probe is late: see on_probe_late() */
    bool is_probed;               /* the host of the server answers */
    bool is_doubted;              /* the server seems silent: see on_watch() */
    size_t connections;
    bool is_closing;
    mu_cb closed_cb;
    void *closed_arg;
};

static void seek(struct zkl *l);
static void keep_alive(struct zkl *l);

/* ---- connections that end ---- */

static void maybe_closed(struct zkl *l)
{
    /* Wait for connections that are still closing and for look-ups of names, because they
     * use the link's memory. */
    if (l->is_closing && l->connections == 0 && l->servers == NULL) {
        mu_cb cb = l->closed_cb;
        void *arg = l->closed_arg;
        free(l);
        cb(arg);
    }
}

static void on_connection_closed(void *arg)
{
    struct zkl *l = arg;
    l->connections--;
    maybe_closed(l);
}

static void on_servers_closed(void *arg)
{
    struct zkl *l = arg;
    l->servers = NULL;
    maybe_closed(l);
}

/* A connection on which the link closes a session. The server closes the connection when
 * it has closed the session. */
struct closing {
    struct zkl *link;
    struct zkc *connection;
    struct mu_timer *timer;
};

static void close_connection(struct closing *f)
{
    f->link->host->timer_cancel(f->link->host, f->timer);
    zkc_close(f->connection, on_connection_closed, f->link);
    free(f);
}

static void on_closing_frame(void *arg, char *frame, size_t len)
{
    /* No caller waits for these answers. */
    (void)arg;
    (void)frame;
    (void)len;
}

static void on_closing_lost(void *arg, const char *why)
{
    (void)why;
    close_connection(arg);
}

static void on_closing_late(void *arg)
{
    struct closing *f = arg;
    f->timer = NULL;
    /* Stop waiting. The server ends the session by itself when the session times out. */
    close_connection(f);
}

static const struct zkc_events closing_events = {NULL, on_closing_frame, on_closing_lost};

static void end_session(struct zkl *l)
{
    struct mu_buf frame;
    mu_buf_init(&frame, 64);
    zkp_begin(&frame, 1, ZKP_CLOSE);
    zkp_end(&frame);
    zkc_send(l->connection, &frame);
    mu_buf_release(&frame);
    struct closing *f = plug_alloc(sizeof(*f));
    f->link = l;
    f->connection = l->connection;
    f->timer = l->host->timer_start(l->host, LEAVE_MS, on_closing_late, f);
    zkc_hand_over(f->connection, &closing_events, f);
}

static void end_probe(struct zkl *l)
{
    l->host->timer_cancel(l->host, l->probe_timer);
    l->probe_timer = NULL;
    if (l->probe != NULL) {
        zkc_close(l->probe, on_connection_closed, l);
        l->probe = NULL;
    }
}

/* Give up the connection and its timer. If ends_session is true, also close the session
 * at the server. */
static void disconnect(struct zkl *l, bool ends_session)
{
    l->host->timer_cancel(l->host, l->watch);
    l->watch = NULL;
    end_probe(l);
    /* A server deletes the ephemeral nodes of a session when the session ends. Without
     * the request to close it, the nodes would stay until the session times out, and the
     * next leader would have to wait for that. */
    if (l->connection != NULL && ends_session && l->is_up) {
        end_session(l);
    } else if (l->connection != NULL) {
        zkc_close(l->connection, on_connection_closed, l);
    }
    l->connection = NULL;
    l->is_up = false;
}

/* ---- seeking ---- */

static uint64_t within(uint64_t value, uint64_t min, uint64_t max)
{
    return value < min ? min : value > max ? max : value;
}

static uint64_t pause_ms(const struct zkl *l)
{
    return within(l->wanted_ms / 60, PAUSE_MIN_MS, PAUSE_MAX_MS);
}

/* The connection is lost. Go to the next server.
 *
 * If the connection has lasted for a while, a new round through all servers begins.
 * A connection that was lost at once counts as a failed attempt of the present
 * round. Otherwise a server that accepts and drops all clients would be tried
 * without a pause. */
static void lost(struct zkl *l)
{
    bool was_up = l->is_up;
    if (was_up && l->host->now_ms(l->host) >= l->up_ms + pause_ms(l)) {
        zks_servers_begin_round(l->servers);
    }
    disconnect(l, false);
    /* The addresses of the servers may have changed. */
    zks_servers_look_up(l->servers);
    if (was_up) {
        l->events->down(l->arg);
    }
    seek(l);
}

static void refused(struct zkl *l, int rc)
{
    disconnect(l, false);
    l->is_resting = true;
    l->events->refused(l->arg, rc);
}

static void on_pause_over(void *arg)
{
    struct zkl *l = arg;
    l->pause = NULL;
    zks_servers_look_up(l->servers);
    zks_servers_begin_round(l->servers);
    seek(l);
}

static void on_attempt_late(void *arg)
{
    struct zkl *l = arg;
    l->watch = NULL;
    lost(l);
}

static const struct zkc_events connection_events;

static void seek(struct zkl *l)
{
    if (l->is_resting || l->is_closing || l->connection != NULL || l->pause != NULL) {
        return;
    }
    size_t count = zks_servers_count(l->servers);
    if (zks_servers_next(l->servers, &l->address)) {
        /* Try all servers within two thirds of the session timeout. A server that does
         * not answer must not use up the time in which the session can be resumed. */
        uint64_t limit_ms =
            within(l->wanted_ms * 2 / 3 / count, ATTEMPT_MIN_MS, ATTEMPT_MAX_MS);
        l->connections++;
        l->connection =
            zkc_open(l->host, (struct sockaddr *)&l->address, &connection_events, l);
        l->watch = l->host->timer_start(l->host, limit_ms, on_attempt_late, l);
    } else if (count > 0) {
        /* All servers were tried. Do not begin the next round at once, so that many
         * clients do not flood a server that is starting. */
        l->pause = l->host->timer_start(l->host, pause_ms(l), on_pause_over, l);
    } else if (!zks_servers_is_look_up_running(l->servers)) {
        l->host->log(l->host, MU_WARN,
                     "no ZooKeeper server has a known address, trying again",
                     "servers=%s error=%s retry_ms=%" PRIu64, l->url->hosts,
                     "the names are unknown, or no name server answers", l->names_ms);
        l->pause = l->host->timer_start(l->host, l->names_ms, on_pause_over, l);
        l->names_ms = l->names_ms * 2 > NAMES_MAX_MS ? NAMES_MAX_MS : l->names_ms * 2;
    }
}

static void on_found(void *arg)
{
    seek(arg);
}

/* ---- greeting ---- */

static void on_connected(void *arg)
{
    struct zkl *l = arg;
    /* With the id and the password of the last session, the server resumes it. With
     * zeros, it opens a new session. */
    struct zkp_session hello = l->session;
    hello.timeout_ms = (int32_t)l->wanted_ms;
    struct mu_buf frame;
    mu_buf_init(&frame, 128);
    zkp_put_hello(&frame, &hello, l->last_change);
    zkc_send(l->connection, &frame);
    mu_buf_release(&frame);
}

static void send_credentials(struct zkl *l)
{
    struct mu_buf frame;
    mu_buf_init(&frame, strlen(l->url->auth) + 64);
    zkp_begin(&frame, ZKP_NUMBER_AUTH, ZKP_AUTH);
    /* The protocol has this field but does not use it. */
    zkp_put_int(&frame, 0);
    zkp_put_text(&frame, "digest");
    zkp_put_text(&frame, l->url->auth);
    zkp_end(&frame);
    zkl_send(l, &frame);
    mu_buf_release(&frame);
}

static void on_welcome(struct zkl *l, char *frame, size_t len)
{
    struct zkp_session s = {0};
    bool is_read = zkp_get_welcome(frame, len, &s);
    /* ZooKeeper answers with the timeout 0 if the session has expired. */
    bool has_ended = l->session.id != 0 && s.timeout_ms <= 0;
    bool is_agreed =
        s.timeout_ms > 0 && s.id != 0 && (l->session.id == 0 || s.id == l->session.id);
    if (!is_read || (!has_ended && !is_agreed)) {
        /* This is not a ZooKeeper server, or it has answered for another session. */
        lost(l);
        return;
    }
    if (has_ended) {
        refused(l, ZSESSIONEXPIRED);
        return;
    }
    l->session = s;
    l->is_up = true;
    l->up_ms = l->heard_ms = l->host->now_ms(l->host);
    l->names_ms = NAMES_MIN_MS;
    l->is_doubted = l->is_probed = false;
    l->asked_ms = 0;
    if (l->url->auth != NULL) {
        /* The server handles requests in order. So the credentials apply to all later
         * requests. */
        send_credentials(l);
    }
    keep_alive(l);
    l->events->up(l->arg);
}

/* ---- up ---- */

static void on_probe_connected(void *arg)
{
    struct zkl *l = arg;
    l->is_probed = true;
    end_probe(l);
}

static void on_probe_lost(void *arg, const char *why)
{
    (void)why; /* a local error or a refusal does not mean that the host is lost */
    on_probe_connected(arg);
}

static void on_probe_late(void *arg)
{
    struct zkl *l = arg;
    l->probe_timer = NULL;
    if (!l->is_probe_doubted) {
        /* As in on_watch(): let the loop read the sockets first. */
        l->is_probe_doubted = true;
        l->probe_timer = l->host->timer_start(l->host, SECOND_LOOK_MS, on_probe_late, l);
        return;
    }
    l->host->log(l->host, MU_INFO, "the host of a ZooKeeper server does not answer",
                 "servers=%s", l->url->hosts);
    lost(l);
}

/* The link sends no hello on the probe connection, so no frame arrives there. */
static const struct zkc_events probe_events = {on_probe_connected, on_closing_frame,
                                               on_probe_lost};

static void probe(struct zkl *l)
{
    l->connections++;
    l->is_probe_doubted = false;
    l->probe = zkc_open(l->host, (struct sockaddr *)&l->address, &probe_events, l);
    l->probe_timer = l->host->timer_start(l->host, PROBE_MS, on_probe_late, l);
}

static uint64_t ping_parts(const struct zkl *l)
{
    return l->is_eager ? EAGER_PING_PARTS : PING_PARTS;
}

static bool needs_probe(const struct zkl *l)
{
    return l->is_eager && l->asked_ms != 0 && !l->is_probed && l->probe == NULL;
}

/* Leave the server if it was silent for too long. Send a ping if the link was idle,
 * because a live server always answers a ping. */
static void on_watch(void *arg)
{
    struct zkl *l = arg;
    l->watch = NULL;
    uint64_t now = l->host->now_ms(l->host);
    uint64_t timeout = (uint64_t)l->session.timeout_ms;
    bool is_silent = now >= l->heard_ms + timeout / SILENCE_PARTS;
    if (is_silent && l->is_doubted) {
        lost(l);
        return;
    }
    /* If this process was stopped for a while, the server's answer may already be in the
     * socket. So let the loop read the socket first, and check again after
     * SECOND_LOOK_MS. */
    l->is_doubted = is_silent;
    if (needs_probe(l) && now >= l->asked_ms + DOUBT_MS) {
        probe(l);
    }
    if (now >= l->sent_ms + timeout / ping_parts(l)) {
        struct mu_buf frame;
        mu_buf_init(&frame, 64);
        zkp_begin(&frame, ZKP_NUMBER_PING, ZKP_PING);
        zkp_end(&frame);
        zkl_send(l, &frame);
        mu_buf_release(&frame);
    }
    keep_alive(l);
}

static void keep_alive(struct zkl *l)
{
    uint64_t now = l->host->now_ms(l->host);
    uint64_t timeout = (uint64_t)l->session.timeout_ms;
    uint64_t silent = l->heard_ms + timeout / SILENCE_PARTS;
    uint64_t ping = l->sent_ms + timeout / ping_parts(l);
    uint64_t at = l->is_doubted ? now + SECOND_LOOK_MS : silent < ping ? silent : ping;
    if (needs_probe(l) && l->asked_ms + DOUBT_MS < at) {
        at = l->asked_ms + DOUBT_MS;
    }
    l->host->timer_cancel(l->host, l->watch);
    l->watch = l->host->timer_start(l->host, at > now ? at - now : 1, on_watch, l);
}

static void on_frame(void *arg, char *frame, size_t len)
{
    struct zkl *l = arg;
    if (!l->is_up) {
        /* The first frame of a connection answers the hello. It has no header. */
        on_welcome(l, frame, len);
        return;
    }
    l->heard_ms = l->host->now_ms(l->host);
    l->asked_ms = 0;
    l->is_probed = false;
    end_probe(l);
    struct zkp_reader r = {.at = frame, .left = len};
    int32_t number = zkp_get_int(&r);
    int64_t change = zkp_get_long(&r);
    int32_t rc = zkp_get_int(&r);
    if (r.is_bad) {
        lost(l);
    } else if (number == ZKP_NUMBER_AUTH) {
        /* The server answers the credentials whether or not it accepts them. An error
         * here means that the server has refused them. */
        if (rc != ZOK) {
            refused(l, ZAUTHFAILED);
        }
    } else if (number != ZKP_NUMBER_PING) {
        /* last_change tells the next server which watches have fired already. So
         * last_change may advance only to a change number (zxid) whose events have all
         * arrived. Only the number in an answer proves that. Since ZooKeeper 3.9 an event
         * carries a change number, too, but another event of the same change may still
         * follow. */
        if (number != ZKP_NUMBER_EVENT && change > 0) {
            l->last_change = change;
        }
        l->events->frame(l->arg, frame, len);
    }
}

static void on_lost(void *arg, const char *why)
{
    struct zkl *l = arg;
    l->host->log(l->host, MU_DEBUG, "connection to a ZooKeeper server lost",
                 "servers=%s why=%s", l->url->hosts, why);
    lost(l);
}

static const struct zkc_events connection_events = {on_connected, on_frame, on_lost};

bool zkl_is_up(const struct zkl *l)
{
    return l->is_up;
}

const struct zkp_session *zkl_session(const struct zkl *l)
{
    return &l->session;
}

int64_t zkl_last_change(const struct zkl *l)
{
    return l->last_change;
}

void zkl_send(struct zkl *l, const struct mu_buf *frame)
{
    l->sent_ms = l->host->now_ms(l->host);
    zkc_send(l->connection, frame);
    if (l->asked_ms == 0) {
        l->asked_ms = l->sent_ms;
        keep_alive(l);
    }
}

void zkl_be_eager(struct zkl *l)
{
    l->is_eager = true;
}

void zkl_distrust(struct zkl *l)
{
    if (l->is_up) {
        lost(l);
    }
}

/* ---- life ---- */

struct zkl *zkl_open(const struct mu_host *host,
                     const struct zks_url *url,
                     uint64_t timeout_ms,
                     const struct zkl_events *events,
                     void *arg)
{
    struct zkl *l = plug_alloc(sizeof(*l));
    l->host = host;
    l->url = url;
    l->wanted_ms = timeout_ms;
    l->events = events;
    l->arg = arg;
    l->is_resting = true;
    l->names_ms = NAMES_MIN_MS;
    l->servers = zks_servers_open(host, url->hosts, on_found, l);
    return l;
}

/* A new session starts with last_change 0. If the ZooKeeper servers were reinstalled,
 * their change numbers (zxid) start low again, and they would refuse a client that has
 * seen a higher number. */
void zkl_begin(struct zkl *l, uint64_t delay_ms)
{
    disconnect(l, true);
    l->session = (struct zkp_session){0};
    l->last_change = 0;
    l->is_resting = false;
    l->host->timer_cancel(l->host, l->pause);
    l->pause = l->host->timer_start(l->host, delay_ms, on_pause_over, l);
}

void zkl_close(struct zkl *l, mu_cb closed_cb, void *arg)
{
    disconnect(l, true);
    l->is_closing = true;
    l->closed_cb = closed_cb;
    l->closed_arg = arg;
    l->host->timer_cancel(l->host, l->pause);
    l->pause = NULL;
    zks_servers_close(l->servers, on_servers_closed, l);
}
