/* The extension `join_server`, the master's end of `muster agent join` and `muster master
 * join`: GET and POST /muster/join on the listener "master". Only a master of a secure
 * cluster (secure_dir.h) has this route.
 *
 *   GET   The answer is {"authority": the certificate of the authority}. The client
 *         cannot verify the server yet. It checks this certificate against the
 *         fingerprint in its token (join_tokens.h). "one_port" is for new masters.
 *   POST  The request is {"token", "key": the host's public key}. The answer is
 *         {"certificate", "files": {NAME: TEXT}, "master": the value for the agent's
 *         flag --master, "is_master", "gateway_header_limit": that of this host's
 *         agent.conf, or ""}.
 *
 * In a managed cluster (roster_dir.h), GET also answers "managed": true, and POST takes a
 * "claim" (join_tokens.h). A POST with {"token", "check": true} leaves the token as it
 * is. It gets {"host", "is_master", "address": the sender's, "roster" if there is one}.
 *
 * With "check",
 * a member sends its "secret" and its "hostname", and gets "needs_credential". An agent's
 * answer has "no_gateway", and its new "secret", which is also in member.json.
 */
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include <muster/kind/extension.h>

#include "base/alloc.h"
#include "interfaces/identities.h"
#include "join/header_limit.h"
#include "join/join_tokens.h"
#include "join/one_port.h"
#include "join/roster_dir.h"
#include "join/secure_dir.h"
#include "kit/codec_routes.h"
#include "kit/openapi.h"

#include "extension_join_server_openapi.h" /* NOLINT(include): the build makes it */

#define PATH "/muster/join"

struct join_server {
    const struct mu_host *host;
    const struct mu_core *core;
    const char *dir; /* NULL: this master admits no hosts */
    char *tokens, *master;
    struct plug_routes routes;
};

static void
on_get(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct join_server *s = arg;
    struct mu_error err;
    mu_auto_free char *cert = NULL;
    (void)req;
    if (secure_dir_read(s->dir, "ca.pem", &cert, &err) < 0) {
        plug_refuse(s->host, x, 500, "%s", err.text);
        return;
    }
    plug_reply(s->host, x, 200,
               json_pack("{s:s, s:b, s:b}", "authority", cert, "one_port",
                         one_port_is_set(s->dir), "managed",
                         roster_dir_is_managed(s->dir)));
}

/* The address part of "10.0.0.1:4711" or "[::1]:4711". The caller frees it. */
static char *address_of(const char *peer)
{
    const char *colon = strrchr(peer, ':');
    size_t n = colon != NULL ? (size_t)(colon - peer) : strlen(peer);
    bool has_brackets = n >= 2 && peer[0] == '[' && peer[n - 1] == ']';
    /* A master that listens on "::" sees an IPv4 address in this form. */
    static const char mapped[] = "[::ffff:";
    if (has_brackets && strncmp(peer, mapped, strlen(mapped)) == 0 &&
        strchr(peer, '.') != NULL) {
        return mu_xstrndup(peer + strlen(mapped), n - strlen(mapped) - 1);
    }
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
    /* The ZooKeeper of a managed cluster is for masters only. Without a URL of ZooKeeper,
     * the host uses the address at which it has reached this master. */
    if (status == 0) {
        mu_auto_free char *config_dir = mu_xasprintf("%s/..", s->dir);
        mu_auto_free char *limit = header_limit_read(config_dir);
        *out = json_pack("{s:s, s:o, s:s, s:b, s:s}", "certificate", cert, "files", files,
                         "master", roster_dir_is_managed(s->dir) ? "" : s->master,
                         "is_master", who->is_master, HEADER_LIMIT_FLAG,
                         limit != NULL ? limit : "");
    }
    return status;
}

