/* Apps that run on every host, the spreading and rebalancing of other apps, and the
 * reasons about fixed ports. */
#include "world.h"

#include "apps/app_failover.h"
#include "interfaces/host_memory.h"
#include "machine/launch/spread.h"
#include "machine/moves/balance.h"
#include "machine/moves/crowding.h"

#define MINUTE_MS 60000u

static void tell_host(struct world *w, size_t agent)
{
    fake_host_state(w, agent);
    world_run(w);
}

static void join(struct world *w, size_t agent)
{
    fake_reachable(w, agent);
    world_settle(w);
}

/* Open a world with the first `hosts` agents. */
static void open_with(struct world *w, size_t hosts)
{
    world_open(w);
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        w->agents[i].is_up = w->agents[i].is_known = i < hosts;
    }
    w->cfg.query_master = fake_list_agents;
    w->cfg.explain_arg = w;
    world_crash(w);
    world_run(w);
}

static void put_and_wait(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put(w, a);
    world_run(w);
    assert_ok(w, c);
    world_advance(w, 10000);
}

static struct mu_app *daemon_of(const char *cmd)
{
    struct mu_app *a = make_app("/d", 1);
    a->every_host = true;
    set_text(&a->cmd, cmd);
    return a;
}

/* One digit for each agent: its live tasks with this command. */
static const char *spread(struct world *w, const char *cmd)
{
    static char text[WORLD_AGENTS + 1];
    memset(text, '0', WORLD_AGENTS);
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        if (!mu_task_state_is_terminal(t->state) &&
            strcmp(t->info->command.value, cmd) == 0) {
            text[t->agent]++;
        }
    }
    return text;
}

static void set_resources(struct world *w, size_t agent, const char *text)
{
    mu_resources_release(&w->agents[agent].total);
    assert_int_equal(mu_resources_parse(text, "*", &w->agents[agent].total, NULL), 0);
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("'%s' lacks '%s'", text, part);
    }
}

/* ---- everyHost ---- */

static void hosts_come_and_go_without_a_version(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 2);
    put_and_wait(&w, daemon_of("v1"));
    assert_string_equal(spread(&w, "v1"), "110");
    assert_int_equal(view_app(&w, "/d").instances, 2);
    join(&w, 2);
    assert_string_equal(spread(&w, "v1"), "111");
    assert_int_equal(view_app(&w, "/d").instances, 3);
    fake_unreachable(&w, 0);
    world_advance(&w, 30 * MINUTE_MS);
    assert_int_equal(view_app(&w, "/d").instances, 2);
    join(&w, 0);
    assert_int_equal(view_app(&w, "/d").running, 3);
    assert_int_equal(w.launched, 3);
    assert_int_equal(w.kills, 0);
    assert_int_equal(view_count(&w, MU_Q_APP_VERSIONS, "/d"), 1);
    world_close(&w);
}

static void only_suspending_and_resuming_change_the_instances(void **state)
{
    static const struct {
        uint32_t sent;
        int status;
        const char *spread;
    } steps[] = {{3, 0, "111"},
                 {1, 0, "111"},
                 {2, MU_E_INVALID, "111"},
                 {0, 0, "000"},
                 {3, MU_E_INVALID, "000"},
                 {1, 0, "111"}};
    struct world w;
    (void)state;
    open_with(&w, 3);
    put_and_wait(&w, daemon_of("v1"));
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        struct mu_app *a = daemon_of("v1");
        a->instances = steps[i].sent;
        uint64_t c = world_put(&w, a);
        world_settle(&w);
        assert_int_equal(world_reply(&w, c)->status, steps[i].status);
        assert_string_equal(spread(&w, "v1"), steps[i].spread);
    }
    assert_int_equal(view_count(&w, MU_Q_APP_VERSIONS, "/d"), 3);
    uint64_t c = world_ids(&w, MU_CMD_TASKS_KILL, fake_nth(&w, "/d", 0), false, true);
    world_run(&w);
    assert_int_equal(world_reply(&w, c)->status, MU_E_INVALID);
    assert_has(world_reply(&w, c)->text, "has 'everyHost'");
    world_close(&w);
}

static void an_app_without_hosts_is_not_suspended_by_its_own_definition(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 2);
    struct mu_app *a = daemon_of("v1");
    add_constraint(a, "hostname", MU_OP_IS, "typo");
    put_and_wait(&w, a);
    a = daemon_of("v1");
    a->instances = view_app(&w, "/d").instances;
    assert_int_equal(a->instances, 0);
    add_constraint(a, "hostname", MU_OP_IS, "h1");
    put_and_wait(&w, a);
    assert_string_equal(spread(&w, "v1"), "010");
    world_close(&w);
}

static size_t fewest_running, most_on_a_host;

static void watch_daemons(struct world *w)
{
    size_t on[WORLD_AGENTS] = {0}, running = fake_count(w, "/d", true, NULL);
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        on[t->agent] += !mu_task_state_is_terminal(t->state);
        most_on_a_host = on[t->agent] > most_on_a_host ? on[t->agent] : most_on_a_host;
    }
    fewest_running = running < fewest_running ? running : fewest_running;
}

