/* Tests of the data that a request collects from the core's views. A fake core answers
 * with fixed rows. */
#include "cm.h"

#include <muster/kind/api.h>

#include "apps/task_key.h"
#include "lib/part_reader.h"
#include "master/cluster.h"

static const struct mu_usage_sample samples[] = {
    {.cpu_milli = 9000, .mem_bytes = 9000},
    {.cpu_milli = 100, .mem_bytes = 50},
};

struct world {
    struct mu_host host;
    struct mu_core core;
    struct mu_app *app;
    bool has_host_usage;
};

static int64_t wall_ms(const struct mu_host *h)
{
    (void)h;
    return MST_JUST_STARTED_MS; /* the tasks have started at 0 */
}

static int agents(const struct world *w, mu_row_cb cb, void *arg)
{
    (void)w;
    static const struct mu_resources none = {0};
    static const struct mu_pairs no_attributes = {0};
    const char *const ids[] = {"node-2", "node-1"};
    for (size_t i = 0; i < 2; i++) {
        const struct mu_agent_row row = {.id = ids[i],
                                         .hostname = i == 0 ? "h2" : "h1",
                                         .active = true,
                                         .total = &none,
                                         .used = &none,
                                         .offered = &none,
                                         .attributes = &no_attributes};
        cb(arg, &row);
    }
    return 2;
}

static int app_tasks(const struct world *w, const char *id, mu_row_cb cb, void *arg)
{
    int rows = 0;
    const char *const ids[] = {"a.1", "a.2", "b.1"};
    const uint32_t states[] = {MU_TASK_RUNNING, MU_TASK_STAGING, MU_TASK_UNREACHABLE};
    for (size_t i = 0; i < 3; i++) {
        const struct mu_app_task_row row = {.id = ids[i],
                                            .app_id = i < 2 ? "/a" : "/b",
                                            .agent_id = "node-1",
                                            .host = "h1",
                                            .state = states[i],
                                            .waiting_for = "pulling image 'x'",
                                            .wait = MU_WAIT_ACTIVITY,
                                            .app = w->app};
        if (id == NULL || strcmp(id, ids[i]) == 0) {
            cb(arg, &row);
            rows++;
        }
    }
    return rows;
}

static int usage(const struct world *w, mu_row_cb cb, void *arg)
{
    const char *const tasks[] = {"a.1", "a.2", NULL};
    size_t count = w->has_host_usage ? 3 : 2;
    for (size_t i = 0; i < count; i++) {
        const struct mu_usage_row row = {.task_id = tasks[i],
                                         .agent_id = "node-1",
                                         .samples = samples,
                                         .sample_count = 2};
        cb(arg, &row);
    }
    return (int)count;
}

static int
query(const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    const struct world *w = c->impl;
    return type == MU_Q_AGENTS      ? agents(w, cb, arg)
           : type == MU_Q_APP_TASKS ? app_tasks(w, plug_task_of_key(key), cb, arg)
           : type == MU_Q_USAGE && strcmp(key, "node-1") == 0 ? usage(w, cb, arg)
                                                              : 0;
}

static void begin(struct world *w, struct plug_viewer *v)
{
    *w = (struct world){.host = {.wall_ms = wall_ms},
                        .core = {.impl = w,
                                 .query = query,
                                 .read_begin = part_reader_begin,
                                 .read_next = part_reader_next,
                                 .read_end = part_reader_end},
                        .app = mu_app_create()};
    w->app->cpus_milli = 500;
    plug_viewer_init_all(v, &w->host, &w->core);
}

static void read_cluster(struct mst_cluster *c, const struct plug_viewer *v)
{
    mst_cluster_init(c, v);
    mst_cluster_plan_nodes(c);
    mst_cluster_plan_crowds(c, NULL);
    mst_cluster_plan_usage(c);
    while (mst_cluster_step(c)) {
    }
    assert_int_equal(mst_cluster_complete(c), 0);
}

static void the_tasks_of_an_app_are_summed_up(void **state)
{
    struct world w;
    struct plug_viewer v;
    struct mst_cluster c;
    (void)state;
    begin(&w, &v);
    read_cluster(&c, &v);
    const struct mst_crowd *a = mst_index_find(&c.crowds, "/a");
    assert_non_null(a);
    assert_int_equal(a->cpus_milli, 1000);
    assert_true(a->is_measured);
    /* The sum uses only the last sample of each task. */
    assert_int_equal(a->used_cpus_milli, 200);
    assert_int_equal(a->used_mem_bytes, 100);
    assert_int_equal(a->starting.count, 1);
    assert_string_equal(a->starting.text, "pulling image 'x'");
    const struct mst_crowd *b = mst_index_find(&c.crowds, "/b");
    assert_non_null(b);
    assert_false(b->is_measured);
    assert_int_equal(b->away.count, 1);
    assert_null(mst_index_find(&c.crowds, "/c"));
    assert_string_equal(mst_cluster_host(&c, "node-2"), "h2");
    assert_null(mst_cluster_host(&c, "node-3"));
    mst_cluster_release(&c);
    mu_app_unref(w.app);
}

/* Otherwise a site that has recovered from its crashes would count as down. */
static void a_task_that_has_lasted_has_not_just_started(void **state)
{
    struct world w;
    struct plug_viewer v;
    struct mst_cluster c;
    (void)state;
    begin(&w, &v);
    read_cluster(&c, &v);
    const struct mst_crowd *a = mst_index_find(&c.crowds, "/a");
    assert_int_equal(a->running, 1);
    assert_int_equal(a->just_started, 0);
    mst_cluster_release(&c);
    mu_app_unref(w.app);
}

static void the_usage_of_a_node_is_the_sum_of_its_tasks(void **state)
{
    (void)state;
    for (int has_host = 0; has_host < 2; has_host++) {
        struct world w;
        struct plug_viewer v;
        struct mst_cluster c;
        begin(&w, &v);
        w.has_host_usage = has_host != 0;
        read_cluster(&c, &v);
        const struct mst_node *n = mst_index_find(&c.nodes, "node-1");
        assert_non_null(n);
        assert_int_equal(n->used_cpus_milli, 200);
        n = mst_index_find(&c.nodes, "node-2");
        assert_non_null(n);
        assert_false(n->is_measured);
        mst_cluster_release(&c);
        mu_app_unref(w.app);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_tasks_of_an_app_are_summed_up),
        cmocka_unit_test(a_task_that_has_lasted_has_not_just_started),
        cmocka_unit_test(the_usage_of_a_node_is_the_sum_of_its_tasks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
