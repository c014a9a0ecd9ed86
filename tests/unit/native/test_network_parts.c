/* Tests the parts for CNI networks: the configuration files, the input of the CNI
 * plugins, and their results. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "containers/codec_dns.h"
#include "containers/task_dns.h"
#include "lib/test_host.h"
#include "network/codec_record.h"
#include "network/config_dir.h"
#include "network/resolvers.h"

#define ARGS                                                                             \
    "\"args\":{\"org.apache.mesos\":{\"network_info\":{\"name\":\"n\","                  \
    "\"port_mappings\":["
#define NO_PORTS ARGS "]}}}"
#define ONE_PORT                                                                         \
    ARGS "{\"host_port\":31000,\"container_port\":80,\"protocol\":\"tcp\"}]}}}"

static const char chain[] =
    "{\"cniVersion\":\"0.4.0\",\"name\":\"n\",\"plugins\":[{\"type\":\"bridge\"},"
    "{\"type\":\"portmap\",\"capabilities\":{\"portMappings\":true}}]}";

static struct nat_record *make(const char *text, const struct mu_port_mappings *ports)
{
    struct nat_record *r = NULL;
    struct mu_error err;
    assert_int_equal(nat_record_make(text, "f", "n", ports, &r, &err), 1);
    return r;
}

static void assert_input(const struct nat_record *r,
                         size_t plugin,
                         bool is_removing,
                         const char *wanted)
{
    char *text = nat_record_input(r, plugin, is_removing);
    assert_string_equal(text, wanted);
    free(text);
}

static void cni_plugins_get_port_mappings_in_args_and_in_runtime_config(void **state)
{
    (void)state;
    struct mu_port_mappings ports = {0};
    (void)mu_port_mappings_add(&ports, 31000, 80, "tcp");
    struct nat_record *r = make(chain, &ports);
    assert_int_equal(nat_record_count(r), 2);
    assert_string_equal(nat_record_type(r, 1), "portmap");
    assert_input(r, 0, false,
                 "{\"type\":\"bridge\",\"name\":\"n\",\"cniVersion\":\"0.4.0\"," ONE_PORT
                 "}");
    assert_input(r, 1, false,
                 "{\"type\":\"portmap\",\"capabilities\":{\"portMappings\":true},"
                 "\"name\":\"n\",\"cniVersion\":\"0.4.0\",\"runtimeConfig\":{"
                 "\"portMappings\":[{\"hostPort\":31000,\"containerPort\":80,"
                 "\"protocol\":\"tcp\"}]}," ONE_PORT "}");
    nat_record_free(r);
    mu_port_mappings_release(&ports);
}

static void a_cni_plugin_gets_the_previous_result(void **state)
{
    (void)state;
    static const char result[] = ",\"prevResult\":{\"ips\":[]}}";
    static const struct {
        const char *version, *at_end;
    } cases[] = {{"0.3.1", "}"}, {"0.4.0", result}, {"1.0.0", result}};
    const struct mu_port_mappings none = {0};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[512];
        char wanted[512];
        struct mu_error err;
        (void)snprintf(text, sizeof(text),
                       "{\"cniVersion\":\"%s\",\"name\":\"n\",\"type\":\"x\"}",
                       cases[i].version);
        struct nat_record *r = make(text, &none);
        assert_int_equal(nat_record_take(r, "{\"ips\":[]}", &err), 0);
        /* Store and load the record, as when the agent restarts. */
        char *stored = nat_record_encode(r);
        nat_record_free(r);
        r = nat_record_decode(stored);
        free(stored);
        (void)snprintf(wanted, sizeof(wanted),
                       "{\"cniVersion\":\"%s\",\"name\":\"n\",\"type\":\"x\"," NO_PORTS
                       "%s",
                       cases[i].version, result);
        assert_input(r, 0, false, wanted);
        (void)snprintf(wanted, sizeof(wanted),
                       "{\"cniVersion\":\"%s\",\"name\":\"n\",\"type\":\"x\"," NO_PORTS
                       "%s",
                       cases[i].version, cases[i].at_end);
        assert_input(r, 0, true, wanted);
        nat_record_free(r);
    }
}

