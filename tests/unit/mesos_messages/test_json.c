/* The rules for JSON, each with the smallest text that shows it. */
#include "unit/mesos_messages/kit.h"

#include <math.h>

#include <muster/text.h>

/* `in` is the JSON that is read, and `out` is how the same message is written. */
static const struct {
    const char *in, *out;
} accepted[] = {
    /* unknown members */
    {"{\"type\":\"REVIVE\",\"new\":[{\"a\":1}]}", "{\"type\":\"REVIVE\"}"},
    /* an unknown name of an optional enum */
    {"{\"type\":\"NOPE\"}", "{}"},
    {"{\"type\":null,\"revive\":null}", "{}"},
    /* the last of two members with the same name wins */
    {"{\"type\":\"REVIVE\",\"type\":\"SUPPRESS\"}", "{\"type\":\"SUPPRESS\"}"},
    /* a number in a string, and an integer with a fraction */
    {"{\"decline\":{\"filters\":{\"refuse_seconds\":\".5\"}}}",
     "{\"decline\":{\"filters\":{\"refuse_seconds\":0.5}}}"},
    {"{\"kill\":{\"task_id\":{\"value\":\"t\"},\"kill_policy\":{\"grace_period\":"
     "{\"nanoseconds\":1.9e0}}}}",
     "{\"kill\":{\"task_id\":{\"value\":\"t\"},\"kill_policy\":{\"grace_period\":"
     "{\"nanoseconds\":1}}}}"},
    /* a boolean in a string; defaults are written, except for deprecated fields */
    {"{\"subscribe\":{\"framework_info\":{\"user\":\"\",\"name\":\"\",\"checkpoint\":"
     "\"true\"}}}",
     "{\"subscribe\":{\"framework_info\":{\"user\":\"\",\"name\":\"\",\"failover_"
     "timeout\":0.0,"
     "\"checkpoint\":true}}}"},
    /* but a deprecated field is written if the input sets it, even to its default
     * value */
    {"{\"request\":{\"requests\":[{\"resources\":[{\"name\":\"a\",\"type\":\"SET\","
     "\"role\":\"*\"}]}]}}",
     "{\"request\":{\"requests\":[{\"resources\":[{\"name\":\"a\",\"type\":\"SET\","
     "\"role\":\"*\"}]}]}}"},
    /* empty lists, empty items, and one value as a list */
    {"{\"revive\":{\"roles\":[]}}", "{\"revive\":{}}"},
    {"{\"revive\":{\"roles\":[null,\"a\"]}}", "{\"revive\":{\"roles\":[\"a\"]}}"},
    {"{\"revive\":{\"roles\":\"a\"}}", "{\"revive\":{\"roles\":[\"a\"]}}"},
    /* base64 with line breaks and without padding */
    {"{\"message\":{\"agent_id\":{\"value\":\"a\"},\"executor_id\":{\"value\":\"e\"},"
     "\"data\":\"aG\\n k\"}}",
     "{\"message\":{\"agent_id\":{\"value\":\"a\"},\"executor_id\":{\"value\":\"e\"},"
     "\"data\":\"aGk=\"}}"},
};

static void lenient_input_becomes_the_standard_form(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(accepted) / sizeof(accepted[0]); i++) {
        ProtobufCMessage *m = read_json(SCHEDULER_CALL, accepted[i].in);
        assert_json(m, accepted[i].out);
        mesos_message_destroy(m);
    }
}

#define CONVERT "Failed to convert JSON into Call protobuf: "

static const struct {
    const char *in, *error;
} refused[] = {
    {"", "Failed to parse body into JSON: syntax error at line 1 near: "},
    {"{\"type\": ", "Failed to parse body into JSON: syntax error at line 1 near: "},
    {"{\n\"type\": nope}\n",
     "Failed to parse body into JSON: syntax error at line 2 near: nope}"},
    {"[1,2]", CONVERT "Expecting a JSON object"},
    {"7", CONVERT "Expecting a JSON object"},
    {"{\"framework_id\":7}",
     CONVERT "Not expecting a JSON number for field 'framework_id'"},
    {"{\"accept\":\"a\"}", CONVERT "Not expecting a JSON string for field 'accept'"},
    {"{\"type\":3}", CONVERT "Not expecting a JSON number for field 'type'"},
    {"{\"accept\":[]}", CONVERT "Not expecting a JSON array for field 'accept'"},
    {"{\"revive\":{\"roles\":[{}]}}",
     CONVERT "Not expecting a JSON object for field 'roles'"},
    {"{\"revive\":{\"roles\":[\"a\\u0000b\"]}}",
     CONVERT "The character \\u0000 is not allowed in field 'roles'"},
    {"{\"subscribe\":{}}", CONVERT "Missing required fields: subscribe.framework_info"},
    {"{\"subscribe\":{\"framework_info\":{\"user\":null}}}",
     CONVERT "Missing required fields: subscribe.framework_info.user, "
             "subscribe.framework_info.name"},
    {"{\"accept\":{\"offer_ids\":[{\"value\":\"o\"},{}]}}",
     CONVERT "Missing required fields: accept.offer_ids[1].value"},
    {"{\"acknowledge\":{\"agent_id\":{},\"uuid\":\"\"}}",
     CONVERT "Missing required fields: acknowledge.task_id, acknowledge.agent_id.value"},
    {"{\"acknowledge\":{\"uuid\":\"a?==\"}}",
     CONVERT "Failed to base64 decode bytes field 'uuid'"},
    {"{\"decline\":{\"filters\":{\"refuse_seconds\":\"5s\"}}}",
     CONVERT "Failed to parse '5s' as a JSON number for field 'refuse_seconds'"},
    {"{\"request\":{\"requests\":{\"resources\":{\"name\":\"a\",\"type\":\"X\"}}}}",
     CONVERT "Failed to find enum for 'X' in field 'type'"},
    {"{\"kill\":{\"kill_policy\":{\"grace_period\":{\"nanoseconds\":9223372036854775808}}"
     "}}",
     CONVERT "The number is out of range for field 'nanoseconds'"},
};

