/* The leader's part in the private network, as the hosts see it. The last test is a
 * simulation. MUSTER_SEEDS=N makes it try more seeds. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/prng.h"
#include "interfaces/identities.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "private/answers.h"
#include "private/why.h"
#include "world.h"

#define DB "shop_db.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11"
#define NET "'networks':[{'mode':'container','name':'muster'}],"
#define PORTS(list) "'container':{'type':'MESOS','portMappings':[" list "]}"
#define SCOPE(s) "'labels':{'labels':[{'key':'network-scope','value':'" s "'}]}"
#define VIP_PORT                                                                         \
    "{'number':80,'labels':{'labels':[{'key':'VIP_0','value':'1.2.3.4:80'}]}}"
#define COPY (&w.hosts[1].copy.table)
#define NETWORK (&w.leader.network)

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("no %s in %s", part, text);
    }
}

/* ---- hosts ---- */

/* What host n says about itself. It takes the blocks that the leader gives it. */
static struct own {
    struct svc_block blocks[SVC_BLOCKS_MAX];
    size_t count;
    uint16_t wanted;
    int key;
    const char *obstacle, *tunnel_obstacle;
} own[WORLD_AGENTS];

static const struct svc_node *peer_in(const struct svc_table *t, int n)
{
    char id[32];
    (void)snprintf(id, sizeof(id), "peer:a%d", n);
    return mu_map_get(&t->nodes, id);
}

static void report(int n)
{
    mu_auto_free char *id = plug_format("peer:a%d", n);
    mu_auto_free char *key = plug_format("%042dA=", own[n].key);
    mu_auto_free char *obstacle = plug_strdup(own[n].obstacle);
    mu_auto_free char *tunnel_obstacle = plug_strdup(own[n].tunnel_obstacle);
    MU_AUTO_BUF(line, SVC_LINE_MAX);
    svc_encode_node(&line,
                    &(struct svc_node){.id = id,
                                       .kind = SVC_PEER,
                                       .port = 61820,
                                       .key = key,
                                       .mtu = 1420,
                                       .blocks = own[n].blocks,
                                       .block_count = own[n].count,
                                       .wanted_blocks = own[n].wanted,
                                       .obstacle = obstacle,
                                       .tunnel_obstacle = tunnel_obstacle,
                                       .lacks_module = n == 2},
                    0);
    w.hosts[n].events->data(w.hosts[n].arg, line.data, line.len);
}

static void run(uint64_t ms)
{
    world_run(ms);
    for (int n = 1; n < WORLD_AGENTS; n++) {
        const struct svc_node *given = peer_in(&w.hosts[n].copy.table, n);
        if (w.hosts[n].events != NULL && w.hosts[n].copy.number != 0 && given != NULL &&
            (given->block_count != own[n].count ||
             given->blocks[0].first != own[n].blocks[0].first)) {
            own[n].count = given->block_count;
            memcpy(own[n].blocks, given->blocks, own[n].count * sizeof(*given->blocks));
            report(n);
        }
    }
    world_run(0);
}

static void join(int n)
{
    world_agent(n, AGENT_ROUTING);
    world_connect(n);
    report(n);
}

static void leave(int n, enum world_agent state)
{
    if (w.hosts[n].events != NULL) {
        world_hang_up(n);
    }
    world_agent(n, state);
}

static void reset_hosts(void)
{
    for (int n = 0; n < WORLD_AGENTS; n++) {
        own[n] = (struct own){.key = n};
        w.agents[n] = AGENT_ABSENT;
    }
}

/* Hosts 1 to `count` have blocks. */
static void start(const char *range, int count)
{
    reset_hosts();
    world_network(range);
    world_store_load(false);
    own[1].wanted = 1;
    for (int n = 1; n <= count; n++) {
        join(n);
    }
    run(1000);
}

static void lose_registry(void)
{
    world_fail_over();
    memset(w.agents, 0, sizeof(w.agents));
    w.unreachable = NULL;
    world_store_copy(&w.store.entries, NULL);
}

