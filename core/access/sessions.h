/* The routes with which the web page signs in and out: /muster/session.
 *
 * The page sends a name and a password once, and gets a cookie that scripts cannot read.
 * So the page need not store the password. Every master accepts the cookie, because all
 * of them derive the same key from their credentials. Loop thread. */
#ifndef MU_ACCESS_SESSIONS_H
#define MU_ACCESS_SESSIONS_H

#include <muster/host.h>

struct access_gate;

struct sessions {
    const struct mu_host *host;
    struct access_gate *gate; /* NULL: nobody has to sign in */
    bool has_passwords;       /* false: nobody can sign in */
};

/* Add the routes to a listener. s must outlive the server. */
MU_NODISCARD int
sessions_start(struct sessions *s, const char *listener, struct mu_error *err);

#endif