static void an_update_goes_host_by_host_also_across_a_failover(void **state)
{
    static const struct {
        uint32_t min_ppm;
        size_t fewest;
    } t[] = {{1000000, 2}, {300000, 1}, {0, 0}};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(t) * 8; i++) {
        struct world w;
        open_with(&w, 3);
        put_and_wait(&w, daemon_of("v1"));
        struct mu_app *a = daemon_of("v2");
        a->upgrade.min_health_ppm = t[i / 8].min_ppm;
        fewest_running = 3;
        most_on_a_host = 0;
        w.watch = watch_daemons;
        w.kill_takes_ms = 300;
        w.crash_at = i % 8 == 0 ? 0 : w.durable + i % 8;
        (void)world_put(&w, a);
        world_advance(&w, MINUTE_MS);
        assert_string_equal(spread(&w, "v2"), "111");
        assert_false(view_deployment(&w).found);
        assert_true(i % 8 == 0 ? fewest_running == t[i / 8].fewest
                               : fewest_running >= t[i / 8].fewest);
        assert_int_equal(most_on_a_host, 1);
        world_close(&w);
    }
}

static void a_new_leader_waits_for_the_host_whose_instance_has_just_ended(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 3);
    put_and_wait(&w, daemon_of("v1"));
    w.offer_nothing = true;
    put_and_wait(&w, daemon_of("v2"));
    size_t empty = strcspn(spread(&w, "v1"), "0");
    w.agents[empty].is_known = false;
    world_crash(&w);
    world_advance(&w, 10000);
    assert_int_equal(w.kills, 1);
    assert_has(view_deployment(&w).waiting_for, "agents may still return");
    w.offer_nothing = false;
    fake_reachable(&w, empty);
    world_advance(&w, MINUTE_MS);
    assert_string_equal(spread(&w, "v2"), "111");
    world_close(&w);
}

static void a_bad_version_takes_one_host_and_a_cancel_stops_it(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 3);
    put_and_wait(&w, daemon_of("v1"));
    w.auto_run = false;
    put_and_wait(&w, daemon_of("v2"));
    assert_int_equal(fake_count(&w, "/d", true, "v1"), 2);
    (void)world_ids(&w, MU_CMD_DEPLOYMENT_STOP, view_deployment(&w).id, true, false);
    fake_update(&w, fake_nth(&w, "/d", 2), MU_TASK_RUNNING);
    world_advance(&w, MINUTE_MS);
    assert_int_equal(fake_count(&w, "/d", true, "v1"), 2);
    world_close(&w);
}

static void an_instance_stays_until_its_host_has_fetched_the_successor(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 3);
    put_and_wait(&w, daemon_of("v1"));
    struct mu_app *a = daemon_of("v2");
    (void)mu_uris_add(&a->fetch, "http://files/a");
    w.prepared_state = MU_TASK_STAGING;
    w.prepared_text = "downloading";
    put_and_wait(&w, a);
    assert_int_equal(w.kills, 0);
    assert_has(view_deployment(&w).waiting_for, "until the new version is fetched");
    fewest_running = 3;
    w.watch = watch_daemons;
    w.prepared_state = MU_TASK_FINISHED;
    world_advance(&w, MINUTE_MS);
    assert_string_equal(spread(&w, "v2"), "111");
    assert_int_equal(fewest_running, 2);
    world_close(&w);
}

static void a_release_ends_by_itself_beside_a_closed_host(void **state)
{
    enum { GOOD, CRASHES, NEVER_RUNS, MATCHES_NO_HOST, KINDS };
    (void)state;
    for (int kind = 0; kind < KINDS; kind++) {
        struct world w;
        open_with(&w, 3);
        put_and_wait(&w, daemon_of("v1"));
        w.agents[2].is_drained = true;
        tell_host(&w, 2);
        struct mu_app *a = daemon_of("v2");
        a->release = (struct mu_release_policy){
            .is_set = true, .watch_ms = 30000, .deadline_ms = MINUTE_MS};
        if (kind == MATCHES_NO_HOST) {
            add_constraint(a, "hostname", MU_OP_IS, "typo");
        }
        w.auto_run = kind != NEVER_RUNS;
        put_and_wait(&w, a);
        assert_true(view_deployment(&w).found);
        w.auto_run = true;
        if (kind == CRASHES) {
            fake_update(&w, fake_nth(&w, "/d", 2), MU_TASK_FAILED);
        }
        world_advance(&w, 3 * MINUTE_MS);
        assert_false(view_deployment(&w).found);
        assert_string_equal(spread(&w, "v1"), kind == GOOD ? "001" : "111");
        assert_string_equal(spread(&w, "v2"), kind == GOOD ? "110" : "000");
        assert_true(kind != MATCHES_NO_HOST || w.kills == 0);
        world_close(&w);
    }
}

static void a_new_leader_goes_on_when_all_agents_are_back(void **state)
{
    struct world w;
    struct mu_msg all_back;
    (void)state;
    open_with(&w, 3);
    put_and_wait(&w, daemon_of("v1"));
    (void)world_put(&w, daemon_of("v2"));
    world_run(&w);
    world_crash(&w);
    world_advance(&w, 3000);
    assert_true(view_deployment(&w).found);
    mu_msg_init(&all_back, MU_MSG_HOST_STATE);
    MU_VEC_PUSH(&w.inbox, all_back);
    world_advance(&w, 4000);
    assert_string_equal(spread(&w, "v2"), "111");
    world_close(&w);
}

