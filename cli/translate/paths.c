/* See paths.h. Folders that lie in each other share the volume of the outermost one.
 * Data never moves, so a folder that has a volume already keeps it. */
#include "cli/translate/paths.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "base/utf8.h"
#include "cli/fields.h"
#include "cli/images/key_files.h"
#include "cli/translate/blobs.h"
#include "cli/translate/carried.h"
#include "cli/translate/copies.h"
#include "cli/translate/holders.h"
#include "cli/translate/names/moved_paths.h"
#include "cli/translate/path_results.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"
#include "interfaces/folders.h"

/* The limits of `files`, with room for configs, secrets and Base64. */
enum { COPIES_MAX = 224, COPIED_BYTES_MAX = 320 * 1024, PATHS_MAX = 1000 };
enum { UNASKED_MB_MAX = 1024 };

static enum path_kind parse_path_kind(const char *text)
{
    for (enum path_kind k = PATH_FILES; text != NULL && k <= PATH_DATA; k++) {
        if (cmp_begins(text, cmp_path_kinds[k])) {
            return k;
        }
    }
    return PATH_OPEN;
}

static void read_stored_kinds(struct path_plan *p)
{
    size_t i;
    json_t *app, *value;
    const char *label;
    json_array_foreach (p->all->cluster->apps, i, app) {
        json_object_foreach (json_object_get(app, "labels"), label, value) {
            const char *text = json_string_value(value),
                       *key = text != NULL ? strchr(text, ' ') : NULL;
            if (cmp_begins(label, CMP_LABEL_PATH) && key != NULL &&
                parse_path_kind(text) > cli_integer(p->stored, key + 1)) {
                cmp_json_set(p->stored, key + 1, json_integer(parse_path_kind(text)));
                cmp_json_set(p->texts, key + 1,
                             json_boolean(cmp_begins(text, BOTH_TEXT)));
            }
        }
    }
}

/* ---- finding the paths ---- */

/* A path that takes over a volume keeps the kinds of the paths in it. Their former keys
 * are forgotten, or a path in or around them would share the volume with its new owner.
 */
static void follow_moves(struct path_plan *p)
{
    for (struct cmp_app *a = p->all->v; a < p->all->v + p->all->count; a++) {
        CMP_EACH(entry, cmp_is_global(a) ? NULL : cmp_get(a->service, "volumes"))
        {
            const char *key = cmp_is_full(p->r) ? NULL : cmp_path_key_of(p, entry);
            if (key != NULL) {
                cmp_put_text(p->r, entry, "path_key", key);
            }
        }
    }
    cmp_moved_paths_find(p->all, &p->moved);
    json_auto_t *kinds = json_copy(p->stored), *texts = json_copy(p->texts);
    const char *key;
    json_t *kind;
    CMP_EACH(move, p->moved.former)
    {
        json_object_foreach (kinds, key, kind) {
            if (cmp_lies_in(key, move->text) &&
                cmp_member(p->moved.mounted, key) == NULL) {
                (void)json_object_del(p->stored, key);
            }
        }
    }
    CMP_EACH(move, p->moved.former)
    {
        json_object_foreach (kinds, key, kind) {
            if (cmp_lies_in(key, move->text)) {
                const char *moved = mu_arena_printf(&p->r->arena, "%s%s", move->key,
                                                    key + strlen(move->text));
                cmp_json_set(p->stored, moved, json_incref(kind));
                cmp_json_set(p->texts, moved, json_incref(json_object_get(texts, key)));
            }
        }
    }
}

static struct local_path *
add_path(struct path_plan *p, const char *key, const struct cmp_node *at)
{
    if (cmp_path_find(p, key) == NULL) {
        MU_AUTO_BUF(real, CMP_TEXT_MAX);
        struct local_path path = {
            .key = key,
            .local = cmp_absolute(p->r, cmp_path(p->r, p->all->folder, key)),
            .at = at};
        unsigned mode = p->r->world->find(p->r->world->arg, path.local, &real);
        path.is_file = mode != 0 ? !S_ISDIR(mode)
                                 : cmp_store_keeper(p->all, cmp_path_volume(p, key, true),
                                                    NULL) != NULL;
        path.has_volume =
            cmp_store_keeper(p->all, cmp_path_volume(p, key, path.is_file), NULL) != NULL;
        MU_VEC_PUSH(&p->paths, path);
    }
    return cmp_path_find(p, key);
}

static void
read_wished_sends(struct path_plan *p, const char *key, const struct cmp_node *wish)
{
    if (wish == NULL) {
        return;
    }
    /* Of two mounts that disagree, the careful one wins. */
    bool sends = strcmp(wish->text, "true") == 0 &&
                 !json_is_false(json_object_get(p->wished_sends, key));
    cmp_json_set(p->wished_sends, key, json_boolean(sends));
    CMP_EACH(n, wish)
    {
        const char *framed = mu_arena_printf(&p->r->arena, "/%s/", n->text);
        const char *below = cmp_absolute(p->r, framed);
        if (n->text[0] == '/' || n->text[0] == '\0' || strstr(framed, "/../") != NULL ||
            strchr(below, '*') != NULL) {
            cmp_error(p->r, n,
                      "'sendIgnored' lists paths in the mounted directory, as in [.env, "
                      "vendor] or [.] for all, and no patterns.");
        }
        const char *listed =
            below[1] != '\0' ? mu_arena_printf(&p->r->arena, "%s%s", key, below) : key;
        cmp_json_set(p->wished_sends, listed, json_true());
        cmp_json_set(p->listed, listed, json_true());
    }
}

