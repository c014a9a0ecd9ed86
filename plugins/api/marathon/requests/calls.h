/* Calls: requests that change something. Each becomes a command for the core, one after
 * the other.
 *
 * A call waits until the core has answered all calls before it. Then its `run` function
 * reads the current state, checks the request, and either submits a command or answers at
 * once. A partial update is therefore always applied to the newest accepted definition,
 * and two clients that change the same app cannot overwrite each other's change.
 *
 * If the client disconnects while its call waits, the call is dropped. A submitted
 * command is carried out even if the client is gone.
 *
 * A client waits at most MRT_CALL_WAIT_MS, plus the time in which this process stalls.
 * Then it gets a 503 that says what the registry (the store of the leader's state) is
 * waiting for. If its call was still waiting, the call is dropped, and the answer says
 * that nothing was changed. If the command was submitted, the answer says that its
 * outcome is not known yet. */
#ifndef MRT_CALLS_H
#define MRT_CALLS_H

#include "definitions/codec_request.h"
#include "requests/answer.h"

/* A stored app or pod that a call has based its change on. */
struct mrt_base {
    char *id;
    bool is_pod;
    int64_t version_ms; /* 0: it did not exist */
};

struct mrt_call {
    struct mrt_call *next;
    /* rq.x is NULL when the client is gone. Then rq.http is invalid too. */
    struct mrt_request rq;
    bool submitted;
    uint64_t began_ms;
    size_t steps; /* see mrt_call_pauses() */
    bool has_paused;
    /* See mrt_call_starts_again() in endpoints/lookup.h. */
    uint32_t restarts;
    struct mrt_base *bases;
    size_t base_count, base_cap;
    void (*done)(struct mrt_call *c, const struct mu_command_result *r);
    /* While this is set, it gets the result of a command in place of `done`, also a
     * failure. It must not answer. Then `run` is called again, before all other calls. */
    void (*on_trial)(struct mrt_call *c, const struct mu_command_result *r);
    /* Is asked after MU_E_CONFLICT; may be NULL. With true, the state is destroyed, and
     * `run` begins again. */
    bool (*may_repeat)(const struct mrt_call *c);
    void *state; /* of the handler; NULL: none */
    void (*destroy_state)(void *state);
    /* The `run` function stores here what the `done` function needs for the answer. */
    int status;
    char *location;
    struct mu_buf body;
    /* With ?strict=true: the unknown member for which mrt_call_submit() refuses. */
    char *unknown;
    struct mrt_notes notes; /* members without effect (warnings.h) */
    bool stores_apps;
    size_t *role_counts, app_count; /* see mrt_count_accepted_roles() */
    bool reports_hazards;           /* in the body, and so not in headers */
    struct mu_strings losses;       /* warnings for the answer, if the command succeeds */
};

enum { MRT_CALLS_MAX = 500, MRT_CALL_WAIT_MS = 10000 };

/* Answer 503 and return true if the number of requests that wait for an answer has
 * reached --http_max_concurrent_requests. */
bool mrt_refuse_excess(const struct mrt_request *rq);
/* Queue a request as a call. The call answers the exchange from now on. `run` may be
 * called before this function returns. */
void mrt_call_begin(const struct mrt_request *rq, void (*run)(struct mrt_call *c));
/* Call this from `run` between the steps of long work, such as the apps of a list. If it
 * returns true, `run` must keep its progress in c->state and return. It is called again
 * in a later turn of the loop, before all other calls. */
bool mrt_call_pauses(struct mrt_call *c);
void mrt_call_forget_bases(struct mrt_call *c);
/* Submit the command to the core. Call this from `run`. If the user may not make the
 * change (permission.h), the request is refused instead. If the command succeeds and the
 * client is still connected, `done` is called and must answer. If the command fails,
 * calls.c sends the answer. This function sets cmd's client_ip and uri. It may free c, so
 * `run` must not use c afterwards. */
void mrt_call_submit(struct mrt_call *c,
                     struct mu_command_request *cmd,
                     void (*done)(struct mrt_call *c, const struct mu_command_result *r));
/* End a call without submitting a command. Call this from `run`, after the request has
 * been answered. Frees c. */
void mrt_call_end(struct mrt_call *c);
/* Answer with an error and end the call. */
void mrt_call_refuse(struct mrt_call *c, int status, const char *fmt, ...)
    MU_PRINTF(3, 4);
void mrt_call_problems(struct mrt_call *c, const struct mrt_problems *p);
/* Report the members of a valid request that are unknown or were dropped (enum
 * mrt_remark). The call takes p->notes. Call this before mrt_call_submit(). */
void mrt_call_remarks(struct mrt_call *c, struct mrt_problems *p);
void mrt_call_not_ready(struct mrt_call *c, int code); /* a query failed */
/* Parse the request's body. The caller frees it. If the body is not valid JSON, this
 * function answers the request, ends the call and returns NULL. */
struct mrt_body *mrt_call_body(struct mrt_call *c);
/* A `done` callback for mrt_call_submit(). It answers with the status c->status, the
 * version and the deployment id. If c->location is set, it adds a Location header. */
void mrt_call_answer_result(struct mrt_call *c, const struct mu_command_result *r);
/* Stop: answer 503 to all calls that still wait. Submitted calls are answered when the
 * core answers. */
void mrt_calls_stop(struct mrt *m);
/* Set the header Location of the answer, as mrt_location() writes it. */
void mrt_call_set_location(struct mrt_call *c, const char *path, const char *id);

#endif
