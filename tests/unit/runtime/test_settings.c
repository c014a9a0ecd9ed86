/* Settings that people bring from Mesos and Marathon: environment variables, flags, and
 * forms of values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include <muster/kind/api.h>

#include "base/alloc.h"
#include "base/flag_values.h"
#include "codec/resources_json.h"
#include "flags/flags.h"
#include "flags/foreign_flags.h"
#include "flags/options.h"
#include "system/host_address.h"
#include "zk/zk_url.h"

#define MAX_WORDS 8

/* The result of parsing the arguments and variables of one start. */
struct fixture {
    struct mu_flag *table;
    struct flags *flags;
    const struct mu_flags *core;
    struct mu_buf errors, warnings;
    int status;
};

static struct fixture
parse(uint32_t command, const char *const *argv, const char *const *envp)
{
    struct fixture x = {.table = options_table(command), .flags = flags_create()};
    flags_set_aliases(x.flags, options_aliases());
    flags_set_command(x.flags, command);
    const struct flags_table t = {.title = "core", .table = x.table};
    assert_int_equal(flags_add(x.flags, &t, &x.core, NULL), 0);
    mu_buf_init(&x.errors, 65536);
    mu_buf_init(&x.warnings, 65536);
    struct flags_input in = {.argv = argv, .envp = envp};
    while (argv != NULL && argv[in.argc] != NULL) {
        in.argc++;
    }
    x.status = flags_parse(x.flags, &in, &x.errors, &x.warnings);
    return x;
}

static void end(struct fixture *x)
{
    flags_destroy(x->flags);
    free(x->table);
    mu_buf_release(&x->errors);
    mu_buf_release(&x->warnings);
}

