/* Simulates many agents, which put load on a real master over HTTP.
 *
 *   agents --count=N --master=HOST:PORT[,HOST:PORT...] [--first=N]
 *          [--forget | --finish] [--usage]
 *
 * The simulated hosts are numbered, beginning with --first. Two copies of this program
 * that use the same master need different numbers.
 *
 * Each agent registers over its own connection and answers pings. When it gets a task, it
 * reports at once that the task runs, but starts nothing. A kill ends the task at once,
 * too. When its connection breaks, it registers again with its tasks, at the next master
 * of the list or where a redirect sends it. With --forget, the agents need little memory,
 * because they do not store their tasks. So they cannot kill a task, or report it when
 * they register again. With --finish, a task succeeds as soon as its start is
 * acknowledged, and the program prints its id. With --usage, the agents report what their
 * tasks use, as long as the master asks for that.
 *
 * The program prints a line when all agents are registered, and when the first of them is
 * cut off. SIGTERM ends it.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <uv.h>

#include <muster/network.h>
#include <muster/resources.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/host_calls.h"
#include "base/vec.h"
#include "host/host.h"
#include "link/link_client.h"

#define MASTERS_MAX 16
#define TURN_MS 50u
/* A real agent waits up to a tenth of --registration_backoff_factor before it reports. */
#define SPREAD_MS 100u
#define USAGE_MS 15000u

struct world;

struct fake_agent {
    struct world *w;
    struct link_client *link;
    struct mu_agent_info info;
    bool is_registered;
    size_t master;           /* index in world.masters */
    struct mu_timer *turn;   /* when it expires, the agent tries the next master */
    struct mu_timer *spread; /* when it expires, the agent reports on `offered` */
    uint64_t offered;
    struct mu_timer *usage;
    uint64_t usage_until_ms;
    unsigned addresses; /* how many it has tried to give out */
    MU_VEC(struct mu_task_record) tasks;
    MU_VEC(struct mu_framework_info) frameworks;
};

struct world {
    uv_loop_t loop;
    struct rt_host *rt;
    const struct mu_host *host;
    const char *masters[MASTERS_MAX];
    size_t master_count;
    struct fake_agent *agents;
    size_t count, registered, tasks, stopped;
    uint64_t since_ms;
    bool is_ending, is_forgetful, is_finishing, is_measuring;
    uv_signal_t end;
};

static void tell(struct world *w, const char *what)
{
    uint64_t now = w->host->now_ms(w->host);
    printf("%s: %zu of %zu agents, %zu tasks, after %" PRIu64 " ms\n", what,
           w->registered, w->count, w->tasks, now - w->since_ms);
    (void)fflush(stdout);
    w->since_ms = now;
}

/* An attempt begins. A leader may be busy, so wait for the answer however long it takes.
 */
static size_t on_attempt(void *arg)
{
    struct fake_agent *a = arg;
    a->w->host->timer_cancel(a->w->host, a->turn);
    a->turn = NULL;
    return a->tasks.count;
}

static void send_registration(void *arg)
{
    struct fake_agent *a = arg;
    a->spread = NULL;
    struct mu_msg m;
    bool again = !MU_ID_EMPTY(a->info.id);
    mu_msg_init(&m, again ? MU_MSG_REREGISTER : MU_MSG_REGISTER);
    mu_msg_set_agent(&m, &a->info);
    for (size_t i = 0; i < a->tasks.count; i++) {
        mu_msg_add_record(&m, &a->tasks.v[i]);
    }
    for (size_t i = 0; i < a->frameworks.count; i++) {
        mu_msg_add_framework(&m, &a->frameworks.v[i]);
    }
    link_client_send(a->link, a->offered, &m);
    mu_msg_release(&m);
}

static void on_up(void *arg, uint64_t link)
{
    struct fake_agent *a = arg;
    const struct mu_host *h = a->w->host;
    uint64_t wait_ms = MU_ID_EMPTY(a->info.id) ? 0 : h->random(h) % (SPREAD_MS + 1);
    a->offered = link;
    a->spread = h->timer_start(h, wait_ms, send_registration, a);
}

/* The agent has had no link for TURN_MS. Another master may know the leader. */
static void on_turn(void *arg)
{
    struct fake_agent *a = arg;
    struct world *w = a->w;
    a->turn = NULL;
    if (!a->is_registered) {
        a->master = (a->master + 1) % w->master_count;
        link_client_set_master(a->link, w->masters[a->master]);
    }
}

static void on_down(void *arg, uint64_t link, const char *why)
{
    struct fake_agent *a = arg;
    struct world *w = a->w;
    (void)link;
    host_timer_stop(w->host, &a->spread);
    if (a->is_registered) {
        a->is_registered = false;
        if (w->registered-- == w->count) {
            tell(w, "cut");
        }
    }
    /* A master that answers 503 is alive. After such answers, a real agent waits longer
     * before each new attempt. Stay with this master, because a change of the master
     * would reset that delay. */
    if (strstr(why, "503") != NULL) {
        w->host->timer_cancel(w->host, a->turn);
        a->turn = NULL;
    } else if (a->turn == NULL && !w->is_ending) {
        a->turn = w->host->timer_start(w->host, TURN_MS, on_turn, a);
    }
}

