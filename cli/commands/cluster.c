/* See cluster.h. Only the commands for nodes need Muster's own API. The other commands
 * also work with Marathon itself. */
#include "cli/commands/cluster.h"

#include <string.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "base/parse.h"
#include "cli/commands/app_views.h"
#include "cli/commands/deletion.h"
#include "cli/commands/drain.h"
#include "cli/commands/progress.h"
#include "cli/commands/services.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/task_ids.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/floating/addresses.h"
#include "cli/jobs/views.h"
#include "cli/output/amounts.h"
#include "cli/output/usage_text.h"
#include "cli/session.h"
#include "system/clock.h"

/* ---- muster status ---- */

/* Long enough for an orderly change of leader, and short enough for an emergency. */
enum { STATUS_WAIT_MS = 4000 };

static void say_remarks(struct cli_session *s, const char *title, const json_t *texts)
{
    size_t i;
    json_t *text;
    json_array_foreach (texts, i, text) {
        cli_say(s, "%-12s %s", i == 0 ? title : "", json_string_value(text));
    }
}

static void say_details(struct cli_session *s, const json_t *cause)
{
    size_t i;
    json_t *detail;
    json_array_foreach (json_object_get(cause, "details"), i, detail) {
        cli_say(s, "%-12s - %s", "", cli_text(detail, "text"));
    }
    if (cli_integer(cause, "details_omitted") > 0) {
        cli_say(s, "%-12s - and %d more", "", (int)cli_integer(cause, "details_omitted"));
    }
}

static void say_causes(struct cli_session *s, const json_t *status)
{
    enum { BRIEF_CAUSES = 20 };
    const json_t *causes = json_object_get(status, "causes");
    bool wants_details = cli_has(&s->args, CLI_DETAILS);
    int64_t omitted = cli_integer(status, "causes_omitted");
    size_t hidden = 0, i;
    json_t *cause;
    json_array_foreach (causes, i, cause) {
        if (i >= BRIEF_CAUSES && !wants_details) {
            omitted++;
            continue;
        }
        cli_say(s, "%-12s %s", i == 0 ? "Problems" : "", cli_text(cause, "text"));
        if (wants_details) {
            say_details(s, cause);
        } else {
            hidden += json_array_size(json_object_get(cause, "details"));
        }
    }
    if (omitted > 0) {
        cli_say(s, "%-12s and %d more: see 'muster %s'", "", (int)omitted,
                wants_details ? "app list" : "status --details");
    } else if (hidden > 0) {
        cli_say(s, "%-12s ('muster status --details' shows %zu consequence%s)", "",
                hidden, hidden == 1 ? "" : "s");
    }
}

/* The version with its build, as the package has it. The caller frees the text. */
static char *format_version(const json_t *process)
{
    const char *build = cli_text(process, "build");
    return mu_xasprintf("%s%s%s", cli_text(process, "version"),
                        build[0] != '\0' ? "+" : "", build);
}

/* Print one line for each master whose status is `wanted`. The leader has a line of its
 * own. */
static void say_masters(struct cli_session *s,
                        const json_t *status,
                        const char *wanted,
                        const char *title)
{
    size_t i;
    json_t *one;
    mu_auto_free char *usual = format_version(status);
    json_array_foreach (json_object_get(status, "masters"), i, one) {
        mu_auto_free char *version = format_version(one);
        char age[CLI_AMOUNT_TEXT];
        if (!cli_is(one, "status", wanted)) {
            continue;
        }
        cli_format_age(cli_text(one, "since"), rt_clock_wall_ms(), age);
        /* The versions differ only during an upgrade of the cluster. */
        bool differs = version[0] != '\0' && strcmp(version, usual) != 0;
        cli_say(s, "%-12s %s:%d%s%s%s%s", title, cli_text(one, "hostname"),
                (int)cli_integer(one, "port"), age[0] != '\0' ? ", for " : "", age,
                differs ? ", version " : "", differs ? version : "");
        title = "";
    }
}

/* Return a text such as ", and 2 unknown", or "" if the member is 0. The caller frees it.
 */
static char *format_rest(const json_t *counts, const char *member)
{
    int count = (int)cli_integer(counts, member);
    return count > 0 ? mu_xasprintf(", and %d %s", count, member) : mu_xstrdup("");
}

