#include "extract.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "jail.h"
#include "sha256.h"
#include "tar_stream.h"
#include "tree.h"

enum { TAR_BLOCK = 512 };

struct reader {
    struct img_tar_stream *stream;
    EVP_MD_CTX *hash; /* NULL: the writer has the digest */
    uint64_t size_bytes, max_bytes;
    bool is_padded;
    int code;
    struct mu_error err;
};

static ssize_t read_piece(struct reader *r, const void **out)
{
    ssize_t len = img_tar_stream_read(r->stream, out, &r->err);
    /* This also stops archives that fill no disk, because they overwrite their files. */
    if (len > 0 && (r->size_bytes += (uint64_t)len) > r->max_bytes) {
        len = mu_fail(&r->err, MU_E_LIMIT, "it is larger than the whole disk");
    }
    if (len > 0 && r->hash != NULL) {
        img_hash_add(r->hash, *out, (size_t)len);
    }
    r->code = len < 0 ? (int)len : r->code;
    return len;
}

static la_ssize_t on_tar_read(struct archive *tar, void *arg, const void **out)
{
    static const char zeros[TAR_BLOCK];
    struct reader *r = arg;
    (void)tar;
    ssize_t len = read_piece(r, out);
    /* Some builders end an archive with the last byte of its last file. Docker accepts
     * that, and libarchive wants whole blocks. */
    if (len == 0 && !r->is_padded && r->size_bytes % TAR_BLOCK != 0) {
        r->is_padded = true;
        *out = zeros;
        return (la_ssize_t)(TAR_BLOCK - r->size_bytes % TAR_BLOCK);
    }
    return len < 0 ? ARCHIVE_FATAL : len;
}

/* Returns 1 for an entry, or 0 at the end. */
static int
next_entry(struct archive *tar, struct archive_entry **out, struct mu_error *err)
{
    int status = archive_read_next_header(tar, out);
    const char *why = archive_error_string(tar);
    /* The locale is C, so libarchive warns of a name that is not ASCII, and keeps its
     * bytes. In a locale with UTF-8, it would normalize the name. A warning without a
     * text is about a field that it has left out, such as a large inode number. */
    if (status == ARCHIVE_OK ||
        (status == ARCHIVE_WARN && (archive_errno(tar) == EILSEQ || why == NULL))) {
        return 1;
    }
    return status == ARCHIVE_EOF
               ? 0
               : mu_fail(err, MU_E_INVALID, "its tar data is damaged: %s",
                         why != NULL ? why : "a header is not valid");
}

static int unpack_entries(struct reader *r, struct img_tree *tree, struct mu_error *err)
{
    struct archive *tar = archive_read_new();
    struct archive_entry *entry;
    (void)archive_read_support_format_tar(tar);
    (void)archive_read_support_format_empty(tar);
    int rc = archive_read_open(tar, r, NULL, on_tar_read, NULL) == ARCHIVE_OK
                 ? 0
                 : mu_fail(err, MU_E_INVALID, "it is no tar archive");
    while (rc == 0 && (rc = next_entry(tar, &entry, err)) == 1) {
        uint64_t end = (uint64_t)archive_filter_bytes(tar, 0);
        if (archive_entry_sparse_count(entry) == 0) {
            end += (uint64_t)archive_entry_size(entry);
        }
        rc = img_tree_add(tree, tar, entry, err);
        if (rc == 0 && r->is_padded && end > r->size_bytes) {
            rc = mu_fail(err, MU_E_INVALID, "its last file is cut off");
        }
    }
    (void)archive_read_free(tar);
    return rc;
}

static int verify(struct reader *r, const char *diff_id, struct mu_error *err)
{
    char actual[IMG_DIGITS + 1];
    if (r->hash == NULL) {
        return 0;
    }
    img_hash_end(r->hash, actual);
    return strcmp(actual, diff_id) == 0
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "its files do not match the digest in the image's "
                         "configuration, sha256:%s",
                         diff_id);
}

int img_extract(char **args, struct mu_error *err)
{
    const char *flags = args[2];
    bool is_plain = strstr(flags, IMG_IS_PLAIN) != NULL;
    struct img_tree tree = {.has_lower = strstr(flags, IMG_HAS_LOWER) != NULL,
                            .has_earlier = strstr(flags, IMG_HAS_EARLIER) != NULL,
                            .report = stdout};
    struct reader r = {.hash = is_plain ? NULL : img_hash_begin(),
                       .max_bytes = UINT64_MAX};
    struct statvfs fs;
    const void *rest;
    (void)umask(0);
    int rc = img_jail_enter(args[0], err);
    if (rc < 0) {
        return rc;
    }
    if (statvfs("/", &fs) == 0 && fs.f_blocks > 0) {
        r.max_bytes = (uint64_t)fs.f_blocks * fs.f_frsize;
    }
    r.stream = img_tar_stream_create(STDIN_FILENO, is_plain);
    rc = unpack_entries(&r, &tree, err);
    /* The digest also covers the bytes after the archive's end. */
    while (rc == 0 && read_piece(&r, &rest) > 0) {
    }
    img_tar_stream_destroy(r.stream);
    if (r.code < 0) {
        return mu_fail(err, r.code, "%s", r.err.text);
    }
    if (rc == 0) {
        rc = verify(&r, args[1], err);
    }
    return rc < 0 ? rc : img_tree_finish(&tree, err);
}
