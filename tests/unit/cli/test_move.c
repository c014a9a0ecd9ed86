/* The decisions that are made while apps move from one cluster to another. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/jobs/foreign.h"
#include "cli/jobs/interval.h"
#include "cli/move/census.h"
#include "cli/move/choice.h"

/* Parse JSON in which apostrophes stand for quotation marks. */
static json_t *parse(const char *text)
{
    mu_auto_free char *copy = mu_xstrdup(text);
    for (char *p = copy; (p = strchr(p, '\'')) != NULL;) {
        *p = '"';
    }
    json_t *json = json_loads(copy, 0, NULL);
    assert_non_null(json);
    return json;
}

static void the_next_step_of_a_move_follows_from_the_state_of_both_clusters(void **state)
{
    (void)state;
    /* A side is the app's state in one cluster: {instances, active, up, not_up,
     * is_locked}. */
    static const struct {
        struct cli_move_side source, target;
        struct cli_move_step step;
    } cases[] = {
        {{4, 4, 4, 0, false}, {0, 0, 0, 0, false}, {CLI_MOVE_GROW_TARGET, 4}},
        {{4, 4, 4, 0, false}, {4, 4, 0, 4, false}, {CLI_MOVE_WAIT_UP, 0}},
        {{4, 4, 4, 0, false}, {4, 1, 1, 0, false}, {CLI_MOVE_SHRINK_SOURCE, 3}},
        {{3, 3, 3, 0, false}, {4, 1, 1, 0, false}, {CLI_MOVE_WAIT_UP, 0}},
        {{3, 4, 4, 0, false}, {4, 2, 2, 0, false}, {CLI_MOVE_WAIT_END, 0}},
        {{3, 3, 0, 3, false}, {4, 4, 4, 0, false}, {CLI_MOVE_SHRINK_SOURCE, 0}},
        {{0, 1, 1, 0, false}, {4, 4, 4, 0, false}, {CLI_MOVE_WAIT_END, 0}},
        {{0, 0, 0, 0, true}, {4, 4, 4, 0, false}, {CLI_MOVE_DONE, 0}},
        /* A half-finished move is reversed. */
        {{4, 1, 1, 0, false}, {3, 3, 3, 0, false}, {CLI_MOVE_GROW_TARGET, 4}},
        {{4, 1, 1, 0, false}, {3, 4, 4, 0, false}, {CLI_MOVE_WAIT_END, 0}},
        {{4, 4, 4, 0, true}, {4, 4, 4, 0, false}, {CLI_MOVE_WAIT_UNLOCK, 0}},
        {{4, 4, 4, 0, false}, {4, 4, 4, 0, true}, {CLI_MOVE_WAIT_UNLOCK, 0}},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct cli_move_step step = cli_move_step(&cases[i].source, &cases[i].target);
        if (step.action != cases[i].step.action ||
            step.instances != cases[i].step.instances) {
            fail_msg("case %zu: action %d, %d instances", i, step.action,
                     (int)step.instances);
        }
    }
}

static struct cli_move_side side_of(int64_t number)
{
    struct cli_move_side s = {
        .instances = number % 5, .up = number / 5 % 5, .not_up = number / 25};
    s.active = s.up + s.not_up;
    return s;
}

static void
shrinking_the_source_keeps_capacity_whichever_instances_are_killed(void **state)
{
    (void)state;
    size_t shrinks = 0;
    for (int64_t i = 0; i < 15625; i++) {
        struct cli_move_side source = side_of(i % 125), target = side_of(i / 125);
        struct cli_move_step step = cli_move_step(&source, &target);
        if (step.action == CLI_MOVE_SHRINK_SOURCE) {
            int64_t killed =
                source.active > step.instances ? source.active - step.instances : 0;
            int64_t lost = killed < source.up ? killed : source.up;
            assert_true(target.instances >= source.instances);
            assert_true(lost == 0 || source.up - lost + target.up >= target.instances);
            shrinks++;
        }
    }
    assert_true(shrinks > 0);
}

#define APP(members, task)                                                               \
    "{'app': {'instances': 1, " members "'tasks': [{'id': 't', " task "}]}}"
