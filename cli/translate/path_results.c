/* See path_results.h. */
#include "cli/translate/path_results.h"

#include <math.h>
#include <string.h>

#include "cli/fields.h"
#include "cli/translate/blobs.h"
#include "cli/translate/carried.h"
#include "cli/translate/holders.h"
#include "cli/translate/postponed.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"
#include "interfaces/folders.h"

enum { NAMED_IGNORED_MAX = 5 };

/* Begins a label that version 0.6.0 has stored. It means nothing. */
#define LABEL_REPAIRS "MUSTER_COMPOSE_REPAIRS_"

#define IMPORT_ADVICE                                                                    \
    "To move data in, run 'docker compose stop' and 'muster compose import-data' on "    \
    "the old server."

static void warn_of_withheld(struct path_plan *p, const struct local_path *path)
{
    const json_t *all = json_object_get(path->scan, "withheld");
    const char *names = "", *target = cmp_text(path->at, "target", "");
    for (size_t i = 0; i < json_array_size(all) && i <= NAMED_IGNORED_MAX; i++) {
        names = i == NAMED_IGNORED_MAX
                    ? mu_arena_printf(&p->r->arena, "%s and %zu more", names,
                                      json_array_size(all) - i)
                    : mu_arena_printf(&p->r->arena, "%s%s%s", names, i > 0 ? ", " : "",
                                      json_string_value(json_array_get(all, i)));
    }
    if (!path->is_file && json_is_true(json_object_get(path->order, "sendsIgnored"))) {
        cmp_warn(p->r, path->at,
                 "Sockets, pipes and the ignored files of writable mounts in '%s' are "
                 "not sent: %s.",
                 path->key, names);
        return;
    }
    const char *what =
        path->is_file
            ? mu_arena_printf(&p->r->arena,
                              "'%s' is not sent%s, because git ignores it and a service "
                              "may write to it",
                              path->key, path->has_volume ? "" : " and starts empty")
            : mu_arena_printf(&p->r->arena,
                              "The files in '%s' that git ignores are not sent: %s",
                              path->key, names);
    /* An import into a volume that is in use would bring back old data. */
    bool is_deployed = path->root != NULL && path->root->has_volume;
    cmp_warn(p->r, path->at,
             "%s. To send dependencies or build output with each deploy, write "
             "'x-muster: {mounts: {%s: {sendIgnored: [%s]}}}'. %s",
             what, target, path->is_file ? "." : "PATH, ...",
             is_deployed ? "If they are local data, write 'sendIgnored: false' there."
                         : IMPORT_ADVICE);
}

static void warn_of_unsent(struct path_plan *p, const struct local_path *path)
{
    const char *target = cmp_text(path->at, "target", "");
    if (path->root == NULL || path->root->wished == PATH_DATA) {
        return;
    }
    if (path->has_tracked && path->kind == PATH_DATA) {
        cmp_warn(p->r, path->at,
                 "The files that git tracks in '%s' are not sent, because the directory "
                 "was deployed as data. To send them, write 'x-muster: {mounts: {%s: "
                 "both}}'. To send none, write 'data' there.",
                 path->key, target);
    } else if (path->untracked != NULL) {
        cmp_warn(
            p->r, path->at,
            "'%s/%s' is not sent, because '%s' was deployed as data, and gets only "
            "files that git tracks. Add the file to git. Without git, write 'x-muster: "
            "{mounts: {%s: both}}'. To send nothing, write 'data' there.",
            path->key, path->untracked, path->key, target);
    }
}

/* The kind in its label. No later deploy may take local data for the project's files. */
static enum path_kind lasting_kind(const struct local_path *path)
{
    return path->is_stored_data ? PATH_DATA : path->kind;
}

void cmp_path_explain(struct path_plan *p, const struct local_path *path)
{
    static const char *const meanings[] = {
        "", "'files': a read-only copy, which each deploy updates",
        "'both': a volume that starts with the local files and gets their changes",
        "'data': a volume that starts empty"};
    const char *target = cmp_text(path->at, "target", "");
    bool is_new = cli_integer(p->stored, path->key) != lasting_kind(path);
    warn_of_unsent(p, path);
    if (cmp_path_has_withheld(path) && path->mounts.count > 0 &&
        json_object_get(p->wished_sends, path->key) == NULL &&
        (path->kind != PATH_DATA || (path->root == path && path->wished == PATH_OPEN))) {
        warn_of_withheld(p, path);
    }
    if (path->wants_copies && path->root != NULL) {
        cmp_error(p->r, path->at,
                  "'%s' is too large or empty, or it is inside a volume, so it cannot be "
                  "'copies'. Write 'files'.",
                  path->key);
    }
    /* An exact copy is what the file says, and ties nothing to a host. */
    if (!is_new || ((path->is_exact || path->pack != NULL) && path->root == NULL)) {
        return;
    }
    cmp_detail(p->all, path->is_text
                           ? json_sprintf(
                                 "%s is writable, so it becomes a volume that ties its "
                                 "services to one host. If they only read it, add ':ro'.",
                                 path->key)
                           : json_sprintf("%s is %s.", path->key, meanings[path->kind]));
    p->has_new_data |= path->kind >= PATH_BOTH;
    if (path->kind == PATH_DATA && path->root != NULL && !path->root->has_volume &&
        (cmp_path_file_count(path) > 0 || cmp_path_has_withheld(path) ||
         json_object_get(path->scan, "error"))) {
        cmp_warn(
            p->r, path->at,
            "%s starts empty, although '%s' has data on this machine. " IMPORT_ADVICE,
            target, path->key);
    }
}

