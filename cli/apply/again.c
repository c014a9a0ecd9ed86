/* See again.h. */
#include "cli/apply/again.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "cli/translate/starts/restarts.h"

static bool lists_value(const json_t *list, const json_t *value)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), value)) {
            return true;
        }
    }
    return false;
}

/* Other members may change with an upgrade of Muster, which must run no migration. */
bool cli_again_has_other_work(const struct cli_stack *stack, const json_t *row)
{
    static const char *const members[] = {
        "run.docker.image", "run.args",  "run.cmd",
        "run.env",          "run.files", "labels.MUSTER_COMPOSE_FILES_"};
    size_t i;
    const json_t *change;
    json_array_foreach (json_object_get(row, "changes"), i, change) {
        if (cli_is(change, "member", "run.docker.pinnedImage") &&
            json_object_get(stack->adopted_jobs, cli_text(row, "id")) == NULL) {
            return true;
        }
        for (size_t k = 0; k < MU_COUNT_OF(members); k++) {
            if (cmp_begins(cli_text(change, "member"), members[k])) {
                return true;
            }
        }
    }
    return cli_is(row, "action", "create");
}

static bool gets_new_secret(const json_t *job, const json_t *secrets)
{
    size_t i;
    const json_t *file;
    json_array_foreach (json_object_get(json_object_get(job, "run"), "files"), i, file) {
        if (lists_value(secrets, json_object_get(file, "secret"))) {
            return true;
        }
    }
    const char *key;
    const json_t *entry;
    json_object_foreach (json_object_get(json_object_get(job, "run"), "secrets"), key,
                         entry) {
        if (lists_value(secrets, json_object_get(entry, "source"))) {
            return true;
        }
    }
    return false;
}

/* A repeated command follows the deployment of the first one. */
static bool is_under_way(const json_t *app)
{
    return cli_is(app, "action", "none") && json_object_get(app, "deployment") != NULL;
}

static bool
is_job_due(const struct cli_dry_runs *runs, const json_t *job, bool with_reruns)
{
    const json_t *id = json_object_get(job, "id");
    bool reruns = with_reruns && json_object_get(json_object_get(job, "labels"),
                                                 CMP_LABEL_RERUN) != NULL;
    bool has_stored_app = false;
    size_t i;
    const json_t *app;
    json_array_foreach (json_object_get(runs->diff, "apps"), i, app) {
        if (lists_value(json_object_get(app, "before"), id) &&
            cli_integer(app, "instances") > 0) {
            reruns = reruns && !is_under_way(app);
            has_stored_app = has_stored_app || !cli_is(app, "action", "create");
        }
    }
    return has_stored_app &&
           (reruns || lists_value(runs->owed, id) ||
            gets_new_secret(job, runs->secrets) ||
            cli_again_has_other_work(runs->stack,
                                     cli_find(json_object_get(runs->job_diff, "jobs"),
                                              "id", json_string_value(id))));
}

json_t *cli_again_choose(const struct cli_dry_runs *runs, bool with_reruns)
{
    size_t i;
    json_t *one, *again = json_array();
    json_array_foreach (runs->stack->repeatable_jobs, i, one) {
        if (is_job_due(runs, one, with_reruns)) {
            (void)json_array_append(again, json_object_get(one, "id"));
        }
    }
    json_array_foreach (json_object_get(runs->diff, "apps"), i, one) {
        if (with_reruns && json_is_true(json_object_get(one, "runsAgain")) &&
            !is_under_way(one)) {
            (void)json_array_append(again, json_object_get(one, "id"));
        }
    }
    return again;
}

void cli_again_mark(json_t *diff, const json_t *again)
{
    size_t i, k;
    json_t *app, *job;
    json_array_foreach (json_object_get(diff, "apps"), i, app) {
        json_array_foreach (json_object_get(app, "before"), k, job) {
            if (lists_value(again, job)) {
                cmp_json_add(app, "repeats", json_incref(job));
            }
        }
    }
}

static void report_optional_jobs(struct cli_session *s, const json_t *app)
{
    size_t i;
    const json_t *entry;
    json_array_foreach (json_object_get(app, "dependsOn"), i, entry) {
        const char *id = cli_text(entry, "job");
        if (json_object_get(entry, "app") != NULL) {
            continue;
        }
        struct cli_reply r;
        mu_auto_free char *path = mu_xasprintf("/muster/jobs/%s", id);
        (void)cli_ask(s, "GET", path, NULL, &r); /* it only adds a warning */
        if (cli_is(json_object_get(r.json, "lastRun"), "status", "FAILED")) {
            const char *name = cli_service_name(s, id);
            mu_auto_free char *logs =
                name != id
                    ? mu_xasprintf("muster compose -p %s logs %s", s->project + 1, name)
                    : mu_xasprintf("muster job logs %s", id);
            cli_hint(
                s,
                "Warning: The job %s has failed, and %s continues without it. See '%s'.",
                name, cli_service_name(s, cli_text(app, "id")), logs);
        }
        cli_reply_release(&r);
    }
}

char *cli_route_listing_apps(const json_t *apps)
{
    const char *first = cli_text(json_array_get(apps, 0), "id");
    const char *end = first[0] != '\0' ? strchr(first + 1, '/') : NULL;
    size_t i, len = end != NULL ? (size_t)(end - first) : 0;
    const json_t *app;
    json_array_foreach (apps, i, app) {
        if (strncmp(cli_text(app, "id"), first, len + 1) != 0) {
            len = 0;
        }
    }
    mu_auto_free char *group = mu_xstrndup(first, len);
    mu_auto_free char *encoded = cli_encode(group);
    return mu_xasprintf("/muster/apps%s%s", len > 0 ? "?group=" : "", encoded);
}

void cli_again_report(struct cli_session *s, const struct cli_dry_runs *runs)
{
    struct cli_reply r;
    size_t i;
    const json_t *row;
    mu_auto_free char *path = cli_route_listing_apps(json_object_get(runs->diff, "apps"));
    (void)cli_ask(s, "GET", path, NULL, &r); /* it only adds a warning */
    json_array_foreach (json_object_get(r.json, "apps"), i, row) {
        const char *id = cli_text(row, "id");
        /* A symptom may be that of the version which this command has replaced. */
        const char *status = cli_text(
            row, json_object_get(row, "status_now") != NULL ? "status_now" : "status");
        const json_t *own =
            strcmp(status, "unhealthy") == 0 || strcmp(status, "failing") == 0
                ? cli_find(json_object_get(runs->diff, "apps"), "id", id)
                : NULL;
        if (own != NULL && !cli_is(own, "action", "unlisted")) {
            cli_hint(s, "Warning: %s is %s: %s", cli_service_name(s, id), status,
                     cli_text(row, "why"));
        }
    }
    cli_reply_release(&r);
    json_array_foreach (json_object_get(runs->stack->group, "apps"), i, row) {
        report_optional_jobs(s, row);
    }
}
