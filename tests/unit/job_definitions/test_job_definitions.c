/* The reader and the writer of jobs (lib/definitions/jobs). In the tables, ' stands for
 * a quotation mark. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "definitions/codec_request.h"
#include "definitions/jobs/codec_job.h"

#define RUN(members) "{'id':'a','run':{" members "}}"
#define CMD(members) RUN("'cmd':'x'," members)
#define JOB(members) "{'id':'a','run':{'cmd':'x'}," members "}"
#define SECRET "'secrets':{'s':{'source':'a/b'}}"
#define RULE(members) CMD("'placement':{'constraints':[{" members "}]}")

static struct job *
read_job(const char *text, const char *group, struct mrt_problems *problems)
{
    struct mu_error err;
    mu_auto_free char *json = mu_xstrdup(text);
    for (char *c = strchr(json, '\''); c != NULL; c = strchr(c, '\'')) {
        *c = '"';
    }
    struct mrt_body *b = mrt_body_parse(json, strlen(json), &err);
    if (b == NULL) {
        fail_msg("%s: %s", text, err.text);
    }
    struct job *job =
        mrt_request_job(b, &(struct mrt_job_source){.group = group}, problems);
    mrt_body_free(b);
    return job;
}

static struct job *read_good_job(const char *text, const char *group)
{
    struct mrt_problems problems = {0};
    struct job *job = read_job(text, group, &problems);
    if (mrt_problems_any(&problems)) {
        fail_msg("%s: %s %s", text, problems.v[0].path, problems.v[0].text);
    }
    mrt_problems_release(&problems);
    return job;
}

static void write_job(const struct job *job, struct mu_buf *out)
{
    struct mu_jw w;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    mrt_job_write(&w, job, true);
    mu_jw_object_end(&w);
    for (char *c = strchr(out->data, '"'); c != NULL; c = strchr(c, '"')) {
        *c = '\'';
    }
}

static void each_member_is_written_and_reads_back_the_same(void **state)
{
    static const struct {
        const char *given, *written;
    } cases[] = {
        {RUN("'cmd':'x'"),
         "{'id':'a','labels':{},'run':{'cpus':1,'disk':0,'gpus':0,'cmd':'x','"
         "env':{},'placement':{'constraints':[]},'artifacts':[],'maxLaunchDelay':3600,'"
         "volumes':[],'restart':{'policy':'NEVER'},'secrets':{},'networks':[]},'"
         "schedules':[]}"},
        {RUN("'docker':{'image':'i'}"), "'cpus':1,'mem':128,'disk':0"},
        {RUN("'docker':{'image':'i'},'like':'/a'"), "'cpus':1,'disk':0"},
        {RUN("'like':'/a','resourceLimits':{'mem':200}"), "'cpus':1,'mem':128,'disk':0"},
        {JOB("'description':'d','labels':{'k':1.10}"),
         "'description':'d','labels':{'k':'1.10'}"},
        {JOB("'dependencies':[{'id':'b'},'c.d']"),
         "'dependencies':[{'id':'b'},{'id':'c.d'}]"},
        {JOB("'schedules':[{'cron':'1 2 * * "
             "*','concurrencyPolicy':'replace','startingDeadlineSeconds':5,'nextRunAt':'"
             "x'}]"),
         "[{'id':'default','cron':'1 2 * * "
         "*','timezone':'UTC','startingDeadlineSeconds':5,'concurrencyPolicy':'REPLACE','"
         "enabled':true}]"},
        {RUN("'args':['a',1],'user':'u','cpus':0.01,'mem':32,'disk':2,'gpus':1"),
         "{'cpus':0.01,'mem':32,'disk':2,'gpus':1,'args':['a','1'],'user':'u'"},
        {RUN("'like':'shop/db','likeVolumes':true,'args':[],'cmd':'x'"),
         "'like':'/shop/db','likeVolumes':true}"},
        {RUN("'docker':{'image':'i','forcePullImage':true,'privileged':true,'parameters':"
             "[{'key':'a','value':'b'}]}"),
         "'docker':{'image':'i','forcePullImage':true,'parameters':[{'key':'a','value':'"
         "b'}],'privileged':true}"},
        {RUN("'ucr':{'image':{'id':'i','forcePull':true,'pullConfig':{'secret':'s'}}}"
             "," SECRET),
         "'ucr':{'image':{'id':'i','kind':'docker','forcePull':true,'pullConfig':{'"
         "secret':'s'}},'privileged':false}"},
        {CMD("'env':{'A':{'secret':'s'},'B':'b'}," SECRET),
         "'env':{'B':'b','A':{'secret':'s'}}"},
        {CMD("'volumes':[{'containerPath':'k','secret':'s'},{'containerPath':'/"
             "a','hostPath':'/b','mode':'RO'}]," SECRET),
         "[{'containerPath':'k','secret':'s'},{'containerPath':'/a','hostPath':'/"
         "b','mode':'RO'}]"},
        {CMD("'artifacts':[{'uri':'/a','cache':true}]"),
         "[{'uri':'/a','extract':true,'executable':false,'cache':true}]"},
        {CMD("'networks':[{'mode':'host'}]"), "'networks':[]"},
        {CMD("'networks':[{'mode':'container','name':'n'}]"),
         "'networks':[{'mode':'container','name':'n'}]"},
        {RULE("'attribute':'rack','operator':'EQ','value':2"),
         "[{'attribute':'rack','operator':'IS','value':'2'}]"},
        {CMD("'files':[{'path':'./f','text':'t'}],'timeLimitSeconds':1.5"),
         "'files':[{'path':'f','text':'t'}],'timeLimitSeconds':1.5"},
        {CMD("'networks':[{'name':'muster'}],'segments':['b','a']"),
         "'segments':['a','b']"},
        {CMD("'resourceLimits':{'mem':'unlimited'}"),
         "'resourceLimits':{'mem':'unlimited'}"},
        {CMD("'restart':{'retries':2,'delaySeconds':3,'activeDeadlineSeconds':4},'"
             "taskKillGracePeriodSeconds':0"),
         "{'policy':'ON_FAILURE','activeDeadlineSeconds':4,'retries':2,'delaySeconds':3},"
         "'taskKillGracePeriodSeconds':0"},
        {CMD("'restart':{'policy':'ON_FAILURE'}"), "'restart':{'policy':'ON_FAILURE'}"},
        {CMD("'restart':{'retries':0}"), "'restart':{'policy':'NEVER'}"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        MU_AUTO_BUF(text, 4096);
        struct job *job = read_good_job(cases[i].given, NULL);
        write_job(job, &text);
        if (strstr(mu_buf_str(&text), cases[i].written) == NULL) {
            fail_msg("%s lacks %s", mu_buf_str(&text), cases[i].written);
        }
        struct job *again = read_good_job(mu_buf_str(&text), NULL);
        assert_true(job_same(job, again));
        job_unref(job);
        job_unref(again);
    }
}

static void assert_refused(const char *text, const char *path)
{
    struct mrt_problems problems = {0};
    job_unref(read_job(text, NULL, &problems));
    if (problems.count != 1 || strcmp(problems.v[0].path, path) != 0) {
        fail_msg("%.200s: %zu problems, the first at %s", text, problems.count,
                 problems.count > 0 ? problems.v[0].path : "-");
    }
    mrt_problems_release(&problems);
}

static void a_wrong_member_is_named_by_its_path_in_the_job(void **state)
{
    static const char *const cases[][2] = {
        {"[]", "/"},
        {"{'run':{'cmd':'x'}}", "/id"},
        {"{'id':'a..b','run':{'cmd':'x'}}", "/id"},
        {"{'id':'a-','run':{'cmd':'x'}}", "/id"},
        {"{'id':'/a','run':{'cmd':'x'}}", "/id"},
        {"{'id':'a','run':1}", "/run"},
        {RUN("'cpus':1"), "/run"},
        {RUN("'cmd':''"), "/run/cmd"},
        {JOB("'schedule':[]"), "/schedule"},
        {JOB("'labels':{'MUSTER_JOB_LIKE':'/b'}"), "/labels/MUSTER_JOB_LIKE"},
        {JOB("'dependencies':['a']"), "/dependencies(0)"},
        {JOB("'dependencies':['b',{'id':'b'}]"), "/dependencies(1)"},
        {JOB("'dependencies':[{'id':'B'}]"), "/dependencies(0)/id"},
        {JOB("'dependencies':['b'],'schedules':[{'cron':'* * * * *'}]"), "/dependencies"},
        {JOB("'schedules':[{'cron':'* * * * *'},{'cron':'* * * * *'}]"), "/schedules"},
        {JOB("'schedules':[{'cron':'0 0 31 2 *'}]"), "/schedules(0)/cron"},
        {JOB("'schedules':[{'id':'s'}]"), "/schedules(0)/cron"},
        {JOB("'schedules':[{'cron':'* * * * *','id':'a.b'}]"), "/schedules(0)/id"},
        {JOB("'schedules':[{'cron':'* * * * *','startingDeadlineSeconds':0}]"),
         "/schedules(0)/startingDeadlineSeconds"},
        {JOB("'schedules':[{'cron':'* * * * *','timeZone':'UTC'}]"),
         "/schedules(0)/timeZone"},
        {CMD("'cpus':0.001"), "/run/cpus"},
        {CMD("'mem':31"), "/run/mem"},
        {CMD("'disk':-1"), "/run/disk"},
        {CMD("'instances':2"), "/run/instances"},
        {CMD("'gpus':1,'docker':{'image':'i'}"), "/run/gpus"},
        {CMD("'docker':{}"), "/run/docker/image"},
        {CMD("'docker':{'image':'i','network':'HOST'}"), "/run/docker/network"},
        {CMD("'docker':{'image':'i'},'ucr':{'image':{'id':'i'}}"), "/run/ucr"},
        {CMD("'ucr':{'image':{'id':'i','kind':'appc'}}"), "/run/ucr/image/kind"},
        {CMD("'ucr':{'image':{'id':'i','pullConfig':{'secret':'s'}}}"),
         "/run/ucr/image/pullConfig"},
        {CMD("'env':{'A':{'secret':'s'}}"), "/run/env/A/secret"},
        {CMD(SECRET), "/run/secrets/s"},
        {CMD("'volumes':[{'containerPath':'k','secret':'s'}]"), "/run/volumes"},
        {CMD("'volumes':[{'containerPath':'d','persistent':{'size':1}}]"),
         "/run/volumes(0)/persistent"},
        {CMD("'volumes':[{'containerPath':'/a'}]"), "/run/volumes(0)"},
        {CMD("'artifacts':[{'url':'/a','uri':'/a'}]"), "/run/artifacts(0)/url"},
        {CMD("'networks':[{'mode':'container'}]"), "/run/networks"},
        {CMD("'ipAddress':{}"), "/run/ipAddress"},
        {CMD("'segments':['a']"), "/run/segments"},
        {CMD("'files':[{'path':'../a','text':''}]"), "/run/files(0)/path"},
        {RULE("'attribute':'a','operator':'UNIQUE'"),
         "/run/placement/constraints(0)/operator"},
        {RULE("'attribute':'a','operator':'LIKE','value':'('"),
         "/run/placement/constraints(0)/value"},
        {CMD("'restart':{'policy':'NEVER','retries':1}"), "/run/restart/retries"},
        {CMD("'restart':{'delaySeconds':2}"), "/run/restart/delaySeconds"},
        {CMD("'restart':{'retries':1,'activeDeadlineSeconds':0}"),
         "/run/restart/activeDeadlineSeconds"},
        {CMD("'timeLimitSeconds':0"), "/run/timeLimitSeconds"},
        {CMD("'timeLimitSeconds':1e10"), "/run/timeLimitSeconds"},
        {CMD("'likeVolumes':true"), "/run/likeVolumes"},
        {RUN("'like':'db','likeVolumes':true"), "/run/likeVolumes"},
        {RUN("'like':'Web'"), "/run/like"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        assert_refused(cases[i][0], cases[i][1]);
    }
}

static void a_text_past_its_limit_is_refused(void **state)
{
    static const struct {
        const char *before, *after, *path;
        int good, bad;
    } cases[] = {
        {"{'run':{'cmd':'x'},'id':'", "'}", "/id", JOB_ID_MAX, JOB_ID_MAX + 1},
        {"{'id':'a','run':{'cmd':'x'},'description':'", "'}", "/description", 16384,
         16385},
        {"{'id':'a','run':{'cmd':'", "'}}", "/", 767 * 1024, 768 * 1024},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_auto_free char *good =
            mu_xasprintf("%s%0*d%s", cases[i].before, cases[i].good, 1, cases[i].after);
        mu_auto_free char *bad =
            mu_xasprintf("%s%0*d%s", cases[i].before, cases[i].bad, 1, cases[i].after);
        job_unref(read_good_job(good, NULL));
        assert_refused(bad, cases[i].path);
    }
}

static void ids_in_a_group_are_relative_to_it(void **state)
{
    static const char *const cases[][3] = {
        {"/shop", "backup", "shop.backup"},
        {"/shop", "shop.backup", "shop.backup"},
        {"/shop", "shop", "shop.shop"},
        {"/shop", "shopping.list", "shopping.list"},
        {"/shop", "eu/list", "shop.eu.list"},
        {"/shop/eu", "../list", "shop.list"},
        {"/shop", "/tools/clean", "tools.clean"},
        {"/a/b", "c", "a.b.c"},
        {"/", "c.d", "c.d"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_auto_free char *text =
            mu_xasprintf("{'id':'%s','run':{'cmd':'x'}}", cases[i][1]);
        struct job *job = read_good_job(text, cases[i][0]);
        assert_string_equal(job->id, cases[i][2]);
        job_unref(job);
    }
    struct job *job =
        read_good_job("{'id':'b','dependencies':['a'],'run':{'like':'db'}}", "/shop");
    assert_string_equal(job->dependencies.v[0], "shop.a");
    assert_string_equal(job->like, "/shop/db");
    assert_string_equal(job->task->id, "/shop/b");
    job_unref(job);
}

static void on_warning(void *arg, const struct mrt_warning *w)
{
    (void)mu_buf_puts(arg, w->member);
}

static void a_member_without_effect_gets_a_warning(void **state)
{
    static const char *const cases[][2] = {
        {CMD("'restart':{'policy':'ON_FAILURE','activeDeadlineSeconds':9}"), ""},
        {CMD("'restart':{'activeDeadlineSeconds':9}"),
         "run.restart.activeDeadlineSeconds"},
        {CMD("'restart':{'retries':1,'delaySeconds':9},'maxLaunchDelay':5"),
         "run.restart.delaySeconds"},
        {CMD("'args':['y']"), "run.args"},
        {CMD("'gpus':1"), "run.gpus"},
        {CMD("'artifacts':[{'uri':'hdfs://a'}]"), "run.artifacts[0].uri"},
        {CMD("'ucr':{'image':{'id':'i'},'privileged':true}"), "run.ucr.privileged"},
        {CMD("'docker':{'image':'i','parameters':[{'key':'rm','value':'1'}]}"),
         "run.docker.parameters.rm"},
        {CMD("'networks':[{'name':'n','labels':{'a':'b'}}]"), "run.networks[0].labels"},
        {RULE("'attribute':'a','operator':'IS'"),
         "run.placement.constraints[0].attribute"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mrt_problems problems = {0};
        MU_AUTO_BUF(members, 1024);
        struct job *job = read_job(cases[i][0], NULL, &problems);
        assert_false(mrt_problems_any(&problems));
        for (size_t k = 0; k < problems.notes.count; k++) {
            (void)mu_buf_puts(&members, problems.notes.v[k].member);
        }
        mrt_job_warnings(job, on_warning, &members);
        assert_string_equal(mu_buf_str(&members), cases[i][1]);
        job_unref(job);
        mrt_problems_release(&problems);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_member_is_written_and_reads_back_the_same),
        cmocka_unit_test(a_wrong_member_is_named_by_its_path_in_the_job),
        cmocka_unit_test(a_text_past_its_limit_is_refused),
        cmocka_unit_test(ids_in_a_group_are_relative_to_it),
        cmocka_unit_test(a_member_without_effect_gets_a_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
