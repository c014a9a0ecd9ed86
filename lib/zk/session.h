/* A ZooKeeper session on the event loop. When a session expires, a new one is opened.
 *
 * All functions and callbacks run on the loop thread. When a session ends, all open
 * operations on it are answered at once. If no server can be reached for the session
 * timeout, this client gives the session up by itself. It does not wait until a server
 * confirms that the session has expired.
 *
 * The states:
 *
 *   CONNECTING: trying one server after the other
 *   PREPARING:  looking for the base path, or creating it
 *   READY:      operations work
 *   SUSPENDED:  the connection is lost; then READY again, or expired and CONNECTING */
#ifndef ZK_SESSION_H
#define ZK_SESSION_H

#include <muster/buf.h>
#include <muster/host.h>

#include "url.h"

#ifdef ZKS_WITH_LIBRARY
#include <zookeeper/zookeeper.h>
#else
/* The numbers of ZooKeeper's protocol, with the names that libzookeeper_mt gives them. So
 * the users of a session need neither its header nor, in tests, the library. */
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
};

enum zks_create_flag { ZOO_EPHEMERAL = 1, ZOO_SEQUENCE = 2 };

enum zks_change {
    ZOO_CREATED_EVENT = 1,
    ZOO_DELETED_EVENT = 2,
    ZOO_CHANGED_EVENT = 3,
    ZOO_CHILD_EVENT = 4,
};
#endif
/* Errors that not all versions of the library name. */
enum {
    ZKS_NO_NEW_QUORUM = -13,
    ZKS_NEEDS_SASL = -124,
    ZKS_OVER_QUOTA = -125,
    ZKS_THROTTLED = -127
};

/* Return true if the answer was lost, so that the operation may or may not have been
 * applied. */
bool zks_is_unknown(int rc);
/* "no node", "bad version", ... Never NULL. */
const char *zks_error_text(int rc);

struct zks;

struct zks_events {
    /* Operations work. If fresh is true, the session is new: the watches of the last
     * session are gone, and its ephemeral nodes are gone or will be soon. If fresh is
     * false, the session was resumed, and its watches are still set. */
    void (*ready)(void *arg, bool fresh);
    /* The connection is lost. The session may still live. */
    void (*suspended)(void *arg);
    /* The session has ended. This event is emitted only if `ready` was emitted for this
     * session. */
    void (*expired)(void *arg, const char *why);
    /* A watch has fired: ZOO_CREATED_EVENT, ZOO_CHILD_EVENT, ... */
    void (*changed)(void *arg, int type, const char *path);
};

struct zks_stat {
    int64_t czxid, mzxid, ephemeral_owner;
    int32_t version, cversion, child_count;
};

/* Borrowed for the callback. */
struct zks_answer {
    /* A value of enum zks_error, or another error of ZooKeeper. */
    int rc;
    /* In the answer to create: the node's path, with its number if it has one. */
    const char *path;
    const char *data; /* get: followed by a 0 byte */
    size_t len;
    struct zks_stat stat; /* get, exists, get_acl; multi: from its last ZKS_OP_SET */
    const char *const *children; /* children: names without path */
    size_t child_count;
    bool is_public; /* get_acl: clients without credentials have a right on the node */
};
typedef void (*zks_answer_cb)(void *arg, const struct zks_answer *answer);

/* Start connecting. The session borrows url and events until it is closed. */
struct zks *zks_open(const struct mu_host *host,
                     const struct zks_url *url,
                     uint64_t timeout_ms,
                     const struct zks_events *events,
                     void *arg);
/* Create the base path if it is missing. Without this call the session waits until
 * another client creates it. The credentials of the client that creates the path decide
 * who may change the path. So clients that only read must not call this. The session
 * treats a client that calls this function as a master, and checks more closely whether
 * its server is alive. */
void zks_make_path(struct zks *s);
/* If the URL has credentials, clients without them may read the nodes that this session
 * creates, but not change them. After this call they have no rights on new nodes below
 * the base path. */
void zks_create_private_nodes(struct zks *s);
/* Close the session here and at the server. Inside this call, all open operations are
 * answered with ZCLOSING. No function may be called on the session afterwards. closed_cb
 * is called when all its connections, threads, timers and memory are released. */
void zks_close(struct zks *s, mu_cb closed_cb, void *arg);

bool zks_is_ready(const struct zks *s);
int64_t zks_id(const struct zks *s);          /* 0: there is no session */
uint64_t zks_timeout_ms(const struct zks *s); /* as agreed with the server */
/* Give the session up and open another. This is the last resort if ZooKeeper does not
 * answer a request. Inside this call, open operations are answered and expired() is
 * called. */
void zks_restart(struct zks *s, const char *why);

/* The operations. cb is called exactly once, and never inside the call. Paths are
 * absolute: they include the base path. data is copied. While the session is connecting,
 * operations are answered with ZINVALIDSTATE. */
void zks_create(struct zks *s,
                const char *path,
                const void *data,
                size_t len,
                int flags, /* ZOO_EPHEMERAL | ZOO_SEQUENCE */
                zks_answer_cb cb,
                void *arg);
void zks_delete(
    struct zks *s, const char *path, int version, zks_answer_cb cb, void *arg);
void zks_get(struct zks *s, const char *path, bool watch, zks_answer_cb cb, void *arg);
void zks_exists(struct zks *s, const char *path, bool watch, zks_answer_cb cb, void *arg);
void zks_children(
    struct zks *s, const char *path, bool watch, zks_answer_cb cb, void *arg);

void zks_get_acl(struct zks *s, const char *path, zks_answer_cb cb, void *arg);
/* Replace the node's access list: only the URL's credentials have rights on the node. */
void zks_make_private(struct zks *s, const char *path, zks_answer_cb cb, void *arg);

/* Let the server catch up with the leading server. Later reads then return everything
 * that was written before this call. Without it, a server may return old data. */
void zks_sync(struct zks *s, const char *path, zks_answer_cb cb, void *arg);

/* The node with the ensemble's voting servers: a line "server.ID=..." for each, and a
 * line "version=HEX". */
#define ZKS_CONFIG_PATH "/zookeeper/config"
/* Replace the voting servers, unless the configuration has another version. `servers` has
 * their lines, with commas between them. The answer has the new configuration. */
void zks_reconfig(
    struct zks *s, const char *servers, int64_t version, zks_answer_cb cb, void *arg);

enum zks_op_kind { ZKS_OP_CREATE = 1, ZKS_OP_DELETE, ZKS_OP_SET, ZKS_OP_CHECK };
/* All strings and data are borrowed for the call. */
struct zks_op {
    int kind;
    const char *path;
    const void *data;
    size_t len;
    int version; /* -1: any; not for create */
};
/* Apply all operations or none. If an operation fails, rc is its error. The whole request
 * must be smaller than ZooKeeper's packet limit, which is 1 MiB less 1 byte. */
void zks_multi(
    struct zks *s, const struct zks_op *ops, size_t count, zks_answer_cb cb, void *arg);

#endif
