/* See codec.h.
 *
 * `ip` is the IPv4 address as Mesos writes it: its four bytes in network order, read as a
 * little-endian integer. So 127.0.0.1 is 16777343. */
#include "codec.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "peers/member.h"
#include "peers/mesos_release.h"

#define DATA_MAX (64u * 1024)
#define ID_LEN_MAX 255
#define HOST_LEN_MAX 255

/* ---- protobuf ---- */

/* Only the fields of MasterInfo that are needed to find the leader: id (1), ip (2), port
 * (3) and hostname (5). The wire types of protobuf are: 0 varint, 1 eight bytes, 2 length
 * and bytes, 5 four bytes. */
struct zke_protobuf_info {
    char id[256], hostname[256];
    uint32_t ip, port;
};

struct reader {
    const unsigned char *at, *end;
};

static bool read_varint(struct reader *r, uint64_t *out)
{
    uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && r->at < r->end; shift += 7) {
        unsigned char byte = *r->at++;
        value |= (uint64_t)(byte & 0x7fu) << shift;
        if ((byte & 0x80u) == 0) {
            *out = value;
            return true;
        }
    }
    return false;
}

static bool skip(struct reader *r, size_t count)
{
    if ((size_t)(r->end - r->at) < count) {
        return false;
    }
    r->at += count;
    return true;
}

static void keep_text(char *to, size_t size, const unsigned char *from, size_t len)
{
    size_t n = len < size - 1 ? len : size - 1;
    memcpy(to, from, n);
    to[n] = '\0';
}

static bool read_field(struct reader *r, struct zke_protobuf_info *out)
{
    uint64_t key = 0, value = 0;
    if (!read_varint(r, &key)) {
        return false;
    }
    const unsigned char *at = NULL;
    switch (key & 7u) {
    case 0:
        if (!read_varint(r, &value)) {
            return false;
        }
        break;
    case 1:
        return skip(r, 8);
    case 2:
        if (!read_varint(r, &value) || value > (uint64_t)(r->end - r->at)) {
            return false;
        }
        at = r->at;
        r->at += value;
        break;
    case 5:
        return skip(r, 4);
    default:
        return false;
    }
    switch (key) { /* field number << 3 | wire type */
    case 1 << 3 | 2:
        keep_text(out->id, sizeof(out->id), at, (size_t)value);
        break;
    case 2 << 3 | 0:
        out->ip = (uint32_t)value;
        break;
    case 3 << 3 | 0:
        out->port = value <= 65535 ? (uint32_t)value : 0;
        break;
    case 5 << 3 | 2:
        keep_text(out->hostname, sizeof(out->hostname), at, (size_t)value);
        break;
    default:
        break; /* this field is not needed */
    }
    return true;
}

static int zke_protobuf_parse(const char *data,
                              size_t len,
                              struct zke_protobuf_info *out,
                              struct mu_error *err)
{
    struct reader r = {.at = (const unsigned char *)data};
    r.end = r.at + len;
    *out = (struct zke_protobuf_info){.port = 5050}; /* the field's default */
    while (r.at < r.end) {
        if (!read_field(&r, out)) {
            return mu_fail(err, MU_E_PROTOCOL, "MasterInfo is not a protobuf message");
        }
    }
    if (out->id[0] == '\0' || out->port == 0) {
        return mu_fail(err, MU_E_PROTOCOL, "MasterInfo without id or a valid port");
    }
    return 0;
}

/* ---- members ---- */

static uint32_t ip_number(const char *ip)
{
    unsigned char b[4] = {0};
    /* If ip is not an IPv4 address, the result is 0, as in Mesos. */
    (void)inet_pton(AF_INET, ip, b);
    return (uint32_t)b[0] | (uint32_t)b[1] << 8 | (uint32_t)b[2] << 16 |
           (uint32_t)b[3] << 24;
}

static char *ip_text(uint32_t number)
{
    return plug_format("%u.%u.%u.%u", number & 0xffu, number >> 8 & 0xffu,
                       number >> 16 & 0xffu, number >> 24);
}

