/* Parses ZooKeeper URLs as Mesos writes them:
 * zk://[USER:PASSWORD@]HOST:PORT,HOST:PORT,.../PATH. The code does no I/O. Any thread may
 * call these functions. */
#ifndef ZK_URL_H
#define ZK_URL_H

#include <muster/error.h>

struct zks_url {
    /* Such as "h1:2181,h2:2181". In each server, the port follows the last colon. */
    char *hosts;
    /* Such as "/mesos". It begins with '/' and does not end with it. */
    char *path;
    char *auth; /* "user:password"; NULL: none */
    /* From the flags --zk_tls and --zk_sasl. NULL: not given. */
    char *tls; /* "CA_FILE,CERT_FILE,KEY_FILE" */
    char *sasl_mechanism, *sasl_user, *sasl_password_file;
};

/* If a host has no port, its port is 2181. Error texts name the invalid part, but never
 * the password. */
int zks_url_parse(const char *text, struct zks_url *out_url, struct mu_error *err);
void zks_url_release(struct zks_url *url);

#endif
