/* See forms.h. The names of the fields and the error texts are those of Mesos. */
#include "operator/forms.h"

#include <stdlib.h>

#include "answers.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "operator/calls.h"
#include "operator/codec_body.h"
#include "query.h"

/* Return the decoded value of a field, or NULL if the form has no such field or the value
 * has a bad escape. The caller frees the value. */
static char *take_field(const struct mu_http_request *req, const char *name)
{
    /* A decoded value is never longer than the form. */
    char *value = plug_alloc(req->body_len + 1);
    if (mso_query_get(req->body, name, value, req->body_len + 1) < 0) {
        free(value);
        return NULL;
    }
    return value;
}

static bool has_field(const struct mu_http_request *req, const char *name)
{
    char first[1];
    return mso_query_get(req->body, name, first, sizeof(first)) != MU_E_NOT_FOUND;
}

static void
refuse_field(const struct mso_route *r, struct mu_http_exchange *x, const char *name)
{
    char *text =
        has_field(r->mso->host->http_request_of(x), name)
            ? plug_format(
                  "Unable to decode '%s' in the request body: write '%%' as '%%25'", name)
            : plug_format("Missing '%s' query parameter in the request body", name);
    mso_reply_text(r->mso, x, 400, text);
    free(text);
}

static void write_id(struct mu_jw *w, const char *key, const char *id)
{
    plug_kv_object(w, key);
    mu_jw_kv_string(w, "value", id);
    mu_jw_object_end(w);
}

void mso_on_teardown(void *arg,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req)
{
    char *id = take_field(req, "frameworkId");
    if (id == NULL) {
        refuse_field(arg, x, "frameworkId");
        return;
    }
    struct mso_call c;
    mso_call_begin(&c, "TEARDOWN");
    write_id(&c.w, "framework_id", id);
    mso_call_send(&c, arg, x);
    free(id);
}

/* ---- reservations and volumes ---- */

/* Write a list of resources. If the list is not valid JSON, answer the request with 400
 * and return false. */
static bool write_list(const struct mso_route *r,
                       struct mu_http_exchange *x,
                       struct mu_jw *w,
                       const char *key,
                       const char *list)
{
    struct mu_error err;
    if (mso_body_check(list, strlen(list), &err) < 0) {
        char *text = plug_format("Error in parsing '%s' query parameter in the request "
                                 "body: %s",
                                 key, err.text);
        mso_reply_text(r->mso, x, 400, text);
        free(text);
        return false;
    }
    mu_jw_key(w, key);
    mu_jw_raw(w, list, strlen(list));
    return true;
}

/* `field` is the name of both the form's field and the call's parameter. */
static void change(const struct mso_route *r,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req,
                   const char *type,
                   const char *field)
{
    char *agent = take_field(req, "slaveId");
    char *list = take_field(req, field);
    char *source = take_field(req, "source"); /* only /reserve has it */
    struct mso_call c;
    mso_call_begin(&c, type);
    if (agent == NULL || list == NULL || (source == NULL && has_field(req, "source"))) {
        refuse_field(r, x, agent == NULL ? "slaveId" : list == NULL ? field : "source");
        mu_buf_release(&c.text);
    } else {
        write_id(&c.w, "agent_id", agent);
        if (write_list(r, x, &c.w, field, list) &&
            (source == NULL || write_list(r, x, &c.w, "source", source))) {
            mso_call_send(&c, r, x);
        } else {
            mu_buf_release(&c.text);
        }
    }
    free(agent);
    free(list);
    free(source);
}

void mso_on_reserve(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    change(arg, x, req, "RESERVE_RESOURCES", "resources");
}

void mso_on_unreserve(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    change(arg, x, req, "UNRESERVE_RESOURCES", "resources");
}

void mso_on_create_volumes(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req)
{
    change(arg, x, req, "CREATE_VOLUMES", "volumes");
}

void mso_on_destroy_volumes(void *arg,
                            struct mu_http_exchange *x,
                            const struct mu_http_request *req)
{
    change(arg, x, req, "DESTROY_VOLUMES", "volumes");
}
