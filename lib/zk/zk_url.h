/* Converts ZooKeeper's address from the forms that users write to the form that plugins
 * read: zk://[USER:SECRET@]HOST[:PORT],.../PATH. The functions have no side effects, and
 * any thread may call them. */
#ifndef MU_ZK_ZK_URL_H
#define MU_ZK_ZK_URL_H

#include <muster/buf.h>
#include <muster/error.h>

/* True if the text begins with zk://, in upper or lower case. Leading blanks are ignored.
 * text may be NULL. */
bool zk_url_is(const char *text);

/* Normalize a URL. These forms are accepted too: zk://A/mesos,B/mesos and
 * zk://A/mesos,zk://B/mesos if all paths are equal, blanks and newlines between the
 * servers, and slashes at the end of the path. The caller frees *out_url. Errors:
 * MU_E_INVALID. The error text does not show the URL, because it may contain a secret. */
MU_NODISCARD int zk_url_normalise(const char *text, char **out_url, struct mu_error *err);

/* Hide the user and the secret in zk://USER:SECRET@HOST:PORT,.../PATH. The secret may
 * contain any character except '/', even '@'. So the secret ends at the last '@' before
 * the path. */
void zk_url_hide_secret(struct mu_buf *shown);

#endif
