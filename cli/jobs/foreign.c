/* See foreign.h. */
#include "cli/jobs/foreign.h"

#include <stdarg.h>
#include <string.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/fields.h"
#include "cli/jobs/interval.h"

/* The defaults of Chronos, and the least that a job may ask for. */
enum {
    CHRONOS_RETRIES = 2,
    CHRONOS_DELAY_S = 60,
    CHRONOS_EPSILON_S = 60,
    CATCH_UP_MAX_S = 86400
};
#define LEAST_CPUS 0.01
#define LEAST_MEM 32.0

/* Add a sentence to "notes", or set "refusal" or "obstacle". Further obstacles become
 * notes. */
static MU_PRINTF(3, 4) void remark(json_t *job, const char *kind, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    json_t *text = json_vsprintf(fmt, args);
    va_end(args);
    if (json_object_get(job, kind) == NULL) {
        (void)json_object_set_new(job, kind, text);
    } else {
        (void)json_array_append_new(json_object_get(job, "notes"), text);
    }
}

static json_t *begin_foreign(const char *name, const char *id, json_t *definition)
{
    return json_pack("{s:s, s:s, s:o, s:b, s:[], s:[]}", "name", name, "id", id,
                     "definition", definition, "enabled", false, "parents", "notes");
}

/* ---- Metronome ---- */

static json_t *convert_metronome(const json_t *from)
{
    static const char *const state[] = {"activeRuns", "history", "historySummary"};
    json_t *definition = json_deep_copy(from), *one;
    json_t *job = begin_foreign(cli_text(from, "id"), cli_text(from, "id"), definition);
    const json_t *run = json_object_get(from, "run");
    size_t i;
    for (i = 0; i < MU_COUNT_OF(state); i++) {
        (void)json_object_del(definition, state[i]); /* it may be absent */
    }
    json_array_foreach (json_object_get(definition, "schedules"), i, one) {
        (void)json_object_set_new(
            job, "enabled",
            json_boolean(!json_is_false(json_object_get(one, "enabled"))));
        (void)json_object_del(one, "nextRunAt");
        (void)json_object_set_new(one, "enabled", json_false());
    }
    json_array_foreach (json_object_get(from, "dependencies"), i, one) {
        (void)json_array_append_new(json_object_get(job, "parents"),
                                    json_string(cli_text(one, "id")));
    }
    if (cli_is(json_object_get(run, "restart"), "policy", "ON_FAILURE")) {
        remark(job, "notes", "Retries come after a growing delay, not at once.");
    }
    if (json_object_size(json_object_get(run, "secrets")) > 0) {
        remark(job, "notes",
               "The values of secrets are not copied. Runs wait until 'muster secret "
               "set' has stored them.");
    }
    return job;
}

/* ---- Chronos ---- */

struct chronos {
    json_t *from;
    json_t *job, *definition, *run;
    bool is_version_2;
    int64_t now_ms;
};

/* Chronos accepts numbers as strings too. */
static double chronos_number(const struct chronos *c, const char *name, double if_missing)
{
    const json_t *value = json_object_get(c->from, name);
    double number;
    if (json_is_number(value)) {
        return json_number_value(value);
    }
    return mu_parse_double(cli_text(c->from, name), &number, NULL) == 0 ? number
                                                                        : if_missing;
}

static json_int_t
chronos_count(const struct chronos *c, const char *name, double if_missing)
{
    double number = chronos_number(c, name, if_missing);
    return number < 0 ? 0 : number > INT32_MAX ? INT32_MAX : (json_int_t)number;
}

static bool has_effect(const json_t *value)
{
    return json_is_true(value) || json_string_length(value) > 0 ||
           json_array_size(value) > 0 || json_object_size(value) > 0 ||
           (json_is_number(value) && json_number_value(value) != 0);
}

static bool chronos_has(const struct chronos *c, const char *name)
{
    return has_effect(json_object_get(c->from, name));
}

