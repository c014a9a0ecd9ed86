#include "layout.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "shelf.h"

#define BLOBS "layout/blobs/sha256"

void nat_layout_image_release(struct nat_layout_image *image)
{
    mu_strings_release(&image->blobs);
    mu_strings_release(&image->diff_ids);
}

char *nat_layout_layer_dir(const char *dir, const struct nat_layer *layer)
{
    return plug_format("%s/%zu/upper", dir, layer->first);
}

/* ---- files ---- */

static int layout_fail(int rc, const char *path, struct mu_error *err)
{
    return mu_fail(err, rc, "make '%s': %s", path, mu_strerror(rc));
}

/* Create `below` and its parents in `dir`. */
static int make_below(const char *dir, const char *below, struct mu_error *err)
{
    mu_auto_free char *path = plug_format("%s/%s/", dir, below);
    for (char *at = path + strlen(dir); (at = strchr(at + 1, '/')) != NULL;) {
        *at = '\0';
        if (mkdir(path, 0755) < 0 && errno != EEXIST) {
            return layout_fail(-errno, path, err);
        }
        *at = '/';
    }
    return 0;
}

static int
write_below(const char *dir, const char *name, const char *text, struct mu_error *err)
{
    mu_auto_free char *path = plug_format("%s/%s", dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rc = fd < 0 ? -errno : plug_write_all(fd, text, strlen(text));
    plug_close(fd);
    return rc < 0 ? layout_fail(rc, path, err) : 0;
}

static char *blob_path(const char *dir, const char *digest)
{
    return plug_format("%s/" BLOBS "/%s", dir, digest);
}

/* ---- placeholders ---- */

int nat_layout_create(const char *dir,
                      const struct mu_strings *blobs,
                      struct mu_error *err)
{
    int rc = make_below(dir, "empty", err);
    if (rc == 0) {
        rc = make_below(dir, BLOBS, err);
    }
    for (size_t i = 0; rc == 0 && i < blobs->count; i++) {
        mu_auto_free char *name = blob_path(".", blobs->v[i]);
        rc = write_below(dir, name, "", err);
    }
    return rc;
}

bool nat_layout_drop_placeholders(const char *dir,
                                  const struct nat_layout_image *image,
                                  const struct nat_layer *layer)
{
    bool has_dropped = false;
    for (size_t i = 0; i < layer->count; i++) {
        mu_auto_free char *path = blob_path(dir, image->blobs.v[layer->first + i]);
        struct stat st;
        has_dropped |= stat(path, &st) == 0 && st.st_size == 0 && unlink(path) == 0;
    }
    return has_dropped;
}

/* ---- the copied image ---- */

/* A file's name in the layout proves nothing. skopeo names a signed manifest of schema 1
 * by the digest of its signature's payload, and the sender chooses that payload. */
static int verify_blob(const char *text,
                       size_t len,
                       const char *digest,
                       const char *what,
                       struct mu_error *err)
{
    char actual[NAT_DIGEST_SIZE];
    nat_digest_of(text, len, actual);
    if (strcmp(actual, digest) != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "the image's %s does not match its digest sha256:%s", what,
                       digest);
    }
    return 0;
}

static int
read_manifest(const char *dir, struct nat_layout_image *out, struct mu_error *err)
{
    mu_auto_free char *index_path = plug_format("%s/layout/index.json", dir);
    mu_auto_free char *index = NULL;
    char digest[NAT_DIGEST_SIZE];
    size_t len = 0;
    int rc = nat_shelf_read(index_path, &index, &len, err);
    if (rc < 0 || (rc = nat_decode_index(index, len, digest, err)) < 0) {
        return rc;
    }
    mu_auto_free char *path = blob_path(dir, digest);
    mu_auto_free char *text = NULL;
    rc = nat_shelf_read(path, &text, &len, err);
    if (rc == 0) {
        rc = nat_decode_manifest(text, len, out->digest, &out->blobs, err);
    }
    /* Verify last, because an honest manifest of schema 1 must be reported as such. */
    return rc < 0 ? rc : verify_blob(text, len, digest, "manifest", err);
}

/* The digest of the configuration identifies the whole image, because the configuration
 * contains the digests of all archives. */
int nat_layout_read(const char *dir, struct nat_layout_image *out, struct mu_error *err)
{
    struct nat_layout_image image = {0};
    int rc = read_manifest(dir, &image, err);
    if (rc < 0) {
        nat_layout_image_release(&image);
        return rc;
    }
    mu_auto_free char *path = blob_path(dir, image.digest);
    mu_auto_free char *text = NULL;
    struct nat_image_config config = {0};
    size_t len = 0;
    rc = nat_shelf_read(path, &text, &len, err);
    if (rc == 0) {
        rc = verify_blob(text, len, image.digest, "configuration", err);
    }
    if (rc == 0) {
        /* Refuse a bad configuration now, and not at each launch. */
        rc = nat_decode_config(text, len, &config, err);
        nat_image_config_release(&config);
    }
    if (rc == 0) {
        rc = nat_decode_diff_ids(text, len, &image.diff_ids, err);
    }
    if (rc == 0 && image.diff_ids.count != image.blobs.count) {
        rc = mu_fail(err, MU_E_INVALID,
                     "the image's manifest has %zu layers, but its configuration has %zu",
                     image.blobs.count, image.diff_ids.count);
    }
    if (rc < 0) {
        nat_layout_image_release(&image);
        return rc;
    }
    *out = image;
    return 0;
}

