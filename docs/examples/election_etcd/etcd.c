/* See etcd.h. The gateway writes bytes in Base64, and 64-bit numbers as strings. */
#include "etcd.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <openssl/evp.h>

#include <muster/buf.h>

enum { TEXT_MAX = 64 * 1024 };

/* ---- values ---- */

static json_t *encode_bytes(const char *text)
{
    size_t len = strlen(text);
    unsigned char *encoded = malloc(len / 3 * 4 + 5);
    if (encoded == NULL) {
        return NULL;
    }
    EVP_EncodeBlock(encoded, (const unsigned char *)text, (int)len);
    json_t *value = json_string((const char *)encoded);
    free(encoded);
    return value;
}

/* Return the JSON that the bytes hold, or NULL. */
static json_t *decode_bytes(const json_t *value)
{
    const unsigned char *encoded = (const unsigned char *)json_string_value(value);
    size_t len = json_string_length(value);
    unsigned char *text = calloc(1, len + 1);
    bool is_valid =
        text != NULL && len > 0 && EVP_DecodeBlock(text, encoded, (int)len) > 0;
    json_t *decoded = is_valid ? json_loads((const char *)text, 0, NULL) : NULL;
    free(text);
    return decoded;
}

/* etcd leaves out a member that is 0. */
static int64_t decode_number(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    json_t *parsed = json_loads(text != NULL ? text : "0", JSON_DECODE_ANY, NULL);
    int64_t number = json_integer_value(parsed);
    json_decref(parsed);
    return number;
}

static json_t *encode_member(const struct mu_member *m)
{
    json_t *object = json_pack("{s:s, s:s, s:s, s:s, s:i, s:i}", "id", m->id, "hostname",
                               m->hostname, "ip", m->ip, "version", m->version, "port",
                               (int)m->port, "app_port", (int)m->app_port);
    char *text = json_dumps(object, JSON_COMPACT);
    json_t *value = text != NULL ? encode_bytes(text) : NULL;
    free(text);
    json_decref(object);
    return value;
}

/* The strings of *out belong to `object`. */
static bool decode_member(json_t *object, struct mu_member *out)
{
    int port = 0, app_port = 0;
    int status = json_unpack(object, "{s:s, s:s, s:s, s:s, s:i, s:i}", "id", &out->id,
                             "hostname", &out->hostname, "ip", &out->ip, "version",
                             &out->version, "port", &port, "app_port", &app_port);
    out->port = (uint32_t)port;
    out->app_port = (uint32_t)app_port;
    return status == 0;
}

/* ---- answers ---- */

/* The last response of each of our transactions is that of the read. */
static const json_t *find_key(const json_t *body)
{
    const json_t *responses = json_object_get(body, "responses");
    const json_t *last = json_array_get(responses, json_array_size(responses) - 1);
    const json_t *range = json_object_get(last, "response_range");
    return json_array_get(json_object_get(range, "kvs"), 0);
}

static void on_done(void *arg, const struct mu_http_answer *http)
{
    struct etcd *c = arg;
    json_t *body = http->status == 200 ? json_loads(http->body, 0, NULL) : NULL;
    /* A renewal is a stream, whose answers are wrapped. */
    const json_t *wrapped = json_object_get(body, "result");
    const json_t *result = wrapped != NULL ? wrapped : body;
    const json_t *key = find_key(result);
    json_t *value = decode_bytes(json_object_get(key, "value"));
    struct mu_member holder = {.struct_size = sizeof(holder)};
    struct etcd_answer answer = {
        .has_lease = decode_number(result, "TTL") > 0,
        .holder = key != NULL ? &holder : NULL,
        .key_lease = decode_number(key, "lease"),
        .key_revision = decode_number(key, "create_revision"),
    };
    if (json_object_get(result, "header") == NULL) {
        answer.error = http->status < 0 ? http->error_text : http->body;
        if (http->status != 404) { /* a healthy server says this of an expired lease */
            c->server = (c->server + 1) % c->server_count;
        }
    } else if (key != NULL && !decode_member(value, &holder)) {
        answer.error = "another program uses the key; choose another --etcd_key";
    }
    c->answered(c->arg, &answer);
    json_decref(value);
    json_decref(body);
}

/* ---- requests ---- */

static json_t *encode_read(const struct etcd *c)
{
    return json_pack("{s:{s:o}}", "request_range", "key", encode_bytes(c->key));
}

static json_t *encode_claim(const struct etcd *c, const struct etcd_request *r)
{
    json_t *is_missing = json_pack("{s:o, s:s, s:i}", "key", encode_bytes(c->key),
                                   "target", "CREATE", "create_revision", 0);
    json_t *put =
        json_pack("{s:{s:o, s:o, s:I}}", "request_put", "key", encode_bytes(c->key),
                  "value", encode_member(r->self), "lease", (json_int_t)r->lease);
    return json_pack("{s:[o], s:[o, o], s:[o]}", "compare", is_missing, "success", put,
                     encode_read(c), "failure", encode_read(c));
}

static json_t *encode_request(const struct etcd *c, const struct etcd_request *r)
{
    switch (r->verb) {
    case ETCD_GRANT:
        return json_pack("{s:I, s:I}", "ID", (json_int_t)r->lease, "TTL",
                         (json_int_t)((c->lease_ms + 999) / 1000));
    case ETCD_RENEW:
    case ETCD_REVOKE:
        return json_pack("{s:I}", "ID", (json_int_t)r->lease);
    case ETCD_CLAIM:
        return encode_claim(c, r);
    case ETCD_READ:
        return json_pack("{s:[o]}", "success", encode_read(c));
    }
    return NULL;
}

int etcd_send(struct etcd *c, const struct etcd_request *r, struct mu_error *err)
{
    static const char *const paths[] = {
        [ETCD_GRANT] = "lease/grant",   [ETCD_RENEW] = "lease/keepalive",
        [ETCD_REVOKE] = "lease/revoke", [ETCD_CLAIM] = "kv/txn",
        [ETCD_READ] = "kv/txn",
    };
    json_t *request = encode_request(c, r);
    char *body = json_dumps(request, JSON_COMPACT);
    json_decref(request);
    if (body == NULL) {
        return mu_fail(err, MU_E_INVALID, "a request to etcd cannot be written as JSON");
    }
    struct mu_buf url;
    mu_buf_init(&url, TEXT_MAX);
    mu_buf_printf(&url, "%s/v3/%s", c->servers[c->server], paths[r->verb]);
    const struct mu_http_ask ask = {
        .struct_size = sizeof(ask),
        .method = "POST",
        .url = mu_buf_str(&url),
        .body = body,
        .body_len = strlen(body),
        .timeout_ms = r->timeout_ms,
        .max_body = TEXT_MAX,
        .on_done = on_done,
        .arg = c,
    };
    struct mu_http_call *call;
    int status = c->host->http_request(c->host, &ask, &call, err);
    mu_buf_release(&url);
    free(body);
    return status;
}
