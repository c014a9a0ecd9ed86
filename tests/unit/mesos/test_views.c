/* The leader's view of frameworks, tasks, roles and agents. The JSON members have the
 * same names as in Mesos, because existing tools read them. */
#include "world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

#define FW "m-0001"
#define OLD_FW "m-0000"

enum { TASKS = 4 };

struct cluster {
    struct world *w;
    struct mu_resources total, plain, used, offered, none;
    struct mu_agent_row agent;
    struct mu_pairs labels;
    struct mu_framework_row frameworks[2];
    struct mu_task_info *infos[TASKS];
    struct mu_task_status statuses[TASKS];
    struct mu_task_row tasks[TASKS];
    struct mu_executor_info *executor;
    struct mu_executor_row executor_row;
    struct mu_offer_row offer;
    struct mu_role_row roles[2];
    struct mu_allocation_row allocations[2];
    struct mu_resources guarantee, reserved;
};

static void parse(struct mu_resources *out, const char *text)
{
    assert_int_equal(mu_resources_parse(text, "*", out, NULL), 0);
}

static void add_task(struct cluster *c, size_t i, const char *id, uint32_t state)
{
    struct mu_task_info *t = c->infos[i] = mu_task_info_create();
    (void)snprintf(t->id.s, sizeof(t->id.s), "%s", id);
    (void)snprintf(t->framework_id.s, sizeof(t->framework_id.s), "%s",
                   i < 3 ? FW : OLD_FW);
    (void)snprintf(t->agent_id.s, sizeof(t->agent_id.s), "m-S0");
    t->name = mu_xstrdup(id);
    parse(&t->resources, "cpus:0.5;mem:64");
    c->statuses[i] =
        (struct mu_task_status){.state = state, .wall_ms = 1000 + (int64_t)i};
    c->tasks[i] = (struct mu_task_row){.info = t,
                                       .state = state,
                                       .statuses = &c->statuses[i],
                                       .status_count = 1,
                                       .role = i < 3 ? "eng" : "*"};
}

static void add_executor(struct cluster *c)
{
    c->executor = mu_executor_info_create();
    c->executor->type = MU_EXECUTOR_CUSTOM;
    (void)snprintf(c->executor->id.s, sizeof(c->executor->id.s), "ex");
    c->executor->framework_id = c->infos[0]->framework_id;
    c->executor->command.value = mu_xstrdup("./run");
    mu_pairs_add(&c->executor->command.env, "TOKEN", "secret-1");
    c->infos[0]->executor = mu_executor_info_ref(c->executor);
    c->executor_row = (struct mu_executor_row){c->executor, "m-S0", "eng"};
}

static void add_roles(struct cluster *c)
{
    static const char *const of_eng[] = {FW};
    parse(&c->guarantee, "cpus:2");
    parse(&c->reserved, "disk:64");
    c->roles[0] = (struct mu_role_row){.name = "*",
                                       .weight_milli = 1000,
                                       .allocated = &c->none,
                                       .offered = &c->none,
                                       .reserved = &c->none};
    c->roles[1] = (struct mu_role_row){.name = "eng",
                                       .weight_milli = 2500,
                                       .frameworks = of_eng,
                                       .framework_count = 1,
                                       .allocated = &c->used,
                                       .offered = &c->offered,
                                       .reserved = &c->reserved,
                                       .guarantee = &c->guarantee,
                                       .limit = &c->none};
}

#define ROWS(array) ((struct world_rows){(array), MU_COUNT_OF(array), sizeof((array)[0])})
#define ROW(object) ((struct world_rows){&(object), 1, sizeof(object)})

