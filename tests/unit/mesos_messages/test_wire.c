/* The binary form of protobuf: what is tolerated, and what is refused. */
#include "unit/mesos_messages/kit.h"

#include <errno.h>

static int read_wire(const ProtobufCMessageDescriptor *d,
                     const void *data,
                     size_t len,
                     ProtobufCMessage **out)
{
    struct mu_error err = {0};
    int status = mesos_wire_read(data, len, d, out, &err);
    if (status < 0) {
        char expected[64];
        (void)snprintf(expected, sizeof(expected),
                       "Failed to parse body into %s protobuf", d->short_name);
        assert_string_equal(err.text, expected);
    }
    return status;
}

static void unknown_numbers_of_optional_enums_count_as_unset(void **state)
{
    (void)state;
    ProtobufCMessage *m = NULL;
    /* Field 2 (type) is 99. Field 100 is an unknown field with a string. */
    assert_int_equal(read_wire(SCHEDULER_CALL, "\x10\x63\xa2\x06\x01x", 6, &m), 0);
    assert_false(((Mesos__V1__Scheduler__Call *)m)->has_type);
    assert_json(m, "{}");
    mesos_message_destroy(m);
}

static void invalid_protobuf_is_refused(void **state)
{
    (void)state;
    static const struct {
        const ProtobufCMessageDescriptor *d;
        const char *data;
        size_t len;
    } cases[] = {
        {SCHEDULER_CALL, "{\"type\":\"REVIVE\"}", 17},
        {SCHEDULER_CALL, "\x10", 1},             /* no value */
        {SCHEDULER_CALL, "\x0a\x05\x0a\x01", 4}, /* cut off */
        {SCHEDULER_CALL, "\x0a\x00", 2},         /* an id without a value */
        {SCHEDULER_CALL,
         "\x0a\x05\x0a\x03"
         "a\0b",
         7}, /* an id with '\0' */
        {SCHEDULER_CALL,
         "\x0a\x05\x0a\x03"
         "a\xff"
         "b",
         7}, /* an id that is not UTF-8 */
        {&mesos__v1__resource__descriptor, "\x0a\x01x\x10\x63", 5}, /* an unknown type */
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ProtobufCMessage *m = NULL;
        assert_int_equal(read_wire(cases[i].d, cases[i].data, cases[i].len, &m),
                         MU_E_INVALID);
        assert_null(m);
    }
}

static void
a_truncated_message_is_accepted_only_if_it_ends_at_a_field_boundary(void **state)
{
    (void)state;
    ProtobufCMessage *whole = read_json(
        SCHEDULER_CALL, "{\"framework_id\":{\"value\":\"f\"},\"type\":\"KILL\",\"kill\":"
                        "{\"task_id\":{\"value\":\"t\"}}}");
    struct mu_buf bytes;
    mu_buf_init(&bytes, 1000);
    assert_int_equal(mesos_wire_write(&bytes, whole), 0);
    mesos_message_destroy(whole);
    size_t complete = 0;
    for (size_t len = 0; len < bytes.len; len++) {
        ProtobufCMessage *m = NULL;
        complete += read_wire(SCHEDULER_CALL, bytes.data, len, &m) == 0;
        mesos_message_destroy(m);
    }
    assert_int_equal(complete, 3); /* a cut before each of the three fields */
    mu_buf_release(&bytes);
}

static void the_nesting_depth_is_limited(void **state)
{
    (void)state;
    static const uint8_t inner[] = {0x0a, 1, 'c'};
    uint8_t data[1000];
    size_t begin = sizeof(data) - sizeof(inner);
    memcpy(data + begin, inner, sizeof(inner));
    for (int parents = 1; parents <= MESOS_DEPTH_MAX; parents++) {
        /* Build a new id whose field `parent` is the current id. */
        size_t len = sizeof(data) - begin;
        if (len >= 128) {
            data[--begin] = (uint8_t)(len >> 7);
        }
        data[--begin] = (uint8_t)(len >= 128 ? 0x80 | (len & 0x7f) : len);
        data[--begin] = 0x12;
        begin -= sizeof(inner);
        memcpy(data + begin, inner, sizeof(inner));
        ProtobufCMessage *m = NULL;
        assert_int_equal(read_wire(&mesos__v1__container_id__descriptor, data + begin,
                                   sizeof(data) - begin, &m),
                         parents < MESOS_DEPTH_MAX ? 0 : MU_E_INVALID);
        mesos_message_destroy(m);
    }
}

static void a_message_may_come_in_a_few_parts_but_not_in_many(void **state)
{
    (void)state;
    static const uint8_t value[] = {0x0a, 1, 'c'}, parent[] = {0x12, 3, 0x0a, 1, 'p'};
    uint8_t data[sizeof(value) + 100 * sizeof(parent)];
    memcpy(data, value, sizeof(value));
    for (size_t i = 0; i < 100; i++) {
        memcpy(data + sizeof(value) + i * sizeof(parent), parent, sizeof(parent));
    }
    const ProtobufCMessageDescriptor *d = &mesos__v1__container_id__descriptor;
    ProtobufCMessage *m = NULL;
    assert_int_equal(read_wire(d, data, sizeof(data), &m), MU_E_INVALID);
    assert_int_equal(read_wire(d, data, sizeof(value) + 10 * sizeof(parent), &m), 0);
    mesos_message_destroy(m);
}

static void nothing_is_written_to_a_buffer_that_is_too_small(void **state)
{
    (void)state;
    ProtobufCMessage *m =
        read_json(SCHEDULER_CALL, "{\"framework_id\":{\"value\":\"f\"}}");
    struct mu_buf out;
    mu_buf_init(&out, 4);
    assert_int_equal(mesos_wire_write(&out, m), -E2BIG);
    assert_int_equal(out.len, 0);
    mu_buf_release(&out);
    mesos_message_destroy(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unknown_numbers_of_optional_enums_count_as_unset),
        cmocka_unit_test(invalid_protobuf_is_refused),
        cmocka_unit_test(
            a_truncated_message_is_accepted_only_if_it_ends_at_a_field_boundary),
        cmocka_unit_test(the_nesting_depth_is_limited),
        cmocka_unit_test(a_message_may_come_in_a_few_parts_but_not_in_many),
        cmocka_unit_test(nothing_is_written_to_a_buffer_that_is_too_small),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