static const struct {
    uint32_t command;
    const char *argv[MAX_WORDS], *envp[MAX_WORDS], *flag, *value;
} sources[] = {
    {OPTIONS_MASTER, {0}, {"MESOS_ZK=zk://a/m"}, "zk", "zk://a/m"},
    {OPTIONS_MASTER, {0}, {"MESOS_zk=zk://a/m"}, "zk", "zk://a/m"},
    {OPTIONS_MASTER, {0}, {"MESOS_ZK=zk://a/m", "MUSTER_ZK=zk://b/m"}, "zk", "zk://b/m"},
    {OPTIONS_MASTER, {"--zk=zk://c/m"}, {"MUSTER_ZK=zk://b/m"}, "zk", "zk://c/m"},
    /* MARATHON_ZK names the place of Marathon's own state, so it does not set --zk. */
    {OPTIONS_MASTER, {0}, {"MARATHON_ZK=zk://a/marathon"}, "zk", NULL},
    {OPTIONS_SCHEDULER, {0}, {"MARATHON_ZK=zk://a/marathon"}, "zk", "zk://a/marathon"},
    {OPTIONS_SCHEDULER,
     {"--zk=zk://a/m"},
     {"MARATHON_MASTER=zk://b/m"},
     "master",
     "zk://b/m"},
    {OPTIONS_SCHEDULER, {0}, {"MESOS_ZK=zk://a/m"}, "zk", NULL},
    {OPTIONS_SCHEDULER, {0}, {"MARATHON_PLUGIN_DIR=/x"}, "plugin_dir", NULL},
    {OPTIONS_SCHEDULER, {0}, {"MARATHON_HTTP_PORT=81"}, "marathon_port", "81"},
    {OPTIONS_SCHEDULER,
     {0},
     {"MARATHON_MESOS_AUTHENTICATION_PRINCIPAL=p"},
     "mesos_authentication_principal",
     "p"},
    {OPTIONS_MASTER, {0}, {"MARATHON_MASTER=zk://a/m"}, "master", "zk://a/m"},
    {OPTIONS_MASTER,
     {0},
     {"MARATHON_MASTER=zk://a/m", "MESOS_ZK=zk://b/m"},
     "master",
     NULL},
    {OPTIONS_MASTER, {0}, {"MESOS_MASTER=zk://a/m"}, "master", NULL},
    {OPTIONS_MASTER, {0}, {"MARATHON_HTTP_PORT=81"}, "marathon_port", "81"},
    {OPTIONS_MASTER, {0}, {"MARATHON_HOSTNAME=a", "MESOS_HOSTNAME=b"}, "hostname", "b"},
    {OPTIONS_MASTER, {0}, {"MARATHON_PLUGIN_DIR=/x"}, "plugin_dir", NULL},
    {OPTIONS_MASTER, {0}, {"MARATHON_DISABLE_HTTP="}, "http", "false"},
    {OPTIONS_MASTER, {0}, {"MARATHON_HTTPS_PORT=443"}, "https_port", "443"},
    {OPTIONS_MASTER, {0}, {"MESOSPHERE_KEYSTORE_PATH=/k"}, "ssl_keystore_path", "/k"},
    {OPTIONS_AGENT, {0}, {"LIBPROCESS_SSL_CERT_FILE=/c"}, "ssl_cert_file", "/c"},
    {OPTIONS_AGENT, {0}, {"LIBPROCESS_SSL_ENABLED=1"}, "ssl_enabled", "true"},
    {OPTIONS_AGENT,
     {0},
     {"LIBPROCESS_SSL_REQUIRE_CERT=true"},
     "ssl_require_client_cert",
     "true"},
    {OPTIONS_AGENT,
     {0},
     {"LIBPROCESS_SSL_CERT_FILE=/c", "MUSTER_SSL_CERT_FILE=/d"},
     "ssl_cert_file",
     "/d"},
    /* OpenSSL itself reads SSL_CERT_FILE, as the path of a list of CAs. So this variable
     * alone does not set the flag. */
    {OPTIONS_AGENT, {0}, {"SSL_CERT_FILE=/c"}, "ssl_cert_file", NULL},
    {OPTIONS_AGENT, {0}, {"SSL_CERT_FILE=/c", "SSL_ENABLED=true"}, "ssl_cert_file", "/c"},
    {OPTIONS_AGENT, {0}, {"MARATHON_HOSTNAME=a"}, "hostname", NULL},
    {OPTIONS_MASTER,
     {0},
     {"MESOS_SLAVE_PING_TIMEOUT=9secs"},
     "agent_ping_timeout",
     "9secs"},
    {OPTIONS_AGENT, {0}, {"MESOS_MASTER=h:1", "MESOS_ZK=zk://a/m"}, "zk", NULL},
    {OPTIONS_AGENT, {"--master=h:1"}, {"MESOS_ZK=zk://a/m"}, "zk", NULL},
    {OPTIONS_AGENT, {"--zk=zk://a/m"}, {"MESOS_MASTER=h:1"}, "master", "127.0.0.1:5050"},
    {OPTIONS_AGENT, {0}, {"MESOS_ZK=zk://a/m"}, "zk", "zk://a/m"},
    /* an empty value counts as no value, and so do blanks */
    {OPTIONS_MASTER, {0}, {"MUSTER_ZK="}, "zk", NULL},
    {OPTIONS_MASTER, {0}, {"MUSTER_ZK= \r", "MESOS_ZK=zk://a/m"}, "zk", "zk://a/m"},
    {OPTIONS_AGENT, {0}, {"MESOS_SWITCH_USER="}, "switch_user", "true"},
    /* a value with a byte order mark and a carriage return, as Windows writes it */
    {OPTIONS_MASTER, {0}, {"\xef\xbb\xbfMESOS_ZK=zk://a/m\r"}, "zk", "zk://a/m"},
    {OPTIONS_MASTER,
     {0},
     {"MESOS_QUORUM=\xef\xbb\xbf"
      "2\r\n"},
     "quorum",
     "2"},
    {OPTIONS_MASTER,
     {"--quorum=\xef\xbb\xbf"
      "2\r"},
     {0},
     "quorum",
     "2"},
    {OPTIONS_MASTER, {"--zk_session_timeout=9000"}, {0}, "zk_session_timeout", "9000ms"},
    /* a value with its quotes, as docker run --env-file passes it on */
    {OPTIONS_MASTER, {0}, {"MESOS_ZK=\"zk://a/m\"\r"}, "zk", "zk://a/m"},
    {OPTIONS_MASTER, {0}, {"MUSTER_ZK=\"\"\r"}, "zk", NULL},
    {OPTIONS_AGENT, {0}, {"MUSTER_ATTRIBUTES='a' 'b'"}, "attributes", "'a' 'b'"},
    /* Kubernetes sets this variable for a service named mesos */
    {OPTIONS_MASTER, {0}, {"MESOS_PORT=tcp://10.0.0.1:5050"}, "port", "5050"},
};

