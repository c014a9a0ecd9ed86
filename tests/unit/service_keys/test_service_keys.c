/* The description of a change in Compose keys (lib/definitions/changes). In the tables, '
 * stands for a quotation mark. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "base/alloc.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_service_keys.h"
#include "definitions/changes/codec_service_summary.h"
#include "definitions/changes/codec_source.h"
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
#define SOURCE(keys) "'source':{" keys "}"
#define PUBLISHED                                                                        \
    "'container':{'portMappings':[{'name':'tcp-80','containerPort':80}]},"               \
    "'directClients':true,'expose':[{'port':'tcp-80','as':80,'public':8000}]"
#define CHECK(line, interval)                                                            \
    "'healthChecks':[{'protocol':'COMMAND','command':{'value':'" line "'},"              \
    "'intervalSeconds':" #interval "}]"
#define USER(id) OPTIONS(OPTION("user", id)) "," SOURCE("'user':'" id "'")
#define STORED_PW                                                                        \
    "'env':{'PW':'{{stored:PW}}','MUSTER_VARIABLE_PW':{'secret':'MUSTER_VARIABLE_PW'}}," \
    "'secrets':{'MUSTER_VARIABLE_PW':{'source':'shop/_deployed/PW'}}," OPTIONS(          \
        OPTION("stored-variables", "true"))
#define CRON(line)                                                                       \
    "'schedules':[{'id':'default','cron':'" line                                         \
    "'}]," SOURCE("'x-muster.schedule':'" line "'")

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

static struct mrt_service decode_service(const json_t *body)
{
    struct mrt_problems problems = {0};
    const struct mrt_at at = {&problems, ""};
    struct mrt_service service;
    if (json_object_get(body, "run") != NULL) {
        struct job *job = mrt_job_decode(&at, body, &(struct mrt_job_source){0});
        service = (struct mrt_service){mu_app_ref(job->task), mrt_job_comparable(job)};
        job_unref(job);
    } else {
        service.task =
            mrt_definition_decode(&at, body, &(struct mrt_app_source){0}, false);
        service.comparable = mrt_comparable_create(service.task);
    }
    if (mrt_problems_any(&problems)) {
        fail_msg("%s %s", problems.v[0].path, problems.v[0].text);
    }
    mrt_problems_release(&problems);
    return service;
}

static void release_service(struct mrt_service service)
{
    mu_app_unref(service.task);
    json_decref(service.comparable);
}

static json_t *take_field(json_t *object, const char *key)
{
    json_t *value = json_incref(json_object_get(object, key));
    json_object_del(object, key);
    return value;
}

/* Merge `fields` into `base`, and deploy that. Three fields are special. `source` is
 * empty by default, and null removes it. `secretVersions` is added as the leader would.
 * `edit` is merged after the deploy. */
