/* The list of apps as the open web pages know it. The ledger reports what has changed
 * since a page last polled.
 *
 * For each snapshot of the cluster (changes.h), the caller puts all apps into the ledger.
 * If any apps differ from the previous snapshot, the ledger increments its change number
 * and marks these apps with the new number. A page sends the last number that it has
 * received, and gets only the apps with a higher number. Deleted apps stay as entries
 * without JSON text. The functions do no I/O and read no clock. */
#ifndef MST_LEDGER_H
#define MST_LEDGER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <muster/json_writer.h>

/* The measured resource usage of an app. It always varies a little. */
struct mst_measured {
    bool is_known;
    int64_t cpus_milli;
    uint64_t mem_bytes;
};

struct mst_ledger_entry {
    char *id;
    char *text; /* JSON; NULL: the app is gone */
    size_t len;
    uint64_t changed; /* the number of its last change */
    struct mst_measured used;
};

struct mst_ledger {
    struct mst_ledger_entry *v; /* sorted by id */
    size_t count, gone_count;
    /* The entries of the snapshot that is being taken. */
    struct mst_ledger_entry *next;
    size_t next_count, next_cap;
    /* `number` is the number of the last change. The ledger knows all changes after the
     * number `oldest`. */
    uint64_t number, oldest;
};

void mst_ledger_release(struct mst_ledger *l);

/* Put each app in once, in any order. Then call mst_ledger_end(). */
void mst_ledger_put(struct mst_ledger *l,
                    const char *id,
                    const char *text,
                    size_t len,
                    const struct mst_measured *used);
void mst_ledger_end(struct mst_ledger *l);

/* Return the usage that the pages already have if `used` hardly differs from it,
 * otherwise `used`. A difference below 5% of `reserved` does not count, because the page
 * would not show it. */
struct mst_measured mst_ledger_steady(const struct mst_ledger *l,
                                      const char *id,
                                      const struct mst_measured *used,
                                      const struct mst_measured *reserved);

/* Return true if the ledger knows all changes since this number. */
bool mst_ledger_covers(const struct mst_ledger *l, uint64_t since);
/* The first function writes an array of the apps that have changed after `since`. The
 * second writes an array of the ids of the apps that were deleted after `since`. */
void mst_ledger_write_changed(const struct mst_ledger *l,
                              uint64_t since,
                              struct mu_jw *w);
void mst_ledger_write_gone(const struct mst_ledger *l, uint64_t since, struct mu_jw *w);

#endif
