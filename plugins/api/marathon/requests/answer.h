/* Functions that answer a request: with JSON, or with an error body in Marathon's form.
 * They add the headers that every answer has. Each mrt_answer*() function ends the
 * exchange. */
#ifndef MRT_ANSWER_H
#define MRT_ANSWER_H

#include <muster/json_writer.h>

#include "definitions/json/problems.h"
#include "marathon.h"

#define MRT_JSON "application/json"
#define MRT_TEXT "text/plain;charset=utf-8"

enum { MRT_EXTRA_MAX = 4, MRT_HEADERS_MAX = 12 + MRT_EXTRA_MAX };

/* Space for the header values that mrt_headers() formats. */
struct mrt_header_text {
    char leader[MRT_NAME_MAX + 32];
};

/* Write the common headers and the content type to `out`, which has space for
 * MRT_HEADERS_MAX headers. The values are borrowed from m, the request and scratch.
 * Returns the number of headers. The caller may append up to MRT_EXTRA_MAX more
 * headers. */
size_t mrt_headers(struct mrt *m,
                   const struct mu_http_request *req,
                   const char *type,
                   struct mrt_header_text *scratch,
                   struct mu_http_header *out);

/* Add a header `Warning` to the answer that x gets later. The body is no place for this,
 * because some clients refuse members that they do not know. x must belong to the call
 * that runs (calls.h). An answer has at most MRT_WARNINGS_MAX warnings. */
enum { MRT_WARNINGS_MAX = 40 };
void mrt_answer_warn(struct mrt *m, struct mu_http_exchange *x, const char *text);
/* Call this if x ends without an answer. */
void mrt_answer_forget(struct mrt *m, const struct mu_http_exchange *x);

void mrt_answer(struct mrt *m,
                struct mu_http_exchange *x,
                int status,
                const struct mu_buf *body); /* JSON */
void mrt_answer_with(struct mrt *m,
                     struct mu_http_exchange *x,
                     int status,
                     const char *type, /* NULL: no body */
                     const struct mu_buf *body,
                     const struct mu_http_header *extra,
                     size_t extra_count);
/* {"message": ...} */
void mrt_answer_message(struct mrt *m,
                        struct mu_http_exchange *x,
                        int status,
                        const char *fmt,
                        ...) MU_PRINTF(4, 5);
/* {"message": "LEAD: SUBJECT"}, with a code of peers/refusal.h. */
void mrt_answer_refusal(struct mrt *m,
                        struct mu_http_exchange *x,
                        int status,
                        const char *code,
                        const char *lead,
                        const char *subject);
void mrt_answer_problems(struct mrt *m,
                         struct mu_http_exchange *x,
                         const struct mrt_problems *p);
/* 400 for a body that is not JSON. */
void mrt_answer_not_json(struct mrt *m,
                         struct mu_http_exchange *x,
                         const struct mu_error *err);
/* 503 with a Retry-After header. */
void mrt_answer_retry(struct mrt *m, struct mu_http_exchange *x, const char *text);
/* Write the message of mrt_answer_not_ready(). If the leader is still loading its state,
 * the message says what the registry (the store of that state) is waiting for. */
void mrt_not_ready_text(struct mrt *m, int code, struct mu_buf *out);
/* 503 for a negative code of mrt_refresh_leadership() or of a query. Nothing has been
 * done for the request. If another master has forwarded the request, a header tells that
 * master that it may send the request again (kit/hops.h). */
void mrt_answer_not_ready(struct mrt *m, struct mu_http_exchange *x, int code);
/* The text of an invalid command, without what the client may not see. */
const char *mrt_refusal_text(struct mrt *m,
                             struct mu_http_exchange *x,
                             const struct mu_command_result *r);
/* Answer a command that failed, with Marathon's status codes and messages. */
void mrt_answer_failure(struct mrt *m,
                        struct mu_http_exchange *x,
                        const struct mu_command_result *r);
/* {"version": ..., "deploymentId": ...}. location: the Location header, or NULL. */
void mrt_answer_result(struct mrt *m,
                       struct mu_http_exchange *x,
                       int status,
                       const struct mu_command_result *r,
                       const char *location);
/* The callback for mu_host.http_error_body(). */
void mrt_error_body(int status,
                    const char *text,
                    struct mu_buf *out,
                    const char **out_type);
/* Write "http://<host of the request><path><id>", for a Location header. */
void mrt_location(const struct mrt *m,
                  const struct mu_http_request *req,
                  const char *path,
                  const char *id,
                  struct mu_buf *out);

#endif
