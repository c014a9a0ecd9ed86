/* The AppArmor profile of containers of the type DOCKER. It forbids what Docker's profile
 * docker-default forbids. Any thread may call these functions. */
#ifndef NAT_DOCKER_TYPE_APPARMOR_H
#define NAT_DOCKER_TYPE_APPARMOR_H

#include <muster/error.h>

/* A loaded profile is never replaced. So a change of the rules needs a new name. */
#define NAT_APPARMOR_PROFILE "muster-default"

bool nat_apparmor_is_enabled(void);
/* The path of apparmor_parser, or NULL if it is not installed. */
const char *nat_apparmor_parser(void);
/* Load the profile, unless the kernel has it. A reload of the host's profiles may have
 * removed it, so call this function for each container. Blocks. */
MU_NODISCARD int nat_apparmor_load(struct mu_error *err);

#endif
