/* The last version that ran well. */
#include "cm.h"

#include <string.h>

#include "verdict/rollback.h"

/* Two characters for each version, oldest first: its configuration, and + (succeeded), -
 * (failed), c (cancelled), r (running), ? (not known) or 0 (succeeded, but suspended).
 * Returns the number of the chosen version, or 0. */
static size_t choose(const char *history)
{
    struct mst_version v[16];
    size_t count = strlen(history) / 2;
    for (size_t i = 0; i < count; i++) {
        char result = history[2 * i + 1];
        v[i] = (struct mst_version){
            .configuration = (size_t)history[2 * i],
            .is_known_good = result == '+' || result == '?' ||
                             (result == '0' && history[2 * count - 1] == '0'),
        };
    }
    size_t chosen = mst_rollback_version(v, count);
    return chosen < count ? chosen + 1 : 0;
}

static void a_rollback_goes_to_the_last_version_that_ran_well(void **state)
{
    (void)state;
    static const struct {
        const char *history;
        size_t number;
    } cases[] = {
        {"A+", 0},         {"A+Br", 1},     {"A?B+", 1},
        {"A-Br", 0},       {"A+B-CcDr", 1}, {"A+B+B+B+", 1}, /* scaled and restarted */
        {"A+B-A+", 0},                                       /* the second rollback */
        {"A+B+Ar", 0},     /* the user has seen a fault that Muster has not */
        {"Z+A+B+A+", 1},   /* each rollback goes further back */
        {"Z+A+B+A+A+", 1}, /* also after scaling */
        {"Z+A+B+A+Z+", 0}, {"A+B+A+Cr", 3}, {"A+B+AcCr", 1},
        {"A+B-A+C+Br", 4}, /* another attempt is no rollback */
        {"A+BcB0Cr", 1},   {"A0B0", 1},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        if (choose(cases[i].history) != cases[i].number) {
            fail_msg("%s gives version %zu", cases[i].history, choose(cases[i].history));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rollback_goes_to_the_last_version_that_ran_well),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
