/* This file uses raw system calls. nat_fork_into() bypasses libc's fork(), so libc may
 * believe that the parent's other threads still exist. */
#include "confine.h"

#include <errno.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <linux/securebits.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { CAPABILITIES = 64 };

static long control(int option, unsigned long a, unsigned long b)
{
    return syscall(SYS_prctl, option, a, b, 0UL, 0UL);
}

static bool has(uint64_t set, unsigned capability)
{
    return (set >> capability & 1) != 0;
}

static bool is_confined(const struct nat_spec *s)
{
    return s->has_effective || s->has_bounding || s->filter_len > 0 || s->no_new_privs;
}

int nat_confine_begin(const struct nat_spec *spec, struct nat_fault *fault)
{
    if (spec->has_user && is_confined(spec) && control(PR_SET_KEEPCAPS, 1, 0) < 0) {
        return nat_fault_set(fault, errno, "keep the capabilities");
    }
    return 0;
}

/* ---- capabilities ---- */

static int get_permitted(uint64_t *out)
{
    struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &head, data) < 0) {
        return -1;
    }
    *out = data[0].permitted | (uint64_t)data[1].permitted << 32;
    return 0;
}

static int set_all(uint64_t permitted, uint64_t inheritable)
{
    struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = {
        {(uint32_t)permitted, (uint32_t)permitted, (uint32_t)inheritable},
        {(uint32_t)(permitted >> 32), (uint32_t)(permitted >> 32),
         (uint32_t)(inheritable >> 32)},
    };
    return (int)syscall(SYS_capset, &head, data);
}

static int bound(uint64_t set, struct nat_fault *fault)
{
    /* PR_CAPBSET_READ fails for numbers that the kernel does not know. */
    for (unsigned i = 0; i < CAPABILITIES && control(PR_CAPBSET_READ, i, 0) >= 0; i++) {
        if (!has(set, i) && control(PR_CAPBSET_DROP, i, 0) < 0) {
            return nat_fault_set(fault, errno, "limit the capabilities");
        }
    }
    return 0;
}

/* After execve(), a process of a user other than root keeps only its ambient
 * capabilities. With SECBIT_NOROOT, the same holds for root, which would otherwise get
 * the whole bounding set. */
static int
become_effective(const struct nat_spec *s, uint64_t permitted, struct nat_fault *fault)
{
    if (!s->has_effective) {
        /* Drop the capabilities that nat_confine_begin() has kept. */
        return s->has_user && s->uid != 0 && set_all(0, 0) < 0
                   ? nat_fault_set(fault, errno, "give up the capabilities")
                   : 0;
    }
    uint64_t set = s->effective & permitted;
    if (control(PR_SET_SECUREBITS, SECBIT_NOROOT | SECBIT_NOROOT_LOCKED, 0) < 0 ||
        control(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0) < 0 ||
        set_all(set, set) < 0) {
        return nat_fault_set(fault, errno, "set the capabilities");
    }
    for (unsigned i = 0; i < CAPABILITIES; i++) {
        if (has(set, i) && control(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, i) < 0) {
            return nat_fault_set(fault, errno, "set the capabilities");
        }
    }
    return 0;
}

/* ---- system calls ---- */

static int install_filter(const struct nat_spec *s, struct nat_fault *fault)
{
    struct sock_fprog program = {
        .len = (unsigned short)(s->filter_len / sizeof(struct sock_filter)),
        .filter = s->filter,
    };
    if (s->filter_len == 0) {
        return 0;
    }
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) < 0
               ? nat_fault_set(fault, errno, "install the seccomp profile")
               : 0;
}

/* ---- all restrictions together ---- */

int nat_confine_finish(const struct nat_spec *spec, struct nat_fault *fault)
{
    uint64_t permitted = 0;
    if (!is_confined(spec)) {
        return 0;
    }
    /* nat_confine_begin() has kept the capabilities. Make them effective again. */
    if (get_permitted(&permitted) < 0 || set_all(permitted, 0) < 0) {
        return nat_fault_set(fault, errno, "use the capabilities");
    }
    int rc = spec->has_bounding ? bound(spec->bounding, fault) : 0;
    /* The kernel accepts a filter only from a process that has CAP_SYS_ADMIN or has set
     * no_new_privs. Without no_new_privs, the filter must therefore be installed before
     * the capabilities are dropped. The profile must then allow the system calls of
     * become_effective(). */
    if (rc == 0 && !spec->no_new_privs) {
        rc = install_filter(spec, fault);
    }
    if (rc == 0) {
        rc = become_effective(spec, permitted, fault);
    }
    if (rc == 0 && spec->no_new_privs) {
        rc = control(PR_SET_NO_NEW_PRIVS, 1, 0) < 0
                 ? nat_fault_set(fault, errno, "forbid new privileges")
                 : install_filter(spec, fault);
    }
    return rc;
}
