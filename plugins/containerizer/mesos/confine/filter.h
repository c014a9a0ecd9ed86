/* Translates a seccomp profile into a filter program for the kernel. Blocks for some
 * milliseconds. */
#ifndef NAT_FILTER_H
#define NAT_FILTER_H

#include "profile.h"

struct nat_filter { /* an array of struct sock_filter */
    void *code;
    size_t len; /* in bytes; 0: no filter */
    /* The names of system calls whose rules the filter lacks, separated by commas. */
    char unknown[256];
};

/* Return false in a build without libseccomp. */
bool nat_filter_is_built(void);
/* Build the filter. `capabilities` is the set that tasks may have. It is needed because
 * some rules apply only if tasks have a certain capability, and others only if they lack
 * it. As under Docker, a profile that refuses calls by default answers ENOSYS to calls
 * that are newer than the profile. The caller frees out->code. Errors: MU_E_UNSUPPORTED
 * (built without libseccomp), MU_E_INVALID. */
MU_NODISCARD int nat_filter_make(const struct nat_profile *p,
                                 uint64_t capabilities,
                                 struct nat_filter *out,
                                 struct mu_error *err);

#endif
