/* See environment.h. */
#include "flags/environment.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "flags/flags.h"
#include "flags/options.h"

#define MASTERS ((uint32_t)(OPTIONS_MASTER | OPTIONS_LOCAL))
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* The flags of Marathon that Muster has too. Marathon's --zk, --zk_session_timeout and
 * --plugin_dir are not in this list, because they configure Marathon's own store and its
 * Java plugins. */
static const struct {
    const char *marathon, *flag;
} marathon_names[] = {
    {"access_control_allow_origin", "access_control_allow_origin"},
    {"decline_offer_duration", "decline_offer_duration"},
    {"draining_seconds", "draining_seconds"},
    {"event_stream_max_outstanding_messages", "event_stream_max_outstanding_messages"},
    {"event_subscriber", "event_subscriber"},
    {"failover_timeout", "failover_timeout"},
    {"framework_name", "framework_name"},
    {"hostname", "hostname"},
    {"http_address", "http_address"},
    {"http", "http"},
    {"http_endpoints", "http_endpoints"},
    {"http_credentials", "http_credentials"},
    {"http_event_request_timeout", "http_event_request_timeout"},
    {"http_max_concurrent_requests", "http_max_concurrent_requests"},
    {"http_port", "marathon_port"},
    {"http_realm", "http_realm"},
    {"https_address", "https_address"},
    {"https_port", "https_port"},
    {"kill_retry_timeout", "kill_retry_timeout"},
    {"local_port_max", "local_port_max"},
    {"local_port_min", "local_port_min"},
    {"logging_level", "logging_level"},
    {"master", "master"},
    {"max_instances_per_offer", "max_instances_per_offer"},
    {"max_running_deployments", "max_running_deployments"},
    {"max_tasks_per_offer", "max_instances_per_offer"},
    {"mesos_bridge_name", "mesos_bridge_name"},
    {"mesos_role", "mesos_role"},
    {"mesos_user", "mesos_user"},
    {"min_revive_offers_interval", "min_revive_offers_interval"},
    {"reconciliation_frequency", "reconciliation_interval"},
    {"reconciliation_initial_delay", "reconciliation_initial_delay"},
    {"reconciliation_interval", "reconciliation_interval"},
    {"scale_apps_initial_delay", "scale_apps_initial_delay"},
    {"scale_apps_interval", "scale_apps_interval"},
    {"ssl_keystore_password", "ssl_keystore_password"},
    {"ssl_keystore_path", "ssl_keystore_path"},
    {"task_launch_confirm_timeout", "task_launch_confirm_timeout"},
    {"task_launch_timeout", "task_launch_timeout"},
    {"webui_url", "webui_url"},
    {"zk_max_versions", "zk_max_versions"},
};

/* Variables of Marathon that do not begin with MARATHON_. */
static const struct {
    const char *variable, *flag;
} mesosphere_names[] = {
    {"MESOSPHERE_HTTP_CREDENTIALS", "http_credentials"},
    {"MESOSPHERE_KEYSTORE_PASS", "ssl_keystore_password"},
    {"MESOSPHERE_KEYSTORE_PATH", "ssl_keystore_path"},
};

/* True if the text is empty or blank. A pair of quotes with nothing between them is also
 * blank, because a shell would have removed the quotes. */
