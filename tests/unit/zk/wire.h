/* ZooKeeper's protocol, as far as the tests need it to play a server or to end a session.
 *
 * A frame begins with its length (4 bytes, not counted). Numbers are big-endian. Strings
 * and data begin with their length. */
#ifndef TESTS_UNIT_ZK_WIRE_H
#define TESTS_UNIT_ZK_WIRE_H

#include <muster/buf.h>

enum zkp_code {
    ZKP_EXISTS = 3,
    ZKP_CHILDREN = 8,
    ZKP_SET_WATCHES = 101,
    ZKP_CLOSE = -11,
};

#define ZKP_NUMBER_EVENT (-1) /* in place of the number of a request */
#define ZKP_PASSWORD_BYTES 16

/* The data with which a client resumes its session at another server. */
struct zkp_session {
    int64_t id; /* 0: none */
    char password[ZKP_PASSWORD_BYTES];
    int32_t timeout_ms; /* 0 in an answer: the session has ended */
};

/* ---- writing: one frame per buffer ---- */

void zkp_begin(struct mu_buf *out, int32_t number, int32_t code);
void zkp_put_bool(struct mu_buf *out, bool value);
void zkp_put_int(struct mu_buf *out, int32_t value);
void zkp_put_long(struct mu_buf *out, int64_t value);
void zkp_put_data(struct mu_buf *out, const void *data, size_t len);
void zkp_put_text(struct mu_buf *out, const char *text);
void zkp_end(struct mu_buf *out);
/* The first frame of a connection. last_change is the number of the newest change
 * that this client has seen. A server that has not seen this change yet closes the
 * connection. */
void zkp_put_hello(struct mu_buf *out, const struct zkp_session *s, int64_t last_change);

/* ---- reading: from a frame without its length ---- */

/* Reading past the end returns zeros and sets is_bad. So the caller checks is_bad once,
 * after the last read. */
struct zkp_reader {
    char *at;
    size_t left;
    bool is_bad;
};

int32_t zkp_get_int(struct zkp_reader *r);
int64_t zkp_get_long(struct zkp_reader *r);
/* The result is never NULL and ends with a 0 byte. It points into the frame's memory,
 * which this function changes. */
const char *zkp_get_data(struct zkp_reader *r, size_t *out_len);
/* Decode the server's answer to the hello. Return false if the frame is something
 * else. */
bool zkp_get_welcome(char *frame, size_t len, struct zkp_session *out);

#endif
