/* The scan of an agent's volumes. A mock host lets the test choose when the worker runs.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "kit/alloc.h"
#include "lib/test_host.h"
#include "volume_gauge.h"

static struct {
    struct test_host *th;
    mu_cb work, done;
    void *arg;
} mock;

static int hold_work(const struct mu_host *host, mu_cb work, mu_cb done, void *arg)
{
    (void)host;
    mock.work = work;
    mock.done = done;
    mock.arg = arg;
    return 0;
}

static uint64_t fixed_time(const struct mu_host *host)
{
    (void)host;
    return 0;
}

static int query_agent(
    const struct mu_core *core, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)core;
    (void)key;
    assert_int_equal(type, MU_Q_LOCAL_AGENT);
    cb(arg, &(struct mu_agent_row){.work_dir = mock.th->work_dir});
    return 1;
}

/* Scan a work directory with one volume, and return how many volumes the gauge reports.
 */
static size_t count_scanned_volumes(bool stops_first)
{
    mock.th = test_host_open();
    const char *const directories[] = {"", "/roles", "/roles/apps", "/roles/apps/data",
                                       NULL};
    for (size_t i = 0; directories[i] != NULL; i++) {
        mu_auto_free char *path =
            plug_format("%s/volumes%s", mock.th->work_dir, directories[i]);
        assert_int_equal(mkdir(path, 0700), 0);
    }
    const struct mu_host host = {.work = hold_work, .now_ms = fixed_time};
    const struct mu_core core = {.query = query_agent};
    struct plug_jobs jobs = {.host = &host};
    struct sup_volume_gauge gauge = {0};
    struct sup_volumes reported = {0};

    sup_volume_gauge_poll(&gauge, &core, &jobs, &reported);
    gauge.is_stopping = stops_first;
    mock.work(mock.arg);
    mock.done(mock.arg);
    sup_volume_gauge_poll(&gauge, &core, &jobs, &reported);
    assert_int_equal(jobs.count, 0);

    size_t count = reported.list.count;
    sup_volumes_release(&reported);
    sup_volumes_release(&gauge.latest);
    test_host_close(mock.th);
    return count;
}

static void a_finished_scan_reports_the_volume(void **state)
{
    (void)state;
    assert_int_equal(count_scanned_volumes(false), 1);
}

/* With LeakSanitizer, this test also checks that the unread directory tree is freed. */
static void a_scan_that_stops_at_once_reports_nothing(void **state)
{
    (void)state;
    assert_int_equal(count_scanned_volumes(true), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_finished_scan_reports_the_volume),
        cmocka_unit_test(a_scan_that_stops_at_once_reports_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
