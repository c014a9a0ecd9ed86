/* Questions to the name server that knows the names as the CA does. They block. */
#ifndef CERTIFICATES_DNS_H
#define CERTIFICATES_DNS_H

#include <stdbool.h>

#include <ldns/ldns.h>

#include "kit/codec_routes.h"

/* `flag` is IP:PORT, or "" for /etc/resolv.conf. NULL: there is no such server. */
ldns_resolver *crt_resolver_open(const char *flag);
/* Append the addresses as a URL has them. Return false if the server gives no answer. */
bool crt_look_up(ldns_resolver *r, const char *name, ldns_rr_type type, json_t *out);
/* If the name's challenge has a CNAME only because a wildcard matches it, return the TTL
 * of that record in seconds. Otherwise return -1. */
int64_t crt_wildcard_alias_ttl(const char *flag, const char *name);

#endif
