/* See changes.h. */
#include "cli/jobs/changes.h"

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/jobs/requests.h"
#include "cli/jobs/views.h"
#include "cli/people/defaults.h"
#include "cli/session.h"

/* People try a command with `job run` first, so such a job is not in the way. */
static int check_id_is_free(struct cli_session *s, const char *id, const char *path)
{
    struct cli_reply r;
    int status = cli_ask(s, "GET", path, NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r) && r.status != 404) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE && cli_reply_is_good(&r) &&
               !json_is_true(json_object_get(r.json, "once"))) {
        cli_error(s, "The job %s exists already. Use --replace, or another --name.", id);
        status = CLI_CONFLICT;
    }
    cli_reply_release(&r);
    return status;
}

/* The app may be created later, but more often its name is mistyped. */
static void warn_of_missing_app(struct cli_session *s)
{
    const char *like = cli_value(&s->args, CLI_LIKE);
    mu_auto_free char *id = like != NULL ? cli_app_id(like) : NULL;
    json_auto_t *app = NULL;
    if (like != NULL && cli_view_app(s, id, &app) == CLI_NOT_FOUND) {
        cli_hint(s, "The runs of this job wait until that app exists.");
    }
}

int cli_job_create(struct cli_session *s)
{
    json_auto_t *job = NULL;
    struct mu_error err;
    if (cli_definition_of_job(&s->args, &job, &err) < 0) {
        cli_error(s, "%s", err.text);
        return CLI_USAGE;
    }
    const char *id = cli_text(job, "id");
    mu_auto_free char *path = cli_job_path(id, NULL, "");
    struct cli_reply r = {0};
    int status =
        cli_has(&s->args, CLI_REPLACE) ? CLI_DONE : check_id_is_free(s, id, path);
    status = status != CLI_DONE ? status : cli_fit_to_role(s, job, false);
    status = status == CLI_DONE ? cli_ask(s, "PUT", path, job, &r) : status;
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        cli_job_name_options(&r);
        status = cli_job_explain(s, id, &r);
    } else if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_incref(r.json));
    } else if (status == CLI_DONE) {
        cli_job_warn(s, r.json);
        cli_say(s, "The job %s is stored. 'muster job start %s' runs it now.", id, id);
        cli_say_job_times(s, r.json);
        warn_of_missing_app(s);
    }
    cli_reply_release(&r);
    return status;
}

int cli_job_delete(struct cli_session *s)
{
    bool forces = cli_has(&s->args, CLI_FORCE_RUNS);
    json_auto_t *deleted = json_array();
    int status = CLI_DONE;
    for (size_t i = 0; i < s->args.words.count && status == CLI_DONE; i++) {
        mu_auto_free char *id = cli_job_id(s->args.words.v[i]);
        json_auto_t *answer = NULL;
        status = cli_job_ask(s, "DELETE", id, NULL, forces ? "?force=true" : "", &answer);
        if (status == CLI_DONE) {
            (void)json_array_append_new(deleted, json_string(id));
        }
        if (status == CLI_DONE && !s->wants_json) {
            cli_say(s, "The job %s is deleted.", id);
        }
    }
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:O}", "deleted", deleted));
    }
    return status;
}
