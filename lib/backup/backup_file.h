/* The file of `muster backup`: all entries of the registry's stores. The functions do no
 * I/O, and any thread may call them.
 *
 * Integers are little-endian. The entries of a store are sorted by key, as by strcmp().
 *
 *   file:   "Muster backup 1\n" saved_ms:u64 master_len:u64 apps_len:u64
 *           entry... (of "master") entry... (of "apps") crc32c:u32
 *   entry:  key 0:u8 value_len:u32 value
 *
 * The number in the first line is the version of the format. The two lengths count
 * bytes. master_len has all bits set if the file lacks that store, because `muster
 * scheduler` wrote it. The checksum covers all bytes before it.
 *
 * If the store of another framework has entries, the version is 2, and one entry for each
 * such store comes before the checksum. Its key is the store's name, and its value is the
 * store's entries. These entries are in any order. */
#ifndef MU_BACKUP_BACKUP_FILE_H
#define MU_BACKUP_BACKUP_FILE_H

#include <muster/buf.h>
#include <muster/kind/registry.h>

/* Keys that begin with this byte belong to an unfinished restore. They sort before all
 * other keys, and no file contains them. */
#define BACKUP_OWN_KEY '!'

/* The store of <muster/store.h>. Its keys are PLUGIN/KEY. */
#define BACKUP_PLUGINS "plugins"

/* The stores that have a fixed place in the file. */
enum backup_store { BACKUP_MASTER, BACKUP_APPS, BACKUP_STORES };

/* A list of entries, in the format of the file. The bytes are borrowed. */
struct backup_entries {
    const char *data;
    size_t len;
};

struct backup_file {
    int64_t saved_ms; /* wall-clock time */
    bool has_master;
    struct backup_entries stores[BACKUP_STORES];
    struct backup_entries others; /* one entry for each other store */
};

struct backup_counts {
    size_t apps; /* and pods */
    size_t tasks, agents, jobs;
    size_t settings; /* all entries for which backup_is_setting() is true */
};

/* "master" or "apps" */
const char *backup_store_name(enum backup_store store);

void backup_entries_append(struct mu_buf *out,
                           const char *key,
                           const void *value,
                           size_t len);
/* Remove the first entry from the list, and let *out point to it. Return false if the
 * list does not begin with a whole entry. */
bool backup_entries_take(struct backup_entries *list, struct mu_registry_op *out);

/* The entries of the store with this name. They are empty if the file lacks it. */
struct backup_entries backup_file_get(const struct backup_file *file, const char *store);
/* Add a store. `others` holds the bytes of file->others, and is empty at first. The
 * caller checks it for an overflow. */
void backup_file_add(struct backup_file *file,
                     const char *store,
                     struct backup_entries entries,
                     struct mu_buf *others);
/* Return the name of a store with entries that is not among `names`, or NULL. */
const char *backup_file_find_other(const struct backup_file *file,
                                   const char *const *names,
                                   size_t count);

/* Append the next part of the file to out, with up to max bytes of entries. At first, out
 * is empty and *crc is 0. Returns true if more follows. The caller checks out for an
 * overflow. */
bool backup_file_encode_part(const struct backup_file *file,
                             size_t max,
                             uint32_t *crc,
                             struct mu_buf *out);
/* Check all of the file. *out then points into data. Errors: MU_E_INVALID (not a backup),
 * MU_E_UNSUPPORTED (a newer format), MU_E_CORRUPT (cut or damaged). The error text is a
 * phrase such as "it is cut off: ...". */
MU_NODISCARD int backup_file_decode(const void *data,
                                    size_t len,
                                    struct backup_file *out,
                                    struct mu_error *err);
struct backup_counts backup_file_count(const struct backup_file *file);

/* True if no backup has this entry, and no restore changes it. */
bool backup_leaves_out(const char *store, const char *key);
/* True if the entry exists because a person has made something, such as an app or a
 * quota. False for the entries that a new cluster gets by itself, such as its agents. A
 * registry "has state" if it has such an entry. */
bool backup_is_setting(const char *store, const char *key);

#endif
