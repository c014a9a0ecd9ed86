/* The response headers of a domain: `responseHeaders` in an entry of `expose`.
 *
 * They travel as one text, with a line "NAME:VALUE\n" for each header. A definition
 * stores that text in Base64, so that the readers of site.h find no key inside it. No
 * I/O. */
#ifndef PLUG_TRAFFIC_HEADERS_H
#define PLUG_TRAFFIC_HEADERS_H

#include <string.h>
#include <strings.h>

#include "base/base64.h"
#include "services/traffic/site.h"

/* A gateway reserves space for this many bytes in the buffer of each response. */
enum { PLUG_HEADERS_MAX = 32, PLUG_HEADERS_BYTES_MAX = 3072, PLUG_HEADER_NAME_MAX = 128 };

/* Return the reason why a gateway must not set this header, or NULL. */
static inline const char *plug_header_fault(const char *name, const char *value)
{
    /* These describe the connection (RFC 9110, section 7.6.1) or the bytes of one
     * response. A fixed Set-Cookie would replace the app's sessions. */
    static const char *const reserved[] = {
        "connection", "content-encoding", "content-length",       "content-range",
        "keep-alive", "proxy-connection", "sec-websocket-accept", "set-cookie",
        "te",         "trailer",          "transfer-encoding",    "upgrade",
        NULL};
    size_t len =
        strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.");
    if (len == 0 || len > PLUG_HEADER_NAME_MAX || name[len] != '\0') {
        return "needs a name of 1 to 128 letters, digits and \"-_.\"";
    }
    for (size_t i = 0; reserved[i] != NULL; i++) {
        if (strcasecmp(name, reserved[i]) == 0) {
            return "depends on each response or connection, so only the app can set it";
        }
    }
    len = 0;
    while (value[len] >= ' ' && value[len] <= '~') {
        len++;
    }
    if (len == 0 || value[len] != '\0' || value[0] == ' ' || value[len - 1] == ' ') {
        return "needs a value of printable ASCII on one line, without spaces at its "
               "ends. In YAML, '>-' folds a long value";
    }
    return NULL;
}

/* Cut the next header off the text, in place. Returns false if no whole line is left. */
static inline bool plug_header_next(char **rest, char **out_name, char **out_value)
{
    char *end = strchr(*rest, '\n');
    char *colon = end != NULL ? memchr(*rest, ':', (size_t)(end - *rest)) : NULL;
    if (colon == NULL) {
        return false;
    }
    *colon = *end = '\0';
    *out_name = *rest;
    *out_value = colon + 1;
    *rest = end + 1;
    return true;
}

static inline bool plug_are_headers(const char *text)
{
    char copy[PLUG_HEADERS_BYTES_MAX + 1], *rest = copy, *name, *value;
    bool are = (size_t)snprintf(copy, sizeof(copy), "%s", text) < sizeof(copy);
    for (size_t n = 0; are && plug_header_next(&rest, &name, &value); n++) {
        are = n < PLUG_HEADERS_MAX && plug_header_fault(name, value) == NULL;
    }
    return are && rest != copy && *rest == '\0';
}

/* The caller frees the text. NULL: the entry has no headers. */
static inline char *plug_site_headers(const struct mu_app *app, size_t entry)
{
    const char *stored = plug_site_get(app, entry, "responseHeaders");
    MU_AUTO_BUF(text, PLUG_HEADERS_BYTES_MAX + 1);
    if (stored == NULL ||
        base64_decode(stored + 1, strcspn(stored + 1, "\""), BASE64_PADDED, &text) < 0) {
        return NULL;
    }
    return mu_buf_take(&text);
}

#endif
