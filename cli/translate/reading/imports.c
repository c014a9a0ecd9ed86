/* See imports.h. */
#include "cli/translate/reading/imports.h"

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "base/hash.h"
#include "cli/apply/origin_rules.h"
#include "cli/fields.h"
#include "kit/texts.h"

const char *cmp_import_path(struct cmp_run *r, const char *folder, const char *path)
{
    mu_auto_free char *name =
        cli_origin_file_name(cmp_absolute(r, folder), cmp_absolute(r, path));
    return mu_arena_strdup(&r->arena, name);
}

/* A path may have characters that the name of a secret cannot have. */
const char *cmp_import_key(struct cmp_run *r, const char *import_path)
{
    return mu_arena_printf(&r->arena, "%08x",
                           mu_crc32c(0, import_path, strlen(import_path)));
}

const json_t *cmp_import_get(struct cmp_run *r, const char *import_path)
{
    if (r->stored == NULL) {
        return NULL;
    }
    const json_t *row = r->stored->get(r->stored->arg, PLUG_IMPORTED_FILES,
                                       cmp_import_key(r, import_path));
    const json_t *record = json_object_get(row, "env_file");
    /* The services would lose their variables in silence. */
    if (row != NULL && record == NULL && !r->tolerates_gaps) {
        cmp_error(r, NULL,
                  "The leader cannot tell which variables were imported from '%s'. It "
                  "needs the key of the secrets. See 'muster secret "
                  "list'.",
                  import_path);
    }
    return record;
}

const json_t *cmp_import_records(const struct cmp_run *r)
{
    return r->stored != NULL ? r->stored->get_imports(r->stored->arg) : NULL;
}

bool cmp_import_lists(const json_t *record, const char *list, const char *name)
{
    size_t i;
    const json_t *listed;
    json_array_foreach (json_object_get(record, list), i, listed) {
        if (plug_same_text(json_string_value(listed), name)) {
            return true;
        }
    }
    return false;
}

bool cmp_import_is_among(struct cmp_run *r,
                         const char *import_path,
                         const struct cmp_node *paths)
{
    CMP_EACH(path, paths)
    {
        if (strcmp(cmp_import_path(r, r->folder, path->text), import_path) == 0) {
            return true;
        }
    }
    return false;
}

const char *cmp_import_scope(struct cmp_run *r, const char *name)
{
    size_t i;
    const char *scope = NULL;
    const json_t *record, *records = cmp_import_records(r);
    json_array_foreach (records, i, record) {
        if (!cmp_import_lists(record, "scoped", name)) {
            continue;
        }
        scope = cli_text(record, "path");
        /* The import cannot know that a later command has this file as --env-file. */
        if (cmp_import_is_among(r, scope, r->interpolation_files)) {
            return NULL;
        }
    }
    return scope;
}

bool cmp_import_is_overridden(struct cmp_run *r, const char *name)
{
    bool has_line = cmp_member(r->overridden_imports, name) != NULL;
    return (has_line || cmp_member(r->local_variables, name) != NULL) &&
           r->stored != NULL &&
           r->stored->get(r->stored->arg, PLUG_STORED_VARIABLES, name) != NULL &&
           (has_line || cmp_import_scope(r, name) == NULL);
}

static bool has_named_file(struct cmp_run *r, const char *name)
{
    size_t i;
    const json_t *record, *records = cmp_import_records(r);
    json_array_foreach (records, i, record) {
        if (cmp_import_lists(record, "stored", name) &&
            cmp_import_is_among(r, cli_text(record, "path"), r->env_files)) {
            return true;
        }
    }
    return false;
}

/* The origins miss a file that is renamed before its variables are first deployed. */
void cmp_import_warn_unnamed(struct cmp_run *r)
{
    size_t i, k;
    json_t *listed;
    const json_t *record, *records = cmp_import_records(r);
    json_array_foreach (records, i, record) {
        const char *path = cli_text(record, "path");
        if (cmp_import_is_among(r, path, r->env_files)) {
            continue;
        }
        json_auto_t *names = json_array();
        json_array_foreach (json_object_get(record, "scoped"), k, listed) {
            if (!has_named_file(r, json_string_value(listed))) {
                (void)json_array_append(names, listed);
            }
        }
        if (json_array_size(names) > 0) {
            mu_auto_free char *joined = cli_joined(names);
            cmp_warn(
                r, NULL,
                "No service gets %s, because no 'env_file' names '%s'. If you have "
                "renamed that file, import the variables from the new one. Otherwise "
                "remove them with 'muster compose variables rm'.",
                joined, path);
        }
    }
}
