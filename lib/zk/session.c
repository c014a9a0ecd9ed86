/* The states of a session, and its operations. See session.h. */
#include "session.h"

#include <inttypes.h>

#include "kit/alloc.h"
#include "session_data.h"

#define RETRY_MIN_MS 1000u
#define RETRY_MAX_MS 60000u
/* If no server answers within the session timeout, the client logs a warning and starts
 * again. It waits at least this long, even if the session timeout is shorter. */
#define CONNECT_MIN_MS 5000u
/* How often a client that only reads checks whether the base path exists. */
#define PATH_POLL_MS 500u

#define TO(state) (1u << ZKS_##state)

static const struct {
    const char *name;
    unsigned next; /* the states that may follow */
} states[] = {
    /* Each try to open a session begins in this state again. */
    [ZKS_CONNECTING] = {"connecting", TO(CONNECTING) | TO(PREPARING)},
    [ZKS_PREPARING] = {"preparing", TO(CONNECTING) | TO(READY)},
    [ZKS_READY] = {"ready", TO(CONNECTING) | TO(SUSPENDED)},
    [ZKS_SUSPENDED] = {"suspended", TO(CONNECTING) | TO(READY)},
};

static void enter(struct zks *s, enum zks_state next)
{
    if ((states[s->state].next & 1u << next) == 0) {
        s->host->log(s->host, MU_ERROR, "invalid state transition of a ZooKeeper session",
                     "from=%s to=%s", states[s->state].name, states[next].name);
        abort(); /* a bug in this file */
    }
    s->state = next;
}

static void prepare(struct zks *s);
static void on_connect_timeout(void *arg);

static void set_timer(struct zks *s, uint64_t delay_ms, mu_cb cb)
{
    s->host->timer_cancel(s->host, s->timer);
    s->timer = s->host->timer_start(s->host, delay_ms, cb, s);
}

static void stop_timer(struct zks *s)
{
    s->host->timer_cancel(s->host, s->timer);
    s->timer = NULL;
}

static uint64_t next_retry_ms(struct zks *s)
{
    uint64_t delay = s->retry_ms;
    s->retry_ms = delay * 2 > RETRY_MAX_MS ? RETRY_MAX_MS : delay * 2;
    return delay;
}

static void begin_connecting(struct zks *s, uint64_t delay_ms)
{
    enter(s, ZKS_CONNECTING);
    uint64_t limit_ms = s->wanted_ms > CONNECT_MIN_MS ? s->wanted_ms : CONNECT_MIN_MS;
    set_timer(s, delay_ms + limit_ms, on_connect_timeout);
}

/* Give the session up, and open a new session after the delay. */
static void give_up(struct zks *s, int rc, const char *why, uint64_t delay_ms)
{
    bool was_ready = s->was_ready;
    /* An answer to a request of the old session must not change the new session. */
    s->preparation++;
    s->was_ready = false;
    s->prepared = 0;
    begin_connecting(s, delay_ms);
    zkl_begin(s->link, delay_ms);
    /* The callbacks may make requests. The state is CONNECTING already, so these requests
     * are refused and do not reach the new session. */
    zkl_answer_all(s->link, rc);
    /* A callback above may have closed the session. Then its owner gets no more events.
     */
    if (was_ready && !s->is_closing) {
        s->events->expired(s->arg, why);
    }
}

static void on_connect_timeout(void *arg)
{
    struct zks *s = arg;
    s->timer = NULL;
    char error[200];
    zkl_last_error(s->link, error, sizeof(error));
    s->host->log(s->host, MU_WARN, "no ZooKeeper server answers, trying again",
                 "servers=%s error=%s", s->url->hosts, error[0] != '\0' ? error : "none");
    give_up(s, ZSESSIONEXPIRED, "it could not be reached", 0);
}

/* ---- the base path ---- */

/* A request that prepares a part of the base path. `preparation` shows whether the
 * request belongs to the current preparation or to one that was interrupted. */
struct step {
    struct zks *session;
    uint64_t preparation;
    /* The request is about the first `len` bytes of the path. */
    size_t len;
    bool is_shortcut; /* it skips levels that are not known to exist */
};

static void look(struct zks *s, size_t len, bool is_shortcut);

/* The length of the first part of the base path that is not known to exist. ZooKeeper
 * creates only one level at a time, so a missing path is made from the top downwards. */
