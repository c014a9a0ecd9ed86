/* One master's copy of all records.
 *
 * Copies merge in any order with the same result: the newer state of a record wins, and
 * a revocation always stays. So an old backup or a stale master undoes nothing. The book
 * owns its records, and a merge may free them. A zeroed book is empty. No I/O. */
#ifndef IDENTITIES_BOOK_H
#define IDENTITIES_BOOK_H

#include "base/map.h"
#include "codec.h"

struct idn_book {
    struct mu_map records; /* by id, in the order of their serials */
    struct mu_map owners;  /* an agent's id -> its record */
    struct idn_policy policy;
    uint64_t serial;      /* counts the changes of this copy */
    uint64_t revocations; /* grows when open connections may have to end */
};

void idn_book_release(struct idn_book *b);
/* Add a record that loses against every other copy of it. */
struct idn_record *idn_book_add(struct idn_book *b,
                                const char *id,
                                const char *name,
                                const struct idn_hash *hash);
/* Call this after each change of a record. */
void idn_book_touch(struct idn_book *b, struct idn_record *r, int64_t wall_ms);
void idn_book_revoke(struct idn_book *b, struct idn_record *r, int64_t wall_ms);
/* `fact` is a member of b->policy. */
void idn_book_set(struct idn_book *b, struct idn_fact *fact, int value, int64_t wall_ms);
/* Merge a line of another copy. Returns false if it cannot be read. */
bool idn_book_merge(struct idn_book *b, const char *line, size_t len);
/* The first entry of `records` that has changed after this serial, or NULL. */
const struct mu_map_entry *idn_book_since(const struct idn_book *b, uint64_t serial);
/* The serial of a copy that has all entries before e, or all entries if e is NULL. */
uint64_t idn_book_serial_before(const struct idn_book *b, const struct mu_map_entry *e);

/* Both accept NULL, and return NULL if there is none. */
struct idn_record *idn_book_of(const struct idn_book *b, const char *principal);
struct idn_place *idn_place_of(const struct idn_record *r, const char *agent_id);
/* Neither touches the record. */
struct idn_place *
idn_place_add(struct idn_book *b, struct idn_record *r, const char *agent_id);
void idn_place_remove(struct idn_book *b, struct idn_record *r, struct idn_place *p);

#endif
