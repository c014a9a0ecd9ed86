/* The name server's records and answers, from the lines of a table to the bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>
#include <ldns/ldns.h>

#include "api/traffic/names/answers.h"
#include "api/traffic/names/upstreams.h"

#define LONG "a123456789b123456789c123456789d123456789e123456789f123456789g12"
#define TASK "'task':'liquor-store.b8db9f73-562f-11e4-a088-c20493233aa5'" /* 4dfjd */

static const char *const table[] = {
    "{'type':'begin'}",
    "{'type':'instance','id':'1','state':'up','service':'/shop/db','agent':'x-S1',"
    "'agent_ip':'10.0.0.1','container_ip':'172.17.0.2'," TASK ",'task_name':'other',"
    "'discovery_name':'db.shop','framework_name':'marathon','host_ports':[31000],"
    "'endpoints':[{'service':'/shop/db','port_id':'redis','ip':'10.0.0.1','port':31000},"
    "{'service':'vip:db','port_id':'6379','ip':'10.0.0.1','port':31000}],'listed':["
    "{'name':'Redis','protocol':'tcp','port':31000},{'protocol':'udp','port':53}]}",
    "{'type':'service','id':'/shop/db','name':'db.shop.muster','address':'198.18.0.7'}",
    "{'type':'service','id':'/idle','name':'idle.muster','address':'198.18.0.8'}",
    "{'type':'service','id':'vip:db','name':'db.marathon.l4lb.thisdcos.directory',"
    "'address':'198.18.0.9'}",
    "{'type':'service','id':'/my-db','name':'my-db.muster','address':'198.18.0.10'}",
    "{'type':'service','id':'vip:a','name':'old-db.muster.m.l4lb.thisdcos.directory',"
    "'address':'198.18.0.11'}",
    "{'type':'service','id':'vip:b','name':'my-db.muster.m.l4lb.thisdcos.directory',"
    "'address':'198.18.0.12'}",
    "{'type':'instance','id':'2','state':'leaving','service':'/shop/db','agent':'x-S2',"
    "'agent_ip':'10.0.0.2','task':'t','task_name':'db.shop','framework_name':'marathon'}",
    "{'type':'instance','id':'3','state':'up','agent':'x-S3','agent_ip':'fd00::3'," TASK
    ",'task_name':'_My Job_1.','framework_name':'Spark UI.v2','host_ports':[4040]}",
    "{'type':'instance','id':'4','state':'up','service':'/idle','agent':'x-S4',"
    "'agent_ip':'10.0.0.4','container_ip':'9.0.0.4'," TASK ",'discovery_name':'" LONG
    "','framework_name':'m','listed':[{'port':80}]}",
    "{'type':'instance','id':'5','state':'up','agent':'x','agent_ip':'10.0.0.5','task':'"
    "t',"
    "'task_name':'!?','framework_name':'...'}",
    "{'type':'node','id':'l','kind':'leader','ip':'10.0.0.10','port':5050}",
    "{'type':'node','id':'m1','kind':'master','ip':'10.0.0.10','port':5050}",
    "{'type':'node','id':'m2','kind':'master','ip':'10.0.0.9','port':5050}",
    "{'type':'node','id':'a','kind':'agent','ip':'10.0.0.1','port':5051}",
    "{'type':'node','id':'f','kind':'framework','name':'marathon','ip':'10.0.0.10',"
    "'port':8080}",
    "{'type':'end'}",
};

static void apply(struct zone *z, const char *quoted)
{
    mu_auto_free char *text = mu_xstrdup(quoted);
    for (char *c = text; (c = strchr(c, '\'')) != NULL;) {
        *c = '"';
    }
    if (askers_decode(&z->askers, text, strlen(text))) {
        return;
    }
    struct svc_line line;
    assert_int_equal(svc_decode_line(text, strlen(text), &line, NULL), 0);
    svc_copy_apply(&z->copy, &line);
    svc_line_release(&line);
}

static int load(void **state)
{
    struct zone *z = *state = MU_NEW(struct zone);
    zone_init(z, "198.18.0.1", 1);
    for (size_t k = 0; k < MU_COUNT_OF(table); k++) {
        apply(z, table[k]);
    }
    return 0;
}

static int unload(void **state)
{
    zone_release(*state);
    free(*state);
    return 0;
}

