/* See holders.h. */
#include "cli/apply/holders.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/apply/outcome.h"
#include "cli/commands/progress.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/session.h"

/* Return the holder as it is before the release: it drops no volume yet. */
static json_t *early_holder(const struct cli_stack *stack, const json_t *final)
{
    const char *id = cli_text(final, "id");
    const json_t *stored = cli_find(stack->cluster.apps, "id", id);
    json_t *volume, *holder = json_deep_copy(final);
    json_t *volumes = json_object_get(json_object_get(holder, "container"), "volumes");
    json_t *host = json_object_get(stack->holder_hosts, id);
    size_t i;
    json_array_foreach (json_object_get(json_object_get(stored, "container"), "volumes"),
                        i, volume) {
        if (cli_find(volumes, "containerPath", cli_text(volume, "containerPath")) ==
            NULL) {
            (void)json_array_append(volumes, volume);
        }
    }
    if (host != NULL) {
        json_t *rules = json_pack("[[ssO]]", "hostname", "CLUSTER", host);
        (void)json_array_extend(rules,
                                json_object_get(holder, "constraints")); /* optional */
        (void)json_object_set_new(holder, "constraints", rules);
    }
    return holder;
}

/* The holders have new versions, so the release needs a new token. */
static int renew_dry_run(struct cli_applying *a, const json_t *holders)
{
    size_t i;
    const json_t *app;
    int status = cli_applying_ask_apps(a, true, NULL);
    json_array_foreach (json_object_get(a->reply.json, "apps"), i, app) {
        const char *id = cli_text(app, "id");
        const json_t *before = cli_find(json_object_get(a->diff, "apps"), "id", id);
        if (status == CLI_DONE && cli_find(holders, "id", id) == NULL &&
            strcmp(cli_text(before, "version"), cli_text(app, "version")) != 0) {
            if (cli_applying_may_start_over(a)) {
                return CLI_START_OVER;
            }
            cli_error(a->s, "Somebody has changed %s in the meantime.", id);
            cli_hint(a->s, CLI_STALE_HINT);
            status = CLI_CONFLICT;
        }
    }
    if (status == CLI_DONE) {
        (void)json_object_set(a->diff, "token", json_object_get(a->reply.json, "token"));
        free(mu_steal(&a->token));
    }
    return status;
}

int cli_holders_create(struct cli_applying *a)
{
    struct cli_session *s = a->s;
    const json_t *app;
    const struct cli_stack *stack = &a->sources.stack;
    json_auto_t *holders = json_array();
    size_t i;
    json_array_foreach (json_object_get(a->sources.stack.group, "apps"), i, app) {
        const char *id = cli_text(app, "id");
        const json_t *change = cli_find(json_object_get(a->diff, "apps"), "id", id);
        if (json_is_true(json_object_get(app, "holdsOnly")) &&
            (!cli_is(change, "action", "none") ||
             json_object_get(change, "deployment") != NULL) &&
            (cli_find(stack->folders, "app", id) != NULL ||
             json_object_get(stack->holder_hosts, id) != NULL)) {
            (void)json_array_append_new(holders, early_holder(stack, app));
        }
    }
    if (json_array_size(holders) == 0) {
        return CLI_DONE;
    }
    json_auto_t *request = json_pack("{s:O}", "definitions", holders);
    mu_auto_free char *allowed = cli_guards_query(&s->args);
    mu_auto_free char *path = mu_xasprintf("/muster/apply?force=false%s", allowed);
    int status = cli_applying_post(a, path, request, false);
    if (status == CLI_DONE && a->reply.status == 409) {
        return cli_applying_explain(a);
    }
    if (status != CLI_DONE || !cli_reply_is_good(&a->reply)) {
        return status != CLI_DONE ? status
                                  : cli_follow_change(s, &a->reply, CLI_OTHER_GOAL, NULL);
    }
    /* The next steps need the homes, also with --detach. Standard output is for the
     * result of the release. */
    const struct cli_session before = *s;
    json_auto_t *deployments = cli_outcome_deployments(a->reply.json);
    s->out = s->err;
    s->wants_json = false;
    s->has_more_steps = true;
    s->args.values = (__typeof__(s->args.values)){0};
    for (i = 0; i < before.args.values.count; i++) {
        if (before.args.values.v[i].option != CLI_DETACH) {
            MU_VEC_PUSH(&s->args.values, before.args.values.v[i]);
        }
    }
    status = cli_outcome_follow(s, deployments, false);
    s->out = before.out;
    s->wants_json = before.wants_json;
    s->has_more_steps = before.has_more_steps;
    s->left_watch = before.left_watch;
    MU_VEC_RELEASE(&s->args.values);
    s->args = before.args;
    if (status != CLI_DONE) {
        cli_hint(s, "No service is changed, because the volumes are not ready. It is "
                    "safe to repeat the command.");
    }
    return status != CLI_DONE ? status : renew_dry_run(a, holders);
}
