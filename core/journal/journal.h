/* Implements the journal functions of struct mu_host: an append-only file of checksummed
 * records with group commit, replay and atomic rewrite.
 *
 * Only journal_open() blocks. All other I/O runs on the journal's own thread, one job at
 * a time, so that no other work can delay it. Appends that arrive during a job are
 * collected, and then become one write and one fdatasync. The caller of journal_open()
 * owns the handle until the callback of journal_close(). Call these functions only from
 * the thread of the event loop. */
#ifndef MU_JOURNAL_JOURNAL_H
#define MU_JOURNAL_JOURNAL_H

#include <muster/buf.h>
#include <muster/host.h>

/* Bytes of appends that may wait for the disk. */
#define JOURNAL_QUEUE_MAX (256u * 1024 * 1024)
/* How often an idle journal checks that its file still exists. */
#define JOURNAL_LOOK_MS 2000u

/* Lock the file, replay it, and cut off an incomplete write at its end. The file is
 * created if it is missing, but its directory must exist. on_record runs inside this
 * call. If the call fails, the caller must forget the records that on_record got.
 * Ownership: path is copied.
 * Errors: -EWOULDBLOCK (another process, or another handle, has the file open),
 * MU_E_CORRUPT, MU_E_UNSUPPORTED (a newer version wrote the file), errno codes. */
MU_NODISCARD int journal_open(struct uv_loop_s *loop,
                              const char *path,
                              mu_journal_record_cb on_record,
                              void *arg,
                              struct mu_journal **out,
                              struct mu_error *err);
/* Reports that another program has deleted, replaced or truncated the file while the
 * journal was open. Status 0 means that the file was missing and the journal has written
 * it again. A negative status is the code with which appends fail from now on (see
 * journal_file_keep()). The callback runs once per change. */
typedef void (*journal_missing_cb)(void *arg, const char *path, int status);
/* Set the callback for a missing file. The journal checks the file every JOURNAL_LOOK_MS
 * while it is idle, and at each append. cb is called from the event loop. */
void journal_on_missing(struct mu_journal *j, journal_missing_cb cb, void *arg);
/* Append one record.
 * Ownership: data is copied.
 * Callback: exactly once, from the loop, in the order of the calls to journal_append()
 * and journal_rewrite(). cb may be NULL. Status 0: the record is on the disk. Negative:
 * the journal has failed, and the record is not acknowledged. Only the next open shows
 * whether the record is in the file.
 * Errors: -E2BIG (longer than MU_JOURNAL_RECORD_MAX), -ENOBUFS (more than
 * JOURNAL_QUEUE_MAX bytes would wait), -ECANCELED (closed), or the code with which the
 * journal has failed. If this call returns an error, cb never runs. */
MU_NODISCARD int journal_append(
    struct mu_journal *j, const void *data, size_t len, mu_journal_done_cb cb, void *arg);
/* Replace all records of the journal with `records`. Records of earlier appends are
 * replaced too, even if they still wait for the disk.
 * Ownership: records are copied.
 * Callback: as for journal_append(). After a negative status, the old records usually
 * stay, and later appends follow them. But if the error came after the new file had
 * replaced the old file, the journal has failed and later appends fail too.
 * A rewrite is also allowed after the journal has failed, and repairs it. Appends are
 * accepted again as soon as the rewrite is queued. They fail if the rewrite fails.
 * Errors: -E2BIG and -ECANCELED as for journal_append(), -ENOMEM. */
MU_NODISCARD int journal_rewrite(struct mu_journal *j,
                                 const struct mu_slice *records,
                                 size_t count,
                                 mu_journal_done_cb cb,
                                 void *arg);
/* Like journal_rewrite(), but the journal's thread copies the records.
 * Ownership: takes the buffers and their array, after an error too. */
MU_NODISCARD int journal_rewrite_bufs(struct mu_journal *j,
                                      struct mu_buf *records,
                                      size_t count,
                                      mu_journal_done_cb cb,
                                      void *arg);
/* The number of durable bytes in the file. It changes just before the callbacks of the
 * append or rewrite that caused the change. */
uint64_t journal_size(const struct mu_journal *j);
/* The size of the incomplete write that journal_open() has cut off, for the log. */
uint64_t journal_torn_bytes(const struct mu_journal *j);
/* How long appends took; rewrites do not count. See struct mu_journal_stats. */
void journal_stats(const struct mu_journal *j, struct mu_journal_stats *out);
/* Finish all queued work and run its callbacks. Then free j and call closed_cb, always
 * from the loop. */
void journal_close(struct mu_journal *j, mu_cb closed_cb, void *arg);

#endif
