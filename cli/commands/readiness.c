/* See readiness.h. */
#include "cli/commands/readiness.h"

#include <muster/task.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/advice.h"
#include "cli/output/service_name.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "system/clock.h"

/* An app's status reports a failure for this long. After a restore, that is often the
 * failure for which the user has restored the data. */
enum { EARLIER_FAILURE_MS = 15 * 1000 };

struct health_wait {
    struct cli_readiness wish;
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
    struct cli_session *s = w->line.s;
    const char *id = cli_text(row, "id");
    /* `status` may include symptoms of the version that this command has replaced. */
    const char *key =
        json_object_get(row, "status_now") != NULL ? "status_now" : "status";
    /* One running instance will do, so that a lost host holds up no pipeline. */
    bool runs = cli_integer(row, "running") > 0;
    if (cli_is(row, key, "unhealthy") || cli_is(row, key, "failing") ||
        (!runs && cli_is(row, key, "waiting"))) {
        if (w->wish.has_restarted &&
            rt_clock_now_ms() - w->line.began_ms < EARLIER_FAILURE_MS) {
            return CLI_LOOK_AGAIN;
        }
        cli_status_line_clear(&w->line);
        cli_error(s, "%s is %s: %s", cli_service_name(s, id), cli_text(row, key),
                  cli_text(row, "why"));
        return CLI_FAILED;
    }
    /* A deployment would have waited for all instances, and for their ports. */
    if (cli_is(row, key, "deploying") && (!runs || w->wish.has_restarted)) {
        return CLI_LOOK_AGAIN;
    }
    if (cli_integer(row, "healthy") >= cli_integer(row, "running")) {
        return CLI_DONE;
    }
    return look_for_check(s, id);
}

static int look_at_services(void *arg)
{
    struct health_wait *w = arg;
    json_auto_t *apps = NULL;
    int status = cli_view_group(w->line.s, w->wish.group, &apps);
    if (status != CLI_DONE) {
        return status;
    }
    size_t i;
    const json_t *row, *awaited = NULL;
    mu_strings_release(&w->awaited);
    json_array_foreach (apps, i, row) {
        if (w->wish.ids != NULL &&
            json_object_get(w->wish.ids, cli_text(row, "id")) == NULL) {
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
        "Waiting for %s: %s", cli_service_name(w->line.s, cli_text(awaited, "id")),
        why[0] != '\0' ? why : "it is not healthy yet");
    cli_status_line_show(&w->line, text);
    return CLI_LOOK_AGAIN;
}

int cli_await_readiness(struct cli_session *s,
                        struct cli_readiness wish,
                        struct mu_strings *out_unready)
{
    struct health_wait w = {.wish = wish};
    cli_status_line_begin(&w.line, s, "The services");
    int status = cli_wait(&w.line, look_at_services, &w);
    cli_status_line_clear(&w.line);
    cli_status_line_release(&w.line);
    if (status == CLI_TIMED_OUT) {
        mu_auto_free char *why = cli_advice_for_app(s, "why", w.awaited.v[0]);
        cli_error(s, "Not all services are healthy yet. See '%s'.", why);
    }
    mu_strings_copy(out_unready, status == CLI_TIMED_OUT ? &w.awaited : &w.failed);
    mu_strings_release(&w.failed);
    mu_strings_release(&w.awaited);
    return status;
}

void cli_report_release_failure(struct cli_session *s,
                                const char *release,
                                const char *unready)
{
    if (release == NULL) {
        return;
    }
    mu_auto_free char *path = mu_xasprintf("/muster/releases/%s/failure", release);
    json_auto_t *report = json_pack("{s:s*}", "unready", unready);
    mu_auto_free char *body = json_dumps(report, JSON_COMPACT);
    struct cli_answer answer = {0};
    struct mu_error err;
    int rc = cli_client_call(s->client, "POST", path, body, &answer, &err);
    if (rc < 0 || answer.status >= 500) {
        cli_hint(s, "The leader has not recorded this failure, so it may list the "
                    "release as succeeded.");
    }
    mu_buf_release(&answer.body);
}

int cli_await_release_readiness(struct cli_session *s,
                                struct cli_readiness wish,
                                const char *release)
{
    struct mu_strings unready = {0};
    int status = cli_await_readiness(s, wish, &unready);
    for (size_t i = 0; i < unready.count; i++) {
        cli_report_release_failure(s, release, unready.v[i]);
    }
    mu_strings_release(&unready);
    return status;
}
