/* How sizes, time spans and missing resources are written for users. */
#include "cm.h"

#include <string.h>

#include "verdict/room.h"
#include "verdict/words.h"

#define GB ((int64_t)1024 * 1000) /* in thousandths of a MiB */

static void sizes_have_a_fitting_unit_and_are_rounded_down(void **state)
{
    static const struct {
        int64_t mib_milli;
        const char *text;
    } cases[] = {
        {0, "0 MB"},
        {500, "0.5 MB"},
        {32000, "32 MB"},
        {512 * 1000, "512 MB"},
        {1023 * 1000, "1023 MB"},
        {GB, "1 GB"},
        {5 * GB + 200 * 1000, "5.1 GB"},
        {8 * GB - 1, "7.9 GB"},
        {150 * GB + GB / 2, "150 GB"},
        {3 * 1024 * GB, "3 TB"},
        {INT64_MAX, "8589934 PB"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_buf out;
        mu_buf_init(&out, 100);
        mst_put_size(&out, cases[i].mib_milli);
        assert_string_equal(mu_buf_str(&out), cases[i].text);
        mu_buf_release(&out);
    }
}

static void time_spans_are_rounded_up(void **state)
{
    static const struct {
        uint64_t ms;
        const char *text;
    } cases[] = {
        {0, "1 s"},
        {1, "1 s"},
        {41000, "41 s"},
        {40001, "41 s"},
        {99999, "100 s"},
        {100000, "2 min"},
        {3600 * 1000, "60 min"},
        {100 * 60000, "2 h"},
        {47 * UINT64_C(3600000), "47 h"},
        {72 * UINT64_C(3600000), "3 days"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_buf out;
        mu_buf_init(&out, 100);
        mst_put_span(&out, cases[i].ms);
        assert_string_equal(mu_buf_str(&out), cases[i].text);
        mu_buf_release(&out);
    }
}

static void numbers_have_at_most_two_decimals(void **state)
{
    struct mu_buf out;
    (void)state;
    mu_buf_init(&out, 100);
    mst_put_number(&out, 2000);
    (void)mu_buf_putc(&out, ' ');
    mst_put_number(&out, 1500);
    (void)mu_buf_putc(&out, ' ');
    mst_put_number(&out, 129);
    (void)mu_buf_putc(&out, ' ');
    mst_put_number(&out, -1050);
    assert_string_equal(mu_buf_str(&out), "2 1.5 0.12 -1.05");
    mu_buf_release(&out);
}

/* ---- room ---- */

static void
add_host(struct mst_room *r, const char *name, const char *total, const char *used)
{
    struct mu_resources all = {0}, taken = {0};
    assert_int_equal(mu_resources_parse(total, "*", &all, NULL), 0);
    assert_int_equal(mu_resources_parse(used, "*", &taken, NULL), 0);
    mst_room_add(r, name, &all, &taken);
    mu_resources_release(&all);
    mu_resources_release(&taken);
}

static void the_missing_resource_is_named_with_the_best_host(void **state)
{
    static const struct {
        int64_t cpus, mem;
        uint32_t gpus;
        const char *text; /* "": there is room */
    } cases[] = {
        {1000, GB, 0, ""},
        {1000, 8 * GB, 0,
         "memory: an instance needs 8 GB, but no host has more than 5 GB free (b)"},
        {1000, 99 * GB, 0,
         "memory: an instance needs 99 GB, but the largest host has only 16 GB (b)"},
        {3500, GB, 0,
         "CPUs: an instance needs 3.5, but no host has more than 3 free (a)"},
        {5000, 99 * GB, 0,
         "CPUs: an instance needs 5, but the largest host has only 4 (a)"},
        {3000, 5 * GB, 0,
         "no single host has 3 CPUs and 5 GB of memory free at the same time"},
        {100, GB, 1, "GPUs: an instance needs 1, but the largest host has only 0 (a)"},
    };
    struct mst_room room = {0};
    (void)state;
    add_host(&room, "a", "cpus:4;mem:8192", "cpus:1;mem:7168");
    add_host(&room, "b", "cpus:2;mem:16384", "mem:11264");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_app *app = mu_app_create();
        struct mu_buf out;
        app->cpus_milli = cases[i].cpus;
        app->mem_milli = cases[i].mem;
        app->gpus = cases[i].gpus;
        mu_buf_init(&out, 1000);
        /* The second call returns the cached answer of the first call. */
        for (int twice = 0; twice < 2; twice++) {
            mu_buf_clear(&out);
            assert_int_equal(mst_room_explain(&room, app, &out),
                             cases[i].text[0] != '\0');
            assert_string_equal(mu_buf_str(&out), cases[i].text);
        }
        mu_buf_release(&out);
        mu_app_unref(app);
    }
    mst_room_release(&room);
}

static void resources_that_fit_only_on_different_hosts_are_named(void **state)
{
    static const struct {
        int64_t cpus, mem, disk;
        uint32_t gpus;
        const char *amounts;
    } cases[] = {
        {1000, GB, 50 * GB, 1, "50 GB of disk and 1 GPU"},
        {3000, GB, 0, 2, "3 CPUs and 2 GPUs"},
        {1000, 12 * GB, 50 * GB, 0, "12 GB of memory and 50 GB of disk"},
        {3000, 12 * GB, 50 * GB, 2, "3 CPUs, 12 GB of memory, 50 GB of disk and 2 GPUs"},
    };
    struct mst_room room = {0};
    (void)state;
    add_host(&room, "a", "cpus:4;mem:8192;disk:102400", "mem:1024");
    add_host(&room, "b", "cpus:2;mem:16384;disk:10240;gpus:2", "mem:1024");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_app *app = mu_app_create();
        struct mu_buf out, expected;
        app->cpus_milli = cases[i].cpus;
        app->mem_milli = cases[i].mem;
        app->disk_milli = cases[i].disk;
        app->gpus = cases[i].gpus;
        mu_buf_init(&out, 1000);
        mu_buf_init(&expected, 1000);
        (void)mu_buf_printf(&expected, "no single host has %s free at the same time",
                            cases[i].amounts);
        assert_true(mst_room_explain(&room, app, &out));
        assert_string_equal(mu_buf_str(&out), mu_buf_str(&expected));
        mu_buf_release(&expected);
        mu_buf_release(&out);
        mu_app_unref(app);
    }
    mst_room_release(&room);
}

