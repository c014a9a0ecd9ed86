/* Which containerizer of an agent gets the type DOCKER, and what the agent reports. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <muster/plugin.h>

#include "agent/driver/agent_containerizer.h"
#include "agent/driver/runtimes.h"
#include "base/alloc.h"
#include "containers/abilities.h"
#include "domain/message.h"

/* A letter names each in the table of cases. */
static struct fake {
    char letter;
    uint32_t traits, kinds;
    bool takes_docker, has_no_abilities;
} fakes[] = {
    {'d', MU_TRAIT_ONE_TYPE, MU_RUNS_DOCKER, true, false},
    {'D', MU_TRAIT_ONE_TYPE, 0, true, false}, /* its engine is down */
    {'T', 0, 0, true, true},                  /* a third party's, whose engine is down */
    {'c', 0, UINT32_MAX, false, true},        /* it runs only commands, and claims all */
    {'n', MU_TRAIT_DOCKER_FALLBACK, MU_RUNS_DOCKER_NATIVELY, true, false},
    {'N', MU_TRAIT_DOCKER_FALLBACK, MU_RUNS_COMMANDS, true,
     false}, /* it cannot confine */
};

static int
fake_can_run(void *instance, const struct mu_container_spec *spec, struct mu_error *err)
{
    (void)err;
    return spec->task->container.type != MU_CONTAINER_DOCKER ||
           ((const struct fake *)instance)->takes_docker;
}

static uint32_t fake_kinds(void *instance)
{
    return ((const struct fake *)instance)->kinds;
}

static uint32_t fake_abilities(void *instance)
{
    return ((const struct fake *)instance)->has_no_abilities ? 0 : UINT32_MAX;
}

static struct agent_containerizer load(char letter)
{
    static const struct mu_containerizer_ops ops = {.struct_size = sizeof(ops),
                                                    .can_run = fake_can_run,
                                                    .kinds = fake_kinds,
                                                    .abilities = fake_abilities};
    struct fake *f = fakes;
    while (f->letter != letter) {
        f++;
    }
    return (struct agent_containerizer){
        .name = "fake", .ops = &ops, .instance = f, .traits = f->traits};
}

static void the_fallback_gets_the_type_only_if_no_other_handles_it(void **state)
{
    enum {
        DOCKER_LACKS = MU_RUNTIME_DOCKER_LACKS_EXEC | MU_RUNTIME_DOCKER_LACKS_NETWORK |
                       PLUG_SETTING_ABILITIES << MU_RUNTIME_LACKS_SHIFT,
        /* No fake has the method. */
        NO_ATTACH = MU_CONTAINERIZER_ATTACH << MU_RUNTIME_LACKS_SHIFT,
        OTHER_LACKS = MU_RUNTIME_OTHER_LACKS_EXEC | MU_RUNTIME_OTHER_LACKS_NETWORK,
    };
    static const struct {
        const char *list;
        char chosen;
        bool lacks_docker;
        uint32_t runtimes;
    } cases[] = {
        {"dn", 'd', false, MU_RUNTIME_ENGINE},
        {"nd", 'd', false, MU_RUNTIME_ENGINE},
        {"nD", 'D', true, MU_RUNTIME_ENGINE},
        {"nT", 'T', true, MU_RUNTIME_ENGINE | DOCKER_LACKS},
        {"n", 'n', true, MU_RUNTIME_NATIVE},
        {"cn", 'n', true, MU_RUNTIME_NATIVE | OTHER_LACKS},
        {"N", 'N', true, 0},
    };
    (void)state;
    struct mu_task_info *task = mu_task_info_create();
    task->container.type = MU_CONTAINER_DOCKER;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct agent_containerizer list[2];
        size_t count = strlen(cases[i].list);
        for (size_t k = 0; k < count; k++) {
            list[k] = load(cases[i].list[k]);
        }
        runtimes_assign(list, count, "/agent");
        struct mu_error err;
        const struct agent_containerizer *chosen = agent_containerizer_choose(
            list, count, &(struct mu_container_spec){.task = task}, &err);
        assert_int_equal(((const struct fake *)chosen->instance)->letter,
                         cases[i].chosen);
        struct runtimes_report report = runtimes_report(list, count);
        assert_int_equal((report.lacks & MU_LACKS_DOCKER) != 0, cases[i].lacks_docker);
        assert_int_equal(report.runtimes,
                         MU_RUNTIMES_REPORTED | NO_ATTACH | cases[i].runtimes);
    }
    mu_task_info_unref(task);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_fallback_gets_the_type_only_if_no_other_handles_it)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
