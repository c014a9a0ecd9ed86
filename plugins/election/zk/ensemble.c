/* See ensemble.h. A round visits all servers, and then gives its verdict. */
#include "ensemble.h"

#include <muster/buf.h>

#include "kit/alloc.h"

#define SOON_MS 1000u     /* the first round, and one that found no znode to ask for */
#define AGAIN_MS 10000u   /* a server was apart, or did not answer */
#define ROUTINE_MS 60000u /* all servers had the znode */
#define VISIT_MS 3000u    /* the time limit for one server */
#define NAMES_MAX_BYTES 4096u

struct zke_ensemble {
    const struct mu_host *host;
    /* The host of the visits. Their log lines would look like those of the election. */
    struct mu_host silent_host;
    const struct zks_url *url;
    struct zks *election;
    const struct zke_machine *machine;
    struct mu_timer *timer;
    char *problem;
    mu_cb closed_cb; /* not NULL: closing */
    void *closed_arg;

    /* The round. */
    char *znode; /* its path */
    int64_t owner;
    const char *rest; /* the servers in url->hosts that are still to be visited */
    struct mu_buf with, apart; /* the servers that have the znode, and that lack it */
    size_t visited, with_count, apart_count;

    /* The visit. It lasts from zks_open() until its session is closed. */
    struct zks_url visit_url; /* hosts NULL: there is no visit */
    struct zks *visit;        /* NULL: it is being closed */
    bool is_synced;
};

static void begin_round(void *arg);
static void go_on(void *arg);

static void set_timer(struct zke_ensemble *c, uint64_t delay_ms, mu_cb cb)
{
    c->host->timer_cancel(c->host, c->timer);
    c->timer = c->host->timer_start(c->host, delay_ms, cb, c);
}

/* ---- the question ---- */

static void on_synced(void *arg, const struct zks_answer *a)
{
    ((struct zke_ensemble *)arg)->is_synced = a->rc == ZOK;
}

/* After the sync, even a server that lags has all that its ensemble has written. */
static void ask(struct zke_ensemble *c, struct zks *s, zks_answer_cb cb)
{
    zks_sync(s, "/", on_synced, c);
    zks_exists(s, c->znode, false, cb, c);
}

/* Another ensemble may have a znode of the same name, which belongs to another master. */
static bool has_znode(const struct zke_ensemble *c, const struct zks_answer *a)
{
    return c->is_synced && a->rc == ZOK && a->stat.ephemeral_owner == c->owner;
}

/* ---- the verdict ---- */

static void conclude(struct zke_ensemble *c)
{
    const struct mu_host *host = c->host;
    const char *with = c->with_count > 0 ? mu_buf_str(&c->with) : "another server";
    char *problem = NULL;
    if (c->apart_count > 0) {
        problem = plug_format(
            "the ZooKeeper servers of --zk do not form one ensemble, so several masters "
            "may lead, or none: %s %s not share the data of %s. See "
            "docs/how-to/own-zookeeper.md",
            mu_buf_str(&c->apart), c->apart_count > 1 ? "do" : "does", with);
    }
    if (problem != NULL && (c->problem == NULL || strcmp(problem, c->problem) != 0)) {
        host->log(host, MU_ERROR,
                  "the ZooKeeper servers of --zk do not form one ensemble: see "
                  "docs/how-to/own-zookeeper.md",
                  "used=%s apart=%s", with, mu_buf_str(&c->apart));
    } else if (problem == NULL && c->problem != NULL) {
        host->log(host, MU_INFO, "the ZooKeeper servers that answer form one ensemble",
                  "servers=%s", mu_buf_str(&c->with));
    }
    free(c->problem);
    c->problem = problem;
    host->gauge_set(host, "election/servers_apart", (double)c->apart_count);
    set_timer(c, c->with_count == c->visited ? ROUTINE_MS : AGAIN_MS, begin_round);
}

static void on_confirmed(void *arg, const struct zks_answer *a)
{
    struct zke_ensemble *c = arg;
    if (c->closed_cb == NULL && has_znode(c, a)) {
        conclude(c);
    } else if (c->closed_cb == NULL) {
        set_timer(c, SOON_MS, begin_round);
    }
}

/* ---- a visit ---- */

static void end_visit(void *arg)
{
    struct zke_ensemble *c = arg;
    struct zks *s = c->visit;
    c->timer = NULL;
    c->visit = NULL;
    zks_close(s, go_on, c);
}

