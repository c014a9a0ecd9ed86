/* The leader's table, its feed and its withdrawals, as the hosts see them. */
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
#define LABEL(key, value) "'labels':{'labels':[{'key':'" key "','value':'" value "'}]}"
#define VIP(number, value) "{'number':" #number "," LABEL("VIP_0", value) "}"
#define BRIDGE "'networks':[{'mode':'container/bridge'}],'container':{'type':'MESOS',"
#define POD_PART "'resources':{'cpus':1,'mem':32},'exec':{'command':{'shell':'true'}}"
#define LONG "a123456789b123456789c123456789d123456789e123456789f123456789g1234"
#define BROKER "vip:broker.kafka.l4lb.thisdcos.directory"

#define COPY (&w.hosts[1].copy.table)
#define assert_service(id, text) assert_string_equal(world_service(COPY, id), text)
#define assert_instance(id, text) assert_string_equal(world_instance(COPY, id), text)

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("no %s in %s", part, text);
    }
}

static void assert_said(const char *text)
{
    assert_string_equal(mu_buf_str(&w.said), text);
    mu_buf_clear(&w.said);
}

static void connect_and_run(int n)
{
    world_connect(n);
    world_run(0);
}

/* ---- policy ---- */

#define SITE                                                                             \
    "'portDefinitions':[{'port':1,'name':'http'}],'expose':[{'host':'a.org'}],'labels':"
#define OF_COMPOSE                                                                       \
    "'portDefinitions':[{'port':1}],'labels':{'MUSTER_PORT_VARIABLES':'false'"

static const struct {
    const char *members, *service, *problem;
} definitions[] = {
    {"'portDefinitions':[]", "", NULL},
    {"'portDefinitions':[{'port':10000},{'port':53,'protocol':'udp'},{'port':10001,'"
     "name':'0'}]",
     ", 0_ tcp 10000, 0 tcp 10001", NULL},
    {BRIDGE "'portMappings':[{'containerPort':80,'servicePort':10000,'name':'http'},"
            "{'containerPort':0,'servicePort':10001}]}",
     ", http http 80, 1 tcp 10001", NULL},
    {"'portDefinitions':[{'port':1,'name':'http'},{'port':2}],'expose':[{'port':'"
     "http',"
     "'as':80,'public':8000,'protocol':'tcp'},{'port':1,'host':'x.org','path':'/a'}]",
     ", http tcp 80 :8000, 1 http x.org/a 2", NULL},
    {"'portDefinitions':[{'port':1,'name':'http'}],'expose':[{'as':9,'protocol':'tcp'"
     "},{'host':'a.org'}]",
     ", http tcp/http 9 a.org", NULL},
    {"'portDefinitions':[{'port':1}],'expose':[{'host':'a.org'},{'protocol':'http'}]",
     ", 0 http a.org 1", NULL},
    {OF_COMPOSE "},'expose':[{'host':'a.org'}]", ", 0 tcp/http a.org 1", NULL},
    {OF_COMPOSE "},'expose':[{'as':1},{'host':'a.org','protocol':'http'}]",
     ", 0 tcp/http 1 a.org", NULL},
    {OF_COMPOSE "},'expose':[{'as':1,'protocol':'http'},{'host':'a.org'}]",
     ", 0 http 1 a.org", NULL},
    {OF_COMPOSE ",'HAPROXY_GROUP':'ext','HAPROXY_0_VHOST':'a.org'}",
     ", 0 tcp/http 1 :1@ a.org@", NULL},
    {"'portDefinitions':[{'port':1},{'port':2},{'port':3}],'healthChecks':[{'"
     "protocol':"
     "'MESOS_HTTP','portIndex':1},{'protocol':'HTTPS','portIndex':2}]",
     ", 0 tcp 1, 1 http 2, 2 tcp 3", NULL},
    {"'portDefinitions':[{'port':1},{'port':2,'name':'b'}],'readinessChecks':[{'"
     "portName':'b'}]",
     ", 0 tcp 1, b http 2", NULL},
    {BRIDGE "'portMappings':[{'containerPort':80},{'containerPort':80}]}",
     ", 0 tcp 80, 1 tcp", "Port 1 does not get the inner port 80"},
    {"'portDefinitions':[{'port':10000}],'labels':{'HAPROXY_GROUP':'ext','HAPROXY_0_"
     "VHOST':"
     "'a.org,b.org','HAPROXY_0_PATH':'/p','HAPROXY_0_REDIRECT_TO_HTTPS':'true',"
     "'HAPROXY_0_STICKY':'true','HAPROXY_0_PORT':'81'}",
     ", 0 http sticky 10000 :81@ https:a.org/p@ https:b.org/p@", NULL},
    {"'portDefinitions':[{'port':10000,'name':'http'}],'labels':{'HAPROXY_GROUP':'"
     "ext',"
     "'HAPROXY_0_MODE':'tcp'}",
     ", http tcp 10000 :10000@", NULL},
    {"'portDefinitions':[{'port':10000,'name':'http'}],'labels':{'HAPROXY_0_VHOST':'"
     "a.org'},"
     "'expose':[{'port':0,'protocol':'tcp'}]",
     ", http tcp 10000 :10000@", "HAPROXY_0_VHOST has no effect"},
    {"'portDefinitions':[{'port':10000}],'labels':{'HAPROXY_GROUP':'ext',"
     "'HAPROXY_0_BACKEND_SERVER_OPTIONS':'x'}",
     ", 0 tcp 10000 :10000@", "HAPROXY_0_BACKEND_SERVER_OPTIONS"},
    {SITE "{'HAPROXY_0_REDIRECT_TO_HTTPS':'true','HAPROXY_0_STICKY':'true'}",
     ", http http sticky https:a.org 1", NULL},
    {SITE "{'HAPROXY_0_REDIRECT_TO_HTTPS':'true','HAPROXY_GROUP':'ext',"
          "'HAPROXY_0_VHOST':'a.org,b.org'}",
     ", http http https:a.org 1 :1@ https:b.org@", NULL},
    {SITE "{'HAPROXY_0_REDIRECT_TO_HTTPS':'on'}", ", http http a.org 1",
     "HTTPS must be true or false"},
    {SITE "{'HAPROXY_1_REDIRECT_TO_HTTPS':'true'}", ", http http a.org 1",
     "no port has that index"},
    {SITE "{'HAPROXY_REDIRECT_TO_HTTPS':'true'}", ", http http a.org 1",
     "do not have that feature"},
    {SITE "{'HAPROXY_0_PATH':'/p'}", ", http http a.org 1", "without a group"},
    {SITE "{'HAPROXY_0_VHOST':'b.org'}", ", http http a.org 1 :1@ b.org@",
     "Name a gateway's group"},
    {SITE "{'HAPROXY_GROUP':'ext','HAPROXY_0_MODE':'tcp'}", ", http http a.org 1 :1@",
     "HAPROXY_0_MODE has no effect"},
    {"'portDefinitions':[{'port':1}],'labels':{'HAPROXY_0_REDIRECT_TO_HTTPS':'y'}",
     ", 0 tcp 1", "has no host name"},
    {"'portDefinitions':[{'port':1}],'labels':{'HAPROXY_0_STICKY':'y'}", ", 0 tcp 1",
     "HAPROXY_0_STICKY has no effect"},
    {"'portDefinitions':[{'port':1}],'expose':[{'public':8080},{'public':5050}]",
     ", 0 tcp :8080 :5050 1", NULL},
    {"'portDefinitions':[{'port':8080}],'labels':{'HAPROXY_GROUP':'ext'}",
     ", 0 tcp 8080 :8080@", NULL},
    {"'portDefinitions':[{'port':1,'labels':{'VIP_0':'nonsense'}}]", ", 0 tcp 1",
     "VIP_0"},
    {"'containers':[{'name':'a'," POD_PART ",'endpoints':[{'name':'x','hostPort':7}]},"
     "{'name':'b'," POD_PART ",'endpoints':[{'name':'y','hostPort':0}],"
     "'healthCheck':{'http':{'endpoint':'y'}}}]",
     ", x tcp 7, y http", "Port y has no fixed number"},
};

