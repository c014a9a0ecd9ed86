/* Random operations on an election (sequences.h). Three processes stand for election,
 * withdraw, are frozen and killed, and lose their server.
 *
 * The model has three rules. No two leases run at once, which the test checks all the
 * time. When things have settled, one of the running candidates leads, and all running
 * processes name it. Each such leadership has a higher epoch than the one before. */
#include <inttypes.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include <muster/kind/election.h>

#include "base/alloc.h"
#include "contract/containers.h"
#include "contract/report.h"
#include "contract/sequences.h"
#include "contract/suites.h"

/* A fault of the leader costs a whole lease, so a sequence has few. */
enum { MASTERS = 3, TURN_MS = 5, SLOW_FAULTS_MAX = 2 };

struct master {
    /* The test writes these. */
    char name;
    pid_t pid;
    int fd, number; /* its id; each process has a new one */
    bool is_frozen;
    atomic_bool wants_to_stand;
    /* The master's process writes these. */
    atomic_bool stands;
    atomic_int leader; /* the number of the leader that it knows; 0: none */
    _Atomic uint64_t epoch, lease_end_ms; /* 0: it does not lead */
};

static struct master *masters;
static const struct mu_election_ops *election;
static int slow_faults;

/* ---- the process of a master ---- */

static void publish_lease(struct master *self)
{
    self->lease_end_ms = self->epoch == 0             ? 0
                         : election->lease_ms != NULL ? election->lease_ms(kit.instance)
                                                      : UINT64_MAX;
}

static void on_elected(void *arg, uint64_t epoch)
{
    struct master *self = arg;
    trace("%c: event elected, epoch %" PRIu64, self->name, epoch);
    require_rule(self->epoch == 0 && self->stands,
                 "Only a candidate that does not lead gets the event elected.",
                 "%c has got it.", self->name);
    self->epoch = epoch;
    publish_lease(self);
}

static void on_lost(void *arg, const char *why)
{
    struct master *self = arg;
    self->lease_end_ms = self->epoch = 0;
    trace("%c: event lost: %s", self->name, why);
}

static void on_leader(void *arg, const struct mu_member *leader)
{
    struct master *self = arg;
    int number = 0;
    self->leader = leader != NULL && sscanf(leader->id, "m%d", &number) == 1 ? number : 0;
}

static void on_withdrawn(void *arg)
{
    struct master *self = arg;
    trace("%c: withdraw has ended", self->name);
    self->stands = false;
}

_Noreturn static void be_master(struct master *self)
{
    static const struct mu_election_events events = {on_elected, on_lost, on_leader};
    struct mu_error err;
    char id[16];
    snprintf(id, sizeof(id), "m%d", self->number);
    const struct mu_member member = {.struct_size = sizeof(member),
                                     .id = id,
                                     .hostname = "host.example",
                                     .ip = "127.1.2.3",
                                     .port = 5050u + (uint32_t)self->number,
                                     .version = "0.1"};
    kit_host_open(&kit);
    kit_create(&kit);
    election->listen(kit.instance, &events, self);
    kit_start(&kit);
    assert_true(election->detect(kit.instance, &err) >= 0);
    /* A frozen process makes no progress, so the test's process has the time limits. */
    kit.limit_ms = UINT32_MAX;
    for (bool is_withdrawing = false;; kit_sleep(&kit, TURN_MS)) {
        is_withdrawing &= self->stands;
        if (self->wants_to_stand && !self->stands) {
            self->stands = true;
            trace("%c: contend(id %s)", self->name, id);
            int rc = election->contend(kit.instance, &member, &err);
            require(rc >= 0, "contend has returned %s.", status_text(rc, err.text));
        } else if (!self->wants_to_stand && self->stands && !is_withdrawing) {
            is_withdrawing = true;
            /* The core stops acting as the leader before it withdraws. */
            self->lease_end_ms = 0;
            trace("%c: withdraw()", self->name);
            election->withdraw(kit.instance, on_withdrawn, self);
        }
        if (!is_withdrawing) {
            publish_lease(self);
        }
    }
}

/* ---- the test's process ---- */

static void start_master(struct master *x, bool wants_to_stand)
{
    static int serial;
    int fd;
    *x = (struct master){.name = (char)('A' + (x - masters)),
                         .number = ++serial,
                         .wants_to_stand = wants_to_stand};
    pid_t pid = helper_start(&fd);
    if (pid == 0) {
        be_master(x);
    }
    x->pid = pid;
    x->fd = fd;
}

static void check_leases(void)
{
    for (struct master *a = masters; a < masters + MASTERS; a++) {
        for (const struct master *b = a + 1; b < masters + MASTERS; b++) {
            uint64_t epoch = a->epoch, first = a->lease_end_ms, second = b->lease_end_ms;
            uv_update_time(kit.th->loop);
            uint64_t now_ms = kit.host->now_ms(kit.host);
            /* The first one may have given up between the two reads. */
            require_rule(
                first <= now_ms || second <= now_ms || a->lease_end_ms == 0 ||
                    a->epoch != epoch,
                "Until the time that lease_ms returns, no other master is elected.",
                "%c and %c lead at once.", a->name, b->name);
        }
        int status = 0;
        if (waitpid(a->pid, &status, WNOHANG) == a->pid &&
            report->outcome == OUTCOME_NONE) {
            runner_explain_end(status);
        }
    }
    sequence_follow_outcome();
}

