/* Records in the forms of earlier releases: lib/records/migrate. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include <muster/kind/api.h>

#include "base/alloc.h"
#include "records/migrate/outcomes.h"
#include "records/scheduler_json.h"

/* `text` has single quotes for double ones. */
static struct scheduler_record decode(const char *key, const char *text)
{
    mu_auto_free char *json = mu_xstrdup(text);
    for (char *c = json; (c = strchr(c, '\'')) != NULL;) {
        *c = '"';
    }
    struct scheduler_record r;
    struct mu_error err;
    assert_int_equal(scheduler_record_decode(key, json, strlen(json), &r, &err), 0);
    return r;
}

static void each_key_of_an_id_is_read(void **state)
{
    (void)state;
    static const char *const rows[] = {"{'id':'/a'}", "{'pod_id':'/a'}",
                                       "{'tied_id':'/a'}", "{'lending_id':'/a'}"};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct scheduler_record r = decode("apps/a", rows[i]);
        assert_string_equal(r.app->id, "/a");
        scheduler_record_release(&r);
    }
}

static void a_guarded_domain_keeps_its_address_and_its_options(void **state)
{
    (void)state;
    struct scheduler_record r =
        decode("apps/a",
               "{'id':'/a','exposed':[{'public':0}],'guarded':[{'public':2,'host':'h'}],"
               "'exposed_options':[['0','{\\'allowFrom\\':[\\'100::\\'],"
               "\\'allowFrom\\':[\\'::1\\'],\\'basicAuth\\':{}}']]}");
    /* The second round reads today's form. */
    for (int round = 0; round < 2; round++) {
        assert_int_equal(r.app->exposed_count, 1);
        assert_int_equal(r.app->exposed[0].public_port, 2);
        assert_string_equal(r.app->exposed[0].host, "h");
        assert_string_equal(mu_pairs_get(&r.app->exposed_options, "0"),
                            "{\"allowFrom\":[\"::1\"],\"basicAuth\":{}}");
        MU_AUTO_BUF(out, 8192);
        scheduler_record_encode(&out, &r);
        scheduler_record_release(&r);
        r = decode("apps/a", mu_buf_str(&out));
    }
    scheduler_record_release(&r);
}

static void only_a_bare_retired_owner_leaves_the_network_of_the_host(void **state)
{
    (void)state;
    static const struct {
        const char *more;
        uint32_t mode;
    } rows[] = {{"", MU_APP_NET_NONE},
                {",'cmd':'x'", MU_APP_NET_HOST},
                {",'instances':1", MU_APP_NET_HOST}};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        mu_auto_free char *text = mu_xasprintf(
            "{'tied_id':'/a','net':%d,'labels':[['MUSTER_COMPOSE_HOLDER','true']],"
            "'disks':[{'path':'d','disk':%d}]%s}",
            MU_APP_NET_HOST, MU_DISK_ROOT, rows[i].more);
        struct scheduler_record r = decode("apps/a", text);
        assert_int_equal(r.app->network_mode, rows[i].mode);
        scheduler_record_release(&r);
    }
}

static void a_home_loses_only_the_marker_among_its_resources(void **state)
{
    (void)state;
    struct mu_resources resources = {0};
    assert_int_equal(mu_resources_add_scalar(&resources, "mem", "*", 5000, NULL), 0);
    assert_int_equal(
        mu_resources_add_scalar(&resources, "muster_new_ports", "*", 1000, NULL), 0);
    for (int round = 0; round < 2; round++) {
        migrate_home_resources(&resources);
        assert_int_equal(mu_resources_scalar(&resources, "muster_new_ports"), 0);
        assert_int_equal(mu_resources_scalar(&resources, "mem"), 5000);
    }
    mu_resources_release(&resources);
}

static void an_answered_public_port_leads_to_the_port_of_the_container(void **state)
{
    (void)state;
    mu_auto_free char *text = mu_xasprintf(
        "{'id':'/"
        "a','net':%d,'mappings':[{'cont':80,'proto':'tcp'}],'exposed':[{'public':8000}]}",
        MU_APP_NET_BRIDGE);
    struct scheduler_record r = decode("apps/a", text);
    const uint16_t answered[] = {9000, 8000};
    assert_int_equal(migrate_answered_port(r.app, r.app->exposed, answered, 1), 0);
    assert_int_equal(migrate_answered_port(r.app, r.app->exposed, answered, 2), 80);
    scheduler_record_release(&r);
}

static void a_failed_release_says_who_has_rolled_it_back(void **state)
{
    (void)state;
    static const struct {
        const char *members;
        uint32_t rollback;
    } rows[] = {
        {"'failure':{'reason':'x'}", MU_ROLLBACK_UNKNOWN},
        {"'failure':{'reason':'x','rollback':'d'}", MU_ROLLBACK_AUTOMATIC},
        {"'failure':{'reason':'x','rollback':'d','rollback_by':2}", MU_ROLLBACK_BY_USER},
        {"'failure':{'reason':'x. The rollback was refused: y','rollback':'d'}",
         MU_ROLLBACK_BY_USER},
        {"'release':{'pauses':true},'failure':{'reason':'x','rollback':'d'}",
         MU_ROLLBACK_BY_USER},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        mu_auto_free char *text =
            mu_xasprintf("{'id':'/a','version':1,%s}", rows[i].members);
        struct scheduler_record r = decode("versions/a/1", text);
        assert_int_equal(r.note.failure->rollback, rows[i].rollback);
        scheduler_record_release(&r);
    }
}

static void the_reason_of_a_run_is_split_into_its_fields(void **state)
{
    (void)state;
    static const struct {
        const char *stored, *reason, *quota, *detail;
    } rows[] = {
        {"It allows (role a: limit 0, 0 in use).", "It allows.",
         " (role a: limit 0, 0 in use)", ""},
        {"The task has failed on h: no (role a)", "The task has failed on h: no (role a)",
         "", "no (role a)"},
        {"Stopped: by a user.", "Stopped: by a user.", "", ""},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        mu_auto_free char *reason = mu_xstrdup(rows[i].stored);
        mu_auto_free char *quota = NULL;
        uint32_t detail_at = 0;
        migrate_run_reason(reason, &quota, &detail_at);
        assert_string_equal(reason, rows[i].reason);
        assert_string_equal(quota != NULL ? quota : "", rows[i].quota);
        assert_string_equal(detail_at > 0 ? reason + detail_at : "", rows[i].detail);
        assert_false(migrate_run_is_stopped_by_user(reason));
    }
    assert_true(migrate_run_is_stopped_by_user("A user has stopped the run by force."));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_key_of_an_id_is_read),
        cmocka_unit_test(a_guarded_domain_keeps_its_address_and_its_options),
        cmocka_unit_test(only_a_bare_retired_owner_leaves_the_network_of_the_host),
        cmocka_unit_test(a_home_loses_only_the_marker_among_its_resources),
        cmocka_unit_test(an_answered_public_port_leads_to_the_port_of_the_container),
        cmocka_unit_test(a_failed_release_says_who_has_rolled_it_back),
        cmocka_unit_test(the_reason_of_a_run_is_split_into_its_fields),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
