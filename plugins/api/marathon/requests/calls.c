/* See calls.h. A call is waiting (behind others), running (its run function is on the
 * stack, or has paused) or submitted (the core has its command). Only the first call of
 * the list can be running or submitted. */
#include "requests/calls.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/applying/guards.h"
#include "apps/retention.h"
#include "definitions/json/problems.h"
#include "fields/instances.h"
#include "kit/alloc.h"
#include "kit/hops.h"
#include "kit/list.h"
#include "kit/pieces.h"
#include "marathon.h"
#include "peers/refusal.h"
#include "requests/arguments.h"
#include "requests/leader.h"
#include "requests/permission.h"
#include "requests/standby.h"
#include "requests/warnings.h"
#include "rights/viewer.h"

static void unlink_call(struct mrt_call *c)
{
    struct mrt *m = c->rq.m;
    PLUG_UNLINK(&m->calls, c);
    m->call_count--;
}

void mrt_call_forget_bases(struct mrt_call *c)
{
    while (c->base_count > 0) {
        free(c->bases[--c->base_count].id);
    }
}

static void free_call(struct mrt_call *c)
{
    struct mrt *m = c->rq.m;
    if (c->state != NULL) {
        c->destroy_state(c->state);
    }
    mrt_call_forget_bases(c);
    free(c->bases);
    mu_buf_release(&c->body);
    free(c->location);
    free(c->unknown);
    free(c->role_counts);
    mrt_notes_release(&c->notes);
    mu_strings_release(&c->losses);
    free(c);
    plug_jobs_end(&m->unfinished);
}

/* ---- clients that have waited too long ---- */

/* The timer fires at least every TICK_MS. If it is more than TICK_MS late, this process
 * has stalled. */
enum { TICK_MS = 1000 };

static void arm(struct mrt *m);

static void answer_late(struct mrt_call *c, const char *why)
{
    struct mrt *m = c->rq.m;
    struct mu_http_exchange *x = c->rq.x;
    struct mu_buf text;
    mu_buf_init(&text, 8192);
    if (c->submitted) {
        mu_buf_printf(&text,
                      "The change has not been stored within %d s: %s. It may still be "
                      "stored later. Check the result before you send the change again.",
                      MRT_CALL_WAIT_MS / 1000, why);
        /* The core cannot take a command back, so the call must live until the result
         * arrives. */
        c->rq.x = NULL; /* on_result() then only frees the call */
        c->rq.http = NULL;
    } else {
        mu_buf_printf(
            &text,
            "The change was not made, because earlier changes are not stored yet: "
            "%s. Please try again.",
            why);
        unlink_call(c);
        free_call(c);
    }
    /* The call may be freed by now, so remove the close callback that points to it. */
    m->host->http_on_close(x, NULL, NULL);
    mrt_answer_retry(m, x, mu_buf_str(&text));
    mu_buf_release(&text);
}

/* While this process stalls, it can neither ask the registry nor read the answer. So that
 * time does not count, and the registry is not blamed for it. */
static void discount_stall(struct mrt *m, uint64_t now_ms)
{
    if (now_ms <= m->call_timer_due_ms + TICK_MS) {
        return;
    }
    uint64_t stall_ms = now_ms - m->call_timer_due_ms;
    m->host->log(m->host, MU_WARN,
                 "this master was busy or paused, so changes have waited", "for_ms=%llu",
                 (unsigned long long)stall_ms);
    for (struct mrt_call *c = m->calls; c != NULL; c = c->next) {
        c->began_ms = c->began_ms + stall_ms < now_ms ? c->began_ms + stall_ms : now_ms;
    }
}

static void on_late(void *arg)
{
    struct mrt *m = arg;
    struct mu_buf why;
    uint64_t now_ms = m->host->now_ms(m->host);
    m->call_timer = NULL;
    discount_stall(m, now_ms);
    mu_buf_init(&why, 4096);
    mrt_registry_why(m, &why);
    if (why.len == 0) {
        mu_buf_puts(&why, "the state store has not responded");
    }
    struct mrt_call *next;
    for (struct mrt_call *c = m->calls; c != NULL; c = next) {
        /* answer_late() frees a call that was not submitted. */
        next = c->next;
        if (c->rq.x != NULL && now_ms - c->began_ms >= MRT_CALL_WAIT_MS) {
            answer_late(c, mu_buf_str(&why));
        }
    }
    mu_buf_release(&why);
    arm(m);
}