static const char *obstacle(int n)
{
    char id[16];
    (void)snprintf(id, sizeof(id), "a%d", n);
    mu_buf_clear(&w.text);
    bool has = svl_leader_obstacle(&w.leader, id, false, &w.text);
    assert_int_equal(has, w.text.len > 0);
    return mu_buf_str(&w.text);
}

static const char *problems(void)
{
    struct mu_strings texts = {0};
    prl_problems(NETWORK, &texts);
    mu_buf_clear(&w.text);
    for (size_t i = 0; i < texts.count; i++) {
        (void)mu_buf_printf(&w.text, "%s;", texts.v[i]);
    }
    mu_strings_release(&texts);
    return mu_buf_str(&w.text);
}

static void
write_check(const struct prl_network *n, const struct plug_viewer *v, struct mu_jw *jw)
{
    (void)v;
    prl_write_check(n, jw);
}

static const char *body_of(void (*write)(const struct prl_network *,
                                         const struct plug_viewer *,
                                         struct mu_jw *))
{
    struct mu_jw jw;
    struct plug_viewer viewer;
    plug_viewer_init_all(&viewer, w.leader.host, w.leader.core);
    mu_buf_clear(&w.text);
    mu_jw_init(&jw, &w.text);
    mu_jw_object_begin(&jw);
    write(NETWORK, &viewer, &jw);
    for (char *at = w.text.data; (at = strchr(at, '"')) != NULL;) {
        *at = '\'';
    }
    return w.text.data;
}

static void say_path(int from, int to, const char *state, int probe)
{
    mu_auto_free char *line = plug_format(
        "{'type':'path','id':'a%d','path':'%s','mtu':1300,'probe':%d}", to, state, probe);
    world_say(from, line);
}

/* ---- blocks ---- */

static void the_network_sleeps_until_needed_and_stores_blocks_first(void **state)
{
    (void)state;
    reset_hosts();
    world_network("10.56.0.0/13");
    join(1);
    join(2);
    run(1000);
    assert_int_equal(w.hosts[1].snapshots, 0);
    world_store_load(false);
    run(1000);
    assert_non_null(mu_map_get(&COPY->nodes, SVC_RANGE_ID));
    assert_null(mu_map_get(&w.store.entries, "range"));
    assert_has(body_of(prl_write_network), "'is_ready':true");

    w.store.is_slow = true;
    world_put("{'id':'/a'," NET PORTS("") "}");
    run(0);
    world_store_answer(-ENOSPC, false);
    run(0);
    assert_null(peer_in(COPY, 1));
    assert_has(obstacle(1), "cannot store blocks of addresses: the disk is full");
    w.store.is_slow = false;
    run(2000);
    assert_string_equal(peer_in(COPY, 2)->ip, "10.0.0.2");
    assert_string_equal(obstacle(1), "");
    assert_string_equal(problems(), "");
    assert_has(body_of(prl_write_advice), "runs wireguard-go on host2.");
}

static void a_report_speaks_only_for_its_own_agent(void **state)
{
    (void)state;
    start("10.56.0.0/13", 2);
    world_say(1, "{'type':'node','kind':'peer','id':'peer:a2','port':1}");
    world_say(1, "{'type':'node','kind':'agent','id':'a','ip':'1.1.1.1'}");
    run(0);
    assert_int_equal(peer_in(COPY, 2)->port, 61820);
}

static void only_a_removed_host_gives_its_block_up(void **state)
{
    (void)state;
    start("10.56.0.0/22", 3);
    w.unreachable = "a2";
    leave(2, AGENT_ABSENT);
    join(4);
    run(10 * PRL_REST_MS);
    assert_non_null(peer_in(COPY, 2));
    assert_has(obstacle(4), "the range 10.56.0.0/22 has no block of addresses left");
    w.unreachable = NULL;
    run(2000);
    assert_null(peer_in(COPY, 2));
    assert_null(peer_in(COPY, 4));
    run(PRL_REST_MS);
    assert_int_equal(own[4].blocks[0].first, own[2].blocks[0].first);
    own[5] = own[2];
    join(5);
    run(1000);
    assert_has(obstacle(5), "host4 has had its addresses");
}

static bool is_second_agent(void *instance, const char *agent_id)
{
    (void)instance;
    return strcmp(agent_id, "a2") == 0;
}

