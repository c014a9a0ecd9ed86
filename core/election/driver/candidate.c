/* See candidate.h. */
#include "election/driver/candidate.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/host_calls.h"
#include "election/driver/leader_watch.h"
#include "election/driver/member.h"
#include "election/driver/permit_client.h"
#include "election/driver/permit_server.h"
#include "interfaces/fitness.h"
#include "peers/member.h"
#include "peers/versions.h"

#define STAND_AGAIN_MS 500u   /* pause after a withdrawal, whose cause may persist */
#define LOST_WAIT_MS 1000u    /* wait for `lost` after the lease expired */
#define FITNESS_MS 1000u      /* between two checks of a leader's fitness */
#define WITHDRAW_MAX_MS 2000u /* limit for the withdrawal in a stop */

enum withdrawal { WITHDRAW_NO, WITHDRAW_ASKED, WITHDRAW_DONE };

/* The messages in the log, which must be constant texts. */
struct messages {
    const char *standing, *elected, *standing_by, *none, *found, *unwilling;
};

static const struct messages of_masters = {
    .standing = "standing for election",
    .elected = "elected as the leading master",
    .standing_by = "no longer the leading master, standing by",
    .none = "no leading master is known",
    .found = "new leading master detected",
    .unwilling = "the election reports this master as the leader although its lease has "
                 "expired: withdrawing and standing for election again",
};

static const struct messages of_schedulers = {
    .standing = "standing for election",
    .elected = "elected as the leading scheduler",
    .standing_by = "no longer the leading scheduler, standing by",
    .none = "no leading scheduler is known",
    .found = "new leading scheduler detected",
    .unwilling = "the election reports this scheduler as the leader although its lease "
                 "has expired: withdrawing and standing for election again",
};

struct candidate {
    struct candidate_config cfg;
    const struct mu_host *host;
    const struct messages *say;
    struct mu_member self;
    struct mu_member leader; /* the known leader; zeroed: none */
    /* This process's entry, while the election names this process as the leader.
     * Otherwise zeroed. */
    struct mu_member named;
    struct leader_watch *watch;
    struct permit_server *permit_server;
    struct permit_client *permit_client;
    struct mu_timer *lost_wait;    /* waits for `lost` after the lease expired */
    struct mu_timer *stand_again;  /* the pause after a withdrawal */
    struct mu_timer *withdraw_max; /* limit for the withdrawal in a stop */
    struct mu_timer *fitness;      /* runs while this process leads */
    enum withdrawal withdrawal;
    bool leading, stopping;
    uint64_t leader_changes; /* how often another leader was named */
    uint64_t depositions;
    struct countdown stop; /* parts of the stop that have not ended */
};

/* ---- the lease ---- */

static bool has_lease(const struct candidate *c)
{
    const struct mu_election_ops *ops = c->cfg.ops;
    return ops->lease_ms != NULL;
}

/* Return the remaining time of the lease, or UINT64_MAX if the election has no leases. */
static uint64_t lease_left_ms(const struct candidate *c)
{
    if (!has_lease(c)) {
        return UINT64_MAX;
    }
    uint64_t end = c->cfg.ops->lease_ms(c->cfg.instance);
    uint64_t permitted = permit_server_lease_ms(c->permit_server);
    end = permitted < end ? permitted : end;
    uint64_t now = c->host->now_ms(c->host);
    return end > now ? end - now : 0;
}

bool candidate_leads(const struct candidate *c)
{
    return c->leading;
}

bool candidate_may_act(const struct candidate *c)
{
    return c->leading && lease_left_ms(c) > 0;
}

/* ---- who leads ---- */

static bool is_self(const struct candidate *c, const struct mu_member *m)
{
    return m->id != NULL && strcmp(m->id, c->self.id) == 0;
}

/* The election first reports that this process is elected, and later the name of its
 * znode. Log one line for both reports, as soon as the name is known. */
