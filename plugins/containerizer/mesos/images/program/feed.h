/* Passes one archive from its source to a confined process (extract.h), and hashes it on
 * the way. The archive is never stored. Any thread may call this. It blocks. */
#ifndef IMG_FEED_H
#define IMG_FEED_H

#include "sha256.h"
#include "source.h"

struct img_archive {
    /* The digests as the registry has it, and uncompressed. */
    char blob[IMG_DIGITS + 1], diff_id[IMG_DIGITS + 1];
    uint64_t size_bytes; /* 0: unknown */
};

struct img_feed_ask {
    const struct img_archive *archive;
    const char *dir;    /* of the layer */
    const char *report; /* the file for the report of tree.h */
    bool has_lower, has_earlier;
    void (*on_progress)(void *arg, size_t more_bytes);
    void *arg;
};

/* Succeeds only if all files are written and both digests match. */
MU_NODISCARD int
img_feed(struct img_source *source, const struct img_feed_ask *ask, struct mu_error *err);

#endif