static void the_address_is_found_in_the_result_of_each_cni_version(void **state)
{
    (void)state;
    static const struct {
        const char *result, *address;
    } cases[] = {
        {"{}", ""},
        {"{\"ip4\":{\"ip\":\"10.1.0.2/16\"}}", "10.1.0.2"},
        {"{\"ip6\":{\"ip\":\"fd00::2/64\"}}", "fd00::2"},
        {"{\"ips\":[{\"address\":\"fd00::2/64\"},{\"address\":\"10.1.0.3/16\"},"
         "{\"address\":\"10.1.0.4/16\"}]}",
         "10.1.0.3"},
        {"{\"ips\":[{\"address\":\"fd00::2/64\"}]}", "fd00::2"},
        {"{\"ips\":[{}, 3]}", ""},
    };
    const struct mu_port_mappings none = {0};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char address[NAT_ADDRESS_SIZE];
        struct mu_error err;
        struct nat_record *r = make(chain, &none);
        assert_int_equal(nat_record_take(r, cases[i].result, &err), 0);
        nat_record_address(r, address);
        assert_string_equal(address, cases[i].address);
        nat_record_free(r);
    }
}

static void dns_settings_come_from_the_cni_result(void **state)
{
    (void)state;
    const struct mu_port_mappings none = {0};
    struct nat_record *r = make(chain, &none);
    struct mu_error err;
    struct mu_buf out;
    mu_buf_init(&out, 1024);
    assert_int_equal(nat_record_take(r, "{\"dns\":{\"domain\":\"x.org\"}}", &err), 0);
    assert_false(nat_record_resolvers(r, &out));
    assert_int_equal(nat_record_take(r,
                                     "{\"dns\":{\"nameservers\":[\"10.0.0.1\",\"::1\"],"
                                     "\"domain\":\"x.org\",\"search\":[\"a\",\"b\"],"
                                     "\"options\":[\"ndots:2\"]}}",
                                     &err),
                     0);
    assert_true(nat_record_resolvers(r, &out));
    assert_string_equal(mu_buf_str(&out), "domain x.org\nsearch a b\noptions ndots:2\n"
                                          "nameserver 10.0.0.1\nnameserver ::1\n");
    mu_buf_release(&out);
    nat_record_free(r);
}

static void invalid_answers_of_cni_plugins_are_refused(void **state)
{
    (void)state;
    const struct mu_port_mappings none = {0};
    struct nat_record *r = make(chain, &none);
    struct mu_error err;
    assert_int_equal(nat_record_take(r, "hello\nworld", &err), MU_E_INVALID);
    assert_string_equal(err.text, "answered 'hello' instead of a result");
    assert_int_equal(nat_record_take(r, "[]", &err), MU_E_INVALID);
    assert_int_equal(nat_record_take(r, "", &err), MU_E_INVALID);
    assert_false(nat_record_reason("hello", &err));
    assert_false(nat_record_reason("{\"code\":7}", &err));
    assert_true(nat_record_reason("{\"code\":7,\"msg\":\"a\",\"details\":\"b\"}", &err));
    assert_string_equal(err.text, "a: b");
    assert_true(nat_record_reason("{\"code\":7,\"msg\":\"a\"}", &err));
    assert_string_equal(err.text, "a");
    nat_record_free(r);
}

/* ---- files ---- */

static void put(const char *dir, const char *name, const char *text, mode_t mode)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(chmod(path, mode), 0);
}

static void a_network_is_found_by_its_name(void **state)
{
    (void)state;
    static const char one[] = "{\"name\":\"%s\",\"type\":\"%s\"}";
    const struct mu_port_mappings none = {0};
    struct nat_record *r = NULL;
    struct mu_error err;
    char text[256];
    char dir[] = "/tmp/muster-networks-XXXXXX";
    assert_non_null(mkdtemp(dir));
    put(dir, "plug", "", 0755);
    put(dir, "a.json", "{", 0644);
    (void)snprintf(text, sizeof(text), one, "n", "plug");
    put(dir, "b.conf", text, 0644);
    put(dir, "c.txt", "{\"name\":\"text\",\"type\":\"plug\"}", 0644);
    (void)snprintf(text, sizeof(text), one, "m", "gone");
    put(dir, "d.conflist", text, 0644);
    mu_auto_free char *path = mu_xasprintf("/nowhere:%s", dir);

    assert_int_equal(nat_config_find(dir, path, "n", &none, &r, &err), 0);
    assert_string_equal(nat_record_type(r, 0), "plug");
    assert_string_equal(nat_record_path(r), path);
    nat_record_free(r);
    /* The error names the damaged file, because that file may define the wanted
     * network. */
    assert_int_equal(nat_config_find(dir, path, "text", &none, &r, &err), MU_E_INVALID);
    assert_non_null(strstr(err.text, "a.json', line 1"));
    assert_int_equal(nat_config_find(dir, path, "m", &none, &r, &err), MU_E_NOT_FOUND);
    assert_non_null(strstr(err.text, "d.conflist' needs the plugin 'gone'"));
    put(dir, "a.json", "{\"name\":\"m\",\"type\":\"../plug\"}", 0644);
    assert_int_equal(nat_config_find(dir, path, "m", &none, &r, &err), MU_E_NOT_FOUND);
    put(dir, "a.json", "{}", 0644);
    assert_int_equal(nat_config_find(dir, path, "x", &none, &r, &err), MU_E_NOT_FOUND);
    assert_non_null(strstr(err.text, dir));
    assert_true(nat_config_find("/nowhere", path, "n", &none, &r, &err) < 0);
    test_remove_tree(dir);
}