/* Set the timer for the oldest call whose client still waits. The calls are in the order
 * of arrival, so that call times out first, unless it has paused. A timer that is already
 * set may be for a client that is gone. It then fires too early, and on_late() sets it
 * again. */
static void arm(struct mrt *m)
{
    const struct mrt_call *c = m->calls;
    while (c != NULL && c->rq.x == NULL) {
        c = c->next;
    }
    if (c == NULL || m->stopping) {
        m->host->timer_cancel(m->host, m->call_timer);
        m->call_timer = NULL;
    } else if (m->call_timer == NULL) {
        uint64_t due_ms = c->began_ms + MRT_CALL_WAIT_MS;
        uint64_t now_ms = m->host->now_ms(m->host);
        uint64_t wait_ms = due_ms > now_ms ? due_ms - now_ms : 0;
        wait_ms = wait_ms < TICK_MS ? wait_ms : TICK_MS;
        m->call_timer_due_ms = now_ms + wait_ms;
        m->call_timer = m->host->timer_start(m->host, wait_ms, on_late, m);
    }
}

/* ---- one after the other ---- */

static void begin_again(struct mrt_request *rq)
{
    mrt_call_begin(rq, rq->run);
}

static void hand_to_standby(struct mrt_call *c, int code)
{
    /* The request outlives the call, which is freed here. */
    struct mrt_request rq = c->rq;
    rq.m->host->http_on_close(rq.x, NULL, NULL);
    mrt_call_end(c);
    mrt_standby_take(&rq, code, begin_again);
}

/* Run the calls in order, until a call submits a command. If this process does not lead
 * any more, standby.c keeps the waiting requests or forwards them to the new leader. */
static void pump(struct mrt *m)
{
    /* run() and mrt_standby_take() below can begin or end calls, which calls pump()
     * again. */
    if (m->pumping) {
        return;
    }
    m->pumping = true;
    arm(m); /* run() itself may stall */
    while (m->calls != NULL && !m->calls->submitted && m->resume == NULL) {
        struct mrt_call *c = m->calls;
        int ready = mrt_readiness_for(&c->rq, mrt_refresh_leadership(m));
        if (ready < 0) {
            hand_to_standby(c, ready);
        } else {
            c->rq.run(c); /* ends the call, pauses, starts again, or submits */
        }
    }
    m->pumping = false;
    arm(m);
}

static void on_resume(void *arg)
{
    struct mrt *m = arg;
    m->resume = NULL;
    pump(m);
}

bool mrt_call_pauses(struct mrt_call *c)
{
    /* A small change never pauses, so that it costs no further turn of the loop.
     * The last attempt of a call does not pause either, so that the call ends. */
    enum { FREE_STEPS = 16, RESTARTS_MAX = 2 };
    struct mrt *m = c->rq.m;
    if (++c->steps <= FREE_STEPS || m->host->has_time(m->host) || m->stopping ||
        c->restarts >= RESTARTS_MAX) {
        return false;
    }
    c->has_paused = true;
    /* The call works and does not wait, so its time for the registry begins again. */
    c->began_ms = m->host->now_ms(m->host);
    m->resume = m->host->timer_start(m->host, 0, on_resume, m);
    return true;
}

static void on_client_gone(void *arg)
{
    struct mrt_call *c = arg;
    struct mrt *m = c->rq.m;
    mrt_answer_forget(m, c->rq.x);
    c->rq.x = NULL;
    c->rq.http = NULL;
    /* A call that only waits has changed nothing yet, so drop it. The core cannot take a
     * submitted command back. */
    if (!c->submitted) {
        unlink_call(c);
        free_call(c);
        pump(m);
    } else {
        arm(m);
    }
}

