/* Who reaches a Compose project before, during and after an upgrade from 0.6.0. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <muster/jobs.h>

#include "base/prng.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "private/callers.h"
#include "private/openings.h"
#include "services/reach.h"
#include "world.h"

#define NETWORK (&w.leader.network)
#define NET "'networks':[{'mode':'container','name':'muster'}]"
#define BRIDGE "'networks':[{'mode':'container/bridge'}]"
#define LABEL "'MUSTER_PORT_VARIABLES':'false'"
#define SERVICE "'labels':{" LABEL "}," NET
#define PREVIEW "'labels':{" LABEL ",'MUSTER_COMPOSE_PREVIEW':'x'}," NET

static void put(const char *id, const char *fields)
{
    mu_auto_free char *json =
        plug_format("{'id':'%s','container':{'type':'MESOS'},%s}", id, fields);
    world_put(json);
    world_run(0);
}

static void join(void)
{
    world_agent(1, AGENT_ROUTING);
    world_connect(1);
    world_say(1, "{'type':'node','kind':'peer','id':'peer:a1','port':61820,'mtu':1420,"
                 "'key':'000000000000000000000000000000000000000001A='}");
    world_run(2000);
}

static void start(void)
{
    w.agents[2] = AGENT_ABSENT;
    world_network("10.56.0.0/13");
    world_store_load(false);
    join();
}

static void fail_over(void)
{
    world_fail_over();
    world_store_load(false);
    join();
}

/* A leader of 0.6.0 has stored the same, except for this key. */
static void upgrade(void)
{
    world_run(2000);
    assert_non_null(mu_map_get(&w.store.entries, PRL_EXEMPTIONS_KEY));
    free(mu_map_remove(&w.store.entries, PRL_EXEMPTIONS_KEY));
    fail_over();
}

static void start_old_cluster(void)
{
    start();
    put("/shop/db", SERVICE);
    put("/shop/web", SERVICE);
    put("/blog/web", SERVICE);
    put("/wiki/web", SERVICE);
    put("/pr-1/web", PREVIEW);
    put("/app", NET);
}

/* By the host's copy of the table. from NULL: a container on a bridge. */
static bool reaches(const char *from, const char *to)
{
    const struct svc_service *s = mu_map_get(&w.hosts[1].copy.table.services, to);
    mu_auto_free char *member = from != NULL ? plug_format("%s open", from) : NULL;
    assert_non_null(s);
    return svc_access_of(svc_rule_between(member, s->member, s)) != SVC_NO_PORT;
}

static void report_call(const char *from, const char *to, bool passes)
{
    mu_auto_free char *line =
        plug_format("{'type':'call','id':'%s','service':'%s','passes':%s}", from, to,
                    passes ? "true" : "false");
    world_say(1, line);
    world_run(0);
}

/* Returns the response to `up`. */
static const char *close_project(const char *project, bool host_answers)
{
    struct prl_closing c = {0};
    (void)snprintf(c.project, sizeof(c.project), "%s", project);
    prl_closing_begin(NETWORK, &c);
    mu_auto_free char *answer =
        plug_format("{'type':'all_calls','probe':%u}", (unsigned)c.probe);
    if (host_answers) {
        world_say(1, answer);
    }
    for (int round = 0; !prl_closing_step(NETWORK, &c); round++) {
        assert_true(round < 100);
        world_run(100);
    }
    world_run(2000);
    struct mu_jw jw;
    mu_buf_clear(&w.text);
    mu_jw_init(&jw, &w.text);
    mu_jw_object_begin(&jw);
    prl_closing_write(NETWORK, &c, &jw);
    return w.text.data;
}

static const char *advice(void)
{
    struct plug_viewer viewer;
    struct mu_strings texts = {0};
    plug_viewer_init_person(&viewer, w.leader.host, w.leader.core, "p");
    prl_openings_advise(NETWORK, &viewer, &texts);
    mu_buf_clear(&w.text);
    for (size_t i = 0; i < texts.count; i++) {
        (void)mu_buf_printf(&w.text, "%s;", texts.v[i]);
    }
    mu_strings_release(&texts);
    return mu_buf_str(&w.text);
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("no %s in %s", part, text);
    }
}