static void the_strongest_source_of_a_flag_wins(void **state)
{
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(sources); i++) {
        struct fixture x = parse(sources[i].command, sources[i].argv, sources[i].envp);
        const char *value = mu_flags_text(x.core, sources[i].flag);
        bool is_right = sources[i].value == NULL
                            ? value == NULL
                            : value != NULL && strcmp(value, sources[i].value) == 0;
        if (x.status != 0 || !is_right) {
            fail_msg("case %zu: --%s is '%s'; %s", i, sources[i].flag, value,
                     mu_buf_str(&x.errors));
        }
        end(&x);
    }
}

/* setting is an argument or a variable. */
static struct fixture parse_one(const char *setting)
{
    const char *const words[] = {setting, NULL};
    return setting[0] == '-' ? parse(OPTIONS_MASTER, words, NULL)
                             : parse(OPTIONS_MASTER, NULL, words);
}

static void check_boolean(const char *setting, bool is_on)
{
    struct fixture x = parse_one(setting);
    struct mu_flag_value_row v;
    assert_true(flags_value(x.flags, "ssl_require_client_cert", &v));
    if (x.status != 0 || !v.is_set || v.is_on != is_on || v.is_off == is_on) {
        fail_msg("'%s' is misread; %s", setting, mu_buf_str(&x.errors));
    }
    assert_string_equal(flags_text(x.flags, "ssl_require_client_cert"),
                        is_on ? "true" : "false");
    end(&x);
}

static void plugins_get_one_boolean_from_every_spelling_and_source(void **state)
{
    static const char *const names[] = {"--ssl_require_client_cert",
                                        "--SSL-Require-Client-Cert",
                                        "--ssl_require_cert",
                                        "MUSTER_SSL_REQUIRE_CLIENT_CERT",
                                        "MESOS_SSL_REQUIRE_CLIENT_CERT",
                                        "LIBPROCESS_SSL_REQUIRE_CERT"};
    static const struct {
        const char *text;
        bool is_on;
    } spellings[] = {{"true", true}, {"True", true},   {"TRUE", true},   {"1", true},
                     {" 1\r", true}, {"false", false}, {"False", false}, {"FALSE", false},
                     {"0", false},   {" 0\r", false}};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(spellings); i++) {
        char path[] = "/tmp/muster-flag-XXXXXX";
        int fd = mkstemp(path);
        assert_true(dprintf(fd, "%s\n", spellings[i].text) > 0);
        assert_int_equal(close(fd), 0);
        for (size_t k = 0; k < MU_COUNT_OF(names); k++) {
            mu_auto_free char *direct =
                mu_xasprintf("%s=%s", names[k], spellings[i].text);
            mu_auto_free char *in_file = mu_xasprintf("%s=file://%s", names[k], path);
            check_boolean(direct, spellings[i].is_on);
            check_boolean(in_file, spellings[i].is_on);
        }
        assert_int_equal(unlink(path), 0);
    }
    check_boolean("--ssl_require_client_cert", true);
    check_boolean("--ssl_require_client_cert=", true);
    check_boolean("MESOS_SSL_REQUIRE_CLIENT_CERT=", true);
    check_boolean("--no-ssl_require_client_cert", false);
    check_boolean("--disable_ssl_require_client_cert", false);
    check_boolean("MUSTER_SSL_REQUIRE_CLIENT_CERT='0'", false);
}

