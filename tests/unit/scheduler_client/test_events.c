/* The events that an app scheduler gets from Mesos. */
#include "unit/base/cm.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesos/muster_members.h"
#include "mesos/scheduler_client_events.h"

static const struct mu_framework_id framework = {"F1"};

static struct mu_msg read_event(const char *json)
{
    struct mu_msg m = {0};
    struct mu_error err = {0};
    if (mesos_event_read(json, strlen(json), &framework, &m, &err) < 0) {
        fail_msg("%s: %s", json, err.text);
    }
    return m;
}

static void subscribed_gives_the_id_and_the_heartbeat(void **state)
{
    (void)state;
    struct mu_msg m = read_event(
        "{\"type\":\"SUBSCRIBED\",\"subscribed\":{\"framework_id\":{\"value\":\"F2\"},"
        "\"heartbeat_interval_seconds\":1.5,\"master_info\":{\"id\":\"M\",\"ip\":1,"
        "\"port\":5050}}}");
    assert_int_equal(m.type, MU_MSG_SUBSCRIBED);
    assert_string_equal(m.framework_id.s, "F2");
    assert_string_equal(m.text, "M");
    assert_int_equal(m.heartbeat_ms, 1500);
    mu_msg_release(&m);
}

static void subscribed_says_what_the_master_passes_on(void **state)
{
    (void)state;
    const uint32_t young = MU_CAN_FILES | MU_CAN_LINUX_INFO;
    const struct {
        const char *version, *more;
        uint32_t abilities;
    } rows[] = {
        {"1.11.1", "", 0},
        {"1.11.0", ",\"muster_abilities\":131073", MU_CAN_CHECK | MU_CAN_FILES},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char json[256];
        (void)snprintf(
            json, sizeof(json),
            "{\"subscribed\":{\"framework_id\":{\"value\":\"F\"},\"master_info\":{"
            "\"id\":\"M\",\"ip\":1,\"port\":1,\"version\":\"%s\"}%s}}",
            rows[i].version, rows[i].more);
        struct mu_msg m = read_event(json);
        assert_int_equal(m.abilities & (MU_CAN_CHECK | young), rows[i].abilities);
        mu_msg_release(&m);
    }
}

#define OFFER(resources)                                                                 \
    "{\"type\":\"OFFERS\",\"offers\":{\"offers\":[{\"id\":{\"value\":\"O1\"},"           \
    "\"framework_id\":{\"value\":\"F1\"},\"agent_id\":{\"value\":\"A\"},"                \
    "\"hostname\":\"h\",\"url\":{\"scheme\":\"http\",\"address\":{\"ip\":"               \
    "\"10.0.0.1\",\"port\":5051}},\"attributes\":[{\"name\":\"rack\",\"type\":"          \
    "\"TEXT\",\"text\":{\"value\":\"r1\"}}],\"resources\":[" resources "]}]}}"

static void an_offer_has_its_agent_address_attributes_and_resources(void **state)
{
    (void)state;
    struct mu_msg m = read_event(
        OFFER("{\"name\":\"cpus\",\"type\":\"SCALAR\",\"scalar\":{\"value\":4.0},"
              "\"role\":\"*\",\"allocation_info\":{\"role\":\"*\"}}"));
    assert_int_equal(m.type, MU_MSG_OFFERS);
    assert_int_equal(m.offer_count, 1);
    const struct mu_offer *o = &m.offers[0];
    assert_string_equal(o->id.s, "O1");
    assert_string_equal(o->agent_id.s, "A");
    assert_string_equal(o->hostname, "h");
    assert_string_equal(o->ip, "10.0.0.1");
    assert_string_equal(mu_pairs_get(&o->attributes, "rack"), "r1");
    assert_int_equal(mu_resources_scalar(&o->resources, "cpus"), 4000);
    mu_msg_release(&m);
}

/* Mesos should offer revocable resources only to frameworks that ask for them, so this
 * offer would be a mistake. */
static void a_revocable_resource_is_skipped_and_the_other_resources_are_read(void **state)
{
    (void)state;
    struct mu_msg m = read_event(
        OFFER("{\"name\":\"cpus\",\"type\":\"SCALAR\",\"scalar\":{\"value\":1.0},"
              "\"revocable\":{}},"
              "{\"name\":\"mem\",\"type\":\"SCALAR\",\"scalar\":{\"value\":64.0}}"));
    assert_int_equal(mu_resources_scalar(&m.offers[0].resources, "cpus"), 0);
    assert_int_equal(mu_resources_scalar(&m.offers[0].resources, "mem"), 64000);
    mu_msg_release(&m);
}

static void an_inverse_offer_names_the_agent_and_the_time(void **state)
{
    (void)state;
    struct mu_msg m = read_event(
        "{\"type\":\"INVERSE_OFFERS\",\"inverse_offers\":{\"inverse_offers\":[{\"id\":{"
        "\"value\":\"O1\"},\"framework_id\":{\"value\":\"F1\"},\"agent_id\":{\"value\":"
        "\"A\"},\"unavailability\":{\"start\":{\"nanoseconds\":5},\"duration\":{"
        "\"nanoseconds\":7}}}]}}");
    assert_int_equal(m.type, MU_MSG_INVERSE_OFFERS);
    assert_int_equal(m.offer_count, 1);
    assert_string_equal(m.offers[0].id.s, "O1");
    assert_string_equal(m.offers[0].agent_id.s, "A");
    assert_true(m.offers[0].unavailable.is_set);
    assert_int_equal(m.offers[0].unavailable.start_ns, 5);
    assert_int_equal(m.offers[0].unavailable.duration_ns, 7);
    mu_msg_release(&m);
}

