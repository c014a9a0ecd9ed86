/* See app_views.h. The rows have the form of Muster's own API
 * (docs/reference/muster-api.md). Marathon cannot fill all members, so some lines
 * can be missing. */
#include "cli/commands/app_views.h"

#include <inttypes.h>
#include <string.h>

#include <jansson.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "cli/commands/logs.h"
#include "cli/commands/progress.h"
#include "cli/commands/services.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/task_ids.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/logs/failure.h"
#include "cli/output/amounts.h"
#include "cli/output/definition_text.h"
#include "cli/output/usage_text.h"
#include "cli/session.h"
#include "definitions/changes/codec_hiding.h"
#include "definitions/changes/hiding.h"
#include "kit/texts.h"
#include "system/clock.h"

#define MEGABYTE (1024.0 * 1024.0)
#define DEFAULT_DELAY_SECONDS 15
#define TEXT_MAX ((size_t)16 * 1024 * 1024)

/* Add a cell that explains the volume's state in words. docs/reference/muster-api.md
 * lists the states. */
static void add_state(struct cli_table *t, const json_t *row)
{
    static const struct {
        const char *state, *text;
        enum cli_colour colour;
    } states[] = {
        {"waiting", "its instance is not running", CLI_YELLOW},
        {"kept", "unused until the app starts or scales up", CLI_DIM},
        {"creating", "is being created", CLI_YELLOW},
    };
    const char *state = cli_text(row, "state");
    if (json_is_true(json_object_get(row, "hostAway"))) {
        cli_table_add(t, CLI_RED, "its host is away");
        return;
    }
    for (size_t i = 0; i < MU_COUNT_OF(states); i++) {
        if (strcmp(states[i].state, state) == 0) {
            cli_table_add(t, states[i].colour, states[i].text);
            return;
        }
    }
    cli_table_addf(t, CLI_PLAIN, "%s%s", strcmp(state, "used") == 0 ? "used by " : state,
                   plug_task_name(cli_text(row, "task"), &(struct plug_task_name){0}));
}

/* Print the table of an app's persistent volumes. `volumes` is the member of that name in
 * the answer of GET /muster/apps/ID. */
static void print_volumes(struct cli_session *s, const json_t *volumes)
{
    static const struct cli_column columns[] = {
        {.title = "VOLUME"},
        {.title = "USED", .is_right = true},
        {.title = "HOST"},
        {.title = "DETAILS", .can_shrink = true},
    };
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    json_t *row;
    json_array_foreach (volumes, i, row) {
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "path"));
        cli_table_add(&t, CLI_PLAIN,
                      cli_bytes_usage(json_object_get(row, "used"), NULL).text);
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "host"));
        add_state(&t, row);
    }
    cli_print_table(s, &t);
}

static enum cli_colour colour_of(const char *status)
{
    /* Red means that something is broken. Yellow means that not all instances run yet. A
     * suspended app is dim, because the user has stopped it on purpose. */
    static const struct {
        const char *status;
        enum cli_colour colour;
    } colours[] = {
        {"running", CLI_GREEN}, {"deploying", CLI_YELLOW}, {"waiting", CLI_YELLOW},
        {"failing", CLI_RED},   {"unhealthy", CLI_RED},    {"suspended", CLI_DIM},
        {"finished", CLI_DIM},
    };
    for (size_t i = 0; i < MU_COUNT_OF(colours); i++) {
        if (strcmp(colours[i].status, status) == 0) {
            return colours[i].colour;
        }
    }
    /* A newer master may report other statuses. */
    return CLI_PLAIN;
}

/* Return the names of a pod's containers, such as "web, log", or NULL if the row is not a
 * pod. The caller frees the string. */
static char *name_containers(const json_t *row)
{
    const json_t *names = json_object_get(row, "containers");
    char *text = NULL;
    size_t i;
    json_t *name;
    json_array_foreach (names, i, name) {
        char *longer = mu_xasprintf("%s%s%s", i > 0 ? text : "", i > 0 ? ", " : "",
                                    json_is_string(name) ? json_string_value(name) : "");
        free(text);
        text = longer;
    }
    return text;
}

/* Return the app's image, its command, or both. The caller frees the text. */
static char *describe_program(const json_t *row)
{
    mu_auto_free char *containers = name_containers(row);
    if (containers != NULL) {
        return mu_xasprintf("a pod of %s", containers);
    }
    const char *image = cli_text(row, "image");
    mu_auto_free char *cmd = mrt_text_hidden(cli_text(row, "cmd"));
    return mu_xasprintf("%s%s%s", image, image[0] != '\0' && cmd[0] != '\0' ? ": " : "",
                        cmd);
}

