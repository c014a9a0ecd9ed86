/* Rules about several flags together, and about the command line as a whole. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "flags/doubts.h"
#include "flags/flags.h"
#include "flags/options.h"
#include "lib/test_host.h"
#include "process/startup.h"

struct fixture {
    struct mu_flag *table;
    struct flags *flags;
    const struct mu_flags *core;
    struct options o;
    struct mu_buf errors, warnings;
    int status;
    char dir[64];
};

#define MAX_ARGS 16

/* Parse and resolve the arguments up to the first NULL. The argument "--work_dir=%D" is
 * replaced by a --work_dir inside the test's temporary directory. */
static struct fixture resolve(uint32_t command, ...)
{
    struct fixture x = {.dir = "/tmp/muster-options-XXXXXX"};
    assert_non_null(mkdtemp(x.dir));
    x.table = options_table(command);
    x.flags = flags_create();
    flags_set_aliases(x.flags, options_aliases());
    const struct flags_table t = {.title = "core", .table = x.table};
    assert_int_equal(flags_add(x.flags, &t, &x.core, NULL), 0);
    mu_buf_init(&x.errors, 65536);
    mu_buf_init(&x.warnings, 65536);
    const char *argv[MAX_ARGS];
    char work_dir[128];
    struct flags_input in = {.argv = argv};
    va_list ap;
    va_start(ap, command);
    for (const char *a = va_arg(ap, const char *); a != NULL;
         a = va_arg(ap, const char *)) {
        assert_true(in.argc < MAX_ARGS);
        if (strcmp(a, "--work_dir=%D") == 0) {
            snprintf(work_dir, sizeof(work_dir), "--work_dir=%s/a/b", x.dir);
            a = work_dir;
        }
        argv[in.argc++] = a;
    }
    va_end(ap);
    if (flags_parse(x.flags, &in, &x.errors, &x.warnings) < 0) {
        fail_msg("%s", mu_buf_str(&x.errors));
    }
    x.status = options_resolve(command, x.core, &x.o, &x.errors);
    return x;
}
#define RESOLVE(...) resolve(__VA_ARGS__, (char *)NULL)

static void end(struct fixture *x)
{
    options_release(&x->o);
    flags_destroy(x->flags);
    free(x->table);
    mu_buf_release(&x->errors);
    mu_buf_release(&x->warnings);
    test_remove_tree(x->dir);
}

static void local_runs_without_any_flag(void **state)
{
    (void)state;
    struct fixture x = RESOLVE(OPTIONS_LOCAL);
    assert_string_equal(mu_buf_str(&x.errors), "");
    assert_int_equal(x.status, 0);
    assert_int_equal(x.o.roles, MU_ROLE_MASTER | MU_ROLE_SCHEDULER | MU_ROLE_AGENT);
    assert_string_equal(x.o.plugins.election, "in_memory");
    assert_string_equal(x.o.plugins.registry, "replicated_log");
    assert_string_equal(x.o.plugins.app_registry, "replicated_log");
    assert_int_equal(x.o.plugins.containerizer_count, 2);
    assert_string_equal(x.o.plugins.containerizers[0], "docker");
    assert_string_equal(x.o.plugins.apis[0],
                        "mesos"); /* the number of APIs depends on the build */
    assert_string_equal(x.o.plugins.apis[1], "marathon");
    assert_string_equal(x.o.listen_ip, "127.0.0.1");
    assert_string_equal(x.o.advertise_ip, "127.0.0.1");
    assert_string_equal(x.o.hostname, "localhost");
    assert_int_equal(x.o.master_port, 5050);
    assert_int_equal(x.o.marathon_port, 8080);
    assert_int_equal(x.o.agent_port, 5051);
    assert_non_null(x.o.work_dir); /* the agent needs a place for sandboxes */
    assert_null(x.o.master);
    end(&x);
}

static void work_dir_is_created_and_selects_the_replicated_log(void **state)
{
    (void)state;
    struct fixture x = RESOLVE(OPTIONS_LOCAL, "--work_dir=%D");
    assert_string_equal(mu_buf_str(&x.errors), "");
    assert_string_equal(x.o.plugins.registry, "replicated_log");
    assert_string_equal(x.o.plugins.app_registry, "replicated_log");
    assert_int_equal(access(x.o.work_dir, W_OK), 0);
    end(&x);
}

