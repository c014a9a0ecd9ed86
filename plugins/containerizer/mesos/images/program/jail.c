#include "jail.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <seccomp.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "kit/alloc.h"

static int change_root(const char *dir)
{
    const unsigned long harmless = MS_NODEV | MS_NOSUID | MS_NOEXEC;
    /* The last steps are those of pivot_root(2) for a root without a spare directory. */
    return unshare(CLONE_NEWNS) < 0 ||
                   mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0 ||
                   mount(dir, dir, NULL, MS_BIND, NULL) < 0 ||
                   mount(NULL, dir, NULL, MS_REMOUNT | MS_BIND | harmless, NULL) < 0 ||
                   chdir(dir) < 0 || syscall(SYS_pivot_root, ".", ".") < 0 ||
                   umount2(".", MNT_DETACH) < 0 || chdir("/") < 0
               ? -errno
               : 0;
}

/* Without CAP_SYS_ADMIN, the kernel also refuses the attributes trusted.overlay.*. */
static int drop_capabilities(void)
{
    const uint32_t needed = 1u << CAP_CHOWN | 1u << CAP_DAC_OVERRIDE | 1u << CAP_FOWNER |
                            1u << CAP_FSETID | 1u << CAP_MKNOD | 1u << CAP_SETFCAP;
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};
    if (syscall(SYS_capget, &header, sets) < 0) {
        return -errno;
    }
    uint32_t kept = sets[0].permitted & needed;
    sets[0] = (struct __user_cap_data_struct){.effective = kept, .permitted = kept};
    sets[1] = (struct __user_cap_data_struct){0};
    return syscall(SYS_capset, &header, sets) < 0 ? -errno : 0;
}

static int limit_memory(void)
{
#ifdef MU_SANITIZING
    return 0; /* a sanitizer reserves terabytes */
#else
    /* Enough for the largest windows of zstd and xz, and for a million directories. */
    const struct rlimit limit = {512u << 20, 512u << 20};
    return setrlimit(RLIMIT_AS, &limit) < 0 ? -errno : 0;
#endif
}

static int allow_calls(scmp_filter_ctx filter)
{
    /* Each architecture has only some of these calls. */
    static const char *const allowed[] = {"brk",
                                          "chmod",
                                          "close",
                                          "exit_group",
                                          "fchmodat",
                                          "fchownat",
                                          "fstat",
                                          "fstat64",
                                          "fstatat64",
                                          "ftruncate",
                                          "ftruncate64",
                                          "futex",
                                          "getdents64",
                                          "getrandom",
                                          "lchown",
                                          "lchown32",
                                          "linkat",
                                          "lsetxattr",
                                          "lstat",
                                          "madvise",
                                          "mkdir",
                                          "mkdirat",
                                          "mknod",
                                          "mknodat",
                                          "mremap",
                                          "munmap",
                                          "newfstatat",
                                          "pwrite64",
                                          "read",
                                          "readlink",
                                          "readlinkat",
                                          "rmdir",
                                          "rt_sigreturn",
                                          "sigaltstack",
                                          "stat",
                                          "statfs",
                                          "statfs64",
                                          "statx",
                                          "symlink",
                                          "symlinkat",
                                          "sync_file_range",
                                          "sync_file_range2",
                                          "unlink",
                                          "unlinkat",
                                          "utimensat",
                                          "utimensat_time64",
                                          "write"};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < PLUG_COUNT_OF(allowed); i++) {
        int number = seccomp_syscall_resolve_name(allowed[i]);
        rc = number < 0 ? 0 : seccomp_rule_add(filter, SCMP_ACT_ALLOW, number, 0);
    }
    return rc;
}

static int allow_limited_calls(scmp_filter_ctx filter)
{
    /* Libraries look for their settings and modules below the root, which the archive
     * now controls. glibc's iconv would load such a module. So no existing file can be
     * opened, and no memory becomes executable. */
    static const struct {
        const char *name;
        unsigned argument;
        scmp_datum_t mask, value;
    } limited[] = {
        {"openat", 2, O_CREAT | O_EXCL, O_CREAT | O_EXCL},
        {"openat", 2, O_DIRECTORY, O_DIRECTORY},
        {"mmap", 2, PROT_EXEC, 0},
        {"mmap2", 2, PROT_EXEC, 0},
        {"mprotect", 2, PROT_EXEC, 0},
        /* Commands up to 3 only concern the descriptor. Others can send signals. */
        {"fcntl", 1, ~(scmp_datum_t)3, 0},
        {"fcntl64", 1, ~(scmp_datum_t)3, 0}};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < PLUG_COUNT_OF(limited); i++) {
        const struct scmp_arg_cmp test = {limited[i].argument, SCMP_CMP_MASKED_EQ,
                                          limited[i].mask, limited[i].value};
        int number = seccomp_syscall_resolve_name(limited[i].name);
        rc = number < 0
                 ? 0
                 : seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, number, 1, &test);
    }
    return rc;
}

static int filter_calls(void)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(ENOSYS));
    int rc = filter == NULL ? -ENOMEM : allow_calls(filter);
    if (rc == 0) {
        rc = allow_limited_calls(filter);
    }
    if (rc == 0) {
        rc = seccomp_load(filter);
    }
    seccomp_release(filter);
    return rc;
}

int img_jail_enter(const char *dir, struct mu_error *err)
{
    closefrom(STDERR_FILENO + 1);
    int rc = change_root(dir);
    if (rc == 0) {
        rc = limit_memory();
    }
    if (rc == 0) {
        rc = drop_capabilities();
    }
    if (rc == 0) {
        rc = prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 ? -errno : filter_calls();
    }
    return rc < 0 ? mu_fail(err, rc, "confine the unpacking: %s", mu_strerror(rc)) : 0;
}
