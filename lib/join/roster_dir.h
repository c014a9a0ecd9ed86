/* A master's copy of the roster (roster.h), in the folder of secure_dir.h. The calls take
 * that folder as `dir`, and they block.
 *
 *   managed               exists on the masters of a cluster of `muster init --start`
 *   masters/password      opens ZooKeeper; the same on all masters
 *   masters/identity.pem  the key and the certificate of this host's ZooKeeper server
 *   masters/roster.json   the roster. A cluster that never invited a master has none
 *
 * The package's services read these files, which follow from the ones above:
 *
 *   masters/trust.pem     the members' certificates; ZooKeeper notices a change
 *   masters/zk            the master's --zk
 *   masters/settings      lines with name=value: id, epoch, seat, address, quorum, and
 *                         server.N for each voter and for this host. seat=removed keeps
 *                         the master and ZooKeeper from starting */
#ifndef MU_JOIN_ROSTER_DIR_H
#define MU_JOIN_ROSTER_DIR_H

#include "join/roster.h"

bool roster_dir_is_managed(const char *dir);
MU_NODISCARD int roster_dir_set_managed(const char *dir, struct mu_error *err);

/* Return the password, or store the cluster's. With NULL, roster_dir_set_password() makes
 * one, unless there is one. The caller frees *out. */
MU_NODISCARD int roster_dir_password(const char *dir, char **out, struct mu_error *err);
MU_NODISCARD int
roster_dir_set_password(const char *dir, const char *password, struct mu_error *err);

/* Return the certificate of this host's ZooKeeper server. With an address, make the key
 * and the certificate if there are none. The caller frees *out_cert. */
MU_NODISCARD int roster_dir_identity(const char *dir,
                                     const char *address,
                                     char **out_cert,
                                     struct mu_error *err);

/* Read the roster. *out_self is the id of the member with this host's certificate, or 0
 * if this host was removed. -ENOENT: there is no roster. The caller releases *out. */
MU_NODISCARD int roster_dir_read(const char *dir,
                                 struct roster *out,
                                 uint32_t *out_self,
                                 struct mu_error *err);
/* Store the roster, unless the folder has a newer one. Then write the files that follow
 * from the stored roster, so a second call completes one that was interrupted. Processes
 * that call this at the same time take turns. Needs the password and the identity. */
MU_NODISCARD int
roster_dir_install(const char *dir, const struct roster *r, struct mu_error *err);

#endif