#define RUNS "'state': 'TASK_RUNNING'"
#define CHECKS "'healthChecks': [{}, {}], "
#define ALIVE(second) RUNS ", 'healthCheckResults': [{'alive': true}" second "]"
#define READINESS "'readinessChecks': [{}], "
#define DEPLOYS(id, ready)                                                               \
    READINESS "'deployments': [{}], 'readinessCheckResults': [{'taskId': '" id           \
              "', 'ready': " ready "}], "
#define POD(check, status, health)                                                       \
    "{'spec': {'containers': [{'name': 'c'" check                                        \
    "}]}, 'instances': [{'status': '" status                                             \
    "', 'containers': [{'name': 'c', 'conditions': [" health "]}]}]}"

static void only_running_healthy_and_ready_instances_count_as_up(void **state)
{
    (void)state;
    static const struct {
        const char *answer;
        int64_t active, up, not_up;
    } cases[] = {
        {APP("", RUNS), 1, 1, 0},
        {APP("", "'startedAt': '2015-01-01T00:00:00.000Z'"), 1, 1, 0},
        {APP("", "'startedAt': null"), 1, 0, 1},
        {APP("", "'state': 'TASK_STARTING'"), 1, 0, 1},
        {APP("", "'state': 'TASK_KILLING'"), 1, 0, 0},
        {APP("", "'state': 'TASK_UNREACHABLE'"), 0, 0, 0},
        {APP(CHECKS, RUNS), 1, 0, 1},
        {APP(CHECKS, ALIVE("")), 1, 0, 1},
        {APP(CHECKS, ALIVE(", {'alive': false}")), 1, 0, 1},
        {APP(CHECKS, ALIVE(", {'alive': true}")), 1, 1, 0},
        {APP(READINESS, RUNS), 1, 1, 0},
        {APP(DEPLOYS("t", "false"), RUNS), 1, 0, 1},
        {APP(DEPLOYS("other", "true"), RUNS), 1, 0, 1},
        {APP(DEPLOYS("t", "true"), RUNS), 1, 1, 0},
        {POD("", "STABLE", ""), 1, 1, 0},
        {POD("", "STAGING", ""), 1, 0, 1},
        {POD("", "TERMINAL", ""), 0, 0, 0},
        {POD(", 'healthCheck': {}", "STABLE", ""), 1, 0, 1},
        {POD(", 'healthCheck': {}", "STABLE", "{'name': 'healthy', 'value': 'true'}"), 1,
         1, 0},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        json_t *answer = parse(cases[i].answer);
        struct cli_census c;
        assert_true(cli_census_read(answer, &c));
        if (c.side.instances != 1 || c.side.active != cases[i].active ||
            c.side.up != cases[i].up || c.side.not_up != cases[i].not_up) {
            fail_msg("%s", cases[i].answer);
        }
        cli_census_release(&c);
        json_decref(answer);
    }
}

static void a_missing_instance_count_is_not_read_as_zero(void **state)
{
    (void)state;
    json_t *answer = parse("{'app': {'id': '/web'}}");
    struct cli_census c;
    assert_false(cli_census_read(answer, &c));
    cli_census_release(&c);
    json_decref(answer);
}

static void an_instance_is_settled_after_it_stays_up_long_enough(void **state)
{
    (void)state;
    static const struct {
        const char *up;
        uint64_t now_ms;
        int64_t settled;
    } looks[] = {{"['a']", 100, 0}, {"['a', 'b']", 109, 0}, {"['a', 'b']", 110, 1},
                 {"['b']", 119, 1}, {"['a', 'b']", 120, 1}, {"['a', 'b']", 130, 2}};
    json_t *since = NULL;
    for (size_t i = 0; i < MU_COUNT_OF(looks); i++) {
        struct cli_census c = {.up = parse(looks[i].up)};
        assert_int_equal(cli_census_settled(&c, &since, looks[i].now_ms, 10),
                         looks[i].settled);
        cli_census_release(&c);
    }
    json_decref(since);
}

