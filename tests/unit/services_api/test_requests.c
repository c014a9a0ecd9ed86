/* The leader's part in counting requests. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "kit/alloc.h"
#include "report.h"
#include "world.h"

#define UUID ".2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e1"
#define WEB(n) "web" UUID #n
#define WEB_APP "{'id':'/web','portDefinitions':[{'name':'http','port':80}]}"
#define HTTP "{'name':'http','number':31000}"

static void on_count(void *arg, const struct mu_request_count *c)
{
    (void)mu_buf_printf(arg, "%s %s %s %d %d %d", c->app_id,
                        c->task_id != NULL ? c->task_id : "-",
                        c->agent_id != NULL ? c->agent_id : "-", (int)c->requests,
                        (int)c->bad, (int)c->slow);
    if (svl_requests_not_503(c) > 0) {
        (void)mu_buf_printf(arg, " %d", (int)svl_requests_not_503(c));
    }
}

#define COUNT(members) "{'type':'requests'," members "}"
#define IN_POD "web.instance-2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11.c"

static void only_sound_counts_of_apps_reach_a_listener(void **state)
{
    static const char *const rows[][2] = {
        {COUNT("'id':'F/" WEB(1) "','requests':2,'bad':3"), ""},
        {COUNT("'id':'F/" WEB(1) "','requests':2,'slow':-1"), ""},
        {COUNT("'id':'F/" WEB(1) "','requests':100000001"), ""},
        {COUNT("'id':'F/" WEB(1) "'"), ""},
        {COUNT("'id':'F/" WEB(2) "','requests':1"), ""},
        {COUNT("'id':'K/" WEB(2) "','agent':'a1','requests':1"), ""},
        {COUNT("'id':'x','agent':'a1','requests':1"), ""},
        {COUNT("'service':'/other','requests':1,'bad':1"), ""},
        {COUNT("'requests':1,'bad':1"), ""},
        {COUNT("'id':'F/" WEB(1) "','agent':'a9','requests':3,'bad':2,'slow':1"),
         "/web " WEB(1) " a1 3 2 1"},
        {COUNT("'id':'F/" WEB(1) "','requests':3,'bad':1,'not_503':2"), ""},
        {COUNT("'id':'F/" WEB(1) "','requests':3,'bad':2,'not_503':1"),
         "/web " WEB(1) " a1 3 2 0 1"},
        {COUNT("'id':'F/" WEB(1) "','requests':3,'bad':2,'not_503':1,'repeated':2"), ""},
        {COUNT("'id':'F/" WEB(1) "','requests':3,'bad':2,'not_503':2,'repeated':2"),
         "/web " WEB(1) " a1 1 0 0"},
        {COUNT("'id':'F/" IN_POD "','agent':'a1','requests':1"),
         "/web " IN_POD " a1 1 0 0"},
        {COUNT("'service':'/web','requests':4,'bad':4"), "/web - - 4 4 0"}};
    (void)state;
    world_put(WEB_APP);
    (void)world_task("F", WEB(1), 1, HTTP, MU_FIT);
    world_connect(1);
    world_run(0);
    for (int listens = 1; listens >= 0; listens--) {
        svl_requests_listen(&w.leader.listeners, listens ? on_count : NULL, &w.said);
        for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
            world_say(1, rows[i][0]);
            assert_string_equal(mu_buf_str(&w.said), listens ? rows[i][1] : "");
            mu_buf_clear(&w.said);
        }
    }
    /* An instance that answers nothing is hidden from visitors, but not from the judge.
     */
    svl_requests_listen(&w.leader.listeners, on_count, &w.said);
    svl_requests_listen(&w.leader.attempt_listeners, on_count, &w.said);
    world_say(1,
              COUNT("'id':'F/" WEB(1) "','requests':2,'bad':2,'not_503':2,'repeated':2"));
    assert_string_equal(mu_buf_str(&w.said), "/web " WEB(1) " a1 2 2 0 2");
    svl_requests_release(&w.leader.listeners);
    svl_requests_release(&w.leader.attempt_listeners);
}

static void hosts_learn_of_a_release_and_of_its_end(void **state)
{
    (void)state;
    w.has_releases = true;
    world_put(WEB_APP);
    (void)world_task("F", WEB(1), 1, HTTP, MU_FIT);
    w.versions[0]->traffic_slow_ms = 250;
    world_connect(1);
    world_run(0);
    const struct svc_service *s = mu_map_get(&w.hosts[1].copy.table.services, "/web");
    assert_true(s->has_release && s->slow_ms == 250);
    world_end_release("/web");
    world_run(0);
    s = mu_map_get(&w.hosts[1].copy.table.services, "/web");
    assert_false(s->has_release);
}

#define SERVICE(id)                                                                      \
    "{'id':'" id "','labels':{'MUSTER_PORT_VARIABLES':'false'},'portDefinitions':[{'"    \
    "name':'http','port':80}]}"

static bool is_released(const char *id)
{
    const struct svc_service *s = mu_map_get(&w.hosts[1].copy.table.services, id);
    return s->has_release;
}

static void a_release_of_a_compose_service_covers_its_project(void **state)
{
    (void)state;
    world_put(SERVICE("/shop/proxy"));
    world_put(SERVICE("/shop/preview/proxy"));
    world_connect(1);
    world_run(0);
    for (int is_deleted = 0; is_deleted < 2; is_deleted++) {
        w.has_releases = true;
        world_put(SERVICE("/shop/web"));
        world_run(0);
        assert_true(is_released("/shop/proxy") && !is_released("/shop/preview/proxy"));
        if (is_deleted) {
            world_delete("/shop/web");
        } else {
            world_end_release("/shop/web");
        }
        world_run(0);
        assert_false(is_released("/shop/proxy"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_sound_counts_of_apps_reach_a_listener,
                                        world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(hosts_learn_of_a_release_and_of_its_end,
                                        world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_release_of_a_compose_service_covers_its_project,
                                        world_setup, world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
