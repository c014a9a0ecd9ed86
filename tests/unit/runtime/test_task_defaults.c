/* How an agent's flags change the tasks that the agent receives. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "agent/driver/launches.h"
#include "base/alloc.h"

static void a_task_runs_as_its_own_user_else_as_its_frameworks(void **state)
{
    static const struct {
        const char *task, *framework;
        bool keep_user;
        const char *want; /* NULL: the agent's own user */
    } cases[] = {
        {"alice", "bob", false, "alice"}, {NULL, "bob", false, "bob"},
        {NULL, NULL, false, NULL},        {NULL, "", false, NULL},
        {"", "bob", false, NULL},         {"alice", "bob", true, NULL},
        {NULL, "bob", true, NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_msg msg = {.type = MU_MSG_RUN_TASK};
        struct mu_task_info *task = mu_task_info_create();
        const struct mu_framework_info framework = {.user =
                                                        mu_xstrdup(cases[i].framework)};
        task->command.user = mu_xstrdup(cases[i].task);
        mu_msg_add_task(&msg, task);
        mu_msg_add_framework(&msg, &framework);
        const struct agent_driver_config cfg = {.keep_user = cases[i].keep_user};
        task_defaults_apply(&cfg, "/w", &(struct mu_resources){0}, &msg);
        if (cases[i].want == NULL) {
            assert_null(task->command.user);
        } else {
            assert_string_equal(task->command.user, cases[i].want);
        }
        free(framework.user);
        mu_msg_release(&msg);
        mu_task_info_unref(task);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_task_runs_as_its_own_user_else_as_its_frameworks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