static void a_revoked_host_is_no_peer_until_it_joins_again(void **state)
{
    static const struct plug_identity_calls calls = {.is_locked_out = is_second_agent};
    (void)state;
    start("10.56.0.0/13", 2);
    uint32_t block = own[2].blocks[0].first;
    w.unreachable = "a2";
    leave(2, AGENT_ABSENT);
    w.identities = &calls;
    run(2000);
    assert_null(peer_in(COPY, 2));
    w.identities = NULL;
    join(2);
    run(2000);
    assert_int_equal(peer_in(COPY, 2)->blocks[0].first, block);
}

static void a_host_that_switches_the_network_off_is_no_peer(void **state)
{
    (void)state;
    start("10.56.0.0/13", 2);
    world_put("{'id':'/a'," NET PORTS("") "}");
    world_say(2, "{'type':'node','kind':'peer','id':'peer:a2','obstacle':'it is off'}");
    run(2000);
    assert_null(peer_in(COPY, 2));
    assert_string_equal(problems(),
                        "the host host2 lacks the private network, because it is off;");
}

static void a_key_has_one_host(void **state)
{
    (void)state;
    start("10.56.0.0/13", 2);
    size_t used, all;
    prl_blocks_count(&(NETWORK)->blocks, &used, &all);
    assert_true(used == 2 && all == 2047);
    own[3] = own[2];
    join(3);
    run(1000);
    assert_null(peer_in(COPY, 3));
    assert_has(problems(),
               "host3 lacks the private network, because it has the same key");
    w.unreachable = "a2";
    leave(2, AGENT_ABSENT);
    run(2000);
    assert_null(peer_in(COPY, 2));
    assert_int_equal(peer_in(COPY, 3)->blocks[0].first, own[2].blocks[0].first);
}

static void a_lost_registry_takes_no_block_and_no_peer(void **state)
{
    (void)state;
    start("10.56.0.0/22", 3);
    lose_registry();
    world_store_load(false);
    own[4].wanted = 1;
    join(4);
    join(1);
    run(60000);
    assert_non_null(peer_in(COPY, 2));
    assert_null(peer_in(COPY, 4));
    world_agent(2, AGENT_ROUTING);
    run(1000);
    assert_non_null(peer_in(COPY, 2));
}

static void of_two_owners_the_older_stays(void **state)
{
    (void)state;
    start("10.56.0.0/23", 1);
    lose_registry();
    world_store_load(false);
    join(2);
    own[2].wanted = 1;
    report(2);
    run(1000);
    assert_int_equal(own[2].count, 1);
    join(1);
    run(1000);
    assert_non_null(peer_in(COPY, 1));
    assert_null(peer_in(&w.hosts[2].copy.table, 2));
    assert_has(problems(), "host1 has had its addresses 10.56.1.0/24 for longer");
    w.member = "/shop/db open";
    w.ip = "10.56.1.2";
    world_task("F", DB, 2, "{'number':80}", MU_FIT);
    run(0);
    assert_string_equal(world_instance(COPY, "F/" DB), "down");
}

static void a_damaged_store_stops_neither_feed_nor_peers(void **state)
{
    (void)state;
    start("10.56.0.0/13", 2);
    world_fail_over();
    ((char *)mu_map_get(&w.store.entries, "peer:a1"))[0] = 'x';
    world_store_load(false);
    join(1);
    join(3);
    w.unreachable = "a2";
    leave(2, AGENT_ABSENT);
    run(1000);
    assert_int_equal(w.hosts[1].snapshots, 2);
    assert_non_null(peer_in(COPY, 2));
    assert_has(obstacle(3), "its store is not loaded");
}

static void the_range_changes_only_without_tasks(void **state)
{
    (void)state;
    start("10.56.0.0/23", 1);
    world_fail_over();
    world_network("10.99.0.0/23");
    world_store_load(false);
    w.member = "/shop/db open";
    w.ip = "10.56.1.2";
    world_task("F", DB, 1, "", MU_FIT);
    join(1);
    run(5000);
    assert_has(problems(), "keeps its range 10.56.0.0/23");
    world_task("F", DB, 1, "", MU_ENDED);
    run(2000);
    assert_string_equal(prl_format_ip(own[1].blocks[0].first).s, "10.99.1.0");
    assert_string_equal(mu_map_get(&w.store.entries, "range"), "10.99.0.0/23");
}

