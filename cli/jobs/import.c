/* See import.h. */
#include "cli/jobs/import.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/job_transfer.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/connect.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/jobs/foreign.h"
#include "cli/jobs/requests.h"
#include "cli/session.h"
#include "system/clock.h"

#define MOVING_LABEL "MUSTER_MOVING"

static const struct {
    const char *name, *base, *list;
} schedulers[] = {
    [CLI_METRONOME] = {"Metronome", "/v1/jobs", "/v1/jobs?embed=schedules"},
    [CLI_CHRONOS_3] = {"Chronos", "/v1/scheduler", "/v1/scheduler/jobs"},
    [CLI_CHRONOS_2] = {"Chronos", "/scheduler", "/scheduler/jobs"},
};

/* The jobs are those of foreign.h. The plan adds "action": create, replace, keep, same or
 * refuse, and "move": true if the schedule changes sides. */
struct job_import {
    struct cli_session *s;
    struct cli_other_cluster *other;
    enum cli_scheduler from;
    const char *name; /* of the scheduler */
    bool moves, is_back;
    json_t *all, *jobs; /* `jobs` has those that --group selects */
    json_t *present;    /* id -> definition in Muster */
    struct cli_job_plan plan;
};

static json_t *first_schedule(const json_t *definition)
{
    return json_array_get(json_object_get(definition, "schedules"), 0);
}

static bool is_enabled(const json_t *object)
{
    return json_is_true(json_object_get(object, "enabled"));
}

static bool is_marked(const json_t *definition)
{
    return json_object_get(json_object_get(definition, "labels"), MOVING_LABEL) != NULL;
}

static void set_state(json_t *definition, bool enables, bool marks)
{
    (void)json_object_set_new(first_schedule(definition), "enabled",
                              json_boolean(enables));
    (void)json_object_del(first_schedule(definition), "nextRunAt"); /* it may be absent */
    if (marks && json_object_get(definition, "labels") == NULL) {
        (void)json_object_set_new(definition, "labels", json_object());
    }
    if (marks) {
        (void)json_object_set_new(json_object_get(definition, "labels"), MOVING_LABEL,
                                  json_string("true"));
    } else {
        (void)json_object_del(json_object_get(definition, "labels"), MOVING_LABEL);
    }
}

/* ---- the two switches of a schedule ---- */

static int ask_other(const struct job_import *m,
                     const char *method,
                     const char *path,
                     const json_t *body,
                     struct cli_reply *out)
{
    cli_other_switch(m->s, m->other);
    int status = cli_ask(m->s, method, path, body, out);
    cli_other_switch(m->s, m->other);
    return status;
}

/* Like ask_other(), but a refusal is an error. */
static int demand_of_other(const struct job_import *m,
                           const char *method,
                           const char *path,
                           const json_t *body,
                           json_t **out)
{
    struct cli_reply r;
    int status = ask_other(m, method, path, body, &r);
    if (status == CLI_DONE && (r.status < 200 || r.status >= 300)) {
        cli_error(m->s, "%s responds to %s %s with status %ld. %s", m->name, method, path,
                  r.status,
                  r.status / 100 == 3 ? "Name its leader." : cli_text(r.json, "message"));
        status = CLI_FAILED;
    }
    *out = r.json;
    return status;
}

/* Read what holds the switch: Metronome's schedule, or Chronos' whole job. Chronos
 * rewrites a job at each run, so an older copy would set its schedule back. */
static int
read_switch(const struct job_import *m, const char *name, json_t **out, bool *out_is_on)
{
    bool is_metronome = m->from == CLI_METRONOME;
    mu_auto_free char *encoded = cli_encode(name);
    mu_auto_free char *path =
        mu_xasprintf(is_metronome ? "%s/%s/schedules" : "%s/jobs/search?name=%s",
                     schedulers[m->from].base, encoded);
    json_auto_t *list = NULL;
    int status = demand_of_other(m, "GET", path, NULL, &list);
    json_t *found = is_metronome ? json_array_get(list, 0) : cli_find(list, "name", name);
    if (status == CLI_DONE && found == NULL) {
        cli_error(m->s, "%s has lost the schedule of '%s' meanwhile.", m->name, name);
        return CLI_FAILED;
    }
    if (status == CLI_DONE) {
        *out = json_incref(found);
        *out_is_on = is_metronome ? !json_is_false(json_object_get(found, "enabled"))
                                  : !json_is_true(json_object_get(found, "disabled"));
    }
    return status;
}