/* ---- the image of one layer ---- */

/* Docker also goes by the content, because the media types in manifests may be wrong. */
static enum nat_blob_type sniff_archive(int fd)
{
    static const struct {
        const char *magic;
        enum nat_blob_type type;
    } kinds[] = {{"\x1f\x8b\x08", NAT_BLOB_GZIP},
                 {"\x28\xb5\x2f\xfd", NAT_BLOB_OTHER}, /* zstd */
                 {"BZh", NAT_BLOB_OTHER},
                 {"\xfd\x37zXZ", NAT_BLOB_OTHER}};
    char start[8] = "";
    (void)plug_read_fd(fd, start, sizeof(start)); /* umoci reports an unreadable file */
    for (size_t i = 0; i < PLUG_COUNT_OF(kinds); i++) {
        if (memcmp(start, kinds[i].magic, strlen(kinds[i].magic)) == 0) {
            return kinds[i].type;
        }
    }
    return NAT_BLOB_TAR;
}

static int link_archive_into(const char *dir,
                             const char *own_dir,
                             const char *digest,
                             struct nat_blob *out,
                             struct mu_error *err)
{
    mu_auto_free char *from = blob_path(dir, digest);
    mu_auto_free char *to = blob_path(own_dir, digest);
    struct stat st;
    int fd = open(from, O_RDONLY | O_CLOEXEC);
    int rc = 0;
    if (fd < 0 || fstat(fd, &st) < 0 || (link(from, to) < 0 && errno != EEXIST)) {
        rc = layout_fail(-errno, to, err);
    } else {
        *out = (struct nat_blob){.size_bytes = st.st_size, .type = sniff_archive(fd)};
        memcpy(out->digest, digest, sizeof(out->digest));
    }
    plug_close(fd);
    return rc;
}

static int
write_blob(const char *dir, const char *text, struct nat_blob *out, struct mu_error *err)
{
    nat_digest_of(text, strlen(text), out->digest);
    out->size_bytes = (int64_t)strlen(text);
    mu_auto_free char *name = blob_path(".", out->digest);
    return write_below(dir, name, text, err);
}

/* Write the JSON of an image whose archives are in place. */
static int write_description(const char *dir,
                             const struct nat_blob *archives,
                             const struct mu_strings *diff_ids,
                             struct mu_error *err)
{
    struct nat_blob config = {.type = NAT_BLOB_CONFIG};
    struct nat_blob manifest = {.type = NAT_BLOB_MANIFEST};
    mu_auto_free char *config_text = nat_encode_config(diff_ids);
    int rc = write_blob(dir, config_text, &config, err);
    if (rc == 0) {
        mu_auto_free char *text = nat_encode_manifest(&config, archives, diff_ids->count);
        rc = write_blob(dir, text, &manifest, err);
    }
    if (rc == 0) {
        mu_auto_free char *text = nat_encode_index(&manifest);
        rc = write_below(dir, "layout/index.json", text, err);
    }
    return rc < 0 ? rc : write_below(dir, "layout/oci-layout", NAT_OCI_LAYOUT, err);
}

int nat_layout_write_layer(const char *dir,
                           const struct nat_layout_image *image,
                           const struct nat_layer *layer,
                           bool *out_needs_gzip,
                           struct mu_error *err)
{
    mu_auto_free char *own_dir = plug_format("%s/%zu", dir, layer->first);
    mu_auto_free char *blobs = plug_format("%zu/" BLOBS, layer->first);
    mu_auto_free struct nat_blob *archives =
        plug_alloc((layer->count + 1) * sizeof(*archives));
    struct mu_strings diff_ids = {0};
    int rc = make_below(dir, blobs, err);
    *out_needs_gzip = false;
    for (size_t i = 0; rc == 0 && i < layer->count; i++) {
        rc = link_archive_into(dir, own_dir, image->blobs.v[layer->first + i],
                               &archives[i], err);
        mu_strings_add(&diff_ids, image->diff_ids.v[layer->first + i]);
        *out_needs_gzip |= archives[i].type == NAT_BLOB_OTHER;
    }
    if (rc == 0) {
        rc = write_description(own_dir, archives, &diff_ids, err);
    }
    mu_strings_release(&diff_ids);
    return rc;
}

/* ---- the image for the store ---- */

int nat_layout_write_image(const char *dir,
                           const struct nat_layout_image *image,
                           const struct nat_layers *layers,
                           struct mu_error *err)
{
    mu_auto_free char *from = blob_path(dir, image->digest);
    mu_auto_free char *to = plug_format("%s/image/config.json", dir);
    int rc = make_below(dir, "image", err);
    if (rc < 0) {
        return rc;
    }
    if (link(from, to) < 0) {
        return layout_fail(-errno, to, err);
    }
    struct nat_layer_list list = {.blobs = image->blobs}; /* borrowed */
    for (size_t i = 0; i < layers->count; i++) {
        mu_strings_add(&list.keys, layers->v[i].key);
    }
    mu_auto_free char *text = nat_encode_layer_list(&list);
    mu_strings_release(&list.keys);
    return write_below(dir, "image/" NAT_LAYER_LIST, text, err);
}
