/* The checks with which the app scheduler learns which ports a task has open.
 *
 * They are general TCP checks, so masters and agents of every version run them and draw
 * no conclusion from them. No check of a user has their names. Pure.
 *
 * A port check connects to one port, with early attempts, until its first success.
 *
 * A listing makes no connection, and never ends. Its result's body names the ports on
 * which the container listens for its peers, such as "80 9001 53/udp". It fails if the
 * agent cannot see them. */
#ifndef PLUG_PORT_CHECK_H
#define PLUG_PORT_CHECK_H

#include <string.h>

#include <muster/task.h>

#define PLUG_PORT_CHECK_NAME "muster:port"
#define PLUG_LISTING_NAME "muster:listeners"
#define PLUG_LISTING_UDP "/udp"
#define PLUG_LISTING_PORTS_MAX 512u
/* Linux gives the ports from here on to programs that ask for any port. */
#define PLUG_FIRST_EPHEMERAL_PORT 32768u
#define PLUG_CLOSED_PORT_FORMAT "nothing listens on port %u"

static inline bool plug_is_named_check(const struct mu_check *c, const char *name)
{
    return c->purpose == MU_CHECK_GENERAL && c->name != NULL &&
           strcmp(c->name, name) == 0;
}

static inline bool plug_is_port_check(const struct mu_check *c)
{
    return plug_is_named_check(c, PLUG_PORT_CHECK_NAME);
}

static inline bool plug_is_listing(const struct mu_check *c)
{
    return plug_is_named_check(c, PLUG_LISTING_NAME);
}

#endif