static const char *kind_text(const struct path_plan *p, const struct local_path *path)
{
    return mu_arena_printf(&p->r->arena, "%s %s",
                           path->is_text && path->kind == PATH_BOTH
                               ? BOTH_TEXT
                               : cmp_path_kinds[lasting_kind(path)],
                           path->key);
}

static struct cmp_store *store_of(struct path_plan *p, const struct local_path *path)
{
    const struct local_path *root = path->root;
    return cmp_store_get(p->all, cmp_path_volume(p, root->key, root->is_file), root->key,
                         root->at);
}

/* Whether the path has no content to send, but is more than one empty folder. */
static bool needs_frame(const struct local_path *path)
{
    if (path->is_file) {
        return cmp_path_has_withheld(path);
    }
    if (path->keeps_owner) {
        return true;
    }
    return path->kind == PATH_DATA && path->wished == PATH_OPEN && !path->has_volume &&
           !cmp_path_has_withheld(path) &&
           json_array_size(json_object_get(path->scan, "entries")) > 0;
}

static uint32_t described_kind(const struct local_path *path)
{
    if (path->kind == PATH_FILES) {
        return MU_COMPOSE_FILES;
    }
    bool is_empty = lasting_kind(path) == PATH_DATA || needs_frame(path) ||
                    cmp_path_has_only_placeholders(path);
    return is_empty ? MU_COMPOSE_DATA : MU_COMPOSE_BOTH;
}

void cmp_path_write_store(struct path_plan *p, struct local_path *path)
{
    struct cmp_store *store = store_of(p, path);
    store->kind = described_kind(path->root);
    cmp_put_text(p->r, store->labels, cmp_path_label(p, CMP_LABEL_PATH, path),
                 kind_text(p, path));
    const char *repairs = cmp_path_label(p, LABEL_REPAIRS, path);
    const json_t *keeper = cmp_store_keeper(p->all, store->name, NULL);
    if (json_object_get(json_object_get(keeper, "labels"), repairs) != NULL) {
        cmp_put_text(p->r, store->labels, repairs,
                     cli_text(json_object_get(keeper, "labels"), repairs));
    }
    if (path != path->root || (path->kind == PATH_DATA && !needs_frame(path)) ||
        path->order == NULL) {
        return;
    }
    double mb = exp2(ceil(log2(cli_number(path->scan, "bytes") / 1048576 + 1)) + 1);
    store->former_mb =
        fmax(mb, path->kind == PATH_FILES || path->is_text ? 64 : store->former_mb);
    store->needs_holder = true;
    store->folder = path->order;
    cmp_json_set(path->order, "volume", json_string(store->name));
    cmp_json_set(path->order, "source", json_string(path->key));
    cmp_json_set(path->order, "labels", json_object());
    cmp_json_set(path->order, "before", json_object());
    cmp_json_set(path->order, "mounted", json_object());
    cmp_json_set(path->order, "writtenFiles", json_object());
    cmp_json_set(path->order, "onlyFrame", json_boolean(needs_frame(path)));
    /* The service may rely on the owner that the agent has given the volume. */
    cmp_json_set(path->order, "keepsTop",
                 json_boolean(path->is_stored_data && path->has_volume));
    cmp_json_set(path->order, "readOnly", json_boolean(path->kind == PATH_FILES));
    (void)json_array_append_new(p->all->out->folders, json_incref(path->order));
}

/* The mount option `owner` of the path, or NULL. */
static const struct cmp_node *find_wished_owner(struct path_plan *p,
                                                const struct local_path *path)
{
    const struct cmp_node *first = NULL;
    for (size_t i = 0; i < path->mounts.count; i++) {
        const struct cmp_node *wish = cmp_get(cmp_wish(path->mounts.v[i].entry), "owner");
        if (wish != NULL && first != NULL && strcmp(wish->text, first->text) != 0) {
            cmp_error(
                p->r, path->mounts.v[i].entry,
                "Another mount gives '%s' the owner %s. Give the directory one owner.",
                path->key, first->text);
        }
        first = first != NULL ? first : wish;
    }
    return first;
}

