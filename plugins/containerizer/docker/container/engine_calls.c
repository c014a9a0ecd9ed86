#include "engine_calls.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "containers/docker/text.h"
#include "containers/oom.h"
#include "engine/codec_answers.h"
#include "engine/engine.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "machine.h"
#include "naming.h"
#include "parts.h"
#include "private.h"

enum {
    CREATE_TIMEOUT_MS = 60000,
    INSPECT_TIMEOUT_MS = 30000,
    START_TIMEOUT_MS = 120000,
    KILL_TIMEOUT_MS = 20000,
    REMOVE_TIMEOUT_MS = 60000,
    /* A create call that hangs must not delay other containers for long. */
    LOG_WAIT_MS = 2000,
    URL_PATH_MAX = 1024,
};

const char *dkr_calls_engine_id(const struct dkr_container *c)
{
    return c->machine.id[0] != '\0' ? c->machine.id : c->name;
}

/* Copy the outcome of a call. The text belongs to the engine's client, and is valid until
 * the callback returns. */
static void reply_to_event(struct dkr_event *ev, const struct dkr_reply *reply)
{
    ev->outcome = reply->outcome;
    ev->http_status = reply->http_status;
    ev->text = reply->text;
}

/* The engine accepted the call, but its answer cannot be decoded. Treat it like a missing
 * answer. */
static void not_understood(struct dkr_event *ev, const struct mu_error *err)
{
    ev->outcome = DKR_UNKNOWN;
    ev->text = err->text;
}

bool dkr_calls_is_clash(const struct dkr_reply *reply)
{
    return reply->outcome == DKR_REFUSED && reply->http_status == 500 &&
           strstr(reply->text, "is already in use") != NULL;
}

static bool look_at_log(struct dkr_container *c, const char *engine_id);
static bool must_wait_for_log(struct dkr_container *c);
static void end_log_wait(struct dkr_instance *in);

/* The operator may have changed --docker_name_prefix while the container ran. So a
 * recovered container is gone only if the engine knows neither name. Returns true if the
 * call is repeated with the other name. */
static bool try_other_name(struct dkr_container *c, const struct dkr_reply *reply)
{
    if ((!c->may_have_other_name && !c->may_be_renamed) || c->machine.id[0] != '\0' ||
        reply->outcome != DKR_REFUSED || reply->http_status != 404) {
        return false;
    }
    if (c->may_have_other_name) {
        c->may_have_other_name = false;
        dkr_spec_name(&c->id, !c->in->has_own_prefix, c->name);
    } else {
        /* This name comes last, because the engine may be renaming the container now. */
        c->may_be_renamed = false;
        (void)snprintf(c->name, sizeof(c->name), "%s", dkr_naming_wish(c)); /* fits */
    }
    dkr_calls_begin(c, c->call_type);
    return true;
}

static void on_events_seen(void *arg, const struct dkr_reply *reply)
{
    struct dkr_container *c = arg;
    c->has_seen_events = true;
    /* An engine that keeps no events refuses the call. Its exit status must do. */
    c->was_stopped = reply->outcome == DKR_OK
                         ? dkr_decode_was_stopped(reply->body, reply->len)
                         : reply->outcome != DKR_REFUSED;
    dkr_calls_begin(c, c->call_type);
}

/* Most servers exit with 0 when `docker stop` or the engine's shutdown stops them. Only
 * the engine's events tell that from a finish, or another status from a crash. Returns
 * true if they are being read. The inspect call is then repeated. */
