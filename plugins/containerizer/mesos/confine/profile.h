/* A seccomp profile in the form that Docker and Mesos use. Names, such as those of
 * actions and system calls, are kept as strings here. filter.c interprets them. */
#ifndef NAT_PROFILE_H
#define NAT_PROFILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <muster/error.h>
#include <muster/task.h>

enum { NAT_PROFILE_ARGS = 6 };

struct nat_profile_arg {
    unsigned index;
    const char *op; /* SCMP_CMP_EQ and others */
    uint64_t value, value_two;
};

/* A condition that decides whether a rule applies. An empty condition has no effect. */
struct nat_profile_condition {
    struct mu_strings capabilities, arches; /* arches has Go's names, such as amd64 */
    char *min_kernel;                       /* such as "4.8"; NULL: any */
};

struct nat_profile_rule {
    struct mu_strings names; /* of system calls */
    char *action;            /* SCMP_ACT_ALLOW and others */
    bool has_errno;
    uint16_t errno_value;
    struct nat_profile_arg args[NAT_PROFILE_ARGS];
    size_t arg_count;
    struct nat_profile_condition includes, excludes;
};

struct nat_profile {
    char *default_action;
    bool has_default_errno;
    uint16_t default_errno;
    struct mu_strings arches; /* SCMP_ARCH_X86 and others, besides the host's own */
    struct nat_profile_rule *rules;
    size_t rule_count;
};

void nat_profile_release(struct nat_profile *p);

#endif
