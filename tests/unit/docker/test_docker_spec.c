/* How a task becomes the body of "create container": the expected bodies, and what is
 * refused. */
#include "docker_kit.h"

#include "base/alloc.h"
#include "engine/codec_private.h"

/* The parts of the body that every container has. The expected bodies are sorted by
 * key. */
#define ENV                                                                              \
    "\"MESOS_SANDBOX=/mnt/mesos/"                                                        \
    "sandbox\",\"MESOS_CONTAINER_NAME=mesos-c0ffee00-1111-4222-8333-444444444444\""
#define SANDBOX                                                                          \
    "{\"Source\":\"/sandboxes/one\",\"Target\":\"/mnt/mesos/"                            \
    "sandbox\",\"Type\":\"bind\"}"

static int setup(void **state)
{
    struct docker_task *t = MU_NEW(struct docker_task);
    docker_task_open(t);
    *state = t;
    return 0;
}

static int teardown(void **state)
{
    docker_task_close(*state);
    free(*state);
    return 0;
}

static void assert_body(const struct docker_task *t, const char *wanted)
{
    mu_auto_free char *body = docker_task_body(t, &docker_options);
    assert_string_equal(body, wanted);
}

static void
assert_member(const struct docker_task *t, const char *path, const char *wanted)
{
    mu_auto_free char *body = docker_task_body(t, &docker_options);
    mu_auto_free char *member = docker_json_member(body, path);
    if (strcmp(member, wanted) != 0) {
        fail_msg("%s:\n got  %s\n want %s\n in %s", path, member, wanted, body);
    }
}

static void set_text(char **slot, const char *text)
{
    free(*slot);
    *slot = mu_xstrdup(text);
}

static void clear_command(struct docker_task *t)
{
    t->task->command.shell = false;
    t->task->command.has_value = false;
    set_text(&t->task->command.value, NULL);
}

static void
add_volume(struct docker_task *t, const char *inside, const char *outside, bool ro)
{
    struct mu_volumes *volumes = &t->task->container.volumes;
    volumes->v = mu_xrealloc_array(volumes->v, volumes->count + 1, sizeof(volumes->v[0]));
    volumes->v[volumes->count++] =
        (struct mu_volume){.container_path = mu_xstrdup(inside),
                           .host_path = mu_xstrdup(outside),
                           .read_only = ro};
}

static void
add_port(struct docker_task *t, uint16_t outside, uint16_t inside, const char *protocol)
{
    struct mu_port_mappings *ports = &t->task->container.ports;
    ports->v = mu_xrealloc_array(ports->v, ports->count + 1, sizeof(ports->v[0]));
    ports->v[ports->count] =
        (struct mu_port_mapping){.host_port = outside, .container_port = inside};
    strcpy(ports->v[ports->count++].protocol, protocol);
}

/* ---- tests ---- */

static void the_example_app_of_2014_gives_the_expected_create_request(void **state)
{
    struct docker_task *t = *state;
    set_text(&t->task->command.value, "while sleep 10; do date -u +%T; done");
    mu_pairs_add(&t->env, "PORT", "31000");
    assert_body(
        t, "{\"Cmd\":[\"-c\",\"while sleep 10; do date -u +%T; done\"],"
           "\"Entrypoint\":[\"/bin/sh\"],"
           "\"Env\":[\"PORT=31000\"," ENV "],"
           "\"HostConfig\":{\"CpuShares\":307,\"Memory\":209715200,\"Mounts\":[" SANDBOX
           "],\"NetworkMode\":\"bridge\"},"
           "\"Image\":\"libmesos/ubuntu:latest\","
           "\"Labels\":{\"MESOS_TASK_ID\":\"ubuntu.1\",\"muster.agent\":\"/var/lib/"
           "muster\",\"muster.container_id\":\"c0ffee00-1111-4222-8333-444444444444\","
           "\"muster.framework_id\":\"f-0000\",\"muster.task_id\":\"ubuntu.1\"}}");
}