/* Add the row of an app. The last column shows why the app is in its state, because
 * people look for that first. If there is no problem, the column shows the app's program,
 * by which people recognise the app. */
static const char *status_word(const json_t *row)
{
    if (json_object_get(row, "outage") != NULL) {
        return cli_text(row, "outage");
    }
    return cli_text(row, cli_text(row, "symptom")[0] != '\0' ? "symptom" : "status");
}

static bool has_instances(const json_t *row)
{
    return cli_integer(row, "running") + cli_integer(row, "unknown") > 0;
}

static struct cli_usage cpu_of_app(const json_t *row)
{
    return cli_cpu_usage(json_object_get(row, "cpus_used"),
                         json_object_get(row, "cpus_limit"));
}

static struct cli_usage memory_of_app(const json_t *row)
{
    return cli_bytes_usage(json_object_get(row, "mem_used"),
                           json_object_get(row, "mem_limit"));
}

static void add_app(struct cli_table *t, const json_t *row)
{
    const struct cli_usage cpu = cpu_of_app(row), memory = memory_of_app(row);
    const char *status = cli_text(row, "status");
    const char *why = cli_text(row, "why");
    int unhealthy = (int)cli_integer(row, "unhealthy");
    cli_table_add(t, CLI_BOLD, cli_text(row, "id"));
    cli_table_add(t, cli_is(row, "outage", "down") ? CLI_RED : colour_of(status),
                  status_word(row));
    if (!cli_row_is_service(row)) {
        cli_table_add(t, CLI_DIM, "volumes");
    } else {
        cli_table_addf(t, CLI_PLAIN, "%d/%d", (int)cli_integer(row, "running"),
                       (int)cli_integer(row, "instances"));
    }
    cli_table_add(t, CLI_PLAIN, has_instances(row) ? cpu.text : "-");
    cli_table_add(t, CLI_PLAIN, has_instances(row) ? memory.text : "-");
    if (why[0] != '\0') {
        cli_table_add(t, CLI_PLAIN, why);
    } else if (unhealthy > 0) {
        cli_table_addf(t, CLI_PLAIN, "%d unhealthy", unhealthy);
    } else {
        mu_auto_free char *program = describe_program(row);
        cli_table_add(t, CLI_DIM, program);
    }
}

static int list_apps(struct cli_session *s, bool hides_volume_owners)
{
    static const struct cli_column columns[] = {
        {.title = "APP"},
        {.title = "STATUS"},
        {.title = "RUNNING", .is_right = true},
        {.title = "CPUS", .is_right = true},
        {.title = "MEMORY", .is_right = true},
        {.title = "DETAILS", .can_shrink = true},
    };
    json_t *rows;
    mu_auto_free char *group =
        s->args.words.count == 0 ? NULL : cli_app_id(s->args.words.v[0]);
    int status = cli_view_apps(s, group, &rows);
    if (status != CLI_DONE) {
        return status;
    }
    if (s->wants_json) {
        /* Programs get rows in the form of Muster's own API, even if the master has only
         * Marathon's. */
        cli_print_json(s, json_pack("{s:o}", "apps", rows));
        return CLI_DONE;
    }
    for (size_t i = json_array_size(rows); hides_volume_owners && i-- > 0;) {
        if (!cli_row_is_service(json_array_get(rows, i))) {
            (void)json_array_remove(rows, i);
        }
    }
    if (json_array_size(rows) == 0) {
        if (group == NULL) {
            cli_say(s, "There are no apps. Start one with 'muster run'.");
        } else {
            cli_say(s, "There are no apps in %s.", group);
        }
    } else {
        struct cli_table t;
        cli_table_init(&t, columns, MU_COUNT_OF(columns));
        size_t i;
        json_t *row;
        json_array_foreach (rows, i, row) {
            add_app(&t, row);
        }
        cli_print_table(s, &t);
    }
    json_decref(rows);
    return CLI_DONE;
}

int cli_app_list(struct cli_session *s)
{
    return list_apps(s, false);
}

int cli_app_list_services(struct cli_session *s)
{
    return list_apps(s, true);
}

/* ---- one app ---- */