static void the_zk_flag_selects_zookeeper_for_the_election_and_the_apps(void **state)
{
    (void)state;
    struct fixture x = RESOLVE(OPTIONS_MASTER, "--zk=zk://a:1,b:2/mesos", "--quorum=1",
                               "--registry=in_memory", "--port=5054");
    assert_string_equal(mu_buf_str(&x.errors), "");
    assert_string_equal(x.o.plugins.election, "zk");
    assert_string_equal(x.o.plugins.registry, "in_memory");
    assert_string_equal(x.o.plugins.app_registry, "zk");
    assert_int_equal(x.o.master_port, 5054);
    assert_int_equal(x.o.agent_port, 0);
    assert_int_equal(x.o.plugins.containerizer_count, 0);
    assert_null(x.o.work_dir);
    end(&x);
}

static void agent_has_a_fixed_master_or_follows_an_election(void **state)
{
    (void)state;
    struct fixture x = RESOLVE(OPTIONS_AGENT, "--master=h:5050", "--work_dir=%D");
    assert_int_equal(x.status, 0);
    assert_string_equal(x.o.master, "h:5050");
    assert_null(x.o.plugins.election);
    assert_null(x.o.plugins.registry);
    assert_int_equal(x.o.agent_port, 5051);
    assert_int_equal(x.o.plugins.api_count, 6);
    assert_string_equal(x.o.plugins.apis[5], "mesos_v1");
    end(&x);
    x = RESOLVE(OPTIONS_AGENT, "--master=zk://h:2181/mesos", "--work_dir=%D");
    assert_int_equal(x.status, 0);
    assert_null(x.o.master);
    assert_string_equal(x.o.plugins.election, "zk");
    end(&x);
}

static void an_agent_may_know_several_masters(void **state)
{
    (void)state;
    struct fixture x = RESOLVE(
        OPTIONS_AGENT, "--master=a:5050, http://b:5050/,[::1]:5050", "--work_dir=%D");
    assert_string_equal(mu_buf_str(&x.errors), "");
    assert_string_equal(x.o.master, "a:5050,b:5050,[::1]:5050");
    end(&x);
}

static void a_scheduler_has_an_election_of_its_own(void **state)
{
    (void)state;
    struct fixture x =
        RESOLVE(OPTIONS_SCHEDULER, "--master=zk://a/mesos", "--zk=zk://a/marathon");
    assert_int_equal(x.status, 0);
    assert_int_equal(x.o.roles, MU_ROLE_SCHEDULER);
    assert_string_equal(x.o.plugins.election, "zk");
    assert_string_equal(x.o.plugins.master_election, "zk");
    assert_string_equal(x.o.plugins.app_registry, "zk");
    assert_null(x.o.plugins.registry);
    assert_null(x.o.master);
    assert_int_equal(x.o.marathon_port, 8080);
    end(&x);
    x = RESOLVE(OPTIONS_SCHEDULER, "--master=http://a:5050,b:5050", "--work_dir=%D");
    assert_int_equal(x.status, 0);
    assert_string_equal(x.o.plugins.election, "in_memory");
    assert_null(x.o.plugins.master_election);
    assert_string_equal(x.o.plugins.app_registry, "replicated_log");
    assert_string_equal(x.o.master, "a:5050,b:5050");
    end(&x);
}

static void ip_discovery_command_sets_the_address(void **state)
{
    (void)state;
    struct fixture x = RESOLVE(OPTIONS_MASTER, "--ip_discovery_command=echo 127.0.0.9",
                               "--http_address=127.0.0.8");
    assert_string_equal(mu_buf_str(&x.errors), "");
    assert_string_equal(x.o.listen_ip, "127.0.0.9");
    assert_string_equal(x.o.advertise_ip, "127.0.0.9");
    assert_string_equal(x.o.marathon_ip, "127.0.0.8");
    end(&x);
    x = RESOLVE(OPTIONS_MASTER, "--ip_discovery_command=echo 127.0.0.9",
                "--ip=127.0.0.1");
    assert_non_null(strstr(mu_buf_str(&x.errors), "cannot be used together"));
    end(&x);
}

/* Marathon's flag --master names the ZooKeeper path of the masters' election. A master
 * accepts this flag with the same meaning. */