static void a_task_with_many_settings_gives_the_expected_create_request(void **state)
{
    struct docker_task *t = *state;
    struct mu_container_info *c = &t->task->container;
    clear_command(t);
    mu_strings_add(&t->task->command.args, "serve");
    mu_strings_add(&t->task->command.args, "--all");
    set_text(&c->image, "reg:5000/a/b@sha256:0123");
    set_text(&c->hostname, "web1");
    c->privileged = true;
    add_port(t, 31000, 80, "tcp");
    add_port(t, 31001, 80, "udp");
    add_volume(t, "/data", "/srv", true);
    mu_pairs_add(&c->parameters, "ulimit", "nofile=1024");
    mu_pairs_add(&c->parameters, "label", "team=web");
    mu_pairs_add(&c->parameters, "label", "muster.agent=forged");
    assert_body(
        t,
        "{\"Cmd\":[\"serve\",\"--all\"],\"Env\":[" ENV "],"
        "\"ExposedPorts\":{\"80/tcp\":{},\"80/udp\":{}},"
        "\"HostConfig\":{\"Binds\":[\"/srv:/"
        "data:ro\"],\"CpuShares\":307,\"Memory\":209715200,"
        "\"Mounts\":[" SANDBOX "],\"NetworkMode\":\"bridge\",\"PortBindings\":{"
        "\"80/tcp\":[{\"HostIp\":\"\",\"HostPort\":\"31000\"}],"
        "\"80/udp\":[{\"HostIp\":\"\",\"HostPort\":\"31001\"}]},\"Privileged\":true,"
        "\"Ulimits\":[{\"Hard\":1024,\"Name\":\"nofile\",\"Soft\":1024}]},"
        "\"Hostname\":\"web1\",\"Image\":\"reg:5000/a/b@sha256:0123\","
        "\"Labels\":{\"MESOS_TASK_ID\":\"ubuntu.1\",\"muster.agent\":\"/var/lib/muster\","
        "\"muster.container_id\":\"c0ffee00-1111-4222-8333-444444444444\","
        "\"muster.framework_id\":\"f-0000\",\"muster.task_id\":\"ubuntu.1\",\"team\":"
        "\"web\"}}");
}