static void say_labels(struct cli_session *s, json_t *labels, bool is_compose)
{
    json_auto_t *shown = mrt_json_hidden("labels", labels);
    const char *key;
    json_t *value;
    const char *title = "Labels";
    json_object_foreach (shown, key, value) {
        if (is_compose && strncmp(key, "MUSTER_", strlen("MUSTER_")) == 0) {
            continue;
        }
        cli_say(s, "%-10s %s=%s", title, key,
                json_is_string(value) ? json_string_value(value) : "");
        title = "";
    }
}

static void say_sentences(struct cli_session *s, const char *title, const json_t *texts)
{
    size_t i;
    json_t *text;
    json_array_foreach (texts, i, text) {
        cli_say(s, "%-10s %s", i == 0 ? title : "", json_string_value(text));
    }
}

/* Print what plugins say about the members that they own. */
static void say_fields(struct cli_session *s, const json_t *row)
{
    size_t i;
    json_t *field;
    json_array_foreach (json_object_get(row, "fields"), i, field) {
        if (json_object_get(field, "text") != NULL) {
            cli_say(s, "%-10s %s", cli_text(field, "name"), cli_text(field, "text"));
        }
    }
}

const json_t *
cli_say_present_failures(struct cli_session *s, const json_t *failures, size_t most)
{
    char age[CLI_AMOUNT_TEXT];
    const json_t *newest = NULL;
    size_t i, count = 0;
    json_t *one;
    json_array_foreach (failures, i, one) {
        if (!json_is_true(json_object_get(one, "outdated")) && count++ < most) {
            cli_say(s, "%-10s %s ago on %s: %s", newest == NULL ? "Failures" : "",
                    cli_format_age(cli_text(one, "at"), rt_clock_wall_ms(), age),
                    cli_text(one, "host"), cli_text(one, "message"));
            newest = newest == NULL ? one : newest;
        }
    }
    return newest;
}

/* Print the newest failures of the present version, and return the first of them. If
 * there is none, print the last failure of an earlier version, and return NULL. */
static const json_t *
say_failures(struct cli_session *s, const json_t *failures, size_t most)
{
    char age[CLI_AMOUNT_TEXT];
    const json_t *newest = cli_say_present_failures(s, failures, most);
    const json_t *one = json_array_get(failures, 0);
    if (newest == NULL && one != NULL) {
        cli_say(s, "%-10s %s, a task of an earlier version, failed %s ago: %s", "Earlier",
                plug_task_name(cli_text(one, "task"), &(struct plug_task_name){0}),
                cli_format_age(cli_text(one, "at"), rt_clock_wall_ms(), age),
                cli_text(one, "message"));
    }
    return newest;
}

/* Print the resources that each instance reserves. Masters without Muster's own API
 * report only the sum for all instances. */
static void say_reservation(struct cli_session *s, const json_t *row)
{
    char cpus[CLI_AMOUNT_TEXT];
    char mem[CLI_AMOUNT_TEXT];
    /* The definition has megabytes, as in Marathon's API. The row itself has bytes. A
     * pod's definition has numbers only for each container. So for a pod, print the row's
     * sum for all instances. */
    const json_t *definition = json_object_get(row, "definition");
    if (json_object_get(definition, "cpus") != NULL) {
        cli_say(s, "%-10s %s and %s for each instance", "Reserved",
                cli_format_cores(cli_number(definition, "cpus"), cpus),
                cli_format_bytes(cli_number(definition, "mem") * MEGABYTE, mem));
    } else {
        cli_say(s, "%-10s %s and %s", "Reserved",
                cli_format_cores(cli_number(row, "cpus"), cpus),
                cli_format_bytes(cli_number(row, "mem"), mem));
    }
}

/* Print the sentence that says why the app is in its state. Marathon does not send
 * this sentence. In that case, print what the app waits for. */
static void say_why(struct cli_session *s, const json_t *row)
{
    const char *why = cli_text(row, "why");
    if (why[0] != '\0') {
        cli_say(s, "%-10s %s", "Why", why);
    } else {
        say_sentences(s, "Waits for", json_object_get(row, "waiting"));
    }
    const char *setting = cli_text(row, "needs_docker");
    if (setting[0] != '\0') {
        cli_say(s, "%-10s No native hosts, because %s needs Docker.", "Hosts", setting);
    }
}

void cli_say_app_reasons(struct cli_session *s, const json_t *row)
{
    say_why(s, row);
    say_fields(s, row);
}

