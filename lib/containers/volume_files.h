/* Reads and changes the files below one directory, by a list of orders. An agent carries
 * out orders in a persistent volume, and `muster` in a folder of the user.
 *
 * A task may change the directory at the same time. So each name is looked up in a
 * directory that is already open, no link is followed, and no device is opened.
 * docs/reference/muster-api.md has the format. The functions block. Any thread. */
#ifndef PLUG_VOLUME_FILES_H
#define PLUG_VOLUME_FILES_H

#include <stdatomic.h>

#include <muster/buf.h>
#include <muster/error.h>

/* Begins the names of Muster's own files in the top directory. */
#define VF_OWN ".muster-"
/* Begins the name of a "part" in the top directory: a file that is being written, or a
 * directory whose content VF_SWAP takes. */
#define VF_PART VF_OWN "part-"
/* Values of `hash` that are not the hash of a file or link. */
#define VF_ABSENT "-"
#define VF_BLOCKED "!" /* something above the path is not a directory */
#define VF_ANY "*"

enum { VF_PIECE_BYTES = 2 << 20, VF_ANSWER_MAX = 128 << 20, VF_HASH_SIZE = 17 };

enum vf_kind {
    /* In an answer, these describe a path. As orders, they create it. */
    VF_FILE = 'f',
    VF_DIRECTORY = 'd',
    VF_LINK = 'l',
    /* Only in answers. */
    VF_OTHER = '?',
    VF_OWNER_LOST = 'o',
    /* Only orders. */
    VF_LIST = 'L',
    VF_STAT = 's', /* with `offset`, it fails for a file with more bytes of holes */
    VF_READ = 'r',
    VF_PIECE = 'p',
    VF_REMOVE = 'x',
    VF_SWAP = 'S',
};

/* It owns nothing. A NULL or empty text is encoded as "", and an empty hash as VF_ANY. */
struct vf_entry {
    char kind;
    int64_t mode, uid, gid; /* an id of -1: that of the directory above */
    int64_t size, time_s, offset;
    char hash[VF_HASH_SIZE];
    char was[VF_HASH_SIZE]; /* an order fails unless the path has this hash */
    const char *path;       /* "": the top directory */
    const char *target;     /* of a link. In an order for a file, the name of its part */
    const char *data;
    size_t len;
    /* An order writes into the file that is there. A container that mounts this one file
     * would otherwise go on writing to a file without a name. Version 0.3.0 ignores it.
     */
    bool is_in_place;
    /* Only in the record of `apply`: git does not track the path. */
    bool is_extra;
    /* Only in that record: git tracked the path when it was sent. Versions before 0.5.0
     * drop this mark when they rewrite the record. */
    bool is_tracked;
    /* Likewise, since 0.7.0: `sendIgnored` listed the path when it was sent. */
    bool is_listed;
    /* Likewise: git ignored this file of a writable directory, or the service had it
     * before the project did. So no deploy or rollback deletes it. */
    bool is_seed;
    /* Only in the response to VF_STAT with a hash: a process has the file open for
     * writing, and the file's first 64 KiB have no NUL byte. */
    bool is_open, is_text;
    /* The file is not the release's, and only fills a new volume. */
    bool is_fill;
};

/* Whether the hash is that of a file or a link. The other values have one character. */
static inline bool vf_is_content(const char *hash)
{
    return hash[0] != '\0' && hash[1] != '\0';
}

void vf_set_hash(char out[VF_HASH_SIZE], const char *hash);
/* Continue the hash of a file, which starts as VF_FILE. Only the last bytes of a file may
 * have a length that is no multiple of 64 KiB. */
uint64_t vf_hash_more(uint64_t hash, const char *bytes, size_t len);
/* `is_text` of a file that begins with these bytes. */
bool vf_is_text(const char *bytes, size_t len);
void vf_format_hash(char out[VF_HASH_SIZE], uint64_t hash);
void vf_encode(const struct vf_entry *e, struct mu_buf *out);
/* Decode the entry at *io_at, and move past it. Returns false at the end, and for bad
 * bytes. The bytes must be followed by a NUL byte. */
bool vf_decode(const char **io_at, const char *end, struct vf_entry *out);
/* Carry out the orders up to the first that fails. -ESTALE: `was` does not match. Another
 * thread may set *is_abandoned, which fails a hash with -ECANCELED. It may be NULL. */
MU_NODISCARD int vf_run(const char *directory,
                        const char *orders,
                        size_t len,
                        const atomic_bool *is_abandoned,
                        struct mu_buf *out,
                        struct mu_error *err);

/* Carry out orders for many files at once. The part of each file lies in the open
 * directory `parts`, and already has its owner and mode. A file that is open for writing
 * stays, unless its order has `is_open` or `is_in_place`. A failed order does not stop
 * the others: out_results[i] gets 0 or an error for vf_reason(). Without `syncs`, the
 * caller must sync the file system afterwards. */
MU_NODISCARD int vf_run_prepared(const char *directory,
                                 int parts,
                                 const struct vf_entry *orders,
                                 size_t count,
                                 bool syncs,
                                 int *out_results);
const char *vf_reason(int rc);

/* What vf_unpack() may still create. Implicit parent directories count as paths. */
struct vf_budget {
    int64_t bytes, paths;
};
/* Like vf_run() for a new directory, and only for orders that create something. It does
 * not wait for the disk, so the caller must sync the file system afterwards. MU_E_LIMIT:
 * the budget is used up. */
MU_NODISCARD int vf_unpack(const char *directory,
                           const char *orders,
                           size_t len,
                           struct vf_budget *budget,
                           struct mu_error *err);

#endif