static void an_image_without_tag_or_digest_is_the_latest(void **state)
{
    static const char *const cases[][2] = {
        {"busybox", "busybox:latest"},
        {"libmesos/ubuntu", "libmesos/ubuntu:latest"},
        {"busybox:1.36", "busybox:1.36"},
        {"reg:5000/a/b", "reg:5000/a/b:latest"},
        {"reg:5000/a/b:2", "reg:5000/a/b:2"},
        {"a@sha256:00", "a@sha256:00"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        mu_auto_free char *tagged = dkr_image_with_tag(cases[i][0]);
        assert_string_equal(tagged, cases[i][1]);
    }
}

static void commands_follow_the_rules_of_mesos(void **state)
{
    struct docker_task *t = *state;
    clear_command(t); /* the task has no command, so the image's command runs */
    assert_member(t, "Cmd", "");
    assert_member(t, "Entrypoint", "");
    t->task->command.has_value = true;
    set_text(&t->task->command.value, "prog");
    mu_strings_add(&t->task->command.args, "one");
    /* Arguments for the image's entrypoint. */
    assert_member(t, "Cmd", "[\"prog\",\"one\"]");
    assert_member(t, "Entrypoint", "");
    t->task->command.shell = true;
    assert_member(t, "Cmd", "[\"-c\",\"prog\"]");
    assert_member(t, "Entrypoint", "[\"/bin/sh\"]");
    mu_pairs_add(&t->task->container.parameters, "entrypoint", "/init");
    assert_member(t, "Entrypoint", "[\"/init\"]");
    t->task->command.has_value = false;
    assert_body(t, "error: a shell command without a value");
}

static void tiny_resources_are_raised_to_the_minimum_limits(void **state)
{
    struct docker_task *t = *state;
    struct dkr_spec_options cfs = docker_options;
    struct mu_error err;
    cfs.common.options.limits_cpus = true;
    mu_resources_release(&t->task->resources);
    assert_int_equal(
        mu_resources_parse("cpus:0.001;mem:1", "*", &t->task->resources, &err), 0);
    mu_auto_free char *body = docker_task_body(t, &cfs);
    mu_auto_free char *shares = docker_json_member(body, "HostConfig.CpuShares");
    mu_auto_free char *quota = docker_json_member(body, "HostConfig.CpuQuota");
    mu_auto_free char *period = docker_json_member(body, "HostConfig.CpuPeriod");
    mu_auto_free char *memory = docker_json_member(body, "HostConfig.Memory");
    assert_string_equal(shares, "2");
    assert_string_equal(quota, "1000");
    assert_string_equal(period, "100000");
    assert_string_equal(memory, "33554432");
}

static void the_cpus_parameter_replaces_the_cpu_quota(void **state)
{
    struct docker_task *t = *state;
    struct dkr_spec_options cfs = docker_options;
    cfs.common.options.limits_cpus = true;
    mu_pairs_add(&t->task->container.parameters, "cpus", "2");
    mu_auto_free char *body = docker_task_body(t, &cfs);
    mu_auto_free char *quota = docker_json_member(body, "HostConfig.CpuQuota");
    mu_auto_free char *nano = docker_json_member(body, "HostConfig.NanoCpus");
    assert_string_equal(quota, "");
    assert_string_equal(nano, "2000000000");
}

static void resources_that_are_not_given_set_no_limit(void **state)
{
    struct docker_task *t = *state;
    mu_resources_release(&t->task->resources);
    assert_member(t, "HostConfig.CpuShares", "");
    assert_member(t, "HostConfig.Memory", "");
}

static void network_modes_are_translated_to_the_engines_names(void **state)
{
    struct docker_task *t = *state;
    struct mu_container_info *c = &t->task->container;
    assert_member(t, "HostConfig.NetworkMode", "\"bridge\"");
    c->network = MU_NETWORK_HOST;
    assert_member(t, "HostConfig.NetworkMode", "\"host\"");
    c->network = 0;
    assert_member(t, "HostConfig.NetworkMode", "\"host\"");
    c->network = MU_NETWORK_NONE;
    assert_member(t, "HostConfig.NetworkMode", "\"none\"");
    c->network = MU_NETWORK_USER;
    assert_body(t, "error: network mode USER without a network name");
    set_text(&c->network_name, "weave");
    assert_member(t, "HostConfig.NetworkMode", "\"weave\"");
    /* The first of these parameters replaces the network mode. */
    mu_pairs_add(&c->parameters, "net", "other");
    mu_pairs_add(&c->parameters, "network", "third");
    assert_member(t, "HostConfig.NetworkMode", "\"other\"");
    c->network = 77;
    mu_pairs_release(&c->parameters);
    assert_body(t, "error: network mode 77 is not known");
}

static void port_mappings_need_a_network_and_a_port_of_the_task(void **state)
{
    struct docker_task *t = *state;
    struct mu_container_info *c = &t->task->container;
    add_port(t, 31009, 8080, "");
    assert_member(t, "HostConfig.PortBindings",
                  "{\"8080/tcp\":[{\"HostIp\":\"\",\"HostPort\":\"31009\"}]}");
    c->network = MU_NETWORK_HOST;
    assert_body(t, "error: port mappings are not possible with network 'host'");
    c->network = MU_NETWORK_NONE;
    assert_body(t, "error: port mappings are not possible with network 'none'");
    c->network = MU_NETWORK_BRIDGE;
    c->ports.v[0].host_port = 31010;
    assert_body(t, "error: Port [31010] not included in resources");
}

static void the_default_dns_is_for_own_networks_without_dns_parameters(void **state)
{
    static const struct {
        const char *key, *value, *wanted;
    } cases[] = {{"network", "bridge", "\"Dns\":[\"10.0.0.1\"]"},
                 {"network", "shop", "\"Dns\":[\"10.0.0.2\"]"},
                 {"dns-search", "own", NULL},
                 {"network", "host", NULL}};
    struct docker_task *t = *state;
    struct dkr_spec_options options = docker_options;
    options.common.dns =
        "{\"docker\":[{\"network_mode\":\"BRIDGE\",\"dns\":{\"nameservers\":[\"10.0.0."
        "1\"]}},"
        "{\"network_mode\":\"USER\",\"dns\":{\"nameservers\":[\"10.0.0.2\"]}}]}";
    t->task->container.network = MU_NETWORK_BRIDGE;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_pairs_release(&t->task->container.parameters);
        mu_pairs_add(&t->task->container.parameters, cases[i].key, cases[i].value);
        mu_auto_free char *body = docker_task_body(t, &options);
        assert_non_null(strstr(body, "\"NetworkMode\""));
        assert_true(cases[i].wanted != NULL ? strstr(body, cases[i].wanted) != NULL
                                            : strstr(body, "\"Dns\"") == NULL);
    }
}

