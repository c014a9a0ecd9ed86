/* Each member of apps, pods and groups works, gets a warning, or is refused.
 *
 * The examples are in golden/members.json (see lib/member_walk.h). The test learns from
 * the decoders which members they know, and fails for one that no example has.
 *
 * With the argument --read, the program reads examples for test_schema.py instead. */
#include "fake.h"

#include <muster/compose_source.h>

#include "definitions/codec_body.h"
#include "definitions/codec_group.h"
#include "definitions/codec_pod.h"
#include "definitions/codec_warnings.h"
#include "definitions/json/codec_value.h"
#include "lib/member_walk.h"

/* The keys of both are such as "app container.volumes.mode". In `known`, the value is the
 * list of words that the member accepts, or true. */
static json_t *known, *classified;
static json_t *look_ups; /* of one example: the address of an object -> its keys */

static json_t *look_ups_in(const json_t *o)
{
    char address[32];
    snprintf(address, sizeof(address), "%p", (const void *)o);
    if (look_ups != NULL && json_object_get(look_ups, address) == NULL) {
        json_object_set_new(look_ups, address, json_object());
    }
    return json_object_get(look_ups, address);
}

void __real_mrt_unknown_note(struct mrt_problems *p, const json_t *o, const char *key);
void __wrap_mrt_unknown_note(struct mrt_problems *p, const json_t *o, const char *key);
void __wrap_mrt_unknown_note(struct mrt_problems *p, const json_t *o, const char *key)
{
    if (json_object_get(look_ups_in(o), key) == NULL) {
        json_object_set_new(look_ups_in(o), key, json_true());
    }
    __real_mrt_unknown_note(p, o, key);
}

__typeof__(mrt_read_enum) __real_mrt_read_enum, __wrap_mrt_read_enum;
int __wrap_mrt_read_enum(const struct mrt_at *at,
                         const json_t *o,
                         const char *key,
                         const char *const *names)
{
    json_t *words = json_array();
    for (size_t i = 0; names[i] != NULL; i++) {
        json_array_append_new(words, json_string(names[i]));
    }
    json_object_set_new(look_ups_in(o), key, words);
    return __real_mrt_read_enum(at, o, key, names);
}

static const char *kind_of(const json_t *example)
{
    return json_string_value(json_object_get(example, "kind"));
}

/* Add a member without its indexes. The apps, pods and groups inside a group have
 * examples of their own. */
static void add_member(json_t *set, const char *kind, const char *path, json_t *value)
{
    char name[600];
    size_t len = (size_t)snprintf(name, sizeof(name), "%s ", kind);
    for (const char *p = path; *p != '\0'; p++) {
        if (*p == '[') {
            p = strchr(p, ']');
        } else {
            name[len++] = *p;
        }
    }
    name[len] = '\0';
    if (strcmp(kind, "group") != 0 || strchr(name, '.') == NULL) {
        json_object_set(set, name, value);
    }
}

static void learn_members(const char *kind, json_t *value, const char *at)
{
    char address[32], path[512];
    const char *key;
    json_t *inner;
    for (size_t i = 0; i < json_array_size(value); i++) {
        learn_members(kind, json_array_get(value, i), at);
    }
    snprintf(address, sizeof(address), "%p", (void *)value);
    json_object_foreach (json_object_get(look_ups, address), key, inner) {
        snprintf(path, sizeof(path), "%.400s%.100s", at, key);
        add_member(known, kind, path, inner);
    }
    json_object_foreach (value, key, inner) {
        snprintf(path, sizeof(path), "%.400s%.100s.", at, key);
        learn_members(kind, inner, path);
    }
}

static void on_warning(void *arg, const struct mrt_warning *w)
{
    json_array_append_new(arg, json_string(w->member));
}

/* A member that is only stored and returned does not count as working. */
static void describe(struct mu_jw *w, const struct mu_app *stored, json_t *told)
{
    struct mu_app *app = mu_app_clone(stored);
    mrt_warnings(app, on_warning, told);
    mu_text_set(&app->extra_json, NULL);
    mu_jw_object_begin(w);
    if (app->pod == NULL) {
        mrt_definition_write(w, app);
    } else {
        for (size_t i = 0; i < app->pod->container_count; i++) {
            mu_text_set(&app->pod->containers[i].extra_json, NULL);
        }
        mrt_pod_definition_write(w, app);
    }
    mrt_own_write(w, app);
    if (mu_compose_get_source(app->compose) != NULL) {
        mu_jw_kv_string(w, "source", mu_compose_get_source(app->compose));
    }
    mu_jw_key(w, "waits");
    mu_jw_uint(w, app->dependencies.count);
    mu_jw_kv_int(w, "executor_cpus", app->executor_cpus_milli);
    mu_jw_kv_int(w, "executor_mem", app->executor_mem_milli);
    mu_jw_kv_int(w, "executor_disk", app->executor_disk_milli);
    mu_jw_object_end(w);
    mu_app_unref(app);
}

