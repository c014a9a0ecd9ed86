/* The interface "tls_ends": how long the certificates that the core uses are valid. The
 * extension `supplies` makes problems of them. It is no part of the stable ABI. Loop
 * thread only. */
#ifndef PLUG_TLS_ENDS_H
#define PLUG_TLS_ENDS_H

#include <stdint.h>

#define TLS_ENDS_INTERFACE "tls_ends"

struct tls_ends; /* tls/tls_ends.h */

typedef void (*tls_ends_cb)(void *arg, const char *flag, const struct tls_ends *ends);
struct tls_ends_calls {
    uint32_t struct_size;
    void (*each)(void *instance, tls_ends_cb cb, void *arg);
};

#endif