static void a_release_that_turns_the_member_off_waits_for_no_canary(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 3);
    put_and_wait(&w, daemon_of("v1"));
    struct mu_app *a = make_app("/d", 2);
    a->release = (struct mu_release_policy){
        .is_set = true, .canaries = 1, .watch_ms = 1000, .deadline_ms = MINUTE_MS};
    put_and_wait(&w, a);
    assert_int_equal(fake_count(&w, "/d", true, "sleep 1000"), 2);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void hosts_that_miss_an_update_catch_up(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 3);
    put_and_wait(&w, daemon_of("v1"));
    fake_unreachable(&w, 0);
    w.agents[1].is_drained = true; /* no inverse offer: it is only deactivated */
    tell_host(&w, 1);
    put_and_wait(&w, daemon_of("v2"));
    assert_false(view_deployment(&w).found);
    assert_string_equal(spread(&w, "v1"), "110");
    fake_reachable(&w, 0);
    fake_reactivate(&w, 1);
    world_advance(&w, MINUTE_MS);
    assert_string_equal(spread(&w, "v2"), "111");
    assert_string_equal(spread(&w, "v1"), "000");
    world_close(&w);
}

static void a_full_host_is_named(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 2);
    set_resources(&w, 0, "cpus:0.05;mem:100");
    put_and_wait(&w, daemon_of("v1"));
    assert_string_equal(spread(&w, "v1"), "010");
    assert_has(view_deployment(&w).waiting_for,
               "1 to launch: cpus: an instance needs 0.1, but h0 offers 0.05");
    w.offer_nothing = true;
    world_crash(&w);
    world_run(&w);
    assert_has(view_queue(&w, "/d").waiting_for, "no offer of h0: the host is full");
    world_close(&w);
}

static void it_leaves_a_drained_host_last(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 1);
    put_and_wait(&w, daemon_of("v1"));
    put_and_wait(&w, make_app("/a", 1));
    w.agents[0].has_others = true;
    fake_drain(&w, 0);
    world_advance(&w, MINUTE_MS);
    w.agents[0].has_others = false;
    tell_host(&w, 0);
    assert_string_equal(view_task(&w, fake_nth(&w, "/d", 0)).waiting_for,
                        "the other tasks of its host to stop");
    w.agents[0].has_others = true;
    tell_host(&w, 0);
    join(&w, 1);
    assert_string_equal(spread(&w, "sleep 1000"), "010");
    assert_string_equal(spread(&w, "v1"), "110");
    w.agents[0].has_others = false;
    tell_host(&w, 0);
    assert_string_equal(spread(&w, "v1"), "010");
    assert_int_equal(view_app(&w, "/d").instances, 1);
    fake_reactivate(&w, 0);
    world_settle(&w);
    assert_string_equal(spread(&w, "v1"), "110");
    /* Now only the end of the other task wakes the app. */
    w.kill_takes_ms = 5000;
    fake_drain(&w, 1);
    world_advance(&w, 8000);
    assert_string_equal(spread(&w, "sleep 1000"), "100");
    assert_string_equal(spread(&w, "v1"), "110");
    world_advance(&w, 5000);
    assert_string_equal(spread(&w, "v1"), "100");
    world_close(&w);
}

static void late_agents_lose_nothing_after_a_failover(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 3);
    put_and_wait(&w, daemon_of("v1"));
    w.agents_away_ms = MINUTE_MS;
    world_crash(&w);
    world_advance(&w, MINUTE_MS / 2);
    assert_int_equal(view_app(&w, "/d").instances, 3);
    world_advance(&w, 10 * MINUTE_MS);
    assert_int_equal(w.kills, 0);
    assert_int_equal(w.launched, 3);
    world_close(&w);
}

static void the_member_is_turned_on_and_off_under_running_instances(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 1);
    put_and_wait(&w, make_app("/d", 3));
    join(&w, 1);
    put_and_wait(&w, daemon_of("sleep 1000"));
    assert_string_equal(spread(&w, "sleep 1000"), "110");
    assert_int_equal(w.launched, 4);
    put_and_wait(&w, make_app("/d", 2));
    join(&w, 2);
    assert_string_equal(spread(&w, "sleep 1000"), "110");
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

/* ---- the planner ---- */

enum twist { PLAIN, UNIQUE_RACK, GROUPED, FIXED_PORT, OWN_ROLE, CLOSED };

static struct mu_app *twisted_app(enum twist twist, size_t count)
{
    struct mu_app *a = make_app("/a", (uint32_t)count);
    a->cpus_milli = 1000;
    if (twist == UNIQUE_RACK || twist == GROUPED) {
        add_constraint(a, "rack", twist == GROUPED ? MU_OP_GROUP_BY : MU_OP_UNIQUE, NULL);
    }
    a->require_ports = twist == FIXED_PORT;
    mu_app_add_port(a)->port = 31000;
    return a;
}

/* Each digit of `instances` is the host of an instance with 1 CPU. The hosts have 8 CPUs,
 * and `others` says how many of them other apps use. The last two share a rack. */
