/* <muster/container.h> as an outside containerizer sees it. */
#include "docker_kit.h"

#include "apps/compose/conventions.h"
#include "base/alloc.h"
#include "containers/abilities.h"

static int setup(void **state)
{
    struct docker_task *t = MU_NEW(struct docker_task);
    docker_task_open(t);
    t->task->container.network = MU_NETWORK_NONE;
    *state = t;
    return 0;
}

static int teardown(void **state)
{
    docker_task_close(*state);
    free(*state);
    return 0;
}

static struct mu_container_description *
describe(const struct docker_task *t, uint32_t abilities, struct mu_error *err)
{
    const struct mu_describe_options options = {.struct_size = sizeof(options),
                                                .abilities = abilities};
    struct mu_container_description *d = NULL;
    return mu_container_describe(&t->spec, &options, &d, err) == 0 ? d : NULL;
}

static void a_setting_is_refused_without_its_ability(void **state)
{
    static const struct {
        const char *key, *value;
        uint32_t needs;
    } rows[] = {
        {"user", "7:7", 0},
        {"env", "A=b", 0},
        {"v", "/srv:/data:ro", 0},
        {"v", "/anonymous", 0},
        {"add-host", "a:10.0.0.1", 0},
        {"init", "false", 0},
        {"log-opt", "max-size=1m", 0},
        {"ipc", "private", 0},
        {"tmpfs", "/run", MU_CONTAINERIZER_TMPFS},
        {"mount", "type=tmpfs,target=/run", MU_CONTAINERIZER_TMPFS},
        {"read-only", "true", MU_CONTAINERIZER_TMPFS},
        {"shm-size", "1g", MU_CONTAINERIZER_TMPFS},
        {"cap-drop", "ALL", MU_CONTAINERIZER_PRIVILEGES},
        {"security-opt", "no-new-privileges:true", MU_CONTAINERIZER_PRIVILEGES},
        {"pid", "host", MU_CONTAINERIZER_PRIVILEGES},
        {"sysctl", "net.core.somaxconn=1", MU_CONTAINERIZER_PRIVILEGES},
        {"pids-limit", "9", MU_CONTAINERIZER_LIMITS},
        {"ulimit", "nofile=9", MU_CONTAINERIZER_LIMITS},
        {"init", "true", MU_CONTAINERIZER_INIT},
        {"open-stdin", "true", MU_CONTAINERIZER_TTY},
        {"net", "bridge", MU_CONTAINERIZER_BRIDGE},
        {"hook-kill-after", "3", MU_CONTAINERIZER_HOOKS},
        {"join-pid", "db", MU_CONTAINERIZER_PARTNERS},
        {"log-driver", "journald", MU_CONTAINERIZER_ENGINE},
        {"v", "/run/docker.sock:/a", MU_CONTAINERIZER_ENGINE},
    };
    struct docker_task *t = *state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct mu_error err;
        mu_pairs_release(&t->task->container.parameters);
        mu_pairs_add(&t->task->container.parameters, rows[i].key, rows[i].value);
        struct mu_container_description *d = describe(t, rows[i].needs, &err);
        assert_non_null(d);
        assert_int_equal(d->needs, rows[i].needs);
        mu_container_description_destroy(d);
        if (rows[i].needs != 0) {
            assert_null(describe(t, ~rows[i].needs, &err));
            assert_int_equal(err.code, MU_E_UNSUPPORTED);
            assert_non_null(strstr(err.text, plug_ability_words(rows[i].needs).name));
        }
    }
}

static void the_user_of_the_task_applies_unless_a_parameter_names_one(void **state)
{
    struct docker_task *t = *state;
    mu_text_set(&t->task->command.user, "7:8");
    struct mu_container_description *d = describe(t, 0, NULL);
    assert_string_equal(d->user, "7:8");
    mu_container_description_destroy(d);
    mu_pairs_add(&t->task->container.parameters, "user", "9");
    d = describe(t, 0, NULL);
    assert_string_equal(d->user, "9");
    mu_container_description_destroy(d);
}

