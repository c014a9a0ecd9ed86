/* See lone_master.h. */
#include "lone_master.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/alloc.h"
#include "host/host.h"
#include "http/http_server.h"
#include "link/link_server.h"

/* This master never pings, so the agent must not take its silence for a failure. */
#define PING_TIMEOUT_MS 3600000u

void lone_master_fail(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    fputs("benchmark: ", stderr);
    vfprintf(stderr, fmt, args);
    fputc('\n', stderr);
    va_end(args);
    exit(1);
}

static void set(char *out, size_t size, const char *text)
{
    if (snprintf(out, size, "%s", text) >= (int)size) {
        lone_master_fail("'%s' is too long", text);
    }
}

/* ---- messages from the agent ---- */

static void
answer_registration(struct lone_master *m, uint64_t link, const struct mu_msg *msg)
{
    struct mu_msg answer;
    mu_msg_init(&answer,
                msg->type == MU_MSG_REGISTER ? MU_MSG_REGISTERED : MU_MSG_REREGISTERED);
    set(answer.agent_id.s, sizeof(answer.agent_id.s), LONE_AGENT);
    answer.heartbeat_ms = PING_TIMEOUT_MS;
    answer.epoch = 1;
    answer.abilities = MU_ABILITIES;
    m->link = link;
    link_server_send(m->links, link, &answer);
    mu_msg_release(&answer);
}

static void take_status(struct lone_master *m, const struct mu_task_status *s)
{
    struct mu_msg ack;
    mu_msg_init(&ack, MU_MSG_ACK_UPDATE);
    ack.framework_id = s->framework_id;
    ack.task_id = s->task_id;
    ack.uuid = s->uuid;
    link_server_send(m->links, m->link, &ack);
    mu_msg_release(&ack);
    if (s->state != MU_TASK_KILLED &&
        mu_task_state_is_terminal((enum mu_task_state)s->state)) {
        lone_master_fail("%s: %s", mu_task_state_name((enum mu_task_state)s->state),
                         s->message);
    }
    m->on_status(m->arg, s);
}

static void on_message(void *arg, uint64_t link, const struct mu_msg *msg)
{
    if (msg->type == MU_MSG_REGISTER || msg->type == MU_MSG_REREGISTER) {
        answer_registration(arg, link, msg);
    } else if (msg->type == MU_MSG_STATUS_UPDATE && msg->status_count > 0) {
        take_status(arg, &msg->statuses[0]);
    }
}

static void on_closed(void *arg, uint64_t link)
{
    (void)arg;
    (void)link;
    lone_master_fail("the agent's connection has closed");
}

static bool
on_gate(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)arg;
    (void)x;
    (void)req;
    return true;
}

/* ---- messages to the agent ---- */

void lone_master_name(struct mu_task_id *id, uint64_t number)
{
    (void)snprintf(id->s, sizeof(id->s), "bench.%" PRIu64, number);
}

struct mu_task_info *lone_master_task(uint64_t number)
{
    struct mu_task_info *t = mu_task_info_create();
    lone_master_name(&t->id, number);
    set(t->framework_id.s, sizeof(t->framework_id.s), LONE_FRAMEWORK);
    set(t->agent_id.s, sizeof(t->agent_id.s), LONE_AGENT);
    t->name = mu_xstrdup("bench");
    if (mu_resources_parse("cpus:0.01;mem:8", "*", &t->resources, NULL) < 0) {
        lone_master_fail("the task's resources cannot be parsed");
    }
    t->command.has_value = t->command.shell = true;
    t->command.value = mu_xstrdup("exec sleep 1000");
    return t;
}

void lone_master_run(struct lone_master *m, struct mu_task_info *t)
{
    struct mu_framework_info f = {0};
    set(f.id.s, sizeof(f.id.s), LONE_FRAMEWORK);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_RUN_TASK);
    mu_msg_add_framework(&msg, &f);
    mu_msg_add_task(&msg, t);
    mu_task_info_unref(t);
    link_server_send(m->links, m->link, &msg);
    mu_msg_release(&msg);
}

void lone_master_kill(struct lone_master *m, uint64_t number)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_KILL_TASK);
    set(msg.framework_id.s, sizeof(msg.framework_id.s), LONE_FRAMEWORK);
    lone_master_name(&msg.task_id, number);
    msg.has_grace = true;
    msg.grace_ms = 1000;
    link_server_send(m->links, m->link, &msg);
    mu_msg_release(&msg);
}

static void on_queue(void *arg, bool has_queue)
{
    (void)arg, (void)has_queue;
}

void lone_master_open(struct lone_master *m,
                      void (*on_status)(void *arg, const struct mu_task_status *s),
                      void *arg)
{
    static const struct link_server_events events = {on_gate, on_message, on_closed,
                                                     on_queue};
    const struct rt_host_config config = {.loop = &m->loop, .log_fd = STDERR_FILENO};
    struct rt_host *rt;
    struct mu_error err;
    m->on_status = on_status;
    m->arg = arg;
    if (uv_loop_init(&m->loop) < 0 || rt_host_open(&config, &rt, &err) < 0) {
        lone_master_fail("the loop or the host services cannot be initialized");
    }
    struct http_server *http = http_server_create(&m->loop, NULL);
    rt_host_set_http_server(rt, http);
    m->links = link_server_create(rt_host_get(rt), &events, m);
    if (link_server_start(m->links, &err) < 0 ||
        http_server_listen(http, "master", "127.0.0.1", 0, NULL, &m->port, &err) < 0) {
        lone_master_fail("%s", err.text);
    }
}