static void say_status(struct cli_session *s, const json_t *status)
{
    const json_t *leader = json_object_get(status, "leader");
    const json_t *agents = json_object_get(status, "agents");
    const json_t *instances = json_object_get(status, "instances");
    mu_auto_free char *away = format_rest(agents, "away");
    mu_auto_free char *lost = format_rest(agents, "unreachable");
    mu_auto_free char *unknown = format_rest(instances, "unknown");
    mu_auto_free char *surplus = format_rest(instances, "surplus");
    int64_t running =
        cli_integer(instances, "running") - cli_integer(instances, "surplus");
    int deployments = (int)cli_integer(status, "deployments");
    /* An app that is down is the first thing that a reader must see. */
    bool has_outages = cli_integer(status, "outages") > 0 ||
                       cli_is(json_array_get(json_object_get(status, "causes"), 0),
                              "severity", "critical");
    if (has_outages) {
        say_causes(s, status);
    }
    /* This form of the address has no password. */
    cli_say(s, "%-12s %s", "Master", cli_client_shown_url(s->client));
    if (json_is_object(leader)) {
        cli_say(s, "%-12s %s:%d", "Leader", cli_text(leader, "hostname"),
                (int)cli_integer(leader, "port"));
    } else {
        cli_say(s, "%-12s none", "Leader");
    }
    say_masters(s, status, "standby", "Standby");
    say_masters(s, status, "away", "Away");
    mu_auto_free char *version = format_version(status);
    cli_say(s, "%-12s %s", "Version", version);
    if (agents != NULL) { /* Marathon's API reports no agents */
        cli_say(s, "%-12s %d%s%s", "Agents", (int)cli_integer(agents, "active"), away,
                lost);
    }
    cli_address_say_all(s, status);
    cli_say(s, "%-12s %d, with %d of %d instances running%s%s", "Apps",
            (int)cli_integer(status, "apps"), (int)running,
            (int)cli_integer(instances, "wanted"), surplus, unknown);
    if (deployments > 0) {
        cli_say(s, "%-12s %d running", "Deployments", deployments);
    }
    if (!has_outages) {
        say_causes(s, status);
    }
    say_remarks(s, "Notes", json_object_get(status, "notes"));
    say_remarks(s, "Advice", json_object_get(status, "advice"));
}

/* Add the leader, which Marathon's API names as "host:port". Without a leader, the member
 * is missing, as in /muster/status. */
static void add_leader(json_t *status, const char *name)
{
    const char *colon = strrchr(name, ':');
    uint64_t port;
    if (colon != NULL && mu_parse_u64(colon + 1, &port, NULL) == 0) {
        (void)json_object_set_new(status, "leader",
                                  json_pack("{s:s%, s:I}", "hostname", name,
                                            (size_t)(colon - name), "port",
                                            (json_int_t)port));
    }
}

/* Build an answer in the form of /muster/status from the few facts that Marathon's API
 * reports about the cluster. */
static int marathon_status(struct cli_session *s, json_t **out)
{
    json_t *info;
    json_t *apps;
    json_t *deployments = NULL;
    int status = cli_get(s, "/v2/info", &info);
    if (status != CLI_DONE) {
        return status;
    }
    status = cli_view_apps(s, NULL, &apps);
    if (status == CLI_DONE) {
        status = cli_get(s, "/v2/deployments", &deployments);
        int64_t running = 0;
        int64_t wanted = 0;
        size_t i;
        json_t *one;
        json_array_foreach (apps, i, one) {
            running += cli_integer(one, "running");
            wanted += cli_integer(one, "instances");
        }
        /* The member `version` of /v2/info is the version of Marathon's API. Muster's own
         * version is in `buildref`. */
        *out = json_pack("{s:s, s:I, s:{s:I, s:I}, s:I}", "version",
                         cli_text(info, "buildref"), "apps",
                         (json_int_t)json_array_size(apps), "instances", "running",
                         (json_int_t)running, "wanted", (json_int_t)wanted, "deployments",
                         (json_int_t)json_array_size(deployments));
        add_leader(*out, cli_text(info, "leader"));
        json_decref(apps);
        json_decref(deployments);
    }
    json_decref(info);
    return status;
}