static void say_failed_release(struct cli_session *s, const json_t *failure)
{
    char age[CLI_AMOUNT_TEXT];
    if (failure == NULL) {
        return;
    }
    cli_say(s, "%-10s Version %d failed %s ago%s. %s", "Release",
            (int)cli_integer(failure, "number"),
            cli_format_age(cli_text(failure, "at"), rt_clock_wall_ms(), age),
            json_is_true(json_object_get(failure, "rolled_back"))
                ? ", and was rolled back"
                : "",
            cli_text(failure, "reason"));
    cli_say_release_output(s, failure);
}

static void say_digests(struct cli_session *s, const json_t *images)
{
    size_t i;
    json_t *one;
    json_array_foreach (images, i, one) {
        const char *container = cli_text(one, "container"),
                   *digest = cli_text(one, "digest");
        bool is_pending = json_is_true(json_object_get(one, "pending"));
        if (digest[0] != '\0' || is_pending) {
            cli_say(s, "%-10s %s%s%s", "Digest", container,
                    container[0] != '\0' ? ": " : "",
                    is_pending ? "not known yet" : digest);
        }
    }
}

/* `cmd` of the row joins the arguments, and so loses the end of a password with blanks.
 */
static void say_command(struct cli_session *s, const json_t *row)
{
    MU_AUTO_BUF(args, TEXT_MAX);
    cli_member_text("args", json_object_get(json_object_get(row, "definition"), "args"),
                    &args);
    mu_auto_free char *cmd = args.len > 0 ? mu_xstrndup(mu_buf_str(&args), args.len - 1)
                                          : mrt_text_hidden(cli_text(row, "cmd"));
    if (cmd[0] != '\0') {
        cli_say(s, "%-10s %s", "Command", cmd);
    }
}

static void say_app(struct cli_session *s, const json_t *row)
{
    char age[CLI_AMOUNT_TEXT];
    const char *version = cli_text(row, "version");
    const char *image = cli_text(row, "image");
    cli_say(s, "%-10s %s", "App", cli_text(row, "id"));
    cli_say(s, "%-10s %s", "Status", status_word(row));
    say_why(s, row);
    /* Without health checks, the number of healthy instances is unknown. */
    if (!cli_row_is_service(row)) {
        cli_say(s, "%-10s none, because the app only holds volumes", "Instances");
    } else if (json_is_true(json_object_get(row, "has_checks"))) {
        cli_say(s, "%-10s %d of %d running, %d healthy, %d unhealthy", "Instances",
                (int)cli_integer(row, "running"), (int)cli_integer(row, "instances"),
                (int)cli_integer(row, "healthy"), (int)cli_integer(row, "unhealthy"));
    } else {
        cli_say(s, "%-10s %d of %d running", "Instances",
                (int)cli_integer(row, "running"), (int)cli_integer(row, "instances"));
    }
    say_fields(s, row);
    mu_auto_free char *containers = name_containers(row);
    if (containers != NULL) {
        cli_say(s, "%-10s %s", "Containers", containers);
    }
    if (image[0] != '\0') {
        cli_say(s, "%-10s %s", "Image", image);
    }
    say_digests(s, json_object_get(row, "images"));
    say_command(s, row);
    cli_say_services(s, json_object_get(row, "services"));
    if (has_instances(row)) {
        cli_say(s, "%-10s %s", "CPU", cpu_of_app(row).text);
        cli_say(s, "%-10s %s", "Memory", memory_of_app(row).text);
    }
    bool is_compose = json_object_get(row, "compose_summary") != NULL;
    if (!is_compose) {
        say_reservation(s, row);
    }
    say_labels(s, json_object_get(row, "labels"), is_compose);
    (void)cli_format_age(version, rt_clock_wall_ms(), age);
    if (cli_integer(row, "version_number") > 0) {
        cli_say(s, "%-10s %d, of %s (%s ago)", "Version",
                (int)cli_integer(row, "version_number"), version, age);
    } else {
        cli_say(s, "%-10s %s (%s ago)", "Version", version, age);
    }
    say_sentences(s, "Warning", json_object_get(row, "warnings"));
    (void)say_failures(s, json_object_get(row, "failures"), 3);
    say_failed_release(s, json_object_get(row, "release_failure"));
}

static void say_member(struct cli_session *s, const json_t *definition, const char *name)
{
    MU_AUTO_BUF(text, TEXT_MAX);
    cli_member_text(name, json_object_get(definition, name), &text);
    for (const char *line = mu_buf_str(&text), *end; (end = strchr(line, '\n')) != NULL;
         line = end + 1) {
        cli_say(s, "%-21s %.*s", name, (int)(end - line), line);
        name = "";
    }
}

