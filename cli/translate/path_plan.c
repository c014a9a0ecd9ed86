/* See path_plan.h. */
#include "cli/translate/path_plan.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"
#include "interfaces/folders.h"

const char *const cmp_path_kinds[PATH_DATA + 1] = {"", "files", "both", "data"};

const char *cmp_path_key_of(const struct path_plan *p, const struct cmp_node *entry)
{
    const char *source = cmp_text(entry, "source", "");
    if (!cmp_is(entry, "type", "bind") || source[0] == '/' || source[0] == '\0') {
        return NULL;
    }
    const char *path = cmp_absolute(p->r, cmp_path(p->r, entry->folder, source));
    const char *home = cmp_absolute(p->r, "~");
    if (source[0] == '~' && cmp_lies_in(path, home)) {
        return mu_arena_printf(&p->r->arena, "~%s", path + strlen(home));
    }
    return cmp_path_key(p->r, cmp_absolute(p->r, p->all->folder), path);
}

const char *cmp_path_volume(const struct path_plan *p, const char *key, bool is_file)
{
    return cmp_moved_paths_volume(&p->moved, p->r, key, is_file);
}

struct local_path *cmp_path_find(const struct path_plan *p, const char *key)
{
    for (size_t i = 0; key != NULL && i < p->paths.count; i++) {
        if (strcmp(p->paths.v[i].key, key) == 0) {
            return &p->paths.v[i];
        }
    }
    return NULL;
}

const json_t *cmp_path_rule(json_t *rules, const struct local_path *path)
{
    const char *key, *best = "";
    const json_t *rule;
    json_object_foreach (rules, key, rule) {
        best = cmp_lies_in(path->key, key) && strlen(key) > strlen(best) ? key : best;
    }
    return json_object_get(rules, best);
}

bool cmp_path_has_withheld(const struct local_path *path)
{
    return json_array_size(json_object_get(path->scan, "withheld")) > 0;
}

size_t cmp_path_file_count(const struct local_path *path)
{
    return json_array_size(json_object_get(path->scan, "files"));
}

const char *cmp_path_label(const struct path_plan *p,
                           const char *start,
                           const struct local_path *path)
{
    return mu_arena_printf(&p->r->arena, "%s%s", start,
                           strrchr(cmp_path_volume(p, path->key, false), '-') + 1);
}

bool cmp_path_names_files(const char *hash)
{
    return hash[strspn(hash, "0")] != '\0' && strcmp(hash, PLUG_NO_FILES_YET) != 0;
}

static bool is_placeholder(const char *file)
{
    const char *slash = strrchr(file, '/'), *name = slash != NULL ? slash + 1 : file;
    return strcmp(name, ".gitkeep") == 0 || strcmp(name, ".gitignore") == 0 ||
           strcmp(name, ".keep") == 0;
}

const char *cmp_path_first_content(const json_t *scan)
{
    size_t i;
    const json_t *file;
    json_array_foreach (json_object_get(scan, "files"), i, file) {
        if (!is_placeholder(json_string_value(file))) {
            return json_string_value(file);
        }
    }
    return NULL;
}

bool cmp_path_has_only_placeholders(const struct local_path *path)
{
    return cmp_path_first_content(path->scan) == NULL;
}

bool cmp_path_starts_as_root(const struct cmp_app *a)
{
    const char *user = cmp_text(a->service, "user", cli_text(a->image_facts, "user"));
    mu_auto_free char *name = mu_xstrndup(user, strcspn(user, ":"));
    return name[0] == '\0' || strcmp(name, "0") == 0 || strcmp(name, "root") == 0;
}