static void hint_at_recovery(struct cli_session *s, const struct cli_reply *r)
{
    /* A refusal with a code has its own remedy. */
    if (r->status != 503 || r->refusal.s[0] != '\0') {
        return;
    }
    cli_hint(s, "Running tasks keep serving, but no host starts a task without a leader, "
                "not even after a reboot.");
    cli_hint(s, "An election takes up to 30 s. If this lasts, start the missing masters: "
                "'muster master list' shows them.");
    cli_hint(s, "If most masters are lost for good, run 'muster master recover' on one "
                "that is left.");
}

int cli_status(struct cli_session *s)
{
    struct cli_reply r;
    json_t *answer = NULL;
    cli_client_limit_leader_wait(s->client, STATUS_WAIT_MS);
    /* cli_get() would report an error if the server does not have this path. */
    int status = cli_ask(s, "GET", "/muster/status?wait=false", NULL, &r);
    cli_client_reset_patience(s->client);
    if (status == CLI_UNREACHABLE && s->url_source != NULL) {
        cli_hint(s, "On a master's host, check 'systemctl status muster-master'. If most "
                    "masters are lost for good, see 'muster help master recover'.");
    }
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        status = marathon_status(s, &answer);
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
        hint_at_recovery(s, &r);
    } else {
        answer = json_incref(r.json);
    }
    cli_reply_release(&r);
    if (status != CLI_DONE) {
        json_decref(answer);
        return status;
    }
    if (json_is_object(json_object_get(answer, "leader"))) {
        cli_add_advice(s, answer);
    }
    if (s->wants_json) {
        cli_print_json(s, answer);
        return CLI_DONE;
    }
    say_status(s, answer);
    json_decref(answer);
    return CLI_DONE;
}

/* ---- nodes ---- */

/* Add the measured CPU and memory of the node's tasks, and the node's capacity. */
static void add_use(struct cli_table *t, const json_t *node)
{
    const json_t *used = json_object_get(node, "used"),
                 *total = json_object_get(node, "total");
    const struct cli_usage cpu =
        cli_cpu_usage(json_object_get(used, "cpus"), json_object_get(total, "cpus"));
    const struct cli_usage memory =
        cli_bytes_usage(json_object_get(used, "mem"), json_object_get(total, "mem"));
    bool is_idle = used == NULL && cli_integer(node, "tasks") == 0;
    cli_table_add(t, CLI_PLAIN, is_idle ? "-" : cpu.text);
    cli_table_add(t, CLI_PLAIN, is_idle ? "-" : memory.text);
}

/* Rounded up, as df does. */
static int percent_used(const json_t *disk, const char *used, const char *all)
{
    double size = cli_number(disk, all);
    return size > 0 ? 100 - (int)(100 * (size - cli_number(disk, used)) / size) : 0;
}

/* Returns "" if the agent has not reported. */
static const char *format_available(const json_t *node, char out[CLI_AMOUNT_TEXT])
{
    const json_t *bytes = json_object_get(node, "mem_available");
    return bytes != NULL ? cli_format_bytes(json_number_value(bytes), out) : "";
}

/* Add the use of the fullest disk that the node needs. */
static void add_disk_use(struct cli_table *t, const json_t *node)
{
    const json_t *fullest = NULL;
    int most = -1;
    size_t i;
    json_t *disk;
    json_array_foreach (json_object_get(node, "disks"), i, disk) {
        int percent = percent_used(disk, "used", "size");
        if (percent > most) {
            most = percent;
            fullest = disk;
        }
    }
    char size[CLI_AMOUNT_TEXT];
    if (fullest == NULL) { /* the agent has not reported */
        cli_table_add(t, CLI_PLAIN, "");
    } else {
        cli_table_addf(t, CLI_PLAIN, "%d%% of %s", most,
                       cli_format_bytes(cli_number(fullest, "size"), size));
    }
}

/* The caller frees the text. */
static char *format_attributes(const json_t *node)
{
    json_t *attributes = json_object_get(node, "attributes");
    struct mu_buf text;
    mu_buf_init(&text, (size_t)64 * 1024);
    const char *key;
    json_t *value;
    json_object_foreach (attributes, key, value) {
        mu_auto_free char *other =
            json_is_string(value) ? NULL : json_dumps(value, JSON_ENCODE_ANY);
        (void)mu_buf_printf(&text, "%s%s=%s", text.len == 0 ? "" : " ", key,
                            json_is_string(value) ? json_string_value(value) : other);
    }
    char *result = mu_xstrdup(mu_buf_str(&text));
    mu_buf_release(&text);
    return result;
}

