/* See images.h. */
#include "cli/verbs/images.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/compose/compose.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/images.h"
#include "cli/output/status_line.h"
#include "containers/images/pins.h"

/* ---- questions to an engine ---- */

struct pull_question {
    const char *service, *app, *image;
    bool may_pull, must_pull, may_fail, is_answered;
    int host;
    struct cli_reply reply;
    json_t *versions; /* of the app; may be NULL */
};

struct pull_questions {
    struct cli_status_line line;
    MU_VEC(struct pull_question) all;
};

static void release_pull_questions(struct pull_questions *p)
{
    for (size_t i = 0; i < p->all.count; i++) {
        cli_reply_release(&p->all.v[i].reply);
        json_decref(p->all.v[i].versions);
    }
    MU_VEC_RELEASE(&p->all);
}

static int look_at_pulls(void *arg)
{
    struct pull_questions *p = arg;
    int result = CLI_DONE;
    for (size_t i = 0; i < p->all.count; i++) {
        struct pull_question *q = &p->all.v[i];
        if (q->is_answered) {
            continue;
        }
        json_auto_t *body = json_pack("{sssssbsbsi}", "app", q->app, "image", q->image,
                                      "pull", q->may_pull || q->must_pull, "fresh",
                                      q->must_pull, "host", q->host);
        cli_reply_release(&q->reply);
        int status = cli_ask(p->line.s, "POST", "/muster/image-facts", body, &q->reply);
        if (status != CLI_DONE) {
            return status;
        }
        q->host += q->reply.status == 501; /* it has no engine */
        q->is_answered = q->reply.status != 202 && q->reply.status != 501;
        if (!q->is_answered && result == CLI_DONE && (q->may_pull || q->must_pull)) {
            cli_status_line_show(&p->line, cli_text(q->reply.json, "message"));
        }
        result = q->is_answered ? result : CLI_LOOK_AGAIN;
    }
    return result;
}

static int await_pulls(struct cli_session *s, struct pull_questions *p)
{
    cli_status_line_begin(&p->line, s, NULL);
    int status = cli_wait(&p->line, look_at_pulls, p);
    cli_status_line_clear(&p->line);
    cli_status_line_release(&p->line);
    return status;
}

/* Returns false after an error, and true also after a warning. */
static bool judge_pull(struct cli_session *s, const struct pull_question *q)
{
    bool is_old = q->reply.status == 200 && q->must_pull &&
                  json_object_get(q->reply.json, "digests") == NULL;
    if (q->reply.status == 200 && !is_old) {
        return true;
    }
    (q->may_fail ? cli_hint
                 : cli_error)(s, "%s%s of '%s' is not pulled. %s",
                              q->may_fail ? "Warning: " : "", q->image, q->service,
                              is_old ? "The agent needs version 0.4.0. Until then, "
                                       "'muster app restart' asks the registry."
                                     : cli_text(q->reply.json, "message"));
    return q->may_fail;
}

static bool has_own_login(const json_t *service)
{
    const json_t *container =
        json_object_get(json_object_get(service, "x-muster"), "container");
    return json_object_get(json_object_get(container, "docker"), "pullConfig") != NULL;
}

static void warn_of_own_login(struct cli_session *s, const char *name)
{
    cli_hint(s,
             "Warning: Only a release can use the 'pullConfig' of '%s'. For a newer "
             "image: muster compose restart %s",
             name, name);
}

static bool is_built_by_any(const struct verb *v, const char *image)
{
    const char *name;
    const json_t *service, *config = json_object_get(v->outline, "config");
    bool is_built = false;
    json_object_foreach (json_object_get(config, "services"), name, service) {
        mu_auto_free char *usual = mu_xasprintf("%s-%s", cli_text(config, "name"), name);
        is_built |= json_object_get(service, "build") != NULL &&
                    (cli_is(service, "image", image) || strcmp(usual, image) == 0);
    }
    return is_built;
}

