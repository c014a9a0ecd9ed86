/* The tasks of apps, read in parts while the apps change. */
#include "world.h"

#include "apps/task_key.h"

struct reading {
    struct world w;
    struct scheduler_task_place place;
    char seen[64]; /* the apps of the tasks, in the order of their rows */
};

static void on_task(void *arg, const void *row)
{
    struct reading *r = arg;
    size_t len = strlen(r->seen);
    (void)snprintf(r->seen + len, sizeof(r->seen) - len, "%s",
                   ((const struct mu_app_task_row *)row)->app_id);
}

static int read_some(struct reading *r, const char *app_id, size_t max)
{
    return scheduler_read_tasks(r->w.s, &r->w.now, app_id, &r->place, max, on_task, r);
}

static void open_apps(struct reading *r)
{
    *r = (struct reading){0};
    world_open(&r->w);
    world_put(&r->w, make_app("/a", 2));
    world_put(&r->w, make_app("/b", 2));
    world_put(&r->w, make_app("/c", 1));
    world_settle(&r->w);
}

static void reading_continues_after_tasks_that_have_been_removed(void **state)
{
    (void)state;
    struct reading r;
    open_apps(&r);
    assert_int_equal(read_some(&r, NULL, 1), 1);
    assert_string_equal(r.seen, "/a");
    world_put_forced(&r.w, make_app("/a", 0));
    world_settle(&r.w);
    assert_int_equal(view_app(&r.w, "/a").running, 0);
    assert_int_equal(read_some(&r, NULL, 1), 1);
    assert_int_equal(read_some(&r, NULL, 10), 0);
    assert_string_equal(r.seen, "/a/b/b/c");
    assert_int_equal(read_some(&r, NULL, 10), 0);
    assert_string_equal(r.seen, "/a/b/b/c");
    world_close(&r.w);
}

static void reading_the_tasks_of_one_app_stops_before_the_next_app(void **state)
{
    (void)state;
    struct reading r;
    open_apps(&r);
    assert_int_equal(read_some(&r, "/b", 1), 1);
    assert_int_equal(read_some(&r, "/b", 10), 0);
    assert_string_equal(r.seen, "/b/b");
    assert_int_equal(read_some(&r, "/none", 10), 0);
    world_close(&r.w);
}

static void a_task_is_found_by_its_id(void **state)
{
    (void)state;
    struct reading r;
    struct plug_task_key key;
    open_apps(&r);
    assert_int_equal(read_some(&r, "/b", 1), 1);
    plug_task_key(r.place.task_id, &key);
    assert_int_equal(scheduler_query(r.w.s, &r.w.now, MU_Q_APP_TASKS, key.s, on_task, &r),
                     1);
    assert_int_equal(
        scheduler_query(r.w.s, &r.w.now, MU_Q_POD_INSTANCES, key.s, on_task, &r), 0);
    plug_task_key("none", &key);
    assert_int_equal(scheduler_query(r.w.s, &r.w.now, MU_Q_APP_TASKS, key.s, on_task, &r),
                     0);
    assert_string_equal(r.seen, "/b/b");
    world_close(&r.w);
}

static void reading_pods_does_not_visit_the_tasks_of_apps(void **state)
{
    (void)state;
    struct reading r;
    open_apps(&r);
    r.place.is_of_pods = true;
    assert_int_equal(read_some(&r, NULL, 1), 0);
    assert_string_equal(r.seen, "");
    world_close(&r.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reading_continues_after_tasks_that_have_been_removed),
        cmocka_unit_test(reading_the_tasks_of_one_app_stops_before_the_next_app),
        cmocka_unit_test(a_task_is_found_by_its_id),
        cmocka_unit_test(reading_pods_does_not_visit_the_tasks_of_apps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