/* ---- members ---- */

static void an_instance_is_a_member_in_its_hosts_block(void **state)
{
    (void)state;
    static const char ports[] =
        "{'number':31000," SCOPE("host") "},{'number':53,"
                                         "'protocol':'udp'," SCOPE("container") "}";
    start("10.56.0.0/23", 1);
    world_put("{'id':'/shop/db'," NET "'aliases':['db.internal']," PORTS(
        "{'containerPort':80,'hostPort':0},{'containerPort':53,'protocol':'udp'}") "}");
    w.member = "/shop/db open";
    w.ip = "10.56.1.2";
    world_task("F", DB, 1, ports, MU_UNFIT);
    run(0);
    assert_string_equal(world_instance(COPY, "F/" DB),
                        "down 0=10.56.1.2:80 udp/1=10.56.1.2:53");
    const struct svc_instance *i = mu_map_get(&COPY->instances, "F/" DB);
    assert_true(i->is_running && i->number == 7 && plug_same_text(i->member, w.member));
    assert_has(world_report("app=/shop/db"),
               "'text':'db.shop.muster:53/udp'}],'aliases':["
               "'db.internal'],'private':true");
    w.ip = "192.168.0.2"; /* in the host's own network of that name */
    world_task("F", DB, 1, ports, MU_FIT);
    run(0);
    assert_string_equal(world_instance(COPY, "F/" DB),
                        "up 0=10.0.0.1:31000 udp/1=192.168.0.2:53");
    w.unreachable = "a1";
    world_agent(1, AGENT_ABSENT);
    run(0);
    i = mu_map_get(&COPY->instances, "F/" DB);
    assert_true(!i->is_running && i->member == NULL);
}

static void a_vip_is_no_way_around_the_rules(void **state)
{
    (void)state;
#define VIP_APP                                                                          \
    "{'id':'/shop/db'," NET PORTS("{'containerPort':80,'labels':{'VIP_0':'1.2.3.4:80'}"  \
                                  "}")
    start("10.56.0.0/23", 1);
    world_put(VIP_APP "}");
    w.member = "/shop/db open";
    w.ip = "10.56.1.2";
    world_task("F", DB, 1, VIP_PORT, MU_FIT);
    run(0);
    assert_string_equal(world_instance(COPY, "F/" DB),
                        "up 0=10.56.1.2:80 80=10.56.1.2:80");
    world_put(VIP_APP ",'reachableFrom':[]}");
    run(0);
    assert_string_equal(world_instance(COPY, "F/" DB), "up 0=10.56.1.2:80");
    assert_has(world_report("app=/shop/db"), "Its VIP labels have no effect");
    world_put(VIP_APP "}");
    w.member = "/shop/db open back";
    world_task("F", DB, 1, "", MU_ENDED);
    world_task("F", DB, 1, VIP_PORT, MU_FIT);
    run(0);
    assert_string_equal(world_instance(COPY, "F/" DB), "up 0=10.56.1.2:80");
}

static void a_vip_takes_no_address_of_a_network_in_use(void **state)
{
    (void)state;
    static const char id[] = SVC_VIP_PREFIX "10.56.1.2";
    start("10.56.0.0/23", 0);
    join(2);
    world_put("{'id':'/lab/app','portDefinitions':[{'port':0,"
              "'labels':{'VIP_0':'10.56.1.2:5432'}}]}");
    run(1000);
    assert_non_null(mu_map_get(&w.hosts[2].copy.table.services, id));
    join(1);
    run(1000);
    assert_null(mu_map_get(&COPY->services, id));
    assert_has(world_report("app=/lab/app"), "--private_range");
}

static void isolation_without_the_network_is_a_problem(void **state)
{
    (void)state;
    NETWORK->is_enabled = false;
    NETWORK->isolates_groups = true;
    assert_has(problems(), "--isolate_groups closes nothing");
}