static bool look_at_events(struct dkr_container *c, const struct dkr_inspect *inspect)
{
    const struct dkr_machine *m = &c->machine;
    /* After a loss of power, the engine gives this status to all containers that ran. */
    bool may_be_made_up = inspect->exit_code == 255 && !m->has_wait_code;
    if (!(m->may_finish || may_be_made_up) || m->was_killed || m->is_destroying ||
        c->has_seen_events || inspect->is_running || !inspect->was_started ||
        (inspect->oom && inspect->exit_code != 0)) {
        return false;
    }
    long long until_ms = c->in->host->wall_ms(c->in->host) + 1;
    mu_auto_free char *format =
        plug_format("/events?since=1&until=%lld.%03lld&filters=%s", until_ms / 1000,
                    until_ms % 1000, "%7B%22container%22:%5B%22@%22%5D%7D");
    c->call =
        dkr_calls_ask(c, &(struct dkr_endpoint){"GET", format, INSPECT_TIMEOUT_MS, false},
                      NULL, on_events_seen, c);
    return true;
}

/* The engine does not tell whose limit was reached. With cgroup v2 it can even miss the
 * kill, if the cgroup is removed first. The kernel's log has both, and never blocks. */
static void find_oom_cause(const struct dkr_container *c,
                           const struct dkr_inspect *inspect,
                           struct dkr_found *found)
{
    bool is_unexplained_kill = inspect->exit_code == 128 + SIGKILL &&
                               !c->machine.was_killed && !c->machine.is_destroying;
    if (inspect->is_running || !(inspect->oom || is_unexplained_kill)) {
        return;
    }
    found->is_host_oom = !inspect->has_memory_limit;
    int fd = plug_oom_log_open();
    for (struct plug_oom_kill logged; plug_oom_log_next(fd, &logged);) {
        if (strstr(logged.victim_cgroup, inspect->id) != NULL) {
            found->oom = true;
            found->is_host_oom = strstr(logged.full_cgroup, inspect->id) == NULL;
        }
    }
    plug_close(fd);
}

static void learn_from_inspect(struct dkr_container *c, const struct dkr_inspect *inspect)
{
    if (inspect->was_started) {
        dkr_container_keep_host_name(c, inspect->host_name);
    }
    if (!inspect->is_running) {
        dkr_logs_set_end(c->logs, inspect->finished_wall_ms);
    }
}

static void on_reply(void *arg, const struct dkr_reply *reply)
{
    struct dkr_container *c = arg;
    struct dkr_event ev = {.type = DKR_EV_ANSWER};
    struct dkr_inspect inspect;
    struct dkr_found found;
    char id[DKR_ENGINE_ID_SIZE];
    struct mu_error err = {0};
    bool is_inspect =
        c->call_type == DKR_FX_INSPECT || c->call_type == DKR_FX_INSPECT_NAME;

    /* The client frees the call after this callback. */
    c->call = NULL;
    if (try_other_name(c, reply)) {
        return;
    }
    reply_to_event(&ev, reply);
    if (c->call_type == DKR_FX_CREATE && dkr_calls_is_clash(reply)) {
        ev.http_status = 409;
    } else if (c->call_type == DKR_FX_CREATE && reply->outcome == DKR_REFUSED) {
        ev.text = dkr_parts_explain(reply->text);
    }
    if (reply->outcome == DKR_OK && c->call_type == DKR_FX_CREATE) {
        ev.id = id;
        if (dkr_decode_created(reply->body, reply->len, id, &err) < 0) {
            not_understood(&ev, &err);
        } else if (look_at_log(c, id)) {
            /* The machine gets its answer later, when the log has been checked. */
            return;
        }
    } else if (reply->outcome == DKR_OK && is_inspect) {
        if (dkr_decode_inspect(reply->body, reply->len, c->agent_label, &inspect, &err) <
            0) {
            not_understood(&ev, &err);
        } else if (look_at_events(c, &inspect)) {
            return;
        } else {
            found = (struct dkr_found){
                .id = inspect.id,
                .is_ours = inspect.is_ours && dkr_equal(inspect.container_id, c->id.s),
                .is_running = inspect.is_running,
                .was_started = inspect.was_started,
                .was_stopped = c->was_stopped,
                .oom = inspect.oom,
                .is_private = inspect.is_private,
                .pid = inspect.pid,
                .exit_code = inspect.exit_code,
                .stop_signal = inspect.stop_signal,
                .error = inspect.error,
                .ip = inspect.ip};
            ev.found = &found;
            if (found.is_ours) {
                learn_from_inspect(c, &inspect);
                find_oom_cause(c, &inspect, &found);
            }
        }
    }
    if (c->call_type == DKR_FX_CREATE && c->bounded_body != NULL) {
        end_log_wait(c->in); /* no inspection follows */
    }
    if (!dkr_private_on_answer(c, &ev)) {
        c->handle(c, &ev);
    }
}