/* Report each member that has a value and is not among the words of `known`. */
static void name_unknown(
    json_t *job, const char *kind, json_t *object, const char *place, const char *known)
{
    const char *name;
    json_t *value;
    json_object_foreach (object, name, value) {
        mu_auto_free char *word = mu_xasprintf(" %s ", name);
        if (has_effect(value) && strstr(known, word) == NULL) {
            remark(job, kind, "'%s%s' is not converted.", place, name);
        }
    }
}

/* "Nightly_Backup.v2" becomes "nightly-backup.v2". The caller frees the result. */
static char *id_of_name(const char *name)
{
    char *id = mu_xcalloc(strlen(name) + 1, 1), pending = '\0';
    size_t len = 0;
    for (; *name != '\0'; name++) {
        char c = *name >= 'A' && *name <= 'Z' ? (char)(*name - 'A' + 'a') : *name;
        if ((c < 'a' || c > 'z') && (c < '0' || c > '9')) {
            pending = c == '.' || pending == '.' ? '.' : '-';
            continue;
        }
        if (pending != '\0' && len > 0) {
            id[len++] = pending;
        }
        id[len++] = c;
        pending = '\0';
    }
    return id;
}

static void convert_resources(const struct chronos *c, json_t *env)
{
    static const struct {
        const char *name, *variable;
        double usual, least;
    } rows[] = {{"cpus", "CHRONOS_RESOURCE_CPU", 0.1, LEAST_CPUS},
                {"mem", "CHRONOS_RESOURCE_MEM", 128, LEAST_MEM},
                {"disk", "CHRONOS_RESOURCE_DISK", 256, 0}};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        double amount = chronos_number(c, rows[i].name, 0);
        amount = amount > 0 ? amount : rows[i].usual;
        if (amount < rows[i].least) {
            amount = rows[i].least;
            remark(c->job, "notes",
                   "'%s' is raised to %g, the least that a job can have.", rows[i].name,
                   amount);
        }
        (void)json_object_set_new(c->run, rows[i].name, json_real(amount));
        /* Java writes 128.0. */
        (void)json_object_set_new(
            env, rows[i].variable,
            json_sprintf(amount < INT32_MAX && amount == (int)amount ? "%.1f" : "%.15g",
                         amount));
    }
}

static void convert_variables(const struct chronos *c)
{
    static const char *const lost[] = {"CHRONOS_JOB_RUN_TIME", "CHRONOS_JOB_RUN_ATTEMPT",
                                       "mesos_task_id"};
    json_t *env = json_pack("{s:s, s:s}", "CHRONOS_JOB_NAME", cli_text(c->from, "name"),
                            "CHRONOS_JOB_OWNER", cli_text(c->from, "owner"));
    size_t i;
    json_t *one;
    convert_resources(c, env);
    json_array_foreach (json_object_get(c->from, "environmentVariables"), i, one) {
        (void)json_object_set_new(env, cli_text(one, "name"),
                                  json_string(cli_text(one, "value")));
    }
    (void)json_object_set_new(c->run, "env", env);
    /* An empty variable can turn a path into its parent. */
    mu_auto_free char *text = json_dumps(c->run, JSON_COMPACT);
    for (i = 0; i < MU_COUNT_OF(lost) && text != NULL; i++) {
        if (strstr(text, lost[i]) != NULL && json_object_get(env, lost[i]) == NULL) {
            remark(c->job, "obstacle",
                   "It uses the variable %s, which Muster does not set.", lost[i]);
        }
    }
}