/* The caller frees the bytes. */
static uint8_t *make_query(const char *name, const char *type, uint16_t edns, size_t *len)
{
    ldns_pkt *pkt = NULL;
    uint8_t *wire = NULL;
    ldns_pkt_query_new_frm_str(&pkt, name, ldns_get_rr_type_by_name(type), 0, LDNS_RD);
    ldns_pkt_set_id(pkt, 0x1234);
    ldns_pkt_set_edns_udp_size(pkt, edns);
    assert_int_equal(ldns_pkt2wire(&wire, pkt, len), LDNS_STATUS_OK);
    ldns_pkt_free(pkt);
    return wire;
}

static struct query
read_query(const char *name, const char *type, uint16_t edns, bool tcp)
{
    size_t len;
    struct query q;
    mu_auto_free uint8_t *wire = make_query(name, type, edns, &len);
    assert_true(answers_read_query(wire, len, tcp, &q));
    return q;
}

/* Each answer must fit, be readable, and have the query's id. */
static ldns_pkt *answer_to(struct zone *z, const struct query *q)
{
    MU_AUTO_BUF(out, 1 << 20);
    ldns_pkt *pkt = NULL;
    answers_write(z, q, &out);
    assert_in_range(out.len, LDNS_HEADER_SIZE, q->room);
    assert_int_equal(ldns_wire2pkt(&pkt, (uint8_t *)out.data, out.len), LDNS_STATUS_OK);
    assert_memory_equal(out.data, q->header, 2);
    return pkt;
}

/* `want` is the sorted data of the records, or the code of an answer without any. */
static void expect_for(struct zone *z,
                       const char *from,
                       const char *name,
                       const char *type,
                       const char *want)
{
    MU_AUTO_BUF(got, 4096);
    struct query q = read_query(name, type, 0, false);
    (void)snprintf(q.from, sizeof(q.from), "%s", from);
    ldns_pkt *pkt = answer_to(z, &q);
    ldns_rr_list_sort(ldns_pkt_answer(pkt));
    for (size_t k = 0; k < ldns_pkt_ancount(pkt); k++) {
        const ldns_rr *rr = ldns_rr_list_rr(ldns_pkt_answer(pkt), k);
        for (size_t f = ldns_rr_rd_count(rr) == 4 ? 2 : 0; f < ldns_rr_rd_count(rr);
             f++) {
            mu_auto_free char *text = ldns_rdf2str(ldns_rr_rdf(rr, f));
            mu_buf_printf(&got, "%s%s", got.len > 0 ? " " : "", text);
        }
    }
    if (got.len == 0) {
        mu_auto_free char *code = ldns_pkt_rcode2str(ldns_pkt_get_rcode(pkt));
        mu_buf_puts(&got, code);
        assert_int_equal(ldns_pkt_nscount(pkt), ldns_pkt_aa(pkt));
    }
    ldns_pkt_free(pkt);
    if (strcmp(got.data, want) != 0) {
        fail_msg("%s %s for '%s': '%s', and not '%s'", name, type, from, got.data, want);
    }
}

static void expect(struct zone *z, const char *name, const char *type, const char *want)
{
    expect_for(z, "", name, type, want);
}