bool mrt_refuse_excess(const struct mrt_request *rq)
{
    struct mrt *m = rq->m;
    bool is_excess =
        m->max_requests > 0 &&
        (int64_t)(m->call_count + plug_pieces_count(m->long_answers)) >= m->max_requests;
    if (is_excess) {
        mrt_answer_message(m, rq->x, 503, "Too many concurrent requests: %lld allowed.",
                           (long long)m->max_requests);
    }
    return is_excess;
}

void mrt_call_begin(const struct mrt_request *rq, void (*run)(struct mrt_call *c))
{
    struct mrt *m = rq->m;
    if (mrt_refuse_excess(rq)) {
        return;
    }
    /* Each waiting call keeps its request's body in memory. */
    if (m->call_count >= MRT_CALLS_MAX) {
        mrt_answer_message(m, rq->x, 503, "Too many changes are waiting.");
        return;
    }
    struct mrt_call *c = PLUG_NEW(struct mrt_call);
    c->rq = *rq;
    c->rq.run = run;
    c->began_ms = m->host->now_ms(m->host);
    c->status = 200;
    mu_buf_init(&c->body, 64 * 1024 * 1024);
    struct mrt_call **at = &m->calls;
    while (*at != NULL) {
        at = &(*at)->next;
    }
    *at = c;
    m->call_count++;
    plug_jobs_begin(&m->unfinished);
    /* Do this before pump(), which may already answer the request and free the call. */
    m->host->http_on_close(rq->x, on_client_gone, c);
    pump(m);
}

/* Returns true if the call is reset, so that it can run again. */
static bool reset_after_conflict(struct mrt_call *c, const struct mu_command_result *r)
{
    enum { REPEATS_MAX = 10 };
    if (r->status != MU_E_CONFLICT || c->rq.x == NULL || c->may_repeat == NULL ||
        c->restarts >= REPEATS_MAX || !c->may_repeat(c)) {
        return false;
    }
    c->restarts++;
    c->destroy_state(c->state);
    c->state = NULL;
    c->on_trial = NULL;
    mrt_notes_release(&c->notes);
    mu_strings_release(&c->losses);
    return true;
}

static void on_result(void *arg, const struct mu_command_result *r)
{
    struct mrt_call *c = arg;
    struct mrt *m = c->rq.m;
    bool repeats = reset_after_conflict(c, r);
    if (repeats || (c->on_trial != NULL && c->rq.x != NULL)) {
        if (r->status == 0) {
            mrt_note_lost_roles(r, c->role_counts, c->app_count, &c->notes);
        }
        if (!repeats) {
            c->on_trial(c, r);
        }
        c->submitted = false;
        if (m->stopping) {
            mrt_calls_stop(m);
        }
        pump(m);
        return;
    }
    unlink_call(c);
    /* The command is carried out even if the client is gone. In that case, no answer is
     * sent. */
    if (c->rq.x != NULL && r->status == 0) {
        for (size_t i = 0; i < c->losses.count; i++) {
            mrt_answer_warn(m, c->rq.x, c->losses.v[i]);
        }
        if (!c->reports_hazards) {
            mrt_warn_of_hazards(&c->rq, r);
        }
        mrt_note_warnings(c->rq.viewer.host, c->rq.viewer.core, r->apps,
                          c->stores_apps ? r->app_count : 0, &c->notes);
        mrt_note_lost_roles(r, c->role_counts, c->app_count, &c->notes);
        if (!mrt_wants_warning_list(c->rq.http)) {
            mrt_warn_in_headers(&c->rq, &c->notes);
        }
        c->done(c, r);
    } else if (c->rq.x != NULL) {
        mrt_answer_failure(m, c->rq.x, r);
    }
    free_call(c);
    pump(m);
}

/* Write the path and the query as the client sent them. */
static void write_uri(const struct mu_http_request *req, struct mu_buf *out)
{
    (void)mu_buf_puts(out, req->path);
    if (req->query[0] != '\0') {
        (void)mu_buf_putc(out, '?');
        (void)mu_buf_puts(out, req->query);
    }
}

