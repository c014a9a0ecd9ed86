/* Gets the files of an image from its registry, or from the layout that skopeo has
 * filled. It repeats requests after faults that may pass, and resumes a cut download.
 *
 * All calls block. Each thread needs its own source. */
#ifndef IMG_SOURCE_H
#define IMG_SOURCE_H

#include <muster/buf.h>
#include <muster/error.h>

struct img_source;

/* `name` is SOURCE of program_calls.h. Call it on the main thread. */
MU_NODISCARD int
img_source_open(const char *name, struct img_source **out, struct mu_error *err);
void img_source_close(struct img_source *s); /* accepts NULL */

/* Add a manifest or a configuration of the registry to `out`, up to the buffer's limit.
 * `path` is "manifests/VERSION" or "blobs/DIGEST". */
MU_NODISCARD int img_source_get(struct img_source *s,
                                const char *path,
                                struct mu_buf *out,
                                struct mu_error *err);

/* A negative result ends the download with this error. */
typedef int (*img_sink_cb)(void *arg, const char *data, size_t len, struct mu_error *err);
/* Pass each byte of an archive to `sink` once, in order. `digest` has only the digits.
 * Nothing is verified. */
MU_NODISCARD int img_source_stream(struct img_source *s,
                                   const char *digest,
                                   img_sink_cb sink,
                                   void *arg,
                                   struct mu_error *err);

#endif
