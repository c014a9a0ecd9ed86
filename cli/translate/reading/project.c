/* See project.h. */
#include "cli/translate/reading/project.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "base/utf8.h"
#include "cli/translate/reading/file_names.h"
#include "cli/translate/reading/forms.h"
#include "cli/translate/reading/imports.h"
#include "cli/translate/reading/provenance.h"
#include "cli/translate/reading/references.h"
#include "kit/texts.h"

/* Stands for a value that a translation needs, in a reading that tolerates gaps. */
#define GAP_TEXT "unknown"
enum { CHAIN_MAX = 10 }; /* of `extends` and of `include` */

/* The files that are read together: those of the command, or of one `include`. */
struct file_set {
    struct cmp_run *r;
    struct cmp_scope scope;
    const char *folder;
    int depth;
};

static const char *folder_of(struct cmp_run *r, const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? ""
                         : mu_arena_memdup(&r->arena, path,
                                           slash == path ? 1 : (size_t)(slash - path));
}

static bool is_a_file(struct cmp_run *r, const char *path)
{
    MU_AUTO_BUF(bytes, CMP_TEXT_MAX);
    bool is_folder;
    /* The later reading reports other errors. */
    return cmp_read(r, path, &bytes, &is_folder) != -ENOENT && !is_folder;
}

/* ---- one file ---- */

static struct cmp_node *copy_document(struct cmp_run *r,
                                      const struct cli_node *from,
                                      const struct cmp_node *parent)
{
    struct cmp_node *n = cmp_new(r, from->kind, parent);
    n->key = mu_arena_strdup(&r->arena, from->key);
    n->text = from->kind == CLI_NODE_SCALAR ? mu_arena_strdup(&r->arena, from->text) : "";
    n->place.line = from->key_place.line;
    n->place.column = from->key_place.column;
    n->is_quoted = from->is_quoted;
    n->resets = from->tag != NULL && strcmp(from->tag, "!reset") == 0;
    n->overrides = from->tag != NULL && !n->resets;
    if (from->count > CMP_MEMBERS_MAX) {
        cmp_error(r, n, "This list or map has more than %d entries.", CMP_MEMBERS_MAX);
        return n;
    }
    for (size_t i = 0; i < from->count && !cmp_is_full(r); i++) {
        cmp_append(n, copy_document(r, &from->children[i], n));
    }
    return n;
}

/* Append the file's documents to the list, as they are written. */
static void read_documents(struct cmp_run *r,
                           const struct cmp_node *at,
                           const char *path,
                           const char *folder,
                           struct cmp_node *list)
{
    MU_AUTO_BUF(bytes, CMP_TEXT_MAX);
    struct cli_documents documents = {0};
    struct mu_error err;
    const struct cmp_node file = {
        .place = {strcmp(path, "-") == 0 ? "standard input" : path, 1, 1},
        .folder = folder};
    if (!cmp_read_file(r, at, path, &bytes)) {
        return;
    }
    if (cli_documents_parse(file.place.file, mu_buf_str(&bytes), bytes.len,
                            CLI_COMPOSE_TAGS, &documents, &err) < 0) {
        cmp_error(r, NULL, "%s", err.text);
    } else if (documents.count == 0) {
        cmp_error(r, &file, "The file is empty.");
    }
    for (size_t i = 0; i < documents.count; i++) {
        cmp_append(list, copy_document(r, &documents.v[i], &file));
    }
    cli_documents_release(&documents);
}

/* Whether Compose would read the value as a number or a boolean, and write it in another
 * way, as it turns 1.10 into 1.1 and True into true. */
static bool is_respelled(const char *text)
{
    if (strcasecmp(text, "true") == 0 || strcasecmp(text, "false") == 0) {
        return isupper((unsigned char)text[0]);
    }
    return mu_parse_is_decimal(text) &&
           (text[0] == '+' || strpbrk(text, "eE") != NULL ||
            (text[0] == '0' && isdigit((unsigned char)text[1])) ||
            (strchr(text, '.') != NULL && strchr("0.", text[strlen(text) - 1]) != NULL));
}

