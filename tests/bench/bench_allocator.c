/* Measures the processor time that the master needs to share resources. It runs the
 * allocator, and the whole state machine of the master, without sockets and disks.
 *
 *     bench_allocator [AGENTS [FRAMEWORKS]]
 *
 * The program prints one line per figure: a word, and a number in nanoseconds.
 *
 *   pass_empty   all agents are free, and each goes to a framework
 *   pass_refused all frameworks have refused all agents, and one revives its offers
 *   one_agent    one agent becomes free and is offered again
 *   placement    a framework launches a task on an offer and gets the rest of the agent
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/parse.h"
#include "base/vec.h"
#include "domain/message.h"
#include "master/machine/master.h"
#include "master/machine/offers/allocator/allocator.h"

#define ROLES 100
#define RESOURCES "cpus:16;mem:65536;disk:500000;ports:[31000-32000]"
#define TASK "cpus:0.1;mem:64"
#define MASTER_ID "22222222-2222-4222-8222-222222222222"

static uint64_t cpu_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static void parse(const char *text, struct mu_resources *out)
{
    int status = mu_resources_parse(text, "*", out, NULL);
    MU_ASSERT(status == 0);
}

/* ---- the allocator alone ---- */

struct bench_agent {
    struct alloc_agent alloc;
    struct alloc_seat *owner; /* NULL: the agent is free */
};

struct bench_framework {
    struct alloc_framework alloc;
    char id[32];
};

struct alone {
    struct allocator al;
    struct quantity_names names;
    struct mu_resources total;
    struct bench_agent *agents;
    struct bench_framework *frameworks;
    size_t agent_count, framework_count, given;
};

static const struct mu_resources *free_of(void *arg, struct alloc_agent *a)
{
    static const struct mu_resources none;
    const struct alone *b = arg;
    return mu_container_of(a, struct bench_agent, alloc)->owner != NULL ? &none
                                                                        : &b->total;
}

static void give(void *arg,
                 struct alloc_seat *to,
                 struct alloc_agent *a,
                 const struct mu_resources *r)
{
    struct alone *b = arg;
    mu_container_of(a, struct bench_agent, alloc)->owner = to;
    allocator_charge(&b->al, to, r, 1);
    b->given++;
}

static uint64_t run(struct alone *b, uint64_t now_ms)
{
    static const struct allocator_calls calls = {.free_of = free_of, .give = give};
    uint64_t before = cpu_ns();
    allocator_run(&b->al, now_ms, &calls, b);
    return cpu_ns() - before;
}

static void take_back(struct alone *b, struct bench_agent *a)
{
    allocator_charge(&b->al, a->owner, &b->total, -1);
    a->owner = NULL;
    allocator_touch(&b->al, &a->alloc);
}

static void alone_create(struct alone *b, size_t agents, size_t frameworks)
{
    *b = (struct alone){.agent_count = agents, .framework_count = frameworks};
    parse(RESOURCES, &b->total);
    allocator_init(&b->al, &b->names, 1000);
    b->agents = mu_xcalloc(agents, sizeof(*b->agents));
    b->frameworks = mu_xcalloc(frameworks, sizeof(*b->frameworks));
    for (size_t i = 0; i < agents; i++) {
        allocator_add_agent(&b->al, &b->agents[i].alloc, &b->total);
        allocator_activate_agent(&b->al, &b->agents[i].alloc, true);
    }
    for (size_t i = 0; i < frameworks; i++) {
        struct bench_framework *f = &b->frameworks[i];
        char role[64];
        const char *roles = role;
        (void)snprintf(f->id, sizeof(f->id), "f%zu", i);
        (void)snprintf(role, sizeof(role), "team-%zu/app", i % ROLES);
        allocator_add_framework(&b->al, &f->alloc, f->id, &roles, 1);
        allocator_activate_framework(&b->al, &f->alloc, true);
    }
}

