/* Finds the environment variable that sets a flag.
 *
 * For the flag --name, MUSTER_NAME has precedence over MESOS_NAME. For the app scheduler
 * of a master, MARATHON_NAME is tried next. `muster scheduler` reads MARATHON_NAME but
 * not MESOS_NAME. The flags ssl_* also accept the variables of Mesos' library libprocess:
 * LIBPROCESS_SSL_*, or SSL_* if SSL_ENABLED is true. Variables with an old name of a flag
 * work too. Variables that match no flag are ignored, because tasks, images and other
 * programs also use such names. An empty variable is ignored, unless the flag is a
 * boolean. These functions have no side effects, and any thread may call them. */
#ifndef MU_FLAGS_ENVIRONMENT_H
#define MU_FLAGS_ENVIRONMENT_H

#include <muster/flag.h>

#include "flags/foreign_flags.h"

struct flags_alias;

enum environment_source {
    ENVIRONMENT_NONE,
    ENVIRONMENT_LIBPROCESS,
    ENVIRONMENT_MARATHON,
    ENVIRONMENT_MESOS,
    ENVIRONMENT_MUSTER,
};

struct environment {
    const char *const *envp; /* NULL: empty */
    uint32_t command;        /* enum options_command; 0: read only MUSTER_ variables */
    const struct flags_alias *aliases; /* NULL: none */
};

struct environment_value {
    uint32_t source;  /* enum environment_source */
    const char *text; /* belongs to the environment; NULL: not set */
    char name[160];   /* the variable's name, for messages */
};

/* Find the value of a flag. full_name is its name on the command line. */
struct environment_value
environment_find(const struct environment *e, const char *full_name, uint32_t type);
/* Find the value of a flag of Mesos or Marathon that Muster does not have. */
struct environment_value environment_find_foreign(const struct environment *e,
                                                  const struct foreign_flag *flag);

#endif
