/* See provenance.h. */
#include "cli/translate/reading/provenance.h"

#include <string.h>

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/apps.h"
#include "cli/translate/reading/imports.h"
#include "kit/texts.h"

void cmp_note_use(struct cmp_run *r,
                  struct cmp_node *n,
                  enum cmp_use_kind kind,
                  const char *name)
{
    size_t count = 0;
    for (const struct cmp_use *use = n->uses; use != NULL; use = use->next) {
        if (++count == CMP_USES_MAX ||
            (use->kind == kind && strcmp(use->name, name) == 0)) {
            return;
        }
    }
    if (!cmp_is_full(r)) {
        struct cmp_use *use = MU_ARENA_NEW(&r->arena, struct cmp_use);
        *use = (struct cmp_use){kind, mu_arena_strdup(&r->arena, name), n->uses};
        n->uses = use;
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
void cmp_inherit_uses(struct cmp_run *r, struct cmp_node *n, const struct cmp_node *from)
{
    for (const struct cmp_use *use = from != NULL ? from->uses : NULL; use != NULL;
         use = use->next) {
        cmp_note_use(r, n, use->kind, use->name);
    }
    CMP_EACH(child, from)
    {
        cmp_inherit_uses(r, n, child);
    }
}

/* ---- the sources of a service ---- */

static void add_source_name(struct mu_strings *list, const char *name)
{
    if (list->count < CMP_USES_MAX && !plug_is_listed(list, name)) {
        mu_strings_add(list, name);
    }
}

/* `is_deployed`: the stored service has this very value. */
static void collect_own_uses(const struct cmp_node *n,
                             bool is_deployed,
                             struct cmp_service_sources *out)
{
    for (const struct cmp_use *use = n->uses; use != NULL; use = use->next) {
        if (use->kind == CMP_USES_FILE) {
            add_source_name(&out->files, use->name);
        } else if (use->kind == CMP_USES_VARIABLE) {
            add_source_name(&out->variables, use->name);
        } else if (!is_deployed) {
            add_source_name(&out->unset, use->name);
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
static void collect_uses(const struct cmp_node *n, struct cmp_service_sources *out)
{
    if (n != NULL) {
        collect_own_uses(n, false, out);
    }
    CMP_EACH(child, n)
    {
        collect_uses(child, out);
    }
}

static void collect_environment(const struct cmp_node *environment,
                                const json_t *stored,
                                struct cmp_service_sources *out)
{
    collect_own_uses(environment, false, out);
    CMP_EACH(pair, environment)
    {
        bool has_value = pair->kind == CLI_NODE_SCALAR;
        collect_own_uses(pair,
                         has_value &&
                             json_is_string(json_object_get(stored, pair->key)) &&
                             cli_is(stored, pair->key, pair->text),
                         out);
        if (has_value) {
            mu_strings_add(&out->environment, pair->key);
        }
    }
}

static void collect_settings(const struct cmp_apps *all,
                             const struct cmp_app *a,
                             struct cmp_service_sources *out)
{
    static const char *const sections[] = {"configs", "networks", "secrets", "volumes"};
    const struct cmp_app *owner = a->original != NULL ? a->original : a;
    const json_t *stored = cli_find(
        owner->is_job ? all->cluster->jobs : all->cluster->apps, "id", owner->id);
    const json_t *container =
        json_object_get(stored, owner->is_job ? "run" : "container");
    collect_own_uses(a->service, false, out);
    CMP_EACH(setting, a->service)
    {
        if (strcmp(setting->key, "environment") == 0) {
            collect_environment(
                setting, json_object_get(owner->is_job ? container : stored, "env"), out);
        } else if (strcmp(setting->key, "image") == 0) {
            collect_own_uses(
                setting,
                cli_is(json_object_get(container, "docker"), "image", setting->text),
                out);
        } else {
            collect_uses(setting, out);
        }
    }
    for (size_t i = 0; i < MU_COUNT_OF(sections); i++) {
        CMP_EACH(entry, cmp_get(a->service, sections[i]))
        {
            const char *name =
                entry->key != NULL ? entry->key : cmp_text(entry, "source", "");
            collect_uses(cmp_member(cmp_get(all->root, sections[i]), name), out);
        }
    }
    if (cmp_get(a->service, "networks") == NULL &&
        cmp_get(a->service, "network_mode") == NULL) {
        collect_uses(cmp_get(all->root, "networks.default"), out);
    }
}

static void collect_env_files(struct cmp_run *r,
                              const struct cmp_node *service,
                              struct cmp_service_sources *out)
{
    CMP_EACH(entry, cmp_get(service, "env_file"))
    {
        const char *path = cmp_path(r, entry->folder, cmp_text(entry, "path", ""));
        struct cmp_env_file_source file = {.path = mu_xstrdup(cmp_absolute(r, path))};
        CMP_EACH(pair, cmp_get(service, "environment"))
        {
            struct plug_reference ref;
            if (!plug_same_text(pair->place.file, path)) {
                continue;
            }
            add_source_name(&file.names, pair->key);
            if (plug_reference_find(pair->text, &ref) &&
                strcmp(ref.name, pair->key) == 0) {
                add_source_name(&file.imported, pair->key);
            }
        }
        MU_VEC_PUSH(&out->env_files, file);
    }
}

static void collect_secret_names(const struct cmp_app *a, struct mu_strings *out)
{
    size_t i;
    const char *key;
    const json_t *entry, *task = a->is_job ? json_object_get(a->json, "run") : a->json;
    json_array_foreach (json_object_get(task, "files"), i, entry) {
        add_source_name(out, cli_text(entry, "secret"));
    }
    json_object_foreach (json_object_get(task, "secrets"), key, entry) {
        add_source_name(out, cli_text(entry, "source"));
    }
}

static bool takes_variable(const struct cmp_node *pair, const char *name)
{
    bool takes = strcmp(pair->key, name) == 0;
    for (const struct cmp_use *use = pair->uses; use != NULL && !takes; use = use->next) {
        takes = use->kind == CMP_USES_VARIABLE && strcmp(use->name, name) == 0;
    }
    return takes;
}

/* Right after an import, a service still has the variable's value as plain text. */
static bool
changes_plain_value(const struct cmp_app *a, const json_t *deployed, const char *name)
{
    const json_t *task = a->is_job ? json_object_get(a->json, "run") : a->json;
    const json_t *before = json_object_get(deployed, "env"),
                 *after = json_object_get(task, "env");
    CMP_EACH(pair, cmp_get(a->service, "environment"))
    {
        const json_t *value = json_object_get(before, pair->key);
        if (value != NULL && takes_variable(pair, name) &&
            !json_equal(value, json_object_get(after, pair->key))) {
            return true;
        }
    }
    return false;
}

/* `deployed` is the definition of the service's tasks in the cluster, or NULL. */
static void note_if_replaced(const struct cmp_apps *all,
                             const struct cmp_app *a,
                             const json_t *deployed,
                             const char *name,
                             struct cmp_service_sources *out)
{
    mu_auto_free char *key = mu_xasprintf(PLUG_VARIABLE_PREFIX "%s", name);
    bool uses_stored = json_object_get(json_object_get(deployed, "secrets"), key) != NULL;
    if (cmp_import_is_overridden(all->r, name) &&
        (uses_stored || changes_plain_value(a, deployed, name))) {
        add_source_name(&out->replaced, name);
    }
}

static void collect_replaced(const struct cmp_apps *all,
                             const struct cmp_app *a,
                             struct cmp_service_sources *out)
{
    const json_t *stored =
        cli_find(a->is_job ? all->cluster->jobs : all->cluster->apps, "id", a->id);
    const json_t *deployed = a->is_job ? json_object_get(stored, "run") : stored;
    for (size_t i = 0; i < out->variables.count; i++) {
        note_if_replaced(all, a, deployed, out->variables.v[i], out);
    }
    for (size_t i = 0; i < out->env_files.count; i++) {
        const struct cmp_env_file_source *file = &out->env_files.v[i];
        for (size_t k = 0; k < file->names.count; k++) {
            if (!plug_is_listed(&file->imported, file->names.v[k])) {
                note_if_replaced(all, a, deployed, file->names.v[k], out);
            }
        }
    }
    CMP_EACH(entry, stored != NULL ? cmp_get(a->service, "secrets") : NULL)
    {
        const struct cmp_node *variable = cmp_get(
            cmp_member(cmp_get(all->root, "secrets"), cmp_text(entry, "source", "")),
            "environment");
        for (const struct cmp_use *use = variable != NULL ? variable->uses : NULL;
             use != NULL; use = use->next) {
            if (use->kind == CMP_USES_VARIABLE &&
                cmp_import_is_overridden(all->r, use->name)) {
                add_source_name(&out->replaced_in_secrets, use->name);
            }
        }
    }
}

static void collect_imported(struct cmp_run *r, struct mu_strings *out)
{
    size_t i, k;
    const json_t *record, *name, *records = cmp_import_records(r);
    json_array_foreach (records, i, record) {
        const char *path =
            cmp_absolute(r, cmp_path(r, r->folder, cli_text(record, "path")));
        json_array_foreach (json_object_get(record, "stored"), k, name) {
            if (json_is_string(name)) {
                mu_auto_free char *variable =
                    mu_xasprintf("%s:%s", path, json_string_value(name));
                mu_strings_add(out, variable);
            }
        }
    }
}

void cmp_provenance_collect(const struct cmp_apps *all, struct cmp_provenance *out)
{
    out->folder = mu_xstrdup(cmp_absolute(all->r, all->folder));
    /* A command that has not read the cluster checks no origins. */
    if (all->cluster->secret_names != NULL) {
        collect_imported(all->r, &out->imported);
    }
    CMP_EACH(file, all->r->read_files)
    {
        mu_strings_add(&out->read_files, file->key);
    }
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        if (a->is_left_out) {
            continue;
        }
        struct cmp_service_sources service = {
            .id = mu_xstrdup(a->original != NULL ? a->original->id : a->id),
            .is_one_off = a->original != NULL};
        collect_settings(all, a, &service);
        collect_env_files(all->r, a->service, &service);
        collect_replaced(all, a, &service);
        collect_secret_names(a, &service.secrets);
        CMP_EACH(path, a->missing_paths)
        {
            mu_strings_add(&service.missing_paths, path->key);
        }
        CMP_EACH(entry, cmp_get(a->service, "volumes"))
        {
            if (cmp_get(entry, "path_key") != NULL) {
                add_source_name(&out->relative_paths, cmp_text(entry, "path_key", ""));
            }
        }
        MU_VEC_PUSH(&out->services, service);
    }
}

void cmp_provenance_release(struct cmp_provenance *p)
{
    for (size_t i = 0; i < p->services.count; i++) {
        struct cmp_service_sources *service = &p->services.v[i];
        for (size_t k = 0; k < service->env_files.count; k++) {
            free(service->env_files.v[k].path);
            mu_strings_release(&service->env_files.v[k].names);
            mu_strings_release(&service->env_files.v[k].imported);
        }
        MU_VEC_RELEASE(&service->env_files);
        mu_strings_release(&service->files);
        mu_strings_release(&service->variables);
        mu_strings_release(&service->unset);
        mu_strings_release(&service->environment);
        mu_strings_release(&service->secrets);
        mu_strings_release(&service->replaced);
        mu_strings_release(&service->replaced_in_secrets);
        mu_strings_release(&service->missing_paths);
        free(service->id);
    }
    MU_VEC_RELEASE(&p->services);
    mu_strings_release(&p->read_files);
    mu_strings_release(&p->imported);
    mu_strings_release(&p->relative_paths);
    free(p->folder);
    free(p->override_file);
}