static void plugins_get_the_other_types_parsed(void **state)
{
    static const struct {
        const char *setting, *flag;
        struct mu_flag_value_row wanted;
    } cases[] = {
        {"--quorum=02", "quorum", {.number = 2}},
        {"--quorum=2", "port", {.number = 5050}},
        {"--quorum=2", "ssl_enabled", {0}},
        {"--agent_ping_timeout=1.5mins", "agent_ping_timeout", {.quantity = 90000}},
        {"--zk_session_timeout=9000", "zk_session_timeout", {.quantity = 9000}},
        {"--ssl_cert_file=", "ssl_cert_file", {0}},
        {"--ssl_cert_file=file:///a", "ssl_cert_file", {.text = "/a"}},
        {"--http_credentials=ann:secret", "http_credentials", {0}},
        {"--api=mesos, services ,", "api", {.item_count = 2}},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const struct mu_flag_value_row *wanted = &cases[i].wanted;
        struct fixture x = parse_one(cases[i].setting);
        struct mu_flag_value_row v;
        assert_int_equal(x.status, 0);
        assert_false(flags_value(x.flags, "missing", &v));
        assert_true(flags_value(x.flags, cases[i].flag, &v));
        assert_false(v.is_on || v.is_off);
        assert_int_equal(v.number, wanted->number);
        assert_int_equal(v.quantity, wanted->quantity);
        assert_string_equal(v.text != NULL ? v.text : "none",
                            wanted->text != NULL ? wanted->text : "none");
        assert_int_equal(v.item_count, wanted->item_count);
        if (v.item_count > 0) {
            assert_string_equal(v.items[1], "services");
        }
        end(&x);
    }
}

static void environment_variables_that_match_no_flag_are_ignored(void **state)
{
    (void)state;
    static const char *const envp[] = {"MESOS_SANDBOX=/mnt/mesos/sandbox",
                                       "MESOS_TASK_ID=x",
                                       "MARATHON_APP_ID=/x",
                                       "MESOS_NATIVE_JAVA_LIBRARY=/x",
                                       "MUSTER_TEST_LOG=debug",
                                       "MARATHON_APP_LABELS=",
                                       NULL};
    struct fixture x = parse(OPTIONS_LOCAL, NULL, envp);
    assert_int_equal(x.status, 0);
    assert_string_equal(mu_buf_str(&x.warnings), "");
    end(&x);
}

/* Muster refuses these flags. If it ignored them, users would believe that an open
 * cluster is protected. */
