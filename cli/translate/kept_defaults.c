/* See kept_defaults.h. */
#include "cli/translate/kept_defaults.h"

#include <string.h>
#include <strings.h>

#include <muster/time.h>

#include "cli/described.h"
#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/ports.h"
#include "cli/translate/postponed.h"
#include "containers/compose_labels.h"

/* In an app, or in a job's `run`. */
#define KEPT_FIELD "keptDefaults"

/* An instance that starts this long after its deploy has replaced another one. */
enum { LATE_START_MS = 60000 };

struct stored_service {
    struct cmp_apps *all;
    const struct cmp_app *a;
    const json_t *task; /* the app, or the job's `run` */
    const char *subject;
};

static bool has_field(const json_t *object, const char *key)
{
    return json_object_get(object, key) != NULL;
}

static bool has_label(const struct stored_service *s, const char *label)
{
    return has_field(json_object_get(cmp_stored(s->all, s->a), "labels"), label);
}

/* ---- what the file shows ---- */

/* A port of the host also sets `must_stop_first`. */
static bool has_data(const struct cmp_app *a)
{
    return a->has_persistent_volume ||
           (a->must_stop_first && (cmp_get(a->service, "volumes") != NULL ||
                                   cmp_get(a->service, "volumes_from") != NULL));
}

/* NULL: the image names the program. */
static const struct cmp_node *first_word(const struct cmp_app *a)
{
    const struct cmp_node *word = cmp_first(cmp_get(a->service, "entrypoint"));
    return word != NULL ? word : cmp_first(cmp_get(a->service, "command"));
}

/* Such as sh, bash or start.sh. */
static bool starts_script(const struct cmp_app *a)
{
    const struct cmp_node *word = first_word(a);
    size_t len = word != NULL ? strlen(word->text) : 0;
    return len >= 2 && strcmp(word->text + len - 2, "sh") == 0;
}

/* A script passes no signal on, unless it ends with `exec`. */
static bool may_run_below_script(const struct cmp_app *a)
{
    static const char *const keys[] = {"entrypoint", "command"};
    for (size_t i = 0; i < MU_COUNT_OF(keys); i++) {
        CMP_EACH(word, cmp_get(a->service, keys[i]))
        {
            if (strstr(word->text, "exec ") != NULL) {
                return false;
            }
        }
    }
    return first_word(a) != NULL ? starts_script(a) : !cmp_is_well_known(a);
}

/* ---- what a stored definition shows ---- */

static bool has_image_variable(const struct stored_service *s)
{
    return !has_field(json_object_get(s->task, "env"), s->subject) &&
           !cmp_carries_parameter(s->all, s->a, "unset-env", s->subject);
}

static bool has_plain_copy(const struct stored_service *s)
{
    const json_t *file = cmp_carried_file(s->all, s->a, s->subject);
    if (file == NULL) {
        return cmp_carries_files_below(s->all, s->a, s->subject);
    }
    return !has_field(file, "owner") && !has_field(file, "blob");
}

static bool has_open_copy(const struct stored_service *s)
{
    return has_field(cmp_carried_file(s->all, s->a, s->subject), "blob") ||
           has_plain_copy(s);
}

static bool has_muster_stop(const struct stored_service *s)
{
    return !has_field(s->task, "dockerStop") && !has_label(s, PLUG_LABEL_DOCKER_STOP) &&
           has_data(s->a) && may_run_below_script(s->a);
}

static json_int_t grace_of(const json_t *app)
{
    return cli_integer(
        cli_find(json_object_get(app, "healthChecks"), "protocol", "COMMAND"),
        "gracePeriodSeconds");
}

/* Only a service with data stops before its new instance has passed the check. */
static bool may_need_long_grace(const struct stored_service *s)
{
    return grace_of(s->task) > grace_of(s->a->json) && has_data(s->a) &&
           (starts_script(s->a) || !cmp_is_well_known(s->a));
}

static int64_t time_of(const json_t *task, const char *key)
{
    int64_t ms;
    return mu_time_parse(cli_text(task, key), &ms, NULL) == 0 ? ms : 0;
}

/* The leader does not store why an earlier instance has ended. */
static bool is_restarted_worker(const struct stored_service *s)
{
    size_t i;
    const json_t *task, *tasks = json_object_get(s->task, "tasks");
    /* Between two restarts, it has no task. */
    bool is_restarted =
        cli_integer(s->task, "instances") > 0 && json_array_size(tasks) == 0;
    json_array_foreach (tasks, i, task) {
        is_restarted |=
            time_of(task, "stagedAt") > time_of(task, "version") + LATE_START_MS;
    }
    return is_restarted && !has_field(s->task, "mayFinish") && s->a->ports.count == 0;
}

bool cmp_restarts_by_old_default(const json_t *app)
{
    return !json_is_true(json_object_get(app, "mayEndAtStart")) &&
           !json_is_number(json_object_get(app, "maxRestarts")) &&
           !has_field(cli_description(app), "restartsOnlyAsServer");
}