static void collect_paths(struct path_plan *p, struct cmp_app *a)
{
    CMP_EACH(entry, cmp_is_global(a) ? NULL : cmp_get(a->service, "volumes"))
    {
        const char *key = cmp_is_full(p->r) ? NULL : cmp_path_key_of(p, entry);
        if (key != NULL && p->paths.count >= PATHS_MAX) {
            cmp_error(p->r, NULL, "There are more than 1,000 relative paths.");
        } else if (key != NULL) {
            struct local_path *path = add_path(p, key, entry);
            bool wants_copies = cmp_is(cmp_wish(entry), "kind", "copies");
            enum path_kind wished =
                wants_copies ? PATH_FILES
                             : parse_path_kind(cmp_text(cmp_wish(entry), "kind", ""));
            if (wished != PATH_OPEN && path->wished != PATH_OPEN &&
                wished != path->wished) {
                cmp_error(p->r, cmp_wish(entry),
                          "Another mount makes '%s' '%s'. Give the path one kind.", key,
                          cmp_path_kinds[path->wished]);
            }
            path->wished = wished != PATH_OPEN ? wished : path->wished;
            path->wants_copies |= wants_copies;
            MU_VEC_PUSH(&path->mounts,
                        ((struct cmp_copy_place){p->all, a, entry,
                                                 cmp_text(entry, "target", "")}));
            read_wished_sends(p, key, cmp_get(cmp_wish(entry), "sendIgnored"));
            path->is_written |= !cmp_is(entry, "read_only", "true");
        }
    }
}

/* A folder that has left the file may have the data of one that lies in it, or around it.
 */
static void collect_earlier_paths(struct path_plan *p)
{
    const char *key;
    const json_t *kind;
    size_t mounted = p->paths.count;
    json_object_foreach (p->stored, key, kind) {
        for (size_t i = 0; i < mounted; i++) {
            const struct local_path *path = &p->paths.v[i];
            if (!path->is_file &&
                (cmp_lies_in(key, path->key) ||
                 (cmp_lies_in(path->key, key) && !path->has_volume &&
                  cmp_store_keeper(p->all, cmp_path_volume(p, key, false), NULL) !=
                      NULL))) {
                (void)add_path(p, mu_arena_strdup(&p->r->arena, key), path->at);
            }
        }
    }
}

static int compare_paths(const void *a, const void *b)
{
    return strcmp(((const struct local_path *)a)->key,
                  ((const struct local_path *)b)->key);
}

/* ---- what git ignores ---- */

/* A path that only `compose run -v` mounts has no service whose data it could replace. */
static bool is_only_of_run(const struct path_plan *p, const struct local_path *path)
{
    bool is = path->mounts.count > 0;
    for (size_t i = 0; i < path->mounts.count; i++) {
        is &= path->mounts.v[i].a->original != NULL;
    }
    for (const struct local_path *other = p->paths.v; other < p->paths.v + p->paths.count;
         other++) {
        is &= other == path ||
              !(cmp_lies_in(other->key, path->key) || cmp_lies_in(path->key, other->key));
    }
    return is;
}

/* Ignored files stay on this machine wherever a service may write, or has written. */
static void choose_sends(struct path_plan *p)
{
    const struct local_path *end = p->paths.v + p->paths.count;
    for (const struct local_path *path = p->paths.v; path < end; path++) {
        bool was_written = cli_integer(p->stored, path->key) >= PATH_BOTH;
        /* A read-only folder has the kind `both` for the sake of a path in it. One that
         * has left the file may have been writable too. */
        for (const struct local_path *in = path + 1; path->mounts.count > 0 && in < end;
             in++) {
            was_written &= !cmp_lies_in(in->key, path->key) ||
                           cli_integer(p->stored, in->key) < PATH_BOTH;
        }
        if (path->wished != PATH_FILES &&
            (path->is_written || was_written || path->wished != PATH_OPEN)) {
            cmp_json_set(p->sends, path->key, json_false());
            cmp_json_set(p->writable, path->key, json_boolean(!is_only_of_run(p, path)));
        }
    }
    const char *key;
    const json_t *unused;
    json_object_foreach (p->listed, key, unused) {
        cmp_json_set(p->writable, key, json_false());
    }
    (void)json_object_update(p->sends, p->wished_sends);
}

static bool asks_to_send(const struct local_path *path)
{
    bool asks = false;
    for (size_t i = 0; i < path->mounts.count; i++) {
        const struct cmp_node *wish =
            cmp_get(cmp_wish(path->mounts.v[i].entry), "sendIgnored");
        asks |= wish != NULL && (wish->count > 0 || strcmp(wish->text, "true") == 0);
    }
    return asks;
}

/* ---- their kinds ---- */

static bool stays_in_project(const struct path_plan *p, const struct local_path *path)
{
    MU_AUTO_BUF(real, CMP_TEXT_MAX);
    MU_AUTO_BUF(base, CMP_TEXT_MAX);
    const struct cmp_world *w = p->r->world;
    /* The file may lead out of the project in plain words, with "../" or "~/". */
    size_t len = strcspn(path->key, "/");
    while (cmp_begins(path->key + len, "/../") || strcmp(path->key + len, "/..") == 0) {
        len += strlen("/..");
    }
    const char *start = mu_arena_memdup(&p->r->arena, path->key, len);
    if (w->find(w->arg, path->local, &real) == 0 ||
        w->find(w->arg, cmp_absolute(p->r, cmp_path(p->r, p->all->folder, start)),
                &base) == 0 ||
        base.len == 1 || cmp_lies_in(mu_buf_str(&real), mu_buf_str(&base))) {
        return true;
    }
    cmp_error(p->r, path->at,
              "'%s' leads out of the project through a link. Mount the link's target, or "
              "make the path 'data' in 'x-muster.mounts'.",
              path->key);
    return false;
}

/* Such a file has a volume of its own, because the folder around it lacks it. */
static bool starts_empty(const struct path_plan *p, const struct local_path *path)
{
    return path->is_file && cmp_path_has_withheld(path) &&
           cli_integer(p->stored, path->key) < PATH_BOTH;
}

/* A mistaken mount must not send a whole disk. A `size` says that it is meant. */
static double most_bytes(const struct path_plan *p, const struct local_path *path)
{
    double most = UNASKED_MB_MAX * 1048576.0;
    for (const struct local_path *out = p->paths.v; out <= path; out++) {
        if (!cmp_lies_in(path->key, out->key)) {
            continue;
        }
        const char *name = cmp_path_volume(p, out->key, out->is_file);
        const json_t *stored =
            cmp_stored_volume(cmp_store_keeper(p->all, name, NULL), name);
        most = fmax(most,
                    cli_number(json_object_get(stored, "persistent"), "size") * 1048576);
        for (size_t i = 0; i < out->mounts.count; i++) {
            most = fmax(most, cmp_number(cmp_wish(out->mounts.v[i].entry), "size", 0));
        }
    }
    return most;
}