static void a_new_cluster_exempts_nobody(void **state)
{
    (void)state;
    start_old_cluster();
    for (int leader = 0; leader < 3; leader++) {
        report_call("/blog/web", "/shop/db", true);
        assert_true(reaches("/shop/web", "/shop/db") && reaches("/blog/web", "/app"));
        assert_false(reaches("/blog/web", "/shop/db") || reaches("/app", "/shop/db") ||
                     reaches("/shop/staging/web", "/shop/db") ||
                     reaches(NULL, "/shop/db"));
        assert_string_equal(advice(), "");
        if (leader == 1) { /* the registry is lost */
            world_store_copy(&w.store.entries, NULL);
        }
        fail_over();
    }
}

static void an_upgrade_cuts_off_only_previews_and_new_projects(void **state)
{
    (void)state;
    start_old_cluster();
    upgrade();
    put("/new/web", SERVICE);
    put("/blog/worker", SERVICE);
    for (int leader = 0; leader < 2; leader++) {
        assert_true(reaches("/blog/web", "/shop/db") && reaches("/app", "/shop/db") &&
                    reaches("/blog/worker", "/shop/db"));
        assert_false(reaches("/pr-1/web", "/shop/db") ||
                     reaches("/new/web", "/shop/db") ||
                     reaches("/shop/web", "/pr-1/web") ||
                     reaches("/shop/web", "/new/web") || reaches(NULL, "/shop/db"));
        assert_has(advice(), "/shop");
        assert_null(strstr(advice(), "/new"));
        fail_over();
    }
}

static void up_leaves_a_project_open_to_its_callers_alone(void **state)
{
    (void)state;
    start_old_cluster();
    upgrade();
    report_call("/blog/web", "/shop/db", true);
    report_call("/pr-1/web", "/shop/db", true);
    fail_over();
    assert_has(close_project("/shop", true),
               "\"callers\":[\"/blog/web\"],\"reachable_from\":[\"/blog\"]");
    assert_has(close_project("/blog", true), "\"services\":[]");
    for (int leader = 0; leader < 2; leader++) {
        assert_true(reaches("/blog/web", "/shop/db") && reaches("/app", "/wiki/web"));
        assert_false(reaches("/wiki/web", "/shop/db") || reaches("/app", "/shop/db") ||
                     reaches("/shop/web", "/blog/web"));
        assert_has(advice(), "/shop/db is still open");
        fail_over();
    }
    put("/shop/db", "'reachableFrom':['/blog']," SERVICE);
    world_run(2000);
    assert_true(reaches("/blog/web", "/shop/db"));
    assert_false(reaches("/blog/web", "/shop/web"));
    assert_null(strstr(advice(), "/shop"));
    put("/shop/db", SERVICE);
    assert_false(reaches("/blog/web", "/shop/db"));
}

static void a_name_in_a_definition_counts_as_a_call(void **state)
{
    static const struct {
        const char *fields;
        bool is_call;
    } rows[] = {{"'env':{'A':'redis://db.shop.muster:6379/0'}", true},
                {"'env':{'A':'${HOST:-DB.shop}'}", true},
                {"'env':{'A':'tasks.db.shop.muster.'}", true},
                {"'env':{'A':'db-shop.marathon.mesos'}", true},
                {"'files':[{'path':'/a','text':'server db.shop.muster;'}]", true},
                {"'env':{'A':'db','B':'db.shopping.muster','C':'mydb.shop'}", false},
                {"'env':{'A':'db.shop.example.org'}", false}};
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        start_old_cluster();
        upgrade();
        mu_auto_free char *fields = plug_format("%s," SERVICE, rows[i].fields);
        put("/wiki/web", fields);
        put("/new/web", fields);
        (void)close_project("/shop", true);
        assert_int_equal(reaches("/wiki/web", "/shop/db"), rows[i].is_call);
        assert_false(reaches("/new/web", "/shop/db"));
        assert_int_equal(world_teardown(state), 0);
        assert_int_equal(world_setup(state), 0);
    }
}

static int job_status;

static int each_job(void *instance, mu_job_cb cb, void *arg)
{
    (void)instance;
    char cmd[] = "pg_dump -h db.shop.muster";
    const struct mu_app task = {.is_private = true, .cmd = cmd};
    if (job_status == 0) {
        cb(arg,
           &(struct mu_job_row){.id = "ops.dump", .path = "/ops/dump", .task = &task});
    }
    return job_status;
}

static void no_host_gets_a_table_before_the_jobs_are_known(void **state)
{
    static const struct mu_jobs_interface jobs = {.each = each_job};
    (void)state;
    start_old_cluster();
    size_t snapshots = w.hosts[1].snapshots;
    w.jobs = &jobs;
    job_status = MU_E_UNAVAILABLE;
    upgrade();
    assert_int_equal(w.hosts[1].snapshots, snapshots);
    job_status = 0;
    world_run(2000);
    (void)close_project("/shop", true);
    assert_true(reaches("/ops/dump", "/shop/db"));
}

