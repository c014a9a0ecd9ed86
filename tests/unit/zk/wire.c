/* See wire.h. */
#include "wire.h"

#include <string.h>

#define LENGTH_BYTES 4u

static void store(char *to, uint64_t value, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++) {
        to[i] = (char)(unsigned char)(value >> 8 * (bytes - 1 - i));
    }
}

static void put(struct mu_buf *out, uint64_t value, size_t bytes)
{
    char text[8];
    store(text, value, bytes);
    (void)mu_buf_append(out, text, bytes); /* zkc_send() checks the overflow flag */
}

void zkp_put_bool(struct mu_buf *out, bool value)
{
    put(out, value, 1);
}

void zkp_put_int(struct mu_buf *out, int32_t value)
{
    put(out, (uint32_t)value, 4);
}

void zkp_put_long(struct mu_buf *out, int64_t value)
{
    put(out, (uint64_t)value, 8);
}

void zkp_put_data(struct mu_buf *out, const void *data, size_t len)
{
    /* ZooKeeper accepts packets of about 1 MiB, so the length always fits. */
    zkp_put_int(out, (int32_t)len);
    (void)mu_buf_append(out, len > 0 ? data : "", len);
}

void zkp_put_text(struct mu_buf *out, const char *text)
{
    zkp_put_data(out, text, strlen(text));
}

void zkp_begin(struct mu_buf *out, int32_t number, int32_t code)
{
    zkp_put_int(out, 0); /* zkp_end() writes the length here */
    /* RequestHeader in zookeeper.jute */
    zkp_put_int(out, number);
    zkp_put_int(out, code);
}

void zkp_end(struct mu_buf *out)
{
    if (mu_buf_ok(out)) {
        store(out->data, out->len - LENGTH_BYTES, LENGTH_BYTES);
    }
}

void zkp_put_hello(struct mu_buf *out, const struct zkp_session *s, int64_t last_change)
{
    zkp_put_int(out, 0);
    /* ConnectRequest in zookeeper.jute */
    zkp_put_int(out, 0); /* the protocol's version */
    zkp_put_long(out, last_change);
    zkp_put_int(out, s->timeout_ms);
    zkp_put_long(out, s->id);
    zkp_put_data(out, s->password, sizeof(s->password));
    zkp_put_bool(out, false); /* do not accept a server that is read-only */
    zkp_end(out);
}

/* Read a number. After the first failure, every later read fails, too. */
static uint64_t get(struct zkp_reader *r, size_t bytes)
{
    if (r->is_bad || r->left < bytes) {
        r->is_bad = true;
        return 0;
    }
    uint64_t value = 0;
    for (size_t i = 0; i < bytes; i++) {
        value = value << 8 | (unsigned char)r->at[i];
    }
    r->at += bytes;
    r->left -= bytes;
    return value;
}

int32_t zkp_get_int(struct zkp_reader *r)
{
    return (int32_t)(uint32_t)get(r, 4);
}

int64_t zkp_get_long(struct zkp_reader *r)
{
    return (int64_t)get(r, 8);
}

/* Move the data one byte to the front, so that there is room for a 0 byte after it. The
 * move overwrites the last byte of the length field, which has been read already. */
const char *zkp_get_data(struct zkp_reader *r, size_t *out_len)
{
    int32_t length = zkp_get_int(r);
    /* The length -1 means that there is no data. It reads as empty. */
    size_t len = length > 0 ? (size_t)length : 0;
    r->is_bad = r->is_bad || len > r->left;
    if (r->is_bad) {
        *out_len = 0;
        return "";
    }
    char *data = r->at - 1;
    memmove(data, r->at, len);
    data[len] = '\0';
    r->at += len;
    r->left -= len;
    *out_len = len;
    return data;
}

/* ConnectResponse in zookeeper.jute */
bool zkp_get_welcome(char *frame, size_t len, struct zkp_session *out)
{
    struct zkp_reader r = {.at = frame, .left = len};
    (void)zkp_get_int(&r); /* the protocol's version */
    struct zkp_session s = {0};
    s.timeout_ms = zkp_get_int(&r);
    s.id = zkp_get_long(&r);
    size_t password_len;
    const char *password = zkp_get_data(&r, &password_len);
    /* Since version 3.4 a flag follows that says whether the server is read-only. We
     * ignore it. */
    if (r.is_bad || password_len != sizeof(s.password)) {
        return false;
    }
    memcpy(s.password, password, sizeof(s.password));
    *out = s;
    return true;
}
