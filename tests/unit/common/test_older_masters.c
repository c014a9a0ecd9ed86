/* The gate for plugins: peers/older/masters.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "peers/older/masters.h"

static const struct row {
    const char *version;
    bool is_away, fails, has_older;
} rows[] =
    {
        {.version = "1.8.3", .has_older = true},
        {.version = "1.9.0"},
        {.version = "1.10.0"},
        {.version = "1.8.3", .is_away = true},
        {.version = NULL},
        {.version = "1.9.0", .fails = true, .has_older = true},
},
  *row;

static int list_master(
    const struct mu_core *core, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)core;
    (void)key;
    assert_int_equal(type, MU_Q_MASTERS);
    const struct mu_member member = {.version = row->version};
    cb(arg, &(struct mu_member_row){.member = &member,
                                    .state = row->is_away ? MU_MEMBER_AWAY
                                                          : MU_MEMBER_STANDS_BY});
    return row->fails ? MU_E_UNAVAILABLE : 1;
}

static void a_feature_waits_for_each_master_that_could_lead(void **state)
{
    (void)state;
    const struct mu_core core = {.query = list_master};
    for (row = rows; row < rows + sizeof(rows) / sizeof(*rows); row++) {
        assert_int_equal(plug_has_older_master(&core, "1.9.0"), row->has_older);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_feature_waits_for_each_master_that_could_lead),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