static void a_zk_url_in_the_master_flag_selects_the_election_of_a_master(void **state)
{
    (void)state;
    struct fixture x = RESOLVE(OPTIONS_MASTER, "--master=zk://a/m,b/m");
    assert_string_equal(mu_buf_str(&x.errors), "");
    assert_string_equal(x.o.plugins.election, "zk");
    assert_null(x.o.master);
    end(&x);
    x = RESOLVE(OPTIONS_MASTER, "--master=h:5050");
    assert_string_equal(mu_buf_str(&x.errors), "");
    assert_string_equal(x.o.plugins.election, "in_memory");
    end(&x);
    x = RESOLVE(OPTIONS_MASTER, "--master=zk://a/m", "--zk=zk://a/marathon");
    assert_non_null(strstr(mu_buf_str(&x.errors), "different servers or paths"));
    end(&x);
}

static void the_error_for_an_invalid_value_names_the_flag(void **state)
{
    (void)state;
    static const struct {
        uint32_t command;
        const char *arg, *text;
    } cases[] = {
        {OPTIONS_LOCAL, "--port=70000", "--port: 70000 is not between 0 and 65535"},
        {OPTIONS_LOCAL, "--port=-1", "--port: -1 is not"},
        {OPTIONS_LOCAL, "--ip=localhost", "--ip: 'localhost' is not an IP address"},
        {OPTIONS_LOCAL, "--log_format=xml", "--log_format: 'xml'"},
        {OPTIONS_LOCAL, "--logging_level=LOUD", "--logging_level: 'LOUD'"},
        {OPTIONS_LOCAL, "--containerizers=", "--containerizers: names no plugin"},
        {OPTIONS_LOCAL, "--api=mesos,mesos", "--api: 'mesos' is given twice"},
        {OPTIONS_LOCAL, "--resources=cpus:x", "--resources: "},
        {OPTIONS_LOCAL, "--frameworks=apps,apps", "--frameworks: 'apps' is given twice"},
        {OPTIONS_LOCAL, "--work_dir=/proc/nowhere", "--work_dir: "},
        {OPTIONS_LOCAL, "--hostname=", "--hostname: is empty"},
        {OPTIONS_MASTER, "--zk=h:2181/mesos", "Error parsing ZooKeeper URL: "},
        {OPTIONS_MASTER, "--zk=zk://h:2181/", "Expecting a (chroot) path for ZooKeeper"},
        {OPTIONS_MASTER, "--zk=zk:///mesos", "Error parsing ZooKeeper URL: "},
        {OPTIONS_MASTER, "--quorum=0", "--quorum: 0 is not between 1"},
        {OPTIONS_MASTER, "--agent_ping_timeout=500ms", "--agent_ping_timeout: 500 ms"},
        {OPTIONS_MASTER, "--agent_removal_rate_limit=5",
         "--agent_removal_rate_limit: '5' does not have the form N/DURATION"},
        {OPTIONS_MASTER, "--agent_removal_rate_limit=0/1mins",
         "--agent_removal_rate_limit: '0/1mins' is not a valid rate"},
        {OPTIONS_MASTER, "--recovery_agent_removal_limit=0.5",
         "--recovery_agent_removal_limit: '0.5' does not end with '%'"},
        {OPTIONS_MASTER, "--weights=prod", "--weights: 'prod' does not have the form"},
        {OPTIONS_MASTER, "--registry_max_agent_count=0",
         "--registry_max_agent_count: 0 is not between 1"},
        {OPTIONS_MASTER, "--zk_session_timeout=10ms", "--zk_session_timeout: 10 ms"},
        {OPTIONS_AGENT, "--master=nowhere", "--master: 'nowhere' is neither"},
        {OPTIONS_AGENT, "--master=h:99999", "--master: 'h:99999' is neither"},
        {OPTIONS_AGENT, "--master=zk:/u:secret@h:2181/m", "--master: '***' is neither"},
        {OPTIONS_AGENT, "--master=https://h:5050",
         "--master: 'https://h:5050' is neither"},
        {OPTIONS_AGENT, "--master=a:5050,b", "--master: 'a:5050,b' is neither"},
        {OPTIONS_AGENT, "--master=zk://a:1/m,b:1/n", "--master: Error parsing ZooKeeper"},
        {OPTIONS_AGENT, "--gc_disk_headroom=10%", "--gc_disk_headroom: '10%' is no"},
        {OPTIONS_AGENT, "--gc_disk_headroom=1.5", "--gc_disk_headroom: '1.5' is not be"},
        {OPTIONS_AGENT, "--disk_watch_interval=1ms", "--disk_watch_interval: 1 ms"},
        {OPTIONS_AGENT, "--resources=[{}]", "--resources: a resource in the JSON"},
        {OPTIONS_MASTER, "--zk=", "--zk: Error parsing ZooKeeper URL: it is empty"},
        {OPTIONS_MASTER, "--http_address=here", "--http_address: 'here' is not an IP"},
        {OPTIONS_MASTER, "--advertise_port=0", "--advertise_port: 0 is not between 1"},
        {OPTIONS_MASTER, "--log_dir=/proc/nowhere", "--log_dir: "},
        {OPTIONS_MASTER, "--ip_discovery_command=echo here",
         "--ip_discovery_command: 'echo here' does not print an IP address"},
        {OPTIONS_MASTER, "--ip_discovery_command=false", "'false' has failed"},
        {OPTIONS_AGENT, "--master=zk://h:2181", "--master: Expecting a (chroot) path"},
        {OPTIONS_AGENT, "--registration_backoff_factor=2mins",
         "--registration_backoff_factor: 120000 ms"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct fixture x = RESOLVE(cases[i].command, cases[i].arg);
        assert_int_equal(x.status, MU_E_INVALID);
        if (strstr(mu_buf_str(&x.errors), cases[i].text) == NULL) {
            fail_msg("case %s: %s", cases[i].arg, mu_buf_str(&x.errors));
        }
        end(&x);
    }
}

static void a_secure_host_starts_open_only_if_a_flag_says_so(void **state)
{
    (void)state;
#define REQUIRED "--work_dir=%D", "--require_security"
#define TLS "--ssl_cert_file=/host.pem"
#define READ "--authenticate_http_readonly"
#define CHANGE "--authenticate_http_readwrite"
    struct {
        struct fixture x;
        const char *said; /* "": it starts */
    } cases[] = {
        {RESOLVE(OPTIONS_MASTER, REQUIRED),
         "missing: --ssl_cert_file " READ " " CHANGE " --authenticate_agents."},
        {RESOLVE(OPTIONS_MASTER, REQUIRED, TLS, READ, CHANGE),
         "missing: --authenticate_agents."},
        {RESOLVE(OPTIONS_AGENT, REQUIRED, "--master=m:1", READ, CHANGE),
         "missing: --ssl_cert_file."},
        {RESOLVE(OPTIONS_AGENT, REQUIRED, "--master=m:1", TLS, READ,
                 "--http_credentials=/users"),
         "missing: " CHANGE ". Put the lines of 'muster init' or 'join' back into "
         "/etc/muster/agent.conf"},
        {RESOLVE(OPTIONS_SCHEDULER, REQUIRED, "--master=m:1", TLS, CHANGE),
         "missing: " READ "."},
        {RESOLVE(OPTIONS_AGENT, REQUIRED, "--master=m:1", TLS, READ, CHANGE), ""},
        {RESOLVE(OPTIONS_SCHEDULER, REQUIRED, "--master=m:1", TLS,
                 "--http_credentials=ann:secret"),
         ""},
        {RESOLVE(OPTIONS_MASTER, REQUIRED, "--no-ssl_enabled", READ "=false", CHANGE,
                 "--no-authenticate_agents"),
         ""},
        {RESOLVE(OPTIONS_MASTER, "--work_dir=%D", "--no-require_security"), ""},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const char *errors = mu_buf_str(&cases[i].x.errors);
        if (strstr(errors, cases[i].said) == NULL ||
            (cases[i].x.status == 0) != (cases[i].said[0] == '\0')) {
            fail_msg("case %zu: %s", i, errors);
        }
        end(&cases[i].x);
    }
}

static void zk_is_the_registry_of_several_masters_by_default(void **state)
{
    (void)state;
    struct fixture x = RESOLVE(OPTIONS_MASTER, "--zk=zk://h:2181/m", "--work_dir=%D");
    assert_string_equal(mu_buf_str(&x.errors), "");
    assert_string_equal(x.o.plugins.registry, "zk");
    assert_string_equal(x.o.plugins.app_registry, "zk");
    end(&x);
}

static void an_agent_refuses_zk_and_master_flags_that_disagree(void **state)
{
    (void)state;
    struct fixture x = RESOLVE(OPTIONS_AGENT, "--zk=zk://h:2181/m", "--work_dir=%D");
    assert_string_equal(mu_buf_str(&x.errors), "");
    assert_null(x.o.master); /* the default of --master does not apply */
    assert_string_equal(x.o.plugins.election, "zk");
    end(&x);
    x = RESOLVE(OPTIONS_AGENT, "--zk=zk://h:2181/m", "--master=zk://h:2181/m",
                "--work_dir=%D");
    assert_string_equal(mu_buf_str(&x.errors), "");
    end(&x);
    x = RESOLVE(OPTIONS_AGENT, "--zk=zk://h:2181/m", "--master=h:5050", "--work_dir=%D");
    assert_non_null(strstr(mu_buf_str(&x.errors), "--master names one master and --zk"));
    end(&x);
    x = RESOLVE(OPTIONS_AGENT, "--zk=zk://h:2181/m", "--master=zk://h:2181/n",
                "--work_dir=%D");
    assert_non_null(strstr(mu_buf_str(&x.errors), "name different servers"));
    end(&x);
}

static void without_hostname_lookup_the_hostname_is_the_advertised_ip(void **state)
{
    (void)state;
    struct fixture x = RESOLVE(OPTIONS_LOCAL, "--ip=0.0.0.0", "--advertise_ip=10.1.2.3",
                               "--no-hostname_lookup");
    assert_string_equal(x.o.listen_ip, "0.0.0.0");
    assert_string_equal(x.o.advertise_ip, "10.1.2.3");
    assert_string_equal(x.o.hostname, "10.1.2.3");
    end(&x);
}

static void values_that_their_author_cannot_have_meant_get_a_warning(void **state)
{
    (void)state;
    static const struct {
        const char *arg, *warning; /* NULL: none */
    } cases[] = {
        {"--resources=cpu:1", "'cpus' keeps its default"},
        {"--resources=cpus:1;memory:100", "did you mean 'mem'?"},
        {"--resources=CPUS:1", "did you mean 'cpus'?"},
        {"--resources=Ram(web):1", "did you mean 'mem'?"},
        {"--resources=disks:1", "did you mean 'disk'?"},
        {"--resources=port:[1-2]", "did you mean 'ports'?"},
        {"--resources=gpu:1", "did you mean 'gpus'?"},
        {"--resources=[{\"name\":\"cpu\",\"type\":\"SCALAR\",\"scalar\":{\"value\":1}}]",
         "did you mean 'cpus'?"},
        {"--resources=", "offers the whole host"},
        {"--resources=file:///dev/null", "offers the whole host"},
        {"--resources=[]", "offers the whole host"},
        {"--hostname=\"m1\"", "the quotes are a part of the value"},
        {"--attributes=rack:a # north", "the comment after '#'"},
        {"--resources=cpus:1;mem:2;disk:3;ports:[1-2];gpus:0;licenses:4;ssd:1", NULL},
        {"--resources=cpus:1;cpu:2", NULL},
        {"--cluster=Team #1", NULL},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct fixture x = RESOLVE(OPTIONS_LOCAL, cases[i].arg);
        flags_doubt(x.flags, &x.warnings);
        const char *got = mu_buf_str(&x.warnings);
        if (cases[i].warning == NULL ? *got != '\0' : !strstr(got, cases[i].warning)) {
            fail_msg("case %s: '%s'", cases[i].arg, got);
        }
        end(&x);
    }
}

/* ---- the command line as a whole ---- */

static enum startup_outcome start(struct startup *s, ...)
{
    const char *argv[MAX_ARGS] = {"muster"};
    const char *env[] = {NULL};
    const char *dirs[] = {"/nonexistent/plugins"};
    struct startup_input in = {
        .argc = 1, .argv = argv, .envp = env, .plugin_dirs = dirs, .plugin_dir_count = 1};
    va_list ap;
    va_start(ap, s);
    for (const char *a = va_arg(ap, const char *); a != NULL;
         a = va_arg(ap, const char *)) {
        assert_true(in.argc < MAX_ARGS);
        argv[in.argc++] = a;
    }
    va_end(ap);
    *s = (struct startup){0};
    return startup_prepare(s, &in);
}
#define START(s, ...) start(s, __VA_ARGS__, (char *)NULL)
#define TEXT_OF(number) #number
#define ABI_TEXT(major, minor) "plugin ABI " TEXT_OF(major) "." TEXT_OF(minor)

static void help_version_and_list_plugins_work_without_a_command(void **state)
{
    (void)state;
    static const struct {
        const char *arg, *text;
    } cases[] = {
        {"--Help=man", ".TH MUSTER 8"},
        {"--version", ABI_TEXT(MU_ABI_MAJOR, MU_ABI_MINOR)},
        {"--list-plugins", ""},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct startup s;
        assert_int_equal(START(&s, cases[i].arg), STARTUP_PRINTED);
        assert_non_null(strstr(mu_buf_str(&s.out), cases[i].text));
        assert_string_equal(mu_buf_str(&s.errors), "");
        startup_release(&s);
    }
}

static void unknown_commands_and_topics_are_refused(void **state)
{
    (void)state;
    struct startup s;
    assert_int_equal(START(&s, "mastr"), STARTUP_NO_COMMAND);
    assert_non_null(strstr(mu_buf_str(&s.errors), "no command 'mastr'"));
    startup_release(&s);
    assert_int_equal(start(&s, (char *)NULL), STARTUP_NO_COMMAND);
    assert_non_null(strstr(mu_buf_str(&s.errors), "this file is the daemon"));
    startup_release(&s);
    assert_int_equal(START(&s, "--help=me"), STARTUP_REFUSED);
    startup_release(&s);
}

static void muster_log_refuses_wrong_actions_and_flags(void **state)
{
    (void)state;
    static const struct {
        const char *args[3], *text;
    } cases[] = {
        {{NULL}, "give an action before the flags: status, dump, verify or recover"},
        {{"--work_dir=/tmp", "status"},
         "give an action before the flags: status, dump, verify or recover"},
        {{"verfy", "--work_dir=/tmp"}, "did you mean 'verify'?"},
        {{"x", "--work_dir=/tmp"}, "the actions are status, dump, verify and recover"},
        {{"verify"}, "--work_dir is needed"},
        {{"verify", "--work_dir=/nonexistent"}, "'/nonexistent': No such file"},
        {{"verify", "--work_dir=/dev/null"}, "'/dev/null' is not a directory"},
        {{"status", "--work_dir=/tmp", "--map"}, "--map is for muster log dump only"},
        {{"verify", "--work_dir=/tmp", "--values"}, "--values is for muster log dump"},
        {{"verify", "--work_dir=/tmp", "--format=xml"}, "'xml' is neither text nor json"},
        {{"dump", "--work_dir=/tmp", "--format=json"}, "is for status and verify"},
        {{"recover", "--work_dir=/tmp", "--format=json"}, "recover prints lines of text"},
        {{"verify", "--work_dir=/tmp", "apps"}, "unexpected argument 'apps'"},
        {{"verify", "--work_dir=/tmp", "--port=1"}, "unknown flag '--port'"},
        {{"dump", "--work_dir=/tmp", "--map"}, "no plugin 'registry_replicated_log.so'"},
        {{"dump", "--work_dir=/tmp", "--registry=x"}, "no plugin 'registry_x.so'"},
        {{"dump", "--work_dir=/tmp", "--registry=log_storage"},
         "no plugin 'registry_replicated_log.so'"},
    };
    struct startup s;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const char *const *args = cases[i].args;
        assert_int_equal(START(&s, "log", args[0], args[1], args[2]), STARTUP_REFUSED);
        if (strstr(mu_buf_str(&s.errors), cases[i].text) == NULL) {
            fail_msg("'%s' is not in '%s'", cases[i].text, mu_buf_str(&s.errors));
        }
        startup_release(&s);
    }
    assert_int_equal(START(&s, "log", "--help"), STARTUP_PRINTED);
    assert_non_null(strstr(mu_buf_str(&s.out), "Usage: muster log status|dump|verify"));
    assert_non_null(strstr(mu_buf_str(&s.out), "--work_dir=DIR"));
    startup_release(&s);
}