static void a_move_replaces_only_deployments_that_scale_its_apps(void **state)
{
    (void)state;
    static const struct {
        const char *deployments;
        enum cli_lock lock;
    } cases[] = {
        {"[{'affectedApps': ['/b']}]", CLI_UNLOCKED},
        {"[{'affectedApps': ['/a'], 'steps': [{'actions': [{'action': "
         "'ScaleApplication'}]}]}]",
         CLI_LOCKED_BY_SCALING},
        {"[{'affectedPods': ['/a'], 'steps': [[{'action': 'StartPod'}]]}]",
         CLI_LOCKED_BY_SCALING},
        {"[{'affectedApps': ['/a'], 'steps': [[{'action': 'RestartApplication'}]]}]",
         CLI_LOCKED},
        {"[{'affectedApps': ['/a', '/b'], 'steps': []}]", CLI_LOCKED},
    };
    json_t *moving = parse("[{'id': '/a'}]");
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        json_t *deployments = parse(cases[i].deployments);
        assert_int_equal(cli_census_lock(deployments, "/a", moving), cases[i].lock);
        json_decref(deployments);
    }
    json_decref(moving);
}

static void read_collection(const char *text, struct cli_collection *out)
{
    json_t *json = parse(text);
    assert_int_equal(cli_collection_read(json, out, NULL), 0);
    json_decref(json);
}

#define CHANGED(year) "'versionInfo': {'lastConfigChangeAt': '" year "'}"

static void apps_that_cannot_move_stay_with_a_reason(void **state)
{
    (void)state;
    static const struct {
        const char *source, *reason; /* reason is NULL if the app moves */
        bool is_back, replaces;
    } cases[] = {
        {"{'id': 'a', 'container': {'volumes': [{'hostPath': '/x'}]}}", NULL, false,
         false},
        {"{'id': 'a', 'container': {'volumes': [{'persistent': {}}]}}", "persistent",
         false, false},
        {"{'id': 'a', 'container': {'volumes': [{'external': {}}]}}", "external", true,
         false},
        {"{'apps': [], 'pods': [{'id': 'p', 'volumes': [{'persistent': {}}]}]}",
         "persistent", false, false},
        {"{'id': 'a', 'labels': {'MARATHON_SINGLE_INSTANCE_APP': 'true'}}", "forbids",
         false, false},
        {"{'id': 'a', 'upgradeStrategy': {'minimumHealthCapacity': 0, "
         "'maximumOverCapacity': 0}}",
         "forbids", false, false},
        {"{'id': 'a', 'upgradeStrategy': {'minimumHealthCapacity': 0}}", NULL, false,
         false},
        {"{'id': 'a', " CHANGED("2019") "}", NULL, false, false},
        {"{'id': 'a', " CHANGED("2021") "}", "--replace", false, false},
        {"{'id': 'a', " CHANGED("2021") "}", NULL, false, true},
        {"{'id': 'a', " CHANGED("2021") "}", NULL, true, false},
        {"{'id': 'new'}", "does not have it", true, false},
    };
    struct cli_collection source, target;
    read_collection("{'id': 'a', " CHANGED("2020") "}", &target);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct cli_choice c;
        read_collection(cases[i].source, &source);
        cli_choice_make(&(struct cli_choice_input){&source, &target, NULL,
                                                   cases[i].is_back, cases[i].replaces},
                        &c);
        const char *reason = cli_text(json_array_get(c.staying, 0), "reason");
        assert_int_equal(json_array_size(c.moving), cases[i].reason == NULL);
        assert_non_null(strstr(reason, cases[i].reason == NULL ? "" : cases[i].reason));
        cli_choice_release(&c);
        cli_collection_release(&source);
    }
    cli_collection_release(&target);
}

static void a_group_does_not_select_ids_that_only_begin_with_its_name(void **state)
{
    (void)state;
    struct cli_collection c;
    read_collection(
        "{'apps': [{'id': 'shopping'}, {'id': 'db'}], 'groups': [{'id': 'other'}, "
        "{'id': 'shop', 'apps': [{'id': 'web'}], 'pods': [{'id': 'cart'}]}]}",
        &c);
    json_t *ids = parse("['/shop', '/db', '/sho']");
    assert_string_equal(cli_collection_select(&c, ids), "/sho");
    assert_int_equal(json_array_size(c.apps), 2);
    assert_null(cli_find(c.apps, "id", "/shopping"));
    assert_int_equal(json_array_size(c.pods), 1);
    assert_int_equal(json_array_size(c.groups), 1);
    json_decref(ids);
    cli_collection_release(&c);
}

