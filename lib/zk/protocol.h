/* Encodes and decodes ZooKeeper's protocol, as far as a session needs it.
 *
 * A frame begins with its length (4 bytes, not counted). Numbers are big-endian. Strings
 * and data begin with their length. The length -1 means that the value is absent. The
 * errors, flags and events have the same names as in ZooKeeper's own clients. The code
 * does no I/O. Any thread may call these functions. */
#ifndef ZK_PROTOCOL_H
#define ZK_PROTOCOL_H

#include <muster/buf.h>

enum zks_error {
    ZOK = 0,
    ZSYSTEMERROR = -1,
    ZRUNTIMEINCONSISTENCY = -2,
    ZDATAINCONSISTENCY = -3,
    ZCONNECTIONLOSS = -4,
    ZMARSHALLINGERROR = -5,
    ZUNIMPLEMENTED = -6,
    ZOPERATIONTIMEOUT = -7,
    ZBADARGUMENTS = -8,
    ZINVALIDSTATE = -9,
    ZNONODE = -101,
    ZNOAUTH = -102,
    ZBADVERSION = -103,
    ZNOCHILDRENFOREPHEMERALS = -108,
    ZNODEEXISTS = -110,
    ZNOTEMPTY = -111,
    ZSESSIONEXPIRED = -112,
    ZINVALIDACL = -114,
    ZAUTHFAILED = -115,
    ZCLOSING = -116,
    ZSESSIONMOVED = -118,
    ZSESSIONCLOSEDREQUIRESSASLAUTH = -124,
    ZQUOTAEXCEEDED = -125,
    ZTHROTTLEDOP = -127,
};

enum zks_create_flag { ZOO_EPHEMERAL = 1, ZOO_SEQUENCE = 2 };

enum zks_change {
    ZOO_CREATED_EVENT = 1,
    ZOO_DELETED_EVENT = 2,
    ZOO_CHANGED_EVENT = 3,
    ZOO_CHILD_EVENT = 4,
};

enum zkp_code {
    ZKP_ERROR = -1, /* only in answers to ZKP_MULTI */
    ZKP_CREATE = 1,
    ZKP_DELETE = 2,
    ZKP_EXISTS = 3,
    ZKP_GET = 4,
    ZKP_SET = 5,
    ZKP_GET_ACL = 6,
    ZKP_SET_ACL = 7,
    ZKP_CHILDREN = 8,
    ZKP_SYNC = 9,
    ZKP_PING = 11,
    ZKP_CHECK = 13,
    ZKP_MULTI = 14,
    ZKP_AUTH = 100,
    ZKP_SET_WATCHES = 101,
    ZKP_CLOSE = -11,
};

/* Each frame carries a request number (ZooKeeper's xid). These special numbers mark
 * frames outside the normal order of requests and answers. Ordinary requests have numbers
 * above 0. */
enum zkp_number {
    ZKP_NUMBER_EVENT = -1,
    ZKP_NUMBER_PING = -2,
    ZKP_NUMBER_AUTH = -4,
    ZKP_NUMBER_WATCHES = -8,
};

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

bool zkp_get_bool(struct zkp_reader *r);
int32_t zkp_get_int(struct zkp_reader *r);
int64_t zkp_get_long(struct zkp_reader *r);
/* The result is never NULL and ends with a 0 byte. It points into the frame's memory,
 * which this function changes. */
const char *zkp_get_data(struct zkp_reader *r, size_t *out_len);
/* Decode the server's answer to the hello. Return false if the frame is something
 * else. */
bool zkp_get_welcome(char *frame, size_t len, struct zkp_session *out);

#endif