/* Replace the shared credential in the answer for an agent with one of its own. */
static void give_secret(const struct join_server *s,
                        const char *token,
                        const struct join_invitation *who,
                        json_t *reply)
{
    const struct plug_identities ids = plug_identities_find(s->host);
    mu_auto_free char *token_id = mu_xstrndup(token, strcspn(token, "."));
    mu_auto_free char *secret =
        ids.calls != NULL
            ? ids.calls->issue(ids.instance, token_id, who->host, who->is_no_gateway)
            : NULL;
    struct mu_error err;
    json_object_set_new(reply, "no_gateway", json_boolean(who->is_no_gateway));
    if (secret != NULL) {
        mu_auto_free char *text = secure_dir_format_agent(secret);
        json_object_set_new(json_object_get(reply, "files"), SECURE_DIR_MEMBER,
                            json_string(text));
    }
    if (secret != NULL || secure_dir_shared_secret(s->dir, &secret, &err) == 0) {
        json_object_set_new(reply, "secret", json_string(secret));
    }
}

static bool needs_credential(const struct join_server *s,
                             const struct join_invitation *who,
                             const json_t *body)
{
    const struct plug_identities ids = plug_identities_find(s->host);
    const char *secret = json_string_value(json_object_get(body, "secret"));
    const char *hostname = json_string_value(json_object_get(body, "hostname"));
    return ids.calls != NULL && secret != NULL && hostname != NULL &&
           ids.calls->needs_another(ids.instance, secret, hostname, who->is_no_gateway);
}

/* Return why the credentials of hosts forbid this join, or NULL. */
static const char *find_conflict(struct plug_identities ids,
                                 const struct join_invitation *who)
{
    if (who->is_no_gateway &&
        (ids.calls == NULL || !ids.calls->can_issue(ids.instance))) {
        return "the token has --no-gateway, but hosts share one credential, which opens "
               "the keys of the sites; see 'muster credential list'";
    }
    return NULL;
}

static json_t *
describe(const struct join_server *s, const struct join_invitation *who, const char *peer)
{
    mu_auto_free char *address = address_of(peer);
    struct mu_error err;
    struct roster r = {0};
    uint32_t self = 0;
    json_t *roster =
        roster_dir_read(s->dir, &r, &self, &err) == 0 ? roster_encode(&r) : NULL;
    roster_release(&r);
    return json_pack("{s:s, s:b, s:s, s:o*}", "host", who->host, "is_master",
                     who->is_master, "address", address, "roster", roster);
}

static void
on_post(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct join_server *s = arg;
    const struct mu_host *h = s->host;
    struct mu_error err;
    const char *token = NULL;
    const char *key = NULL;
    const char *claim = NULL;
    int is_check = 0;
    json_auto_t *body =
        json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, NULL);
    if (body == NULL ||
        json_unpack(body, "{s:s, s?s, s?s, s?b}", "token", &token, "key", &key, "claim",
                    &claim, "check", &is_check) != 0 ||
        (key == NULL && !is_check)) {
        plug_refuse(s->host, x, 400,
                    "the body must be JSON with the strings 'token' and 'key'");
        return;
    }
    struct join_invitation who = {0};
    json_auto_t *reply = NULL;
    int64_t now = h->wall_ms(h) / 1000;
    int status = join_token_claim(s->tokens, token, claim, true, now, &who, &err);
    const char *conflict = find_conflict(plug_identities_find(h), &who);
    /* A join that fails must leave its token for the next try. */
    int signing = status == 0 && !is_check && conflict == NULL
                      ? sign(s, &who, req->peer, key, &reply, &err)
                      : 0;
    if (reply != NULL) {
        free(mu_steal(&who.host));
        status = join_token_claim(s->tokens, token, claim, false, now, &who, &err);
    }
    if (status < 0) {
        h->log(h, MU_WARN, "refused a host that wants to join", "peer=%s error=%s",
               req->peer, err.text);
        plug_refuse(s->host, x, status == MU_E_NOT_FOUND ? 403 : 500, "%s", err.text);
    } else if (is_check) {
        json_t *offer = describe(s, &who, req->peer);
        json_object_set_new(offer, "needs_credential",
                            json_boolean(needs_credential(s, &who, body)));
        plug_reply(s->host, x, 200, offer);
    } else if (conflict != NULL) {
        plug_refuse(s->host, x, 409, "%s", conflict);
    } else if (signing < 0) {
        h->log(h, MU_ERROR, "a host could not join", "host=%s peer=%s error=%s", who.host,
               req->peer, err.text);
        plug_refuse(s->host, x, signing == MU_E_INVALID ? 400 : 500, "%s", err.text);
    } else {
        h->log(h, MU_INFO, "a host has joined the cluster", "host=%s role=%s peer=%s",
               who.host, who.is_master ? "master" : "agent", req->peer);
        if (!who.is_master) {
            give_secret(s, token, &who, reply);
        }
        plug_reply(s->host, x, 200, mu_steal(&reply));
    }
    free(who.host);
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

