/* See archive.h. */
#include "cli/images/archive.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/images/reuse/hash.h"
#include "containers/images/codec_oci.h"

#define OCI_TYPE "application/vnd.oci.image."
#define OCI_BLOBS "blobs/sha256/"

enum { TAR_BLOCK = 512, ARCHIVE_TEXT_MAX = 16 * 1024 * 1024 };

/* POSIX, "ustar Interchange Format". The names in an image's archive are short. */
struct tar_head {
    char name[100], owners[24], size[12], times[20], type, link[100], rest[255];
};

static json_int_t tar_number(const char text[12])
{
    uint64_t size = 0;
    /* From 8 GiB on, the size is binary. */
    bool is_binary = (unsigned char)text[0] == 0x80;
    for (size_t i = is_binary ? 6 : 0; i < 12; i++) {
        if (is_binary) {
            size = size << 8 | (unsigned char)text[i];
        } else if (text[i] >= '0' && text[i] <= '7') {
            size = size << 3 | (unsigned)(text[i] - '0');
        }
    }
    return (json_int_t)size;
}

/* Return name -> {"at", "size", "link"}. */
static json_t *index_archive(int fd, off_t end)
{
    json_t *files = json_object();
    struct tar_head h;
    for (off_t at = 0; pread(fd, &h, sizeof(h), at) == TAR_BLOCK && h.name[0] != '\0';) {
        json_int_t size = tar_number(h.size);
        mu_auto_free char *name = mu_xstrndup(h.name, sizeof(h.name));
        mu_auto_free char *link = mu_xstrndup(h.link, sizeof(h.link));
        at += TAR_BLOCK;
        if (size > end - at) {
            break;
        }
        /* A layer that occurs twice is a link into the folder beside its own. */
        (void)json_object_set_new(files, name,
                                  json_pack("{s:I, s:I, s:s}", "at", (json_int_t)at,
                                            "size", size, "link",
                                            link + strspn(link, "./")));
        at += (size + TAR_BLOCK - 1) / TAR_BLOCK * TAR_BLOCK;
    }
    return files;
}

static const json_t *archive_file(const json_t *files, const char *name)
{
    const json_t *file = name != NULL ? json_object_get(files, name) : NULL;
    return cli_is(file, "link", "") ? file
                                    : json_object_get(files, cli_text(file, "link"));
}

/* Return NULL if the file is missing. The caller frees the text. */
static char *archive_text(int fd, const json_t *file)
{
    int64_t size = cli_integer(file, "size");
    mu_auto_free char *text =
        size > 0 && size <= ARCHIVE_TEXT_MAX ? mu_xcalloc((size_t)size + 1, 1) : NULL;
    return text != NULL && pread(fd, text, (size_t)size, cli_integer(file, "at")) == size
               ? mu_steal(&text)
               : NULL;
}

static void hash_blob(const char *data, size_t len, char out[PLUG_OCI_HEX_SIZE])
{
    struct digest d;
    digest_of(data, len, &d);
    mu_auto_free char *hex = cli_hash_format(&d);
    memcpy(out, hex, PLUG_OCI_HEX_SIZE);
}

char *cli_archive_digest(const char *data, size_t len)
{
    char hex[PLUG_OCI_HEX_SIZE];
    hash_blob(data, len, hex);
    return mu_xasprintf("sha256:%s", hex);
}

const json_t *cli_archive_append(int fd, const char *data, size_t len, json_t *blobs)
{
    off_t end = lseek(fd, 0, SEEK_END);
    if (pwrite(fd, data, len, end) != (ssize_t)len) {
        return NULL;
    }
    mu_auto_free char *digest = cli_archive_digest(data, len);
    json_t *blob = json_pack("{s:s, s:I, s:I}", "digest", digest, "size", (json_int_t)len,
                             "at", (json_int_t)end);
    return json_array_append_new(blobs, blob) == 0 ? blob : NULL;
}

/* Return the blob's descriptor for the manifest. `file` is NULL unless the archive has
 * the blob. */
static json_t *list_blob(
    json_t *blobs, const char *type, const char *hex, json_int_t size, const json_t *file)
{
    mu_auto_free char *digest = mu_xasprintf("sha256:%s", hex);
    if (cli_find(blobs, "digest", digest) == NULL) {
        (void)json_array_append_new(blobs, json_pack("{s:s, s:I, s:O*}", "digest", digest,
                                                     "size", size, "at",
                                                     json_object_get(file, "at")));
    }
    return json_pack("{s:s, s:s, s:I}", "mediaType", type, "digest", digest, "size",
                     size);
}

