/* See dispatch.h. */
#include "cli/compose/dispatch.h"

#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"
#include "cli/compose/aliases.h"
#include "cli/compose/config.h"
#include "cli/compose/container_events.h"
#include "cli/compose/copy.h"
#include "cli/compose/create.h"
#include "cli/compose/exec.h"
#include "cli/compose/images.h"
#include "cli/compose/import_data.h"
#include "cli/compose/lists.h"
#include "cli/compose/local_images.h"
#include "cli/compose/logs.h"
#include "cli/compose/maintenance.h"
#include "cli/compose/port.h"
#include "cli/compose/processes.h"
#include "cli/compose/project.h"
#include "cli/compose/run.h"
#include "cli/compose/states.h"
#include "cli/compose/stored.h"
#include "cli/compose/up.h"
#include "cli/compose/version.h"
#include "cli/compose/wait.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/translate/names/project_name.h"
#include "os/beyond_posix.h"

enum verb_traits {
    NEEDS_PROJECT = 1 << 0,
    NEEDS_FILE = 1 << 1 | NEEDS_PROJECT,
    TAKES_SERVICES = 1 << 2,
    TAKES_PROGRAM = 1 << 3, /* or another word, behind one service */
    /* As under Compose, its progress goes to standard error. */
    REPORTS = 1 << 4,
    HAS_JSON = 1 << 5,
    /* It takes --dry-run before the verb, because it has a dry run or changes nothing. */
    HAS_DRY_RUN = 1 << 6,
    CHANGES = NEEDS_PROJECT | TAKES_SERVICES | REPORTS | HAS_JSON | HAS_DRY_RUN,
};

static const struct verb_row {
    const char *name;
    int (*run)(struct verb *v);
    unsigned traits;
} verb_rows[] = {
    {"up", verb_up, CHANGES | NEEDS_FILE},
    {"create", verb_create, CHANGES | NEEDS_FILE},
    {"down", verb_down, CHANGES},
    {"ls", verb_ls, HAS_JSON | HAS_DRY_RUN},
    {"ps", verb_ps, NEEDS_PROJECT | TAKES_SERVICES | HAS_JSON | HAS_DRY_RUN},
    {"port", verb_port, NEEDS_PROJECT | TAKES_PROGRAM | HAS_DRY_RUN},
    {"volumes", verb_volumes, NEEDS_PROJECT | TAKES_SERVICES | HAS_JSON | HAS_DRY_RUN},
    {"images", verb_images, NEEDS_PROJECT | TAKES_SERVICES | HAS_JSON | HAS_DRY_RUN},
    {"stats", verb_stats, NEEDS_PROJECT | TAKES_SERVICES | HAS_JSON | HAS_DRY_RUN},
    {"top", verb_top, NEEDS_PROJECT | TAKES_SERVICES | HAS_DRY_RUN},
    {"logs", verb_logs, NEEDS_PROJECT | TAKES_SERVICES | HAS_DRY_RUN},
    {"events", verb_events, NEEDS_PROJECT | TAKES_SERVICES | HAS_JSON | HAS_DRY_RUN},
    {"exec", verb_exec, NEEDS_PROJECT | TAKES_PROGRAM | HAS_DRY_RUN},
    {"run", verb_run, NEEDS_FILE | TAKES_PROGRAM | REPORTS | HAS_DRY_RUN},
    {"restart", verb_restart, CHANGES},
    {"stop", verb_stop, CHANGES},
    {"kill", verb_kill, CHANGES},
    {"start", verb_start, CHANGES},
    {"wait", verb_wait, NEEDS_PROJECT | TAKES_SERVICES | REPORTS | HAS_DRY_RUN},
    {"rm", verb_rm, CHANGES},
    {"diff", verb_diff, NEEDS_FILE | TAKES_SERVICES | HAS_JSON | HAS_DRY_RUN},
    {"releases", verb_releases, NEEDS_PROJECT | HAS_JSON | HAS_DRY_RUN},
    {"rollback", verb_rollback, NEEDS_PROJECT | REPORTS | HAS_JSON | HAS_DRY_RUN},
    {"why", verb_why, NEEDS_PROJECT | TAKES_SERVICES | HAS_JSON | HAS_DRY_RUN},
    {"scale", verb_scale, NEEDS_PROJECT | REPORTS | HAS_DRY_RUN},
    {"maintenance", verb_maintenance, NEEDS_PROJECT},
    {"backup", verb_backup, NEEDS_PROJECT | TAKES_SERVICES | HAS_JSON},
    {"restore", verb_restore, NEEDS_PROJECT | TAKES_SERVICES | HAS_JSON},
    {"import-data", verb_import_data, NEEDS_FILE | TAKES_SERVICES},
    {"pull", verb_pull, NEEDS_FILE | TAKES_SERVICES | REPORTS | HAS_DRY_RUN},
    {"build", verb_build, NEEDS_FILE | TAKES_SERVICES | REPORTS | HAS_DRY_RUN},
    {"push", verb_push, NEEDS_FILE | TAKES_SERVICES | REPORTS | HAS_DRY_RUN},
    {"variables", verb_variables, NEEDS_PROJECT | HAS_JSON | HAS_DRY_RUN},
    {"logout", verb_logout, NEEDS_PROJECT},
    {"cp", verb_copy, NEEDS_PROJECT | HAS_DRY_RUN},
    {"config", verb_config, NEEDS_FILE | TAKES_SERVICES | HAS_JSON | HAS_DRY_RUN},
    {"version", verb_version, HAS_JSON | HAS_DRY_RUN},
};

