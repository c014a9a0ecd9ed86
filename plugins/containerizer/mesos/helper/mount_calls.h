/* The kernel's calls for mounts by descriptor, which not every libc declares. Each
 * function returns a negative errno on failure. */
#ifndef NAT_HELPER_MOUNT_CALLS_H
#define NAT_HELPER_MOUNT_CALLS_H

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    NAT_SYS_MOUNT_SETATTR = SYS_open_tree + 14, /* on all architectures */
    NAT_AT_RECURSIVE = 0x8000,
};

/* Return a detached copy of the mounts at and below an open file. */
static inline int nat_mount_clone(int fd)
{
    enum { CLONE_TREE_FLAG = 1 };
    long tree = syscall(SYS_open_tree, fd, "",
                        CLONE_TREE_FLAG | O_CLOEXEC | AT_EMPTY_PATH | NAT_AT_RECURSIVE);
    return tree < 0 ? -errno : (int)tree;
}

/* Stop the propagation to and from a mount. Otherwise a file system that the host mounts
 * later would appear there, and be writable. */
static inline int nat_mount_restrict(int fd, bool is_recursive, bool is_read_only)
{
    const struct {
        uint64_t set, clear, propagation, user_namespace;
    } attributes = {.set = is_read_only /* MOUNT_ATTR_RDONLY */,
                    .propagation = MS_PRIVATE};
    return syscall(NAT_SYS_MOUNT_SETATTR, fd, "",
                   AT_EMPTY_PATH | (is_recursive ? NAT_AT_RECURSIVE : 0), &attributes,
                   sizeof(attributes)) < 0
               ? -errno
               : 0;
}

static inline int nat_mount_attach(int tree, int place)
{
    enum { FROM_DESCRIPTOR = 0x4, TO_DESCRIPTOR = 0x40 };
    return syscall(SYS_move_mount, tree, "", place, "", FROM_DESCRIPTOR | TO_DESCRIPTOR) <
                   0
               ? -errno
               : 0;
}

#endif
