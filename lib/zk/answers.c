/* See answers.h. */
#include "answers.h"

#include "common/alloc.h"

/* After an internal error of a server, it is unknown whether the server has carried out
 * the request. A lost connection leaves the same doubt, so report the error as a lost
 * connection. */
static int hide_internal_errors(int rc)
{
    switch (rc) {
    case ZSYSTEMERROR:
    case ZRUNTIMEINCONSISTENCY:
    case ZDATAINCONSISTENCY:
    case ZMARSHALLINGERROR:
        return ZCONNECTIONLOSS;
    default:
        return rc;
    }
}

/* Stat in zookeeper.jute */
static void get_stat(struct zkp_reader *r, struct zks_stat *out)
{
    out->czxid = zkp_get_long(r);
    out->mzxid = zkp_get_long(r);
    /* The times of creation and of the last change. */
    (void)zkp_get_long(r);
    (void)zkp_get_long(r);
    out->version = zkp_get_int(r);
    out->cversion = zkp_get_int(r);
    (void)zkp_get_int(r); /* the version of the access list */
    out->ephemeral_owner = zkp_get_long(r);
    (void)zkp_get_int(r); /* the length of the data */
    out->child_count = zkp_get_int(r);
    (void)zkp_get_long(r); /* the last change of the children */
}

/* Read the results of a multi request, one for each operation. If an operation has
 * failed, none was applied. In that case the operations before it have the error 0, and
 * the operations after it have ZRUNTIMEINCONSISTENCY. Return the error of the failed
 * operation. out_stat gets the result of the last SET operation. */
static int get_results(struct zkp_reader *r, struct zks_stat *out_stat)
{
    int rc = ZOK;
    bool has_failed = false;
    size_t len;
    for (;;) {
        int32_t code = zkp_get_int(r);
        bool is_end = zkp_get_bool(r);
        (void)zkp_get_int(r); /* the error; the result below contains it, too */
        if (is_end || r->is_bad) {
            return rc == ZOK && has_failed ? ZSYSTEMERROR : rc;
        }
        if (code == ZKP_ERROR) {
            int one = zkp_get_int(r);
            has_failed = true;
            rc = rc == ZOK && one != ZRUNTIMEINCONSISTENCY ? one : rc;
        } else if (code == ZKP_CREATE) {
            (void)zkp_get_data(r, &len);
        } else if (code == ZKP_SET) {
            get_stat(r, out_stat);
        } else if (code != ZKP_DELETE && code != ZKP_CHECK) {
            r->is_bad = true;
        }
    }
}

/* The caller frees the array. Its strings remain in the frame. */
static const char **get_names(struct zkp_reader *r, size_t *out_count)
{
    int32_t count = zkp_get_int(r);
    /* Each name takes at least the 4 bytes of its length field. So this check limits how
     * much memory an invalid count can allocate. */
    if (count <= 0 || (size_t)count > r->left / 4) {
        r->is_bad = r->is_bad || count > 0;
        *out_count = 0;
        return NULL;
    }
    const char **names = plug_alloc_array((size_t)count, sizeof(*names));
    size_t len;
    for (int32_t i = 0; i < count; i++) {
        names[i] = zkp_get_data(r, &len);
    }
    *out_count = (size_t)count;
    return names;
}

/* Read an access list. Return true if it gives a right to everybody. */
static bool get_is_public(struct zkp_reader *r)
{
    bool is_public = false;
    size_t len;
    for (int32_t left = zkp_get_int(r); left > 0 && !r->is_bad; left--) {
        (void)zkp_get_int(r); /* the rights */
        is_public = strcmp(zkp_get_data(r, &len), "world") == 0 || is_public;
        (void)zkp_get_data(r, &len); /* the user */
    }
    return is_public;
}

static void get_fields(struct zkp_reader *r, int32_t code, struct zks_answer *out)
{
    size_t len;
    switch (code) {
    case ZKP_CREATE:
    case ZKP_SYNC:
        out->path = zkp_get_data(r, &len);
        break;
    case ZKP_GET:
        out->data = zkp_get_data(r, &out->len);
        get_stat(r, &out->stat);
        break;
    case ZKP_GET_ACL:
        out->is_public = get_is_public(r);
        get_stat(r, &out->stat);
        break;
    case ZKP_SET_ACL:
    case ZKP_EXISTS:
        get_stat(r, &out->stat);
        break;
    case ZKP_CHILDREN:
        out->children = get_names(r, &out->child_count);
        break;
    case ZKP_MULTI:
        out->rc = get_results(r, &out->stat);
        break;
    default: /* the answer to ZKP_DELETE has no more fields */
        break;
    }
}

void zks_answer_decode(struct zkp_reader *r, int32_t code, struct zks_answer *out)
{
    if (out->rc == ZOK) {
        get_fields(r, code, out);
    }
    out->rc = hide_internal_errors(out->rc);
}