static double free_on(const json_t *node, const char *name)
{
    return cli_number(json_object_get(node, "total"), name) -
           cli_number(json_object_get(node, "reserved"), name);
}

/* Print the host with the most free memory, because this memory limits the largest
 * instance that can start. A single host needs no such line. */
static void say_room(struct cli_session *s, const json_t *nodes)
{
    const json_t *best = NULL;
    size_t i;
    json_t *node;
    json_array_foreach (nodes, i, node) {
        /* Only active agents get new tasks. */
        if (cli_is(node, "status", "active") &&
            (best == NULL || free_on(node, "mem") > free_on(best, "mem"))) {
            best = node;
        }
    }
    if (best != NULL && json_array_size(nodes) > 1) {
        char cpus[CLI_AMOUNT_TEXT], mem[CLI_AMOUNT_TEXT];
        cli_hint(s, "The most memory is unreserved on %s: %s, and %s.",
                 cli_text(best, "hostname"), cli_format_bytes(free_on(best, "mem"), mem),
                 cli_format_cores(free_on(best, "cpus"), cpus));
    }
}

/* In --containerizers, `mesos` is the native runtime that yields to hosts with Docker.
 * The caller frees the text. */
static char *format_runtimes(const json_t *node)
{
    const char *native =
        cli_is(node, "docker_tasks", "fallback") ? "native (fallback)" : "native";
    json_auto_t *names = json_array();
    size_t i;
    const json_t *name;
    json_array_foreach (json_object_get(node, "runtimes"), i, name) {
        const char *text = json_string_value(name);
        bool is_native = text != NULL && strcmp(text, "mesos") == 0;
        (void)json_array_append_new(names, json_string(is_native ? native : text));
    }
    return cli_joined(names);
}

int cli_node_list(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {.title = "HOST"},
        {.title = "STATUS"},
        {.title = "TASKS", .is_right = true},
        {.title = "CPUS", .is_right = true},
        {.title = "MEMORY", .is_right = true},
        {.title = "MEM FREE", .is_right = true},
        {.title = "DISK", .is_right = true},
        {.title = "VERSION"},
        {.title = "BUILD", .can_shrink = true},
        {.title = "RUNTIMES", .can_shrink = true},
        {.title = "WHY", .can_shrink = true},
        {.title = "ATTRIBUTES", .can_shrink = true},
    };
    json_t *answer;
    /* Marathon's API has no list of agents. */
    int status = cli_view_own(s, "/muster/nodes", &answer);
    if (status != CLI_DONE) {
        return status;
    }
    if (s->wants_json) {
        cli_print_json(s, answer);
        return CLI_DONE;
    }
    json_t *dead = json_object_get(answer, "unreachable");
    json_t *nodes = json_array();
    (void)json_array_extend(nodes, json_object_get(answer, "nodes"));
    (void)json_array_extend(nodes, dead);
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    json_t *node;
    json_array_foreach (nodes, i, node) {
        const char *state = cli_text(node, "status");
        bool is_good = strcmp(state, "active") == 0;
        cli_table_add(&t, CLI_BOLD, cli_text(node, "hostname"));
        cli_table_add(&t, is_good ? CLI_GREEN : CLI_RED, state);
        cli_table_addf(&t, CLI_PLAIN, "%d", (int)cli_integer(node, "tasks"));
        add_use(&t, node);
        char available[CLI_AMOUNT_TEXT];
        cli_table_add(&t, CLI_PLAIN, format_available(node, available));
        add_disk_use(&t, node);
        cli_table_add(&t, CLI_PLAIN, cli_text(node, "version"));
        cli_table_add(&t, CLI_PLAIN, cli_text(node, "build"));
        mu_auto_free char *runtimes = format_runtimes(node);
        cli_table_add(&t, CLI_PLAIN, runtimes);
        cli_table_add(&t, CLI_PLAIN, cli_text(node, "why"));
        mu_auto_free char *attributes = format_attributes(node);
        cli_table_add(&t, CLI_DIM, attributes);
    }
    /* A new cluster has no agents, so tell the user how to start one. */
    if (json_array_size(nodes) == 0) {
        cli_table_release(&t);
        cli_say(s, "There are no nodes. Start one with 'muster agent --master=HOST:5050 "
                   "--work_dir=DIR'.");
    } else {
        cli_print_table(s, &t);
        say_room(s, json_object_get(answer, "nodes"));
    }
    if (json_array_size(dead) > 0) {
        int count = (int)cli_integer(answer, "unreachable_count");
        cli_hint(s,
                 "%d %s unreachable. If a host will not come back: muster node remove %s",
                 count, count == 1 ? "agent is" : "agents are",
                 count == 1 ? cli_text(json_array_get(dead, 0), "hostname") : "HOST");
    }
    json_decref(nodes);
    json_decref(answer);
    return CLI_DONE;
}

