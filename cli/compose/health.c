/* See health.h. */
#include "cli/compose/health.h"

#include "base/alloc.h"
#include "cli/apply/submission.h"
#include "cli/commands/progress.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/output/status_line.h"

struct health_wait {
    struct verb *v;
    const json_t *services; /* the keys are the names of the selected services */
    struct cli_status_line line;
    struct mu_strings failed, awaited; /* the ids, at the last look */
};

/* The list of apps does not say whether an app has a health check. */
static int look_for_check(struct cli_session *s, const char *id)
{
    json_auto_t *app = NULL;
    int status = cli_view_app(s, id, &app);
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *checks =
        json_object_get(json_object_get(app, "definition"), "healthChecks");
    return json_array_size(checks) > 0 ? CLI_LOOK_AGAIN : CLI_DONE;
}

static int look_at_service(struct health_wait *w, const json_t *row)
{
    const char *id = cli_text(row, "id");
    /* `status` may include symptoms of the version that this command has replaced. */
    const char *key =
        json_object_get(row, "status_now") != NULL ? "status_now" : "status";
    /* One running instance will do, so that a lost host holds up no pipeline. */
    bool runs = cli_integer(row, "running") > 0;
    if (cli_is(row, key, "unhealthy") || cli_is(row, key, "failing") ||
        (!runs && cli_is(row, key, "waiting"))) {
        cli_status_line_clear(&w->line);
        cli_error(w->v->s, "%s is %s: %s", cli_service_name(w->v->s, id),
                  cli_text(row, key), cli_text(row, "why"));
        return CLI_FAILED;
    }
    if (!runs) {
        return cli_is(row, key, "deploying") ? CLI_LOOK_AGAIN : CLI_DONE;
    }
    if (cli_integer(row, "healthy") >= cli_integer(row, "running")) {
        return CLI_DONE;
    }
    return look_for_check(w->v->s, id);
}

static int look_at_services(void *arg)
{
    struct health_wait *w = arg;
    json_auto_t *apps = NULL;
    int status = verb_read_apps(w->v, &apps);
    if (status != CLI_DONE) {
        return status;
    }
    size_t i;
    const json_t *row, *awaited = NULL;
    mu_strings_release(&w->awaited);
    json_array_foreach (apps, i, row) {
        const char *name = verb_service_name(w->v, cli_text(row, "id"));
        if (json_object_get(w->services, name) == NULL) {
            continue;
        }
        status = look_at_service(w, row);
        if (status == CLI_FAILED) {
            mu_strings_add(&w->failed, cli_text(row, "id"));
        } else if (status == CLI_LOOK_AGAIN) {
            awaited = row;
            mu_strings_add(&w->awaited, cli_text(row, "id"));
        } else if (status != CLI_DONE) {
            return status;
        }
    }
    if (w->failed.count > 0) {
        return CLI_FAILED;
    }
    if (awaited == NULL) {
        return CLI_DONE;
    }
    const char *why = cli_text(awaited, "why");
    mu_auto_free char *text = mu_xasprintf(
        "Waiting for %s: %s", cli_service_name(w->v->s, cli_text(awaited, "id")),
        why[0] != '\0' ? why : "it is not healthy yet");
    cli_status_line_show(&w->line, text);
    return CLI_LOOK_AGAIN;
}

int verb_await_health(struct verb *v, const char *release)
{
    json_auto_t *services = verb_chosen_services(v, !verb_has(v, VERB_NO_DEPS));
    struct health_wait w = {.v = v, .services = services};
    cli_status_line_begin(&w.line, v->s, "The services");
    int status = cli_wait(&w.line, look_at_services, &w);
    cli_status_line_clear(&w.line);
    cli_status_line_release(&w.line);
    if (status == CLI_TIMED_OUT) {
        cli_error(
            v->s,
            "Not all services are healthy yet. 'muster compose why' explains them.");
    }
    const struct mu_strings *unready = status == CLI_TIMED_OUT ? &w.awaited : &w.failed;
    for (size_t i = 0; i < unready->count; i++) {
        cli_submission_report_failure(v->s, release, unready->v[i]);
    }
    mu_strings_release(&w.failed);
    mu_strings_release(&w.awaited);
    return status;
}