static void registered(struct fake_agent *a, const struct mu_msg *m)
{
    struct world *w = a->w;
    a->info.id = m->agent_id;
    if (!a->is_registered) {
        a->is_registered = true;
        if (++w->registered == w->count) {
            tell(w, "all");
        }
    }
}

static void report(struct fake_agent *a, uint64_t link, struct mu_task_record *r)
{
    struct world *w = a->w;
    r->status.state = r->state;
    r->status.wall_ms = w->host->wall_ms(w->host);
    mu_uuid_make(w->host->random(w->host), w->host->random(w->host), &r->status.uuid);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_STATUS_UPDATE);
    mu_msg_add_status(&m, &r->status);
    m.latest_state = r->state;
    link_client_send(a->link, link, &m);
    mu_msg_release(&m);
}

/* A task of the private network gets a free address of 100.65.N.0/24, where N ends the
 * agent's address. network.py reports that block to the leader. */
static void give_address(struct fake_agent *a, struct mu_task_status *status)
{
    for (bool is_taken = true; is_taken;) {
        (void)snprintf(status->ip, sizeof(status->ip), "100.65%s.%u",
                       strrchr(a->info.ip, '.'), 2 + a->addresses++ % 253);
        is_taken = false;
        for (size_t i = 0; i < a->tasks.count && a->tasks.count < 253; i++) {
            is_taken |= strcmp(a->tasks.v[i].status.ip, status->ip) == 0;
        }
    }
}

static void run_task(struct fake_agent *a, uint64_t link, const struct mu_msg *run)
{
    struct mu_task_record r = {.info = mu_task_info_ref(run->tasks[0]),
                               .state = MU_TASK_RUNNING};
    r.status = (struct mu_task_status){.task_id = run->tasks[0]->id,
                                       .framework_id = run->frameworks[0].id,
                                       .agent_id = a->info.id,
                                       .source = MU_SOURCE_EXECUTOR};
    if (mu_pairs_get(&r.info->labels, MU_LABEL_MEMBER) != NULL) {
        give_address(a, &r.status);
    }
    report(a, link, &r);
    a->w->tasks++;
    if (a->w->is_forgetful) {
        mu_task_info_unref(r.info);
        return;
    }
    MU_VEC_PUSH(&a->tasks, r);
    if (a->frameworks.count == 0) {
        MU_VEC_PUSH_ZERO(&a->frameworks);
        mu_framework_info_copy(&a->frameworks.v[0], &run->frameworks[0]);
    }
}

/* Return false if the agent has no such task. */
static bool
end_task(struct fake_agent *a, uint64_t link, const struct mu_task_id *id, uint32_t state)
{
    for (size_t i = 0; i < a->tasks.count; i++) {
        struct mu_task_record *r = &a->tasks.v[i];
        if (strcmp(r->status.task_id.s, id->s) == 0) {
            r->state = state;
            report(a, link, r);
            mu_task_info_unref(r->info); /* the status owns no memory */
            *r = a->tasks.v[--a->tasks.count];
            a->w->tasks--;
            return true;
        }
    }
    return false;
}

static void send_usage(void *arg)
{
    struct fake_agent *a = arg;
    const struct mu_host *h = a->w->host;
    const struct mu_usage_sample sample = {h->wall_ms(h), 4000000, 5, 1};
    a->usage = NULL;
    if (!a->is_registered || h->now_ms(h) >= a->usage_until_ms) {
        return;
    }
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_USAGE);
    m.agent_id = a->info.id;
    for (size_t i = 0; i < a->tasks.count; i++) {
        const struct mu_task_status *s = &a->tasks.v[i].status;
        mu_msg_add_usage(&m, s->task_id.s, s->framework_id.s, &sample);
    }
    link_client_send(a->link, a->offered, &m);
    mu_msg_release(&m);
    a->usage = h->timer_start(h, USAGE_MS, send_usage, a);
}

static void on_message(void *arg, uint64_t link, const struct mu_msg *msg)
{
    struct fake_agent *a = arg;
    struct mu_msg pong;
    switch (msg->type) {
    case MU_MSG_REGISTERED:
    case MU_MSG_REREGISTERED:
        registered(a, msg);
        break;
    case MU_MSG_RUN_TASK:
        run_task(a, link, msg);
        break;
    case MU_MSG_KILL_TASK:
        (void)end_task(a, link, &msg->task_id, MU_TASK_KILLED);
        break;
    case MU_MSG_ACK_UPDATE:
        if (a->w->is_finishing && end_task(a, link, &msg->task_id, MU_TASK_FINISHED)) {
            printf("finished: %s\n", msg->task_id.s);
            (void)fflush(stdout);
        }
        break;
    case MU_MSG_WANT_USAGE:
        a->usage_until_ms = a->w->host->now_ms(a->w->host) + msg->heartbeat_ms;
        if (a->usage == NULL) {
            send_usage(a);
        }
        break;
    case MU_MSG_PING:
        mu_msg_init(&pong, MU_MSG_PONG);
        pong.abilities = a->info.abilities;
        link_client_send(a->link, link, &pong);
        mu_msg_release(&pong);
        break;
    default:
        break; /* the agents ignore the rest */
    }
}