static void plan_once(enum twist twist, const char *others, char *instances)
{
    struct mu_offer offers[3] = {0};
    struct balance_host hosts[3] = {0};
    struct balance_instance all[8];
    struct balance *b = MU_NEW(struct balance);
    *b = (struct balance){.role = "*",
                          .hosts = hosts,
                          .host_count = 3,
                          .instances = all,
                          .instance_count = strlen(instances)};
    struct mu_app *a = twisted_app(twist, b->instance_count);
    for (size_t i = 0; i < 3; i++) {
        int used = others[i] - '0';
        for (size_t k = 0; k < b->instance_count; k++) {
            all[k] = (struct balance_instance){a, "t", (size_t)(instances[k] - '0'), 0};
            used += all[k].from == i;
        }
        bool is_odd = i == 1;
        const char *role = is_odd && twist == OWN_ROLE ? "other" : "*";
        mu_auto_free char *left =
            mu_xasprintf("cpus:%d;mem:9999;ports:[%d-31009]", 8 - used, 31000 + is_odd);
        offers[i].hostname = mu_xasprintf("h%zu", i);
        mu_pairs_add(&offers[i].attributes, "rack", i == 0 ? "a" : "b");
        hosts[i] =
            (struct balance_host){&offers[i], !(is_odd && twist == CLOSED), {0}, 0, 0};
        assert_int_equal(mu_resources_parse("cpus:8;mem:9999;ports:[31000-31009]", role,
                                            &offers[i].resources, NULL),
                         0);
        assert_int_equal(mu_resources_parse(left, role, &hosts[i].free, NULL), 0);
    }
    balance_plan(b);
    for (size_t k = 0; k < b->move_count; k++) {
        instances[b->moves[k]] = (char)('0' + all[b->moves[k]].to);
    }
    for (size_t i = 0; i < 3; i++) {
        mu_offer_release(&offers[i]);
        mu_resources_release(&hosts[i].free);
    }
    mu_app_unref(a);
    free(b);
}

static void the_plan_is_small_obeys_the_app_and_converges(void **state)
{
    static const struct {
        enum twist twist;
        const char *others, *before, *after;
    } t[] = {
        {PLAIN, "000", "000000", "121200"}, {PLAIN, "000", "0012", "0012"},
        {PLAIN, "000", "0", "0"},           {PLAIN, "401", "0", "1"},
        {PLAIN, "606", "01", "01"}, /* two instances do not gather on a host */
        {PLAIN, "401", "01", "21"},         {UNIQUE_RACK, "401", "01", "01"},
        {GROUPED, "401", "01", "01"},       {GROUPED, "440", "01", "02"},
        {FIXED_PORT, "401", "0", "2"},      {OWN_ROLE, "401", "0", "2"},
        {CLOSED, "401", "0", "2"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(t); i++) {
        char places[9];
        (void)snprintf(places, sizeof(places), "%s", t[i].before);
        for (int run = 0; run < 2; run++) {
            plan_once(t[i].twist, t[i].others, places);
            if (strcmp(places, t[i].after) != 0) {
                fail_msg("row %zu, run %d: %s", i, run, places);
            }
        }
    }
}

static void apps_with_data_on_their_host_never_move(void **state)
{
    (void)state;
    for (int kind = 0; kind < 7; kind++) {
        struct mu_app *a = make_app("/a", 2);
        if (kind <= 1) {
            (void)mu_volumes_add(&a->volumes, "/data", "/srv", kind == 0);
        } else if (kind == 2) {
            (void)mu_app_add_disk(a);
        } else if (kind == 3) {
            mu_pairs_add(&a->parameters, "mount", "source=data,target=/data");
        } else if (kind == 4) {
            mu_external_volumes_add(&a->externals)->is_shared = true;
        }
        a->every_host = kind == 5;
        a->upgrade.max_over_ppm = kind == 6 ? 0 : a->upgrade.max_over_ppm;
        assert_int_equal(balance_may_move(a), kind == 0);
        mu_app_unref(a);
    }
}

/* ---- the moves ---- */

static void put_move(void *arg, const void *data)
{
    const struct mu_move_row *row = data;
    (void)mu_buf_printf(arg, "%s:%c%s%s ", row->to_host, "prdg"[row->state],
                        row -> why != NULL ? " " : "", row->why != NULL ? row->why : "");
}

static const char *moves_of(struct world *w)
{
    clear_log(w);
    (void)scheduler_query(w->s, &w->now, MU_Q_MOVES, NULL, put_move, &w->log);
    return mu_buf_str(&w->log);
}

static int rebalance(struct world *w, bool is_dry_run)
{
    uint64_t c = world_command(
        w, &(struct mu_command_request){.struct_size = sizeof(struct mu_command_request),
                                        .type = MU_CMD_REBALANCE,
                                        .dry_run = is_dry_run});
    world_run(w);
    return world_reply(w, c)->status;
}

/* Agent 0 has three instances of /d, and the other agents have joined later. */
static void open_lopsided(struct world *w, uint32_t min_ppm, uint32_t over_ppm)
{
    struct mu_app *a = make_app("/d", 3);
    a->upgrade = (struct mu_upgrade_strategy){min_ppm, over_ppm};
    open_with(w, 1);
    put_and_wait(w, a);
    join(w, 1);
    join(w, 2);
}

static void moves_reach_their_hosts_within_the_strategy(void **state)
{
    (void)state;
    for (uint32_t is_tight = 0; is_tight <= 1; is_tight++) {
        struct world w;
        open_lopsided(&w, is_tight ? 500000 : 1000000, is_tight ? 0 : 1000000);
        assert_int_equal(rebalance(&w, true), 0);
        assert_int_equal(w.launched, 3);
        fewest_running = 3;
        w.watch = watch_daemons;
        assert_int_equal(rebalance(&w, false), 0);
        assert_int_equal(rebalance(&w, false), MU_E_CONFLICT);
        world_advance(&w, 10000);
        assert_string_equal(moves_of(&w), "h1:d h2:d ");
        assert_int_equal(fewest_running, 3 - is_tight);
        assert_int_equal(rebalance(&w, false), 0);
        world_advance(&w, 10000);
        assert_string_equal(spread(&w, "sleep 1000"), "111");
        assert_int_equal(w.launched, 5);
        world_close(&w);
    }
}

static void a_move_that_cannot_finish_leaves_the_old_instance(void **state)
{
    static const char *const reasons[] = {"h1:g h1 has offered no capacity for 60 s",
                                          "h1:g its replacement on h1 has exited",
                                          "h1:g its replacement on h1 was not up",
                                          "h1:g h1 takes no tasks any more",
                                          "h1:g a deployment has changed the app",
                                          ""};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(reasons); i++) {
        struct world w;
        open_lopsided(&w, 1000000, 1000000);
        w.cfg.launch_timeout_ms = w.cfg.launch_confirm_timeout_ms = 60 * MINUTE_MS;
        world_crash(&w);
        world_advance(&w, MINUTE_MS);
        mu_auto_free char *first = mu_xstrdup(fake_nth(&w, "/d", 0));
        w.offer_nothing = i == 0 || i == 3 || i == 4;
        w.run_state = i == 1 ? 'f' : 0;
        w.auto_run = i != 2;
        assert_int_equal(rebalance(&w, false), 0);
        if (i == 3) {
            fake_unreachable(&w, 1);
        } else if (i == 4) {
            (void)world_put(&w, make_app("/d", 4));
        } else if (i == 5) {
            world_crash(&w);
        }
        world_advance(&w, 30 * MINUTE_MS);
        assert_has(moves_of(&w), reasons[i]);
        assert_string_equal(spread(&w, "sleep 1000"), "300");
        assert_true(view_task(&w, first).found);
        assert_string_equal(view_task(&w, first).waiting_for, "");
        world_close(&w);
    }
}

