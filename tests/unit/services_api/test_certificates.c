/* The leader's part in bringing certificates to the gateways. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "kit/alloc.h"
#include "sites.h"
#include "world.h"

#define SERVES "{'type':'site','id':'a.org','thumbprint':'t','version':'1'}"

static const char *known_name; /* NULL: the names are not loaded */

static bool fake_each(void *instance, plug_https_name_cb cb, void *arg)
{
    (void)instance;
    if (known_name != NULL) {
        cb(arg, &(struct plug_https_name){known_name, "t", "1", true});
    }
    return known_name != NULL;
}

static int fake_open(void *instance,
                     const char *name,
                     const char *version,
                     struct mu_buf *out,
                     struct mu_error *err)
{
    (void)instance;
    (void)err;
    return mu_buf_printf(out, "%s %s", name, version);
}

static void know(const char *name)
{
    static const struct plug_https_calls calls = {sizeof(calls), fake_each, NULL,
                                                  fake_open};
    w.https = &calls;
    known_name = name;
    svl_leader_sites_changed(&w.leader);
    world_run(1000);
}

static const struct svc_node *site_at_host(void)
{
    return svc_table_get_site(&w.hosts[1].copy.table, "a.org");
}

static void only_registered_gateways_get_keys(void **state)
{
    static const char *const agents[] = {"a1", "a2", "a3", "a4", "a5"};
    (void)state;
    w.agents[1] = w.agents[3] = w.agents[4] = AGENT_ROUTING;
    world_connect(1);
    world_connect(2); /* it routes no traffic */
    world_connect(3);
    world_connect(5); /* it is not registered */
    ((struct svl_peer *)mu_map_get(svl_feed_peers(w.leader.feed), "a3"))->is_gateway =
        false;
    know("a.org");
    for (size_t i = 0; i < 2 * PLUG_COUNT_OF(agents); i++) {
        MU_AUTO_BUF(key, 100);
        int rc = svl_sites_open(&w.leader.catalog, w.leader.feed, agents[i / 2],
                                i % 2 == 0 ? "a.org" : "account", "1", &key, NULL);
        assert_int_equal(rc, i == 0 ? 0 : MU_E_NOT_FOUND);
        assert_string_equal(mu_buf_str(&key), i == 0 ? "a.org 1" : "");
    }
}

static void redirects_wait_for_all_gateways_and_outlive_the_leader(void **state)
{
    (void)state;
    w.agents[1] = w.agents[2] = AGENT_ROUTING;
    world_connect(1);
    world_say(1, SERVES);
    know("a.org");
    world_connect(2);
    world_run(1000);
    assert_false(site_at_host()->is_everywhere);
    world_say(2, SERVES);
    world_run(1000);
    assert_true(site_at_host()->is_everywhere);

    world_fail_over();
    known_name = NULL;
    w.agents[1] = w.agents[2] = AGENT_ROUTING;
    world_connect(1);
    world_run(1000);
    assert_int_equal(w.hosts[1].snapshots, 2);
    assert_non_null(site_at_host());
    know("a.org");
    assert_true(site_at_host()->is_everywhere);
    know("b.org");
    assert_null(site_at_host());
}

static void the_console_needs_tls_and_a_sign_in(void **state)
{
    static const struct mu_flag_row changes[] = {{"ssl_enabled", "true"},
                                                 {"ssl_enabled", "false"},
                                                 {"ssl_require_client_cert", "true"}};
    struct mu_flag_row flags[] = {{"authenticate_http_readonly", "true"},
                                  {"authenticate_http_readwrite", "true"},
                                  {"ssl_cert_file", "file"},
                                  {"quiet", "true"},
                                  {0}};
    (void)state;
    w.flags = flags;
    world_connect(1);
    for (size_t i = 0; i < 3; i++) {
        const struct mu_flag_row needed = flags[i];
        flags[i] = flags[3];
        know("a.org");
        assert_null(site_at_host()->ip);
        flags[i] = needed;
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(changes); i++) {
        flags[3] = changes[i];
        know("a.org");
        assert_int_equal(site_at_host()->port, i == 0 ? 8080 : 0);
    }
    assert_null(site_at_host()->key);
    flags[3] = (struct mu_flag_row){"authenticate_agents", "true"};
    know("a.org");
    assert_true(svl_sites_is_pass(&w.leader.catalog, site_at_host()->key));
    assert_false(svl_sites_is_pass(&w.leader.catalog, ""));
    w.flags = NULL;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_registered_gateways_get_keys, world_setup,
                                        world_teardown),
        cmocka_unit_test_setup_teardown(
            redirects_wait_for_all_gateways_and_outlive_the_leader, world_setup,
            world_teardown),
        cmocka_unit_test_setup_teardown(the_console_needs_tls_and_a_sign_in, world_setup,
                                        world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
