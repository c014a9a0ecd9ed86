/* The files of kept volumes (domain/kept.h).
 *
 *   <work_dir>/kept/ID.json   the record
 *   <work_dir>/kept/ID.gone   the record of a volume whose data is being removed
 *   <work_dir>/kept/ID        the data, or ROOT/kept/ID on a PATH disk, or ROOT/.kept-ID
 *                             on a MOUNT disk
 *
 * The data stays on its file system, so keeping and restoring are renames. The record is
 * durable before the data arrives, and stays until the data has left. The calls block,
 * and any thread may make them. */
#ifndef MU_AGENT_DRIVER_DISK_KEPT_STORE_H
#define MU_AGENT_DRIVER_DISK_KEPT_STORE_H

#include <stdatomic.h>

#include "domain/kept.h"

/* The directory below which k's data is kept: the work_dir or the root of k's disk, or
 * volumes/ in there if that is another mount. The caller frees the text. */
char *kept_store_disk(const char *work_dir, const struct kept_volume *k);
/* The directory of k's data. The caller frees the text. */
char *kept_store_data(const char *work_dir, const struct kept_volume *k);
/* Write the record of k. The caller then moves the data to kept_store_data(). */
MU_NODISCARD int
kept_store_write(const char *work_dir, const struct kept_volume *k, struct mu_error *err);
/* Append the names of all records to out, such as "ID.json" and "ID.gone". */
void kept_store_list(const char *work_dir, struct mu_strings *out);
MU_NODISCARD int kept_store_read(const char *work_dir,
                                 const char *name,
                                 struct kept_volume *out,
                                 struct mu_error *err);
/* Return true if kept data lies in the root of this MOUNT disk. */
bool kept_store_is_on(const char *root);
/* Return true if this entry in the root of a MOUNT disk is the data of a kept volume. */
bool kept_store_owns(const char *work_dir, const char *name);

/* ---- restoring ---- */

/* Find the directory of a kept volume's data. The caller frees *out_data. */
MU_NODISCARD int kept_store_find(const char *work_dir,
                                 const char *id,
                                 char **out_data,
                                 struct mu_error *err);
/* Undo the move of the volume's data to `from`, if that move has happened. */
void kept_store_put_back(const char *work_dir, const char *id, const char *from);
/* Remove the record, because the data has left. */
void kept_store_forget(const char *work_dir, const char *id);

/* ---- removing ---- */

/* From here on, the volume cannot be restored, even after a crash. */
MU_NODISCARD int
kept_store_condemn(const char *work_dir, const char *id, struct mu_error *err);
/* Remove the data and the record of a condemned volume. This can take long. */
MU_NODISCARD int kept_store_remove(const char *work_dir,
                                   const char *id,
                                   const atomic_bool *is_cancelled,
                                   struct mu_error *err);

#endif
