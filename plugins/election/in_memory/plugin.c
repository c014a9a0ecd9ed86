/* The election for a single process, used by `muster local`, tests and the simulator. The
 * process is the only candidate. It is elected in the next iteration of the event loop
 * after it calls contend(). Several instances of this plugin do not see each other.
 *
 * The methods only store what the core wants, and start a timer. Only on_turn() emits
 * events, in this order: lost, leader(none), the callbacks of withdraw, elected,
 * leader(self), the members. The plugin uses only the timers of the host, so it also runs
 * with virtual time.
 *
 * The epoch must grow with every leadership, also after a restart, but this plugin stores
 * nothing on a disk. So the epoch is the wall clock in milliseconds. If the clock has not
 * advanced since the last epoch, the new epoch is the last epoch plus one. If the clock
 * is set back between two runs of the process, the epoch is too low. A durable registry
 * then refuses the new leader, and the core calls raise_epoch(). */
#include <muster/kind/election.h>
#include <muster/plugin.h>

#include <errno.h>

#include "kit/no_work.h"
#include "peers/member.h"

/* Higher epochs are not times. They come from the election zk. */
#define CLOCK_EPOCH_MAX (UINT64_C(1) << 62)

enum eim_stand { EIM_IDLE, EIM_STANDING, EIM_LEADING };

struct eim_withdrawal {
    struct eim_withdrawal *next;
    mu_cb cb;
    void *arg;
};

struct eim {
    const struct mu_host *host;
    const struct mu_election_events *events;
    void *arg;
    struct mu_member self; /* owns its strings */
    enum eim_stand stand;
    uint64_t epoch; /* of the last leadership */
    /* The leadership has ended, and the event `lost` was not sent yet. */
    bool owes_lost;
    bool is_detecting;
    bool leader_was_told;     /* the last `leader` event named self */
    mu_members_cb members_cb; /* NULL: the core does not watch the members */
    void *members_arg;
    bool owes_members; /* the members have changed, and members_cb was not called yet */
    struct eim_withdrawal *withdrawals, **withdrawals_end;
    struct mu_timer *turn; /* calls on_turn(); NULL: no call is pending */
    bool is_stopping;
    mu_cb stopped_cb;
    void *stopped_arg;
};

static void tell_leader(struct eim *e, bool is_self)
{
    if (e->is_detecting && e->leader_was_told != is_self) {
        e->leader_was_told = is_self;
        e->events->leader(e->arg, is_self ? &e->self : NULL);
    }
}

static void become_leader(struct eim *e)
{
    int64_t wall_ms = e->host->wall_ms(e->host);
    uint64_t now = wall_ms > 0 ? (uint64_t)wall_ms : 0;
    e->epoch = now > e->epoch ? now : e->epoch + 1;
    e->stand = EIM_LEADING;
    e->events->elected(e->arg, e->epoch);
}

static void tell_members(struct eim *e)
{
    const struct mu_member *const self = &e->self;
    if (e->members_cb != NULL && e->owes_members) {
        e->owes_members = false;
        e->members_cb(e->members_arg, &self, e->stand != EIM_IDLE ? 1 : 0);
    }
}

/* The core may call any method inside an event. Such a call takes effect in the next call
 * of on_turn(). */
static void on_turn(void *arg)
{
    struct eim *e = arg;
    e->turn = NULL;
    bool is_standing = e->stand == EIM_STANDING;
    bool is_stopping = e->is_stopping;
    struct eim_withdrawal *w = e->withdrawals;
    e->withdrawals = NULL;
    e->withdrawals_end = &e->withdrawals;

    if (e->owes_lost) {
        e->owes_lost = false;
        e->events->lost(e->arg, is_stopping ? "the election is stopping" : "withdrawn");
        tell_leader(e, false);
    }
    while (w != NULL) {
        struct eim_withdrawal done = *w;
        free(w);
        w = done.next;
        done.cb(done.arg);
    }
    if (is_standing && e->stand == EIM_STANDING) {
        become_leader(e);
    }
    if (e->stand == EIM_LEADING) {
        tell_leader(e, true);
    }
    tell_members(e);
    if (is_stopping) {
        mu_cb cb = e->stopped_cb;
        void *cb_arg = e->stopped_arg;
        cb(cb_arg);
    }
}

