/* The ports of domains, and ports outside a release. These agents list no ports, so only
 * connections tell. test_readiness.c has the tables for releases. */
#include "releases_kit.h"

#include <muster/network.h>

#include "launch/network.h"

enum { DOMAIN = 0, LISTING = 0, FIRST_PORT_CHECK = 1 };

static struct world world, *const w = &world;

static bool no_obstacle(void *instance, const char *agent_id, struct mu_buf *text)
{
    (void)instance;
    (void)agent_id;
    (void)text;
    return false;
}

static int open_world(void **state)
{
    static const struct mu_network_host_calls calls = {.obstacle = no_obstacle};
    static struct launch_network network = {.hosts = &calls};
    (void)state;
    world_create(w);
    w->cfg.network = &network;
    world_crash(w);
    world_run(w);
    return 0;
}

static int close_world(void **state)
{
    (void)state;
    world_close(w);
    return 0;
}

/* It has the ports 80 and 81, and no gateway leads to them. */
static struct mu_app *service(const char *cmd)
{
    struct mu_app *a = version("/a", cmd, 0);
    a->instances = 1;
    a->release.deadline_ms = 3 * MINUTE_MS;
    a->is_private = a->has_container = true;
    a->container_type = MU_CONTAINER_MESOS;
    a->network_mode = MU_APP_NET_CONTAINER;
    mu_strings_add(&a->network_names, MU_PRIVATE_NETWORK);
    make_service(a);
    mu_app_add_mapping(a)->container_port = 80;
    mu_app_add_mapping(a)->container_port = 81;
    return a;
}

static struct mu_app *leading(struct mu_app *a, uint16_t published, uint16_t target)
{
    struct mu_exposed *e = mu_app_add_exposed(a);
    e->port_index = target - 80u;
    e->public_port = published;
    if (published == DOMAIN) {
        set_text(&e->host, "shop.example.org");
    }
    return a;
}

static struct mu_app *site(const char *cmd)
{
    return leading(service(cmd), DOMAIN, 80);
}

static void listen_on(const char *cmd, uint16_t port)
{
    fake_upgrade(w, 0); /* the fake agents start the checks of SET_CHECKS */
    fake_upgrade(w, 1);
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        for (size_t i = 0; t->state == MU_TASK_RUNNING && i < t->checks.count; i++) {
            if (i != LISTING && t->checks.v[i].port == port &&
                strcmp(t->info->command.value, cmd) == 0) {
                fake_check(w, t->info->id.s, i, true);
            }
        }
    }
    world_run(w);
}

static void serve_old(struct mu_app *a)
{
    deploy(w, a);
    listen_on("old", 80);
    world_advance(w, 20000);
    assert_false(view_deployment(w).found);
}

static void count_gated(void *arg, const void *row)
{
    *(size_t *)arg += ((const struct mu_app_task_row *)row)->awaits_ports;
}

/* The instances that get no traffic. */
static size_t gated(void)
{
    size_t n = 0;
    (void)scheduler_query(w->s, &w->now, MU_Q_APP_TASKS, "/a", count_gated, &n);
    return n;
}

