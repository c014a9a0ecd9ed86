/* Tombstones: the ids of tasks and homes that this registry has ended, although their
 * agent has not confirmed the end. If the agent comes back with one of them, the
 * scheduler ends it. The id of a home is "shop_db.UUID". Anything else without a record
 * is an orphan (orphans.h).
 *
 * Most tasks need no tombstone, because their agent reports their end. The number of
 * tombstones is limited. A missing tombstone destroys nothing: it turns the task or home
 * into an orphan. The same happens to what a version without tombstones has ended. */
#ifndef MU_APPS_MACHINE_ORPHANS_ENDED_H
#define MU_APPS_MACHINE_ORPHANS_ENDED_H

#include "machine/store/records.h"

/* The scheduler keeps this many tombstones, or one for each task if it has more tasks. */
#define ENDED_KEPT 10000u

bool ended_has(const struct scheduler *s, const char *id);
/* Add a tombstone, and remove the oldest if there are too many. The caller stores the new
 * one: store_task() does that together with the removal of the task's record. */
void ended_add(struct scheduler *s, const char *id);
/* The agent has confirmed the end. Does nothing if there is no such tombstone. */
void ended_remove(struct scheduler *s, const char *id);
/* Append the record of the tombstone, or its removal if there is none. */
void ended_record(const struct scheduler *s, const char *id, struct record_list *out);
/* Append the record of a tombstone that the caller adds after the commit. */
void ended_record_new(const struct scheduler *s, const char *id, struct record_list *out);
void ended_load(struct scheduler *s, const struct scheduler_mark_record *r);
void ended_clear(struct scheduler *s);

#endif
