/* See calls.h. */
#include "operator/calls.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "answers.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "leader.h"

/* An exchange that waits for the result of its call. */
struct waiting {
    const struct mso *mso;
    struct mu_http_exchange *x;
    /* If the core's answer contains the wanted member, the answer begins with this text.
     * NULL if the client gets only an HTTP status. */
    char *begin;
    const char *otherwise;
};

/* The parameters and the result of a call are in a member whose name is the call's type
 * in lower case. */
static void lower(const char *type, char out[64])
{
    size_t i = 0;
    for (; type[i] != '\0' && i < 63; i++) {
        out[i] = (char)tolower((unsigned char)type[i]);
    }
    out[i] = '\0';
}

/* The core writes the members of its answers in a fixed order and without blanks. So this
 * function finds the wanted member without a parser, and numbers keep their form. */
static void reply_member(const struct waiting *w, const struct mu_operator_answer *answer)
{
    static const char end[] = "}}";
    size_t begin = strlen(w->begin);
    bool is_there =
        answer->len > begin + strlen(end) && strncmp(answer->body, w->begin, begin) == 0;
    if (is_there) {
        mso_reply_json(w->mso, w->x, answer->body + begin,
                       answer->len - begin - strlen(end));
    } else {
        mso_reply_json(w->mso, w->x, w->otherwise, strlen(w->otherwise));
    }
}

static void on_answer(void *arg, const struct mu_operator_answer *answer)
{
    struct waiting *w = arg;
    if (answer->status >= 300) {
        mso_reply_text(w->mso, w->x, answer->status, answer->body);
    } else if (w->begin == NULL) {
        w->mso->host->http_reply(w->x, answer->status, NULL, 0, NULL, 0);
    } else {
        reply_member(w, answer);
    }
    free(w->begin);
    free(w);
}

/* This function takes ownership of `begin` and frees it. */
static void operate(const struct mso_route *r,
                    struct mu_http_exchange *x,
                    const struct mu_buf *call,
                    char *begin,
                    const char *otherwise)
{
    const struct mu_core *core = r->mso->core;
    const struct mu_http_request *req = r->mso->host->http_request_of(x);
    if (!mu_buf_ok(call)) {
        mso_reply_text(r->mso, x, 413, "The request is too long");
        free(begin);
        return;
    }
    struct waiting *w = PLUG_NEW(struct waiting);
    *w = (struct waiting){r->mso, x, begin, otherwise};
    struct mu_error err;
    if (core->operate(core, MU_ROLE_MASTER, req->principal, mu_buf_str(call), call->len,
                      on_answer, w, &err) < 0) {
        mso_reply_text(r->mso, x, 501, err.text);
        free(begin);
        free(w);
    }
}

void mso_call_begin(struct mso_call *c, const char *type)
{
    char name[64];
    lower(type, name);
    mu_buf_init(&c->text, (size_t)2 * MU_HTTP_BODY_MAX);
    mu_jw_init(&c->w, &c->text);
    mu_jw_object_begin(&c->w);
    mu_jw_kv_string(&c->w, "type", type);
    plug_kv_object(&c->w, name);
}

void mso_call_send(struct mso_call *c,
                   const struct mso_route *r,
                   struct mu_http_exchange *x)
{
    mu_jw_object_end(&c->w);
    mu_jw_object_end(&c->w);
    if (mso_lead_or_redirect(r, x, r->mso->host->http_request_of(x))) {
        operate(r, x, &c->text, NULL, NULL);
    }
    mu_buf_release(&c->text);
}

void mso_call_read(const struct mso_route *r,
                   struct mu_http_exchange *x,
                   const char *type,
                   const char *member,
                   const char *otherwise)
{
    char name[64];
    if (!mso_lead_or_redirect(r, x, r->mso->host->http_request_of(x))) {
        return;
    }
    lower(type, name);
    struct mu_buf call;
    mu_buf_init(&call, 256);
    mu_buf_printf(&call, "{\"type\":\"%s\"}", type);
    operate(r, x, &call,
            plug_format("{\"type\":\"%s\",\"%s\":{\"%s\":", type, name, member),
            otherwise);
    mu_buf_release(&call);
}