/* The core declares and describes both flags. */
static const struct mu_flag join_flags[] = {
    {"secure_dir", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME | MU_FLAG_HIDDEN, NULL, NULL, ""},
    {"zk", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME | MU_FLAG_HIDDEN | MU_FLAG_SECRET, NULL,
     NULL, ""},
    {0},
};

static int join_create(const struct mu_host *host,
                       const struct mu_flags *values,
                       void **out_instance,
                       struct mu_error *err)
{
    const char *dir = mu_flags_string(values, "secure_dir");
    const char *zk = mu_flags_string(values, "zk");
    dir = dir != NULL && dir[0] != '\0' ? dir : NULL;
    /* Read ca.pem now, so that a master fails at its start if the folder of --secure_dir
     * is missing. */
    mu_auto_free char *cert = NULL;
    int status = dir != NULL ? secure_dir_read(dir, "ca.pem", &cert, err) : 0;
    if (status < 0) {
        return mu_wrap(err, status, "--secure_dir");
    }
    struct join_server *s = MU_NEW(struct join_server);
    s->host = host;
    s->dir = dir;
    s->tokens = dir != NULL ? mu_xasprintf("%s/tokens", dir) : NULL;
    s->master = zk != NULL && zk[0] != '\0' ? without_login(zk) : NULL;
    *out_instance = s;
    return 0;
}

static void join_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct join_server *s = instance;
    plug_routes_init(&s->routes, s->host, core, roles);
    plug_openapi_add(s->host, "join_server", openapi_part);
    s->core = core;
}

static void name_this_master(void *arg, const void *data)
{
    struct join_server *s = arg;
    const struct mu_master_row *row = data;
    s->master = mu_xasprintf("%s:%u", row->hostname, row->port);
}

static int join_start(void *instance, struct mu_error *err)
{
    struct join_server *s = instance;
    if (s->dir == NULL) {
        return 0;
    }
    /* With --zk, new agents find the leader through ZooKeeper. Otherwise they connect to
     * this master. */
    if (s->master == NULL &&
        s->core->query(s->core, MU_Q_MASTER, NULL, name_this_master, s) != 1) {
        return mu_fail(err, MU_E_UNAVAILABLE, "the address of this master is not known");
    }
    /* The routes need no authentication, because the token proves that the host may join.
     */
    static const struct plug_route rows[] = {
        {"GET", PATH, MU_ACTION_OPEN, PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_get},
        {"POST", PATH, MU_ACTION_OPEN, PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY,
         on_post},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = s};
    return plug_routes_add(&s->routes, &table, err);
}

static void join_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct join_server *s = instance;
    (void)s->host->timer_start(s->host, 0, stopped_cb, arg);
}

static void join_destroy(void *instance)
{
    struct join_server *s = instance;
    free(s->tokens);
    free(s->master);
    plug_routes_release(&s->routes);
    free(s);
}

static const struct mu_api_ops join_ops = {.struct_size = sizeof(join_ops),
                                           .attach = join_attach};

MU_PLUGIN_DEFINE(extension_join_server) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "join_server",
    .version = MU_PLUGIN_VERSION,
    .summary = "admits hosts that have a token: /muster/join",
    .flags = join_flags,
    .ops = &join_ops,
    .create = join_create,
    .start = join_start,
    .stop = join_stop,
    .destroy = join_destroy,
    .roles = MU_ROLE_MASTER,
};
