/* RecordIO splits a stream into records. Each record is its length in decimal digits, a
 * newline, and then that number of bytes. Mesos uses this format for event streams.
 *
 * The decoder accepts input in pieces of any size, and limits the length of a record.
 * After an error, every later call fails too, because the decoder cannot find the start
 * of the next record. The decoder does no I/O, and any thread may use it. */
#ifndef MU_CODEC_RECORDIO_H
#define MU_CODEC_RECORDIO_H

#include <muster/buf.h>
#include <muster/error.h>

/* Called for each record. data is valid only during the call, and has no '\0' at its end.
 * If the callback returns a negative value, recordio_decoder_feed() returns this value at
 * once and does not touch the decoder again. So the callback may release the decoder in
 * this case. */
typedef int (*recordio_record_cb)(void *arg, const char *data, size_t len);

struct recordio_decoder {
    size_t max_record;
    struct mu_buf partial; /* the beginning of a record that arrived in pieces */
    uint64_t need;         /* length of the current record */
    unsigned digits;       /* how many digits of the length have been read */
    bool in_record;        /* the length has been read completely */
    int failed;
};

/* A record longer than max_record bytes is an error. */
void recordio_decoder_init(struct recordio_decoder *d, size_t max_record);
void recordio_decoder_release(struct recordio_decoder *d);
/* Errors: MU_E_PROTOCOL (a length was expected), MU_E_LIMIT (the record is too long), or
 * the negative value that cb returned. */
MU_NODISCARD int recordio_decoder_feed(struct recordio_decoder *d,
                                       const char *data,
                                       size_t len,
                                       recordio_record_cb cb,
                                       void *arg,
                                       struct mu_error *err);
/* True if a record is incomplete. A stream that ends in this state was cut off. */
bool recordio_decoder_is_partial(const struct recordio_decoder *d);

/* Append a record with its length. If it does not fit, out stays as it is, and the result
 * is -E2BIG. */
int recordio_encode(struct mu_buf *out, const void *data, size_t len);

#endif