/* ---- the jobs of Chronos ---- */

#define JANUARY_5_2026_MS INT64_C(1767571200000)

static void an_interval_becomes_a_cron_line_only_with_the_same_times(void **state)
{
    (void)state;
    static const struct {
        const char *text, *wanted;
        bool is_local, begins_later;
    } cases[] = {
        {.text = "R/2026-01-05T03:00:00Z/P1D", "0 3 * * *"},
        {.text = "R/2026-01-05T03:00:00.000+05:30/PT24H", "30 21 * * *"},
        {.text = "R/2026-01-05T03:00:00.000+05:30/P1D", "0 3 * * *", true},
        {.text = "R/2026-01-05T03:07Z/P1D", "7 3 * * *"},
        {.text = "R/2026-01-04T23:00:00-02:00/P1W", "0 1 * * 1"},
        {.text = "R/2026-01-04T23:50:00/PT15M", "5-59/15 * * * *"},
        {.text = "R//PT600S", "*/10 * * * *"},
        {.text = "R//PT1M", "* * * * *"},
        {.text = "R/2026-01-04T13:20:00Z/PT60M", "20 * * * *"},
        {.text = "R/2026-01-04T13:20:00Z/PT6H", "20 1-23/6 * * *"},
        {.text = "R/2025-11-28T00:00:00Z/P1M", "0 0 28 * *"},
        {.text = "R/2025-11-02T00:00:00Z/P3M", "0 0 2 2-12/3 *"},
        {.text = "R/2025-12-31T00:00:00Z/P1Y", "0 0 31 12 *"},
        {.text = "R/2026-01-07T03:00:00Z/P1D", "0 3 * * *", false, true},
        {.text = "R1/2026-02-01T03:00:00Z/PT1S", "0 3 1 2 * 2026"},
        {.text = "R0/2025-02-01T03:00:00Z/P1D", ""},
        {.text = "R1/2025-02-01T03:00:00Z/P1D", "has a number"},
        {.text = "R10//PT1M", "has a number"},
        {.text = "R//PT90M", "fits no"},
        {.text = "R//PT30S", "fits no"},
        {.text = "R//P2D", "fits no"},
        {.text = "R//P10M", "fits no"},
        {.text = "R//P1M1D", "fits no"},
        {.text = "R//P", "fits no"},
        {.text = "R/2025-12-31T00:00:00Z/P1M", "fits no"},
        {.text = "R/2024-02-29T00:00:00Z/P1Y", "fits no"},
        {.text = "R//P1H", "cannot"},
        {.text = "R//", "cannot"},
        {.text = "R/soon/P1D", "cannot"},
        {.text = "Rx//P1D", "cannot"},
        {.text = "R//P99999999999999999999D", "cannot"},
        {.text = "", "cannot"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct cli_interval got;
        struct mu_error err;
        if (cli_interval_convert(cases[i].text, cases[i].is_local, JANUARY_5_2026_MS,
                                 &got, &err) == 0) {
            assert_string_equal(got.cron, cases[i].wanted);
            assert_int_equal(got.begins_later, cases[i].begins_later);
        } else if (cases[i].wanted[0] < 'a' ||
                   strstr(err.text, cases[i].wanted) == NULL) {
            fail_msg("%s %s", cases[i].text, err.text);
        }
    }
}

static void a_job_of_chronos_says_what_it_loses(void **state)
{
    (void)state;
    /* Apostrophes stand for quotation marks. `wanted` is a part of the converted jobs. */
    static const struct {
        const char *jobs, *wanted;
    } cases[] = {
        {"{'name':'_A__b.-C_'}", "'id':'a-b.c'"},
        {"{'name':'A'},{'name':'a'}", "'refusal':'Another job would get the same id"},
        {"{'name':'__'}", "'refusal':'Its name has no"},
        {"{'name':'c','parents':['b']},{'name':'b','parents':['a']},{'name':'a','async':"
         "true}",
         "'refusal':'Its parent 'b' is refused"},
        {"{'name':'a'},{'name':'b','parents':['a'],'command':'x $CHRONOS_JOB_RUN_TIME'}",
         "'obstacle':'Its child"},
        {"{'name':'b','parents':['A',7]}", "'dependencies':[{'id':'a'},{'id':''}]"},
        {"{'name':'b','parents':['a'],'disabled':true}", "gets no dependencies"},
        {"{'name':'a','mem':'16','cpus':0}", "'cpus':0.1,'mem':32.0,'disk':256.0"},
        {"{'name':'a','retries':'5','maxCompletionTime':9}",
         "'retries':5,'delaySeconds':60},'maxLaunchDelay':60,'timeLimitSeconds':9"},
        {"{'name':'a','schedule':'R//PT1H','epsilon':'PT5M','concurrent':true}",
         "'startingDeadlineSeconds':300,'concurrencyPolicy':'ALLOW','enabled':false"},
        {"{'name':'a','schedule':'R//PT6H','scheduleTimeZone':'Asia/Tokyo'}",
         "keeps its local times"},
        {"{'name':'a','schedule':'R/2026-01-05T03:00:07Z/P1D'}", "7 s earlier"},
        {"{'name':'a','shell':false,'command':'/bin/ls','arguments':['ls','-l']}",
         "'args':['/bin/ls','-l']"},
        {"{'name':'a','shell':false,'command':'ls','arguments':['-l'],'container':{'"
         "image':'i'}}",
         "[{'key':'entrypoint','value':'ls'}]},'volumes':[],'args':['-l']"},
        {"{'name':'a','container':{'type':'MESOS','image':'i','portMappings':[1]}}",
         "'obstacle':''container.portMappings'"},
        {"{'name':'a','fetch':[{'uri':'u','output_file':'f'}]}",
         "'obstacle':''fetch.output_file'"},
        {"{'name':'a','constraints':[['r','EQUALS','1'],['r','UNIQUE']]}",
         "'constraints':[{'attribute':'r','operator':'IS','value':'1'}]"},
        {"{'name':'a','highPriority':true}",
         "'notes':[''highPriority' is not converted.']"},
        {"7,{'name':[],'container':3,'uris':[1],'fetch':[2],'constraints':[3]}",
         "'refusal'"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[256];
        (void)snprintf(text, sizeof(text), "[%s]", cases[i].jobs);
        for (char *c = text; (c = strchr(c, '\'')) != NULL;) {
            *c = '"';
        }
        json_auto_t *from = json_loads(text, 0, NULL);
        json_auto_t *jobs = cli_foreign_jobs(CLI_CHRONOS_2, from, JANUARY_5_2026_MS);
        cli_foreign_keep_together(jobs);
        char *got = json_dumps(jobs, JSON_COMPACT | JSON_REAL_PRECISION(15));
        for (char *c = got; (c = strchr(c, '"')) != NULL;) {
            *c = '\'';
        }
        if (strstr(got, cases[i].wanted) == NULL) {
            fail_msg("%s\nlacks\n%s", got, cases[i].wanted);
        }
        free(got);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_next_step_of_a_move_follows_from_the_state_of_both_clusters),
        cmocka_unit_test(
            shrinking_the_source_keeps_capacity_whichever_instances_are_killed),
        cmocka_unit_test(only_running_healthy_and_ready_instances_count_as_up),
        cmocka_unit_test(a_missing_instance_count_is_not_read_as_zero),
        cmocka_unit_test(an_instance_is_settled_after_it_stays_up_long_enough),
        cmocka_unit_test(a_move_replaces_only_deployments_that_scale_its_apps),
        cmocka_unit_test(apps_that_cannot_move_stay_with_a_reason),
        cmocka_unit_test(a_group_does_not_select_ids_that_only_begin_with_its_name),
        cmocka_unit_test(an_interval_becomes_a_cron_line_only_with_the_same_times),
        cmocka_unit_test(a_job_of_chronos_says_what_it_loses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
