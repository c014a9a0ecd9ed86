/* A simulated disk that contains one journal. Its bytes have the journal's real format,
 * so the code that reads real files must detect torn writes and damaged records. */
#ifndef PAXOS_DISK_H
#define PAXOS_DISK_H

#include <muster/buf.h>

#include "base/prng.h"
#include "base/vec.h"
#include "journal/journal_format.h"

typedef MU_VEC(struct mu_buf) entries;

void entries_push(entries *v, const void *data, size_t len);
void entries_release(entries *v);

/* A zeroed struct is a disk without a file. */
struct disk {
    struct mu_buf file;
    struct journal_id id;
    uint64_t next_seq;
    uint64_t last_group; /* the offset of the last write */
};

void disk_release(struct disk *d);
bool disk_is_empty(const struct disk *d);
/* Write an entry completely. */
void disk_append(struct disk *d, struct mu_prng *prng, const struct mu_buf *entry);
/* Replace the file with a new file that contains these entries. */
void disk_rewrite(struct disk *d, struct mu_prng *prng, const entries *v);
/* Write only the first bytes of an entry, as if the machine died during the write. */
void disk_tear(struct disk *d, struct mu_prng *prng, const struct mu_buf *entry);
/* Flip one bit before the last write. The last write itself is spared, because damage in
 * it looks like a torn write. Return false if nothing precedes the last write. */
bool disk_damage(struct disk *d, struct mu_prng *prng);
/* Read all entries, as a process does when it starts, and cut off a torn write at the
 * end. Return MU_E_CORRUPT if the file is damaged. */
MU_NODISCARD int
disk_read(struct disk *d, mu_journal_record_cb cb, void *arg, struct mu_error *err);

#endif
