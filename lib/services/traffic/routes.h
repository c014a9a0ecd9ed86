/* The host names and paths by which gateways route HTTP requests. `expose` and the labels
 * of other tools follow the same rules, so a value that passes is safe in a proxy's
 * configuration and commands. No I/O. */
#ifndef PLUG_ROUTES_H
#define PLUG_ROUTES_H

#include <stdbool.h>
#include <string.h>

enum { PLUG_HOST_MAX = 253, PLUG_HOST_PART_MAX = 63, PLUG_PATH_MAX = 255 };

/* Lower-case letters, digits and inner hyphens, in parts that dots separate. The
 * first of several parts may be "*", which stands for any one part. */
static inline bool plug_is_route_host(const char *host)
{
    if (strlen(host) > PLUG_HOST_MAX) {
        return false;
    }
    for (host += strncmp(host, "*.", 2) == 0 ? 2 : 0;; host++) {
        size_t len = strspn(host, "abcdefghijklmnopqrstuvwxyz0123456789-");
        if (len == 0 || len > PLUG_HOST_PART_MAX || host[0] == '-' ||
            host[len - 1] == '-') {
            return false;
        }
        host += len;
        if (*host != '.') {
            return *host == '\0';
        }
    }
}

/* One or more segments such as "/api/v1", of letters, digits and "-._~", without a slash
 * at the end. Clients resolve the segments "." and "..", so no request has them. */
static inline bool plug_is_route_path(const char *path)
{
    if (path[0] != '/' || strlen(path) > PLUG_PATH_MAX) {
        return false;
    }
    while (*path == '/') {
        size_t len = strspn(++path, "abcdefghijklmnopqrstuvwxyz"
                                    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~");
        if (len <= 2 && strspn(path, ".") == len) {
            return false;
        }
        path += len;
    }
    return *path == '\0';
}

/* Bring a path into that form: "/api/" is "/api". Returns false for "/" and "", which
 * stand for all paths. */
static inline bool plug_route_path_trim(char *path)
{
    size_t len = strlen(path);
    if (len > 0 && path[len - 1] == '/') {
        path[--len] = '\0';
    }
    return len > 0;
}

#endif
