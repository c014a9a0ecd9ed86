#include "describe.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "containers/images/codec_oci.h"
#include "images/program_calls.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "sha256.h"
#include "source.h"

enum {
    DOCUMENT_BYTES_MAX = 4 << 20,
    /* Indexes can list each other many times. */
    MANIFESTS_MAX = 16,
};

static void hash_text(const char *data, size_t len, char out[PLUG_OCI_HEX_SIZE])
{
    EVP_MD_CTX *hash = img_hash_begin();
    img_hash_add(hash, data, len);
    img_hash_end(hash, out);
}

static int get(struct img_source *source,
               const char *kind,
               const char *digest,
               struct mu_buf *out,
               struct mu_error *err)
{
    mu_auto_free char *path = plug_format("%s/sha256:%s", kind, digest);
    return img_source_get(source, path, out, err);
}

static int verify(const struct mu_buf *text, const char *digest, struct mu_error *err)
{
    char actual[PLUG_OCI_HEX_SIZE];
    hash_text(mu_buf_str(text), text->len, actual);
    return strcmp(actual, digest) == 0
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "the image's manifest does not match its digest sha256:%s",
                         digest);
}

static int save(const char *path, const char *text, size_t len, struct mu_error *err)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rc = fd < 0 ? -errno : plug_write_all(fd, text, len);
    plug_close(fd);
    return rc < 0 ? mu_fail(err, rc, "write '%s': %s", path, mu_strerror(rc)) : 0;
}

static int save_blob(const char *digest, const struct mu_buf *text, struct mu_error *err)
{
    mu_auto_free char *path = plug_format(NAT_BLOBS_DIR "/%s", digest);
    return save(path, mu_buf_str(text), text->len, err);
}

static int
save_manifest(const char *digest, const struct mu_buf *text, struct mu_error *err)
{
    mu_auto_free char *index = plug_format(
        "{\"schemaVersion\":2,\"manifests\":[{\"digest\":\"sha256:%s\"}]}", digest);
    int rc = save_blob(digest, text, err);
    return rc < 0 ? rc : save(NAT_INDEX_FILE, index, strlen(index), err);
}

/* The agent verifies the configuration when it reads the layout. */
static int
save_config(struct img_source *source, const char *digest, struct mu_error *err)
{
    MU_AUTO_BUF(text, DOCUMENT_BYTES_MAX);
    int rc = get(source, "blobs", digest, &text, err);
    return rc < 0 ? rc : save_blob(digest, &text, err);
}

/* MU_E_NOT_FOUND: this is an index without an image for this host. */
/* NOLINTNEXTLINE(misc-no-recursion): MANIFESTS_MAX limits the depth */
static int
follow(struct img_source *source, const char *digest, int *count, struct mu_error *err)
{
    MU_AUTO_BUF(text, DOCUMENT_BYTES_MAX);
    struct plug_oci_manifest m = {0};
    int rc = ++*count > MANIFESTS_MAX
                 ? mu_fail(err, MU_E_LIMIT, "the image has too many nested indexes")
                 : get(source, "manifests", digest, &text, err);
    if (rc < 0) {
        return rc;
    }
    rc = plug_oci_decode_manifest(mu_buf_str(&text), text.len, hash_text, &m, err);
    if (rc == MU_E_UNSUPPORTED) {
        return save_manifest(digest, &text, err);
    }
    if (rc == 0) {
        rc = verify(&text, digest, err);
    }
    if (rc == 0 && m.is_index) {
        const struct plug_oci_platform host = plug_oci_own_platform();
        const struct plug_oci_descriptor *entry = NULL;
        while ((rc = plug_oci_choose(&m, &host, entry, &entry, err)) == 0 &&
               (rc = follow(source, entry->hex, count, err)) == MU_E_NOT_FOUND) {
        }
    } else if (rc == 0 && (rc = save_config(source, m.config.hex, err)) == 0) {
        rc = save_manifest(digest, &text, err);
    }
    plug_oci_manifest_release(&m);
    return rc;
}

int img_describe(const char *source_name, const char *digest, struct mu_error *err)
{
    struct img_source *source = NULL;
    int count = 0;
    int rc = img_source_open(source_name, &source, err);
    if (rc == 0) {
        rc = follow(source, digest, &count, err);
    }
    img_source_close(source);
    return rc;
}

int img_resolve(const char *source_name, const char *version, struct mu_error *err)
{
    MU_AUTO_BUF(text, DOCUMENT_BYTES_MAX);
    mu_auto_free char *path = plug_format("manifests/%s", version);
    struct img_source *source = NULL;
    int rc = img_source_open(source_name, &source, err);
    if (rc == 0) {
        rc = img_source_get(source, path, &text, err);
    }
    img_source_close(source);
    if (rc < 0) {
        return rc;
    }
    char digest[PLUG_OCI_HEX_SIZE];
    hash_text(mu_buf_str(&text), text.len, digest);
    /* A digest in the name stays. `describe` compares the manifest with it. */
    const char *given = strchr(version, ':');
    (void)printf("sha256:%s\n", given != NULL ? given + 1 : digest); /* to memory */
    return 0;
}
