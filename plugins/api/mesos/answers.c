/* See answers.h. */
#include "answers.h"

#include <stdio.h>
#include <string.h>

#include "kit/pieces.h"
#include "query.h"

void mso_reply_text(const struct mso *m,
                    struct mu_http_exchange *x,
                    int status,
                    const char *text)
{
    static const struct mu_http_header headers[] = {
        {"Content-Type", "text/plain; charset=utf-8"}};
    m->host->http_reply(x, status, headers, 1, text, strlen(text));
}

void mso_refuse(const struct mso *m,
                struct mu_http_exchange *x,
                const struct mu_error *why)
{
    char text[sizeof(why->text) + 2];
    (void)snprintf(text, sizeof(text), "%s.\n", why->text);
    mso_reply_text(m, x, 400, text);
}

/* The name of the callback becomes part of a script. Accept only characters that a name
 * can have. */
static bool is_callback_name(const char *s)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_$.[]";
    return s[strspn(s, allowed)] == '\0';
}

void mso_script_of(const struct mu_http_request *req, struct mso_script *out)
{
    char name[256];
    *out = (struct mso_script){.type = "application/json", .end = ""};
    /* Mesos' web UI queries agents with JSONP, because a browser does not let a page read
     * JSON from another origin. */
    int len = mso_query_get(req->query, "jsonp", name, sizeof(name));
    if (len > 0 && is_callback_name(name)) {
        out->type = "text/javascript";
        (void)snprintf(out->begin, sizeof(out->begin), "%s(", name);
        out->end = ");";
    } else if (len != 0 && len != MU_E_NOT_FOUND) {
        out->type = NULL;
    }
}

static void refuse_script(const struct mso *m, struct mu_http_exchange *x)
{
    mso_reply_text(m, x, 400,
                   "Failed to parse jsonp: give the name of a function, with at most 255 "
                   "letters, digits and characters of '_$.[]'.\n");
}

void mso_reply_json(const struct mso *m,
                    struct mu_http_exchange *x,
                    const char *json,
                    size_t len)
{
    struct mso_script script;
    mso_script_of(m->host->http_request_of(x), &script);
    const struct mu_http_header type = {"Content-Type", script.type};
    if (script.type == NULL) {
        refuse_script(m, x);
        return;
    }
    if (script.begin[0] == '\0') {
        m->host->http_reply(x, 200, &type, 1, json, len);
        return;
    }
    struct mu_buf wrapped;
    mu_buf_init(&wrapped, MSO_JSON_MAX + 512);
    mu_buf_puts(&wrapped, script.begin);
    mu_buf_append(&wrapped, json, len);
    mu_buf_puts(&wrapped, script.end);
    m->host->http_reply(x, 200, &type, 1, mu_buf_str(&wrapped), wrapped.len);
    mu_buf_release(&wrapped);
}

void mso_send_pieces(struct mso *m, struct plug_pieces *p, const char *type)
{
    const struct mu_http_header header = {"Content-Type", type};
    if (type == NULL) {
        refuse_script(m, p->x);
        p->destroy(p);
        return;
    }
    int rc = plug_pieces_fill(p);
    if (rc == 1) {
        plug_pieces_send(p, &m->long_answers, &header, 1);
        return;
    }
    if (rc == 0) {
        m->host->http_reply(p->x, 200, &header, 1, mu_buf_str(&p->out), p->out.len);
    } else {
        mso_reply_text(m, p->x, 500, "the answer is too large");
    }
    p->destroy(p);
}

void mso_object_begin(struct mso_object *o)
{
    o->is_list = false;
    mu_buf_init(&o->body, MSO_JSON_MAX);
    mu_jw_init(&o->w, &o->body);
    mu_jw_object_begin(&o->w);
}

void mso_list_begin(struct mso_object *o)
{
    o->is_list = true;
    mu_buf_init(&o->body, MSO_JSON_MAX);
    mu_jw_init(&o->w, &o->body);
    mu_jw_array_begin(&o->w);
}

void mso_object_reply(struct mso_object *o,
                      const struct mso *m,
                      struct mu_http_exchange *x)
{
    if (o->is_list) {
        mu_jw_array_end(&o->w);
    } else {
        mu_jw_object_end(&o->w);
    }
    if (mu_buf_ok(&o->body)) {
        mso_reply_json(m, x, mu_buf_str(&o->body), o->body.len);
    } else {
        /* Half of a JSON text would look like a broken master. An error message shows the
         * real cause. */
        mso_reply_text(m, x, 500, "the answer is too large");
    }
    mu_buf_release(&o->body);
}