static void a_silent_host_keeps_a_project_open(void **state)
{
    (void)state;
    start_old_cluster();
    upgrade();
    assert_has(close_project("/shop", false), "\"silent_host\":\"host1\"");
    assert_true(reaches("/blog/web", "/shop/db"));
}

static void a_new_project_inherits_nothing_from_its_name(void **state)
{
    (void)state;
    start_old_cluster();
    upgrade();
    report_call("/blog/web", "/shop/db", true);
    world_delete("/blog/web");
    world_run(3000);
    put("/blog/web", SERVICE);
    assert_false(reaches("/blog/web", "/shop/db") || reaches("/shop/web", "/blog/web"));
}

static void a_renamed_service_keeps_its_callers_by_an_alias(void **state)
{
    (void)state;
    start_old_cluster();
    upgrade();
    report_call("/blog/web", "/shop/db", true);
    (void)close_project("/shop", true);
    put("/shop/postgres", "'aliases':['db']," SERVICE);
    world_delete("/shop/db");
    world_run(5000);
    assert_true(reaches("/blog/web", "/shop/postgres"));
    assert_has(advice(), "/shop/postgres is still open");
}

static void an_old_project_that_leaves_the_bridge_keeps_its_callers(void **state)
{
    (void)state;
    start();
    put("/shop/db", "'labels':{" LABEL "}," BRIDGE);
    put("/blog/web", "'labels':{" LABEL "}," BRIDGE);
    upgrade();
    put("/shop/db", SERVICE);
    put("/new/db", SERVICE);
    world_run(2000);
    assert_true(reaches(NULL, "/shop/db"));
    assert_false(reaches(NULL, "/new/db"));
}

static void a_list_covers_only_the_old_groups_below_its_entries(void **state)
{
    (void)state;
    start();
    put("/shop/db", "'reachableFrom':['/team']," SERVICE);
    put("/team/blog/web", SERVICE);
    put("/team/pr-1/web", PREVIEW);
    upgrade();
    assert_true(reaches("/team/blog/web", "/shop/db") &&
                reaches("/team/web", "/shop/db"));
    assert_false(reaches("/team/pr-1/web", "/shop/db"));
    report_call("/team/blog/web", "/shop/db", true);
    assert_has(close_project("/shop", true), "[\"/team\",\"/team/blog\"]");
    assert_true(reaches("/team/blog/web", "/shop/db"));
    report_call("/team/pr-1/web", "/shop/db", false);
    assert_has(advice(), "That is a preview");
}

static void a_failed_commit_is_repeated(void **state)
{
    (void)state;
    start_old_cluster();
    upgrade();
    w.store.is_slow = true;
    report_call("/blog/web", "/shop/db", true);
    world_store_answer(-ENOSPC, false);
    assert_false(prl_callers_are_stored(NETWORK));
    w.store.is_slow = false;
    world_run(2000);
    assert_has(mu_map_get(&w.store.entries, PRL_EXEMPTIONS_KEY),
               "call /blog/web /shop/db");
}

static void the_status_names_a_refusal_until_it_is_allowed(void **state)
{
    (void)state;
    start_old_cluster();
    put("/shop/db", "'reachableFrom':['/wiki']," SERVICE);
    report_call("/blog/web", "/shop/db", false);
    assert_has(advice(), "/shop/db has refused a connection from /blog/web");
    assert_has(advice(), "/wiki\", \"/blog\"]");
    w.hidden = "/shop/db";
    assert_has(advice(), "/blog/web");
    assert_true(strstr(advice(), "/shop") == NULL && strstr(advice(), "/wiki") == NULL);
    w.hidden = NULL;
    put("/shop/db", "'reachableFrom':['/blog']," SERVICE);
    assert_string_equal(advice(), "");
}

static void a_project_is_open_to_bridges_only_while_it_is_on_one(void **state)
{
    (void)state;
    start_old_cluster();
    put("/shop/web", "'labels':{" LABEL "}," BRIDGE);
    assert_true(reaches(NULL, "/shop/db"));
    assert_false(reaches(NULL, "/blog/web") || reaches("/blog/web", "/shop/db"));
    assert_true(prl_bridge_gives_access(NETWORK, "/blog/spy"));
    assert_false(prl_bridge_gives_access(NETWORK, "/shop/worker"));
    report_call(SVC_BRIDGES, "/blog/web", false);
    assert_has(advice(), "move the caller to the private network");
    assert_has(advice(), "declared ports: /shop.");
    put("/shop/web", SERVICE);
    assert_string_equal(advice(), "");
    assert_false(reaches(NULL, "/shop/db"));
    assert_false(prl_bridge_gives_access(NETWORK, "/blog/spy"));
}