static int switch_there(const struct job_import *m, const char *name, bool enables)
{
    bool is_metronome = m->from == CLI_METRONOME, is_on = false;
    json_auto_t *body = NULL, *answer = NULL, *after = NULL;
    int status = read_switch(m, name, &body, &is_on);
    if (status != CLI_DONE || is_on == enables) {
        return status;
    }
    mu_auto_free char *job = cli_encode(name);
    mu_auto_free char *schedule = cli_encode(cli_text(body, "id"));
    mu_auto_free char *path =
        is_metronome ? mu_xasprintf("/v1/jobs/%s/schedules/%s", job, schedule)
                     : mu_xasprintf("%s/iso8601", schedulers[m->from].base);
    (void)json_object_del(body, "nextRunAt"); /* only Metronome has it */
    (void)json_object_set_new(body, is_metronome ? "enabled" : "disabled",
                              json_boolean(enables == is_metronome));
    status = demand_of_other(m, is_metronome ? "PUT" : "POST", path, body, &answer);
    status = status == CLI_DONE ? read_switch(m, name, &after, &is_on) : status;
    if (status == CLI_DONE && is_on != enables) {
        cli_error(m->s, "%s has accepted the change of '%s', but has not made it.",
                  m->name, name);
        return CLI_FAILED;
    }
    return status;
}

static int switch_here(struct cli_session *s, const char *id, bool enables, bool marks)
{
    json_auto_t *job = NULL;
    struct cli_reply r = {0};
    mu_auto_free char *path = cli_job_path(id, NULL, "");
    int status = cli_job_ask(s, "GET", id, NULL, "", &job);
    if (status == CLI_DONE) {
        set_state(json_object_get(job, "definition"), enables, marks);
        status = cli_ask(s, "PUT", path, json_object_get(job, "definition"), &r);
    }
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_job_explain(s, id, &r);
    }
    cli_reply_release(&r);
    return status;
}

static int move_schedule(const struct job_import *m, const json_t *job)
{
    const char *id = cli_text(job, "id");
    int status = switch_here(m->s, id, false, true);
    status =
        status == CLI_DONE ? switch_there(m, cli_text(job, "name"), m->is_back) : status;
    status = status == CLI_DONE ? switch_here(m->s, id, !m->is_back, false) : status;
    if (status != CLI_DONE) {
        cli_hint(m->s,
                 "The schedule of %s may be disabled in both schedulers now. Repeat the "
                 "command.",
                 id);
    } else if (!m->s->wants_json) {
        cli_say(m->s, "The schedule of %s has moved to %s.", id,
                m->is_back ? m->name : "Muster");
    }
    return status;
}

/* ---- the plan ---- */

static bool is_in_job_group(const char *id, const char *text)
{
    mu_auto_free char *group = cli_job_id(text);
    size_t len = strlen(group);
    /* An empty value, as from a script's unset variable, selects nothing. */
    return strcmp(text, "/") == 0 || (len > 0 && strncmp(id, group, len) == 0 &&
                                      (id[len] == '\0' || id[len] == '.'));
}

static int select_jobs(struct job_import *m)
{
    const struct cli_arguments *args = &m->s->args;
    json_auto_t *chosen = json_object();
    size_t i;
    json_t *job;
    for (size_t k = 0; k < args->values.count; k++) {
        const struct cli_option_value *v = &args->values.v[k];
        bool is_found = v->option != CLI_GROUP;
        json_array_foreach (m->all, i, job) {
            if (v->option == CLI_GROUP && is_in_job_group(cli_text(job, "id"), v->text)) {
                is_found = true;
                (void)json_object_set_new(chosen, cli_text(job, "name"), json_true());
            }
        }
        if (!is_found) {
            cli_error(m->s, "--group: there is no group or job '%s' to import.", v->text);
            return CLI_NOT_FOUND;
        }
    }
    json_array_foreach (m->all, i, job) {
        if (!cli_has(args, CLI_GROUP) ||
            json_object_get(chosen, cli_text(job, "name")) != NULL) {
            (void)json_array_append(m->jobs, job);
        } else {
            (void)json_object_set_new(job, "obstacle",
                                      json_string("--group leaves it out."));
        }
    }
    return CLI_DONE;
}

static int read_present_jobs(struct job_import *m)
{
    struct cli_reply r;
    size_t i;
    json_t *job;
    int status = cli_ask(m->s, "GET", "/muster/jobs", NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_job_explain(m->s, "", &r);
    }
    json_array_foreach (json_object_get(r.json, "jobs"), i, job) {
        (void)json_object_set(m->present, cli_text(job, "id"),
                              json_object_get(job, "definition"));
    }
    cli_reply_release(&r);
    return status;
}