static void the_name_server_of_a_task_yields_to_parameters_and_the_flag(void **state)
{
    static const struct {
        const char *key, *value, *has, *lacks;
    } cases[] = {
        {"network", "host", "\"Dns\":[\"10.0.0.9\"]", "10.0.0.2"},
        {"network", "host", "\"DnsSearch\":[\"ours\"", "10.0.0.2"},
        {"network", "bridge", "\"Dns\":[\"10.0.0.9\"]", "10.0.0.2"},
        {"network", "shop", "\"Dns\":[\"10.0.0.2\"]", "ours"},
        {"network", "none", "\"NetworkMode\"", "Dns"},
        {"network", "container:other", "\"NetworkMode\"", "Dns"},
        {"dns", "10.0.0.3", "\"Dns\":[\"10.0.0.3\"]", "ours"},
        {"dns-search", "own", "\"Dns\":[\"10.0.0.9\"]", "ours"},
    };
    struct docker_task *t = *state;
    set_text(&t->task->name_server, "10.0.0.9");
    set_text(&t->task->search_domains, "ours");
    struct dkr_spec_options options = docker_options;
    options.common.dns =
        "{\"docker\":[{\"network_mode\":\"USER\",\"dns\":{\"nameservers\":["
        "\"10.0.0.2\"]}}]}";
    t->task->container.network = MU_NETWORK_BRIDGE;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_pairs_release(&t->task->container.parameters);
        mu_pairs_add(&t->task->container.parameters, cases[i].key, cases[i].value);
        mu_auto_free char *body = docker_task_body(t, &options);
        assert_non_null(strstr(body, cases[i].has));
        assert_null(strstr(body, cases[i].lacks));
    }
}

static void a_hostname_is_refused_with_the_hosts_network(void **state)
{
    struct docker_task *t = *state;
    set_text(&t->task->container.hostname, "web1");
    assert_member(t, "Hostname", "\"web1\"");
    t->task->container.network = MU_NETWORK_HOST;
    assert_body(t, "error: a hostname is not possible with network 'host'");
}

static void volumes_join_host_and_container_paths(void **state)
{
    struct docker_task *t = *state;
    add_volume(t, "/data", "/srv", false);
    /* A relative container path is relative to the sandbox. */
    add_volume(t, "data", "/srv", true);
    add_volume(t, "/cache", "tmp/cache", false); /* a directory of the sandbox */
    add_volume(t, "/made", NULL, false);         /* created in the sandbox */
    /* This path is in the sandbox already, so it needs no mount. */
    add_volume(t, "made", NULL, false);
    assert_member(
        t, "HostConfig.Binds",
        "[\"/srv:/data:rw\",\"/srv:/mnt/mesos/sandbox/data:ro\","
        "\"/sandboxes/one/tmp/cache:/cache:rw\",\"/sandboxes/one/made:/made:rw\"]");
}

static void a_volume_with_two_relative_paths_is_refused(void **state)
{
    struct docker_task *t = *state;
    add_volume(t, "data", "srv", false);
    assert_body(
        t, "error: volume 'data': host path 'srv' and container path are both relative");
}

static void a_volume_that_leaves_the_sandbox_is_refused(void **state)
{
    struct docker_task *t = *state;
    add_volume(t, "/data", "a/../../../etc", false);
    assert_body(t,
                "error: volume '/data': host path 'a/../../../etc' leaves the sandbox");
}

static void paths_with_colons_become_mounts_instead_of_binds(void **state)
{
    struct docker_task *t = *state;
    t->spec.sandbox = "/sandboxes/one:two";
    add_volume(t, "/data", "/srv:a", true);
    assert_member(t, "HostConfig.Binds", "");
    assert_member(
        t, "HostConfig.Mounts",
        "[{\"Source\":\"/sandboxes/one:two\",\"Target\":\"/mnt/mesos/sandbox\","
        "\"Type\":\"bind\"},{\"ReadOnly\":true,\"Source\":\"/srv:a\",\"Target\":"
        "\"/data\",\"Type\":\"bind\"}]");
}

