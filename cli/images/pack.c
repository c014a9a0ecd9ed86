/* See pack.h. */
#include "cli/images/pack.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/archive.h"
#include "cli/images/key_files.h"
#include "containers/images/packed.h"
#include "credentials/digest.h"

enum {
    /* With these sizes, the largest mount fits into the 256 blobs of an image. */
    PACK_LAYER_MIN = 5 << 20,
    PACK_LAYER_SPREAD = 3 << 20,
    PACK_LAYER_FULL = PLUG_PACKED_LAYER_MAX - 2 * VF_PIECE_BYTES,
    /* Each secret takes one of the 256 files of a definition. */
    PACK_KEYS_MAX = 224,
    PACK_IGNORED_MAX = 8,
    PACK_PATHS_MAX = 200000, /* see PLUG_PACKED_PATHS_MAX */
};

struct packing {
    const json_t *order;
    struct cli_scan scan; /* its `error` also has the failures of the packing */
    struct stat project, top;
    int fd;
    struct mu_buf layer;
    json_t *layers, *keys, *suspects;
    int guessed;
    bool has_private; /* a path of the checkout's owner keeps its owner and mode */
    bool has_private_root;
    struct cli_entries pieces; /* read ahead, in the order of packing */
    size_t next_piece;
};

static void end_pack_layer(struct packing *p)
{
    if (p->layer.len > 0 && cli_archive_append(p->fd, mu_buf_str(&p->layer), p->layer.len,
                                               p->layers) == NULL) {
        p->scan.error = "The temporary directory is full. Set TMPDIR to another one.";
    }
    mu_buf_clear(&p->layer);
}

/* A hash of the file's path decides where a layer ends. So after a changed file, the
 * layers soon end at the same places again, and an upload skips them. */
static void pack_order(struct packing *p, const char *path, const struct vf_entry *order)
{
    size_t before = p->layer.len;
    uint64_t hash = mu_siphash((uint64_t)order->offset, 0, path, strlen(path));
    vf_encode(order, &p->layer);
    if (p->layer.len >= PACK_LAYER_FULL ||
        (p->layer.len >= PACK_LAYER_MIN &&
         hash % PACK_LAYER_SPREAD < p->layer.len - before)) {
        end_pack_layer(p);
    }
}

/* The name differs for each file. Two equal files could otherwise give equal layers, and
 * the image store lists a repeated layer only once. */
static const char *pack_part(struct packing *p, const struct vf_entry *e)
{
    return mu_arena_printf(&p->scan.end.arena, VF_PART "%" PRIx64,
                           mu_siphash(0, 0, e->path, strlen(e->path)));
}

static bool is_closed_to_others(const struct vf_entry *e)
{
    unsigned needed = e->kind == VF_DIRECTORY ? S_IROTH | S_IXOTH : S_IROTH;
    return e->kind != VF_LINK && (e->mode & needed) != needed;
}

static void pack_entry(struct packing *p, const struct vf_entry *e)
{
    bool is_root = cli_is(p->order, "only", e->path);
    struct vf_entry order = {
        .kind = e->kind,
        .path = cli_end_join(&p->scan.end, PLUG_PACKED_ROOT, is_root ? "" : e->path),
        .mode = e->kind != VF_FILE || (e->mode & S_IXUSR) != 0 ? 0755 : 0644,
        .target = e->target};
    if (e->kind == VF_FILE) {
        order.target = pack_part(p, e);
        order.size = e->size;
    }
    /* Somebody has given this path to the service's user. */
    bool is_given = e->uid != p->project.st_uid;
    bool is_private = !is_given && is_closed_to_others(e) &&
                      !json_is_true(json_object_get(p->order, "opensAll"));
    p->has_private |= is_private;
    p->has_private_root |= is_private && (is_root || e->path[0] == '\0');
    if (is_given || is_private) {
        order.uid = e->uid;
        order.gid = e->gid;
        order.mode =
            0777 & (e->kind == VF_DIRECTORY
                        ? cli_mode_to_deploy(S_IFDIR | S_IRWXU | e->mode, false, true)
                        : e->mode);
    }
    pack_order(p, e->path, &order);
}

static bool is_key_file(const struct packing *p,
                        const struct vf_entry *e,
                        const struct vf_entry *piece)
{
    const json_t *named = json_object_get(json_object_get(p->order, "keys"), e->path);
    return e->size > 0 &&
           (json_is_true(named) || (named != NULL && e->size <= CLI_SECRET_BYTES_MAX) ||
            cli_is_env_variant(e->path) || cli_has_key_suffix(e->path) ||
            cli_has_private_key(piece->data, piece->len, (size_t)e->size));
}

