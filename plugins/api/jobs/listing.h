/* Answers with a list about all jobs that the person may see. A long list is written in
 * parts, so that the leader does its other work in between. */
#ifndef JAP_LISTING_H
#define JAP_LISTING_H

#include "request.h"

/* Write one element of the list, or nothing. */
typedef void (*jap_element_cb)(struct mu_jw *w,
                               const struct jap_request *rq,
                               const struct job_row *row,
                               unsigned options);
/* The answer is {key: [...]}, or the bare list if key is NULL. */
void jap_list(const struct jap_request *rq,
              const char *key,
              jap_element_cb cb,
              unsigned options);

#endif