/* If the user may not make the change, end the call and return false. */
static bool check_permission(struct mrt_call *c, const struct mu_command_request *cmd)
{
    struct mu_buf why;
    mu_buf_init(&why, 4096);
    int status = mrt_refusal(&c->rq.viewer, cmd, &why);
    if (status == 503 && !c->rq.needs_jobs) {
        /* Clients do not repeat a change, so it waits for the jobs as for the apps. */
        c->rq.needs_jobs = true;
        mrt_answer_forget(c->rq.m, c->rq.x);
        hand_to_standby(c, MU_E_UNAVAILABLE);
    } else if (status != 0) {
        mrt_call_refuse(c, status, "%s", mu_buf_str(&why));
    }
    mu_buf_release(&why);
    return status == 0;
}

/* Finds the data that a change would destroy for good, because it deletes apps whose
 * agents keep nothing (apps/retention.h). The answer to such a change has a warning. */

/* Proxies limit the size of all headers together. */
#define NAMED_MAX 5u

struct search {
    const struct plug_viewer *v;
    const char *deployment_id; /* that is undone */
    struct mu_strings deleted; /* ids of apps, sorted */
    struct mu_strings *out;
    size_t count; /* of instances whose data is at risk */
};

/* Undoing a deployment deletes the apps that it has created. */
static void on_deployment(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_deployment_row *d = row;
    if (strcmp(d->id, s->deployment_id) != 0) {
        return;
    }
    for (size_t i = 0; i < d->step_count; i++) {
        for (size_t k = 0; k < d->steps[i].count; k++) {
            if (d->steps[i].actions[k].kind == MU_ACTION_START) {
                mu_strings_add(&s->deleted, d->steps[i].actions[k].app_id);
            }
        }
    }
}

static void on_home(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_home_row *h = row;
    struct plug_retention r;
    if (h->volume_count == 0 ||
        bsearch(&h->app_id, s->deleted.v, s->deleted.count, sizeof(*s->deleted.v),
                plug_compare_texts) == NULL) {
        return;
    }
    plug_retention_of(s->v->core, h->agent_id, h->host, &r);
    if (r.ms > 0 || ++s->count > NAMED_MAX) {
        return;
    }
    char *text = r.is_known ? plug_format("The data of %.100s is destroyed for good. %s",
                                          h->app_id, r.why_not)
                            : plug_format("%.255s is not connected, so it is not known "
                                          "whether it keeps the data of %.100s.",
                                          h->host, h->app_id);
    mu_strings_add(s->out, text);
    free(text);
}

/* Append a few sentences to out. Call this before the command is submitted. */
static void data_loss(const struct plug_viewer *v,
                      const struct mu_command_request *cmd,
                      struct mu_strings *out)
{
    struct search s = {.v = v, .out = out};
    if (cmd->type == MU_CMD_DEPLOYMENT_STOP && !cmd->force) {
        s.deployment_id = cmd->ids[0];
        (void)plug_view(v, MU_Q_DEPLOYMENTS, NULL, on_deployment, &s);
    } else if ((cmd->type == MU_CMD_APP_DELETE || cmd->type == MU_CMD_APPS_PUT) &&
               !cmd->dry_run) {
        for (size_t i = 0; i < cmd->id_count; i++) {
            mu_strings_add(&s.deleted, cmd->ids[i]);
        }
    }
    if (s.deleted.count > 0) {
        qsort(s.deleted.v, s.deleted.count, sizeof(*s.deleted.v), plug_compare_texts);
        /* If this query fails, so does the command. */
        (void)plug_view(v, MU_Q_HOMES, NULL, on_home, &s);
    }
    if (s.count > NAMED_MAX) {
        char *text =
            plug_format("Instances with data that may not be kept: %zu in all.", s.count);
        mu_strings_add(out, text);
        free(text);
    }
    mu_strings_release(&s.deleted);
}

