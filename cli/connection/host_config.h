/* Finds the masters in the files that configure this host's services. The Debian package
 * turns the same files into flags (scripts/debian/start). A command needs them on a host
 * that has only an agent, and on a host whose own master is down. */
#ifndef MU_CLI_HOST_CONFIG_H
#define MU_CLI_HOST_CONFIG_H

#include <muster/buf.h>
#include <muster/error.h>

struct cli_host_config {
    struct mu_buf urls; /* with commas between them; may be empty */
    char *ca;           /* the file with the cluster's authority, or NULL */
    /* Why ZooKeeper has named no leader. Empty if it has, or if it was not asked. */
    struct mu_error zk_error;
};

/* Missing and unreadable files are skipped. The caller releases `out`. */
void cli_host_config_read(struct cli_host_config *out);
void cli_host_config_release(struct cli_host_config *c);

/* Does this host's master leave Marathon's port to apps? */
bool cli_host_has_one_port(void);
/* Has this host's master or agent a certificate? */
bool cli_host_has_tls(void);

/* The path of one of this host's files, such as "/etc/muster". The caller frees it. */
char *cli_host_path(const char *name);
/* Read a file whose second line lists masters. Returns NULL unless its first line is
 * `given`, the address at which that list was learned. The caller frees the list. */
char *cli_host_read_masters(const char *path, const char *given);

/* Find the daemon that belongs to this program. The caller frees the path. Returns NULL,
 * and fills `err`, if there is none. */
char *cli_host_find_daemon(struct mu_error *err);
/* False for a copy of this program that is no part of an installation. */
bool cli_host_has_own_daemon(void);

#endif
