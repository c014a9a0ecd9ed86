/* See subrequest.h. */
#include "releases/subrequest.h"

#include <muster/locked/api.h>

#include "kit/hops.h"
#include "kit/http_wire.h"
#include "peers/defaults_header.h"

struct subrequest_call {
    struct prj *p;
    struct plug_answer reader;
    struct rel_response response;
    bool is_over; /* the response is complete or invalid */
    rel_response_cb cb;
    void *arg;
};

void rel_response_release(struct rel_response *r)
{
    free(r->body);
    mu_strings_release(&r->warnings);
    *r = (struct rel_response){0};
}

static void read_response_piece(struct subrequest_call *c, const char *data, size_t len)
{
    while (!c->is_over) {
        switch (plug_answer_read(&c->reader, &data, &len)) {
        case PLUG_ANSWER_MORE:
            return;
        case PLUG_ANSWER_HEAD:
            for (const char *value;
                 (value = plug_answer_nth_header(&c->reader, "Warning",
                                                 c->response.warnings.count)) != NULL;) {
                mu_strings_add(&c->response.warnings, value);
            }
            break;
        case PLUG_ANSWER_END:
            c->response.status = c->reader.status;
            c->response.body = mu_xstrdup(mu_buf_str(&c->reader.body));
            c->is_over = true;
            break;
        case PLUG_ANSWER_INVALID:
            c->is_over = true;
            break;
        }
    }
}

static void on_subrequest_output(void *arg, const char *data, size_t len)
{
    struct subrequest_call *c = arg;
    if (data != NULL) {
        read_response_piece(c, data, len);
        return;
    }
    if (c->response.status == 0) {
        c->response.status = 503;
        c->response.body =
            mu_xstrdup("The leader has interrupted the request. Try again.");
    }
    c->cb(c->arg, &c->response);
    plug_jobs_end(&c->p->commands);
    rel_response_release(&c->response);
    plug_answer_release(&c->reader);
    free(c);
}

void rel_subrequest_send(struct prj *p,
                         const struct rel_subrequest *request,
                         rel_response_cb cb,
                         void *arg)
{
    const struct mu_locked_core *core = mu_locked_core_of(p->from.core);
    MU_AUTO_BUF(text, SIZE_MAX);
    plug_request_begin(&text, request->method, request->target, "localhost");
    plug_request_header(&text, "Connection", "close");
    plug_request_header(&text, "Content-Type", "application/json");
    plug_request_header(&text, PLUG_DEFAULTS_HEADER, "true");
    /* A deposed leader must not forward the request, because its successor resumes the
     * release. No master forwards a request that has this header. */
    plug_request_header(&text, PLUG_PASSED_BY, "projects");
    plug_request_end(&text, request->body.data, request->body.len);
    MU_ASSERT(mu_buf_ok(&text)); /* the callers put only checked text into the target */
    struct subrequest_call *c = MU_NEW(struct subrequest_call);
    *c = (struct subrequest_call){.p = p, .cb = cb, .arg = arg};
    plug_answer_init(&c->reader, SIZE_MAX);
    plug_jobs_begin(&p->commands);
    core->subrequest(core, request->principal, request->peer,
                     (struct mu_slice){text.data, text.len}, on_subrequest_output, c);
    explicit_bzero(text.data, text.len); /* the body may be a secret */
}