static void groups_stay_closed_until_a_leader_is_told_to_open_them(void **state)
{
    (void)state;
    static const struct {
        bool has_flag, value, is_closed;
    } leaders[] = {{true, true, true},
                   {false, false, true},
                   {true, false, false},
                   {false, false, false}};
    start("10.56.0.0/23", 1);
    world_put(VIP_APP "}");
    w.member = "/shop/db open";
    w.ip = "10.56.1.2";
    for (size_t i = 0; i < PLUG_COUNT_OF(leaders); i++) {
        world_fail_over();
        NETWORK->has_isolation_flag = leaders[i].has_flag;
        NETWORK->isolates_groups = leaders[i].value;
        join(1);
        world_task("F", DB, 1, VIP_PORT, MU_FIT);
        run(1000); /* the table has the app before the store is loaded */
        world_store_load(false);
        run(1000);
        const struct svc_service *s = mu_map_get(&COPY->services, "/shop/db");
        assert_int_equal(s->is_closed, leaders[i].is_closed);
        assert_int_equal(strstr(world_instance(COPY, "F/" DB), "80=") == NULL,
                         s->is_closed);
        assert_int_equal(strstr(problems(), "stay closed") != NULL,
                         leaders[i].value != s->is_closed);
    }
}

/* ---- explanations ---- */

static void on_changed(void *arg, const char *agent_id)
{
    (void)mu_buf_puts(arg, agent_id);
}

static void a_scheduler_learns_why_a_host_is_unfit(void **state)
{
    (void)state;
    assert_string_equal(obstacle(1), ""); /* no agent routes traffic */
    start("10.56.0.0/13", 2);
    prl_askers_watch(&w.leader.askers, (struct prl_watch){on_changed, &w.said});
    world_agent(3, AGENT_PLAIN);
    assert_has(obstacle(3), "host3 cannot run tasks of the private network, because its "
                            "agent runs without --services");
    world_agent(3, AGENT_ROUTING);
    world_connect(3);
    assert_has(body_of(prl_write_network), "'is_ready':false,'is_pending':true");
    world_put("{'id':'/a'," NET PORTS("") "}");
    run(6000);
    assert_has(problems(), "host3 lacks the private network, because its agent does");
    own[3].tunnel_obstacle = "wg is missing";
    report(3);
    run(0);
    assert_has(obstacle(3), "because wg is missing");
    mu_buf_clear(&w.said);
    own[3].tunnel_obstacle = NULL;
    report(3);
    run(0);
    assert_string_equal(mu_buf_str(&w.said), "a3");
}

static void a_closed_port_blocks_only_its_own_host(void **state)
{
    (void)state;
    start("10.56.0.0/13", 3);
    prl_check_begin(NETWORK);
    for (int n = 1; n <= 2; n++) {
        assert_false(prl_check_is_done(NETWORK));
        say_path(n, 3, "no_answer", 1); /* it still hears host3 */
        say_path(3, n, "no_handshake", 1);
        say_path(n, 3 - n, n == 1 ? "too_narrow" : "good", 1);
    }
    assert_true(prl_check_is_done(NETWORK));
    assert_has(body_of(write_check), "'from':'host2','to':'host1','state':'good'");
    assert_has(problems(),
               "host3 has no handshake with host1 and host2. Open UDP port 61820");
    assert_has(problems(), "network interfaces to 1380");
    assert_null(strstr(problems(), "no response"));
    assert_null(strstr(body_of(write_check), "host3 has no")); /* one for each pair */
    assert_has(obstacle(3), "no handshake with any other host");
    assert_string_equal(obstacle(1), "");
    leave(2, AGENT_ROUTING);
    leave(3, AGENT_ROUTING);
    say_path(1, 2, "no_handshake", 0);
    assert_string_equal(obstacle(1), "");
    assert_string_equal(problems(), "");
}