/* ---- the pure part ---- */

enum { GROUPS = 5 };
static const char *const ids[GROUPS] = {"/a/x", "/b/x", "/c/x", "/a/b/x", "/d"};
static const char *const groups[GROUPS] = {"/a", "/b", "/c", "/a/b", "/d"};

static bool is_exempt(const struct prl_exemptions *x, size_t from, size_t to)
{
    struct mu_strings list = {0};
    prl_exemptions_list(x, ids[to], &list);
    bool is = plug_is_listed(&list, groups[from]);
    mu_strings_release(&list);
    return is;
}

static bool is_always_needed(void *arg, const char *caller, const char *service)
{
    (void)arg, (void)caller, (void)service;
    return true;
}

static void store_and_read(struct prl_exemptions *x)
{
    MU_AUTO_BUF(text, 1 << 16);
    prl_exemptions_encode(x, &text);
    prl_exemptions_release(x);
    assert_true(prl_exemptions_decode(mu_buf_str(&text), x));
}

/* `may` starts with all pairs of old groups, and only loses pairs. */
static void access_only_shrinks_and_no_caller_loses_it(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 300; seed++) {
        struct mu_prng random;
        struct prl_exemptions x = {0};
        bool may[GROUPS][GROUPS] = {0}, has_called[GROUPS][GROUPS] = {0};
        mu_prng_seed(&random, seed);
        uint64_t old = mu_prng_below(&random, 1 << GROUPS);
        for (size_t a = 0; a < GROUPS; a++) {
            for (size_t b = 0; b < GROUPS && (old >> a & 1); b++) {
                prl_exemptions_admit(&x, ids[a], true);
                may[a][b] = a != b && (old >> b & 1);
            }
        }
        for (int step = 0; step < 30; step++) {
            size_t a = mu_prng_below(&random, GROUPS), b = mu_prng_below(&random, GROUPS);
            uint64_t kind = mu_prng_below(&random, 12);
            struct mu_map existing = {0};
            for (size_t k = 0; k < GROUPS; k++) {
                bool is_gone = kind == 0 && k == a;
                (void)(is_gone ? NULL : mu_map_put(&existing, groups[k], &x));
                may[k][a] &= kind > 1 || (kind == 1 && has_called[k][a]);
                may[a][k] &= kind != 0;
            }
            if (kind == 1) {
                prl_exemptions_close(&x, groups[a]);
            } else if (kind == 2) {
                store_and_read(&x);
            } else if (kind > 2) {
                prl_exemptions_note(&x, ids[a], ids[b]);
                has_called[a][b] = true;
            }
            prl_exemptions_prune(
                &x, &(struct prl_exemption_facts){&existing, is_always_needed, NULL});
            mu_map_release(&existing);
            for (size_t k = 0; k < (size_t)GROUPS * GROUPS; k++) {
                assert_int_equal(is_exempt(&x, k / GROUPS, k % GROUPS),
                                 may[k / GROUPS][k % GROUPS]);
            }
        }
        prl_exemptions_release(&x);
    }
}

#define WORLD_TEST(f) cmocka_unit_test_setup_teardown(f, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_new_cluster_exempts_nobody),
        WORLD_TEST(an_upgrade_cuts_off_only_previews_and_new_projects),
        WORLD_TEST(up_leaves_a_project_open_to_its_callers_alone),
        WORLD_TEST(a_name_in_a_definition_counts_as_a_call),
        WORLD_TEST(no_host_gets_a_table_before_the_jobs_are_known),
        WORLD_TEST(a_silent_host_keeps_a_project_open),
        WORLD_TEST(a_new_project_inherits_nothing_from_its_name),
        WORLD_TEST(a_renamed_service_keeps_its_callers_by_an_alias),
        WORLD_TEST(an_old_project_that_leaves_the_bridge_keeps_its_callers),
        WORLD_TEST(a_list_covers_only_the_old_groups_below_its_entries),
        WORLD_TEST(a_failed_commit_is_repeated),
        WORLD_TEST(the_status_names_a_refusal_until_it_is_allowed),
        WORLD_TEST(a_project_is_open_to_bridges_only_while_it_is_on_one),
        cmocka_unit_test(access_only_shrinks_and_no_caller_loses_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
