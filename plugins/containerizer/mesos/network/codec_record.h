/* The record of one network of a container: which CNI plugins create it, with which
 * configuration, and what they have answered.
 *
 * To remove the network, a plugin needs the same configuration that it got to create the
 * network. But the operator may change the configuration file meanwhile. So the record is
 * stored in the network's directory, and all input of the plugins comes from the record.
 * These functions do no I/O. */
#ifndef NAT_NETWORK_CODEC_RECORD_H
#define NAT_NETWORK_CODEC_RECORD_H

#include <muster/buf.h>
#include <muster/error.h>
#include <muster/network.h>

/* An address as text, without its prefix length. */
#define NAT_ADDRESS_SIZE 46

struct nat_record;

/* Read a configuration file of CNI, with one plugin or a list of them. Returns 1 and a
 * record if the file describes the network `name`, and 0 if it describes another one.
 * Returns a negative code if the file is invalid. `file` is its path, for error
 * messages. */
int nat_record_make(const char *text,
                    const char *file,
                    const char *name,
                    const struct mu_port_mappings *ports,
                    struct nat_record **out,
                    struct mu_error *err);

/* The record of a container in the private network, without a path. */
struct nat_record *nat_record_make_private(const struct mu_network_lease *lease,
                                           const struct mu_port_mappings *ports);

/* Mesos' own plugin. It runs its `delegate`, and then forwards ports as portmap does. */
#define NAT_MESOS_PORT_MAPPER "mesos-cni-port-mapper"
/* Put the delegate in the place of that plugin. */
int nat_record_skip_mapper(struct nat_record *r,
                           const struct mu_port_mappings *ports,
                           struct mu_error *err);
/* Return true if a plugin is known to forward the container's ports of the host. */
bool nat_record_forwards_ports(const struct nat_record *r);
/* Return true if the network is known to be a bridge whose gateway is this host. Only
 * then can the container reach the agent's name server. */
bool nat_record_is_host_bridge(const struct nat_record *r);
/* The name of that bridge, or NULL. */
const char *nat_record_host_bridge(const struct nat_record *r);
/* Append the plugin portmap. */
void nat_record_add_portmap(struct nat_record *r, const struct mu_port_mappings *ports);

/* nat_record_decode() returns NULL if the stored record is damaged. The caller frees the
 * result of nat_record_encode(). */
struct nat_record *nat_record_decode(const char *text);
char *nat_record_encode(const struct nat_record *r);
void nat_record_free(struct nat_record *r);

const char *nat_record_file(const struct nat_record *r);
/* The plugins in the order in which they run when the network is created. */
size_t nat_record_count(const struct nat_record *r);
const char *nat_record_type(const struct nat_record *r, size_t plugin);
/* Where to look for the plugins. */
void nat_record_set_path(struct nat_record *r, const char *path);
const char *nat_record_path(const struct nat_record *r);

/* Write the text for the plugin's stdin. The caller frees it. */
char *nat_record_input(const struct nat_record *r, size_t plugin, bool is_removing);
/* Store a plugin's answer to the command ADD. The next plugin gets this result as
 * "prevResult". When the network is removed, all plugins get the last result. */
int nat_record_take(struct nat_record *r, const char *output, struct mu_error *err);
/* Extract the reason from the output of a failed plugin. Returns false if the output is
 * not a CNI error message. */
bool nat_record_reason(const char *output, struct mu_error *out);

/* The container's address, or "" if there is none, or none yet. */
void nat_record_address(const struct nat_record *r, char out[NAT_ADDRESS_SIZE]);
bool nat_record_has_ipv6(const struct nat_record *r);
/* The gateway of the first address, or "". The record owns the result. */
const char *nat_record_gateway(const struct nat_record *r);
/* Append the content of resolv.conf. Returns false if the plugins name no servers. */
bool nat_record_resolvers(const struct nat_record *r, struct mu_buf *out);

#endif
