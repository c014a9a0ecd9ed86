/* See restarts.h. */
#include "cli/translate/starts/restarts.h"

#include <math.h>
#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/fields.h"
#include "cli/translate/defaults/defaults.h"
#include "cli/translate/engine/hooks.h"
#include "cli/translate/extension/schedule.h"
#include "cli/translate/values.h"

enum restart_kind { RESTART_UNWRITTEN, RESTART_NO, RESTART_ON_FAILURE, RESTART_ALWAYS };

struct restart_rule {
    enum restart_kind kind;
    const struct cmp_node *at;
    uint64_t retries; /* 0: no limit */
    const struct cmp_node *retries_at;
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
    struct restart_rule rule = {RESTART_ON_FAILURE, n, 0, n};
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
    if (count > 0 && rule.kind == RESTART_ON_FAILURE && all->is_private) {
        rule.retries = (uint64_t)count;
        rule.retries_at = attempts;
    } else if (count > 0) {
        cmp_warn(all->r, attempts,
                 "'deploy.restart_policy.max_attempts' has no effect. %s",
                 all->is_private ? "It needs 'condition: on-failure'."
                                 : "Muster always restarts a service that exits.");
    }
    return rule;
}

/* An older agent reports a stop of the engine as a failure of the program. */
static void write_limit(struct cmp_apps *all, struct cmp_app *a, struct restart_rule rule)
{
    const struct cmp_node *own = cmp_get(a->service, "x-muster");
    if (cmp_member(own, "maxRestarts") != NULL ||
        (cmp_member(own, "mayFinish") != NULL && !cmp_is(own, "mayFinish", "true"))) {
        return;
    }
    if (!CMP_KEEPS(all, a, CMP_OLD_UNLIMITED_RESTARTS,
                   .at = rule.retries > 0 ? rule.retries_at : rule.at,
                   .instead = "This service starts again whenever it fails.",
                   .correction =
                       "After a failure, it starts again only as often as its 'restart' "
                       "says. For no limit, write 'restart: on-failure'.")) {
        cmp_json_set(a->json, "maxRestarts", json_integer((json_int_t)rule.retries));
    }
}

void cmp_restarts_write(struct cmp_apps *all, struct cmp_app *a)
{
    struct restart_rule rule = rule_of(all, a);
    bool can_finish = all->is_private && !cmp_is(a->service, "deploy.mode", "global") &&
                      cmp_get(a->service, "x-muster.everyHost") == NULL &&
                      cmp_get(a->service, "x-muster.release.canary") == NULL;
    if (all->is_private && rule.kind >= RESTART_ON_FAILURE) {
        cmp_json_set(a->json, "mayEndAtStart", json_true());
    }
    if (rule.kind == RESTART_ALWAYS) {
        return;
    }
    if (can_finish) {
        cmp_json_set(a->json, "mayFinish", json_true());
        if (rule.kind == RESTART_NO || rule.retries > 0) {
            write_limit(all, a, rule);
        }
    } else if (rule.kind != RESTART_UNWRITTEN) {
        cmp_warn(all->r, rule.at,
                 "'%s: %s' has no effect. Muster restarts a service whenever it exits, "
                 "even with status 0, unless another service waits for it to complete.",
                 rule.at->key, rule.at->text);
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
    /* All versions have obeyed the number in `on-failure:N`. */
    if (rule.retries > 0 &&
        (rule.retries_at == rule.at ||
         !CMP_KEEPS(all, a, CMP_OLD_UNLIMITED_RETRIES,
                    .correction = "'max_attempts' limits its retries."))) {
        cmp_json_set(restart, "retries", cmp_json_number((double)rule.retries));
    }
    if (delay_ms > 0) {
        cmp_json_set(restart, "delaySeconds", cmp_json_number(ceil(delay_ms / 1000)));
    }
    cmp_json_set(run, "restart", restart);
}

/* ---- rerun ---- */

void cmp_rerun_write(struct cmp_apps *all, struct cmp_app *a)
{
    if (!all->is_private || a->original != NULL ||
        cmp_get(a->service, CMP_PRE_START) != NULL) {
        return;
    }
    const struct cmp_node *own = cmp_member(cmp_get(a->service, "x-muster"), "rerun");
    const json_t *value = json_object_get(a->json, "rerun");
    if (value != NULL && !json_is_boolean(value)) {
        cmp_error(all->r, own, "'rerun' must be true or false.");
    }
    bool reruns =
        own != NULL ? json_is_true(value) : !CMP_KEEPS(all, a, CMP_OLD_NO_RERUN);
    (void)json_object_del(a->json, "rerun"); /* it may be absent */
    if (reruns && !a->is_job) {
        cmp_json_set(a->json, "rerun", json_true());
    } else if (reruns) {
        /* This fails if `x-muster` has removed the labels. */
        (void)json_object_set_new(json_object_get(a->json, "labels"), CMP_LABEL_RERUN,
                                  json_string("true"));
    }
    if (a->is_job && !cmp_is_withheld(all, a) &&
        cmp_cluster_takes(
            all, CMP_MASTERS, a->service,
            "This job runs only before a release of a service that waits for it.")) {
        (void)json_array_append_new(all->out->repeatable_jobs, json_incref(a->json));
    }
}