static void interpolate_tree(struct file_set *f, struct cmp_node *n)
{
    bool is_environment = n->key != NULL && strcmp(n->key, "environment") == 0;
    cmp_interpolate(f->r, &f->scope, n);
    CMP_EACH(child, n)
    {
        if (is_environment && child->key != NULL && !child->is_quoted &&
            is_respelled(child->text)) {
            cmp_warn(f->r, child,
                     "%s keeps its value as you wrote it, whereas Compose changes the "
                     "spelling of such numbers and booleans. Put the value in quotes.",
                     child->key);
        }
        interpolate_tree(f, child);
    }
}

/* For the values that decide what a verb acts on. */
static void interpolate_strictly(struct file_set *f, struct cmp_node *n)
{
    bool tolerates = f->r->tolerates_gaps;
    f->r->tolerates_gaps = false;
    interpolate_tree(f, n);
    f->r->tolerates_gaps = tolerates;
}

static bool interpolates_whole(struct file_set *f, struct cmp_node *n)
{
    size_t before = f->r->gap_count;
    struct plug_reference ref;
    interpolate_tree(f, n);
    return f->r->gap_count == before && cmp_reference_below(f->r, n, &ref) == NULL;
}

static bool has_key(const struct cmp_node *n, const char *key)
{
    return n->key != NULL && strcmp(n->key, key) == 0;
}

/* A gap would make a port or a size invalid, so such a setting is removed. `restart`
 * still translates the rest, to compare the mounted files. */
static void
interpolate_or_drop(struct file_set *f, struct cmp_node *entry, struct cmp_node *setting)
{
    static const char *const mounts[] = {"volumes", "configs", "secrets"};
    if (has_key(setting, "extends") || has_key(setting, "profiles")) {
        interpolate_strictly(f, setting);
        return;
    }
    if (plug_is_among(setting->key, mounts, MU_COUNT_OF(mounts))) {
        CMP_EACH(mount, setting)
        {
            if (!interpolates_whole(f, mount)) {
                cmp_remove(setting, mount);
            }
        }
        return;
    }
    if (interpolates_whole(f, setting) || has_key(setting, "environment") ||
        has_key(setting, "x-muster")) {
        return;
    }
    if (has_key(setting, "image") || has_key(setting, "build") ||
        has_key(setting, "content")) {
        cmp_become(setting,
                   &(struct cmp_node){.kind = CLI_NODE_SCALAR, .text = GAP_TEXT});
    } else {
        cmp_remove(entry, setting);
    }
}

static void interpolate_around_gaps(struct file_set *f, struct cmp_node *section)
{
    if (has_key(section, "include")) {
        interpolate_strictly(f, section);
        return;
    }
    CMP_EACH(entry, section)
    {
        CMP_EACH(setting, entry->kind == CLI_NODE_MAP ? entry : NULL)
        {
            interpolate_or_drop(f, entry, setting);
        }
    }
}

/* These values decide which files are read. */
static void interpolate_file_names(struct file_set *f, struct cmp_node *document)
{
    if (cmp_get(document, "include") != NULL) {
        interpolate_tree(f, cmp_get(document, "include"));
    }
    CMP_EACH(service, cmp_get(document, "services"))
    {
        if (cmp_get(service, "extends") != NULL) {
            interpolate_tree(f, cmp_get(service, "extends"));
        }
    }
}

static bool settle_document(struct file_set *f, struct cmp_node *document)
{
    /* In a copy, because a setting with a gap is dropped below. */
    if (f->r->client_variables != NULL) {
        struct cmp_node *whole = cmp_copy(f->r, document);
        interpolate_tree(f, whole);
        cmp_references_check(f->r, whole);
    }
    if (f->r->keeps_variables) {
        interpolate_file_names(f, document);
    } else if (f->r->tolerates_gaps) {
        CMP_EACH(section, document)
        {
            interpolate_around_gaps(f, section);
        }
    } else {
        interpolate_tree(f, document);
        cmp_references_check(f->r, document);
    }
    if (!cmp_has_failed(f->r)) {
        cmp_forms_settle(f->r, document);
    }
    return !cmp_has_failed(f->r);
}

