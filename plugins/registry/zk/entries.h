/* The keys of a store, and which of their values are stored in chunks. The writer
 * remembers this, so that it need not ask ZooKeeper before each batch. The writer does
 * not keep the values. The entries form a tsearch() tree. All functions run on the loop
 * thread. */
#ifndef ZKR_ENTRIES_H
#define ZKR_ENTRIES_H

#include "layout.h"

struct zkr_entry {
    char *key;
    struct zkr_ref ref;
};
struct zkr_entries {
    void *root;
};

struct zkr_entry *zkr_entries_get(const struct zkr_entries *e, const char *key);
/* Add an entry, or return the existing one. */
struct zkr_entry *zkr_entries_put(struct zkr_entries *e, const char *key);
void zkr_entries_remove(struct zkr_entries *e, const char *key);
void zkr_entries_release(struct zkr_entries *e);

#endif
