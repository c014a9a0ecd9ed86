/* Sends the answers of this plugin. A successful answer is a JSON object, and an error
 * has the form {"message": "..."}. */
#ifndef MST_ANSWERS_H
#define MST_ANSWERS_H

#include <muster/json_writer.h>

#include "instance.h"

/* A JSON object that becomes the body of an answer. */
struct mst_object {
    struct mu_buf body;
    struct mu_jw w;
};

/* Begin a JSON object. The caller writes its members with o->w. */
void mst_object_begin(struct mst_object *o);
/* Answer 200 with the object, and release it. */
void mst_object_reply(struct mst_object *o, struct mst *m, struct mu_http_exchange *x);
/* The same with another status. */
void mst_object_reply_with(struct mst_object *o,
                           struct mst *m,
                           struct mu_http_exchange *x,
                           int status);
/* Release the object without an answer. */
void mst_object_drop(struct mst_object *o);

/* An array that is collected before the answer is written. */
struct mst_array {
    struct mu_buf text;
    struct mu_jw w;
};
void mst_array_begin(struct mst_array *a);
/* End the array, and write it as a member of the object that is open in w. */
void mst_array_write(struct mst_array *a, struct mu_jw *w, const char *key);
/* Accepts a zeroed array. */
void mst_array_drop(struct mst_array *a);

/* Answer with an error. The text is a sentence for people. `code` is one of
 * peers/refusal.h, or NULL. */
void mst_refuse_as(struct mst *m,
                   struct mu_http_exchange *x,
                   int status,
                   const char *code,
                   const char *fmt,
                   ...) MU_PRINTF(5, 6);
#define mst_refuse(m, x, status, ...) mst_refuse_as(m, x, status, NULL, __VA_ARGS__)
/* The text of a 403 for a user who may see the task, but may not access its files or its
 * container. */
#define MST_TASK_FORBIDDEN                                                               \
    "You may not do this with the task: your role or --acls does not allow it."
/* The text of a 500 for an answer, or a part of it, that overflows its buffer. */
#define MST_TOO_LONG "The answer is too long."
/* Answer with the HTTP error that matches this error code of core->query(). -E2BIG means
 * that a buffer has overflowed. */
void mst_refuse_code(struct mst *m, struct mu_http_exchange *x, int code);

/* ---- members that several objects have ---- */

/* Write an ISO 8601 time. Nothing is written for 0, which means that the event has not
 * happened or that its time is not known. */
void mst_write_time(struct mu_jw *w, const char *key, int64_t wall_ms);
/* Convert thousandths of a MiB to bytes, and write the result. */
void mst_write_bytes(struct mu_jw *w, const char *key, int64_t mib_milli);
/* Write an object with the members cpus, mem, disk and gpus. Sizes are in bytes. */
void mst_write_resources(struct mu_jw *w, const char *key, const struct mu_resources *r);
/* Write the object "limits" with the members cpus and mem. By default, the limits are the
 * resources that the task has reserved. Its app can set other limits. A member is missing
 * if there is no limit. */
void mst_write_limits(struct mu_jw *w, const struct mu_task_info *info);

#endif
