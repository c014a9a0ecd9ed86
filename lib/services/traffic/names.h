/* The names below "muster", and the ids that they stand for. The name server, the table
 * of services and the access rules must agree on both. No I/O. */
#ifndef PLUG_TRAFFIC_NAMES_H
#define PLUG_TRAFFIC_NAMES_H

#include <string.h>

#define PLUG_NAMES_END ".muster"

/* The label VIP_0=/NAME.muster:PORT gives the alias NAME.muster. It is the beginning of
 * the VIP's whole name. Return its length, or 0 if the VIP gives no alias. */
static inline size_t plug_alias_length(const char *vip_name)
{
    const char *end = strstr(vip_name, PLUG_NAMES_END ".");
    return end != NULL ? (size_t)(end - vip_name) + strlen(PLUG_NAMES_END) : 0;
}

/* Append the parts of a name from the last to the first, each after a slash. Returns the
 * new end of `out`, which needs room for len + 2 bytes. */
static inline char *plug_append_reversed(char *out, const char *name, size_t len)
{
    while (len > 0) {
        size_t begin = len;
        while (begin > 0 && name[begin - 1] != '.') {
            begin--;
        }
        *out++ = '/';
        memcpy(out, name + begin, len - begin);
        out += len - begin;
        len = begin > 0 ? begin - 1 : 0;
    }
    *out = '\0';
    return out;
}

/* Write the id without dots that has this name: "db.shop.muster" gives "/shop/db". `out`
 * needs as much room as the name. */
static inline void plug_id_of_name(const char *name, char *out)
{
    (void)plug_append_reversed(out, name, strlen(name) - strlen(PLUG_NAMES_END));
}

#endif
