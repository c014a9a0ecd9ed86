/* The answers and the errors of both APIs. Each function ends the request. */
#ifndef JAP_ANSWERS_H
#define JAP_ANSWERS_H

#include "request.h"
#include "rights/origins.h"

struct mrt_problems;

/* The limit of an answer, and of one part of a long list. */
#define JAP_ANSWER_MAX ((size_t)64 * 1024 * 1024)

/* Write the headers of a JSON answer, and return their number. */
enum { JAP_HEADERS_MAX = 3 + PLUG_ORIGIN_HEADERS_MAX };
size_t jap_headers(const struct jap_request *rq, struct mu_http_header *out);
/* Answer 200 with a plain text, which may be empty. */
void jap_answer_text(const struct jap_request *rq, const char *text);

struct jap_answer {
    struct mu_buf body;
    struct mu_jw w;
    /* Sentences for the header Warning. Metronome's bodies have no place for them. */
    const struct mu_strings *warnings;
};
/* Returns the writer for one JSON value. */
struct mu_jw *jap_answer_begin(struct jap_answer *a);
void jap_answer_send(struct jap_answer *a, const struct jap_request *rq, int status);

/* Answer {"message": ...}. */
void jap_refuse(const struct jap_request *rq, int status, const char *fmt, ...)
    MU_PRINTF(3, 4);
/* For a code of job_calls. text may be NULL. */
void jap_refuse_code(const struct jap_request *rq, int code, const char *text);
/* Answer 422, with the paths of the members. */
void jap_refuse_problems(const struct jap_request *rq,
                         const struct mrt_problems *problems);
void jap_refuse_member(const struct jap_request *rq, const char *path, const char *text);
/* Answer 404 for the ids of the URL. */
void jap_refuse_unknown_job(const struct jap_request *rq);
void jap_refuse_unknown_run(const struct jap_request *rq);
void jap_refuse_unknown_schedule(const struct jap_request *rq);

#endif