static void missing_plugins_and_bad_values_are_reported_together(void **state)
{
    (void)state;
    struct startup s;
    assert_int_equal(START(&s, "local", "--port=x", "--marathon_port=99999",
                           "--containerizers=nope", "--nope_flag=1"),
                     STARTUP_REFUSED);
    static const char *const wanted[] = {
        "no plugin 'containerizer_nope.so'",
        "no plugin 'election_in_memory.so'",
        "no plugin 'registry_replicated_log.so'",
        "no plugin 'api_mesos.so'",
        "no plugin 'api_mesos_v1.so'",
        "--port: ",
        "--marathon_port: 99999",
    };
    const char *errors = mu_buf_str(&s.errors);
    for (size_t i = 0; i < MU_COUNT_OF(wanted); i++) {
        const char *at = strstr(errors, wanted[i]);
        if (at == NULL || strstr(at + 1, wanted[i]) != NULL) {
            fail_msg("expected exactly once: %s\nin:\n%s", wanted[i], errors);
        }
    }
    /* nope_flag may belong to a plugin that is missing. */
    assert_null(strstr(errors, "nope_flag"));
    startup_release(&s);
}

struct shown {
    char zk[128], master[128];
};

static void on_shown(void *arg, const char *name, const char *value)
{
    struct shown *s = arg;
    if (strcmp(name, "zk") == 0) {
        snprintf(s->zk, sizeof(s->zk), "%s", value);
    } else if (strcmp(name, "master") == 0) {
        snprintf(s->master, sizeof(s->master), "%s", value);
    }
}

