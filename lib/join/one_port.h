/* The file `one-port` in the folder of secure_dir.h. While it exists, the master starts
 * as with --one_port. It is no line of master.conf, because the master's user must be
 * able to change it. The calls block. */
#ifndef MU_JOIN_ONE_PORT_H
#define MU_JOIN_ONE_PORT_H

#include <muster/error.h>

/* The route that shows and changes the setting of one master. */
#define ONE_PORT_PATH "/muster/one-port"

/* dir may be NULL. */
bool one_port_is_set(const char *dir);
MU_NODISCARD int one_port_set(const char *dir, bool is_on, struct mu_error *err);

#endif
