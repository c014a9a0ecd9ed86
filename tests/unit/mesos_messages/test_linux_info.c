/* linux_info and rlimit_info of a ContainerInfo, and which agents can enforce them. */
#include "kit.h"

#include "containers/linux_info.h"
#include "domain/linux_info.h"
#include "domain/message.h"
#include "mesos/linux_info.h"

static int
read_parameters(const char *json, struct mu_container_info *out, struct mu_error *err)
{
    Mesos__V1__ContainerInfo *m =
        (void *)read_json(&mesos__v1__container_info__descriptor, json);
    *out = (struct mu_container_info){.type = (uint32_t)m->type,
                                      .privileged =
                                          m->docker != NULL && m->docker->privileged};
    int status = mesos_linux_info_read(m, out, err);
    mesos_message_destroy(&m->base);
    return status;
}

/* `expected` has all parameters, or the beginning of the error. */
static const struct {
    const char *json, *expected;
} settings[] = {
    {"{\"type\":\"MESOS\",\"mesos\":{}}", ""},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"linux_info\":{\"bounding_capabilities\":{\"capabilities\":[\"KILL\","
     "\"NET_RAW\"]},"
     "\"effective_capabilities\":{\"capabilities\":[\"KILL\"]},"
     "\"share_pid_namespace\":true,\"seccomp\":{\"unconfined\":true},"
     "\"ipc_mode\":\"PRIVATE\",\"shm_size\":5},"
     "\"rlimit_info\":{\"rlimits\":[{\"type\":\"RLMT_CORE\"},"
     "{\"type\":\"RLMT_NOFILE\",\"hard\":9,\"soft\":8}]}}",
     "effective_capabilities=KILL bounding_capabilities=KILL,NET_RAW "
     "seccomp_unconfined=true ipc_mode=PRIVATE shm_size=5 share_pid_namespace=true "
     "rlimit=core=-1:-1 rlimit=nofile=8:9 "},
    {"{\"type\":\"DOCKER\",\"docker\":{\"image\":\"a\"},"
     "\"linux_info\":{\"bounding_capabilities\":{\"capabilities\":[\"KILL\","
     "\"NET_RAW\"]},"
     "\"effective_capabilities\":{\"capabilities\":[\"KILL\"]},"
     "\"share_pid_namespace\":true,\"seccomp\":{\"unconfined\":true},"
     "\"ipc_mode\":\"PRIVATE\",\"shm_size\":5},"
     "\"rlimit_info\":{\"rlimits\":[{\"type\":\"RLMT_CORE\"},"
     "{\"type\":\"RLMT_NOFILE\",\"hard\":9,\"soft\":8}]}}",
     "cap-drop=ALL cap-add=KILL security-opt=seccomp=unconfined ipc=private "
     "shm-size=5m pid=host ulimit=core=-1:-1 ulimit=nofile=8:9 "},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"linux_info\":{\"capability_info\":{}}}",
     "effective_capabilities= "},
    {"{\"type\":\"DOCKER\",\"docker\":{\"image\":\"a\"},"
     "\"linux_info\":{\"bounding_capabilities\":{},"
     "\"ipc_mode\":\"SHARE_PARENT\",\"share_pid_namespace\":false}}",
     "cap-drop=ALL ipc=host "},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"linux_info\":{\"capability_info\":{},"
     "\"effective_capabilities\":{}}}",
     "Only one of"},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"linux_info\":{\"bounding_capabilities\":{},"
     "\"effective_capabilities\":{\"capabilities\":[\"KILL\"]}}}",
     "'bounding_capabilities' must contain"},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"linux_info\":{\"bounding_capabilities\":{\"capabilities\":[\"UNKNOWN\"]}}}",
     "'linux_info' has an unknown"},
    {"{\"type\":\"DOCKER\",\"docker\":{\"image\":\"a\",\"privileged\":true},"
     "\"linux_info\":{\"bounding_capabilities\":{}}}",
     "Docker cannot limit"},
    {"{\"type\":\"DOCKER\",\"docker\":{\"image\":\"a\"},"
     "\"linux_info\":{\"seccomp\":{\"profile_name\":\"p\"}}}",
     "Docker does not know"},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"linux_info\":{\"seccomp\":{\"profile_name\":\"p\","
     "\"unconfined\":true}}}",
     "'seccomp' cannot have both"},
    {"{\"type\":\"MESOS\",\"mesos\":{},\"linux_info\":{\"shm_size\":1}}",
     "'shm_size' must be"},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"linux_info\":{\"ipc_mode\":\"UNKNOWN\"}}",
     "'ipc_mode' must be"},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"rlimit_info\":{\"rlimits\":[{\"soft\":1,\"hard\":1}]}}",
     "Each rlimit needs"},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"rlimit_info\":{\"rlimits\":[{\"type\":\"RLMT_AS\"},"
     "{\"type\":\"RLMT_AS\"}]}}",
     "Each rlimit needs"},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"rlimit_info\":{\"rlimits\":[{\"type\":\"RLMT_AS\",\"hard\":1}]}}",
     "The rlimit RLMT_AS needs"},
    {"{\"type\":\"MESOS\",\"mesos\":{},"
     "\"rlimit_info\":{\"rlimits\":[{\"type\":\"RLMT_AS\",\"hard\":1,"
     "\"soft\":2}]}}",
     "The rlimit RLMT_AS needs"},
};

