/* The packet loss of a path. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "private/loss.h"

/* Each `lost_one_in`th beat gets no reply, and none if that is 0. */
static void beat(struct prv_loss *l, int count, int lost_one_in)
{
    for (int i = 1; i <= count; i++) {
        prv_loss_sent(l);
        if (lost_one_in == 0 || i % lost_one_in != 0) {
            prv_loss_answered(l, 0);
        }
    }
}

static void scattered_loss_is_measured_and_forgotten(void **state)
{
    (void)state;
    struct prv_loss l = {0};
    beat(&l, 100, 5);
    assert_true(l.is_lossy);
    assert_in_range(prv_loss_percent(&l), 19, 21);
    beat(&l, 64, 0);
    assert_false(l.is_lossy);
    assert_int_equal(prv_loss_percent(&l), 0);
}

static void
neither_the_start_nor_a_reboot_nor_late_replies_make_a_path_lossy(void **state)
{
    (void)state;
    struct prv_loss l = {0};
    beat(&l, 20, 1);
    beat(&l, 5, 0);
    for (uint32_t i = 0; i < 60; i++) {
        prv_loss_sent(&l);
        for (uint32_t age = 0; i % 6 == 5 && age < 6; age++) {
            prv_loss_answered(&l, age);
        }
        assert_false(l.is_lossy);
    }
    assert_int_equal(prv_loss_percent(&l), 0);
    beat(&l, 30, 1);
    beat(&l, 5, 0);
    assert_false(l.is_lossy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(scattered_loss_is_measured_and_forgotten),
        cmocka_unit_test(
            neither_the_start_nor_a_reboot_nor_late_replies_make_a_path_lossy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