static bool has_verb_value(const struct verb *v, enum cli_option option, const char *text)
{
    return verb_has(v, option) && strcmp(cli_value(&v->s->args, option), text) == 0;
}

static int take_common_flags(struct verb *v, const struct verb_row *row)
{
    static const enum cli_option same[][2] = {{VERB_FORCE, CLI_FORCE},
                                              {VERB_ORPHANS, CLI_PRUNE},
                                              {VERB_NO_TTY, CLI_NO_TTY},
                                              {VERB_TIMESTAMPS, CLI_TIMESTAMPS}};
    struct cli_session *s = v->s;
    if (s->wants_json && (row->traits & HAS_JSON) == 0) {
        cli_error(s, "muster %s has no option '--json'", s->command->name);
        return CLI_USAGE;
    }
    if (verb_has(v, CLI_DRY_RUN) && (row->traits & HAS_DRY_RUN) == 0) {
        cli_error(s, "muster %s has no --dry-run, so nothing was done.",
                  s->command->name);
        return CLI_USAGE;
    }
    if (!verb_allows(v, VERB_ANSI, "auto, always, never") ||
        !verb_allows(v, VERB_PROGRESS, "auto, tty, plain, quiet") ||
        !verb_allows(v, VERB_RMI, "local, all") ||
        !verb_allows(v, VERB_PULL, "always, missing, if_not_present, never, policy")) {
        return CLI_USAGE;
    }
    for (size_t i = 0; i < MU_COUNT_OF(same); i++) {
        if (verb_has(v, same[i][0])) {
            verb_pass(v, same[i][1], NULL);
        }
    }
    uint64_t seconds = cli_count(&s->args, VERB_WAIT_TIMEOUT, 0);
    if (seconds > 0 && seconds <= INT32_MAX) {
        verb_pass(v, CLI_TIMEOUT, mu_arena_printf(&v->texts.arena, "%ds", (int)seconds));
    }
    bool is_plain = verb_has(v, VERB_NO_COLOR) || has_verb_value(v, VERB_ANSI, "never");
    if (is_plain || has_verb_value(v, VERB_ANSI, "always")) {
        s->out.has_colour = s->err.has_colour = !is_plain;
    }
    /* The status line would be rewritten in place. */
    s->err.is_terminal &= !has_verb_value(v, VERB_PROGRESS, "plain") &&
                          !has_verb_value(v, VERB_ANSI, "never");
    return CLI_DONE;
}

