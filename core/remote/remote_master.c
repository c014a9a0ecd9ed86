/* See remote_master.h. */
#include "remote/remote_master.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "election/driver/candidate.h"
#include "election/driver/leader_detector.h"
#include "election/driver/member.h"
#include "remote/remote_checks.h"
#include "remote/scheduler_client.h"

struct remote_master {
    struct remote_master_config cfg;
    const struct mu_host *host;
    struct mu_member self;
    struct candidate *candidate;
    struct leader_detector *detector; /* NULL: the masters have fixed addresses */
    struct scheduler_client *client;
    struct remote_checks *checks;
    char *master; /* the leading master that the detector has found; NULL: none yet */
    bool is_connected;
    int64_t began_ms, elected_ms; /* wall-clock times */
    int waits;                    /* parts of the stop that have not ended */
    mu_cb stopped_cb;
    void *stopped_arg;
};

/* ---- which master ---- */

/* Only the leader of the app schedulers connects. Two schedulers with the same framework
 * id would disconnect each other. */
static void connect_to_master(struct remote_master *r)
{
    if (!candidate_leads(r->candidate)) {
        return;
    }
    if (r->detector == NULL) {
        scheduler_client_try_masters(r->client, r->cfg.masters);
    } else if (r->master != NULL) {
        scheduler_client_set_master(r->client, r->master);
    }
}

static void on_master(void *arg, const struct mu_member *leader)
{
    struct remote_master *r = arg;
    char address[MEMBER_ADDRESS_MAX];
    member_address(leader, address);
    free(r->master);
    r->master = mu_xstrdup(address);
    connect_to_master(r);
}

/* ---- the election among the app schedulers ---- */

static void on_elected(void *arg, uint64_t epoch)
{
    struct remote_master *r = arg;
    r->elected_ms = r->host->wall_ms(r->host);
    r->cfg.leading(r->cfg.arg, epoch);
    /* leading() runs a step of the scheduler, which can end the leadership again.
     * connect_to_master() checks for this. */
    connect_to_master(r);
}

static void on_standing_by(void *arg, const char *why)
{
    struct remote_master *r = arg;
    (void)why;
    r->cfg.standing_by(r->cfg.arg);
    scheduler_client_leave(r->client);
    remote_checks_clear(r->checks);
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
    struct remote_master *r = arg;
    r->cfg.connected(r->cfg.arg, true);
}

static void on_down(void *arg)
{
    struct remote_master *r = arg;
    r->is_connected = false;
    r->cfg.connected(r->cfg.arg, false);
}

static void on_message(void *arg, struct mu_msg *msg)
{
    struct remote_master *r = arg;
    r->is_connected = r->is_connected || msg->type == MU_MSG_SUBSCRIBED;
    if (msg->type == MU_MSG_UPDATE) {
        remote_checks_on_update(r->checks, msg);
    }
    r->cfg.to_scheduler(r->cfg.arg, msg);
}

static void on_report(void *arg, const struct mu_msg *update)
{
    struct remote_master *r = arg;
    r->cfg.to_scheduler(r->cfg.arg, update);
}

void remote_master_from_scheduler(struct remote_master *r, const struct mu_msg *msg)
{
    if (msg->type == MU_MSG_SET_CHECKS) {
        remote_checks_set(r->checks, msg);
    } else {
        scheduler_client_send(r->client, msg);
    }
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
                                               .where = r->cfg.master_url,
                                               .found = on_master,
                                               .arg = r};
    r->detector = leader_detector_create(&cfg);
}

struct remote_master *remote_master_create(const struct remote_master_config *cfg)
{
    static const struct scheduler_client_events client_events = {on_up, on_down,
                                                                 on_message};
    struct remote_master *r = MU_NEW(struct remote_master);
    r->cfg = *cfg;
    r->host = cfg->host;
    r->began_ms = cfg->host->wall_ms(cfg->host);
    const struct remote_checks_config checks = {
        .host = cfg->host, .report = on_report, .arg = r};
    r->checks = remote_checks_create(&checks);
    member_copy(&r->self, cfg->self);
    r->client = scheduler_client_create(cfg->host, cfg->dialect, &client_events, r);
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

void remote_master_check_lease(struct remote_master *r)
{
    candidate_check_lease(r->candidate);
}

bool remote_master_may_act(const struct remote_master *r)
{
    return candidate_may_act(r->candidate);
}

void remote_master_abdicate(struct remote_master *r)
{
    if (candidate_leads(r->candidate)) {
        candidate_abdicate(r->candidate, MU_INFO, "asked to give up leadership");
    }
}

void remote_master_resign(struct remote_master *r)
{
    leader_detector_stop(r->detector);
    candidate_resign(r->candidate);
}

static void on_part_stopped(void *arg)
{
    struct remote_master *r = arg;
    r->waits--;
    if (r->waits == 0) {
        r->stopped_cb(r->stopped_arg);
    }
}

void remote_master_stop(struct remote_master *r, mu_cb cb, void *arg)
{
    remote_master_resign(r);
    r->stopped_cb = cb;
    r->stopped_arg = arg;
    r->waits = 3;
    candidate_stop(r->candidate, on_part_stopped, r);
    scheduler_client_stop(r->client, on_part_stopped, r);
    remote_checks_stop(r->checks, on_part_stopped, r);
}

void remote_master_destroy(struct remote_master *r)
{
    if (r == NULL) {
        return;
    }
    leader_detector_destroy(r->detector);
    candidate_destroy(r->candidate);
    scheduler_client_destroy(r->client);
    remote_checks_destroy(r->checks);
    member_release(&r->self);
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
        .waiting_for = leads && !r->is_connected ? "a connection to the master" : NULL,
    };
    cb(arg, &row);
    return 1;
}

void remote_master_metrics(const struct remote_master *r,
                           void (*cb)(void *arg, const char *name, double value),
                           void *arg)
{
    candidate_metrics(r->candidate, cb, arg);
    cb(arg, "scheduler/connected", r->is_connected ? 1 : 0);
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