static json_t *begin_order(const struct path_plan *p,
                           const struct local_path *path,
                           bool sends_ignored,
                           double max_bytes)
{
    const char *slash = strrchr(path->local, '/');
    json_t *order =
        path->is_file ? json_pack("{ss%ss}", "folder", path->local,
                                  (size_t)(slash - path->local) + (slash == path->local),
                                  "only", slash + 1)
                      : json_pack("{ss}", "folder", path->local);
    cmp_json_set(order, "sendsIgnored", json_boolean(sends_ignored));
    if (path->skips_hashes) {
        cmp_json_set(order, "skipsHashes", json_true());
    }
    cmp_json_set(order, "maxBytes", cmp_json_number(max_bytes));
    cmp_json_set(order, "project", json_string(cmp_absolute(p->r, p->all->folder)));
    return order;
}

/* Rewrite rules by key as rules by path below the order's folder. A rule above that
 * folder becomes the rule of "". */
static json_t *rules_for_order(json_t *rules, const struct local_path *path)
{
    const char *key;
    json_t *rule, *below = json_object();
    (void)json_object_set_new(
        below, "", json_deep_copy(cmp_path_rule(rules, path))); /* may be NULL */
    json_object_foreach (rules, key, rule) {
        if (cmp_lies_in(key, path->key) && strcmp(key, path->key) != 0) {
            (void)json_object_set(below, key + strlen(path->key) + 1, rule);
        }
    }
    return below;
}

/* The paths in this one have their kinds. */
static void scan_path(struct path_plan *p, struct local_path *path, bool sends_ignored)
{
    json_decref(path->order);
    json_decref(path->scan);
    path->order = begin_order(p, path, sends_ignored, most_bytes(p, path));
    json_t *sends = rules_for_order(p->sends, path);
    (void)json_object_del(sends, ""); /* that is "sendsIgnored" */
    cmp_json_set(path->order, "sendsBelow", sends);
    cmp_json_set(path->order, "writable", rules_for_order(p->writable, path));
    cmp_json_set(path->order, "listed", rules_for_order(p->listed, path));
    if (path->is_stored_data) {
        cmp_json_add(path->order, "onlyTracked", json_string(""));
    }
    for (struct local_path *in = path + 1; in < p->paths.v + p->paths.count; in++) {
        if (cmp_lies_in(in->key, path->key) &&
            (in->kind == PATH_DATA || in->has_volume || starts_empty(p, in))) {
            cmp_json_add(path->order, "skip",
                         json_string(in->key + strlen(path->key) + 1));
        } else if (cmp_lies_in(in->key, path->key) && in->is_stored_data) {
            cmp_json_add(path->order, "onlyTracked",
                         json_string(in->key + strlen(path->key) + 1));
        }
    }
    path->scan = p->r->world->scan != NULL && path->order != NULL
                     ? p->r->world->scan(p->r->world->arg, path->order)
                     : NULL;
}

/* Most single files are settings. An empty or binary one is for the service to write. */
static bool looks_like_data(struct path_plan *p, const char *local)
{
    MU_AUTO_BUF(bytes, COPIED_BYTES_MAX);
    MU_AUTO_BUF(real, CMP_TEXT_MAX);
    bool is_folder;
    return S_ISREG(p->r->world->find(p->r->world->arg, local, &real)) &&
           (cmp_read(p->r, local, &bytes, &is_folder) < 0 || bytes.len == 0 ||
            strlen(mu_buf_str(&bytes)) != bytes.len);
}

/* Returns PATH_OPEN if the path's content decides. */
static enum path_kind given_kind(const struct local_path *path, enum path_kind stored)
{
    if (path->wished == PATH_OPEN && stored == PATH_DATA && asks_to_send(path)) {
        return PATH_BOTH;
    }
    if (path->wished != PATH_OPEN || stored >= PATH_BOTH) {
        return path->wished != PATH_OPEN ? path->wished : stored;
    }
    if (!path->is_written) {
        return PATH_FILES;
    }
    /* A volume that comes back without its label may hold anything. */
    return path->has_volume && stored == PATH_OPEN ? PATH_DATA : PATH_OPEN;
}

static bool needs_several_hosts(const struct cmp_app *a)
{
    return (cmp_replicas(a) > 1 && cmp_must_spread(a)) ||
           cmp_get(a->service, "x-muster.autoscale") != NULL;
}

/* A file that a service may write to needs a volume, which ties it to one host. */
static enum path_kind kind_of_file(struct path_plan *p, struct local_path *path)
{
    MU_AUTO_BUF(real, CMP_TEXT_MAX);
    if (looks_like_data(p, path->local)) {
        return PATH_BOTH;
    }
    bool stays_copy = !S_ISREG(p->r->world->find(p->r->world->arg, path->local, &real));
    for (size_t i = 0; i < path->mounts.count; i++) {
        const json_t *old = cmp_copies_stored(&path->mounts.v[i]);
        stays_copy |= old != NULL && json_object_get(old, "owner") == NULL;
        stays_copy |= needs_several_hosts(path->mounts.v[i].a);
    }
    path->is_text = !stays_copy;
    return stays_copy ? PATH_FILES : PATH_BOTH;
}

/* Most texts without `:ro` are never written. So a later `:ro` frees their services. */
static void review_text(struct path_plan *p, struct local_path *path)
{
    path->is_text =
        json_is_true(json_object_get(p->texts, path->key)) && path->wished != PATH_BOTH;
    if (!path->is_text || path->mounts.count == 0) {
        return;
    }
    if (!path->is_written || path->wished == PATH_FILES) {
        path->kind = PATH_FILES;
        path->has_volume = path->is_text = false;
    }
}

/* Whether the volume has got files for a stored service. */
static bool was_sent(const struct path_plan *p, const struct local_path *path)
{
    bool was = false;
    for (size_t i = 0; i < path->mounts.count; i++) {
        const json_t *labels =
            json_object_get(cmp_stored(p->all, path->mounts.v[i].a), "labels");
        was |= cmp_path_names_files(
            cli_text(labels, cmp_path_label(p, PLUG_LABEL_FILES, path)));
    }
    return was;
}