static void why_names_the_rule_and_the_way_out(void **state)
{
    (void)state;
    static const struct {
        const char *query, *rule, *part;
        int status;
    } rows[] = {
        {"from=shop/web&to=/shop/db&port=1", "own_group", "\"allowed\":true", 200},
        {"from=/shop/back&to=/shop/db", "other_segment", "/shop/db is in default", 200},
        {"from=/shop/back&to=/other", "no_way_out", "not internal", 200},
        {"from=/other&to=/shop/db", "listed", "all_ports", 200},
        {"from=/third&to=/shop/db", "not_listed", "Add \\\"/third\\\" to reachableFrom",
         200},
        {"from=/bridge&to=/shop/db", "not_listed", "outside the private network", 200},
        {"from=/other&to=/shop/web&port=80", "open", "\"allowed\":true", 200},
        {"from=/other&to=/shop/web&port=80&protocol=udp", "open", "80/udp is none", 200},
        {"from=/shop/web&to=/bridge", "open", "known_ports", 200},
        {"from=/host&to=/shop/db", "host", "/host runs in its host", 200},
        {"from=host&to=/shop/db", "host", "\"text\":\"Hosts reach", 200},
        {"from=outside&to=/shop/web", "outside", "\"allowed\":false", 200},
        {"from=outside&to=/third&port=80", "gateways", "\"allowed\":true", 200},
        {"from=outside&to=/third&port=81", "its hosts", "\"allowed\":true", 200},
        {"from=outside&to=/third&port=81&protocol=udp", "neither", "\"allowed\":false",
         200},
        {"from=outside&to=/old/redis&port=6379", "hosts filter", "\"allowed\":false",
         200},
        {"from=outside&to=/old/redis&port=80", "its hosts", "\"allowed\":true", 200},
        {"from=host&to=/hidden", "", "no app, pod or job /hidden", 404},
        {"from=host&to=/other&port=65536", "", "1 to 65535", 400},
        {"from=host&to=/other&protocol=sctp", "", "tcp or udp", 400},
        {"to=/other", "", "from and to", 400},
    };
    start("10.56.0.0/13", 1);
    world_put("{'id':'/shop/db','reachableFrom':['/other']," NET PORTS("") "}");
    world_put("{'id':'/shop/web'," NET PORTS("{'containerPort':80}") "}");
    world_put("{'id':'/shop/back','segments':[{'name':'b','internal':true}]," NET PORTS(
        "") "}");
    world_put("{'id':'/other'," NET PORTS("") "}");
    world_put("{'id':'/third','expose':[{'port':0,'public':8000}]," NET PORTS(
        "{'containerPort':80},{'containerPort':81,'hostPort':0}") "}");
    world_put("{'id':'/bridge','networks':[{'mode':'container/bridge'}]," PORTS("") "}");
    world_put(
        "{'id':'/old/redis','networks':[{'mode':'container/bridge'}],'labels':{"
        "'MUSTER_PORT_VARIABLES':'false','MUSTER_COMPOSE_HOST_PORTS':',tcp-80,'}," PORTS(
            "{'name':'tcp-6379','containerPort':6379,'hostPort':0},"
            "{'name':'tcp-80','containerPort':80,'hostPort':0}") "}");
    world_put("{'id':'/host'}");
    world_put("{'id':'/hidden'}");
    run(0);
    w.hidden = "/hidden";
    struct plug_viewer viewer;
    plug_viewer_init_person(&viewer, w.leader.host, w.leader.core, "p");
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        struct mu_jw jw;
        mu_buf_clear(&w.text);
        mu_jw_init(&jw, &w.text);
        mu_jw_object_begin(&jw);
        assert_int_equal(prl_write_why(&w.leader.catalog, &viewer, rows[i].query, &jw),
                         rows[i].status);
        assert_has(w.text.data, rows[i].rule);
        assert_has(w.text.data, rows[i].part);
    }
}

/* ---- the simulation ---- */

static struct simulation {
    uint64_t seed;
    struct mu_prng random;
    bool
        has_disasters; /* the registry may be lost or restored, and hosts may be copied */
    bool is_removed[WORLD_AGENTS], is_restored;
    char unreachable[2 * WORLD_AGENTS + 1];
    struct mu_map backup;
} sim;

#define require(is_true, ...)                                                            \
    if (!(is_true)) {                                                                    \
        print_error("seed %llu: ", (unsigned long long)sim.seed);                        \
        fail_msg(__VA_ARGS__);                                                           \
    }

