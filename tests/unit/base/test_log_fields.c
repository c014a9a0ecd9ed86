/* Log lines of the state machines. A line is built from a format string, and later split
 * into its message and its fields. */
#include "cm.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/log_fields.h"

__attribute__((format(printf, 1, 2))) static char *line_of(const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    char *line = log_line_format(fmt, ap);
    va_end(ap);
    return line;
}

static void a_line_has_a_message_and_pairs(void **state)
{
    (void)state;
    char *line = line_of("agent %d registered: agent=%s tasks=%zu", 7, "A1", (size_t)3);
    assert_string_equal(line, "agent 7 registered: agent=A1 tasks=3");
    free(line);
}

static void a_line_without_pairs_is_a_message(void **state)
{
    (void)state;
    char *line = line_of("100%% of %s", "a=b");
    assert_string_equal(line, "100% of a=b");
    free(line);
}

static void a_value_cannot_pose_as_a_pair_or_a_number(void **state)
{
    (void)state;
    char *line = line_of("task ended: app=%s why=%s", "12", "x task=7 \"100%\"\n");
    assert_string_equal(line, "task ended: app=\"12\" why=\"x task=7 \\\"100%\\\"\\n\"");
    free(line);
}

static void on_field(void *arg, const struct log_field *f)
{
    (void)mu_buf_printf(arg, "[%.*s|%s|%d]", (int)f->key_len, f->key, f->value,
                        f->is_number);
}

struct fake_log {
    struct mu_host host;
    struct mu_buf out;
};

static void
fake_log(const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    struct fake_log *f = mu_container_of(h, struct fake_log, host);
    va_list ap;
    (void)mu_buf_printf(&f->out, "%d %s ", level, message);
    va_start(ap, fmt);
    log_fields_each(fmt, ap, on_field, &f->out);
    va_end(ap);
}

static void the_log_gets_the_original_message_and_values_of_a_line(void **state)
{
    (void)state;
    struct fake_log f = {.host.log = fake_log};
    mu_buf_init(&f.out, 1000);
    char *line = line_of("task ended: app=%s why=%s code=%d", "12",
                         "x task=7 \\ \"100%s\"\n\x01", -3);
    log_line_send(&f.host, MU_WARN, line);
    assert_string_equal(mu_buf_str(&f.out),
                        "2 task ended "
                        "[app|12|0][why|x task=7 \\ \"100%s\"\n\x01|0][code|-3|1]");
    free(line);
    mu_buf_release(&f.out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_line_has_a_message_and_pairs),
        cmocka_unit_test(a_line_without_pairs_is_a_message),
        cmocka_unit_test(a_value_cannot_pose_as_a_pair_or_a_number),
        cmocka_unit_test(the_log_gets_the_original_message_and_values_of_a_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
