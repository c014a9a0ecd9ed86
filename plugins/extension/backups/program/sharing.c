/* See sharing.h. */
#include "program/sharing.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

enum { SHARED_GID = 60950, RESTIC_ID_LEN = 64 };

void sharing_begin(void)
{
    /* restic gives new files to the group if the group may read the file `config`. */
    if (getegid() == SHARED_GID) {
        (void)umask(007);
    }
}

/* Returns whether the entry is shared. Callers may ignore that, because the other
 * masters' probes report it. */
static bool share_entry(const char *path, const struct stat *st)
{
    bool is_dir = S_ISDIR(st->st_mode);
    if (st->st_uid != geteuid() || (!is_dir && !S_ISREG(st->st_mode))) {
        return false;
    }
    /* A group with permissions is an administrator's own way of sharing. */
    if (st->st_gid != SHARED_GID &&
        ((st->st_mode & S_IRWXG) != 0 || lchown(path, (uid_t)-1, SHARED_GID) < 0)) {
        return false;
    }
    /* A master of 0.4.0 is not in the group, but may own the directories. So they alone
     * keep other users away from the encrypted files. */
    mode_t wanted = is_dir ? S_IRWXG : S_IRGRP | S_IROTH;
    if ((st->st_mode & wanted) == wanted) {
        return true;
    }
    mode_t mode = (st->st_mode & ALLPERMS) | wanted;
    return fchmodat(AT_FDCWD, path, mode, AT_SYMLINK_NOFOLLOW) == 0;
}

/* The walk enters each directory and verifies it. With whole paths, another writer could
 * swap a directory for a link to the master's keys. */
static FTS *walk_repository(const char *target)
{
    if (chdir("/") <
        0) { /* fts uses whole paths if it cannot open the current directory */
        return NULL;
    }
    mu_auto_free char *path = mu_xasprintf("%s/cluster", target);
    return fts_open((char *[]){path, NULL}, FTS_PHYSICAL, NULL);
}

void sharing_end(const char *target)
{
    mu_auto_free char *config = mu_xasprintf("%s/cluster/config", target);
    mu_auto_free char *top = realpath(target, NULL);
    struct stat st;
    if (getegid() != SHARED_GID || access(config, F_OK) < 0 || top == NULL) {
        return;
    }
    if (stat(top, &st) == 0 && (st.st_mode & S_IXOTH) == 0) {
        share_entry(top, &st);
    }
    FTS *walk = walk_repository(target);
    if (walk == NULL) {
        return;
    }
    for (const FTSENT *e; (e = fts_read(walk)) != NULL;) {
        if (e->fts_info == FTS_D || e->fts_info == FTS_F) {
            share_entry(e->fts_accpath, e->fts_statp);
        }
    }
    (void)fts_close(walk); /* it was only read */
}

/* The target may hold other data, so only the repository is changed recursively. */
static int fail_for_permission(const char *target, struct mu_error *err)
{
    mu_auto_free char *repository = mu_xasprintf("%s/cluster", target);
    bool is_inside = access(repository, F_OK) == 0;
    const char *option = is_inside ? "-R " : "";
    return mu_fail(err, -EACCES,
                   "the master's user lacks permission: run 'chgrp %s%u' and 'chmod "
                   "%sg+rwX' on '%s'",
                   option, (unsigned)getegid(), option, is_inside ? repository : target);
}

int sharing_check_access(const char *target, bool may_create, struct mu_error *err)
{
    mu_auto_free char *repository = mu_xasprintf("%s/cluster", target);
    int rc = access(repository, R_OK | X_OK);
    if (rc < 0 && errno == ENOENT && may_create) {
        rc = access(target, W_OK);
    }
    return rc < 0 && errno == EACCES ? fail_for_permission(target, err) : 0;
}

/* Permissions do not show a read-only export. The write also makes an NFS client forget
 * its cached list of the snapshots. restic ignores a name that is no id. */
static int probe_writing(const char *target, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/cluster/snapshots/probe-XXXXXX", target);
    int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0 && errno == EACCES) {
        return fail_for_permission(target, err);
    }
    if (fd < 0) {
        return mu_fail(err, -EIO, "mount the leader's storage at '%s' there: %s", target,
                       mu_strerror(-errno));
    }
    plug_close(fd);
    (void)unlink(path); /* an empty file does no harm */
    return 0;
}

/* Returns why this master cannot use the entry as an errno value, or 0. */
static int entry_errno(const FTSENT *e)
{
    /* The temporary files of a running restic are private, and have longer names. */
    if (e->fts_namelen > RESTIC_ID_LEN || strncmp(e->fts_name, "probe-", 6) == 0) {
        return 0;
    }
    int wanted = e->fts_info == FTS_D ? R_OK | W_OK | X_OK : R_OK;
    int cause = 0;
    if (e->fts_info == FTS_DNR || e->fts_info == FTS_ERR || e->fts_info == FTS_NS) {
        cause = e->fts_errno;
    } else if (access(e->fts_accpath, wanted) < 0) {
        cause = errno;
    }
    /* Another master may delete a file during the walk. NFS reports that as ESTALE. */
    return cause == ENOENT || cause == ESTALE ? 0 : cause;
}

int sharing_probe(const char *target, const char *snapshot, struct mu_error *err)
{
    sharing_end(target);
    int rc = probe_writing(target, err);
    if (rc < 0) {
        return rc;
    }
    FTS *walk = walk_repository(target);
    if (walk == NULL) {
        return mu_fail(err, -EIO, "read '%s': %s", target, mu_strerror(-errno));
    }
    bool has_snapshot = snapshot[0] == '\0';
    int cause = 0;
    while (cause == 0) {
        const FTSENT *e = fts_read(walk);
        if (e == NULL) {
            cause = errno; /* 0 after the last entry */
            break;
        }
        cause = entry_errno(e);
        has_snapshot |= strncmp(e->fts_name, snapshot, strlen(snapshot)) == 0;
    }
    (void)fts_close(walk); /* it was only read */
    if (cause == EACCES) {
        return fail_for_permission(target, err);
    }
    if (cause != 0) {
        return mu_fail(err, -EIO, "read '%s': %s", target, mu_strerror(-cause));
    }
    if (!has_snapshot) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "mount the leader's storage at '%s' there: it lacks the backup %s",
                       target, snapshot);
    }
    return 0;
}