static void say_resource(struct cli_session *s,
                         const json_t *node,
                         const char *title,
                         const char *name)
{
    char reserved[CLI_AMOUNT_TEXT], total[CLI_AMOUNT_TEXT], used[CLI_AMOUNT_TEXT] = "";
    bool is_size = strcmp(name, "mem") == 0 || strcmp(name, "disk") == 0;
    const char *(*format)(double, char *) = is_size ? cli_format_bytes : cli_format_cpus;
    const json_t *measured = json_object_get(json_object_get(node, "used"), name);
    double all = cli_number(json_object_get(node, "total"), name);
    if (all > 0) {
        cli_say(s, "%-10s %s of %s reserved%s%s%s", title,
                format(cli_number(json_object_get(node, "reserved"), name), reserved),
                format(all, total), measured != NULL ? ", " : "",
                measured != NULL ? format(json_number_value(measured), used) : "",
                measured != NULL ? " in use" : "");
    }
}

static void say_disks(struct cli_session *s, const json_t *node)
{
    size_t i;
    json_t *disk;
    json_array_foreach (json_object_get(node, "disks"), i, disk) {
        char size[CLI_AMOUNT_TEXT];
        cli_say(s, "%-10s %s: %d%% of %s and %d%% of the inodes (%s)",
                i == 0 ? "Disk use" : "", cli_text(disk, "mount"),
                percent_used(disk, "used", "size"),
                cli_format_bytes(cli_number(disk, "size"), size),
                percent_used(disk, "used_inodes", "inodes"), cli_text(disk, "purpose"));
    }
}

static void say_runtimes(struct cli_session *s, const json_t *node)
{
    static const char *const meanings[][2] = {
        {"engine", "run in an engine"},
        {"native", "run natively"},
        {"fallback", "run natively if no host with Docker can take them"},
        {"none", "cannot run here"}};
    mu_auto_free char *names = format_runtimes(node);
    for (size_t i = 0; i < MU_COUNT_OF(meanings); i++) {
        if (cli_is(node, "docker_tasks", meanings[i][0])) {
            cli_say(s, "%-10s %s (Docker tasks %s)", "Runtimes", names, meanings[i][1]);
        }
    }
    if (json_array_size(json_object_get(node, "lacks_abilities")) > 0) {
        mu_auto_free char *lacks = cli_joined(json_object_get(node, "lacks_abilities"));
        cli_say(s, "%-10s %s (abilities of its containerizer)", "Lacks", lacks);
    }
}

static void say_node(struct cli_session *s, const json_t *node)
{
    static const char *const facts[][2] = {{"Host", "hostname"},
                                           {"Status", "status"},
                                           {"Why", "why"},
                                           {"Deadline", "drain_deadline"},
                                           {"Agent", "id"},
                                           {"Address", "ip"},
                                           {"Version", "version"},
                                           {"Build", "build"},
                                           {"Registered", "registered"}};
    for (size_t i = 0; i < MU_COUNT_OF(facts); i++) {
        if (cli_text(node, facts[i][1])[0] != '\0') {
            cli_say(s, "%-10s %s", facts[i][0], cli_text(node, facts[i][1]));
        }
    }
    say_runtimes(s, node);
    say_resource(s, node, "CPUs", "cpus");
    say_resource(s, node, "Memory", "mem");
    char available[CLI_AMOUNT_TEXT];
    if (format_available(node, available)[0] != '\0') {
        cli_say(s, "%-10s %s free on the host", "", available);
    }
    say_resource(s, node, "Disk", "disk");
    say_disks(s, node);
    say_resource(s, node, "GPUs", "gpus");
    mu_auto_free char *attributes = format_attributes(node);
    if (attributes[0] != '\0') {
        cli_say(s, "%-10s %s", "Attributes", attributes);
    }
    const json_t *tasks = json_object_get(node, "task_list");
    if (json_array_size(tasks) > 0) {
        cli_say(s, "%s", "");
        cli_print_tasks(s, tasks, true);
    }
}