static void log_leader(const struct candidate *c, const struct mu_member *old)
{
    const struct mu_member *now = &c->leader;
    bool is_same = member_is_same(old, now);
    if (now->id == NULL && !is_same) {
        bool is_expected = c->named.id != NULL || c->stopping;
        c->host->log(c->host, is_expected ? MU_DEBUG : MU_WARN, c->say->none, NULL);
    } else if (now->id != NULL && (is_self(c, now) ? now->znode != NULL : !is_same) &&
               !(is_same && old->znode != NULL)) {
        char address[MEMBER_ADDRESS_MAX];
        member_address(now, address);
        c->host->log(c->host, MU_INFO, c->say->found,
                     "id=%s address=%s hostname=%s znode=%s", now->id, address,
                     now->hostname, now->znode);
    }
}

/* Remember the leader, and notify the owner if it has changed. `leader` is NULL if no
 * leader is known. */
static void set_leader(struct candidate *c, const struct mu_member *leader)
{
    static const struct mu_member none;
    struct mu_member old = c->leader;
    plug_member_copy(&c->leader, leader == NULL ? &none : leader);
    bool is_news = !member_is_same(&old, &c->leader);
    log_leader(c, &old);
    plug_member_release(&old);
    /* Pass the leader on even if it is the same process as before. That process can have
     * a new znode, and deposing a leader needs the current znode. */
    leader_watch_set(c->watch, c->stopping ? NULL : &c->leader);
    permit_client_set(c->permit_client, c->stopping ? NULL : &c->leader);
    if (is_news) {
        c->leader_changes += c->leader.id != NULL ? 1 : 0;
        c->cfg.leader(c->cfg.arg, candidate_leader(c));
    }
}

const struct mu_member *candidate_leader(const struct candidate *c)
{
    return c->leader.id == NULL ? NULL : &c->leader;
}

/* The election can name this process before it reports `elected`, and also after this
 * process has stepped down. While this process does not lead, report no leader, so that
 * clients and agents are not directed to it. */
static void on_leader(void *arg, const struct mu_member *leader)
{
    struct candidate *c = arg;
    bool names_self = leader != NULL && is_self(c, leader);
    char reason[PLUG_VERSION_REFUSAL_MAX];
    /* Only the first leader counts. If a distant master is elected later, this one stays,
     * because the others may need it for their quorum. The status names that master. */
    if (leader != NULL && c->leader_changes == 0 &&
        plug_versions_refuse("this master", c->self.version, "the leading master",
                             leader->version, reason)) {
        c->cfg.failed(c->cfg.arg, reason);
        return;
    }
    plug_member_release(&c->named);
    if (names_self) {
        plug_member_copy(&c->named, leader);
    }
    set_leader(c, names_self && !c->leading ? NULL : leader);
}

static int on_depose(void *arg,
                     const struct mu_member *member,
                     const char *proof,
                     struct mu_error *err)
{
    struct candidate *c = arg;
    c->depositions++;
    return c->cfg.ops->depose(c->cfg.instance, member, proof, err);
}

static int on_silent(void *arg,
                     const struct mu_member *member,
                     uint64_t mark,
                     const char *proof,
                     struct mu_error *err)
{
    struct candidate *c = arg;
    int rc = c->cfg.ops->depose_marked(c->cfg.instance, member, mark, proof, err);
    c->depositions += rc == 0;
    return rc;
}

/* ---- the election ---- */

/* Withdraw if a plugin finds this process unfit to lead. Otherwise check again later. */
static void check_fitness(void *arg)
{
    struct candidate *c = arg;
    void *plugin;
    const struct plug_fitness_calls *calls =
        c->host->find_interface(c->host, PLUG_FITNESS_INTERFACE, &plugin);
    const char *why = calls != NULL ? calls->why_yield(plugin) : NULL;
    c->fitness = NULL;
    if (why != NULL) {
        c->host->log(c->host, MU_WARN, "declining to lead", "why=%s", why);
        candidate_abdicate(c, MU_WARN, why);
    } else if (calls != NULL) {
        c->fitness = c->host->timer_start(c->host, FITNESS_MS, check_fitness, c);
    }
}

static void on_elected(void *arg, uint64_t epoch)
{
    struct candidate *c = arg;
    if (c->stopping || c->withdrawal != WITHDRAW_NO) {
        return; /* the election sent this report before it got our withdrawal */
    }
    check_fitness(c);
    if (c->withdrawal != WITHDRAW_NO) {
        return;
    }
    char address[MEMBER_ADDRESS_MAX];
    member_address(&c->self, address);
    c->host->log(c->host, MU_INFO, c->say->elected, "id=%s address=%s epoch=%" PRIu64,
                 c->self.id, address, epoch);
    host_timer_stop(c->host, &c->lost_wait);
    c->leading = true;
    permit_server_lead(c->permit_server, true);
    set_leader(c, c->named.id != NULL ? &c->named : &c->self);
    c->cfg.elected(c->cfg.arg, epoch);
}