static void the_version_is_chosen_from_both_members(void **state)
{
    (void)state;
    static const struct {
        const char *members, *wanted;
    } cases[] = {
        {"\"cniVersion\":\"1.1.0\",\"cniVersions\":[\"0.3.1\",\"1.0.0\",\"0.4.0\",\"1.1."
         "0\"]",
         "1.0.0"},
        {"\"cniVersions\":[7,\"0.4.0\"]", "0.4.0"},
        {"\"cniVersion\":\"0.4.0\",\"cniVersions\":[\"1.0.0\"]", "0.4.0"},
        {"\"cniVersion\":\"1.1.0\"", "1.1.0"},
        {"\"cniVersions\":[\"1.1.0\"]", "1.1.0"},
    };
    const struct mu_port_mappings none = {0};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_auto_free char *text = mu_xasprintf(
            "{%s,\"name\":\"n\",\"plugins\":[{\"type\":\"x\"}]}", cases[i].members);
        mu_auto_free char *wanted = mu_xasprintf(
            "{\"type\":\"x\",\"name\":\"n\",\"cniVersion\":\"%s\"," NO_PORTS "}",
            cases[i].wanted);
        struct nat_record *r = make(text, &none);
        assert_input(r, 0, false, wanted);
        nat_record_free(r);
    }
}

static void only_a_bridge_with_a_gateway_leads_to_the_host(void **state)
{
    (void)state;
    static const struct {
        const char *members;
        bool wanted;
    } cases[] = {
        {"\"type\":\"bridge\",\"isGateway\":true", true},
        {"\"type\":\"bridge\",\"isDefaultGateway\":true", true},
        {"\"type\":\"bridge\"", false},
        {"\"type\":\"macvlan\",\"isGateway\":true", false},
        {"\"type\":\"flannel\"", true},
        {"\"type\":\"flannel\",\"delegate\":{\"type\":\"ipvlan\"}", false},
        {"\"type\":\"" NAT_MESOS_PORT_MAPPER
         "\",\"delegate\":{\"type\":\"bridge\",\"isGateway\":true}",
         true},
    };
    const struct mu_port_mappings none = {0};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_auto_free char *text = mu_xasprintf("{\"name\":\"n\",%s}", cases[i].members);
        struct nat_record *r = make(text, &none);
        assert_int_equal(nat_record_is_host_bridge(r), cases[i].wanted);
        nat_record_free(r);
    }
}

static void a_plugin_is_provided_for_the_ports_of_the_host(void **state)
{
    (void)state;
    static const char plain[] = "{\"name\":\"n\",\"type\":\"bridge\"}";
    static const char mapper[] = "{\"name\":\"n\",\"type\":\"" NAT_MESOS_PORT_MAPPER
                                 "\",\"delegate\":{\"type\":\"bridge\"}}";
    /* Each case installs one more program. */
    static const struct {
        const char *program, *file;
        bool has_port, forwards;
        const char *types;
    } cases[] = {
        {"bridge", plain, true, false, "bridge "},
        {"portmap", plain, true, true, "bridge portmap "},
        {"portmap", plain, false, false, "bridge "},
        {"portmap", chain, true, true, "bridge portmap "},
        {"portmap", mapper, true, true, "bridge portmap "},
        {"portmap", mapper, false, false, "bridge "},
        {NAT_MESOS_PORT_MAPPER, mapper, true, true, NAT_MESOS_PORT_MAPPER " "},
    };
    char dir[] = "/tmp/muster-cni-XXXXXX";
    assert_non_null(mkdtemp(dir));
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_port_mappings ports = {0};
        struct nat_record *r = NULL;
        struct mu_error err;
        struct mu_buf types;
        if (cases[i].has_port) {
            (void)mu_port_mappings_add(&ports, 31000, 80, "tcp");
        }
        put(dir, cases[i].program, "", 0755);
        put(dir, "n.cni", cases[i].file, 0644);
        assert_int_equal(nat_config_find(dir, dir, "n", &ports, &r, &err), 0);
        mu_buf_init(&types, 256);
        for (size_t k = 0; k < nat_record_count(r); k++) {
            (void)mu_buf_printf(&types, "%s ", nat_record_type(r, k));
        }
        assert_string_equal(mu_buf_str(&types), cases[i].types);
        assert_int_equal(nat_record_forwards_ports(r), cases[i].forwards);
        mu_buf_release(&types);
        nat_record_free(r);
        mu_port_mappings_release(&ports);
    }
    test_remove_tree(dir);
}

