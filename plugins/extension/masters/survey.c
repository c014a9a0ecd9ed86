/* See survey.h. */
#include "survey.h"

#include <stdio.h>

#include "base/alloc.h"
#include "codec.h"

enum { ANSWER_MS = 2000, ANSWER_MAX = 256 * 1024, SESSION_MS = 10000 };

static void count_answer(void *arg)
{
    struct masters *m = arg;
    if (--m->awaited == 0) {
        m->surveyed_cb(m);
    }
}

/* ---- the other masters ---- */

static void on_report(void *arg, const struct mu_http_answer *a)
{
    struct masters_peer *p = arg;
    struct masters *m = p->owner;
    struct masters_report report;
    /* The successor of a master may answer at its address. */
    if (a->status == 200 &&
        masters_decode_report(a->body, &report, &m->roster, &m->found) &&
        report.id == p->report.id) {
        p->report = report;
    } else {
        p->report.is_up = false;
    }
    count_answer(m);
}

static void ask_peer(struct masters *m, struct masters_peer *p, const char *address)
{
    static const struct plug_question q = {.path = MASTERS_PATH "/roster",
                                           .connect_timeout_ms = ANSWER_MS / 2,
                                           .timeout_ms = ANSWER_MS,
                                           .max_body = ANSWER_MAX};
    m->awaited++;
    plug_ask_master(&m->calls, address, &q, on_report, p);
}

const struct masters_report *survey_report(const struct masters *m, uint32_t id)
{
    for (size_t i = 0; i < ROSTER_MEMBERS_MAX; i++) {
        if (m->peers[i].report.id == id) {
            return &m->peers[i].report;
        }
    }
    return NULL;
}

/* ---- ZooKeeper ---- */

static void on_config(void *arg, const struct zks_answer *a)
{
    struct masters *m = arg;
    m->config = masters_decode_config(a->rc == ZOK ? a->data : "");
    count_answer(m);
}

static void on_synced(void *arg, const struct zks_answer *a)
{
    (void)arg;
    (void)a; /* if it has failed, so has the question behind it */
}

static void on_private(void *arg, const struct zks_answer *a)
{
    struct masters *m = arg;
    if (a->rc != ZOK && !zks_is_unknown(a->rc)) {
        m->host->log(m->host, MU_WARN, "ZooKeeper stays open to the users of this host",
                     "error=%s", zks_error_text(a->rc));
    }
}

/* Every user of this host can connect to the server, and a new ZooKeeper lets everybody
 * create nodes below these three. */
static void on_ready(void *arg, bool is_fresh)
{
    static const char *const paths[] = {"/", "/zookeeper", "/zookeeper/quota"};
    struct masters *m = arg;
    (void)is_fresh; /* the connection may have been lost before the answers came */
    for (size_t i = 0; i < MU_COUNT_OF(paths); i++) {
        zks_make_private(m->zk, paths[i], on_private, m);
    }
}

static void on_suspended(void *arg)
{
    ((struct masters *)arg)->config.is_known = false;
}

static void on_expired(void *arg, const char *why)
{
    (void)why; /* the election logs the same */
    on_suspended(arg);
}

static void on_changed(void *arg, int type, const char *path)
{
    (void)arg;
    (void)type;
    (void)path; /* this session sets no watch */
}

/* ---- life ---- */

void survey_open(struct masters *m, mu_cb done_cb)
{
    static const struct zks_events events = {on_ready, on_suspended, on_expired,
                                             on_changed};
    m->surveyed_cb = done_cb;
    m->zk = zks_open(m->host, &m->url, SESSION_MS, &events, m);
}