void cmp_path_write_owner(struct path_plan *p, const struct local_path *path)
{
    const struct cmp_node *owner = find_wished_owner(p, path);
    if (owner == NULL) {
        return;
    }
    if (path->is_file || path->kind == PATH_FILES || path->root == NULL) {
        cmp_error(p->r, path->at,
                  "'owner' is for a writable directory, and '%s' is not one.", path->key);
        return;
    }
    for (size_t i = 0; path == path->root && i < path->mounts.count; i++) {
        const struct cmp_app *a = path->mounts.v[i].a;
        if (!cmp_path_starts_as_root(a)) {
            cmp_error(p->r, path->mounts.v[i].entry,
                      "'%s' belongs to the user of '%s' from each start on. Remove its "
                      "'owner'.",
                      path->key, a->service->key);
        }
    }
    struct cmp_store *store = store_of(p, path);
    if (store->folder == NULL) {
        store->needs_holder = true;
        store->folder =
            json_pack("{ssss}", "volume", store->name, "source", path->root->key);
        (void)json_array_append_new(p->all->out->folders, store->folder);
    }
    if (json_object_get(store->folder, "owners") == NULL) {
        cmp_json_set(store->folder, "owners", json_object());
    }
    const char *below = path->key + strlen(path->root->key);
    cmp_json_set(json_object_get(store->folder, "owners"), below + (below[0] == '/'),
                 json_string(owner->text));
}

/* The label restarts the service with new files, and names the files of each version. */
static void
label_files(struct path_plan *p, struct cmp_app *a, const struct local_path *path)
{
    const char *label = cmp_path_label(p, PLUG_LABEL_FILES, path);
    const json_t *stored = cli_find(p->all->cluster->apps, "id", a->id);
    const char *old = cli_text(json_object_get(cmp_stored(p->all, a), "labels"), label);
    /* A file that is not sent stays in its volume as it is. So does a directory that is
     * missing or empty here, as that of the uploads in a fresh clone. */
    bool sends_nothing =
        needs_frame(path) || (path == path->root && cmp_path_file_count(path) == 0);
    json_auto_t *hash =
        json_string(sends_nothing && old[0] != '\0' ? old : cli_text(path->scan, "hash"));
    /* A folder that gets no files lacks both objects, and a new service has no label. */
    (void)json_object_set(json_object_get(path->root->order, "labels"), label, hash);
    (void)json_object_set(json_object_get(path->root->order, "before"), label,
                          json_object_get(json_object_get(stored, "labels"), label));
    cmp_json_set(json_object_get(a->json, "labels"), label, json_incref(hash));
}

/* Dropping the label would restart the service. */
static void
keep_repairs_label(struct path_plan *p, struct cmp_app *a, const struct local_path *path)
{
    const char *label = cmp_path_label(p, LABEL_REPAIRS, path);
    (void)json_object_set(
        json_object_get(a->json, "labels"), label,
        json_object_get(json_object_get(cmp_stored(p->all, a), "labels"), label));
}

/* Record that git tracks nothing in a directory of data, for review_data(). That is not
 * worth a restart, or another run of a job. */
static void
label_data(struct path_plan *p, struct cmp_app *a, const struct local_path *path)
{
    const char *label = cmp_path_label(p, PLUG_LABEL_FILES, path);
    const char *old = cli_text(json_object_get(cmp_stored(p->all, a), "labels"), label);
    bool is_kept = old[0] != '\0' && !cmp_path_names_files(old);
    bool is_empty =
        !path->is_file && !path->has_tracked && cmp_path_has_only_placeholders(path);
    if (!is_kept &&
        (!is_empty || path->wished == PATH_DATA || path->root->wished == PATH_DATA ||
         !(a->is_job ? cmp_is_new(p->all, a) : cmp_rides_along(p->all, a, false)))) {
        return;
    }
    const char *value = is_kept ? old : PLUG_NO_FILES_YET;
    cmp_json_set(json_object_get(a->json, "labels"), label, json_string(value));
    /* The directory around it may get files. Each of its versions needs all labels. */
    json_t *labels = json_object_get(path->root->order, "labels");
    if (labels != NULL && path->root->kind != PATH_DATA) {
        cmp_json_set(labels, label, json_string(value));
        (void)json_object_set(
            json_object_get(path->root->order, "before"), label,
            json_object_get(json_object_get(cmp_stored(p->all, a), "labels"), label));
    }
}