/* End the leadership. The owner stops serving before anything else happens. */
static void step_down(struct candidate *c, int level, const char *why)
{
    if (!c->leading) {
        return;
    }
    c->host->log(c->host, level, c->say->standing_by, "why=%s", why);
    c->leading = false;
    host_timer_stop(c->host, &c->fitness);
    permit_server_lead(c->permit_server, false);
    c->cfg.standing_by(c->cfg.arg, why);
    /* The election may still name this process, but this process has stopped serving. */
    if (is_self(c, &c->leader)) {
        set_leader(c, NULL);
    }
}

static void stand(void *arg)
{
    struct candidate *c = arg;
    c->stand_again = NULL;
    struct mu_error err;
    c->host->log(c->host, MU_INFO, c->say->standing, "id=%s", c->self.id);
    int rc = c->cfg.ops->contend(c->cfg.instance, &c->self, &err);
    if (rc < 0) {
        c->cfg.failed(c->cfg.arg, err.text);
    }
}

static void on_withdrawn(void *arg)
{
    struct candidate *c = arg;
    c->withdrawal = c->stopping ? WITHDRAW_DONE : WITHDRAW_NO;
    if (c->stopping) {
        if (c->withdraw_max != NULL) { /* the stop still awaits the withdrawal */
            host_timer_stop(c->host, &c->withdraw_max);
            countdown_step(&c->stop);
        }
    } else {
        c->stand_again = c->host->timer_start(c->host, STAND_AGAIN_MS, stand, c);
    }
}

static void withdraw(struct candidate *c)
{
    host_timer_stop(c->host, &c->lost_wait);
    if (c->withdrawal != WITHDRAW_NO || c->stand_again != NULL) {
        return; /* already withdrawn */
    }
    c->withdrawal = WITHDRAW_ASKED;
    c->cfg.ops->withdraw(c->cfg.instance, on_withdrawn, c);
}

void candidate_abdicate(struct candidate *c, int level, const char *why)
{
    step_down(c, level, why);
    withdraw(c);
}

void candidate_give_up(struct candidate *c)
{
    if (c->leading) {
        candidate_abdicate(c, MU_INFO, "asked to give up leadership");
    }
}

static void on_lost_wait(void *arg)
{
    struct candidate *c = arg;
    c->lost_wait = NULL;
    c->host->log(c->host, MU_WARN, c->say->unwilling, NULL);
    withdraw(c);
}

/* The lease has expired, so another process may lead by now. Normally the election
 * reports `lost` soon. But if this process was frozen only for a moment, the election may
 * have received a new answer from ZooKeeper, and then it keeps this process as the
 * leader. step_down() has dropped the state that a leader needs, so this process must
 * then withdraw and be elected again. */
void candidate_check_lease(struct candidate *c)
{
    if (!c->leading || lease_left_ms(c) > 0) {
        return;
    }
    step_down(c, MU_WARN, "its leadership lease has expired");
    if (c->lost_wait == NULL && c->withdrawal == WITHDRAW_NO) {
        c->lost_wait = c->host->timer_start(c->host, LOST_WAIT_MS, on_lost_wait, c);
    }
}

static void on_lost(void *arg, const char *why)
{
    struct candidate *c = arg;
    host_timer_stop(c->host, &c->lost_wait);
    step_down(c, MU_WARN, why);
}

static const struct mu_election_events election_events = {on_elected, on_lost, on_leader};

/* ---- life ---- */

static void on_look(void *arg)
{
    candidate_check_lease(arg);
}