/* The path's files label in any stored service, or "". A hash of files has priority. */
static const char *stored_files_label(struct path_plan *p, const struct local_path *path)
{
    const char *label = cmp_path_label(p, PLUG_LABEL_FILES, path), *found = "";
    const json_t *const lists[] = {p->all->cluster->apps, p->all->cluster->jobs};
    for (size_t k = 0, i; k < MU_COUNT_OF(lists); k++) {
        const json_t *stored;
        json_array_foreach (lists[k], i, stored) {
            const char *hash = cli_text(json_object_get(stored, "labels"), label);
            found = hash[0] != '\0' && !cmp_path_names_files(found) ? hash : found;
        }
    }
    return found;
}

static void report_scan_error(struct path_plan *p, const struct local_path *path)
{
    const char *error = cli_text(path->scan, "error"),
               *target = cmp_text(path->at, "target", "");
    if (path->kind == PATH_DATA || error[0] == '\0') {
        return;
    }
    cmp_error(
        p->r, path->at,
        "%s If '%s' is the service's data, write 'x-muster: {mounts: {%s: data}}'.%s%s",
        error, path->key, target,
        json_is_true(json_object_get(path->scan, "isTooLarge"))
            ? " Otherwise put it into the image, or allow more there with {size: 5g}, in "
              "a volume that ties its services to one host."
            : "",
        json_is_true(json_object_get(path->order, "sendsIgnored")) && !path->is_file
            ? " {sendIgnored: false} leaves out what git ignores."
            : "");
}

static void scan_for_kind(struct path_plan *p, struct local_path *path)
{
    MU_AUTO_BUF(real, CMP_TEXT_MAX);
    bool is_wished = cmp_path_rule(p->wished_sends, path) != NULL;
    /* A mount follows a link to a file. */
    if (path->is_file && p->r->world->find(p->r->world->arg, path->local, &real) != 0) {
        path->local = mu_arena_strdup(&p->r->arena, mu_buf_str(&real));
    }
    bool is_text = (path->is_text || (path->is_file && path->wished == PATH_BOTH)) &&
                   !looks_like_data(p, path->local);
    if (is_text) {
        cmp_json_set(p->writable, path->key, json_false());
    }
    scan_path(p, path, !json_is_false(cmp_path_rule(p->sends, path)));
    bool is_copy = path->kind == PATH_FILES && !path->has_volume && !path->is_file,
         is_plain = false;
    for (size_t i = 0; is_copy && i < path->mounts.count; i++) {
        const struct cmp_copy_place *at = &path->mounts.v[i];
        bool is_exact = cmp_copies_are_exact(at, path->scan);
        path->is_exact |= is_exact;
        is_plain |= !is_exact && cmp_carries_files_below(at->all, at->a, at->target);
    }
    /* A service that keeps its plain copies keeps the same files. */
    is_plain = (is_plain || path->wants_copies) && !path->is_exact;
    if (is_plain && !is_wished) {
        scan_path(p, path, false);
    }
    /* Such as ./dist, which a build has made. Version 0.3.0 has sent such a path. */
    if (cmp_path_file_count(path) == 0 && cmp_path_has_withheld(path) && !is_wished &&
        (is_plain || (path->wished == PATH_BOTH && was_sent(p, path)) ||
         (path->kind == PATH_FILES && path->has_volume))) {
        scan_path(p, path, true);
    }
    /* An ignored text that the file names, such as .env, is configuration. A service must
     * not start with an empty one. An older version may have left it out, which only the
     * label of a deployed service shows. */
    if (is_text && cmp_path_has_withheld(path) && !is_wished &&
        (!path->has_volume || was_sent(p, path) ||
         stored_files_label(p, path)[0] == '\0')) {
        cmp_json_set(p->sends, path->key, json_true());
        scan_path(p, path, true);
    }
    report_scan_error(p, path);
}

/* Only a holder's volume exists before its service starts, so only it can be prepared. */
static bool needs_own_volume(const struct cmp_copy_place *at)
{
    return cmp_is(cmp_wish(at->entry), "shared", "false") ||
           cmp_is(at->a->service, "x-muster.backup.method", "command") ||
           cmp_get(at->a->service, "x-muster.backup.cmd") != NULL ||
           needs_several_hosts(at->a);
}

/* Guides say `mkdir data; chown 2000 data`, or `chmod 777 data`, for an entrypoint that
 * drops its privileges. */
static void choose_owner_of_empty(struct path_plan *p, struct local_path *path)
{
    const json_t *top = json_object_get(path->scan, "top"),
                 *entries = json_object_get(path->scan, "entries");
    if (path->kind != PATH_DATA || path->has_volume || entries == NULL ||
        json_array_size(entries) > 0 ||
        (cli_is(top, "owner", "0:0") && (cli_integer(top, "mode") & S_IWOTH) == 0)) {
        return;
    }
    bool is_needed = false, is_possible = true;
    for (size_t i = 0; i < path->mounts.count; i++) {
        is_needed |= cmp_path_starts_as_root(path->mounts.v[i].a);
        is_possible &= !needs_own_volume(&path->mounts.v[i]);
    }
    path->keeps_owner = is_needed && is_possible;
    if (is_needed && !is_possible) {
        cmp_warn(
            p->r, path->at,
            "The volume of '%s' belongs to root instead of %s, because each instance "
            "gets its own. If the service cannot write there, set its 'user'.",
            path->key, cli_text(top, "owner"));
    }
}

static struct cmp_blob_source blob_source_of(const struct local_path *path)
{
    return (struct cmp_blob_source){path->order, path->scan, path->mounts.v,
                                    path->mounts.count, CLI_SUSPECTS_MAX};
}

static struct cmp_blob pack_path(const struct local_path *path)
{
    const struct cmp_blob_source source = blob_source_of(path);
    return cmp_blobs_pack(&source);
}

