/* Decodes the engine's answers.
 *
 * Engine versions differ in which members they send. The decoders treat a member as empty
 * if it is missing or has the wrong type. They fail only if the answer is malformed or
 * lacks an essential member, such as the id. Loop thread. */
#ifndef DKR_ENGINE_CODEC_ANSWERS_H
#define DKR_ENGINE_CODEC_ANSWERS_H

#include <muster/kind/containerizer.h>

#include "outcome.h"

struct dkr_version {
    /* 141 means 1.41. `oldest` is 0 if the engine does not report it. */
    unsigned newest, oldest;
    char engine[64]; /* "20.10.24" */
    bool is_podman;
};

struct dkr_inspect {
    char id[DKR_ENGINE_ID_SIZE];
    bool is_ours; /* it has the label of this agent */
    char container_id[sizeof(struct mu_container_id)]; /* from its label; "": none */
    bool is_running, was_started, oom, has_memory_limit;
    int64_t pid, exit_code;
    int64_t finished_wall_ms; /* not positive: it has not ended */
    int stop_signal;          /* 0: none is named */
    char error[DKR_TEXT_SIZE];
    char ip[46];
    char host_name[65];
    bool is_private; /* it is in DKR_PRIVATE_NETWORK */
};

struct dkr_listed {
    char id[DKR_ENGINE_ID_SIZE];
    char container_id[sizeof(struct mu_container_id)]; /* "" when it has no such label */
    bool is_running;
};

struct dkr_list {
    struct dkr_listed *v;
    size_t count;
};

struct dkr_pull_record {
    char status[128], layer[64];
    int64_t current, total;    /* bytes of that layer; total 0: not known */
    char error[DKR_TEXT_SIZE]; /* "" none */
};

MU_NODISCARD int dkr_decode_version(const char *body,
                                    size_t len,
                                    struct dkr_version *out,
                                    struct mu_error *err);
MU_NODISCARD int dkr_decode_created(const char *body,
                                    size_t len,
                                    char out_id[DKR_ENGINE_ID_SIZE],
                                    struct mu_error *err);
MU_NODISCARD int dkr_decode_inspect(const char *body,
                                    size_t len,
                                    const char *agent_label,
                                    struct dkr_inspect *out,
                                    struct mu_error *err);
/* Read an inspect answer. Return true if the engine keeps the container's log without a
 * size limit. */
bool dkr_decode_has_endless_log(const char *body, size_t len);
/* Read the description of a network. Return true if it is a bridge that leads to the
 * host. */
bool dkr_decode_is_host_bridge(const char *body, size_t len);
/* Read the events of a container that has ended. Return true if the engine has sent it a
 * signal, or knows no event because it has restarted since. */
bool dkr_decode_was_stopped(const char *body, size_t len);
/* *out_code is the exit status of the container. */
MU_NODISCARD int
dkr_decode_wait(const char *body, size_t len, int64_t *out_code, struct mu_error *err);
/* Release out->v with free(). */
MU_NODISCARD int
dkr_decode_list(const char *body, size_t len, struct dkr_list *out, struct mu_error *err);
MU_NODISCARD int dkr_decode_usage(const char *body,
                                  size_t len,
                                  struct mu_container_usage *out,
                                  struct mu_error *err);
MU_NODISCARD int dkr_decode_pull_record(const char *record,
                                        size_t len,
                                        struct dkr_pull_record *out,
                                        struct mu_error *err);
/* Copy the engine's message from an error answer, in one line. The text is never
 * empty. */
void dkr_decode_error(int http_status,
                      const char *body,
                      size_t len,
                      char out[DKR_TEXT_SIZE]);

#endif