int cli_node_show(struct cli_session *s)
{
    json_t *node = NULL, *tasks = NULL;
    int status = cli_find_node(s, s->args.words.v[0], false, &node);
    status = status == CLI_DONE ? cli_view_tasks(s, NULL, cli_text(node, "id"), &tasks)
                                : status;
    if (status == CLI_DONE) {
        (void)json_object_set_new(node, "task_list", tasks);
        if (s->wants_json) {
            cli_print_json(s, json_incref(node));
        } else {
            say_node(s, node);
        }
    }
    json_decref(node);
    return status;
}

/* ---- tasks ---- */

/* Check that the node exists, to distinguish a node without tasks from a misspelled
 * name. */
static int check_node(struct cli_session *s, const char *wanted)
{
    json_t *answer;
    int status = cli_view_own(s, "/muster/nodes", &answer);
    if (status != CLI_DONE) {
        return status;
    }
    size_t i;
    json_t *node;
    status = CLI_NOT_FOUND;
    json_array_foreach (json_object_get(answer, "nodes"), i, node) {
        if (cli_is(node, "hostname", wanted) || cli_is(node, "id", wanted)) {
            status = CLI_DONE;
        }
    }
    json_decref(answer);
    if (status != CLI_DONE) {
        cli_error(s, "There is no node '%s'.", wanted);
        cli_hint(s, "'muster node list' shows all nodes.");
    }
    return status;
}

/* `id` has no tasks of its own. If it is a group, append the tasks of its apps.
 * If it is neither an app nor a group, print an error. */
static int read_group(struct cli_session *s,
                      const char *id,
                      const char *node,
                      json_t *tasks,
                      bool *out_is_group)
{
    json_t *apps;
    int status = cli_view_apps(s, id, &apps);
    if (status != CLI_DONE) {
        return status;
    }
    size_t count = json_array_size(apps);
    *out_is_group = cli_find(apps, "id", id) == NULL;
    json_decref(apps);
    if (count == 0 || !*out_is_group) {
        return count == 0 ? cli_refuse_unknown_app(s, id) : CLI_DONE;
    }
    json_t *all;
    status = cli_view_tasks(s, NULL, node, &all);
    for (size_t i = 0; status == CLI_DONE && i < json_array_size(all); i++) {
        if (cli_is_below(cli_text(json_array_get(all, i), "app"), id)) {
            (void)json_array_append(tasks, json_array_get(all, i));
        }
    }
    if (status == CLI_DONE) {
        json_decref(all);
    }
    return status;
}

int cli_task_list(struct cli_session *s)
{
    mu_auto_free char *app =
        s->args.words.count == 0 ? NULL : cli_app_id(s->args.words.v[0]);
    json_t *tasks;
    const char *node = cli_value(&s->args, CLI_ON_NODE);
    int status = cli_view_tasks(s, app, node, &tasks);
    if (status != CLI_DONE) {
        return status;
    }
    size_t count = json_array_size(tasks);
    if (count == 0 && node != NULL) {
        status = check_node(s, node);
        if (status != CLI_DONE) {
            json_decref(tasks);
            return status;
        }
    }
    bool is_group = app == NULL;
    if (count == 0 && app != NULL) {
        status = read_group(s, app, node, tasks, &is_group);
        if (status != CLI_DONE) {
            json_decref(tasks);
            return status;
        }
        count = json_array_size(tasks);
    }
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:o}", "tasks", tasks));
        return CLI_DONE;
    }
    if (count == 0 && node != NULL) {
        cli_say(s, "There are no such tasks on %s.", node);
    } else if (count == 0 && !is_group) {
        cli_say(s, "%s has no tasks. 'muster app why %s' says why.", app, app + 1);
    } else if (count == 0) {
        cli_say(s, "There are no tasks.");
    } else {
        cli_print_tasks(s, tasks, is_group);
    }
    json_decref(tasks);
    return CLI_DONE;
}

