/* A template for a framework plugin. It runs --skeleton_command once, on any agent.
 *
 * The framework stores each decision before it acts on it, so a new leader never runs the
 * command a second time. If a leader dies between the two, the command does not run, and
 * ends as TASK_LOST. The store has these keys:
 *
 *   framework     the id that the master has given to this framework
 *   agent/TASK    the agent of the task; the task may have been launched
 *   end/TASK      the state in which the task has ended
 *
 * To make your own plugin, copy this file and replace "skeleton" with its name. */
#include <stdio.h>
#include <string.h>

#include <muster/locked/framework.h>
#include <muster/locked/plugin.h>

#include "base/alloc.h"
#include "base/hash.h"

#define NEEDS "cpus:0.1;mem:32"
#define REFUSE_MS 5000u

/* The tokens of the commits. */
enum { STORE_LAUNCH = 1, STORE_END };

/* What this process knows while it leads. */
struct leadership {
    bool is_recovered, is_connected, has_ended;
    struct mu_framework_id framework_id;
    struct mu_agent_id agent_id; /* empty: the task has no agent yet */
    struct mu_offer_id offer_id; /* waits for STORE_LAUNCH */
    struct mu_task_status end;   /* waits for STORE_END */
};

struct skeleton {
    const struct mu_host *host;
    const struct mu_framework_core *core;
    const char *command;
    struct mu_resources needs;
    struct mu_task_id task_id;
    char agent_key[96], end_key[96];
    struct leadership now;
};

/* ---- messages to the master ---- */

static void send_and_release(const struct skeleton *s, struct mu_msg *msg)
{
    s->core->send(s->core, msg);
    mu_msg_release(msg);
}

/* The framework's id is in the store, so the subscription waits for the recovery. */
static void subscribe_if_ready(const struct skeleton *s)
{
    if (!s->now.is_recovered || !s->now.is_connected) {
        return;
    }
    struct mu_framework_info info = {
        .id = s->now.framework_id,
        .name = mu_xstrdup("skeleton"),
        .role = mu_xstrdup("*"),
        .hostname = mu_xstrdup(s->core->hostname),
        .principal = mu_xstrdup(s->core->principal),
        /* The task outlives a week without a leader, and a restart of its agent. */
        .failover_timeout_ms = UINT64_C(7) * 24 * 3600 * 1000,
        .checkpoint = true,
    };
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SUBSCRIBE);
    mu_msg_set_framework(&msg, &info);
    mu_framework_info_release(&info);
    send_and_release(s, &msg);
}

static void decline(const struct skeleton *s, const struct mu_offer_id *id)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_DECLINE);
    mu_msg_add_offer_id(&msg, id);
    msg.refuse_ms = REFUSE_MS;
    send_and_release(s, &msg);
}

/* Other frameworks get offers sooner if this one wants none. */
static void suppress(const struct skeleton *s)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SUPPRESS);
    send_and_release(s, &msg);
}

static void launch(const struct skeleton *s)
{
    struct mu_task_info *task = mu_task_info_create();
    task->id = s->task_id;
    task->framework_id = s->now.framework_id;
    task->agent_id = s->now.agent_id;
    task->name = mu_xstrdup("skeleton");
    mu_resources_copy(&task->resources, &s->needs);
    task->command.has_value = task->command.shell = true;
    task->command.value = mu_xstrdup(s->command);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_ACCEPT);
    mu_msg_add_offer_id(&msg, &s->now.offer_id);
    mu_msg_add_task(&msg, task);
    mu_task_info_unref(task);
    send_and_release(s, &msg);
}

/* The agent repeats an update until it is acknowledged. */
static void acknowledge(const struct skeleton *s, const struct mu_task_status *status)
{
    if (MU_ID_EMPTY(status->uuid)) {
        return;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_ACKNOWLEDGE);
    msg.agent_id = status->agent_id;
    msg.task_id = status->task_id;
    msg.uuid = status->uuid;
    send_and_release(s, &msg);
}