/* Merge the service into `to`, after the services that it extends. */
static void merge_extended(struct file_set *f,
                           const struct cmp_node *document,
                           const struct cmp_node *service,
                           int depth,
                           struct cmp_node *to)
{
    struct cmp_run *r = f->r;
    const struct cmp_node *extends = cmp_get(service, "extends");
    const char *name = cmp_text(extends, "service", "");
    const char *file = cmp_text(extends, "file", NULL);
    if (extends != NULL && depth == CHAIN_MAX) {
        cmp_error(r, extends, "'extends' forms a cycle, or a chain of more than %d.",
                  CHAIN_MAX);
        return;
    }
    if (extends != NULL && file != NULL) {
        struct cmp_node *documents = cmp_new(r, CLI_NODE_LIST, NULL);
        const char *path = cmp_path(r, extends->folder, file);
        read_documents(r, extends, path, folder_of(r, path), documents);
        if (cmp_has_failed(r) || !settle_document(f, documents->first)) {
            return;
        }
        document = documents->first;
    }
    const struct cmp_node *base = cmp_member(cmp_get(document, "services"), name);
    if (extends != NULL && (base == NULL || base->resets)) {
        cmp_error(r, extends, "There is no service '%s' to extend.", name);
    } else if (extends != NULL) {
        merge_extended(f, document, base, depth + 1, to);
    }
    cmp_forms_merge(r, cmp_key_find(cmp_key_find(NULL, "services"), "*"), to, service);
    cmp_remove(to, cmp_member(to, "extends"));
}

static void resolve_extends(struct file_set *f, struct cmp_node *document)
{
    const struct cmp_node *services = cmp_get(document, "services");
    CMP_EACH(service, services)
    {
        if (cmp_get(service, "extends") != NULL && !cmp_has_failed(f->r) &&
            !cmp_is_full(f->r)) {
            struct cmp_node *whole = cmp_new(f->r, CLI_NODE_MAP, service);
            merge_extended(f, document, service, 0, whole);
            cmp_inherit_uses(f->r, service, cmp_get(service, "extends"));
            cmp_become(service, whole);
        }
    }
}

/* ---- several files ---- */

static void append_text(struct cmp_run *r, struct cmp_node *list, const char *text)
{
    cmp_append(list, cmp_new(r, CLI_NODE_SCALAR, NULL));
    list->last->text = text;
}

static void record_env_files(struct cmp_run *r, const struct cmp_node *files)
{
    if (r->env_files == NULL) {
        r->env_files = cmp_new(r, CLI_NODE_LIST, NULL);
    }
    CMP_EACH(file, cmp_is_full(r) ? NULL : files)
    {
        append_text(r, r->env_files,
                    cmp_path(r, file->folder, cmp_text(file, "path", file->text)));
    }
}

static bool is_tolerated_gap(struct cmp_run *r, const char *env_file)
{
    bool is_gap = r->tolerates_gaps && !is_a_file(r, env_file);
    r->gap_count += is_gap;
    return is_gap;
}

static void read_variables(struct file_set *f, const struct cmp_node *env_files)
{
    f->scope.map = cmp_new(f->r, CLI_NODE_MAP, NULL);
    const char *usual = cmp_path(f->r, f->folder, ".env");
    const char *off = cmp_variable(&f->scope, "COMPOSE_DISABLE_ENV_FILE");
    bool is_off = off != NULL && (strcmp(off, "1") == 0 || strcasecmp(off, "true") == 0);
    if (cmp_first(env_files) == NULL && !is_off) {
        append_text(f->r, f->r->interpolation_files, usual);
        if (is_a_file(f->r, usual)) {
            cmp_env_file_read(f->r, &f->scope, NULL, usual, false);
        }
    }
    record_env_files(f->r, env_files);
    CMP_EACH(file, env_files)
    {
        const char *path = cmp_path(f->r, file->folder, file->text);
        append_text(f->r, f->r->interpolation_files, path);
        if (!is_tolerated_gap(f->r, path)) {
            cmp_env_file_read(f->r, &f->scope, file, path, false);
        }
    }
    /* Only the command line can leave a file out. An `include` names its own files. */
    CMP_EACH(variable,
             f->depth == 0 && cmp_first(env_files) != NULL ? f->scope.map : NULL)
    {
        cmp_note_use(f->r, variable, CMP_USES_FILE,
                     cmp_absolute(f->r, variable->place.file));
    }
}

