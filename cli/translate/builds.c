/* See builds.h. */
#include "cli/translate/builds.h"

#include <limits.h>
#include <string.h>

#include "apps/backups/pins.h"
#include "base/alloc.h"
#include "cli/images/reuse/dependents.h"

static bool is_remote_context(const char *text)
{
    return strstr(text, "://") != NULL || cmp_begins(text, "git@");
}

/* The file may name a path outside its folder, but a link must not lead there. */
static const char *build_path(struct cmp_run *r,
                              const struct cmp_node *at,
                              const char *from,
                              const char *text)
{
    MU_AUTO_BUF(real, PATH_MAX);
    MU_AUTO_BUF(home, PATH_MAX);
    const char *path = cmp_absolute(r, cmp_path(r, from, text));
    const char *folder = cmp_absolute(r, at->folder);
    if (r->world->find(r->world->arg, path, &real) != 0 &&
        r->world->find(r->world->arg, folder, &home) != 0 && home.len > 1 &&
        cmp_begins(path, mu_arena_printf(&r->arena, "%s/", folder)) &&
        !cmp_begins(mu_arena_printf(&r->arena, "%s/", mu_buf_str(&real)),
                    mu_arena_printf(&r->arena, "%s/", mu_buf_str(&home)))) {
        cmp_error(r, at,
                  "'%s' leaves the project by a link. If you mean %s, write that path.",
                  text, mu_buf_str(&real));
    }
    return path;
}

