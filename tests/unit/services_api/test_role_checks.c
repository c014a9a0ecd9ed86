/* What the leader tells the hosts about role checks, and what it makes of their results.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "world.h"

#define DB(n) "db.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e1" #n
#define SQL                                                                              \
    "{'name':'sql','number':31000,'labels':{'labels':[{'key':'VIP_0','value':'/"         \
    "db:1'}]}}"
#define RESULT(rest)                                                                     \
    "{'type':'role','id':'F/" DB(1) "','service':'/db','port_id':'sql'" rest "}\n"

static void start_database(void)
{
    world_put("{'id':'/"
              "db','portDefinitions':[{'name':'sql','port':80},{'name':'api','port':81}],"
              "'expose':[{'port':'sql','roleCheck':{'path':'/primary','port':1}}]}");
    world_connect(1);
    world_connect(2);
    world_run(0);
    (void)world_task("F", DB(1), 1, SQL ",{'name':'api','number':31001}", MU_FIT);
    (void)world_task("F", DB(2), 2, SQL, MU_FIT);
    world_run(0);
}

static void no_way_leads_around_the_check(void **state)
{
    (void)state;
    start_database();
    const struct svc_table *t = &w.hosts[1].copy.table;
    const struct svc_instance *i = mu_map_get(&t->instances, "F/" DB(1));
    const struct svc_instance *older = mu_map_get(&t->instances, "F/" DB(2));
    assert_int_equal(i->endpoints[0].role_port, 31001);
    assert_null(older->endpoints[0].role_path);
    assert_int_equal(t->services.count, 1); /* no VIP */

    /* This is what a host of version 0.3.0 reads. */
    MU_AUTO_BUF(lines, SVC_LINE_MAX);
    svc_encode_service(&lines, mu_map_get(&t->services, "/db"), 0);
    svc_encode_instance(&lines, i, 0);
    assert_true(i->is_running);
    assert_null(strstr(mu_buf_str(&lines), "\"running\""));
    assert_null(strstr(mu_buf_str(&lines), "\"id\":\"sql\""));
}

static enum mu_role_check result(void)
{
    world_run(0);
    return svl_roles_result(&w.leader.roles, w.versions[0], DB(1));
}

static void an_instance_holds_the_role_while_any_proxy_says_so(void **state)
{
    (void)state;
    start_database();
    assert_int_equal(result(), MU_ROLE_CHECK_UNKNOWN);
    world_say(1, RESULT(",'passes':true"));
    world_say(1, RESULT(",'gateway':true,'text':'no connection'"));
    world_say(2, RESULT(",'text':'status 503'"));
    assert_int_equal(result(), MU_ROLE_CHECK_PASSES);
    assert_null(strstr(world_report("view=problems"), "the role"));
    world_hang_up(1);
    assert_int_equal(result(), MU_ROLE_CHECK_FAILS);
    assert_non_null(strstr(world_report("view=problems"), "GET /primary (status 503)"));
    world_say(2, RESULT(""));
    assert_int_equal(result(), MU_ROLE_CHECK_UNKNOWN);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_way_leads_around_the_check),
        TEST(an_instance_holds_the_role_while_any_proxy_says_so),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