/* Give the variables their values that the files leave to the caller. */
static void take_from_scope(struct file_set *f, struct cmp_node *root)
{
    CMP_EACH(service, cmp_get(root, "services"))
    {
        for (int i = 0; i < 2; i++) {
            CMP_EACH(variable, cmp_get(service, i == 0 ? "environment" : "build.args"))
            {
                const char *value =
                    variable->kind == CLI_NODE_NULL
                        ? cmp_use_variable(f->r, &f->scope, variable->key, variable)
                        : NULL;
                if (value != NULL) {
                    variable->kind = CLI_NODE_SCALAR;
                    variable->text = value;
                }
            }
        }
    }
    for (int i = 0; i < 2; i++) {
        CMP_EACH(n, cmp_get(root, i == 0 ? "secrets" : "configs"))
        {
            struct cmp_node *name = cmp_get(n, "environment");
            if (name != NULL && name->value == NULL) {
                name->value = cmp_use_variable(f->r, &f->scope, name->text, name);
            }
            if (name != NULL && name->value == NULL && f->r->tolerates_gaps) {
                name->value = GAP_TEXT;
            }
        }
    }
}

/* Each service, volume and so on of the document then depends on the uses of `reason`,
 * which say why the document was read. That holds even if it only resets a value. */
static void merge_document(struct cmp_run *r,
                           struct cmp_node *root,
                           const struct cmp_node *document,
                           const struct cmp_node *reason)
{
    cmp_forms_merge(r, NULL, root, document);
    CMP_EACH(section, document)
    {
        CMP_EACH(entry, section->kind == CLI_NODE_MAP ? section : NULL)
        {
            struct cmp_node *merged =
                cmp_member(cmp_member(root, section->key), entry->key);
            /* A file for other services may declare a shared volume again, without
             * settings. */
            if (merged != NULL && (entry->count > 0 || entry->overrides)) {
                cmp_inherit_uses(r, merged, reason);
                cmp_inherit_uses(r, merged, &(struct cmp_node){.uses = entry->uses});
            }
        }
    }
}

static struct cmp_node *merge_documents(struct file_set *f, struct cmp_node *documents);

static void
include_files(struct file_set *outer, const struct cmp_node *entry, struct cmp_node *root)
{
    struct cmp_run *r = outer->r;
    const struct cmp_node *paths = cmp_get(entry, "path");
    if (cmp_first(paths) == NULL || outer->depth == CHAIN_MAX) {
        cmp_error(r, entry,
                  "'include' needs a 'path', and must not form a cycle or a chain of "
                  "more than %d.",
                  CHAIN_MAX);
        return;
    }
    CMP_EACH(path, paths)
    {
        if (strstr(path->text, "://") != NULL || cmp_begins(path->text, "git@")) {
            cmp_error(r, path,
                      "Muster cannot include the remote file '%s'. Download it into the "
                      "project, and include that copy.",
                      path->text);
            return;
        }
    }
    const char *folder = cmp_text(entry, "project_directory", NULL);
    struct file_set f = {
        r,
        {&outer->scope, NULL},
        folder != NULL ? cmp_path(r, entry->folder, folder)
                       : folder_of(r, cmp_path(r, entry->folder, paths->first->text)),
        outer->depth + 1};
    struct cmp_node *documents = cmp_new(r, CLI_NODE_LIST, NULL);
    read_variables(&f, cmp_get(entry, "env_file"));
    CMP_EACH(path, paths)
    {
        read_documents(r, path, cmp_path(r, entry->folder, path->text), f.folder,
                       documents);
    }
    struct cmp_node *included = merge_documents(&f, documents);
    cmp_remove(included, cmp_member(included, "name"));
    merge_document(r, root, included, entry);
}