static void a_definition_gives_a_name_ports_and_doors(void **state)
{
    (void)state;
    connect_and_run(1);
    for (size_t i = 0; i < PLUG_COUNT_OF(definitions); i++) {
        char text[1024];
        (void)snprintf(text, sizeof(text), "{'id':'/shop/db',%s}",
                       definitions[i].members);
        world_delete("/shop/db");
        world_put(text);
        world_run(0);
        (void)snprintf(text, sizeof(text), "db.shop.muster%s", definitions[i].service);
        assert_service("/shop/db", text);
        assert_has(world_report("app=shop/db"), definitions[i].problem != NULL
                                                    ? definitions[i].problem
                                                    : "'problems':[],'kind'");
    }
}

#define NO_PORTS(id) "{'id':'" id "','portDefinitions':[]}"
#define VHOST(id, more)                                                                  \
    "{'id':'" id "','portDefinitions':[{'port':1}]," more                                \
    "'labels':{'HAPROXY_0_VHOST':'a.org','HAPROXY_0_PORT':'81'}}"

static void the_older_claim_wins_under_every_leader(void **state)
{
    (void)state;
    connect_and_run(1);
    world_put(NO_PORTS("/late"));
    world_put(NO_PORTS("/b/a"));
    world_put(NO_PORTS("/a.b"));
    world_put(NO_PORTS("/shop"));
    world_put(NO_PORTS("/tasks.shop"));
    world_put(NO_PORTS("/tasks.todo"));
    world_put(NO_PORTS("/" LONG));
    world_put(VHOST("/z", ""));
    world_put(VHOST("/late", ""));
    world_put(VHOST("/z", "'instances':2,"));
    for (int round = 0; round < 2; round++) {
        world_run(0);
        assert_service("/b/a", "a.b.muster");
        assert_service("/a.b", "-");
        assert_service("/tasks.shop", "-");
        assert_service("/tasks.todo", "tasks.todo.muster");
        assert_service("/" LONG, "-");
        assert_service("/z", "z.muster, 0 http 1 :81@ a.org@");
        assert_service("/late", "late.muster, 0 http 1");
        assert_has(world_report("app=/a.b"), "the name a.b.muster, because /b/a has it");
        assert_has(world_report("app=/" LONG), "no valid DNS name");
        assert_has(world_report("app=/late"), "the route a.org, because /z has it");
        w.hidden = "/z";
        assert_has(world_report("app=/late"),
                   "a.org, because another app has it. Remove");
        w.hidden = NULL;
        world_fail_over();
        world_connect(1);
    }
    world_put(
        "{'id':'/new','portDefinitions':[{'port':2}],'expose':[{'port':0,'public':81}]}");
    world_delete("/b/a");
    world_run(0);
    assert_service("/new", "new.muster, 0 tcp :81 2");
    assert_service("/z", "z.muster, 0 http 1 a.org@");
    assert_service("/a.b", "a.b.muster");
}

#define PADDED "db-eu-shop-----------------------------------------------------x"

static const char *mesos_names_of(const char *id)
{
    const struct svc_instance *i = mu_map_get(&COPY->instances, id);
    return i->discovery_name == NULL && i->task_name == NULL ? "none"
           : i->lacks_label                                  ? "dotted"
                                                             : "both";
}

static void the_older_app_keeps_a_name_of_mesos_dns(void **state)
{
    static const char *const rows[][3] = {
        {NO_PORTS("/shop/db-eu"), "F/shop_db-eu" UUID "1", "both"},
        {NO_PORTS("/eu-shop/db"), "F/eu-shop_db" UUID "1", "dotted"},
        {NO_PORTS("/db-eu-shop"), "F/db-eu-shop" UUID "1", "none"},
        {NO_PORTS("/db-eu.shop"), "F/db-eu.shop" UUID "1", "none"},
        /* The name is cut after 63 characters, and then loses its last hyphens. */
        {NO_PORTS("/lab/" PADDED), "F/lab_" PADDED UUID "1", "none"},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        world_put(rows[i][0]);
    }
    for (int round = 0; round < 2; round++) {
        world_fail_over();
        connect_and_run(1);
        for (size_t i = PLUG_COUNT_OF(rows); i-- > 0;) {
            (void)world_task("F", rows[i][1] + strlen("F/"), 1, "", MU_FIT);
            world_run(0);
            assert_string_equal(mesos_names_of(rows[i][1]), rows[i][2]);
        }
    }
    assert_has(world_report("app=/eu-shop/db"),
               "the Mesos-DNS name db-eu-shop, because /shop/db-eu has it");
    world_delete("/shop/db-eu");
    world_run(0);
    assert_string_equal(mesos_names_of(rows[0][1]), "none");
    assert_string_equal(mesos_names_of(rows[1][1]), "both");
}

