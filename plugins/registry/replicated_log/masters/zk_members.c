/* See zk_members.h.
 *
 * A round has these steps: create the directory, list it and set a watch, read
 * every node, and create this master's node if the session has none there. Answers
 * to an earlier round are ignored. If a round fails, a new round begins after a
 * second. */
#include "zk_members.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../map/map.h"
#include "interfaces/seats.h"
#include "kit/alloc.h"
#include "zk/flags.h"
#include "zk/session.h"

#define MEMBERS_MAX 64u
#define ADDRESS_MAX 128u
#define RETRY_MS 1000u
#define PATH_SIZE 400u
/* Mesos' masters write their address in this form, which is a libprocess PID. */
#define PREFIX "log-replica(1)@"

struct rlog_membership {
    struct rlog_membership_config cfg;
    const struct mu_host *host;
    struct zks_url url;
    struct zks *session;
    struct mu_timer *retry;
    char directory[PATH_SIZE];
    uint64_t round;
    size_t asked; /* nodes that this round has not read yet */
    bool has_own; /* this session has a node in the directory */
    char addresses[MEMBERS_MAX][ADDRESS_MAX];
    size_t count;
    /* The hash of the last list that was passed to cfg.changed(). */
    uint64_t told;
    mu_cb closed_cb;
    void *closed_arg;
};

struct question {
    struct rlog_membership *m;
    uint64_t round;
};

static void list(struct rlog_membership *m);

static struct question *question(struct rlog_membership *m)
{
    struct question *q = plug_alloc(sizeof(*q));
    *q = (struct question){m, m->round};
    return q;
}

/* Free the question. Return true if it belongs to the current round. */
static bool is_current(struct question *q, struct rlog_membership **out)
{
    *out = q->m;
    bool current = q->round == q->m->round;
    free(q);
    return current;
}

static void on_retry(void *arg)
{
    struct rlog_membership *m = arg;
    m->retry = NULL;
    list(m);
}

static void again(struct rlog_membership *m, const char *what, int rc)
{
    /* Begin a new round, so that the other answers of the failed round are ignored. */
    m->round++;
    if (m->retry != NULL || m->closed_cb != NULL) {
        return;
    }
    m->host->log(m->host, MU_WARN, "the masters of the log could not be looked up",
                 "path=%s what=%s error=%s", m->directory, what, zks_error_text(rc));
    m->retry = m->host->timer_start(m->host, RETRY_MS, on_retry, m);
}

/* ---- this master's node ---- */

static void on_created(void *arg, const struct zks_answer *answer)
{
    struct rlog_membership *m;
    if (is_current(arg, &m) && answer->rc != ZOK) {
        again(m, "create this master's node", answer->rc);
    } /* on success the watch fires, and another round reads the new node */
}

static void create_own(struct rlog_membership *m)
{
    char path[PATH_SIZE + 2];
    char data[ADDRESS_MAX + sizeof(PREFIX)];
    /* The path ends with a slash. So the name of the node is only the number that
     * ZooKeeper adds. The node is ephemeral: ZooKeeper deletes it when this master's
     * session ends. */
    (void)snprintf(path, sizeof(path), "%s/", m->directory);
    (void)snprintf(data, sizeof(data), PREFIX "%s", m->host->master_address(m->host));
    zks_create(m->session, path, data, strlen(data), ZOO_EPHEMERAL | ZOO_SEQUENCE,
               on_created, question(m));
}

/* ---- the members ---- */

static uint64_t hash_of(const struct rlog_membership *m)
{
    /* ZooKeeper does not sort the children of a node. The sum of the hashes (FNV-1a) does
     * not depend on their order. */
    uint64_t sum = m->count;
    for (size_t i = 0; i < m->count; i++) {
        uint64_t h = 14695981039346656037u;
        for (const char *p = m->addresses[i]; *p != '\0'; p++) {
            h = (h ^ (uint8_t)*p) * 1099511628211u;
        }
        sum += h;
    }
    return sum;
}

static void tell(struct rlog_membership *m)
{
    const char *v[MEMBERS_MAX];
    uint64_t hash = hash_of(m);
    if (hash == m->told) {
        return;
    }
    m->told = hash;
    for (size_t i = 0; i < m->count; i++) {
        v[i] = m->addresses[i];
    }
    const struct plug_seats *seats = plug_seats_find(m->host);
    uint32_t expected = seats != NULL ? seats->count : 2 * m->cfg.quorum - 1;
    if (m->cfg.quorum == 1 && m->count > 1) {
        m->host->log(m->host, MU_ERROR,
                     "several masters have --quorum=1: each keeps a log of its own, and "
                     "what one has stored is lost when another leads: stop all but one, "
                     "or use --quorum=2 with three",
                     "count=%zu", m->count);
    } else {
        m->host->log(m->host, m->count > expected ? MU_WARN : MU_INFO,
                     m->count > expected
                         ? "more masters keep the log than --quorum expects"
                         : "the masters of the log have changed",
                     "count=%zu expected=%u", m->count, expected);
    }
    m->cfg.changed(m->cfg.arg, v, m->count);
}

