/* The check with which the app scheduler learns whether a task has opened a TCP port.
 *
 * It is a general check, so masters and agents of every version run it and draw no
 * conclusion from it. An agent that knows the name makes early attempts, and ends the
 * check at its first success. No check of a user has this name. Pure. */
#ifndef PLUG_PORT_CHECK_H
#define PLUG_PORT_CHECK_H

#include <string.h>

#include <muster/task.h>

#define PLUG_PORT_CHECK_NAME "muster:port"
#define PLUG_CLOSED_PORT_FORMAT "nothing listens on port %u"

static inline bool plug_is_port_check(const struct mu_check *c)
{
    return c->purpose == MU_CHECK_GENERAL && c->name != NULL &&
           strcmp(c->name, PLUG_PORT_CHECK_NAME) == 0;
}

#endif