static void an_instance_keeps_the_ports_of_its_own_version(void **state)
{
    static const struct {
        const char *ports, *instance;
    } rows[] = {
        {"{'name':'a','number':1},{'name':'b','number':2}",
         "up a=10.0.0.1:1 b=10.0.0.1:2"},
        {"{'name':'b','number':1},{'name':'a','number':2}",
         "up b=10.0.0.1:1 a=10.0.0.1:2"},
        {"{'number':1},{'name':'old','number':2},{'number':3}",
         "up a=10.0.0.1:1 b=10.0.0.1:2"},
        {"{'name':'b','number':1},{'name':'old','number':2}", "up b=10.0.0.1:1"},
        {"{'name':'a','number':1},{'name':'a','number':1},{'number':2}",
         "up a=10.0.0.1:1 b=10.0.0.1:2"},
        {"{'number':1,'protocol':'udp'},{'number':80," LABEL("network-scope",
                                                             "container") "}",
         "up b=172.17.0.2:80"},
        {"7,{'number':70000},{'number':'x'}", "up"},
    };
    (void)state;
    connect_and_run(1);
    world_put(
        "{'id':'/web','portDefinitions':[{'name':'a','port':1},{'name':'b','port':2}]}");
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        (void)world_task("F", WEB(1), 1, "", MU_ENDED);
        (void)world_task("F", WEB(1), 1, rows[i].ports, MU_FIT);
        world_run(0);
        assert_instance("F/" WEB(1), rows[i].instance);
    }
    (void)world_task("F", WEB(2), 1, rows[0].ports, MU_FIT);
    (void)world_task("K", WEB(3), 1, rows[0].ports, MU_FIT);
    world_put("{'id':'/web','portDefinitions':[{'name':'b','port':2}]}");
    world_run(0);
    assert_instance("F/" WEB(2), "up b=10.0.0.1:2");
    assert_instance("K/" WEB(3), "up"); /* another framework cannot join the app */

    /* The agent a0 advertises 0.0.0.0. */
    world_agent(0, AGENT_PLAIN);
    (void)world_task("F", WEB(4), 0, rows[0].ports, MU_FIT);
    assert_has(world_report(""), "Start the agent with --advertise_ip");
    connect_and_run(0);
    assert_instance("F/" WEB(4), "up b=10.9.9.9:2");
}

static void vips_are_shared_and_take_no_address_of_the_cluster(void **state)
{
    static const char shared[] = "vip:w.marathon.l4lb.thisdcos.directory";
    (void)state;
    connect_and_run(1);
    world_put(
        "{'id':'/web','portDefinitions':[{'name':'http','labels':{'VIP_0':'/w:80'}}]}");
    world_run(0);
    assert_service(shared, "w.marathon.l4lb.thisdcos.directory, 80 http 80");
    world_put(
        "{'id':'/b','portDefinitions':[{'labels':{'VIP_0':'/w:80','VIP_1':'/w:7'}}]}");
    (void)world_task("F", WEB(1), 1, VIP(31000, "/w:80"), MU_FIT);
    w.hidden = "10.7.7.7";
    (void)world_task("K", "k1", 1,
                     VIP(1, "10.0.0.3:1") "," VIP(2, "10.0.1.1:1") "," VIP(
                         3, "127.0.0.1:1") "," VIP(4, "10.7.7.7:1"),
                     MU_FIT);
    w.hidden = &BROKER[strlen("vip:")];
    (void)world_task("K", "k2", 1, VIP(1, "/broker:1"), MU_FIT);
    w.hidden = NULL;
    world_run(0);
    assert_service(BROKER, "none");
    assert_service(shared, "w.marathon.l4lb.thisdcos.directory, 7 tcp 7, 80 tcp 80");
    assert_instance("F/" WEB(1), "up http=10.0.0.1:31000 80=10.0.0.1:31000");
    assert_service("vip:10.0.0.3", "10.0.0.3, 1 tcp 1");
    assert_service("vip:10.0.1.1", "none");
    assert_service("vip:127.0.0.1", "none");
    assert_service("vip:10.7.7.7", "none");
    assert_said("[ignoring a VIP label] ");
    world_agent(3, AGENT_PLAIN);
    world_run(0);
    assert_service("vip:10.0.0.3", "none");
    assert_has(world_report(""), "A master or an agent has this address");
    assert_non_null(mu_map_get(&COPY->nodes, "framework:K"));
    assert_non_null(mu_map_get(&COPY->nodes, "kept:10.0.1.1:8080"));
    /* 3 agents, the address that one of them connects from, 2 frameworks, the leader, and
     * a master with its 2 ports */
    assert_int_equal(COPY->nodes.count, 10);
}

#define ALIASED(id)                                                                      \
    "{'id':'" id                                                                         \
    "','portDefinitions':[{'port':1,'labels':{'VIP_0':'/store.shop.muster:1'}}]}"

static void apps_share_an_alias_until_an_app_has_that_name(void **state)
{
    (void)state;
    connect_and_run(1);
    world_put(ALIASED("/shop/blue"));
    world_put(ALIASED("/shop/green"));
    world_run(0);
    assert_string_equal(strstr(world_report("view=problems"), "'services'"),
                        "'services':[]}");
    assert_has(world_report(""), "'name':'store.shop.muster'");
    world_put(ALIASED("/shop/store"));
    world_run(0);
    assert_has(world_report("app=/shop/store"), "'problems':[],'kind':'app'");
    assert_has(world_report("app=/shop/green"),
               "not get the name store.shop.muster, because /shop/store has it");
    world_delete("/shop/store");
    world_run(0);
    assert_has(world_report("app=/shop/green"), "'problems':[],'kind':'app'");
}

static void a_framework_needs_the_right_to_the_group_of_an_alias(void **state)
{
    (void)state;
    connect_and_run(1);
    w.hidden = "/shop/store";
    (void)world_task("K", "k1", 1,
                     VIP(1, "/Store.shop.muster:1") "," VIP(2, "/a.lab.muster:2"),
                     MU_FIT);
    world_run(0);
    assert_instance("K/k1", "up 2=10.0.0.1:2");
    assert_said("[ignoring a VIP label] ");
}

/* The rules skip such a port of a pod, so its task must not get the VIP either. */
static void a_udp_port_gets_no_vip_in_any_spelling(void **state)
{
    (void)state;
    connect_and_run(1);
    (void)world_task(
        "F", WEB(1), 1,
        "{'number':1,'protocol':'UDP'," LABEL("VIP_0", "/store.shop.muster:1") "}",
        MU_FIT);
    world_run(0);
    assert_service("vip:store.shop.muster.marathon.l4lb.thisdcos.directory", "none");
}

static void the_report_has_links_and_hides_other_apps(void **state)
{
    (void)state;
    world_put(
        "{'id':'/web','portDefinitions':[{'name':'http','port':80}],'expose':[{'port':0,"
        "'public':8000,'host':'a.org'}],'labels':{'HAPROXY_GROUP':'int'}}");
    world_put("{'id':'/secret','portDefinitions':[{'labels':{'VIP_0':'/secret:80'}}]}");
    (void)world_task("F", WEB(1), 2, HTTP, MU_UNFIT);
    connect_and_run(1);
    world_say(1, "{'type':'problem','id':'1','service':'/web','text':'Taken.'}");
    world_say(1, "{'type':'problem','id':'2','service':'/secret','text':'A secret.'}");
    w.hidden = "/secret";
    assert_string_equal(
        world_report(""),
        "{'hosts':[{'agent':'a1','host':'host1','names':true,'gateway':true,'connected':"
        "true,"
        "'up_to_date':true,'defends_sites':false,'kept_ports':[],'problems':[]}],"
        "'host_count':1,'gateway_count':1,"
        "'services':[{'id':'/web','problems':[{'text':'Taken.','host':'host1'}],"
        "'kind':'app','name':'web.muster',"
        "'addresses':[{'kind':'public','port':'http','protocol':'http','served':true,"
        "'gateway':'host1','url':'http://host1:8000/','text':'host1:8000'},"
        "{'kind':'route','port':'http','protocol':'http','served':true,"
        "'url':'http://a.org:8080/','text':'a.org'},"
        "{'kind':'inner','port':'http','protocol':'http','served':true,"
        "'url':'http://web.muster:80/','text':'web.muster:80'},"
        "{'kind':'public','port':'http','protocol':'http','served':false,'text':':80'}],"
        "'instances':[{'task':'" WEB(
            1) "','agent':'a2','host':'host2',"
               "'endpoints':[{'port':'http','address':'10.0.0.2:31000'}],'state':'down',"
               "'why':'It is not running, healthy and ready yet.'}],'up':0,"
               "'instance_count':1}]}");
    assert_has(world_report("app=/secret"), "There is no such app");
    assert_has(world_report("view=domains"), "'text':'a.org'");
    assert_null(strstr(world_report("view=domains"), "'instances'"));
    assert_string_equal(world_report("view=problems"),
                        "{'hosts':[],'host_count':1,'gateway_count':1,'services':[{'id':"
                        "'/web','problems':[{'text':'Taken.','host':'host1'}]}]}");
    assert_has(world_report("view=all"), "must be brief");
    /* A request may arrive before the turn of the loop that sends a change. */
    world_put("{'id':'/new','portDefinitions':[{}]}");
    assert_has(world_report("view=hosts"), "'up_to_date':false");
}

