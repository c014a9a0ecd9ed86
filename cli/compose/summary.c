/* See summary.h. */
#include "cli/compose/summary.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/apply/apply.h"
#include "cli/apply/diff_text.h"
#include "cli/compose/instances.h"
#include "cli/compose/job_status.h"
#include "cli/connection/addresses.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/logs/writers.h"
#include "cli/volumes/selection.h"
#include "cli/volumes/titles.h"

struct up_summary {
    struct verb *v;
    const struct cli_applied *applied;
    json_t *volumes;
    const json_t *jobs;
    struct cli_table table;
    bool has_new_relative_path;
};

/* Add a cell with the keys of `set`. */
static void add_set_cell(struct up_summary *u, json_t *set)
{
    const char *key;
    const json_t *unused;
    json_auto_t *keys = json_array();
    json_object_foreach (set, key, unused) {
        (void)json_array_append_new(keys, json_string(key));
    }
    mu_auto_free char *text = cli_joined(keys);
    cli_table_add(&u->table, CLI_PLAIN, text);
}

static const char *change_suffix(const json_t *change)
{
    if (json_array_size(json_object_get(change, "replaces")) > 0) {
        return " (recreated)";
    }
    return cli_is(change, "action", "update") && !cli_diff_only_records(change)
               ? " (updated)"
               : "";
}

static void
add_state_and_hosts(struct up_summary *u, const json_t *app, const json_t *change)
{
    size_t i;
    const json_t *task;
    int running = 0, healthy = 0, sick = 0, wanted = (int)cli_integer(app, "instances");
    json_auto_t *tasks = verb_sorted_tasks(app), *hosts = json_object();
    json_array_foreach (tasks, i, task) {
        if (cli_is(task, "state", "running")) {
            running++;
            healthy += json_is_true(json_object_get(task, "healthy"));
            sick += json_is_false(json_object_get(task, "healthy"));
            (void)json_object_set_new(hosts, cli_text(task, "host"), json_true());
        }
    }
    const json_t *checks =
        json_object_get(json_object_get(app, "definition"), "healthChecks");
    const char *state =
        json_object_get(app, "status") != NULL ? cli_text(app, "status") : "unknown";
    bool is_well = running > 0 && running >= wanted;
    if (is_well && running - sick < wanted) {
        is_well = false;
        state = "unhealthy";
    } else if (is_well && json_array_size(checks) == 0) {
        state = "running";
    } else if (is_well) {
        is_well = healthy >= wanted;
        state = is_well ? "healthy" : "not healthy";
    } else if (cli_is(app, "status", "suspended")) {
        state = "stopped";
    }
    mu_auto_free char *count = mu_xasprintf(" %d/%d", running, wanted);
    cli_table_addf(&u->table, is_well ? CLI_GREEN : CLI_YELLOW, "%s%s%s", state,
                   wanted > 1 ? count : "", change_suffix(change));
    add_set_cell(u, hosts);
}

static void add_urls(struct up_summary *u, const char *id)
{
    size_t i;
    const json_t *address;
    json_auto_t *urls = json_object();
    json_auto_t *response = verb_glance(u->v->s, "/muster/services?view=brief&app=", id);
    const json_t *service = json_array_get(json_object_get(response, "services"), 0);
    json_array_foreach (json_object_get(service, "addresses"), i, address) {
        const char *url = cli_text(address, "url");
        if (!cli_is(address, "kind", "inner") &&
            json_is_true(json_object_get(address, "served"))) {
            (void)json_object_set_new(
                urls, url[0] != '\0' ? url : cli_text(address, "text"), json_true());
        }
    }
    add_set_cell(u, urls);
}

static bool uses_volume_row(const json_t *app, const json_t *volume)
{
    size_t i;
    const json_t *loan;
    json_array_foreach (json_object_get(json_object_get(app, "definition"), "borrows"), i,
                        loan) {
        if (cli_is(volume, "app", cli_text(loan, "app")) &&
            cli_is(volume, "path", cli_text(loan, "volume"))) {
            return true;
        }
    }
    return cli_is(volume, "app", cli_text(app, "id"));
}

/* u->volumes begins with the project's volumes, but a service may use those of others. */
static void add_external_volumes(struct up_summary *u, const json_t *app)
{
    size_t i;
    const json_t *loan;
    json_array_foreach (json_object_get(json_object_get(app, "definition"), "borrows"), i,
                        loan) {
        const char *owner = cli_text(loan, "app");
        if (cli_find(u->volumes, "app", owner) == NULL) {
            json_auto_t *response = verb_glance(u->v->s, "/muster/volumes?app=", owner);
            (void)json_array_extend(u->volumes, json_object_get(response, "volumes"));
        }
    }
}