static struct cmp_node *merge_documents(struct file_set *f, struct cmp_node *documents)
{
    struct cmp_node *root = cmp_new(f->r, CLI_NODE_MAP, documents->first);
    CMP_EACH(document, cmp_has_failed(f->r) ? NULL : documents)
    {
        if (!settle_document(f, document)) {
            break;
        }
        resolve_extends(f, document);
        struct cmp_node reason = {0};
        if (f->depth == 0) {
            cmp_note_use(f->r, &reason, CMP_USES_FILE,
                         cmp_absolute(f->r, document->place.file));
        }
        const struct cmp_node *include = cmp_member(document, "include");
        CMP_EACH(entry, include)
        {
            if (!cmp_has_failed(f->r)) {
                cmp_inherit_uses(f->r, entry, &reason);
                include_files(f, entry, root);
            }
        }
        cmp_remove(document, include);
        merge_document(f->r, root, document, &reason);
    }
    if (!f->r->keeps_variables) {
        take_from_scope(f, root);
    }
    return root;
}

/* ---- the project ---- */

static struct cmp_node *
list_of_texts(struct cmp_run *r, const char *const *texts, size_t count)
{
    struct cmp_node *list = cmp_new(r, CLI_NODE_LIST, NULL);
    for (size_t i = 0; i < count; i++) {
        append_text(r, list, texts[i]);
    }
    return list;
}

/* The paths in one of Compose's own variables. */
static struct cmp_node *
list_in_variable(const struct file_set *f, const char *name, const char *separators)
{
    struct cmp_node *list = cmp_new(f->r, CLI_NODE_LIST, NULL);
    const char *s = cmp_variable(&f->scope, name);
    for (size_t len;
         s != NULL && *(s += strspn(s, separators)) != '\0' && !cmp_is_full(f->r);
         s += len) {
        len = strcspn(s, separators);
        append_text(f->r, list, mu_arena_memdup(&f->r->arena, s, len));
    }
    return list;
}

static struct cmp_node *usual_files_in(struct cmp_run *r, const char *folder)
{
    static const char *const names[][4] = {
        {CMP_FILE_NAMES},
        {"compose.override.yml", "compose.override.yaml", "docker-compose.override.yml",
         "docker-compose.override.yaml"}};
    const char *found[2];
    size_t count = 0;
    for (size_t row = 0; row < 2; row++) {
        for (size_t i = 0; i < 4 && count == row; i++) {
            const char *path = cmp_path(r, folder, names[row][i]);
            if (is_a_file(r, path)) {
                found[count++] = path;
            }
        }
    }
    return list_of_texts(r, found, count);
}

static struct cmp_node *usual_files(struct cmp_run *r, const char *folder, bool may_lack)
{
    struct cmp_node *found = usual_files_in(r, folder);
    folder = cmp_absolute(r, folder);
    while (found->count == 0 && strlen(folder) > 1) {
        folder = folder_of(r, folder);
        found = usual_files_in(r, folder);
    }
    if (found->count == 0 && !may_lack) {
        cmp_error(r, NULL,
                  "There is no compose.yaml in this directory or its parents. Name a "
                  "file with -f.");
    }
    return found;
}

static struct cmp_node *choose_files(const struct file_set *f,
                                     const struct cmp_request *request,
                                     const char **out_override)
{
    const char *separator = cmp_variable(&f->scope, "COMPOSE_PATH_SEPARATOR");
    struct cmp_node *named = list_in_variable(
        f, "COMPOSE_FILE", separator != NULL && separator[0] != '\0' ? separator : ":");
    *out_override = NULL;
    if (request->paths.count == 0 && named->count > 0) {
        return named;
    }
    if (request->paths.count == 0) {
        struct cmp_node *found =
            usual_files(f->r, f->folder, request->wishes.may_lack_file);
        *out_override = found->count > 1 ? cmp_absolute(f->r, found->last->text) : NULL;
        return found;
    }
    if (named->count > request->paths.count) {
        cmp_warn(f->r, NULL,
                 "COMPOSE_FILE has no effect beside -f. Name each of its files with -f.");
    }
    return list_of_texts(f->r, request->paths.v, request->paths.count);
}

