/* App definitions from arguments: `muster run` and `muster app set`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cli/command_table.h"
#include "cli/definition.h"

/* Check that the JSON is equal to `wanted`, in which apostrophes stand for quotation
 * marks. Releases the JSON. */
static void check_json(json_t *json, const char *wanted)
{
    char text[1024];
    size_t len = 0;
    for (; wanted[len] != '\0'; len++) {
        text[len] = wanted[len] == '\'' ? '"' : wanted[len];
    }
    json_error_t error;
    json_t *other = json_loadb(text, len, JSON_DECODE_INT_AS_REAL, &error);
    assert_non_null(other);
    char *dump = json_dumps(json, JSON_COMPACT);
    json_t *same = json_loads(dump, JSON_DECODE_INT_AS_REAL, NULL);
    if (!json_equal(same, other)) {
        fail_msg("%s\nis not\n%s", dump, wanted);
    }
    free(dump);
    json_decref(same);
    json_decref(other);
    json_decref(json);
}

/* nodes: as in GET /muster/nodes, or NULL for a cluster without public ports. */
static json_t *run_of(const char *const *argv, const json_t *nodes)
{
    int argc = 0;
    while (argv[argc] != NULL) {
        argc++;
    }
    struct cli_arguments a = {0};
    struct mu_error err;
    assert_int_equal(cli_arguments_parse(cli_command_find("run"), argc, argv, &a, &err),
                     0);
    json_t *app = NULL;
    char *note = NULL;
    if (cli_definition_of_run(&a, nodes, &app, &note, &err) < 0) {
        app = json_pack("{s:s}", "error", err.text);
    }
    free(note);
    cli_arguments_release(&a);
    return app;
}

