/* See leader_detector.h. */
#include "election/driver/leader_detector.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "election/driver/member.h"

#define PATIENCE_MS 30000u /* masters and agents may start at the same time */
#define REPEAT_MS 3600000u

struct leader_detector {
    struct leader_detector_config cfg;
    struct mu_timer *timer; /* runs while no leader is known */
    uint64_t missed_since_ms;
    bool is_stopped;
};

static void wait_for(struct leader_detector *d, uint64_t ms);

static void on_missing(void *arg)
{
    struct leader_detector *d = arg;
    const struct mu_host *host = d->cfg.host;
    d->timer = NULL;
    mu_auto_free char *message =
        d->cfg.flag != NULL
            ? mu_xasprintf(
                  "no master leads: do the masters have the same address in --%s?",
                  d->cfg.flag)
            : mu_xstrdup("no master leads: do the masters have the same election?");
    host->log(host, MU_WARN, message, "address=%s for_secs=%" PRIu64,
              d->cfg.where != NULL ? d->cfg.where : "",
              (host->now_ms(host) - d->missed_since_ms) / 1000);
    /* Repeat the warning, because the first one may be in a log file that was rotated
     * away. */
    wait_for(d, REPEAT_MS);
}

/* Log a warning if no leader is found within `ms`. */
static void wait_for(struct leader_detector *d, uint64_t ms)
{
    d->timer = d->cfg.host->timer_start(d->cfg.host, ms, on_missing, d);
}

static void on_leader(void *arg, const struct mu_member *leader)
{
    struct leader_detector *d = arg;
    const struct mu_host *host = d->cfg.host;
    /* The plugin stops later than this module, so it can still call this function. */
    if (d->is_stopped) {
        return;
    }
    if (leader == NULL) {
        /* Keep the last leader. It may still work, and only ZooKeeper may be
         * unreachable. */
        host->log(host, MU_WARN,
                  "no leading master is known, keeping the last one; tasks keep running",
                  NULL);
        /* The election may report this several times. The waiting time counts from the
         * first report. */
        if (d->timer == NULL) {
            d->missed_since_ms = host->now_ms(host);
            wait_for(d, PATIENCE_MS);
        }
        return;
    }
    host_timer_stop(host, &d->timer);
    char address[MEMBER_ADDRESS_MAX];
    member_address(leader, address);
    host->log(host, MU_INFO, "new leading master detected", "id=%s address=%s znode=%s",
              leader->id, address, leader->znode);
    d->cfg.found(d->cfg.arg, leader);
}

/* The plugin never calls these two functions, because this process is not a candidate. */
static void on_never_elected(void *arg, uint64_t epoch)
{
    (void)arg;
    (void)epoch;
}

static void on_never_lost(void *arg, const char *why)
{
    (void)arg;
    (void)why;
}

static const struct mu_election_events events = {on_never_elected, on_never_lost,
                                                 on_leader};

struct leader_detector *leader_detector_create(const struct leader_detector_config *cfg)
{
    struct leader_detector *d = MU_NEW(struct leader_detector);
    d->cfg = *cfg;
    cfg->ops->listen(cfg->instance, &events, d);
    return d;
}

int leader_detector_start(struct leader_detector *d, struct mu_error *err)
{
    d->missed_since_ms = d->cfg.host->now_ms(d->cfg.host);
    /* If there is no master at this path, the election may never report anything. */
    wait_for(d, PATIENCE_MS);
    return d->cfg.ops->detect(d->cfg.instance, err);
}

void leader_detector_stop(struct leader_detector *d)
{
    if (d != NULL) {
        d->is_stopped = true;
        host_timer_stop(d->cfg.host, &d->timer);
    }
}

void leader_detector_destroy(struct leader_detector *d)
{
    free(d);
}
