/* FrameworkInfo, as schedulers send it. */
#include "unit/mesos_messages/kit.h"

#include "mesos/framework.h"

static struct mu_framework_info read_info(const char *json)
{
    struct mu_framework_info f;
    ProtobufCMessage *m = read_json(&mesos__v1__framework_info__descriptor, json);
    mesos_framework_read((Mesos__V1__FrameworkInfo *)m, &f);
    mesos_message_destroy(m);
    return f;
}

static void framework_info_keeps_all_members_when_read_and_written(void **state)
{
    (void)state;
    static const char json[] =
        "{\"user\":\"ann\",\"name\":\"jobs\",\"id\":{\"value\":\"f-1\"},"
        "\"failover_timeout\":2.5,\"checkpoint\":true,\"hostname\":\"h\","
        "\"principal\":\"p\",\"webui_url\":\"http://h/\",\"capabilities\":["
        "{\"type\":\"PARTITION_AWARE\"},{\"type\":\"MULTI_ROLE\"}],"
        "\"labels\":{\"labels\":[{\"key\":\"a\",\"value\":\"b\"}]},"
        "\"roles\":[\"x\",\"y/z\"]}";
    struct mu_framework_info f = read_info(json);
    assert_null(f.role);
    assert_int_equal(f.failover_timeout_ms, 2500);
    Mesos__V1__FrameworkInfo *back = mesos_framework_create(&f);
    assert_json(&back->base, json);
    mesos_message_destroy(&back->base);
    mu_framework_info_release(&f);
}

static void the_role_is_null_unless_the_scheduler_sent_a_role(void **state)
{
    (void)state;
    struct mu_framework_info f = read_info("{\"user\":\"\",\"name\":\"\"}");
    assert_null(f.role);
    mu_framework_info_release(&f);
    f = read_info("{\"user\":\"\",\"name\":\"\",\"role\":\"dev\"}");
    assert_string_equal(f.role, "dev");
    mu_framework_info_release(&f);
}

static void
a_negative_timeout_becomes_zero_and_unknown_capabilities_are_ignored(void **state)
{
    (void)state;
    struct mu_framework_info f = read_info(
        "{\"user\":\"\",\"name\":\"\",\"failover_timeout\":-1,\"capabilities\":["
        "{\"type\":\"TIME_TRAVEL\"},{},{\"type\":\"GPU_RESOURCES\"}]}");
    assert_int_equal(f.failover_timeout_ms, 0);
    assert_int_equal(f.capabilities, MU_CAP_GPU_RESOURCES | MU_CAP_MESOS);
    mu_framework_info_release(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(framework_info_keeps_all_members_when_read_and_written),
        cmocka_unit_test(the_role_is_null_unless_the_scheduler_sent_a_role),
        cmocka_unit_test(
            a_negative_timeout_becomes_zero_and_unknown_capabilities_are_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
