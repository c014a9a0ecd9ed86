/* The environment for a child process. Any thread. */
#ifndef MU_SYSTEM_ENVIRONMENT_H
#define MU_SYSTEM_ENVIRONMENT_H

#include <stdbool.h>

/* The environment variables of this process that is_kept accepts. The caller frees only
 * the array. */
char **environment_filter(bool (*is_kept)(const char *variable));

#endif