int cli_task_kill(struct cli_session *s)
{
    /* Find all tasks before one is killed, so that a misspelled id changes nothing. */
    json_t *ids = json_array();
    for (size_t i = 0; i < s->args.words.count; i++) {
        char *id;
        int found = cli_find_task(s, s->args.words.v[i], &id);
        if (found != CLI_DONE) {
            json_decref(ids);
            return found;
        }
        (void)json_array_append_new(ids, json_string(id));
        struct plug_app_id job;
        bool is_run = plug_job_of_task(id, &job);
        free(id);
        if (is_run) {
            cli_error(s, "'%s' is a run of a job, so no task was killed.",
                      s->args.words.v[i]);
            cli_hint(s, "To stop it: muster job stop %s", job.s);
            json_decref(ids);
            return CLI_FAILED;
        }
    }
    /* With scale=true, the master also lowers the number of instances. This is a
     * deployment, and the answer names it instead of the tasks. */
    bool scales = cli_has(&s->args, CLI_SCALE), wipes = cli_has(&s->args, CLI_WIPE);
    /* The body takes over the list, so `ids` is valid until the body is released. */
    json_t *body = json_pack("{s:o}", "ids", ids);
    struct cli_reply r;
    /* The master refuses --scale together with --wipe, so this command need not check for
     * that. */
    mu_auto_free char *path =
        mu_xasprintf("/v2/tasks/delete%s%s", scales ? "?scale=true" : "",
                     !wipes   ? ""
                     : scales ? "&wipe=true"
                              : "?wipe=true");
    int status = cli_ask(s, "POST", path, body, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE && scales) {
        json_decref(body);
        return cli_follow_change(s, &r, CLI_OTHER_GOAL, NULL);
    } else if (status == CLI_DONE) {
        /* The answer lists the tasks that are being killed. A task that is not in the
         * list does not exist. */
        const json_t *killed = json_object_get(r.json, "tasks");
        for (size_t i = 0; i < s->args.words.count; i++) {
            const char *id = json_string_value(json_array_get(ids, i));
            /* For a container of a pod, the answer names the whole instance. */
            const char *container = plug_container_of_task(id);
            mu_auto_free char *instance =
                mu_xstrndup(id, container != NULL ? (size_t)(container - 1 - id) : 0);
            if (cli_find(killed, "id", id) == NULL &&
                cli_find(killed, "id", instance) == NULL) {
                cli_error(s, "There is no task '%s'.", id);
                status = CLI_NOT_FOUND;
            } else if (!s->wants_json) {
                cli_say(s, "%s is being killed%s. Its app starts another one.",
                        plug_task_name(id, &(struct plug_task_name){0}),
                        wipes ? ", and its persistent volumes are destroyed" : "");
            }
        }
        if (s->wants_json) {
            cli_print_json(s, json_incref(r.json));
        }
    }
    json_decref(body);
    cli_reply_release(&r);
    return status;
}

/* ---- deployments ---- */

int cli_deployment_list(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {.title = "DEPLOYMENT"},
        {.title = "STEP", .is_right = true},
        {.title = "APPS", .can_shrink = true},
        {.title = "WAITS FOR", .can_shrink = true},
    };
    json_t *all;
    /* Marathon's answer has no `waitingFor`, so the master adds it only if a client asks
     * for it. */
    int status = cli_get(s, "/v2/deployments?embed=waitingFor", &all);
    if (status != CLI_DONE) {
        return status;
    }
    const char *group = s->args.words.count > 0 ? s->args.words.v[0] : "";
    cli_keep_below(all, group, (const char *[]){"affectedApps", "affectedPods", NULL});
    if (s->wants_json) {
        cli_print_json(s, all);
        return CLI_DONE;
    }
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    json_t *one;
    json_array_foreach (all, i, one) {
        const json_t *apps = json_object_get(one, "affectedApps");
        const char *first = json_string_value(json_array_get(apps, 0));
        size_t count = json_array_size(apps);
        cli_table_add(&t, CLI_PLAIN, cli_text(one, "id"));
        cli_table_addf(&t, CLI_PLAIN, "%d/%d", (int)cli_integer(one, "currentStep"),
                       (int)cli_integer(one, "totalSteps"));
        /* The format "%s" ignores the number, so it does not matter that count - 1 wraps
         * around for an empty list. */
        cli_table_addf(&t, CLI_BOLD, count > 1 ? "%s and %zu more" : "%s",
                       first == NULL ? "" : first, count - 1);
        cli_table_add(&t, CLI_PLAIN, cli_text(one, "waitingFor"));
    }
    if (json_array_size(all) == 0) {
        cli_table_release(&t);
        cli_say(s, "No deployment is running%s%s.", group[0] != '\0' ? " in " : "",
                group);
    } else {
        cli_print_table(s, &t);
    }
    json_decref(all);
    return CLI_DONE;
}