static size_t next_level(const struct zks *s)
{
    return s->prepared + 1 + strcspn(s->url->path + s->prepared + 1, "/");
}

static void on_retry(void *arg)
{
    struct zks *s = arg;
    s->timer = NULL;
    prepare(s);
}

static void step_done(struct step *st, int rc)
{
    struct zks *s = st->session;
    if (rc == ZOK || rc == ZNODEEXISTS) {
        /* Another client may create the same path at the same time. That counts as a
         * success, too. */
        s->prepared = st->len;
        s->retry_ms = RETRY_MIN_MS;
        prepare(s);
    } else if (zks_is_unknown(rc)) {
        /* The link usually reports the lost connection before this timer fires. */
        set_timer(s, next_retry_ms(s), on_retry);
    } else {
        if (rc == ZNONODE) {
            /* Another client has removed the parent meanwhile. Begin again at the top. */
            s->prepared = 0;
        }
        uint64_t delay = next_retry_ms(s);
        s->host->log(s->host, MU_ERROR,
                     "the path in ZooKeeper cannot be used, trying again",
                     "path=%.*s error=%s retry_ms=%" PRIu64, (int)st->len, s->url->path,
                     zks_error_text(rc), delay);
        if (rc == ZKS_NEEDS_SASL) {
            /* The server closes the connection next, and the library would connect again
             * at once. */
            give_up(s, rc, "ZooKeeper requires SASL", delay);
        } else {
            set_timer(s, delay, on_retry);
        }
    }
}

static void on_made(void *arg, const struct zks_answer *a)
{
    struct step *st = arg;
    if (st->preparation == st->session->preparation) {
        step_done(st, a->rc);
    }
    free(st);
}

static void on_looked(void *arg, const struct zks_answer *a)
{
    struct step *st = arg;
    struct zks *s = st->session;
    if (st->preparation != s->preparation) {
        free(st);
        return;
    }
    if (a->rc == ZNONODE && !s->makes_path) {
        /* This client only reads, so another client has to create the path. */
        set_timer(s, PATH_POLL_MS, on_retry);
        free(st);
        return;
    }
    if (a->rc == ZNONODE && st->is_shortcut) {
        look(s, next_level(s), false);
        free(st);
        return;
    }
    if (a->rc == ZNONODE) {
        char *part = plug_copy(s->url->path, st->len);
        zks_create(s, part, "", 0, 0, on_made, st);
        free(part);
        return;
    }
    /* A parent that this client may not read exists. The levels below it may be open. */
    bool is_private_parent = a->rc == ZNOAUTH && s->url->path[st->len] != '\0';
    step_done(st, is_private_parent ? ZOK : a->rc);
    free(st);
}

static void look(struct zks *s, size_t len, bool is_shortcut)
{
    char *part = plug_copy(s->url->path, len);
    struct step *st = plug_alloc(sizeof(*st));
    *st = (struct step){s, s->preparation, len, is_shortcut};
    zks_exists(s, part, false, on_looked, st);
    free(part);
}

/* Look for the next part of the base path that is not known to exist. If there is none,
 * the session is ready. */
static void prepare(struct zks *s)
{
    const char *path = s->url->path;
    s->preparation++;
    if (path[s->prepared] == '\0') {
        enter(s, ZKS_READY);
        s->was_ready = true;
        stop_timer(s);
        s->events->ready(s->arg, true);
        return;
    }
    /* Ask for the whole path first. Since 3.8.4 and 3.9.2, ZooKeeper refuses the question
     * about a parent that this client may not read (ZOOKEEPER-2590). */
    size_t len = s->prepared == 0 ? strlen(path) : next_level(s);
    look(s, len, len > next_level(s));
}

/* ---- events of the link ---- */

static void on_suspended_too_long(void *arg)
{
    struct zks *s = arg;
    s->timer = NULL;
    /* The servers end the session at about the same time, and then another client may
     * become the leader. So this client must not rely on the session any longer. */
    give_up(s, ZSESSIONEXPIRED, "out of touch with ZooKeeper for the session timeout", 0);
}

static void on_up(void *arg)
{
    struct zks *s = arg;
    stop_timer(s);
    if (s->was_ready) {
        /* The session was resumed. Its ephemeral nodes still exist, and the base path was
         * prepared before. */
        enter(s, ZKS_READY);
        s->host->log(s->host, MU_INFO, "ZooKeeper session resumed", "session=%" PRIx64,
                     (uint64_t)zks_id(s));
        s->events->ready(s->arg, false);
        return;
    }
    enter(s, ZKS_PREPARING);
    s->host->log(s->host, MU_INFO, "connected to ZooKeeper",
                 "session=%" PRIx64 " timeout_ms=%" PRIu64, (uint64_t)zks_id(s),
                 zks_timeout_ms(s));
    prepare(s);
}