static bool is_blank(const char *text)
{
    text += strncmp(text, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0;
    text += strspn(text, " \t\r\n");
    text += strncmp(text, "\"\"", 2) == 0 || strncmp(text, "''", 2) == 0 ? 2 : 0;
    return text[strspn(text, " \t\r\n")] == '\0';
}

/* The value of the variable PREFIX + NAME. As in Mesos, the name may be in upper or lower
 * case. */
static const char *
look_up(const struct environment *e, const char *prefix, const char *name, bool is_bool)
{
    size_t prefix_len = strlen(prefix);
    size_t name_len = strlen(name);
    for (const char *const *v = e->envp; v != NULL && *v != NULL; v++) {
        /* If an environment file begins with a byte-order mark, the mark becomes a part
         * of the first variable's name. */
        const char *entry = *v + (strncmp(*v, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0);
        if (strncmp(entry, prefix, prefix_len) != 0 ||
            strncasecmp(entry + prefix_len, name, name_len) != 0 ||
            entry[prefix_len + name_len] != '=') {
            continue;
        }
        const char *text = entry + prefix_len + name_len + 1;
        /* As in Mesos, an empty boolean means true. */
        if (is_bool || !is_blank(text)) {
            return text;
        }
    }
    return NULL;
}

/* Fill *out and return true if the variable is set. */
static bool take(const struct environment *e,
                 enum environment_source source,
                 const char *name,
                 bool is_bool,
                 struct environment_value *out)
{
    static const char *const prefixes[] = {
        [ENVIRONMENT_NONE] = "",
        [ENVIRONMENT_LIBPROCESS] = "LIBPROCESS_",
        [ENVIRONMENT_MARATHON] = "MARATHON_",
        [ENVIRONMENT_MESOS] = "MESOS_",
        [ENVIRONMENT_MUSTER] = "MUSTER_",
    };
    const char *text = look_up(e, prefixes[source], name, is_bool);
    if (text == NULL) {
        return false;
    }
    out->source = source;
    out->text = text;
    int len = snprintf(out->name, sizeof(out->name), "%s", prefixes[source]);
    for (const char *c = name; *c != '\0' && (size_t)len + 1 < sizeof(out->name); c++) {
        out->name[len++] = (char)toupper((unsigned char)*c);
    }
    out->name[len] = '\0';
    return true;
}

/* Look for Marathon's variable for this flag among the names that begin with
 * MESOSPHERE_. */
static bool take_mesospheres(const struct environment *e,
                             const char *full_name,
                             struct environment_value *out)
{
    for (size_t i = 0; i < MU_COUNT_OF(mesosphere_names); i++) {
        if (strcmp(mesosphere_names[i].flag, full_name) == 0 &&
            take(e, ENVIRONMENT_NONE, mesosphere_names[i].variable, false, out)) {
            return true;
        }
    }
    return false;
}

static bool take_by_any_name(const struct environment *e,
                             enum environment_source source,
                             const char *full_name,
                             bool is_bool,
                             struct environment_value *out)
{
    if (take(e, source, full_name, is_bool, out)) {
        return true;
    }
    const struct flags_alias *a = e->aliases;
    for (; a != NULL && a->old_name != NULL; a++) {
        if (strcmp(a->name, full_name) == 0 &&
            take(e, source, a->old_name, is_bool, out)) {
            return true;
        }
    }
    return false;
}

/* Look for MARATHON_X, for MARATHON_DISABLE_X, and for the names with the prefix
 * MESOSPHERE_. */
static bool take_marathons(const struct environment *e,
                           const char *name,
                           bool is_bool,
                           struct environment_value *out)
{
    if (take(e, ENVIRONMENT_MARATHON, name, is_bool, out)) {
        return true;
    }
    char disable[128];
    (void)snprintf(disable, sizeof(disable), "disable_%s", name);
    if (is_bool && take(e, ENVIRONMENT_MARATHON, disable, true, out)) {
        out->text = "false"; /* the variable's own value is empty */
        return true;
    }
    return take_mesospheres(e, name, out);
}

/* Many systems set SSL_CERT_FILE to the list of all public CAs, for all programs that use
 * OpenSSL. So Muster reads SSL_* variables only if SSL_ENABLED is true. Only old versions
 * of Mesos use SSL_ENABLED. */
static bool has_old_ssl_names(const struct environment *e)
{
    const char *text = look_up(e, "", "ssl_enabled", true);
    return text != NULL && (strcasecmp(text, "true") == 0 || strcmp(text, "1") == 0);
}

static bool take_libprocess(const struct environment *e,
                            const char *full_name,
                            bool is_bool,
                            struct environment_value *out)
{
    return strncmp(full_name, "ssl_", 4) == 0 &&
           (take_by_any_name(e, ENVIRONMENT_LIBPROCESS, full_name, is_bool, out) ||
            (has_old_ssl_names(e) &&
             take_by_any_name(e, ENVIRONMENT_NONE, full_name, is_bool, out)));
}

/* `muster scheduler` takes the place of Marathon, so it reads Marathon's variables,
 * including MARATHON_ZK. It ignores Mesos' variables, which belong to masters and agents.
 * It also ignores Marathon's variables for plugin_dir and zk_session_timeout. In
 * Marathon, these flags hold other kinds of values: a directory of Java plugins, and a
 * time-out in milliseconds. */
static bool take_for_scheduler(const struct environment *e,
                               const char *full_name,
                               bool is_bool,
                               struct environment_value *out)
{
    for (size_t i = 0; i < MU_COUNT_OF(marathon_names); i++) {
        if (strcmp(marathon_names[i].flag, full_name) == 0 &&
            take_marathons(e, marathon_names[i].marathon, is_bool, out)) {
            return true;
        }
    }
    bool differs_in_marathon = strcmp(full_name, "plugin_dir") == 0 ||
                               strcmp(full_name, "zk_session_timeout") == 0;
    return (!differs_in_marathon && take_marathons(e, full_name, is_bool, out)) ||
           take_libprocess(e, full_name, is_bool, out);
}

struct environment_value
environment_find(const struct environment *e, const char *full_name, uint32_t type)
{
    struct environment_value out = {0};
    bool is_bool = type == MU_FLAG_BOOL;
    bool is_master = (e->command & MASTERS) != 0;
    if (take_by_any_name(e, ENVIRONMENT_MUSTER, full_name, is_bool, &out) ||
        e->command == 0) {
        return out;
    }
    if (e->command == OPTIONS_SCHEDULER) {
        (void)take_for_scheduler(e, full_name, is_bool, &out);
        return out;
    }
    /* MESOS_MASTER tells agents where the master is. A master may read the same
     * environment file, but must ignore this variable. */
    bool is_only_for_agents = is_master && strcmp(full_name, "master") == 0;
    if (!is_only_for_agents &&
        take_by_any_name(e, ENVIRONMENT_MESOS, full_name, is_bool, &out)) {
        return out;
    }
    for (size_t i = 0; is_master && i < MU_COUNT_OF(marathon_names); i++) {
        if (strcmp(marathon_names[i].flag, full_name) == 0 &&
            take_marathons(e, marathon_names[i].marathon, is_bool, &out)) {
            return out;
        }
    }
    (void)take_libprocess(e, full_name, is_bool, &out); /* the last place to look */
    return out;
}

struct environment_value environment_find_foreign(const struct environment *e,
                                                  const struct foreign_flag *flag)
{
    struct environment_value out = {0};
    bool is_bool = foreign_is_bool(flag);
    if ((flag->commands & e->command) == 0 ||
        take(e, ENVIRONMENT_MUSTER, flag->name, is_bool, &out)) {
        return out;
    }
    if ((flag->products & FOREIGN_MESOS) != 0 &&
        take(e, ENVIRONMENT_MESOS, flag->name, is_bool, &out)) {
        return out;
    }
    if ((flag->products & FOREIGN_MARATHON) != 0 && e->command != OPTIONS_AGENT) {
        (void)take_marathons(e, flag->name, is_bool, &out);
    }
    return out;
}
