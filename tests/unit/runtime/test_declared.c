/* The back ends check their own flags and declare their traits. The plugins are real. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "lib/test_host.h"
#include "loader/declared.h"
#include "process/startup.h"

#define WORK "--work_dir=."
#define ZK "--zk=zk://h:2181/m"
#define LOG "--registry=replicated_log"
#define EACH_LEADS "each of them would lead"
#define NEEDS_QUORUM "--quorum: 1 for one master alone, 2 for three"

enum { ARGS_MAX = 8 };

static enum startup_outcome prepare(struct startup *s, const char *const args[ARGS_MAX])
{
    const char *argv[ARGS_MAX + 1] = {"muster"}, *env[] = {NULL}, *dirs[] = {PLUGIN_DIR};
    struct startup_input in = {
        .argc = 1, .argv = argv, .envp = env, .plugin_dirs = dirs, .plugin_dir_count = 1};
    for (size_t i = 0; args[i] != NULL; i++) {
        argv[in.argc++] = args[i];
    }
    *s = (struct startup){0};
    return startup_prepare(s, &in);
}

static void each_mistake_gets_one_line(void **state)
{
    (void)state;
    static const struct {
        const char *args[ARGS_MAX];
        const char *said; /* NULL: it starts */
    } cases[] = {
        {{"master", LOG}, "--work_dir needed for replicated log based registry"},
        {{"local", LOG}, "--work_dir needed"},
        {{"master", ZK, LOG, "--quorum=2"}, "--work_dir needed"},
        {{"scheduler", "--master=a:5050"}, "muster scheduler needs a place for its"},
        {{"master", "--election=zk"}, "--election=zk needs the servers: --zk="},
        {{"scheduler", "--master=zk://h/m", "--election=zk", "--app_registry=in_memory"},
         "needs the servers"},
        {{"agent", WORK, "--master=zk://h:2181"}, "Expecting a (chroot) path"},
        {{"agent", WORK, "--master=zk://h:2181/m"}, NULL},
        {{"master", WORK, "--quorum=2"}, EACH_LEADS},
        {{"local", WORK, "--quorum=3"}, EACH_LEADS},
        {{"master", WORK, "--quorum=2", ZK, LOG, "--election=in_memory"}, EACH_LEADS},
        {{"master", WORK, "--quorum=2", "--election=skeleton"}, EACH_LEADS},
        {{"master", WORK, "--quorum=2", "--registry=in_memory",
          "--app_registry=replicated_log"},
         EACH_LEADS},
        {{"master", WORK, "--log_peers=a:1,b:1"}, "--log_peers names several masters"},
        {{"master", "--quorum=2", "--registry=in_memory"}, NULL},
        {{"master", WORK, ZK, LOG, "--quorum=2"}, NULL},
        {{"master", WORK, ZK, LOG, "--quorum=1"}, NULL},
        {{"master", WORK, ZK, LOG, "--election=in_memory"}, NULL},
        {{"master", WORK, ZK, "--registry=log_storage"}, NEEDS_QUORUM},
        {{"master", WORK, ZK, "--registry=in_memory", "--app_registry=replicated_log"},
         NEEDS_QUORUM},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct startup s;
        enum startup_outcome outcome = prepare(&s, cases[i].args);
        const char *errors = mu_buf_str(&s.errors), *said = cases[i].said;
        if (outcome != (said == NULL ? STARTUP_RUN : STARTUP_REFUSED) ||
            (said != NULL && strstr(errors, said) == NULL) ||
            strchr(errors, '\n') != strrchr(errors, '\n')) {
            fail_msg("case %zu: %s", i, errors);
        }
        startup_release(&s);
    }
}

static void compare_with_older(const struct plugin_choice *c)
{
    struct mu_plugin older = *c->plugin;
    older.struct_size = offsetof(struct mu_plugin, check_flags);
    memset((char *)&older + older.struct_size, 0xff, sizeof(older) - older.struct_size);
    for (uint32_t trait = 1; trait <= MU_TRAIT_CONFINES; trait *= 2) {
        assert_int_equal(declared_trait(&older, trait), declared_trait(c->plugin, trait));
    }
    assert_int_equal(declared_address_flag(&older) == NULL,
                     c->plugin->address_flag == NULL);
    for (int is_shared = 0; is_shared < 2; is_shared++) {
        const struct mu_setup setup = {.struct_size = sizeof(setup),
                                       .has_work_dir = true,
                                       .has_shared_election = is_shared};
        MU_AUTO_BUF(errors, 4096);
        assert_int_equal(declared_check_flags(&older, c->values, &setup, &errors),
                         declared_check_flags(c->plugin, c->values, &setup, &errors));
    }
}

static void a_plugin_of_an_older_abi_keeps_its_traits_and_refusals(void **state)
{
    (void)state;
    static const char *const cases[][ARGS_MAX] = {
        {"local", WORK},
        {"master", WORK, "--log_peers=a:1,b:1"},
        {"master", WORK, ZK, LOG, "--quorum=2"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct startup s;
        (void)prepare(&s, cases[i]); /* a refused process has its plugins too */
        assert_true(s.choice_count > 2);
        for (size_t k = 0; k < s.choice_count; k++) {
            compare_with_older(&s.choices[k]);
        }
        startup_release(&s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_mistake_gets_one_line),
        cmocka_unit_test(a_plugin_of_an_older_abi_keeps_its_traits_and_refusals),
    };
    char dir[] = "/tmp/muster-declared-XXXXXX";
    if (mkdtemp(dir) == NULL || chdir(dir) != 0) {
        return 1;
    }
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    test_remove_tree(dir);
    return failed;
}
