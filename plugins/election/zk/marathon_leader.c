/* See marathon_leader.h. Each event leads to a new list of the znodes, and each list is
 * compared with what should be there. So a lost answer needs no handling of its own. */
#include "marathon_leader.h"

#include <inttypes.h>
#include <stdio.h>

#include "kit/alloc.h"
#include "zk/session.h"

#define AGAIN_MS 5000
/* The UUID begins with "must" in ASCII, and goes on with the hash and the epoch. */
#define CLUSTER_FORMAT "_c_6d757374-%04x-%04x-"
#define CLUSTER_LEN (sizeof("_c_6d757374-0000-0000-") - 1)
#define LABEL_LEN (CLUSTER_LEN + sizeof("0000-000000000000-latch-") - 1)

struct zke_marathon {
    const struct mu_host *host;
    struct zks_url url; /* only its path is owned */
    uint64_t timeout_ms;
    uint32_t hash;
    char *address;
    /* The name of the znode of the latest leadership, without its number. The names of
     * one cluster sort like their epochs. */
    char label[LABEL_LEN + 1];
    bool leads;
    struct zks *session; /* NULL: this master has not led yet, or it is stopping */
    bool is_listing, lists_again;
    struct mu_timer *again;
    const char *problem; /* the latest one that was logged; NULL: none */
};

static void list_znodes(void *arg);

/* Log a problem once, not at each attempt. problem is a constant text, or NULL. */
static void set_problem(struct zke_marathon *m, const char *problem, const char *detail)
{
    if (problem != NULL && problem != m->problem) {
        m->host->log(m->host, MU_ERROR, problem, "path=%s cause=%s", m->url.path, detail);
    }
    m->problem = problem;
    m->host->gauge_set(m->host, "election/marathon_znode_blocked", problem != NULL);
}

static void on_again(void *arg)
{
    struct zke_marathon *m = arg;
    m->again = NULL;
    list_znodes(m);
}

static void note_failure(struct zke_marathon *m, int rc)
{
    if (m->session == NULL) {
        return;
    }
    /* Curator lets ZooKeeper remove the path when it is empty. A new session creates the
     * path again. */
    if (rc == ZNONODE) {
        zks_restart(m->session, "the path of --zk_marathon_path was removed");
        return;
    }
    if (!zks_is_unknown(rc) && zks_is_ready(m->session)) {
        set_problem(m,
                    "the znode of Marathon's leader cannot be kept: let the user in --zk "
                    "read, create and delete znodes at this path",
                    zks_error_text(rc));
    }
    if (m->again == NULL) {
        m->again = m->host->timer_start(m->host, AGAIN_MS, on_again, m);
    }
}

/* After a success, the watch fires. */
static void on_latch_created(void *arg, const struct zks_answer *a)
{
    if (a->rc != ZOK) {
        note_failure(arg, a->rc);
    }
}

static void on_latch_deleted(void *arg, const struct zks_answer *a)
{
    if (a->rc != ZOK && a->rc != ZNONODE) { /* ZNONODE: it was deleted already */
        note_failure(arg, a->rc);
    }
}

static void settle_znodes(struct zke_marathon *m, const char *const *names, size_t count)
{
    const char *foreign = NULL;
    bool is_deposed = false;
    for (size_t i = 0; i < count; i++) {
        if (strncmp(names[i], m->label, CLUSTER_LEN) != 0) {
            foreign = names[i];
        } else if (strncmp(names[i], m->label, LABEL_LEN) > 0) {
            is_deposed = true;
        }
    }
    bool is_wanted = m->leads && !is_deposed && foreign == NULL;
    bool exists = false, has_deleted = false;
    for (size_t i = 0; i < count; i++) {
        int order = strncmp(names[i], m->label, LABEL_LEN);
        if (order == 0 && is_wanted) {
            exists = true;
        } else if (order <= 0 && strncmp(names[i], m->label, CLUSTER_LEN) == 0) {
            char *path = plug_format("%s/%s", m->url.path, names[i]);
            zks_delete(m->session, path, -1, on_latch_deleted, m);
            free(path);
            has_deleted = true;
        }
    }
    if (is_wanted && !exists) {
        char *path = plug_format("%s/%s", m->url.path, m->label);
        zks_create(m->session, path, m->address, strlen(m->address),
                   ZOO_EPHEMERAL | ZOO_SEQUENCE, on_latch_created, m);
        free(path);
    } else if (m->leads && foreign != NULL) {
        set_problem(m,
                    "Marathon or another cluster uses --zk_marathon_path, so clients do "
                    "not find this leader there: stop that program, or name another path",
                    foreign);
    } else if (!has_deleted) {
        set_problem(m, NULL, NULL);
    }
}

