/* See restarts.h. */
#include "cli/translate/starts/restarts.h"

#include <math.h>
#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/fields.h"
#include "cli/translate/engine/hooks.h"
#include "cli/translate/extension/schedule.h"
#include "cli/translate/kept_defaults.h"
#include "cli/translate/postponed.h"
#include "cli/translate/values.h"

enum restart_kind { RESTART_UNWRITTEN, RESTART_NO, RESTART_ON_FAILURE, RESTART_ALWAYS };

struct restart_rule {
    enum restart_kind kind;
    const struct cmp_node *at;
    uint64_t retries; /* 0: no limit */
};

/* Docker Compose takes the words of both keys in either place. */
static struct restart_rule parse_rule(struct cmp_run *r, const struct cmp_node *n)
{
    static const struct {
        const char *word;
        enum restart_kind kind;
    } words[] = {{"", RESTART_UNWRITTEN},
                 {"no", RESTART_NO},
                 {"none", RESTART_NO},
                 {"false", RESTART_NO},
                 {"always", RESTART_ALWAYS},
                 {"any", RESTART_ALWAYS},
                 {"unless-stopped", RESTART_ALWAYS},
                 {"on-failure", RESTART_ON_FAILURE}};
    for (size_t i = 0; i < MU_COUNT_OF(words); i++) {
        if (strcmp(n != NULL ? n->text : "", words[i].word) == 0) {
            return (struct restart_rule){.kind = words[i].kind, .at = n};
        }
    }
    struct restart_rule rule = {RESTART_ON_FAILURE, n, 0};
    if (!cmp_begins(n->text, "on-failure:") ||
        mu_parse_u64(n->text + strlen("on-failure:"), &rule.retries, NULL) < 0 ||
        rule.retries > INT32_MAX) {
        cmp_error(r, n,
                  "'%s: %s' does not exist. Write \"no\", always, unless-stopped, "
                  "on-failure or on-failure:NUMBER.",
                  n->key, n->text);
        return (struct restart_rule){0};
    }
    return rule;
}

static struct restart_rule rule_of(struct cmp_apps *all, const struct cmp_app *a)
{
    const struct cmp_node *policy = cmp_get(a->service, "deploy.restart_policy"),
                          *condition = cmp_get(policy, "condition"),
                          *attempts = cmp_get(policy, "max_attempts");
    struct restart_rule rule = parse_rule(
        all->r, condition != NULL ? condition : cmp_get(a->service, "restart"));
    double count = fmin(cmp_number(policy, "max_attempts", 0), INT32_MAX);
    if (count > 0 && rule.kind == RESTART_ON_FAILURE) {
        rule.retries = (uint64_t)count;
    } else if (count > 0) {
        cmp_warn(all->r, attempts,
                 "'deploy.restart_policy.max_attempts' has no effect. It needs "
                 "'condition: on-failure'.");
    }
    return rule;
}

static void write_limit(struct cmp_app *a, struct restart_rule rule)
{
    const struct cmp_node *own = cmp_get(a->service, "x-muster");
    if (cmp_member(own, "maxRestarts") != NULL ||
        (cmp_member(own, "mayFinish") != NULL && !cmp_is(own, "mayFinish", "true"))) {
        return;
    }
    cmp_json_set(a->json, "maxRestarts", json_integer((json_int_t)rule.retries));
}

void cmp_restarts_write(struct cmp_apps *all, struct cmp_app *a)
{
    struct restart_rule rule = rule_of(all, a);
    bool can_finish = !cmp_is(a->service, "deploy.mode", "global") &&
                      cmp_get(a->service, "x-muster.everyHost") == NULL &&
                      cmp_get(a->service, "x-muster.release.canary") == NULL;
    if (rule.kind >= RESTART_ON_FAILURE) {
        cmp_json_set(a->json, "mayEndAtStart", json_true());
    }
    if (rule.kind == RESTART_ALWAYS) {
        return;
    }
    if (can_finish) {
        cmp_json_set(a->json, "mayFinish", json_true());
        if (rule.kind == RESTART_NO || rule.retries > 0) {
            write_limit(a, rule);
        }
        if (rule.kind == RESTART_UNWRITTEN) {
            cmp_kept_guard(all, a, CMP_KEPT_ENDLESS_RESTARTS, NULL);
            a->lacks_restart = true;
        }
    } else if (rule.kind != RESTART_UNWRITTEN) {
        cmp_warn(all->r, rule.at,
                 "'%s: %s' has no effect. Muster restarts a service whenever it exits, "
                 "even with status 0, unless another service waits for it to complete.",
                 rule.at->key, rule.at->text);
    }
}

