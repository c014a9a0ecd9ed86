/* The addresses of masters, as users write them in --url and MUSTER_URL. */
#ifndef MU_CLI_ADDRESSES_H
#define MU_CLI_ADDRESSES_H

#include <stdbool.h>

#include <muster/error.h>

#include "base/vec.h"

struct cli_address {
    char *url;   /* "http://host:8080", without a slash at the end */
    char *shown; /* the URL without the user and the password */
    /* The host is this machine, so no proxy can reach it. */
    bool is_loopback;
    bool is_signed_in; /* requests carry a secret of the profile */
};

struct cli_addresses {
    MU_VEC(struct cli_address) items;
};

/* Parse "host", "host:port" or a URL, or several with commas between them. An address
 * without a scheme uses http, and port 8080 if it has no port. A wrong address returns
 * MU_E_INVALID. `err` does not quote the address, because the address may hold a
 * password. The caller releases `out` in any case. */
MU_NODISCARD int
cli_addresses_parse(const char *text, struct cli_addresses *out, struct mu_error *err);
/* Add a user and a password to the address. */
void cli_address_sign_in(struct cli_address *a, const char *user, const char *password);
void cli_addresses_release(struct cli_addresses *a);

/* Percent-encode a string for a URL. The caller frees the result. */
char *cli_encode(const char *text);
/* Like cli_encode(), but keeps the slashes of an app id. */
char *cli_encode_app(const char *id);

#endif