static void run_builds_an_app_from_an_image_or_a_command(void **state)
{
    (void)state;
    static const struct {
        const char *argv[8];
        const char *wanted;
    } cases[] = {
        {{"redis"},
         "{'id':'redis','mem':128,'cpus':0.1,'instances':1,"
         "'container':{'type':'DOCKER','docker':{'image':'redis'}}}"},
        {{"ghcr.io/acme/Shop_1:1.2", "serve", "-v"},
         "{'id':'shop-1','mem':128,'cpus':0.1,'instances':1,'args':['serve','-v'],"
         "'container':{'type':'DOCKER','docker':{'image':'ghcr.io/acme/Shop_1:1.2'}}}"},
        {{"--image", "debian", "while :; do date; done"},
         "{'id':'debian','mem':128,'cpus':0.1,'instances':1,'cmd':'while :; do date; "
         "done',"
         "'container':{'type':'DOCKER','docker':{'image':'debian'}}}"},
        {{"sleep", "100"},
         "{'id':'sleep','mem':128,'cpus':0.1,'instances':1,'cmd':'sleep 100'}"},
        {{"/usr/bin/echo", "a b", "c"},
         "{'id':'echo','mem':128,'cpus':0.1,'instances':1,"
         "'cmd':'/usr/bin/echo \\u0027a b\\u0027 c'}"},
        {{"--native", "server"},
         "{'id':'server','mem':128,'cpus':0.1,'instances':1,'cmd':'server'}"},
        {{"--name=x", "-n2", "--cpus=.5", "-m1GB", "-eA=1", "-lteam=web", "sleep 1"},
         "{'id':'x','mem':1024,'cpus':0.5,'instances':2,'cmd':'sleep 1',"
         "'env':{'A':'1'},'labels':{'team':'web'}}"},
        {{"-p8080:80", "-p53/udp", "-v/a:/b:ro", "nginx"},
         "{'id':'nginx','mem':128,'cpus':0.1,'instances':1,"
         "'networks':[{'mode':'container/bridge'}],'container':{'type':'DOCKER',"
         "'docker':{'image':'nginx'},'portMappings':["
         "{'containerPort':80,'hostPort':8080,'protocol':'tcp'},"
         "{'containerPort':53,'hostPort':0,'protocol':'udp'}],"
         "'volumes':[{'hostPath':'/a','containerPath':'/b','mode':'RO'}]}}"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        check_json(run_of(cases[i].argv, NULL), cases[i].wanted);
    }
}

static void run_makes_a_port_public_if_no_agent_offers_it(void **state)
{
    (void)state;
    static const char some[] = "[{\"ports\":[]},{\"ports\":[[80,80],[31000,31009]]}]";
    static const struct {
        const char *nodes, *argv[4], *wanted; /* expose, requirePorts, the first port */
    } cases[] = {
        {some,
         {"-p80:81", "nginx"},
         "{'port':{'containerPort':81,'hostPort':80,'protocol':'tcp'}}"},
        {some,
         {"-p53:53/udp", "-p31010:80", "nginx"},
         "{'expose':[{'port':1,'public':31010}],'port':{'containerPort':53,'hostPort':53,"
         "'protocol':'udp'}}"},
        {some,
         {"-p8000", "nginx"},
         "{'port':{'containerPort':8000,'hostPort':0,'protocol':'tcp'}}"},
        {"[]",
         {"-p8000:80", "nginx"},
         "{'expose':[{'port':0,'public':8000}],'port':{'containerPort':80,'hostPort':0,'"
         "protocol':'tcp'}}"},
        {"[]",
         {"-p32000:80", "nginx"},
         "{'port':{'containerPort':80,'hostPort':32000,'protocol':'tcp'}}"},
        {some,
         {"-p8000", "sleep 1"},
         "{'expose':[{'port':0,'public':8000}],'port':{'port':0,'protocol':'tcp'}}"},
        {some,
         {"-p31009", "sleep 1"},
         "{'requirePorts':true,'port':{'port':31009,'protocol':'tcp'}}"},
        {some, {"-p8000", "-p80", "sleep 1"}, "{}"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        json_auto_t *nodes = json_loads(cases[i].nodes, 0, NULL);
        json_auto_t *app = run_of(cases[i].argv, nodes);
        const json_t *container = json_object_get(app, "container");
        const json_t *ports = container != NULL
                                  ? json_object_get(container, "portMappings")
                                  : json_object_get(app, "portDefinitions");
        check_json(json_pack("{s:O*, s:O*, s:O*}", "expose",
                             json_object_get(app, "expose"), "requirePorts",
                             json_object_get(app, "requirePorts"), "port",
                             json_array_get(ports, 0)),
                   cases[i].wanted);
    }
}

static void run_refuses_invalid_and_conflicting_options(void **state)
{
    (void)state;
    static const struct {
        const char *argv[4];
        const char *text;
    } cases[] = {
        {{"-p8000:80", "sleep", "1"}, "for an image"},
        {{"-v/a:/b", "sleep", "1"}, "for images"},
        {{"--native", "--image=nginx"}, "cannot be used together"},
        {{"-pweb", "nginx"}, "'web' is not a port"},
        {{"-p1:70000", "nginx"}, "is not a port"},
        {{"-v/a", "nginx"}, "'/a' must be"},
        {{"-mmuch", "nginx"}, "'much' is not a size"},
        {{"-m1.5", "-m1.5.5GB", "nginx"}, "'1.5.5GB' is not a size"},
        {{"-mGB", "nginx"}, "'GB' is not a size"},
        {{"-eA", "nginx"}, "KEY=VALUE"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        json_t *app = run_of(cases[i].argv, NULL);
        const char *text = json_string_value(json_object_get(app, "error"));
        assert_non_null(text);
        assert_non_null(strstr(text, cases[i].text));
        json_decref(app);
    }
}

static void set_changes_a_member_and_keeps_the_rest_of_its_object(void **state)
{
    (void)state;
    json_t *current = json_pack("{s:{s:s, s:{s:s, s:b}}, s:{s:s, s:s}}", "container",
                                "type", "DOCKER", "docker", "image", "nginx:1",
                                "forcePullImage", 1, "env", "A", "1", "B", "2");
    static const struct {
        const char *argument, *wanted;
    } cases[] = {
        {"cpus=0.5", "{'cpus':0.5}"},
        {"mem=2GB", "{'mem':2048}"},
        {"mem=1.5GB", "{'mem':1536}"},
        {"cmd=true", "{'cmd':'true'}"},
        {"user=jo=e", "{'user':'jo=e'}"},
        {"constraints=[[\"hostname\",\"UNIQUE\"]]",
         "{'constraints':[['hostname','UNIQUE']]}"},
        {"image=nginx:2", "{'container':{'type':'DOCKER','docker':{'image':'nginx:2','"
                          "forcePullImage':true}}}"},
        {"env.A=1.10", "{'env':{'A':'1.10','B':'2'}}"},
        {"labels.a.b=c", "{'labels':{'a.b':'c'}}"},
        {"upgradeStrategy.maximumOverCapacity=0",
         "{'upgradeStrategy':{'maximumOverCapacity':0}}"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        json_t *change = json_object();
        struct mu_error err;
        assert_int_equal(cli_definition_set(change, current, cases[i].argument, &err), 0);
        check_json(change, cases[i].wanted);
    }
    json_t *change = json_object();
    struct mu_error err;
    assert_int_equal(cli_definition_set_pair(change, current, "env", "A-", &err), 0);
    assert_int_equal(cli_definition_set_pair(change, current, "env", "C=", &err), 0);
    check_json(change, "{'env':{'B':'2','C':''}}");
    json_decref(current);
}

static void set_refuses_arguments_without_a_name_or_a_valid_value(void **state)
{
    (void)state;
    json_t *change = json_object();
    struct mu_error err;
    assert_int_equal(cli_definition_set(change, NULL, "cpus", &err), MU_E_INVALID);
    assert_int_equal(cli_definition_set(change, NULL, "=1", &err), MU_E_INVALID);
    assert_int_equal(cli_definition_set(change, NULL, "mem=much", &err), MU_E_INVALID);
    assert_int_equal(cli_definition_set(change, NULL, "env.A", &err), MU_E_INVALID);
    json_decref(change);
}

static void set_changes_an_element_of_a_list(void **state)
{
    (void)state;
    json_t *current = json_pack("{s:[{s:s},{s:s}], s:[[s,s]]}", "healthChecks", "path",
                                "/a", "path", "/b", "constraints", "hostname", "UNIQUE");
    static const struct {
        const char *argument, *wanted, *refusal;
    } cases[] = {
        {"healthChecks[1].portIndex=0",
         "{'healthChecks':[{'path':'/a'},{'path':'/b','portIndex':0}]}", NULL},
        {"healthChecks[0]={}", "{'healthChecks':[{},{'path':'/b'}]}", NULL},
        {"constraints[0][0]=rack", "{'constraints':[['rack','UNIQUE']]}", NULL},
        {"healthChecks[2].path=/", NULL, "the app has no 'healthChecks[2]'"},
        {"fetch[0].uri=x", NULL, "the app has no 'fetch[0]'"},
        {"healthChecks.path=/", NULL, "'healthChecks' is a list"},
        {"healthChecks[=1", NULL, "by its number"},
        {"healthChecks[0=1", NULL, "by its number"},
        {"healthChecks[-1]=1", NULL, "by its number"},
        {"healthChecks[0]path=/", NULL, "by its number"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        json_t *change = json_object();
        struct mu_error err;
        int status = cli_definition_set(change, current, cases[i].argument, &err);
        assert_int_equal(status, cases[i].wanted != NULL ? 0 : MU_E_INVALID);
        if (cases[i].wanted != NULL) {
            check_json(change, cases[i].wanted);
        } else {
            assert_non_null(strstr(err.text, cases[i].refusal));
            json_decref(change);
        }
    }
    json_decref(current);
}

/* Masters would ignore such a member, and the change would seem to have succeeded. */
static void set_refuses_members_that_apps_do_not_have(void **state)
{
    (void)state;
    json_t *change = json_object();
    json_t *current = json_pack("{s:i}", "brandNew", 1);
    struct mu_error err;
    assert_int_equal(cli_definition_set(change, current, "memory=64", &err),
                     MU_E_INVALID);
    assert_string_equal(err.text, "apps have no 'memory'; did you mean 'mem'?");
    assert_int_equal(cli_definition_set(change, current, "colour.sky=blue", &err),
                     MU_E_INVALID);
    assert_string_equal(
        err.text, "apps have no 'colour'; for a variable, write --env colour.sky=VALUE");
    /* A member that the command does not know is accepted if the current app has it,
     * because the master may be newer than the command. */
    assert_int_equal(cli_definition_set(change, current, "brandNew=2", &err), 0);
    check_json(change, "{'brandNew':2}");
    json_decref(current);
}

static void options_define_a_job(void **state)
{
    (void)state;
#define JOB(id, run) "{'id':'" id "','run':{'mem':128,'cpus':0.1," run "}"
    static const struct {
        const char *argv[8];
        const char *wanted;
    } cases[] = {
        {{"--", "git", "--", "a b", "$X"},
         JOB("git", "'cmd':'git -- \\u0027a b\\u0027 \\u0027$X\\u0027'") "}"},
        {{"--", "ls", "--json"}, JOB("ls", "'cmd':'ls --json'") "}"},
        {{"--name=/shop/count/", "ls|wc"}, JOB("shop.count", "'cmd':'ls|wc'") "}"},
        {{"--image=acme/tidy:1"}, JOB("tidy", "'docker':{'image':'acme/tidy:1'}") "}"},
        {{"--image=i", "ls", "a b"},
         JOB("ls", "'args':['ls','a b'],'docker':{'image':'i'}") "}"},
        {{"--image=i", "ls|wc"}, JOB("ls", "'cmd':'ls|wc','docker':{'image':'i'}") "}"},
        {{"--like=shop/db", "--volumes", "/bin/dump", "a b"},
         "{'id':'shop.dump','run':{'cpus':0.1,'cmd':'/bin/dump \\u0027a b\\u0027',"
         "'like':'/shop/db','likeVolumes':true}}"},
        {{"--like=/db", "-m128", "dump"}, JOB("dump", "'cmd':'dump','like':'/db'") "}"},
        {{"--time-limit=1500ms", "--retries=2", "-eA=1", "-lb=2", "[ -f x ]"},
         JOB("job",
             "'cmd':'[ -f x ]','timeLimitSeconds':2,'env':{'A':'1'},"
             "'restart':{'policy':'ON_FAILURE','retries':2}") ",'labels':{'b':'2'}}"},
        {{"--schedule=0 3 * * *", "--timezone=Asia/Tokyo", "x"},
         JOB("x", "'cmd':'x'") ",'schedules':[{'id':'default','cron':'0 3 * * *',"
                               "'timezone':'Asia/Tokyo','concurrencyPolicy':'FORBID'}]}"},
        {{"--like=db"}, "A job needs a command"},
        {{"--volumes", "x"}, "--volumes needs --like"},
        {{"--timezone=UTC", "x"}, "--timezone needs --schedule"},
        {{"--time-limit=0s", "x"}, "--time-limit must be more than 0"},
        {{"--retries=99999999999999999", "x"}, "--retries is too large"},
        {{"--image=i", "rm", "\xff"}, "A word of the command is not UTF-8"},
        {{"--name=\xff", "x"}, "The value of an option is not UTF-8"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        int argc = 0;
        while (cases[i].argv[argc] != NULL) {
            argc++;
        }
        struct cli_arguments a = {0};
        struct mu_error err;
        json_t *job = NULL;
        assert_int_equal(cli_arguments_parse(cli_command_find("job create"), argc,
                                             cases[i].argv, &a, &err),
                         0);
        if (cli_definition_of_job(&a, &job, &err) < 0) {
            assert_memory_equal(err.text, cases[i].wanted, strlen(cases[i].wanted));
        } else {
            check_json(job, cases[i].wanted);
        }
        cli_arguments_release(&a);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(run_builds_an_app_from_an_image_or_a_command),
        cmocka_unit_test(run_makes_a_port_public_if_no_agent_offers_it),
        cmocka_unit_test(run_refuses_invalid_and_conflicting_options),
        cmocka_unit_test(options_define_a_job),
        cmocka_unit_test(set_changes_a_member_and_keeps_the_rest_of_its_object),
        cmocka_unit_test(set_refuses_arguments_without_a_name_or_a_valid_value),
        cmocka_unit_test(set_changes_an_element_of_a_list),
        cmocka_unit_test(set_refuses_members_that_apps_do_not_have),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