static bool append_manifest(int fd,
                            json_t *blobs,
                            json_t *layers,
                            const struct plug_oci_descriptor *config,
                            const json_t *config_file)
{
    json_t *descriptor = list_blob(blobs, OCI_TYPE "config.v1+json", config->hex,
                                   config->size_bytes, config_file);
    json_auto_t *manifest =
        json_pack("{s:i, s:s, s:o, s:O}", "schemaVersion", 2, "mediaType",
                  PLUG_OCI_MANIFEST, "config", descriptor, "layers", layers);
    mu_auto_free char *text = json_dumps(manifest, JSON_COMPACT | JSON_SORT_KEYS);
    return cli_archive_append(fd, text, strlen(text), blobs) != NULL;
}

/* An engine with containerd's store saves compressed layers, named by their digests. */
static json_t *list_layer(
    int fd, json_t *blobs, const char *name, const json_t *file, const char *diff_id)
{
    char magic[4] = {0};
    if (cli_integer(file, "size") == 0 ||
        pread(fd, magic, sizeof(magic), cli_integer(file, "at")) < 0) {
        return NULL;
    }
    const char *type = memcmp(magic, "\x1f\x8b", 2) == 0 ? OCI_TYPE "layer.v1.tar+gzip"
                       : memcmp(magic, "\x28\xb5\x2f\xfd", 4) == 0
                           ? OCI_TYPE "layer.v1.tar+zstd"
                           : OCI_TYPE "layer.v1.tar";
    bool is_named = strncmp(name, OCI_BLOBS, strlen(OCI_BLOBS)) == 0;
    return list_blob(blobs, type, is_named ? name + strlen(OCI_BLOBS) : diff_id,
                     cli_integer(file, "size"), file);
}

int cli_archive_read(int fd, json_t **out, struct mu_error *err)
{
    int rc = digest_start(err);
    if (rc < 0) {
        return rc;
    }
    off_t end = lseek(fd, 0, SEEK_END);
    json_auto_t *files = index_archive(fd, end), *blobs = json_array();
    mu_auto_free char *list_text = archive_text(fd, archive_file(files, "manifest.json"));
    json_auto_t *list = list_text != NULL ? json_loads(list_text, 0, NULL) : NULL;
    const json_t *image = json_array_get(list, 0);
    const json_t *config_file = archive_file(files, cli_text(image, "Config"));
    mu_auto_free char *config_text = archive_text(fd, config_file);
    if (config_text == NULL) {
        return mu_fail(err, MU_E_CORRUPT, "its archive lacks the configuration");
    }
    struct plug_oci_config config;
    rc = plug_oci_decode_config(config_text, strlen(config_text), &config, err);
    if (rc < 0) {
        return rc;
    }
    const json_t *names = json_object_get(image, "Layers");
    json_auto_t *layers = json_array();
    for (size_t i = 0; i < config.diff_ids.count; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        json_t *layer =
            list_layer(fd, blobs, name, archive_file(files, name), config.diff_ids.v[i]);
        (void)json_array_append_new(layers, layer); /* NULL shows in the count */
    }
    bool is_whole = json_array_size(layers) == config.diff_ids.count;
    plug_oci_config_release(&config);
    if (!is_whole) {
        return mu_fail(err, MU_E_CORRUPT, "its archive lacks a layer");
    }
    struct plug_oci_descriptor blob = {.size_bytes = cli_integer(config_file, "size")};
    hash_blob(config_text, strlen(config_text), blob.hex);
    if (!append_manifest(fd, blobs, layers, &blob, config_file)) {
        return mu_fail(err, -ENOSPC, "the temporary directory is full");
    }
    *out = mu_steal(&blobs);
    return 0;
}

