/* The rule about versions, and how the leader applies it to agents. */
#include "master_kit.h"

#include "base/alloc.h"
#include "domain/texts.h"
#include "peers/versions.h"
#include "views/distant_view.h"

#define S0 OLD_MASTER_ID "-S0"

static void only_distant_minor_versions_are_refused(void **state)
{
    (void)state;
    static const struct {
        const char *other, *advice; /* NULL: it works with 0.9.3 */
    } cases[] = {
        {"0.9.0", NULL},
        {"0.8.17", NULL},
        {"0.10.0+git1234.1e73e57a", NULL},
        {"0.7.9+git1.1e73e57a", "Upgrade other to 0.8.0 "},
        {"0.1.0", "Upgrade other to 0.8.0 "},
        {"0.11.0", "Upgrade own to 0.10.0 "},
        {"1.11.0", NULL}, /* Mesos */
        {NULL, NULL},
        {"", NULL},
        {"0.1", NULL},
        {"0.99999999999.0", NULL},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        char one[PLUG_VERSION_REFUSAL_MAX] = "", two[PLUG_VERSION_REFUSAL_MAX] = "";
        const char *other = cases[i].other, *advice = cases[i].advice;
        assert_int_equal(plug_versions_refuse("own", "0.9.3", "other", other, one),
                         advice != NULL);
        assert_int_equal(plug_versions_refuse("other", other, "own", "0.9.3", two),
                         advice != NULL);
        assert_true(advice == NULL || (strstr(one, advice) && strstr(two, advice)));
    }
}

static void set_version(struct master_config *cfg)
{
    cfg->version = "0.7.0+git1.abc";
}

/* id NULL: a new agent. */
static uint64_t connect_as(struct kit *k, const char *id, const char *version)
{
    struct mu_agent_info info;
    struct mu_msg msg;
    agent_info(&info, id, "h1");
    mu_text_set(&info.version, version);
    mu_msg_init(&msg, id != NULL ? MU_MSG_REREGISTER : MU_MSG_REGISTER);
    mu_msg_set_agent(&msg, &info);
    mu_agent_info_release(&info);
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

static void check_row(void *arg, const void *row)
{
    (void)arg;
    assert_string_equal(((const struct plug_distant_row *)row)->hostname, "h1");
}

static int count_refused(const struct kit *k)
{
    return master_query(k->m, PLUG_Q_DISTANT_AGENTS, NULL, check_row, NULL);
}

static void a_distant_agent_is_refused_and_never_shut_down(void **state)
{
    (void)state;
    static const uint32_t records[] = {MASTER_AGENT_ADMITTED, MASTER_AGENT_UNREACHABLE,
                                       MASTER_AGENT_GONE};
    for (size_t i = 0; i < MU_COUNT_OF(records); i++) {
        struct kit k;
        kit_create(&k, set_version);
        kit_elect(&k, 1);
        kit_entry(&k, S0, records[i]);
        kit_recovered(&k, 0);
        uint64_t link = connect_as(&k, S0, "0.5.0");
        assert_non_null(strstr(kit_expect(&k, link, MU_MSG_REFUSED)->text, "0.6.0"));
        assert_int_equal(kit_count(&k, link, MU_MSG_SHUTDOWN), 0);
        kit_destroy(&k);
    }
}

static void a_refused_agent_is_listed_until_it_is_upgraded_or_gives_up(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, set_version);
    kit_lead(&k);
    kit_expect(&k, connect_as(&k, NULL, "0.9.0"), MU_MSG_REFUSED);
    kit_expect(&k, connect_as(&k, NULL, "0.5.0"), MU_MSG_REFUSED);
    assert_int_equal(count_refused(&k), 1);
    kit_wait(&k, 90000);
    (void)kit_subscribe(&k, "any"); /* an event tells the master the time */
    assert_int_equal(count_refused(&k), 0);
    kit_expect(&k, connect_as(&k, NULL, "0.5.0"), MU_MSG_REFUSED);
    kit_expect(&k, connect_as(&k, NULL, "0.6.0"), MU_MSG_REGISTERED);
    assert_int_equal(count_refused(&k), 0);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_distant_minor_versions_are_refused),
        cmocka_unit_test(a_distant_agent_is_refused_and_never_shut_down),
        cmocka_unit_test(a_refused_agent_is_listed_until_it_is_upgraded_or_gives_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