static void mount_path(struct path_plan *p,
                       struct cmp_app *a,
                       struct cmp_node *entry,
                       const struct local_path *path)
{
    json_t *labels = json_object_get(a->json, "labels");
    if (path->kind == PATH_FILES && (!path->is_file || path->wished == PATH_FILES)) {
        cmp_put_text(p->r, entry, "read_only", "true");
    }
    const struct cmp_copy_place at = {p->all, a, entry, cmp_text(entry, "target", "")};
    cmp_put_text(p->r, entry, "is_text", path->is_text ? "true" : "false");
    if (path->root != NULL) {
        const char *below = path->key + strlen(path->root->key);
        /* With ".", the folder hides the image's files, as under Compose. */
        below = below[0] != '\0' ? below + 1
                : path->is_file  ? strrchr(path->local, '/') + 1
                                 : ".";
        cmp_store_mount(p->all, store_of(p, path), a, entry, below);
        if (path->is_file && !cmp_is(entry, "read_only", "true")) {
            /* A volume that gets no files lacks the object. */
            (void)json_object_set(json_object_get(path->root->order, "writtenFiles"),
                                  below, json_true());
        }
        if (path->kind != PATH_DATA) {
            label_files(p, a, path);
            keep_repairs_label(p, a, path);
            (void)json_object_set_new(json_object_get(path->root->order, "mounted"),
                                      cmp_path_label(p, PLUG_LABEL_FILES, path),
                                      json_string(below));
        } else {
            label_data(p, a, path);
        }
    } else if (path->pack != NULL) {
        cmp_blobs_mark(p->all, entry, path->pack);
        cmp_json_set(labels, cmp_path_label(p, CMP_LABEL_PATH, path),
                     json_string(kind_text(p, path)));
    } else if (!path->is_file) {
        size_t i;
        const json_t *file;
        struct cmp_node *copies = cmp_new(p->r, CLI_NODE_LIST, entry);
        json_array_foreach (json_object_get(path->scan, "files"), i, file) {
            const json_t *found = cli_find(json_object_get(path->scan, "entries"), "path",
                                           json_string_value(file));
            /* Another service's exact copy adds no files to a plain one. */
            if (json_is_true(json_object_get(found, "isExtra")) && path->is_exact &&
                cmp_path_rule(p->wished_sends, path) == NULL) {
                continue;
            }
            struct cmp_node *n = cmp_new(p->r, CLI_NODE_MAP, entry);
            cmp_put_text(p->r, n, "path",
                         mu_arena_strdup(&p->r->arena, json_string_value(file)));
            cmp_put_text(p->r, n, "is_ignored",
                         json_is_true(json_object_get(found, "isExtra")) ? "true"
                                                                         : "false");
            cmp_append(copies, n);
        }
        cmp_put(entry, "copies", copies);
        if (path->is_exact && cmp_copies_are_exact(&at, path->scan)) {
            cmp_put_text(p->r, entry, "scan", path->key);
            cmp_json_set(p->all->scans, path->key, json_incref(path->scan));
        }
        /* The label guards the files against a checkout that lacks the folder. */
        if (cmp_path_file_count(path) > 0) {
            cmp_json_set(labels, cmp_path_label(p, CMP_LABEL_PATH, path),
                         json_string(kind_text(p, path)));
        }
    } else if (json_is_true(json_object_get(p->texts, path->key)) &&
               cmp_stored_volume(cmp_stored(p->all, a), at.target) != NULL) {
        cmp_warn(p->r, entry,
                 "%s becomes a copy of '%s'. If the service has changed it, that version "
                 "stays in its volume, which 'muster volume list' shows.",
                 at.target, path->key);
    }
}

void cmp_path_write_mounts(struct path_plan *p, struct cmp_app *a)
{
    struct cmp_node *entries = cmp_is_global(a) ? NULL : cmp_get(a->service, "volumes");
    struct cmp_node *entry = cmp_first(entries);
    for (size_t left = entries != NULL ? entries->count : 0; left > 0;
         left--, entry = entry->next) {
        const struct local_path *path = cmp_path_find(p, cmp_path_key_of(p, entry));
        if (path == NULL || cmp_is_full(p->r)) {
            continue;
        }
        mount_path(p, a, entry, path);
        /* A folder in this one may have a volume of its own. */
        for (const struct local_path *in = path + 1; in < p->paths.v + p->paths.count;
             in++) {
            if (!cmp_lies_in(in->key, path->key) || in->root != in) {
                continue;
            }
            struct cmp_node *inner = cmp_copy(p->r, entry);
            const char *target =
                cmp_absolute(p->r, mu_arena_printf(&p->r->arena, "/%s/%s",
                                                   cmp_text(entry, "target", ""),
                                                   in->key + strlen(path->key)));
            bool is_taken = false;
            CMP_EACH(other, entries)
            {
                is_taken |= cmp_is(other, "target", target);
            }
            if (!is_taken) {
                cmp_put_text(p->r, inner, "target", target);
                cmp_put_text(p->r, inner, "wish", "");
                mount_path(p, a, inner, in);
                cmp_append(entries, inner);
            }
        }
    }
}