/* Compose's specification, "pull_policy": the tag `latest` is always pulled. */
static bool may_be_kept(const char *image, const char *policy)
{
    return (strcmp(policy, "missing") == 0 || strcmp(policy, "if_not_present") == 0) &&
           plug_image_has_tag(image) && strcmp(strrchr(image, ':'), ":latest") != 0;
}

int verb_pull(struct verb *v)
{
    const char *name, *policy = cli_value(&v->s->args, VERB_POLICY);
    const json_t *service;
    struct pull_questions p = {0};
    if (!verb_allows(v, VERB_POLICY, "always, missing")) {
        return CLI_USAGE;
    }
    json_auto_t *chosen = verb_chosen_services(v, verb_has(v, VERB_WITH_DEPS));
    json_object_foreach (chosen, name, service) {
        const char *image = cli_text(service, "image"),
                   *own = policy != NULL ? policy : cli_text(service, "pull_policy");
        bool is_built = is_built_by_any(v, image);
        const struct pull_question q = {
            .service = name,
            .app = cli_text(json_object_get(v->outline, "ids"), name),
            .image = image,
            .may_pull = true,
            .must_pull = !may_be_kept(image, own),
            .may_fail = is_built || verb_has(v, VERB_MAY_FAIL)};
        if (image[0] == '\0' || plug_image_is_pushed(image) ||
            strcmp(own, "never") == 0 || strcmp(own, "build") == 0 ||
            (is_built && verb_has(v, VERB_NO_BUILDABLE))) {
            cli_say(v->s, "%s: skipped", name);
        } else if (has_own_login(service)) {
            warn_of_own_login(v->s, name);
        } else {
            MU_VEC_PUSH(&p.all, q);
        }
    }
    int status = await_pulls(v->s, &p);
    bool is_good = true;
    for (size_t i = 0; status == CLI_DONE && i < p.all.count; i++) {
        const struct pull_question *q = &p.all.v[i];
        if (!judge_pull(v->s, q)) {
            is_good = false;
        } else if (q->reply.status == 200) {
            cli_say(v->s, "%s: has %s", q->service, q->image);
        }
    }
    release_pull_questions(&p);
    return is_good ? status : CLI_FAILED;
}

/* ---- tags that have moved ---- */

static const json_t *image_of_version(const json_t *versions, size_t index)
{
    const json_t *version = json_array_get(json_object_get(versions, "versions"), index);
    return json_array_get(json_object_get(version, "images"), 0);
}

/* Whether the engine's image is from a registry, and none of the newest versions has it.
 */
static bool is_image_unseen(const struct pull_question *q, size_t version_count)
{
    size_t i;
    const json_t *name;
    json_array_foreach (json_object_get(q->reply.json, "digests"), i, name) {
        const char *at =
            json_is_string(name) ? strrchr(json_string_value(name), '@') : NULL;
        for (size_t k = 0; at != NULL && k < version_count; k++) {
            if (cli_is(image_of_version(q->versions, k), "digest", at + 1)) {
                return false;
            }
        }
    }
    return i > 0;
}

static int ask_for_tags(struct verb *v,
                        json_t *chosen,
                        const json_t *among,
                        struct pull_questions *p)
{
    const char *name, *policy = cli_value(&v->s->args, VERB_PULL);
    const json_t *service;
    int status = CLI_DONE;
    json_object_foreach (chosen, name, service) {
        const char *own = policy != NULL && strcmp(policy, "policy") != 0
                              ? policy
                              : cli_text(service, "pull_policy");
        struct pull_question q = {.service = name,
                                  .app =
                                      cli_text(json_object_get(v->outline, "ids"), name),
                                  .image = cli_text(service, "image"),
                                  .must_pull = strcmp(own, "always") == 0};
        if (status != CLI_DONE || q.image[0] == '\0' ||
            json_object_get(among, q.app) == NULL) {
            continue;
        }
        status = cli_view_versions(v->s, q.app, NULL, &q.versions);
        const json_t *pinned = image_of_version(q.versions, 0);
        q.is_answered = !cli_is(pinned, "image", q.image) ||
                        json_object_get(pinned, "digest") == NULL ||
                        has_own_login(service);
        if (q.must_pull && has_own_login(service)) {
            warn_of_own_login(v->s, name);
        }
        q.must_pull = q.must_pull && !q.is_answered;
        MU_VEC_PUSH(&p->all, q);
    }
    return status != CLI_DONE ? status : await_pulls(v->s, p);
}

