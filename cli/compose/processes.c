/* See processes.h. */
#include "cli/compose/processes.h"

#include <ctype.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/commands/exec.h"
#include "cli/compose/instances.h"
#include "cli/compose/selection.h"
#include "cli/compose/states.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/jobs/runs.h"
#include "cli/projects/requests.h"
#include "kit/texts.h"
#include "os/beyond_posix.h"

/* The caller releases *project and the paths of *out, also after a failure. */
static int read_selection(struct verb *v, json_t **project, struct verb_selection *out)
{
    int status = cli_project_get(v->s, v->group, false, project);
    status = status != CLI_DONE ? status : verb_check_project_is_meant(v, *project);
    return status != CLI_DONE ? status : verb_select(v, *project, "stop", out);
}

static bool is_in_selection(const struct verb *v,
                            const struct verb_selection *selection,
                            const char *path)
{
    return selection->is_whole ? strchr(verb_service_name(v, path), '/') == NULL
                               : plug_is_listed(&selection->paths, path);
}

/* Append an answer of cli_view_app() for each selected service that runs. */
static int find_running_apps(struct verb *v, json_t *out)
{
    size_t i;
    const json_t *row;
    json_auto_t *project = NULL;
    struct verb_selection selection = {0};
    int status = read_selection(v, &project, &selection);
    json_array_foreach (json_object_get(project, "apps"), i, row) {
        const char *id = cli_text(row, "id");
        bool is_selected = is_in_selection(v, &selection, id);
        if (status == CLI_DONE && is_selected && cli_integer(row, "running") > 0 &&
            !json_is_true(json_object_get(row, "holder"))) {
            json_auto_t *app = NULL;
            status = cli_view_app(v->s, id, &app);
            (void)json_array_append(out, app); /* NULL after a failure */
        }
    }
    mu_strings_release(&selection.paths);
    return status;
}

/* Without its own namespace, process 1 is that of the host or of another service. */
static int check_own_processes(struct verb *v, const json_t *app)
{
    const json_t *container =
        json_object_get(json_object_get(app, "definition"), "container");
    const json_t *parameters =
        json_object_get(json_object_get(container, "docker"), "parameters");
    if (cli_is(container, "type", "DOCKER") &&
        cli_find(parameters, "key", "pid") == NULL &&
        cli_find(parameters, "key", "join-pid") == NULL) {
        return CLI_DONE;
    }
    cli_error(v->s,
              "'%s' shares its process ids with others, so its first process is not "
              "known. Send the signal with 'muster compose exec'.",
              verb_service_name(v, cli_text(app, "id")));
    return CLI_FAILED;
}

static int run_shell(struct verb *v, const json_t *task, const char *script)
{
    const char *const words[] = {"sh", "-c", script, NULL};
    if (cli_exec_words(v->s, cli_text(task, "id"), words) == 0) {
        return CLI_DONE;
    }
    cli_error(v->s,
              "'muster %s' has failed in %s. It needs the operator role, and 'sh' in the "
              "image.",
              v->s->command->name, cli_text(task, "name"));
    return CLI_FAILED;
}

/* ---- kill ---- */

/* Append the row of each selected job that has an active run. As under Docker Compose,
 * the containers of `run` are left out. */
static int find_running_jobs(struct verb *v, json_t *out)
{
    size_t i;
    json_t *job;
    json_auto_t *jobs = NULL, *active = json_array();
    if (verb_read_jobs(v, &jobs) != CLI_DONE) {
        return CLI_FAILED;
    }
    json_array_foreach (jobs, i, job) {
        if (json_is_object(json_object_get(job, "activeRun")) &&
            !json_is_true(json_object_get(job, "once"))) {
            (void)json_array_append(active, job);
        }
    }
    json_auto_t *project = NULL;
    struct verb_selection selection = {0};
    int status =
        json_array_size(active) > 0 ? read_selection(v, &project, &selection) : CLI_DONE;
    json_array_foreach (active, i, job) {
        if (status == CLI_DONE && is_in_selection(v, &selection, cli_text(job, "path"))) {
            (void)json_array_append(out, job);
        }
    }
    mu_strings_release(&selection.paths);
    return status;
}

