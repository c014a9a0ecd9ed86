/* Encodes the operations of session.h as requests. The comments name the records of
 * ZooKeeper's own definition, the file zookeeper.jute. */
#include "common/alloc.h"
#include "requests.h"

#define PERMIT_READ 0x01
#define PERMIT_ALL 0x1f

/* ACL */
static void
put_permission(struct mu_buf *out, int32_t what, const char *scheme, const char *id)
{
    zkp_put_int(out, what);
    zkp_put_text(out, scheme);
    zkp_put_text(out, id);
}

/* CreateRequest. If the URL has credentials, only clients with the same credentials may
 * change the node. Every client may read it, unless it is private. The base path and its
 * parents are never private, because agents and clients look for the leader there. */
static void put_create(const struct zks *s,
                       struct mu_buf *out,
                       const char *path,
                       const void *data,
                       size_t len,
                       int32_t flags)
{
    zkp_put_text(out, path);
    zkp_put_data(out, data, len);
    if (s->url->auth != NULL) {
        bool is_private = s->has_private_nodes && strlen(path) > strlen(s->url->path);
        zkp_put_int(out, is_private ? 1 : 2);
        put_permission(out, PERMIT_ALL, "auth", "");
        if (!is_private) {
            put_permission(out, PERMIT_READ, "world", "anyone");
        }
    } else {
        zkp_put_int(out, 1);
        put_permission(out, PERMIT_ALL, "world", "anyone");
    }
    zkp_put_int(out, flags);
}

void zks_create(struct zks *s,
                const char *path,
                const void *data,
                size_t len,
                int flags,
                zks_answer_cb cb,
                void *arg)
{
    struct zks_pending *p = zks_request_begin(s, ZKP_CREATE, cb, arg);
    put_create(s, &p->frame, path, data, len, flags);
    zks_request_submit(s, p);
}

/* DeleteRequest */
void zks_delete(struct zks *s, const char *path, int version, zks_answer_cb cb, void *arg)
{
    struct zks_pending *p = zks_request_begin(s, ZKP_DELETE, cb, arg);
    zkp_put_text(&p->frame, path);
    zkp_put_int(&p->frame, version);
    zks_request_submit(s, p);
}

/* GetDataRequest, ExistsRequest and GetChildrenRequest have the same fields. */
static void read_node(struct zks *s,
                      int32_t code,
                      const char *path,
                      bool watch,
                      zks_answer_cb cb,
                      void *arg)
{
    struct zks_pending *p = zks_request_begin(s, code, cb, arg);
    zkp_put_text(&p->frame, path);
    zkp_put_bool(&p->frame, watch);
    /* The session records the watch only when the server has answered. See
     * zks_watch_add(). */
    p->watch = watch ? plug_strdup(path) : NULL;
    zks_request_submit(s, p);
}

void zks_get(struct zks *s, const char *path, bool watch, zks_answer_cb cb, void *arg)
{
    read_node(s, ZKP_GET, path, watch, cb, arg);
}

void zks_exists(struct zks *s, const char *path, bool watch, zks_answer_cb cb, void *arg)
{
    read_node(s, ZKP_EXISTS, path, watch, cb, arg);
}

void zks_children(
    struct zks *s, const char *path, bool watch, zks_answer_cb cb, void *arg)
{
    read_node(s, ZKP_CHILDREN, path, watch, cb, arg);
}

/* GetACLRequest */
void zks_get_acl(struct zks *s, const char *path, zks_answer_cb cb, void *arg)
{
    struct zks_pending *p = zks_request_begin(s, ZKP_GET_ACL, cb, arg);
    zkp_put_text(&p->frame, path);
    zks_request_submit(s, p);
}

/* SetACLRequest */
void zks_make_private(struct zks *s, const char *path, zks_answer_cb cb, void *arg)
{
    struct zks_pending *p = zks_request_begin(s, ZKP_SET_ACL, cb, arg);
    zkp_put_text(&p->frame, path);
    zkp_put_int(&p->frame, 1);
    put_permission(&p->frame, PERMIT_ALL, "auth", "");
    zkp_put_int(&p->frame, -1); /* any version of the list */
    zks_request_submit(s, p);
}

/* SyncRequest */
void zks_sync(struct zks *s, const char *path, zks_answer_cb cb, void *arg)
{
    struct zks_pending *p = zks_request_begin(s, ZKP_SYNC, cb, arg);
    zkp_put_text(&p->frame, path);
    zks_request_submit(s, p);
}

/* MultiHeader. It precedes each operation of a multi request. One more header follows the
 * last operation. */
static void put_part(struct mu_buf *out, int32_t code, bool is_end)
{
    zkp_put_int(out, code);
    zkp_put_bool(out, is_end);
    /* An error code, which only answers use. */
    zkp_put_int(out, -1);
}

static void put_op(const struct zks *s, struct mu_buf *out, const struct zks_op *op)
{
    switch ((enum zks_op_kind)op->kind) {
    case ZKS_OP_CREATE:
        put_part(out, ZKP_CREATE, false);
        put_create(s, out, op->path, op->data, op->len, 0);
        break;
    case ZKS_OP_DELETE:
        put_part(out, ZKP_DELETE, false);
        zkp_put_text(out, op->path);
        zkp_put_int(out, op->version);
        break;
    case ZKS_OP_SET:
        put_part(out, ZKP_SET, false);
        zkp_put_text(out, op->path);
        zkp_put_data(out, op->data, op->len);
        zkp_put_int(out, op->version);
        break;
    case ZKS_OP_CHECK:
        put_part(out, ZKP_CHECK, false);
        zkp_put_text(out, op->path);
        zkp_put_int(out, op->version);
        break;
    }
}

/* The list of operations ends with a header of the type -1. */
void zks_multi(
    struct zks *s, const struct zks_op *ops, size_t count, zks_answer_cb cb, void *arg)
{
    struct zks_pending *p = zks_request_begin(s, ZKP_MULTI, cb, arg);
    for (size_t i = 0; i < count; i++) {
        put_op(s, &p->frame, &ops[i]);
    }
    put_part(&p->frame, -1, true);
    zks_request_submit(s, p);
}
