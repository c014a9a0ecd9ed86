/* Sends the HTTP answers of this plugin, as plain text or as JSON. With ?jsonp=name, the
 * JSON is wrapped in a function call (JSONP), so that a web page of another site can read
 * it. */
#ifndef MSO_ANSWERS_H
#define MSO_ANSWERS_H

#include "instance.h"

#include <muster/json_writer.h>

/* Limit for the body of an answer. The state of a cluster with 100,000 tasks has about
 * 100 MiB. */
#define MSO_JSON_MAX ((size_t)1024 * 1024 * 1024)

void mso_reply_text(const struct mso *m,
                    struct mu_http_exchange *x,
                    int status,
                    const char *text);
/* Answer 400, with the error as a line of text. */
void mso_refuse(const struct mso *m,
                struct mu_http_exchange *x,
                const struct mu_error *why);

/* The JSONP wrapper around the JSON text of an answer. For ?jsonp=name, it is a call of
 * the function `name`. Otherwise `begin` and `end` are empty. */
struct mso_script {
    const char *type; /* the content type; NULL if the name is not valid */
    char begin[260];  /* "name(" */
    const char *end;  /* ");" */
};
void mso_script_of(const struct mu_http_request *req, struct mso_script *out);

/* Answer 200 with the JSON text, or with `name(text);` (text/javascript) for ?jsonp=name.
 */
void mso_reply_json(const struct mso *m,
                    struct mu_http_exchange *x,
                    const char *json,
                    size_t len);

/* Send an answer that is written in pieces, with this content type (kit/pieces.h). p
 * is destroyed when the answer ends. The type is that of struct mso_script. */
struct plug_pieces;
void mso_send_pieces(struct mso *m, struct plug_pieces *p, const char *type);

/* A JSON object or array that becomes the body of an answer. */
struct mso_object {
    struct mu_buf body;
    struct mu_jw w;
    bool is_list;
};
/* Begin a JSON object. The caller writes its members with o->w. */
void mso_object_begin(struct mso_object *o);
/* Begin a JSON array. The caller writes its elements with o->w. */
void mso_list_begin(struct mso_object *o);
/* Answer with the object, and release it. */
void mso_object_reply(struct mso_object *o,
                      const struct mso *m,
                      struct mu_http_exchange *x);

#endif
