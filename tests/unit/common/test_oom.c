/* The OOM scores of tasks, and the kernel's records of kills. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "containers/oom.h"
#include "kit/alloc.h"

static void the_score_follows_limit_and_reservation(void **state)
{
    static const struct {
        int64_t reserved_mb, limit_mb;
        uint64_t host_mb;
        int score;
    } rows[] = {
        {32, 0, 512, 938},    {32, 0, 262144, 1000}, {0, 0, 512, 1000},
        {2048, 0, 4096, 500}, {9000, 0, 4096, 0},    {200, 250, 1000, 300},
        {600, 900, 1000, 0},  {200, 200, 1000, 0},   {32, 0, 0, 0},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        assert_int_equal(plug_oom_score(rows[i].reserved_mb << 20, rows[i].limit_mb << 20,
                                        rows[i].host_mb << 20),
                         rows[i].score);
    }
}

#define KILL "6,1,2,-;oom-kill:constraint=X,nodemask=(null),cpuset=/,mems_allowed=0"

static void a_record_names_the_cgroup_that_was_full(void **state)
{
    static const struct {
        const char *record, *full; /* NULL: it is no kill */
    } rows[] = {
        {KILL ",oom_memcg=/a,task_memcg=/a/b,task=dd,pid=7,uid=0\n", "/a"},
        {KILL ",global_oom,task_memcg=/a/b,task=dd,pid=7,uid=0\n", ""},
        {KILL ",global_oom,task_memcg=/a/b,task=,oom_memcg=/x,pid=7,uid=0\n", ""},
        {KILL, NULL},
        {"6,1,2,-;a;oom-kill:,task=", NULL},
        {"", NULL},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        struct plug_oom_kill found;
        assert_int_equal(plug_oom_parse(rows[i].record, &found), rows[i].full != NULL);
        if (rows[i].full != NULL) {
            assert_string_equal(found.full_cgroup, rows[i].full);
            assert_string_equal(found.victim_cgroup, "/a/b");
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_score_follows_limit_and_reservation),
        cmocka_unit_test(a_record_names_the_cgroup_that_was_full),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