void mrt_call_submit(struct mrt_call *c,
                     struct mu_command_request *cmd,
                     void (*done)(struct mrt_call *c, const struct mu_command_result *r))
{
    struct mrt *m = c->rq.m;
    if (!check_permission(c, cmd)) {
        return;
    }
    if (c->unknown != NULL) {
        mrt_answer_refusal(m, c->rq.x, 400, PLUG_UNKNOWN_MEMBER, "Unknown member",
                           c->unknown);
        mrt_call_end(c);
        return;
    }
    struct mrt_problems problems = {0};
    /* Other commands start no definitions. Old versions, for example, are only copied. */
    if (cmd->type == MU_CMD_APPS_PUT) {
        mrt_refuse_unenforced(&c->rq.viewer, &c->notes, &problems);
        mrt_instances_check(&c->rq.viewer, cmd, &c->notes, &problems);
        /* The scheduler completes a definition, so its stored form is judged if there is
         * one. */
        c->stores_apps = !cmd->dry_run;
        free(c->role_counts);
        c->role_counts = mrt_count_accepted_roles(cmd);
        c->app_count = cmd->app_count;
        mrt_note_warnings(c->rq.viewer.host, c->rq.viewer.core, cmd->apps,
                          cmd->dry_run ? cmd->app_count : 0, &c->notes);
        mrt_note_new_hosts(c->rq.viewer.core, cmd, &c->notes);
    }
    if (mrt_problems_any(&problems)) {
        mrt_call_problems(c, &problems);
        mrt_problems_release(&problems);
        return;
    }
    char ip[64];
    struct mu_buf uri;
    struct mu_error err = {.text = ""};
    plug_hops_peer_ip(c->rq.http->peer, ip, sizeof(ip));
    mu_buf_init(&uri, 64 * 1024);
    write_uri(c->rq.http, &uri);
    cmd->struct_size = sizeof(*cmd);
    /* The core writes client_ip and uri into its events (api_post_event). */
    cmd->client_ip = ip;
    cmd->uri = mu_buf_str(&uri);
    cmd->principal = c->rq.http->principal;
    cmd->keeps_guards |= mrt_query_flag(c->rq.http, "keepGuards", false);
    enum { ALLOW_PARAMETERS_MAX = 32 };
    char guard[32];
    for (unsigned i = 0;
         i < ALLOW_PARAMETERS_MAX &&
         mu_http_query_get(c->rq.http->query, "allow", i, guard, sizeof(guard)) > 0;
         i++) {
        cmd->accepted_hazards |= plug_guards_hazards(plug_guard_parse(guard));
    }
    data_loss(&c->rq.viewer, cmd, &c->losses);
    c->done = done;
    c->submitted = true;
    int rc = m->core->submit(m->core, cmd, on_result, c, &err);
    mu_buf_release(&uri);
    /* The core has not accepted the command. If another master forwarded the request,
     * mrt_answer_not_ready() tells that master that it may send the request again. */
    if (rc == MU_E_NOT_LEADER) {
        mrt_call_not_ready(c, rc);
    } else if (rc < 0) {
        const struct mu_command_result failed = {
            .struct_size = sizeof(failed), .status = rc, .text = err.text};
        mrt_answer_failure(m, c->rq.x, &failed);
        mrt_call_end(c);
    }
}

void mrt_call_end(struct mrt_call *c)
{
    unlink_call(c);
    free_call(c);
}

void mrt_call_refuse(struct mrt_call *c, int status, const char *fmt, ...)
{
    char text[2048];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap); /* cut when longer */
    va_end(ap);
    mrt_answer_message(c->rq.m, c->rq.x, status, "%s", text);
    mrt_call_end(c);
}

/* Name the unknown members in the answer's headers. */
static void warn_of_unknown(const struct mrt_call *c, const struct mrt_problems *p)
{
    /* By default, nginx passes on at most 4 KiB of headers. */
    enum { WARNINGS_BYTES = 2048 };
    size_t more = p->more_unknown, bytes = 0;
    bool is_refused = mrt_problems_any(p);
    struct mu_buf text;
    mu_buf_init(&text, 1024);
    for (size_t i = 0; i < p->unknown_count; i++) {
        /* A decoder that finds a problem may skip valid members, which then look unknown.
         * But a misspelled name may be the cause of the problem. */
        if (is_refused && p->unknown[i].suggestion == NULL) {
            continue;
        }
        mu_buf_clear(&text);
        (void)mu_buf_puts(&text, "Ignored: ");
        mrt_unknown_format(&p->unknown[i], &text);
        bytes += text.len;
        if (bytes <= WARNINGS_BYTES) {
            mrt_answer_warn(c->rq.m, c->rq.x, mu_buf_str(&text));
        } else {
            more += p->unknown[i].count;
        }
    }
    if (more > 0 && !is_refused) {
        mu_buf_clear(&text);
        (void)mu_buf_printf(&text, "Ignored: %zu more unknown member%s", more,
                            more == 1 ? "" : "s");
        mrt_answer_warn(c->rq.m, c->rq.x, mu_buf_str(&text));
    }
    mu_buf_release(&text);
}

