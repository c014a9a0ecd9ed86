/* Confines the process that unpacks an archive, because the archive is untrusted.
 *
 * Afterwards the process sees nothing but one directory, as its root. So no link and no
 * ".." leads out, whatever the code that follows them does. The process can create files
 * of any owner and type there, but cannot read a file, run a program, use the network or
 * signal other processes. Its memory is limited. It keeps the descriptors 0 to 2. */
#ifndef IMG_JAIL_H
#define IMG_JAIL_H

#include <muster/error.h>

/* Needs root, and a process with one thread. */
MU_NODISCARD int img_jail_enter(const char *dir, struct mu_error *err);

#endif
