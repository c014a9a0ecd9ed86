/* The restrictions that the agent's flags put on native tasks: capabilities, a seccomp
 * filter of system calls, no_new_privs and rlimits. Health checks and shells in a
 * container are confined in the same way. */
#ifndef NAT_CONFINE_H
#define NAT_CONFINE_H

#include <muster/flag.h>
#include <muster/host.h>

#include "confine/filter.h"
#include "containers/rlimits.h"
#include "helper/wire.h"

struct nat_confine {
    bool has_effective, has_bounding;
    uint64_t effective, bounding; /* bit masks, see capabilities.h */
    /* Tasks get no more rights by running programs with a setuid bit. */
    bool no_new_privs;
    struct nat_filter filter;
    struct plug_rlimits rlimits;
    /* Only for the type DOCKER, and not owned. Each may be NULL. */
    const char *apparmor;
    const struct nat_filter *second_filter;
    /* The values of --seccomp_config_dir and --seccomp_profile_name, or NULL. The flags
     * own these strings. */
    const char *profile_dir, *profile_name;
};

/* clang-format off */
#define NAT_CONFINE_FLAGS \
    {"isolation", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "LIST", \
     "As in Mesos. With 'linux/nnp' in the list, native tasks cannot gain privileges " \
     "through binaries such as sudo. Muster's other isolators are always on."}, \
    {"effective_capabilities", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "JSON", \
     "The capabilities of native tasks, whichever user they have: '{\"capabilities\": [\"NET_RAW\"]}'. " \
     "Default: root has all, and other users have none."}, \
    {"bounding_capabilities", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "JSON", \
     "The capabilities that native tasks can have at most. Default: those of " \
     "--effective_capabilities."}, \
    {"seccomp_config_dir", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "DIR", \
     "Directory with seccomp profiles in Docker's format."}, \
    {"seccomp_profile_name", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "FILE", \
     "File in --seccomp_config_dir that says which system calls native tasks may make. Default: all."}
/* clang-format on */

/* Read the flags. Errors name the flag. Blocks while it reads the profile. */
MU_NODISCARD int nat_confine_open(const struct mu_host *host,
                                  const struct mu_flags *values,
                                  struct nat_confine *out,
                                  struct mu_error *err);
/* Build c->filter from the profile `name` in c->profile_dir, for the capabilities of c.
 * If `name` is NULL, do nothing. Blocks. */
MU_NODISCARD int
nat_confine_use_profile(struct nat_confine *c, const char *name, struct mu_error *err);
/* Log the system calls of c's profile that the filter cannot tell apart. */
void nat_confine_warn(const struct mu_host *host, const struct nat_confine *c);
void nat_confine_release(struct nat_confine *c);
/* Add the fields to a NAT_SPEC or NAT_EXEC frame. If c is NULL, the task is not
 * confined. */
void nat_confine_encode(const struct nat_confine *c, struct nat_out *out);

#endif
