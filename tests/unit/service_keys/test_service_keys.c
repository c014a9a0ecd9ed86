/* The description of a change in Compose keys (lib/definitions/changes). In the tables, '
 * stands for a quotation mark. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "base/alloc.h"
#include "cli/translate/keys.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_service_keys.h"
#include "definitions/changes/codec_service_summary.h"
#include "definitions/codec_definition.h"
#include "definitions/jobs/codec_job.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"

/* What the translation makes of `{image: app}`, as a service and as a job. */
#define SERVICE                                                                          \
    "{'id':'/shop/"                                                                      \
    "web','container':{'type':'DOCKER','portMappings':[],'docker':{'image':'app'}},"     \
    "'labels':{'MUSTER_PORT_VARIABLES':'false','MUSTER_COMPOSE_PRIVATE':'true'},'cpus':" \
    "0.01,'mem':32,"                                                                     \
    "'resourceLimits':{'cpus':'unlimited','mem':'unlimited'},'networks':[{'mode':'"      \
    "container','name':'muster'}],"                                                      \
    "'directPeers':true,'mayFinish':true,'taskKillGracePeriodSeconds':10,'release':{'"   \
    "watchSeconds':5},'dockerStop':true,'rerun':true}"
#define JOB                                                                              \
    "{'id':'shop.report','labels':{'MUSTER_PORT_VARIABLES':'false','MUSTER_COMPOSE_"     \
    "RERUN':'true'},"                                                                    \
    "'run':{'docker':{'image':'app','parameters':[{'key':'cpu-shares','value':'102'}]}," \
    "'cpus':0.01,'mem':32,"                                                              \
    "'resourceLimits':{'cpus':'unlimited','mem':'unlimited'},'networks':[{'mode':'"      \
    "container','name':'muster'}],"                                                      \
    "'taskKillGracePeriodSeconds':10}}"

#define OPTION(key, value) "{'key':'" key "','value':'" value "'}"
#define OPTIONS(list) "'container':{'docker':{'parameters':[" list "]}}"
#define IMAGE(name) "'container':{'docker':{'image':'" name "'}}"
#define HEX(word) word word word word word word word word
#define BUILT(hex) IMAGE("localhost:5052/shop/web@sha256:" hex)
#define PORT_80 "'portMappings':[{'name':'tcp-80','containerPort':80}]"
#define PUBLISHED                                                                        \
    "'container':{" PORT_80 ",'docker':{'parameters':[" OPTION(                          \
        "expose",                                                                        \
        "80") "]}},"                                                                     \
              "'directClients':true,'expose':[{'port':'tcp-80','as':80,'public':8000}]"
#define CHECK(interval, grace)                                                           \
    "'whenUnhealthy':'keep','healthChecks':[{'protocol':'COMMAND','command':{'value':'"  \
    "true'},'intervalSeconds':" #interval                                                \
    ",'timeoutSeconds':30,'gracePeriodSeconds':" #grace                                  \
    ",'maxConsecutiveFailures':2,'delaySeconds':0}]"
#define STORED_PW                                                                        \
    "'env':{'PW':'{{stored:PW}}','MUSTER_VARIABLE_PW':{'secret':'MUSTER_VARIABLE_PW'}}," \
    "'secrets':{'MUSTER_VARIABLE_PW':{'source':'shop/_deployed/PW'}}," OPTIONS(          \
        OPTION("stored-variables", "true"))
#define STRATEGY(stays, extra)                                                           \
    "'upgradeStrategy':{'minimumHealthCapacity':" #stays                                 \
    ",'maximumOverCapacity':" #extra "}"
#define RETRIES(failures)                                                                \
    "'healthChecks':[{'protocol':'COMMAND','command':{'value':'true'},"                  \
    "'maxConsecutiveFailures':" #failures "}]"