static void settings_become_parameters_or_are_refused(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
        struct mu_container_info c;
        struct mu_error err = {0};
        struct mu_buf text;
        mu_buf_init(&text, 1024);
        if (read_parameters(settings[i].json, &c, &err) < 0) {
            assert_string_not_equal(settings[i].expected, "");
            mu_buf_printf(&text, "%.*s", (int)strlen(settings[i].expected), err.text);
            mu_pairs_release(&c.parameters);
        }
        for (size_t k = 0; k < c.parameters.count; k++) {
            mu_buf_printf(&text, "%s=%s ", c.parameters.v[k].key,
                          c.parameters.v[k].value);
        }
        assert_string_equal(mu_buf_str(&text), settings[i].expected);
        mu_buf_release(&text);
        mu_pairs_release(&c.parameters);
    }
}

static void assert_written(const struct mu_pairs *parameters, const char *expected)
{
    Mesos__V1__ContainerInfo *m =
        mesos_message_create(&mesos__v1__container_info__descriptor);
    m->type = MESOS__V1__CONTAINER_INFO__TYPE__MESOS;
    mesos_linux_info_write(parameters, m);
    assert_json(&m->base, expected);
    mesos_message_destroy(&m->base);
}

static void parameters_are_written_as_they_were_read(void **state)
{
    (void)state;
    static const char *const rows[] = {
        ("{\"type\":\"MESOS\","
         "\"linux_info\":{\"bounding_capabilities\":{\"capabilities\":[\"KILL\","
         "\"NET_RAW\"]},"
         "\"effective_capabilities\":{\"capabilities\":[\"KILL\"]},"
         "\"share_pid_namespace\":true,\"seccomp\":{\"unconfined\":true},"
         "\"ipc_mode\":\"PRIVATE\",\"shm_size\":5,"
         "\"share_cgroups\":true},"
         "\"rlimit_info\":{\"rlimits\":[{\"type\":\"RLMT_CORE\"},"
         "{\"type\":\"RLMT_NOFILE\",\"hard\":9,\"soft\":8}]}}"),
        ("{\"type\":\"MESOS\","
         "\"rlimit_info\":{\"rlimits\":[{\"type\":\"RLMT_CORE\"},"
         "{\"type\":\"RLMT_NOFILE\",\"hard\":9,\"soft\":8}]}}"),
        ("{\"type\":\"MESOS\","
         "\"linux_info\":{\"seccomp\":{\"profile_name\":\"p\"},"
         "\"ipc_mode\":\"SHARE_PARENT\","
         "\"share_cgroups\":true}}"),
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_container_info c;
        assert_int_equal(read_parameters(rows[i], &c, NULL), 0);
        assert_written(&c.parameters, rows[i]);
        /* The definition of an older version goes on running as it did. */
        mu_pairs_add(&c.parameters, PLUG_MAY_RUN_UNCONFINED, "true");
        assert_written(&c.parameters, "{\"type\":\"MESOS\"}");
        mu_pairs_release(&c.parameters);
    }
}

static void only_agents_that_enforce_a_setting_get_it(void **state)
{
    (void)state;
    static const uint32_t agents[] = {MU_ABILITIES, MU_ABILITIES | MU_LACKS_ROOT,
                                      MU_ABILITIES | MU_LACKS_CONFINEMENT};
    static const struct {
        const char *key, *value;
        const char *fits; /* one letter for each agent */
    } rows[] = {
        {PLUG_SECCOMP_UNCONFINED, "true", "yyy"},
        {PLUG_EFFECTIVE_CAPABILITIES, "", "ynn"},
        {PLUG_BOUNDING_CAPABILITIES, "KILL", "ynn"},
        {"web/" PLUG_SECCOMP_PROFILE, "p", "yyn"},
        {PLUG_SECCOMP_PROFILE, "p", "yyn"},
        {PLUG_RLIMIT, "core=0:0", "yyn"},
        {PLUG_IPC_MODE, PLUG_IPC_PRIVATE, "ynn"},
        {PLUG_IPC_MODE, PLUG_IPC_SHARE_PARENT, "yyn"},
        {PLUG_SHARE_PID, "true", "yyn"},
        {PLUG_SHARE_PID, "false", "ynn"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_pairs p = {0};
        char fits[6] = "";
        mu_pairs_add(&p, rows[i].key, rows[i].value);
        for (size_t k = 0; k < sizeof(agents) / sizeof(agents[0]); k++) {
            fits[k] = linux_info_obstacle(&p, agents[k]) == NULL ? 'y' : 'n';
        }
        assert_string_equal(fits, rows[i].fits);
        mu_pairs_add(&p, PLUG_MAY_RUN_UNCONFINED, "true");
        assert_null(linux_info_obstacle(&p, 0));
        mu_pairs_release(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(settings_become_parameters_or_are_refused),
        cmocka_unit_test(parameters_are_written_as_they_were_read),
        cmocka_unit_test(only_agents_that_enforce_a_setting_get_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