static void name_servers_on_the_loopback_are_left_out(void **state)
{
    (void)state;
    static const struct {
        const char *host, *container;
        bool has_server;
    } cases[] = {
        {"nameserver 127.0.0.53\nsearch a b\n", "search a b\n", false},
        {"nameserver\t127.1 # cache\r\nnameserver ::1%lo\nnameserver 0.0.0.0\nnameserver "
         "::ffff:127.0.0.1",
         "", false},
        {"nameserver 127.0.0.1\nnameserver 10.0.0.127", "nameserver 10.0.0.127\n", true},
        {"#nameserver 10.0.0.1\nnameserver\n10.0.0.1\n",
         "#nameserver 10.0.0.1\nnameserver\n10.0.0.1\n", false},
        {"nameserver fd00::1\n", "nameserver fd00::1\n", true},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_buf out;
        mu_buf_init(&out, 256);
        assert_int_equal(nat_resolvers_filter(cases[i].host, &out), cases[i].has_server);
        assert_string_equal(mu_buf_str(&out), cases[i].container);
        mu_buf_release(&out);
    }
}

#define SERVER "\"dns\":{\"nameservers\":[\"10.0.0.1\"]}"
#define FOR_CNI(rest) "{\"mesos\":[{\"network_mode\":\"CNI\"," rest "}]}"

static void the_default_for_a_named_network_wins(void **state)
{
    (void)state;
    static const char flag[] =
        FOR_CNI("\"dns\":{\"nameservers\":[\"10.0.0.1\"],\"domain\":\"d\"}},{\"network_"
                "mode\":\"CNI\",\"network_name\":\"n\",\"dns\":{\"nameservers\":[\"10.0."
                "0.2\",\"fd00::2\"],\"search\":[\"a\",\"b\"],\"options\":[\"ndots:2\"]}");
    static const char *const cases[][2] = {
        {"other", "search d\nnameserver 10.0.0.1\n"},
        {"n", "search a b\noptions ndots:2\nnameserver 10.0.0.2\nnameserver fd00::2\n"}};
    struct mu_error err;
    assert_int_equal(plug_dns_check(flag, &err), 0);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_buf out;
        mu_buf_init(&out, 256);
        assert_true(
            nat_resolvers_write(flag, cases[i][0], "nameserver 10.0.0.9\n", &out));
        assert_string_equal(mu_buf_str(&out), cases[i][1]);
        mu_buf_release(&out);
    }
}

static void put_words(struct mu_buf *out, const struct mu_strings *words)
{
    for (size_t i = 0; i < words->count; i++) {
        (void)mu_buf_printf(out, "%s%s", i > 0 ? " " : "", words->v[i]);
    }
    (void)mu_buf_putc(out, '|');
}

