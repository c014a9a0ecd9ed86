/* A journal is a file of records with checksums. Its owner appends records to it. The
 * owner can replace all records at once, which keeps the file small.
 *
 * When an append is acknowledged, its record is on the disk (fdatasync), and journal_open
 * returns it after any crash. A crash can leave an incomplete record at the end of the
 * file. journal_open cuts it off and logs this. Damage before the end is an error,
 * MU_E_CORRUPT, whose text names the offset. Only one process at a time can have a
 * journal open, because that process holds a lock on the file (flock). Loop thread only.
 * The host calls each callback exactly once, in the order of the calls, and never inside
 * the call that asked for it. The journal functions are in struct mu_host (host.h). */
#ifndef MU_JOURNAL_H
#define MU_JOURNAL_H

#include <muster/error.h>

MU_EXTERN_C_BEGIN

#define MU_JOURNAL_RECORD_MAX (16u * 1024 * 1024)

struct mu_journal;

struct mu_slice {
    const void *data;
    size_t len;
};

/* Called for each record while the journal is opened, in the order in which the records
 * were appended. */
typedef void (*mu_journal_record_cb)(void *arg, const void *data, size_t len);
/* Reports the result of an append or a rewrite. status is 0 if the records are on the
 * disk. It is negative if the disk is full, or if reading or writing failed.
 *
 * After a failed append, all later appends fail with the same code. A successful rewrite
 * repairs the journal, because the new file holds all records that the owner needs. If
 * only the rewrite fails, for example because the disk has no space for the new file, the
 * journal stays as it was. */
typedef void (*mu_journal_done_cb)(void *arg, int status);

/* Called for each record when a journal is only inspected, without journal_open (see
 * journal_read in kind/registry.h). offset is where the record's frame begins in the
 * file. */
typedef void (*mu_journal_visit_cb)(void *arg,
                                    uint64_t offset,
                                    const void *data,
                                    size_t len);
/* The condition of a journal that was inspected without journal_open. */
struct mu_journal_report {
    uint64_t size_bytes; /* of the whole file */
    uint64_t good_end;   /* everything before this offset is intact */
    /* If a crash interrupted a write, this is the number of bytes after good_end. That
     * write was not acknowledged. */
    uint64_t torn_bytes;
    bool is_sealed;         /* the journal was closed properly */
    struct mu_error damage; /* code 0: no damage; else MU_E_CORRUPT or MU_E_UNSUPPORTED */
};

/* How long the disk takes to write and sync (fdatasync) a group of records, in
 * microseconds. All values are 0 before the first group. The percentiles cover the last
 * 512 groups. */
struct mu_journal_stats {
    uint32_t struct_size; /* set by the caller */
    uint64_t groups;      /* since the journal was opened */
    uint64_t last_us, max_us, p50_us, p90_us, p99_us;
};

MU_EXTERN_C_END
#endif