void zke_member_encode(struct mu_buf *out, const struct mu_member *m)
{
    char pid[128];
    (void)snprintf(pid, sizeof(pid), "master@%s:%u", m->ip, m->port);
    json_t *capabilities = json_array();
    for (size_t i = 0; plug_master_capability(i) != NULL; i++) {
        (void)json_array_append_new(
            capabilities, json_pack("{s:s}", "type", plug_master_capability(i)));
    }
    json_t *root = json_pack(
        "{s:{s:s, s:s, s:I}, s:I, s:o, s:s, s:s, s:I, s:s, s:I, s:s, s:s}", "address",
        "hostname", m->hostname, "ip", m->ip, "port", (json_int_t)m->port, "app_port",
        (json_int_t)m->app_port, "capabilities", capabilities, "hostname", m->hostname,
        "id", m->id, "ip", (json_int_t)ip_number(m->ip), "pid", pid, "port",
        (json_int_t)m->port, "version", PLUG_MESOS_VERSION, "muster_version",
        m->version != NULL ? m->version : "");
    char *text = root != NULL ? json_dumps(root, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
    (void)mu_buf_puts(out, text != NULL ? text : "");
    free(text);
    json_decref(root);
}

static bool port_of(const json_t *object, const char *key, uint32_t *out)
{
    const json_t *v = json_object_get(object, key);
    json_int_t n = json_is_integer(v) ? json_integer_value(v) : -1;
    if (n < 1 || n > 65535) {
        return false;
    }
    *out = (uint32_t)n;
    return true;
}

static const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

/* Return true if the text is safe to use in HTTP headers, URLs and logs. */
static bool is_plain(const char *s, size_t max_len)
{
    size_t len = strlen(s);
    for (size_t i = 0; i < len; i++) {
        if (s[i] <= ' ' || s[i] > '~' || strchr("\"'\\<>", s[i]) != NULL) {
            return false;
        }
    }
    return len > 0 && len <= max_len;
}

static int from_json(const json_t *root, struct mu_member *m, struct mu_error *err)
{
    const json_t *address = json_object_get(root, "address");
    const char *id = text_of(root, "id");
    const char *hostname = text_of(address, "hostname");
    const char *ip = text_of(address, "ip");
    const char *version = text_of(root, "muster_version");
    const json_t *number = json_object_get(root, "ip");
    /* Older masters of Muster, and those of Mesos, have their own version in this key. */
    if (version == NULL) {
        version = text_of(root, "version");
    }
    /* Older masters of Mesos write no `address`. In that case, use the fields of the
     * top-level object. */
    if (hostname == NULL) {
        hostname = text_of(root, "hostname");
    }
    if (id == NULL || id[0] == '\0') {
        return mu_fail(err, MU_E_PROTOCOL, "MasterInfo without 'id'");
    }
    if (!port_of(address, "port", &m->port) && !port_of(root, "port", &m->port)) {
        return mu_fail(err, MU_E_PROTOCOL, "MasterInfo without a valid 'port'");
    }
    if (ip == NULL && (!json_is_integer(number) || json_integer_value(number) < 0 ||
                       json_integer_value(number) > UINT32_MAX)) {
        return mu_fail(err, MU_E_PROTOCOL, "MasterInfo without 'ip'");
    }
    m->id = plug_strdup(id);
    m->ip = ip != NULL ? plug_strdup(ip) : ip_text((uint32_t)json_integer_value(number));
    m->hostname = plug_strdup(hostname != NULL ? hostname : m->ip);
    m->version =
        version != NULL && is_plain(version, ID_LEN_MAX) ? plug_strdup(version) : NULL;
    if (!port_of(root, "app_port", &m->app_port)) {
        m->app_port = 0; /* Mesos' masters do not write this key */
    }
    return 0;
}

static int
decode_json(const char *data, size_t len, struct mu_member *m, struct mu_error *err)
{
    json_error_t at;
    json_t *root = json_loadb(data, len, JSON_REJECT_DUPLICATES, &at);
    int rc = json_is_object(root)
                 ? from_json(root, m, err)
                 : mu_fail(err, MU_E_PROTOCOL, "MasterInfo is not a JSON object");
    json_decref(root);
    return rc;
}

/* "master@10.0.0.1:5050" */
static int
decode_text(const char *data, size_t len, struct mu_member *m, struct mu_error *err)
{
    char text[128], ip[64];
    unsigned port = 0;
    int end = 0;
    if (len < sizeof(text)) {
        memcpy(text, data, len);
        text[len] = '\0';
        /* NOLINTNEXTLINE(cert-err34-c): five digits always fit */
        if (sscanf(text, "master@%63[^:]:%5u%n", ip, &port, &end) == 2 &&
            text[end] == '\0' && port >= 1 && port <= 65535) {
            m->id = plug_strdup(text);
            m->ip = plug_strdup(ip);
            m->hostname = plug_strdup(ip);
            m->port = port;
            return 0;
        }
    }
    return mu_fail(err, MU_E_PROTOCOL, "it is not of the form master@IP:PORT");
}

static bool is_host(const char *s)
{
    return is_plain(s, HOST_LEN_MAX) && strcspn(s, "/?#@") == strlen(s);
}

static int check_member(const struct mu_member *m, struct mu_error *err)
{
    if (!is_plain(m->id, ID_LEN_MAX)) {
        return mu_fail(err, MU_E_PROTOCOL, "MasterInfo whose 'id' is not an id");
    }
    if (!is_host(m->hostname) || !is_host(m->ip)) {
        return mu_fail(err, MU_E_PROTOCOL,
                       "MasterInfo whose 'hostname' or 'ip' is not a valid address");
    }
    return 0;
}

int zke_member_decode(enum zke_label label,
                      const char *data,
                      size_t len,
                      struct mu_member *out,
                      struct mu_error *err)
{
    *out = (struct mu_member){.struct_size = sizeof(*out)};
    if (len > DATA_MAX) {
        return mu_fail(err, -E2BIG, "MasterInfo of %zu bytes, %u are allowed", len,
                       DATA_MAX);
    }
    int rc = 0;
    switch (label) {
    case ZKE_LABEL_JSON:
        rc = decode_json(data, len, out, err);
        break;
    case ZKE_LABEL_PROTOBUF: {
        struct zke_protobuf_info info;
        rc = zke_protobuf_parse(data, len, &info, err);
        if (rc == 0) {
            out->id = plug_strdup(info.id);
            out->ip = ip_text(info.ip);
            out->hostname = info.hostname[0] != '\0' ? plug_strdup(info.hostname)
                                                     : plug_strdup(out->ip);
            out->port = info.port;
        }
        break;
    }
    case ZKE_LABEL_TEXT:
        rc = decode_text(data, len, out, err);
        break;
    }
    if (rc == 0) {
        rc = check_member(out, err);
    }
    if (rc < 0) {
        plug_member_release(out);
    }
    return rc;
}

bool zke_member_is_mesos(enum zke_label label, const char *data, size_t len)
{
    json_t *root = label == ZKE_LABEL_JSON ? json_loadb(data, len, 0, NULL) : NULL;
    /* Muster writes the key app_port even if the master has no such port. */
    bool is_mesos = json_object_get(root, "app_port") == NULL;
    json_decref(root);
    return is_mesos;
}
