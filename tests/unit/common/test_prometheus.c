/* Tests of Prometheus' text format: metric names, the escaping of labels, and values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "views/prometheus.h"

static bool
may(const struct mu_host *h, const char *principal, enum mu_action a, const char *object)
{
    (void)h;
    (void)principal;
    (void)a;
    (void)object;
    return true;
}

static const char *write_host(struct mu_buf *out, const struct mu_host *host)
{
    struct plug_viewer v;
    plug_viewer_init_all(&v, host, NULL);
    mu_buf_init(out, 4096);
    plug_prom_host(out, &v);
    return mu_buf_str(out);
}

static void each(const struct mu_host *h,
                 void (*cb)(void *arg, const char *name, double value),
                 void *arg)
{
    (void)h;
    cb(arg, "master/tasks_running", 3);
    cb(arg, "1.of.counter", 0.5);
}

static void metric_names_become_valid_prometheus_names(void **state)
{
    (void)state;
    const struct mu_host host = {.metrics_each = each, .may = may};
    struct mu_buf out;
    assert_string_equal(
        write_host(&out, &host),
        "# HELP master_tasks_running Tasks that are in this state, or have ended in it.\n"
        "# TYPE master_tasks_running gauge\nmaster_tasks_running 3\n"
        "# TYPE __of_counter counter\n__of_counter 0.5\n");
    mu_buf_release(&out);
}

static void each_of_frameworks(const struct mu_host *h,
                               void (*cb)(void *arg, const char *name, double value),
                               void *arg)
{
    (void)h;
    cb(arg, "allocator/mesos/quota/roles/dev/resources/cpus/limit", 2);
    cb(arg, "frameworks/a/b/messages_received", 7);
    cb(arg, "master/frameworks/f/1/calls", 5);
    cb(arg, "master/frameworks/f/1/calls/accept", 3);
    cb(arg, "master/frameworks/f/1/calls/kill", 2);
    cb(arg, "master/frameworks/f/1/roles/calls/x/suppressed", 1);
    cb(arg, "master/frameworks/g%22/2/calls", 9);
    cb(arg, "master/frameworks_active", 2);
    cb(arg, "traffic/apps//shop/web/requests_total", 4);
}

/* Prometheus refuses an answer in which the samples of a metric are not together. */
static void frameworks_and_roles_become_labels(void **state)
{
    (void)state;
    const struct mu_host host = {.metrics_each = each_of_frameworks, .may = may};
    struct mu_buf out;
    assert_string_equal(
        write_host(&out, &host),
        "# HELP master_frameworks_active Frameworks that are in this state.\n"
        "# TYPE master_frameworks_active gauge\nmaster_frameworks_active 2\n"
        "# HELP allocator_mesos_quota_roles_resources_limit Amount that the role's quota "
        "allows.\n"
        "# TYPE allocator_mesos_quota_roles_resources_limit gauge\n"
        "allocator_mesos_quota_roles_resources_limit{role=\"dev\",resource=\"cpus\"} 2\n"
        "# HELP frameworks_messages_received Messages of all frameworks with this "
        "principal.\n"
        "# TYPE frameworks_messages_received gauge\n"
        "frameworks_messages_received{principal=\"a/b\"} 7\n"
        "# HELP master_frameworks_calls Calls that the framework has made.\n"
        "# TYPE master_frameworks_calls gauge\n"
        "master_frameworks_calls{framework=\"f\",framework_id=\"1\"} 5\n"
        "master_frameworks_calls{framework=\"g%22\",framework_id=\"2\"} 9\n"
        "# HELP master_frameworks_calls_by_type Calls that the framework has made.\n"
        "# TYPE master_frameworks_calls_by_type gauge\n"
        "master_frameworks_calls_by_type{framework=\"f\",framework_id=\"1\",type="
        "\"accept\"} 3\n"
        "master_frameworks_calls_by_type{framework=\"f\",framework_id=\"1\",type="
        "\"kill\"} 2\n"
        "# HELP master_frameworks_roles_suppressed 1 if the framework wants no offers "
        "for the role.\n"
        "# TYPE master_frameworks_roles_suppressed gauge\n"
        "master_frameworks_roles_suppressed{framework=\"f\",framework_id=\"1\",role="
        "\"calls/x\"} 1\n"
        "# HELP traffic_apps_requests_total HTTP requests that this host has had for the "
        "app.\n"
        "# TYPE traffic_apps_requests_total counter\n"
        "traffic_apps_requests_total{app=\"/shop/web\"} 4\n");
    mu_buf_release(&out);
}

static void special_characters_in_labels_are_escaped(void **state)
{
    (void)state;
    const struct plug_prom_label labels[] = {{"app", "/a"},
                                             {"host", "a\"b\\c\nd\xc3\xa4"}};
    struct mu_buf out;
    mu_buf_init(&out, 4096);
    plug_prom_gauge(&out, "x", "Some help.");
    plug_prom_sample(&out, "x", labels, 2, 1.25);
    plug_prom_sample(&out, "x", NULL, 0, 1e12);
    assert_string_equal(mu_buf_str(&out),
                        "# HELP x Some help.\n# TYPE x gauge\n"
                        "x{app=\"/a\",host=\"a\\\"b\\\\c\\nd\xc3\xa4\"} 1.25\n"
                        "x 1000000000000\n");
    mu_buf_release(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(metric_names_become_valid_prometheus_names),
        cmocka_unit_test(frameworks_and_roles_become_labels),
        cmocka_unit_test(special_characters_in_labels_are_escaped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