void mrt_call_problems(struct mrt_call *c, const struct mrt_problems *p)
{
    warn_of_unknown(c, p);
    mrt_answer_problems(c->rq.m, c->rq.x, p);
    mrt_call_end(c);
}

void mrt_call_remarks(struct mrt_call *c, struct mrt_problems *p)
{
    const struct mu_host *host = c->rq.m->host;
    mrt_notes_release(&c->notes);
    c->notes = p->notes;
    p->notes = (struct mrt_notes){0};
    if (p->unknown_count > 0 && mrt_query_flag(c->rq.http, "strict", false)) {
        struct mu_buf text;
        mu_buf_init(&text, 4096);
        for (size_t i = 0; i < p->unknown_count && text.len < 512; i++) {
            (void)mu_buf_puts(&text, i > 0 ? "\n" : "");
            mrt_unknown_format(&p->unknown[i], &text);
        }
        c->unknown = mu_buf_take(&text);
        return;
    }
    warn_of_unknown(c, p);
    if (p->unknown_count > 0) {
        const struct mrt_unknown *u = &p->unknown[0];
        host->log(host, MU_WARN, "unknown members ignored",
                  "id=%s member=%s similar=%s different_members=%zu", u->id, u->path,
                  u->suggestion != NULL ? u->suggestion : "none",
                  p->unknown_count + p->more_unknown);
    }
    const struct mrt_remarked *roles = &p->remarks[MRT_ROLES_DROPPED];
    /* The log names one app and the number of affected apps. A large group would
     * otherwise fill the log. */
    if (roles->app_count > 0) {
        host->log(
            host, MU_WARN,
            "roles in acceptedResourceRoles ignored, because the app cannot use them",
            "app=%s ignored_roles=%s affected_apps=%zu", roles->app_id, roles->value,
            roles->app_count);
    }
    const struct mrt_remarked *mappings = &p->remarks[MRT_MAPPINGS_DROPPED];
    if (mappings->app_count > 0) {
        host->log(host, MU_WARN,
                  "portMappings ignored, because the app uses the host's network",
                  "app=%s affected_apps=%zu", mappings->app_id, mappings->app_count);
    }
}

void mrt_call_not_ready(struct mrt_call *c, int code)
{
    mrt_answer_not_ready(c->rq.m, c->rq.x, code);
    mrt_call_end(c);
}

struct mrt_body *mrt_call_body(struct mrt_call *c)
{
    struct mu_error err;
    const struct mu_http_request *req = c->rq.http;
    struct mrt_body *b = mrt_body_parse(req->body, req->body_len, &err);
    if (b == NULL) {
        mrt_answer_not_json(c->rq.m, c->rq.x, &err);
        mrt_call_end(c);
    }
    return b;
}

void mrt_call_answer_result(struct mrt_call *c, const struct mu_command_result *r)
{
    mrt_answer_result(c->rq.m, c->rq.x, c->status, r, c->location);
}

void mrt_calls_stop(struct mrt *m)
{
    struct mrt_call **at = &m->calls;
    m->host->timer_cancel(m->host, m->resume);
    m->resume = NULL;
    while (*at != NULL) {
        struct mrt_call *c = *at;
        if (c->submitted) {
            at = &c->next;
            continue;
        }
        *at = c->next;
        m->call_count--;
        /* The call has not been submitted, so another master may carry it out. */
        mrt_answer_not_ready(m, c->rq.x, MU_E_NOT_LEADER);
        free_call(c);
    }
    arm(m);
}

void mrt_call_set_location(struct mrt_call *c, const char *path, const char *id)
{
    struct mu_buf text;
    mu_buf_init(&text, 64 * 1024);
    mrt_location(c->rq.m, c->rq.http, path, id, &text);
    free(c->location);
    c->location = mu_buf_take(&text);
}