/* The volumes by their names in the file, and the writable paths of the host. */
static void add_data_places(struct up_summary *u, const json_t *app, bool is_new)
{
    size_t i;
    const json_t *row;
    json_auto_t *places = json_object();
    json_array_foreach (u->volumes, i, row) {
        if (cli_volume_is_of_instance(row) && uses_volume_row(app, row) &&
            cli_volume_row_kind(row) != MU_COMPOSE_PIN) {
            (void)json_object_set_new(places, cli_volume_name(row), json_true());
            u->has_new_relative_path |=
                is_new && plug_compose_is_bind(cli_volume_row_kind(row));
        }
    }
    const json_t *container =
        json_object_get(json_object_get(app, "definition"), "container");
    json_array_foreach (json_object_get(container, "volumes"), i, row) {
        if (cli_text(row, "hostPath")[0] == '/' && cli_is(row, "mode", "RW")) {
            (void)json_object_set_new(places, cli_text(row, "hostPath"), json_true());
        }
    }
    add_set_cell(u, places);
}

static const char *state_of_job_service(const json_t *job)
{
    const json_t *last = json_object_get(job, "lastRun");
    if (json_is_object(json_object_get(job, "activeRun"))) {
        const struct verb_job_status status = verb_job_status(job, 0);
        free(status.text);
        return strcmp(status.state, "created") == 0 ? "waiting" : status.state;
    }
    if (json_is_object(last) && !cli_is(last, "status", "SUCCESS")) {
        return "last run failed";
    }
    const json_t *schedule = json_object_get(job, "schedule");
    if (schedule != NULL) {
        return json_is_true(json_object_get(schedule, "enabled")) ? "scheduled"
                                                                  : "paused";
    }
    return json_is_object(last) ? "finished" : "not run";
}

static void add_summary_row(struct up_summary *u, const char *service)
{
    const char *id = cli_text(json_object_get(u->v->outline, "ids"), service);
    const json_t *job = cli_job_of_service(u->jobs, id);
    cli_table_add(&u->table, CLI_BOLD, service);
    if (job != NULL) {
        cli_table_add(&u->table, CLI_PLAIN, state_of_job_service(job));
        while (u->table.cells.count % u->table.column_count != 0) {
            cli_table_add(&u->table, CLI_PLAIN, "");
        }
        return;
    }
    const json_t *change = cli_find(json_object_get(u->applied->diff, "apps"), "id", id);
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("/muster/apps%s", encoded);
    json_auto_t *app = verb_glance(u->v->s, path, "");
    add_state_and_hosts(u, app, change);
    add_urls(u, id);
    add_external_volumes(u, app);
    add_data_places(u, app, cli_is(change, "action", "create"));
}

void verb_print_summary(struct verb *v, const struct cli_applied *applied)
{
    static const struct cli_column columns[] = {{.title = "SERVICE"},
                                                {.title = "STATE"},
                                                {.title = "HOST", .can_shrink = true},
                                                {.title = "URL"},
                                                {.title = "DATA", .can_shrink = true}};
    struct cli_session *s = v->s;
    json_auto_t *services = verb_chosen_services(v, !verb_has(v, VERB_NO_DEPS));
    json_auto_t *volumes = verb_glance(s, "/muster/volumes?app=", v->group);
    json_auto_t *jobs = cli_jobs_below(s, v->group);
    struct up_summary u = {.v = v,
                           .applied = applied,
                           .volumes = json_object_get(volumes, "volumes"),
                           .jobs = jobs};
    cli_table_init(&u.table, columns, MU_COUNT_OF(columns));
    const char *name;
    const json_t *unused;
    json_object_foreach (services, name, unused) {
        add_summary_row(&u, name);
    }
    cli_print_table(s, &u.table);
    if (u.has_new_relative_path) {
        cli_say(s, "Data in relative paths lives in volumes on the service's host, not "
                   "in this directory.");
    }
    if (s->left_watch) {
        cli_say(s, "Done. The cluster still monitors this release. Use --wait to wait "
                   "for the result.");
    } else if (applied->has_changed || verb_has(v, VERB_RECREATE) ||
               verb_has(v, VERB_RENEW)) {
        cli_say(s, "Done.");
    } else {
        cli_say(s, "Done. Nothing to change.");
    }
}
