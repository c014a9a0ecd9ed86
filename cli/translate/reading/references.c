/* See references.h. */
#include "cli/translate/reading/references.h"

#include "cli/translate/reading/provenance.h"

static bool is_stored_variable(const struct cmp_run *r, const char *name)
{
    return r->stored != NULL && strlen(name) <= PLUG_VARIABLE_NAME_MAX &&
           name[strspn(name, PLUG_VARIABLE_LETTERS)] == '\0' &&
           r->stored->get(r->stored->arg, PLUG_STORED_VARIABLES, name) != NULL;
}

const char *cmp_reference_to(struct cmp_run *r, const char *name)
{
    if (!is_stored_variable(r, name)) {
        return NULL;
    }
    return mu_arena_printf(&r->arena, PLUG_REFERENCE_START "%s" PLUG_REFERENCE_END, name);
}

bool cmp_reference_find(struct cmp_run *r, const char *text, struct plug_reference *out)
{
    for (; text != NULL && plug_reference_find(text, out); text = out->end) {
        if (is_stored_variable(r, out->name)) {
            return true;
        }
    }
    return false;
}

/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
const struct cmp_node *cmp_reference_below(struct cmp_run *r,
                                           const struct cmp_node *n,
                                           struct plug_reference *out)
{
    if (n == NULL || cmp_reference_find(r, n->text, out) ||
        cmp_reference_find(r, n->value, out)) {
        return n;
    }
    CMP_EACH(child, n)
    {
        const struct cmp_node *found = cmp_reference_below(r, child, out);
        if (found != NULL) {
            return found;
        }
    }
    return NULL;
}

/* ---- where a reference may be ---- */

static void
note_client_variables(struct cmp_run *r, const struct cmp_node *n, const char *setting)
{
    struct cmp_node all = {0};
    cmp_inherit_uses(r, &all, n);
    for (const struct cmp_use *use = all.uses; use != NULL; use = use->next) {
        if (use->kind != CMP_USES_FILE &&
            json_object_get(r->client_variables, use->name) == NULL) {
            (void)json_object_set_new(r->client_variables, use->name,
                                      json_string(setting));
        }
    }
}

static void
refuse_references(struct cmp_run *r, const struct cmp_node *n, const char *setting)
{
    if (r->client_variables != NULL) {
        note_client_variables(r, n, setting);
        return;
    }
    struct plug_reference ref;
    const struct cmp_node *at = cmp_reference_below(r, n, &ref);
    if (at != NULL) {
        cmp_error(r, at,
                  "The stored variable %s cannot be used in '%s'. Stored variables work "
                  "in environment, command, health checks and secrets. Set this one in "
                  "the shell or in .env.",
                  ref.name, setting);
    }
}

/* An extension has no effect by itself. Its values are checked where an alias uses them.
 */
static bool is_without_effect(const struct cmp_node *n)
{
    return n->key == NULL ||
           (cmp_begins(n->key, "x-") && strcmp(n->key, "x-muster") != 0);
}

static void check_environment_names(struct cmp_run *r, const struct cmp_node *environment)
{
    struct plug_reference ref;
    CMP_EACH(pair, environment)
    {
        if (r->client_variables == NULL && cmp_reference_find(r, pair->key, &ref)) {
            cmp_error(r, pair,
                      "The stored variable %s cannot be part of the name of an "
                      "environment variable.",
                      ref.name);
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
static void check_service_references(struct cmp_run *r, const struct cmp_node *service)
{
    CMP_EACH(setting, service)
    {
        if (is_without_effect(setting) || strcmp(setting->key, "command") == 0 ||
            strcmp(setting->key, "entrypoint") == 0) {
            continue;
        }
        if (strcmp(setting->key, "environment") == 0) {
            check_environment_names(r, setting);
        } else if (strcmp(setting->key, "healthcheck") == 0) {
            CMP_EACH(part, setting)
            {
                if (!is_without_effect(part) && strcmp(part->key, "test") != 0) {
                    refuse_references(r, part, part->key);
                }
            }
        } else if (strcmp(setting->key, "pre_start") == 0) {
            /* Such a hook becomes a service. */
            CMP_EACH(hook, setting)
            {
                check_service_references(r, hook);
            }
        } else {
            refuse_references(r, setting, setting->key);
        }
    }
}

/* The variable that `environment` names may be stored, but that name may not. */
static void check_secret_references(struct cmp_run *r, const struct cmp_node *secret)
{
    CMP_EACH(setting, secret)
    {
        struct cmp_node written = *setting;
        written.value = NULL;
        written.uses = setting->value != NULL ? NULL : setting->uses;
        if (!is_without_effect(setting)) {
            refuse_references(r, &written,
                              mu_arena_printf(&r->arena, "secrets.*.%s", setting->key));
        }
    }
}

void cmp_references_check(struct cmp_run *r, const struct cmp_node *document)
{
    if (r->client_variables == NULL && (r->stored == NULL || r->tolerates_gaps)) {
        return;
    }
    const struct cmp_node *services = cmp_get(document, "services"),
                          *secrets = cmp_get(document, "secrets");
    CMP_EACH(section, document)
    {
        if (section != services && section != secrets && !is_without_effect(section)) {
            refuse_references(r, section, section->key);
        }
    }
    CMP_EACH(secret, secrets)
    {
        check_secret_references(r, secret);
    }
    CMP_EACH(service, services)
    {
        check_service_references(r, service);
        CMP_EACH(entry, cmp_get(service, "build.secrets"))
        {
            refuse_references(r, cmp_member(secrets, cmp_text(entry, "source", "")),
                              "build.secrets");
        }
    }
}