static void the_fields_of_a_task_status_are_read_from_an_update(void **state)
{
    (void)state;
    struct mu_msg m = read_event(
        "{\"type\":\"UPDATE\",\"update\":{\"status\":{\"task_id\":{\"value\":\"t\"},"
        "\"state\":\"TASK_RUNNING\",\"source\":\"SOURCE_EXECUTOR\",\"agent_id\":{"
        "\"value\":\"A\"},\"timestamp\":1.5,\"healthy\":false,\"message\":\"m\","
        "\"reason\":\"REASON_TASK_HEALTH_CHECK_STATUS_UPDATED\",\"uuid\":"
        "\"AAECAwQFBgcICQoLDA0O/w==\",\"container_status\":{\"network_infos\":[{"
        "\"ip_addresses\":[{\"ip_address\":\"172.17.0.2\"}]}]}}}}");
    assert_int_equal(m.type, MU_MSG_UPDATE);
    assert_int_equal(m.status_count, 1);
    const struct mu_task_status *s = &m.statuses[0];
    assert_string_equal(s->task_id.s, "t");
    assert_string_equal(s->framework_id.s, "F1");
    assert_string_equal(s->uuid.s, "00010203-0405-0607-0809-0a0b0c0d0eff");
    assert_int_equal(s->state, MU_TASK_RUNNING);
    assert_int_equal(s->source, MU_SOURCE_EXECUTOR);
    assert_string_equal(s->reason, "REASON_TASK_HEALTH_CHECK_STATUS_UPDATED");
    assert_string_equal(s->message, "m");
    assert_string_equal(s->ip, "172.17.0.2");
    assert_int_equal(s->wall_ms, 1500);
    assert_true(s->has_healthy && !s->healthy);
    mu_msg_release(&m);
}

static void an_agent_of_muster_reports_the_results_of_checks(void **state)
{
    (void)state;
    struct mu_check_results results = {0};
    struct mu_check_result *r = mu_check_results_add(&results);
    r->is_known = r->is_good = true;
    r->first_success_ms = 5;
    char *text = mesos_muster_status_create(&(struct mu_task_status){0}, &results);
    struct mu_check_results back = {0};
    struct mu_error err;
    assert_int_equal(
        mesos_muster_status_read(text, &(struct mu_task_status){0}, &back, &err), 0);
    assert_int_equal(back.count, 1);
    assert_true(back.v[0].is_good && back.v[0].first_success_ms == 5);
    assert_int_equal(
        mesos_muster_status_read("{", &(struct mu_task_status){0}, &back, &err),
        MU_E_INVALID);
    free(text);
    struct mu_task_status ended = {.end = MU_END_OF_COMMAND, .wait_status = 3 << 8},
                          got = {0};
    text = mesos_muster_status_create(&ended, &(struct mu_check_results){0});
    assert_int_equal(mesos_muster_status_read(text, &got, &back, &err), 0);
    assert_true(got.end == MU_END_KNOWN && got.wait_status == 3 << 8);
    free(text);
    mu_check_results_release(&back);
    mu_check_results_release(&results);
}

static void
known_events_get_their_message_type_and_unknown_events_are_ignored(void **state)
{
    (void)state;
    static const struct {
        const char *json;
        uint32_t type;
    } cases[] = {
        {"{\"type\":\"HEARTBEAT\"}", MU_MSG_HEARTBEAT},
        {"{\"type\":\"RESCIND\",\"rescind\":{\"offer_id\":{\"value\":\"O1\"}}}",
         MU_MSG_RESCIND},
        {"{\"type\":\"FAILURE\",\"failure\":{\"agent_id\":{\"value\":\"A\"}}}",
         MU_MSG_FAILURE},
        {"{\"type\":\"ERROR\",\"error\":{\"message\":\"gone\"}}", MU_MSG_ERROR},
        {"{\"type\":\"RESCIND_INVERSE_OFFER\",\"rescind_inverse_offer\":{"
         "\"inverse_offer_id\":{\"value\":\"O1\"}}}",
         MU_MSG_RESCIND_INVERSE},
        {"{\"type\":\"SOMETHING_NEW\",\"something_new\":{}}", MU_MSG_NONE},
        {"{}", MU_MSG_NONE},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_msg m = read_event(cases[i].json);
        assert_int_equal(m.type, cases[i].type);
        mu_msg_release(&m);
    }
}

static void a_broken_event_is_an_error(void **state)
{
    (void)state;
    static const char *const cases[] = {
        "", "[]", "{\"type\":\"OFFERS\",\"offers\":{\"offers\":[{}]}}",
        ("{\"type\":\"UPDATE\",\"update\":{\"status\":{\"task_id\":{\"value\":\"t\"},"
         "\"state\":\"TASK_RUNNING\",\"uuid\":\"AAE=\"}}}")};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_msg m;
        struct mu_error err;
        assert_true(mesos_event_read(cases[i], strlen(cases[i]), &framework, &m, &err) <
                    0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(subscribed_gives_the_id_and_the_heartbeat),
        cmocka_unit_test(subscribed_says_what_the_master_passes_on),
        cmocka_unit_test(an_offer_has_its_agent_address_attributes_and_resources),
        cmocka_unit_test(
            a_revocable_resource_is_skipped_and_the_other_resources_are_read),
        cmocka_unit_test(an_inverse_offer_names_the_agent_and_the_time),
        cmocka_unit_test(the_fields_of_a_task_status_are_read_from_an_update),
        cmocka_unit_test(an_agent_of_muster_reports_the_results_of_checks),
        cmocka_unit_test(
            known_events_get_their_message_type_and_unknown_events_are_ignored),
        cmocka_unit_test(a_broken_event_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