void cmp_restarts_describe(struct cmp_apps *all, const struct cmp_app *a, json_t *out)
{
    /* `x-muster` may have set a policy. A leader of 0.6.0 restarts every worker, and
     * would warn of the field. */
    if (a->lacks_restart && json_is_true(json_object_get(a->json, "mayFinish")) &&
        cmp_restarts_by_old_default(a->json) && !all->cluster->is_leader_older) {
        cmp_json_set(out, "restartsOnlyAsServer", json_true());
        cmp_kept_guard(all, a, CMP_KEPT_WORKER_RESTARTS, NULL);
    }
}

void cmp_retries_write(struct cmp_apps *all, const struct cmp_app *a, json_t *run)
{
    struct restart_rule rule = rule_of(all, a);
    if (rule.kind == RESTART_ALWAYS && cmp_is_scheduled(a)) {
        cmp_error(all->r, rule.at,
                  "The cron job '%s' cannot have '%s: %s'. Write restart: \"no\", or "
                  "on-failure:3 to retry a failed run.",
                  a->service->key, rule.at->key, rule.at->text);
    } else if (rule.kind == RESTART_ALWAYS) {
        cmp_error(all->r, rule.at,
                  "Another service waits for '%s' to complete, so it cannot have '%s: "
                  "%s'. Write restart: \"no\".",
                  a->service->key, rule.at->key, rule.at->text);
    }
    if (rule.kind != RESTART_ON_FAILURE) {
        return;
    }
    json_t *restart = json_pack("{ss}", "policy", "ON_FAILURE");
    double delay_ms = cmp_number(a->service, "deploy.restart_policy.delay", 0);
    if (rule.retries > 0) {
        cmp_json_set(restart, "retries", cmp_json_number((double)rule.retries));
    }
    if (delay_ms > 0) {
        cmp_json_set(restart, "delaySeconds", cmp_json_number(ceil(delay_ms / 1000)));
    }
    cmp_json_set(run, "restart", restart);
}

/* ---- rerun ---- */

/* A cron job that no service waits for runs only on its schedule. */
static bool may_run_at_deploy(const struct cmp_apps *all, const struct cmp_app *a)
{
    if (!a->is_job) {
        return cli_integer(a->json, "instances") > 0;
    }
    bool is_awaited = false;
    for (size_t i = 0; i < all->count; i++) {
        is_awaited |= all->v[i].needs[a - all->v];
    }
    return is_awaited;
}

static void
guard_reruns(struct cmp_apps *all, const struct cmp_app *a, const struct cmp_node *own)
{
    if (!may_run_at_deploy(all, a) || cmp_is(a->service, "x-muster.rerun", "true")) {
        return;
    }
    if (own == NULL) {
        cmp_kept_guard(all, a, CMP_KEPT_NO_RERUN, NULL);
    }
    if (!a->is_job) {
        cmp_kept_guard(all, a, CMP_KEPT_ANY, NULL);
    }
}

void cmp_rerun_write(struct cmp_apps *all, struct cmp_app *a)
{
    if (a->original != NULL || cmp_get(a->service, CMP_PRE_START) != NULL) {
        return;
    }
    const struct cmp_node *own = cmp_member(cmp_get(a->service, "x-muster"), "rerun");
    const json_t *value = json_object_get(a->json, "rerun");
    if (value != NULL && !json_is_boolean(value)) {
        cmp_error(all->r, own, "'rerun' must be true or false.");
    }
    guard_reruns(all, a, own);
    bool reruns = own == NULL || json_is_true(value);
    (void)json_object_del(a->json, "rerun"); /* it may be absent */
    if (reruns && !a->is_job) {
        cmp_json_set(a->json, "rerun", json_true());
    } else if (reruns) {
        /* This fails if `x-muster` has removed the labels. */
        (void)json_object_set_new(json_object_get(a->json, "labels"), CMP_LABEL_RERUN,
                                  json_string("true"));
    }
    if (a->is_job && !cmp_is_withheld(all, a)) {
        (void)json_array_append_new(all->out->repeatable_jobs, json_incref(a->json));
    }
}
