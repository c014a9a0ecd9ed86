/* See master_calls.h. */
#include "kit/master_calls.h"

#include <errno.h>

#include "kit/alloc.h"

enum { DEFAULT_TIMEOUT_MS = 10000 };

struct plug_call {
    struct plug_calls *calls;
    struct plug_call *next, *before;
    struct mu_http_call *running; /* NULL: not sent, or cancelled */
    struct mu_error why_unsent;
    plug_answer_cb cb;
    void *arg;
};

/* ---- addresses ---- */

char *plug_master_address(const struct mu_member *m)
{
    /* The IP address works even if the host's name cannot be resolved. */
    const char *host = m->ip != NULL && m->ip[0] != '\0' ? m->ip : m->hostname;
    if (host == NULL) {
        return NULL;
    }
    return plug_format(strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, m->port);
}

struct master_walk {
    const char *own;
    plug_master_cb cb;
    void *arg;
};

static void on_member_row(void *arg, const void *data)
{
    const struct master_walk *w = arg;
    const struct mu_member_row *row = data;
    mu_auto_free char *address = plug_master_address(row->member);
    if (address != NULL && (w->own == NULL || strcmp(address, w->own) != 0)) {
        w->cb(w->arg, address, row);
    }
}

void plug_each_other_master(const struct plug_calls *calls, plug_master_cb cb, void *arg)
{
    struct master_walk w = {calls->host->master_address(calls->host), cb, arg};
    (void)calls->core->query(calls->core, MU_Q_MASTERS, NULL, on_member_row, &w);
}

static void take_leader_of_master(void *arg, const void *data)
{
    const struct mu_master_row *row = data;
    *(char **)arg = row->leader != NULL ? plug_master_address(row->leader) : NULL;
}

static void take_leader_of_agent(void *arg, const void *data)
{
    const struct mu_agent_row *row = data;
    *(char **)arg = plug_strdup(row->master);
}

/* ---- one request ---- */

static struct plug_call *
begin_call(struct plug_calls *calls, plug_answer_cb cb, void *arg)
{
    struct plug_call *c = PLUG_NEW(struct plug_call);
    *c = (struct plug_call){.calls = calls, .next = calls->first, .cb = cb, .arg = arg};
    if (c->next != NULL) {
        c->next->before = c;
    }
    calls->first = c;
    calls->count++;
    if (calls->jobs != NULL) {
        plug_jobs_begin(calls->jobs);
    }
    return c;
}

static void on_call_over(void *arg, const struct mu_http_answer *answer)
{
    mu_auto_free struct plug_call *c = arg;
    struct plug_jobs *jobs = c->calls->jobs; /* without jobs, cb may free `calls` */
    *(c->before != NULL ? &c->before->next : &c->calls->first) = c->next;
    if (c->next != NULL) {
        c->next->before = c->before;
    }
    c->calls->count--;
    c->cb(c->arg, answer);
    if (jobs != NULL) {
        plug_jobs_end(jobs);
    }
}

static void on_unsent(void *arg)
{
    struct plug_call *c = arg;
    on_call_over(c, &(struct mu_http_answer){.status = c->why_unsent.code,
                                             .error_text = c->why_unsent.text,
                                             .body = ""});
}

static struct plug_call *fail_later(struct plug_call *c, int code, const char *why)
{
    const struct mu_host *host = c->calls->host;
    (void)mu_fail(&c->why_unsent, code, "%s", why);
    (void)host->timer_start(host, 0, on_unsent, c); /* never cancelled */
    return c;
}

