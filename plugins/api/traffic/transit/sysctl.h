/* The kernel's numbers below /proc/sys/net, such as "ipv4/ip_forward".
 * They are those of this network namespace. Any thread. */
#ifndef TRF_SYSCTL_H
#define TRF_SYSCTL_H

#define TRF_FORWARDING "ipv4/ip_forward"
/* Without this, rp_filter asks the routing rules without the mark, and drops all. */
#define TRF_MARKED_SOURCES "ipv4/conf/all/src_valid_mark"

/* Returns a negative errno if the setting cannot be read. */
int trf_sysctl_get(const char *name);
/* Writes nothing if the setting has this value. */
int trf_sysctl_set(const char *name, int value);

#endif
