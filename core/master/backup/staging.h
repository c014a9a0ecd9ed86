/* The writes of a restore. The functions do no I/O.
 *
 * A restore changes several stores, and is larger than one commit. So the leader first
 * copies the file into one store, the "home" ("staging"). Each key takes one commit:
 *
 *   the home:          !restore/0000, !restore/0001, ...   the file, in pieces
 *   each other store:  !restore                            "look at the home first"
 *   the home:          !restore                            the number of pieces
 *
 * The last commit decides. Before it, the keys are garbage, which the next leader
 * deletes. After it, each new leader carries the restore out before it uses a store, and
 * last in the home. The last commit in each store deletes its '!' keys. So a leader may
 * die at any point, and the next one goes on. */
#ifndef MU_MASTER_BACKUP_STAGING_H
#define MU_MASTER_BACKUP_STAGING_H

#include "backup/backup_file.h"
#include "base/vec.h"

/* A ZooKeeper server keeps its last 500 requests in memory, so they must be small. */
#define STAGING_PIECE_BYTES ((size_t)64 * 1024)

/* One commit of the staging. `op` points into this struct and into the file. */
struct staging_write {
    size_t store; /* 0: the home. The other stores follow. */
    struct mu_registry_op op;
    bool is_last;
    char text[32];
};

/* Get the write with this number, beginning with 0. */
void staging_write_get(const char *file,
                       size_t len,
                       size_t store_count,
                       size_t number,
                       struct staging_write *out);
/* Append the staged file to out. `home` has all entries of that store. Return false if
 * the staging was not completed. */
bool staging_read(struct backup_entries home, struct mu_buf *out);

/* The way from the entries that a store has to those that it shall have. */
struct staging_change {
    struct backup_entries own; /* begins with the '!' keys */
    struct backup_entries have, want;
    MU_VEC(struct mu_registry_op) batch;
};

/* If want is NULL, only the '!' keys are deleted. The bytes of both lists are
 * borrowed. */
void staging_change_init(struct staging_change *c,
                         struct backup_entries have,
                         const struct backup_entries *want);
/* Put the next commit into c->batch. Return false if the change is complete. */
bool staging_change_next(struct staging_change *c);
void staging_change_release(struct staging_change *c);

#endif
