/* Splits the answer to a pull into its records. They are JSON objects, one after the
 * other, and the data may arrive in pieces of any size. Pure. */
#ifndef DKR_IMAGES_PULL_STREAM_H
#define DKR_IMAGES_PULL_STREAM_H

#include <muster/buf.h>

struct dkr_pull_stream {
    struct mu_buf record;
    unsigned depth;
    bool in_string, is_escaped;
    /* The data is not a JSON object, or a record is too long. */
    bool is_broken;
};

typedef void (*dkr_record_cb)(void *arg, const char *record, size_t len);

void dkr_pull_stream_init(struct dkr_pull_stream *s);
void dkr_pull_stream_release(struct dkr_pull_stream *s);
/* Call on_record for each object that these bytes complete. */
void dkr_pull_stream_feed(struct dkr_pull_stream *s,
                          const char *data,
                          size_t len,
                          dkr_record_cb on_record,
                          void *arg);
/* Return true if the stream may end here, because no object is incomplete. */
bool dkr_pull_stream_is_complete(const struct dkr_pull_stream *s);

#endif