/* Remove the default delay from the checks on which a delay has no effect. */
static void drop_idle_delays(json_t *checks)
{
    static const char *const protocols[] = {"HTTP", "HTTPS", "TCP"};
    size_t i;
    json_t *one;
    json_array_foreach (checks, i, one) {
        if (plug_is_among(cli_text(one, "protocol"), protocols, MU_COUNT_OF(protocols)) &&
            cli_integer(one, "delaySeconds") == DEFAULT_DELAY_SECONDS) {
            (void)json_object_del(one, "delaySeconds");
        }
    }
}

/* A configuration file would fill the screen, and a short file may be a password. `muster
 * app export` prints it. */
static void shorten_files(json_t *files)
{
    size_t i;
    json_t *one;
    json_array_foreach (files, i, one) {
        json_t *text = json_object_get(one, "text");
        text = text != NULL ? text : json_object_get(one, "base64");
        const char *path = cli_text(one, "path");
        if (json_string_length(text) > 40 || json_object_get(one, "base64") != NULL ||
            mrt_name_is_secret(path, strlen(path))) {
            mu_auto_free char *size =
                mu_xasprintf("(%zu bytes)", json_string_length(text));
            (void)json_string_set(text, size);
        }
    }
}

/* With requirePorts, the tasks do listen on the ports of the definition. */
static void explain_service_ports(struct cli_session *s, const json_t *definition)
{
    if (json_array_size(json_object_get(definition, "portDefinitions")) > 0 &&
        !json_is_true(json_object_get(definition, "requirePorts"))) {
        cli_say(s, "%-21s %s", "",
                "('port' is the service port. Tasks listen on their PORTS.)");
    }
}

/* Print the rest of the definition, under the names that a file and `app set` use. A
 * definition has only the names of secrets, and never their values. */
static void say_definition(struct cli_session *s, json_t *definition)
{
    /* say_app() has shown these, or they repeat other members. The master adds
     * "residency" to each app with persistent volumes, for old clients. */
    static const char *const shown[] = {"id",    "version", "versionInfo", "instances",
                                        "cmd",   "cpus",    "mem",         "labels",
                                        "ports", "uris",    "residency"};
    static const char *const first[] = {
        "containers",      "container", "env",          "environment",     "secrets",
        "portDefinitions", "expose",    "healthChecks", "readinessChecks", "constraints"};
    const char *name;
    json_t *unused;
    drop_idle_delays(json_object_get(definition, "healthChecks"));
    shorten_files(json_object_get(definition, "files"));
    /* Other empty lists mean nothing, and are left out. */
    json_t *reachable = json_object_get(definition, "reachableFrom");
    if (json_is_array(reachable) && json_array_size(reachable) == 0) {
        (void)json_array_append_new(reachable, json_string("(only its own group)"));
    }
    for (size_t i = 0; i < MU_COUNT_OF(first); i++) {
        say_member(s, definition, first[i]);
        if (strcmp(first[i], "portDefinitions") == 0) {
            explain_service_ports(s, definition);
        }
    }
    json_object_foreach (definition, name, unused) {
        if (!plug_is_among(name, shown, MU_COUNT_OF(shown)) &&
            !plug_is_among(name, first, MU_COUNT_OF(first))) {
            say_member(s, definition, name);
        }
    }
}

void cli_say_compose_summary(struct cli_session *s,
                             json_t *summary,
                             const json_t *definition)
{
    MU_AUTO_BUF(text, TEXT_MAX);
    cli_compose_text(summary, definition, &text);
    for (const char *line = mu_buf_str(&text), *end; (end = strchr(line, '\n')) != NULL;
         line = end + 1) {
        cli_say(s, "%.*s", (int)(end - line), line);
    }
}

int cli_app_show(struct cli_session *s)
{
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]);
    json_t *row;
    int status = cli_view_app(s, id, &row);
    if (status != CLI_DONE) {
        return status;
    }
    cli_add_services(s, row);
    if (s->wants_json) {
        cli_print_json(s, row);
        return CLI_DONE;
    }
    say_app(s, row);
    json_t *summary = json_object_get(row, "compose_summary");
    if (summary != NULL) {
        cli_say(s, "%s", "");
        cli_say_compose_summary(s, summary, json_object_get(row, "definition"));
    } else if (json_object_get(row, "definition") != NULL) {
        cli_say(s, "%s", "");
        say_definition(s, json_object_get(row, "definition"));
    }
    const json_t *tasks = json_object_get(row, "tasks");
    if (json_array_size(tasks) > 0) {
        /* An empty line. Compilers warn of an empty format. */
        cli_say(s, "%s", "");
        cli_print_tasks(s, tasks, false);
    }
    const json_t *volumes = json_object_get(row, "volumes");
    if (json_array_size(volumes) > 0) {
        cli_say(s, "%s", "");
        print_volumes(s, volumes);
    }
    json_decref(row);
    return CLI_DONE;
}