static void unsupported_flags_that_would_restrict_access_are_refused(void **state)
{
    (void)state;
    static const struct {
        uint32_t command;
        const char *argv[MAX_WORDS], *envp[MAX_WORDS], *origin;
    } cases[] = {
        {OPTIONS_MASTER, {"--require-agent_domain"}, {0}, "--require_agent_domain"},
        {OPTIONS_MASTER, {"--whitelist=/etc/agents"}, {0}, "--whitelist"},
        {OPTIONS_MASTER, {"--firewall-rules", "secret"}, {0}, "--firewall_rules"},
        {OPTIONS_AGENT,
         {"--authenticate_http_executors"},
         {0},
         "--authenticate_http_executors"},
        {OPTIONS_AGENT,
         {"--authenticate_http_executors=yes"},
         {0},
         "--authenticate_http_executors"},
        {OPTIONS_MASTER, {0}, {"MESOS_FIREWALL_RULES=secret"}, "MESOS_FIREWALL_RULES"},
        {OPTIONS_AGENT,
         {0},
         {"MESOS_AUTHENTICATE_HTTP_EXECUTORS="},
         "MESOS_AUTHENTICATE_HTTP_EXECUTORS"},
        {OPTIONS_MASTER, {"--master_detector=x"}, {0}, "--master_detector"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct fixture x = parse(cases[i].command, cases[i].argv, cases[i].envp);
        const char *errors = mu_buf_str(&x.errors);
        mu_auto_free char *begin = mu_xasprintf("%s is refused: ", cases[i].origin);
        if (x.status != MU_E_INVALID || strncmp(errors, begin, strlen(begin)) != 0 ||
            strstr(errors, "secret") != NULL) {
            fail_msg("case %zu, %s: status %d, '%s'", i, cases[i].origin, x.status,
                     errors);
        }
        end(&x);
    }
}

static void mesos_and_marathon_settings_that_are_safe_to_ignore_are_accepted(void **state)
{
    (void)state;
    static const struct {
        uint32_t command;
        const char *argv[MAX_WORDS], *envp[MAX_WORDS], *warning;
    } cases[] = {
        {OPTIONS_MASTER, {"--registry_strict=false"}, {0}, ""},
        {OPTIONS_MASTER, {"--no-registry_strict"}, {0}, ""},
        {OPTIONS_MASTER, {"--registry_strict=false"}, {"MESOS_REGISTRY_STRICT=true"}, ""},
        {OPTIONS_MASTER, {0}, {"MESOS_REGISTRY_STRICT=false\r"}, ""},
        {OPTIONS_MASTER, {0}, {"MESOS_REGISTRY_STRICT=\"false\""}, ""},
        {OPTIONS_MASTER, {0}, {"MESOS_ACLS="}, ""},
        {OPTIONS_MASTER, {"--whitelist=*", "--root-submissions"}, {0}, ""},
        {OPTIONS_MASTER, {"--authenticate"}, {0}, "--authenticate is an old name"},
        {OPTIONS_MASTER, {0}, {"MESOS_AUTHENTICATE_FRAMEWORKS=false\r"}, ""},
        {OPTIONS_MASTER, {0}, {"MESOS_AUTHENTICATE_FRAMEWORKS=\"false\""}, ""},
        {OPTIONS_AGENT, {0}, {"MARATHON_HTTP_CREDENTIALS=a:b"}, ""},
        {OPTIONS_AGENT, {"--strict=false"}, {0}, "--strict has no effect: "},
        {OPTIONS_AGENT,
         {0},
         {"MESOS_ISOLATION=cgroups/cpu"},
         "MESOS_ISOLATION has no effect: "},
        {OPTIONS_AGENT,
         {"--cgroups_root=x"},
         {0},
         "--cgroups_root has no effect: --containerizers"},
        {OPTIONS_MASTER, {"--disable_ha"}, {0}, "--disable_ha has no effect: "},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct fixture x = parse(cases[i].command, cases[i].argv, cases[i].envp);
        const char *warnings = mu_buf_str(&x.warnings);
        size_t len = strlen(cases[i].warning);
        if (x.status != 0 || strncmp(warnings, cases[i].warning, len) != 0 ||
            (len == 0 && warnings[0] != '\0')) {
            fail_msg("case %zu: '%s', '%s'", i, warnings, mu_buf_str(&x.errors));
        }
        end(&x);
    }
    static const char *const unknown[] = {"--athenticate=false", NULL};
    struct fixture x = parse(OPTIONS_MASTER, unknown, NULL);
    assert_int_equal(x.status, MU_E_INVALID);
    end(&x);
}

/* foreign_flags.c has a row for each flag of Mesos or Marathon that Muster lacks. A row
 * for a flag that works would never be used, and would hide that the feature exists. */
static void the_foreign_table_has_no_row_for_a_supported_flag(void **state)
{
    (void)state;
    static const uint32_t commands[] = {OPTIONS_MASTER, OPTIONS_AGENT, OPTIONS_LOCAL};
    for (size_t i = 0; i < MU_COUNT_OF(commands); i++) {
        struct mu_flag *table = options_table(commands[i]);
        for (const struct mu_flag *f = table; f->name != NULL; f++) {
            if (foreign_find(commands[i], f->name) != NULL) {
                fail_msg("--%s: delete its row in foreign_flags.c", f->name);
            }
        }
        free(table);
    }
}

static void zookeeper_urls_are_normalised_or_refused(void **state)
{
    (void)state;
    static const struct {
        const char *given, *url, *error;
    } cases[] = {
        {"zk://a:1,b:2/m", "zk://a:1,b:2/m", NULL},
        {"zk://a/m,b/m,c/m", "zk://a,b,c/m", NULL},
        {"zk://a:1/m,zk://b:2/m/", "zk://a:1,b:2/m", NULL},
        {"zk://a:1,zk://b:2/m", "zk://a:1,b:2/m", NULL},
        {"zk://a:1/m,b:2", "zk://a:1,b:2/m", NULL},
        {" ZK://a:1, b:2,\r\n c:3/m/n/ \r\n", "zk://a:1,b:2,c:3/m/n", NULL},
        {"zk://u:p,@x@a:1,b:2/m", "zk://u:p,@x@a:1,b:2/m", NULL},
        {"zk://u:p@a/m,zk://u:p@b/m", "zk://u:p@a,b/m", NULL},
        {"zk://u:p q@a/m", "zk://u:p q@a/m", NULL},
        {"zk://[::1]:1,/m", "zk://[::1]:1/m", NULL},
        {"zk://a/m,b/n", NULL, "different paths"},
        {"zk://a", NULL, "Expecting a (chroot) path"},
        {"zk://a//", NULL, "Expecting a (chroot) path"},
        {"zk:///m", NULL, "names no server"},
        {"a:1/m", NULL, "does not begin with zk://"},
        {" \r\n", NULL, "is empty"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_auto_free char *url = NULL;
        struct mu_error err = {0};
        int status = zk_url_normalise(cases[i].given, &url, &err);
        if (cases[i].url != NULL) {
            assert_int_equal(status, 0);
            assert_string_equal(url, cases[i].url);
        } else if (status != MU_E_INVALID || strstr(err.text, cases[i].error) == NULL) {
            fail_msg("'%s': %s", cases[i].given, err.text);
        }
    }
}

static void resources_may_be_json(void **state)
{
    (void)state;
    static const struct {
        const char *given, *text, *error;
    } cases[] = {
        {"cpus:4;mem:1", "cpus:4;mem:1", NULL},
        {"[{\"name\":\"cpus\",\"type\":\"SCALAR\",\"scalar\":{\"value\":4.5}},"
         "{\"name\":\"ports\",\"type\":\"RANGES\",\"role\":\"web\",\"ranges\":{\"range\":"
         "[{\"begin\":1,\"end\":5},{\"begin\":7,\"end\":8}]}},"
         "{\"name\":\"rack\",\"set\":{\"item\":[\"a\",\"b\"]}}]",
         "cpus:4.5;ports(web):[1-5,7-8];rack:{a,b}", NULL},
        {"\r\n[{\"name\":\"mem\",\"scalar\":{\"value\":1024},\"reservations\":"
         "[{\"role\":\"x\"},{\"role\":\"x/y\"}]}]",
         "mem(x/y):1024", NULL},
        {"[]", "", NULL},
        {"{\"cpus\":4}", NULL, "not a list of resources"},
        {"[{\"name\":\"cpus\"", NULL,
         "JSON at line 1 column 15: the text ends too early"},
        {"[{\"name\":\"c\\u0000\"}]", NULL,
         "a string cannot contain the character \\u0000"},
        {"[{\"a\":1,\"a\":2}]", NULL, "a name is given twice"},
        {"[{\"a\":1e999}]", NULL, "a number is too large"},
        {"[1 2]", NULL, "a comma, a colon, a bracket or a quotation mark is missing"},
        {"[{\"scalar\":{\"value\":4}}]", NULL, "no name"},
        {"[{\"name\":\"a;b:1\",\"scalar\":{\"value\":4}}]", NULL, "no name"},
        {"[{\"name\":\"cpus\",\"type\":\"SET\",\"scalar\":{\"value\":4}}]", NULL,
         "'cpus'"},
        {"[{\"name\":\"cpus\",\"scalar\":{\"value\":\"4\"}}]", NULL, "'cpus'"},
        {"[{\"name\":\"ports\",\"ranges\":{\"range\":[{\"begin\":1}]}}]", NULL,
         "'ports'"},
        {"[{\"name\":\"disk\",\"scalar\":{\"value\":4},\"disk\":{}}]", NULL, "'disk'"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_auto_free char *text = NULL;
        struct mu_error err = {0};
        int status = resources_json_to_text(cases[i].given, &text, &err);
        if (cases[i].text != NULL) {
            assert_int_equal(status, 0);
            assert_string_equal(text, cases[i].text);
        } else if (status != MU_E_INVALID || strstr(err.text, cases[i].error) == NULL) {
            fail_msg("'%s': %s", cases[i].given, err.text);
        }
    }
}

/* A disk with its own root directory can be given only in the JSON form of
 * --resources. */
static void disks_come_from_the_json_form(void **state)
{
    (void)state;
#define DISK(source)                                                                     \
    "[{\"name\":\"disk\",\"scalar\":{\"value\":4},\"disk\":{\"source\":" source "}}]"
    static const struct {
        const char *given, *role, *error;
    } cases[] = {
        {DISK("{\"type\":\"MOUNT\",\"mount\":{\"root\":\"/mnt/a b\"}}"),
         "* mount=/mnt/a%20b", NULL},
        {DISK("{\"type\":\"PATH\",\"path\":{\"root\":\"/p\"}}"), "* path=/p", NULL},
        {DISK("{\"type\":\"PATH\",\"path\":{\"root\":\"p\"}}"), NULL, "absolute"},
        {DISK("{\"type\":\"RAW\"}"), NULL, "PATH or MOUNT"},
        {"cpus:4;disk:5", NULL, NULL},
    };
#undef DISK
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_resources r = {0};
        struct mu_error err = {0};
        int status = resources_json_disks(cases[i].given, "*", &r, &err);
        assert_int_equal(status, cases[i].error == NULL ? 0 : MU_E_INVALID);
        assert_int_equal(r.count, cases[i].role != NULL);
        if (cases[i].role != NULL) {
            assert_string_equal(r.v[0].role, cases[i].role);
        } else if (cases[i].error != NULL) {
            assert_non_null(strstr(err.text, cases[i].error));
        }
        mu_resources_release(&r);
    }
}

static void the_resources_flag_reads_a_path_without_the_file_prefix(void **state)
{
    (void)state;
    char path[] = "/tmp/muster-resources-XXXXXX", arg[64];
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_true(dprintf(fd, "\xef\xbb\xbf"
                            "cpus:4\r\n") > 0);
    close(fd);
    snprintf(arg, sizeof(arg), "--resources=%s", path);
    const char *const argv[] = {arg, NULL};
    struct fixture x = parse(OPTIONS_AGENT, argv, NULL);
    assert_string_equal(mu_flags_string(x.core, "resources"), "cpus:4");
    end(&x);
    unlink(path);
}

static void the_address_of_the_interface_with_the_default_route_is_chosen(void **state)
{
    (void)state;
#define HEAD "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\n"
#define ROUTE(name, to, flags, metric, mask)                                             \
    name "\t" to "\t010200C0\t" flags "\t0\t0\t" metric "\t" mask "\t0\t0\t0\n"
    static const struct host_interface all[] = {
        {"docker0", "172.17.0.1"}, {"eth0", "10.0.0.5"}, {"eth1", "192.0.2.7"}};
    static const struct {
        const char *routes;
        size_t count;
        const char *ip;
    } cases[] = {
        {HEAD ROUTE("docker0", "000011AC", "0001", "0", "0000FFFF")
             ROUTE("eth1", "00000000", "0003", "100", "00000000"),
         3, "192.0.2.7"},
        {HEAD ROUTE("eth0", "00000000", "0003", "200", "00000000")
             ROUTE("eth1", "00000000", "0003", "100", "00000000"),
         3, "192.0.2.7"},
        {HEAD ROUTE("eth1", "00000000", "0203", "0", "00000000"), 3, "10.0.0.5"},
        {HEAD, 3, "10.0.0.5"},
        {HEAD ROUTE("tun0", "00000000", "0003", "0", "00000000"), 3, "10.0.0.5"},
        {"", 1, "172.17.0.1"},
        {"", 0, NULL},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const char *ip = host_address_pick(cases[i].routes, all, cases[i].count);
        if (cases[i].ip == NULL) {
            assert_null(ip);
        } else {
            assert_string_equal(ip, cases[i].ip);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_strongest_source_of_a_flag_wins),
        cmocka_unit_test(plugins_get_one_boolean_from_every_spelling_and_source),
        cmocka_unit_test(plugins_get_the_other_types_parsed),
        cmocka_unit_test(environment_variables_that_match_no_flag_are_ignored),
        cmocka_unit_test(unsupported_flags_that_would_restrict_access_are_refused),
        cmocka_unit_test(
            mesos_and_marathon_settings_that_are_safe_to_ignore_are_accepted),
        cmocka_unit_test(the_foreign_table_has_no_row_for_a_supported_flag),
        cmocka_unit_test(zookeeper_urls_are_normalised_or_refused),
        cmocka_unit_test(resources_may_be_json),
        cmocka_unit_test(disks_come_from_the_json_form),
        cmocka_unit_test(the_resources_flag_reads_a_path_without_the_file_prefix),
        cmocka_unit_test(the_address_of_the_interface_with_the_default_route_is_chosen),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
