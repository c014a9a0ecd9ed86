/* The verdicts that depend on agents and approvals, and the names of settings. */
#include "unit/base/cm.h"

#include "interfaces/approvals.h"
#include "kit/alloc.h"
#include "rights/settings.h"
#include "rights/verdict.h"

static struct {
    bool is_loading, may_change, is_on_mesos;
} world;

static int
query(const struct mu_core *core, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)core, (void)type, (void)key, (void)cb, (void)arg;
    return world.is_on_mesos ? MU_E_UNSUPPORTED : 0;
}

static enum plug_approval find(void *instance, const char *app_id, const char *setting)
{
    (void)instance, (void)setting;
    return world.is_loading                   ? PLUG_APPROVALS_NOT_LOADED
           : strcmp(app_id, "/shop/web") == 0 ? PLUG_APPROVED
                                              : PLUG_NOT_APPROVED;
}

static const void *
find_interface(const struct mu_host *h, const char *name, void **out_instance)
{
    static const struct plug_approval_calls calls = {sizeof(calls), find};
    (void)h, (void)name, (void)out_instance;
    return &calls;
}

static bool may(const struct mu_host *h,
                const char *principal,
                enum mu_action action,
                const char *object)
{
    (void)h, (void)principal, (void)action, (void)object;
    return world.may_change;
}

static int verdict_on_mount(const char *id, bool is_job, const char *host_path)
{
    const struct mu_host host = {.find_interface = find_interface, .may = may};
    const struct mu_core core = {.query = query};
    const struct plug_viewer v = {.host = &host, .core = &core};
    struct mu_app app = {.holds_only = true};
    (void)mu_volumes_add(&app.volumes, "/x", host_path, false);
    int status =
        plug_verdict(&(struct plug_case){.v = &v, .id = id, .is_job = is_job}, &app);
    mu_volumes_release(&app.volumes);
    return status;
}

static void a_path_may_lead_into_a_volume_but_not_out_of_it(void **state)
{
    (void)state;
    assert_int_equal(verdict_on_mount("/shop/db", false, "data/sub"), 0);
    assert_int_equal(verdict_on_mount("/shop/db", false, "data/."), 0);
    assert_int_equal(verdict_on_mount("/shop/db", false, "data/../.."), 403);
    world.is_on_mesos = true;
    assert_int_equal(verdict_on_mount("/shop/db", false, "data/sub"), 403);
    assert_int_equal(verdict_on_mount("/shop/db", false, "data/."), 0);
    world.is_on_mesos = false;
}

static void an_approval_covers_its_service_and_the_copies_of_it(void **state)
{
    (void)state;
    assert_int_equal(verdict_on_mount("/shop/web", false, "/srv"), 403);
    world.may_change = true;
    assert_int_equal(verdict_on_mount("/shop/web", false, "/srv"), 0);
    assert_int_equal(verdict_on_mount("/shop/web", false, "/srv:ro"), 403);
    assert_int_equal(verdict_on_mount("/shop/web-run-a", true, "/srv"), 0);
    assert_int_equal(verdict_on_mount("/shop/web-pre-start-1", true, "/srv"), 0);
    assert_int_equal(verdict_on_mount("/shop/web-run-a", false, "/srv"), 403);
    assert_int_equal(verdict_on_mount("/shop/web-runner", true, "/srv"), 403);
    world.is_loading = true;
    assert_int_equal(verdict_on_mount("/shop/web", false, "/srv"), 503);
}

static void a_mount_with_more_members_is_another_setting(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"type=volume,target=/a,source=old", "volumes=old"},
        {"type=volume,target=/a,source=old,readonly", "volumes=old:ro"},
        {"type=volume,target=/a,source=old,type=bind", "driver_opts=old,type=bind"},
        {"type=volume,target=/a,source=old,volume-opt=o=password=a", "driver_opts="},
        {"type=bind,source=/,target=/a", "parameter=mount=type=bind,source=/,target=/a"},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(cases); i++) {
        mu_auto_free char *setting = plug_setting_of_parameter("mount", cases[i][0]);
        assert_string_equal(setting, cases[i][1]);
    }
}

static void a_group_has_only_its_own_container_names(void **state)
{
    (void)state;
    assert_true(plug_is_own_container_name("/shop/db", "shop"));
    assert_true(plug_is_own_container_name("/my-shop/db", "my_shop-db"));
    assert_false(plug_is_own_container_name("/shop/db", "sho"));
    assert_false(plug_is_own_container_name("/shop/db", "shopping"));
    assert_false(plug_is_own_container_name("/shop/db", "shop-eu-db"));
    assert_false(plug_is_own_container_name("/db", "_db"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_path_may_lead_into_a_volume_but_not_out_of_it),
        cmocka_unit_test(an_approval_covers_its_service_and_the_copies_of_it),
        cmocka_unit_test(a_mount_with_more_members_is_another_setting),
        cmocka_unit_test(a_group_has_only_its_own_container_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
