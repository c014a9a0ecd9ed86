/* See calls.h. */
#include "calls.h"

#include "kit/alloc.h"

/* What the library writes when a transaction is answered. */
struct zkc_results {
    struct Stat stat; /* of the last SET */
    zoo_op_result_t each[];
};

struct zkc *zkc_create(enum zkc_kind kind,
                       const struct zks_op *ops,
                       size_t count,
                       zks_answer_cb cb,
                       void *arg)
{
    struct zkc *c = PLUG_NEW(struct zkc);
    *c = (struct zkc){.kind = kind, .count = count, .cb = cb, .arg = arg};
    c->ops = plug_alloc_array(count, sizeof(*c->ops));
    for (size_t i = 0; i < count; i++) {
        c->ops[i] = (struct zkc_op){.kind = ops[i].kind,
                                    .path = plug_strdup(ops[i].path),
                                    .data = plug_copy(ops[i].data, ops[i].len),
                                    .len = ops[i].len,
                                    .version = ops[i].version};
    }
    return c;
}

static void release_ops(struct zkc *c)
{
    for (size_t i = 0; c->ops != NULL && i < c->count; i++) {
        free(c->ops[i].path);
        free(c->ops[i].data);
    }
    free(c->ops);
    c->ops = NULL;
}

void zkc_destroy(struct zkc *c)
{
    release_ops(c);
    for (size_t i = 0; i < c->answer.child_count; i++) {
        free((void *)(uintptr_t)c->answer.children[i]);
    }
    free((void *)(uintptr_t)c->answer.children);
    free((void *)(uintptr_t)c->answer.path);
    free((void *)(uintptr_t)c->answer.data);
    free(c->results);
    free(c);
}

/* ---- answers, on the library's completion thread ---- */

static struct zkc *call_of(const void *context)
{
    return (struct zkc *)(uintptr_t)context;
}

static void on_stat(int rc, const struct Stat *stat, const void *context)
{
    struct zkc *c = call_of(context);
    /* After an internal error of a server or of the library, it is unknown whether the
     * request was carried out. A lost connection leaves the same doubt. */
    bool is_internal = rc == ZSYSTEMERROR || rc == ZRUNTIMEINCONSISTENCY ||
                       rc == ZDATAINCONSISTENCY || rc == ZMARSHALLINGERROR;
    c->answer.rc = is_internal ? ZCONNECTIONLOSS : rc;
    if (rc == ZOK && stat != NULL) {
        c->answer.stat = (struct zks_stat){.czxid = stat->czxid,
                                           .mzxid = stat->mzxid,
                                           .ephemeral_owner = stat->ephemeralOwner,
                                           .version = stat->version,
                                           .cversion = stat->cversion,
                                           .child_count = stat->numChildren};
    }
    c->on_complete(c);
}

static void on_done(int rc, const void *context)
{
    on_stat(rc, NULL, context);
}

static void on_path(int rc, const char *path, const void *context)
{
    call_of(context)->answer.path = rc == ZOK ? plug_strdup(path) : NULL;
    on_done(rc, context);
}

static void
on_data(int rc, const char *data, int len, const struct Stat *stat, const void *context)
{
    struct zks_answer *a = &call_of(context)->answer;
    if (rc == ZOK && len > 0) { /* a node without data has the length -1 */
        a->len = (size_t)len;
        a->data = plug_copy(data, a->len);
    }
    on_stat(rc, stat, context);
}

static void on_children(int rc, const struct String_vector *names, const void *context)
{
    struct zks_answer *a = &call_of(context)->answer;
    if (rc == ZOK && names->count > 0) {
        const char **copies = plug_alloc_array((size_t)names->count, sizeof(*copies));
        for (int32_t i = 0; i < names->count; i++) {
            copies[i] = plug_strdup(names->data[i]);
        }
        a->children = copies;
        a->child_count = (size_t)names->count;
    }
    on_done(rc, context);
}

static void on_acl(int rc, struct ACL_vector *acl, struct Stat *stat, const void *context)
{
    for (int32_t i = 0; rc == ZOK && i < acl->count; i++) {
        call_of(context)->answer.is_public |=
            strcmp(acl->data[i].id.scheme, "world") == 0;
    }
    on_stat(rc, stat, context);
}