static void an_old_engine_gets_the_sandbox_as_a_bind(void **state)
{
    struct docker_task *t = *state;
    struct dkr_spec_options old = docker_options;
    old.common.options.api_version = 124;
    mu_auto_free char *body = docker_task_body(t, &old);
    mu_auto_free char *binds = docker_json_member(body, "HostConfig.Binds");
    assert_string_equal(binds, "[\"/sandboxes/one:/mnt/mesos/sandbox:rw\"]");
}

static void mesos_sandbox_is_the_path_inside_the_container(void **state)
{
    struct docker_task *t = *state;
    mu_pairs_add(&t->env, "MESOS_SANDBOX", "/sandboxes/one");
    mu_pairs_add(&t->env, "EMPTY", "");
    assert_member(t, "Env", "[\"EMPTY=\"," ENV "]");
    mu_pairs_add(&t->env, "BAD=NAME", "x");
    assert_body(t, "error: 'BAD=NAME' is not a valid name for an environment variable");
}

static void texts_that_are_not_utf8_are_refused(void **state)
{
    struct docker_task *t = *state;
    mu_pairs_add(&t->env, "RAW", "\xff\xfe");
    assert_body(t, "error: the value of 'Env.+' is not UTF-8");
}

static void a_container_needs_an_image(void **state)
{
    struct docker_task *t = *state;
    set_text(&t->task->container.image, "");
    assert_body(t, "error: a docker container without an image");
}

static void the_tty_parameter_sets_has_tty(void **state)
{
    struct docker_task *t = *state;
    struct dkr_spec spec;
    struct mu_error err;
    mu_pairs_add(&t->task->container.parameters, "tty", "true");
    assert_int_equal(dkr_spec_build(&t->spec, &docker_options, &spec, &err), 0);
    assert_true(spec.description->has_tty.is_on);
    dkr_spec_release(&spec);
}

static void an_update_request_contains_only_the_limits(void **state)
{
    struct docker_task *t = *state;
    struct mu_engine_fields fields = {0};
    struct mu_error err;
    char *body = NULL;
    dkr_spec_limits(&t->task->resources, NULL, false, &fields);
    assert_int_equal(dkr_encode_update(&fields, &body, &err), 0);
    assert_string_equal(body, "{\"CpuShares\":307,\"Memory\":209715200}");
    free(body);
    dkr_fields_release(&fields);
}

/* The task asks for 0.3 cpus and 200 MiB. */
static void the_limits_of_a_task_become_the_hard_limits_of_the_container(void **state)
{
    struct docker_task *t = *state;
    static const struct {
        struct mu_limits limits;
        bool enable_cfs;
        const char *body;
    } cases[] = {
        {{1500, 400000},
         false,
         "{\"CpuShares\":307,\"CpuPeriod\":100000,\"CpuQuota\":150000,"
         "\"Memory\":419430400,\"MemoryReservation\":209715200}"},
        {{MU_UNLIMITED, MU_UNLIMITED},
         true,
         "{\"CpuShares\":307,\"MemoryReservation\":209715200}"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_engine_fields fields = {0};
        char *body = NULL;
        dkr_spec_limits(&t->task->resources, &cases[i].limits, cases[i].enable_cfs,
                        &fields);
        assert_int_equal(dkr_encode_update(&fields, &body, NULL), 0);
        assert_string_equal(body, cases[i].body);
        free(body);
        dkr_fields_release(&fields);
    }
}

static void a_member_of_the_private_network_is_in_no_other(void **state)
{
    struct docker_task *t = *state;
    static const struct {
        const char *member, *network, *parameter, *words;
    } cases[] = {
        {"/a open", "muster", "dns", "\"NetworkMode\":\"muster\""},
        {"/a open", "muster", "network", "'network' is not possible"},
        {"/a open", "other", "dns", "must be in the network 'muster'"},
        {NULL, "muster-private", "dns", "passes nothing"},
    };
    t->task->container.network = MU_NETWORK_USER;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_pairs_release(&t->task->labels);
        mu_pairs_release(&t->task->container.parameters);
        if (cases[i].member != NULL) {
            mu_pairs_set(&t->task->labels, MU_LABEL_MEMBER, cases[i].member);
        }
        mu_pairs_set(&t->task->container.parameters, cases[i].parameter, "10.0.0.1");
        set_text(&t->task->container.network_name, cases[i].network);
        mu_auto_free char *body = docker_task_body(t, &docker_options);
        assert_non_null(strstr(body, cases[i].words));
    }
}

