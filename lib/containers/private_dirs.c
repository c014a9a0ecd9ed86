/* See private_dirs.h. */
#include "private_dirs.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>

#define ACL_ATTRIBUTE "system.posix_acl_access"

enum { ACL_ENTRIES_MAX = 256 };

/* ---- access control lists ---- */

struct access_list {
    struct posix_acl_xattr_header head;
    struct posix_acl_xattr_entry v[ACL_ENTRIES_MAX];
};

/* Set an entry. The kernel wants the entries sorted by tag and id. */
static void set_entry(
    struct access_list *l, size_t *count, uint16_t tag, uint32_t id, unsigned rights)
{
    size_t at = 0;
    while (at < *count &&
           (le16toh(l->v[at].e_tag) < tag ||
            (le16toh(l->v[at].e_tag) == tag && le32toh(l->v[at].e_id) < id))) {
        at++;
    }
    if (at == *count || le16toh(l->v[at].e_tag) != tag || le32toh(l->v[at].e_id) != id) {
        memmove(&l->v[at + 1], &l->v[at], ((*count)++ - at) * sizeof(l->v[0]));
    }
    l->v[at] =
        (struct posix_acl_xattr_entry){htole16(tag), htole16(rights & 7u), htole32(id)};
}

int plug_acl_allow(int fd, uid_t uid, unsigned permissions)
{
    const uint32_t no_id = (uint32_t)ACL_UNDEFINED_ID;
    struct access_list l = {.head = {htole32(POSIX_ACL_XATTR_VERSION)}};
    size_t count = 0;
    struct stat st;
    if (fstat(fd, &st) < 0) {
        return -errno;
    }
    ssize_t len = fgetxattr(fd, ACL_ATTRIBUTE, &l, sizeof(l) - 2 * sizeof(l.v[0]));
    if (len >= (ssize_t)sizeof(l.head)) {
        count = ((size_t)len - sizeof(l.head)) / sizeof(l.v[0]);
    } else if (len < 0 && errno != ENODATA) {
        return -errno;
    } else {
        set_entry(&l, &count, ACL_USER_OBJ, no_id, st.st_mode >> 6);
        set_entry(&l, &count, ACL_GROUP_OBJ, no_id, st.st_mode >> 3);
        set_entry(&l, &count, ACL_OTHER, no_id, st.st_mode);
    }
    set_entry(&l, &count, ACL_USER, uid, permissions);
    set_entry(&l, &count, ACL_MASK, no_id, (st.st_mode >> 3) | permissions);
    size_t size = sizeof(l.head) + count * sizeof(l.v[0]);
    return fsetxattr(fd, ACL_ATTRIBUTE, &l, size, 0) < 0 ? -errno : 0;
}

/* ---- paths ---- */

/* If `path` ends with `middle` and one more name, remove both. */
static bool cut_pair(char *path, const char *middle)
{
    char *last = strrchr(path, '/');
    size_t len = strlen(middle);
    if (last == NULL || (size_t)(last - path) < len ||
        memcmp(last - len, middle, len) != 0) {
        return false;
    }
    *(last - len) = '\0';
    return true;
}

bool plug_private_dir_of_sandbox(const char *sandbox, struct plug_private_dir *out)
{
    if (snprintf(out->path, sizeof(out->path), "%s", sandbox) >= PATH_MAX) {
        return false;
    }
    (void)cut_pair(out->path, "/tasks"); /* only in a task group or a nest */
    return cut_pair(out->path, "/runs") || cut_pair(out->path, "/nest");
}

bool plug_private_dir_of_volume(const char *path, struct plug_private_dir *out)
{
    const char *at = strstr(path, "/volumes/roles/");
    return at != NULL && snprintf(out->path, sizeof(out->path), "%.*s/volumes",
                                  (int)(at - path), path) < PATH_MAX;
}

/* ---- modes ---- */

/* Admitted users can pass a private directory, but nobody can list it. */
bool plug_private_dir_is_open(const char *dir)
{
    struct stat st;
    return stat(dir, &st) == 0 && S_ISDIR(st.st_mode) &&
           (st.st_mode & (S_IRGRP | S_IROTH)) != 0;
}

int plug_private_dir_close(const char *dir)
{
    if (!plug_private_dir_is_open(dir)) {
        return 0;
    }
    /* With a list, the group's bits are the limit for its entries. */
    bool has_list = getxattr(dir, ACL_ATTRIBUTE, NULL, 0) > 0;
    return chmod(dir, has_list ? 0710 : 0700) < 0 ? -errno : 0;
}

int plug_private_dir_admit(const char *dir, uid_t uid)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return -errno;
    }
    int rc = plug_acl_allow(fd, uid, ACL_EXECUTE);
    if (rc == -EOPNOTSUPP) {
        rc = fchmod(fd, 0711) < 0 ? -errno : 0;
    }
    (void)close(fd); /* nothing was written */
    return rc;
}
