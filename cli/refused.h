/* Finds out which definitions of a request the master has refused. The function does no
 * I/O. */
#ifndef MU_CLI_REFUSED_H
#define MU_CLI_REFUSED_H

#include <stddef.h>

#include <jansson.h>

/* `details` is the list of errors in the master's answer. Each error has a path such as
 * "/apps(3)/container/volumes(0)". `prefix` is the part of the path before the index into
 * `list`, here "/apps(". The function removes each definition with an error from `list`.
 * It appends {"id": "/a", "reason": "..."} to `refused`, plus the definition's `version`
 * if there is one. Returns the number of removed definitions. */
size_t cli_take_refused(json_t *list,
                        const char *prefix,
                        const json_t *details,
                        json_t *refused);

#endif
