/* Runs restic on one repository, and turns its failures into reasons. The calls block.
 *
 * The password and the key of SSH are files in this process's memory, so they are on no
 * disk and on no command line. The keys of S3 are in restic's environment. */
#ifndef BACKUPS_REPOSITORY_H
#define BACKUPS_REPOSITORY_H

#include <jansson.h>

#include <muster/buf.h>

#include "targets/address.h"

struct repository {
    const json_t *spec; /* {url, name, password, origin, login?, hostKey?} */
    const char *dir;    /* restic's working directory, or "" */
    /* The host name of this cluster's snapshots. Each `target add` in another cluster
     * gives a greater one. */
    char origin[32];
    struct bk_address address;
    int password_fd, key_fd, hosts_fd;
    int log_fd; /* of ssh, because restic may end before it has passed on ssh's errors */
    uint64_t silence_ms; /* 0: that of the order */
    char ssh[1024];
    char *cache; /* only within repository_run_cached() */
    bool is_short_of_room;
    /* Of the last call: */
    struct mu_buf output, errors;
    char snapshot[9]; /* that `backup` has written, even if it has failed */
};

/* is_first_contact: the target may be empty, and any key of its host is accepted. Close
 * the repository after a failure too. */
int repository_open(struct repository *r,
                    const json_t *order,
                    bool is_first_contact,
                    struct mu_error *err);
void repository_close(struct repository *r);
/* Run restic with `words`, which end with NULL, and the array `more`, which may be NULL.
 * MU_E_NOT_FOUND: the repository surely does not exist. -EDQUOT: the target may be full.
 */
int repository_run(struct repository *r,
                   const char *const *words,
                   const json_t *more,
                   struct mu_error *err);
/* The same for a command that walks through folders. Without a cache, restic asks the
 * target for each folder by itself. The cache begins empty and ends with the command, so
 * it hides no damage. -ENOSPC: the disk has no room for it. The command may then be half
 * done, and the caller goes on with repository_run(). */
int repository_run_cached(struct repository *r,
                          const char *const *words,
                          const json_t *more,
                          struct mu_error *err);
#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
/* The key that the SFTP server has shown, or "". */
json_t *repository_host_key(const struct repository *r);

#endif