static void open_cluster(struct cluster *c)
{
    static const char *const roles[] = {"eng"};
    static const char *const capabilities[] = {"MULTI_ROLE"};
    memset(c, 0, sizeof(*c)); /* a compound literal would be too large for the stack */
    c->w = world_open(MU_ROLE_MASTER);
    c->w->master = (struct mu_master_row){.id = "m", .hostname = "us", .leading = true};
    parse(&c->total, "cpus:8;mem:4096;disk:100;ports:[1-2]");
    assert_int_equal(mu_resources_add_scalar(&c->total, "disk",
                                             "eng dynamic=eng,ops volume=v1,ops,data,rw",
                                             64000, NULL),
                     0);
    parse(&c->plain, "cpus:8;mem:4096;disk:100;disk(eng):64;ports:[1-2]");
    parse(&c->used, "cpus:1.5;mem:192");
    parse(&c->offered, "cpus:6.5");
    mu_pairs_add(&c->labels, "team", "data");
    c->agent = (struct mu_agent_row){.id = "m-S0",
                                     .hostname = "h1",
                                     .ip = "10.0.0.1",
                                     .version = "0",
                                     .port = 5051,
                                     .active = true,
                                     .registered_ms = 1500,
                                     .total = &c->plain,
                                     .used = &c->used,
                                     .offered = &c->offered,
                                     .total_detailed = &c->total,
                                     .used_detailed = &c->used,
                                     .offered_detailed = &c->offered};
    c->frameworks[0] = (struct mu_framework_row){.id = FW,
                                                 .name = "spark",
                                                 .role = "eng",
                                                 .active = true,
                                                 .connected = true,
                                                 .used = &c->used,
                                                 .offered = &c->offered,
                                                 .roles = roles,
                                                 .role_count = 1,
                                                 .has_many_roles = true,
                                                 .capabilities = capabilities,
                                                 .capability_count = 1,
                                                 .labels = &c->labels};
    c->frameworks[1] = (struct mu_framework_row){.id = OLD_FW,
                                                 .name = "old",
                                                 .role = "*",
                                                 .completed = true,
                                                 .used = &c->none,
                                                 .offered = &c->none};
    add_task(c, 0, "t0", MU_TASK_RUNNING);
    add_task(c, 1, "t1", MU_TASK_UNREACHABLE);
    add_task(c, 2, "t2", MU_TASK_FINISHED);
    add_task(c, 3, "t3", MU_TASK_FAILED);
    c->tasks[2].completed = c->tasks[3].completed = true;
    add_executor(c);
    add_roles(c);
    c->offer = (struct mu_offer_row){"m-O1", "m-S0", FW, &c->offered, "eng"};
    c->w->agents = ROW(c->agent);
    c->w->frameworks = ROWS(c->frameworks);
    c->w->tasks = ROWS(c->tasks);
    c->w->executors = ROW(c->executor_row);
    c->w->offers = ROW(c->offer);
    c->w->roles = ROWS(c->roles);
    c->allocations[0] = (struct mu_allocation_row){"m-S0", FW, "eng", false, &c->used};
    c->allocations[1] = (struct mu_allocation_row){"m-S0", FW, "eng", true, &c->offered};
    c->w->allocations = ROWS(c->allocations);
}

static void close_cluster(struct cluster *c)
{
    world_close(c->w);
    for (size_t i = 0; i < TASKS; i++) {
        mu_task_info_unref(c->infos[i]);
    }
    mu_executor_info_unref(c->executor);
    mu_pairs_release(&c->labels);
    struct mu_resources *const all[] = {&c->total,   &c->plain,     &c->used,
                                        &c->offered, &c->guarantee, &c->reserved};
    for (size_t i = 0; i < MU_COUNT_OF(all); i++) {
        mu_resources_release(all[i]);
    }
}

/* The object must have exactly the members in `names`, in this order. */
static void expect_members(const json_t *object, const char *names)
{
    char found[1024] = "";
    const char *key;
    json_t *value;
    json_object_foreach ((json_t *)(uintptr_t)object, key, value) {
        size_t at = strlen(found);
        (void)snprintf(found + at, sizeof(found) - at, "%s ", key);
    }
    assert_string_equal(found, names);
}

/* Return the part of an answer at a path such as "slaves/0/id". */
static json_t *part(json_t *from, const char *path)
{
    char copy[128];
    char *rest = copy;
    (void)snprintf(copy, sizeof(copy), "%s", path);
    for (char *name = strsep(&rest, "/"); name != NULL; name = strsep(&rest, "/")) {
        from = json_is_array(from) ? json_array_get(from, strtoul(name, NULL, 10))
                                   : json_object_get(from, name);
        if (from == NULL) {
            fail_msg("%s: there is no %s", path, name);
        }
    }
    return from;
}

static void expect(json_t *from, const char *path, const char *json)
{
    mu_auto_free char *text = json_dumps(
        part(from, path), JSON_COMPACT | JSON_ENCODE_ANY | JSON_REAL_PRECISION(6));
    assert_string_equal(text, json);
}