#define PRE_STOP(grace, total)                                                           \
    "'taskKillGracePeriodSeconds':" #total                                               \
    "," OPTIONS(OPTION("hook", "pre-stop") "," OPTION("hook-arg", "sync") "," OPTION(    \
        "hook-kill-after", #grace))
#define ALWAYS "'mayFinish':false,'mayEndAtStart':true"
#define CRON(line)                                                                       \
    "'schedules':[{'id':'default','cron':'" line "','concurrencyPolicy':'FORBID'}]"

static json_t *parse_quoted(const char *text)
{
    mu_auto_free char *json = mu_xstrdup(text);
    for (char *c = strchr(json, '\''); c != NULL; c = strchr(c, '\'')) {
        *c = '"';
    }
    json_t *value = json_loads(json, 0, NULL);
    if (value == NULL) {
        fail_msg("no JSON: %s", text);
    }
    return value;
}

static json_t *comparable_of_job(const struct job *job)
{
    struct mu_jw w;
    MU_AUTO_BUF(text, SIZE_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mrt_job_write(&w, job, true);
    mu_jw_object_end(&w);
    json_t *c = json_loads(mu_buf_str(&text), 0, NULL);
    mrt_job_make_comparable(c);
    return c;
}

/* Merge `fields` into `base`. `secretVersions` is added as the leader would. */
static struct mrt_service read_service(const char *base, const char *fields)
{
    mu_auto_free char *object = mu_xasprintf("{%s}", fields);
    json_auto_t *body = parse_quoted(base), *more = parse_quoted(object);
    json_auto_t *versions = json_incref(json_object_get(more, "secretVersions"));
    json_object_del(more, "secretVersions");
    json_object_update_recursive(body, more);
    struct mrt_problems problems = {0};
    const struct mrt_at at = {&problems, ""};
    struct mrt_service service;
    if (json_object_get(body, "run") != NULL) {
        struct job *job = mrt_job_decode(&at, body, &(struct mrt_job_source){0});
        service = (struct mrt_service){mu_app_ref(job->task), comparable_of_job(job)};
        job_unref(job);
    } else {
        service.task =
            mrt_definition_decode(&at, body, &(struct mrt_app_source){0}, false);
        service.comparable = mrt_comparable_create(service.task);
    }
    if (mrt_problems_any(&problems)) {
        fail_msg("%s: %s %s", fields, problems.v[0].path, problems.v[0].text);
    }
    mrt_problems_release(&problems);
    json_object_set(service.comparable, "secretVersions", versions);
    return service;
}

static void release_service(struct mrt_service service)
{
    mu_app_unref(service.task);
    json_decref(service.comparable);
}

/* "KEY BEFORE>AFTER; KEY" */
static void format_keys(const json_t *keys, struct mu_buf *out)
{
    static const char *const sides[][2] = {
        {"before", " "}, {"after", " >"}, {"lines", " "}};
    size_t i;
    const json_t *key;
    json_array_foreach (keys, i, key) {
        (void)mu_buf_printf(out, "%s%s", i > 0 ? "; " : "",
                            json_string_value(json_object_get(key, "member")));
        for (size_t k = 0; k < MU_COUNT_OF(sides); k++) {
            mu_auto_free char *text = json_dumps(json_object_get(key, sides[k][0]),
                                                 JSON_ENCODE_ANY | JSON_COMPACT);
            for (char *c = text; c != NULL && *c != '\0'; c++) {
                *c = (char)(*c == '"' ? '\'' : *c);
            }
            (void)mu_buf_printf(out, "%s%s", text != NULL ? sides[k][1] : "",
                                text != NULL ? text : "");
        }
    }
}

/* Without `before`, the service is new. */
static bool is_described_as(const char *base,
                            const char *before,
                            const char *after,
                            const char *wanted)
{
    const char *blank = strstr(base, "'run'") != NULL
                            ? "{'id':'shop.report','run':{'cmd':'x'}}"
                            : "{'id':'/shop/web','cmd':'x'}";
    struct mrt_service x = read_service(before != NULL ? base : blank,
                                        before != NULL ? before : ""),
                       y = read_service(base, after);
    struct mu_jw w;
    MU_AUTO_BUF(text, SIZE_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mrt_service_keys_write(&w, &(struct mrt_shown){0}, x, y, before == NULL);
    mu_jw_object_end(&w);
    json_auto_t *o = json_loads(mu_buf_str(&text), 0, NULL);
    mu_buf_clear(&text);
    format_keys(json_object_get(o, "keys"), &text);
    release_service(x);
    release_service(y);
    bool is = strcmp(mu_buf_str(&text), wanted) == 0;
    if (!is) {
        print_error("wanted: %s\n   got: %s\n", wanted, mu_buf_str(&text));
    }
    return is;
}

struct row {
    const char *base, *before, *after, *wanted;
};

static void check_rows(const struct row *rows, size_t count)
{
    size_t wrong = 0;
    for (const struct row *r = rows; r < rows + count; r++) {
        wrong += !is_described_as(r->base, r->before, r->after, r->wanted);
    }
    assert_int_equal(wrong, 0);
}

static void a_change_is_named_by_its_compose_key(void **state)
{
    static const struct row rows[] = {
        {SERVICE, "", "", ""},
        {SERVICE, "'env':{'A':'1','B':'2'}", "'env':{'A':'3','B':'2'}",
         "environment.A '1' >'3'"},
        {SERVICE, "", IMAGE("app:2"), "image 'app' >'app:2'"},
        {SERVICE, BUILT(HEX("11111111")), BUILT(HEX("22222222")), "build"},
        {SERVICE, "", "'args':['serve']", "command >['serve']"},
        {SERVICE, "", "'args':['-c','x']," OPTIONS(OPTION("entrypoint", "sh")),
         "entrypoint/command >['sh','-c','x']"},
        {SERVICE, OPTIONS(OPTION("user", "1")), OPTIONS(OPTION("user", "2")),
         "user '1' >'2'"},
        {SERVICE, OPTIONS(OPTION("user", "1")), OPTIONS(OPTION("workdir", "/")),
         "user '1'; working_dir >'/'"},
        {SERVICE, "", OPTIONS(OPTION("dns", "127.0.0.11") "," OPTION("dns", "192.0.2.1")),
         "dns >'192.0.2.1'"},
        {SERVICE, "", PUBLISHED, "ports >['8000:80']"},
        {SERVICE, PUBLISHED,
         "'container':{" PORT_80 "},'expose':[{'port':'tcp-80','as':80},{'port':'tcp-80',"
         "'host':'a.example','protocol':'http'}]",
         "ports ['8000:80']; x-muster.expose >[{'port':80,'host':'a.example'}]"},
        {SERVICE, "", CHECK(30, 30), "healthcheck.test >'true'"},
        {SERVICE, CHECK(30, 30), CHECK(5, 5), "healthcheck.interval '30s' >'5s'"},
        {SERVICE, CHECK(30, 30), CHECK(5, 25),
         "healthcheck.interval '30s' >'5s'; healthcheck.start_period '0s' >'20s'"},
        {SERVICE, "", "'resourceLimits':{'mem':256}",
         "deploy.resources.limits.memory 'unlimited' >'256M'"},
        {SERVICE, "", "'instances':3", "deploy.replicas 1 >3"},
        {SERVICE, "", "'mayFinish':false", "restart"},
        {SERVICE, "", "'dependencies':['/shop/db'],'release':{'before':['shop.migrate']}",
         "depends_on >['db','migrate']"},
        {SERVICE, "",
         "'fillVolumes':true,'upgradeStrategy':{'minimumHealthCapacity':0,'"
         "maximumOverCapacity':0},'container':{'volumes':["
         "{'containerPath':'data','mode':'RW','persistent':{'size':16}},{'containerPath':"
         "'/data','hostPath':'data','mode':'RW'}]}",
         "volumes >['data:/data']"},
        {SERVICE, "", "'files':[{'path':'/a.conf','mode':'0444','text':'x\\n'}]",
         "file /a.conf ['@@ -1 +1 @@','+x']"},
        {SERVICE, "", STORED_PW ",'secretVersions':{'shop/_deployed/PW':'1'}",
         "environment.PW >'(hidden)'"},
        {SERVICE, STORED_PW ",'secretVersions':{'shop/_deployed/PW':'1'}",
         STORED_PW ",'secretVersions':{'shop/_deployed/PW':'2'}", "${PW}"},
        {SERVICE,
         "'files':[{'path':'/key','secret':'shop/file-1'}],'secretVersions':{'shop/"
         "file-1':'1'}",
         "'files':[{'path':'/key','secret':'shop/file-1'}],'secretVersions':{'shop/"
         "file-1':'2'}",
         "file /key"},
        {JOB, CRON("0 3 * * *"), CRON("0 4 * * *"),
         "x-muster.schedule '0 3 * * *' >'0 4 * * *'"},
        {JOB, "", "'run':{'env':{'A':'1'}}", "environment.A >'1'"},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
}

static void values_are_those_of_the_compose_file(void **state)
{
    static const struct row rows[] = {
        {SERVICE, "", PRE_STOP(10, 310), "pre_stop >[{'command':['sync']}]"},
        {SERVICE, PRE_STOP(10, 310), PRE_STOP(1, 301), "stop_grace_period '10s' >'1s'"},
        {SERVICE, "",
         OPTIONS(OPTION("hook", "post-start") "," OPTION("hook-arg", "id") "," OPTION(
             "hook-user", "1")),
         "post_start >[{'command':['id'],'user':'1'}]"},
        {SERVICE, "", OPTIONS(OPTION("tmpfs", "/t")), "tmpfs >'/t'"},
        {JOB, "'run':{'args':['x']}",
         "'run':{'args':['x'],'docker':{'parameters':[" OPTION(
             "cpu-shares", "102") "," OPTION("entrypoint", "env") "]}}",
         "entrypoint/command ['x'] >['env','x']"},
        {SERVICE, "'args':['env','x']",
         "'args':['x']," OPTIONS(OPTION("entrypoint", "env")), "entrypoint"},
        {SERVICE, "",
         "'constraints':[['hostname','LIKE','a\\\\.b'],['zone','UNLIKE','c'],['hostname',"
         "'MAX_PER','2']]",
         "deploy.placement.constraints >['node.hostname == a.b','node.labels.zone != "
         "c']; deploy.placement.max_replicas_per_node >2"},
        {JOB, "",
         "'run':{'placement':{'constraints':[{'attribute':'hostname','operator':'LIKE','"
         "value':'a'}]}}",
         "deploy.placement.constraints >['node.hostname == a']"},
        {SERVICE, "'quickFailover':true",
         STRATEGY(0, 0) ",'release':{'onFailure':'pause'}",
         "deploy.update_config.failure_action 'rollback' >'pause'; "
         "deploy.update_config.order 'start-first' >'stop-first'"},
        {SERVICE, "'instances':3", "'instances':3," STRATEGY(1, 0.6667),
         "deploy.update_config.parallelism"},
        {SERVICE, STRATEGY(0, 0), "'instances':3," STRATEGY(0.3333, 0),
         "deploy.replicas 1 >3"},
        {SERVICE, "", "'release':null",
         "deploy.update_config.failure_action 'rollback' >'continue'"},
        {SERVICE, RETRIES(2), RETRIES(4), "healthcheck.retries 3 >5"},
        {SERVICE, RETRIES(4), RETRIES(1), "healthcheck.retries"},
        {SERVICE, ALWAYS, "'mayEndAtStart':true,'maxRestarts':3",
         "restart '(always or unless-stopped)' >'on-failure:3'"},
        {SERVICE, "", "'maxRestarts':0", "restart >'no'"},
        {JOB, "", "'run':{'restart':{'policy':'ON_FAILURE'}}", "restart >'on-failure'"},
        {SERVICE, "",
         "'env':{'X':'a{{stored:A}}{{stored:B}}'},'args':['echo ${MUSTER_VARIABLE_A}']",
         "environment.X >'a${A}${B}'; command >['echo ${A}']"},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
}

static void a_new_service_lists_only_what_its_file_says(void **state)
{
    static const struct row rows[] = {
        {SERVICE, NULL, "", "image >'app'"},
        {SERVICE, NULL, PUBLISHED "," CHECK(5, 5),
         "image >'app'; ports >['8000:80']; healthcheck.test >'true'; "
         "healthcheck.interval >'5s'"},
        {JOB, NULL, "'run':{'args':['report']}," CRON("0 3 * * *"),
         "image >'app'; command >['report']; x-muster.schedule >'0 3 * * *'"},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
}

static void a_change_without_a_compose_key_stays_visible(void **state)
{
    static const struct row rows[] = {
        {SERVICE, "", "'release':{'deadlineSeconds':9}",
         "x-muster.release.deadlineSeconds 600 >9"},
        {SERVICE, "", OPTIONS(OPTION("gpus", "all")),
         "x-muster.container.docker.parameters >[{'key':'gpus','value':'all'}]"},
        {JOB, "", "'run':{'timeLimitSeconds':9}", "x-muster.run.timeLimitSeconds >9"},
        {SERVICE, "", "'constraints':[['hostname','LIKE','a.*']]",
         "x-muster.constraints >[['hostname','LIKE','a.*']]"},
        {SERVICE, "", "'directPeers':false", "x-muster.directPeers true"},
        {SERVICE, "", "'dockerStop':false", MRT_GENERATED_KEY},
        {SERVICE, "", "'dockerStop':false,'env':{'A':'1'}",
         "environment.A >'1'; " MRT_GENERATED_KEY},
        {SERVICE, "", "'labels':{'MUSTER_COMPOSE_FILES_1':'abc'}",
         "files of a bind mount"},
        {SERVICE, OPTIONS(OPTION("user", "1") "," OPTION("tty", "true")),
         OPTIONS(OPTION("tty", "true") "," OPTION("user", "1")), MRT_GENERATED_KEY},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
}

static void passwords_stay_hidden(void **state)
{
    static const struct row rows[] = {
        {SERVICE, "'env':{'DB_PASSWORD':'old'}", "'env':{'DB_PASSWORD':'new'}",
         "environment.DB_PASSWORD '(hidden)' >'(hidden)'"},
        {SERVICE, "", "'env':{'TOKEN':'one\\ntwo'}", "environment.TOKEN >'(hidden)'"},
        {SERVICE, "", "'env':{'URL':'pg://me:word@db'}",
         "environment.URL >'pg://(hidden)@db'"},
        {SERVICE, "", "'labels':{'token':'word'}", "deploy.labels.token >'(hidden)'"},
        {SERVICE, "", OPTIONS(OPTION("label", "password=word")),
         "labels >'password=(hidden)'"},
        {SERVICE, "", "'args':['--password','word']," OPTIONS(OPTION("entrypoint", "db")),
         "entrypoint/command >['db','--password','(hidden)']"},
        {SERVICE, "", "'files':[{'path':'/password','text':'word'}]",
         "file /password >'(hidden)'"},
        {SERVICE, "", "'args':['password={{stored:A}}word']",
         "command >['password=(hidden)']"},
        {SERVICE, "",
         OPTIONS(OPTION("hook", "post-start") "," OPTION("hook-arg", "id") "," OPTION(
             "hook-env", "TOKEN=word")),
         "post_start >[{'command':['id'],'environment':['TOKEN=(hidden)']}]"},
        {JOB, "", "'run':{'env':{'SECRET':'word'}}", "environment.SECRET >'(hidden)'"},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
}

static void each_option_of_the_translation_leads_back_to_its_key(void **state)
{
    (void)state;
    for (const struct cmp_key *row = cmp_keys; row < cmp_keys + cmp_key_count; row++) {
        const char *key = row->path + strlen(CMP_SERVICE);
        /* `pids_limit` is the other spelling of that key. */
        if (row->effect == CMP_PARAMETER &&
            strcmp(key, "deploy.resources.limits.pids") != 0) {
            assert_non_null(mrt_service_key_of_option(row->text));
            assert_string_equal(mrt_service_key_of_option(row->text), key);
        }
    }
}

static void a_summary_names_keys_and_no_values(void **state)
{
#define KEY(name) "{'member':'" name "','after':'value'}"
    static const struct {
        const char *keys, *commit, *wanted;
    } rows[] = {
        {"[]", NULL, ""},
        {"[" KEY("ports") "," KEY("environment.A") "," KEY("ports") "]", "562c49e0",
         "ports, environment.A"},
        {"[" KEY("user") "," KEY("image") "," KEY("image digest") "]", "562c49e0",
         "new image, user"},
        {"[" KEY("build") "]", NULL, "new image"},
        {"[" KEY("build") "]", "562c49e0aa", "new image, built from 562c49e"},
        {"[" KEY("build") "]", "562c49e0aa-dirty", "new image, built from 562c49e-dirty"},
        {"[" KEY("a") "," KEY("b") "," KEY("c") "," KEY("d") "," KEY("e") "," KEY(
             "f") "," KEY("g") "," KEY("h") "]",
         NULL, "a, b, c, d, e, f and 2 more"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        json_auto_t *keys = parse_quoted(rows[i].keys);
        mu_auto_free char *summary = mrt_service_summary(keys, rows[i].commit);
        assert_string_equal(summary, rows[i].wanted);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_change_is_named_by_its_compose_key),
        cmocka_unit_test(values_are_those_of_the_compose_file),
        cmocka_unit_test(a_new_service_lists_only_what_its_file_says),
        cmocka_unit_test(a_change_without_a_compose_key_stays_visible),
        cmocka_unit_test(passwords_stay_hidden),
        cmocka_unit_test(each_option_of_the_translation_leads_back_to_its_key),
        cmocka_unit_test(a_summary_names_keys_and_no_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
