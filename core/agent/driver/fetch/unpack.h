/* Unpacks an archive with the host's programs (tar, unzip, gunzip), with the rights of
 * the calling process. */
#ifndef MU_AGENT_DRIVER_FETCH_UNPACK_H
#define MU_AGENT_DRIVER_FETCH_UNPACK_H

#include <stdatomic.h>
#include <stdbool.h>

#include <muster/error.h>

struct unpack {
    atomic_llong pid; /* the running program; 0: none */
};

/* Unpack the file `name` into the working directory. Blocks until the program ends. The
 * end of the file's name selects the program. As in Mesos, a file whose name does not
 * look like an archive is left as it is. The error contains the program's first
 * message. */
MU_NODISCARD int unpack_file(struct unpack *u, const char *name, struct mu_error *err);
/* The number of bytes that the program has read and written so far. 0 if none is running.
 * Any process that may read the program's /proc directory can call this, while another
 * process runs unpack_file(). */
uint64_t unpack_bytes(const struct unpack *u);

/* The variables of this process that is_kept accepts. The caller frees only the array. */
char **environment_where(bool (*is_kept)(const char *variable));
bool text_ends_with(const char *s, const char *end);

#endif
