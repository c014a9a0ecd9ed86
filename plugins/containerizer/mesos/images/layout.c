#include "layout.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "program_calls.h"
#include "shelf.h"

void nat_layout_image_release(struct nat_layout_image *image)
{
    mu_strings_release(&image->blobs);
    mu_strings_release(&image->diff_ids);
    plug_oci_manifest_release(&image->manifest);
}

char *nat_layout_layer_dir(const char *dir, const struct nat_layer *layer)
{
    return plug_format("%s/layer-%zu", dir, layer->first);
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
    return plug_format("%s/" NAT_BLOBS_DIR "/%s", dir, digest);
}

/* ---- placeholders ---- */

int nat_layout_create(const char *dir,
                      const struct mu_strings *blobs,
                      struct mu_error *err)
{
    int rc = make_below(dir, NAT_BLOBS_DIR, err);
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

static int read_index(const char *dir, char out[NAT_DIGEST_SIZE], struct mu_error *err)
{
    mu_auto_free char *path = plug_format("%s/" NAT_INDEX_FILE, dir);
    mu_auto_free char *text = NULL;
    struct plug_oci_manifest index = {0};
    size_t len = 0;
    int rc = nat_shelf_read(path, &text, &len, err);
    if (rc < 0 || (rc = plug_oci_decode_manifest(text, len, NULL, &index, err)) < 0) {
        return rc;
    }
    /* A repeated copy appends its entry. */
    if (index.entry_count > 0) {
        memcpy(out, index.entries[index.entry_count - 1].hex, NAT_DIGEST_SIZE);
    } else {
        rc = mu_fail(err, MU_E_INVALID, "it is an artifact, and no image");
    }
    plug_oci_manifest_release(&index);
    return rc;
}

static int
read_manifest(const char *dir, struct nat_layout_image *out, struct mu_error *err)
{
    char digest[NAT_DIGEST_SIZE];
    int rc = read_index(dir, digest, err);
    if (rc < 0) {
        return rc;
    }
    mu_auto_free char *path = blob_path(dir, digest);
    mu_auto_free char *text = NULL;
    size_t len = 0;
    rc = nat_shelf_read(path, &text, &len, err);
    if (rc == 0) {
        rc = plug_oci_decode_manifest(text, len, nat_digest_of, &out->manifest, err);
    }
    if (rc == 0 && out->manifest.is_index) {
        rc = mu_fail(err, MU_E_INVALID, "the image's index lists another index");
    }
    memcpy(out->digest, out->manifest.config.hex, sizeof(out->digest));
    for (size_t i = 0; i < out->manifest.layer_count; i++) {
        mu_strings_add(&out->blobs, out->manifest.layers[i].hex);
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
    struct plug_oci_config config = {0};
    size_t len = 0;
    rc = nat_shelf_read(path, &text, &len, err);
    if (rc == 0) {
        rc = verify_blob(text, len, image.digest, "configuration", err);
    }
    if (rc == 0) {
        /* Refuse a bad configuration now, and not at each launch. */
        rc = plug_oci_decode_config(text, len, &config, err);
        mu_strings_copy(&image.diff_ids, &config.diff_ids);
        plug_oci_config_release(&config);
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

bool nat_layout_can_stack(const char *dir)
{
    mu_auto_free char *whiteout = plug_format("%s/whiteout", dir);
    return mknod(whiteout, S_IFCHR, 0) == 0 &&
           setxattr(dir, "trusted.overlay.opaque", "y", 1, 0) == 0;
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