static int
list_full_role(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    if (type != MU_Q_ROLES) {
        return fake_list_agents(arg, type, key, cb, cb_arg);
    }
    struct mu_resources one = {0};
    assert_int_equal(mu_resources_parse("cpus:1", "*", &one, NULL), 0);
    cb(cb_arg, &(struct mu_role_row){
                   .name = "*", .limit = &one, .allocated = &one, .reserved = &one});
    mu_resources_release(&one);
    return 1;
}

static void a_move_names_the_quota_that_holds_it_back(void **state)
{
    struct world w;
    (void)state;
    open_lopsided(&w, 1000000, 1000000);
    w.cfg.query_master = list_full_role;
    world_crash(&w);
    world_advance(&w, MINUTE_MS);
    w.offer_nothing = true;
    assert_int_equal(rebalance(&w, false), 0);
    assert_has(moves_of(&w), "than the quota allows (role *: limit 1, 2 in use)");
    world_close(&w);
}

static void a_scheduler_apart_from_its_master_refuses_both(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    w.cfg.has_remote_master = true;
    w.cfg.query_master = fake_list_agents;
    w.cfg.explain_arg = &w;
    world_crash(&w);
    uint64_t c = world_put(&w, daemon_of("v1"));
    world_run(&w);
    assert_has(world_reply(&w, c)->text, "'everyHost' cannot work here");
    assert_int_equal(rebalance(&w, true), MU_E_UNSUPPORTED);
    world_close(&w);
}

/* ---- fixed ports ---- */

static struct mu_app *app_on_port(uint16_t port, const char *cmd, uint32_t instances)
{
    struct mu_app *a = make_app("/a", instances);
    set_text(&a->cmd, cmd);
    a->require_ports = true;
    mu_app_add_port(a)->port = port;
    return a;
}

static void a_missing_port_is_explained(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 2);
    put_and_wait(&w, app_on_port(31005, "v1", 2));
    put_and_wait(&w, app_on_port(31005, "v2", 2));
    assert_has(view_queue(&w, "/a").waiting_for,
               "an old instance of this app has it. To let old instances stop first, set "
               "\"upgradeStrategy\": {\"minimumHealthCapacity\": 0.5,");
    struct mu_app *a = app_on_port(31005, "v2", 2);
    a->upgrade = (struct mu_upgrade_strategy){500000, 0};
    (void)world_put_forced(&w, a);
    world_advance(&w, MINUTE_MS);
    assert_string_equal(spread(&w, "v2"), "110");
    put_and_wait(&w, app_on_port(31005, "v2", 3));
    assert_has(view_queue(&w, "/a").waiting_for, "another instance of this app has it");
    (void)world_put_forced(&w, app_on_port(6379, "v2", 1));
    world_advance(&w, MINUTE_MS);
    assert_has(view_queue(&w, "/a").waiting_for, "this one offers 31000 to ");
    assert_has(view_queue(&w, "/a").waiting_for, "\"expose\": [{\"public\": 6379}]");
    world_close(&w);
}

/* ---- spreading. The fake master sends each offer in a message of its own. ---- */

static struct mu_app *web_of(const char *cmd, uint32_t instances)
{
    struct mu_app *a = make_app("/web", instances);
    a->cpus_milli = 100;
    a->mem_milli = 32000;
    set_text(&a->cmd, cmd);
    return a;
}