static int refuse_unknown_deployment(struct cli_session *s)
{
    cli_error(s, "There is no running deployment '%s', and none of an app with this id.",
              s->args.words.v[0]);
    cli_hint(s, "'muster deployment list' shows all of them.");
    return CLI_NOT_FOUND;
}

int cli_deployment_promote(struct cli_session *s)
{
    const char *word = s->args.words.v[0];
    json_t *all;
    int status = cli_get(s, "/v2/deployments", &all);
    if (status != CLI_DONE) {
        return status;
    }
    mu_auto_free char *app = cli_app_id(word);
    const json_t *found = cli_find(all, "id", word);
    found = found != NULL ? found : cli_find_deployment(all, app);
    mu_auto_free char *path =
        found != NULL
            ? mu_xasprintf("/muster/deployments/%s/promote", cli_text(found, "id"))
            : NULL;
    json_decref(all);
    if (path == NULL) {
        return refuse_unknown_deployment(s);
    }
    struct cli_reply r;
    status = cli_ask(s, "POST", path, NULL, &r);
    if (status != CLI_DONE) {
        cli_reply_release(&r);
        return status;
    }
    return cli_follow_change(s, &r, CLI_OTHER_GOAL, NULL);
}

/* Undoing a deployment deletes the apps that it has created. Add their ids to `out`. */
static void find_new_apps(const json_t *deployment, struct mu_strings *out)
{
    size_t i, k;
    json_t *step, *one;
    json_array_foreach (json_object_get(deployment, "steps"), i, step) {
        json_array_foreach (json_object_get(step, "actions"), k, one) {
            if (cli_is(one, "action", "StartApplication") ||
                cli_is(one, "action", "StartPod")) {
                mu_strings_add(
                    out,
                    cli_text(one, json_object_get(one, "pod") != NULL ? "pod" : "app"));
            }
        }
    }
}

static int
cancel(struct cli_session *s, const char *deployment, const struct mu_strings *new_apps)
{
    /* As in Marathon, force=true leaves the apps as they are. Without it, the master
     * starts another deployment that brings back the state before this one. People expect
     * that, so it is the default. */
    mu_auto_free char *id = cli_encode(deployment);
    mu_auto_free char *path =
        mu_xasprintf("/v2/deployments/%s?%s=true", id,
                     cli_has(&s->args, CLI_FORCE) ? "force" : "keepProtection");
    struct cli_reply r;
    int status = cli_ask(s, "DELETE", path, NULL, &r);
    if (status != CLI_DONE || r.status == 404) {
        if (status == CLI_DONE) {
            status = refuse_unknown_deployment(s);
        }
        cli_reply_release(&r);
        return status;
    }
    if (r.status == 202) { /* cancelled without a rollback: nothing else follows */
        cli_reply_release(&r);
        if (s->wants_json) {
            cli_print_json(s, json_pack("{s:s, s:s}", "deploymentId", deployment,
                                        "result", "cancelled"));
        } else {
            cli_say(s, "The deployment is cancelled. The apps stay as they are now.");
        }
        return CLI_DONE;
    }
    for (size_t i = 0; i < new_apps->count && cli_reply_is_good(&r); i++) {
        cli_hint(s, "%s is deleted, because this deployment has created it.",
                 new_apps->v[i]);
    }
    return cli_follow_change(s, &r, CLI_UNDONE, NULL);
}

int cli_deployment_cancel(struct cli_session *s)
{
    const char *word = s->args.words.v[0];
    json_t *all;
    int status = cli_get(s, "/v2/deployments", &all);
    if (status != CLI_DONE) {
        return status;
    }
    mu_auto_free char *app = cli_app_id(word);
    const json_t *found = cli_find(all, "id", word);
    found = found != NULL ? found : cli_find_deployment(all, app);
    struct mu_strings new_apps = {0};
    if (!cli_has(&s->args, CLI_FORCE)) {
        find_new_apps(found, &new_apps);
    }
    status = new_apps.count > 0 ? cli_deletion_confirm(s, &new_apps, false) : CLI_DONE;
    if (status == CLI_DONE) {
        status = cancel(s, found != NULL ? cli_text(found, "id") : word, &new_apps);
    }
    mu_strings_release(&new_apps);
    json_decref(all);
    return status;
}