static void warn_of_needless_volume(struct path_plan *p, const struct local_path *path)
{
    const struct cmp_blob_source source = blob_source_of(path);
    if (cmp_path_file_count(path) > 0 && cmp_blobs_obstacle(&source) == NULL) {
        cmp_warn(p->r, path->at,
                 "'%s' is read-only, but still in a volume, which ties its services to "
                 "one host. To free them, change a file in this mount and deploy again.",
                 path->key);
    }
}

/* Whether a stored service has the files of the path's scan in a volume. A missing or
 * empty directory deletes nothing there, so it is no change either. */
static bool is_sent_unchanged(const struct path_plan *p, const struct local_path *path)
{
    for (size_t i = 0; i < path->mounts.count; i++) {
        const json_t *labels =
            json_object_get(cmp_stored(p->all, path->mounts.v[i].a), "labels");
        const char *hash = cli_text(labels, cmp_path_label(p, PLUG_LABEL_FILES, path));
        if (hash[0] != '\0' &&
            (cmp_path_file_count(path) == 0 || cli_is(path->scan, "hash", hash) ||
             cli_is(path->scan, "plainHash", hash))) {
            return true;
        }
    }
    return false;
}

/* A read-only path leaves its volume when its files change, because its services restart
 * then anyway. */
static bool leaves_volume(struct path_plan *p, struct local_path *path)
{
    if (!path->has_volume || path->kind != PATH_FILES ||
        cli_integer(p->stored, path->key) != PATH_FILES) {
        return false;
    }
    if (path->mounts.count == 0) {
        /* Only the paths in it, or around it, still use the volume. */
        for (struct local_path *other = p->paths.v; other < p->paths.v + p->paths.count;
             other++) {
            if (cmp_lies_in(other->key, path->key)
                    ? is_sent_unchanged(p, other)
                    : cmp_lies_in(path->key, other->key) && was_sent(p, other)) {
                return false;
            }
        }
        return true;
    }
    scan_for_kind(p, path);
    if (cmp_has_failed(p->r)) {
        return false;
    }
    if (is_sent_unchanged(p, path)) {
        warn_of_needless_volume(p, path);
        return false;
    }
    if (!was_sent(p, path)) {
        return true;
    }
    const char *obstacle = pack_path(path).obstacle;
    if (obstacle != NULL) {
        cmp_warn(p->r, path->at,
                 "'%s' stays in a volume, which ties its services to one host. %s",
                 path->key, obstacle);
        return false;
    }
    cmp_detail(p->all, json_sprintf("%s is read-only, so it leaves its volume, and no "
                                    "longer ties its services to one host.",
                                    path->key));
    return true;
}

/* Packing reads all files, and the blob's digest shows every change. So the scan of such
 * a path need not hash them too. */
static bool may_stay_blob(const struct path_plan *p, const struct local_path *path)
{
    return path->kind == PATH_FILES && !path->has_volume && path->mounts.count > 0 &&
           json_object_get(cmp_copies_stored(&path->mounts.v[0]), "blob") != NULL &&
           !was_sent(p, path);
}

/* A path that stops being a blob needs its hashes after all. */
static void complete_scan(struct path_plan *p, struct local_path *path)
{
    if (path->skips_hashes && path->scan != NULL && path->pack == NULL &&
        !cmp_has_failed(p->r)) {
        path->skips_hashes = false;
        scan_for_kind(p, path);
    }
}

/* The first file that the path would send if it were not data, or NULL. */
static const char *first_unsent_file(struct path_plan *p, const struct local_path *path)
{
    json_auto_t *order = json_deep_copy(path->order);
    (void)json_object_del(order, "onlyTracked");
    cmp_json_set(order, "skipsHashes", json_true());
    json_auto_t *scan = p->r->world->scan(p->r->world->arg, order);
    return mu_arena_strdup(&p->r->arena, cmp_path_first_content(scan));
}

/* A volume that is created for a further instance would start without the files. */
static bool has_volume_per_instance(struct path_plan *p, const struct local_path *path)
{
    const json_t *keeper =
        cmp_store_keeper(p->all, cmp_path_volume(p, path->key, false), NULL);
    bool has = false;
    for (size_t i = 0; i < path->mounts.count; i++) {
        const struct cmp_app *a = path->mounts.v[i].a;
        has |= cli_is(keeper, "id", a->id) &&
               (cmp_replicas(a) > 1 || needs_several_hosts(a));
    }
    return has;
}

/* A deployed directory of data gets the files that git tracks. Without the label from
 * label_data(), an older version may have left these files out, and an upgrade must not
 * send them. */
static void review_data(struct path_plan *p, struct local_path *path)
{
    path->is_stored_data = true;
    scan_path(p, path, false);
    bool has_failed = json_object_get(path->scan, "error") != NULL;
    path->has_tracked = has_failed
                            ? json_is_true(json_object_get(path->scan, "hasTracked"))
                            : !cmp_path_has_only_placeholders(path);
    const char *hash = stored_files_label(p, path);
    /* As in an exported archive, where nothing tells the tracked files from data. */
    if (path->scan != NULL && !has_failed && cmp_path_names_files(hash) &&
        !json_is_true(json_object_get(path->scan, "hasTracked"))) {
        path->untracked = first_unsent_file(p, path);
    }
    /* Once it has files, a checkout that lacks them must not change its definition. */
    bool gets_files = cmp_path_names_files(hash) ||
                      (path->has_tracked && !has_failed && hash[0] != '\0' &&
                       !has_volume_per_instance(p, path));
    if (!gets_files) {
        json_decref(mu_steal(&path->order));
        json_decref(mu_steal(&path->scan));
        return;
    }
    path->kind = PATH_BOTH;
    if (cmp_path_file_count(path) > 0 || has_failed) {
        (void)stays_in_project(p, path); /* it reports its error */
        report_scan_error(p, path);
    }
}

/* A dump needs a volume of its service, which cannot get files before it starts. */
static void leave_placeholders_for_dump(struct local_path *path)
{
    if (path->is_stored_data && path->mounts.count == 1 &&
        cmp_lies_in(cmp_text(path->mounts.v[0].a->service, "x-muster.backup.path", ""),
                    path->mounts.v[0].target)) {
        path->kind = path->wished = PATH_DATA;
        path->is_stored_data = false;
    }
}