static void each_name_has_its_records(void **state)
{
    static const char *const rows[][3] = {
        {"db.shop.muster", "A", "198.18.0.7"},
        {"DB.Shop.MUSTER", "ANY", "198.18.0.7"},
        {"db.shop.muster", "AAAA", "NOERROR"},
        {"db.shop.muster", "MX", "NOERROR"},
        {"shop.muster", "A", "NXDOMAIN"},
        {"shop.muster", "AAAA", "NXDOMAIN"},
        {"shop.marathon.mesos", "A", "NXDOMAIN"},
        {"muster", "A", "NOERROR"},
        {"db\\.shop.muster", "A", "NXDOMAIN"},
        {"db\\000.shop.muster", "A", "NXDOMAIN"},
        {"example.org.shop.muster", "A", "NXDOMAIN"},
        {LONG "." LONG "." LONG
              ".a123456789b123456789c123456789d123456789e123456789f123.muster",
         "A", "NXDOMAIN"},
        {"muster", "NS", "ns1.mesos."},
        {"muster", "SOA", "ns1.mesos. root.ns1.mesos. 1 60 600 86400 1"},
        {"muster", "AXFR", "REFUSED"},
        {"tasks.db.shop.muster", "A", "10.0.0.1"},
        {"tasks.idle.muster", "A", "9.0.0.4"},
        {"_redis._tcp.db.shop.muster", "SRV", "31000 ip-10-0-0-1.tasks.db.shop.muster."},
        {"ip-10-0-0-1.tasks.db.shop.muster", "A", "10.0.0.1"},
        {"_6379._tcp.db.shop.muster", "SRV", "NXDOMAIN"},
        {"db.marathon.l4lb.thisdcos.directory", "A", "198.18.0.9"},
        {"my_db.muster", "A", "198.18.0.10"},
        {"my-db.muster", "A", "198.18.0.10"},
        {"Old_DB.muster", "A", "198.18.0.11"},
        {"old-db.muster", "AAAA", "NOERROR"},
        {"db.muster", "A", "NXDOMAIN"},
        {"db-shop.marathon.mesos", "A", "10.0.0.1"},
        {"db.shop.marathon.mesos", "A", "10.0.0.1"},
        {"db-shop.marathon.slave.mesos", "A", "10.0.0.1"},
        {"db-shop-4dfjd-s1.marathon.mesos", "A", "10.0.0.1"},
        {"other.marathon.mesos", "A", "NXDOMAIN"},
        {"_other._tcp.marathon.mesos", "SRV", "NOERROR"},
        {"_db-shop._tcp.marathon.mesos", "SRV", "31000 db-shop-4dfjd-s1.marathon.mesos."},
        {"_redis._db.shop._tcp.marathon.mesos", "SRV",
         "31000 db.shop-4dfjd-s1.marathon.mesos."},
        {"_db-shop._udp.marathon.slave.mesos", "SRV",
         "31000 db-shop-4dfjd-s1.marathon.slave.mesos."},
        {"_db-shop._udp.marathon.mesos", "SRV",
         "53 db-shop-4dfjd-s1.marathon.containerip.dcos.thisdcos.directory."},
        {"db-shop-4dfjd-s1.marathon.containerip.dcos.thisdcos.directory", "A",
         "172.17.0.2"},
        {"db-shop.marathon.agentip.dcos.thisdcos.directory", "A", "10.0.0.1"},
        {"db-shop.marathon.autoip.dcos.thisdcos.directory", "A", "10.0.0.1"},
        {"db-shop.marathon.containerip.dcos.thisdcos.directory", "A", "172.17.0.2"},
        {"myjob-1.sparkui.v2.mesos", "AAAA", "fd00::3"},
        {"myjob-1.sparkui.v2.mesos", "A", "NOERROR"},
        {"_myjob-1._udp.sparkui.v2.mesos", "SRV",
         "4040 myjob-1-4dfjd-s3.sparkui.v2.slave.mesos."},
        {LONG ".m.mesos", "A", "9.0.0.4"},
        {LONG ".m.slave.mesos", "A", "10.0.0.4"},
        {"a123456789b123456789c123456789d123456789e123456789f123-4dfjd-s4.m.mesos", "A",
         "9.0.0.4"},
        {"leader.mesos", "A", "10.0.0.10"},
        {"_leader._udp.mesos", "SRV", "5050 leader.mesos."},
        {"master.mesos", "A", "10.0.0.9 10.0.0.10"},
        {"master0.mesos", "A", "10.0.0.9"},
        {"master1.mesos", "A", "10.0.0.10"},
        {"master2.mesos", "A", "NXDOMAIN"},
        {"_slave._tcp.mesos", "SRV", "5051 slave.mesos."},
        {"slave.mesos", "A", "10.0.0.1"},
        {"marathon.mesos", "A", "10.0.0.10"},
        {"_framework._tcp.marathon.mesos", "SRV", "8080 marathon.mesos."},
        {"ns1.mesos", "A", "198.18.0.1"},
    };
    for (size_t k = 0; k < MU_COUNT_OF(rows); k++) {
        expect(*state, rows[k][0], rows[k][1], rows[k][2]);
    }
}

static void put_member(struct zone *z, int id, int host, const char *state)
{
    mu_auto_free char *line = mu_xasprintf(
        "{'type':'instance','id':'m%d','state':'%s','service':'/w','endpoints':["
        "{'service':'/w','port_id':'0','ip':'10.1.%d.%d','port':%d}]}",
        id, state, host / 256, host % 256, 31000 + id);
    apply(z, line);
}

