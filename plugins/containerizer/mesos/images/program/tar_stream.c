#include "tar_stream.h"

#include <errno.h>

#include <archive.h>
#include <isa-l/igzip_lib.h>

#include "kit/alloc.h"
#include "kit/files.h"

enum { PIECE_BYTES = 256 * 1024 };
enum compression { UNKNOWN, PLAIN, GZIP, OTHER, ENDED };

struct img_tar_stream {
    int fd;
    enum compression compression;
    /* Its fields next_in and avail_in mark the unused input for each compression. */
    struct inflate_state gzip;
    struct isal_gzip_header header;
    bool is_in_member;
    struct archive *other;
    uint8_t input[PIECE_BYTES], output[PIECE_BYTES];
};

struct img_tar_stream *img_tar_stream_create(int fd, bool is_plain)
{
    struct img_tar_stream *s = PLUG_NEW(struct img_tar_stream);
    s->fd = fd;
    s->compression = is_plain ? PLAIN : UNKNOWN;
    isal_inflate_init(&s->gzip);
    return s;
}

void img_tar_stream_destroy(struct img_tar_stream *s)
{
    (void)archive_read_free(s->other);
    free(s);
}

/* Returns false at the end of the input. A failed read counts as the end, because the
 * writer checks that the whole archive has been taken. */
static bool has_input(struct img_tar_stream *s)
{
    if (s->gzip.avail_in == 0) {
        ssize_t len = plug_read_fd(s->fd, (char *)s->input, sizeof(s->input));
        s->gzip.next_in = s->input;
        s->gzip.avail_in = len > 0 ? (uint32_t)len : 0;
    }
    return s->gzip.avail_in > 0;
}

static ssize_t take_input(struct img_tar_stream *s, const void **out)
{
    ssize_t len = has_input(s) ? s->gzip.avail_in : 0;
    *out = s->gzip.next_in;
    s->gzip.avail_in = 0;
    return len;
}

/* RFC 1952, section 2.2: a file is a series of members. */
static int begin_member(struct img_tar_stream *s)
{
    int rc = ISAL_END_INPUT;
    isal_inflate_reset(&s->gzip);
    isal_gzip_header_init(&s->header);
    while (rc == ISAL_END_INPUT && has_input(s)) {
        rc = isal_read_gzip_header(&s->gzip, &s->header);
    }
    s->gzip.crc_flag = ISAL_GZIP_NO_HDR_VER;
    s->is_in_member = true;
    return rc;
}

static ssize_t read_gzip(struct img_tar_stream *s, const void **out, struct mu_error *err)
{
    for (;;) {
        bool is_at_end = !has_input(s);
        /* Like gunzip, ignore padding after the last member. */
        if (!s->is_in_member && (is_at_end || s->gzip.next_in[0] != 0x1f)) {
            return 0;
        }
        int rc = s->is_in_member ? ISAL_DECOMP_OK : begin_member(s);
        s->gzip.next_out = s->output;
        s->gzip.avail_out = sizeof(s->output);
        if (rc != ISAL_DECOMP_OK || isal_inflate(&s->gzip) != ISAL_DECOMP_OK) {
            return mu_fail(err, MU_E_INVALID, "its gzip data is damaged");
        }
        s->is_in_member = s->gzip.block_state != ISAL_BLOCK_FINISH;
        if (s->gzip.next_out > s->output) {
            *out = s->output;
            return s->gzip.next_out - s->output;
        }
        if (is_at_end && s->is_in_member) {
            return mu_fail(err, MU_E_INVALID, "its gzip data is cut off");
        }
    }
}

static la_ssize_t on_other_read(struct archive *a, void *arg, const void **out)
{
    (void)a;
    return take_input(arg, out);
}

static int other_fail(const struct img_tar_stream *s, struct mu_error *err)
{
    const char *why = archive_error_string(s->other);
    return mu_fail(err, MU_E_INVALID, "it cannot be decompressed: %s",
                   why != NULL ? why : "the data is damaged");
}

static int detect(struct img_tar_stream *s, struct mu_error *err)
{
    if (!has_input(s) || memcmp(s->input, "\x1f\x8b\x08", 3) == 0) {
        s->compression = GZIP;
        return 0;
    }
    struct archive_entry *entry;
    s->compression = OTHER;
    s->other = archive_read_new();
    /* A filter that this libarchive lacks fails when the archive needs it. */
    (void)archive_read_support_filter_zstd(s->other);
    (void)archive_read_support_filter_xz(s->other);
    (void)archive_read_support_filter_bzip2(s->other);
    (void)archive_read_support_format_raw(s->other);
    (void)archive_read_support_format_empty(s->other);
    int rc = archive_read_open(s->other, s, NULL, on_other_read, NULL);
    if (rc == ARCHIVE_OK) {
        rc = archive_read_next_header(s->other, &entry);
    }
    if (rc == ARCHIVE_EOF) {
        s->compression = ENDED;
    }
    return rc < 0 ? other_fail(s, err) : 0;
}

static ssize_t
read_other(struct img_tar_stream *s, const void **out, struct mu_error *err)
{
    size_t len = 0;
    la_int64_t offset;
    int rc = archive_read_data_block(s->other, out, &len, &offset);
    return rc < 0 ? other_fail(s, err) : (ssize_t)len;
}

ssize_t
img_tar_stream_read(struct img_tar_stream *s, const void **out, struct mu_error *err)
{
    ssize_t len = s->compression == UNKNOWN ? detect(s, err) : 0;
    if (len == 0 && s->compression == PLAIN) {
        len = take_input(s, out);
    } else if (len == 0 && s->compression == GZIP) {
        len = read_gzip(s, out, err);
    } else if (len == 0 && s->compression == OTHER) {
        len = read_other(s, out, err);
    }
    if (len == 0) {
        s->compression = ENDED;
        while (take_input(s, out) > 0) {
        }
    }
    return len;
}