static void choose_kind(struct path_plan *p, struct local_path *path)
{
    enum path_kind stored = (enum path_kind)cli_integer(p->stored, path->key);
    /* The file was missing at the first deploy, and became a directory. */
    if (stored == PATH_DATA && path->is_file && !path->has_volume) {
        stored = PATH_OPEN;
    }
    for (struct local_path *in = path + 1; in < p->paths.v + p->paths.count; in++) {
        path->is_written |= cmp_lies_in(in->key, path->key) && in->kind >= PATH_BOTH;
    }
    path->kind = given_kind(path, stored);
    review_text(p, path);
    if (path->kind == PATH_DATA && (stored == PATH_DATA || path->is_file)) {
        if (path->is_file && !path->has_volume) {
            cmp_error(p->r, path->at,
                      "'%s' is a file, so it cannot be 'data'. Write "
                      "'both' in 'x-muster.mounts'.",
                      path->key);
        } else if (!path->is_file && path->wished == PATH_OPEN) {
            review_data(p, path);
        }
        return;
    }
    if (path->kind != PATH_DATA && !stays_in_project(p, path)) {
        return;
    }
    if (path->is_file && path->kind == PATH_OPEN) {
        path->kind = kind_of_file(p, path);
    }
    path->skips_hashes = may_stay_blob(p, path);
    if (leaves_volume(p, path)) {
        path->has_volume = false;
    } else if (path->scan != NULL) {
        return; /* it stays in its volume, and is scanned already */
    }
    if (path->is_file && path->kind == PATH_FILES && !path->has_volume) {
        return;
    }
    scan_for_kind(p, path);
    if (path->kind == PATH_OPEN) {
        path->kind =
            cmp_path_file_count(path) > 0 || asks_to_send(path) ? PATH_BOTH : PATH_DATA;
        /* Placeholders are sent for the sake of their directories. They say that the
         * directory is for data, so a local database must not follow them later. */
        path->is_stored_data = cmp_path_file_count(path) > 0 && !asks_to_send(path) &&
                               cmp_path_has_only_placeholders(path);
        leave_placeholders_for_dump(path);
    }
    choose_owner_of_empty(p, path);
}

/* ---- copies, a blob or a volume ---- */

/* What the file's content takes of a definition. mounts.c reports unreadable files. */
static size_t encoded_size(struct path_plan *p, const char *local)
{
    MU_AUTO_BUF(bytes, CMP_COPIED_BYTES_MAX);
    MU_AUTO_BUF(real, CMP_TEXT_MAX);
    const struct cmp_world *w = p->r->world;
    bool is_folder;
    if (S_ISREG(w->find(w->arg, local, &real)) &&
        w->read(w->arg, local, &bytes, &is_folder) == -EFBIG) {
        return CMP_COPIED_BYTES_MAX + 1;
    }
    const char *data = mu_buf_str(&bytes);
    return strlen(data) == bytes.len && mu_utf8_is_valid(data, bytes.len)
               ? bytes.len
               : (bytes.len + 2) / 3 * 4;
}

/* Secrets and configs cannot give way, so they count first. */
static struct copy_load declared_load(struct path_plan *p, const struct cmp_app *a)
{
    struct copy_load load = {0};
    CMP_EACH(entry, cmp_get(a->service, "secrets"))
    {
        load.files++;
    }
    CMP_EACH(entry, cmp_get(a->service, "configs"))
    {
        const struct cmp_node *config =
            cmp_member(cmp_get(p->all->root, "configs"), cmp_text(entry, "source", ""));
        const struct cmp_node *file = cmp_get(config, "file");
        load.files++;
        load.bytes += file != NULL && load.bytes <= CMP_COPIED_BYTES_MAX
                          ? encoded_size(p, cmp_path(p->r, file->folder, file->text))
                          : strlen(cmp_text(config, "content", ""));
    }
    return load;
}

static bool is_within_limits(const struct copy_load *l)
{
    return l->files <= CMP_COPIED_FILES_MAX && l->bytes <= CMP_COPIED_BYTES_MAX &&
           l->folder_files <= COPIES_MAX && l->folder_bytes <= COPIED_BYTES_MAX &&
           l->other_entries <= COPIES_MAX;
}

static bool is_name_for_files(const char *path)
{
    while ((unsigned char)*path >= ' ' && *path != '\\') {
        path++;
    }
    return *path == '\0';
}

static struct copy_load load_of(struct path_plan *p, const struct local_path *path)
{
    if (path->is_file) {
        return (struct copy_load){.files = 1, .bytes = encoded_size(p, path->local)};
    }
    const json_t *found, *entries = json_object_get(path->scan, "entries");
    struct copy_load load = {.files = cmp_path_file_count(path),
                             .folder_files = cmp_path_file_count(path),
                             .folder_bytes = (size_t)cli_integer(path->scan, "bytes")};
    if (path->is_exact) {
        load.other_entries =
            entries != NULL ? json_array_size(entries) + 1 - load.files : COPIES_MAX + 1;
    }
    for (size_t i = 0;
         is_within_limits(&load) && (found = json_array_get(entries, i)) != NULL; i++) {
        const char *name = cli_text(found, "path");
        load.bytes += !is_name_for_files(name) ? CMP_COPIED_BYTES_MAX + 1
                      : S_ISREG(cli_integer(found, "mode"))
                          ? encoded_size(p, mu_arena_printf(&p->r->arena, "%s/%s",
                                                            path->local, name))
                          : strlen(cli_text(found, "link"));
    }
    return load;
}

static bool fits_into_definitions(struct path_plan *p, const struct local_path *path)
{
    const struct copy_load more = load_of(p, path);
    size_t size = p->all->count * sizeof(*p->loads);
    mu_auto_free struct copy_load *loads = memcpy(mu_xalloc(size), p->loads, size);
    for (size_t i = 0; i < path->mounts.count; i++) {
        const struct cmp_app *a = path->mounts.v[i].a;
        struct copy_load *l = &loads[a - p->all->v];
        l->files += more.files;
        l->bytes += more.bytes;
        l->other_entries += more.other_entries;
        /* These two count a folder once, however often the service mounts it. */
        if (i == 0 || path->mounts.v[i - 1].a != a) {
            l->folder_files += more.folder_files;
            l->folder_bytes += more.folder_bytes;
        }
        if (!is_within_limits(l)) {
            return false;
        }
    }
    memcpy(p->loads, loads, size);
    return true;
}