static void watch(uint64_t ms)
{
    for (uint64_t end_ms = kit.host->now_ms(kit.host) + ms;
         kit.host->now_ms(kit.host) < end_ms;) {
        kit_sleep(&kit, 1);
        check_leases();
    }
}

/* Returns what is not settled yet, or NULL. */
static const char *find_unsettled(const struct master **out_leader)
{
    size_t candidates = 0, leaders = 0;
    for (const struct master *x = masters; x < masters + MASTERS; x++) {
        if (!x->is_frozen && x->stands != x->wants_to_stand) {
            return "a withdrawal has no callback";
        }
        candidates += !x->is_frozen && x->stands;
        if (!x->is_frozen && x->epoch != 0) {
            leaders++;
            *out_leader = x;
        }
    }
    if (leaders != (candidates > 0)) {
        return leaders == 0 ? "no candidate leads"
                            : "a master that does not lead has not got the event lost";
    }
    for (const struct master *x = masters; leaders > 0 && x < masters + MASTERS; x++) {
        if (!x->is_frozen && x->leader != (*out_leader)->number) {
            return "the event leader has not named the leader";
        }
    }
    /* A leader that has just been thawed may not know yet that it has lost. */
    return leaders > 0 && (*out_leader)->lease_end_ms <= kit.host->now_ms(kit.host)
               ? "the leader has no lease"
               : NULL;
}

static void settle(void)
{
    static uint64_t last_epoch;
    static int last_number;
    uint64_t end_ms = kit.host->now_ms(kit.host) + kit.lease_ms + kit.limit_ms;
    const struct master *leader = NULL;
    for (const char *why; (why = find_unsettled(&leader)) != NULL; leader = NULL) {
        require(kit.host->now_ms(kit.host) < end_ms,
                "After the time of lease= and timeout=, %s.", why);
        watch(TURN_MS);
    }
    uint64_t epoch = leader != NULL ? leader->epoch : 0;
    if (epoch != 0) {
        require_rule(epoch > last_epoch ||
                         (epoch == last_epoch && leader->number == last_number),
                     "Each new leadership has a higher epoch than all earlier ones, on "
                     "any master.",
                     "%c leads with the epoch %" PRIu64 ", after %" PRIu64 ".",
                     leader->name, epoch, last_epoch);
        last_epoch = epoch;
        last_number = leader->number;
    }
}

static void set_frozen(struct master *x, bool is_frozen)
{
    trace("%c is %s", x->name, is_frozen ? "frozen with SIGSTOP" : "thawed");
    x->is_frozen = is_frozen;
    assert_int_equal(kill(x->pid, is_frozen ? SIGSTOP : SIGCONT), 0);
}

static void step(struct mu_prng *dice)
{
    struct master *x = &masters[mu_prng_below(dice, MASTERS)];
    uint64_t choice = mu_prng_below(dice, 8);
    bool may_fail = !x->stands || slow_faults < SLOW_FAULTS_MAX;
    if (x->is_frozen) {
        set_frozen(x, false);
    } else if (choice == 0 && may_fail) {
        slow_faults += x->stands;
        set_frozen(x, true);
    } else if (choice == 1 && may_fail) {
        slow_faults += x->stands;
        trace("%c is killed with SIGKILL, and starts again", x->name);
        (void)helper_kill(x->pid, x->fd, 0);
        start_master(x, true);
    } else if (choice == 2 && kit.pause != NULL) {
        server_pause();
        watch(mu_prng_below(dice, 2000));
        server_resume();
    } else {
        x->wants_to_stand = !x->wants_to_stand;
    }
    if (mu_prng_below(dice, 2) == 0) {
        settle();
    } else {
        watch(mu_prng_below(dice, 30));
    }
}

static void random_operations_match_the_model(void **state)
{
    (void)state;
    if ((kit.plugin->traits & MU_TRAIT_ALONE) != 0) {
        report_unclaimed(GAP_RIVALS);
    }
    if (kit.is_virtual) {
        report_skip("a frozen leader (leave out 'virtual')");
    }
    election = kit.plugin->ops;
    masters = sequence_share(MASTERS * sizeof(*masters));
    kit_host_open(&kit);
    for (size_t i = 0; i < MASTERS; i++) {
        start_master(&masters[i], i > 0);
    }
    settle();
    for (size_t i = 0; i < sequence.count; i++) {
        struct mu_prng dice;
        mu_prng_seed(&dice, sequence.steps[i]);
        step(&dice);
    }
    for (struct master *x = masters; x < masters + MASTERS; x++) {
        if (x->is_frozen) {
            set_frozen(x, false);
        }
    }
    settle();
    _exit(0); /* the masters end with this process, and other tests check the stop */
}

void election_model_suite(void)
{
    const struct contract_test tests[] = {
        RANDOM_TEST(random_operations_match_the_model,
                    "When faults are over, one of the running candidates leads, and each "
                    "master knows it.",
                    16),
    };
    runner_run(tests, MU_COUNT_OF(tests));
}