static void without_hosts_that_take_tasks_the_reason_says_why(void **state)
{
    struct mst_room room = {0};
    struct mu_app *app = mu_app_create();
    struct mu_buf out;
    (void)state;
    mu_buf_init(&out, 1000);
    assert_true(mst_room_explain(&room, app, &out));
    assert_string_equal(mu_buf_str(&out), "no agent that takes tasks is connected");
    room.closed_host = "h1";
    room.closed_why = "its disk is full";
    mu_buf_clear(&out);
    assert_true(mst_room_explain(&room, app, &out));
    assert_string_equal(mu_buf_str(&out), "no host takes tasks (h1: its disk is full)");
    room.drained_host = "h2";
    mu_buf_clear(&out);
    assert_true(mst_room_explain(&room, app, &out));
    assert_non_null(
        strstr(mu_buf_str(&out), "; h2 is drained ('muster node undrain h2'"));
    (void)mu_app_add_disk(app);
    assert_false(mst_room_explain(&room, app, &out));
    mu_buf_release(&out);
    mu_app_unref(app);
    mst_room_release(&room);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sizes_have_a_fitting_unit_and_are_rounded_down),
        cmocka_unit_test(time_spans_are_rounded_up),
        cmocka_unit_test(numbers_have_at_most_two_decimals),
        cmocka_unit_test(the_missing_resource_is_named_with_the_best_host),
        cmocka_unit_test(resources_that_fit_only_on_different_hosts_are_named),
        cmocka_unit_test(without_hosts_that_take_tasks_the_reason_says_why),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
