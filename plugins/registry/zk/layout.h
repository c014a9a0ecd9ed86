/* The nodes of a store in ZooKeeper, and the format of their data. The code does no I/O.
 *
 * All paths begin with <path>/registry/<store>.
 *
 * - /fence names the writer, as "EPOCH TAKEOVER_ID". It changes when a master takes the
 *   store over, and when a series begins or ends. Each batch checks the version of
 *   /fence, and each writer watches the node.
 * - /last is the number of the last batch. Each batch sets it, and expects the version
 *   that the previous batch has left.
 * - /b00 to /b3f are 64 buckets, so that each list of children fits into one answer of
 *   ZooKeeper.
 * - The store's own node is the summary, "NUMBER BUCKETS". The bits of BUCKETS tell
 *   which buckets have entries after the batch NUMBER, so that a new leader need not list
 *   the others. That batch writes it. The summary counts only while this is the last
 *   batch, because older versions do not write it, and neither does a batch that leaves
 *   entries in all buckets.
 * - /b1c/<key> is an entry. Letters, digits, '-' and '_' of the key remain, and so does
 *   '.' unless it is the first byte. All other bytes become %XX.
 * - /chunks/<set>-N is one chunk of a value, or of a whole batch that is too big for one
 *   request.
 * - /series is "EPOCH LENGTH SET". It exists while a writer applies a batch with several
 *   requests (series.h). Meanwhile the fence contains ZKR_EPOCH_SERIES instead of the
 *   epoch.
 *
 * TAKEOVER_ID is a random number that identifies one takeover. A master draws a new
 * number each time that it takes the store over. <set> names the chunks that belong
 * together. It contains the TAKEOVER_ID, so no name is used twice.
 *
 * An entry's data is "V" and the value, or "C<count> <length> <set>" if the value is in
 * chunks. */
#ifndef ZKR_LAYOUT_H
#define ZKR_LAYOUT_H

#include <muster/kind/registry.h>

#define ZKR_BUCKETS 64u
#define ZKR_ALL_BUCKETS UINT64_MAX /* a set of buckets has one bit for each */
#define ZKR_CHUNK_BYTES (512u * 1024)
#define ZKR_SET_MAX 64u
#define ZKR_SERIES_MAX (1u << 30) /* the longest batch, in bytes */
/* The size of a path below the store's node: "/b00/" and a key in which every byte is
 * escaped. */
#define ZKR_NAME_MAX (MU_REGISTRY_KEY_MAX * 3 + 8)

unsigned zkr_bucket_of(const char *key);
/* Write the entry's path below the store's node, such as "/b1c/apps%2Fweb". out has
 * ZKR_NAME_MAX bytes. */
void zkr_entry_name(const char *key, char *out);
/* Get the key from the name of a bucket's child. out has MU_REGISTRY_KEY_MAX + 1
 * bytes. Return false if zkr_entry_name() would not write this name. In that case Muster
 * has not created the node. */
bool zkr_key_parse(const char *child, char *out);

struct zkr_ref { /* where the chunks of a value are */
    char set[ZKR_SET_MAX];
    /* The number of chunks. 0: the entry contains the value. */
    uint32_t count;
    size_t len;
};
/* Decode an entry's data, which may be any bytes. If the entry contains the value,
 * *out_value points into data. If the value is in chunks, *out_value is NULL. */
int zkr_entry_parse(const char *data,
                    size_t len,
                    const char **out_value,
                    struct zkr_ref *out_ref,
                    struct mu_error *err);
uint32_t zkr_chunks_of(size_t len);

/* This is higher than every epoch. The fence contains it while a series is applied. A
 * master refuses a store whose epoch is higher than the master's own epoch. So a version
 * of Muster that does not support series never reads half of a batch. */
#define ZKR_EPOCH_SERIES UINT64_MAX
struct zkr_fence {
    uint64_t epoch;
    /* A random number. It distinguishes two writers of the same epoch. */
    uint64_t takeover_id;
};
/* Decode the data of the nodes `fence`, `last` and `series`. If `fence` or `last` is
 * empty, no master has written the store yet, and the results are 0. */
int zkr_fence_parse(const char *data,
                    size_t len,
                    struct zkr_fence *out,
                    struct mu_error *err);
int zkr_last_parse(const char *data, size_t len, uint64_t *out, struct mu_error *err);
/* Return the buckets that may have entries after the batch `number`. These are all,
 * unless `data` is the summary of that batch. */
uint64_t zkr_summary_parse(const char *data, size_t len, uint64_t number);
int zkr_series_parse(const char *data,
                     size_t len,
                     uint64_t *out_epoch,
                     struct zkr_ref *out_ref,
                     struct mu_error *err);

#endif