static void frameworks_have_all_members_of_mesos(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    json_t *a = world_get(c.w, "/master/frameworks");
    expect_members(a, "frameworks completed_frameworks unregistered_frameworks ");
    expect_members(
        part(a, "frameworks/0"),
        "id name used_resources offered_resources capabilities hostname "
        "webui_url active connected recovered user failover_timeout checkpoint "
        "roles registered_time unregistered_time resources offer_constraints tasks "
        "unreachable_tasks completed_tasks offers executors labels ");
    expect(a, "frameworks/0/roles", "[\"eng\"]");
    expect(a, "frameworks/0/capabilities", "[\"MULTI_ROLE\"]");
    expect(a, "frameworks/0/labels", "[{\"key\":\"team\",\"value\":\"data\"}]");
    expect(a, "frameworks/0/resources/cpus", "8.0");
    expect(a, "frameworks/0/tasks/0/id", "\"t0\"");
    expect(a, "frameworks/0/tasks/0/executor_id", "\"ex\"");
    expect(a, "frameworks/0/tasks/0/role", "\"eng\"");
    expect(a, "frameworks/0/unreachable_tasks/0/id", "\"t1\"");
    expect(a, "frameworks/0/completed_tasks/0/id", "\"t2\"");
    expect(a, "frameworks/0/offers/0/allocation_info", "{\"role\":\"eng\"}");
    expect_members(part(a, "frameworks/0/executors/0"),
                   "executor_id name framework_id command resources role type slave_id ");
    /* A framework without MULTI_ROLE has the member "role" instead of "roles". */
    expect(a, "completed_frameworks/0/role", "\"*\"");
    expect(a, "completed_frameworks/0/completed_tasks/0/id", "\"t3\"");
    assert_null(strstr(mu_buf_str(&c.w->answer.body), "secret-1"));
    json_decref(a);
    close_cluster(&c);
}

static void a_long_answer_is_streamed_in_chunks(void **state)
{
    (void)state;
    enum { MANY = 3000 };
    struct cluster c;
    open_cluster(&c);
    struct mu_task_row *rows = mu_xcalloc(MANY, sizeof(*rows));
    for (size_t i = 0; i < MANY; i++) {
        rows[i] = c.tasks[i % TASKS];
    }
    c.w->tasks = (struct world_rows){rows, MANY, sizeof(*rows)};
    json_t *a = world_get(c.w, "/state");
    assert_true(c.w->pieces > 2);
    assert_int_equal(json_array_size(part(a, "frameworks/0/tasks")), MANY / TASKS);
    assert_int_equal(json_array_size(part(a, "frameworks/0/unreachable_tasks")),
                     MANY / TASKS);
    assert_int_equal(json_array_size(part(a, "frameworks/0/completed_tasks")),
                     MANY / TASKS);
    expect(a, "unregistered_frameworks", "[]");
    json_decref(a);
    /* A page of /tasks is sorted in several steps. A quarter of the rows are t1. */
    a = world_get(c.w, "/tasks?order=asc&offset=749&limit=752");
    assert_int_equal(json_array_size(part(a, "tasks")), 752);
    for (size_t i = 0; i < 752; i++) {
        expect(json_array_get(part(a, "tasks"), i), "id",
               i == 0     ? "\"t0\""
               : i <= 750 ? "\"t1\""
                          : "\"t2\"");
    }
    json_decref(a);
    /* A JSONP answer is also sent in pieces. */
    const struct mu_buf *body = &world_ask(c.w, "GET", "/state?jsonp=f")->body;
    assert_memory_equal(body->data, "f({", 3);
    assert_string_equal(body->data + body->len - 3, "});");
    free(rows);
    close_cluster(&c);
}

/* The plugin aborts the stream. Otherwise the client would get an answer that looks
 * complete but lacks rows. */
static void a_long_answer_is_cut_when_the_leadership_ends(void **state)
{
    (void)state;
    enum { MANY = 20000 };
    static const char *const targets[] = {"/state", "/frameworks", "/state-summary",
                                          "/tasks"};
    struct cluster c;
    open_cluster(&c);
    struct mu_task_row *rows = mu_xcalloc(MANY, sizeof(*rows));
    for (size_t i = 0; i < MANY; i++) {
        rows[i] = c.tasks[i % TASKS];
    }
    c.w->tasks = (struct world_rows){rows, MANY, sizeof(*rows)};
    for (size_t i = 0; i < MU_COUNT_OF(targets); i++) {
        c.w->master.leading = true;
        c.w->loses_leadership = false;
        assert_int_equal(world_ask(c.w, "GET", targets[i])->status, 200);
        assert_false(c.w->is_cut);
        c.w->loses_leadership = true;
        assert_int_equal(world_ask(c.w, "GET", targets[i])->status, 200);
        assert_true(c.w->is_cut);
    }
    free(rows);
    close_cluster(&c);
}

static void expect_tasks(struct cluster *c, const char *query, const char *ids)
{
    char target[128];
    char found[64] = "";
    size_t i;
    json_t *task;
    (void)snprintf(target, sizeof(target), "/tasks%s", query);
    json_t *a = world_get(c->w, target);
    json_array_foreach (part(a, "tasks"), i, task) {
        (void)strcat(found, json_string_value(json_object_get(task, "id")));
    }
    assert_string_equal(found, ids);
    json_decref(a);
}