static void alone_destroy(struct alone *b)
{
    for (size_t i = 0; i < b->agent_count; i++) {
        if (b->agents[i].owner != NULL) {
            take_back(b, &b->agents[i]);
        }
        allocator_remove_agent(&b->al, &b->agents[i].alloc);
    }
    for (size_t i = 0; i < b->framework_count; i++) {
        allocator_remove_framework(&b->al, &b->frameworks[i].alloc);
    }
    allocator_release(&b->al);
    quantity_names_release(&b->names);
    mu_resources_release(&b->total);
    free(b->agents);
    free(b->frameworks);
}

static void measure_passes(size_t agents, size_t frameworks)
{
    struct alone b;
    alone_create(&b, agents, frameworks);
    printf("pass_empty %" PRIu64 "\n", run(&b, 0));
    MU_ASSERT(b.given == agents);

    enum { ROUNDS = 10000 };
    uint64_t spent = 0;
    for (size_t i = 0; i < ROUNDS; i++) {
        take_back(&b, &b.agents[i * 7 % agents]);
        spent += run(&b, 0);
    }
    printf("one_agent %" PRIu64 "\n", spent / ROUNDS);

    for (size_t i = 0; i < agents; i++) {
        for (size_t k = 0; k < frameworks; k++) {
            struct alloc_seat *s = allocator_seat(&b.al, &b.frameworks[k].alloc, NULL);
            allocator_refuse(&b.al, s, &b.agents[i].alloc, &b.total, 1000000);
        }
        take_back(&b, &b.agents[i]);
    }
    b.given = 0;
    (void)run(&b, 0);
    MU_ASSERT(b.given == 0);
    allocator_revive(&b.al, &b.frameworks[frameworks / 2].alloc, NULL);
    printf("pass_refused %" PRIu64 "\n", run(&b, 0));
    MU_ASSERT(b.given == agents);
    alone_destroy(&b);
}

/* ---- the whole master ---- */

struct machine {
    struct master *m;
    struct mu_now now;
    MU_VEC(uint64_t) commits; /* tokens */
    struct {
        struct offered {
            uint64_t link;
            struct mu_offer offer;
        } * v;
        size_t count, cap;
    } offers;
    uint64_t spent_ns;
};

static void step(struct machine *b, struct master_event *ev)
{
    struct master_effects fx = {0};
    ev->now = b->now;
    uint64_t before = cpu_ns();
    master_step(b->m, ev, &fx);
    b->spent_ns += cpu_ns() - before;
    for (size_t i = 0; i < fx.count; i++) {
        const struct master_effect *e = &fx.v[i];
        if (e->type == MASTER_FX_COMMIT) {
            MU_VEC_PUSH(&b->commits, e->token);
        }
        for (size_t k = 0; e->type == MASTER_FX_SEND && k < e->msg.offer_count; k++) {
            struct offered o = {.link = e->link};
            mu_offer_copy(&o.offer, &e->msg.offers[k]);
            MU_VEC_PUSH(&b->offers, o);
        }
    }
    master_effects_release(&fx);
    free(fx.v);
}

static void send(struct machine *b, uint64_t link, struct mu_msg *msg)
{
    struct master_event ev = {.type = MASTER_EV_MESSAGE, .link = link, .msg = msg};
    step(b, &ev);
    mu_msg_release(msg);
    for (size_t i = 0; i < b->commits.count; i++) {
        struct master_event done = {.type = MASTER_EV_COMMITTED,
                                    .token = b->commits.v[i]};
        step(b, &done);
    }
    MU_VEC_CLEAR(&b->commits);
}

static void register_agent(struct machine *b, size_t i)
{
    struct mu_agent_info info = {.port = 5051};
    info.hostname = mu_xasprintf("host-%05zu.example.net", i);
    info.ip = mu_xasprintf("10.%zu.%zu.%zu", i >> 16 & 255, i >> 8 & 255, i & 255);
    info.version = mu_xstrdup("0.1.0");
    parse(RESOURCES, &info.resources);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_REGISTER);
    mu_msg_set_agent(&msg, &info);
    mu_agent_info_release(&info);
    send(b, 1 + i, &msg);
}

