/* Drills for dead hosts and false alarms. Each drill causes one kind of trouble in a calm
 * cluster, so the rules can be exact. They count the containers on the hosts, and not
 * what the scheduler believes. The same kinds of trouble also meet all random faults, in
 * the other seeds with sim_notices_silence(). */
#include "sim.h"

#include <string.h>

/* From the cut to the start of the last replacement. */
#define QUICK_MS 7000u
#define QUICK_AFTER_FAILOVER_MS 11000u
#define PLAIN_FROM_MS 70000u
#define PLAIN_MS 110000u /* the pings of Mesos are 15 s apart */
#define DRILLS 6u
#define INSTANCES 4u /* so that each host has one */

enum kind { QUICK, PLAIN, NEVER_TWICE, KINDS };
static const char *const names[KINDS] = {"/quick", "/plain", "/single"};

struct drill {
    struct sim *s;
    const char *name;
    size_t victim;        /* the agent that gets the trouble */
    unsigned version;     /* of the last release */
    size_t starts[KINDS]; /* before the drill */
};

bool sim_notices_silence(const struct sim *s)
{
    uint64_t digits = s->seed % 10000;
    return digits / 1000 == SIM_SILENCE_THOUSAND ||
           (digits / 1000 == SIM_LINK_THOUSAND && digits % 1000 >= 500);
}

bool sim_has_drills(const struct sim *s)
{
    return s->seed / 1000 == SIM_SILENCE_THOUSAND && s->seed % 1000 >= 500;
}

/* ---- what really runs ---- */

static bool is_of(const struct container *c, enum kind kind)
{
    return strncmp(c->task.s, names[kind] + 1, strlen(names[kind] + 1)) == 0;
}

static size_t running_on(const struct sim *s, size_t i, enum kind kind)
{
    size_t n = 0;
    for (size_t k = 0; k < s->agents[i].containers.count; k++) {
        const struct container *c = s->agents[i].containers.v[k];
        n += c->running && is_of(c, kind);
    }
    return n;
}

static size_t running(const struct sim *s, enum kind kind)
{
    size_t n = 0;
    for (size_t i = 0; i < s->agent_count; i++) {
        n += running_on(s, i, kind);
    }
    return n;
}

void sim_silence_note_start(struct sim *s, const struct container *c)
{
    for (enum kind kind = 0; kind < KINDS; kind++) {
        s->apps[kind].starts += is_of(c, kind);
    }
    if (running(s, NEVER_TWICE) > INSTANCES) {
        sim_fail(s, "an instance of an app with neverTwice runs twice");
    }
}

static size_t new_starts(const struct drill *d, enum kind kind)
{
    return d->s->apps[kind].starts - d->starts[kind];
}

static bool is_replaced(const struct drill *d, enum kind kind)
{
    return running(d->s, kind) - running_on(d->s, d->victim, kind) == INSTANCES;
}

static void require(const struct drill *d, bool holds, const char *rule)
{
    if (!holds) {
        sim_fail(d->s, "in the drill '%s', this rule is broken: %s", d->name, rule);
    }
}

static void pass(struct sim *s, uint64_t ms)
{
    sim_run_until(s, s->now.mono_ms + ms);
}

static void pass_with_all_instances(const struct drill *d, uint64_t ms)
{
    for (uint64_t passed = 0; passed < ms; passed += 50) {
        pass(d->s, 50);
        require(d, running(d->s, QUICK) >= INSTANCES, "no needed instance ends");
    }
}

static void require_no_start(const struct drill *d)
{
    pass_with_all_instances(d, 40000);
    require(d, new_starts(d, QUICK) + new_starts(d, PLAIN) == 0, "nothing is replaced");
}

/* ---- actions ---- */