static void records_follow_the_table(void **state)
{
    struct zone *z = *state;
    put_member(z, 1, 1, "up");
    put_member(z, 2, 1, "up");
    apply(z, "{'type':'service','id':'/w','name':'w.muster','address':'198.18.0.2'}");
    expect(z, "tasks.w.muster", "A", "10.1.0.1");
    put_member(z, 1, 1, "down");
    expect(z, "tasks.w.muster", "A", "10.1.0.1");
    expect(z, "_0._tcp.w.muster", "SRV", "31002 ip-10-1-0-1.tasks.w.muster.");
    apply(z, "{'type':'service','id':'/w','name':'v.muster','address':'198.18.0.2'}");
    expect(z, "w.muster", "A", "NXDOMAIN");
    expect(z, "tasks.v.muster", "A", "10.1.0.1");
    apply(z, "{'type':'node_gone','id':'m2'}");
    expect(z, "master0.mesos", "A", "10.0.0.10");

    apply(z, "{'type':'begin'}");
    expect(z, "v.muster", "A", "198.18.0.2");
    apply(z, "{'type':'end'}");
    assert_int_equal(z->records.count, 1); /* ns1 */
    assert_int_equal(z->names.count, 5);   /* ns1, three domains, and "directory" */
    assert_int_equal(z->members.count, 0);
}

static void a_name_below_tasks_has_one_owner(void **state)
{
    struct zone *z = *state;
    apply(z, "{'type':'service','id':'vip:t','name':'tasks.my-db.muster.m.l4lb.thisdcos."
             "directory','address':'198.18.0.3'}");
    expect(z, "tasks.my-db.muster", "A", "NXDOMAIN");
    apply(z, "{'type':'service_gone','id':'/my-db'}");
    expect(z, "tasks.my-db.muster", "A", "198.18.0.3");
    apply(z, "{'type':'service','id':'/tasks.idle','name':'tasks.idle.muster',"
             "'address':'198.18.0.2'}");
    expect(z, "tasks.idle.muster", "A", "198.18.0.2");
}

static void the_loser_of_a_label_keeps_only_its_dotted_name(void **state)
{
    struct zone *z = *state;
    apply(z,
          "{'type':'instance','id':'9','state':'up','agent':'x-S9','agent_ip':'10.0.0.9',"
          "'task':'t','discovery_name':'a.b','framework_name':'m','no_label':true,"
          "'host_ports':[1],'listed':[{'name':'p','port':1}]}");
    expect(z, "a.b.m.mesos", "A", "10.0.0.9");
    mu_map_foreach (e, &z->records) {
        assert_null(strstr(e->key, "a-b"));
    }
}

#define API "10.56.1.2"    /* of /lab/api */
#define DB "10.56.1.3"     /* of /lab/db, in an internal segment */
#define WEB "10.56.1.4"    /* of /lab/web, which shares no segment with /lab/db */
#define DEEP "172.17.0.2"  /* of /lab/eu/x */
#define RUN "172.17.0.3"   /* of the job /ops/fix, like /lab/api */
#define OTHER "172.17.0.4" /* of /solo */
#define NOBODY "172.17.0.9"
#define OUTSIDE "SERVFAIL" /* our own answer to a name that is forwarded */
#define LAB_DB(id, ip, rest)                                                             \
    "{'type':'instance','id':'" id                                                       \
    "','service':'/lab/db','agent_ip':'10.0.0.1','container_ip':'" ip "',"               \
    "'member':'/lab/db internal "                                                        \
    "back','private_endpoints':[{'service':'/lab/db','port_id':'udp/my_dns','ip':'" ip   \
    "','port':53}]," rest "}"

static void load_lab(struct zone *z)
{
    static const char *const lines[] = {
        "{'type':'askers','complete':true,'tasks':["
        "{'address':'" API
        "','app':'/lab/api','instance':'a','member':'/lab/api open back front'},"
        "{'address':'" DB
        "','app':'/lab/db','instance':'d0','member':'/lab/db internal back'},"
        "{'address':'" WEB
        "','app':'/lab/web','instance':'w','member':'/lab/web open front'},"
        "{'address':'" DEEP "','app':'/lab/eu/x','instance':'x'},"
        "{'address':'" RUN "','app':'/ops/fix','like':'/lab/api','instance':'r'},"
        "{'address':'" OTHER "','app':'/solo','instance':'s'},"
        "{'app':'/shop/cron','instance':'c'}]}",
        "{'type':'node','id':'range','kind':'range','ip':'10.56.0.0','bits':13}",
        LAB_DB("d0", DB, "'state':'down','running':true,'number':0"),
        "{'type':'service','id':'/lab/db','name':'db.lab.muster','address':'198.18.1.1',"
        "'member':'/lab/db internal back','aliases':['db.example.org','my_store','web']}",
        "{'type':'service','id':'/lab/"
        "web','name':'web.lab.muster','address':'198.18.1.2',"
        "'member':'/lab/web open front','aliases':['my-store','my_store']}",
        "{'type':'service','id':'/lab/eu/"
        "web','name':'web.eu.lab.muster','address':'198.18.1.3'}",
        "{'type':'service','id':'/"
        "solo','name':'solo.muster','address':'198.18.1.4','aliases':['me.org']}",
        LAB_DB("d1", "10.56.2.2", "'state':'down','running':true,'number':1"),
        LAB_DB("d2", "10.56.2.3", "'state':'down','number':2"),
        "{'type':'instance','id':'d3','state':'down','service':'/lab/"
        "db','agent_ip':'10.0.0.1','host_ports':[1],'number':3}",
    };
    for (size_t k = 0; k < MU_COUNT_OF(lines); k++) {
        apply(z, lines[k]);
    }
}