static void tasks_are_sorted_and_paged(void **state)
{
    (void)state;
    static const struct {
        const char *query, *ids;
    } cases[] = {
        {"", "t3t2t1t0"},
        {"?order=asc", "t0t1t2t3"},
        {"?limit=2&offset=1&order=asc", "t1t2"},
        {"?limit=2&offset=3", "t0"},
        {"?offset=4", ""},
        {"?limit=0", ""},
        {"?framework_id=" FW, "t2t1t0"},
        {"?framework_id=none", ""},
        {"?task_id=t2", "t2"},
        {"?limit=1&limit=2", "t3t2"},
        {"?limit=2;offset=1;order=ASC", "t1t2"},
        {"?order=des&limit=&offset=", "t3t2t1t0"},
        {"?order=desc&limit=99999999999999999999", "t3t2t1t0"},
        {"?limit=-1&offset=1", "t2t1t0"},
        {"/x?limit=1", "t3"},
    };
    struct cluster c;
    open_cluster(&c);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        expect_tasks(&c, cases[i].query, cases[i].ids);
    }
    c.tasks[3].status_count = 0;
    expect_tasks(&c, "", "t2t1t0t3");
    close_cluster(&c);
}

static void a_value_that_is_not_understood_is_refused_by_its_name(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"/tasks?limit=abc", "Failed to parse limit: 'abc' is not a whole number.\n"},
        {"/tasks?limit=1.5", "limit"},
        {"/tasks?limit=%zz", "limit"},
        {"/tasks?offset=-3", "Negative offset provided: -3.\n"},
        {"/tasks?order=sideways", "order: 'sideways'"},
        {"/tasks?order=%", "order"},
        {"/tasks?jsonp=alert(1)", "jsonp"},
        {"/state?jsonp=a-b", "jsonp"},
        {"/state-summary?jsonp=a-b", "jsonp"},
        {"/metrics/snapshot?timeout=nonsense",
         "Invalid timeout 'nonsense': Failed to convert '' to number.\n"},
        {"/metrics/snapshot?timeout=5miles", "Invalid timeout '5miles'"},
        {"/logging/toggle?level=-1&duration=1secs", "level"},
    };
    struct cluster c;
    open_cluster(&c);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const struct world_answer *a = world_ask(c.w, "GET", cases[i][0]);
        if (a->status != 400 || strstr(mu_buf_str(&a->body), cases[i][1]) == NULL) {
            fail_msg("%s: %d %s", cases[i][0], a->status, mu_buf_str(&a->body));
        }
    }
    assert_int_equal(world_ask(c.w, "GET", "/metrics/snapshot?timeout=1.5secs")->status,
                     200);
    assert_int_equal(world_ask(c.w, "GET", "/metrics/snapshot?timeout=5")->status, 200);
    assert_int_equal(world_ask(c.w, "GET", "/tasks?jsonp=calls[0]")->status, 200);
    close_cluster(&c);
}

static void roles_show_quota_and_sums(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    json_t *a = world_get(c.w, "/roles.json");
    expect(a, "roles/1",
           "{\"name\":\"eng\",\"weight\":2.5,\"quota\":{\"role\":\"eng\","
           "\"guarantee\":{\"cpus\":2.0},\"limit\":{},"
           "\"consumed\":{\"cpus\":1.5,\"disk\":64.0,\"mem\":192.0}},"
           "\"resources\":{\"cpus\":8.0,\"mem\":192.0},"
           "\"allocated\":{\"cpus\":1.5,\"mem\":192.0},\"offered\":{\"cpus\":6.5},"
           "\"reserved\":{\"disk\":64.0},\"frameworks\":[\"" FW "\"]}");
    expect(a, "roles/0/quota",
           "{\"role\":\"*\",\"guarantee\":{},\"limit\":{},\"consumed\":{}}");
    json_decref(a);
    close_cluster(&c);
}

