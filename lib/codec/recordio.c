/* See recordio.h. The decoder copies a record only if it arrives in several pieces. */
#include "codec/recordio.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/decimal.h"

/* Numbers with fewer digits always fit into 64 bits. */
enum { LENGTH_DIGITS_MAX = 19 };

void recordio_decoder_init(struct recordio_decoder *d, size_t max_record)
{
    *d = (struct recordio_decoder){.max_record = max_record};
    mu_buf_init(&d->partial, max_record);
}

void recordio_decoder_release(struct recordio_decoder *d)
{
    mu_buf_release(&d->partial);
    *d = (struct recordio_decoder){0};
}

bool recordio_decoder_is_partial(const struct recordio_decoder *d)
{
    return d->in_record || d->digits > 0;
}

static int fail(struct recordio_decoder *d, int code, struct mu_error *err)
{
    d->failed = code;
    mu_buf_release(&d->partial);
    if (code == MU_E_LIMIT) {
        return mu_fail(err, code, "a record is longer than the limit of %zu bytes",
                       d->max_record);
    }
    return mu_fail(err, code, "a record's length is not a decimal number and a newline");
}

/* Read digits of the length. *out_used is the number of bytes that were read. */
static int
feed_length(struct recordio_decoder *d, const char *data, size_t len, size_t *out_used)
{
    size_t i = 0;
    for (; i < len; i++) {
        char c = data[i];
        /* A newline without digits before it is not a length, and the next check refuses
         * it. */
        if (c == '\n' && d->digits > 0) {
            d->in_record = true;
            i++;
            break;
        }
        if (c < '0' || c > '9') {
            return MU_E_PROTOCOL;
        }
        d->need = d->need * 10 + (uint64_t)(c - '0');
        d->digits++;
        if (d->need > d->max_record || d->digits == LENGTH_DIGITS_MAX) {
            /* Fail now, without waiting for the newline. In this way, the result does not
             * depend on how the input is split into pieces. */
            return MU_E_LIMIT;
        }
    }
    *out_used = i;
    return 0;
}

/* Read bytes of the current record, and return their number. If the record is complete,
 * *out_data points to it. */
static size_t feed_record(struct recordio_decoder *d,
                          const char *data,
                          size_t len,
                          const char **out_data)
{
    size_t missing = (size_t)d->need - d->partial.len;
    size_t take = len < missing ? len : missing;
    /* The whole record is in the input. Lend it to the callback without a copy. */
    if (d->partial.len == 0 && take == missing) {
        *out_data = data;
        return take;
    }
    int status = mu_buf_append(&d->partial, data, take);
    MU_ASSERT(status == 0); /* need is within the buffer's maximum */
    *out_data = take == missing ? d->partial.data : NULL;
    return take;
}

int recordio_decoder_feed(struct recordio_decoder *d,
                          const char *data,
                          size_t len,
                          recordio_record_cb cb,
                          void *arg,
                          struct mu_error *err)
{
    if (d->failed != 0) {
        return fail(d, d->failed, err);
    }
    /* An empty record is complete as soon as its length is read, even if no byte
     * follows. */
    while (len > 0 || (d->in_record && d->need == 0)) {
        if (!d->in_record) {
            size_t used = 0;
            int status = feed_length(d, data, len, &used);
            if (status < 0) {
                return fail(d, status, err);
            }
            data += used;
            len -= used;
            continue;
        }
        const char *record = NULL;
        size_t used = feed_record(d, data, len, &record);
        data += used;
        len -= used;
        if (record == NULL) {
            break;
        }
        size_t record_len = (size_t)d->need;
        /* The callback may release the decoder. So before the call, move the record's
         * buffer out of the decoder and reset the decoder for the next record. */
        struct mu_buf whole = d->partial;
        mu_buf_init(&d->partial, d->max_record);
        d->in_record = false;
        d->need = 0;
        d->digits = 0;
        /* After a negative result, d may have been released. */
        int status = cb(arg, record, record_len);
        mu_buf_release(&whole);
        if (status < 0) {
            return mu_fail(err, status, "the record was refused");
        }
    }
    return 0;
}

int recordio_encode(struct mu_buf *out, const void *data, size_t len)
{
    char length[MU_DECIMAL_TEXT];
    size_t n = mu_u64_format(len, length);
    length[n++] = '\n';
    /* Reserve space for both parts first. A length without its record would make the
     * stream unreadable. */
    if (mu_buf_reserve(out, n + len) == NULL) {
        return -E2BIG;
    }
    (void)mu_buf_append(out, length, n); /* both fit: the space is reserved */
    return mu_buf_append(out, data, len);
}