static void describe_group(struct mu_jw *w, const struct mrt_group *g, json_t *told)
{
    mu_jw_string(w, g->path);
    mu_jw_string(w, g->roll_back ? g->version : "");
    mu_jw_double(w, g->factor);
    for (size_t i = 0; i < g->node_count; i++) {
        mu_jw_string(w, g->nodes[i].path);
        mu_jw_bool(w, g->nodes[i].enforces_role);
    }
    for (size_t i = 0; i < g->app_count; i++) {
        describe(w, g->apps[i], told);
    }
}

static void tell_problems(const struct mrt_problems *p, json_t *told)
{
    struct mrt_notes paths = {0};
    struct mu_app *app = mu_app_create();
    for (size_t i = 0; i < p->count; i++) {
        mrt_notes_add(&paths, MRT_DROPPED, NULL, p->v[i].path, "");
    }
    mrt_notes_assign(&paths, 0, "", app);
    const struct mrt_notes *notes = p->count > 0 ? &paths : &p->notes;
    for (size_t i = 0; i < notes->count; i++) {
        /* An unknown member is a mistake of the example. */
        json_array_append_new(
            told, json_sprintf("%s%s", notes->v[i].kind == MRT_UNKNOWN ? "unknown: " : "",
                               notes->v[i].member));
    }
    mrt_notes_release(&paths);
    mu_app_unref(app);
}

static char *read_example(const json_t *example, json_t *told)
{
    const char *kind = kind_of(example);
    const struct mrt_body body = {.root = json_object_get(example, "is")};
    const struct mrt_app_source source = {.scheduler_role = "own"};
    struct mrt_problems p = {0};
    struct mu_buf text;
    struct mu_jw w;
    mu_buf_init(&text, 1 << 20);
    mu_jw_init(&w, &text);
    mu_jw_array_begin(&w);
    look_ups = json_object();
    if (strcmp(kind, "group") == 0) {
        struct mrt_group g;
        if (mrt_group_decode(&body, &(struct mrt_group_source){.path = "/"}, &g, &p)) {
            describe_group(&w, &g, told);
        }
        mrt_group_release(&g);
    } else {
        struct mu_app *app = strcmp(kind, "pod") == 0
                                 ? mrt_request_pod(&body, &source, &p)
                                 : mrt_request_app(&body, MRT_WHOLE, &source, &p);
        if (!mrt_problems_any(&p)) {
            describe(&w, app, told);
        }
        mu_app_unref(app);
    }
    mu_jw_array_end(&w);
    learn_members(kind, body.root, "");
    json_decref(look_ups);
    look_ups = NULL;
    tell_problems(&p, told);
    char *result = strdup(mrt_problems_any(&p) ? "refused" : mu_buf_str(&text));
    mu_buf_release(&text);
    mrt_problems_release(&p);
    return result;
}

static void on_found(const json_t *example, const char *path, enum member_class class)
{
    (void)class;
    add_member(classified, kind_of(example), path, json_true());
}

/* One function decodes each of these parts, wherever it is. So the members of the first
 * place need no examples at the second place. */
static bool is_classified(const char *name)
{
    static const char *const twins[][2] = {
        {"app container.portMappings.", "app container.docker.portMappings."},
        {"app healthChecks.command.", "app check.exec.command."},
        {"app fetch.", "pod containers.artifacts."},
        {"app check.", "pod containers.healthCheck."},
        {"app upgradeStrategy.", "pod scheduling.upgrade."},
        {"app ipAddress.", "pod ipAddress."},
        {"app networks.", "pod networks."},
        {"app resourceLimits.", "pod containers.resourceLimits."},
        {"app container.linuxInfo.", "pod containers.linuxInfo."},
        {"app container.linuxInfo.", "pod linuxInfo."},
        {"app container.volumes.persistent.", "pod volumes.persistent."},
    };
    bool is_found = json_object_get(classified, name) != NULL;
    for (size_t i = 0; i < sizeof(twins) / sizeof(twins[0]) && !is_found; i++) {
        char twin[600];
        if (strncmp(name, twins[i][1], strlen(twins[i][1])) == 0) {
            snprintf(twin, sizeof(twin), "%s%s", twins[i][0], name + strlen(twins[i][1]));
            is_found = is_classified(twin);
        }
    }
    return is_found;
}

static void each_member_works_or_the_user_is_told(void **state)
{
    (void)state;
    struct member_walk w = {.read = read_example, .found = on_found};
    json_t *examples = kit_golden("members.json"), *one;
    const char *name;
    known = json_object();
    classified = json_object();
    for (size_t i = 0; i < json_array_size(examples); i++) {
        member_walk(&w, json_array_get(examples, i));
    }
    json_object_foreach (known, name, one) {
        if (!is_classified(name)) {
            fprintf(stderr, "no example in golden/members.json has: %s\n", name);
            w.faults++;
        }
    }
    assert_int_equal(w.faults, 0);
    assert_true(json_object_size(known) > 200);
    json_decref(examples);
    json_decref(known);
    json_decref(classified);
}

