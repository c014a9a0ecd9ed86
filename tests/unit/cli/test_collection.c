/* Exported files and answers of Marathon's API are read into a collection, which is a
 * flat list of apps, pods and groups. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cli/collection.h"
#include "cli/connection/views.h"

/* Parse JSON in which apostrophes stand for quotation marks. */
static json_t *parse(const char *text)
{
    char copy[4096];
    size_t len = 0;
    for (; text[len] != '\0'; len++) {
        copy[len] = text[len] == '\'' ? '"' : text[len];
    }
    json_t *json = json_loadb(copy, len, 0, NULL);
    assert_non_null(json);
    return json;
}

static void check_equal(json_t *json, const char *wanted)
{
    json_t *other = parse(wanted);
    if (!json_equal(json, other)) {
        char *text = json_dumps(json, JSON_COMPACT);
        fail_msg("%s\nis not\n%s", text, wanted);
    }
    json_decref(other);
}

static struct cli_collection read_text(const char *text)
{
    struct cli_collection c;
    struct mu_error err;
    json_t *json = parse(text);
    assert_int_equal(cli_collection_read(json, &c, &err), 0);
    json_decref(json);
    return c;
}

static void groups_become_a_list_with_absolute_ids(void **state)
{
    (void)state;
    struct cli_collection c = read_text(
        "{'id':'/','version':'x','dependencies':[],'apps':[{'id':'/a','version':'x'}],"
        "'groups':[{'id':'/shop','dependencies':['/a'],'pods':[{'id':'/shop/pod'}],"
        "'apps':[{'id':'web','dependencies':['db','../b','/shop/db']}],"
        "'groups':[{'id':'empty','apps':[]}]}]}");
    check_equal(c.apps, "[{'id':'/a','dependencies':[]},"
                        "{'id':'/shop/web','dependencies':['/a','/shop/db','/b']}]");
    check_equal(c.groups, "['/shop','/shop/empty']");
    check_equal(c.pods, "[{'id':'/shop/pod'}]");
    cli_collection_release(&c);
}

static void lists_and_single_apps_are_collections_too(void **state)
{
    (void)state;
    static const char *const cases[] = {"[{'id':'a'}]", "{'apps':[{'id':'a'}]}",
                                        "{'id':'a'}", "{'app':{'id':'/a'}}"};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct cli_collection c = read_text(cases[i]);
        check_equal(c.apps, "[{'id':'/a','dependencies':[]}]");
        cli_collection_release(&c);
    }
}

static void json_that_is_not_an_app_a_list_or_a_group_is_refused(void **state)
{
    (void)state;
    static const char *const cases[] = {"{}", "{'message':'x'}", "[{'cmd':'x'}]", "[1]",
                                        "{'id':'/g','apps':[{'cmd':'x'}]}"};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct cli_collection c;
        struct mu_error err;
        json_t *json = parse(cases[i]);
        assert_int_equal(cli_collection_read(json, &c, &err), MU_E_INVALID);
        cli_collection_release(&c);
        json_decref(json);
    }
}

static void an_export_omits_runtime_state_and_redundant_members(void **state)
{
    (void)state;
    json_t *root =
        parse("{'id':'/','version':'x','groups':[{'id':'/g','version':'x',"
              "'apps':[{'id':'/g/a','tasksRunning':1,'uris':[],'fetch':[],"
              "'ports':[1],'portDefinitions':[{'port':1}],'versionInfo':{}}]}]}");
    cli_collection_strip(root);
    check_equal(root, "{'id':'/','groups':[{'id':'/g','apps':[{'id':'/g/a','fetch':[],"
                      "'portDefinitions':[{'port':1}]}]}]}");
    json_decref(root);
}

static void notes_name_the_apps_that_they_concern(void **state)
{
    (void)state;
    struct cli_collection c =
        read_text("[{'id':'a','healthChecks':[{'protocol':'HTTP'}]},"
                  "{'id':'b','healthChecks':[{'protocol':'TCP'}]},"
                  "{'id':'c','healthChecks':[{'protocol':'MESOS_HTTP'}],'container':"
                  "{'portMappings':[{'labels':{'VIP_0':'c:80'}}]}},"
                  "{'id':'p','containers':[],'volumes':[{'persistent':{'size':1}}]}]");
    json_t *notes = cli_collection_notes(&c);
    assert_int_equal(json_array_size(notes), 3);
    assert_non_null(
        strstr(json_string_value(json_array_get(notes, 0)), "/a and 1 more: "));
    assert_non_null(strstr(json_string_value(json_array_get(notes, 1)), "/p: The data"));
    assert_non_null(strstr(json_string_value(json_array_get(notes, 2)), "/c: Labels"));
    json_decref(notes);
    cli_collection_release(&c);
}