/* The URL is given once on the command line, and once in a file. In the file, the URL has
 * blanks around it. */
static void
the_password_in_a_master_url_reaches_the_plugins_but_is_not_shown(void **state)
{
    (void)state;
    static const char url[] = "zk://joe:h\"u@sh@h:2181/m";
    char path[] = "/tmp/muster-master-XXXXXX", from_file[64], on_line[64];
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(dprintf(fd, "  %s\r\n", url), (int)strlen(url) + 4);
    close(fd);
    snprintf(on_line, sizeof(on_line), "--master=%s", url);
    snprintf(from_file, sizeof(from_file), "--master=file://%s", path);
    const char *const args[] = {on_line, from_file};
    for (size_t i = 0; i < MU_COUNT_OF(args); i++) {
        struct startup s;
        struct shown shown = {0};
        /* Refused, because there are no plugins. */
        assert_int_equal(START(&s, "agent", args[i]), STARTUP_REFUSED);
        assert_null(strstr(mu_buf_str(&s.errors), "--master"));
        assert_non_null(strstr(mu_buf_str(&s.errors), "election_zk.so"));
        assert_non_null(strstr(mu_flags_string(s.core, "zk"), url));
        flags_each(s.flags, on_shown, &shown);
        assert_non_null(strstr(shown.zk, "zk://***@h:2181/m"));
        assert_non_null(strstr(shown.master, "zk://***@h:2181/m"));
        assert_null(strstr(shown.zk, "sh@"));
        startup_release(&s);
    }
    unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(local_runs_without_any_flag),
        cmocka_unit_test(work_dir_is_created_and_selects_the_replicated_log),
        cmocka_unit_test(the_zk_flag_selects_zookeeper_for_the_election_and_the_apps),
        cmocka_unit_test(agent_has_a_fixed_master_or_follows_an_election),
        cmocka_unit_test(an_agent_may_know_several_masters),
        cmocka_unit_test(a_scheduler_has_an_election_of_its_own),
        cmocka_unit_test(ip_discovery_command_sets_the_address),
        cmocka_unit_test(a_zk_url_in_the_master_flag_selects_the_election_of_a_master),
        cmocka_unit_test(the_error_for_an_invalid_value_names_the_flag),
        cmocka_unit_test(a_secure_host_starts_open_only_if_a_flag_says_so),
        cmocka_unit_test(values_that_their_author_cannot_have_meant_get_a_warning),
        cmocka_unit_test(zk_is_the_registry_of_several_masters_by_default),
        cmocka_unit_test(an_agent_refuses_zk_and_master_flags_that_disagree),
        cmocka_unit_test(without_hostname_lookup_the_hostname_is_the_advertised_ip),
        cmocka_unit_test(help_version_and_list_plugins_work_without_a_command),
        cmocka_unit_test(unknown_commands_and_topics_are_refused),
        cmocka_unit_test(muster_log_refuses_wrong_actions_and_flags),
        cmocka_unit_test(missing_plugins_and_bad_values_are_reported_together),
        cmocka_unit_test(
            the_password_in_a_master_url_reaches_the_plugins_but_is_not_shown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