static void the_answer_depends_on_the_asker(void **state)
{
    static const char *const rows[][4] = {
        {API, "db", "A", "198.18.1.1"},
        {API, "DB", "AAAA", "NOERROR"},
        {API, "idle", "A", "198.18.0.8"},
        {API, "old_db", "A", "198.18.0.11"},
        {API, "nothing", "A", OUTSIDE},
        {API, "db.shop", "A", OUTSIDE},
        {API, "web.eu", "A", OUTSIDE},
        {API, ".", "NS", OUTSIDE},
        {API,
         LONG "." LONG "." LONG
              ".a123456789b123456789c123456789d123456789e123456789f123456789g",
         "A", OUTSIDE},
        {DEEP, "web", "A", "198.18.1.3"},
        {DEEP, "db", "A", "198.18.1.1"},
        {RUN, "db", "A", "198.18.1.1"},
        {OTHER, "db", "A", OUTSIDE},
        {NOBODY, "idle", "A", OUTSIDE},
        {"", "idle", "A", OUTSIDE},

        {API, "db.example.org", "A", "198.18.1.1"},
        {API, "db.example.org", "AAAA", "NOERROR"},
        {API, "db.example.org", "SRV", "NOERROR"},
        {API, "example.org", "A", OUTSIDE},
        {DEEP, "db.example.org", "A", "198.18.1.1"},
        {RUN, "db.example.org", "A", "198.18.1.1"},
        {OTHER, "db.example.org", "A", OUTSIDE},
        {OTHER, "me.org", "A", "198.18.1.4"},
        {API, "me.org", "A", OUTSIDE},
        {"", "me.org.muster", "A", "NXDOMAIN"},
        {"", "db.example.org.lab.muster", "A", "198.18.1.1"},
        {API, "my_store", "A", "198.18.1.1 198.18.1.2"},
        {API, "web", "A", "198.18.1.2"},

        {WEB, "db", "A", OUTSIDE},
        {WEB, "db.lab.muster", "A", "NXDOMAIN"},
        {WEB, "tasks.db.lab.muster", "A", "NXDOMAIN"},
        {WEB, "db.example.org", "A", OUTSIDE},
        {WEB, "my-store", "A", "198.18.1.2"},
        {DB, "example.org", "A", "NXDOMAIN"},
        {DB, "no.mesos", "A", "NXDOMAIN"},

        {DB, "tasks.db", "A", DB " 10.56.2.2"},
        {API, "tasks.db.lab.muster", "A", DB " 10.56.2.2"},
        {API, "_my_dns._udp.db", "SRV",
         "53 ip-10-56-1-3.tasks.db.lab.muster. 53 ip-10-56-2-2.tasks.db.lab.muster."},
        {API, "_my_dns._tcp.db.lab.muster", "SRV", "NXDOMAIN"},
        {API, "ip-10-56-2-2.tasks.db.lab.muster", "A", "10.56.2.2"},
        {OTHER, "tasks.db.lab.muster", "A", "NXDOMAIN"},
        {"", "tasks.db.lab.muster", "A", "NXDOMAIN"},
        {API, "1.db", "A", "10.56.2.2"},
        {"", "2.db.lab.muster", "A", "10.56.2.3"},
        {"", "3.db.lab.muster", "A", "NXDOMAIN"},
    };
    struct zone *z = *state;
    load_lab(z);
    for (size_t k = 0; k < MU_COUNT_OF(rows); k++) {
        expect_for(z, rows[k][0], rows[k][1], rows[k][2], rows[k][3]);
    }
    apply(
        z,
        "{'type':'askers','complete':true,'tasks':[{'app':'/lab/cron','instance':'c'}]}");
    expect(z, "tasks.db.lab.muster", "A", DB " 10.56.2.2");
}