/* The last name in the path of the folder, with only the characters of a project. */
static const char *name_of_folder(struct cmp_run *r, const char *folder)
{
    const char *start = strrchr(cmp_absolute(r, folder), '/') + 1;
    char *name = mu_arena_calloc(&r->arena, strlen(start) + 1, 1);
    for (size_t len = 0; *start != '\0'; start++) {
        if (isalnum((unsigned char)*start) || (len > 0 && strchr("_-", *start) != NULL)) {
            name[len++] = (char)tolower((unsigned char)*start);
        }
    }
    return name;
}

static const char *
choose_name(struct file_set *f, const char *given, const struct cmp_node *documents)
{
    const char *name =
        given != NULL ? given : cmp_variable(&f->scope, "COMPOSE_PROJECT_NAME");
    if (name != NULL && name[0] != '\0') {
        return name;
    }
    name = "";
    CMP_EACH(document, documents)
    {
        if (cmp_text(document, "name", NULL) != NULL) {
            struct cmp_node *own = cmp_copy(f->r, cmp_get(document, "name"));
            cmp_interpolate(f->r, &f->scope, own);
            name = own->text;
        }
    }
    return name[0] != '\0' ? name : name_of_folder(f->r, f->folder);
}

/* `active` has a comma before and behind each profile. */
static bool is_active(const struct cmp_node *service, const char *active)
{
    CMP_EACH(profile, cmp_get(service, "profiles"))
    {
        mu_auto_free char *word = mu_xasprintf(",%s,", profile->text);
        if (strstr(active, word) != NULL || strstr(active, ",*,") != NULL) {
            return true;
        }
    }
    return cmp_first(cmp_get(service, "profiles")) == NULL;
}

static bool has_profile(const struct cmp_node *services, const char *name)
{
    CMP_EACH(service, services)
    {
        CMP_EACH(profile, cmp_get(service, "profiles"))
        {
            if (strcmp(profile->text, name) == 0) {
                return true;
            }
        }
    }
    return strcmp(name, "*") == 0;
}

/* Put these variables into the map, as if the file at `path` had them. */
static void put_imported_list(struct cmp_run *r,
                              const json_t *names,
                              bool is_stored,
                              const char *path,
                              struct cmp_node *map)
{
    const struct cmp_node file = {.place = {path, 1, 1}, .folder = ""};
    for (size_t i = 0; i < json_array_size(names) && !cmp_is_full(r); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        const char *text = is_stored && name != NULL ? cmp_reference_to(r, name) : "";
        /* A removed variable is missing, as after the removal of its line. */
        if (name == NULL || text == NULL) {
            continue;
        }
        struct cmp_node *pair = cmp_new(r, CLI_NODE_SCALAR, &file);
        pair->text = text;
        cmp_put(map, mu_arena_strdup(&r->arena, name), pair);
    }
}

/* A variable that the import has left in the file may come from the shell instead, but
 * only if the Compose file has taken it from there. A name such as USER must not. */
static void take_unimported(struct file_set *f,
                            const struct cmp_node *file,
                            const char *path,
                            const json_t *record,
                            struct cmp_node *map)
{
    size_t i;
    const json_t *listed;
    const struct cmp_scope *shell = &f->scope;
    while (shell->outer != NULL) {
        shell = shell->outer;
    }
    json_array_foreach (json_object_get(record, "local"), i, listed) {
        const char *name = mu_arena_strdup(&f->r->arena, json_string_value(listed));
        if (name == NULL) {
            continue;
        }
        if (cmp_member(f->r->local_variables, name) != NULL &&
            cmp_variable(shell, name) != NULL) {
            cmp_put_text(f->r, map, name, cmp_variable(shell, name))->place.file = path;
        } else {
            cmp_warn(f->r, file,
                     "'%s' is missing, and its variable %s was not imported, so the "
                     "service lacks it.",
                     path, name);
        }
    }
}