struct plug_call *plug_ask_master(struct plug_calls *calls,
                                  const char *address,
                                  const struct plug_question *q,
                                  plug_answer_cb cb,
                                  void *arg)
{
    static const struct mu_http_header type = {"Content-Type", "application/json"};
    struct plug_call *c = begin_call(calls, cb, arg);
    if (calls->is_stopping || address == NULL) {
        return fail_later(c, calls->is_stopping ? -ECANCELED : -EHOSTUNREACH,
                          "no master can be asked");
    }
    /* Any other text would become a part of the address, which gets the credential. */
    if (q->path == NULL || q->path[0] != '/') {
        return fail_later(c, MU_E_INVALID, "the path must begin with a slash");
    }
    mu_auto_free char *url = plug_format("http://%s%s", address, q->path);
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = q->method != NULL ? q->method : "GET",
                                    .url = url,
                                    .headers = &type,
                                    .header_count = q->json != NULL,
                                    .body = q->json,
                                    .body_len = q->json != NULL ? strlen(q->json) : 0,
                                    .connect_timeout_ms = q->connect_timeout_ms,
                                    .timeout_ms = q->timeout_ms != 0 ? q->timeout_ms
                                                                     : DEFAULT_TIMEOUT_MS,
                                    .max_body = q->max_body,
                                    .on_done = on_call_over,
                                    .arg = c,
                                    .bits = MU_HTTP_TO_MEMBER | MU_HTTP_AS_MEMBER};
    struct mu_error err = {0};
    int rc = calls->host->http_request(calls->host, &ask, &c->running, &err);
    return rc < 0 ? fail_later(c, rc, err.text) : c;
}

struct plug_call *plug_ask_leader(struct plug_calls *calls,
                                  const struct plug_question *q,
                                  plug_answer_cb cb,
                                  void *arg)
{
    const struct mu_core *core = calls->core;
    mu_auto_free char *address = NULL;
    if (calls->is_stopping) {
        return plug_ask_master(calls, NULL, q, cb, arg);
    }
    if (calls->host->master_address(calls->host) != NULL) {
        (void)core->query(core, MU_Q_MASTER, NULL, take_leader_of_master, &address);
    } else {
        (void)core->query(core, MU_Q_LOCAL_AGENT, NULL, take_leader_of_agent, &address);
    }
    if (address == NULL) {
        return fail_later(begin_call(calls, cb, arg), MU_E_UNAVAILABLE,
                          "no master leads at the moment");
    }
    return plug_ask_master(calls, address, q, cb, arg);
}

void plug_call_cancel(struct plug_call *call)
{
    if (call != NULL && call->running != NULL) {
        call->calls->host->http_cancel(mu_steal(&call->running));
    }
}

void plug_calls_cancel(struct plug_calls *calls)
{
    for (struct plug_call *c = calls->first; c != NULL; c = c->next) {
        plug_call_cancel(c);
    }
}

void plug_calls_stop(struct plug_calls *calls)
{
    calls->is_stopping = true;
    plug_calls_cancel(calls);
}

/* ---- all masters ---- */

struct round {
    struct plug_calls *calls;
    const struct plug_question *q; /* only while the requests are sent */
    void (*each_cb)(void *arg, const char *address, const struct mu_http_answer *answer);
    mu_cb done_cb;
    void *arg;
    size_t awaited;
};

struct round_part {
    struct round *round;
    char *address; /* NULL: the part only ends a round without masters */
};

static void on_part_over(void *arg, const struct mu_http_answer *answer)
{
    mu_auto_free struct round_part *part = arg;
    struct round *r = part->round;
    if (part->address != NULL) {
        r->each_cb(r->arg, part->address, answer);
        free(part->address);
    }
    if (--r->awaited == 0) {
        r->done_cb(r->arg);
        free(r);
    }
}

static void begin_part(struct round *r, const char *address)
{
    struct round_part *part = PLUG_NEW(struct round_part);
    *part = (struct round_part){r, plug_strdup(address)};
    r->awaited++;
    plug_ask_master(r->calls, address, r->q, on_part_over, part);
}

static void
ask_if_present(void *arg, const char *address, const struct mu_member_row *row)
{
    if (row->state != MU_MEMBER_AWAY) {
        begin_part(arg, address);
    }
}

void plug_ask_all(struct plug_calls *calls,
                  const struct plug_question *q,
                  void (*each_cb)(void *arg,
                                  const char *address,
                                  const struct mu_http_answer *answer),
                  mu_cb done_cb,
                  void *arg)
{
    struct round *r = PLUG_NEW(struct round);
    *r = (struct round){calls, q, each_cb, done_cb, arg, 0};
    plug_each_other_master(calls, ask_if_present, r);
    if (r->awaited == 0) {
        begin_part(r, NULL);
    }
    r->q = NULL;
}