static void convert_container(const struct chronos *c, json_t *container)
{
    json_t *image = json_string(cli_text(container, "image")), *volumes = json_array(),
           *one;
    bool pulls = json_is_true(json_object_get(container, "forcePullImage"));
    const json_t *parameters = json_object_get(container, "parameters");
    size_t i;
    if (cli_is(container, "type", "MESOS")) {
        (void)json_object_set_new(
            c->run, "ucr",
            json_pack("{s:{s:o, s:b}}", "image", "id", image, "forcePull", pulls));
    } else {
        (void)json_object_set_new(
            c->run, "docker",
            json_pack(
                "{s:o, s:b, s:o}", "image", image, "forcePullImage", pulls, "parameters",
                json_is_array(parameters) ? json_deep_copy(parameters) : json_array()));
    }
    if (cli_is(container, "network", "BRIDGE")) {
        (void)json_object_set_new(c->run, "networks",
                                  json_pack("[{s:s}]", "mode", "container/bridge"));
    } else if (cli_is(container, "network", "USER")) {
        (void)json_object_set_new(c->run, "networks",
                                  json_pack("[{s:s, s:s}]", "mode", "container", "name",
                                            cli_text(container, "networkName")));
    }
    json_array_foreach (json_object_get(container, "volumes"), i, one) {
        if (cli_text(one, "hostPath")[0] == '\0') {
            remark(c->job, "obstacle",
                   "The volume at %s has no hostPath, and is left out.",
                   cli_text(one, "containerPath"));
            continue;
        }
        (void)json_array_append_new(volumes,
                                    json_pack("{s:s, s:s, s:s}", "containerPath",
                                              cli_text(one, "containerPath"), "hostPath",
                                              cli_text(one, "hostPath"), "mode",
                                              cli_is(one, "mode", "RO") ? "RO" : "RW"));
    }
    (void)json_object_set_new(c->run, "volumes", volumes);
    name_unknown(
        c->job, "obstacle", container, "container.",
        cli_is(container, "type", "MESOS")
            ? " type image forcePullImage network networkName volumes "
            : " type image forcePullImage network networkName volumes parameters ");
}

static void convert_command(const struct chronos *c)
{
    const char *command = cli_text(c->from, "command");
    json_t *docker = json_object_get(c->run, "docker");
    const json_t *arguments = json_object_get(c->from, "arguments");
    if (!json_is_false(json_object_get(c->from, "shell"))) {
        if (command[0] != '\0') {
            (void)json_object_set_new(c->run, "cmd", json_string(command));
        }
        if (json_array_size(arguments) > 0) {
            remark(c->job, "notes",
                   "'arguments' are left out. With 'shell', Chronos ignores them too.");
        }
        return;
    }
    json_t *args = json_is_array(arguments) ? json_deep_copy(arguments) : json_array();
    if (command[0] != '\0' && docker != NULL) {
        (void)json_array_append_new(
            json_object_get(docker, "parameters"),
            json_pack("{s:s, s:s}", "key", "entrypoint", "value", command));
    } else if (command[0] != '\0') {
        /* Mesos passes the first argument as the program's name. */
        const char *name = json_string_value(json_array_get(args, 0));
        if (name != NULL && strcmp(name, command) != 0) {
            remark(c->job, "notes",
                   "The first argument, '%s', is left out. Mesos passes it only as the "
                   "program's name.",
                   name);
        }
        (void)json_array_remove(args, 0); /* there may be none */
        (void)json_array_insert_new(args, 0, json_string(command));
    }
    if (json_array_size(args) > 0) {
        (void)json_object_set(c->run, "args", args);
    }
    json_decref(args);
}

static void convert_downloads(const struct chronos *c)
{
    json_t *artifacts = json_array(), *one;
    size_t i;
    json_array_foreach (json_object_get(c->from, "uris"), i, one) {
        (void)json_array_append_new(artifacts, json_pack("{s:O}", "uri", one));
    }
    json_array_foreach (json_object_get(c->from, "fetch"), i, one) {
        (void)json_array_append_new(
            artifacts, json_pack("{s:s, s:O*, s:O*, s:O*}", "uri", cli_text(one, "uri"),
                                 "extract", json_object_get(one, "extract"), "executable",
                                 json_object_get(one, "executable"), "cache",
                                 json_object_get(one, "cache")));
        name_unknown(c->job, "obstacle", one, "fetch.", " uri extract executable cache ");
    }
    (void)json_object_set_new(c->run, "artifacts", artifacts);
}