static struct mrt_service read_service(const char *base, const char *fields)
{
    mu_auto_free char *object = mu_xasprintf("{%s}", fields);
    json_auto_t *body = parse_quoted(base), *more = parse_quoted(object);
    json_auto_t *versions = take_field(more, "secretVersions"),
                *edit = take_field(more, "edit"), *source = take_field(more, "source");
    json_object_update_recursive(body, more);
    json_t *run = json_object_get(body, "run");
    json_object_set_new(run != NULL ? run : body, "compose",
                        json_pack("{ss so}", "service", "web", "source",
                                  source != NULL ? json_incref(source) : json_object()));
    struct mrt_service deployed = decode_service(body);
    json_object_update_recursive(body, edit);
    struct mrt_service service = decode_service(body);
    mrt_source_seal(service.task, mrt_service_hash(deployed.comparable));
    release_service(deployed);
    json_object_set(service.comparable, "secretVersions", versions);
    return service;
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

static void the_sources_name_a_change(void **state)
{
    static const struct row rows[] = {
        {SERVICE, "", "", ""},
        {SERVICE, USER("1"), USER("2"), "user '1' >'2'"},
        {SERVICE, "", PUBLISHED "," SOURCE("'ports':['8000:80']"), "ports >['8000:80']"},
        {SERVICE, "'mayFinish':false," SOURCE("'restart':'unless-stopped'"),
         "'maxRestarts':3," SOURCE("'restart':'on-failure:3'"),
         "restart 'unless-stopped' >'on-failure:3'"},
        {SERVICE, "", "'resourceLimits':{'mem':256}," SOURCE("'mem_limit':'256M'"),
         "mem_limit >'256M'"},
        {SERVICE, CHECK("a", 30), CHECK("b", 5) "," SOURCE("'healthcheck.interval':'5s'"),
         "healthcheck.test 'a' >'b'; healthcheck.interval >'5s'"},
        {SERVICE, "",
         "'release':{'deadlineSeconds':9}," SOURCE(
             "'x-muster.release.deadlineSeconds':null"),
         "x-muster.release.deadlineSeconds 600 >9"},
        {SERVICE, "",
         OPTIONS(OPTION("gpus", "all")) "," SOURCE(
             "'x-muster.container.docker.parameters.gpus':null"),
         "x-muster.container.docker.parameters.gpus >['all']"},
        {JOB, CRON("0 3 * * *"), CRON("0 4 * * *"),
         "x-muster.schedule '0 3 * * *' >'0 4 * * *'"},
        {SERVICE, "", "'dockerStop':false", MRT_GENERATED_KEY},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
}

static void the_definitions_name_what_no_source_has(void **state)
{
    static const struct row rows[] = {
        {SERVICE, "'env':{'A':'1','B':'2'}", "'env':{'A':'3','B':'2'}",
         "environment.A '1' >'3'"},
        {JOB, "", "'run':{'env':{'A':'1'}}", "environment.A >'1'"},
        {SERVICE, "", IMAGE("app:2"), "image 'app' >'app:2'"},
        {SERVICE, BUILT(HEX("11111111")), BUILT(HEX("22222222")), "build"},
        {SERVICE, "", "'args':['serve']", "command >['serve']"},
        {SERVICE, "'args':['x']", "'args':['x']," OPTIONS(OPTION("entrypoint", "env")),
         "entrypoint/command ['x'] >['env','x']"},
        {SERVICE, "", OPTIONS(OPTION("log-opt", "tag=a")), "logging.options >['tag=a']"},
        {SERVICE, "", OPTIONS(OPTION("hook", "pre-stop") "," OPTION("hook-arg", "sync")),
         "pre_stop"},
        {SERVICE, "", "'instances':3", "deploy.replicas 1 >3"},
        {SERVICE, PUBLISHED,
         PUBLISHED ",'edit':{'expose':[{'port':'tcp-80','as':80,'public':8000},"
                   "{'port':'tcp-80','host':'a.example'}]}",
         "x-muster.expose >[{'port':80,'host':'a.example'}]"},
        {SERVICE, "",
         "'fillVolumes':true,'upgradeStrategy':{'minimumHealthCapacity':0,'"
         "maximumOverCapacity':0},'container':{'volumes':["
         "{'containerPath':'data','mode':'RW','persistent':{'size':16}},{'containerPath':"
         "'/data','hostPath':'data','mode':'RW'}]}",
         "volumes >['data:/data']"},
        {SERVICE, "", "'labels':{'MUSTER_COMPOSE_FILES_1':'abc'}",
         "files of a bind mount"},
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
        {SERVICE, "",
         "'env':{'X':'a{{stored:A}}{{stored:B}}'},'args':['echo ${MUSTER_VARIABLE_A}']",
         "command >['echo ${A}']; environment.X >'a${A}${B}'"},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
}

static void a_source_alone_is_no_change(void **state)
{
    static const struct row rows[] = {
        {SERVICE, SOURCE("'restart':'always'"), SOURCE("'restart':'unless-stopped'"), ""},
        {SERVICE, "'source':null", SOURCE("'restart':'always'"), ""},
        {SERVICE, SOURCE("'restart':'always'"),
         "'env':{'A':'1'}," SOURCE("'restart':'unless-stopped'"), "environment.A >'1'"},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
}

static void without_two_valid_sources_the_fields_name_a_change(void **state)
{
    static const struct row rows[] = {
        {SERVICE, "'source':null", "'env':{'A':'1'}," USER("2"),
         "environment.A >'1'; container.docker.parameters.user >['2']"},
        {SERVICE, USER("1") ",'edit':{" OPTIONS(OPTION("user", "7")) "}", USER("2"),
         "container.docker.parameters.user ['7'] >['2']"},
        {SERVICE, USER("1"), USER("1") ",'edit':{'resourceLimits':{'mem':256}}",
         "deploy.resources.limits.memory 'unlimited' >256"},
        /* These edits leave the source true. */
        {SERVICE, USER("1") ",'edit':{'instances':3,'env':{'A':'1'}}", USER("2"),
         "environment.A '1'; deploy.replicas 3 >1; user '1' >'2'"},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
}

static void a_new_service_lists_only_what_its_file_says(void **state)
{
    static const struct row rows[] = {
        {SERVICE, NULL, "", "image >'app'"},
        {SERVICE, NULL, PUBLISHED ",'source':null", "image >'app'"},
        {SERVICE, NULL, PUBLISHED "," SOURCE("'ports':['8000:80']"),
         "image >'app'; ports >['8000:80']"},
        {JOB, NULL, "'run':{'args':['report']}," CRON("0 3 * * *"),
         "image >'app'; command >['report']; x-muster.schedule >'0 3 * * *'"},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
}

static void a_large_source_is_dropped_and_the_service_is_not(void **state)
{
    (void)state;
    mu_auto_free char *fields = mu_xasprintf(SOURCE("'user':'%*s'"), 16 * 1024, "");
    struct mrt_service service = read_service(SERVICE, fields);
    assert_null(mrt_source_open(service.task, mrt_service_hash(service.comparable)));
    release_service(service);
}

static void a_record_keeps_the_source_and_its_seal(void **state)
{
    (void)state;
    struct mrt_service job = read_service(JOB, CRON("0 3 * * *")),
                       copy = read_service(JOB, "'source':null");
    struct mu_jw w;
    MU_AUTO_BUF(text, SIZE_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mrt_source_encode(&w, job.task);
    mu_jw_object_end(&w);
    json_auto_t *record = json_loads(mu_buf_str(&text), 0, NULL);
    mrt_source_decode(record, copy.task);
    json_auto_t *source = mrt_source_open(copy.task, mrt_service_hash(job.comparable));
    assert_non_null(json_object_get(source, "x-muster.schedule"));
    assert_null(mrt_source_open(copy.task, mrt_service_hash(copy.comparable)));
    release_service(job);
    release_service(copy);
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
         "labels >['password=(hidden)']"},
        {SERVICE, "", "'args':['--password','word']," OPTIONS(OPTION("entrypoint", "db")),
         "entrypoint/command >['db','--password','(hidden)']"},
        {SERVICE, "", "'files':[{'path':'/password','text':'word'}]",
         "file /password >'(hidden)'"},
        {SERVICE, "", "'args':['password={{stored:A}}word']",
         "command >['password=(hidden)']"},
        {SERVICE, "",
         OPTIONS(OPTION("hook", "post-start") "," OPTION("hook-arg", "id") "," OPTION(
             "hook-env", "TOKEN=word")),
         "post_start"},
        {JOB, "", "'run':{'env':{'SECRET':'word'}}", "environment.SECRET >'(hidden)'"},
    };
    (void)state;
    check_rows(rows, MU_COUNT_OF(rows));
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
        cmocka_unit_test(the_sources_name_a_change),
        cmocka_unit_test(the_definitions_name_what_no_source_has),
        cmocka_unit_test(a_source_alone_is_no_change),
        cmocka_unit_test(without_two_valid_sources_the_fields_name_a_change),
        cmocka_unit_test(a_new_service_lists_only_what_its_file_says),
        cmocka_unit_test(a_large_source_is_dropped_and_the_service_is_not),
        cmocka_unit_test(a_record_keeps_the_source_and_its_seal),
        cmocka_unit_test(passwords_stay_hidden),
        cmocka_unit_test(a_summary_names_keys_and_no_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