static void peers_and_numbers_follow_the_instances(void **state)
{
    struct zone *z = *state;
    load_lab(z);
    apply(z, LAB_DB("d1", "10.56.2.2", "'state':'up','running':true,'number':1"));
    expect_for(z, API, "tasks.db", "A", "10.56.2.2");
    expect_for(z, DB, "tasks.db", "A", DB " 10.56.2.2");
    apply(z, LAB_DB("d1", "10.56.2.2", "'state':'leaving','number':1"));
    apply(z, LAB_DB("new", "10.56.2.9", "'state':'down','running':true,'number':1"));
    expect_for(z, API, "1.db", "A", "10.56.2.9");
    apply(z, "{'type':'service','id':'/lab/db/"
             "1','name':'1.db.lab.muster','address':'198.18.1.9'}");
    expect_for(z, API, "1.db", "A", "198.18.1.9");
    apply(z, "{'type':'begin'}");
    apply(z, "{'type':'end'}");
    assert_int_equal(z->records.count + z->apps.count + z->aliases.count, 1); /* ns1 */
}

static enum query_way way_for(const struct zone *z, const char *from, const char *name)
{
    struct query q = read_query(name, "A", 0, false);
    (void)snprintf(q.from, sizeof(q.from), "%s", from);
    return answers_choose_way(z, &q);
}

static void a_new_task_waits_until_it_is_known(void **state)
{
    struct zone *z = *state;
    load_lab(z);
    assert_int_equal(way_for(z, NOBODY, "db"), QUERY_FOREIGN);
    apply(z, "{'type':'instance_gone','id':'d0'}");
    assert_int_equal(way_for(z, DB, "0.db"), QUERY_EARLY);
    assert_int_equal(way_for(z, DB, "example.org"), QUERY_OURS);
    apply(z, "{'type':'askers','tasks':[]}");
    assert_int_equal(way_for(z, "", "db"), QUERY_FOREIGN);
    assert_int_equal(way_for(z, NOBODY, "db"), QUERY_EARLY);
    assert_int_equal(way_for(z, DB, "db"), QUERY_EARLY);
    askers_give_up(&z->askers, NOBODY);
    askers_give_up(&z->askers, DB);
    assert_int_equal(way_for(z, NOBODY, "db"), QUERY_FOREIGN);
    assert_int_equal(way_for(z, DB, "db"), QUERY_OURS);
}

static void a_task_names_no_server_that_it_could_not_reach(void **state)
{
    struct zone *z = *state;
    struct query q = {.from = API};
    struct upstreams own;
    union inet_address wanted;
    load_lab(z);
    apply(z, "{'type':'askers','tasks':[{'address':'" API
             "','app':'/lab/api','instance':'a','servers':['10.56.7.2','192.0.2.53']}]}");
    answers_own_servers(z, &q, &own);
    assert_int_equal(own.count, 1);
    assert_true(upstreams_parse_address("192.0.2.53", 53, &wanted));
    assert_int_equal(own.v[0].v4.sin_addr.s_addr, wanted.v4.sin_addr.s_addr);
}

static void only_a_loaded_zone_denies_names(void **state)
{
    static const struct {
        const char *name;
        enum query_way before, after;
    } rows[] = {
        {"no.muster", QUERY_TOO_SOON, QUERY_OURS},
        {"leader.mesos", QUERY_TOO_SOON, QUERY_OURS},
        {"no.mesos", QUERY_TOO_SOON, QUERY_SHARED},
        {"m.mesos", QUERY_TOO_SOON, QUERY_SHARED},
        {"no.l4lb.thisdcos.directory", QUERY_TOO_SOON, QUERY_SHARED},
        {"example.directory", QUERY_FOREIGN, QUERY_FOREIGN},
        {"notmuster", QUERY_FOREIGN, QUERY_FOREIGN},
        {"muster.example.org", QUERY_FOREIGN, QUERY_FOREIGN},
        {".", QUERY_FOREIGN, QUERY_FOREIGN},
    };
    struct zone empty;
    zone_init(&empty, "198.18.0.1", 1);
    for (size_t k = 0; k < MU_COUNT_OF(rows); k++) {
        struct query q = read_query(rows[k].name, "A", 0, false);
        assert_int_equal(answers_choose_way(&empty, &q), rows[k].before);
        assert_int_equal(answers_choose_way(*state, &q), rows[k].after);
        expect(&empty, rows[k].name, "A", "SERVFAIL");
    }
    zone_release(&empty);
}

