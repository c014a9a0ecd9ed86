/* The conversion of small values between Mesos' messages and our own structs. */
#include "unit/mesos_messages/kit.h"

#include <math.h>

#include "mesos/ids.h"
#include "mesos/labels.h"
#include "mesos/times.h"

static void a_task_id_becomes_a_message_with_a_value_field(void **state)
{
    (void)state;
    Mesos__V1__TaskID *id = mesos_task_id_create("t 1");
    assert_json(&id->base, "{\"value\":\"t 1\"}");
    mesos_message_destroy(&id->base);
}

static void a_uuid_has_16_bytes(void **state)
{
    (void)state;
    const struct mu_uuid uuid = {"00010203-0405-0607-0809-0a0b0c0d0eff"};
    Mesos__V1__UUID *m = mesos_uuid_create(&uuid);
    assert_json(&m->base, "{\"value\":\"AAECAwQFBgcICQoLDA0O/w==\"}");
    struct mu_uuid back;
    struct mu_error err;
    assert_int_equal(mesos_uuid_decode(&m->value, &back, &err), 0);
    assert_string_equal(back.s, uuid.s);
    m->value.len = 15;
    assert_int_equal(mesos_uuid_decode(&m->value, &back, &err), MU_E_INVALID);
    assert_string_equal(err.text, "Not a valid UUID");
    mesos_message_destroy(&m->base);
}

static void an_invalid_uuid_is_encoded_as_zero_length_data(void **state)
{
    (void)state;
    static const char *const wrong[] = {"", "00010203-0405-0607-0809-0a0b0c0d0e",
                                        "00010203-0405-0607-0809-0a0b0c0d0exx",
                                        "000102030405060708090a0b0c0d0eff"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        struct mu_uuid uuid = {0};
        memcpy(uuid.s, wrong[i], strlen(wrong[i]));
        ProtobufCBinaryData bytes;
        mesos_uuid_encode(&uuid, &bytes);
        assert_int_equal(bytes.len, 0);
        assert_null(bytes.data);
    }
}

static void labels_become_pairs_and_back(void **state)
{
    (void)state;
    ProtobufCMessage *m =
        read_json(&mesos__v1__labels__descriptor,
                  "{\"labels\":[{\"key\":\"a\",\"value\":\"1\"},{\"key\":\"a\"}]}");
    struct mu_pairs pairs = {0};
    mesos_labels_read((Mesos__V1__Labels *)m, &pairs);
    mesos_labels_read(NULL, &pairs);
    mesos_message_destroy(m);
    Mesos__V1__Labels *back = mesos_labels_create(&pairs);
    assert_json(
        &back->base,
        "{\"labels\":[{\"key\":\"a\",\"value\":\"1\"},{\"key\":\"a\",\"value\":\"\"}]}");
    mesos_message_destroy(&back->base);
    mu_pairs_release(&pairs);
    assert_null(mesos_labels_create(&pairs));
}

static const char attributes_json[] =
    "{\"hostname\":\"h\",\"attributes\":["
    "{\"name\":\"rack\",\"type\":\"TEXT\",\"text\":{\"value\":\"r:1\"}},"
    "{\"name\":\"n\",\"type\":\"SCALAR\",\"scalar\":{\"value\":2.5}},"
    "{\"name\":\"below\",\"type\":\"TEXT\",\"text\":{\"value\":\"-1\"}},"
    "{\"name\":\"x\",\"type\":\"TEXT\",\"text\":{\"value\":\"[a\"}},"
    "{\"name\":\"ids\",\"type\":\"RANGES\",\"ranges\":{\"range\":["
    "{\"begin\":1,\"end\":5},{\"begin\":7,\"end\":7}]}}],\"port\":5051}";

static void attributes_become_texts_and_back(void **state)
{
    (void)state;
    ProtobufCMessage *m = read_json(&mesos__v1__agent_info__descriptor, attributes_json);
    Mesos__V1__AgentInfo *agent = (Mesos__V1__AgentInfo *)m;
    struct mu_pairs pairs = {0};
    mesos_attributes_read(agent->attributes, agent->n_attributes, &pairs);
    mesos_message_destroy(m);
    assert_string_equal(mu_pairs_get(&pairs, "rack"), "r:1");
    assert_string_equal(mu_pairs_get(&pairs, "n"), "2.5");
    assert_string_equal(mu_pairs_get(&pairs, "ids"), "[1-5, 7-7]");
    agent = mesos_message_create(&mesos__v1__agent_info__descriptor);
    agent->hostname = strdup("h");
    mesos_attributes_write(&pairs, &agent->n_attributes, &agent->attributes);
    assert_json(&agent->base, attributes_json);
    mesos_message_destroy(&agent->base);
    mu_pairs_release(&pairs);
}

static void times_keep_their_milliseconds(void **state)
{
    (void)state;
    assert_int_equal(mesos_ms_from_ns(1), 1);
    assert_int_equal(mesos_ms_from_ns(2000000), 2);
    assert_int_equal(mesos_ms_from_ns(-2000000), -2);
    assert_int_equal(mesos_ms_from_seconds(2.3), 2300);
    assert_int_equal(mesos_ms_from_seconds(1e-9), 1);
    assert_int_equal(mesos_ms_from_seconds(-5), -5000);
    assert_int_equal(mesos_ms_from_seconds((double)NAN), -1);
    Mesos__V1__TimeInfo *time = mesos_time_create(1700000000123);
    assert_json(&time->base, "{\"nanoseconds\":1700000000123000000}");
    mesos_message_destroy(&time->base);
    /* An infinite duration becomes the longest duration that the message can hold. It
     * must not overflow to a negative number. */
    Mesos__V1__DurationInfo *longest =
        mesos_duration_create(mesos_ms_from_seconds(HUGE_VAL));
    assert_true(longest->nanoseconds > INT64_C(9000000000000000000));
    mesos_message_destroy(&longest->base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_task_id_becomes_a_message_with_a_value_field),
        cmocka_unit_test(a_uuid_has_16_bytes),
        cmocka_unit_test(an_invalid_uuid_is_encoded_as_zero_length_data),
        cmocka_unit_test(labels_become_pairs_and_back),
        cmocka_unit_test(attributes_become_texts_and_back),
        cmocka_unit_test(times_keep_their_milliseconds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
