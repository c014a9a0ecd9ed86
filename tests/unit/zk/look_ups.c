/* See look_ups.h. This definition overrides libuv's function of the same name, and calls
 * libuv's function. */
#include "look_ups.h"

#include <dlfcn.h>

#include <uv.h>

size_t look_ups;

int uv_getaddrinfo(uv_loop_t *loop,
                   uv_getaddrinfo_t *req,
                   uv_getaddrinfo_cb cb,
                   const char *node,
                   const char *service,
                   const struct addrinfo *hints)
{
    int (*of_libuv)(uv_loop_t *, uv_getaddrinfo_t *, uv_getaddrinfo_cb, const char *,
                    const char *, const struct addrinfo *);
    *(void **)&of_libuv = dlsym(RTLD_NEXT, "uv_getaddrinfo");
    look_ups++;
    return of_libuv(loop, req, cb, node, service, hints);
}