static void leave_key_out(struct packing *p, const struct vf_entry *e)
{
    if (e->size > CLI_SECRET_BYTES_MAX || json_array_size(p->keys) == PACK_KEYS_MAX) {
        p->scan.error = mu_arena_printf(
            &p->scan.end.arena,
            "'%s' is a key file, so it must travel as a secret. A mount can have %d "
            "secrets of up to 256 KiB.",
            cli_end_join(&p->scan.end, p->scan.end.folder, e->path), PACK_KEYS_MAX);
    }
    (void)json_object_del(p->suspects, e->path);
    (void)json_array_append_new(
        p->keys,
        json_pack("{sssIso}", "path", e->path, "mode", (json_int_t)(S_IFREG | e->mode),
                  "owner", json_sprintf("%" PRId64 ":%" PRId64, e->uid, e->gid)));
}

/* Read one piece of `first`. If that file is small, read the next small files too. */
static void
read_pack_pieces(struct packing *p, const struct vf_entry *first, int64_t offset)
{
    enum { FILES_MAX = 64 };
    struct cli_end *end = &p->scan.end;
    const struct cli_entries *all = &p->scan.entries;
    int64_t bytes = 0;
    for (const struct vf_entry *e = first; e < all->v + all->count; e++) {
        bytes += e->size;
        if (e != first && (bytes > VF_PIECE_BYTES || end->order_count == FILES_MAX)) {
            break;
        }
        if (e->kind == VF_FILE) {
            cli_end_queue(end, &(struct vf_entry){
                                   .kind = VF_READ, .path = e->path, .offset = offset});
        }
    }
    p->pieces.count = p->next_piece = 0;
    (void)cli_end_collect(end, &p->pieces); /* end->status keeps a failure */
}

static bool read_pack_piece(struct packing *p,
                            const struct vf_entry *e,
                            int64_t offset,
                            struct vf_entry *out)
{
    struct cli_end *end = &p->scan.end;
    if (p->next_piece == p->pieces.count) {
        read_pack_pieces(p, e, offset);
    }
    const struct vf_entry *got =
        end->status == CLI_DONE ? &p->pieces.v[p->next_piece++] : NULL;
    bool is_read = got != NULL && got->size == e->size &&
                   (got->len == VF_PIECE_BYTES || offset + (int64_t)got->len == e->size);
    if (is_read) {
        *out = (struct vf_entry){.kind = VF_PIECE,
                                 .path = pack_part(p, e),
                                 .offset = offset,
                                 .data = got->data,
                                 .len = got->len};
    } else if (got == NULL) {
        p->scan.error =
            mu_arena_printf(&end->arena, "In '%s', %s.", end->folder, end->err.text);
    } else {
        p->scan.error =
            mu_arena_printf(&end->arena, "'%s' has changed while it was read. Try again.",
                            cli_end_join(end, end->folder, e->path));
    }
    return is_read;
}

static void pack_file(struct packing *p, const struct vf_entry *e)
{
    struct vf_entry piece;
    for (int64_t offset = 0; read_pack_piece(p, e, offset, &piece);
         offset += (int64_t)piece.len) {
        bool is_key = is_key_file(p, e, &piece);
        if (is_key || json_is_true(json_object_get(p->suspects, e->path))) {
            p->guessed += !is_key;
            leave_key_out(p, e);
            return;
        }
        if (offset + (int64_t)piece.len >= e->size) {
            pack_order(p, e->path, &piece);
            pack_entry(p, e);
            return;
        }
        /* The reads overlap, so that no key hides between two pieces. */
        piece.len -= CLI_KEY_START_BYTES;
        pack_order(p, e->path, &piece);
    }
}

static void pack_entries(struct packing *p)
{
    if (json_object_get(p->order, "only") == NULL && S_ISDIR(p->top.st_mode)) {
        pack_entry(p, &(struct vf_entry){.kind = VF_DIRECTORY,
                                         .path = "",
                                         .mode = p->top.st_mode,
                                         .uid = p->top.st_uid,
                                         .gid = p->top.st_gid});
    }
    for (size_t i = 0; i < p->scan.entries.count && p->scan.error == NULL; i++) {
        const struct vf_entry *e = &p->scan.entries.v[i];
        if (e->kind == VF_FILE) {
            pack_file(p, e);
        } else {
            pack_entry(p, e);
        }
    }
    end_pack_layer(p);
}

static json_t *list_packed_ignored(const struct packing *p)
{
    const char *path;
    const json_t *unused;
    json_auto_t *outermost = json_object();
    json_object_foreach (p->suspects, path, unused) {
        size_t len = strcspn(path, "/");
        while (path[len] != '\0' &&
               json_object_getn(p->scan.ignored, path, len) == NULL) {
            len += 1 + strcspn(path + len + 1, "/");
        }
        (void)json_object_setn_new(outermost, path, len, json_true());
    }
    /* The scan is breadth-first, so vendor comes before many a/b/__pycache__. */
    json_t *list = json_array();
    json_object_foreach (p->scan.ignored, path, unused) {
        if (json_object_get(outermost, path) != NULL &&
            json_array_size(list) < PACK_IGNORED_MAX) {
            (void)json_array_append_new(list, json_string(path));
        }
    }
    return list;
}

