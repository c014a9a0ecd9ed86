/* See agent.h. */
#include "agent.h"

#include <muster/http.h>

#include "answers.h"
#include "kit/alloc.h"
#include "sealing.h"

enum {
    CALLS_MAX = 4, /* hundreds of tasks may start at once */
    CALL_MS = 10 * 1000,
    FIRST_RETRY_MS = 100,
    LONGEST_RETRY_MS = 1000,
    PATIENT_TRIES = 8 /* the log says why a task waits after this many tries */
};

/* A request waits for its timer, then for a free call, then for the answer. */
struct request {
    struct mu_list link;
    struct sec_agent *agent;
    char *task_id; /* "": the gateway asks */
    struct mu_pairs versions;
    mu_secrets_cb cb; /* NULL: cancelled during its call */
    void *cb_arg;
    struct mu_timer *timer;
    struct plug_call *call;
    char ticket[SEC_TOKEN_DIGITS + 1]; /* that the call has presented */
    uint32_t tries;
};

static void start_calls(struct sec_agent *a);

static void free_request(struct request *r)
{
    r->agent->host->timer_cancel(r->agent->host, r->timer);
    mu_list_remove(&r->link);
    mu_pairs_release(&r->versions);
    free(r->task_id);
    free(r);
}

static void on_request_due(void *arg)
{
    struct request *r = arg;
    r->timer = NULL;
    start_calls(r->agent);
}

static void ask_after(struct request *r, uint64_t delay_ms)
{
    const struct mu_host *host = r->agent->host;
    host->timer_cancel(host, r->timer);
    r->timer = r->agent->is_stopping
                   ? NULL
                   : host->timer_start(host, delay_ms, on_request_due, r);
}

static void ask_again(struct request *r, const char *why)
{
    uint64_t delay_ms = (uint64_t)++r->tries * FIRST_RETRY_MS;
    if (r->tries == PATIENT_TRIES && r->task_id[0] == '\0') {
        r->agent->host->log(r->agent->host, MU_WARN,
                            "the gateway waits for a certificate", "name=%s reason=%s",
                            r->versions.v[0].key, why);
    } else if (r->tries == PATIENT_TRIES) {
        r->agent->host->log(r->agent->host, MU_WARN,
                            "a task waits for its stored secrets", "task=%s reason=%s",
                            r->task_id, why);
    }
    ask_after(r, delay_ms < LONGEST_RETRY_MS ? delay_ms : LONGEST_RETRY_MS);
}

static void end_request(struct request *r,
                        int status,
                        const char *text,
                        const struct mu_pairs *values)
{
    mu_secrets_cb cb = r->cb;
    void *arg = r->cb_arg;
    free_request(r);
    cb(arg, status, text, values);
}

static void take_answer(struct request *r, const struct mu_http_answer *answer)
{
    int status = answer->status;
    struct sec_message m;
    bool is_read =
        sec_decode(status > 0 ? answer->body : "", status > 0 ? answer->body_len : 0, &m);
    if (status == 200 && is_read) {
        end_request(r, 0, NULL, &m.values);
    } else if (status == 409 && is_read) {
        end_request(r, MU_E_UNAVAILABLE, m.message, NULL);
    } else if (status == 404 || status == 405) {
        end_request(r, MU_E_UNSUPPORTED,
                    "The leading master does not serve stored secrets. Upgrade it, and "
                    "keep 'secrets' in its --api.",
                    NULL);
    } else if (status == 202 && strcmp(r->ticket, r->agent->ticket) != 0) {
        ask_after(r, 0); /* the ticket has overtaken the answer */
    } else {
        ask_again(r, status < 0             ? answer->error_text
                     : m.message[0] != '\0' ? m.message
                                            : mu_http_status_text(status));
    }
    sec_message_release(&m);
}

static void on_call_done(void *arg, const struct mu_http_answer *answer)
{
    struct request *r = arg;
    struct sec_agent *a = r->agent;
    r->call = NULL;
    if (r->cb == NULL) {
        free_request(r);
    } else if (!a->is_stopping) {
        take_answer(r, answer);
    }
    start_calls(a);
}