int verb_find_outdated(struct verb *v, const json_t *among, struct mu_strings *out)
{
    struct pull_questions p = {0};
    json_auto_t *chosen = verb_chosen_services(v, !v->wishes.skips_needs);
    int status = ask_for_tags(v, chosen, among, &p);
    /* The host's tag may also be older than all versions. The registry decides. */
    for (size_t i = 0; i < p.all.count; i++) {
        struct pull_question *q = &p.all.v[i];
        if (!q->must_pull && is_image_unseen(q, json_array_size(json_object_get(
                                                    q->versions, "versions")))) {
            q->must_pull = q->may_fail = true;
            q->is_answered = false;
        }
    }
    status = status != CLI_DONE ? status : await_pulls(v->s, &p);
    for (size_t i = 0; status == CLI_DONE && i < p.all.count; i++) {
        const struct pull_question *q = &p.all.v[i];
        if (q->must_pull && !judge_pull(v->s, q)) {
            status = CLI_FAILED;
        } else if (q->must_pull && is_image_unseen(q, 1)) {
            cli_hint(v->s, "%s is newer than the image that '%s' runs.", q->image,
                     q->service);
            mu_strings_add(out, q->app);
        }
    }
    release_pull_questions(&p);
    return status;
}

/* ---- builds ---- */

void verb_edit_builds(void *arg, struct cmp_run *r, const struct cmp_project *project)
{
    struct verb *v = arg;
    const char *text;
    CMP_EACH(service, cmp_get(project->root, "services"))
    {
        struct cmp_node *build = cmp_get(service, "build");
        if (build != NULL && verb_has(v, VERB_NO_CACHE)) {
            cmp_put_text(r, build, "no_cache", "true");
        }
        if (build != NULL && verb_has(v, VERB_PULL_BASE)) {
            cmp_put_text(r, build, "pull", "true");
        }
        for (size_t i = 0;
             build != NULL && (text = verb_value_at(v, VERB_BUILD_ARG, i)) != NULL; i++) {
            const char *pair = verb_variable(v, text);
            if (pair != NULL) {
                size_t len = strcspn(pair, "=");
                cmp_put_text(r, cmp_map_at(r, build, "args"),
                             mu_arena_memdup(&r->arena, pair, len), pair + len + 1);
            }
        }
    }
}

int verb_build(struct verb *v)
{
    const char *name;
    const json_t *service;
    MU_VEC(const char *) names = {0};
    json_auto_t *chosen = verb_chosen_services(v, verb_has(v, VERB_BUILD_DEPS));
    json_object_foreach (chosen, name, service) {
        if (json_object_get(service, "build") != NULL) {
            MU_VEC_PUSH(&names, name);
        }
    }
    if (names.count == 0) {
        cli_hint(v->s, "Warning: There is no service with 'build'.");
        return CLI_DONE;
    }
    struct cli_images images = {0};
    struct cli_stack stack = {0};
    v->wishes.services = names.v;
    v->wishes.service_count = names.count;
    v->wishes.skips_needs = true;
    v->wishes.edit = verb_edit_builds;
    v->wishes.arg = v;
    verb_pass(v, CLI_BUILD, NULL);
    int status = verb_translate(v, &images, false, &stack);
    if (status == CLI_DONE && verb_has(v, VERB_BUILD_ARG)) {
        v->s->err = v->err;
        cli_hint(v->s, "Warning: 'muster compose up' builds again, from the cache. Give "
                       "it the same --build-arg.");
    }
    cli_stack_release(&stack);
    cli_images_release(&images);
    MU_VEC_RELEASE(&names);
    return status;
}
