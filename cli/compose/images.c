/* See images.h. */
#include "cli/compose/images.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/compose/local_images.h"
#include "cli/connection/addresses.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/images.h"
#include "cli/images/pulls.h"
#include "cli/output/service_name.h"
#include "cli/projects/requests.h"
#include "cli/translate/compose.h"
#include "containers/images/pins.h"

/* ---- pulls ---- */

static bool has_own_login(const json_t *service)
{
    const json_t *container =
        json_object_get(json_object_get(service, "x-muster"), "container");
    return json_object_get(json_object_get(container, "docker"), "pullConfig") != NULL;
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

static int store_pulls(struct verb *v, const struct cli_pulls *p)
{
    json_auto_t *pulled = json_object();
    for (size_t i = 0; i < p->all.count; i++) {
        const struct cli_pull *q = &p->all.v[i];
        if (q->digest != NULL) {
            (void)json_object_set_new(pulled, q->image, json_string(q->digest));
        }
    }
    if (json_object_size(pulled) == 0) {
        return CLI_DONE;
    }
    struct cli_reply r;
    json_auto_t *body = json_pack("{sO}", "pulled", pulled);
    mu_auto_free char *encoded = cli_encode_app(v->group);
    mu_auto_free char *path = mu_xasprintf("/muster/projects%s", encoded);
    int status = cli_ask(v->s, "PATCH", path, body, &r);
    size_t i;
    const json_t *id;
    json_array_foreach (json_object_get(r.json, "refused"), i, id) {
        cli_hint(
            v->s,
            "Warning: %s keeps its image, because your role may not change that service.",
            cli_service_name(v->s, json_string_value(id)));
    }
    /* The project is new, or the leader lacks the route. A deployer then gets 403. */
    if (r.status >= 403 && r.status <= 405) {
        for (i = 0; i < p->all.count && status == CLI_DONE; i++) {
            const struct cli_pull *q = &p->all.v[i];
            if (q->digest != NULL) {
                status = cli_pulls_check_current(v->s, q->app, q->image, q->digest);
            }
        }
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(v->s, &r);
    }
    cli_reply_release(&r);
    return status;
}

/* The outline names a job by its path. */
static const json_t *
find_user(const struct cli_image_table *t, const char *image, const char *path)
{
    mu_auto_free char *job_id = cli_job_id(path);
    const json_t *service = cli_image_table_user(t, image, path);
    return service != NULL ? service : cli_image_table_user(t, image, job_id);
}

/* The keys of `out` are the services that have pulled a base. */
static int pull_base_images(struct verb *v, json_t *chosen, json_t *out)
{
    const char *name;
    const json_t *service;
    struct cli_images images = {0};
    int status = CLI_DONE;
    if (verb_has(v, VERB_NO_BUILDABLE) || verb_has(v, CLI_DRY_RUN)) {
        return CLI_DONE;
    }
    json_object_foreach (chosen, name, service) {
        const char *own = cli_value(&v->s->args, VERB_POLICY);
        const char *policy = own != NULL ? own : cli_text(service, "pull_policy");
        const char *path = cli_text(json_object_get(v->outline, "ids"), name);
        size_t count = 0;
        if (status == CLI_DONE && path[0] == '/' && strcmp(policy, "never") != 0 &&
            (own == NULL || strcmp(own, "missing") != 0) &&
            (json_object_get(service, "build") != NULL ||
             is_built_by_any(v, cli_text(service, "image")))) {
            status = cli_images_pull_bases(v->s, &images, path, &count);
        }
        if (count > 0) {
            (void)json_object_set_new(out, name, json_true());
        }
    }
    cli_images_release(&images);
    return status;
}

int verb_pull(struct verb *v)
{
    const char *name, *policy = cli_value(&v->s->args, VERB_POLICY);
    const json_t *service;
    struct cli_pulls p = {0};
    if (!verb_allows(v, VERB_POLICY, "always, missing")) {
        return CLI_USAGE;
    }
    struct cli_image_table table = {0};
    int status = cli_project_images(v->s, v->group, &table);
    if (status != CLI_DONE) {
        cli_image_table_release(&table);
        return status;
    }
    json_auto_t *chosen = verb_chosen_services(v, verb_has(v, VERB_WITH_DEPS));
    json_auto_t *with_bases = json_object();
    status = pull_base_images(v, chosen, with_bases);
    if (status != CLI_DONE) {
        return status;
    }
    json_object_foreach (chosen, name, service) {
        const char *image = cli_text(service, "image"),
                   *own = policy != NULL ? policy : cli_text(service, "pull_policy");
        bool is_built = is_built_by_any(v, image);
        const char *app = cli_text(json_object_get(v->outline, "ids"), name);
        const struct cli_pull q = {.service = name,
                                   .app = app,
                                   .image = image,
                                   .current =
                                       cli_text(find_user(&table, image, app), "digest"),
                                   .must_pull = !may_be_kept(image, own),
                                   .may_fail = is_built || verb_has(v, VERB_MAY_FAIL)};
        if (image[0] == '\0' || plug_image_is_pushed(image) ||
            strcmp(own, "never") == 0 || strcmp(own, "build") == 0 ||
            (is_built && verb_has(v, VERB_NO_BUILDABLE))) {
            cli_say(v->s, "%s: %s", name,
                    json_object_get(with_bases, name) != NULL
                        ? "has pulled its base images"
                        : "skipped");
        } else if (has_own_login(service)) {
            cli_pulls_warn_of_credentials(v->s, app);
        } else if (verb_has(v, CLI_DRY_RUN)) {
            status = verb_say_undone(v, name,
                                     mu_arena_printf(&v->texts.arena, "pull %s", image));
        } else {
            MU_VEC_PUSH(&p.all, q);
        }
    }
    status = status != CLI_DONE ? status : cli_pulls_run(v->s, &p);
    /* As under Docker Compose, one failure does not undo the other pulls. */
    int stored = store_pulls(v, &p);
    for (size_t i = 0; stored == CLI_DONE && i < p.all.count; i++) {
        if (p.all.v[i].reply.status == 200) {
            cli_say(v->s, "%s: has %s", p.all.v[i].service, p.all.v[i].image);
        }
    }
    cli_pulls_release(&p);
    cli_image_table_release(&table);
    return status != CLI_DONE ? status : stored;
}

/* ---- builds ---- */

void verb_edit_builds(void *arg, struct cmp_run *r, const struct cmp_project *project)
{
    struct verb *v = arg;
    const char *text;
    CMP_EACH(service, cmp_get(project->root, "services"))
    {
        struct cmp_node *build = cmp_get(service, "build");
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

static json_t *options_of_build_verb(struct verb *v)
{
    const char *text;
    json_t *options = json_array();
    if (verb_has(v, VERB_NO_CACHE)) {
        (void)json_array_append_new(options, json_string("--no-cache=true"));
    }
    if (verb_has(v, VERB_PULL_BASE)) {
        (void)json_array_append_new(options, json_string(CLI_PULL_OPTION));
    }
    for (size_t i = 0; (text = verb_value_at(v, VERB_SSH, i)) != NULL; i++) {
        (void)json_array_append_new(options, json_sprintf("--ssh=%s", text));
    }
    for (size_t i = 0; (text = verb_value_at(v, VERB_BUILD_ARG, i)) != NULL; i++) {
        const char *pair = verb_variable(v, text);
        if (pair != NULL) {
            mu_auto_free char *option = mu_xasprintf("--build-arg=%s", pair);
            (void)json_array_append_new(options, json_string_nocheck(option));
        }
    }
    return options;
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
    struct cli_images images = {.explicit_options = options_of_build_verb(v)};
    struct cli_stack stack = {0};
    v->wishes.services = names.v;
    v->wishes.service_count = names.count;
    v->wishes.skips_needs = true;
    verb_pass(v, CLI_BUILD, NULL);
    bool is_dry = verb_has(v, CLI_DRY_RUN);
    int status = is_dry ? CLI_DONE : verb_translate(v, &images, false, &stack);
    for (size_t i = 0; is_dry && i < names.count; i++) {
        status = verb_say_undone(v, names.v[i], "build");
    }
    if (status == CLI_DONE && images.builds_again && verb_has(v, VERB_BUILD_ARG)) {
        v->s->err = v->err;
        cli_hint(v->s, "Warning: 'muster compose up' builds again, from the cache. Give "
                       "it the same --build-arg.");
    }
    cli_stack_release(&stack);
    cli_images_release(&images);
    MU_VEC_RELEASE(&names);
    return status == CLI_DONE && verb_has(v, VERB_PUSH) ? verb_push_services(v, chosen)
                                                        : status;
}