static size_t certain_key_count(const struct local_path *path)
{
    return json_array_size(json_object_get(path->pack, "keys")) -
           (size_t)cli_integer(path->pack, "guessed");
}

static void
add_secrets_to_loads(struct path_plan *p, const struct local_path *path, size_t count)
{
    for (size_t i = 0; i < path->mounts.count; i++) {
        p->loads[path->mounts.v[i].a - p->all->v].files += count;
    }
}

/* Suspects get only the entries of `files` that copies and certain keys have left. They
 * stay secrets in later releases, so they also leave some entries for those. */
static void fit_suspects(struct path_plan *p, struct local_path *path)
{
    struct cmp_blob_source source = blob_source_of(path);
    for (size_t i = 0, repeats = 0; i < path->mounts.count; i++) {
        const struct cmp_app *a = path->mounts.v[i].a;
        size_t used = p->loads[a - p->all->v].files;
        repeats = i > 0 && path->mounts.v[i - 1].a == a ? repeats + 1 : 1;
        size_t left = used < COPIES_MAX ? (COPIES_MAX - used) / repeats : 0;
        source.suspects_max = left < source.suspects_max ? left : source.suspects_max;
    }
    if ((size_t)cli_integer(path->pack, "guessed") > source.suspects_max) {
        const struct cmp_blob blob = cmp_blobs_pack(&source);
        if (blob.pack == NULL) {
            cmp_error(p->r, path->at, "%s", blob.obstacle);
            return;
        }
        path->pack = blob.pack;
    }
    add_secrets_to_loads(p, path, (size_t)cli_integer(path->pack, "guessed"));
}

/* The path is too large for the definition. Only an obstacle makes it a volume. */
static void choose_blob(struct path_plan *p, struct local_path *path)
{
    if (cmp_has_failed(p->r)) {
        return;
    }
    if (path->wants_copies || (path->is_written && path->wished != PATH_FILES)) {
        path->root = path;
        return;
    }
    const struct cmp_blob blob = pack_path(path);
    path->pack = blob.pack;
    if (blob.is_refused) {
        cmp_error(p->r, path->at,
                  "%s To keep '%s' in a volume on one host instead, write 'x-muster: "
                  "{mounts: {%s: both}}'.",
                  blob.obstacle, path->key, cmp_text(path->at, "target", ""));
    } else if (blob.pack == NULL) {
        path->root = path;
        cmp_warn(p->r, path->at,
                 "'%s' becomes a volume, which ties its services to one host. %s",
                 path->key, blob.obstacle);
    }
    add_secrets_to_loads(p, path, certain_key_count(path));
}

static void place_read_only_directory(struct path_plan *p, struct local_path *path)
{
    if (path->mounts.count == 0) {
        return; /* it has left the file, and has no data to keep */
    }
    if (cmp_path_file_count(path) == 0 &&
        cli_integer(p->stored, path->key) == PATH_FILES) {
        cmp_error(p->r, path->at,
                  "'%s' is missing or empty, and the service would lose its files. Bring "
                  "them back, or remove the mount. To empty it, leave a .gitkeep in it.",
                  path->key);
    }
    if (cmp_path_file_count(path) == 0 && !path->is_exact) {
        path->root = path;
    } else if (!fits_into_definitions(p, path)) {
        choose_blob(p, path);
    }
}

/* As in Docker, a missing path becomes an empty directory. That must not replace a
 * deployed file, which a fresh clone lacks if git ignores it. */
static void check_missing(struct path_plan *p, const struct local_path *path)
{
    MU_AUTO_BUF(real, CMP_TEXT_MAX);
    if (path->is_file || path->has_volume || cmp_path_file_count(path) > 0 ||
        cli_integer(p->stored, path->key) != PATH_OPEN) {
        return;
    }
    bool exists = p->r->world->find(p->r->world->arg, path->local, &real) != 0;
    for (size_t i = 0; i < path->mounts.count; i++) {
        const struct cmp_copy_place *at = &path->mounts.v[i];
        const json_t *stored = cmp_copies_stored(at);
        if (stored != NULL && !json_is_true(json_object_get(stored, "folder"))) {
            cmp_error(p->r, at->entry,
                      "The file '%s' is missing, and the service would get an empty "
                      "directory instead. Bring the file back, or remove the mount.",
                      path->key);
        } else if (!exists && cmp_is(at->entry, "bind.create_host_path", "false")) {
            cmp_error(p->r, at->entry,
                      "'%s' is missing, and 'create_host_path' is false.", path->key);
        }
    }
}

/* The paths around this one have their roots. */
static void choose_root(struct path_plan *p, struct local_path *path)
{
    bool is_copy = path->kind == PATH_FILES && !path->has_volume;
    if (is_copy && path->is_file) {
        if (!fits_into_definitions(p, path)) {
            cmp_json_set(p->sends, path->key, json_true());
            scan_for_kind(p, path);
            choose_blob(p, path);
        }
        return;
    }
    for (struct local_path *out = p->paths.v; out < path && !path->has_volume; out++) {
        if (cmp_lies_in(path->key, out->key) && out->root != NULL) {
            path->root = out->root;
        }
    }
    if (path->root != NULL &&
        (path->root->kind == PATH_DATA || path->root->is_stored_data)) {
        if (path->wished == PATH_FILES || path->wished == PATH_BOTH) {
            cmp_error(p->r, path->at,
                      "'%s' is inside '%s', which is data. Make that 'both'.", path->key,
                      path->root->key);
        }
        path->kind = path->root->kind == PATH_DATA ? PATH_DATA : path->kind;
        path->is_stored_data = !path->is_file;
    }
    if (path->root != NULL) {
        path->root = path->kind != PATH_DATA && starts_empty(p, path) ? path : path->root;
        return;
    }
    if (is_copy) {
        place_read_only_directory(p, path);
    } else {
        path->root = path;
    }
}

/* ---- global services ---- */

