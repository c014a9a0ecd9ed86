/* See remote_master.h. */
#include "remote/remote_master.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "election/driver/candidate.h"
#include "election/driver/leader_detector.h"
#include "election/driver/member.h"
#include "flags/defaults.h"
#include "peers/member.h"
#include "remote/scheduler_client.h"

struct remote_link {
    struct remote_link *next;
    const struct remote_link_events *events;
    void *arg;
    struct scheduler_client *client;
    bool is_connected;
};

struct remote_master {
    struct remote_master_config cfg;
    const struct mu_host *host;
    struct mu_member self;
    struct candidate *candidate;
    struct leader_detector *detector; /* NULL: the masters have fixed addresses */
    struct remote_link *links;
    char *master; /* the leading master that the detector has found; NULL: none yet */
    int64_t began_ms, elected_ms; /* wall-clock times */
    struct countdown stop;        /* parts of the stop that have not ended */
};

/* ---- which master ---- */

/* Only the leader of the app schedulers connects. Two schedulers with the same framework
 * id would disconnect each other. */
static void connect_to_master(struct remote_master *r)
{
    if (!candidate_leads(r->candidate)) {
        return;
    }
    for (const struct remote_link *l = r->links; l != NULL; l = l->next) {
        if (r->detector == NULL) {
            scheduler_client_try_masters(l->client, r->cfg.masters);
        } else if (r->master != NULL) {
            scheduler_client_set_master(l->client, r->master);
        }
    }
}

static bool is_connected(const struct remote_master *r)
{
    const struct remote_link *l = r->links;
    while (l != NULL && l->is_connected) {
        l = l->next;
    }
    return l == NULL;
}

static void on_master(void *arg, const struct mu_member *leader)
{
    struct remote_master *r = arg;
    char address[MEMBER_ADDRESS_MAX];
    member_address(leader, address);
    mu_text_set(&r->master, address);
    connect_to_master(r);
}

/* ---- the election among the app schedulers ---- */

static void on_elected(void *arg, uint64_t epoch)
{
    struct remote_master *r = arg;
    r->elected_ms = r->host->wall_ms(r->host);
    /* lead() runs a step of a scheduler, which can end the leadership again. */
    for (const struct remote_link *l = r->links;
         l != NULL && candidate_leads(r->candidate); l = l->next) {
        l->events->lead(l->arg, epoch);
    }
    connect_to_master(r);
}

static void on_standing_by(void *arg, const char *why)
{
    struct remote_master *r = arg;
    (void)why;
    for (const struct remote_link *l = r->links; l != NULL; l = l->next) {
        l->events->follow(l->arg);
        scheduler_client_leave(l->client);
    }
}

static void on_leader(void *arg, const struct mu_member *leader)
{
    (void)arg; /* remote_master_query() looks the leader up on demand */
    (void)leader;
}

static void on_failed(void *arg, const char *text)
{
    struct remote_master *r = arg;
    r->cfg.failed(r->cfg.arg, text);
}

/* ---- messages ---- */

static void on_up(void *arg)
{
    const struct remote_link *l = arg;
    l->events->connected(l->arg, true);
}

static void on_down(void *arg)
{
    struct remote_link *l = arg;
    l->is_connected = false;
    l->events->connected(l->arg, false);
}

static void on_message(void *arg, const struct mu_msg *msg)
{
    struct remote_link *l = arg;
    l->is_connected = l->is_connected || msg->type == MU_MSG_SUBSCRIBED;
    struct mu_msg copy; /* the framework may take its content */
    mu_msg_copy(&copy, msg);
    l->events->receive(l->arg, &copy);
    mu_msg_release(&copy);
}

void remote_link_send(struct remote_link *l, const struct mu_msg *msg)
{
    scheduler_client_send(l->client, msg);
}

struct remote_link *remote_master_add_link(struct remote_master *r,
                                           const struct remote_link_events *events,
                                           void *arg)
{
    static const struct scheduler_client_events client_events = {on_up, on_down,
                                                                 on_message};
    struct remote_link *l = MU_NEW(struct remote_link);
    *l = (struct remote_link){.next = r->links, .events = events, .arg = arg};
    l->client = scheduler_client_create(r->host, r->cfg.dialect, &client_events, l);
    r->links = l;
    return l;
}