static void a_long_answer_is_cut_and_shuffled(void **state)
{
    static const struct {
        const char *name, *type;
        uint16_t edns;
        bool is_tcp;
        size_t answers, additional;
    } rows[] = {
        {"TASKS.w.muster", "A", 0, false, 30, 0},
        {"tasks.w.muster", "A", 100, false, 29, 0},
        {"tasks.w.muster", "A", 4096, false, 74, 0},
        {"tasks.w.muster", "A", 0, true, 100, 0},
        {"_0._tcp.w.muster", "SRV", 0, false, 9, 0},
        {"_0._tcp.w.muster", "SRV", 1232, true, 100, 100},
    };
    apply(*state, "{'type':'service','id':'/w','name':'w.muster'}");
    for (int k = 0; k < 100; k++) {
        put_member(*state, k, 100 + k, "up");
    }
    bool was_first[256] = {0};
    size_t firsts = 0;
    for (size_t k = 0; k < MU_COUNT_OF(rows); k++) {
        struct query q =
            read_query(rows[k].name, rows[k].type, rows[k].edns, rows[k].is_tcp);
        ldns_pkt *pkt = answer_to(*state, &q);
        assert_int_equal(ldns_pkt_ancount(pkt), rows[k].answers);
        assert_int_equal(ldns_rr_list_rr_count(ldns_pkt_additional(pkt)),
                         rows[k].additional);
        assert_int_equal(ldns_pkt_tc(pkt), rows[k].answers < 100);
        assert_int_equal(ldns_pkt_edns(pkt), rows[k].edns != 0);
        if (q.type == LDNS_RR_TYPE_A) {
            const ldns_rr *rr = ldns_rr_list_rr(ldns_pkt_answer(pkt), 0);
            uint8_t host = ldns_rdf_data(ldns_rr_rdf(rr, 0))[3];
            firsts += !was_first[host];
            was_first[host] = true;
        }
        ldns_pkt_free(pkt);
    }
    assert_true(firsts > 2);
}

/* Returns the code, or -1 for no answer. The copy lets ASan see a read past the end. */
static int code_for(struct zone *z, const uint8_t *wire, size_t len)
{
    struct query q;
    mu_auto_free uint8_t *copy = mu_xmemdup(wire, len);
    if (!answers_read_query(copy, len, false, &q)) {
        return -1;
    }
    ldns_pkt *pkt = answer_to(z, &q);
    int code = (int)ldns_pkt_get_rcode(pkt) | ldns_pkt_edns_extended_rcode(pkt) << 4;
    ldns_pkt_free(pkt);
    return code;
}

static void a_query_may_be_cut_or_damaged_at_every_byte(void **state)
{
    static const uint8_t values[] = {0, 1, 2, 12, 41, 63, 64, 0x80, 0xc0, 0xff};
    size_t len;
    mu_auto_free uint8_t *wire = make_query("db.shop.muster", "A", 1232, &len);
    for (size_t at = 0; at < len; at++) {
        assert_int_equal(code_for(*state, wire, at), at < 12 ? -1 : LDNS_RCODE_FORMERR);
        uint8_t good = wire[at];
        for (size_t k = 0; k < sizeof(values); k++) {
            wire[at] = values[k];
            assert_int_equal(code_for(*state, wire, len) < 0,
                             at == 2 && values[k] >= 0x80);
        }
        wire[at] = good;
    }
    wire[len - 5] = 1; /* the version of EDNS */
    assert_int_equal(code_for(*state, wire, len), 16);
    wire[2] = 5 << 3; /* an update */
    assert_int_equal(code_for(*state, wire, len), LDNS_RCODE_NOTIMPL);
}

