/* A release must not break what worked before it, and must let good changes through.
 *
 * The command of an app names a program of the table `programs`. The fake agents report
 * what each program does, and a visitor looks for an instance twice a second. */
#include "releases_kit.h"

#include <muster/compose.h>
#include <muster/network.h>

#include "apps/port_check.h"
#include "launch/network.h"

enum { MAIN = 80, MOVED = 81, METRICS = 9100, DEADLINE_S = 150 };

/* The times are the seconds since the instance's start. */
static const struct program {
    const char *cmd;
    struct {
        uint16_t number;
        int at;
    } ports[2];
    const char *udp;
    int exits_at;
    uint32_t state;
    bool needs_db; /* it crashes, or with a check is unhealthy, while /db does not answer
                    */
} programs[] = {
    {"server", .ports = {{MAIN, 0}, {METRICS, 0}}},
    {"server 2", .ports = {{MAIN, 0}, {METRICS, 0}}},
    {"slow", .ports = {{MAIN, 100}, {METRICS, 100}}},
    {"slow after its metrics", .ports = {{MAIN, 7}, {METRICS, 0}}},
    {"very slow after its metrics", .ports = {{MAIN, 40}, {METRICS, 0}}},
    {"moved", .ports = {{MOVED, 2}, {METRICS, 0}}},
    {"without metrics", .ports = {{MAIN, 0}}},
    {"only metrics", .ports = {{METRICS, 0}}},
    {"undeclared", .ports = {{4000, 0}}},
    {"undeclared 2", .ports = {{4001, 3}}},
    {"ephemeral", .ports = {{40000, 0}}},
    {.cmd = "hung"},
    {.cmd = "hung 2"},
    {"udp", .udp = "53/udp"},
    {"udp 2", .udp = "53/udp"},
    {"exits with 0", .exits_at = 0, .state = MU_TASK_FINISHED},
    {"serves, then exits with 0", .ports = {{MAIN, 0}, {METRICS, 0}}, .exits_at = 12,
     .state = MU_TASK_FINISHED},
    {"crashes", .exits_at = 0, .state = MU_TASK_FAILED},
    {"crashes 2", .exits_at = 0, .state = MU_TASK_FAILED},
    {"crashes late", .exits_at = 15, .state = MU_TASK_FAILED},
    {"crashes late 2", .exits_at = 15, .state = MU_TASK_FAILED},
    {"client", .ports = {{MAIN, 0}, {METRICS, 0}}, .needs_db = true},
    {"client 2", .ports = {{MAIN, 0}, {METRICS, 0}}, .needs_db = true},
};

/* The shapes of a service. A blind agent cannot list ports, as one of version 0.5.0. */
enum { CHECK = 1, VOLUME = 2, REPLICAS = 4, OWN_PROXY = 8, BLIND = 16, SHAPES = 32 };

static struct world world, *const w = &world;
static struct {
    unsigned shape;
    int64_t half_seconds;
    struct mu_map started; /* task id -> its first half second, as int64_t */
    size_t set_checks;
    bool are_checks_wrong;  /* all health checks fail, although the programs work */
    bool have_servers_died; /* their containers live on */
    bool is_virtual;        /* the listings are empty */
    const char *hanging;    /* this program opens no port */
    uint16_t host_port;
    int failed_visits;
} scene;

/* ---- the agents ---- */

static bool no_obstacle(void *instance, const char *agent_id, struct mu_buf *text)
{
    (void)instance;
    (void)agent_id;
    (void)text;
    return false;
}

static void open_scene(unsigned shape)
{
    static const struct mu_network_host_calls calls = {.obstacle = no_obstacle};
    static struct launch_network network = {.hosts = &calls};
    memset(&scene, 0, sizeof(scene));
    scene.shape = shape;
    world_create(w);
    w->cfg.network = &network;
    w->has_wait_status = true;
    world_crash(w);
    world_run(w);
}

static void close_scene(void)
{
    mu_map_foreach (e, &scene.started) {
        free(e->value);
    }
    mu_map_release(&scene.started);
    world_close(w);
}

static const struct program *program_of(const struct fake_task *t)
{
    for (size_t i = 0; i < MU_COUNT_OF(programs); i++) {
        if (strcmp(programs[i].cmd, t->info->command.value) == 0) {
            return &programs[i];
        }
    }
    fail_msg("no program '%s'", t->info->command.value);
    return &programs[0];
}

static int age_of(const struct fake_task *t)
{
    int64_t *since = mu_map_get(&scene.started, t->info->id.s);
    if (since == NULL) {
        since = mu_xmemdup(&scene.half_seconds, sizeof(*since));
        mu_map_put(&scene.started, t->info->id.s, since);
    }
    return (int)((scene.half_seconds - *since) / 2);
}