/* Returns NULL for anything but an ordinary layer. */
static const char *oci_layer_type(const struct plug_oci_descriptor *layer)
{
    static const char *const rows[][2] = {
        {"application/vnd.docker.image.rootfs.diff.tar", OCI_TYPE "layer.v1.tar"},
        {"application/vnd.docker.image.rootfs.diff.tar.gzip",
         OCI_TYPE "layer.v1.tar+gzip"},
        {"application/vnd.docker.image.rootfs.diff.tar.zstd",
         OCI_TYPE "layer.v1.tar+zstd"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        if (strcmp(layer->media_type, rows[i][0]) == 0 ||
            strcmp(layer->media_type, rows[i][1]) == 0) {
            return rows[i][1];
        }
    }
    return NULL;
}

/* The endpoint reserves a range of its file for each blob. */
static bool has_usable_size(const struct plug_oci_descriptor *blob)
{
    return blob->size_bytes > 0 && blob->size_bytes <= INT64_C(1) << 40;
}

/* Indexes and attestations are manifests too. */
static bool is_image_manifest(const struct plug_oci_manifest *m)
{
    for (size_t i = 0; i < m->layer_count; i++) {
        if (oci_layer_type(&m->layers[i]) == NULL || !has_usable_size(&m->layers[i])) {
            return false;
        }
    }
    return !m->is_index && has_usable_size(&m->config);
}

static json_t *list_pushed_blobs(int fd, const struct plug_oci_manifest *m)
{
    json_auto_t *blobs = json_array(), *layers = json_array();
    for (size_t i = 0; i < m->layer_count; i++) {
        const struct plug_oci_descriptor *layer = &m->layers[i];
        (void)json_array_append_new(
            layers,
            list_blob(blobs, oci_layer_type(layer), layer->hex, layer->size_bytes, NULL));
    }
    return append_manifest(fd, blobs, layers, &m->config, NULL) ? mu_steal(&blobs) : NULL;
}

json_t *cli_archive_of_manifests(int fd, json_t *manifests)
{
    struct plug_oci_manifest image = {0};
    size_t count = 0;
    const char *digest;
    const json_t *text;
    json_object_foreach (manifests, digest, text) {
        struct plug_oci_manifest m = {0};
        if (plug_oci_decode_manifest(json_string_value(text), json_string_length(text),
                                     hash_blob, &m, NULL) == 0 &&
            is_image_manifest(&m) && count++ == 0) {
            image = m;
        } else {
            plug_oci_manifest_release(&m);
        }
    }
    json_t *blobs = count == 1 ? list_pushed_blobs(fd, &image) : NULL;
    plug_oci_manifest_release(&image);
    return blobs;
}

static bool hash_layer_without_times(struct digest *hash, int fd, const json_t *file)
{
    int64_t at = cli_integer(file, "at"), end = at + cli_integer(file, "size");
    struct tar_head h;
    while (end - at >= TAR_BLOCK && pread(fd, &h, sizeof(h), at) == TAR_BLOCK &&
           memcmp(h.rest, "ustar", 5) == 0) {
        int64_t size = (tar_number(h.size) + TAR_BLOCK - 1) / TAR_BLOCK * TAR_BLOCK;
        memset(h.times, 0, sizeof(h.times)); /* with the header's checksum */
        cli_hash_bytes(hash, &h, sizeof(h));
        at += TAR_BLOCK;
        if (size > end - at || !cli_hash_range(hash, fd, at, size)) {
            return false;
        }
        at += size;
    }
    /* The rest is the end of the archive, or a whole compressed layer. */
    return file != NULL && cli_hash_range(hash, fd, at, end - at);
}

char *cli_archive_hash(int fd)
{
    json_auto_t *files = index_archive(fd, lseek(fd, 0, SEEK_END));
    mu_auto_free char *list_text = archive_text(fd, archive_file(files, "manifest.json"));
    json_auto_t *list = list_text != NULL ? json_loads(list_text, 0, NULL) : NULL;
    const json_t *name, *image = json_array_get(list, 0);
    mu_auto_free char *config_text =
        archive_text(fd, archive_file(files, cli_text(image, "Config")));
    json_auto_t *config =
        config_text != NULL ? json_loads(config_text, JSON_ALLOW_NUL, NULL) : NULL;
    /* The classic builder notes the id of the previous step there. */
    (void)json_object_del(json_object_get(config, "config"), "Image");
    mu_auto_free char *settings =
        json_dumps(json_object_get(config, "config"), JSON_SORT_KEYS);
    if (settings == NULL) {
        return NULL;
    }
    struct digest hash = {0};
    size_t i;
    cli_hash_text(&hash, settings);
    json_array_foreach (json_object_get(image, "Layers"), i, name) {
        if (!hash_layer_without_times(&hash, fd,
                                      archive_file(files, json_string_value(name)))) {
            return NULL;
        }
    }
    return cli_hash_format(&hash);
}
