/* See paths.h. Folders that lie in each other share the volume of the outermost one.
 * Data never moves, so a folder that has a volume already keeps it. */
#include "cli/compose/paths.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "apps/applying/folders.h"
#include "base/alloc.h"
#include "cli/compose/stores.h"
#include "cli/fields.h"

/* The limits of `files`, with room for configs, secrets and Base64. */
enum { COPIES_MAX = 224, COPIED_BYTES_MAX = 320 * 1024, PATHS_MAX = 1000 };

enum path_kind { PATH_OPEN, PATH_FILES, PATH_BOTH, PATH_DATA };
static const char *const path_kinds[] = {"", "files", "both", "data"};

struct local_path {
    const char *key; /* ".", "./data", "../data" or "~/data", from the project's folder */
    const char *local; /* absolute */
    const struct cmp_node *at;
    bool users[CMP_SERVICES_MAX];
    bool is_file, is_written, has_volume;
    enum path_kind kind, wished;
    json_t *order, *scan;    /* an element of "folders", and the answer of the world */
    struct local_path *root; /* has the volume. NULL: the files are copies */
};

struct path_plan {
    struct cmp_apps *all;
    struct cmp_run *r;
    MU_VEC(struct local_path) paths;
    json_t *stored; /* key -> kind */
    size_t copies[CMP_SERVICES_MAX], copied_bytes[CMP_SERVICES_MAX];
};