/* The user has chosen to keep these in the file, so the file is still needed. */
static void require_omitted(struct cmp_run *r,
                            const struct cmp_node *file,
                            const char *path,
                            const json_t *record)
{
    const char *name =
        json_string_value(json_array_get(json_object_get(record, "omitted"), 0));
    if (name != NULL && !cmp_is(file, "required", "false") &&
        !is_tolerated_gap(r, path)) {
        cmp_error(r, file,
                  "'%s' is missing, and its variable %s was not imported. Add the file, "
                  "or import all of it.",
                  path, name);
    }
}

/* The file's own lines win over the variables that were imported from it. */
static void read_imported_file(struct file_set *f,
                               const struct cmp_scope *scope,
                               const struct cmp_node *file,
                               const char *path,
                               const json_t *record)
{
    struct cmp_run *r = f->r;
    struct plug_reference ref;
    put_imported_list(r, json_object_get(record, "stored"), true, path, scope->map);
    put_imported_list(r, json_object_get(record, "empty"), false, path, scope->map);
    if (is_a_file(r, path)) {
        cmp_env_file_read(r, scope, file, path, cmp_is(file, "format", "raw"));
    } else {
        take_unimported(f, file, path, record, scope->map);
        require_omitted(r, file, path, record);
    }
    CMP_EACH(pair, scope->map)
    {
        if (cmp_import_lists(record, "stored", pair->key) &&
            !cmp_reference_find(r, pair->text, &ref)) {
            cmp_note_local(r, pair->key);
            cmp_put_text(r, r->overridden_imports, pair->key, "");
        }
    }
}

/* Put the pairs of the service's files below those of its member `key`. */
static void read_pair_files(struct file_set *f,
                            struct cmp_node *service,
                            const char *files,
                            const char *key)
{
    struct cmp_run *r = f->r;
    struct cmp_node *own = cmp_get(service, key);
    const struct cmp_scope with_own = {&f->scope, own};
    const struct cmp_scope scope = {
        &with_own, cmp_new(r, CLI_NODE_MAP, own != NULL ? own : service)};
    CMP_EACH(file, cmp_get(service, files))
    {
        const char *path = cmp_path(r, file->folder, cmp_text(file, "path", file->text));
        const json_t *record =
            strcmp(files, "env_file") == 0
                ? cmp_import_get(r, cmp_import_path(r, f->folder, path))
                : NULL;
        if (record != NULL) {
            read_imported_file(f, &scope, file, path, record);
        } else if (cmp_is(file, "required", "false") ? is_a_file(r, path)
                                                     : !is_tolerated_gap(r, path)) {
            cmp_env_file_read(r, &scope, file, path, cmp_is(file, "format", "raw"));
        }
    }
    CMP_EACH(pair, cmp_is_full(r) ? NULL : own)
    {
        cmp_put(scope.map, pair->key, cmp_copy(r, pair));
    }
    CMP_EACH(pair, scope.map)
    {
        r->counted_bytes += strlen(pair->text);
        if (!cmp_is_full(r) && !mu_utf8_is_valid(pair->text, strlen(pair->text))) {
            cmp_error(r, pair, "The value of the variable %s is not UTF-8.", pair->key);
        }
    }
    cmp_put(service, key, scope.map);
}