/* Their copies may fill the whole definition. Adds to `load` if the path fits. */
static bool
fits_global(struct path_plan *p, const struct local_path *path, struct copy_load *load)
{
    struct copy_load sum = *load;
    const json_t *files = json_object_get(path->scan, "files");
    for (size_t i = 0; i < json_array_size(files); i++) {
        const char *name = json_string_value(json_array_get(files, i));
        const json_t *found =
            cli_find(json_object_get(path->scan, "entries"), "path", name);
        if (S_ISLNK(cli_integer(found, "mode"))) {
            continue;
        }
        /* A secret takes no space in the definition. */
        struct cmp_copy_place at = path->mounts.v[0];
        at.target =
            mu_arena_printf(&p->r->arena, "%s/%s", at.target, path->is_file ? "" : name);
        const char *local =
            mu_arena_printf(&p->r->arena, "%s/%s", cli_text(path->order, "folder"), name);
        if (json_object_get(cmp_copies_stored(&at), "secret") == NULL ||
            json_object_get(cmp_copies_stored(path->mounts.v), "blob") != NULL) {
            sum.bytes += encoded_size(p, local);
        }
        if (++sum.files > CMP_COPIED_FILES_MAX || sum.bytes > CMP_COPIED_BYTES_MAX) {
            return false;
        }
    }
    *load = sum;
    return true;
}

/* A global service can have no volume, so its paths need no plan together. mounts.c
 * copies those that fit, and reports those that cannot be read. */
static void plan_global_blobs(struct path_plan *p, struct cmp_app *a)
{
    const struct cmp_world *w = p->r->world;
    if (!cmp_is_global(a) || w->scan == NULL) {
        return;
    }
    struct cmp_node *entries = cmp_get(a->service, "volumes");
    cmp_sort(entries, "target");
    CMP_EACH(entry, entries)
    {
        MU_AUTO_BUF(real, CMP_TEXT_MAX);
        const char *key = cmp_is_full(p->r) ? NULL : cmp_path_key_of(p, entry);
        unsigned mode =
            key != NULL ? w->find(w->arg, cmp_path(p->r, p->all->folder, key), &real) : 0;
        if (mode == 0 || !cmp_is(entry, "read_only", "true") ||
            cmp_is(cmp_wish(entry), "kind", "copies")) {
            continue;
        }
        struct cmp_copy_place at = {p->all, a, entry, cmp_text(entry, "target", "")};
        struct local_path path = {.key = key,
                                  .local = mu_buf_str(&real),
                                  .is_file = !S_ISDIR(mode),
                                  .mounts = {.v = &at, .count = 1}};
        json_auto_t *order = path.order = begin_order(p, &path, true, CMP_BLOB_BYTES_MAX);
        json_auto_t *scan = path.scan = order != NULL ? w->scan(w->arg, order) : NULL;
        if (json_is_true(json_object_get(scan, "isTooLarge"))) {
            cmp_error(p->r, entry, "%s Put the files into the image.",
                      cli_text(scan, "error"));
        } else if (!fits_global(p, &path, &p->loads[a - p->all->v])) {
            const struct cmp_blob blob = pack_path(&path);
            if (blob.pack != NULL) {
                path.pack = blob.pack;
                add_secrets_to_loads(p, &path, certain_key_count(&path));
                fit_suspects(p, &path);
                cmp_blobs_mark(p->all, entry, path.pack);
            } else {
                cmp_warn(p->r, entry, "'%s' must fit into the definition. %s", key,
                         blob.obstacle);
            }
        }
    }
}

void cmp_paths_plan(struct cmp_apps *all)
{
    struct path_plan p = {.all = all,
                          .r = all->r,
                          .stored = json_object(),
                          .texts = json_object(),
                          .wished_sends = json_object(),
                          .sends = json_object(),
                          .writable = json_object(),
                          .listed = json_object(),
                          .loads = mu_xcalloc(all->count + 1, sizeof(*p.loads))};
    read_stored_kinds(&p);
    follow_moves(&p);
    for (size_t i = 0; i < all->count; i++) {
        collect_paths(&p, &all->v[i]);
        p.loads[i] = declared_load(&p, &all->v[i]);
    }
    collect_earlier_paths(&p);
    if (p.paths.count > 0) {
        qsort(p.paths.v, p.paths.count, sizeof(*p.paths.v), compare_paths);
        choose_sends(&p);
    }
    for (size_t i = p.paths.count; i > 0; i--) {
        choose_kind(&p, &p.paths.v[i - 1]);
    }
    for (size_t i = 0; i < p.paths.count && !cmp_has_failed(p.r); i++) {
        struct local_path *path = &p.paths.v[i];
        check_missing(&p, path);
        choose_root(&p, path);
        complete_scan(&p, path);
        if (path->root != NULL) {
            cmp_path_write_store(&p, path);
        }
        if (path->root != NULL || !path->is_file) {
            cmp_path_explain(&p, path);
        }
    }
    for (size_t i = 0; i < p.paths.count && !cmp_has_failed(p.r); i++) {
        fit_suspects(&p, &p.paths.v[i]);
        cmp_path_write_owner(&p, &p.paths.v[i]);
    }
    if (p.has_new_data) {
        cmp_detail(all,
                   json_sprintf(
                       "What the services write to a relative path lives in a volume on "
                       "their host, and never appears in the local directory. "
                       "'muster volume list %s' shows the host, and 'muster compose cp' "
                       "fetches files. For a real bind mount, write an absolute path.",
                       all->group + 1));
    }
    for (size_t i = 0; i < all->count; i++) {
        cmp_path_write_mounts(&p, &all->v[i]);
        plan_global_blobs(&p, &all->v[i]);
    }
    for (size_t i = 0; i < p.paths.count; i++) {
        json_decref(p.paths.v[i].order);
        json_decref(p.paths.v[i].scan);
        MU_VEC_RELEASE(&p.paths.v[i].mounts);
    }
    MU_VEC_RELEASE(&p.paths);
    json_decref(p.stored);
    json_decref(p.texts);
    json_decref(p.wished_sends);
    json_decref(p.sends);
    json_decref(p.writable);
    json_decref(p.listed);
    free(p.loads);
}
