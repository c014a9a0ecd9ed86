/* An election to copy from: --election=skeleton. It elects its own process, so it is only
 * for one master. <muster/kind/election.h> says what an election must do.
 *
 * No event may be sent inside a method. So the methods only store what the core wants,
 * and on_turn() reports the consequences. A real election asks its back end in the
 * methods, and calls on_turn() when the back end answers. */
#include <errno.h>
#include <stdlib.h>

#include <muster/kind/election.h>
#include <muster/plugin.h>
#include <muster/task.h>

struct withdrawal {
    struct withdrawal *next;
    mu_cb cb;
    void *arg;
};

struct election {
    const struct mu_host *host;
    const struct mu_election_events *events;
    void *arg;
    struct mu_member self;
    char *id, *hostname, *ip, *version; /* the strings of self */
    bool is_candidate, is_detecting;    /* what the core wants */
    bool is_leader, is_reported;        /* what the events have said */
    uint64_t epoch;
    struct withdrawal *withdrawals;
    struct mu_timer *turn;
};

static void on_turn(void *arg)
{
    struct election *e = arg;
    struct withdrawal *w = e->withdrawals;
    e->turn = NULL;
    e->withdrawals = NULL;
    if (w != NULL && e->is_leader) {
        e->is_leader = false;
        e->events->lost(e->arg, "withdrawn");
    }
    if (e->is_reported && !e->is_leader) {
        e->is_reported = false;
        e->events->leader(e->arg, NULL);
    }
    if (w == NULL && e->is_candidate && !e->is_leader) {
        /* Each leadership needs a higher epoch, also after a restart. A real election
         * takes it from its back end, because a clock can be set back. */
        uint64_t now = (uint64_t)e->host->wall_ms(e->host);
        e->epoch = now > e->epoch ? now : e->epoch + 1;
        e->is_leader = true;
        e->events->elected(e->arg, e->epoch);
    }
    if (e->is_detecting && e->is_leader && !e->is_reported) {
        e->is_reported = true;
        e->events->leader(e->arg, &e->self);
    }
    if (w != NULL && e->is_candidate && e->turn == NULL) {
        e->turn = e->host->timer_start(e->host, 0, on_turn, e); /* the next candidacy */
    }
    /* The last callback may be that of stop, so e must not be used any more. */
    while (w != NULL) {
        struct withdrawal done = *w;
        free(w);
        w = done.next;
        done.cb(done.arg);
    }
}

static void ask_for_turn(struct election *e)
{
    if (e->turn == NULL) {
        e->turn = e->host->timer_start(e->host, 0, on_turn, e);
    }
}

static void
election_listen(void *instance, const struct mu_election_events *events, void *arg)
{
    struct election *e = instance;
    e->events = events;
    e->arg = arg;
}

static int
election_contend(void *instance, const struct mu_member *self, struct mu_error *err)
{
    struct election *e = instance;
    if (e->is_candidate) {
        return mu_fail(err, -EALREADY, "this master is a candidate already");
    }
    /* The strings of self are valid during this call only. */
    mu_text_set(&e->id, self->id);
    mu_text_set(&e->hostname, self->hostname);
    mu_text_set(&e->ip, self->ip);
    mu_text_set(&e->version, self->version);
    e->self = (struct mu_member){.struct_size = sizeof(e->self),
                                 .id = e->id,
                                 .hostname = e->hostname,
                                 .ip = e->ip,
                                 .port = self->port,
                                 .app_port = self->app_port,
                                 .version = e->version};
    e->is_candidate = true;
    ask_for_turn(e);
    return 0;
}

/* This is also the method `stop`: once it has withdrawn, this election does nothing. */
static void election_withdraw(void *instance, mu_cb cb, void *arg)
{
    struct election *e = instance;
    struct withdrawal **last = &e->withdrawals;
    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = malloc(sizeof(**last));
    if (*last == NULL) {
        abort(); /* as Muster does without memory */
    }
    **last = (struct withdrawal){.cb = cb, .arg = arg};
    e->is_candidate = false;
    ask_for_turn(e);
}

static int election_detect(void *instance, struct mu_error *err)
{
    struct election *e = instance;
    (void)err;
    e->is_detecting = true;
    ask_for_turn(e);
    return 0;
}

static int election_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    struct election *e = calloc(1, sizeof(*e));
    (void)values;
    if (e == NULL) {
        return mu_fail(err, -ENOMEM, "out of memory");
    }
    e->host = host;
    *out_instance = e;
    return 0;
}

/* A real election connects to its back end here. */
static int election_start(void *instance, struct mu_error *err)
{
    (void)instance;
    (void)err;
    return 0;
}

static void election_destroy(void *instance)
{
    struct election *e = instance;
    mu_text_set(&e->id, NULL);
    mu_text_set(&e->hostname, NULL);
    mu_text_set(&e->ip, NULL);
    mu_text_set(&e->version, NULL);
    free(e);
}

static const struct mu_election_ops election_ops = {
    .struct_size = sizeof(struct mu_election_ops),
    .listen = election_listen,
    .contend = election_contend,
    .withdraw = election_withdraw,
    .detect = election_detect,
};

MU_PLUGIN_DEFINE(election_skeleton) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_ELECTION,
    .name = "skeleton",
    .version = "1",
    .summary = "template of an election: elects its own process",
    .ops = &election_ops,
    .create = election_create,
    .start = election_start,
    .stop = election_withdraw,
    .destroy = election_destroy,
    .traits = MU_TRAIT_ALONE, /* remove this when several masters can take part */
};