static int check_no_job_runs(struct verb *v)
{
    json_auto_t *jobs = json_array();
    int status = find_running_jobs(v, jobs);
    if (status != CLI_DONE || json_array_size(jobs) == 0) {
        return status;
    }
    cli_error(v->s,
              "No signal is sent, because '%s' is a running job, which takes only KILL, "
              "TERM and INT. Name only the other services.",
              verb_service_name(v, cli_text(json_array_get(jobs, 0), "path")));
    return CLI_FAILED;
}

/* `stop` only pauses the schedules, and lets the runs finish. */
static int stop_job_runs(struct verb *v)
{
    json_auto_t *jobs = json_array();
    int status = find_running_jobs(v, jobs);
    for (size_t i = 0; status == CLI_DONE && i < json_array_size(jobs); i++) {
        const json_t *job = json_array_get(jobs, i);
        const char *name = verb_service_name(v, cli_text(job, "path"));
        cli_hint(v->s, "%s: %s its run", name,
                 verb_has(v, CLI_DRY_RUN) ? "would stop" : "stopping");
        if (!verb_has(v, CLI_DRY_RUN)) {
            status = cli_stop_runs_of(v->s, cli_text(job, "id"));
        }
    }
    return status;
}

static int signal_instances(struct verb *v, const json_t *app, const char *signal)
{
    size_t i;
    const json_t *task;
    int status = CLI_DONE;
    json_array_foreach (json_object_get(app, "tasks"), i, task) {
        if (status != CLI_DONE || !cli_is(task, "state", "running")) {
            continue;
        }
        if (verb_has(v, CLI_DRY_RUN)) {
            status = verb_say_undone(v, cli_text(task, "name"), "get the signal");
            continue;
        }
        status =
            run_shell(v, task, mu_arena_printf(&v->texts.arena, "kill -%s 1", signal));
        if (status == CLI_DONE) {
            cli_hint(v->s, "%s: got the signal %s", cli_text(task, "name"), signal);
        }
    }
    return status;
}

static int signal_services(struct verb *v, const char *signal)
{
    size_t i;
    const json_t *app;
    json_auto_t *apps = json_array();
    int status = check_no_job_runs(v);
    status = status != CLI_DONE ? status : find_running_apps(v, apps);
    json_array_foreach (apps, i, app) {
        status = status != CLI_DONE ? status : check_own_processes(v, app);
    }
    json_array_foreach (apps, i, app) {
        status = status != CLI_DONE ? status : signal_instances(v, app, signal);
    }
    if (status == CLI_DONE && json_array_size(apps) == 0) {
        cli_hint(v->s, "None of the services is running.");
    }
    if (status == CLI_DONE && v->s->wants_json) {
        cli_print_json(v->s,
                       json_pack("{sb}", "changed",
                                 json_array_size(apps) > 0 && !verb_has(v, CLI_DRY_RUN)));
    }
    return status;
}

/* Returns the name without "SIG", or NULL if Linux has no such signal. */
static const char *parse_signal(struct verb *v, const char *given)
{
    /* By their numbers on Linux, which this machine may not share. */
    static const char *const names[] = {
        "HUP",  "INT",    "QUIT", "ILL",   "TRAP", "ABRT", "BUS",  "FPE",
        "KILL", "USR1",   "SEGV", "USR2",  "PIPE", "ALRM", "TERM", "STKFLT",
        "CHLD", "CONT",   "STOP", "TSTP",  "TTIN", "TTOU", "URG",  "XCPU",
        "XFSZ", "VTALRM", "PROF", "WINCH", "IO",   "PWR",  "SYS"};
    char *name = mu_arena_strdup(&v->texts.arena, given);
    for (char *at = name; *at != '\0'; at++) {
        *at = (char)toupper((unsigned char)*at);
    }
    name += cmp_begins(name, "SIG") ? strlen("SIG") : 0;
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        if (strcmp(name, names[i]) == 0 ||
            strcmp(name, mu_arena_printf(&v->texts.arena, "%zu", i + 1)) == 0) {
            return names[i];
        }
    }
    return NULL;
}