static void choose_services(struct file_set *f,
                            const struct cmp_request *request,
                            struct cmp_project *project)
{
    MU_AUTO_BUF(active, CMP_TEXT_MAX);
    const struct cmp_node *root = project->root;
    project->inactive = cmp_new(f->r, CLI_NODE_LIST, NULL);
    const char *usual = cmp_variable(&f->scope, "COMPOSE_PROFILES");
    (void)mu_buf_printf(&active, ",%s,",
                        request->profiles.count == 0 && usual != NULL ? usual : "");
    for (size_t i = 0; i < request->profiles.count; i++) {
        (void)mu_buf_printf(&active, "%s,", request->profiles.v[i]);
        if (!has_profile(cmp_get(root, "services"), request->profiles.v[i])) {
            cmp_warn(f->r, NULL, "No service has the profile '%s'.",
                     request->profiles.v[i]);
        }
    }
    struct cmp_node *services = cmp_get(root, "services");
    for (size_t i = 0; i < request->wishes.service_count; i++) {
        CMP_EACH(profile,
                 cmp_get(cmp_member(services, request->wishes.services[i]), "profiles"))
        {
            (void)mu_buf_printf(&active, "%s,", profile->text);
        }
    }
    project->profiles = cmp_new(f->r, CLI_NODE_MAP, NULL);
    cmp_sort(services, "");
    CMP_EACH(service, services)
    {
        CMP_EACH(profile,
                 request->wishes.only_reads ? cmp_get(service, "profiles") : NULL)
        {
            cmp_put_text(f->r, project->profiles, profile->text, "");
        }
        record_env_files(f->r, cmp_get(service, "env_file"));
        if (f->r->keeps_variables) {
            continue;
        }
        if (is_active(service, mu_buf_str(&active))) {
            read_pair_files(f, service, "env_file", "environment");
            read_pair_files(f, service, "label_file", "labels");
        } else {
            append_text(f->r, project->inactive, service->key);
            cmp_remove(services, service);
        }
    }
    if (cmp_first(services) == NULL && !request->wishes.only_reads) {
        cmp_error(f->r, root,
                  "The project has no services, or only some that need a --profile.");
    }
}

bool cmp_project_read(struct cmp_run *r,
                      const struct cmp_request *request,
                      struct cmp_project *out)
{
    const struct cmp_scope process = {NULL, cmp_process_variables(r)};
    struct file_set start = {r,
                             {&process, NULL},
                             request->paths.count > 0 ? folder_of(r, request->paths.v[0])
                                                      : "",
                             0};
    const char *given = request->wishes.folder;
    start.folder = given != NULL ? given : start.folder;
    const struct cmp_node *env_files =
        request->env_files.count > 0
            ? list_of_texts(r, request->env_files.v, request->env_files.count)
            : list_in_variable(&start, "COMPOSE_ENV_FILES", ",");
    r->folder = start.folder;
    r->interpolation_files = cmp_new(r, CLI_NODE_LIST, NULL);
    r->overridden_imports = cmp_new(r, CLI_NODE_MAP, NULL);
    read_variables(&start, env_files);
    const struct cmp_node *paths = choose_files(&start, request, &out->override_file);
    if (paths->first == NULL) {
        return false;
    }
    struct file_set f = {r,
                         {&start.scope, NULL},
                         given != NULL ? given : folder_of(r, paths->first->text),
                         0};
    r->folder = f.folder;
    /* COMPOSE_FILE may lead to another folder, which has its own .env. */
    if (env_files->count == 0 && strcmp(f.folder, start.folder) != 0) {
        read_variables(&f, NULL);
    }
    struct cmp_node *documents = cmp_new(r, CLI_NODE_LIST, NULL);
    CMP_EACH(path, paths)
    {
        read_documents(r, NULL, path->text, f.folder, documents);
    }
    out->folder = f.folder;
    /* The name selects the stored variables, so it cannot depend on them. */
    const struct cmp_stored_names *stored = mu_steal(&r->stored);
    out->name = choose_name(&f, request->name, documents);
    r->stored = stored;
    if (request->only_names) {
        return true;
    }
    cmp_put_text(r, process.map, "COMPOSE_PROJECT_NAME", out->name);
    /* Not earlier, because a gap in the name or in --env-file may select another project.
     */
    r->tolerates_gaps = request->wishes.has_gaps != NULL;
    r->keeps_variables = request->wishes.keeps_variables;
    r->client_variables = request->wishes.client_variables;
    out->root = merge_documents(&f, documents);
    if (!cmp_has_failed(r)) {
        choose_services(&f, request, out);
        /* Again, for the values that a bare name or another file has brought. */
        cmp_references_check(r, out->root);
    }
    if (request->wishes.has_gaps != NULL) {
        *request->wishes.has_gaps = r->gap_count > 0;
    }
    if (!cmp_has_failed(r) && request->wishes.edit != NULL) {
        request->wishes.edit(request->wishes.arg, r, out);
    }
    return !cmp_has_failed(r);
}