static bool
overlap(const struct svc_block *a, size_t n, const struct svc_block *b, size_t m)
{
    bool is = false;
    for (size_t i = 0; i < n * m; i++) {
        is = is || a[i / m].first == b[i % m].first;
    }
    return is;
}

/* This runs after each line that changes a host's copy. */
static void
on_node(void *arg, const struct svc_node *before, const struct svc_node *after)
{
    const struct svc_table *t = arg;
    if (after == NULL && before->kind == SVC_PEER && !sim.has_disasters) {
        require(sim.is_removed[before->id[6] - '0'], "%s was dropped", before->id);
    }
    for (int n = 1; n < WORLD_AGENTS && after != NULL && after->kind == SVC_PEER; n++) {
        const struct svc_node *other = peer_in(t, n);
        require(other == NULL || other == after ||
                    (strcmp(other->key, after->key) != 0 &&
                     !overlap(other->blocks, other->block_count, after->blocks,
                              after->block_count)),
                "%s has a block or the key of a%d", after->id, n);
    }
}

static void check_holdings(void)
{
    for (int a = 1; a < WORLD_AGENTS; a++) {
        for (int b = 1; b < a; b++) {
            require(
                sim.is_removed[a] || sim.is_removed[b] ||
                    !overlap(own[a].blocks, own[a].count, own[b].blocks, own[b].count),
                "a%d and a%d use the same addresses", a, b);
        }
    }
}

static void set_unreachable(int n, bool is)
{
    sim.unreachable[2 * (size_t)n] = is ? 'a' : ' ';
    sim.unreachable[2 * (size_t)n + 1] = (char)('0' + n);
    w.unreachable = sim.unreachable;
}

static void come_back(int n)
{
    if (w.hosts[n].events == NULL && !sim.is_removed[n]) {
        set_unreachable(n, false);
        join(n);
    }
}

static void disaster(int n, uint64_t kind)
{
    int other = 1 + (int)mu_prng_below(&sim.random, WORLD_AGENTS - 1);
    if (kind == 0) {
        lose_registry();
    } else if (kind == 1) {
        world_store_copy(&sim.backup, &w.store.entries);
    } else if (kind == 2) {
        world_fail_over();
        world_store_copy(&w.store.entries, &sim.backup);
        sim.is_restored = true;
    } else if (kind == 3 && w.hosts[n].events == NULL) {
        own[n] = own[other]; /* a copy of a host, or a host with a new id */
        sim.is_removed[n] = false;
    } else if (kind == 4 && w.hosts[n].events != NULL) {
        own[n] = (struct own){.key = own[n].key, .wanted = 1};
        report(n);
    }
}

static void take_step(void)
{
    int n = 1 + (int)mu_prng_below(&sim.random, WORLD_AGENTS - 1);
    uint64_t dice = mu_prng_below(&sim.random, 100);
    if (dice < 30) {
        come_back(n);
    } else if (dice < 38 && w.hosts[n].events != NULL) {
        own[n].wanted = (uint16_t)(own[n].count + 1);
        report(n);
    } else if (dice >= 38 && dice < 46 && w.agents[n] != AGENT_ABSENT) {
        set_unreachable(n, dice < 42);
        leave(n, dice < 42 ? AGENT_ABSENT : w.agents[n]);
    } else if (dice >= 46 && dice < 48 && own[n].count > 0) {
        sim.is_removed[n] = true;
        set_unreachable(n, false);
        leave(n, AGENT_ABSENT);
    } else if (dice >= 48 && dice < 52) {
        world_store_answer(MU_E_UNKNOWN_OUTCOME, dice % 2 == 0);
        world_fail_over();
    } else if (dice >= 52 && dice < 70) {
        world_store_answer(dice < 55 ? -ENOSPC : 0, dice >= 55);
    } else if (dice >= 70 && dice < 82) {
        world_store_load(sim.is_restored);
        sim.is_restored = false;
    } else if (dice >= 82 && dice < 88 && sim.has_disasters) {
        disaster(n, mu_prng_below(&sim.random, 5));
    } else if (dice >= 88) {
        run(mu_prng_below(&sim.random, dice < 98 ? 3000 : 70000));
    }
    if (mu_prng_below(&sim.random, 2) == 0) {
        run(0);
    }
}

