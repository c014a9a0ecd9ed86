/* See scheduler_client.h. */
#include "remote/scheduler_client.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "base/map.h"
#include "link/fixed_masters.h"
#include "link/link_client.h"

/* Mesos tells schedulers to treat a master as dead after this many missed heartbeats. */
#define MISSED_BEATS 5u
/* How long a master may take to answer SUBSCRIBE. It may have to ask its registry. */
#define SUBSCRIBE_MAX_MS 30000u

struct scheduler_client {
    const struct mu_host *host;
    const struct mu_scheduler_dialect *wire;
    const struct scheduler_client_events *events;
    void *arg;
    struct link_client *link;
    struct fixed_masters *fixed; /* NULL: the election names the master */
    struct link_dialect dialect;
    uint64_t number; /* of the current link */
    bool has_asked;  /* SUBSCRIBE was sent on the current link */
    struct mu_framework_id framework_id;
    uint64_t beat_ms; /* 0: not subscribed */
    struct mu_timer *silence;
    struct mu_map muster_agents; /* ids of agents that belong to Muster */
    char *told; /* the last problem that was logged; NULL: none since the last success */
};

/* ---- the master's signs of life ---- */

static void on_silence(void *arg)
{
    struct scheduler_client *c = arg;
    c->silence = NULL;
    c->host->log(c->host, MU_WARN, "the master is silent: connecting again", "master=%s",
                 link_client_master(c->link));
    link_client_reconnect(c->link, c->number);
}

static void await_sign(struct scheduler_client *c, uint64_t max_ms)
{
    host_timer_stop(c->host, &c->silence);
    c->silence = c->host->timer_start(c->host, max_ms, on_silence, c);
}

/* ---- the dialect ---- */

static void encode(void *arg, struct mu_buf *out, const struct mu_msg *msg)
{
    const struct scheduler_client *c = arg;
    /* All offers of an ACCEPT are of the same agent. */
    bool is_for_muster = msg->task_count > 0 &&
                         mu_map_get(&c->muster_agents, msg->tasks[0]->agent_id.s) != NULL;
    c->wire->write_call(msg, &c->framework_id, is_for_muster, out);
}

static int
decode(void *arg, const char *data, size_t len, struct mu_msg *out, struct mu_error *err)
{
    const struct scheduler_client *c = arg;
    if (c->wire->read_event(data, len, &c->framework_id, out, err) < 0) {
        /* Skip the event and keep the link. Subscribing again would not help, because the
         * master would send the same event again. */
        c->host->log(c->host, MU_ERROR, "skipping an event from the master", "error=%s",
                     err->text);
        mu_msg_init(out, MU_MSG_NONE);
    }
    return 0;
}

static bool is_only_refused(void *arg, int status, const char *text)
{
    const struct scheduler_client *c = arg;
    bool is_form = c->wire->is_only_refused(status, text);
    if (is_form) {
        c->host->log(c->host, MU_ERROR, "the master refused a call", "reason=%s", text);
    }
    return is_form;
}

/* A repeated SUBSCRIBE would create a second framework. A repeated ACCEPT would name
 * offers that are used up, so the master would report the tasks of that ACCEPT as lost
 * although they run. */
static bool is_once(const struct mu_msg *msg)
{
    return msg->type == MU_MSG_SUBSCRIBE || msg->type == MU_MSG_ACCEPT;
}

/* ---- the link ---- */

static void on_up(void *arg, uint64_t link)
{
    struct scheduler_client *c = arg;
    c->number = link;
    c->has_asked = false;
    c->events->up(c->arg);
}

/* While no master works, an attempt fails every two seconds. Log each reason once. */
static void log_problem(struct scheduler_client *c, const char *why)
{
    if (c->told == NULL || strcmp(c->told, why) != 0) {
        c->host->log(c->host, MU_WARN, "no connection to the master; tasks keep running",
                     "master=%s why=%s", link_client_master(c->link), why);
        mu_text_set(&c->told, why);
    }
}