static void deploy(struct drill *d, enum kind kind)
{
    struct sim *s = d->s;
    struct app_truth *t = &s->apps[kind];
    (void)snprintf(t->id, sizeof(t->id), "%s", names[kind]);
    (void)snprintf(t->cmd, sizeof(t->cmd), "forever %u", d->version);
    t->exists = true;
    t->instances = INSTANCES;
    struct mu_app *app = mu_app_create();
    mu_text_set(&app->id, t->id);
    mu_text_set(&app->cmd, t->cmd);
    app->instances = INSTANCES;
    app->cpus_milli = 50;
    app->mem_milli = 32000;
    app->quick_failover = kind == QUICK;
    sim_add_download(s, app);
    if (kind == NEVER_TWICE) {
        app->never_twice = app->unreachable.disabled = true;
        app->upgrade = (struct mu_upgrade_strategy){0};
    }
    const struct mu_app *apps[] = {app};
    const struct mu_command_request put = {.struct_size = sizeof(put),
                                           .type = MU_CMD_APPS_PUT,
                                           .apps = apps,
                                           .app_count = 1};
    require(d, sim_ready(s) != MASTERS_MAX, "a master leads");
    if (!s->failed) {
        sim_command(s, sim_ready(s), &put, ++s->command_token);
    }
    mu_app_unref(app);
}

static void cut_host(struct sim *s, size_t i, uint64_t ms)
{
    s->agents[i].silent_until = s->now.mono_ms + ms;
    s->partitions++;
}

static void cut_leader(struct sim *s)
{
    s->masters[sim_election_leader(s)].cut_until = s->now.mono_ms + 30000;
    s->master_cuts++;
}

/* ---- the drills ---- */

static void lose_host(struct drill *d, uint64_t quick_ms)
{
    struct sim *s = d->s;
    cut_host(s, d->victim, PLAIN_MS + 10000);
    pass(s, quick_ms);
    require(d, is_replaced(d, QUICK), "stand-ins run within seconds");
    pass(s, PLAIN_FROM_MS - quick_ms);
    require(d, new_starts(d, PLAIN) == 0, "a plain app waits for 75 s");
    pass(s, PLAIN_MS - PLAIN_FROM_MS);
    require(d, is_replaced(d, PLAIN), "a plain app waits no longer than 75 s");
    pass_with_all_instances(d, 20000);
}

static void dead_host(struct drill *d)
{
    lose_host(d, QUICK_MS);
}

static void dead_leader(struct drill *d)
{
    cut_leader(d->s);
    lose_host(d, QUICK_AFTER_FAILOVER_MS);
}

/* The host returns without its tasks, while the scheduler still has them as running. */
static void power_cycle(struct drill *d)
{
    size_t lost = running_on(d->s, d->victim, QUICK);
    cut_host(d->s, d->victim, 20000);
    pass(d->s, 19000);
    sim_agent_lose(d->s, d->victim, false);
    sim_agent_start(d->s, d->victim);
    pass_with_all_instances(d, 20000);
    require(d, new_starts(d, QUICK) == lost, "the stand-ins stay");
}

static void failover_with_stand_ins(struct drill *d)
{
    size_t lost = running_on(d->s, d->victim, QUICK);
    cut_host(d->s, d->victim, 60000);
    pass(d->s, QUICK_MS);
    cut_leader(d->s);
    pass(d->s, 50000);
    require(d, is_replaced(d, QUICK), "the stand-ins stay");
    pass_with_all_instances(d, 20000);
    require(d, new_starts(d, QUICK) == lost, "each instance gets one stand-in");
}

static void flapping_host(struct drill *d)
{
    size_t lost = running_on(d->s, d->victim, QUICK);
    for (int i = 0; i < 6; i++) {
        cut_host(d->s, d->victim, 8000);
        pass_with_all_instances(d, 20000);
    }
    require(d, new_starts(d, QUICK) <= 2 * lost, "stand-ins serve for many absences");
}

static void ignore_row(void *arg, const void *row)
{
    (void)arg;
    (void)row;
}

static void release_beside_dead_host(struct drill *d)
{
    struct sim *s = d->s;
    cut_host(s, d->victim, 60000);
    if (sim_rand(s, 0, 1) == 0) {
        cut_leader(s);
    }
    pass(s, sim_rand(s, 8000, 15000));
    d->version++;
    deploy(d, QUICK);
    deploy(d, PLAIN);
    pass(s, 25000);
    require(d,
            !s->failed && scheduler_query(s->masters[sim_ready(s)].scheduler, &s->now,
                                          MU_Q_DEPLOYMENTS, NULL, ignore_row, NULL) == 0,
            "releases end without the dead host");
    require(d, is_replaced(d, QUICK) && is_replaced(d, PLAIN), "the new version runs");
    deploy(d, NEVER_TWICE);
    pass_with_all_instances(d, 30000);
}