/* ---- answers ---- */

#define GROUPS(rest)                                                                     \
    "{\"id\":\"a\",\"cmd\":\"x\",\"ipAddress\":{\"networkName\":\"n\",\"groups\":["      \
    "\"g\"]}" rest "}"

static void a_restriction_is_refused_unless_the_definition_is_stored(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    struct mu_http_exchange *x = fake_ask(f, "POST", "/v2/apps", GROUPS(""));
    assert_int_equal(x->status, 422);
    assert_non_null(strstr(mu_buf_str(&x->body), "\"/ipAddress/groups\""));
    x = fake_ask(f, "PUT", "/v2/groups?dryRun=true", "{\"apps\":[" GROUPS("") "]}");
    assert_non_null(strstr(mu_buf_str(&x->body), "\"/apps(0)/ipAddress/groups\""));
    /* An older version has stored the app without the member, and with a service port. */
    fake_add_app(f, "{\"id\":\"a\",\"cmd\":\"x\",\"ipAddress\":{\"networkName\":\"n\"},"
                    "\"ports\":[10001]}");
    assert_int_equal(fake_ask(f, "PUT", "/v2/apps/a", GROUPS(",\"mem\":7"))->status, 422);
    static const char *const paths[] = {"/v2/apps/a?partialUpdate=false", "/v2/apps/a"};
    for (size_t i = 0; i < 2; i++) {
        x = fake_ask(f, "PUT", paths[i], GROUPS(",\"instances\":3"));
        fake_succeed(f);
        assert_int_equal(x->status, 200);
        assert_non_null(
            strstr(fake_header(x, "Warning"), "/a: 'ipAddress.groups' cannot"));
    }
    fake_close(f);
}

static void scaling_warns_of_the_stored_definition(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    fake_add_app(f, "{\"id\":\"g/a\",\"cmd\":\"x\",\"tty\":true}");
    fake_add_app(f, "{\"id\":\"g/b\",\"cmd\":\"x\",\"tty\":true}");
    struct mu_http_exchange *x = fake_ask(f, "PUT", "/v2/groups/g", "{\"scaleBy\":2}");
    fake_succeed(f);
    assert_non_null(strstr(fake_header(x, "Warning"), "/g/a and 1 more: 'tty' has no"));
    assert_null(strstr(mu_buf_str(&x->body), "tty"));
    fake_close(f);
}

static void headers_are_limited_but_a_dry_run_lists_everything(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    json_t *options = json_array();
    for (int i = 0; i < 100; i++) {
        json_array_append_new(options, json_pack("{s:o, s:s}", "key",
                                                 json_sprintf("k%d", i), "value", "v"));
    }
    json_t *group =
        json_pack("{s:[{s:s, s:i, s:{s:{s:s, s:o}}}]}", "apps", "id", "a", "zzz", 1,
                  "container", "docker", "image", "i", "parameters", options);
    char *body = json_dumps(group, 0);
    struct mu_http_exchange *x = fake_ask(f, "PUT", "/v2/groups?dryRun=true", body);
    fake_succeed(f);
    assert_in_range(strlen(x->answer_headers), 2000, 3600);
    assert_non_null(
        strstr(x->answer_headers, "Further members that do not take effect: 84."));
    assert_null(strstr(mu_buf_str(&x->body), "warnings"));
    x = fake_ask(f, "PUT", "/v2/groups?dryRun=true&embed=warnings", body);
    fake_succeed(f);
    json_t *answer = json_loads(mu_buf_str(&x->body), 0, NULL);
    assert_int_equal(json_array_size(json_object_get(answer, "warnings")), 101);
    json_decref(answer);
    json_decref(group);
    free(body);
    fake_close(f);
}

/* Answer each line of the input, which is an example, with a line of JSON. */
static int read_examples(void)
{
    char *line = NULL;
    size_t cap = 0;
    while (getline(&line, &cap, stdin) > 0) {
        json_t *example = json_loads(line, 0, NULL), *told = json_array();
        known = json_object();
        char *result = read_example(example, told);
        json_t *answer =
            json_pack("{s:s, s:o, s:o}", "result", result, "told", told, "known", known);
        json_dumpf(answer, stdout, 0);
        puts("");
        fflush(stdout);
        json_decref(answer);
        json_decref(example);
        free(result);
    }
    free(line);
    return 0;
}

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "--read") == 0) {
        return read_examples();
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_member_works_or_the_user_is_told),
        cmocka_unit_test(a_restriction_is_refused_unless_the_definition_is_stored),
        cmocka_unit_test(scaling_warns_of_the_stored_definition),
        cmocka_unit_test(headers_are_limited_but_a_dry_run_lists_everything),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