static enum path_kind parse_path_kind(const char *text)
{
    for (enum path_kind k = PATH_FILES; text != NULL && k <= PATH_DATA; k++) {
        if (cmp_begins(text, path_kinds[k])) {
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
    json_array_foreach (json_object_get(p->all->stored, "apps"), i, app) {
        json_object_foreach (json_object_get(app, "labels"), label, value) {
            const char *text = json_string_value(value),
                       *key = text != NULL ? strchr(text, ' ') : NULL;
            if (cmp_begins(label, CMP_LABEL_PATH) && key != NULL &&
                parse_path_kind(text) > cli_integer(p->stored, key + 1)) {
                cmp_json_set(p->stored, key + 1, json_integer(parse_path_kind(text)));
            }
        }
    }
}

/* ---- finding the paths ---- */

/* The key is the same in every checkout, and from every current folder. */
static const char *key_of(const struct path_plan *p, const struct cmp_node *entry)
{
    const char *source = cmp_text(entry, "source", ""), *up = "";
    if (!cmp_is(entry, "type", "bind") || source[0] == '/' || source[0] == '\0') {
        return NULL;
    }
    const char *path = cmp_absolute(p->r, cmp_path(p->r, entry->folder, source));
    const char *home = cmp_absolute(p->r, "~");
    if (source[0] == '~' && cmp_lies_in(path, home)) {
        return mu_arena_printf(&p->r->arena, "~%s", path + strlen(home));
    }
    char *base = mu_arena_strdup(&p->r->arena, cmp_absolute(p->r, p->all->folder));
    base[strcmp(base, "/") == 0 ? 0 : strlen(base)] = '\0';
    while (!cmp_lies_in(path, base)) {
        *strrchr(base, '/') = '\0';
        up = mu_arena_printf(&p->r->arena, "/..%s", up);
    }
    return mu_arena_printf(&p->r->arena, "%s%s", up[0] != '\0' ? up + 1 : ".",
                           path + strlen(base));
}

static const char *volume_name(const struct path_plan *p, const char *key, bool is_file)
{
    return cmp_store_name(p->r, is_file ? "file" : "dir", key);
}

static struct local_path *find_path(const struct path_plan *p, const char *key)
{
    for (size_t i = 0; key != NULL && i < p->paths.count; i++) {
        if (strcmp(p->paths.v[i].key, key) == 0) {
            return &p->paths.v[i];
        }
    }
    return NULL;
}

static struct local_path *
add_path(struct path_plan *p, const char *key, const struct cmp_node *at)
{
    if (find_path(p, key) == NULL) {
        MU_AUTO_BUF(real, CMP_TEXT_MAX);
        struct local_path path = {
            .key = key,
            .local = cmp_absolute(p->r, cmp_path(p->r, p->all->folder, key)),
            .at = at};
        unsigned mode = p->r->world->find(p->r->world->arg, path.local, &real);
        path.is_file =
            mode != 0 ? !S_ISDIR(mode)
                      : cmp_store_keeper(p->all, volume_name(p, key, true), NULL) != NULL;
        path.has_volume =
            cmp_store_keeper(p->all, volume_name(p, key, path.is_file), NULL) != NULL;
        MU_VEC_PUSH(&p->paths, path);
    }
    return find_path(p, key);
}

static void collect_paths(struct path_plan *p, struct cmp_app *a)
{
    CMP_EACH(entry, cmp_is_global(a) ? NULL : cmp_get(a->service, "volumes"))
    {
        const char *key = cmp_is_full(p->r) ? NULL : key_of(p, entry);
        if (key != NULL && p->paths.count >= PATHS_MAX) {
            cmp_error(p->r, NULL, "There are more than 1,000 relative paths.");
        } else if (key != NULL) {
            struct local_path *path = add_path(p, key, entry);
            enum path_kind wished =
                parse_path_kind(cmp_text(cmp_wish(entry), "kind", ""));
            if (wished != PATH_OPEN && path->wished != PATH_OPEN &&
                wished != path->wished) {
                cmp_error(p->r, cmp_wish(entry),
                          "Another mount makes '%s' '%s'. Give the path one kind.", key,
                          path_kinds[path->wished]);
            }
            path->wished = wished != PATH_OPEN ? wished : path->wished;
            path->users[a - p->all->v] = true;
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
                  cmp_store_keeper(p->all, volume_name(p, key, false), NULL) != NULL))) {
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

static size_t file_count(const struct local_path *path)
{
    return json_array_size(json_object_get(path->scan, "files"));
}

/* The paths in this one have their kinds. */
static void scan_path(struct path_plan *p, struct local_path *path, bool sends_ignored)
{
    const char *slash = strrchr(path->local, '/');
    json_decref(path->order);
    json_decref(path->scan);
    path->order = path->is_file
                      ? json_pack("{ss%ss}", "folder", path->local,
                                  (size_t)(slash - path->local) + (slash == path->local),
                                  "only", slash + 1)
                      : json_pack("{ss}", "folder", path->local);
    cmp_json_set(path->order, "sendsIgnored", json_boolean(sends_ignored));
    for (struct local_path *in = path + 1; in < p->paths.v + p->paths.count; in++) {
        if (cmp_lies_in(in->key, path->key) &&
            (in->kind == PATH_DATA || in->has_volume)) {
            cmp_json_add(path->order, "skip",
                         json_string(in->key + strlen(path->key) + 1));
        }
    }
    path->scan = p->r->world->scan != NULL && path->order != NULL
                     ? p->r->world->scan(p->r->world->arg, path->order)
                     : NULL;
}

/* Most single files are settings. An empty or binary one is for the service to write. */
static bool looks_like_data(struct path_plan *p, const struct local_path *path)
{
    MU_AUTO_BUF(bytes, COPIED_BYTES_MAX);
    MU_AUTO_BUF(real, CMP_TEXT_MAX);
    bool is_folder;
    return S_ISREG(p->r->world->find(p->r->world->arg, path->local, &real)) &&
           (cmp_read(p->r, path->local, &bytes, &is_folder) < 0 || bytes.len == 0 ||
            strlen(mu_buf_str(&bytes)) != bytes.len);
}

/* Returns PATH_OPEN if the path's content decides. */
static enum path_kind given_kind(const struct local_path *path, enum path_kind stored)
{
    if (path->wished != PATH_OPEN || stored >= PATH_BOTH) {
        return path->wished != PATH_OPEN ? path->wished : stored;
    }
    if (!path->is_written) {
        return PATH_FILES;
    }
    /* A volume that comes back without its label may hold anything. */
    return path->has_volume && stored == PATH_OPEN ? PATH_DATA : PATH_OPEN;
}

static void choose_kind(struct path_plan *p, struct local_path *path)
{
    enum path_kind stored = (enum path_kind)cli_integer(p->stored, path->key);
    for (struct local_path *in = path + 1; in < p->paths.v + p->paths.count; in++) {
        path->is_written |= cmp_lies_in(in->key, path->key) && in->kind >= PATH_BOTH;
    }
    path->kind = given_kind(path, stored);
    if (path->kind == PATH_DATA && (stored == PATH_DATA || path->is_file)) {
        if (path->is_file && !path->has_volume) {
            cmp_error(p->r, path->at,
                      "'%s' is a file, so it cannot be 'data'. Write "
                      "'both' in 'x-muster.mounts'.",
                      path->key);
        }
        return;
    }
    if (path->kind != PATH_DATA && !stays_in_project(p, path)) {
        return;
    }
    if (path->is_file && path->kind == PATH_OPEN) {
        path->kind = looks_like_data(p, path) ? PATH_BOTH : PATH_FILES;
    }
    if (path->is_file && path->kind == PATH_FILES && !path->has_volume) {
        return;
    }
    scan_path(p, path, path->is_file);
    /* Such as ./dist:ro, which a build has made. */
    if (file_count(path) == 0 &&
        json_is_true(json_object_get(path->scan, "hasIgnored")) &&
        (path->kind == PATH_FILES || path->wished == PATH_BOTH)) {
        scan_path(p, path, true);
    }
    if (path->kind != PATH_DATA && json_object_get(path->scan, "error") != NULL) {
        cmp_error(p->r, path->at,
                  "%s If '%s' is the service's data, write 'x-muster: {mounts: {%s: "
                  "data}}'.",
                  cli_text(path->scan, "error"), path->key,
                  cmp_text(path->at, "target", ""));
    }
    if (path->kind == PATH_OPEN) {
        path->kind = file_count(path) > 0 ? PATH_BOTH : PATH_DATA;
    }
}

static bool fits_into_definitions(struct path_plan *p, const struct local_path *path)
{
    size_t count = file_count(path), bytes = (size_t)cli_integer(path->scan, "bytes");
    for (size_t i = 0; i < p->all->count; i++) {
        if (path->users[i] && (p->copies[i] + count > COPIES_MAX ||
                               p->copied_bytes[i] + bytes > COPIED_BYTES_MAX)) {
            return false;
        }
    }
    for (size_t i = 0; i < p->all->count; i++) {
        p->copies[i] += path->users[i] ? count : 0;
        p->copied_bytes[i] += path->users[i] ? bytes : 0;
    }
    return true;
}

/* The paths around this one have their roots. */
static void choose_root(struct path_plan *p, struct local_path *path)
{
    bool is_copy = path->kind == PATH_FILES && !path->has_volume;
    if (is_copy && path->is_file) {
        return;
    }
    for (struct local_path *out = p->paths.v; out < path && !path->has_volume; out++) {
        if (cmp_lies_in(path->key, out->key) && out->root != NULL) {
            path->root = out->root;
        }
    }
    if (path->root != NULL && path->root->kind == PATH_DATA) {
        if (path->wished == PATH_FILES || path->wished == PATH_BOTH) {
            cmp_error(p->r, path->at,
                      "'%s' lies in '%s', which is data. Make that 'both'.", path->key,
                      path->root->key);
        }
        path->kind = PATH_DATA;
    }
    if (path->root != NULL) {
        return;
    }
    if (is_copy && file_count(path) == 0 &&
        cli_integer(p->stored, path->key) == PATH_FILES) {
        cmp_error(p->r, path->at,
                  "'%s' is missing or empty, and the service would lose its files. Bring "
                  "them back, or remove the mount.",
                  path->key);
    }
    if (!is_copy || file_count(path) == 0 || !fits_into_definitions(p, path)) {
        path->root = path;
    }
}

/* ---- the result ---- */

static void explain_path(struct path_plan *p, const struct local_path *path)
{
    static const char *const meanings[] = {
        "", "'files': read-only, and each apply brings the project's files",
        "'both': a volume that begins with the project's files, and gets their changes",
        "'data': a volume that gets no files from this machine"};
    const char *target = cmp_text(path->at, "target", "");
    if (cli_integer(p->stored, path->key) == path->kind) {
        return;
    }
    cmp_note(p->all,
             json_sprintf("%s is %s. 'x-muster: {mounts: {%s: KIND}}' changes that.",
                          path->key, meanings[path->kind], target));
    bool has_ignored = json_is_true(json_object_get(path->scan, "hasIgnored"));
    if (path->kind == PATH_DATA && !path->root->has_volume &&
        (file_count(path) > 0 || has_ignored || json_object_get(path->scan, "error"))) {
        cmp_warn(p->r, path->at,
                 "%s starts empty, although '%s' has data on this machine. 'muster "
                 "volume copy' brings it into the volume %s.",
                 target, path->key, volume_name(p, path->root->key, false));
    } else if (path->kind != PATH_DATA && has_ignored &&
               !json_is_true(json_object_get(path->order, "sendsIgnored"))) {
        cmp_warn(p->r, path->at, "The files in '%s' that git ignores are not sent.",
                 path->key);
    } else if (path->kind == PATH_FILES && file_count(path) == 0) {
        cmp_warn(p->r, path->at, "'%s' has no files, so %s is an empty folder.",
                 path->key, target);
    }
}

/* `start` and the path's checksum. */
static const char *
path_label(const struct path_plan *p, const char *start, const struct local_path *path)
{
    return mu_arena_printf(&p->r->arena, "%s%s", start,
                           strrchr(volume_name(p, path->key, false), '-') + 1);
}

static const char *kind_text(const struct path_plan *p, const struct local_path *path)
{
    return mu_arena_printf(&p->r->arena, "%s %s", path_kinds[path->kind], path->key);
}

static struct cmp_store *store_of(struct path_plan *p, const struct local_path *path)
{
    const struct local_path *root = path->root;
    return cmp_store_get(p->all, volume_name(p, root->key, root->is_file), root->key,
                         root->at);
}

static void write_store(struct path_plan *p, struct local_path *path)
{
    struct cmp_store *store = store_of(p, path);
    cmp_put_text(p->r, store->labels, path_label(p, CMP_LABEL_PATH, path),
                 kind_text(p, path));
    if (path != path->root || path->kind == PATH_DATA || path->order == NULL) {
        return;
    }
    /* The steps are large, because a new size restarts the owner. */
    double mb = exp2(ceil(log2(cli_number(path->scan, "bytes") / 1048576 + 1)) + 1);
    store->usual_mb = fmax(mb, path->kind == PATH_FILES ? 64 : store->usual_mb);
    store->needs_holder = true;
    store->folder = path->order;
    cmp_json_set(path->order, "volume", json_string(store->name));
    cmp_json_set(path->order, "labels", json_object());
    cmp_json_set(path->order, "before", json_object());
    cmp_json_set(path->order, "readOnly", json_boolean(path->kind == PATH_FILES));
    cmp_json_add(p->all->storage, "folders", json_incref(path->order));
}

/* The label restarts the service with new files, and names the files of each version. */
static void
label_files(struct path_plan *p, struct cmp_app *a, const struct local_path *path)
{
    const char *label = path_label(p, PLUG_LABEL_FILES, path);
    const json_t *stored = cli_find(json_object_get(p->all->stored, "apps"), "id", a->id);
    json_t *hash = json_string(cli_text(path->scan, "hash"));
    /* A folder that gets no files lacks both objects, and a new service has no label. */
    (void)json_object_set(json_object_get(path->root->order, "labels"), label, hash);
    (void)json_object_set(json_object_get(path->root->order, "before"), label,
                          json_object_get(json_object_get(stored, "labels"), label));
    cmp_json_set(json_object_get(a->json, "labels"), label, hash);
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
    if (path->root != NULL) {
        const char *below = path->key + strlen(path->root->key);
        /* With ".", the folder hides the image's files, as under Compose. */
        cmp_store_mount(p->all, store_of(p, path), a, entry,
                        below[0] != '\0' ? below + 1
                        : path->is_file  ? strrchr(path->local, '/') + 1
                                         : ".");
        if (path->kind != PATH_DATA) {
            label_files(p, a, path);
        }
    } else if (!path->is_file) {
        size_t i;
        const json_t *file;
        struct cmp_node *copies = cmp_new(p->r, CLI_NODE_LIST, entry);
        json_array_foreach (json_object_get(path->scan, "files"), i, file) {
            struct cmp_node *n = cmp_new(p->r, CLI_NODE_SCALAR, entry);
            n->text = mu_arena_strdup(&p->r->arena, json_string_value(file));
            cmp_append(copies, n);
        }
        cmp_put(entry, "copies", copies);
        cmp_json_set(labels, path_label(p, CMP_LABEL_PATH, path),
                     json_string(kind_text(p, path)));
    }
}

static void mount_paths(struct path_plan *p, struct cmp_app *a)
{
    struct cmp_node *entries = cmp_is_global(a) ? NULL : cmp_get(a->service, "volumes");
    struct cmp_node *entry = cmp_first(entries);
    for (size_t left = entries != NULL ? entries->count : 0; left > 0;
         left--, entry = entry->next) {
        const struct local_path *path = find_path(p, key_of(p, entry));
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

void cmp_paths_plan(struct cmp_apps *all)
{
    struct path_plan p = {.all = all, .r = all->r, .stored = json_object()};
    read_stored_kinds(&p);
    for (size_t i = 0; i < all->count; i++) {
        collect_paths(&p, &all->v[i]);
    }
    collect_earlier_paths(&p);
    if (p.paths.count > 0) {
        qsort(p.paths.v, p.paths.count, sizeof(*p.paths.v), compare_paths);
    }
    for (size_t i = p.paths.count; i > 0; i--) {
        choose_kind(&p, &p.paths.v[i - 1]);
    }
    for (size_t i = 0; i < p.paths.count && !cmp_has_failed(p.r); i++) {
        struct local_path *path = &p.paths.v[i];
        choose_root(&p, path);
        if (path->root != NULL) {
            write_store(&p, path);
        }
        if (path->root != NULL || !path->is_file) {
            explain_path(&p, path);
        }
    }
    for (size_t i = 0; i < all->count; i++) {
        mount_paths(&p, &all->v[i]);
    }
    for (size_t i = 0; i < p.paths.count; i++) {
        json_decref(p.paths.v[i].order);
        json_decref(p.paths.v[i].scan);
    }
    MU_VEC_RELEASE(&p.paths);
    json_decref(p.stored);
}