static void a_subpath_has_its_volume_and_needs_a_pin_on_a_guarded_host(void **state)
{
    struct docker_task *t = *state;
    struct dkr_spec_options guarded = docker_options;
    guarded.common.lacks = MU_CONTAINERIZER_OPENS_SUBPATHS;
    struct mu_volume *v = mu_volumes_add(&t->task->container.volumes, "/in", "", false);
    mu_pairs_add(&t->task->subpaths, "/volume", "a/b");
    for (int is_pinned = 0; is_pinned <= 1; is_pinned++) {
        mu_text_set(&v->host_path, is_pinned ? "/pins/0" : "/volume/a/b");
        struct mu_container_description *d =
            describe(t, MU_CONTAINERIZER_OPENS_SUBPATHS, NULL);
        assert_string_equal(d->mounts[0].source, v->host_path);
        assert_string_equal(d->mounts[0].volume, "/volume");
        assert_string_equal(d->mounts[0].subpath, "a/b");
        assert_int_equal(d->mounts[0].is_pinned, is_pinned);
        mu_container_description_destroy(d);
        mu_auto_free char *body = docker_task_body(t, &guarded);
        assert_int_equal(strncmp(body, "error:", strlen("error:")) != 0, is_pinned);
    }
}

static void a_service_with_only_a_subpath_does_not_see_its_volume(void **state)
{
    struct docker_task *t = *state;
    mu_pairs_add(&t->task->labels, PLUG_LABEL_PORT_VARIABLES, "false");
    (void)mu_volumes_add(&t->task->container.volumes, "/in", "/pins/0", false);
    (void)mu_volumes_add(&t->task->container.volumes, "data", "/volume", false);
    mu_pairs_add(&t->task->subpaths, "/volume", "a/b");
    struct mu_container_description *d = describe(t, 0, NULL);
    assert_int_equal(d->mount_count, 1);
    assert_string_equal(d->mounts[0].target, "/in");
    mu_container_description_destroy(d);
}

static void each_hook_gets_only_its_own_parameters(void **state)
{
    static const char *const given[][2] = {
        {"hook", "pre-stop"},        {"hook-arg", "a"}, {"hook", "post-start"},
        {"hook-privileged", "true"}, {"hook-arg", "b"}, {"hook-arg", "c"}};
    struct docker_task *t = *state;
    struct mu_error err;
    for (size_t i = 0; i < MU_COUNT_OF(given); i++) {
        mu_pairs_add(&t->task->container.parameters, given[i][0], given[i][1]);
    }
    DKR_AUTO_CONDUCT(c, t->task);
    assert_int_equal(c->hook_count, 2);
    assert_true(c->hooks[0].moment == MU_PRE_STOP && !c->hooks[0].is_privileged);
    assert_true(c->hooks[1].moment == MU_POST_START && c->hooks[1].is_privileged);
    assert_int_equal(c->hooks[1].args.count, 2);
    assert_string_equal(c->hooks[1].args.v[0], "b");
    mu_pairs_add(&t->task->container.parameters, "hook", "post-start");
    assert_null(describe(t, UINT32_MAX, &err));
    assert_non_null(strstr(err.text, "needs a 'hook-arg'"));
}

static void only_a_network_of_its_own_is_shared(void **state)
{
    struct docker_task *t = *state;
    mu_pairs_add(&t->task->container.parameters, "share-network", "vpn");
    mu_pairs_add(&t->task->container.parameters, "share-pid", "vpn");
    for (int is_own = 0; is_own <= 1; is_own++) {
        t->task->container.network = is_own ? MU_NETWORK_BRIDGE : MU_NETWORK_HOST;
        DKR_AUTO_CONDUCT(c, t->task);
        assert_int_equal(c->shares[MU_NAMESPACE_NETWORK].count, is_own);
        assert_int_equal(c->shares[MU_NAMESPACE_PID].count, 1);
        assert_int_equal(c->shares[MU_NAMESPACE_IPC].count, 0);
    }
}

static void a_plugin_of_the_previous_abi_keeps_all_settings(void **state)
{
    struct mu_containerizer_ops ops = {.struct_size = sizeof(ops)};
    (void)state;
    assert_int_equal(plug_abilities_of(&ops, NULL), PLUG_FIRST_ABILITIES);
    ops.struct_size = offsetof(struct mu_containerizer_ops, attach);
    assert_int_equal(plug_abilities_of(&ops, NULL),
                     PLUG_FIRST_ABILITIES | PLUG_SETTING_ABILITIES);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_setting_is_refused_without_its_ability),
        TEST(the_user_of_the_task_applies_unless_a_parameter_names_one),
        TEST(a_subpath_has_its_volume_and_needs_a_pin_on_a_guarded_host),
        TEST(a_service_with_only_a_subpath_does_not_see_its_volume),
        TEST(each_hook_gets_only_its_own_parameters),
        TEST(only_a_network_of_its_own_is_shared),
        TEST(a_plugin_of_the_previous_abi_keeps_all_settings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