/* Ask for the state of the task, because its launch may never have arrived. */
static void reconcile(const struct skeleton *s)
{
    bool is_launched = !MU_ID_EMPTY(s->now.agent_id) && MU_ID_EMPTY(s->now.offer_id);
    if (!is_launched || s->now.has_ended) {
        return;
    }
    const struct mu_task_status task = {.task_id = s->task_id,
                                        .agent_id = s->now.agent_id};
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_RECONCILE);
    mu_msg_add_status(&msg, &task);
    send_and_release(s, &msg);
}

/* ---- messages from the master ---- */

static struct mu_registry_op put(const char *key, const char *value)
{
    return (struct mu_registry_op){key, value, strlen(value)};
}

static void on_offer(struct skeleton *s, const struct mu_offer *offer)
{
    if (!MU_ID_EMPTY(s->now.agent_id)) {
        suppress(s);
        decline(s, &offer->id);
    } else if (!mu_resources_contains(&offer->resources, &s->needs)) {
        decline(s, &offer->id);
    } else {
        s->now.agent_id = offer->agent_id;
        s->now.offer_id = offer->id;
        const struct mu_registry_op ops[] = {put("framework", s->now.framework_id.s),
                                             put(s->agent_key, offer->agent_id.s)};
        s->core->commit(s->core, ops, MU_COUNT_OF(ops), STORE_LAUNCH);
    }
}

static void on_update(struct skeleton *s, const struct mu_task_status *status)
{
    if (s->now.has_ended || !mu_task_state_is_terminal(status->state) ||
        strcmp(status->task_id.s, s->task_id.s) != 0) {
        acknowledge(s, status);
        return;
    }
    s->now.end = *status;
    const struct mu_registry_op op = put(s->end_key, mu_task_state_name(status->state));
    s->core->commit(s->core, &op, 1, STORE_END);
}

static void skeleton_receive(void *instance, struct mu_msg *msg)
{
    struct skeleton *s = instance;
    if (msg->type == MU_MSG_SUBSCRIBED) {
        s->now.framework_id = msg->framework_id;
        reconcile(s);
    } else if (msg->type == MU_MSG_HEARTBEAT) {
        reconcile(s); /* the master gives no answer while the agent may still return */
    } else if (msg->type == MU_MSG_OFFERS) {
        for (size_t i = 0; i < msg->offer_count; i++) {
            on_offer(s, &msg->offers[i]);
        }
    } else if (msg->type == MU_MSG_UPDATE) {
        on_update(s, &msg->statuses[0]);
    } else if (msg->type == MU_MSG_ERROR) {
        /* An operator may have removed the framework. The next link gets a new id. */
        s->host->log(s->host, MU_WARN, "refused by the master", "error=%s", msg->text);
        s->now.framework_id.s[0] = '\0';
    }
}

static void skeleton_connected(void *instance, bool is_connected)
{
    struct skeleton *s = instance;
    s->now.is_connected = is_connected;
    subscribe_if_ready(s);
}

/* ---- the store ---- */

static void skeleton_entry(void *instance, const char *key, const void *value, size_t len)
{
    struct skeleton *s = instance;
    struct leadership *now = &s->now;
    const char *text = value;
    if (strcmp(key, "framework") == 0) {
        (void)snprintf(now->framework_id.s, sizeof(now->framework_id.s), "%.*s", (int)len,
                       text);
    } else if (strcmp(key, s->agent_key) == 0) {
        (void)snprintf(now->agent_id.s, sizeof(now->agent_id.s), "%.*s", (int)len, text);
    } else if (strcmp(key, s->end_key) == 0) {
        now->has_ended = true;
        s->host->log(s->host, MU_INFO, "the command has run already", "state=%.*s",
                     (int)len, text);
    }
}