static void convert_constraints(const struct chronos *c)
{
    json_t *constraints = json_array(), *one;
    size_t i;
    json_array_foreach (json_object_get(c->from, "constraints"), i, one) {
        const char *word = json_string_value(json_array_get(one, 1));
        word = word == NULL ? "" : strcmp(word, "EQUALS") == 0 ? "=" : word;
        bool is_known =
            word[0] == '=' || strcmp(word, "LIKE") == 0 || strcmp(word, "UNLIKE") == 0;
        if (is_known && json_array_size(one) == 3) {
            (void)json_array_append_new(constraints,
                                        json_pack("{s:O, s:s, s:O}", "attribute",
                                                  json_array_get(one, 0), "operator",
                                                  word[0] == '=' ? "IS" : word, "value",
                                                  json_array_get(one, 2)));
        } else {
            remark(c->job, "notes",
                   "Its constraint number %zu is left out. Chronos ignores it too.",
                   i + 1);
        }
    }
    (void)json_object_set_new(c->run, "placement",
                              json_pack("{s:o}", "constraints", constraints));
}

static void convert_retries(const struct chronos *c)
{
    json_int_t retries = chronos_count(c, "retries", CHRONOS_RETRIES);
    json_int_t limit_s = chronos_count(c, "maxCompletionTime", 0);
    if (retries > 0) {
        (void)json_object_set_new(c->run, "restart",
                                  json_pack("{s:s, s:I, s:i}", "policy", "ON_FAILURE",
                                            "retries", retries, "delaySeconds",
                                            CHRONOS_DELAY_S));
        /* This keeps the delay from growing. */
        (void)json_object_set_new(c->run, "maxLaunchDelay",
                                  json_integer(CHRONOS_DELAY_S));
    }
    if (limit_s > 0) {
        (void)json_object_set_new(c->run, "timeLimitSeconds", json_integer(limit_s));
    }
    if (limit_s > 0 && retries > 0) {
        remark(c->job, "notes",
               "A task that exceeds 'maxCompletionTime' is retried. Chronos does not "
               "retry it.");
    }
}

static int64_t starting_deadline_s(const struct chronos *c, const struct cli_interval *i)
{
    if (c->is_version_2) {
        int64_t epsilon_s = cli_duration_seconds(cli_text(c->from, "epsilon"));
        return epsilon_s > 0 ? epsilon_s : CHRONOS_EPSILON_S;
    }
    /* Version 3 runs an overdue job once, however late. */
    return i->period_s > 0 && i->period_s < CATCH_UP_MAX_S ? i->period_s : CATCH_UP_MAX_S;
}

static void convert_schedule(const struct chronos *c, const char *text)
{
    const char *zone = cli_text(c->from, "scheduleTimeZone");
    struct cli_interval i;
    struct mu_error err;
    if (chronos_has(c, "disabled")) {
        remark(c->job, "notes",
               "It is disabled in Chronos, and a move does not enable it.");
    }
    (void)json_object_set_new(c->job, "enabled",
                              json_boolean(!chronos_has(c, "disabled")));
    if (cli_interval_convert(text, zone[0] != '\0', c->now_ms, &i, &err) < 0) {
        remark(c->job, "obstacle", "%s %s. The job gets no schedule.", text, err.text);
        return;
    }
    if (i.cron[0] == '\0') {
        (void)json_object_set_new(c->job, "enabled", json_false());
        remark(c->job, "notes", "It has no repetitions left, and gets no schedule.");
        return;
    }
    (void)json_object_set_new(
        c->definition, "schedules",
        json_pack("[{s:s, s:s, s:s, s:I, s:s, s:b}]", "id", "default", "cron", i.cron,
                  "timezone", zone[0] != '\0' ? zone : "UTC", "startingDeadlineSeconds",
                  (json_int_t)starting_deadline_s(c, &i), "concurrencyPolicy",
                  chronos_has(c, "concurrent") ? "ALLOW" : "FORBID", "enabled", false));
    remark(c->job, "notes", "%s becomes '%s' in %s.", text, i.cron,
           zone[0] != '\0' ? zone : "UTC");
    if (i.seconds > 0) {
        remark(c->job, "notes",
               "It runs %d s earlier, because a cron line has no seconds.", i.seconds);
    }
    if (i.has_no_start) {
        remark(c->job, "notes",
               "The interval has no start, so the line counts from midnight.");
    }
    if (i.ignores_clock) {
        remark(c->job, "notes",
               "It keeps its local times when the clocks change. In Chronos they shift.");
    }
    if (i.begins_later) {
        remark(c->job, "obstacle",
               "Its start is still to come, and the cron line would be due before that.");
    }
}

