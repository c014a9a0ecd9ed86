/* Reads the credentials and the sender's address from a request. It does not check the
 * credentials. Any thread. */
#ifndef MU_ACCESS_SENDER_H
#define MU_ACCESS_SENDER_H

#include <muster/buf.h>
#include <muster/http.h>

enum sender_form {
    SENDER_NONE,      /* no credentials */
    SENDER_PASSWORD,  /* HTTP basic authentication */
    SENDER_TOKEN,     /* a bearer token */
    SENDER_SESSION,   /* the cookie of the web page */
    SENDER_MALFORMED, /* a header that cannot be read */
};

enum { SENDER_ADDRESS_MAX = 64 };

#define SENDER_COOKIE "muster_session" /* holds the session of the web page */

struct sender {
    enum sender_form form;
    /* The name and the password, with a NUL byte between them, or the token. */
    struct mu_buf text;
    const char *password; /* in text */
};

/* Fill *out. The caller releases out->text. */
void sender_read(const struct mu_http_request *request, struct sender *out);
/* Copy the address without its port. For an IPv6 address, copy only the /64 prefix,
 * because an Internet provider gives a whole /64 network to each customer. */
void sender_address(const char *peer, char out[SENDER_ADDRESS_MAX]);

#endif