static void subscribe(struct machine *b, uint64_t link)
{
    static char name[] = "bench", user[] = "root", role[] = "*";
    const struct mu_framework_info info = {
        .name = name, .user = user, .role = role, .failover_timeout_ms = 1000000};
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SUBSCRIBE);
    mu_msg_set_framework(&msg, &info);
    send(b, link, &msg);
}

static void launch(struct machine *b, const struct offered *o, size_t number)
{
    static char command[] = "true";
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_ACCEPT);
    mu_msg_add_offer_id(&msg, &o->offer.id);
    struct mu_task_info *t = mu_task_info_create();
    (void)snprintf(t->id.s, sizeof(t->id.s), "task-%zu", number);
    t->framework_id = o->offer.framework_id;
    t->agent_id = o->offer.agent_id;
    t->command.value = mu_xstrdup(command);
    parse(TASK, &t->resources);
    mu_msg_add_task(&msg, t);
    mu_task_info_unref(t);
    send(b, o->link, &msg);
}

static void measure_placements(size_t agents, size_t frameworks)
{
    struct master_config cfg = {.hostname = "master",
                                .ip = "10.0.0.1",
                                .version = "0.1.0",
                                .port = 5050,
                                .seed = 7,
                                .agent_ping_timeout_ms = 15000,
                                .max_agent_ping_timeouts = 5,
                                .agent_reregister_timeout_ms = 600000,
                                .allocation_interval_ms = 1000,
                                .framework_heartbeat_ms = 15000,
                                .registry_gc_interval_ms = 900000,
                                .registry_max_agent_age_ms = 1000000000,
                                .registry_max_agent_count = 102400,
                                .max_completed_frameworks = 50,
                                .max_completed_tasks = 1000};
    (void)snprintf(cfg.id.s, sizeof(cfg.id.s), MASTER_ID);
    struct machine b = {.m = master_create(&cfg), .now = {1000, 1000}};
    struct master_event elected = {.type = MASTER_EV_ELECTED, .epoch = 1};
    step(&b, &elected);
    struct master_event recovered = {.type = MASTER_EV_RECOVERED};
    step(&b, &recovered);
    for (size_t i = 0; i < frameworks; i++) {
        subscribe(&b, agents + 1 + i);
    }
    for (size_t i = 0; i < agents; i++) {
        register_agent(&b, i);
    }
    enum { LAUNCHES = 100000 };
    b.spent_ns = 0;
    size_t i = 0;
    for (; i < LAUNCHES && i < b.offers.count; i++) {
        launch(&b, &b.offers.v[i], i);
    }
    printf("placement %" PRIu64 "\n", b.spent_ns / (i > 0 ? i : 1));
    for (i = 0; i < b.offers.count; i++) {
        mu_offer_release(&b.offers.v[i].offer);
    }
    MU_VEC_RELEASE(&b.offers);
    MU_VEC_RELEASE(&b.commits);
    master_destroy(b.m);
}

static size_t argument(int argc, char **argv, int i, size_t fallback)
{
    uint64_t v = fallback;
    if (i < argc && (mu_parse_u64(argv[i], &v, NULL) < 0 || v == 0 || v > 100000)) {
        (void)fprintf(stderr, "usage: bench_allocator [AGENTS [FRAMEWORKS]]\n");
        exit(1);
    }
    return (size_t)v;
}

int main(int argc, char **argv)
{
    size_t agents = argument(argc, argv, 1, 10000);
    size_t frameworks = argument(argc, argv, 2, 1000);
    measure_placements(agents, frameworks);
    measure_passes(agents, frameworks);
    return 0;
}