int verb_kill(struct verb *v)
{
    static const char *const ending[] = {"KILL", "TERM", "INT"};
    const char *given = cli_value(&v->s->args, VERB_SIGNAL);
    const char *signal = given != NULL ? parse_signal(v, given) : "KILL";
    /* The kernel keeps STOP from process 1 if it comes from the same container. */
    if (signal == NULL || strcmp(signal, "STOP") == 0) {
        cli_error(v->s,
                  "Muster cannot send the signal '%s'. Give one such as HUP or USR1.",
                  given);
        return CLI_USAGE;
    }
    if (!plug_is_among(signal, ending, MU_COUNT_OF(ending))) {
        return signal_services(v, signal);
    }
    /* The cluster would replace a container that a signal has ended, so this is a stop.
     */
    if (strcmp(signal, "KILL") == 0) {
        MU_VEC_PUSH(&v->s->args.values, ((struct cli_option_value){VERB_GRACE, "0"}));
        verb_warn_of_unused_timeout(v);
    } else {
        cli_hint(v->s, "Note: The services stop as with 'stop', by their stop_signal and "
                       "within their stop_grace_period.");
    }
    int status = verb_stop(v);
    return status != CLI_DONE ? status : stop_job_runs(v);
}

/* ---- top ---- */

/* Many images lack `ps`. A line has the user, the id, the parent and the command. */
static const char process_script[] =
    "command -v tr >/dev/null || exit 1; cd /proc; for p in [0-9]*; do "
    "[ $p = $$ ] && continue; "
    "{ while read -r key value rest; do "
    "case $key in Uid:) user=$value;; PPid:) parent=$value;; esac; "
    "done <$p/status && line=$(tr '\\0\\n' '  ' <$p/cmdline); } 2>/dev/null "
    "&& printf '%s %s %s %s\\n' $user $p $parent \"$line\"; done; true";

static void
add_process_rows(struct cli_table *t, const char *service, size_t number, char *lines)
{
    for (char *line; (line = os_split(&lines, "\n")) != NULL && line[0] != '\0';) {
        cli_table_add(t, CLI_PLAIN, service);
        cli_table_addf(t, CLI_PLAIN, "%zu", number);
        for (int i = 0; i < 3; i++) {
            const char *word = os_split(&line, " ");
            cli_table_add(t, CLI_PLAIN, word != NULL ? word : "");
        }
        cli_table_add(t, CLI_PLAIN, line != NULL ? line : "");
    }
}

/* *out gets the output of process_script. The caller frees it. */
static int read_processes(struct verb *v, const json_t *task, char **out)
{
    int fd = os_scratch_file("processes");
    if (fd < 0) {
        cli_error(v->s, "Cannot create a temporary file.");
        return CLI_FAILED;
    }
    v->s->out = (struct cli_screen){.fd = fd};
    int status = run_shell(v, task, process_script);
    v->s->out = v->out;
    off_t size = lseek(fd, 0, SEEK_END);
    *out = mu_xcalloc(size > 0 ? (size_t)size + 1 : 1, 1);
    if (status == CLI_DONE && (size < 0 || pread(fd, *out, (size_t)size, 0) != size)) {
        cli_error(v->s, "Cannot read a temporary file.");
        status = CLI_FAILED;
    }
    (void)close(fd); /* it was only in memory */
    return status;
}

int verb_top(struct verb *v)
{
    static const struct cli_column columns[] = {
        {.title = "SERVICE"}, {.title = "#"},    {.title = "UID"},
        {.title = "PID"},     {.title = "PPID"}, {.title = "CMD", .can_shrink = true}};
    size_t i, k;
    const json_t *app, *task;
    struct cli_table t;
    json_auto_t *apps = json_array();
    int status = find_running_apps(v, apps);
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    json_array_foreach (apps, i, app) {
        size_t number = 0;
        json_auto_t *tasks = verb_sorted_tasks(app);
        json_array_foreach (tasks, k, task) {
            if (!cli_is(task, "state", "running")) {
                continue;
            }
            /* One image without a shell must not hide the other services. */
            mu_auto_free char *lines = NULL;
            number++;
            if (read_processes(v, task, &lines) == CLI_DONE) {
                add_process_rows(&t, verb_service_name(v, cli_text(app, "id")), number,
                                 lines);
            } else {
                status = CLI_FAILED;
            }
        }
    }
    cli_print_table(v->s, &t);
    return status;
}