static void convert_parents(const struct chronos *c)
{
    json_t *dependencies = json_array(), *one;
    size_t i;
    json_array_foreach (json_object_get(c->from, "parents"), i, one) {
        mu_auto_free char *id =
            id_of_name(json_is_string(one) ? json_string_value(one) : "");
        (void)json_array_append(json_object_get(c->job, "parents"), one);
        (void)json_array_append_new(dependencies, json_pack("{s:s}", "id", id));
    }
    if (chronos_has(c, "disabled")) {
        (void)json_array_clear(json_object_get(c->job, "parents"));
        remark(c->job, "notes",
               "It is disabled in Chronos, so it gets no dependencies, and runs only by "
               "hand.");
    } else {
        (void)json_object_set(c->definition, "dependencies", dependencies);
        remark(c->job, "notes",
               "It runs when all its parents have succeeded in Muster. Successes in "
               "Chronos do not count.");
    }
    json_decref(dependencies);
}

static void convert_rest(const struct chronos *c)
{
    static const char *const owners[] = {"owner", "ownerName"};
    json_t *labels = json_object();
    for (size_t i = 0; i < MU_COUNT_OF(owners); i++) {
        if (chronos_has(c, owners[i])) {
            (void)json_object_set(labels, owners[i], json_object_get(c->from, owners[i]));
        }
    }
    (void)json_object_set_new(c->definition, "labels", labels);
    if (chronos_has(c, "description")) {
        (void)json_object_set(c->definition, "description",
                              json_object_get(c->from, "description"));
    }
    if (chronos_has(c, "runAsUser")) {
        (void)json_object_set(c->run, "user", json_object_get(c->from, "runAsUser"));
    }
    if (chronos_has(c, "owner")) {
        remark(c->job, "notes",
               "'owner' becomes a label, and gets no mail. Alert on the job's metrics "
               "instead.");
    }
    if (chronos_has(c, "softError")) {
        remark(c->job, "notes",
               "'softError' is not converted: after a failure, the job's children do not "
               "run.");
    }
    if (chronos_has(c, "executor") || chronos_has(c, "async")) {
        remark(c->job, "refusal",
               "Jobs cannot have an 'executor' of their own, or be 'async'.");
    }
    name_unknown(
        c->job, "notes", c->from, "",
        " name command shell arguments schedule parents scheduleTimeZone epsilon retries "
        "cpus mem disk "
        "disabled concurrent softError maxCompletionTime environmentVariables uris fetch "
        "container "
        "constraints runAsUser owner ownerName description successCount errorCount "
        "errorsSinceLastSuccess lastSuccess lastError executor async ");
}

static json_t *convert_chronos(json_t *from, bool is_version_2, int64_t now_ms)
{
    const char *name = cli_text(from, "name");
    mu_auto_free char *id = id_of_name(name);
    struct chronos c = {.from = from,
                        .run = json_object(),
                        .is_version_2 = is_version_2,
                        .now_ms = now_ms};
    c.definition = json_pack("{s:s, s:o}", "id", id, "run", c.run);
    c.job = begin_foreign(name, id, c.definition);
    if (strcmp(id, name) != 0) {
        remark(c.job, "notes", "Its name in Chronos is '%s'.", name);
    }
    if (chronos_has(&c, "parents")) {
        convert_parents(&c);
    } else if (chronos_has(&c, "schedule")) {
        convert_schedule(&c, cli_text(from, "schedule"));
    }
    if (chronos_has(&c, "container")) {
        convert_container(&c, json_object_get(from, "container"));
    }
    convert_command(&c);
    convert_variables(&c);
    convert_downloads(&c);
    convert_constraints(&c);
    convert_retries(&c);
    convert_rest(&c);
    return c.job;
}

/* ---- all jobs ---- */

static json_t *index_by_name(json_t *jobs)
{
    json_t *index = json_object(), *job;
    size_t i;
    json_array_foreach (jobs, i, job) {
        (void)json_object_set(index, cli_text(job, "name"), job);
    }
    return index;
}

