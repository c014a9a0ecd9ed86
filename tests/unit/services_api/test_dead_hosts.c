/* What the leader does about a host that the master takes for dead. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "world.h"

#define UUID ".2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e1"
#define WEB(n) "web" UUID #n
#define WEB_APP "{'id':'/web','portDefinitions':[{'name':'http','port':80}]}"
#define HTTP "{'name':'http','number':31000}"

static void run_two_instances(void)
{
    world_put(WEB_APP);
    (void)world_task("F", WEB(1), 1, HTTP, MU_FIT);
    (void)world_task("F", WEB(2), 1, HTTP, MU_FIT);
    world_connect(1);
    world_run(0);
}

static void no_release_waits_for_a_host_that_seems_dead(void **state)
{
    (void)state;
    run_two_instances();
    w.hosts[1].is_mute = true;
    (void)world_task("F", WEB(3), 1, HTTP, MU_UNFIT);
    (void)world_task("F", WEB(3), 1, HTTP, MU_FIT);
    assert_true(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
    assert_true(world_task("F", WEB(2), 1, HTTP, MU_DOOMED));
    world_run(5000);
    assert_null(strstr(mu_buf_str(&w.said), "2: go; "));
    world_agent(1, AGENT_DEAD);
    world_run(300);
    assert_non_null(strstr(mu_buf_str(&w.said), "2: go; "));
    assert_int_equal(svl_feed_peers(w.leader.feed)->count, 0);
}

static void a_silent_hosts_instance_is_shown_as_unknown_but_stays_up(void **state)
{
    (void)state;
    run_two_instances();
    world_agent(1, AGENT_DEAD);
    assert_non_null(strstr(world_report(""), "Its agent does not respond"));
    const struct svc_instance *i = w.leader.catalog.table.instances.first->value;
    assert_int_equal(i->state, SVC_UP);
    assert_true(i->seems_dead);
    world_agent(1, AGENT_ROUTING);
    i = w.leader.catalog.table.instances.first->value;
    assert_false(i->seems_dead);
    assert_null(strstr(world_report(""), "Its agent does not respond"));
}

static bool seems_dead_at(int host)
{
    const struct svc_instance *i =
        mu_map_get(&w.hosts[host].copy.table.instances, "F/" WEB(1));
    assert_int_equal(i->state, SVC_UP);
    return i->seems_dead;
}

static void hosts_learn_of_a_host_that_has_died_with_the_leader(void **state)
{
    (void)state;
    run_two_instances();
    world_connect(2);
    world_connect(3);
    world_run(300);
    world_fail_over();
    world_agent(2, AGENT_ROUTING);
    world_connect(2);
    world_run(3000);
    assert_false(seems_dead_at(2));
    w.are_awaited_dead = true;
    world_agent(1, AGENT_AWAITED);
    world_run(300);
    assert_true(seems_dead_at(2));
    world_connect(3); /* it learns from its snapshot */
    world_run(300);
    assert_true(seems_dead_at(3));
    (void)world_task("F", WEB(1), 1, HTTP, MU_FIT);
    world_agent(1, AGENT_ROUTING);
    world_run(300);
    assert_false(seems_dead_at(2));
}

#define WORLD_TEST(f) cmocka_unit_test_setup_teardown(f, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(no_release_waits_for_a_host_that_seems_dead),
        WORLD_TEST(a_silent_hosts_instance_is_shown_as_unknown_but_stays_up),
        WORLD_TEST(hosts_learn_of_a_host_that_has_died_with_the_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
