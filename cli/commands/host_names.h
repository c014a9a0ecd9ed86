/* The names and addresses by which other hosts may reach this host. */
#ifndef MU_CLI_HOST_NAMES_H
#define MU_CLI_HOST_NAMES_H

#include <muster/task.h>

/* Append the host's short and full name, localhost, and the addresses of all interfaces.
 * IPv6 link-local addresses are left out. The first name is the one to show to others.
 * The caller releases *out. */
void cli_host_names(struct mu_strings *out);

#endif
