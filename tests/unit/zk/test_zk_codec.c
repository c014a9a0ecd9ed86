/* The data of a candidate's znode, as this version, older versions and Mesos write it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "election/zk/codec.h"
#include "peers/member.h"

#define BEGIN "{\"address\":{\"hostname\":\"h\",\"ip\":\"127.0.0.1\",\"port\":5050},"
#define APP_PORT "\"app_port\":8080,"
#define IDENTITY                                                                         \
    "\"capabilities\":[{\"type\":\"AGENT_UPDATE\"},{\"type\":\"AGENT_DRAINING\"},"       \
    "{\"type\":\"QUOTA_V2\"}],\"hostname\":\"h\",\"id\":\"m\",\"ip\":16777343,"
#define PID "\"pid\":\"master@127.0.0.1:5050\",\"port\":5050,"
#define OWN_VERSION "\"muster_version\":\"0.2.0\","
#define FORMAT_2 BEGIN APP_PORT IDENTITY OWN_VERSION PID "\"version\":\"1.11.0\"}"

static void the_znode_has_the_version_of_mesos_and_that_of_muster(void **state)
{
    (void)state;
    const struct mu_member m = {.id = "m",
                                .hostname = "h",
                                .ip = "127.0.0.1",
                                .port = 5050,
                                .app_port = 8080,
                                .version = "0.2.0"};
    struct mu_buf data;
    mu_buf_init(&data, 1024);
    zke_member_encode(&data, &m);
    assert_string_equal(mu_buf_str(&data), FORMAT_2);
    mu_buf_release(&data);
}

static void a_member_has_the_own_version_of_the_program_that_wrote_it(void **state)
{
    (void)state;
    static const struct {
        const char *data, *version;
        bool is_mesos;
    } cases[] = {
        {FORMAT_2, "0.2.0", false},
        {BEGIN APP_PORT IDENTITY PID "\"version\":\"0.1.0\"}", "0.1.0", false},
        {BEGIN IDENTITY PID "\"version\":\"1.11.0\"}", "1.11.0", true},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *data = cases[i].data;
        struct mu_member m;
        struct mu_error err;
        assert_int_equal(zke_member_decode(ZKE_LABEL_JSON, data, strlen(data), &m, &err),
                         0);
        assert_string_equal(m.version, cases[i].version);
        assert_int_equal(zke_member_is_mesos(ZKE_LABEL_JSON, data, strlen(data)),
                         cases[i].is_mesos);
        plug_member_release(&m);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_znode_has_the_version_of_mesos_and_that_of_muster),
        cmocka_unit_test(a_member_has_the_own_version_of_the_program_that_wrote_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
