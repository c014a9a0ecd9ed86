/* The checks of a request to POST /api/v1/scheduler. The statuses and texts are the ones
 * that a real Mesos master returned. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "frameworks/framework_server.h"

#define SUBSCRIBE                                                                        \
    "{\"type\":\"SUBSCRIBE\",\"subscribe\":{\"framework_info\":{\"user\":\"u\","         \
    "\"name\":"                                                                          \
    "\"n\"}}}"
#define F "\"framework_id\":{\"value\":\"f\"}"

struct request_case {
    const char *type, *accept, *stream, *body; /* NULL: no such header */
    int status;                                /* 0: accepted */
    const char *text;                          /* how the refusal begins */
};

static const char json[] = "application/json";

static int read_case(const struct request_case *c,
                     const char *principal,
                     struct framework_request *out,
                     struct mesos_refusal *refusal)
{
    struct mu_http_header headers[3];
    size_t count = 0;
    if (c->type != NULL) {
        headers[count++] = (struct mu_http_header){"Content-Type", c->type};
    }
    if (c->accept != NULL) {
        headers[count++] = (struct mu_http_header){"Accept", c->accept};
    }
    if (c->stream != NULL) {
        headers[count++] = (struct mu_http_header){"Mesos-Stream-Id", c->stream};
    }
    const struct mu_http_request request = {.struct_size = sizeof(request),
                                            .headers = headers,
                                            .header_count = count,
                                            .body = c->body,
                                            .body_len = strlen(c->body),
                                            .principal = principal};
    return framework_request_read(&request, out, refusal) ? 0 : refusal->status;
}

static void each_malformed_request_gets_the_answer_of_mesos(void **state)
{
    (void)state;
    static const struct request_case cases[] = {
        {NULL, NULL, "s", "{}", 400, "Expecting 'Content-Type' to be present"},
        {"text/plain", NULL, "s", "{}", 415,
         "Expecting 'Content-Type' of application/json or application/x-protobuf"},
        {"application/json; charset=utf-8", NULL, "s", "{}", 415, "Expecting"},
        {json, NULL, "s", "{\"type\": ", 400,
         "Failed to parse body into JSON: syntax error at line 1 near: "},
        {json, NULL, "s", "[]", 400,
         "Failed to convert JSON into Call protobuf: Expecting a JSON object"},
        {"application/x-protobuf", NULL, "s", "\xff\xff\xff", 400,
         "Failed to parse body into Call protobuf"},
        {json, NULL, "s", "{" F "}", 400,
         "Failed to validate scheduler::Call: Expecting 'type' to be present"},
        {json, NULL, "s", "{\"type\":\"DANCE\"," F "}", 400,
         "Failed to validate scheduler::Call: Expecting 'type' to be present"},
        {json, NULL, "s", "{\"type\":\"REVIVE\"}", 400,
         "Failed to validate scheduler::Call: Expecting 'framework_id' to be present"},
        {json, NULL, "s", "{\"type\":\"ACCEPT\"," F "}", 400,
         "Failed to validate scheduler::Call: Expecting 'accept' to be present"},
        {json, NULL, "s",
         "{\"type\":\"ACKNOWLEDGE\"," F
         ",\"acknowledge\":{\"agent_id\":{\"value\":\"a\"},"
         "\"task_id\":{\"value\":\"t\"},\"uuid\":\"AAAA\"}}",
         400, "Failed to validate scheduler::Call: Not a valid UUID"},
        {json, NULL, NULL,
         "{\"type\":\"SUBSCRIBE\"," F
         ",\"subscribe\":{\"framework_info\":{\"user\":\"u\","
         "\"name\":\"n\",\"id\":{\"value\":\"g\"}}}}",
         400,
         "Failed to validate scheduler::Call: 'framework_id' differs from "
         "'subscribe.framework_info.id'"},
        {json, "text/html", NULL, SUBSCRIBE, 406,
         "Expecting 'Accept' to allow 'application/x-protobuf' or 'application/json'"},
        {json, json, "abc", SUBSCRIBE, 400,
         "Subscribe calls should not include the 'Mesos-Stream-Id' header"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct framework_request r = {0};
        struct mesos_refusal refusal = {0};
        assert_int_equal(read_case(&cases[i], NULL, &r, &refusal), cases[i].status);
        if (strncmp(refusal.text.text, cases[i].text, strlen(cases[i].text)) != 0) {
            fail_msg("%s: %s", cases[i].body, refusal.text.text);
        }
        assert_null(r.call);
    }
}

static void the_accept_header_chooses_json_or_protobuf_for_the_events(void **state)
{
    (void)state;
    static const struct {
        const char *accept;
        bool wants_protobuf;
    } cases[] = {
        {NULL, false},
        {"*/*", false},
        {"text/html, application/json;q=0.5", false},
        {"application/x-protobuf", true},
        {"application/json;q=0, application/x-protobuf", true},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct framework_request r = {0};
        struct mesos_refusal refusal;
        const struct request_case c = {json, cases[i].accept, NULL, SUBSCRIBE, 0, ""};
        assert_int_equal(read_case(&c, NULL, &r, &refusal), 0);
        assert_int_equal(r.wants_protobuf, cases[i].wants_protobuf);
        framework_request_release(&r);
    }
}

static void a_framework_cannot_take_the_principal_of_another(void **state)
{
    (void)state;
    struct framework_request r = {0};
    struct mesos_refusal refusal;
    const struct request_case c = {
        json,
        json,
        NULL,
        "{\"type\":\"SUBSCRIBE\",\"subscribe\":{\"framework_info\":{\"user\":\"u\","
        "\"name\":\"n\",\"principal\":\"ann\"}}}",
        0,
        ""};
    assert_int_equal(read_case(&c, "bob", &r, &refusal), 400);
    assert_int_equal(read_case(&c, "ann", &r, &refusal), 0);
    framework_request_release(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_malformed_request_gets_the_answer_of_mesos),
        cmocka_unit_test(the_accept_header_chooses_json_or_protobuf_for_the_events),
        cmocka_unit_test(a_framework_cannot_take_the_principal_of_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
