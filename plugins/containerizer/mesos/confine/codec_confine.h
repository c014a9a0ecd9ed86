/* Reads the JSON of --effective_capabilities, --bounding_capabilities, and of seccomp
 * profiles. Does no I/O. */
#ifndef NAT_CODEC_CONFINE_H
#define NAT_CODEC_CONFINE_H

#include "profile.h"

/* Decode {"capabilities": ["NET_RAW"]}. */
MU_NODISCARD int
nat_codec_capabilities(const char *json, uint64_t *out, struct mu_error *err);
/* Decode a profile. `machine` is the architecture as uname() reports it, such as
 * "x86_64". It selects the entry of the profile's `archMap`. The caller releases *out. */
MU_NODISCARD int nat_codec_profile(const char *json,
                                   const char *machine,
                                   struct nat_profile *out,
                                   struct mu_error *err);

#endif