static void skeleton_recovered(void *instance, int status, const char *text)
{
    struct skeleton *s = instance;
    (void)text; /* the core reports errors */
    s->now.is_recovered = status == 0;
    subscribe_if_ready(s);
}

static void
skeleton_committed(void *instance, uint64_t token, int status, const char *text)
{
    struct skeleton *s = instance;
    if (status < 0) {
        /* The next offer, or the repeated update, is another attempt. */
        s->host->log(s->host, MU_ERROR, "cannot store", "error=%s", text);
    }
    if (token == STORE_LAUNCH) {
        if (status == 0) {
            launch(s);
        } else {
            decline(s, &s->now.offer_id);
            s->now.agent_id.s[0] = '\0';
            struct mu_msg revive;
            mu_msg_init(&revive, MU_MSG_REVIVE);
            send_and_release(s, &revive);
        }
        s->now.offer_id.s[0] = '\0';
    } else if (status == 0 && !s->now.has_ended) {
        s->now.has_ended = true;
        s->host->log(s->host, MU_INFO, "the command has ended", "state=%s message=%s",
                     mu_task_state_name(s->now.end.state), s->now.end.message);
        acknowledge(s, &s->now.end);
    }
}

/* ---- life ---- */

static void skeleton_lead(void *instance, uint64_t epoch)
{
    const struct skeleton *s = instance;
    s->core->recover(s->core, epoch);
}

static void skeleton_follow(void *instance)
{
    struct skeleton *s = instance;
    s->now = (struct leadership){0};
}

static void skeleton_destroy(void *instance)
{
    struct skeleton *s = instance;
    mu_resources_release(&s->needs);
    free(s);
}

static int skeleton_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    struct skeleton *s = MU_NEW(struct skeleton);
    s->host = host;
    s->command = mu_flags_string(values, "command");
    /* Another command is another task, which runs once too. */
    unsigned sum = mu_crc32c(0, s->command, strlen(s->command));
    (void)snprintf(s->task_id.s, sizeof(s->task_id.s), "skeleton.%08x", sum);
    (void)snprintf(s->agent_key, sizeof(s->agent_key), "agent/skeleton.%08x", sum);
    (void)snprintf(s->end_key, sizeof(s->end_key), "end/skeleton.%08x", sum);
    int rc = mu_resources_parse(NEEDS, "*", &s->needs, err);
    if (rc < 0) {
        skeleton_destroy(s);
        return rc;
    }
    *out_instance = s;
    return 0;
}

static void skeleton_attach(void *instance, const struct mu_framework_core *core)
{
    struct skeleton *s = instance;
    s->core = core;
}

/* Routes and timers of your own begin here, and end in skeleton_stop(). */
static int skeleton_start(void *instance, struct mu_error *err)
{
    (void)instance;
    (void)err;
    return 0;
}

static void skeleton_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct skeleton *s = instance;
    (void)s->host->timer_start(s->host, 0, stopped_cb, arg);
}

static const struct mu_flag flags[] = {
    {"command", MU_FLAG_STRING, MU_FLAG_REQUIRED, NULL, "COMMAND",
     "Shell command to run once."},
    {0},
};

static const struct mu_framework_ops ops = {
    .struct_size = sizeof(ops),
    .attach = skeleton_attach,
    .lead = skeleton_lead,
    .follow = skeleton_follow,
    .connected = skeleton_connected,
    .receive = skeleton_receive,
    .store = "skeleton",
    .entry = skeleton_entry,
    .recovered = skeleton_recovered,
    .committed = skeleton_committed,
};

MU_PLUGIN_DEFINE(framework_skeleton) = {
    MU_LOCKED_HEAD,
    .kind = MU_KIND_FRAMEWORK,
    .name = "skeleton",
    .version = "1.0.0",
    .summary = "A template for frameworks: runs one command to completion",
    .flags = flags,
    .ops = &ops,
    .create = skeleton_create,
    .start = skeleton_start,
    .stop = skeleton_stop,
    .destroy = skeleton_destroy,
};