/* When all hosts are back, they agree, and each has a block or a reason. */
static void check_the_end(void)
{
    w.store.is_slow = false;
    world_store_load(sim.is_restored);
    for (int n = 1; n < WORLD_AGENTS; n++) {
        come_back(n);
    }
    run(11 * 60 * 1000 * (sim.seed % 8 == 0) + 15000);
    run(3000);
    for (int n = 1; n < WORLD_AGENTS; n++) {
        const struct svc_node *peer = peer_in(&w.leader.catalog.table, n);
        require(sim.is_removed[n] ? peer == NULL || w.agents[n] != AGENT_ABSENT
                                  : peer != NULL || obstacle(n)[0] != '\0',
                "a%d has the wrong end", n);
        for (int k = 1; k < WORLD_AGENTS && !sim.is_removed[n]; k++) {
            const struct svc_node *seen = peer_in(&w.hosts[k].copy.table, n);
            require(sim.is_removed[k] || (seen == NULL) == (peer == NULL),
                    "a%d disagrees about a%d", k, n);
        }
    }
}

static void no_address_ever_has_two_peered_owners(void **state)
{
    static const struct svc_table_events events = {.node = on_node};
    const char *text = getenv("MUSTER_SEEDS");
    uint64_t seeds = text != NULL ? strtoull(text, NULL, 10) : 100;
    for (uint64_t i = 1; i <= seeds + 1; i++) {
        /* In 328, a late store moves a block between two peers. */
        uint64_t seed = i <= seeds ? i : 328;
        sim = (struct simulation){.seed = seed, .has_disasters = seed % 3 != 0};
        memset(sim.unreachable, ' ', sizeof(sim.unreachable) - 1);
        mu_prng_seed(&sim.random, seed);
        reset_hosts();
        world_network(seed % 2 == 0 ? "10.56.0.0/21" : "10.56.0.0/19");
        w.store.is_slow = true;
        own[1].wanted = 1;
        for (int n = 1; n < WORLD_AGENTS; n++) {
            svc_copy_init(&w.hosts[n].copy, &events, &w.hosts[n].copy.table);
        }
        for (int step = 0; step < 300; step++) {
            take_step();
            if (!sim.has_disasters) {
                check_holdings();
            }
        }
        check_the_end();
        world_store_copy(&sim.backup, NULL);
        assert_int_equal(world_teardown(state), 0);
        assert_int_equal(world_setup(state), 0);
    }
}

#define WORLD_TEST(f) cmocka_unit_test_setup_teardown(f, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(the_network_sleeps_until_needed_and_stores_blocks_first),
        WORLD_TEST(a_report_speaks_only_for_its_own_agent),
        WORLD_TEST(only_a_removed_host_gives_its_block_up),
        WORLD_TEST(a_revoked_host_is_no_peer_until_it_joins_again),
        WORLD_TEST(a_host_that_switches_the_network_off_is_no_peer),
        WORLD_TEST(a_key_has_one_host),
        WORLD_TEST(a_lost_registry_takes_no_block_and_no_peer),
        WORLD_TEST(of_two_owners_the_older_stays),
        WORLD_TEST(a_damaged_store_stops_neither_feed_nor_peers),
        WORLD_TEST(the_range_changes_only_without_tasks),
        WORLD_TEST(an_instance_is_a_member_in_its_hosts_block),
        WORLD_TEST(a_vip_is_no_way_around_the_rules),
        WORLD_TEST(a_vip_takes_no_address_of_a_network_in_use),
        WORLD_TEST(isolation_without_the_network_is_a_problem),
        WORLD_TEST(groups_stay_closed_until_a_leader_is_told_to_open_them),
        WORLD_TEST(a_scheduler_learns_why_a_host_is_unfit),
        WORLD_TEST(a_closed_port_blocks_only_its_own_host),
        WORLD_TEST(why_names_the_rule_and_the_way_out),
        WORLD_TEST(no_address_ever_has_two_peered_owners),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