static void call_leader(void *arg, const void *data)
{
    struct request *r = arg;
    struct sec_agent *a = r->agent;
    const struct mu_agent_row *self = data;
    if (!self->active || self->master == NULL ||
        (a->nonce[0] == '\0' && sec_random_text(a->nonce, SEC_TOKEN_DIGITS) < 0)) {
        return;
    }
    struct mu_buf body;
    mu_buf_init(&body, MU_HTTP_BODY_MAX);
    sec_encode(&body, &(struct sec_message){.agent = self->id,
                                            .task = r->task_id,
                                            .nonce = a->nonce,
                                            .ticket = a->ticket,
                                            .versions = r->versions});
    memcpy(r->ticket, a->ticket, sizeof(r->ticket));
    const struct plug_question q = {"POST", SEC_ASK_PATH, mu_buf_str(&body),
                                    .timeout_ms = CALL_MS, .max_body = SEC_ANSWER_MAX};
    r->call = plug_ask_master(&a->calls, self->master, &q, on_call_done, r);
    mu_buf_release(&body);
}

static void start_calls(struct sec_agent *a)
{
    mu_list_each (struct request, r, &a->requests, link) {
        if (a->is_stopping || a->calls.count >= CALLS_MAX) {
            return;
        }
        if (r->call == NULL && r->timer == NULL) {
            (void)a->core->query(a->core, MU_Q_LOCAL_AGENT, NULL, call_leader, r);
            if (r->call == NULL) {
                ask_again(r, "The agent has no connection to a master.");
            }
        }
    }
}

static void *
source_ask(void *arg, const struct mu_task_info *task, mu_secrets_cb cb, void *cb_arg)
{
    struct sec_agent *a = arg;
    struct request *r = PLUG_NEW(struct request);
    *r = (struct request){
        .agent = a, .task_id = plug_strdup(task->id.s), .cb = cb, .cb_arg = cb_arg};
    mu_pairs_copy(&r->versions, &task->secret_versions);
    mu_list_append(&a->requests, &r->link);
    start_calls(a);
    return r;
}

void *sec_agent_ask_key(struct sec_agent *a,
                        const char *name,
                        const char *version,
                        mu_secrets_cb cb,
                        void *arg)
{
    struct mu_task_info none = {0};
    mu_pairs_add(&none.secret_versions, name, version);
    void *request = source_ask(a, &none, cb, arg);
    mu_pairs_release(&none.secret_versions);
    return request;
}

static void source_cancel(void *arg, void *request)
{
    struct request *r = request;
    (void)arg;
    if (r->call == NULL) {
        free_request(r);
        return;
    }
    r->cb = NULL;
    plug_call_cancel(r->call);
}

void sec_on_ticket(void *agent,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    struct sec_agent *a = agent;
    struct sec_message m;
    bool is_awaited =
        sec_decode(req->body, req->body_len, &m) && a->nonce[0] != '\0' &&
        sec_same_bytes(a->nonce, SEC_TOKEN_DIGITS, m.nonce, strlen(m.nonce)) &&
        strlen(m.ticket) == SEC_TOKEN_DIGITS;
    if (is_awaited && strcmp(a->ticket, m.ticket) != 0) {
        memcpy(a->ticket, m.ticket, sizeof(a->ticket));
        mu_list_each (struct request, r, &a->requests, link) {
            if (r->timer != NULL) {
                ask_after(r, 0);
            }
        }
    }
    sec_message_release(&m);
    if (is_awaited) {
        a->host->http_reply(x, 204, NULL, 0, NULL, 0);
    } else {
        plug_refuse(a->host, x, 403, "This agent has not asked for such a ticket.");
    }
}

void sec_agent_init(struct sec_agent *a,
                    const struct mu_host *host,
                    const struct mu_core *core)
{
    *a = (struct sec_agent){.host = host,
                            .core = core,
                            .jobs.host = host,
                            .calls = {host, core, .jobs = &a->jobs},
                            .source = {.struct_size = sizeof(a->source),
                                       .arg = a,
                                       .ask = source_ask,
                                       .cancel = source_cancel}};
    mu_list_init(&a->requests);
}

void sec_agent_stop(struct sec_agent *a, mu_cb cb, void *arg)
{
    a->is_stopping = true;
    mu_list_each (struct request, r, &a->requests, link) {
        a->host->timer_cancel(a->host, mu_steal(&r->timer));
    }
    plug_calls_stop(&a->calls);
    plug_jobs_wait(&a->jobs, cb, arg);
}

void sec_agent_release(struct sec_agent *a)
{
    struct mu_list *first;
    while (a->host != NULL && (first = mu_list_pop(&a->requests)) != NULL) {
        free_request(mu_list_entry(first, struct request, link));
    }
}