static void what_the_reader_leaves_out_is_named(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {"{'id':'a','uris':['x'],'fetch':[{'uri':'y'}]}", "/a", "'uris'"},
        {"{'id':'a','ports':[1,2],'portDefinitions':[{'port':1}]}", "/a", "'ports'"},
        {"{'id':'g/h','enforceRole':true,'apps':[]}", "/g/h", "'enforceRole'"},
        {"{'id':'a','dependencies':'b'}", "/a", "'dependencies'"},
        {"{'id':'g','dependencies':[1],'apps':[]}", "/g", "'dependencies'"},
        {"{'id':'g','dependencies':['/b'],'pods':[{'id':'p'}]}", "/g/p", "for a pod"},
        {"{'id':'a','uris':['x'],'fetch':[{'uri':'x'}],'dependencies':null}", NULL, NULL},
        {"{'id':'a','uris':['x'],'fetch':[]}", NULL, NULL},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct cli_collection c = read_text(cases[i][0]);
        const json_t *note = json_array_get(c.dropped, 0);
        assert_int_equal(json_array_size(c.dropped), cases[i][1] != NULL);
        if (note != NULL) {
            assert_string_equal(json_string_value(json_object_get(note, "id")),
                                cases[i][1]);
            assert_non_null(
                strstr(json_string_value(json_object_get(note, "message")), cases[i][2]));
        }
        cli_collection_release(&c);
    }
}

/* If a master does not have Muster's own API, the command builds its table rows from the
 * answers of Marathon's API. */
static void the_status_of_a_table_row_is_derived_from_marathons_app_json(void **state)
{
    (void)state;
    static const struct {
        const char *app, *status;
    } cases[] = {
        {"{'instances':2,'tasksRunning':2,'deployments':[]}", "running"},
        {"{'instances':2,'tasksRunning':1,'deployments':[]}", "waiting"},
        {"{'instances':2,'tasksRunning':1,'deployments':[{'id':'x'}]}", "deploying"},
        {"{'instances':0,'tasksRunning':0}", "suspended"},
        {"{'instances':1,'tasksRunning':1,'tasksUnhealthy':1}", "unhealthy"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        json_t *app = parse(cases[i].app);
        json_t *row = cli_row_of_app(app);
        assert_string_equal(json_string_value(json_object_get(row, "status")),
                            cases[i].status);
        json_decref(row);
        json_decref(app);
    }
}

static void an_import_names_the_service_ports_that_are_taken(void **state)
{
    static const struct {
        const char *members;
        size_t clashes;
    } rows[] = {
        {"'portDefinitions':[{'port':1},{'port':2},{'port':3}]", 2},
        {"'ports':[1]", 1},
        {"'container':{'portMappings':[{'servicePort':1,'containerPort':2}]}", 1},
        {"'container':{'docker':{'portMappings':[{'servicePort':2}]}}", 1},
        {"'portDefinitions':[{'port':0}]", 0},
        {"'portDefinitions':[{'port':1}],'requirePorts':true", 0},
    };
    (void)state;
    json_auto_t *present =
        parse("[{'id':'/a','portDefinitions':[{'port':1},{'port':0}]},"
              "{'id':'/b','container':{'portMappings':[{'servicePort':2}]}},"
              "{'id':'/c','ports':[3]}]");
    json_auto_t *replaced = parse("[{'id':'/c'}]");
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char text[200];
        (void)snprintf(text, sizeof(text), "[{'id':'/new',%s}]", rows[i].members);
        json_auto_t *apps = parse(text), *warnings = json_array();
        cli_collection_find_clashes(apps, present, replaced, warnings);
        assert_int_equal(json_array_size(warnings), rows[i].clashes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_import_names_the_service_ports_that_are_taken),
        cmocka_unit_test(groups_become_a_list_with_absolute_ids),
        cmocka_unit_test(lists_and_single_apps_are_collections_too),
        cmocka_unit_test(json_that_is_not_an_app_a_list_or_a_group_is_refused),
        cmocka_unit_test(an_export_omits_runtime_state_and_redundant_members),
        cmocka_unit_test(what_the_reader_leaves_out_is_named),
        cmocka_unit_test(notes_name_the_apps_that_they_concern),
        cmocka_unit_test(the_status_of_a_table_row_is_derived_from_marathons_app_json),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