static void on_multi(int rc, const void *context)
{
    const struct zkc *c = call_of(context);
    const struct zkc_results *r = c->results;
    /* The library reports success if the only error is ZRUNTIMEINCONSISTENCY. */
    for (size_t i = 0; rc == ZOK && i < c->count; i++) {
        rc = r->each[i].err;
    }
    on_stat(rc, &r->stat, context);
}

/* ---- requests ---- */

/* The library's rule for a path, or a stricter one. If is_numbered, the server appends a
 * number, so the last name may be empty. */
static bool is_valid_path(const char *path, bool is_numbered)
{
    for (const char *c = path; *c != '\0'; c++) {
        if ((unsigned char)*c < ' ') {
            return false;
        }
        size_t len = *c == '/' ? strcspn(c + 1, "/") : SIZE_MAX;
        if (len <= 2 && strspn(c + 1, ".") == len) { /* "", "." or ".." */
            return path[0] == '/' && c[1] == '\0' && (c == path || is_numbered);
        }
    }
    return path[0] == '/';
}

bool zkc_has_valid_paths(const struct zkc *c)
{
    for (size_t i = 0; i < c->count; i++) {
        if (!is_valid_path(c->ops[i].path, (c->flags & ZOO_SEQUENCE) != 0)) {
            return false;
        }
    }
    return true;
}

/* The library copies the list, and does not change it. */
static struct ACL_vector *acl_of(enum zkc_rights rights)
{
    static char auth[] = "auth", nobody[] = "", world[] = "world", anyone[] = "anyone";
    /* All rights for the credentials of this session, and reading for everybody. */
    static struct ACL entries[] = {{0x1f, {auth, nobody}}, {0x01, {world, anyone}}};
    static struct ACL_vector readable = {2, entries};
    return rights == ZKC_OPEN       ? &ZOO_OPEN_ACL_UNSAFE
           : rights == ZKC_READABLE ? &readable
                                    : &ZOO_CREATOR_ALL_ACL;
}

static int send_multi(struct zkc *c, zhandle_t *zh)
{
    struct zkc_results *r = plug_alloc(sizeof(*r) + c->count * sizeof(*r->each));
    zoo_op_t *ops = plug_alloc_array(c->count, sizeof(*ops));
    c->results = r;
    for (size_t i = 0; i < c->count; i++) {
        const struct zkc_op *op = &c->ops[i];
        switch ((enum zks_op_kind)op->kind) {
        case ZKS_OP_CREATE:
            zoo_create_op_init(&ops[i], op->path, op->data, (int)op->len,
                               acl_of(op->rights), 0, NULL, 0);
            break;
        case ZKS_OP_DELETE:
            zoo_delete_op_init(&ops[i], op->path, op->version);
            break;
        case ZKS_OP_SET:
            zoo_set_op_init(&ops[i], op->path, op->data, (int)op->len, op->version,
                            &r->stat);
            break;
        case ZKS_OP_CHECK:
            zoo_check_op_init(&ops[i], op->path, op->version);
            break;
        }
    }
    int rc = zoo_amulti(zh, (int)c->count, ops, r->each, on_multi, c);
    free(ops);
    return rc;
}

static int send_call(struct zkc *c, zhandle_t *zh)
{
    const struct zkc_op *op = c->ops;
    switch (c->kind) {
    case ZKC_CREATE:
        return zoo_acreate(zh, op->path, op->data, (int)op->len, acl_of(op->rights),
                           c->flags, on_path, c);
    case ZKC_DELETE:
        return zoo_adelete(zh, op->path, op->version, on_done, c);
    case ZKC_GET:
        return zoo_aget(zh, op->path, c->is_watching, on_data, c);
    case ZKC_EXISTS:
        return zoo_aexists(zh, op->path, c->is_watching, on_stat, c);
    case ZKC_CHILDREN:
        return zoo_aget_children(zh, op->path, c->is_watching, on_children, c);
    case ZKC_GET_ACL:
        return zoo_aget_acl(zh, op->path, on_acl, c);
    case ZKC_MAKE_PRIVATE:
        return zoo_aset_acl(zh, op->path, -1, acl_of(ZKC_PRIVATE), on_done, c);
    case ZKC_SYNC:
        return zoo_async(zh, op->path, on_path, c);
    case ZKC_MULTI:
        return send_multi(c, zh);
    case ZKC_RECONFIG:
        return zoo_areconfig(zh, NULL, NULL, op->data, c->config_version, on_data, c);
    case ZKC_PING:
        break;
    }
    return zoo_aexists(zh, "/", 0, on_stat, c);
}