static void arm(struct eim *e)
{
    if (e->turn == NULL) {
        e->turn = e->host->timer_start(e->host, 0, on_turn, e);
    }
}

static void step_down(struct eim *e)
{
    e->owes_lost = e->owes_lost || e->stand == EIM_LEADING;
    e->owes_members = e->owes_members || e->stand != EIM_IDLE;
    e->stand = EIM_IDLE;
    arm(e);
}

static void eim_listen(void *instance, const struct mu_election_events *events, void *arg)
{
    struct eim *e = instance;
    e->events = events;
    e->arg = arg;
}

static int eim_contend(void *instance, const struct mu_member *self, struct mu_error *err)
{
    struct eim *e = instance;
    if (e->is_stopping) {
        return mu_fail(err, -ECANCELED, "election in_memory: stopping");
    }
    if (e->stand != EIM_IDLE) {
        return mu_fail(err, -EALREADY,
                       "election in_memory: already standing for election");
    }
    plug_member_release(&e->self);
    plug_member_copy(&e->self, self);
    e->stand = EIM_STANDING;
    e->owes_members = true;
    arm(e);
    return 0;
}

static void eim_withdraw(void *instance, mu_cb cb, void *arg)
{
    struct eim *e = instance;
    struct eim_withdrawal *w = plug_alloc(sizeof(*w));
    *w = (struct eim_withdrawal){.cb = cb, .arg = arg};
    *e->withdrawals_end = w;
    e->withdrawals_end = &w->next;
    step_down(e);
}

static int eim_detect(void *instance, struct mu_error *err)
{
    (void)err; /* cannot fail */
    struct eim *e = instance;
    e->is_detecting = true;
    arm(e);
    return 0;
}

static int
eim_watch_members(void *instance, mu_members_cb cb, void *arg, struct mu_error *err)
{
    (void)err; /* cannot fail */
    struct eim *e = instance;
    e->members_cb = cb;
    e->members_arg = arg;
    e->owes_members = true;
    arm(e);
    return 0;
}

static int eim_create(const struct mu_host *host,
                      const struct mu_flags *values,
                      void **out_instance,
                      struct mu_error *err)
{
    (void)values; /* this plugin has no flags */
    (void)err;
    struct eim *e = plug_alloc(sizeof(*e));
    e->host = host;
    e->withdrawals_end = &e->withdrawals;
    *out_instance = e;
    return 0;
}

static void eim_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct eim *e = instance;
    e->is_stopping = true;
    e->stopped_cb = stopped_cb;
    e->stopped_arg = arg;
    step_down(e);
}

static void eim_destroy(void *instance)
{
    struct eim *e = instance;
    if (e == NULL) {
        return;
    }
    plug_member_release(&e->self);
    free(e);
}

static int eim_raise_epoch(void *instance, uint64_t epoch, struct mu_error *err)
{
    struct eim *e = instance;
    /* Masters that ZooKeeper elects may still use this registry. This plugin knows
     * nothing of them, so it must not depose them. */
    if (epoch >= CLOCK_EPOCH_MAX) {
        return mu_fail(
            err, MU_E_INVALID,
            "the registry belongs to masters that ZooKeeper elects: start this "
            "master with --zk and --election=zk");
    }
    e->epoch = epoch > e->epoch ? epoch : e->epoch;
    return 0;
}

static const struct mu_election_ops eim_ops = {
    .struct_size = sizeof(struct mu_election_ops),
    .listen = eim_listen,
    .contend = eim_contend,
    .withdraw = eim_withdraw,
    .detect = eim_detect,
    .watch_members = eim_watch_members,
    .raise_epoch = eim_raise_epoch,
};

MU_PLUGIN_DEFINE(election_in_memory) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_ELECTION,
    .name = "in_memory",
    .version = MU_PLUGIN_VERSION,
    .summary = "elects this process at once; for one machine and for tests",
    .ops = &eim_ops,
    .create = eim_create,
    .start = plug_start_nothing,
    .stop = eim_stop,
    .destroy = eim_destroy,
    .traits = MU_TRAIT_ALONE,
};