static void without_hosts_only_expose_is_a_problem(void **state)
{
    (void)state;
    world_put("{'id':'/web','portDefinitions':[{}],'expose':[{'public':8000}]}");
    world_put("{'id':'/old','portDefinitions':[{'port':81}],'labels':{"
              "'HAPROXY_GROUP':'int','HAPROXY_0_MODE':'odd'}}");
    assert_true(svl_leader_wake(&w.leader));
    assert_string_equal(
        world_report("view=problems"),
        "{'hosts':[],'host_count':0,'gateway_count':0,'services':[{'id':'/web',"
        "'problems':[{'text':'No gateway serves the public port 8000. Start an agent "
        "with --gateway.'}]}]}");
    w.agents[2] = AGENT_AWAITED;
    assert_has(world_report("view=problems"), "still waiting for agents");
    w.are_awaited_dead = true;
    assert_has(world_report("view=problems"), "No gateway serves");
    w.agents[2] = AGENT_ABSENT;
    /* An open page must not keep the table of a cluster that has grown large. */
    w.other_tasks = SVL_ASKED_TASKS_MAX + 1;
    assert_false(svl_leader_is_worth_waking(&w.leader));
    connect_and_run(1);
    assert_has(world_report("view=problems"), "must be tcp or http");
    assert_null(strstr(world_report("view=problems"), "/web"));
}

/* ---- withdrawals ---- */

static void run_web(int count)
{
    world_put(WEB_APP);
    for (int i = 1; i <= count; i++) {
        char id[64];
        (void)snprintf(id, sizeof(id), "web" UUID "%d", i);
        (void)world_task("F", id, 1, HTTP, MU_FIT);
    }
}

#define OPEN(n, count) "{'type':'connections','id':'F/" WEB(n) "','open':" #count "}"