static void add_build_options(json_t *order, const struct cmp_node *build)
{
    static const char *const rows[][2] = {
        {"args", "build-arg"},    {"labels", "label"},
        {"target", "target"},     {"network", "network"},
        {"no_cache", "no-cache"}, {"no_cache_filter", "no-cache-filter"},
        {"pull", "pull"},         {"cache_from", "cache-from"},
        {"cache_to", "cache-to"}, {"extra_hosts", "add-host"},
        {"shm_size", "shm-size"}, {"tags", "tag"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct cmp_node *n = cmp_get(build, rows[i][0]);
        if (n != NULL && n->kind == CLI_NODE_SCALAR && n->text[0] != '\0') {
            cmp_json_add(order, "options", json_sprintf("--%s=%s", rows[i][1], n->text));
        } else if (n != NULL && n->kind == CLI_NODE_MAP) {
            cmp_sort(n, "");
        }
        CMP_EACH(child, n)
        {
            /* An argument without a value keeps the default of the Dockerfile. */
            if (child->kind == CLI_NODE_SCALAR || i > 0) {
                cmp_json_add(order, "options",
                             json_sprintf("--%s=%s%s%s", rows[i][1],
                                          child->key != NULL ? child->key : "",
                                          child->key != NULL ? "=" : "", child->text));
            }
        }
    }
}

/* The options that give the builder something of this machine beside the context. */
static void
add_build_sources(struct cmp_apps *all, json_t *order, const struct cmp_node *build)
{
    struct cmp_run *r = all->r;
    CMP_EACH(n, cmp_get(build, "additional_contexts"))
    {
        if (cmp_begins(n->text, "service:")) {
            cmp_error(r, n,
                      "A build cannot use another service as a context. Make both "
                      "stages of one Dockerfile, and choose them with 'target'.");
        }
        cmp_json_add(order, "options",
                     json_sprintf("--build-context=%s=%s", n->key,
                                  is_remote_context(n->text)
                                      ? n->text
                                      : build_path(r, n, n->folder, n->text)));
    }
    CMP_EACH(n, cmp_get(build, "ssh"))
    {
        bool has_key = n->text[0] != '\0';
        cmp_json_add(order, "options",
                     json_sprintf("--ssh=%s%s%s", n->key, has_key ? "=" : "",
                                  has_key ? build_path(r, n, n->folder, n->text) : ""));
    }
    CMP_EACH(n, cmp_get(build, "secrets"))
    {
        const char *name = cmp_text(n, "source", "");
        const struct cmp_node *secret = cmp_member(cmp_get(all->root, "secrets"), name);
        const struct cmp_node *file = cmp_get(secret, "file");
        const char *id = cmp_text(n, "target", name);
        const char *from = file != NULL ? build_path(r, file, file->folder, file->text)
                                        : cmp_text(secret, "environment", "");
        /* The option's value is a line of CSV. */
        if (from[0] == '\0' || strpbrk(from, ",\"") != NULL ||
            strpbrk(id, ",\"") != NULL) {
            cmp_error(r, n,
                      "The build needs a secret '%s' with 'file' or 'environment', and "
                      "without commas or quotes in its names.",
                      name);
        }
        cmp_json_add(
            order, "options",
            json_sprintf("--secret=id=%s,%s=%s", id, file != NULL ? "src" : "env", from));
    }
}

/* Return an order of cli/images/builder.h. */
static json_t *order_of_build(struct cmp_apps *all, const struct cmp_node *service)
{
    struct cmp_run *r = all->r;
    const struct cmp_node *build = cmp_get(service, "build");
    const struct cmp_node *at = cmp_get(build, "context"),
                          *file = cmp_get(build, "dockerfile");
    const char *context = at != NULL ? at->text : ".";
    const char *text = cmp_text(build, "dockerfile_inline", NULL);
    bool is_remote = is_remote_context(context);
    at = at != NULL ? at : build;
    file = file != NULL && file->text[0] != '\0' ? file : NULL;
    context = is_remote ? context : build_path(r, at, at->folder, context);
    json_t *order = json_pack("{s:o, s:s*, s:[]}", "context",
                              json_string_nocheck(context), "inline", text, "options");
    if (file != NULL && text != NULL) {
        cmp_error(r, file, "Write 'dockerfile' or 'dockerfile_inline', not both.");
    } else if (text == NULL && (file != NULL || !is_remote)) {
        const char *name = file != NULL ? file->text : "Dockerfile";
        name = is_remote ? name : build_path(r, at, context, name);
        if (file != NULL) {
            cmp_json_add(order, "options", json_sprintf("--file=%s", name));
        }
    }
    if (cmp_text(service, "platform", "")[0] != '\0') {
        cmp_json_set(order, "platform", json_string(cmp_text(service, "platform", "")));
    }
    add_build_options(order, build);
    add_build_sources(all, order, build);
    return order;
}

/* The name that Compose gives the image of a service with `build`. */
static const char *
built_name(const struct cmp_apps *all, const struct cmp_app *a, char join)
{
    char *name =
        mu_arena_printf(&all->r->arena, "%s%c%s", all->project, join, a->service->key);
    for (char *at = name; *at != '\0'; at++) {
        *at = *at >= 'A' && *at <= 'Z' ? (char)(*at - 'A' + 'a') : *at;
    }
    const char *image = cmp_text(a->service, "image", "");
    return image[0] != '\0' ? image : name;
}

static bool is_same_tag(const char *a, const char *b)
{
    size_t len = strlen(a) < strlen(b) ? strlen(a) : strlen(b);
    return strncmp(a, b, len) == 0 &&
           (a[len] == b[len] || strcmp(a + len, ":latest") == 0 ||
            strcmp(b + len, ":latest") == 0);
}

/* Return a wish of cli/images/images.h, without its order. */
static json_t *
wish_for(const struct cmp_apps *all, const struct cmp_app *a, const struct cmp_app *maker)
{
    const char *given = cmp_text(maker->service, "image", "");
    return json_pack("{s:s++, s:b, s:s, s:s*}", "path", all->group, "/", a->name, "isJob",
                     a->is_job, "tag", built_name(all, maker, '-'), "otherwise",
                     given[0] != '\0' ? given : NULL);
}

static bool is_built(const struct cmp_apps *all,
                     const struct cmp_app *a,
                     const struct cmp_request *request)
{
    if (cmp_get(a->service, "build") == NULL) {
        return false;
    }
    /* A preview exists to show the checkout. */
    if (request->builds_all || all->out->preview.is_on ||
        cmp_text(a->service, "image", "")[0] == '\0' ||
        cmp_is(a->service, "pull_policy", "build")) {
        return true;
    }
    /* The search for the image cannot use a pullConfig, so its failure proves nothing. */
    if (request->needs_build == NULL || cmp_has_failed(all->r) ||
        cmp_get(a->service, "x-muster.container.docker.pullConfig") != NULL) {
        return false;
    }
    json_auto_t *wish = wish_for(all, a, a);
    cmp_json_set(wish, "neverPull",
                 json_boolean(cmp_is(a->service, "pull_policy", "never")));
    cmp_json_set(wish, "alwaysPulls",
                 json_boolean(cmp_is(a->service, "pull_policy", "always")));
    return request->needs_build(request->arg, wish);
}

bool cmp_builds_replace_pull(const struct cmp_node *service)
{
    return cmp_get(service, "build") != NULL &&
           (cmp_is(service, "pull_policy", "build") ||
            cmp_is(service, "pull_policy", "never"));
}

/* Return the service whose build makes the image of `a`, or NULL. `built` has an element
 * for each service. */
static const struct cmp_app *
find_maker(const struct cmp_apps *all, const struct cmp_app *a, const bool *built)
{
    const char *image = cmp_text(a->service, "image", "");
    for (size_t i = 0; i < all->count && !built[a - all->v]; i++) {
        const struct cmp_app *other = &all->v[i];
        if (built[i] && (is_same_tag(image, built_name(all, other, '-')) ||
                         is_same_tag(image, built_name(all, other, '_')))) {
            return other;
        }
    }
    return built[a - all->v] ? a : NULL;
}

static void leave_unbuilt(struct cmp_apps *all, struct cmp_app *a, const char *tag)
{
    cmp_json_set(
        a->docker, "image",
        json_sprintf("local:%s%s", tag, strchr(tag, ':') != NULL ? "" : ":latest"));
    cmp_warn(
        all->r, a->service,
        "'muster convert' builds nothing, so it knows neither the digest of '%s' nor "
        "its VOLUME, HEALTHCHECK and ports. The definition names the image of "
        "'docker compose build'.",
        a->service->key);
}

/* The mounts are written later, because they depend on the image's VOLUME. */
static bool may_keep_data(const struct cmp_node *service)
{
    CMP_EACH(entry, cmp_get(service, "volumes"))
    {
        const char *source = cmp_text(entry, "source", "");
        if (!cmp_is(entry, "type", "tmpfs") && !cmp_is(entry, "read_only", "true") &&
            (source[0] != '/' || plug_may_hold_data(source))) {
            return true;
        }
    }
    return cmp_get(service, "volumes_from") != NULL ||
           cmp_get(service, "x-muster.borrows") != NULL ||
           cmp_get(service, "x-muster.container.volumes") != NULL;
}

/* The part of an order that names its images. It reports no errors, because the command
 * may leave the service out. */
static json_t *outline_of_build(struct cmp_run *r, const struct cmp_node *build)
{
    const struct cmp_node *at = cmp_get(build, "context");
    const char *file = cmp_text(build, "dockerfile", "");
    const char *context =
        cmp_absolute(r, cmp_path(r, at != NULL ? at->folder : build->folder,
                                 at != NULL ? at->text : "."));
    json_t *order =
        json_pack("{s:o, s:s*, s:[]}", "context", json_string_nocheck(context), "inline",
                  cmp_text(build, "dockerfile_inline", NULL), "options");
    if (file[0] != '\0') {
        cmp_json_add(order, "options",
                     json_sprintf("--file=%s", cmp_path(r, context, file)));
    }
    add_build_options(order, build);
    CMP_EACH(n, cmp_get(build, "additional_contexts"))
    {
        cmp_json_add(order, "options",
                     json_sprintf("--build-context=%s=%s", n->key, n->text));
    }
    return order;
}

/* A service that the command leaves out counts too, because its next deploy would follow
 * the new image. */
static void add_dependents(struct cmp_apps *all, const bool *built, json_t *wishes)
{
    json_auto_t *outlines = json_array(), *by_id = json_object();
    for (size_t i = 0; i < all->count; i++) {
        const struct cmp_app *a = &all->v[i];
        const struct cmp_app *owner = a->original != NULL ? a->original : a;
        const struct cmp_app *maker = find_maker(all, owner, built);
        if (maker != NULL) {
            json_t *outline = wish_for(all, owner, maker);
            cmp_json_set(outline, "build",
                         outline_of_build(all->r, cmp_get(maker->service, "build")));
            cmp_json_set(outline, "hasData", json_boolean(may_keep_data(owner->service)));
            (void)json_array_append_new(outlines, outline);
            (void)json_object_set(by_id, a->id, outline);
        }
    }
    cli_dependents_note(outlines);
    const char *id;
    json_t *wish;
    json_object_foreach (wishes, id, wish) {
        /* NULL is not set. */
        (void)json_object_set(wish, "dependents",
                              json_object_get(json_object_get(by_id, id), "dependents"));
    }
}

/* Services with the same build get the same image, so they keep its bases together. */
static json_t *wish_with_sharers(json_t *own, json_t *wishes)
{
    const char *id;
    const json_t *other;
    json_t *wish = json_copy(own);
    json_object_foreach (wishes, id, other) {
        if (other == own ||
            !json_equal(json_object_get(other, "build"), json_object_get(own, "build"))) {
            continue;
        }
        cmp_json_add(wish, "sharers", json_deep_copy(other));
        if (json_is_true(json_object_get(other, "hasData"))) {
            cmp_json_set(wish, "hasData", json_true());
        }
    }
    return wish;
}

static void note_unbuilt_services(struct cmp_apps *all, const json_t *wishes)
{
    const char *names = NULL;
    for (size_t i = 0; i < all->count; i++) {
        const struct cmp_app *a = &all->v[i];
        if (!a->is_left_out && a->original == NULL &&
            cmp_get(a->service, "build") != NULL &&
            json_object_get(wishes, a->id) == NULL) {
            names = mu_arena_printf(&all->r->arena, "%s%s%s (%s)",
                                    names != NULL ? names : "", names != NULL ? ", " : "",
                                    a->service->key, cmp_text(a->service, "image", ""));
        }
    }
    if (names != NULL) {
        (void)json_array_append_new(
            all->notes,
            json_sprintf(
                "Pulled instead of built: %s. To deploy this checkout, add --build.",
                names));
    }
}

static void
get_built_images(struct cmp_apps *all, const struct cmp_request *request, json_t *wishes)
{
    for (size_t i = 0; i < all->count && !cmp_has_failed(all->r); i++) {
        struct cmp_app *a = &all->v[i];
        json_t *own = json_object_get(wishes, a->id);
        json_auto_t *wish = own != NULL ? wish_with_sharers(own, wishes) : NULL;
        json_auto_t *image = wish != NULL ? request->get_image(request->arg, wish) : NULL;
        if (image != NULL) {
            (void)json_object_set(a->docker, "image", json_object_get(image, "name"));
            a->image_facts = json_object_get(image, "facts");
        }
    }
}

void cmp_builds_write(struct cmp_apps *all, const struct cmp_request *request)
{
    json_auto_t *wishes = json_object();
    bool *built = mu_arena_calloc(&all->r->arena, all->count, sizeof(*built));
    for (size_t i = 0; i < all->count; i++) {
        built[i] = all->v[i].original == NULL && is_built(all, &all->v[i], request);
    }
    for (size_t i = 0; i < all->count; i++) {
        struct cmp_app *a = &all->v[i];
        if (a->is_left_out) {
            continue;
        }
        const struct cmp_app *owner = a->original != NULL ? a->original : a;
        const struct cmp_app *maker = find_maker(all, owner, built);
        if (maker != owner && cmp_get(a->service, "platform") != NULL) {
            cmp_warn(all->r, cmp_get(a->service, "platform"),
                     "'platform' has no effect. Each host pulls the image for its own "
                     "platform.");
        }
        if (maker != NULL && request->get_image == NULL) {
            leave_unbuilt(all, a, built_name(all, maker, '-'));
        } else if (maker != NULL) {
            json_t *wish = wish_for(all, owner, maker);
            cmp_json_set(wish, "build", order_of_build(all, maker->service));
            cmp_json_set(wish, "alwaysBuilds",
                         json_boolean(cmp_is(maker->service, "pull_policy", "build")));
            cmp_json_set(wish, "alwaysPulls",
                         json_boolean(cmp_is(maker->service, "pull_policy", "always")));
            cmp_json_set(wish, "hasData", json_boolean(may_keep_data(owner->service)));
            cmp_json_set(wish, "isPreview", json_boolean(all->out->preview.is_on));
            cmp_json_set(wishes, a->id, wish);
        }
    }
    if (request->get_image != NULL) {
        note_unbuilt_services(all, wishes);
        add_dependents(all, built, wishes);
        get_built_images(all, request, wishes);
    }
}