static struct mu_app *with_volume(struct mu_app *a)
{
    *mu_app_add_disk(a) = (struct mu_persistent_volume){
        .container_path = mu_xstrdup("d"), .disk = MU_DISK_ROOT, .size_milli = 10000};
    a->upgrade = (struct mu_upgrade_strategy){0};
    a->unreachable.disabled = true;
    return a;
}

static struct mu_app *with_rule(struct mu_app *a, uint32_t op, const char *value)
{
    *mu_app_add_constraint(a) =
        (struct mu_constraint){mu_xstrdup("hostname"), op, mu_xstrdup(value)};
    return a;
}

static void fail_task_on(struct world *w, size_t agent)
{
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        if (t->agent == agent && !mu_task_state_is_terminal(t->state)) {
            fake_update(w, e->key, MU_TASK_FAILED);
            return;
        }
    }
}

/* Run the app on the first host, and then let the others join. */
static void open_on_one_host(struct world *w, struct mu_app *a)
{
    open_with(w, 1);
    put_and_wait(w, a);
    join(w, 1);
    join(w, 2);
}

static void a_waiting_instance_names_the_drained_host(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 2);
    fake_drain(&w, 0);
    put_and_wait(&w, with_volume(web_of("v1", 1)));
    fake_drain(&w, 1);
    put_and_wait(&w, make_app("/a", 1));
    assert_has(view_queue(&w, "/web").waiting_for, "'muster node undrain h1'");
    assert_has(view_queue(&w, "/a").waiting_for, "'muster node undrain h0'");
    assert_has(view_deployment(&w).waiting_for, "h0 is drained");
    world_close(&w);
}

static void scaling_crashes_and_drains_fill_the_emptiest_hosts(void **state)
{
    struct world w;
    (void)state;
    open_on_one_host(&w, web_of("v1", 4));
    put_and_wait(&w, web_of("v1", 6));
    assert_string_equal(spread(&w, "v1"), "411");
    put_and_wait(&w, web_of("v1", 12));
    assert_string_equal(spread(&w, "v1"), "444");
    fail_task_on(&w, 2);
    world_advance(&w, 10000);
    assert_string_equal(spread(&w, "v1"), "444");
    fake_drain(&w, 1);
    world_advance(&w, 10000);
    assert_string_equal(spread(&w, "v1"), "606");
    world_close(&w);
}

static void each_kind_of_release_spreads(void **state)
{
    static const struct {
        struct mu_upgrade_strategy upgrade;
        uint32_t canaries;
        bool fetches;
    } rows[] = {
        {.upgrade = {1000000, 1000000}},
        {.upgrade = {1000000, 1000000}, .canaries = 1},
        {.upgrade = {500000, 0}},
        {.upgrade = {500000, 0}, .fetches = true},
        {.upgrade = {0, 0}, .fetches = true},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct world w;
        open_on_one_host(&w, web_of("v1", 3));
        struct mu_app *next = web_of("v2", 3);
        next->upgrade = rows[i].upgrade;
        next->release = (struct mu_release_policy){
            .is_set = true, .canaries = rows[i].canaries, .deadline_ms = MINUTE_MS};
        if (rows[i].fetches) {
            (void)mu_uris_add(&next->fetch, "http://files/a");
        }
        w.prepared_state = MU_TASK_FINISHED;
        put_and_wait(&w, next);
        assert_string_equal(spread(&w, "v2"), "111");
        world_close(&w);
    }
}

static void stand_ins_spread_and_their_surplus_keeps_the_spread(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 3);
    struct mu_app *a = web_of("v1", 6);
    a->quick_failover = a->keeps_spread = true;
    put_and_wait(&w, a);
    w.agents[0].silence = MU_HOST_IS_SILENT | MU_HOST_SEEMS_DEAD;
    fake_host_state(&w, 0);
    world_advance(&w, 10000);
    assert_string_equal(spread(&w, "v1"), "233");
    w.agents[0].silence = 0;
    fake_host_state(&w, 0);
    world_advance(&w, MINUTE_MS);
    assert_string_equal(spread(&w, "v1"), "222");
    world_close(&w);
}

static uint32_t first_hosts_lack_memory(void *arg, const char *agent_id)
{
    const struct world *w = arg;
    if (strcmp(agent_id, w->agents[0].id.s) == 0) {
        return PLUG_MEMORY_LOW;
    }
    return strcmp(agent_id, w->agents[1].id.s) == 0 ? PLUG_MEMORY_TIGHT
                                                    : PLUG_MEMORY_AMPLE;
}

static void free_memory_only_breaks_ties(void **state)
{
    static const struct {
        uint32_t instances;
        bool is_pinned;
        const char *spread;
    } rows[] = {{1, false, "001"},
                {2, false, "011"},
                {3, false, "111"},
                {4, false, "112"},
                {2, true, "200"}};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct world w;
        open_with(&w, 3);
        w.cfg.memory_level = first_hosts_lack_memory;
        world_crash(&w);
        world_run(&w);
        struct mu_app *a = web_of("v1", rows[i].instances);
        put_and_wait(&w,
                     rows[i].is_pinned ? with_rule(a, MU_OP_LIKE, w.agents[0].host) : a);
        assert_string_equal(spread(&w, "v1"), rows[i].spread);
        world_close(&w);
    }
}

static void new_volumes_spread(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 3);
    put_and_wait(&w, with_volume(web_of("v1", 2)));
    assert_string_equal(spread(&w, "v1"), "110");
    put_and_wait(&w, with_volume(web_of("v1", 6)));
    assert_string_equal(spread(&w, "v1"), "222");
    world_close(&w);
}