static void add_name(struct mu_buf *names, size_t *count, const char *name)
{
    (void)mu_buf_printf(names, "%s%s", (*count)++ > 0 ? "," : "", name);
}

static void on_answer(void *arg, const struct zks_answer *a)
{
    struct zke_ensemble *c = arg;
    if (c->visit == NULL) {
        return;
    }
    if (has_znode(c, a)) {
        add_name(&c->with, &c->with_count, c->visit_url.hosts);
    } else if (c->is_synced && (a->rc == ZOK || a->rc == ZNONODE)) {
        add_name(&c->apart, &c->apart_count, c->visit_url.hosts);
    }
    set_timer(c, 0, end_visit);
}

static void on_ready(void *arg, bool fresh)
{
    struct zke_ensemble *c = arg;
    if (fresh) {
        ask(c, c->visit, on_answer);
    }
}

/* The answer or the time limit ends a visit, so these events need no reaction. */
static void on_suspended(void *arg)
{
    (void)arg;
}

static void on_expired(void *arg, const char *why)
{
    (void)arg;
    (void)why;
}

/* A visit sets no watch. */
static const struct zks_events visit_events = {on_ready, on_suspended, on_expired, NULL};

/* ---- the round ---- */

static void finish(void *arg)
{
    struct zke_ensemble *c = arg;
    mu_cb cb = c->closed_cb;
    void *cb_arg = c->closed_arg;
    mu_buf_release(&c->with);
    mu_buf_release(&c->apart);
    free(c->problem);
    free(c->znode);
    free(c);
    cb(cb_arg);
}

static void go_on(void *arg)
{
    struct zke_ensemble *c = arg;
    free(c->visit_url.hosts);
    c->visit_url.hosts = NULL;
    if (c->closed_cb != NULL) {
        finish(c);
    } else if (c->rest[0] != '\0') {
        size_t len = strcspn(c->rest, ",");
        c->visit_url.hosts = plug_copy(c->rest, len);
        c->rest += len + (c->rest[len] == ',');
        c->visited++;
        c->visit = zks_open(&c->silent_host, &c->visit_url, VISIT_MS, &visit_events, c);
        set_timer(c, VISIT_MS, end_visit);
    } else if (c->apart_count > 0) {
        /* The znode may have been deleted during the round. A server is apart only if the
         * znode existed before its visit, and still does. */
        ask(c, c->election, on_confirmed);
    } else {
        conclude(c);
    }
}

static void begin_round(void *arg)
{
    struct zke_ensemble *c = arg;
    const char *name = zke_candidate_znode(c->machine);
    c->timer = NULL;
    if (name == NULL || !zks_is_ready(c->election)) {
        set_timer(c, SOON_MS, begin_round);
        return;
    }
    free(c->znode);
    c->znode = plug_format("%s/%s", c->url->path, name);
    c->owner = zks_id(c->election);
    c->rest = c->url->hosts;
    c->visited = c->with_count = c->apart_count = 0;
    mu_buf_clear(&c->with);
    mu_buf_clear(&c->apart);
    go_on(c);
}

/* ---- life ---- */

static void
log_nothing(const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)h;
    (void)level;
    (void)message;
    (void)fmt;
}

struct zke_ensemble *zke_ensemble_open(const struct mu_host *host,
                                       const struct zks_url *url,
                                       struct zks *election,
                                       const struct zke_machine *machine)
{
    static char no_path[] = ""; /* a server that is apart may lack the URL's path */
    if (strchr(url->hosts, ',') == NULL) {
        return NULL;
    }
    struct zke_ensemble *c = plug_alloc(sizeof(*c));
    c->host = host;
    c->silent_host = *host;
    c->silent_host.log = log_nothing;
    c->url = url;
    c->election = election;
    c->machine = machine;
    c->visit_url = *url;
    c->visit_url.hosts = NULL;
    c->visit_url.path = no_path;
    mu_buf_init(&c->with, NAMES_MAX_BYTES);
    mu_buf_init(&c->apart, NAMES_MAX_BYTES);
    set_timer(c, SOON_MS, begin_round);
    return c;
}

const char *zke_ensemble_problem(const struct zke_ensemble *c)
{
    return c->problem;
}

void zke_ensemble_close(struct zke_ensemble *c, mu_cb closed_cb, void *arg)
{
    c->closed_cb = closed_cb;
    c->closed_arg = arg;
    if (c->visit != NULL) {
        set_timer(c, 0, end_visit);
    } else if (c->visit_url.hosts == NULL) {
        set_timer(c, 0, finish);
    }
}