void survey_begin(struct masters *m)
{
    /* The rows of the roster move when a master leaves. */
    struct masters_report reports[ROSTER_MEMBERS_MAX] = {0};
    for (size_t i = 0; i < m->roster.count; i++) {
        uint32_t id = m->roster.members[i].id;
        const struct masters_report *last = survey_report(m, id);
        reports[i] = last != NULL ? *last : (struct masters_report){.id = id};
    }
    for (size_t i = 0; i < ROSTER_MEMBERS_MAX; i++) {
        m->peers[i] = (struct masters_peer){.owner = m, .report = reports[i]};
        if (i < m->roster.count && reports[i].id != m->self) {
            ask_peer(m, &m->peers[i], m->seats.v[i].address);
        }
    }
    m->awaited++;
    if (zks_is_ready(m->zk)) {
        zks_sync(m->zk, ZKS_CONFIG_PATH, on_synced, m);
        zks_get(m->zk, ZKS_CONFIG_PATH, false, on_config, m);
    } else {
        count_answer(m);
    }
}

void survey_close(struct masters *m)
{
    m->awaited++;
    plug_calls_stop(&m->calls);
    zks_close(m->zk, count_answer, m);
}

/* ---- the facts ---- */

struct collection {
    const struct masters *m;
    struct membership_facts *facts;
    struct masters_report self;
    master_set own_row;
};

static void on_log(void *arg, const void *row)
{
    struct collection *c = arg;
    c->self.votes =
        masters_decode_log(row, &c->m->seats, c->own_row, c->facts) && c->self.votes;
}

static void on_process(void *arg, const void *data)
{
    struct collection *c = arg;
    const struct mu_process_row *row = data;
    (void)snprintf(c->self.version, sizeof(c->self.version), "%s", row->version);
}

static void on_master(void *arg, const void *data)
{
    struct collection *c = arg;
    const struct mu_master_row *row = data;
    const struct roster *r = &c->m->roster;
    c->self.leads = row->leading;
    for (size_t i = 0; i < r->count; i++) {
        const struct roster_member *member = &r->members[i];
        bool leads = member->id == c->m->self
                         ? row->leading
                         : !row->leading && row->leader != NULL &&
                               row->leader->ip != NULL &&
                               strcmp(row->leader->ip, member->address) == 0;
        c->facts->leader |= leads ? c->facts->up & 1u << i : 0;
    }
}

static void add_report(const struct masters_report *report,
                       master_set bit,
                       struct membership_facts *out)
{
    const struct roster *r = out->roster;
    out->up |= bit;
    out->current |= report->epoch == r->epoch && report->serial == r->serial ? bit : 0;
    out->follows |= report->follows ? bit : 0;
    out->votes |= report->votes ? bit : 0;
}

void survey_facts(const struct masters *m,
                  struct membership_facts *out,
                  struct masters_report *out_self)
{
    const struct roster *r = &m->roster;
    struct collection c = {m, out,
                           .self = {.id = m->self,
                                    .epoch = m->disk_epoch,
                                    .serial = m->disk_serial,
                                    .is_up = true,
                                    .follows = m->config.is_known,
                                    .votes = true}};
    *out = (struct membership_facts){.roster = r, .has_config = m->config.is_known};
    for (size_t i = 0; i < r->count; i++) {
        const struct roster_member *member = &r->members[i];
        const struct masters_report *report =
            member->id == m->self ? &c.self : survey_report(m, member->id);
        master_set bit = 1u << i;
        c.own_row |= member->id == m->self ? bit : 0;
        if (report != NULL && report->is_up) {
            add_report(report, bit, out);
        }
        for (uint32_t k = 0; k < m->config.count; k++) {
            out->servers |= m->config.ids[k] == member->id ? bit : 0;
        }
    }
    out->server_count = m->config.count;
    if (!out->has_config) {
        out->servers = membership_seated(r, ROSTER_VOTING);
        out->server_count = m->seats.voters;
    }
    (void)m->core->query(m->core, MU_Q_REGISTRY, NULL, on_log, &c);
    (void)m->core->query(m->core, MU_Q_MASTER, NULL, on_master, &c);
    (void)m->core->query(m->core, MU_Q_PROCESS, NULL, on_process, &c);
    out->votes &= c.self.votes ? ~0u : ~c.own_row;
    if (out_self != NULL) {
        *out_self = c.self;
    }
}
