/* Reads --default_container_dns, which has the same form as in Mesos. It names the name
 * servers of containers that have a network of their own. The list "mesos" is for native
 * containers, and the list "docker" for those of the engine. These functions do no I/O,
 * and any thread may call them. */
#ifndef PLUG_CODEC_DNS_H
#define PLUG_CODEC_DNS_H

#include <muster/container.h>

/* The values of `network_mode`. */
enum plug_dns_mode { PLUG_DNS_CNI, PLUG_DNS_BRIDGE, PLUG_DNS_USER };

/* Check the flag's value. NULL is valid. */
MU_NODISCARD int plug_dns_check(const char *flag, struct mu_error *err);
/* Find the entry for a network in a flag that has passed the check. An entry with the
 * network's name wins over one without a name. If this returns true, the caller releases
 * *out, in which no text contains a blank or a control character. */
bool plug_dns_find(const char *flag,
                   enum plug_dns_mode mode,
                   const char *network,
                   struct mu_dns *out);

static inline void plug_dns_release(struct mu_dns *dns)
{
    mu_strings_release(&dns->nameservers);
    mu_strings_release(&dns->search);
    mu_strings_release(&dns->options);
}

#endif