/* Record the master's verdict on a job that it has seen. */
static void take_verdict(json_t *job, const json_t *row, const json_t *warnings)
{
    mu_auto_free char *id = cli_job_id(cli_text(job, "id"));
    size_t i;
    json_t *one;
    (void)json_object_set(job, "action", json_object_get(row, "action"));
    if (cli_is(row, "action", "refuse")) {
        (void)json_object_set(job, "refusal", json_object_get(row, "reason"));
    } else if (cli_is(row, "action", "keep")) {
        /* The user may have mended the job here, or it is another job of the same name.
         */
        (void)json_object_set_new(
            job, "obstacle",
            json_string("Muster has another definition. --replace replaces it."));
    }
    json_array_foreach (warnings, i, one) {
        mu_auto_free char *of = cli_job_id(cli_text(one, "id"));
        if (strcmp(of, id) == 0) {
            (void)json_array_append(json_object_get(job, "notes"),
                                    json_object_get(one, "message"));
        }
    }
}

static int compare_jobs(struct job_import *m)
{
    json_auto_t *listed = json_array(), *warnings = json_array();
    size_t i;
    json_t *job;
    json_array_foreach (m->jobs, i, job) {
        json_t *definition = json_object_get(job, "definition");
        const json_t *old = json_object_get(m->present, cli_text(job, "id"));
        /* Only a move changes which scheduler starts a job. */
        if (first_schedule(definition) != NULL) {
            set_state(definition, is_enabled(first_schedule(old)), is_marked(old));
        }
        if (json_object_get(job, "refusal") == NULL) {
            (void)json_array_append_new(listed, json_pack("{s:O}", "job", definition));
        }
    }
    int status = cli_job_plan_make(m->s, listed, warnings, &m->plan);
    json_array_foreach (m->jobs, i, job) {
        if (json_object_get(job, "refusal") != NULL) {
            (void)json_object_set_new(job, "action", json_string("refuse"));
        } else {
            take_verdict(job, cli_find(m->plan.rows, "id", cli_text(job, "id")),
                         warnings);
        }
    }
    cli_foreign_keep_together(m->all);
    return status;
}

/* Mark the schedules that change sides, and return their number. */
static size_t choose_moves(const struct job_import *m)
{
    size_t i, count = 0;
    json_t *job;
    json_array_foreach (m->jobs, i, job) {
        const json_t *old = json_object_get(m->present, cli_text(job, "id"));
        bool is_here = is_enabled(first_schedule(old));
        bool can = json_object_get(job, "refusal") == NULL &&
                   first_schedule(json_object_get(job, "definition")) != NULL &&
                   (m->is_back || json_object_get(job, "obstacle") == NULL);
        if (m->moves && can &&
            (is_marked(old) || (m->is_back ? is_here : is_enabled(job)))) {
            (void)json_object_set_new(job, "move", json_true());
            count++;
        } else if (is_here && is_enabled(job) &&
                   json_object_get(job, "refusal") == NULL) {
            (void)json_array_append_new(
                json_object_get(job, "notes"),
                json_string(
                    "Its schedule is enabled in both schedulers, so it runs twice."));
        }
    }
    return count;
}

static void say_foreign_job(const struct job_import *m, const json_t *job)
{
    const char *refusal = cli_text(job, "refusal"), *obstacle = cli_text(job, "obstacle");
    size_t i;
    json_t *note;
    if (refusal[0] != '\0') {
        cli_say(m->s, "  %-8s %s: %s", "refuse", cli_text(job, "name"), refusal);
        return;
    }
    cli_say(m->s, "  %-8s %s%s", cli_text(job, "action"), cli_text(job, "id"),
            json_object_get(job, "move") != NULL ? ", and move its schedule" : "");
    if (obstacle[0] != '\0') {
        cli_say(m->s, "  %-8s   Does not move: %s", "", obstacle);
    }
    json_array_foreach (json_object_get(job, "notes"), i, note) {
        cli_say(m->s, "  %-8s   %s", "", json_string_value(note));
    }
}

static void say_job_import(const struct job_import *m)
{
    size_t i;
    json_t *job;
    json_array_foreach (m->jobs, i, job) {
        if (!m->is_back) {
            say_foreign_job(m, job);
        } else if (json_object_get(job, "move") != NULL) {
            cli_say(m->s, "  %-8s %s", "move", cli_text(job, "id"));
        }
    }
    if (m->is_back) {
        cli_say(
            m->s,
            "%s runs its own definitions. Changes that were made here do not move back.",
            m->name);
        if (m->from == CLI_CHRONOS_3) {
            cli_say(m->s, "Chronos 3 at once runs each job that was due since its move, "
                          "although Muster has run it.");
        }
        return;
    }
    cli_say(m->s, "What Muster does differently from %s:", m->name);
    for (const char *const *note = cli_foreign_notes(m->from); *note != NULL; note++) {
        cli_say(m->s, "  %s", *note);
    }
    if (!m->moves) {
        cli_say(m->s,
                "New schedules are disabled, because %s still runs them. Try a job with "
                "'muster job start'. "
                "Then repeat this command with --move, which disables each schedule "
                "there and enables it here.",
                m->name);
    }
}