static void a_release_waits_for_the_required_ports(void **state)
{
    /* The old version opens only port 80. */
    static const struct {
        uint16_t old_published, old_target, published, target;
        const char *text;
    } cases[] = {
        {DOMAIN, 80, DOMAIN, 80, "nothing listens on port 80"},
        {8080, 80, DOMAIN, 81, "nothing listens on port 81"},
        {8080, 80, 8080, 80, "nothing listens on port 80"},
        {8080, 80, 8080, 81, "nothing listens on port 81"},
        {8080, 81, 8080, 81, NULL},
        {8080, 80, 9090, 80, "nothing listens on port 80"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        serve_old(leading(service("old"), cases[i].old_published, cases[i].old_target));
        deploy(w, leading(service("new"), cases[i].published, cases[i].target));
        world_advance(w, 2 * MINUTE_MS);
        if (cases[i].text != NULL) {
            assert_has(view_deployment(w).waiting_for, cases[i].text);
            assert_int_equal(count(w, "old"), 1);
            assert_int_equal(gated(), 1);
            listen_on("new", cases[i].target);
            world_advance(w, 20000);
        }
        assert_story(w, "/a", "new succeeded, old succeeded");
        assert_int_equal(gated() + view_app(w, "/a").healthy, 0);
        (void)close_world(state);
        (void)open_world(state);
    }
}

static void the_old_instance_stays_for_a_moment_after_the_new_one_listens(void **state)
{
    static const uint64_t start_times_ms[] = {0, 10000};
    for (size_t i = 0; i < MU_COUNT_OF(start_times_ms); i++) {
        serve_old(site("old"));
        deploy(w, site("new"));
        world_advance(w, start_times_ms[i]);
        listen_on("new", 80);
        assert_int_equal(gated(), 0);
        world_advance(w, 150);
        assert_int_equal(count(w, "old"), 1);
        world_advance(w, 100);
        assert_int_equal(count(w, "old"), 0);
        (void)close_world(state);
        (void)open_world(state);
    }
}

static void other_apps_get_no_port_checks_while_they_start(void **state)
{
    (void)state;
    struct mu_app *a = site("old");
    mu_pairs_release(&a->labels);
    mu_app_set_compose(a, NULL);
    serve_old(a);
    assert_int_equal(w->set_checks, 0);
}

static void the_deadline_applies_after_a_failover_too(void **state)
{
    (void)state;
    serve_old(site("old"));
    deploy(w, site("new"));
    world_crash(w);
    assert_int_equal(gated(), 1);
    world_advance(w, 4 * MINUTE_MS);
    assert_has(story_of(w, "/a").reason, "nothing listens on port 80");
    assert_int_equal(count(w, "new"), 0);
    assert_int_equal(w->launched, 2);
}

static void a_superseded_version_does_not_outlast_the_one_that_serves(void **state)
{
    (void)state;
    serve_old(site("old"));
    deploy(w, site("bad"));
    world_advance(w, 2 * MINUTE_MS);
    (void)world_put_forced(w, site("worse"));
    world_advance(w, 2 * MINUTE_MS);
    assert_int_equal(count(w, "old"), 1);
    assert_int_equal(count(w, "bad"), 0);
}

static void a_new_domain_neither_restarts_nor_gates_an_instance(void **state)
{
    (void)state;
    serve_old(service("old"));
    deploy(w, site("old"));
    fake_upgrade(w, fake_task(w, task_with(w, "old"))->agent);
    fake_check(w, task_with(w, "old"), FIRST_PORT_CHECK, false);
    world_advance(w, 20000);
    assert_int_equal(w->launched, 1);
    assert_int_equal(gated(), 0);
    assert_has(view_task(w, task_with(w, "old")).waiting_for,
               "nothing listens on port 80");
}

static void a_corrected_domain_ends_the_wait(void **state)
{
    (void)state;
    deploy(w, site("old"));
    (void)world_put_forced(w, leading(service("old"), DOMAIN, 81));
    world_run(w);
    assert_int_equal(gated(), 1);
    listen_on("old", 81);
    assert_int_equal(gated(), 0);
    assert_int_equal(w->launched, 1);
}

static void an_answered_port_outlives_its_instance_and_its_leader(void **state)
{
    (void)state;
    serve_old(leading(service("old"), 8080, 80));
    end_one(w, "old", MU_TASK_FAILED);
    world_advance(w, 20000);
    world_crash(w);
    world_advance(w, 20000);
    assert_int_equal(gated(), 1);
    listen_on("old", 80);
    assert_int_equal(gated(), 0);
}

static void a_drain_keeps_the_instance_until_its_replacement_listens(void **state)
{
    (void)state;
    serve_old(site("old"));
    fake_drain(w, fake_task(w, task_with(w, "old"))->agent);
    world_advance(w, 20 * MINUTE_MS);
    assert_int_equal(count(w, "old"), 2);
    listen_on("old", 80);
    world_advance(w, 20000);
    assert_int_equal(count(w, "old"), 1);
}

static struct mu_app *stopping_first(struct mu_app *a)
{
    a->upgrade = (struct mu_upgrade_strategy){0};
    return a;
}

static void a_rollback_ends_although_the_domain_stays_closed(void **state)
{
    (void)state;
    serve_old(service("old"));
    deploy(w, site("old"));
    deploy(w, stopping_first(site("new")));
    world_advance(w, 3 * MINUTE_MS + 30000);
    assert_int_equal(count(w, "old"), 1);
    assert_true(view_deployment(w).found);
    world_advance(w, MINUTE_MS);
    assert_false(view_deployment(w).found);
    assert_int_equal(gated(), 1);
    listen_on("old", 80);
    assert_int_equal(gated(), 0);
}

static void a_rollback_needs_no_port_that_only_the_failed_version_opened(void **state)
{
    (void)state;
    serve_old(leading(site("old"), 8081, 81));
    deploy(w, stopping_first(leading(site("new"), 8081, 81)));
    world_advance(w, 5000);
    listen_on("new", 81);
    world_advance(w, 3 * MINUTE_MS + 10000);
    listen_on("old", 80);
    world_advance(w, 5000);
    assert_int_equal(count(w, "old"), 1);
    assert_int_equal(gated(), 0);
}

static void a_repeated_first_release_waits_again(void **state)
{
    for (int has_other_port = 0; has_other_port < 2; has_other_port++) {
        deploy(w, leading(site("old"), 8081, 81));
        listen_on("old", has_other_port ? 81 : 0);
        fake_check(w, task_with(w, "old"), FIRST_PORT_CHECK, false);
        world_advance(w, 4 * MINUTE_MS);
        assert_story(w, "/a", "old failed");
        struct mu_app *again = leading(site("old"), 8081, 81);
        again->release.watch_ms = 0;
        deploy(w, again);
        world_advance(w, MINUTE_MS);
        assert_has(view_deployment(w).waiting_for, "nothing listens on port 80");
        assert_int_equal(gated(), !has_other_port);
        (void)close_world(state);
        (void)open_world(state);
    }
}

static void lost_checks_are_sent_again_until_the_instance_is_ready(void **state)
{
    (void)state;
    deploy(w, site("old"));
    mu_checks_release(&fake_task(w, task_with(w, "old"))->checks);
    world_advance(w, 6000);
    listen_on("old", 80);
    assert_int_equal(gated(), 0);
    fake_check(w, task_with(w, "old"), LISTING, true);
    world_run(w);
    size_t sent = w->set_checks;
    world_advance(w, MINUTE_MS);
    assert_int_equal(w->set_checks, sent);
}

#define WORLD_TEST(f) cmocka_unit_test_setup_teardown(f, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_release_waits_for_the_required_ports),
        WORLD_TEST(the_old_instance_stays_for_a_moment_after_the_new_one_listens),
        WORLD_TEST(other_apps_get_no_port_checks_while_they_start),
        WORLD_TEST(the_deadline_applies_after_a_failover_too),
        WORLD_TEST(a_superseded_version_does_not_outlast_the_one_that_serves),
        WORLD_TEST(a_new_domain_neither_restarts_nor_gates_an_instance),
        WORLD_TEST(a_corrected_domain_ends_the_wait),
        WORLD_TEST(an_answered_port_outlives_its_instance_and_its_leader),
        WORLD_TEST(a_drain_keeps_the_instance_until_its_replacement_listens),
        WORLD_TEST(a_rollback_ends_although_the_domain_stays_closed),
        WORLD_TEST(a_rollback_needs_no_port_that_only_the_failed_version_opened),
        WORLD_TEST(a_repeated_first_release_waits_again),
        WORLD_TEST(lost_checks_are_sent_again_until_the_instance_is_ready),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
