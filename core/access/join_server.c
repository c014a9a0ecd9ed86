/* See join_server.h. */
#include "access/join_server.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/alloc.h"
#include "join/join_tokens.h"
#include "join/secure_dir.h"

#define PATH "/muster/join"

struct join_server {
    const struct mu_host *host;
    char *dir, *tokens, *master;
};

static void answer(struct join_server *s, struct mu_http_exchange *x, int code, json_t *j)
{
    static const struct mu_http_header header = {"Content-Type", "application/json"};
    mu_auto_free char *text = json_dumps(j, JSON_INDENT(1));
    s->host->http_reply(x, code, &header, 1, text, strlen(text));
    json_decref(j);
}

static void
refuse(struct join_server *s, struct mu_http_exchange *x, int code, const char *why)
{
    answer(s, x, code, json_pack("{s:s}", "message", why));
}

static void
on_get(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct join_server *s = arg;
    struct mu_error err;
    mu_auto_free char *cert = NULL;
    (void)req;
    if (secure_dir_read(s->dir, "ca.pem", &cert, &err) < 0) {
        refuse(s, x, 500, err.text);
        return;
    }
    answer(s, x, 200, json_pack("{s:s}", "authority", cert));
}

/* The address part of "10.0.0.1:4711" or "[::1]:4711". The caller frees it. */
static char *address_of(const char *peer)
{
    const char *colon = strrchr(peer, ':');
    size_t n = colon != NULL ? (size_t)(colon - peer) : strlen(peer);
    bool has_brackets = n >= 2 && peer[0] == '[' && peer[n - 1] == ']';
    return has_brackets ? mu_xstrndup(peer + 1, n - 2) : mu_xstrndup(peer, n);
}

/* Sign a certificate for the host. The host cannot choose the names in the certificate.
 * They are the name that the administrator gave to the token, the address from which the
 * request came, and the loopback names. */
static int sign(struct join_server *s,
                const struct join_invitation *who,
                const char *peer,
                const char *key,
                json_t **out,
                struct mu_error *err)
{
    mu_auto_free char *address = address_of(peer);
    const char *const names[] = {who->host, address, "localhost", "127.0.0.1", "::1"};
    mu_auto_free char *cert = NULL;
    json_t *files = NULL;
    int status = secure_dir_sign(s->dir, key, names, MU_COUNT_OF(names), &cert, err);
    status = status < 0 ? status : secure_dir_export(s->dir, who->is_master, &files, err);
    if (status == 0) {
        *out = json_pack("{s:s, s:o, s:s, s:b}", "certificate", cert, "files", files,
                         "master", s->master, "is_master", who->is_master);
    }
    return status;
}

static void
on_post(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct join_server *s = arg;
    const struct mu_host *h = s->host;
    struct mu_error err;
    const char *token = NULL;
    const char *key = NULL;
    json_auto_t *body =
        json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, NULL);
    if (body == NULL || json_unpack(body, "{s:s, s:s}", "token", &token, "key", &key)) {
        refuse(s, x, 400, "the body must be JSON with the strings 'token' and 'key'");
        return;
    }
    struct join_invitation who = {0};
    json_t *reply = NULL;
    int status = join_token_take(s->tokens, token, h->wall_ms(h) / 1000, &who, &err);
    if (status < 0) {
        h->log(h, MU_WARN, "refused a host that wants to join", "peer=%s error=%s",
               req->peer, err.text);
        refuse(s, x, status == MU_E_NOT_FOUND ? 403 : 500, err.text);
    } else if ((status = sign(s, &who, req->peer, key, &reply, &err)) < 0) {
        h->log(h, MU_ERROR, "a host could not join", "host=%s peer=%s error=%s", who.host,
               req->peer, err.text);
        refuse(s, x, status == MU_E_INVALID ? 400 : 500, err.text);
    } else {
        h->log(h, MU_INFO, "a host has joined the cluster", "host=%s role=%s peer=%s",
               who.host, who.is_master ? "master" : "agent", req->peer);
        answer(s, x, 200, reply);
    }
    free(who.host);
}

static int add_route(struct join_server *s,
                     const char *method,
                     mu_http_handler_cb handler,
                     struct mu_error *err)
{
    /* The route needs no authentication, because the token proves that the host may
     * join. */
    const struct mu_http_route route = {
        .struct_size = sizeof(route),
        .action = MU_ACTION_OPEN,
        .listener = "master",
        .method = method,
        .pattern = PATH,
        .handler = handler,
        .arg = s,
    };
    return s->host->http_serve(s->host, &route, err);
}

/* ZooKeeper's password opens the registry, and every user of a host can read agent.conf.
 * An agent needs no password, because everybody may read the znodes of the election. */
static char *without_login(const char *master)
{
    static const char scheme[] = "zk://";
    const char *at = NULL;
    if (strncmp(master, scheme, strlen(scheme)) == 0) {
        const char *rest = master + strlen(scheme);
        at = memrchr(rest, '@', strcspn(rest, "/"));
    }
    return at != NULL ? mu_xasprintf("%s%s", scheme, at + 1) : mu_xstrdup(master);
}

int join_server_create(const struct mu_host *host,
                       const char *dir,
                       const char *master,
                       struct join_server **out,
                       struct mu_error *err)
{
    struct join_server *s = MU_NEW(struct join_server);
    s->host = host;
    s->dir = mu_xstrdup(dir);
    s->tokens = mu_xasprintf("%s/tokens", dir);
    s->master = without_login(master);
    /* Read ca.pem now, so that a master fails at its start if the folder of --secure_dir
     * is missing. */
    mu_auto_free char *cert = NULL;
    int status = secure_dir_read(s->dir, "ca.pem", &cert, err);
    status = status < 0 ? status : add_route(s, "GET", on_get, err);
    status = status < 0 ? status : add_route(s, "POST", on_post, err);
    if (status < 0) {
        join_server_destroy(s);
        return status;
    }
    *out = s;
    return 0;
}

void join_server_destroy(struct join_server *s)
{
    if (s != NULL) {
        free(s->dir);
        free(s->tokens);
        free(s->master);
        free(s);
    }
}
