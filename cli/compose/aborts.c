/* See aborts.h. */
#include "cli/compose/aborts.h"

#include <string.h>

#include "cli/compose/states.h"
#include "cli/exit_status.h"
#include "cli/logs/writers.h"

bool verb_abort_is_wanted(const struct verb *v)
{
    return verb_has(v, VERB_ABORT_ON_EXIT) || verb_has(v, VERB_ABORT_ON_FAILURE) ||
           verb_has(v, VERB_EXIT_CODE_FROM);
}

int verb_abort_prepare(struct verb_abort *a, bool attaches)
{
    struct verb *v = a->v;
    const char *name = cli_value(&v->s->args, VERB_EXIT_CODE_FROM);
    if (verb_abort_is_wanted(v) && !attaches) {
        cli_error(v->s,
                  "Only an attached 'up' can wait for an exit. Leave out -d and --wait.");
        return CLI_USAGE;
    }
    if (verb_has(v, VERB_ABORT_ON_EXIT) && verb_has(v, VERB_ABORT_ON_FAILURE)) {
        cli_error(
            v->s,
            "Give --abort-on-container-exit or --abort-on-container-failure, not both.");
        return CLI_USAGE;
    }
    if (name == NULL) {
        return CLI_DONE;
    }
    json_auto_t *attached = verb_chosen_services(v, false);
    if (json_object_get(attached, name) == NULL) {
        cli_error(v->s,
                  "--exit-code-from: '%s' is not among the services of this command.",
                  name);
        return CLI_USAGE;
    }
    return verb_service_id(v, name, &a->source);
}

static bool has_newly_ended(const struct verb_abort *a, const struct cli_writer *w)
{
    const json_t *had_ended = json_object_get(a->known, w->task);
    return w->ended != NULL &&
           (had_ended == NULL || (!a->ignores_known && json_is_false(had_ended)));
}

static void keep_if_first(struct verb_abort *a, const struct cli_writer *w)
{
    if (a->ended == NULL || strcmp(w->ended, a->ended) < 0) {
        a->ended = mu_arena_strdup(&a->v->texts.arena, w->ended);
        a->code = w->exit_code;
    }
}

static void note_cause(void *arg, const struct cli_writer *w)
{
    struct verb_abort *a = arg;
    bool is_source = a->source != NULL && strcmp(w->path, a->source) == 0;
    /* A job is meant to exit, and the services that wait for it start only then. */
    bool may_succeed =
        verb_has(a->v, VERB_ABORT_ON_FAILURE) || (w->is_of_job && !is_source);
    /* A release kills the old instances. */
    if (has_newly_ended(a, w) && !w->was_killed && !(may_succeed && w->exit_code == 0)) {
        a->is_due = true;
        keep_if_first(a, w);
    }
}

int verb_abort_look(struct verb_abort *a)
{
    return verb_abort_is_wanted(a->v)
               ? cli_writers_each(a->v->s, a->paths, true, note_cause, a)
               : CLI_DONE;
}

static void note_own_exit(void *arg, const struct cli_writer *w)
{
    if (has_newly_ended(arg, w) && !w->was_killed) {
        keep_if_first(arg, w);
    }
}

/* The last one is of the stop. An earlier one is an instance that the release replaced.
 */
static void note_kill(void *arg, const struct cli_writer *w)
{
    struct verb_abort *a = arg;
    if (has_newly_ended(a, w) && (a->ended == NULL || strcmp(w->ended, a->ended) > 0)) {
        a->ended = mu_arena_strdup(&a->v->texts.arena, w->ended);
        a->code = w->exit_code;
    }
}

static int read_code_of_source(struct verb_abort *a)
{
    struct mu_strings paths = {0};
    mu_strings_add(&paths, a->source);
    a->ended = NULL;
    int status = cli_writers_each(a->v->s, &paths, false, note_own_exit, a);
    if (status == CLI_DONE && a->ended == NULL) {
        status = cli_writers_each(a->v->s, &paths, false, note_kill, a);
    }
    mu_strings_release(&paths);
    return status;
}

int verb_abort_finish(struct verb_abort *a)
{
    struct verb *v = a->v;
    int status = CLI_DONE;
    if (a->is_due) {
        cli_hint(v->s, "Stopping the services, because a container has exited.");
        v->s->out = v->s->err;
        v->s->has_more_steps = false;
        status = verb_stop(v);
    }
    if (status == CLI_DONE && a->source != NULL) {
        status = read_code_of_source(a);
    }
    if (status != CLI_DONE || (!a->is_due && a->source == NULL)) {
        return status;
    }
    if (a->ended == NULL || a->code == CLI_NO_EXIT_CODE) {
        cli_error(v->s, "The service has left no exit code. See 'muster compose ps -a'.");
        return CLI_FAILED;
    }
    v->has_program_status = true;
    return a->code;
}
