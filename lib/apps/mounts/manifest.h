/* The manifest of a writable bind mount lists the files that deploys have put into its
 * volume. It is a series of entries (containers/volume_files.h), and then a JSON text
 * without a NUL byte, which names the version: {"labels", "listed", "readOnly", "direct",
 * "inferred"}. That text is missing during a merge, after an import, and before version
 * 0.7.0.
 *
 * In an entry, `was` is the version that was sent last, and `hash` the one that is on its
 * way. They are equal when a merge is done. `mode`, `uid` and `gid` are those that were
 * sent last, or 0 in version 0.3.0. `offset` has the bit S_IXUSR. Pure. */
#ifndef PLUG_MOUNTS_MANIFEST_H
#define PLUG_MOUNTS_MANIFEST_H

#include "apps/mounts/merge.h"

/* Append the entries, sorted, and return the JSON text or "". Both borrow from `bytes`.
 * A damaged manifest is safe, because a file without an entry is never overwritten. */
const char *manifest_decode(const struct mu_buf *bytes, struct merge_entries *out);
/* The manifest to write before the first change. `plan` is the target of a merge. */
void manifest_encode_announced(const struct merge_entries *plan,
                               const struct merge_entries *base,
                               struct mu_buf *out);
/* The manifest to write after the last change. */
void manifest_encode(const struct merge_entries *plan,
                     const char *about,
                     struct mu_buf *out);
/* A snapshot is that manifest with the place of each file's content: `time_s` is the
 * number of a pack or 0, and `offset` and `size` are the range in it. */
void manifest_encode_snapshot(const struct merge_entries *plan,
                              const char *about,
                              struct mu_buf *out);

#endif
