/* When kept volumes go, and what a restarted agent does with their records.
 * tests/integration/kept_volumes.py fills a real disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <unistd.h>

#include "agent/driver/disk/keeper.h"
#include "agent/driver/disk/kept_store.h"
#include "base/alloc.h"
#include "codec/kept_json.h"
#include "lib/test_host.h"
#include "system/file.h"

#define HOUR INT64_C(3600000)
#define GB (UINT64_C(1) << 30)

static void a_wrong_clock_destroys_nothing_early(void **state)
{
    (void)state;
    static const struct {
        bool is_inherited;
        int64_t known_ms, wall_ms; /* since it was seen; since it was kept */
        bool is_due;
    } cases[] = {
        {false, 71 * HOUR, 71 * HOUR, false}, {false, 72 * HOUR, 72 * HOUR, true},
        {false, HOUR, 9000 * HOUR, false},    {false, 72 * HOUR, -9000 * HOUR, true},
        {true, HOUR, 71 * HOUR, false},       {true, HOUR, 72 * HOUR, true},
        {true, 60000, 9000 * HOUR, false},    {true, 72 * HOUR, -9000 * HOUR, true},
    };
    const struct kept_volume k = {.kept_ms = 10000 * HOUR, .retention_ms = 72 * HOUR};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const struct mu_now now = {500 + (uint64_t)cases[i].known_ms,
                                   k.kept_ms + cases[i].wall_ms};
        assert_int_equal(kept_is_due(&k, 500, cases[i].is_inherited, now),
                         cases[i].is_due);
    }
}

static void a_disk_is_short_only_if_little_is_free(void **state)
{
    (void)state;
    assert_false(kept_disk_is_short(10 * GB, GB / 2 + 1, 0, 0));
    assert_true(kept_disk_is_short(10 * GB, GB / 4, 0, 0));
    assert_false(kept_disk_is_short(1000 * GB, 2 * GB, 1000000, 20000));
    assert_true(kept_disk_is_short(1000 * GB, 500 * GB, 1000000, 9000));
    assert_false(kept_disk_is_short(0, 0, 0, 0));
}

static void a_bad_report_is_refused(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "",
        "{\"volumes\":[1]}",
        "{\"volumes\":[{\"id\":\"../x\",\"app\":\"/a\",\"path\":\"d\"}]}",
        "{\"volumes\":[{\"id\":\"a\",\"app\":\"/a\",\"path\":\"d\",\"source\":1}]}",
        ("{\"volumes\":[{\"id\":\"a\",\"app\":\"/a\",\"path\":\"d\","
         "\"source\":3,\"root\":\"/\"}]}"),
    };
    for (size_t i = 0; i < MU_COUNT_OF(bad); i++) {
        struct kept_report r;
        struct mu_error err;
        assert_true(kept_report_decode(bad[i], strlen(bad[i]), &r, &err) < 0);
    }
}

static char *put(const char *work_dir, const char *id, uint64_t retention_ms)
{
    struct kept_volume k = {.id = mu_xstrdup(id),
                            .app_id = mu_xstrdup("/db"),
                            .container_path = mu_xstrdup("data"),
                            .retention_ms = retention_ms};
    struct mu_error err;
    char *data = kept_store_data(work_dir, &k);
    assert_int_equal(kept_store_write(work_dir, &k, &err), 0);
    assert_int_equal(file_make_dirs(data, 0755, &err), 0);
    kept_volume_release(&k);
    return data;
}

struct watch {
    const struct test_host *th;
    bool is_done; /* only one record is left */
};

static void look(void *arg)
{
    struct watch *w = arg;
    struct mu_strings names = {0};
    kept_store_list(w->th->work_dir, &names);
    w->is_done = names.count == 1;
    mu_strings_release(&names);
    if (!w->is_done) {
        (void)w->th->host->timer_start(w->th->host, 10, look, w);
    }
}

static void ignore(void *arg, const void *row)
{
    (void)arg;
    (void)row;
}

static void a_restarted_agent_ends_what_the_last_one_began(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    struct mu_error err;
    mu_auto_free char *stays = put(th->work_dir, "stays", HOUR);
    mu_auto_free char *expires = put(th->work_dir, "expires", 1);
    mu_auto_free char *condemned = put(th->work_dir, "condemned", HOUR);
    mu_auto_free char *deleted = put(th->work_dir, "deleted", HOUR);
    assert_int_equal(kept_store_condemn(th->work_dir, "condemned", &err), 0);
    struct agent *machine =
        agent_create(&(struct agent_config){.work_dir = th->work_dir});
    struct keeper *k = keeper_create(th->host, th->work_dir, 0, machine, NULL);
    keeper_start(k);
    assert_int_equal(keeper_query(k, "condemned", ignore, NULL), 0);
    assert_int_equal(keeper_delete(k, "deleted", &err), 0);
    assert_int_equal(keeper_delete(k, "deleted", &err), MU_E_NOT_FOUND);
    struct watch w = {.th = th};
    look(&w);
    assert_true(test_host_run_until(th, &w.is_done, TEST_LIMIT_MS));
    assert_int_equal(keeper_query(k, "stays", ignore, NULL), 1);
    assert_int_equal(access(stays, F_OK), 0);
    assert_true(access(expires, F_OK) < 0 && access(condemned, F_OK) < 0 &&
                access(deleted, F_OK) < 0);
    keeper_stop(k);
    test_host_close(th);
    keeper_destroy(k);
    agent_destroy(machine);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wrong_clock_destroys_nothing_early),
        cmocka_unit_test(a_disk_is_short_only_if_little_is_free),
        cmocka_unit_test(a_bad_report_is_refused),
        cmocka_unit_test(a_restarted_agent_ends_what_the_last_one_began),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
