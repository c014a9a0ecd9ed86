/* All keys of this master. The present key seals, and is the file of --secrets_key. The
 * others only open, and each is a file PATH.KEY_ID beside it. No function removes a key.
 *
 * Each use reads the files, and a change blocks until it is on the disk. `path` may be
 * NULL. Errors are whole sentences about the master: "It has ...". Loop thread only. */
#ifndef SEC_RING_H
#define SEC_RING_H

#include <muster/task.h>

#include "sealing.h"

/* The id of the present key. It is empty if there is none. */
struct sec_key_id sec_ring_present(const char *path);
/* Is there a file beside the present key? This does not load OpenSSL. */
bool sec_ring_has_others(const char *path);
/* Append the ids, and a line of digits for each key. The present key comes first. Both
 * outputs may be NULL. Damaged files are left out. */
void sec_ring_list(const char *path, struct mu_strings *out_ids, struct mu_buf *out_keys);
/* Read the key with this id. Call sec_key_release() afterwards. */
bool sec_ring_find(const char *path, const char *id, struct sec_key *out);
/* Like sec_open(), with the key that the text names. Returns 1 if the master has another
 * present key, and MU_E_CONFLICT if it lacks the named key. */
MU_NODISCARD int sec_ring_open(const char *path,
                               const char *name,
                               const char *sealed,
                               struct mu_buf *out,
                               struct mu_error *err);
/* Store the keys in these lines. Without a present key, the first one becomes that. */
MU_NODISCARD int sec_ring_add(const char *path, const char *keys, struct mu_error *err);
/* Make a key of the ring the present one. */
MU_NODISCARD int sec_ring_turn(const char *path, const char *id, struct mu_error *err);

#endif
