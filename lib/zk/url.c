/* See url.h. */
#include "url.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"

#define SCHEME "zk://"
#define DEFAULT_PORT "2181"
#define BLANKS " \t\r\n"
#define PATH_LEN_MAX 255 /* callers build paths in buffers of a fixed size */

static bool is_port(const char *s, size_t len)
{
    unsigned value = 0;
    for (size_t i = 0; i < len; i++) {
        /* More than five digits could overflow the number. */
        if (s[i] < '0' || s[i] > '9' || len > 5) {
            return false;
        }
        value = value * 10 + (unsigned)(s[i] - '0');
    }
    return value >= 1 && value <= 65535;
}

/* One server of the list. Brackets enclose an address that contains colons (IPv6). */
struct server {
    const char *name, *port;
    size_t name_len, port_len;
};

static bool split_server(const char *at, size_t len, struct server *out)
{
    const char *end = at + len;
    /* The rest after the name: nothing, or ':' and the port. */
    const char *rest = at;
    if (len > 0 && at[0] == '[') {
        rest = memchr(at, ']', len);
        if (rest == NULL) {
            return false;
        }
        out->name = at + 1;
        out->name_len = (size_t)(rest - at - 1);
        rest++;
    } else {
        const char *colon = memchr(at, ':', len);
        rest = colon != NULL ? colon : end;
        out->name = at;
        out->name_len = (size_t)(rest - at);
    }
    out->port = rest < end ? rest + 1 : DEFAULT_PORT;
    out->port_len = rest < end ? (size_t)(end - out->port) : strlen(DEFAULT_PORT);
    return rest == end || *rest == ':';
}

/* Return true if this may be a host name or an address. This function does not resolve
 * the name. */
static bool is_name(const char *s, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if ((unsigned char)s[i] <= ' ' || s[i] == '[' || s[i] == ']' || s[i] == 0x7f) {
            return false;
        }
    }
    return len > 0;
}

/* Append the server to hosts as "name:port". Brackets are left out, because the last
 * colon always separates the name from the port. */
static int add_host(const char *at, size_t len, char *hosts, struct mu_error *err)
{
    struct server server;
    if (!split_server(at, len, &server) || !is_name(server.name, server.name_len)) {
        return mu_fail(err, MU_E_INVALID, "ZooKeeper URL: '%.*s' names no server",
                       (int)len, at);
    }
    if (!is_port(server.port, server.port_len)) {
        return mu_fail(err, MU_E_INVALID,
                       "ZooKeeper URL: the port of '%.*s' is not between 1 and 65535",
                       (int)len, at);
    }
    char *end = hosts + strlen(hosts);
    if (end != hosts) {
        *end++ = ',';
    }
    memcpy(end, server.name, server.name_len);
    end += server.name_len;
    *end++ = ':';
    memcpy(end, server.port, server.port_len);
    end[server.port_len] = '\0';
    return 0;
}

static int
parse_hosts(const char *at, size_t len, struct zks_url *out, struct mu_error *err)
{
    size_t commas = 0;
    for (size_t i = 0; i < len; i++) {
        commas += at[i] == ',';
    }
    /* Each server may get the default port, so make room for that. */
    out->hosts = plug_alloc(len + (commas + 1) * sizeof(":" DEFAULT_PORT) + 1);
    const char *end = at + len;
    for (;;) {
        const char *comma = memchr(at, ',', (size_t)(end - at));
        size_t one = (size_t)((comma != NULL ? comma : end) - at);
        int rc = add_host(at, one, out->hosts, err);
        if (rc < 0 || comma == NULL) {
            return rc;
        }
        at = comma + 1;
    }
}

/* Return true if ZooKeeper accepts this text as the name of a node. */
static bool is_node_name(const char *s, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if ((unsigned char)s[i] <= ' ' || s[i] == 0x7f) {
            return false;
        }
    }
    /* ZooKeeper refuses "." and ".." as names. */
    return len > 0 && !(len == 1 && s[0] == '.') &&
           !(len == 2 && s[0] == '.' && s[1] == '.');
}

static int
parse_path(const char *path, size_t len, struct zks_url *out, struct mu_error *err)
{
    /* ZooKeeper refuses a path that ends with a slash, but users may write one. */
    while (len > 0 && path[len - 1] == '/') {
        len--;
    }
    if (len == 0) {
        return mu_fail(err, MU_E_INVALID,
                       "ZooKeeper URL: the path is missing, such as /mesos in "
                       "zk://HOST:2181/mesos");
    }
    if (len > PATH_LEN_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "ZooKeeper URL: its path has %zu bytes, %d are allowed", len,
                       PATH_LEN_MAX);
    }
    for (size_t at = 1; at <= len;) {
        const char *slash = memchr(path + at, '/', len - at);
        size_t end = slash != NULL ? (size_t)(slash - path) : len;
        if (!is_node_name(path + at, end - at)) {
            return mu_fail(err, MU_E_INVALID,
                           "ZooKeeper URL: '%.*s' is not a path of nodes", (int)len,
                           path);
        }
        at = end + 1;
    }
    out->path = plug_copy(path, len);
    return 0;
}

int zks_url_parse(const char *text, struct zks_url *out, struct mu_error *err)
{
    *out = (struct zks_url){0};
    /* The value may come from a file, which ends with a line break. */
    text += strspn(text, BLANKS);
    size_t text_len = strlen(text);
    while (text_len > 0 && strchr(BLANKS, text[text_len - 1]) != NULL) {
        text_len--;
    }
    if (strncmp(text, SCHEME, strlen(SCHEME)) != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "ZooKeeper URL: the URL does not begin with zk://");
    }
    const char *at = text + strlen(SCHEME);
    const char *end = text + text_len;
    /* The first slash ends the list of servers. So a password cannot contain a slash. */
    const char *path = memchr(at, '/', (size_t)(end - at));
    size_t len = (size_t)((path != NULL ? path : end) - at);
    /* Find the last '@', because the password may contain an '@', too. */
    const char *sign = NULL;
    for (size_t i = 0; i < len; i++) {
        sign = at[i] == '@' ? at + i : sign;
    }
    if (sign != NULL) {
        if (memchr(at, ':', (size_t)(sign - at)) == NULL || at[0] == ':') {
            /* ZooKeeper's scheme "digest" needs a user and a password. */
            return mu_fail(err, MU_E_INVALID,
                           "ZooKeeper URL: the part before '@' is not USER:PASSWORD");
        }
        out->auth = plug_copy(at, (size_t)(sign - at));
        len -= (size_t)(sign + 1 - at);
        at = sign + 1;
    }
    int rc = parse_hosts(at, len, out, err);
    if (rc == 0) {
        rc = parse_path(path, path != NULL ? (size_t)(end - path) : 0, out, err);
    }
    if (rc < 0) {
        zks_url_release(out);
        if (sign == NULL && path != NULL && memchr(path, '@', (size_t)(end - path))) {
            /* The invalid part may belong to the password, so the error must not
             * show it. */
            return mu_fail(err, rc,
                           "ZooKeeper URL: '@' comes after the first '/'. A password "
                           "must not contain '/'");
        }
    }
    return rc;
}

void zks_url_release(struct zks_url *url)
{
    free(url->hosts);
    free(url->path);
    free(url->auth);
    free(url->tls);
    free(url->sasl_mechanism);
    free(url->sasl_user);
    free(url->sasl_password_file);
    *url = (struct zks_url){0};
}