int cli_app_why(struct cli_session *s)
{
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]);
    json_t *row;
    int status = cli_view_app(s, id, &row);
    if (status != CLI_DONE) {
        return status;
    }
    json_t *waiting = json_object_get(row, "waiting");
    json_t *failures = json_object_get(row, "failures");
    const char *state = cli_text(row, "status");
    if (s->wants_json) {
        /* "O*" leaves out a member that Marathon does not have. */
        cli_print_json(s, json_pack("{s:s, s:s, s:s, s:O*, s:O*, s:O*, s:O*}", "id", id,
                                    "status", state, "why", cli_text(row, "why"),
                                    "waiting", waiting, "failures", failures, "fields",
                                    json_object_get(row, "fields"), "needs_docker",
                                    json_object_get(row, "needs_docker")));
    } else {
        int running = (int)cli_integer(row, "running");
        int wanted = (int)cli_integer(row, "instances");
        if (json_object_get(row, "outage_why") != NULL) {
            cli_say(s, "%s.", cli_text(row, "outage_why"));
        } else if (!cli_row_is_service(row)) {
            cli_say(s, "%s is %s.", id, state);
        } else if (running > wanted) {
            cli_say(s, "%s is %s. It runs %d instead of %d instances.", id, state,
                    running, wanted);
        } else {
            cli_say(s, "%s is %s. %d of %d instances run.", id, state, running, wanted);
        }
        cli_say_app_reasons(s, row);
        const json_t *newest = say_failures(s, failures, 5);
        if (newest == NULL) {
            say_failed_release(s, json_object_get(row, "release_failure"));
        }
        if (newest != NULL) {
            const char *task = cli_text(newest, "task");
            /* No other request may follow this one, see logs.h. */
            cli_say_last_output(s, task);
            cli_say(s, "Full logs of the last task that failed: muster task logs %s",
                    plug_task_name(task, &(struct plug_task_name){0}));
        }
    }
    json_decref(row);
    return CLI_DONE;
}

/* Marathon has only the times of the versions. */
static int list_times(struct cli_session *s, const char *id)
{
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s/versions", encoded);
    struct cli_reply r;
    int status = cli_ask(s, "GET", path, NULL, &r);
    if (status == CLI_DONE && r.status == 404) {
        cli_reply_release(&r);
        free(path);
        path = mu_xasprintf("/v2/pods%s::versions", encoded);
        status = cli_ask_about_app(s, id, path, &r);
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    }
    /* The answer about a pod is the list alone. */
    if (json_is_array(r.json)) {
        r.json = json_pack("{s:o}", "versions", r.json);
    }
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_incref(r.json));
    } else if (status == CLI_DONE) {
        size_t i;
        json_t *version;
        char age[CLI_AMOUNT_TEXT];
        /* The master lists the newest version first. */
        json_array_foreach (json_object_get(r.json, "versions"), i, version) {
            const char *text = json_string_value(version);
            cli_say(s, "%s  %s ago%s", text,
                    cli_format_age(text, rt_clock_wall_ms(), age),
                    i == 0 ? "  (current)" : "");
        }
    }
    cli_reply_release(&r);
    return status;
}

/* Begin the changes with the first digits of each digest, as Docker shows ids. */
static void put_short_digests(const json_t *version, struct mu_buf *out)
{
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(version, "images"), i, one) {
        const char *digest = cli_text(one, "digest");
        if (digest[0] != '\0') {
            (void)mu_buf_printf(out, "[%.19s] ", digest);
        }
    }
}

