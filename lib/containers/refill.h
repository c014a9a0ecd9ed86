/* Empties a volume that still has exactly the files of another image, so that the runtime
 * fills it again.
 *
 * The fact is an extended attribute of the volume's directory: a hash of the image's
 * name, and one of the inode, size and times of each entry. Any change, a copy and a
 * restore make the second hash differ, and the volume then keeps its files for good. So
 * does a volume without the attribute. Only root can write it.
 *
 * No container may be able to write to the volume during a call. The functions block, and
 * any thread may call them. They need only the C library. */
#ifndef PLUG_REFILL_H
#define PLUG_REFILL_H

#include <stdatomic.h>
#include <stdbool.h>

/* `volume` is the path of a directory. is_cancelled may be NULL. Whoever sets it may let
 * another container start at once. */

/* The runtime has just filled the empty volume from `image`. A failure only means that
 * the volume will keep its files. */
void plug_refill_record(const char *volume,
                        const char *image,
                        const atomic_bool *is_cancelled);
/* Returns false if plug_refill_clear() has nothing to do. This reads no directory. */
bool plug_refill_is_due(const char *volume, const char *image);
/* Empty the volume if it is unchanged since another image has filled it. After a crash,
 * the next call finishes or undoes that. Returns a negative errno if the volume is not
 * fit for a container. */
int plug_refill_clear(const char *volume,
                      const char *image,
                      const atomic_bool *is_cancelled);

#endif
