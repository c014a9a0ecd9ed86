/* See create.h. */
#include "cli/compose/create.h"

#include "base/alloc.h"
#include "cli/apply/apply.h"
#include "cli/apply/diff.h"
#include "cli/compose/exits.h"
#include "cli/compose/states.h"
#include "cli/compose/up.h"
#include "cli/connection/client.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/projects/requests.h"

static int check_create_options(struct verb *v)
{
    static const enum cli_option of_starts[] = {
        VERB_WAIT, VERB_ABORT_ON_EXIT, VERB_ABORT_ON_FAILURE, VERB_EXIT_CODE_FROM};
    for (size_t i = 0; i < MU_COUNT_OF(of_starts); i++) {
        if (verb_has(v, of_starts[i])) {
            cli_error(v->s, "Give --no-start or --%s, not both.",
                      cli_option_row(of_starts[i])->name);
            return CLI_USAGE;
        }
    }
    if (verb_recreates_all(v) && verb_has(v, VERB_NO_RECREATE)) {
        cli_error(v->s, "Give --no-recreate or an option that recreates, not both.");
        return CLI_USAGE;
    }
    if (cli_client_is_leader_older(v->s->client)) {
        cli_error(v->s, "The leading master is too old to create services without "
                        "starting them. Upgrade the cluster, or use 'up -d'.");
        return CLI_FAILED;
    }
    return CLI_DONE;
}

/* The keys of `out` become the ids of the services that run, and of the cron jobs whose
 * schedules are on. */
static int find_active(struct verb *v, json_t *out)
{
    size_t i;
    const json_t *row;
    json_auto_t *apps = NULL, *jobs = NULL;
    int status = verb_read_apps(v, &apps);
    json_array_foreach (apps, i, row) {
        if (cli_integer(row, "running") > 0 || !verb_app_stays_idle(row)) {
            (void)json_object_set_new(out, cli_text(row, "id"), json_true());
        }
    }
    status = status != CLI_DONE ? status : verb_read_jobs(v, &jobs);
    json_array_foreach (jobs, i, row) {
        if (json_is_true(json_object_get(json_object_get(row, "schedule"), "enabled"))) {
            (void)json_object_set_new(out, cli_text(row, "id"), json_true());
        }
    }
    return status;
}

/* Docker Compose would replace a changed container with a stopped one. No outage begins
 * here unasked, and no change is dropped in silence. */
static int check_unchanged(struct verb *v, const struct mu_strings *names)
{
    struct cli_session *s = v->s;
    struct cmp_wishes whole = v->wishes;
    struct cli_arguments args = s->args;
    /* Orphans are no change of these services. */
    s->args.values = (typeof(args.values)){0};
    for (size_t i = 0; i < args.values.count; i++) {
        if (args.values.v[i].option != CLI_PRUNE) {
            MU_VEC_PUSH(&s->args.values, args.values.v[i]);
        }
    }
    v->wishes.services = (const char *const *)names->v;
    v->wishes.service_count = names->count;
    v->wishes.skips_needs = true;
    int status = cli_diff(s);
    MU_VEC_RELEASE(&s->args.values);
    s->args = args;
    v->wishes = whole;
    if (status == CLI_DIFFERENT) {
        cli_error(s, "Nothing is changed, because this would stop a running service. "
                     "Deploy it with 'up -d', or add --force-recreate or --no-recreate.");
        return CLI_CONFLICT;
    }
    return status;
}

/* Take the services to recreate out of `active`, and check that the other chosen ones may
 * stay. Only the release stops a service, so a failed build or a guard stops none. */
static int settle_active(struct verb *v, json_t *active)
{
    const char *name;
    const json_t *unused;
    struct mu_strings names = {0};
    bool recreates = verb_recreates_all(v);
    json_auto_t *named = verb_chosen_services(v, false),
                *chosen = verb_chosen_services(v, !verb_has(v, VERB_NO_DEPS));
    json_object_foreach (chosen, name, unused) {
        const char *path = cli_text(json_object_get(v->outline, "ids"), name);
        mu_auto_free char *job = cli_job_id(path);
        const char *id = json_object_get(active, job) != NULL ? job : path;
        if (json_object_get(active, id) == NULL) {
            continue;
        }
        if (recreates && json_object_get(named, name) != NULL) {
            (void)json_object_del(active, id); /* it is there */
        } else {
            mu_strings_add(&names, name);
        }
    }
    int status = names.count > 0 && !verb_has(v, VERB_NO_RECREATE)
                     ? check_unchanged(v, &names)
                     : CLI_DONE;
    mu_strings_release(&names);
    return status;
}

static int record_unstarted(struct verb *v, json_t *replicas)
{
    const char *path;
    const json_t *count;
    json_t *services = json_array();
    json_object_foreach (replicas, path, count) {
        (void)json_array_append_new(services, json_string(path));
    }
    json_auto_t *order = json_pack("{s:s, s:o, s:O}", "action", "stop", "services",
                                   services, "replicas", replicas);
    return json_object_size(replicas) > 0 ? cli_project_order(v->s, v->group, order)
                                          : CLI_DONE;
}

int verb_create(struct verb *v)
{
    struct cli_session *s = v->s;
    json_auto_t *active = json_object(), *replicas = json_object();
    bool wants_json = s->wants_json;
    v->wishes.edit = verb_edit_for_up;
    v->wishes.arg = v;
    s->is_brief = !s->is_verbose;
    s->has_more_steps = true;
    /* Only the release prints JSON. */
    s->wants_json = false;
    s->out = s->err;
    int status = check_create_options(v);
    status = status != CLI_DONE ? status : find_active(v, active);
    status = status != CLI_DONE ? status : settle_active(v, active);
    if (status != CLI_DONE) {
        return status;
    }
    v->wishes.untouched = active;
    v->wishes.unstarted = replicas;
    v->wishes.renews_anonymous = verb_has(v, VERB_RENEW);
    s->wants_json = wants_json;
    s->out = wants_json ? v->out : s->err;
    if (verb_has(v, CLI_DRY_RUN)) {
        status = cli_diff(s);
        return status == CLI_DIFFERENT ? CLI_DONE : status;
    }
    status = cli_apply(s);
    s->wants_json = false;
    s->out = s->err;
    status = status != CLI_DONE ? status : record_unstarted(v, replicas);
    if (status == CLI_DONE) {
        cli_say(s, "Done. 'muster compose start' starts the services.");
    }
    return status;
}