static void add_version(struct cli_table *t, const json_t *version, bool is_current)
{
    char age[CLI_AMOUNT_TEXT];
    const char *release = cli_text(version, "release");
    MU_AUTO_BUF(changes, TEXT_MAX);
    if (!cli_is(version, "author", "")) {
        (void)mu_buf_printf(&changes, "by %s: ", cli_text(version, "author"));
    }
    put_short_digests(version, &changes);
    cli_changes_text(version, &changes);
    cli_table_addf(t, is_current ? CLI_BOLD : CLI_PLAIN, "%d%s",
                   (int)cli_integer(version, "number"), is_current ? " (current)" : "");
    cli_table_add(t,
                  strcmp(release, "succeeded") == 0 ? CLI_GREEN
                  : strcmp(release, "failed") == 0  ? CLI_RED
                  : release[0] != '\0'              ? CLI_YELLOW
                                                    : CLI_DIM,
                  release[0] != '\0' ? release : "unknown");
    cli_table_add(t, CLI_PLAIN,
                  cli_format_age(cli_text(version, "version"), rt_clock_wall_ms(), age));
    cli_table_add(t, CLI_PLAIN, mu_buf_str(&changes));
}

/* Programs find the times in `versions`, as in Marathon's answer. */
static void print_versions_json(struct cli_session *s, const json_t *answer)
{
    json_t *all = json_object_get(answer, "versions"), *times = json_array(), *one;
    size_t i;
    json_array_foreach (all, i, one) {
        (void)json_array_append(times, json_object_get(one, "version"));
    }
    cli_print_json(s, json_pack("{s:o, s:O*, s:O*}", "versions", times, "details", all,
                                "rollback", json_object_get(answer, "rollback")));
}

int cli_app_versions(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {.title = "VERSION"},
        {.title = "RELEASE"},
        {.title = "AGE", .is_right = true},
        {.title = "CHANGES", .can_shrink = true},
    };
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]);
    json_t *answer;
    int status = cli_view_versions(s, id, NULL, &answer);
    if (answer == NULL) {
        return status == CLI_DONE ? list_times(s, id) : status;
    }
    if (s->wants_json) {
        print_versions_json(s, answer);
    } else {
        struct cli_table t;
        size_t i;
        json_t *one;
        cli_table_init(&t, columns, MU_COUNT_OF(columns));
        json_array_foreach (json_object_get(answer, "versions"), i, one) {
            add_version(&t, one, i == 0);
        }
        cli_print_table(s, &t);
        json_array_foreach (json_object_get(answer, "versions"), i, one) {
            const json_t *failure = json_object_get(one, "failure");
            const json_t *traffic = json_object_get(one, "traffic");
            if (failure != NULL) {
                cli_say(s, "Version %d has failed. %s", (int)cli_integer(one, "number"),
                        cli_text(failure, "reason"));
            } else if (traffic != NULL &&
                       (i == 0 || cli_is(traffic, "verdict", "worse"))) {
                cli_say(s, "Version %d: %s", (int)cli_integer(one, "number"),
                        cli_text(traffic, "text"));
            }
        }
        if (cli_integer(answer, "rollback") > 0) {
            cli_hint(s, "'muster app rollback %s' rolls back to version %d.", id + 1,
                     (int)cli_integer(answer, "rollback"));
        }
    }
    json_decref(answer);
    return CLI_DONE;
}

/* ---- one task ---- */

/* Return what the health checks of a running task say, or NULL. In the grace period, a
 * check can fail without making the task unhealthy. */
static const char *health_of(const json_t *row)
{
    const json_t *healthy = json_object_get(row, "healthy");
    char state[CLI_AMOUNT_TEXT];
    (void)cli_format_state(cli_text(row, "state"), state);
    if (strcmp(state, "running") != 0) {
        return NULL;
    }
    if (json_is_false(healthy)) {
        return "unhealthy";
    }
    if (cli_is(row, "why_kind", "check")) {
        return "check fails";
    }
    return json_is_true(healthy) ? "healthy" : NULL;
}

/* Append the ports of a task, such as "web=31681,31682". */
static void put_task_ports(const json_t *row, struct mu_buf *out)
{
    const char *name;
    size_t i;
    json_t *port, *named;
    json_array_foreach (json_object_get(row, "ports"), i, port) {
        (void)mu_buf_puts(out, i == 0 ? "" : ",");
        json_object_foreach (json_object_get(row, "named_ports"), name, named) {
            if (json_equal(named, port)) {
                (void)mu_buf_printf(out, "%s=", name);
                break;
            }
        }
        (void)mu_buf_printf(out, "%" PRId64, (int64_t)json_integer_value(port));
    }
}

static void say_fact(struct cli_session *s, const char *title, const char *text)
{
    if (text != NULL && text[0] != '\0') {
        cli_say(s, "%-10s %s", title, text);
    }
}