static void create_permits(struct candidate *c)
{
    const struct candidate_config *cfg = &c->cfg;
    const struct permit_server_config server = {.host = cfg->host,
                                                .listener = cfg->listener,
                                                .self_id = c->self.id,
                                                .ops = cfg->ops,
                                                .instance = cfg->instance,
                                                .entry = &c->named,
                                                .look = on_look,
                                                .arg = c};
    c->permit_server = permit_server_create(&server);
    bool has_marks = cfg->ops->depose_marked != NULL;
    const struct permit_client_config client = {.host = cfg->host,
                                                .self_id = c->self.id,
                                                .depose = has_marks ? on_silent : NULL,
                                                .arg = c};
    c->permit_client = permit_client_create(&client);
}

struct candidate *candidate_create(const struct candidate_config *cfg)
{
    struct candidate *c = MU_NEW(struct candidate);
    c->cfg = *cfg;
    c->host = cfg->host;
    c->say = cfg->is_scheduler ? &of_schedulers : &of_masters;
    plug_member_copy(&c->self, cfg->self);
    /* Without depose(), watching the leader is useless. */
    bool can_depose = cfg->ops->depose != NULL;
    const struct leader_watch_config watch = {.host = cfg->host,
                                              .listener = cfg->listener,
                                              .self_id = cfg->self->id,
                                              .depose = can_depose ? on_depose : NULL,
                                              .arg = c};
    c->watch = leader_watch_create(&watch);
    create_permits(c);
    cfg->ops->listen(cfg->instance, &election_events, c);
    return c;
}

int candidate_start(struct candidate *c, struct mu_error *err)
{
    int rc = leader_watch_start(c->watch, err);
    if (rc == 0) {
        rc = permit_server_start(c->permit_server, err);
    }
    if (rc == 0) {
        rc = c->cfg.ops->detect(c->cfg.instance, err);
    }
    if (rc == 0) {
        char address[MEMBER_ADDRESS_MAX];
        member_address(&c->self, address);
        c->host->log(c->host, MU_INFO, c->say->standing, "id=%s address=%s", c->self.id,
                     address);
        rc = c->cfg.ops->contend(c->cfg.instance, &c->self, err);
    }
    return rc;
}

bool candidate_is_stopping(const struct candidate *c)
{
    return c->stopping;
}

void candidate_resign(struct candidate *c)
{
    if (c->stopping) {
        return;
    }
    candidate_abdicate(c, MU_INFO, "this process is stopping");
    c->stopping = true;
    host_timer_stop(c->host, &c->stand_again);
    leader_watch_set(c->watch, NULL);
    permit_client_set(c->permit_client, NULL);
}

/* ZooKeeper may be unreachable. In that case, the session timeout removes this process
 * from the election, and the plugin's stop ends the pending request. */
static void on_withdraw_max(void *arg)
{
    struct candidate *c = arg;
    c->withdraw_max = NULL;
    c->host->log(c->host, MU_WARN,
                 "the election does not confirm the withdrawal, continuing",
                 "waited_ms=%u", WITHDRAW_MAX_MS);
    countdown_step(&c->stop);
}

void candidate_stop(struct candidate *c, mu_cb cb, void *arg)
{
    MU_PRE(c->stopping);
    c->stop = (struct countdown){2, cb, arg};
    leader_watch_stop(c->watch, countdown_step, &c->stop);
    permit_client_stop(c->permit_client, countdown_step, &c->stop);
    if (c->withdrawal == WITHDRAW_ASKED) {
        c->stop.left++;
        c->withdraw_max =
            c->host->timer_start(c->host, WITHDRAW_MAX_MS, on_withdraw_max, c);
    }
}

void candidate_destroy(struct candidate *c)
{
    if (c == NULL) {
        return;
    }
    leader_watch_destroy(c->watch);
    permit_server_destroy(c->permit_server);
    permit_client_destroy(c->permit_client);
    plug_member_release(&c->self);
    plug_member_release(&c->leader);
    plug_member_release(&c->named);
    free(c);
}

void candidate_metrics(const struct candidate *c, mu_metric_cb cb, void *arg)
{
    cb(arg, "election/leader_changes", (double)c->leader_changes);
    cb(arg, "election/depositions", (double)c->depositions);
    bool is_watched = strcmp(leader_watch_state(c->watch), "open") == 0;
    cb(arg, "election/leader_watched", is_watched ? 1 : 0);
    if (has_lease(c)) {
        cb(arg, "election/lease_ms", c->leading ? (double)lease_left_ms(c) : 0);
    }
}
