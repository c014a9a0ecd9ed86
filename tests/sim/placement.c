/* One more app runs on every host, and an operator rebalances the others. The rules:
 *
 * - A host never runs two instances of that app, unless the registry has ended one.
 * - At the end, each matching host runs exactly one, with the current command.
 * - No move concerns an instance with volumes, or that app. health.c and checks.c watch
 *   the capacities of the apps that move.
 * - At the end all moves are over. After a plan that was carried out in full, the next
 *   plan is empty. */
#include "sim.h"

#include <string.h>

#include "records/scheduler_json.h"

#define DAEMON "/daemon"
#define PAUSE_MS 40000u

bool sim_has_placement(const struct sim *s)
{
    return s->seed % 100000 / 10000 == SIM_PLACEMENT_SEEDS / 10000;
}

static void give_command(struct sim *s, size_t k, struct mu_command_request *cmd)
{
    cmd->struct_size = sizeof(*cmd);
    sim_command(s, k, cmd, ++s->command_token);
}

static void put_daemon(struct sim *s, size_t k)
{
    struct mu_app *app = mu_app_create();
    mu_text_set(&app->id, DAEMON);
    app->cmd = mu_xasprintf("forever %d", (int)sim_rand(s, 1, 3));
    app->every_host = sim_rand(s, 0, 5) > 0;
    app->instances = sim_rand(s, 0, 7) > 0;
    app->cpus_milli = 0; /* so that it fits on crowded hosts */
    app->mem_milli = 32000;
    app->upgrade.min_health_ppm = (uint32_t)sim_rand(s, 0, 2) * 500000;
    struct mu_constraint *c = mu_app_add_constraint(app);
    c->field = mu_xstrdup("rack");
    c->op = MU_OP_LIKE;
    c->value = mu_xstrdup(sim_rand(s, 0, 3) == 0 ? "r0" : "r.");
    /* Without `everyHost`, an update could put two instances on a host. */
    c = mu_app_add_constraint(app);
    c->field = mu_xstrdup("hostname");
    c->op = MU_OP_UNIQUE;
    app->instances = app->every_host ? app->instances : 0;
    sim_note(s, "the user puts " DAEMON ": every_host=%d instances=%u", app->every_host,
             app->instances);
    const struct mu_app *apps[] = {app};
    give_command(
        s, k,
        &(struct mu_command_request){
            .type = MU_CMD_APPS_PUT, .apps = apps, .app_count = 1, .force = true});
    mu_app_unref(app);
}

static void on_placement(struct sim *s, struct event *e)
{
    (void)e;
    size_t k = sim_ready(s);
    if (s->faults_over) {
        return;
    }
    sim_later(s, sim_rand(s, 1000, PAUSE_MS), "placement", on_placement);
    if (k != MASTERS_MAX && sim_rand(s, 0, 1) == 0) {
        put_daemon(s, k);
    } else if (k != MASTERS_MAX) {
        give_command(s, k, &(struct mu_command_request){.type = MU_CMD_REBALANCE});
    }
}

void sim_placement_start(struct sim *s)
{
    if (sim_has_placement(s)) {
        sim_later(s, 1000, "placement", on_placement);
    }
}

static bool is_daemon(const struct container *c)
{
    return c->running && strncmp(c->task.s, "daemon.", 7) == 0;
}

static size_t count_daemons(const struct sim *s, size_t agent, const char *cmd)
{
    size_t n = 0;
    for (size_t i = 0; i < s->agents[agent].containers.count; i++) {
        const struct container *c = s->agents[agent].containers.v[i];
        n += is_daemon(c) && mu_omap_get(&s->may_stop, c->task.s) == NULL &&
             (cmd == NULL || strcmp(c->cmd, cmd) == 0);
    }
    return n;
}

bool sim_check_daemon_start(struct sim *s, size_t agent, const struct container *c)
{
    if (is_daemon(c) && count_daemons(s, agent, NULL) > 1) {
        sim_fail(s, "agent %zu runs two instances of " DAEMON, agent);
    }
    return strncmp(c->task.s, "daemon.", 7) == 0;
}