json_t *cli_pack_write(int fd, const struct cli_scans *scans, const json_t *order)
{
    struct mu_error err;
    struct packing p = {
        .order = order, .fd = fd, .layers = json_array(), .keys = json_array()};
    mu_buf_init(&p.layer, PLUG_PACKED_LAYER_MAX);
    cli_scan_read(scans, order, &p.scan);
    (void)stat(cli_text(order, "project"), &p.project); /* the Compose file lies there */
    (void)stat(p.scan.end.folder, &p.top); /* a missing directory has no entries */
    p.suspects = cli_suspected_keys(&p.scan, p.top.st_mode,
                                    (size_t)cli_integer(order, "suspectsMax"));
    if (p.scan.entries.count > PACK_PATHS_MAX) {
        p.scan.error = mu_arena_printf(
            &p.scan.end.arena,
            "'%s' has more than 200,000 paths to send. Put them into the image.",
            p.scan.end.folder);
    } else if (digest_start(&err) < 0) {
        p.scan.error =
            mu_arena_printf(&p.scan.end.arena, "Cannot hash the files: %s.", err.text);
    } else {
        pack_entries(&p);
    }
    json_t *pack = json_pack(
        "{sisosososisossso*}", "fd", fd, "layers", p.layers, "keys", p.keys, "suspects",
        p.suspects, "guessed", p.guessed, "ignored", list_packed_ignored(&p), "folder",
        p.scan.end.folder, "error", json_string_nocheck(p.scan.error));
    if (p.has_private) {
        (void)json_object_set_new(pack, "privateOwner", json_integer(p.project.st_uid));
        (void)json_object_set_new(pack, "privateRoot", json_boolean(p.has_private_root));
        (void)json_object_set_new(pack, "order", json_deep_copy(order));
    }
    mu_buf_release(&p.layer);
    MU_VEC_RELEASE(&p.pieces);
    cli_scan_release(&p.scan);
    return pack;
}

/* ---- the manifest ---- */

static json_t *describe_pack_blob(const json_t *blob, const char *type)
{
    return json_pack("{sssOsO}", "mediaType", type, "digest",
                     json_object_get(blob, "digest"), "size",
                     json_object_get(blob, "size"));
}

/* Takes `json`. Returns NULL if that is NULL. */
static const json_t *append_pack_json(int fd, json_t *json, json_t *blobs)
{
    mu_auto_free char *text = json_dumps(json, JSON_COMPACT | JSON_SORT_KEYS);
    json_decref(json);
    return text != NULL ? cli_archive_append(fd, text, strlen(text), blobs) : NULL;
}

/* The engine follows links to a mount point, but the unpacker follows none. Return the
 * point's path in the blob without links, or NULL if they lead out of it or nowhere. */
static char *resolve_pack_point(const json_t *pack, const char *point)
{
    struct stat st;
    mu_auto_free char *top = realpath(cli_text(pack, "folder"), NULL);
    if (top == NULL) {
        return NULL;
    }
    size_t len = strlen(top);
    mu_auto_free char *whole = mu_xasprintf("%s/%s", top, point);
    mu_auto_free char *existing = mu_xstrdup(whole);
    while (strlen(existing) > len && lstat(existing, &st) < 0) {
        *strrchr(existing, '/') = '\0';
    }
    mu_auto_free char *real = realpath(existing, NULL);
    if (real == NULL || strncmp(real, top, len) != 0 ||
        (real[len] != '/' && real[len] != '\0')) {
        return NULL;
    }
    return mu_xasprintf(PLUG_PACKED_ROOT "%s%s", real + len, whole + strlen(existing));
}

json_t *cli_pack_finish(const json_t *pack, json_t *points)
{
    size_t i;
    const char *point;
    const json_t *value;
    int fd = (int)cli_integer(pack, "fd");
    json_auto_t *blobs = json_copy(json_object_get(pack, "layers"));
    MU_AUTO_BUF(directories, PLUG_PACKED_LAYER_MAX);
    json_object_foreach (points, point, value) {
        mu_auto_free char *path =
            json_is_true(value) ? resolve_pack_point(pack, point) : NULL;
        if (path != NULL) {
            vf_encode(
                &(struct vf_entry){.kind = VF_DIRECTORY, .path = path, .mode = 0755},
                &directories);
        }
    }
    if (directories.len > 0 &&
        cli_archive_append(fd, directories.data, directories.len, blobs) == NULL) {
        return NULL;
    }
    json_auto_t *layers = json_array();
    json_array_foreach (blobs, i, value) {
        (void)json_array_append_new(layers,
                                    describe_pack_blob(value, PLUG_PACKED_LAYER_TYPE));
    }
    /* Agents create mount points in the unpacked tree. So other mount points must give
     * another digest, or the old ones would stay. */
    const json_t *config =
        append_pack_json(fd, json_pack("{sO}", "mountPoints", points), blobs);
    json_t *manifest =
        json_pack("{sisosO}", "schemaVersion", 2, "config",
                  describe_pack_blob(config, PLUG_PACKED_CONFIG_TYPE), "layers", layers);
    return append_pack_json(fd, manifest, blobs) != NULL ? mu_steal(&blobs) : NULL;
}
