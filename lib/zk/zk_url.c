/* See zk_url.h. */
#include "zk/zk_url.h"

#include <string.h>
#include <strings.h>

#include <muster/buf.h>

#include "base/alloc.h"

#define SCHEME "zk://"
#define SCHEME_LEN strlen(SCHEME)
#define BLANKS " \t\r\n"
#define URL_MAX (1024u * 1024)

bool zk_url_is(const char *text)
{
    return text != NULL &&
           strncasecmp(text + strspn(text, BLANKS), SCHEME, SCHEME_LEN) == 0;
}

/* The parts of the URL that have been read so far. */
struct parts {
    const char *login; /* "USER:SECRET@", login_len bytes; the same for all servers */
    size_t login_len;
    const char *path; /* path_len bytes, from its first slash; NULL: none yet */
    size_t path_len;
    struct mu_buf servers;
};

static int take_path(struct parts *p, const char *path, size_t len, struct mu_error *err)
{
    /* "/mesos/" and "/mesos" are the same path. */
    while (len > 0 && path[len - 1] == '/') {
        len--;
    }
    if (p->path == NULL) {
        p->path = path;
        p->path_len = len;
    } else if (len != p->path_len || memcmp(p->path, path, len) != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "Error parsing ZooKeeper URL: the servers have different paths, "
                       "but they must share one path: zk://HOST:PORT,HOST:PORT/PATH");
    }
    return 0;
}

/* Read one of the parts between the commas: [zk://][LOGIN]HOST[:PORT][/PATH] */
static int
take_piece(struct parts *p, const char *piece, size_t len, struct mu_error *err)
{
    for (; len > 0 && strchr(BLANKS, *piece) != NULL; len--) {
        piece++;
    }
    while (len > 0 && strchr(BLANKS, piece[len - 1]) != NULL) {
        len--;
    }
    if (len >= SCHEME_LEN && strncasecmp(piece, SCHEME, SCHEME_LEN) == 0) {
        piece += SCHEME_LEN;
        len -= SCHEME_LEN;
    }
    /* The login applies to all servers, but some users repeat it for each server. */
    if (p->login_len > 0 && len >= p->login_len &&
        memcmp(piece, p->login, p->login_len) == 0) {
        piece += p->login_len;
        len -= p->login_len;
    }
    const char *slash = memchr(piece, '/', len);
    size_t host_len = slash == NULL ? len : (size_t)(slash - piece);
    if (host_len > 0) {
        (void)mu_buf_puts(&p->servers, p->servers.len > 0 ? "," : "");
        (void)mu_buf_append(&p->servers, piece, host_len);
    }
    return slash == NULL ? 0 : take_path(p, slash, len - host_len, err);
}

static int take_all(struct parts *p, const char *rest, struct mu_error *err)
{
    /* As in Mesos, the login ends at the last '@' before the first slash. So a secret may
     * contain commas and '@'. */
    const char *at = memrchr(rest, '@', strcspn(rest, "/"));
    if (at != NULL) {
        p->login = rest;
        p->login_len = (size_t)(at + 1 - rest);
        rest = at + 1;
    }
    int status = 0;
    while (status == 0 && *rest != '\0') {
        size_t len = strcspn(rest, ",");
        status = take_piece(p, rest, len, err);
        rest += len + (rest[len] == ',');
    }
    if (status < 0) {
        return status;
    }
    if (p->path_len == 0) {
        return mu_fail(err, MU_E_INVALID,
                       "Expecting a (chroot) path for ZooKeeper ('/' is not supported)");
    }
    return p->servers.len > 0
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "Error parsing ZooKeeper URL: it names no server");
}

int zk_url_normalise(const char *text, char **out_url, struct mu_error *err)
{
    const char *url = text + strspn(text, BLANKS);
    if (url[0] == '\0') {
        return mu_fail(
            err, MU_E_INVALID,
            "Error parsing ZooKeeper URL: it is empty; leave the flag out to run "
            "without ZooKeeper");
    }
    if (!zk_url_is(url)) {
        return mu_fail(err, MU_E_INVALID,
                       "Error parsing ZooKeeper URL: it does not begin with zk://");
    }
    struct parts p = {0};
    mu_buf_init(&p.servers, URL_MAX);
    int status = take_all(&p, url + SCHEME_LEN, err);
    if (status == 0) {
        *out_url = mu_xasprintf(SCHEME "%.*s%s%.*s", (int)p.login_len,
                                p.login == NULL ? "" : p.login, mu_buf_str(&p.servers),
                                (int)p.path_len, p.path);
    }
    mu_buf_release(&p.servers);
    return status;
}

void zk_url_hide_secret(struct mu_buf *shown)
{
    char *scheme = shown->data == NULL ? NULL : strstr(shown->data, "zk://");
    if (scheme == NULL) {
        return;
    }
    char *start = scheme + strlen("zk://");
    const char *at = memrchr(start, '@', strcspn(start, "/"));
    if (at != NULL) {
        mu_auto_free char *rest = mu_xstrdup(at);
        shown->len = (size_t)(start - shown->data);
        (void)mu_buf_printf(shown, "***%s", rest);
    }
}
