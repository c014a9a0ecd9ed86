/* Encodes and decodes the records of the log. A record is the beginning of an epoch, or a
 * batch of operations that the writer of an epoch has committed. An epoch is the number
 * of one leadership. The functions do no I/O.
 *
 * Integers are little-endian. Keys include their 0 byte, so that the decoder can return
 * pointers into the record.
 *
 *   epoch record:      'E' epoch:u64
 *   batch record:      'B' epoch:u64 count:u32 operation...
 *   put operation:     'P' key_size:u16 value_len:u32 key value
 *   delete operation:  'D' key_size:u16 zero:u32 key
 */
#ifndef RLOG_CODEC_H
#define RLOG_CODEC_H

#include <muster/buf.h>
#include <muster/kind/registry.h>

#define RLOG_EPOCH_BYTES 9u
#define RLOG_BATCH_HEAD_BYTES 13u
/* A journal record contains a batch and some bytes around it. */
#define RLOG_BATCH_MAX (MU_JOURNAL_RECORD_MAX - 1024u)
#define RLOG_OP_BYTES(key_len, value_len) (7u + (key_len) + 1u + (value_len))

enum rlog_kind { RLOG_EPOCH = 'E', RLOG_BATCH = 'B' };

/* A decoded record. It points into the bytes that were decoded. */
struct rlog_record {
    enum rlog_kind kind;
    uint64_t epoch;
    uint32_t ops_left;
    const uint8_t *at; /* the next operation */
    size_t len;
};

/* These functions append to b. The caller checks b for an overflow, and has checked the
 * sizes of keys and values. */
void rlog_encode_epoch(struct mu_buf *b, uint64_t epoch);
void rlog_encode_batch_head(struct mu_buf *b, uint64_t epoch, uint32_t count);
void rlog_encode_op(struct mu_buf *b, const struct mu_registry_op *op);
/* Set the number of operations in the batch that begins at record. */
void rlog_set_batch_count(char *record, uint32_t count);

/* Decode a record and check all its operations. Errors: MU_E_CORRUPT, and
 * MU_E_UNSUPPORTED for a kind of record that this version does not know. */
MU_NODISCARD int
rlog_decode(const void *data, size_t len, struct rlog_record *out, struct mu_error *err);
/* Get the next operation of a decoded batch. Return false if there is none left. */
bool rlog_next_op(struct rlog_record *r, struct mu_registry_op *out);

#endif
