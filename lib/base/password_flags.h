/* The daemons' flags that give them passwords. A daemon without any of these serves only
 * its own machine, unless it has --open_cluster. */
#ifndef MU_BASE_PASSWORD_FLAGS_H
#define MU_BASE_PASSWORD_FLAGS_H

#define PASSWORD_FLAGS "credentials", "http_credentials", "jwt_secret_key", "credential"

#endif