static bool gets_visitors(const json_t *app)
{
    size_t i;
    const json_t *entry;
    json_array_foreach (json_object_get(app, "expose"), i, entry) {
        if (has_field(entry, "host")) {
            return true;
        }
    }
    return cmp_publishes_tcp(app);
}

static bool is_running_worker(const struct stored_service *s)
{
    const json_t *row = cli_find(s->all->cluster->rows, "id", s->a->id);
    bool has_ended =
        cli_is(row, "status", "finished") || cli_integer(row, "given_up") > 0;
    /* After is_restarted_worker(), the user gets a line that keeps more. */
    return has_field(row, "worker") &&
           (cli_integer(s->task, "instances") > 0 ||
            cli_integer(s->a->json, "instances") > 0) &&
           !has_ended && cmp_restarts_by_old_default(s->task) &&
           !gets_visitors(s->a->json) && !is_restarted_worker(s);
}

static bool has_proxied_clients(const struct stored_service *s)
{
    return !has_field(s->task, "directClients") && cmp_publishes_tcp(s->task);
}

static bool has_unshared_network(const struct stored_service *s)
{
    size_t i;
    const json_t *entry, *segments = json_object_get(s->task, "segments");
    json_array_foreach (segments, i, entry) {
        const char *name =
            json_is_string(entry) ? json_string_value(entry) : cli_text(entry, "name");
        if (strcasecmp(name, s->subject) == 0) {
            return true;
        }
    }
    return segments == NULL && strcmp(s->subject, "default") == 0;
}

static bool has_published_port(const struct stored_service *s)
{
    size_t i;
    const json_t *entry, *container = json_object_get(s->task, "container");
    json_array_foreach (json_object_get(s->task, "expose"), i, entry) {
        if (cli_is(entry, "port", s->subject) && cli_integer(entry, "public") > 0) {
            return true;
        }
    }
    entry = cli_find(json_object_get(container, "portMappings"), "name", s->subject);
    return has_field(entry, "hostPort") && !cmp_is_private_host_port(s->task, entry);
}

static bool has_finished_for_good(const struct stored_service *s)
{
    if (s->a->is_job) {
        return !has_label(s, CMP_LABEL_RERUN);
    }
    return !has_field(s->task, "rerun") && cmp_has_exited(s->task);
}

static bool would_run_once_more(const struct stored_service *s)
{
    return has_finished_for_good(s) && cmp_rides_along(s->all, s->a, false);
}

/* ---- the guard ---- */

static const struct kept_row {
    const char *name; /* in the stored list. NULL: any entry */
    bool (*applies)(const struct stored_service *s);
    /* The first '@' in a text stands for the subject. */
    const char *harm;
    const char *line;
    const char *job_line; /* NULL: the same */
    /* The bridge form always has this behavior, so its list does not name it. */
    bool is_of_bridge;
    /* Version 0.6.0 had this default too, so no list names it. */
    bool is_unlisted;
    /* For a default that no line keeps, and so no list names: the end of "To prevent
     * that, ". */
    const char *remedy;
} kept_rows[] = {
    [CMP_KEPT_IMAGE_VARIABLE] =
        {"image-variable", has_image_variable,
         "@ has no value, so it would be unset instead of having the image's value, and "
         "the service may not find its data. If the image sets no value, or the right "
         "one, you can also remove the variable from the file.",
         .line = "environment: {@: VALUE}"},
    [CMP_KEPT_PLAIN_COPY] =
        {"plain-copy", has_plain_copy,
         "@ would get other owners and modes, which may lock the service out.",
         .line = "x-muster: {mounts: {@: copies}}", .is_of_bridge = true},
    [CMP_KEPT_OPEN_COPY] =
        {NULL, has_open_copy,
         "The private files in @ would keep their local owner and mode, which may lock "
         "the service out.",
         .remedy = "give them to the service's user, or run 'chmod -R o+rX' on them"},
    [CMP_KEPT_MUSTER_STOP] = {"muster-stop", has_muster_stop,
                              "The stop signal would reach only its first process. If "
                              "that is a script without 'exec', the server is killed "
                              "before it saves its data.",
                              .line = "x-muster: {dockerStop: false}"},
    [CMP_KEPT_LONG_GRACE] = {"long-grace", may_need_long_grace,
                             "Its health check would lose a minute for the start, so a "
                             "slow start would fail the release and its dependents.",
                             .line = "healthcheck: {start_period: 60s}"},
    [CMP_KEPT_ENDLESS_RESTARTS] = {NULL, is_restarted_worker,
                                   "Muster has restarted it since its deploy, but would "
                                   "leave it stopped after it exits with status 0.",
                                   .line = "restart: always"},
    [CMP_KEPT_WORKER_RESTARTS] =
        {NULL, is_running_worker,
         "It has never been seen listening or healthy, so it would stay down after a "
         "failure. If that is intended, write restart: \"no\".",
         .line = "restart: on-failure", .is_unlisted = true},
    [CMP_KEPT_PROXIED_CLIENTS] =
        {"proxied-clients", has_proxied_clients,
         "Its published ports would bypass the input rules of the host's firewall.",
         .line = "x-muster: {directClients: false}", .is_of_bridge = true},
    [CMP_KEPT_UNSHARED_NETWORK] =
        {"unshared-network", has_unshared_network,
         "The network '@' would open all its ports to the other projects that name it.",
         .line = "x-muster: {sharedNetworks: null}",
         .job_line = "x-muster: {run: {sharedNetworks: null}}"},
    [CMP_KEPT_NO_RERUN] = {"no-rerun", has_finished_for_good,
                           "It would run again at each 'up'. A job also runs when it "
                           "changes or when a service that waits for it restarts, as may "
                           "happen now, so remove a job that must never run again.",
                           .line = "x-muster: {rerun: false}"},
    [CMP_KEPT_INTERNAL_PORT] =
        {NULL, has_published_port,
         "Its published port @ would close, because all its networks are internal. If "
         "nobody uses the port, remove it from 'ports'.",
         .remedy = "add a network that is not internal to the service"},
    [CMP_KEPT_ANY] = {NULL, would_run_once_more,
                      "It has exited, and its new definition would run it once more.",
                      .line = "deploy: {replicas: 0}"},
};