int zkc_send(struct zkc *c, zhandle_t *zh)
{
    int rc = send_call(c, zh);
    release_ops(c); /* the library has its own copy */
    return rc;
}

/* ---- lists ---- */

void zkc_append(struct zkc_list *list, struct zkc *c)
{
    c->next = NULL;
    *(list->first == NULL ? &list->first : &list->last->next) = c;
    list->last = c;
}

struct zkc *zkc_take_first(struct zkc_list *list)
{
    struct zkc *c = list->first;
    if (c != NULL) {
        list->first = c->next;
    }
    return c;
}

void zkc_remove(struct zkc_list *list, const struct zkc *c)
{
    struct zkc *before = NULL;
    for (struct zkc *at = list->first; at != c; at = at->next) {
        before = at;
    }
    *(before == NULL ? &list->first : &before->next) = c->next;
    list->last = list->last == c ? before : list->last;
}

void zkc_refuse_first(struct zkc_list *list, int rc)
{
    struct zkc *c = zkc_take_first(list);
    zks_answer_cb cb = c->cb;
    void *arg = c->arg;
    zkc_destroy(c);
    cb(arg, &(const struct zks_answer){.rc = rc, .data = ""});
}

/* ---- errors ---- */

bool zks_is_unknown(int rc)
{
    /* The caller has to find out whether ZooKeeper has carried out the request, or repeat
     * it in a way that does no harm. */
    switch (rc) {
    case ZCONNECTIONLOSS:
    case ZOPERATIONTIMEOUT:
    case ZSESSIONEXPIRED:
    /* The client has moved to another server while the request was on its way to the old
     * server. */
    case ZSESSIONMOVED:
    case ZINVALIDSTATE:
    case ZCLOSING:
        return true;
    default:
        return false;
    }
}

const char *zks_error_text(int rc)
{
    switch (rc) {
    case ZOK:
        return "no error";
    case ZCONNECTIONLOSS:
        return "the connection to ZooKeeper was lost";
    case ZOPERATIONTIMEOUT:
        return "ZooKeeper did not answer in time";
    case ZSESSIONEXPIRED:
        return "the ZooKeeper session has ended";
    case ZSESSIONMOVED:
        return "the ZooKeeper session has moved to another server";
    case ZCLOSING:
        return "the ZooKeeper session is being closed";
    case ZINVALIDSTATE:
        return "there is no ZooKeeper session at present";
    case ZNONODE:
        return "no such node";
    case ZNODEEXISTS:
        return "the node exists already";
    case ZBADVERSION:
        return "the node has another version";
    case ZNOAUTH:
        return "ZooKeeper denies access (the node belongs to another user)";
    case ZAUTHFAILED:
        return "ZooKeeper refuses the credentials";
    case ZNOTEMPTY:
        return "the node has children";
    case ZNOCHILDRENFOREPHEMERALS:
        return "the parent node belongs to a session, so it cannot have children";
    case ZINVALIDACL:
        return "ZooKeeper refuses the access list (it does not know the user)";
    case ZBADARGUMENTS:
        return "ZooKeeper refuses the path or the data as invalid";
    case ZUNIMPLEMENTED:
        return "this version of ZooKeeper does not support the operation";
    case ZKS_NO_NEW_QUORUM:
        return "too few of the new ZooKeeper servers are connected";
    case ZKS_NEEDS_SASL:
        return "ZooKeeper requires SASL authentication, so give --zk_sasl";
    case ZKS_OVER_QUOTA:
        return "the path's quota in ZooKeeper is exceeded";
    case ZKS_THROTTLED:
        return "ZooKeeper is overloaded";
    default:
        return "ZooKeeper refuses the request with an unknown error";
    }
}
