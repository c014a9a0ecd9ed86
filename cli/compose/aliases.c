/* See aliases.h. */
#include "cli/compose/aliases.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/commands/app_changes.h"
#include "cli/commands/app_views.h"
#include "cli/compose/states.h"
#include "cli/compose/why.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/jobs/views.h"
#include "cli/logs/writers.h"
#include "cli/output/service_name.h"
#include "cli/projects/commands.h"
#include "cli/projects/requests.h"
#include "cli/volumes/backups.h"
#include "cli/volumes/operations.h"

/* Replace the user's arguments with those of the other command. `second` may be NULL. */
static void set_alias_words(struct verb *v, const char *first, const char *second)
{
    v->wishes.service_count = 0; /* `services` points into the words */
    v->s->args.words.count = 0;
    MU_VEC_PUSH(&v->s->args.words, first);
    if (second != NULL) {
        MU_VEC_PUSH(&v->s->args.words, second);
    }
}

int verb_read_project(struct verb *v, bool with_releases, json_t **out)
{
    int status = cli_project_get(v->s, v->group, with_releases, out);
    if (status != CLI_DONE) {
        return status;
    }
    if (v->s->lacks_route) {
        return cli_project_refuse_off(v->s);
    }
    if (*out == NULL) {
        cli_error(
            v->s,
            "The project %s is not deployed. 'muster compose ls -a' lists the projects.",
            v->group + 1);
        return CLI_NOT_FOUND;
    }
    return verb_check_project_is_meant(v, *out);
}

static int
run_on_project(struct verb *v,
               int (*run)(struct cli_session *s, const char *id, json_t *project))
{
    const struct cli_arguments *args = &v->s->args;
    json_auto_t *project = NULL;
    int status = verb_read_project(v, true, &project);
    if (status != CLI_DONE) {
        return status;
    }
    set_alias_words(v, v->group, args->words.count > 0 ? args->words.v[0] : NULL);
    return run(v->s, v->group, project);
}

/* Run the command on the named service, or else on the project. */
static int run_on_selection(struct verb *v, int (*run)(struct cli_session *s))
{
    const char *id = v->group;
    json_auto_t *project = NULL;
    int status = verb_read_project(v, false, &project);
    if (status == CLI_DONE && v->wishes.service_count > 0) {
        status = verb_service_id(v, v->wishes.services[0], &id);
    }
    if (status != CLI_DONE) {
        return status;
    }
    set_alias_words(v, id, NULL);
    return run(v->s);
}

int verb_releases(struct verb *v)
{
    return run_on_project(v, cli_project_releases);
}

int verb_rollback(struct verb *v)
{
    return run_on_project(v, cli_project_rollback);
}

static int explain_app_or_job(struct cli_session *s)
{
    const char *id = s->args.words.v[0];
    json_auto_t *jobs = cli_jobs_below(s, id);
    return cli_job_of_service(jobs, id) != NULL ? cli_job_runs(s) : cli_app_why(s);
}

int verb_why(struct verb *v)
{
    if (cli_uses_compose_terms(v->s) && !v->s->wants_json) {
        json_auto_t *project = NULL;
        int status = verb_read_project(v, false, &project);
        return status != CLI_DONE ? status : verb_explain(v, project);
    }
    return v->wishes.service_count > 0 ? run_on_selection(v, explain_app_or_job)
                                       : run_on_project(v, cli_project_why);
}

/* Add the app's id and its number of replicas to `wanted`. */
static int
parse_replicas(struct verb *v, const json_t *project, const char *word, json_t *wanted)
{
    uint64_t count;
    size_t len = strcspn(word, "=");
    if (word[len] == '\0' || mu_parse_u64(word + len + 1, &count, NULL) < 0 ||
        count > INT32_MAX) {
        cli_error(v->s, "'%s' is not SERVICE=N, such as web=3.", word);
        return CLI_USAGE;
    }
    const char *id = NULL;
    mu_auto_free char *service = mu_xstrndup(word, len);
    int status = verb_service_id(v, service, &id);
    if (status != CLI_DONE) {
        return status;
    }
    if (cli_find(json_object_get(project, "apps"), "id", id) == NULL) {
        cli_error(v->s, "'%s' cannot be scaled, because it is a job or not deployed.",
                  service);
        return CLI_NOT_FOUND;
    }
    (void)json_object_set_new(wanted, id, json_integer((json_int_t)count));
    return CLI_DONE;
}

int verb_scale(struct verb *v)
{
    json_auto_t *project = NULL, *wanted = json_object();
    int status = verb_read_project(v, false, &project);
    for (size_t i = 0; status == CLI_DONE && i < v->s->args.words.count; i++) {
        status = parse_replicas(v, project, v->s->args.words.v[i], wanted);
    }
    if (status == CLI_DONE && verb_has(v, CLI_DRY_RUN)) {
        const char *id;
        const json_t *count;
        json_object_foreach (wanted, id, count) {
            status = verb_say_undone(v, verb_service_name(v, id),
                                     mu_arena_printf(&v->texts.arena, "scale to %d",
                                                     (int)json_integer_value(count)));
        }
        return status;
    }
    /* `up -d` exits while its release still locks the services. */
    if (status == CLI_DONE && !cli_skips_guard(&v->s->args, GUARD_DEPLOYMENTS)) {
        status = cli_project_await_release(v->s, v->group);
    }
    return status == CLI_DONE ? cli_apps_scale(v->s, wanted) : status;
}

/* cli_volume_operate() takes the operation from the verb's name. */
int verb_backup(struct verb *v)
{
    if (!verb_has(v, VERB_LIST_BACKUPS)) {
        return run_on_selection(v, cli_volume_operate);
    }
    if (verb_has(v, CLI_DETACH) || verb_has(v, CLI_ACCEPT_SIZE) ||
        verb_has(v, VERB_WAIT_TIMEOUT)) {
        cli_error(v->s, "--list takes no options for a new backup.");
        return CLI_USAGE;
    }
    return run_on_selection(v, cli_volume_backups);
}

int verb_restore(struct verb *v)
{
    if (!verb_has(v, CLI_FROM_BACKUP)) {
        cli_error(v->s,
                  "A restore replaces the current data. Add --backup=latest, or an id "
                  "from 'muster compose -p %s backup --list'.",
                  v->group + 1);
        return CLI_USAGE;
    }
    return run_on_selection(v, cli_volume_operate);
}