void sim_check_plan(struct sim *s, const struct scheduler_reply *reply)
{
    for (size_t i = 0; i < reply->move_count; i++) {
        const char *id = reply->moves[i].app_id;
        if (sim_is_resident(id) || strcmp(id, DAEMON) == 0) {
            sim_fail(s, "an instance of %s is to move", id);
        }
    }
    s->planned_moves += reply->move_count;
}

struct move_counts {
    const char *app_id; /* NULL: all */
    size_t of_state[MU_MOVE_GIVEN_UP + 1];
};

static void count_move(void *arg, const void *data)
{
    struct move_counts *c = arg;
    const struct mu_move_row *row = data;
    c->of_state[row->state] += c->app_id == NULL || strcmp(c->app_id, row->app_id) == 0;
}

static struct move_counts count_moves(const struct sim *s, size_t k, const char *app_id)
{
    struct move_counts c = {.app_id = app_id};
    (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_MOVES, NULL, count_move,
                          &c);
    return c;
}

bool sim_is_moving(const struct sim *s, size_t k, const char *app_id)
{
    return count_moves(s, k, app_id).of_state[MU_MOVE_RUNNING] > 0;
}

static void take_daemon(void *arg, const void *row)
{
    *(const struct mu_app **)arg = ((const struct mu_app_row *)row)->app;
}

static void check_daemons(struct sim *s, size_t k)
{
    const struct mu_app *shown = NULL, *stored = NULL;
    const struct scheduler *scheduler = s->masters[k].scheduler;
    (void)scheduler_query(scheduler, &s->now, MU_Q_APPS, DAEMON, take_daemon, &shown);
    struct scheduler_record rec = {0};
    const struct mu_buf *value = mu_omap_get(&s->shared[1].map, "apps" DAEMON);
    if (value == NULL || shown == NULL ||
        scheduler_record_decode("apps" DAEMON, value->data, value->len, &rec, NULL) < 0) {
        return;
    }
    stored = rec.app;
    size_t all = 0;
    for (size_t i = 0; i < s->agent_count; i++) {
        size_t wanted = stored->instances > 0 &&
                        (i % 2 == 0 || strcmp(stored->constraints[0].value, "r.") == 0);
        all += wanted;
        if (count_daemons(s, i, NULL) != wanted ||
            count_daemons(s, i, stored->cmd) != wanted) {
            sim_fail(s, "agent %zu runs %zu instances of " DAEMON ", not %zu of '%s'", i,
                     count_daemons(s, i, NULL), wanted, stored->cmd);
        }
    }
    if (shown->instances != all) {
        sim_fail(s, DAEMON " shows %u instances on %zu hosts", shown->instances, all);
    }
    scheduler_record_release(&rec);
}

void sim_placement_check_end(struct sim *s)
{
    size_t k = sim_ready(s);
    if (!sim_has_placement(s) || k == MASTERS_MAX) {
        return;
    }
    check_daemons(s, k);
    size_t before = s->planned_moves;
    give_command(s, k, &(struct mu_command_request){.type = MU_CMD_REBALANCE});
    sim_run_until(s, s->now.mono_ms + 900000);
    struct move_counts c = count_moves(s, k, NULL);
    if (c.of_state[MU_MOVE_PLANNED] + c.of_state[MU_MOVE_RUNNING] > 0) {
        sim_fail(s, "a rebalancing does not end");
    }
    bool is_whole = s->planned_moves > before && c.of_state[MU_MOVE_GIVEN_UP] == 0;
    before = s->planned_moves;
    give_command(s, k,
                 &(struct mu_command_request){.type = MU_CMD_REBALANCE, .dry_run = true});
    sim_run_until(s, s->now.mono_ms + 1000);
    if (is_whole && s->planned_moves > before) {
        sim_fail(s, "a second rebalancing would move instances again");
    }
    sim_check_end(s);
}