static const struct link_client_events events = {on_up, on_down, on_message};

static void on_host_closed(void *arg)
{
    (void)arg; /* the loop now ends by itself */
}

static void on_failed(void *arg, const char *plugin, const struct mu_error *err)
{
    (void)arg;
    (void)plugin;
    fprintf(stderr, "%s\n", err->text);
}

static void on_stopped(void *arg)
{
    struct world *w = arg;
    if (++w->stopped == w->count) {
        rt_host_close(w->rt, on_host_closed, w);
    }
}

static void on_end(uv_signal_t *handle, int signum)
{
    struct world *w = handle->data;
    (void)signum;
    uv_close((uv_handle_t *)handle, NULL);
    w->is_ending = true;
    for (size_t i = 0; i < w->count; i++) {
        w->host->timer_cancel(w->host, w->agents[i].turn);
        host_timer_stop(w->host, &w->agents[i].spread);
        host_timer_stop(w->host, &w->agents[i].usage);
        link_client_stop(w->agents[i].link, on_stopped, w);
    }
}

static void make_agent(struct world *w, size_t i, size_t number)
{
    struct fake_agent *a = &w->agents[i];
    struct mu_error err;
    a->w = w;
    a->master = i % w->master_count;
    a->info.hostname = mu_xasprintf("host%zu", number);
    a->info.ip = mu_xasprintf("10.%zu.%zu.%zu", number >> 16 & 255, number >> 8 & 255,
                              number & 255);
    a->info.version = mu_xstrdup("bench");
    a->info.port = 5051;
    a->info.abilities = w->is_measuring ? MU_CAN_USAGE : 0;
    int rc = mu_resources_parse("cpus:16;mem:65536;disk:100000;ports:[31000-32000]", "*",
                                &a->info.resources, &err);
    MU_ASSERT(rc == 0);
    a->link = link_client_create(w->host, &events, a);
    link_client_count_tasks(a->link, on_attempt);
    link_client_set_master(a->link, w->masters[a->master]);
}

static void free_agent(struct fake_agent *a)
{
    link_client_destroy(a->link);
    mu_agent_info_release(&a->info);
    for (size_t i = 0; i < a->tasks.count; i++) {
        mu_task_info_unref(a->tasks.v[i].info); /* the status owns no memory */
    }
    free(a->tasks.v);
    for (size_t i = 0; i < a->frameworks.count; i++) {
        mu_framework_info_release(&a->frameworks.v[i]);
    }
    free(a->frameworks.v);
}

int main(int argc, char **argv)
{
    static struct world w;
    char *masters = NULL;
    unsigned first = 0;
    for (int i = 1; i < argc; i++) {
        unsigned count = 0;
        if (sscanf(argv[i], "--count=%u", &count) == 1 && count >= 1 && count <= 20000) {
            w.count = count;
        } else if (sscanf(argv[i], "--first=%u", &first) == 1) {
            continue;
        } else if (strncmp(argv[i], "--master=", 9) == 0) {
            masters = argv[i] + 9;
        } else if (strcmp(argv[i], "--forget") == 0) {
            w.is_forgetful = true;
        } else if (strcmp(argv[i], "--finish") == 0) {
            w.is_finishing = true;
        } else if (strcmp(argv[i], "--usage") == 0) {
            w.is_measuring = true;
        }
    }
    for (char *rest = masters, *one; (one = strsep(&rest, ",")) != NULL;) {
        if (w.master_count < MASTERS_MAX) {
            w.masters[w.master_count++] = one;
        }
    }
    if (w.count == 0 || w.master_count == 0) {
        fprintf(stderr,
                "usage: agents --count=N --master=HOST:PORT[,HOST:PORT...] [--first=N]  "
                "(count: 1 to 20000)\n");
        return 2;
    }
    MU_ASSERT(uv_loop_init(&w.loop) == 0);
    const struct rt_host_config config = {.loop = &w.loop,
                                          .log_level = MU_ERROR,
                                          .log_fd = STDERR_FILENO,
                                          .on_failed = on_failed};
    struct mu_error err;
    if (rt_host_open(&config, &w.rt, &err) < 0) {
        fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    w.host = rt_host_get(w.rt);
    w.since_ms = w.host->now_ms(w.host);
    uv_signal_init(&w.loop, &w.end);
    w.end.data = &w;
    uv_signal_start(&w.end, on_end, SIGTERM);
    w.agents = mu_xcalloc(w.count, sizeof(*w.agents));
    for (size_t i = 0; i < w.count; i++) {
        make_agent(&w, i, first + i);
    }
    uv_run(&w.loop, UV_RUN_DEFAULT);
    for (size_t i = 0; i < w.count; i++) {
        free_agent(&w.agents[i]);
    }
    free(w.agents);
    return uv_loop_close(&w.loop);
}