static void agent_restarts(struct drill *d)
{
    sim_agent_crash(d->s, d->victim);
    pass(d->s, sim_rand(d->s, 0, 25000));
    sim_agent_start(d->s, d->victim);
    require_no_start(d);
}

static void leader_stalls(struct drill *d)
{
    struct sim *s = d->s;
    s->masters[sim_election_leader(s)].frozen_until =
        s->now.mono_ms + sim_rand(s, 1000, 20000);
    s->freezes++;
    require_no_start(d);
}

static void leader_is_cut_off(struct drill *d)
{
    cut_leader(d->s);
    require_no_start(d);
}

/* The host responds to probes, so its agent gets the whole time to find the leader. */
static void agent_restarts_in_failover(struct drill *d)
{
    cut_leader(d->s);
    sim_agent_crash(d->s, d->victim);
    pass(d->s, sim_rand(d->s, 7000, 9000));
    sim_agent_start(d->s, d->victim);
    require_no_start(d);
}

static void leaders_host_is_briefly_cut_off(struct drill *d)
{
    cut_leader(d->s);
    cut_host(d->s, d->victim, sim_rand(d->s, 1000, 4000));
    require_no_start(d);
}

/* The hosts return one by one, so for a while only few are silent. */
static void most_hosts_are_silent(struct drill *d)
{
    for (size_t i = 0; i <= d->s->agent_count / 2; i++) {
        cut_host(d->s, i, sim_rand(d->s, 20000, 30000));
    }
    require_no_start(d);
}

static const struct {
    const char *name;
    void (*run)(struct drill *d);
    bool needs_other_host;
} drills[] = {
    {"dead host", dead_host, true},
    {"dead leader", dead_leader, true},
    {"power cycle", power_cycle, true},
    {"failover with stand-ins", failover_with_stand_ins, true},
    {"flapping host", flapping_host, false},
    {"release beside a dead host", release_beside_dead_host, true},
    {"agent restarts", agent_restarts, false},
    {"leader stalls", leader_stalls, false},
    {"leader is cut off", leader_is_cut_off, false},
    {"agent restarts in a failover", agent_restarts_in_failover, false},
    {"leader's host is briefly cut off", leaders_host_is_briefly_cut_off, false},
    {"most hosts are silent", most_hosts_are_silent, false},
};

static void calm_down(const struct drill *d)
{
    pass(d->s, sim_rand(d->s, 30000, 31000));
    /* The stand-ins of a host that has often been away stay for some minutes. */
    for (int i = 0; i < 32 && running(d->s, QUICK) > INSTANCES; i++) {
        pass_with_all_instances(d, 10000);
    }
    for (enum kind kind = 0; kind < KINDS; kind++) {
        require(d, running(d->s, kind) == INSTANCES, "no surplus and no gap is left");
    }
}

void sim_run_drills(struct sim *s)
{
    struct drill d = {.s = s, .name = "start"};
    s->app_count = KINDS;
    pass(s, 5000);
    for (enum kind kind = 0; kind < KINDS; kind++) {
        deploy(&d, kind);
    }
    calm_down(&d);
    for (size_t n = 0; n < DRILLS && !s->failed; n++) {
        size_t i = n == 0 ? s->seed % MU_COUNT_OF(drills)
                          : sim_rand(s, 0, MU_COUNT_OF(drills) - 1);
        if (drills[i].needs_other_host && s->agent_count == 1) {
            continue;
        }
        d.name = drills[i].name;
        do {
            d.victim = sim_rand(s, 0, s->agent_count - 1);
        } while (running_on(s, d.victim, QUICK) == 0);
        for (enum kind kind = 0; kind < KINDS; kind++) {
            d.starts[kind] = s->apps[kind].starts;
        }
        sim_note(s, "drill: %s, agent %zu", d.name, d.victim);
        drills[i].run(&d);
        calm_down(&d);
    }
    pass(s, 5000);
    sim_check_end(s);
}