static int prepare_and_run(struct verb *v, const struct verb_row *row)
{
    struct cli_session *s = v->s;
    int status = CLI_DONE;
    v->wishes.folder = cli_value(&s->args, VERB_FOLDER);
    v->wishes.skips_needs = verb_has(v, VERB_NO_DEPS);
    v->wishes.takes_released = verb_has(v, CLI_NO_BUILD) || row->run == verb_build;
    v->wishes.keeps_variables =
        verb_has(v, VERB_NO_INTERPOLATE) || verb_has(v, VERB_VARIABLES);
    v->wishes.services = s->args.words.v;
    v->wishes.service_count = (row->traits & TAKES_SERVICES) != 0
                                  ? s->args.words.count
                                  : (row->traits & TAKES_PROGRAM) != 0;
    /* Only -p selects a whole project beside its files. The variable just names it. */
    v->wishes.may_lack_file =
        row->traits == CHANGES &&
        (!verb_has(v, VERB_PROJECT) || has_verb_value(v, VERB_PROJECT, "") ||
         verb_variable(v, "COMPOSE_FILE") != NULL);
    /* A missing .env may name another project, or mark a volume as external. */
    bool deletes_data = verb_has(v, VERB_VOLUMES) || verb_has(v, VERB_REMOVE_PROJECT) ||
                        verb_has(v, VERB_RMI) || row->run == verb_restore;
    if ((row->traits & NEEDS_FILE) != NEEDS_FILE && !deletes_data) {
        v->wishes.has_gaps = &v->has_gaps;
    }
    bool needs_file = (row->traits & NEEDS_FILE) == NEEDS_FILE || verb_has(v, VERB_RMI);
    v->wishes.may_lack_file &= !needs_file;
    if ((row->traits & NEEDS_PROJECT) != 0) {
        status = verb_find_project(v, needs_file, row->run == verb_config);
    }
    /* The verbs that need the file check the name when they translate it. */
    if (status == CLI_DONE && v->outline != NULL &&
        (row->traits & NEEDS_FILE) != NEEDS_FILE) {
        status = cmp_project_name_ask(
            s, cli_text(json_object_get(v->outline, "config"), "name"), v->group);
    }
    if (status == CLI_DONE && v->has_gaps && (row->traits & REPORTS) != 0) {
        cli_hint(s,
                 "Note: Some variables are missing. This command acts on the project %s.",
                 v->group);
    }
    for (size_t i = 0; status == CLI_DONE && i < v->wishes.service_count; i++) {
        const char *unused;
        status = verb_service_id(v, v->wishes.services[i], &unused);
    }
    if (status == CLI_DONE && verb_has(v, VERB_GRACE)) {
        verb_warn_of_unused_timeout(v);
    }
    s->project = v->group;
    s->service_ids = json_object_get(v->outline, "ids");
    v->out = s->out;
    if ((row->traits & REPORTS) != 0 && !s->wants_json) {
        s->out = s->err;
    }
    return status != CLI_DONE ? status : row->run(v);
}

/* Hold the messages back, and print them only after a failure. */
static int run_quietly(struct verb *v, const struct verb_row *row)
{
    struct cli_screen real = v->s->err;
    int held = os_scratch_file("messages");
    if (held < 0) {
        return prepare_and_run(v, row);
    }
    v->s->err = (struct cli_screen){.fd = held};
    int status = prepare_and_run(v, row);
    char piece[4096];
    ssize_t len;
    for (off_t at = 0;
         status != CLI_DONE && (len = pread(held, piece, sizeof(piece), at)) > 0;
         at += len) {
        (void)cli_screen_write(&real, piece, (size_t)len);
    }
    (void)close(held); /* it was only in memory */
    v->s->err = real;
    return status;
}

static const struct verb_row *find_verb_row(const char *name)
{
    const struct verb_row *row = verb_rows;
    while (strcmp(row->name, name) != 0) {
        row++;
        MU_ASSERT(row < verb_rows + MU_COUNT_OF(verb_rows));
    }
    return row;
}

int verb_dispatch(struct cli_session *s)
{
    const struct verb_row *row = find_verb_row(strchr(s->command->name, ' ') + 1);
    if (cli_has(&s->args, VERB_NO_START)) {
        row = find_verb_row("create");
    }
    struct verb v = {.s = s, .wishes = {.inputs = json_object()}, .out = s->out};
    static const struct cmp_world container = {.folder = "/"};
    v.texts.world = &container;
    s->wishes = &v.wishes;
    s->is_verbose = verb_has(&v, VERB_VERBOSE);
    int status = take_common_flags(&v, row);
    v.err = s->err;
    bool is_quiet =
        (row->traits & REPORTS) != 0 &&
        (verb_has(&v, VERB_QUIET) || has_verb_value(&v, VERB_PROGRESS, "quiet"));
    if (status == CLI_DONE && row->run == verb_config) {
        status = verb_config_connect(s);
    }
    if (status == CLI_DONE) {
        status = is_quiet ? run_quietly(&v, row) : prepare_and_run(&v, row);
    }
    if (row->run == verb_config && s->client != NULL) {
        cli_client_destroy(mu_steal(&s->client));
    }
    s->wishes = NULL;
    s->project = NULL;
    s->service_ids = NULL;
    s->out = v.out;
    json_decref(v.outline);
    json_decref(v.wishes.inputs);
    mu_arena_release(&v.texts.arena);
    bool is_kept = v.has_program_status || status == CLI_DONE ||
                   status == CLI_INTERRUPTED || status == CLI_DIFFERENT;
    return is_kept ? status : CLI_FAILED;
}