static void say_task(struct cli_session *s, const json_t *row)
{
    MU_AUTO_BUF(ports, TEXT_MAX);
    put_task_ports(row, &ports);
    say_fact(s, "Task", cli_text(row, "name"));
    say_fact(s, "Id", cli_text(row, "id"));
    say_fact(s, "App", cli_text(row, "app"));
    say_fact(s, "Job", cli_text(row, "job"));
    say_fact(s, "Framework", cli_text(row, "framework"));
    say_fact(s, "State", cli_text(row, "state"));
    say_fact(s, "Health", health_of(row));
    say_fact(s, "Why", cli_text(row, "why"));
    say_fact(s, "Host", cli_text(row, "host"));
    say_fact(s, "Address", cli_text(row, "ip"));
    say_fact(s, "Ports", mu_buf_str(&ports));
    say_fact(s, "Image", cli_text(row, "image"));
    say_command(s, row);
    say_sentences(s, "Warning", json_object_get(row, "warnings"));
    size_t i;
    json_t *status;
    json_array_foreach (json_object_get(row, "statuses"), i, status) {
        /* The message of the first status `running` repeats the warnings. */
        const char *message = cli_text(status, "message");
        const char *first =
            json_string_value(json_array_get(json_object_get(row, "warnings"), 0));
        bool is_news = message[0] != '\0' &&
                       (first == NULL || strncmp(message, first, strlen(first)) != 0);
        cli_say(s, "%-10s %s  %s%s%s", i == 0 ? "History" : "", cli_text(status, "at"),
                cli_text(status, "state"), is_news ? ": " : "", is_news ? message : "");
    }
}

int cli_task_show(struct cli_session *s)
{
    mu_auto_free char *id = NULL;
    int status = cli_find_task(s, s->args.words.v[0], &id);
    if (status != CLI_DONE) {
        return status;
    }
    mu_auto_free char *encoded = cli_encode(id);
    mu_auto_free char *path = mu_xasprintf("/muster/tasks/%s", encoded);
    json_t *row;
    status = cli_get(s, path, &row);
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, row);
    } else if (status == CLI_DONE) {
        say_task(s, row);
        json_decref(row);
    }
    return status;
}

/* ---- the table of tasks ---- */

static void add_task(struct cli_table *t, const json_t *row, bool has_app)
{
    struct plug_task_name name;
    char state[CLI_AMOUNT_TEXT];
    char age[CLI_AMOUNT_TEXT];
    const char *health = health_of(row);
    MU_AUTO_BUF(ports, TEXT_MAX);
    put_task_ports(row, &ports);
    (void)cli_format_state(cli_text(row, "state"), state);
    bool is_running = strcmp(state, "running") == 0;
    mu_auto_free char *shown =
        mu_xasprintf("%s%s%s", plug_task_name(cli_text(row, "id"), &name),
                     cli_is(row, "role", "holder") ? " (primary)" : "",
                     json_is_true(json_object_get(row, "canary")) ? " (canary)" : "");
    cli_table_add(t, CLI_PLAIN, shown);
    const char *job = cli_text(row, "job");
    mu_auto_free char *of_job = job[0] != '\0' ? mu_xasprintf("job %s", job) : NULL;
    cli_table_add(t, CLI_PLAIN,
                  !has_app         ? ""
                  : of_job != NULL ? of_job
                                   : cli_text(row, "app"));
    /* Health says more than "running", but only tasks with checks have it. */
    if (health != NULL) {
        cli_table_add(t, strcmp(health, "healthy") == 0 ? CLI_GREEN : CLI_RED, health);
    } else {
        cli_table_add(t, is_running ? CLI_GREEN : CLI_YELLOW, state);
    }
    cli_table_add(t, CLI_PLAIN, cli_text(row, "host"));
    cli_table_add(t, CLI_PLAIN, mu_buf_str(&ports));
    cli_table_add(t, CLI_PLAIN,
                  cli_format_age(cli_text(row, "started"), rt_clock_wall_ms(), age));
    cli_table_add(t, CLI_PLAIN, cli_text(row, "traffic"));
}

void cli_print_tasks(struct cli_session *s, const json_t *tasks, bool has_apps)
{
    static const struct cli_column columns[] = {
        {.title = "TASK"},
        {.title = "APP"},
        {.title = "STATE"},
        {.title = "HOST"},
        {.title = "PORTS", .can_shrink = true},
        {.title = "AGE", .is_right = true},
        {.title = "TRAFFIC", .can_shrink = true},
    };
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    json_t *row;
    json_array_foreach (tasks, i, row) {
        add_task(&t, row, has_apps);
    }
    cli_print_table(s, &t);
}
