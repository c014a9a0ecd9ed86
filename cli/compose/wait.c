/* See wait.h. */
#include "cli/compose/wait.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/compose/exits.h"
#include "cli/compose/states.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/logs/writers.h"
#include "cli/output/status_line.h"

struct awaited_service {
    struct verb *v;
    const char *name;
    struct mu_strings paths; /* only its own */
    json_t *tasks;           /* id -> whether the command waits for it */
    bool is_first_look, takes_new_tasks, is_over;
    size_t found_count, live_count; /* of the awaited tasks, in this look */
    const char *ended;              /* of its last task; "": before the command began */
    int code;
};

struct waiting {
    struct cli_status_line line;
    struct awaited_service *services;
    size_t count;
};

static void note_awaited_task(void *arg, const struct cli_writer *w)
{
    struct awaited_service *a = arg;
    if (json_object_get(a->tasks, w->task) == NULL) {
        bool is_earlier = a->is_first_look && w->ended != NULL;
        (void)json_object_set_new(a->tasks, w->task,
                                  json_boolean(a->takes_new_tasks && !is_earlier));
    }
    if (!json_is_true(json_object_get(a->tasks, w->task))) {
        return;
    }
    a->found_count++;
    if (w->ended == NULL) {
        a->live_count++;
    } else if (strcmp(w->ended, a->ended) > 0) {
        a->ended = mu_arena_strdup(&a->v->texts.arena, w->ended);
        a->code = w->exit_code;
    }
}

/* `up -d` returns later than that of Docker Compose, so a short service may have exited
 * already. */
static int read_earlier_exit(struct awaited_service *a)
{
    json_auto_t *apps = NULL;
    const char *path = a->paths.v[0];
    int status = verb_read_apps(a->v, &apps);
    return status != CLI_DONE
               ? status
               : verb_exit_code(a->v, path, cli_find(apps, "id", path), &a->code);
}

static int look_at_service(struct awaited_service *a)
{
    /* A service that is still starting has no task yet. */
    a->takes_new_tasks = a->found_count == 0;
    a->found_count = a->live_count = 0;
    int status =
        cli_writers_each(a->v->s, &a->paths, !a->is_first_look, note_awaited_task, a);
    a->is_first_look = false;
    if (status != CLI_DONE || a->found_count > 0) {
        a->is_over = a->live_count == 0;
        return status;
    }
    a->is_over = verb_activity_of(a->v, &a->paths) != VERB_ACTIVE;
    return a->is_over ? read_earlier_exit(a) : CLI_DONE;
}

static int look_at_services(void *arg)
{
    struct waiting *w = arg;
    const char *pending = NULL;
    for (struct awaited_service *a = w->services; a < w->services + w->count; a++) {
        int status = a->is_over ? CLI_DONE : look_at_service(a);
        if (status != CLI_DONE) {
            return status;
        }
        pending = a->is_over ? pending : a->name;
    }
    if (pending == NULL) {
        return CLI_DONE;
    }
    mu_auto_free char *text = mu_xasprintf("Waiting for %s to exit.", pending);
    cli_status_line_show(&w->line, text);
    return CLI_LOOK_AGAIN;
}

static int report_exits(struct verb *v, const struct waiting *w, int *out_code)
{
    const struct awaited_service *last = w->services;
    for (const struct awaited_service *a = w->services; a < w->services + w->count; a++) {
        if (a->code == CLI_NO_EXIT_CODE) {
            cli_error(v->s,
                      "'%s' is not running, and has no known exit code. See 'muster "
                      "compose ps -a'.",
                      a->name);
            return CLI_FAILED;
        }
        cli_say(v->s, "%s exited with code %d", a->name, a->code);
        /* The order of earlier exits is not known, so a failure among them counts. */
        int order = strcmp(a->ended, last->ended);
        if (order > 0 || (order == 0 && a->code != 0)) {
            last = a;
        }
    }
    *out_code = last->code;
    return CLI_DONE;
}

int verb_wait(struct verb *v)
{
    struct waiting w = {.count = v->wishes.service_count};
    w.services = mu_arena_calloc(&v->texts.arena, w.count, sizeof(*w.services));
    int status = CLI_DONE, code = 0;
    for (size_t i = 0; status == CLI_DONE && i < w.count; i++) {
        const char *path = "";
        w.services[i] = (struct awaited_service){.v = v,
                                                 .name = v->wishes.services[i],
                                                 .tasks = json_object(),
                                                 .is_first_look = true,
                                                 .ended = "",
                                                 .code = CLI_NO_EXIT_CODE};
        status = verb_service_id(v, v->wishes.services[i], &path);
        mu_strings_add(&w.services[i].paths, path);
    }
    cli_status_line_begin(&w.line, v->s, NULL);
    status = status != CLI_DONE ? status : cli_wait(&w.line, look_at_services, &w);
    cli_status_line_clear(&w.line);
    cli_status_line_release(&w.line);
    if (status == CLI_DONE) {
        v->s->out = v->out;
        status = report_exits(v, &w, &code);
        v->s->out = v->s->err;
    }
    for (size_t i = 0; i < w.count; i++) {
        mu_strings_release(&w.services[i].paths);
        json_decref(w.services[i].tasks);
    }
    if (status == CLI_DONE && verb_has(v, VERB_DOWN_PROJECT)) {
        v->wishes.service_count = 0;
        status = verb_down(v);
    }
    v->has_program_status = status == CLI_DONE;
    return status != CLI_DONE ? status : code;
}
