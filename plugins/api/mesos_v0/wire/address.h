/* The address of a party of the v0 protocol (see README.md), such as
 * "slave(1)@10.0.0.7:5051". Mesos calls such an address a pid. One process can have
 * several names on its port.
 *
 * Peers choose their addresses, and we write these addresses into HTTP requests. So a
 * name may contain only harmless characters, and the host must be an IP address, which
 * needs no DNS lookup. No I/O. Any thread may call these functions. */
#ifndef MU_MESOS_V0_WIRE_ADDRESS_H
#define MU_MESOS_V0_WIRE_ADDRESS_H

#include <muster/error.h>

#define V0_MASTER_NAME "master"
#define V0_AGENT_NAME "slave(1)"

enum { V0_NAME_MAX = 100, V0_IP_MAX = 46 }; /* with the NUL byte */

struct v0_address {
    char name[V0_NAME_MAX];
    char ip[V0_IP_MAX]; /* in its shortest form, without brackets */
    uint16_t port;
    char endpoint[V0_IP_MAX + 8];           /* "10.0.0.7:5051", "[::1]:5051" */
    char text[V0_NAME_MAX + V0_IP_MAX + 8]; /* equal addresses have equal texts */
};

/* Parse "name@ip:port". Errors: MU_E_INVALID, and err names the invalid part. */
MU_NODISCARD int
v0_address_parse(const char *text, struct v0_address *out, struct mu_error *err);
/* Like v0_address_parse(), but build the address from its three parts. */
MU_NODISCARD int v0_address_make(const char *name,
                                 const char *ip,
                                 uint32_t port,
                                 struct v0_address *out,
                                 struct mu_error *err);
/* Write the IP address of "ip:port" in the form that struct v0_address has. The result is
 * "" if endpoint contains no IP address. */
void v0_ip_of(const char *endpoint, char out[V0_IP_MAX]);

#endif
