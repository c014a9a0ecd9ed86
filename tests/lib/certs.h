/* Creates certificates for tests. Each run of a test creates its own certificates. */
#ifndef MU_TESTS_CERTS_H
#define MU_TESTS_CERTS_H

#include <stdbool.h>

struct certs_ask {
    const char *dir;
    const char *name;  /* writes DIR/NAME.pem and DIR/NAME.key */
    const char *ca;    /* the name of the CA that signs it; NULL: it is a CA */
    const char *hosts; /* "DNS:localhost,IP:127.0.0.1" */
    bool is_expired;
};

void certs_make(const struct certs_ask *ask);
/* Make a CA "ca", and "server" for 127.0.0.1 and localhost. */
void certs_make_usual(const char *dir);
/* Create a new directory below /tmp. */
void certs_make_dir(char path[64]);
/* Remove the directory and the files in it. */
void certs_remove_dir(const char *path);

#endif