static void a_reply_must_have_the_id_and_the_question(void **state)
{
    (void)state;
    size_t len;
    struct query q = read_query("Example.org", "A", 0, false);
    mu_auto_free uint8_t *wire = make_query("example.ORG", "A", 0, &len);
    assert_int_equal(answers_judge_reply(&q, 0x1234, wire, len), REPLY_STRAY);
    LDNS_QR_SET(wire);
    assert_int_equal(answers_judge_reply(&q, 0x1234, wire, len), REPLY_GOOD);
    for (size_t at = 0; at < len; at++) {
        mu_auto_free uint8_t *cut = mu_xmemdup(wire, at);
        assert_int_equal(answers_judge_reply(&q, 0x1234, cut, at), REPLY_STRAY);
        if (at < 2 || at >= LDNS_HEADER_SIZE) {
            wire[at] ^= 1;
            assert_int_equal(answers_judge_reply(&q, 0x1234, wire, len), REPLY_STRAY);
            wire[at] ^= 1;
        }
    }
    wire[3] = LDNS_RCODE_NXDOMAIN;
    assert_int_equal(answers_judge_reply(&q, 0x1234, wire, len), REPLY_DENIED);
    wire[3] = LDNS_RCODE_REFUSED;
    assert_int_equal(answers_judge_reply(&q, 0x1234, wire, len), REPLY_FAILED);
}

static void resolv_conf_gives_up_to_three_other_servers(void **state)
{
    (void)state;
    static const struct {
        const char *text, *last;
        size_t count;
        bool has_any;
    } rows[] = {
        {"", NULL, 0, false},
        {"#nameserver 192.0.2.1\nnameserver\nnameserver x\nnameserver192.0.2.1", NULL, 0,
         false},
        {"nameserver 198.18.0.1\nnameserver ::ffff:198.18.0.1\n", NULL, 0, true},
        {"\nsearch a\n\nnameserver\t127.0.0.53 # stub\r\n", "127.0.0.53", 1, true},
        {"nameserver 192.0.2.1\nnameserver 198.18.0.1\nnameserver 192.0.2.2\n"
         "nameserver fd00::1\nnameserver 192.0.2.4",
         "fd00::1", 3, true},
    };
    for (size_t k = 0; k < MU_COUNT_OF(rows); k++) {
        struct upstreams u;
        union inet_address last;
        assert_int_equal(upstreams_parse(rows[k].text, "198.18.0.1", &u),
                         rows[k].has_any);
        assert_int_equal(u.count, rows[k].count);
        if (rows[k].last != NULL) {
            assert_true(upstreams_parse_address(rows[k].last, 53, &last));
            assert_memory_equal(&u.v[u.count - 1], &last, sizeof(last));
        }
    }
}

#define IDLE_ON(n, more)                                                                 \
    "{'type':'instance','id':'" #n "','state':'up','service':'/idle','agent':'x',"       \
    "'agent_ip':'10.0.0." #n "'" more "}"

static void a_dead_host_is_listed_only_for_want_of_others(void **state)
{
    struct zone *z = *state;
    apply(z, IDLE_ON(4, ",'seems_dead':true"));
    expect(z, "tasks.idle.muster", "A", "10.0.0.4");
    apply(z, IDLE_ON(6, ""));
    expect(z, "tasks.idle.muster", "A", "10.0.0.6");
    apply(z, "{'type':'service','id':'/idle','name':'new.muster'}");
    expect(z, "tasks.new.muster", "A", "10.0.0.6");
    apply(z, IDLE_ON(4, ""));
    expect(z, "tasks.new.muster", "A", "10.0.0.4 10.0.0.6");
}

int main(void)
{
#define WITH_ZONE(test) cmocka_unit_test_setup_teardown(test, load, unload)
    const struct CMUnitTest tests[] = {
        WITH_ZONE(each_name_has_its_records),
        WITH_ZONE(records_follow_the_table),
        WITH_ZONE(a_task_names_no_server_that_it_could_not_reach),
        WITH_ZONE(a_dead_host_is_listed_only_for_want_of_others),
        WITH_ZONE(the_loser_of_a_label_keeps_only_its_dotted_name),
        WITH_ZONE(a_name_below_tasks_has_one_owner),
        WITH_ZONE(the_answer_depends_on_the_asker),
        WITH_ZONE(peers_and_numbers_follow_the_instances),
        WITH_ZONE(a_new_task_waits_until_it_is_known),
        WITH_ZONE(only_a_loaded_zone_denies_names),
        WITH_ZONE(a_long_answer_is_cut_and_shuffled),
        WITH_ZONE(a_query_may_be_cut_or_damaged_at_every_byte),
        cmocka_unit_test(a_reply_must_have_the_id_and_the_question),
        cmocka_unit_test(resolv_conf_gives_up_to_three_other_servers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