static void print_job_import(const struct job_import *m)
{
    json_t *notes = json_array();
    for (const char *const *note = cli_foreign_notes(m->from); *note != NULL; note++) {
        (void)json_array_append_new(notes, json_string(*note));
    }
    cli_print_json(m->s, json_pack("{s:s, s:O, s:o}", "from", m->name, "jobs", m->jobs,
                                   "notes", notes));
}

/* ---- the command ---- */

static int carry_out(const struct job_import *m)
{
    struct cli_session *s = m->s;
    if (!cli_has(&s->args, CLI_YES) &&
        !cli_confirm(s, m->is_back ? "Move this back?" : "Import this?")) {
        cli_error(s, "Nothing has changed.");
        return CLI_FAILED;
    }
    int status = cli_job_plan_store(s, &m->plan);
    if (status == CLI_DONE && !m->is_back && !s->wants_json) {
        cli_say(s, "The jobs are stored.");
    }
    for (size_t i = 0; i < json_array_size(m->jobs) && status == CLI_DONE; i++) {
        const json_t *job = json_array_get(m->jobs, i);
        status = json_object_get(job, "move") != NULL ? move_schedule(m, job) : CLI_DONE;
    }
    return status;
}

/* A script must learn that something is missing, although the rest has been imported. */
static bool is_import_partial(const struct job_import *m)
{
    size_t i;
    json_t *job;
    bool is = false;
    json_array_foreach (m->jobs, i, job) {
        is = is || json_object_get(job, "refusal") != NULL ||
             (json_object_get(job, "obstacle") != NULL &&
              (m->moves || !cli_is(job, "action", "keep")));
    }
    return is && !m->is_back;
}

static int import_jobs(struct job_import *m)
{
    struct cli_session *s = m->s;
    int status = select_jobs(m);
    status = status == CLI_DONE ? read_present_jobs(m) : status;
    status = status == CLI_DONE && !m->is_back ? compare_jobs(m) : status;
    if (status != CLI_DONE) {
        return status;
    }
    bool has_work = choose_moves(m) > 0 || cli_job_plan_has(&m->plan, "create") ||
                    cli_job_plan_has(&m->plan, "replace");
    if (s->wants_json) {
        print_job_import(m);
    } else {
        say_job_import(m);
    }
    if (has_work && !cli_has(&s->args, CLI_DRY_RUN)) {
        status = carry_out(m);
    } else if (!s->wants_json) {
        cli_say(s, has_work     ? "Nothing has changed yet: this was a dry run."
                   : m->is_back ? "There is nothing to move back."
                                : "There is nothing to import.");
    }
    return status == CLI_DONE && is_import_partial(m) ? CLI_FAILED : status;
}

bool cli_import_foreign_jobs(struct cli_session *s,
                             struct cli_other_cluster *other,
                             int *out_status)
{
    struct job_import m = {
        .s = s, .other = other, .is_back = cli_has(&s->args, CLI_MOVE_BACK)};
    m.moves = m.is_back || cli_has(&s->args, CLI_MOVE);
    int status = CLI_DONE;
    for (size_t i = 0; i < MU_COUNT_OF(schedulers) && m.all == NULL && status == CLI_DONE;
         i++) {
        struct cli_reply r;
        m.from = (enum cli_scheduler)i;
        m.name = schedulers[i].name;
        status = ask_other(&m, "GET", schedulers[i].list, NULL, &r);
        if (status == CLI_DONE && cli_reply_is_good(&r) && json_is_array(r.json)) {
            m.all = cli_foreign_jobs(m.from, r.json, rt_clock_wall_ms());
        } else if (status == CLI_DONE && r.status > 400 && r.status != 404 &&
                   r.status != 405) {
            cli_error(s, "The other scheduler responds to GET %s with status %ld.%s",
                      schedulers[i].list, r.status,
                      r.status == 401 ? " Write USER:PASSWORD@ into its address." : "");
            status = CLI_FAILED;
        }
        cli_reply_release(&r);
    }
    if (m.all == NULL) {
        *out_status = status;
        return status != CLI_DONE;
    }
    if (cli_has(&s->args, CLI_SETTLE) || cli_has(&s->args, CLI_TIMEOUT) ||
        cli_has(&s->args, CLI_FORCE)) {
        cli_hint(
            s,
            "--settle, --timeout and --force are for apps, and have no effect on jobs.");
    }
    m.jobs = json_array();
    m.present = json_object();
    *out_status = import_jobs(&m);
    cli_job_plan_release(&m.plan);
    json_decref(m.all);
    json_decref(m.jobs);
    json_decref(m.present);
    return true;
}