/* Call `step` for each job and each of its parents, until no call changes anything. */
static void settle_ties(json_t *jobs, bool (*step)(json_t *child, json_t *parent))
{
    json_auto_t *index = index_by_name(jobs);
    for (bool has_changed = true; has_changed;) {
        size_t i, k;
        json_t *job, *name;
        has_changed = false;
        json_array_foreach (jobs, i, job) {
            json_array_foreach (json_object_get(job, "parents"), k, name) {
                json_t *parent = json_object_get(index, json_string_value(name));
                has_changed = (parent != NULL && step(job, parent)) || has_changed;
            }
        }
    }
}

static bool refuse_child(json_t *child, json_t *parent)
{
    bool is_new = json_object_get(parent, "refusal") != NULL &&
                  json_object_get(child, "refusal") == NULL;
    if (is_new) {
        remark(child, "refusal", "Its parent '%s' is refused.", cli_text(parent, "name"));
    }
    return is_new;
}

/* Of several names that give the same id, only the name that is this id keeps it. */
static void refuse_same_ids(json_t *jobs)
{
    json_auto_t *counts = json_object();
    size_t i;
    json_t *job;
    json_array_foreach (jobs, i, job) {
        const char *id = cli_text(job, "id");
        (void)json_object_set_new(counts, id, json_integer(cli_integer(counts, id) + 1));
    }
    json_array_foreach (jobs, i, job) {
        const char *id = cli_text(job, "id");
        if (id[0] == '\0') {
            remark(job, "refusal", "Its name has no letter or digit. Rename it.");
        } else if (cli_integer(counts, id) > 1 && !cli_is(job, "name", id)) {
            remark(job, "refusal",
                   "Another job would get the same id. Rename one of them.");
        }
    }
}

json_t *cli_foreign_jobs(enum cli_scheduler from, const json_t *jobs, int64_t now_ms)
{
    json_t *out = json_array(), *one;
    size_t i;
    json_array_foreach (jobs, i, one) {
        (void)json_array_append_new(
            out, from == CLI_METRONOME
                     ? convert_metronome(one)
                     : convert_chronos(one, from == CLI_CHRONOS_2, now_ms));
    }
    refuse_same_ids(out);
    settle_ties(out, refuse_child);
    return out;
}

static bool is_held(const json_t *job)
{
    return json_object_get(job, "refusal") != NULL ||
           json_object_get(job, "obstacle") != NULL;
}

static bool hold_both(json_t *child, json_t *parent)
{
    bool differs = is_held(child) != is_held(parent);
    if (differs && is_held(child)) {
        remark(parent, "obstacle", "Its child '%s' cannot move.",
               cli_text(child, "name"));
    } else if (differs) {
        remark(child, "obstacle", "Its parent '%s' cannot move.",
               cli_text(parent, "name"));
    }
    return differs;
}

void cli_foreign_keep_together(json_t *jobs)
{
    settle_ties(jobs, hold_both);
}

const char *const *cli_foreign_notes(enum cli_scheduler from)
{
    static const char history[] =
        "Runs and their history are not copied. A run in the other scheduler does not "
        "keep one in Muster from starting.";
    static const char retries[] = "Each run gets its 'retries', 60 s apart, also if the "
                                  "run before has failed. Failures never disable a job.";
    static const char variables[] =
        "CHRONOS_JOB_NAME, CHRONOS_JOB_OWNER and CHRONOS_RESOURCE_* become fixed "
        "variables. CHRONOS_JOB_RUN_TIME, CHRONOS_JOB_RUN_ATTEMPT and mesos_task_id are "
        "not set, so check the programs that you download or have in images.";
    static const char *const notes[][5] = {
        [CLI_METRONOME] = {history, "A time that was missed while no master led is "
                                    "caught up, within startingDeadlineSeconds."},
        [CLI_CHRONOS_2] = {history, retries, variables,
                           "'epsilon' becomes startingDeadlineSeconds."},
        [CLI_CHRONOS_3] = {history, retries, variables,
                           "An overdue run starts at most a day late. As in Chronos 3, "
                           "'epsilon' has no effect."},
    };
    return notes[from];
}