static void slaves_show_each_reservation_and_volume(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    json_t *a = world_get(c.w, "/slaves");
    expect(a, "slaves/0/reserved_resources",
           "{\"eng\":{\"disk\":64.0,\"mem\":0.0,\"gpus\":0.0,\"cpus\":0.0}}");
    expect(a, "slaves/0/unreserved_resources/disk", "100.0");
    expect(a, "slaves/0/reserved_resources_full",
           "{\"eng\":[{\"name\":\"disk\",\"type\":\"SCALAR\",\"scalar\":{\"value\":64.0},"
           "\"role\":\"eng\",\"reservation\":{\"principal\":\"ops\"},"
           "\"reservations\":[{\"type\":\"DYNAMIC\",\"role\":\"eng\",\"principal\":"
           "\"ops\"}],"
           "\"disk\":{\"persistence\":{\"id\":\"v1\",\"principal\":\"ops\"},"
           "\"volume\":{\"container_path\":\"data\",\"mode\":\"RW\"}}}]}");
    expect(a, "slaves/0/unreserved_resources_full/3",
           "{\"name\":\"ports\",\"type\":\"RANGES\","
           "\"ranges\":{\"range\":[{\"begin\":1,\"end\":2}]},\"role\":\"*\"}");
    expect(a, "slaves/0/used_resources_full/0/scalar/value", "1.5");
    expect(a, "slaves/0/offered_resources_full/0/name", "\"cpus\"");
    json_decref(a);
    close_cluster(&c);
}

/* Two agents give the same port to the framework, in a role and in its child. */
static void totals_of_frameworks_unite_ports_and_totals_of_roles_count_them(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    struct mu_resources first = {0}, second = {0};
    parse(&first, "cpus:1;ports:[1-2];zone:{a,b}");
    parse(&second, "ports:[2-2];ports(eng):[9-9]");
    struct mu_agent_row agents[] = {c.agent, c.agent};
    agents[1].id = "m-S1";
    agents[1].total = &second;
    const struct mu_allocation_row rows[] = {
        {"m-S0", FW, "eng", false, &first},
        {"m-S1", FW, "eng/web", false, &second},
        {"m-S1", "other", "engine", false, &c.plain},
        {"m-S1", FW, "eng", true, &second},
    };
    c.w->agents = ROWS(agents);
    c.w->allocations = ROWS(rows);
    static const char *const paths[] = {"/state", "/frameworks", "/state-summary"};
    for (size_t i = 0; i < MU_COUNT_OF(paths); i++) {
        json_t *a = world_get(c.w, paths[i]);
        expect(a, "frameworks/0/used_resources",
               "{\"disk\":0.0,\"mem\":192.0,\"gpus\":0.0,\"cpus\":1.5,"
               "\"ports\":\"[1-2, 9-9]\",\"zone\":\"{a, b}\"}");
        expect(a, "frameworks/0/offered_resources/ports", "\"[2-2, 9-9]\"");
        json_decref(a);
    }
    json_t *a = world_get(c.w, "/roles");
    expect(a, "roles/1/allocated/ports", "4.0");
    expect(a, "roles/1/allocated/zone", "2.0");
    expect(a, "roles/1/offered/ports", "2.0");
    expect(a, "roles/1/reserved/ports", "1.0");
    expect(a, "roles/1/quota/consumed/ports", "4.0");
    expect(a, "roles/0/allocated", "{}");
    json_decref(a);
    mu_resources_release(&first);
    mu_resources_release(&second);
    close_cluster(&c);
}

static void summary_counts_tasks_of_live_frameworks(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    json_t *a = world_get(c.w, "/state-summary");
    expect_members(a, "hostname slaves frameworks ");
    assert_int_equal(json_array_size(part(a, "frameworks")), 1);
    static const char *const lists[] = {"slaves/0", "frameworks/0"};
    for (size_t i = 0; i < MU_COUNT_OF(lists); i++) {
        json_t *one = part(a, lists[i]);
        expect(one, "TASK_RUNNING", "1");
        expect(one, "TASK_UNREACHABLE", "1");
        expect(one, "TASK_FINISHED", "1");
        expect(one, "TASK_FAILED", "0");
    }
    expect(a, "slaves/0/framework_ids", "[\"" FW "\"]");
    expect(a, "frameworks/0/slave_ids", "[\"m-S0\"]");
    json_decref(a);
    close_cluster(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(frameworks_have_all_members_of_mesos),
        cmocka_unit_test(a_long_answer_is_streamed_in_chunks),
        cmocka_unit_test(a_long_answer_is_cut_when_the_leadership_ends),
        cmocka_unit_test(tasks_are_sorted_and_paged),
        cmocka_unit_test(a_value_that_is_not_understood_is_refused_by_its_name),
        cmocka_unit_test(roles_show_quota_and_sums),
        cmocka_unit_test(totals_of_frameworks_unite_ports_and_totals_of_roles_count_them),
        cmocka_unit_test(slaves_show_each_reservation_and_volume),
        cmocka_unit_test(summary_counts_tasks_of_live_frameworks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