static void on_down(void *arg, uint64_t link, const char *why)
{
    struct scheduler_client *c = arg;
    (void)link;
    host_timer_stop(c->host, &c->silence);
    c->beat_ms = 0;
    mu_map_release(&c->muster_agents); /* offers of the next link name them again */
    if (link_client_master(c->link) != NULL) { /* NULL: this client has left */
        log_problem(c, why);
        fixed_masters_link_down(c->fixed);
    }
    c->events->down(c->arg);
}

static void on_subscribed(struct scheduler_client *c, const struct mu_msg *msg)
{
    c->framework_id = msg->framework_id;
    c->beat_ms = msg->heartbeat_ms;
    free(mu_steal(&c->told));
    fixed_masters_link_works(c->fixed);
    link_client_on_welcome(c->link);
    c->host->log(c->host, MU_INFO, "connected to the master", "master=%s id=%s",
                 link_client_master(c->link), msg->text);
}

/* Remember which agents are Muster agents, because they run the checks of their tasks
 * themselves. */
static void note_agents(struct scheduler_client *c, const struct mu_msg *msg)
{
    for (size_t i = 0; i < msg->offer_count; i++) {
        const struct mu_offer *o = &msg->offers[i];
        if ((o->abilities & MU_CAN_CHECK) != 0) {
            (void)mu_map_put(&c->muster_agents, o->agent_id.s, c);
        }
    }
}

static void on_message(void *arg, uint64_t link, const struct mu_msg *msg)
{
    struct scheduler_client *c = arg;
    (void)link;
    if (msg->type == MU_MSG_SUBSCRIBED) {
        on_subscribed(c, msg);
    }
    note_agents(c, msg);
    if (c->beat_ms > 0) {
        await_sign(c, MISSED_BEATS * c->beat_ms);
    }
    c->events->message(c->arg, msg);
}

static const struct link_client_events link_events = {on_up, on_down, on_message};

/* ---- life ---- */

struct scheduler_client *
scheduler_client_create(const struct mu_host *host,
                        const struct mu_scheduler_dialect *wire,
                        const struct scheduler_client_events *events,
                        void *arg)
{
    struct scheduler_client *c = MU_NEW(struct scheduler_client);
    *c = (struct scheduler_client){
        .host = host, .wire = wire, .events = events, .arg = arg};
    c->dialect = (struct link_dialect){.path = wire->path,
                                       .encode = encode,
                                       .decode = decode,
                                       .has_single_calls = true,
                                       .has_welcome = true,
                                       .is_only_refused = is_only_refused,
                                       .is_once = is_once,
                                       .arg = c};
    c->link = link_client_create(host, &link_events, c);
    link_client_set_dialect(c->link, &c->dialect);
    return c;
}

void scheduler_client_set_master(struct scheduler_client *c, const char *host_port)
{
    link_client_set_master(c->link, host_port);
}

void scheduler_client_try_masters(struct scheduler_client *c, const char *list)
{
    fixed_masters_destroy(c->fixed);
    c->fixed = fixed_masters_create(c->host, c->link, list);
}

void scheduler_client_leave(struct scheduler_client *c)
{
    fixed_masters_destroy(c->fixed);
    c->fixed = NULL;
    link_client_set_master(c->link, NULL);
}

void scheduler_client_send(struct scheduler_client *c, const struct mu_msg *msg)
{
    bool is_first = msg->type == MU_MSG_SUBSCRIBE;
    /* Each link begins with exactly one SUBSCRIBE, so drop a message that breaks this
     * rule. The scheduler sends such a message for the old link while it does not know
     * yet about the new link. */
    if (!c->wire->has_call((enum mu_msg_type)msg->type) || is_first == c->has_asked) {
        return;
    }
    if (is_first) {
        c->has_asked = true;
        await_sign(c, SUBSCRIBE_MAX_MS);
    }
    link_client_send(c->link, c->number, msg);
}

void scheduler_client_stop(struct scheduler_client *c, mu_cb cb, void *arg)
{
    scheduler_client_leave(c);
    host_timer_stop(c->host, &c->silence);
    link_client_stop(c->link, cb, arg);
}

void scheduler_client_destroy(struct scheduler_client *c)
{
    if (c == NULL) {
        return;
    }
    link_client_destroy(c->link);
    mu_map_release(&c->muster_agents);
    free(c->told);
    free(c);
}