static void invalid_json_gets_the_error_text_of_mesos(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        struct mu_error err = {0};
        ProtobufCMessage *m = NULL;
        assert_int_equal(mesos_json_read(refused[i].in, strlen(refused[i].in),
                                         SCHEDULER_CALL, &m, &err),
                         MU_E_INVALID);
        assert_string_equal(err.text, refused[i].error);
        assert_null(m);
    }
}

static void numbers_keep_64_bits(void **state)
{
    (void)state;
    static const char text[] =
        "{\"name\":\"a\\\"1e999\",\"type\":\"RANGES\",\"ranges\":{\"range\":["
        "{\"begin\":9007199254740993,\"end\":18446744073709551615}]}}";
    ProtobufCMessage *m = read_json(&mesos__v1__resource__descriptor, text);
    assert_json(m, text);
    mesos_message_destroy(m);
}

static void infinity_has_three_spellings(void **state)
{
    (void)state;
    static const char *const spellings[] = {"1e999", "\"1e999\"", "\"Infinity\""};
    for (size_t i = 0; i < 3; i++) {
        char text[64];
        (void)snprintf(text, sizeof(text), "{\"value\":%s}", spellings[i]);
        ProtobufCMessage *m = read_json(&mesos__v1__value__scalar__descriptor, text);
        assert_true(isinf(((Mesos__V1__Value__Scalar *)m)->value));
        assert_json(m, "{\"value\":\"Infinity\"}");
        mesos_message_destroy(m);
    }
}

/* Write a container id with the given number of nested parents. */
static void nest(struct mu_buf *out, int parents)
{
    for (int i = 0; i < parents; i++) {
        (void)mu_buf_puts(out, "{\"value\":\"c\",\"parent\":");
    }
    (void)mu_buf_puts(out, "{\"value\":\"c\"}");
    for (int i = 0; i < parents; i++) {
        (void)mu_buf_puts(out, "}");
    }
}

static void the_nesting_depth_is_limited(void **state)
{
    (void)state;
    for (int parents = MESOS_DEPTH_MAX - 1; parents <= MESOS_DEPTH_MAX; parents++) {
        struct mu_buf text;
        struct mu_error err;
        ProtobufCMessage *m = NULL;
        mu_buf_init(&text, 1 << 20);
        nest(&text, parents);
        int status = mesos_json_read(text.data, text.len,
                                     &mesos__v1__container_id__descriptor, &m, &err);
        assert_int_equal(status, parents < MESOS_DEPTH_MAX ? 0 : MU_E_INVALID);
        mesos_message_destroy(m);
        mu_buf_release(&text);
    }
}

static void the_number_of_objects_is_limited(void **state)
{
    (void)state;
    struct mu_buf text;
    struct mu_error err;
    ProtobufCMessage *m = NULL;
    mu_buf_init(&text, 1 << 23);
    (void)mu_buf_puts(&text, "{\"x\":[{}");
    for (size_t i = 0; i < MU_JSON_OBJECTS_MAX; i++) {
        (void)mu_buf_puts(&text, ",{}");
    }
    (void)mu_buf_puts(&text, "]}");
    assert_int_equal(mesos_json_read(text.data, text.len, SCHEDULER_CALL, &m, &err),
                     MU_E_INVALID);
    assert_non_null(strstr(err.text, "objects"));
    mu_buf_release(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lenient_input_becomes_the_standard_form),
        cmocka_unit_test(invalid_json_gets_the_error_text_of_mesos),
        cmocka_unit_test(numbers_keep_64_bits),
        cmocka_unit_test(infinity_has_three_spellings),
        cmocka_unit_test(the_nesting_depth_is_limited),
        cmocka_unit_test(the_number_of_objects_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