static void take(struct rlog_membership *m, const struct zks_answer *answer)
{
    if (answer->stat.ephemeral_owner == 0) {
        return; /* not ephemeral, so it is not the node of a running master */
    }
    size_t skip = sizeof(PREFIX) - 1;
    m->has_own = m->has_own || answer->stat.ephemeral_owner == zks_id(m->session);
    if (answer->len <= skip || strncmp(answer->data, PREFIX, skip) != 0 ||
        answer->len - skip >= ADDRESS_MAX || m->count == MEMBERS_MAX) {
        return; /* not a master's node, or there are too many */
    }
    const char *address = answer->data + skip;
    for (size_t i = 0; i < m->count; i++) {
        if (strcmp(m->addresses[i], address) == 0) {
            return; /* a second node from the master's last session, which will expire */
        }
    }
    memcpy(m->addresses[m->count], address, answer->len - skip);
    m->addresses[m->count][answer->len - skip] = '\0';
    m->count++;
}

static void complete(struct rlog_membership *m)
{
    tell(m);
    if (!m->has_own) {
        create_own(m);
    }
}

static void on_read(void *arg, const struct zks_answer *answer)
{
    struct rlog_membership *m;
    if (!is_current(arg, &m)) {
        return;
    }
    /* Every client may read the nodes of masters. So a node that we may not read does not
     * belong to a master. Skip such a node, and also a node that is gone. */
    if (answer->rc != ZOK && answer->rc != ZNONODE && answer->rc != ZNOAUTH) {
        again(m, "read a node", answer->rc);
        return;
    }
    if (answer->rc == ZOK) {
        take(m, answer);
    }
    m->asked--;
    if (m->asked == 0) {
        complete(m);
    }
}

static void on_listed(void *arg, const struct zks_answer *answer)
{
    struct rlog_membership *m;
    if (!is_current(arg, &m)) {
        return;
    }
    if (answer->rc != ZOK) {
        again(m, "list", answer->rc);
        return;
    }
    m->asked = answer->child_count;
    for (size_t i = 0; i < answer->child_count; i++) {
        char path[PATH_SIZE + 64];
        /* The node of a master has a short name. A longer name is truncated here.
         * ZooKeeper does not find the truncated name, so on_read() skips that node. */
        (void)snprintf(path, sizeof(path), "%s/%.60s", m->directory, answer->children[i]);
        zks_get(m->session, path, false, on_read, question(m));
    }
    if (answer->child_count == 0) {
        complete(m);
    }
}

static void on_made(void *arg, const struct zks_answer *answer)
{
    struct rlog_membership *m;
    if (!is_current(arg, &m)) {
        return;
    }
    if (answer->rc != ZOK && answer->rc != ZNODEEXISTS) {
        again(m, "make the directory", answer->rc);
        return;
    }
    /* A watch of ZooKeeper fires only once, so each list sets it again. */
    zks_children(m->session, m->directory, true, on_listed, question(m));
}

static void list(struct rlog_membership *m)
{
    if (!zks_is_ready(m->session)) {
        return; /* on_ready() calls this again */
    }
    m->round++;
    m->count = 0;
    m->has_own = false;
    /* Another client may have deleted the directory since the last round. */
    zks_create(m->session, m->directory, "", 0, 0, on_made, question(m));
}

/* ---- the session ---- */

static void on_ready(void *arg, bool fresh)
{
    (void)fresh;
    list(arg);
}

static void on_suspended(void *arg)
{
    struct rlog_membership *m = arg;
    m->round++;
}

static void on_expired(void *arg, const char *why)
{
    struct rlog_membership *m = arg;
    m->round++;
    m->host->log(m->host, MU_INFO,
                 "this master is no longer listed among the masters of the log", "why=%s",
                 why);
}

static void on_changed(void *arg, int type, const char *path)
{
    (void)type;
    (void)path; /* there is one watch only */
    list(arg);
}

static const struct zks_events session_events = {on_ready, on_suspended, on_expired,
                                                 on_changed};

int rlog_membership_create(const struct rlog_membership_config *cfg,
                           struct rlog_membership **out,
                           struct mu_error *err)
{
    struct rlog_membership *m = plug_alloc(sizeof(*m));
    m->cfg = *cfg;
    m->host = cfg->host;
    int rc = zks_url_parse(cfg->url, &m->url, err);
    if (rc < 0) {
        free(m);
        return mu_wrap(err, rc, "--zk");
    }
    rc = zks_flags_secure(&m->url, cfg->tls, cfg->sasl, err);
    if (rc < 0) {
        zks_url_release(&m->url);
        free(m);
        return rc;
    }
    (void)snprintf(m->directory, sizeof(m->directory), "%s/log_replicas", m->url.path);
    m->session = zks_open(m->host, &m->url, cfg->timeout_ms, &session_events, m);
    zks_make_path(m->session);
    *out = m;
    return 0;
}

static void on_session_closed(void *arg)
{
    struct rlog_membership *m = arg;
    mu_cb cb = m->closed_cb;
    void *cb_arg = m->closed_arg;
    zks_url_release(&m->url);
    free(m);
    cb(cb_arg);
}

void rlog_membership_close(struct rlog_membership *m, mu_cb closed_cb, void *arg)
{
    m->round++;
    m->closed_cb = closed_cb;
    m->closed_arg = arg;
    m->host->timer_cancel(m->host, m->retry);
    m->retry = NULL;
    zks_close(m->session, on_session_closed, m);
}
