/* The directory of one network, <work_dir>/networks/<name>/:
 *
 *   record       the plugins' configuration and result (codec_record.h). It is written
 *                before the first plugin runs, and again after the last one.
 *   ns           the network namespace
 *   hosts, hostname, resolv.conf
 *                the containers see these files in /etc
 *
 * As long as the directory exists, plugins may have left something on the host. Worker
 * threads call these functions.
 */
#ifndef NAT_NETWORK_DIRECTORY_H
#define NAT_NETWORK_DIRECTORY_H

#include <stdbool.h>

#include <muster/error.h>

#include "codec_record.h"

/* Create the directory with the record and the namespace. The parent directory is
 * created, too, if it is missing. */
int nat_net_dir_make(const char *dir, const struct nat_record *r, struct mu_error *err);
/* Switch IPv6 off on the container's interface, as Docker does. With a link-local
 * address there, glibc resolves "localhost" to ::1 first. */
void nat_net_dir_disable_ipv6(const char *dir);
/* Write the files for /etc, and write the record again. Call this function after the
 * plugins have created the network. `resolvers` is the text of resolv.conf. */
int nat_net_dir_finish(const char *dir,
                       const struct nat_record *r,
                       const char *hostname,
                       const char *resolvers,
                       struct mu_error *err);
/* Load the record. Returns NULL if the record is missing or damaged. The caller then
 * assumes that no plugin has run, because the record is written atomically before the
 * first plugin runs. */
struct nat_record *nat_net_dir_load(const char *dir);
/* It is no error if there is no such directory. */
int nat_net_dir_remove(const char *dir, struct mu_error *err);

/* Creates network namespaces that exist until nat_namespace_remove() is called.
 *
 * Normally, the kernel removes a namespace when its last process exits. The CNI plugins
 * could then no longer find out what to remove on the host. So a bind mount keeps the
 * namespace alive. Worker threads call these functions. */

/* Create a namespace in which only `lo` is up, and mount it on a new file. */
int nat_namespace_make(const char *path, struct mu_error *err);
/* Return true if a namespace is mounted on the file. After a reboot of the host, only the
 * file is left, so the result is false. */
bool nat_namespace_is_there(const char *path);
/* Remove the file and the mount. It is no error if there is none. */
int nat_namespace_remove(const char *path);

#endif