static bool leaves_bridge(const struct stored_service *s, const struct kept_row *row)
{
    return row->is_of_bridge && !cli_has_private_form(cmp_stored(s->all, s->a));
}

static bool may_keep(const struct stored_service *s, const struct kept_row *row)
{
    const json_t *entry, *list = json_object_get(s->task, KEPT_FIELD);
    if (list == NULL || leaves_bridge(s, row) || row->is_unlisted ||
        row->remedy != NULL) {
        return true;
    }
    if (row->name == NULL) {
        return json_array_size(list) > 0;
    }
    const char *wanted = s->subject == NULL ? row->name
                                            : mu_arena_printf(&s->all->r->arena, "%s:%s",
                                                              row->name, s->subject);
    size_t i;
    json_array_foreach (list, i, entry) {
        if (json_is_string(entry) && strcmp(json_string_value(entry), wanted) == 0) {
            return true;
        }
    }
    return false;
}

static const char *with_subject(const struct stored_service *s, const char *text)
{
    const char *at = strchr(text, '@');
    if (at == NULL) {
        return text;
    }
    return mu_arena_printf(&s->all->r->arena, "%.*s%s%s", (int)(at - text), text,
                           s->subject, at + 1);
}

void cmp_kept_guard(struct cmp_apps *all,
                    const struct cmp_app *a,
                    enum cmp_kept_default kept,
                    const char *subject)
{
    const struct kept_row *row = &kept_rows[kept];
    if (a->is_left_out) {
        return;
    }
    /* `compose run` would look for the service's data in the same wrong place. */
    if (a->original != NULL && kept == CMP_KEPT_IMAGE_VARIABLE) {
        a = a->original;
    }
    const struct stored_service s = {all, a, cmp_stored_task(all, a), subject};
    if (cmp_is_new(all, a) || !may_keep(&s, row) || !row->applies(&s)) {
        return;
    }
    const char *line = a->is_job && row->job_line != NULL ? row->job_line : row->line;
    const char *remedy = row->remedy != NULL
                             ? row->remedy
                             : mu_arena_printf(&all->r->arena, "give the service '%s'",
                                               with_subject(&s, line));
    const char *loss = leaves_bridge(&s, row)
                           ? "loses a default of bridge mode"
                           : "loses a default of an earlier Muster version";
    const char *text = mu_arena_printf(
        &all->r->arena, CLI_PLACE ": '%s' %s. %s To prevent that, %s.",
        CLI_PLACE_OF(a->service->place), a->service->key,
        row->remedy != NULL ? "changes" : loss, with_subject(&s, row->harm), remedy);
    /* The name of the file need not be UTF-8. */
    (void)json_object_set_new_nocheck(all->out->ending_defaults, text,
                                      json_boolean(kept != CMP_KEPT_INTERNAL_PORT));
}

void cmp_kept_write(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *own = cmp_member(
        cmp_get(a->service, a->is_job ? "x-muster.run" : "x-muster"), KEPT_FIELD);
    if (own != NULL) {
        cmp_error(all->r, own, "Muster writes '" KEPT_FIELD "' itself. Remove it.");
    }
    /* Without a list, this guard and the CLI of the previous release would both take a
     * line that leaves the file for an old default. Nobody deploys the job of `compose
     * run` again. */
    if (all->cluster->apps != NULL && a->original == NULL) {
        cmp_json_set(a->is_job ? json_object_get(a->json, "run") : a->json, KEPT_FIELD,
                     json_array());
    }
}
