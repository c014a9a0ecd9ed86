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

/* The other masters' probes report a failure of these calls. */
static void share_entry(const char *path, const struct stat *st)
{
    bool is_dir = S_ISDIR(st->st_mode);
    if (st->st_uid != geteuid() || (!is_dir && !S_ISREG(st->st_mode))) {
        return;
    }
    /* A group with permissions is an administrator's own way of sharing. */
    if (st->st_gid != SHARED_GID &&
        ((st->st_mode & S_IRWXG) != 0 || lchown(path, (uid_t)-1, SHARED_GID) < 0)) {
        return;
    }
    /* A master of 0.4.0 is not in the group, but may own the directories. So they alone
     * keep other users away from the encrypted files. */
    mode_t wanted = is_dir ? S_IRWXG : S_IRGRP | S_IROTH;
    if ((st->st_mode & wanted) != wanted) {
        (void)fchmodat(AT_FDCWD, path, (st->st_mode & ALLPERMS) | wanted,
                       AT_SYMLINK_NOFOLLOW);
    }
}

static FTS *walk_repository(const char *target)
{
    mu_auto_free char *path = mu_xasprintf("%s/cluster", target);
    return fts_open((char *[]){path, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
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
            share_entry(e->fts_path, e->fts_statp);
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
    bool has_snapshot = snapshot[0] == '\0', is_denied = false;
    for (const FTSENT *e; !is_denied && (e = fts_read(walk)) != NULL;) {
        bool is_dir = e->fts_info == FTS_D;
        /* The temporary files of a running restic are private, and have longer names. */
        is_denied = e->fts_namelen <= RESTIC_ID_LEN &&
                    strncmp(e->fts_name, "probe-", 6) != 0 &&
                    access(e->fts_path, is_dir ? R_OK | W_OK | X_OK : R_OK) < 0 &&
                    errno == EACCES;
        has_snapshot |= strncmp(e->fts_name, snapshot, strlen(snapshot)) == 0;
    }
    (void)fts_close(walk); /* it was only read */
    if (is_denied) {
        return fail_for_permission(target, err);
    }
    if (!has_snapshot) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "mount the leader's storage at '%s' there: it lacks the backup %s",
                       target, snapshot);
    }
    return 0;
}