static void on_latch_listed(void *arg, const struct zks_answer *a)
{
    struct zke_marathon *m = arg;
    bool lists_again = m->lists_again;
    m->is_listing = m->lists_again = false;
    if (a->rc != ZOK) {
        note_failure(m, a->rc);
    } else if (m->session != NULL) {
        settle_znodes(m, a->children, a->child_count);
    }
    if (lists_again) {
        list_znodes(m);
    }
}

/* Only one request is open at a time. A second list could be older than the changes that
 * the first one causes, and the znode would be created twice. */
static void list_znodes(void *arg)
{
    struct zke_marathon *m = arg;
    if (m->is_listing) {
        m->lists_again = true;
    } else if (m->session != NULL && zks_is_ready(m->session)) {
        m->is_listing = true;
        zks_children(m->session, m->url.path, true, on_latch_listed, m);
    }
}

static void on_latch_ready(void *arg, bool fresh)
{
    (void)fresh;
    list_znodes(arg);
}

static void on_latch_suspended(void *arg)
{
    (void)arg; /* on_latch_ready() follows */
}

static void on_latch_expired(void *arg, const char *why)
{
    (void)arg;
    (void)why; /* on_latch_ready() follows */
}

static void on_latch_changed(void *arg, int type, const char *path)
{
    (void)type;
    (void)path; /* there is one watch only */
    list_znodes(arg);
}

void zke_marathon_set_self(struct zke_marathon *m, const struct mu_member *self)
{
    bool is_ipv6 = strchr(self->hostname, ':') != NULL && self->hostname[0] != '[';
    free(m->address);
    m->address = plug_format("%s%s%s:%u", is_ipv6 ? "[" : "", self->hostname,
                             is_ipv6 ? "]" : "", self->app_port);
}

void zke_marathon_on_elected(struct zke_marathon *m, uint64_t epoch)
{
    static const struct zks_events events = {on_latch_ready, on_latch_suspended,
                                             on_latch_expired, on_latch_changed};
    (void)snprintf(m->label, sizeof(m->label),
                   CLUSTER_FORMAT "%04" PRIx64 "-%012" PRIx64 "-latch-", m->hash >> 16,
                   m->hash & 0xffffu, epoch >> 48, epoch & UINT64_C(0xffffffffffff));
    m->leads = true;
    if (m->session == NULL) {
        m->session = zks_open(m->host, &m->url, m->timeout_ms, &events, m);
        zks_make_path(m->session);
    }
    list_znodes(m);
}

void zke_marathon_on_lost(struct zke_marathon *m)
{
    m->leads = false;
    list_znodes(m);
}

int zke_marathon_create(const struct mu_host *host,
                        const struct zks_url *election_url,
                        uint64_t timeout_ms,
                        const char *path,
                        struct zke_marathon **out,
                        struct mu_error *err)
{
    struct zks_url parsed;
    char *text = plug_format("zk://host%s", path);
    bool is_valid = path[0] == '/' && zks_url_parse(text, &parsed, err) == 0;
    free(text);
    if (!is_valid) {
        return mu_fail(
            err, MU_E_INVALID,
            "--zk_marathon_path: give only a path on the servers of --zk, such "
            "as /marathon");
    }
    struct zke_marathon *m = plug_alloc(sizeof(*m));
    *m = (struct zke_marathon){.host = host,
                               .url = *election_url,
                               .timeout_ms = timeout_ms,
                               .hash = 2166136261u};
    m->url.path = plug_format("%s/leader-curator", parsed.path);
    zks_url_release(&parsed);
    for (const char *c = election_url->path; *c != '\0'; c++) {
        m->hash = (m->hash ^ (unsigned char)*c) * 16777619u; /* FNV-1a */
    }
    *out = m;
    return 0;
}

bool zke_marathon_close(struct zke_marathon *m, mu_cb closed_cb, void *arg)
{
    struct zks *s = m->session;
    m->session = NULL;
    m->host->timer_cancel(m->host, m->again);
    m->again = NULL;
    if (s != NULL) {
        zks_close(s, closed_cb, arg);
    }
    return s != NULL;
}

void zke_marathon_destroy(struct zke_marathon *m)
{
    if (m != NULL) {
        free(m->url.path);
        free(m->address);
        free(m);
    }
}
