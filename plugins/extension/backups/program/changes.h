/* Finds the changes that rsync would miss, because they leave the size and the time of a
 * file alone. ../agent/README.md has the reasoning. */
#ifndef BACKUPS_CHANGES_H
#define BACKUPS_CHANGES_H

#include "program/child.h"

struct hashes { /* sorted */
    uint64_t *v;
    size_t count, cap;
};

struct changes {
    uint64_t disk_bytes;                   /* that a copy needs */
    uint64_t changed_files, changed_bytes; /* of those that are not `same` */
    bool has_data;
    struct hashes same; /* paths of the files that the previous pass has surely copied */
    struct hashes settled; /* states of the files whose next change will show */
};

/* Look at the source before a pass. This uses up the file `memory`. */
int changes_find(const char *from,
                 const char *memory,
                 bool is_last,
                 struct changes *out,
                 struct mu_error *err);
/* Write `memory` after a pass. */
void changes_remember(const struct changes *c, const char *memory);
/* Check the room, and see to it that rsync --inplace leaves no stale file in `to`. `from`
 * is NULL if the source is behind the socket `peer`. */
int changes_prepare(const struct changes *c,
                    const char *from,
                    int peer,
                    const char *to,
                    struct mu_error *err);
/* Set the result's `stamp` to a hash of the order's `directories`. It changes when an
 * entry comes, goes or is written. It stays when the agent moves them or gives them an
 * owner. */
int changes_stamp(const json_t *order, json_t *result, struct mu_error *err);
void changes_release(struct changes *c);

#endif