static void on_down(void *arg)
{
    struct zks *s = arg;
    if (s->state == ZKS_READY) {
        enter(s, ZKS_SUSPENDED);
        set_timer(s, zks_timeout_ms(s), on_suspended_too_long);
        s->host->log(s->host, MU_WARN, "connection to ZooKeeper lost",
                     "session=%" PRIx64 " expires_in_ms=%" PRIu64, (uint64_t)zks_id(s),
                     zks_timeout_ms(s));
        s->events->suspended(s->arg);
    } else if (s->state == ZKS_PREPARING) {
        s->preparation++;
        begin_connecting(s, 0);
    }
}

static void on_refused(void *arg, int rc)
{
    struct zks *s = arg;
    if (rc == ZAUTHFAILED) {
        /* The credentials do not change while the process runs. But an administrator may
         * correct the server, so try again, with growing pauses. */
        s->host->log(s->host, MU_ERROR,
                     s->url->sasl_mechanism != NULL
                         ? "the authentication of --zk_sasl has failed, trying again"
                         : "ZooKeeper refuses the credentials in --zk, trying again",
                     NULL);
        give_up(s, rc, "ZooKeeper does not accept the credentials", next_retry_ms(s));
    } else {
        /* If no session has begun, the peer may not be a ZooKeeper server. */
        give_up(s, rc, "ZooKeeper has ended the session",
                s->was_ready ? 0 : RETRY_MIN_MS);
    }
}

static void on_changed(void *arg, int type, const char *path)
{
    struct zks *s = arg;
    if (s->was_ready) {
        s->events->changed(s->arg, type, path);
    }
}

static const struct zkl_events link_events = {on_up, on_changed, on_down, on_refused};

/* ---- for the owner ---- */

struct zks *zks_open(const struct mu_host *host,
                     const struct zks_url *url,
                     uint64_t timeout_ms,
                     const struct zks_events *events,
                     void *arg)
{
    struct zks *s = plug_alloc(sizeof(*s));
    *s = (struct zks){
        .host = host,
        .url = url,
        .wanted_ms = timeout_ms,
        .events = events,
        .arg = arg,
        .retry_ms = RETRY_MIN_MS,
    };
    s->link = zkl_open(host, url, timeout_ms, &link_events, s);
    begin_connecting(s, 0);
    zkl_begin(s->link, 0);
    return s;
}

static void on_link_closed(void *arg)
{
    struct zks *s = arg;
    mu_cb cb = s->closed_cb;
    void *cb_arg = s->closed_arg;
    free(s);
    cb(cb_arg);
}

void zks_close(struct zks *s, mu_cb closed_cb, void *arg)
{
    s->is_closing = true;
    s->closed_cb = closed_cb;
    s->closed_arg = arg;
    /* This state refuses operations. */
    enter(s, ZKS_CONNECTING);
    s->preparation++;
    stop_timer(s);
    zkl_answer_all(s->link, ZCLOSING);
    /* Answer the refused requests now, because their timer would fire after the session
     * is freed. */
    while (s->refused.first != NULL) {
        zkc_refuse_first(&s->refused, ZCLOSING);
    }
    s->host->timer_cancel(s->host, s->refusal);
    zkl_close(s->link, on_link_closed, s);
}

void zks_restart(struct zks *s, const char *why)
{
    if (zks_id(s) != 0 && !s->is_closing) {
        s->host->log(s->host, MU_WARN, "giving up the ZooKeeper session", "why=%s", why);
        give_up(s, ZSESSIONEXPIRED, why, 0);
    }
}

void zks_make_path(struct zks *s)
{
    s->makes_path = true;
    zkl_be_eager(s->link);
    if (s->state == ZKS_PREPARING) {
        /* Do not wait for the next poll of the path. */
        prepare(s);
    }
}

void zks_create_private_nodes(struct zks *s)
{
    s->has_private_nodes = true;
}

bool zks_is_ready(const struct zks *s)
{
    return s->state == ZKS_READY;
}

int64_t zks_id(const struct zks *s)
{
    return zkl_session(s->link)->client.client_id;
}