static void on_waited(void *arg, const struct dkr_reply *reply)
{
    struct dkr_container *c = arg;
    struct dkr_event ev = {.type = DKR_EV_WAITED};
    struct mu_error err = {0};

    c->wait = NULL;
    reply_to_event(&ev, reply);
    if (reply->outcome == DKR_OK &&
        dkr_decode_wait(reply->body, reply->len, &ev.code, &err) < 0) {
        not_understood(&ev, &err);
    }
    c->handle(c, &ev);
}

struct dkr_call *dkr_calls_ask(struct dkr_container *c,
                               const struct dkr_endpoint *e,
                               const char *body,
                               dkr_reply_cb cb,
                               void *arg)
{
    struct mu_buf path;
    mu_buf_init(&path, URL_PATH_MAX);
    /* The container's name and id go into a URL, so encode them. */
    for (const char *p = e->format; *p != '\0'; p++) {
        if (*p == '@') {
            dkr_url_encode(&path, e->by_name ? c->name : dkr_calls_engine_id(c));
        } else {
            (void)mu_buf_putc(&path, *p);
        }
    }
    struct dkr_call *call = dkr_engine_ask(c->in->engine,
                                           &(struct dkr_ask){.method = e->method,
                                                             .path = mu_buf_str(&path),
                                                             .body = body,
                                                             .timeout_ms = e->timeout_ms},
                                           cb, arg);
    mu_buf_release(&path);
    return call;
}

static void send_call(struct dkr_container *c, enum dkr_effect_type type)
{
    static const struct dkr_endpoint endpoints[] = {
        [DKR_FX_CREATE] = {"POST", "/containers/create?name=@", CREATE_TIMEOUT_MS, true},
        [DKR_FX_INSPECT_NAME] = {"GET", "/containers/@/json", INSPECT_TIMEOUT_MS, true},
        [DKR_FX_INSPECT] = {"GET", "/containers/@/json", INSPECT_TIMEOUT_MS, false},
        [DKR_FX_START] = {"POST", "/containers/@/start", START_TIMEOUT_MS, false},
        [DKR_FX_KILL] = {"POST", "/containers/@/kill?signal=SIGKILL", KILL_TIMEOUT_MS,
                         false},
        [DKR_FX_REMOVE] = {"DELETE", "/containers/@?force=1&v=1", REMOVE_TIMEOUT_MS,
                           false},
    };
    assert(type < PLUG_COUNT_OF(endpoints) && endpoints[type].method != NULL);
    c->call_type = type;
    const char *body = NULL;
    if (type == DKR_FX_CREATE) {
        /* If the engine's logs are known to have no default limit, create the container
         * with a limit right away. See "the size of the engine's own log" below. */
        c->has_plain_log =
            c->in->engine_log != DKR_LOG_ENDLESS || c->bounded_body == NULL;
        body = c->has_plain_log ? c->create_body : c->bounded_body;
    }
    c->call = dkr_calls_ask(c, &endpoints[type], body, on_reply, c);
}

void dkr_calls_begin(struct dkr_container *c, enum dkr_effect_type type)
{
    c->is_waiting_for_log = type == DKR_FX_CREATE && must_wait_for_log(c);
    if (!c->is_waiting_for_log) {
        send_call(c, type);
    }
}

/* ---- the size of the engine's own log ---- */

/* The engine's log has no size limit, unless the operator has configured one. No API call
 * reports this default. So the plugin inspects the first container that it creates. If
 * the log has no limit, the plugin removes the container and creates it again with a
 * limit. Other containers wait for that inspection, so that the engine need not create
 * each of them twice. */

