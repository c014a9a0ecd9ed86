/* Converts tasks, executors, offer operations and their statuses to compact JSON and
 * back. Messages and the agent's journal use the same format. */
#ifndef MU_CODEC_TASK_JSON_H
#define MU_CODEC_TASK_JSON_H

#include "codec/json_util.h"
#include "domain/operation.h"

void task_info_encode(struct mu_jw *w, const struct mu_task_info *t);
/* Returns a new definition with one reference, or NULL if r has an error. */
struct mu_task_info *task_info_decode(struct mu_jr *r, const struct mu_jv *o);
/* Like task_info_decode(), but the result must not be changed. Its usual members share
 * one allocation. A new leader decodes the definitions of all tasks, and thousands of
 * small blocks that live as long as a report would make malloc() slow. */
const struct mu_task_info *task_info_decode_packed(struct mu_jr *r,
                                                   const struct mu_jv *o);
void task_status_encode(struct mu_jw *w, const struct mu_task_status *s);
void task_status_decode(struct mu_jr *r,
                        const struct mu_jv *o,
                        struct mu_task_status *out);
/* These two write and read members of an object that has other members too. */
void container_context_encode(struct mu_jw *w, const struct mu_container_context *c);
void container_context_decode(struct mu_jr *r,
                              const struct mu_jv *o,
                              struct mu_container_context *out);

/* Tasks and executors have a command and a container. */
void command_encode(struct mu_jw *w, const struct mu_command *c);
void command_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_command *c);
void command_decode_without_env(struct mu_jr *r,
                                const struct mu_jv *o,
                                struct mu_command *c);
void container_encode(struct mu_jw *w, const struct mu_container_info *c);
void container_decode(struct mu_jr *r,
                      const struct mu_jv *o,
                      struct mu_container_info *c);

void executor_info_encode(struct mu_jw *w, const struct mu_executor_info *e);
/* Returns a new description with one reference, or NULL if r has an error. */
struct mu_executor_info *executor_info_decode(struct mu_jr *r, const struct mu_jv *o);

/* Write the bytes as a member in base64. Nothing is written if len is 0. */
void bytes_encode(struct mu_jw *w, const char *key, const void *data, size_t len);
/* Decode a member that bytes_encode() has written. The caller frees the result. Returns
 * NULL if the member is absent, empty or invalid. An invalid member also sets the error
 * of r. */
char *
bytes_decode(struct mu_jr *r, const struct mu_jv *o, const char *key, size_t *out_len);

/* The decoders write to `out` even if they report an error in r, so the caller must
 * always release `out`. */
void operation_encode(struct mu_jw *w, const struct mu_operation *o);
void operation_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_operation *out);
void operation_status_encode(struct mu_jw *w, const struct mu_operation_status *s);
void operation_status_decode(struct mu_jr *r,
                             const struct mu_jv *o,
                             struct mu_operation_status *out);

#endif
