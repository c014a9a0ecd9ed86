/* See uses.h. */
#include "cli/translate/stored/uses.h"

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/reading/imports.h"
#include "cli/translate/reading/references.h"
#include "cli/translate/stored/shell.h"
#include "containers/images/codec_credentials.h"
#include "containers/images/pins.h"

static const char *
project_secret(const struct cmp_apps *all, const char *directory, const char *name)
{
    return mu_arena_printf(&all->r->arena, "%s%s%s", all->group + 1, directory, name);
}

static bool is_stored_secret(const struct cmp_apps *all, const char *name)
{
    return json_object_get(all->cluster->secret_names, name) != NULL;
}

static json_t *object_at(json_t *parent, const char *key)
{
    if (json_object_get(parent, key) == NULL) {
        cmp_json_set(parent, key, json_object());
    }
    return json_object_get(parent, key);
}

/* Returns the value with which a field of the task names the secret. */
static json_t *declare_secret(json_t *task, const char *key, const char *source)
{
    cmp_json_set(object_at(task, "secrets"), key, json_pack("{ss}", "source", source));
    return json_pack("{ss}", "secret", key);
}

static void require_private_form(const struct cmp_apps *all,
                                 const struct cmp_app *a,
                                 const char *feature)
{
    if (!a->is_left_out && !all->is_private) {
        cmp_error(all->r, a->service,
                  "%s need the private network. Add --network=private.", feature);
    }
}

/* ---- variables ---- */

void cmp_stored_begin(struct cmp_apps *all, struct cmp_app *a)
{
    static const char *const settings[] = {"environment", "entrypoint", "command",
                                           "healthcheck.test"};
    struct cmp_run *r = all->r;
    struct plug_reference ref;
    a->stored_variables = cmp_new(r, CLI_NODE_MAP, a->service);
    for (size_t i = 0; i < MU_COUNT_OF(settings); i++) {
        CMP_EACH(value, cmp_get(a->service, settings[i]))
        {
            for (const char *at = value->text; cmp_reference_find(r, at, &ref);
                 at = ref.end) {
                if (cmp_member(a->stored_variables, ref.name) == NULL) {
                    cmp_put_text(r, a->stored_variables,
                                 mu_arena_strdup(&r->arena, ref.name), "");
                }
            }
        }
    }
    cmp_sort(a->stored_variables, "");
    cmp_shell_protect(r, a->service);
}

json_t *cmp_stored_parts(const struct cmp_apps *all, const char *text)
{
    struct plug_reference ref;
    if (!cmp_reference_find(all->r, text, &ref)) {
        return NULL;
    }
    json_t *value = json_object();
    for (; cmp_reference_find(all->r, text, &ref); text = ref.end) {
        cmp_json_add(value, "parts", json_stringn(text, (size_t)(ref.start - text)));
        cmp_json_add(value, "parts",
                     json_pack("{ss}", "secret",
                               project_secret(all, PLUG_STORED_VARIABLES, ref.name)));
    }
    cmp_json_add(value, "parts", json_string(text));
    return value;
}

const char *cmp_stored_whole(const json_t *value)
{
    const json_t *parts = json_object_get(value, "parts");
    bool is_whole = json_array_size(parts) == 3 &&
                    json_string_length(json_array_get(parts, 0)) == 0 &&
                    json_string_length(json_array_get(parts, 2)) == 0;
    return is_whole ? cli_text(json_array_get(parts, 1), "secret") : NULL;
}

static void write_stored_variables(struct cmp_apps *all,
                                   const struct cmp_app *a,
                                   json_t *task,
                                   json_t *docker)
{
    if (cmp_first(a->stored_variables) == NULL) {
        return;
    }
    require_private_form(all, a, "Stored variables");
    /* An agent that cannot replace the references must refuse the container. */
    cmp_json_add(docker, "parameters",
                 json_pack("{ssss}", "key", "stored-variables", "value", "true"));
    CMP_EACH(variable, a->stored_variables)
    {
        const char *source = project_secret(all, PLUG_STORED_VARIABLES, variable->key);
        /* `compose run` is no release, so it must not change what other jobs get. */
        if (a->original == NULL) {
            json_t *copy = json_pack("{s[{ss}]}", "parts", "secret", source);
            source = project_secret(all, PLUG_DEPLOYED_VARIABLES, variable->key);
            cmp_json_set(all->out->secrets, source, copy);
        }
        mu_auto_free char *key = mu_xasprintf(PLUG_VARIABLE_PREFIX "%s", variable->key);
        cmp_json_set(object_at(task, "env"), key, declare_secret(task, key, source));
    }
}

void cmp_stored_warn(const struct cmp_apps *all)
{
    MU_AUTO_BUF(names, CMP_TEXT_MAX);
    CMP_EACH(variable, all->r->local_variables)
    {
        if (is_stored_secret(all,
                             project_secret(all, PLUG_STORED_VARIABLES, variable->key)) &&
            cmp_import_is_overridden(all->r, variable->key)) {
            (void)mu_buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", variable->key);
        }
    }
    if (names.len > 0) {
        cmp_warn(all->r, NULL, "The shell or .env overrides the stored value of %s.",
                 mu_buf_str(&names));
    }
    if (all->cluster->secret_names != NULL) {
        cmp_import_warn_unnamed(all->r);
    }
}

/* ---- registry credentials ---- */

static void write_registry_secret(const struct cmp_apps *all,
                                  const struct cmp_app *a,
                                  json_t *task,
                                  json_t *docker)
{
    const char *image = cli_text(docker, "image");
    mu_auto_free char *source = plug_registry_secret(all->group, image);
    if (is_stored_secret(all, source) && !plug_image_is_pushed(image) &&
        json_object_get(docker, "pullConfig") == NULL) {
        require_private_form(all, a, "Stored registry credentials");
        cmp_json_set(docker, "pullConfig",
                     declare_secret(task, "muster-registry-auth", source));
    }
}

void cmp_stored_write(struct cmp_apps *all, struct cmp_app *a)
{
    json_t *task = a->is_job ? json_object_get(a->json, "run") : a->json;
    json_t *container = a->is_job ? task : json_object_get(task, "container");
    json_t *docker = json_object_get(container, "docker");
    if (json_is_object(docker) && (a->is_job || cli_is(container, "type", "DOCKER"))) {
        write_stored_variables(all, a, task, docker);
        write_registry_secret(all, a, task, docker);
    } else if (cmp_first(a->stored_variables) != NULL) {
        cmp_error(all->r, a->service,
                  "Stored variables need a Docker container, which the 'x-muster' of "
                  "'%s' replaces.",
                  a->service->key);
    }
}
