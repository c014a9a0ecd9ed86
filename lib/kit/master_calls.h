/* Requests of a plugin to the leading master, to one master, or to all others.
 *
 * A request goes to the master's own port, signs in with this process's credential, and
 * uses TLS if the cluster does. Its route should have MU_ACTION_REGISTER_MASTERS, or
 * MU_ACTION_REGISTER_AGENTS if agents ask. A request may arrive twice. A master without
 * the plugin answers 404.
 *
 * Each callback runs exactly once, and never inside the call that has asked. It also
 * gets the failures, as a negative status with error_text. Loop thread only. */
#ifndef PLUG_MASTER_CALLS_H
#define PLUG_MASTER_CALLS_H

#include <muster/kind/api.h>

#include "kit/jobs.h"

/* One request. The pointer is valid until its callback begins. */
struct plug_call;

/* The plugin embeds this struct, and sets the first three members. */
struct plug_calls {
    const struct mu_host *host;
    const struct mu_core *core;
    /* Each request counts as a job, so that `stop` can wait with plug_jobs_wait(). NULL:
     * the plugin counts the callbacks itself. */
    struct plug_jobs *jobs;

    /* The rest belongs to master_calls.c. */
    struct plug_call *first;
    size_t count; /* requests whose callback has not begun */
    bool is_stopping;
};

/* Nothing of it is borrowed. */
struct plug_question {
    const char *method;          /* NULL: GET */
    const char *path;            /* with the query */
    const char *json;            /* the body, or NULL */
    uint64_t timeout_ms;         /* 0: 10 s */
    uint64_t connect_timeout_ms; /* 0: 5 s */
    size_t max_body;             /* of the answer; 0: MU_HTTP_BODY_MAX */
};

typedef void (*plug_answer_cb)(void *arg, const struct mu_http_answer *answer);

/* `address` is "host:port". With NULL, the answer is -EHOSTUNREACH. */
struct plug_call *plug_ask_master(struct plug_calls *calls,
                                  const char *address,
                                  const struct plug_question *q,
                                  plug_answer_cb cb,
                                  void *arg);
/* On masters and agents. The leader asks itself. MU_E_UNAVAILABLE: no leader is known. */
struct plug_call *plug_ask_leader(struct plug_calls *calls,
                                  const struct plug_question *q,
                                  plug_answer_cb cb,
                                  void *arg);
/* On masters. Ask all other masters that are not away, at once. done_cb follows the last
 * answer, also if there is no other master. */
void plug_ask_all(struct plug_calls *calls,
                  const struct plug_question *q,
                  void (*each_cb)(void *arg,
                                  const char *address,
                                  const struct mu_http_answer *answer),
                  mu_cb done_cb,
                  void *arg);

/* The callback follows soon, usually with -ECANCELED. Accepts NULL. */
void plug_call_cancel(struct plug_call *call);
void plug_calls_cancel(struct plug_calls *calls);
/* Cancel all requests, and all later ones too. */
void plug_calls_stop(struct plug_calls *calls);

/* Return "host:port" of a master, or NULL if it has no address. The caller frees it. */
char *plug_master_address(const struct mu_member *m);
/* Call cb for each master but this one, also for those that are away. */
typedef void (*plug_master_cb)(void *arg,
                               const char *address,
                               const struct mu_member_row *row);
void plug_each_other_master(const struct plug_calls *calls, plug_master_cb cb, void *arg);

#endif