uint64_t zks_timeout_ms(const struct zks *s)
{
    int32_t agreed_ms = zkl_session(s->link)->timeout_ms;
    return agreed_ms > 0 ? (uint64_t)agreed_ms : s->wanted_ms;
}

/* ---- operations ---- */

static void on_refusal(void *arg)
{
    struct zks *s = arg;
    s->refusal = NULL;
    /* The callbacks may make new requests. The next call of this function answers the new
     * requests, so stop at the request that is last in the list now. */
    const struct zkc *last = s->refused.last;
    for (bool more = true; more && s->refused.first != NULL;) {
        more = s->refused.first != last;
        zkc_refuse_first(&s->refused, ZINVALIDSTATE);
    }
}

/* If the URL has credentials, only clients with the same credentials may change a new
 * node. Every client may read it, unless it is private. The base path and its parents are
 * never private, because agents and clients look for the leader there. */
static enum zkc_rights rights_of(const struct zks *s, const char *path)
{
    bool is_private = s->has_private_nodes && strlen(path) > strlen(s->url->path);
    return s->url->auth == NULL ? ZKC_OPEN : is_private ? ZKC_PRIVATE : ZKC_READABLE;
}

static void submit(struct zks *s, struct zkc *c)
{
    if (s->state == ZKS_CONNECTING) {
        /* There is no session. Answer from a timer, because the callback must not run
         * inside the caller's request. */
        zkc_append(&s->refused, c);
        if (s->refusal == NULL) {
            s->refusal = s->host->timer_start(s->host, 0, on_refusal, s);
        }
        return;
    }
    for (size_t i = 0; i < c->count; i++) {
        c->ops[i].rights = rights_of(s, c->ops[i].path);
    }
    zkl_submit(s->link, c);
}

static void ask(struct zks *s,
                enum zkc_kind kind,
                const char *path,
                bool watch,
                zks_answer_cb cb,
                void *arg)
{
    struct zkc *c = zkc_create(kind, &(struct zks_op){.path = path}, 1, cb, arg);
    c->is_watching = watch;
    submit(s, c);
}

void zks_create(struct zks *s,
                const char *path,
                const void *data,
                size_t len,
                int flags,
                zks_answer_cb cb,
                void *arg)
{
    const struct zks_op op = {.path = path, .data = data, .len = len};
    struct zkc *c = zkc_create(ZKC_CREATE, &op, 1, cb, arg);
    c->flags = flags;
    submit(s, c);
}

void zks_delete(struct zks *s, const char *path, int version, zks_answer_cb cb, void *arg)
{
    const struct zks_op op = {.path = path, .version = version};
    submit(s, zkc_create(ZKC_DELETE, &op, 1, cb, arg));
}

void zks_get(struct zks *s, const char *path, bool watch, zks_answer_cb cb, void *arg)
{
    ask(s, ZKC_GET, path, watch, cb, arg);
}

void zks_exists(struct zks *s, const char *path, bool watch, zks_answer_cb cb, void *arg)
{
    ask(s, ZKC_EXISTS, path, watch, cb, arg);
}

void zks_children(
    struct zks *s, const char *path, bool watch, zks_answer_cb cb, void *arg)
{
    ask(s, ZKC_CHILDREN, path, watch, cb, arg);
}

void zks_get_acl(struct zks *s, const char *path, zks_answer_cb cb, void *arg)
{
    ask(s, ZKC_GET_ACL, path, false, cb, arg);
}

void zks_make_private(struct zks *s, const char *path, zks_answer_cb cb, void *arg)
{
    ask(s, ZKC_MAKE_PRIVATE, path, false, cb, arg);
}

void zks_sync(struct zks *s, const char *path, zks_answer_cb cb, void *arg)
{
    ask(s, ZKC_SYNC, path, false, cb, arg);
}

void zks_multi(
    struct zks *s, const struct zks_op *ops, size_t count, zks_answer_cb cb, void *arg)
{
    submit(s, zkc_create(ZKC_MULTI, ops, count, cb, arg));
}

void zks_reconfig(
    struct zks *s, const char *servers, int64_t version, zks_answer_cb cb, void *arg)
{
    const struct zks_op op = {
        .path = ZKS_CONFIG_PATH, .data = servers, .len = strlen(servers)};
    struct zkc *c = zkc_create(ZKC_RECONFIG, &op, 1, cb, arg);
    c->config_version = version;
    submit(s, c);
}