static void the_hosts_domains_and_options_follow_those_of_the_task(void **state)
{
    (void)state;
    static const struct {
        const char *search, *host_conf, *hostname, *wanted;
    } cases[] = {
        {NULL, "", "host", "|ndots:1|"},
        {"a  b", "nameserver 10.0.0.2\nsearch c a\td # e\r\n", "host",
         "a b c d|ndots:1|"},
        {"a", "search b\ndomain c\n#search d\nsearching e", "host.f", "a c|ndots:1|"},
        {"a", "", "host.b.c", "a b.c|ndots:1|"},
        {"a", "search .\noptions edns0 trust-ad\n", "host.b",
         "a|edns0 trust-ad ndots:1|"},
        {"a", "options ndots:2 rotate\n\noptions ndots:3", "host", "a|rotate ndots:3|"},
        {"a", "options ndots:0", "host", "a|ndots:1|"},
        {"a\nnameserver 10.0.0.3", "search \xff b", "host", "a b|ndots:1|"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_dns dns;
        struct mu_buf out;
        mu_buf_init(&out, 256);
        plug_task_dns_merge("10.0.0.1", cases[i].search, cases[i].host_conf,
                            cases[i].hostname, &dns);
        assert_int_equal(dns.nameservers.count, 1);
        assert_string_equal(dns.nameservers.v[0], "10.0.0.1");
        put_words(&out, &dns.search);
        put_words(&out, &dns.options);
        assert_string_equal(mu_buf_str(&out), cases[i].wanted);
        mu_buf_release(&out);
        plug_dns_release(&dns);
    }
}

#define D10 "d123456789"
#define D60 D10 D10 D10 D10 D10 D10
#define D238 D60 "." D60 "." D60 "." D10 D10 D10 D10 D10 "12345"

static void the_search_list_fits_into_a_line_of_musl(void **state)
{
    (void)state;
    static const struct {
        const char *search, *host_conf, *wanted;
        size_t left_out;
    } cases[] = {
        {"muster", "search " D238 " x", "muster " D238 " x|", 0}, /* 255 bytes */
        {"muster", "search " D238 " xy", "muster " D238 "|", 1},
        {"a.muster muster", "search " D238 " x", "a.muster muster x|", 1},
        {D238 ".muster a.muster muster", "search x", "a.muster muster x|", 1},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_dns dns;
        MU_AUTO_BUF(out, 1024);
        assert_int_equal(plug_task_dns_merge("10.0.0.1", cases[i].search,
                                             cases[i].host_conf, "host", &dns),
                         cases[i].left_out);
        put_words(&out, &dns.search);
        assert_string_equal(mu_buf_str(&out), cases[i].wanted);
        plug_dns_release(&dns);
    }
}

static void mistakes_in_the_default_dns_are_named(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"[]", "not a JSON object"},
        {"{\"cni\":[]}", "only the lists"},
        {"{\"mesos\":[{\"network_mode\":\"HOST\"," SERVER "}]}",
         "mesos[0]: 'network_mode'"},
        {"{\"docker\":[{\"network_mode\":\"CNI\"," SERVER "}]}",
         "docker[0]: 'network_mode'"},
        {"{\"docker\":[{\"network_mode\":\"BRIDGE\",\"network_name\":\"n\"," SERVER "}]}",
         "no 'network_name'"},
        {FOR_CNI(SERVER "},{\"network_mode\":\"CNI\"," SERVER),
         "mesos[1]: an earlier entry"},
        {FOR_CNI("\"name\":\"n\"," SERVER), "name"},
        {FOR_CNI("\"dns\":{\"nameservers\":[\"dns.example\"]}"), "IP addresses"},
        {FOR_CNI("\"dns\":{\"nameservers\":[]}"), "IP addresses"},
        {FOR_CNI("\"dns\":{\"nameservers\":[\"::2\"],\"search\":[\"a\\nb\"]}"),
         "lists of words"},
        {FOR_CNI("\"dns\":{\"nameservers\":[\"::2\"],\"options\":\"rotate\"}"),
         "lists of words"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_error err = {0};
        if (plug_dns_check(cases[i][0], &err) == 0 ||
            strstr(err.text, cases[i][1]) == NULL) {
            fail_msg("%s: %s", cases[i][0], err.text);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cni_plugins_get_port_mappings_in_args_and_in_runtime_config),
        cmocka_unit_test(a_cni_plugin_gets_the_previous_result),
        cmocka_unit_test(the_address_is_found_in_the_result_of_each_cni_version),
        cmocka_unit_test(dns_settings_come_from_the_cni_result),
        cmocka_unit_test(invalid_answers_of_cni_plugins_are_refused),
        cmocka_unit_test(a_network_is_found_by_its_name),
        cmocka_unit_test(the_version_is_chosen_from_both_members),
        cmocka_unit_test(only_a_bridge_with_a_gateway_leads_to_the_host),
        cmocka_unit_test(a_plugin_is_provided_for_the_ports_of_the_host),
        cmocka_unit_test(name_servers_on_the_loopback_are_left_out),
        cmocka_unit_test(the_default_for_a_named_network_wins),
        cmocka_unit_test(the_hosts_domains_and_options_follow_those_of_the_task),
        cmocka_unit_test(the_search_list_fits_into_a_line_of_musl),
        cmocka_unit_test(mistakes_in_the_default_dns_are_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
