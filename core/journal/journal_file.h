/* All blocking operations on the journal's file. journal_format.h explains frames. A
 * "group" is the set of frames that one write and one fdatasync store.
 *
 * The loop thread opens the file at start-up. After that, only the journal's worker
 * thread uses the struct. While the journal is open, it always holds the lock (flock) on
 * the file that path names, even while a rewrite replaces that file.
 */
#ifndef MU_JOURNAL_JOURNAL_FILE_H
#define MU_JOURNAL_JOURNAL_FILE_H

#include <sys/types.h>

#include <muster/buf.h>
#include <muster/journal.h>

#include "journal/journal_format.h"

/* The journal's directory, which is created again if it is deleted. */
struct journal_place {
    char *dir; /* without symbolic links; NULL: not known */
    dev_t device;
};

struct journal_file {
    char *path, *tmp_path; /* a new file is written at tmp_path, then renamed */
    int fd;
    struct journal_id id;
    uint64_t end;        /* size of the durable content */
    uint64_t reserved;   /* if > `end`: zeros fill the file from `end` to here */
    uint64_t next_seq;   /* of the next frame */
    uint64_t torn_bytes; /* cut off at open */
    bool is_sealed;      /* the last frame marks a clean close */
    struct journal_place place;
    uint64_t put_back; /* how often a missing file was written again */
    int missing;       /* 0 or the last error of journal_file_keep() */
};

/* Create the file or lock the existing one, replay its records, and cut off an incomplete
 * write at its end. All replayed records are durable when this returns. After an error,
 * nothing is left open.
 * Errors: -EWOULDBLOCK (another process has locked the file), MU_E_CORRUPT,
 * MU_E_UNSUPPORTED, errno codes. */
MU_NODISCARD int journal_file_open(struct journal_file *f,
                                   const char *path,
                                   mu_journal_record_cb on_record,
                                   void *arg,
                                   struct mu_error *err);
/* Check that the file still exists at its path and is complete. A user, or a program that
 * cleans /tmp, may delete the file while it is in use. This process could still write to
 * such a file, but the next start would not find the records. So a missing file is copied
 * back to its path from the open descriptor, and missing directories are created.
 * Errors (also in f->missing): -EEXIST (another file has taken its place, and is left
 * alone), -ENODATA (the file was truncated), or the reason why it could not be written
 * again. */
int journal_file_keep(struct journal_file *f);
/* Append the frames in data with one fdatasync, then call journal_file_keep(). The frames
 * come from journal_frame_begin(). Returns 0 only if the next open will find them. After
 * an error, the new bytes are cut off again if the disk allows it, and nothing more may
 * be appended to the file. */
MU_NODISCARD int journal_file_append(struct journal_file *f, uint8_t *data, size_t len);
/* Replace the whole content by the frames in data, which come from journal_frame_begin().
 * *out_is_intact is written only after an error. If it is true, the old content is
 * unchanged, and appends may continue. If it is false, a crash could leave either the old
 * or the new content, so nothing more may be appended. */
MU_NODISCARD int journal_file_rewrite(struct journal_file *f,
                                      uint8_t *data,
                                      size_t len,
                                      bool *out_is_intact);
/* Write a seal: a frame that marks a clean close. With the seal, the next open can tell
 * damage in the last group from a write that a crash interrupted. Errors are ignored,
 * because a missing seal loses no record. */
void journal_file_seal(struct journal_file *f);
/* f may be zeroed. */
void journal_file_close(struct journal_file *f);

/* Replace a journal that no process has open. See struct mu_registry_inspection. */
MU_NODISCARD int journal_replace(const char *path,
                                 const char *aside,
                                 const struct mu_buf *records,
                                 size_t count,
                                 struct mu_error *err);

/* ---- reading without a change ---- */

/* Reads a journal's file without changing anything: neither its bytes, nor its
 * modification time, nor its directory. The calls block. Any thread. */

/* Pass all good records to on_record, in order, inside this call. No process can open the
 * journal meanwhile. A damaged file is not an error here. *out says where the damage is,
 * with the text of the error that journal_open() would return. An incomplete write at the
 * end is not cut off.
 * Errors: -EWOULDBLOCK (a process has the journal open, and the error text names that
 * process), MU_E_INVALID (not a regular file), errno codes. */
MU_NODISCARD int journal_read(void *unused,
                              const char *path,
                              mu_journal_visit_cb on_record,
                              void *arg,
                              struct mu_journal_report *out,
                              struct mu_error *err);

#endif