static void no_launch_waits_for_a_host_that_is_full_or_forbidden(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 3);
    set_resources(&w, 1, "cpus:0.05;mem:1000");
    (void)world_put(&w, with_rule(web_of("v1", 3), MU_OP_UNLIKE, w.agents[2].host));
    world_run(&w);
    assert_string_equal(spread(&w, "v1"), "300");
    world_close(&w);
}

static void the_wait_for_an_offer_is_short_and_explained(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 2);
    w.agents[1].is_offered = true; /* to another framework */
    (void)world_put(&w, web_of("v1", 6));
    world_run(&w);
    assert_string_equal(spread(&w, "v1"), "300");
    assert_has(view_queue(&w, "/web").waiting_for, "a host with fewer instances");
    world_advance(&w, SPREAD_WAIT_MS + 100);
    assert_string_equal(spread(&w, "v1"), "600");
    world_close(&w);
}

static void a_host_where_starts_fail_loses_its_preference(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, 2);
    put_and_wait(&w, web_of("v1", 2));
    for (int i = 0; i < 100; i++) {
        fail_task_on(&w, 0);
        world_advance(&w, 200);
    }
    assert_string_equal(spread(&w, "v1"), "020");
    world_close(&w);
}

static void scaling_down_spares_the_youngest_only_with_keep_spread(void **state)
{
    static const uint32_t sizes[] = {5, 3};
    (void)state;
    for (int keeps = 0; keeps < 2; keeps++) {
        struct world w;
        open_on_one_host(&w, web_of("v1", 3));
        for (size_t i = 0; i < MU_COUNT_OF(sizes); i++) {
            struct mu_app *a = web_of("v1", sizes[i]);
            a->keeps_spread = keeps;
            put_and_wait(&w, a);
        }
        assert_string_equal(spread(&w, "v1"), keeps ? "111" : "300");
        /* Instances that were launched together are equally young. */
        put_and_wait(&w, web_of("v2", 9));
        put_and_wait(&w, web_of("v2", 3));
        assert_string_equal(spread(&w, "v2"), "111");
        world_close(&w);
    }
}

static void note_remedy(void *out, const struct crowded_app *app)
{
    *(enum crowding_remedy *)out = app->remedy;
}

static enum crowding_remedy advised(struct world *w)
{
    enum crowding_remedy remedy = CROWDING_STAYS;
    crowding_each(w->s, note_remedy, &remedy);
    return remedy;
}

static void advice_is_given_only_if_its_command_helps(void **state)
{
    struct mu_app *rigid = web_of("v1", 2);
    rigid->upgrade.max_over_ppm = 0;
    const struct {
        struct mu_app *app;
        enum crowding_remedy remedy;
    } rows[] = {
        {web_of("v1", 1), CROWDING_STAYS},
        {with_rule(web_of("v1", 2), MU_OP_CLUSTER, NULL), CROWDING_STAYS},
        {web_of("v1", 2), CROWDING_REBALANCE},
        {rigid, CROWDING_RESTART},
        {with_volume(web_of("v1", 2)), CROWDING_MOVE_VOLUME},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct world w;
        open_on_one_host(&w, rows[i].app);
        /* A move to one of these hosts makes the loads less even. */
        for (size_t k = 1; k < WORLD_AGENTS; k++) {
            set_resources(&w, k, "cpus:0.1;mem:100;disk:100;ports:[31000-31009]");
            tell_host(&w, k);
        }
        assert_int_equal(advised(&w), rows[i].remedy);
        if (rows[i].remedy == CROWDING_RESTART) {
            (void)world_ids(&w, MU_CMD_APP_RESTART, "/web", false, false);
        } else {
            assert_int_equal(rebalance(&w, false), 0);
        }
        world_advance(&w, 10000);
        if (rows[i].remedy == CROWDING_REBALANCE || rows[i].remedy == CROWDING_RESTART) {
            assert_null(strchr(spread(&w, "v1"), '2'));
            assert_int_equal(advised(&w), CROWDING_STAYS);
        }
        world_close(&w);
    }
}

/* ---- returned hosts ---- */

static void assert_three_run(struct world *w)
{
    assert_in_range(fake_count(w, "/web", true, NULL), 3, 4);
}

