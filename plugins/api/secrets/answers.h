/* The answers of this plugin: a JSON object, and {"message": "..."} for a refusal. */
#ifndef SEC_ANSWERS_H
#define SEC_ANSWERS_H

#include <muster/host.h>
#include <muster/json_writer.h>
#include <muster/task.h>

#include "kit/route_table.h"

enum { SEC_ANSWER_MAX = 96 * 1024 * 1024 }; /* all stored values, and their names */

struct sec_answer {
    struct mu_buf body;
    struct mu_jw w; /* the caller writes the members with it */
};

void sec_answer_begin(struct sec_answer *a);
void sec_write_texts(struct mu_jw *w, const char *key, const struct mu_strings *texts);
/* Send the answer, and release it. */
void sec_answer_send(struct sec_answer *a,
                     const struct mu_host *host,
                     struct mu_http_exchange *x,
                     int status);
/* Refuse a request because query() or submit() has returned this code. */
void sec_refuse_code(const struct mu_host *host, struct mu_http_exchange *x, int code);

#endif