static void a_kill_waits_for_hosts_and_connections(void **state)
{
    (void)state;
    run_web(4);
    assert_false(world_task("F", WEB(4), 1, HTTP, MU_DOOMED)); /* no host, no table */
    assert_null(w.leader.feed);
    world_agent(1, AGENT_ROUTING);
    connect_and_run(1);
    (void)world_task("F", WEB(5), 1, HTTP, MU_UNFIT);
    (void)world_task("F", WEB(5), 1, HTTP, MU_FITNESS_UNKNOWN);
    assert_false(world_task("F", WEB(5), 1, HTTP, MU_DOOMED)); /* it never had traffic */

    w.hosts[1].is_mute = true;
    assert_true(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
    world_run(0);
    assert_instance("F/" WEB(1), "leaving http=10.0.0.1:31000");
    world_say(1, "{'type':'applied','n':99999}"); /* no such change */
    world_run(0);
    assert_said("");
    world_say(1, OPEN(1, 3));
    w.hosts[1].is_mute = false;
    world_run(29000);
    assert_has(mu_buf_str(&w.said), "1: 3 connections on host1 to close; ");
    mu_buf_clear(&w.said);
    world_say(1, OPEN(1, 0));
    world_run(0);
    assert_said("1: go; ");
    assert_false(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
}

static void a_deleted_app_drains_for_a_short_time(void **state)
{
    (void)state;
    run_web(2);
    connect_and_run(1);
    world_delete("/web");
    assert_true(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
    assert_true(world_task("F", WEB(2), 1, HTTP, MU_DOOMED));
    w.hosts[1].is_stalled = true;
    world_turn();
    world_say(1, OPEN(1, 1));
    w.hosts[1].is_stalled = false;
    world_run(4900);
    assert_said("2: go; 1: 1 connection on host1 to close; ");
    world_run(200);
    assert_said("[stopping a task before its traffic has ended] 1: go; ");
    (void)world_task("F", WEB(2), 1, HTTP, MU_ENDED);
    world_run(0);
    assert_service("/web", "web.muster, http http 80");
    (void)world_task("F", WEB(1), 1, HTTP, MU_ENDED);
    world_run(0);
    assert_service("/web", "none");
}

static bool traefik_has_routers(void)
{
    const struct mu_http_request req = {.peer = "10.0.0.9:1", .query = ""};
    mu_buf_clear(&w.text);
    assert_true(svl_leader_wake(&w.leader));
    struct traefik_answer *a = traefik_answer_begin(&w.leader.traefik, &req);
    while (traefik_answer_step(a)) {
    }
    assert_null(traefik_answer_end(a, &w.text));
    return strstr(mu_buf_str(&w.text), "routers") != NULL;
}

static void a_deleted_app_leaves_traefik_with_its_last_instance(void **state)
{
    (void)state;
    run_web(1);
    world_put("{'id':'/web','portDefinitions':[{'port':1}],'expose':[{'host':'a.org'}]}");
    assert_true(traefik_has_routers());
    world_delete("/web");
    assert_true(traefik_has_routers());
    assert_true(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
    assert_false(traefik_has_routers());
}

static void a_host_without_a_feed_delays_one_kill(void **state)
{
    (void)state;
    run_web(3);
    world_agent(2, AGENT_ROUTING);
    connect_and_run(2);
    world_hang_up(2);
    assert_true(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
    world_run(1900);
    assert_said("1: host2 to stop sending traffic; ");
    world_run(200);
    assert_has(mu_buf_str(&w.said), "1: go; ");
    world_agent(2, AGENT_ABSENT);
    assert_false(world_task("F", WEB(2), 1, HTTP, MU_DOOMED));
    world_run(62000);
    assert_null(w.leader.feed);
}

static void a_release_waits_for_a_host_that_knows_only_old_instances(void **state)
{
    (void)state;
    run_web(2);
    connect_and_run(1);
    w.hosts[1].is_mute = true;
    (void)world_task("F", WEB(3), 1, HTTP, MU_UNFIT);
    (void)world_task("F", WEB(3), 1, HTTP, MU_FIT);
    assert_true(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
    world_run(2100);
    assert_has(mu_buf_str(&w.said), "1: go; ");
    mu_buf_clear(&w.said);
    assert_true(world_task("F", WEB(2), 1, HTTP, MU_DOOMED));
    world_run(29000);
    assert_said("2: host1, which does not respond, to learn of the new instances; ");
    world_run(1100);
    assert_said("[stopping a task before its traffic has ended] 2: go; ");
    assert_has(world_report("view=problems"), "It does not confirm changes");
    mu_buf_clear(&w.text);
    svl_report_behind(&w.leader, NULL);
    assert_string_equal(w.text.data, "{\"behind\":[\"host1\"]}");
}

/* ---- failovers ---- */

static void hosts_lose_nothing_that_a_new_leader_does_not_know(void **state)
{
    static const char both[] = "broker.kafka.l4lb.thisdcos.directory, 1 tcp 1, 2 tcp 2";
    (void)state;
    run_web(2);
    (void)world_task("F", WEB(3), 2, HTTP, MU_FIT);
    (void)world_task("K", "k1", 1, VIP(1, "/broker:1"), MU_FIT);
    (void)world_task("K", "k2", 2, VIP(2, "/broker:2"), MU_FIT);
    connect_and_run(1);

    world_fail_over();
    w.is_loading = true;
    world_connect(1);
    world_run(30000);
    assert_int_equal(w.hosts[1].snapshots, 1);
    w.is_loading = false;
    world_run(20);
    assert_int_equal(w.hosts[1].snapshots, 2);
    assert_int_equal(COPY->instances.count, 5);
    assert_service(BROKER, both);

    /* a1 returns without results of checks, and one of its tasks has ended. */
    w.agents[1] = AGENT_ROUTING;
    (void)world_task("F", WEB(1), 1, HTTP, MU_FITNESS_UNKNOWN);
    (void)world_task("K", "k1", 1, VIP(1, "/broker:1"), MU_FIT);
    world_agent(1, AGENT_ROUTING);
    world_run(0);
    assert_instance("F/" WEB(1), "up http=10.0.0.1:31000");
    assert_instance("F/" WEB(2), "none");
    assert_instance("F/" WEB(3), "up http=10.0.0.2:31000");
    assert_service(BROKER, both);

    /* a2 may be a gateway that still sends traffic. */
    assert_true(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
    world_run(1000);
    assert_said("1: host2 to stop sending traffic; ");

    world_agent(2, AGENT_ABSENT);
    world_run(0);
    assert_said("1: go; ");
    assert_instance("F/" WEB(3), "none");
    assert_instance("K/k2", "none");
    assert_service(BROKER, "broker.kafka.l4lb.thisdcos.directory, 1 tcp 1");
}

static void a_leader_without_a_list_of_agents_asks_the_scheduler(void **state)
{
    (void)state;
    run_web(1);
    connect_and_run(2);
    world_fail_over();
    w.agents[1] = AGENT_ABSENT;
    w.stranger = "a1";
    world_connect(2);
    world_run(0);
    world_agent(1, AGENT_ABSENT);
    world_run(59000);
    assert_int_equal(w.hosts[2].copy.table.instances.count, 1);
    world_run(2000);
    assert_int_equal(w.hosts[2].copy.table.instances.count, 0);
}

static void no_snapshot_waits_for_the_answers_of_other_hosts(void **state)
{
    (void)state;
    run_web(1);
    for (int n = 1; n < WORLD_HOSTS; n++) {
        w.hosts[n].copy.is_complete = true;
        w.hosts[n].is_stalled = n > 1 && n < WORLD_HOSTS - 1;
        connect_and_run(n);
    }
    assert_int_equal(w.hosts[WORLD_HOSTS - 1].snapshots, 1);
}

/* ---- lost and restored registries ---- */

#define SHOP(id)                                                                         \
    "{'id':'" id "','portDefinitions':[{'name':'http','port':80},{'port':81}],'expose':" \
    "[{'port':0,'public':8000,'host':'a.org'}]}"
#define SHOP_PORTS HTTP ",{'number':31001}"
#define SHOP_SERVICE "web.muster, http http :8000 a.org 80, 1 tcp 81"
#define SHOP_ON(state, n) state " http=10.0.0." #n ":31000 1=10.0.0." #n ":31001"
#define POD_TASK "pod.instance-2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11.a"

static void refuse_service_change(void *arg,
                                  const struct svc_service *before,
                                  const struct svc_service *after)
{
    (void)arg, (void)after;
    assert_null(before);
}

static void refuse_instance_change(void *arg,
                                   const struct svc_instance *before,
                                   const struct svc_instance *after)
{
    (void)arg;
    assert_true(before == NULL || (after != NULL && after->state == before->state &&
                                   after->endpoint_count == before->endpoint_count));
}

/* Host 1 serves /web, whose tasks run on a1 and a2. Then the masters lose everything. */
static void lose_the_registry(void)
{
    world_put(SHOP("/web"));
    world_put("{'id':'/pod','containers':[{'name':'a'," POD_PART
              ",'endpoints':[{'name':'x','hostPort':7}]}]}");
    (void)world_task("F", WEB(1), 1, SHOP_PORTS, MU_FIT);
    (void)world_task("F", WEB(2), 2, SHOP_PORTS, MU_FIT);
    (void)world_task("F", POD_TASK, 2, "{'name':'x','number':7}", MU_FIT);
    (void)world_task("K", "k2", 2, VIP(2, "/broker:2"), MU_FIT);
    connect_and_run(1);
    world_fail_over();
    world_delete(NULL);
    w.agents[1] = w.agents[2] = AGENT_ABSENT;
    w.orphans = WEB(1) WEB(2) POD_TASK;
}

static void come_back(int n)
{
    w.agents[n] = AGENT_PLAIN;
    (void)world_task("F", n == 1 ? WEB(1) : WEB(2), n, SHOP_PORTS, MU_FIT);
    if (n == 2) {
        (void)world_task("F", POD_TASK, 2, "{'name':'x','number':7}", MU_FIT);
        (void)world_task("K", "k2", 2, VIP(2, "/broker:2"), MU_FIT);
    }
    world_agent(n, AGENT_PLAIN);
    world_run(0);
}

static void lost_apps_keep_their_traffic_until_their_tasks_end(void **state)
{
    static const struct svc_table_events no_gap = {refuse_service_change,
                                                   refuse_instance_change, NULL};
    (void)state;
    lose_the_registry();
    COPY->events = &no_gap;
    /* The first of these leaders ends before a2 is back. */
    for (int leader = 0; leader < 3; leader++) {
        come_back(1);
        connect_and_run(1);
        world_run(70000);
        if (leader > 0) {
            come_back(2);
        }
        assert_int_equal(w.hosts[1].snapshots, 2 + leader);
        if (leader < 2) {
            world_fail_over();
        }
    }
    COPY->events = NULL;
    connect_and_run(3); /* a new host */
    const struct svc_table *fresh = &w.hosts[3].copy.table;
    assert_string_equal(world_service(fresh, "/web"), SHOP_SERVICE);
    assert_string_equal(world_service(fresh, "/pod"), "pod.muster, x tcp 7");
    assert_string_equal(world_instance(fresh, "F/" WEB(2)), SHOP_ON("up", 2));
    assert_has(world_report("app=/web"), "'kind':'orphans'");

    (void)world_task("F", WEB(1), 1, "", MU_ENDED);
    world_run(0);
    assert_service("/web", SHOP_SERVICE);
    (void)world_task("F", WEB(2), 2, "", MU_ENDED);
    world_run(0);
    assert_service("/web", "none");
}

static void a_definition_wins_over_the_word_of_a_host(void **state)
{
    static const struct {
        const char *expose, *lost;
    } rows[] = {
        {"'public':8000", "the public port 8000, because /new has it"},
        {"'host':'x.a.org','path':'/v1/b'", "x.a.org/v1/b, because /new has it"},
        {"'host':'x.a.org','path':'/v1'", "because /new has the route x.a.org/v1."},
        {"'host':'x.a.org'", "because /new has the route x.a.org."},
        {"'host':'*.a.org','path':'/v1/b/c'", "because /new has a route of *.a.org."},
        {"'public':80", "because /new has the public port 80."},
        {"'host':'x.a.org','path':'/v1/b/c'", NULL},
        {"'host':'x.a.org','path':'/v'", NULL},
    };
    static const char all[] = "web.muster, http http :8000 x.a.org/v1/b";
    (void)state;
    lose_the_registry();
    come_back(1);
    w.hosts[1].is_stalled = true;
    connect_and_run(1);
    world_say(1,
              "{'type':'service','id':'/web','name':'web.muster','ports':[{'id':'http',"
              "'http':true,'doors':[{'kind':'public','port':8000},"
              "{'kind':'route','host':'x.a.org','path':'/v1/b'}]}]}");
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        assert_string_equal(world_service(&w.leader.catalog.table, "/web"), all);
        mu_auto_free char *app = plug_format(
            "{'id':'/new','portDefinitions':[{'port':80}],'expose':[{'port':0,%s}]}",
            rows[i].expose);
        world_put(app);
        world_run(0);
        assert_null(strstr(world_report("app=/new"), "does not get"));
        assert_has(world_report("app=/web"),
                   rows[i].lost != NULL ? rows[i].lost : "'id':'/web'");
        assert_int_equal(strcmp(world_service(&w.leader.catalog.table, "/web"), all) == 0,
                         rows[i].lost == NULL);
        world_delete("/new");
        world_run(0);
    }
}

static void traefik_gets_no_empty_configuration_for_lost_apps(void **state)
{
    const struct mu_http_request req = {.peer = "10.0.0.9:1", .query = ""};
    (void)state;
    lose_the_registry();
    for (int round = 0; round < 2; round++) {
        assert_true(svl_leader_wake(&w.leader));
        struct traefik_answer *a = traefik_answer_begin(&w.leader.traefik, &req);
        assert_non_null(traefik_answer_end(a, &w.text));
        come_back(1);
    }
    world_put(SHOP("/web"));
    world_run(20000);
    assert_true(traefik_has_routers());
}

static void an_agent_that_only_hosts_know_is_given_up(void **state)
{
    (void)state;
    lose_the_registry();
    /* Host 1 may have missed the deletion of /web. */
    world_put(SHOP("/new"));
    connect_and_run(1);
    assert_service("/web", "web.muster, http http 80, 1 tcp 81");
    come_back(1);
    assert_service("/web", "web.muster, http http 80, 1 tcp 81");
    assert_service("/new", "new.muster, http http :8000 a.org 80, 1 tcp 81");
    world_run(599000);
    assert_instance("F/" WEB(2), SHOP_ON("up", 2));
    world_run(2000);
    assert_instance("F/" WEB(2), "none");
    assert_service("/pod", "none");
    assert_service(BROKER, "none");
}

static void a_stale_host_revives_no_deleted_app(void **state)
{
    (void)state;
    /* Host 1 has missed the deletion of /web. Since then, a2 was removed or has died. */
    for (int a2 = AGENT_ABSENT; a2 <= AGENT_AWAITED; a2++) {
        w.orphans = NULL;
        w.agents[2] = AGENT_PLAIN;
        world_put(SHOP("/web"));
        (void)world_task("F", WEB(2), 2, SHOP_PORTS, MU_FIT);
        connect_and_run(1);
        world_fail_over();
        world_delete(NULL);
        w.orphans = WEB(2);
        w.agents[2] = (enum world_agent)a2;
        world_agent(1, AGENT_ROUTING);
        connect_and_run(3);
        connect_and_run(1);
        assert_string_equal(world_service(&w.hosts[3].copy.table, "/web"), "none");
        assert_null(strstr(world_report(""), "/web"));
        world_fail_over();
    }
}

static void a_stale_host_drops_an_app_that_was_deleted_while_it_was_away(void **state)
{
    (void)state;
    lose_the_registry();
    w.unreachable = "a2";
    connect_and_run(3);
    come_back(1);
    (void)world_task("F", WEB(1), 1, SHOP_PORTS, MU_DOOMED);
    connect_and_run(1);
    assert_string_equal(world_service(&w.hosts[3].copy.table, "/web"), "none");
    assert_service("/web", "none");
    assert_instance("F/" WEB(2), "none");
}

static void an_orphan_gets_no_traffic_beside_an_own_instance(void **state)
{
    (void)state;
    lose_the_registry();
    w.agents[2] = AGENT_AWAITED; /* a backup has it, and the app */
    world_put(SHOP("/web"));
    come_back(1);
    connect_and_run(1);
    (void)world_task("F", WEB(3), 1, SHOP_PORTS, MU_UNFIT);
    world_run(0);
    assert_instance("F/" WEB(1), SHOP_ON("up", 1));
    assert_instance("F/" WEB(2), SHOP_ON("up", 2));
    (void)world_task("F", WEB(3), 1, SHOP_PORTS, MU_FIT);
    world_run(0);
    assert_instance("F/" WEB(1), SHOP_ON("down", 1));
    assert_instance("F/" WEB(2), "down");
    come_back(2);
    assert_instance("F/" WEB(2), SHOP_ON("down", 2));
    assert_has(world_report("app=/web"), "It is an orphan");

    /* The next leader sees the orphan first. */
    world_fail_over();
    come_back(2);
    connect_and_run(1);
    assert_instance("F/" WEB(2), SHOP_ON("down", 2));
    come_back(1);
    world_adopt("/web", WEB(1));
    world_run(0);
    assert_instance("F/" WEB(2), SHOP_ON("up", 2));

    world_delete("/web");
    (void)world_task("F", WEB(2), 2, "", MU_ENDED);
    world_run(0);
    assert_service("/web", "none");
    assert_instance("F/" WEB(1), SHOP_ON("down", 1));
}

static void the_first_snapshot_waits_until_former_frameworks_are_known(void **state)
{
    (void)state;
    world_fail_over();
    w.is_unsubscribed = true;
    world_put(WEB_APP);
    (void)world_task("OLD", WEB(1), 1, HTTP, MU_FIT);
    connect_and_run(1);
    assert_int_equal(w.hosts[1].snapshots, 0);
    w.is_unsubscribed = false;
    world_run(20);
    assert_instance("OLD/" WEB(1), "up http=10.0.0.1:31000");
}

static void a_host_cannot_tell_of_an_impossible_service(void **state)
{
    static const char *const rows[] = {
        "'name':'other.muster'",
        "'ports':[{'id':'http','doors':[{'kind':'route'}]}]",
    };
    (void)state;
    lose_the_registry();
    come_back(1);
    w.hosts[1].is_stalled = true;
    connect_and_run(1);
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        mu_auto_free char *line =
            plug_format("{'type':'service','id':'/web',%s}", rows[i]);
        world_say(1, line);
        assert_string_equal(world_service(&w.leader.catalog.table, "/web"), "none");
    }
    world_say(1, "{'type':'service','id':'/web','name':'web.muster'}");
    assert_string_equal(world_service(&w.leader.catalog.table, "/web"), "web.muster");
    world_run(21000); /* it never ends its answer */
    assert_null(w.hosts[1].events);
}

/* ---- the feed ---- */

static void many_tasks(int from, int to, uint32_t fitness)
{
    for (int i = from; i < to; i++) {
        char id[64];
        (void)snprintf(id, sizeof(id), "web.2c4b4a5e-6f1d-4b0c-9d3c-%012d", i);
        (void)world_task("F", id, 1, HTTP, fitness);
    }
}

static void end_tasks_in_the_middle(void)
{
    many_tasks(100, 250, MU_ENDED);
}

static void a_report_goes_on_if_its_next_instance_ends(void **state)
{
    (void)state;
    world_put(WEB_APP);
    many_tasks(0, 300, MU_FIT);
    assert_has(world_report("app=/web"), "'instance_count':300}");
    w.between_steps = end_tasks_in_the_middle;
    /* The newest 128 are written before the pause, and the oldest 100 after it. */
    assert_has(world_report("app=/web"), "'instance_count':228}");
}

static void assert_is_current(int n)
{
    const struct svc_table *own = &w.leader.catalog.table;
    assert_int_equal(w.hosts[n].copy.table.instances.count, own->instances.count);
    mu_map_foreach (e, &own->instances) {
        const struct svc_instance *i =
            mu_map_get(&w.hosts[n].copy.table.instances, e->key);
        assert_non_null(i);
        assert_int_equal(i->state, ((const struct svc_instance *)e->value)->state);
    }
}

static void a_snapshot_in_pieces_takes_in_the_changes_between_them(void **state)
{
    (void)state;
    world_put(WEB_APP);
    many_tasks(0, 800, MU_FIT);
    assert_true(svl_leader_wake(&w.leader));
    world_connect(1);
    world_turn();
    assert_in_range(COPY->instances.count, 50, 400);
    many_tasks(50, 400, MU_ENDED); /* the snapshot has stopped at one of these */
    many_tasks(0, 50, MU_UNFIT);
    many_tasks(750, 850, MU_UNFIT);
    world_run(0);
    assert_int_equal(w.hosts[1].snapshots, 1);
    assert_is_current(1);

    /* Neither a task nor a definition costs more in a large app. */
    size_t bytes = w.hosts[1].bytes;
    size_t queries = w.queries;
    many_tasks(0, 1, MU_FIT);
    world_put(WEB_APP);
    world_run(0);
    assert_in_range(w.hosts[1].bytes - bytes, 100, 500);
    assert_int_equal(w.queries - queries, 1);
}

static void the_first_snapshot_waits_for_all_tasks_that_existed(void **state)
{
    (void)state;
    world_put(WEB_APP);
    many_tasks(0, 700, MU_FIT);
    assert_true(svl_leader_is_worth_waking(&w.leader));
    w.other_tasks = SVL_ASKED_TASKS_MAX + 1;
    assert_false(svl_leader_is_worth_waking(&w.leader));
    world_connect(1);
    assert_true(svl_leader_is_worth_waking(&w.leader));
    w.is_busy = true;
    world_turn();
    w.is_busy = false;
    assert_in_range(w.leader.catalog.tasks.count, 1, 600);
    assert_false(w.hosts[1].copy.is_receiving || w.hosts[1].copy.is_complete);
    many_tasks(600, 650, MU_ENDED);
    many_tasks(650, 651, MU_UNFIT);
    world_run(0);
    assert_int_equal(COPY->instances.count, 650);
    const char *brief = world_report("view=brief");
    assert_in_range(strlen(brief), 1, 50000);
    assert_has(brief, "000000000650");
    assert_has(brief, "'up':649,'instance_count':650");
    assert_instance("F/web.2c4b4a5e-6f1d-4b0c-9d3c-000000000650",
                    "down http=10.0.0.1:31000");
}

static void a_request_makes_a_large_table_in_slices(void **state)
{
    (void)state;
    world_put(WEB_APP);
    many_tasks(0, 1100, MU_FIT);
    w.other_tasks = SVL_ASKED_TASKS_MAX + 1;
    w.is_busy = true;
    assert_false(svl_leader_wake(&w.leader));
    assert_false(svl_leader_wake(&w.leader));
    assert_in_range(w.leader.catalog.tasks.count, 1, 1000);

    /* The old table is still being freed when the next one is complete. */
    w.leader.watcher.leading(&w.leader, false);
    world_turn();
    w.other_tasks = 0;
    assert_true(svl_leader_wake(&w.leader));
    assert_int_equal(w.leader.catalog.tasks.count, 1100);
    assert_non_null(w.leader.retired);
    world_run(0);
    assert_null(w.leader.retired);
}

static void end_two_of_the_vip(void)
{
    (void)world_task("K", "k3", 1, VIP(1, "/broker:1"), MU_ENDED);
    (void)world_task("K", "k99", 1, VIP(1, "/broker:1"), MU_ENDED);
}

static void the_instances_of_a_vip_are_listed_in_steps(void **state)
{
    (void)state;
    for (int i = 0; i < 2000; i++) {
        char id[16];
        (void)snprintf(id, sizeof(id), "k%d", i == 1999 ? 99 : i + 100 * (i > 3));
        (void)world_task("K", id, 1, VIP(1, "/broker:1"), MU_FIT);
    }
    assert_true(svl_leader_wake(&w.leader));
    w.between_steps =
        end_two_of_the_vip; /* after the first is listed, but not the last */
    assert_has(world_report("view=brief"), "'instance_count':1999");
}

static void the_first_apps_are_read_in_slices(void **state)
{
    (void)state;
    /* Tasks of apps that the scheduler has not loaded make entries that must be read. */
    w.is_loading = w.is_busy = true;
    w.other_tasks = SVL_ASKED_TASKS_MAX + 1;
    for (int i = 0; i < 100; i++) {
        char id[64];
        (void)snprintf(id, sizeof(id), "app%d" UUID "1", i);
        (void)world_task("F", id, 1, HTTP, MU_FIT);
    }
    world_put(WEB_APP);
    assert_false(svl_leader_wake(&w.leader));
    w.is_loading = false;
    assert_false(svl_leader_wake(&w.leader));
    assert_true(svl_leader_wake(&w.leader));
    assert_non_null(mu_map_get(&w.leader.catalog.table.services, "/web"));
}

static void a_kill_waits_while_the_agents_are_read(void **state)
{
    (void)state;
    run_web(2);
    w.agents[2] = AGENT_ROUTING;
    w.other_tasks = SVL_ASKED_TASKS_MAX + 1;
    w.empty_agent_parts = 5;
    w.is_busy = true;
    assert_false(svl_leader_wake(&w.leader));
    assert_true(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
    world_run(0);
    assert_true(w.leader.is_open);
    assert_null(strstr(mu_buf_str(&w.said), "1: go"));
}

static void a_kill_waits_for_a_traefik_whose_first_answer_is_being_made(void **state)
{
    (void)state;
    const struct mu_http_request req = {.peer = "10.0.2.1:1", .query = ""};
    world_put(
        "{'id':'/"
        "web','portDefinitions':[{'port':1,'name':'http'}],'expose':[{'host':'a.org'}]}");
    (void)world_task("F", WEB(1), 1, HTTP, MU_FIT);
    assert_true(svl_leader_wake(&w.leader));
    struct traefik_answer *a = traefik_answer_begin(&w.leader.traefik, &req);
    assert_false(traefik_answer_step(a));
    assert_true(world_task("F", WEB(1), 1, HTTP, MU_DOOMED));
    assert_null(traefik_answer_end(a, &w.text));
    assert_has(w.text.data, "10.0.0.1:31000");
}

static void the_table_opens_after_the_search_for_strangers(void **state)
{
    (void)state;
    const struct mu_http_request req = {.peer = "10.0.2.1:1", .query = ""};
    w.elected_ms = w.leader.host->wall_ms(w.leader.host);
    w.stranger = "a9";
    w.empty_parts = 3;
    assert_false(svl_leader_wake(&w.leader));
    struct traefik_answer *early = traefik_answer_begin(&w.leader.traefik, &req);
    world_run(0);
    assert_non_null(traefik_answer_end(early, &w.text)); /* it may lack instances */
    assert_true(w.leader.is_open);
    assert_non_null(mu_map_get(&w.leader.awaited, "a9"));
}

static void a_slow_or_rude_host_is_cut_alone(void **state)
{
    (void)state;
    world_put(WEB_APP);
    connect_and_run(1);
    connect_and_run(2);
    w.hosts[2].is_stalled = true;
    for (int i = 0; i < 4; i++) {
        many_tasks(0, 200, i % 2 == 0 ? MU_UNFIT : MU_FIT);
        world_run(0);
    }
    w.hosts[2].is_stalled = false;
    world_run(0);
    assert_is_current(2);

    w.hosts[1].is_stalled = w.hosts[2].is_stalled = true;
    world_hang_up(1);
    for (int i = 0; i < 100 && w.hosts[2].events != NULL; i++) {
        many_tasks(0, 200, i % 2 == 0 ? MU_UNFIT : MU_FIT);
        world_run(0);
    }
    assert_null(w.hosts[2].events);
    w.hosts[1].is_stalled = false;
    connect_and_run(1);
    connect_and_run(3);
    static char line[20000];
    memset(line, 'x', sizeof(line) - 1);
    world_say(1, "no JSON");
    world_say(3, line);
    assert_null(w.hosts[3].events);
    world_run(60000);
    assert_non_null(w.hosts[1].events);
    assert_is_current(1);
}

#define WORLD_TEST(f) cmocka_unit_test_setup_teardown(f, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_definition_gives_a_name_ports_and_doors),
        WORLD_TEST(the_older_claim_wins_under_every_leader),
        WORLD_TEST(the_older_app_keeps_a_name_of_mesos_dns),
        WORLD_TEST(an_instance_keeps_the_ports_of_its_own_version),
        WORLD_TEST(vips_are_shared_and_take_no_address_of_the_cluster),
        WORLD_TEST(apps_share_an_alias_until_an_app_has_that_name),
        WORLD_TEST(a_framework_needs_the_right_to_the_group_of_an_alias),
        WORLD_TEST(a_udp_port_gets_no_vip_in_any_spelling),
        WORLD_TEST(the_report_has_links_and_hides_other_apps),
        WORLD_TEST(without_hosts_only_expose_is_a_problem),
        WORLD_TEST(a_kill_waits_for_hosts_and_connections),
        WORLD_TEST(a_deleted_app_drains_for_a_short_time),
        WORLD_TEST(a_report_goes_on_if_its_next_instance_ends),
        WORLD_TEST(a_deleted_app_leaves_traefik_with_its_last_instance),
        WORLD_TEST(a_host_without_a_feed_delays_one_kill),
        WORLD_TEST(a_release_waits_for_a_host_that_knows_only_old_instances),
        WORLD_TEST(hosts_lose_nothing_that_a_new_leader_does_not_know),
        WORLD_TEST(a_leader_without_a_list_of_agents_asks_the_scheduler),
        WORLD_TEST(no_snapshot_waits_for_the_answers_of_other_hosts),
        WORLD_TEST(lost_apps_keep_their_traffic_until_their_tasks_end),
        WORLD_TEST(a_definition_wins_over_the_word_of_a_host),
        WORLD_TEST(traefik_gets_no_empty_configuration_for_lost_apps),
        WORLD_TEST(an_agent_that_only_hosts_know_is_given_up),
        WORLD_TEST(a_stale_host_revives_no_deleted_app),
        WORLD_TEST(a_stale_host_drops_an_app_that_was_deleted_while_it_was_away),
        WORLD_TEST(an_orphan_gets_no_traffic_beside_an_own_instance),
        WORLD_TEST(the_first_snapshot_waits_until_former_frameworks_are_known),
        WORLD_TEST(a_host_cannot_tell_of_an_impossible_service),
        WORLD_TEST(a_snapshot_in_pieces_takes_in_the_changes_between_them),
        WORLD_TEST(the_first_snapshot_waits_for_all_tasks_that_existed),
        WORLD_TEST(a_request_makes_a_large_table_in_slices),
        WORLD_TEST(the_table_opens_after_the_search_for_strangers),
        WORLD_TEST(a_kill_waits_while_the_agents_are_read),
        WORLD_TEST(the_first_apps_are_read_in_slices),
        WORLD_TEST(the_instances_of_a_vip_are_listed_in_steps),
        WORLD_TEST(a_kill_waits_for_a_traefik_whose_first_answer_is_being_made),
        WORLD_TEST(a_slow_or_rude_host_is_cut_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
