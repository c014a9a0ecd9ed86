/* Reads a journal's file without changing anything: neither its bytes, nor its
 * modification time, nor its directory. The calls block. Any thread. */
#ifndef MU_JOURNAL_JOURNAL_READ_H
#define MU_JOURNAL_JOURNAL_READ_H

#include <muster/journal.h>

/* Pass all good records to on_record, in order, inside this call. No process can open the
 * journal meanwhile. A damaged file is not an error here. *out says where the damage is,
 * with the text of the error that journal_open() would return. An incomplete write at the
 * end is not cut off.
 * Errors: -EWOULDBLOCK (a process has the journal open, and the error text names that
 * process), MU_E_INVALID (not a regular file), errno codes. */
MU_NODISCARD int journal_read(const char *path,
                              mu_journal_visit_cb on_record,
                              void *arg,
                              struct mu_journal_report *out,
                              struct mu_error *err);

#endif