static void a_task_keeps_its_own_resolv_conf_in_the_private_network(void **state)
{
    struct docker_task *t = *state;
    mu_auto_free char *plain = docker_task_body(t, &docker_options);
    add_volume(t, "/etc/resolv.conf", "/own", true);
    mu_auto_free char *own = docker_task_body(t, &docker_options);
    dkr_encode_private_place(&plain, "10.56.1.2", "/ours");
    dkr_encode_private_place(&plain, "10.56.1.2", "/again");
    dkr_encode_private_place(&own, "10.56.1.2", "/ours");
    assert_true(strstr(plain, "/ours") != NULL && strstr(plain, "/again") == NULL);
    assert_true(strstr(own, "10.56.1.2") != NULL && strstr(own, "/ours") == NULL);
}

static void the_engines_private_network_is_compared_with_the_lease(void **state)
{
    (void)state;
    static const struct {
        const char *range;
        uint32_t mtu;
        unsigned version;
        enum dkr_network_verdict verdict;
    } cases[] = {
        {"10.56.0.0/13", 1420, 147, DKR_NETWORK_FITS},
        {"10.56.0.0/13", 1370, 141, DKR_NETWORK_FITS},
        {"10.56.0.0/14", 1420, 141, DKR_NETWORK_OUTDATED},
        {"10.56.0.0/13", 1420, 148, DKR_NETWORK_OUTDATED},
    };
    struct mu_network_lease lease = {
        .mtu = 1420, .gateway = "10.56.0.1", .range = "10.56.0.0/13"};
    mu_auto_free char *made = dkr_encode_private_network(&lease, 141);
    mu_auto_free char *is = mu_xasprintf("{\"Id\":\"abc\",%s", made + 1);
    char id[DKR_ENGINE_ID_SIZE];
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        lease.range = cases[i].range;
        lease.mtu = cases[i].mtu;
        mu_auto_free char *wanted = dkr_encode_private_network(&lease, cases[i].version);
        assert_int_equal(dkr_decode_private_network(is, strlen(is), wanted, id),
                         cases[i].verdict);
    }
    mu_auto_free char *used = mu_xasprintf("{\"Containers\":{\"c\":{}},%s", is + 1);
    mu_auto_free char *newer = dkr_encode_private_network(&lease, 148);
    assert_int_equal(dkr_decode_private_network(used, strlen(used), newer, id),
                     DKR_NETWORK_SERVES);
    const char *other = "{\"Id\":\"abc\"}";
    assert_int_equal(dkr_decode_private_network(other, strlen(other), made, id),
                     DKR_NETWORK_FOREIGN);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_example_app_of_2014_gives_the_expected_create_request),
        TEST(a_task_with_many_settings_gives_the_expected_create_request),
        TEST(an_image_without_tag_or_digest_is_the_latest),
        TEST(commands_follow_the_rules_of_mesos),
        TEST(tiny_resources_are_raised_to_the_minimum_limits),
        TEST(the_cpus_parameter_replaces_the_cpu_quota),
        TEST(resources_that_are_not_given_set_no_limit),
        TEST(network_modes_are_translated_to_the_engines_names),
        TEST(port_mappings_need_a_network_and_a_port_of_the_task),
        TEST(a_hostname_is_refused_with_the_hosts_network),
        TEST(the_default_dns_is_for_own_networks_without_dns_parameters),
        TEST(the_name_server_of_a_task_yields_to_parameters_and_the_flag),
        TEST(volumes_join_host_and_container_paths),
        TEST(a_volume_with_two_relative_paths_is_refused),
        TEST(a_volume_that_leaves_the_sandbox_is_refused),
        TEST(paths_with_colons_become_mounts_instead_of_binds),
        TEST(an_old_engine_gets_the_sandbox_as_a_bind),
        TEST(mesos_sandbox_is_the_path_inside_the_container),
        TEST(texts_that_are_not_utf8_are_refused),
        TEST(a_container_needs_an_image),
        TEST(a_member_of_the_private_network_is_in_no_other),
        TEST(a_task_keeps_its_own_resolv_conf_in_the_private_network),
        TEST(the_engines_private_network_is_compared_with_the_lease),
        TEST(the_tty_parameter_sets_has_tty),
        TEST(an_update_request_contains_only_the_limits),
        TEST(the_limits_of_a_task_become_the_hard_limits_of_the_container),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
