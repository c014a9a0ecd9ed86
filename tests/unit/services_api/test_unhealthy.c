/* When the leader gives traffic to instances that are not healthy. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "world.h"

#define UUID ".2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e1"
#define WEB(n) "web" UUID #n
#define WEB_APP "{'id':'/web','portDefinitions':[{'name':'http','port':80}]}"
#define HTTP "{'name':'http','number':31000}"
#define KEPT_APP                                                                         \
    "{'id':'/web','whenUnhealthy':'keep','portDefinitions':[{'name':'http','port':80}]}"

static bool is_up_after(uint64_t ms, const char *id)
{
    world_run(ms);
    return strncmp(world_instance(&w.hosts[1].copy.table, id), "up", 2) == 0;
}

static void start_unhealthy(const char *id)
{
    w.ip = "";
    (void)world_task("F", id, 1, HTTP, MU_UNFIT);
    w.ip = NULL;
    (void)world_task("F", id, 1, HTTP, MU_FITNESS_UNKNOWN);
}

static void unhealthy_instances_get_traffic_while_none_is_healthy(void **state)
{
    (void)state;
    world_put(KEPT_APP);
    world_connect(1);
    world_run(0);
    start_unhealthy(WEB(1));
    assert_true(is_up_after(100, "F/" WEB(1)));
    (void)world_task("F", WEB(2), 1, HTTP, MU_FIT);
    assert_false(is_up_after(100, "F/" WEB(1)));
    (void)world_task("F", WEB(2), 1, HTTP, MU_UNFIT);
    assert_true(is_up_after(100, "F/" WEB(2)));
    assert_true(is_up_after(10000, "F/" WEB(1)));
    assert_true(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
    world_put(WEB_APP);
    assert_false(is_up_after(100, "F/" WEB(2)));
}

static void clients_wait_for_the_health_of_a_successor(void **state)
{
    (void)state;
    world_put(KEPT_APP);
    world_connect(1);
    world_run(0);
    (void)world_task("F", WEB(1), 1, HTTP, MU_FIT);
    (void)world_task("F", WEB(1), 1, HTTP, MU_ENDED);
    start_unhealthy(WEB(2));
    assert_false(is_up_after(8000, "F/" WEB(2)));
    assert_true(is_up_after(1900, "F/" WEB(2)));
    /* A new leader neither takes that traffic away, nor gives any at once. */
    world_fail_over();
    (void)world_task("F", WEB(2), 1, HTTP, MU_UNFIT);
    (void)world_task("F", WEB(3), 1, HTTP, MU_UNFIT);
    world_agent(1, AGENT_ROUTING);
    world_connect(1);
    world_run(0);
    assert_true(is_up_after(1000, "F/" WEB(2)));
    assert_false(is_up_after(0, "F/" WEB(3)));
}

static void an_instance_gets_traffic_when_its_ports_are_open(void **state)
{
    (void)state;
    static struct mu_app_task_row record = {.awaits_ports = true};
    w.record = &record;
    world_put(KEPT_APP);
    world_connect(1);
    world_run(0);
    (void)world_task("F", WEB(1), 1, HTTP, MU_FIT);
    assert_false(is_up_after(10000, "F/" WEB(1)));
    const struct svc_instance *i =
        mu_map_get(&w.hosts[1].copy.table.instances, "F/" WEB(1));
    assert_true(i->awaits_ports && i->is_running);
    record.awaits_ports = false;
    world_adopt("/web", NULL); /* sends MU_EV_INSTANCE_CHANGED */
    assert_true(is_up_after(100, "F/" WEB(1)));
}

#define WORLD_TEST(f) cmocka_unit_test_setup_teardown(f, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(unhealthy_instances_get_traffic_while_none_is_healthy),
        WORLD_TEST(an_instance_gets_traffic_when_its_ports_are_open),
        WORLD_TEST(clients_wait_for_the_health_of_a_successor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