static void replicas_are_spread_once_when_a_host_returns(void **state)
{
    enum {
        REBOOT,
        UNDRAIN,
        FAILS,
        RELEASE,
        NEWCOMER,
        FAILOVER,
        UPGRADE,
        VOLUME,
        HOST_PATH,
        NEVER_TWICE,
        STOPS_FIRST,
        KINDS
    };
    (void)state;
    for (int kind = 0; kind < KINDS; kind++) {
        struct mu_app *a =
            kind == VOLUME ? with_volume(web_of("v1", 3)) : web_of("v1", 3);
        if (kind == HOST_PATH) {
            (void)mu_volumes_add(&a->volumes, "/data", "/srv", false);
        } else if (kind == NEVER_TWICE || kind == STOPS_FIRST) {
            a->upgrade = (struct mu_upgrade_strategy){.min_health_ppm = 500000};
            a->never_twice = a->unreachable.disabled = kind == NEVER_TWICE;
        }
        struct world w;
        open_with(&w, kind == UNDRAIN ? 2 : 1);
        if (kind == UNDRAIN) {
            fake_drain(&w, 1);
        }
        put_and_wait(&w, a);
        w.watch = assert_three_run;
        w.agents[1].has_returned = kind != NEWCOMER && kind != UPGRADE;
        w.agents[1].fails_at = kind == FAILS ? "v1" : NULL;
        if (kind == FAILOVER) {
            world_crash(&w);
        }
        if (kind == UNDRAIN) {
            fake_reactivate(&w, 1);
        } else {
            join(&w, 1);
        }
        if (kind == UPGRADE) {
            w.agents[1].silence = MU_HOST_IS_SILENT;
            tell_host(&w, 1);
            w.agents[1].silence = 0;
            tell_host(&w, 1);
        } else if (kind == RELEASE) {
            w.offer_nothing = true;
            put_and_wait(&w, web_of("v2", 3));
            world_advance(&w, 2 * MINUTE_MS);
            assert_string_equal(moves_of(&w), "");
            world_close(&w);
            continue;
        }
        world_advance(&w, 30 * MINUTE_MS);
        assert_string_equal(spread(&w, "v1"), kind <= UNDRAIN ? "210" : "300");
        assert_int_equal(w.launched, kind <= FAILS ? 4 : 3);
        world_close(&w);
    }
}

/* ---- neverTwice ---- */

static struct mu_app *never_twice_of(const char *cmd)
{
    struct mu_app *a = web_of(cmd, 1);
    a->never_twice = true;
    plug_forbid_overlap(a);
    return a;
}

static void assert_runs_once(struct world *w)
{
    assert_in_range(fake_count(w, "/web", false, NULL), 0, 1);
}

static void never_twice_holds_for_a_lost_host_a_release_and_a_drain(void **state)
{
    struct world w;
    (void)state;
    open_on_one_host(&w, web_of("v1", 1));
    w.watch = assert_runs_once;
    w.kill_takes_ms = 3000;
    put_and_wait(&w, never_twice_of("v1"));
    fake_unreachable(&w, 0);
    world_advance(&w, MINUTE_MS);
    put_and_wait(&w, never_twice_of("v2"));
    world_advance(&w, 30 * MINUTE_MS);
    assert_int_equal(w.launched, 1);
    join(&w, 0);
    world_advance(&w, MINUTE_MS);
    assert_int_equal(fake_count(&w, "/web", true, "v2"), 1);
    fake_drain(&w, fake_task(&w, fake_nth(&w, "/web", 0))->agent);
    world_advance(&w, MINUTE_MS);
    assert_int_equal(w.launched, 3);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hosts_come_and_go_without_a_version),
        cmocka_unit_test(only_suspending_and_resuming_change_the_instances),
        cmocka_unit_test(an_app_without_hosts_is_not_suspended_by_its_own_definition),
        cmocka_unit_test(an_update_goes_host_by_host_also_across_a_failover),
        cmocka_unit_test(a_new_leader_waits_for_the_host_whose_instance_has_just_ended),
        cmocka_unit_test(a_bad_version_takes_one_host_and_a_cancel_stops_it),
        cmocka_unit_test(an_instance_stays_until_its_host_has_fetched_the_successor),
        cmocka_unit_test(a_release_ends_by_itself_beside_a_closed_host),
        cmocka_unit_test(a_new_leader_goes_on_when_all_agents_are_back),
        cmocka_unit_test(a_release_that_turns_the_member_off_waits_for_no_canary),
        cmocka_unit_test(hosts_that_miss_an_update_catch_up),
        cmocka_unit_test(a_full_host_is_named),
        cmocka_unit_test(it_leaves_a_drained_host_last),
        cmocka_unit_test(late_agents_lose_nothing_after_a_failover),
        cmocka_unit_test(the_member_is_turned_on_and_off_under_running_instances),
        cmocka_unit_test(the_plan_is_small_obeys_the_app_and_converges),
        cmocka_unit_test(apps_with_data_on_their_host_never_move),
        cmocka_unit_test(moves_reach_their_hosts_within_the_strategy),
        cmocka_unit_test(a_move_that_cannot_finish_leaves_the_old_instance),
        cmocka_unit_test(a_move_names_the_quota_that_holds_it_back),
        cmocka_unit_test(a_scheduler_apart_from_its_master_refuses_both),
        cmocka_unit_test(a_missing_port_is_explained),
        cmocka_unit_test(a_waiting_instance_names_the_drained_host),
        cmocka_unit_test(scaling_crashes_and_drains_fill_the_emptiest_hosts),
        cmocka_unit_test(each_kind_of_release_spreads),
        cmocka_unit_test(stand_ins_spread_and_their_surplus_keeps_the_spread),
        cmocka_unit_test(new_volumes_spread),
        cmocka_unit_test(free_memory_only_breaks_ties),
        cmocka_unit_test(no_launch_waits_for_a_host_that_is_full_or_forbidden),
        cmocka_unit_test(the_wait_for_an_offer_is_short_and_explained),
        cmocka_unit_test(a_host_where_starts_fail_loses_its_preference),
        cmocka_unit_test(scaling_down_spares_the_youngest_only_with_keep_spread),
        cmocka_unit_test(advice_is_given_only_if_its_command_helps),
        cmocka_unit_test(replicas_are_spread_once_when_a_host_returns),
        cmocka_unit_test(never_twice_holds_for_a_lost_host_a_release_and_a_drain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
