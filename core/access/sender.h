/* Reads the credentials of a request, without checking them, and the address of its
 * sender. Any thread. */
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
/* Copy the address without its port. Of an IPv6 address, only the network is copied
 * (/64), because one customer of a provider has a whole network. */
void sender_address(const char *peer, char out[SENDER_ADDRESS_MAX]);

#endif