/* ---- life ---- */

static void make_candidate(struct remote_master *r)
{
    const struct candidate_config cfg = {.host = r->host,
                                         .ops = r->cfg.election,
                                         .instance = r->cfg.election_instance,
                                         .self = r->cfg.self,
                                         .is_scheduler = true,
                                         .listener = "marathon",
                                         .elected = on_elected,
                                         .standing_by = on_standing_by,
                                         .leader = on_leader,
                                         .failed = on_failed,
                                         .arg = r};
    r->candidate = candidate_create(&cfg);
}

static void make_detector(struct remote_master *r)
{
    const struct leader_detector_config cfg = {.host = r->host,
                                               .ops = r->cfg.master_election,
                                               .instance =
                                                   r->cfg.master_election_instance,
                                               .flag = plugin_defaults.service.flag,
                                               .where = r->cfg.master_url,
                                               .found = on_master,
                                               .arg = r};
    r->detector = leader_detector_create(&cfg);
}

struct remote_master *remote_master_create(const struct remote_master_config *cfg)
{
    struct remote_master *r = MU_NEW(struct remote_master);
    r->cfg = *cfg;
    r->host = cfg->host;
    r->began_ms = cfg->host->wall_ms(cfg->host);
    plug_member_copy(&r->self, cfg->self);
    make_candidate(r);
    if (cfg->master_election != NULL) {
        make_detector(r);
    }
    return r;
}

int remote_master_start(struct remote_master *r, struct mu_error *err)
{
    int rc = r->detector != NULL ? leader_detector_start(r->detector, err) : 0;
    return rc < 0 ? rc : candidate_start(r->candidate, err);
}

struct candidate *remote_master_candidate(const struct remote_master *r)
{
    return r->candidate;
}

void remote_master_resign(struct remote_master *r)
{
    leader_detector_stop(r->detector);
    candidate_resign(r->candidate);
}

void remote_master_stop(struct remote_master *r, mu_cb cb, void *arg)
{
    remote_master_resign(r);
    r->stop = (struct countdown){1, cb, arg};
    for (const struct remote_link *l = r->links; l != NULL; l = l->next) {
        r->stop.left++;
        scheduler_client_stop(l->client, countdown_step, &r->stop);
    }
    candidate_stop(r->candidate, countdown_step, &r->stop);
}

void remote_master_destroy(struct remote_master *r)
{
    if (r == NULL) {
        return;
    }
    leader_detector_destroy(r->detector);
    candidate_destroy(r->candidate);
    while (r->links != NULL) {
        mu_auto_free struct remote_link *l = r->links;
        r->links = l->next;
        scheduler_client_destroy(l->client);
    }
    plug_member_release(&r->self);
    free(r->master);
    free(r);
}

/* ---- queries ---- */

int remote_master_query(const struct remote_master *r, mu_row_cb cb, void *arg)
{
    bool leads = candidate_leads(r->candidate);
    const struct mu_master_row row = {
        .id = r->self.id,
        .hostname = r->self.hostname,
        .ip = r->self.ip,
        .version = r->self.version,
        .port = r->self.port,
        .start_ms = r->began_ms,
        .elected_ms = leads ? r->elected_ms : 0,
        .leading = leads,
        .recovered = leads,
        .leader = candidate_leader(r->candidate),
        .waiting_for = leads && !is_connected(r) ? "a connection to the master" : NULL,
    };
    cb(arg, &row);
    return 1;
}

void remote_master_metrics(const struct remote_master *r, mu_metric_cb cb, void *arg)
{
    candidate_metrics(r->candidate, cb, arg);
    cb(arg, "scheduler/connected", is_connected(r) ? 1 : 0);
}

void remote_master_unwell(const struct remote_master *r, struct mu_buf *out)
{
    bool leads = candidate_leads(r->candidate);
    if (candidate_is_stopping(r->candidate)) {
        mu_buf_puts(out, "this scheduler is stopping");
    } else if (leads && !candidate_may_act(r->candidate)) {
        mu_buf_puts(out, "its leadership lease has expired");
    } else if (candidate_leader(r->candidate) == NULL) {
        mu_buf_puts(out, "no leading scheduler is known");
    }
}