/* Create the containers that have waited. The log's limit may still be unknown. */
static void on_log_wait_over(void *arg)
{
    struct dkr_instance *in = arg;
    in->log_wait = NULL;
    for (struct dkr_container *c = in->containers; c != NULL; c = c->next) {
        if (c->is_waiting_for_log) {
            c->is_waiting_for_log = false;
            send_call(c, DKR_FX_CREATE);
        }
    }
}

static void end_log_wait(struct dkr_instance *in)
{
    if (in->log_wait != NULL) {
        in->host->timer_cancel(in->host, in->log_wait);
        on_log_wait_over(in);
    }
}

static bool must_wait_for_log(struct dkr_container *c)
{
    struct dkr_instance *in = c->in;
    if (c->bounded_body == NULL || in->engine_log != DKR_LOG_UNKNOWN) {
        return false;
    }
    if (in->log_wait != NULL) {
        return true;
    }
    in->log_wait = in->host->timer_start(in->host, LOG_WAIT_MS, on_log_wait_over, in);
    return false;
}

static void tell_created(struct dkr_container *c)
{
    c->handle(c, &(struct dkr_event){.type = DKR_EV_ANSWER, .id = c->created_id});
}

static void on_endless_removed(void *arg, const struct dkr_reply *reply)
{
    struct dkr_container *c = arg;
    c->call = NULL;
    /* 404 means that the container is gone, which is just as good. */
    if (reply->outcome == DKR_OK || reply->http_status == 404) {
        dkr_calls_begin(c, DKR_FX_CREATE);
    } else {
        /* A container with an endless log is better than no container. */
        tell_created(c);
    }
}

static void remove_endless(struct dkr_container *c)
{
    /* The machine does not know the id yet, so use the container's name. */
    static const struct dkr_endpoint removal = {"DELETE", "/containers/@?force=1&v=1",
                                                REMOVE_TIMEOUT_MS, true};
    c->call = dkr_calls_ask(c, &removal, NULL, on_endless_removed, c);
}

static void on_log_seen(void *arg, const struct dkr_reply *reply)
{
    struct dkr_container *c = arg;
    struct dkr_instance *in = c->in;
    c->call = NULL;
    if (reply->outcome != DKR_OK) {
        /* The log's limit is still unknown, so inspect the next container, too. */
        tell_created(c);
    } else if (dkr_decode_has_endless_log(reply->body, reply->len)) {
        in->engine_log = DKR_LOG_ENDLESS;
        remove_endless(c);
    } else {
        in->engine_log = DKR_LOG_BOUNDED;
        tell_created(c);
    }
    end_log_wait(in);
}

/* Check the log of a new container. Returns false if there is nothing to check. */
static bool look_at_log(struct dkr_container *c, const char *engine_id)
{
    static const struct dkr_endpoint inspect = {"GET", "/containers/@/json",
                                                INSPECT_TIMEOUT_MS, true};
    if (c->bounded_body == NULL || !c->has_plain_log ||
        c->in->engine_log == DKR_LOG_BOUNDED) {
        return false;
    }
    (void)snprintf(c->created_id, DKR_ENGINE_ID_SIZE, "%s", engine_id); /* fits */
    if (c->in->engine_log == DKR_LOG_ENDLESS) {
        /* While this create call was under way, the inspection of another container
         * showed that the engine's logs have no limit. */
        remove_endless(c);
    } else {
        c->call = dkr_calls_ask(c, &inspect, NULL, on_log_seen, c);
    }
    return true;
}

void dkr_calls_wait(struct dkr_container *c)
{
    /* The engine answers when the container ends. That may take months, so there is no
     * time limit. */
    static const struct dkr_endpoint wait = {"POST", "/containers/@/wait", 0, false};
    c->wait = dkr_calls_ask(c, &wait, NULL, on_waited, c);
}