static bool listens(const struct fake_task *t, uint16_t port)
{
    const struct program *p = program_of(t);
    bool runs = t->state == MU_TASK_RUNNING && !scene.have_servers_died &&
                (scene.hanging == NULL || strcmp(scene.hanging, p->cmd) != 0);
    for (size_t i = 0; runs && i < MU_COUNT_OF(p->ports); i++) {
        if (port != 0 && p->ports[i].number == port && age_of(t) >= p->ports[i].at) {
            return true;
        }
    }
    return false;
}

static bool is_of_app(const struct fake_task *t, const char *id)
{
    return strncmp(t->info->id.s, id + 1, strlen(id + 1)) == 0;
}

static bool db_answers(void)
{
    mu_map_foreach (e, &w->tasks) {
        if (is_of_app(e->value, "/db") && listens(e->value, MAIN)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the result has changed. */
static bool list_ports(const struct fake_task *t, struct mu_check_result *r)
{
    const struct program *p = program_of(t);
    MU_AUTO_BUF(body, 100);
    for (size_t i = 0; i < MU_COUNT_OF(p->ports); i++) {
        if (listens(t, p->ports[i].number) && !scene.is_virtual) {
            (void)mu_buf_printf(&body, "%u ", p->ports[i].number);
        }
    }
    (void)mu_buf_puts(&body, p->udp != NULL ? p->udp : "");
    bool is_new = r->body == NULL || strcmp(r->body, mu_buf_str(&body)) != 0;
    r->is_known = true;
    r->is_good = (scene.shape & BLIND) == 0;
    set_text(&r->body, r->is_good ? mu_buf_str(&body) : "");
    return is_new && (r->is_good || age_of(t) == 0);
}

static void report_checks(struct fake_task *t)
{
    const struct program *p = program_of(t);
    const char *id = t->info->id.s;
    /* Another leader has sent fewer checks. */
    if (t->results.count > t->checks.count) {
        mu_check_results_release(&t->results);
    }
    for (size_t i = 0; i < t->results.count; i++) {
        const struct mu_check *c = &t->checks.v[i];
        bool is_well = !(p->needs_db && !db_answers()) && !scene.are_checks_wrong;
        if (plug_is_listing(c)) {
            if (list_ports(t, &t->results.v[i])) {
                fake_update(w, id, MU_TASK_RUNNING);
            }
        } else if (c->purpose == MU_CHECK_GENERAL) {
            /* In the host's network, the program listens on its host port. */
            bool is_open = listens(t, c->port == scene.host_port ? MAIN : c->port);
            if (!t->results.v[i].is_known || is_open != t->results.v[i].is_good) {
                fake_check(w, id, i, is_open);
            }
        } else {
            fake_check(w, id, i, is_well); /* the check does not need the ports */
        }
    }
}

static void run_programs(void)
{
    if (scene.set_checks != w->set_checks) {
        scene.set_checks = w->set_checks;
        fake_upgrade(w, 0); /* the agents respond to SET_CHECKS */
        fake_upgrade(w, 1);
    }
    mu_map_foreach (e, &w->tasks) {
        struct fake_task *t = e->value;
        if (t->state != MU_TASK_RUNNING) {
            continue;
        }
        const struct program *p = program_of(t);
        if (p->state != 0 && age_of(t) >= p->exits_at) {
            fake_update(w, t->info->id.s, p->state);
        } else if (p->needs_db && t->info->checks.count == 0 && !db_answers()) {
            fake_update(w, t->info->id.s, MU_TASK_FAILED);
        } else {
            (void)age_of(t);
            report_checks(t);
        }
    }
    world_run(w);
}

/* ---- the visitor ---- */

struct visit {
    uint16_t port;
    bool is_served;
};

static void try_instance(void *arg, const void *data)
{
    struct visit *v = arg;
    const struct mu_app_task_row *row = data;
    const struct fake_task *t = fake_task(w, row->id);
    v->is_served |= t != NULL && !row->awaits_ports && listens(t, v->port);
}

static bool is_served(uint16_t port)
{
    struct visit v = {port, false};
    (void)scheduler_query(w->s, &w->now, MU_Q_APP_TASKS, "/a", try_instance, &v);
    return v.is_served;
}

static void pass(int seconds)
{
    for (int i = 0; i < 2 * seconds; i++) {
        run_programs();
        scene.failed_visits += !is_served(MAIN) && !is_served(MOVED);
        world_advance(w, 500);
        scene.half_seconds++;
    }
}

/* ---- the user ---- */

/* With `restart: always`. It declares these ports, or none for 0. */
static struct mu_app *
declaring(const char *id, const char *cmd, uint16_t first, uint16_t second)
{
    struct mu_app *a = version(id, cmd, 0);
    a->instances = scene.shape & REPLICAS ? 2 : 1;
    a->release.watch_ms = 5000;
    a->release.deadline_ms = (uint64_t)DEADLINE_S * 1000;
    a->is_private = a->has_container = a->may_end_at_start = true;
    a->container_type = MU_CONTAINER_DOCKER;
    a->image =
        mu_xstrdup("image@sha256:"
                   "0000000000000000000000000000000000000000000000000000000000000000");
    a->network_mode = MU_APP_NET_CONTAINER;
    mu_strings_add(&a->network_names, MU_PRIVATE_NETWORK);
    if (first != 0) {
        mu_app_add_mapping(a)->container_port = first;
    }
    if (second != 0) {
        mu_app_add_mapping(a)->container_port = second;
    }
    if (first != 0 && strcmp(id, "/a") == 0 && !(scene.shape & OWN_PROXY)) {
        mu_app_add_exposed(a)->public_port = 8000;
    }
    if (scene.shape & CHECK) {
        *mu_checks_add(&a->checks) = (struct mu_check){.purpose = MU_CHECK_HEALTH,
                                                       .protocol = MU_CHECK_COMMAND,
                                                       .command = mu_xstrdup("true"),
                                                       .interval_ms = 1000,
                                                       .max_failures = 3};
        a->when_unhealthy = MU_UNHEALTHY_KEEP;
    }
    if (scene.shape & VOLUME) {
        mu_auto_free char *mount =
            mu_xasprintf("type=volume,source=%s,target=/data", id + 1);
        mu_pairs_add(&a->parameters, "mount", mount);
        a->upgrade =
            (struct mu_upgrade_strategy){.min_health_ppm = a->instances > 1 ? 500000 : 0};
    }
    make_service(a);
    return a;
}

static struct mu_app *server(const char *cmd)
{
    return declaring("/a", cmd, MAIN, METRICS);
}

static struct mu_app *client(const char *cmd)
{
    struct mu_app *a = server(cmd);
    mu_strings_add(&a->dependencies, "/db");
    mu_app_add_depends_on(a, &(struct mu_dependency){.app_id = a->dependencies.v[0]});
    return a;
}

/* It stops before its successor starts. */
static struct mu_app *database(const char *cmd)
{
    struct mu_app *a = declaring("/db", cmd, MAIN, 0);
    a->instances = 1;
    a->upgrade = (struct mu_upgrade_strategy){0};
    return a;
}

static struct mu_app *worker(const char *cmd)
{
    return declaring("/worker", cmd, 0, 0);
}

/* b may be NULL. Returns the status. */
static int try_up(struct mu_app *a, struct mu_app *b)
{
    const struct mu_app *apps[] = {a, b};
    const struct mu_command_request c = {.struct_size = sizeof(c),
                                         .type = MU_CMD_APPS_PUT,
                                         .apps = apps,
                                         .app_count = b != NULL ? 2 : 1};
    uint64_t command = world_command(w, &c);
    world_run(w);
    mu_app_unref(a);
    mu_app_unref(b);
    return world_reply(w, command)->status;
}

static void up(struct mu_app *a, struct mu_app *b)
{
    if (try_up(a, b) != 0) {
        fail_msg("shape %u: the change waits for %s", scene.shape,
                 view_deployment(w).waiting_for);
    }
}

static void begin_with(struct mu_app *a, struct mu_app *b)
{
    up(a, b);
    pass(40);
    scene.failed_visits = 0;
}

static void copy_row(void *arg, const void *row)
{
    *(struct mu_app_row *)arg = *(const struct mu_app_row *)row;
}

/* Only the numbers and flags of the result are valid. */
static struct mu_app_row row_of(const char *id)
{
    struct mu_app_row row = {0};
    assert_int_equal(scheduler_query(w->s, &w->now, MU_Q_APPS, id, copy_row, &row), 1);
    return row;
}

static void copy_stall(void *arg, const void *row)
{
    *(uint32_t *)arg = ((const struct mu_deployment_row *)row)->stall;
}

static uint32_t stall(void)
{
    uint32_t found = MU_STALL_NONE;
    (void)scheduler_query(w->s, &w->now, MU_Q_DEPLOYMENTS, NULL, copy_stall, &found);
    return found;
}

/* The deployments are over, and only `cmd` runs. */
static void expect_version(const char *what, const char *cmd, bool may_fail_visits)
{
    const struct app_view a = view_app(w, "/a");
    const struct story story = story_of(w, "/a");
    if (strcmp(a.cmd, cmd) != 0 || a.deployments > 0 || count(w, cmd) != a.instances ||
        fake_count(w, "/a", false, NULL) != a.instances ||
        (scene.failed_visits > 0 && !may_fail_visits)) {
        fail_msg("%s, shape %u: %d failed visits. %s. %s %s", what, scene.shape,
                 scene.failed_visits, story.results, story.reason,
                 view_deployment(w).waiting_for);
    }
}

/* ---- the tables ---- */

static void a_bad_version_never_replaces_a_good_one(void **state)
{
    (void)state;
    static const struct {
        const char *cmd, *second;
        unsigned skipped; /* shapes */
        bool serves_a_while;
    } rows[] = {
        {.cmd = "hung"},
        {"hung", .second = "hung 2"},
        {"hung", .second = "crashes"},
        {.cmd = "crashes"},
        {.cmd = "exits with 0"},
        {"serves, then exits with 0", .serves_a_while = true},
        /* Nothing tells this from a closed debug port, and no old instance is left. */
        {"only metrics", .skipped = VOLUME},
        {"hung", .second = "only metrics", .skipped = VOLUME},
    };
    for (unsigned n = 0; n < SHAPES * MU_COUNT_OF(rows); n++) {
        size_t i = n / SHAPES;
        if (n % SHAPES & rows[i].skipped) {
            continue;
        }
        open_scene(n % SHAPES);
        begin_with(server("server"), NULL);
        up(server(rows[i].cmd), NULL);
        if (rows[i].second != NULL) {
            pass(20);
            world_crash(w);
            pass(20);
            up(server(rows[i].second), NULL);
        }
        pass(DEADLINE_S + 30);
        expect_version(rows[i].cmd, "server",
                       (scene.shape & VOLUME) || rows[i].serves_a_while);
        assert_true(is_served(MAIN));
        close_scene();
    }
}

static void a_good_change_needs_no_flag(void **state)
{
    (void)state;
    static const struct {
        const char *old, *new;
        uint16_t old_ports[2], new_ports[2];
        unsigned needed; /* shapes */
        uint16_t dropped;
    } rows[] = {
        {"server", "server 2", {MAIN, METRICS}, .new_ports = {MAIN, METRICS}},
        {"server", "slow", {MAIN, METRICS}, .new_ports = {MAIN, METRICS}},
        {"server",
         "slow after its metrics",
         {MAIN, METRICS},
         .new_ports = {MAIN, METRICS}},
        {"server", "moved", {MAIN, METRICS}, .new_ports = {MOVED, METRICS}},
        {"server", "without metrics", {MAIN, METRICS}, .new_ports = {MAIN}},
        {"server", "without metrics", {MAIN}, .new_ports = {MAIN}, .dropped = METRICS},
        {"server",
         "without metrics",
         {MAIN, METRICS},
         .new_ports = {MAIN, METRICS},
         .needed = VOLUME,
         .dropped = METRICS},
        {"only metrics", "hung", {METRICS}, .new_ports = {0}, .dropped = METRICS},
        /* Workers, and services that listen only on a socket file. */
        {"hung", "hung 2", {0}, .new_ports = {0}},
        {"hung", "hung 2", {MAIN}, .new_ports = {MAIN}},
        {"ephemeral", "hung", {0}, .new_ports = {0}},
        {"udp", "udp 2", {0}, .new_ports = {0}},
        {"undeclared", "undeclared 2", {0}, .new_ports = {0}, .dropped = 4000},
    };
    for (unsigned n = 0; n < SHAPES * MU_COUNT_OF(rows); n++) {
        size_t i = n / SHAPES;
        open_scene(n % SHAPES | rows[i].needed);
        begin_with(
            declaring("/a", rows[i].old, rows[i].old_ports[0], rows[i].old_ports[1]),
            NULL);
        bool is_site = is_served(MAIN);
        up(declaring("/a", rows[i].new, rows[i].new_ports[0], rows[i].new_ports[1]),
           NULL);
        pass(240);
        expect_version(rows[i].new, rows[i].new, !is_site || (scene.shape & VOLUME));
        if (!(scene.shape & BLIND)) {
            assert_int_equal(row_of("/a").dropped_port, rows[i].dropped);
        }
        close_scene();
    }
}

static void a_slow_database_undoes_nothing(void **state)
{
    (void)state;
    for (unsigned shape = 0; shape < SHAPES; shape++) {
        open_scene(shape);
        begin_with(client("client"), database("server"));
        up(client("client 2"), database("slow"));
        pass(200);
        expect_version("a slow database", "client 2", true);
        close_scene();
    }
}

static void an_outage_of_the_database_during_the_watch_undoes_nothing(void **state)
{
    (void)state;
    for (unsigned shape = 0; shape < SHAPES; shape++) {
        open_scene(shape);
        begin_with(client("client"), database("server"));
        up(client("client 2"), NULL);
        pass(3);
        w->offer_nothing = true;
        fake_update(w, fake_nth(w, "/db", 0), MU_TASK_FAILED);
        pass(5);
        w->offer_nothing = false;
        pass(120);
        expect_version("an outage", "client 2", true);
        close_scene();
    }
}

static void a_broken_neighbor_undoes_no_hotfix(void **state)
{
    (void)state;
    static const struct {
        const char *old, *new;
        int seconds; /* before the hotfix */
    } workers[] = {{"crashes", "crashes 2", 20},
                   {"crashes", "crashes 2", DEADLINE_S + 30},
                   {"crashes late", "crashes late 2", 60}};
    for (unsigned n = 0; n < SHAPES * MU_COUNT_OF(workers); n++) {
        size_t i = n / SHAPES;
        open_scene(n % SHAPES);
        up(server("server"), NULL);
        pass(10);
        /* Without a version to return to, the worker stays broken. */
        up(worker(workers[i].old), NULL);
        pass(workers[i].seconds);
        scene.failed_visits = 0;
        up(server("server 2"), worker(workers[i].new));
        pass(DEADLINE_S + 60);
        expect_version(workers[i].new, "server 2", scene.shape & VOLUME);
        assert_string_equal(view_app(w, "/worker").cmd, workers[i].new);
        assert_false(row_of("/worker").is_known_good);
        assert_false(row_of("/a").ended_unready);
        close_scene();
    }
}

/* ---- single rules ---- */

static void a_service_that_stays_broken_is_marked(void **state)
{
    (void)state;
    open_scene(0);
    begin_with(server("server"), worker("crashes"));
    up(server("server 2"), worker("crashes 2"));
    pass(20);
    assert_false(view_deployment(w).found);
    world_crash(w);
    assert_true(row_of("/worker").ended_unready);
    up(worker("hung"), NULL);
    pass(20);
    assert_false(row_of("/worker").ended_unready);
    close_scene();
}

static void a_neighbor_that_the_release_breaks_undoes_it(void **state)
{
    (void)state;
    open_scene(0);
    begin_with(server("server"), worker("hung"));
    up(server("server 2"), worker("crashes"));
    pass(60);
    expect_version("a new crash", "server", false);
    close_scene();
}

static void a_server_with_a_wrong_health_check_is_protected_too(void **state)
{
    (void)state;
    static const char *const cmds[] = {"crashes", "hung", "only metrics"};
    for (size_t i = 0; i < MU_COUNT_OF(cmds); i++) {
        open_scene(CHECK);
        scene.are_checks_wrong = true;
        begin_with(server("server"), worker("hung"));
        assert_true(row_of("/a").ended_unready);
        up(server(cmds[i]), worker("hung 2"));
        pass(DEADLINE_S + 30);
        expect_version(cmds[i], "server", false);
        scene.are_checks_wrong = false;
        pass(40);
        assert_false(row_of("/a").ended_unready);
        close_scene();
    }
}

static void a_second_replica_need_not_open_an_inner_port(void **state)
{
    (void)state;
    open_scene(OWN_PROXY);
    begin_with(server("server"), NULL);
    struct mu_app *scaled = server("server");
    scaled->instances = 2;
    up(scaled, NULL);
    /* For the test, its age stays below 0, so it opens no port. */
    const int64_t never = INT32_MAX;
    mu_map_put(&scene.started, fake_nth(w, "/a", 1), mu_xmemdup(&never, sizeof(never)));
    pass(30);
    assert_true(view_deployment(w).found);
    pass(40);
    expect_version("a standby", "server", false);
    close_scene();
}

static void replicas_with_data_wait_for_a_slow_port(void **state)
{
    (void)state;
    open_scene(VOLUME | REPLICAS);
    begin_with(server("server"), NULL);
    up(server("very slow after its metrics"), NULL);
    pass(120);
    expect_version("a slow broker", "very slow after its metrics", false);
    close_scene();
}

static void a_service_with_undeclared_ports_must_listen_again(void **state)
{
    (void)state;
    open_scene(0);
    begin_with(declaring("/a", "undeclared", 0, 0), NULL);
    up(declaring("/a", "hung", 0, 0), NULL);
    pass(DEADLINE_S + 10);
    expect_version("hung", "undeclared", true);
    assert_has(story_of(w, "/a").reason, "nothing listens on port 4000");
    close_scene();
}

static void an_open_port_gets_traffic_at_once_if_nobody_else_serves(void **state)
{
    (void)state;
    open_scene(VOLUME);
    begin_with(server("server"), NULL);
    up(server("without metrics"), NULL);
    pass(2);
    assert_true(is_served(MAIN));
    assert_true(view_deployment(w).found);
    world_crash(w);
    assert_true(is_served(MAIN));
    close_scene();
}

static void the_user_can_accept_a_closed_port(void **state)
{
    (void)state;
    static const char *const cmds[] = {"without metrics", "hung"};
    for (size_t i = 0; i < MU_COUNT_OF(cmds); i++) {
        open_scene(OWN_PROXY);
        begin_with(server("server"), NULL);
        up(server(cmds[i]), NULL);
        pass(15);
        assert_has(view_deployment(w).waiting_for, "--allow-fewer-ports");
        uint64_t command = world_ids(w, MU_CMD_DEPLOYMENT_ALLOW_FEWER_PORTS,
                                     view_deployment(w).id, false, false);
        world_run(w);
        assert_ok(w, command);
        world_crash(w);
        pass(80);
        expect_version(cmds[i], cmds[i], i == 1);
        assert_int_equal(row_of("/a").dropped_port, i == 0 ? METRICS : MAIN);
        close_scene();
    }
}

static void no_flag_accepts_the_closed_port_of_a_domain(void **state)
{
    (void)state;
    for (unsigned shape = 0; shape <= (CHECK | VOLUME); shape++) {
        struct mu_app *apps[2];
        open_scene(shape | OWN_PROXY);
        for (size_t i = 0; i < MU_COUNT_OF(apps); i++) {
            apps[i] = server(i == 0 ? "server" : "only metrics");
            set_text(&mu_app_add_exposed(apps[i])->host, "shop.example.org");
        }
        begin_with(apps[0], NULL);
        up(apps[1], NULL);
        (void)world_ids(w, MU_CMD_DEPLOYMENT_ALLOW_FEWER_PORTS, view_deployment(w).id,
                        false, false);
        pass(DEADLINE_S + 30);
        expect_version("a domain", "server", shape & VOLUME);
        assert_null(strstr(story_of(w, "/a").reason, "--allow-fewer-ports"));
        close_scene();
    }
}

static void a_return_to_a_version_with_fewer_ports_needs_no_flag(void **state)
{
    (void)state;
    open_scene(0);
    begin_with(server("without metrics"), NULL);
    begin_with(server("server"), NULL);
    up(server("without metrics"), NULL);
    pass(80);
    expect_version("a rollback", "without metrics", false);
    close_scene();
}

static void a_return_to_a_version_that_hangs_today_fails(void **state)
{
    (void)state;
    open_scene(0);
    begin_with(server("server"), NULL);
    begin_with(server("server 2"), NULL);
    scene.hanging = "server";
    up(server("server"), NULL);
    pass(DEADLINE_S + 30);
    expect_version("a return", "server 2", false);
    close_scene();
}

static void another_declaration_excuses_no_closed_port(void **state)
{
    (void)state;
    open_scene(OWN_PROXY);
    begin_with(server("server"), NULL);
    up(declaring("/a", "only metrics", MAIN, 0), NULL);
    pass(DEADLINE_S + 30);
    expect_version("an edit", "server", false);
    close_scene();
}

static void a_port_that_may_stay_closed_misses_no_deadline(void **state)
{
    (void)state;
    open_scene(0);
    begin_with(declaring("/a", "server", MAIN, 0), NULL);
    struct mu_app *hasty = declaring("/a", "without metrics", MAIN, 0);
    hasty->release.deadline_ms = 30000;
    up(hasty, NULL);
    pass(60);
    expect_version("a short deadline", "without metrics", false);
    close_scene();
}

static void a_fix_replaces_a_release_that_is_not_ready(void **state)
{
    (void)state;
    for (unsigned shape = 0; shape < SHAPES; shape++) {
        open_scene(shape);
        begin_with(server("server"), NULL);
        up(server("hung"), NULL);
        pass(3);
        assert_int_equal(try_up(server("server 2"), NULL), MU_E_CONFLICT);
        pass(10);
        assert_int_equal(stall(), MU_STALL_UNREADY);
        struct mu_app *scaled = server("hung");
        scaled->instances++;
        assert_int_not_equal(try_up(scaled, NULL), 0);
        up(server("server 2"), NULL);
        pass(20);
        expect_version("a fix", "server 2", shape & VOLUME);
        close_scene();
    }
}

static void a_fix_replaces_a_release_that_fails_its_requests(void **state)
{
    (void)state;
    open_scene(0);
    begin_with(server("server"), NULL);
    struct mu_app *closed = server("server 2");
    closed->release.watch_ms = 300000;
    up(closed, NULL);
    pass(30);
    assert_int_equal(try_up(server("server"), NULL), MU_E_CONFLICT);
    const struct deployment_view d = view_deployment(w);
    const char *ids[] = {d.id, "/a"};
    const struct mu_evidence e = {MU_VERDICT_WORSE, .new_requests = 50, .new_bad = 50};
    (void)world_command(
        w, &(struct mu_command_request){.struct_size = sizeof(struct mu_command_request),
                                        .type = MU_CMD_RELEASE_JUDGE,
                                        .ids = ids,
                                        .id_count = 2,
                                        .evidence = &e});
    world_run(w);
    up(server("server"), NULL);
    pass(20);
    expect_version("a fix", "server", false);
    close_scene();
}

static void a_fix_does_not_interrupt_a_migration(void **state)
{
    (void)state;
    open_scene(VOLUME);
    begin_with(server("server"), NULL);
    struct mu_app *next = server("slow");
    next->image[strlen(next->image) - 1] = '1';
    up(next, NULL);
    pass(2);
    assert_int_equal(stall(), MU_STALL_MIGRATION);
    pass(60);
    assert_int_equal(try_up(server("server 2"), NULL), MU_E_CONFLICT);
    close_scene();
}

static void a_crashing_client_does_not_let_a_fix_interrupt_a_migration(void **state)
{
    (void)state;
    open_scene(VOLUME);
    begin_with(client("client"), database("server"));
    struct mu_app *next = database("slow");
    next->image[strlen(next->image) - 1] = '1';
    up(client("client 2"), next);
    pass(20);
    assert_int_equal(try_up(client("client 2"), database("server 2")), MU_E_CONFLICT);
    close_scene();
}

/* The file has no `restart`. Without `is_current`, version 0.6.0 has deployed it. */
static struct mu_app *without_restart(struct mu_app *a, bool is_current)
{
    struct mu_compose *c = mu_compose_create();
    c->service = mu_xstrdup("a");
    c->restarts_only_as_server = is_current;
    mu_app_set_compose(a, c);
    a->may_end_at_start = false;
    a->may_finish = true;
    return a;
}

static bool comes_back_after(uint32_t task_state)
{
    fake_update(w, fake_nth(w, "/a", 0), task_state);
    pass(10);
    return fake_count(w, "/a", false, NULL) == 1;
}

static void without_restart_only_a_server_returns_after_a_failure(void **state)
{
    (void)state;
    static const struct {
        const char *cmd;
        unsigned shape;
        uint16_t declared;
        bool is_old, are_checks_wrong, returns;
    } rows[] = {
        {.cmd = "hung"},
        {.cmd = "ephemeral"},
        {"hung", OWN_PROXY, .declared = MAIN},
        {"hung", CHECK, .are_checks_wrong = true},
        {"hung", .is_old = true, .returns = true},
        {"hung", CHECK, .returns = true},
        {"hung", .declared = MAIN, .returns = true}, /* it is published */
        {"undeclared", .returns = true},
        {"server", OWN_PROXY | BLIND, .declared = MAIN, .returns = true},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        open_scene(rows[i].shape);
        scene.are_checks_wrong = rows[i].are_checks_wrong;
        begin_with(without_restart(declaring("/a", rows[i].cmd, rows[i].declared, 0),
                                   !rows[i].is_old),
                   NULL);
        /* No later instance shows what the first one has shown. */
        scene.have_servers_died = scene.are_checks_wrong = true;
        assert_true(comes_back_after(MU_TASK_GONE));
        world_crash(w);
        pass(5);
        assert_int_equal(row_of("/a").is_worker, !rows[i].returns || rows[i].is_old);
        assert_int_equal(comes_back_after(MU_TASK_FAILED), rows[i].returns);
        world_crash(w);
        pass(5);
        assert_int_equal(row_of("/a").given_up, !rows[i].returns);
        close_scene();
    }
}

static void a_server_stays_one_when_its_first_version_is_pruned(void **state)
{
    (void)state;
    open_scene(CHECK);
    begin_with(without_restart(declaring("/a", "hung", 0, 0), true), NULL);
    for (unsigned i = 0; i < w->cfg.max_versions + 2; i++) {
        struct mu_app *stopped = without_restart(declaring("/a", "hung", 0, 0), true);
        stopped->instances = 0;
        stopped->backoff_ms += i;
        up(stopped, NULL);
        pass(2);
    }
    world_crash(w);
    assert_false(row_of("/a").is_worker);
    close_scene();
}

static void take_closed_port(void *arg, const void *row)
{
    *(uint16_t *)arg = ((const struct mu_app_task_row *)row)->closed_port;
}

static uint16_t shown_closed_port(void)
{
    uint16_t port = 0;
    (void)scheduler_query(w->s, &w->now, MU_Q_APP_TASKS, "/a", take_closed_port, &port);
    return port;
}

static void a_port_that_refuses_the_gateway_is_shown_by_each_leader(void **state)
{
    (void)state;
    for (int is_virtual = 0; is_virtual < 2; is_virtual++) {
        open_scene(0);
        scene.is_virtual = is_virtual;
        up(server("server"), NULL);
        pass(40);
        scene.have_servers_died = !is_virtual;
        for (int leader = 0; leader < 2; leader++) {
            pass(15);
            assert_int_equal(shown_closed_port(), is_virtual ? 0 : MAIN);
            world_crash(w);
        }
        pass(15);
        scene.have_servers_died = false;
        pass(15);
        assert_int_equal(shown_closed_port(), 0);
        assert_int_equal(w->launched, 1);
        close_scene();
    }
}

static void a_service_that_never_opens_a_published_port_is_shown(void **state)
{
    (void)state;
    static const struct {
        const char *cmd;
        uint16_t shown;
    } rows[] = {{"hung", MAIN}, {"undeclared", MAIN}, {.cmd = "without metrics"}};
    for (size_t n = 0; n < 2 * MU_COUNT_OF(rows); n++) {
        open_scene(n % 2 ? BLIND : CHECK);
        struct mu_app *a = server(rows[n / 2].cmd);
        *mu_app_add_exposed(a) =
            (struct mu_exposed){.port_index = 1, .public_port = 8001};
        begin_with(a, NULL);
        assert_int_equal(shown_closed_port(), 0);
        for (int leader = 0; leader < 2; leader++) {
            pass(25);
            assert_int_equal(shown_closed_port(), rows[n / 2].shown);
            world_crash(w);
        }
        close_scene();
    }
}

/* As after a move or a restore. */
static void a_server_with_data_is_not_ready_until_it_listens_again(void **state)
{
    (void)state;
    for (int n = 0; n < 4; n++) {
        bool has_data = n < 2;
        open_scene(OWN_PROXY);
        struct mu_app *a = declaring("/a", "without metrics", n % 2 ? MAIN : 0, 0);
        if (has_data) {
            *mu_app_add_disk(a) =
                (struct mu_persistent_volume){.container_path = mu_xstrdup("data"),
                                              .disk = MU_DISK_ROOT,
                                              .size_milli = 100000};
            a->upgrade = (struct mu_upgrade_strategy){0};
            a->unreachable.disabled = true;
        }
        begin_with(a, NULL);
        scene.have_servers_died = true;
        assert_true(comes_back_after(MU_TASK_FAILED));
        for (int leader = 0; leader < 2; leader++) {
            pass(70);
            assert_int_equal(shown_closed_port(), has_data ? MAIN : 0);
            world_crash(w);
        }
        scene.have_servers_died = false;
        pass(10);
        assert_int_equal(shown_closed_port(), 0);
        assert_true(is_served(MAIN));
        close_scene();
    }
}

static void take_host_port(void *arg, const void *data)
{
    const struct mu_app_task_row *row = data;
    *(uint16_t *)arg = row->port_count > 0 ? row->ports[0] : 0;
}

static void the_closed_port_of_a_plain_app_with_a_domain_is_shown(void **state)
{
    (void)state;
    for (int is_private = 0; is_private < 2; is_private++) {
        open_scene(OWN_PROXY | (is_private ? CHECK : 0));
        struct mu_app *a = is_private ? server("server") : version("/a", "server", 0);
        if (!is_private && a->port_count == 0) {
            (void)mu_app_add_port(a);
        }
        a->instances = 1;
        mu_pairs_release(&a->labels);
        mu_app_set_compose(a, NULL);
        set_text(&mu_app_add_exposed(a)->host, "shop.example.org");
        begin_with(a, NULL);
        (void)scheduler_query(w->s, &w->now, MU_Q_APP_TASKS, "/a", take_host_port,
                              &scene.host_port);
        for (int step = 0; step < 4; step++) {
            scene.have_servers_died = step == 1 || step == 2;
            if (step == 2) {
                world_crash(w);
            }
            pass(30);
            uint16_t port = is_private ? MAIN : scene.host_port;
            assert_int_not_equal(port, 0);
            assert_int_equal(shown_closed_port(), scene.have_servers_died ? port : 0);
        }
        assert_int_equal(w->launched, 1);
        assert_int_equal(row_of("/a").healthy, is_private);
        close_scene();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bad_version_never_replaces_a_good_one),
        cmocka_unit_test(a_good_change_needs_no_flag),
        cmocka_unit_test(a_slow_database_undoes_nothing),
        cmocka_unit_test(an_outage_of_the_database_during_the_watch_undoes_nothing),
        cmocka_unit_test(a_broken_neighbor_undoes_no_hotfix),
        cmocka_unit_test(a_service_that_stays_broken_is_marked),
        cmocka_unit_test(a_neighbor_that_the_release_breaks_undoes_it),
        cmocka_unit_test(a_server_with_a_wrong_health_check_is_protected_too),
        cmocka_unit_test(a_second_replica_need_not_open_an_inner_port),
        cmocka_unit_test(replicas_with_data_wait_for_a_slow_port),
        cmocka_unit_test(a_crashing_client_does_not_let_a_fix_interrupt_a_migration),
        cmocka_unit_test(a_service_with_undeclared_ports_must_listen_again),
        cmocka_unit_test(an_open_port_gets_traffic_at_once_if_nobody_else_serves),
        cmocka_unit_test(a_port_that_refuses_the_gateway_is_shown_by_each_leader),
        cmocka_unit_test(without_restart_only_a_server_returns_after_a_failure),
        cmocka_unit_test(a_server_stays_one_when_its_first_version_is_pruned),
        cmocka_unit_test(a_service_that_never_opens_a_published_port_is_shown),
        cmocka_unit_test(the_closed_port_of_a_plain_app_with_a_domain_is_shown),
        cmocka_unit_test(a_server_with_data_is_not_ready_until_it_listens_again),
        cmocka_unit_test(the_user_can_accept_a_closed_port),
        cmocka_unit_test(no_flag_accepts_the_closed_port_of_a_domain),
        cmocka_unit_test(a_return_to_a_version_with_fewer_ports_needs_no_flag),
        cmocka_unit_test(a_return_to_a_version_that_hangs_today_fails),
        cmocka_unit_test(another_declaration_excuses_no_closed_port),
        cmocka_unit_test(a_port_that_may_stay_closed_misses_no_deadline),
        cmocka_unit_test(a_fix_replaces_a_release_that_is_not_ready),
        cmocka_unit_test(a_fix_replaces_a_release_that_fails_its_requests),
        cmocka_unit_test(a_fix_does_not_interrupt_a_migration),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
