/* The flags of the plugins that keep their data in ZooKeeper. A process has each flag
 * once, so all these plugins use the same definitions. */
#ifndef ZK_FLAGS_H
#define ZK_FLAGS_H

#include <muster/flag.h>

#include "url.h"

#define ZKS_SECURITY_FLAGS                                                               \
    {"zk_tls",                                                                           \
     MU_FLAG_STRING,                                                                     \
     MU_FLAG_GLOBAL_NAME,                                                                \
     NULL,                                                                               \
     "CA_FILE,CERT_FILE,KEY_FILE",                                                       \
     "Connect to ZooKeeper with TLS. Needs a libzookeeper_mt that was built with "       \
     "OpenSSL."},                                                                        \
    {                                                                                    \
        "zk_sasl", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "MECHANISM",               \
            "Sign in to ZooKeeper with SASL: GSSAPI, or DIGEST-MD5,USER,PASSWORD_FILE. " \
            "Needs a "                                                                   \
            "libzookeeper_mt that was built with Cyrus SASL."                            \
    }

#define ZKS_FLAGS                                                                        \
    {"zk",                                                                               \
     MU_FLAG_STRING,                                                                     \
     MU_FLAG_GLOBAL_NAME | MU_FLAG_SECRET,                                               \
     NULL,                                                                               \
     "URL",                                                                              \
     "ZooKeeper servers and path: zk://[USER:PASSWORD@]HOST:PORT,.../PATH."},            \
        {"zk_session_timeout",                                                           \
         MU_FLAG_DURATION,                                                               \
         MU_FLAG_GLOBAL_NAME,                                                            \
         "10secs",                                                                       \
         NULL,                                                                           \
         "Time after which ZooKeeper considers an unresponsive master dead."},           \
        ZKS_SECURITY_FLAGS

/* Read and check the flags. needed_by names the caller, such as "the registry zk". The
 * name appears in the error text if --zk is missing. The caller releases out_url. */
int zks_flags_read(const struct mu_flags *values,
                   const char *needed_by,
                   struct zks_url *out_url,
                   uint64_t *out_timeout_ms,
                   struct mu_error *err);
/* Check the values of --zk_tls and --zk_sasl, and add them to url. NULL or "": the flag
 * is not given. The caller releases url, even after an error. */
int zks_flags_secure(struct zks_url *url,
                     const char *tls,
                     const char *sasl,
                     struct mu_error *err);

#endif
