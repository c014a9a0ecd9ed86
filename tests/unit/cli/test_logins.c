/* When --with-registry-auth replaces a project's credentials. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/translate/stored/login_rules.h"

#define YES CMP_ACCEPTED
#define NO CMP_REFUSED
#define HIDDEN CMP_NOT_FOUND
#define UNKNOWN CMP_ACCESS_UNKNOWN

static void credentials_replace_others_only_for_the_better(void **state)
{
    static const struct {
        enum cmp_login_choice want;
        size_t count;
        struct cmp_login_test images[2]; /* anonymous, given, stored */
    } rows[] = {
        {CMP_LOGIN_STORE, 1, {{NO, YES, UNKNOWN}}},
        {CMP_LOGIN_STORE, 1, {{NO, YES, YES}}},
        {CMP_LOGIN_STORE, 2, {{YES, YES, NO}, {HIDDEN, YES, NO}}},
        /* The second image is not pushed yet. */
        {CMP_LOGIN_STORE, 2, {{NO, YES, NO}, {NO, NO, NO}}},
        {CMP_LOGIN_REFUSED, 1, {{NO, NO, YES}}},
        {CMP_LOGIN_REFUSED, 1, {{NO, NO, UNKNOWN}}},
        {CMP_LOGIN_REFUSED, 1, {{YES, NO, YES}}},
        /* A token for one repository. */
        {CMP_LOGIN_REFUSED, 2, {{NO, YES, YES}, {NO, HIDDEN, YES}}},
        /* A timeout is no refusal. */
        {CMP_LOGIN_UNPROVEN, 1, {{NO, UNKNOWN, YES}}},
        {CMP_LOGIN_UNPROVEN, 2, {{NO, YES, YES}, {NO, UNKNOWN, YES}}},
        {CMP_LOGIN_REFUSED, 2, {{NO, UNKNOWN, YES}, {NO, NO, YES}}},
        {CMP_LOGIN_UNNEEDED, 1, {{YES, YES, YES}}},
        {CMP_LOGIN_UNNEEDED, 1, {{YES, UNKNOWN, UNKNOWN}}},
        {CMP_LOGIN_STORE, 1, {{YES, YES, NO}}},
        {CMP_LOGIN_STORE_UNTESTED, 1, {{UNKNOWN, UNKNOWN, UNKNOWN}}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (cmp_login_choose(rows[i].images, rows[i].count) != rows[i].want) {
            fail_msg("row %zu", i);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(credentials_replace_others_only_for_the_better),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
