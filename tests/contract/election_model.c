/* Random operations on an election (sequences.h). Three processes stand for election,
 * withdraw, stop, are frozen and killed, and lose their server, together or alone.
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
#include "contract/http_faults.h"
#include "contract/report.h"
#include "contract/sequences.h"
#include "contract/suites.h"

/* A fault of the leader costs a whole lease, so a sequence has few. */
enum { MASTERS = 3, TURN_MS = 5, SLOW_FAULTS_MAX = 2 };
enum line {
    LINE_GOOD,
    LINE_FLAKY,
    LINE_SLOW,
    LINE_CUT
}; /* between a master and its server */

#define RULE_EPOCH                                                                       \
    "Each new leadership has a higher epoch than all earlier ones, on any master."

struct master {
    /* The test writes these. */
    char name;
    pid_t pid;
    int fd;
    bool is_frozen;
    atomic_bool wants_to_stand, wants_to_restart;
    _Atomic enum line line;
    /* The master's process writes these. */
    atomic_int number; /* its id; each instance has a new one */
    atomic_bool stands, uses_http;
    atomic_int leader; /* the number of the leader that it knows; 0: none */
    _Atomic uint64_t epoch, lease_end_ms; /* 0: it does not lead */
};

static struct model {
    struct master masters[MASTERS];
    atomic_int instances;
    _Atomic uint64_t highest_epoch;
} * m;
static struct master *masters;
static const struct mu_election_ops *election;
static int slow_faults;

static uint64_t fresh_now_ms(void)
{
    uv_update_time(kit.th->loop);
    return kit.host->now_ms(kit.host);
}

/* ---- the process of a master ---- */

static struct master *own;
static struct mu_prng line_dice;

/* All fields of a member follow from its number. */
struct description {
    char id[48], hostname[96], ip[16], version[16];
    struct mu_member member;
};

static void describe(struct description *d, int number)
{
    snprintf(d->id, sizeof(d->id), "00000000-0000-4000-8000-%012d", number);
    snprintf(d->hostname, sizeof(d->hostname), "%063d.example", number);
    snprintf(d->ip, sizeof(d->ip), "127.100.200.%u", 100 + (unsigned)number % 100);
    snprintf(d->version, sizeof(d->version), "0.1.%u", (unsigned)number % 1000);
    d->member = (struct mu_member){.struct_size = sizeof(d->member),
                                   .id = d->id,
                                   .hostname = d->hostname,
                                   .ip = d->ip,
                                   .port = 40000 + (uint32_t)number,
                                   .app_port = 50000 + (uint32_t)number,
                                   .version = d->version};
}

static enum http_fault choose_fault(void)
{
    own->uses_http = true;
    switch (own->line) {
    case LINE_GOOD:
        break;
    case LINE_FLAKY:
        return (enum http_fault)mu_prng_below(&line_dice, HTTP_RESPONSE_SLOW + 1);
    case LINE_SLOW:
        return HTTP_RESPONSE_SLOW;
    case LINE_CUT:
        return (enum http_fault)mu_prng_range(&line_dice, HTTP_REFUSED,
                                              HTTP_REQUEST_LATE);
    }
    return HTTP_INTACT;
}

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
    uint64_t highest = m->highest_epoch;
    self->epoch = epoch;
    publish_lease(self);
    /* The event may be late, because this process was frozen. Then its lease is over. */
    if (self->lease_end_ms > fresh_now_ms()) {
        require_rule(epoch > highest, RULE_EPOCH,
                     "%c leads with the epoch %" PRIu64 ", after %" PRIu64 ".",
                     self->name, epoch, highest);
        (void)atomic_compare_exchange_strong(&m->highest_epoch, &highest, epoch);
    }
}

static void on_lost(void *arg, const char *why)
{
    struct master *self = arg;
    trace("%c: event lost: %s", self->name, why);
    require_rule(self->epoch != 0, "Only a leader gets the event lost.",
                 "%c does not lead.", self->name);
    self->lease_end_ms = self->epoch = 0;
}

static void on_leader(void *arg, const struct mu_member *leader)
{
    struct master *self = arg;
    int number = 0;
    if (leader != NULL) {
        struct description d;
        (void)sscanf(leader->id, "00000000-0000-4000-8000-%d", &number);
        describe(&d, number);
        const struct mu_member *w = &d.member;
        require_rule(
            strcmp(leader->id, w->id) == 0 && strcmp(leader->ip, w->ip) == 0 &&
                strcmp(leader->hostname, w->hostname) == 0 &&
                strcmp(leader->version, w->version) == 0 && leader->port == w->port &&
                leader->app_port == w->app_port &&
                leader->struct_size > offsetof(struct mu_member, version),
            "The event leader has a copy of all that the leader gave to contend.",
            "%c has got the id %s, the hostname %s, the ip %s, the version %s, "
            "the ports %u and %u, and the struct_size %u.",
            self->name, leader->id, leader->hostname, leader->ip, leader->version,
            leader->port, leader->app_port, leader->struct_size);
    }
    require_rule(number == 0 || number != self->leader,
                 "The event leader reports only changes.",
                 "%c has got the same leader twice.", self->name);
    self->leader = number;
}

static void on_withdrawn(void *arg)
{
    struct master *self = arg;
    trace("%c: withdraw has ended", self->name);
    require_rule(self->epoch == 0,
                 "A leader that withdraws gets the event lost before the callback.",
                 "%c still leads.", self->name);
    self->stands = false;
}

static void contend(struct master *self)
{
    static struct description d;
    struct mu_error err;
    describe(&d, self->number);
    self->stands = true;
    trace("%c: contend(id %s)", self->name, d.id);
    int rc = election->contend(kit.instance, &d.member, &err);
    require(rc >= 0, "contend has returned %s.", status_text(rc, err.text));
    describe(&d, 0); /* the plugin must have its own copy */
}

static void run_instance(struct master *self)
{
    static const struct mu_election_events events = {on_elected, on_lost, on_leader};
    struct mu_error err;
    kit_create(&kit);
    election->listen(kit.instance, &events, self);
    kit_start(&kit);
    assert_true(election->detect(kit.instance, &err) >= 0);
    for (bool is_withdrawing = false; !self->wants_to_restart; kit_sleep(&kit, TURN_MS)) {
        is_withdrawing &= self->stands;
        if (self->wants_to_stand && !self->stands) {
            contend(self);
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
        require_rule(self->epoch != 0 || election->lease_ms == NULL ||
                         election->lease_ms(kit.instance) <= kit.host->now_ms(kit.host),
                     "lease_ms returns 0 if this master does not lead.",
                     "For %c, it returns a time in the future.", self->name);
    }
    self->lease_end_ms = 0;
    kit_destroy(&kit, true);
    require_rule(self->epoch == 0, "stop gives up the leadership, and reports lost.",
                 "%c has got no such event.", self->name);
}

_Noreturn static void be_master(struct master *self)
{
    own = self;
    mu_prng_seed(&line_dice, sequence.steps[0] + (uint64_t)self->number);
    kit_host_open(&kit);
    http_faults_begin(&kit, choose_fault);
    /* A frozen process makes no progress, so the test's process has the time limits. */
    kit.limit_ms = UINT32_MAX;
    for (;;) {
        run_instance(self);
        self->number = ++m->instances;
        self->leader = 0;
        self->stands = self->wants_to_restart = false;
    }
}

/* ---- the test's process ---- */

static void start_master(struct master *x, bool wants_to_stand)
{
    int fd;
    *x = (struct master){.name = (char)('A' + (x - masters)),
                         .number = ++m->instances,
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
            uint64_t now_ms = fresh_now_ms();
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
        kit_sleep(&kit, TURN_MS);
        check_leases();
    }
}

/* Returns what is not settled yet, or NULL. */
static const char *find_unsettled(const struct master **out_leader)
{
    size_t candidates = 0, leaders = 0;
    for (const struct master *x = masters; x < masters + MASTERS; x++) {
        if (!x->is_frozen && x->wants_to_restart) {
            return "stop has no callback";
        }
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
    for (const struct master *x = masters; x < masters + MASTERS; x++) {
        if (!x->is_frozen && x->leader != (leaders > 0 ? (*out_leader)->number : 0)) {
            return leaders > 0 ? "the event leader has not named the leader"
                               : "the event leader has not said that nobody leads";
        }
    }
    /* A leader that has just been thawed may not know yet that it has lost. */
    return leaders > 0 && (*out_leader)->lease_end_ms <= kit.host->now_ms(kit.host)
               ? "the leader has no lease"
               : NULL;
}

static void settle(void)
{
    uint64_t end_ms = kit.host->now_ms(kit.host) + kit.lease_ms + kit.limit_ms;
    const struct master *leader = NULL;
    for (const char *why; (why = find_unsettled(&leader)) != NULL; leader = NULL) {
        require(kit.host->now_ms(kit.host) < end_ms,
                "After the time of lease= and timeout=, %s.", why);
        watch(TURN_MS);
    }
}

static void set_frozen(struct master *x, bool is_frozen)
{
    trace("%c is %s", x->name, is_frozen ? "frozen with SIGSTOP" : "thawed");
    x->is_frozen = is_frozen;
    assert_int_equal(kill(x->pid, is_frozen ? SIGSTOP : SIGCONT), 0);
}

static void set_line(struct master *x, enum line line)
{
    static const char *const texts[] = {[LINE_GOOD] = "succeed",
                                        [LINE_FLAKY] = "sometimes fail",
                                        [LINE_SLOW] = "are slow",
                                        [LINE_CUT] = "all fail"};
    trace("the requests of %c %s", x->name, texts[line]);
    x->line = line;
}

/* Only this master loses its server, until it does not lead. */
static void cut_off(struct master *x)
{
    enum { TAKEOVER_MS = 1000 };
    set_line(x, LINE_CUT);
    for (uint64_t end_ms = fresh_now_ms() + kit.lease_ms;
         x->epoch != 0 && fresh_now_ms() < end_ms;) {
        watch(TURN_MS);
    }
    watch(TAKEOVER_MS);
}

static void disturb_line(struct mu_prng *dice, struct master *x, bool cuts)
{
    enum { FLAKY_MS = 2500 };
    set_line(x, LINE_FLAKY);
    watch(mu_prng_below(dice, FLAKY_MS));
    if (cuts) {
        cut_off(x);
    }
    set_line(x, LINE_GOOD);
}

/* The leader is chosen more often than the others. */
static struct master *choose_master(struct mu_prng *dice)
{
    uint64_t choice = mu_prng_below(dice, MASTERS + 1);
    for (size_t i = 0; choice == MASTERS && i < MASTERS; i++) {
        choice = masters[i].epoch != 0 ? i : choice;
    }
    return &masters[choice % MASTERS];
}

static void step(struct mu_prng *dice)
{
    struct master *x = choose_master(dice);
    uint64_t choice = mu_prng_below(dice, 11);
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
    } else if ((choice == 3 || choice == 4) && x->uses_http && may_fail) {
        slow_faults += x->epoch != 0;
        disturb_line(dice, x, choice == 4);
    } else if (choice == 5) {
        trace("%c stops, and starts again", x->name);
        x->wants_to_restart = true;
    } else {
        x->wants_to_stand = !x->wants_to_stand;
    }
    if (mu_prng_below(dice, 2) == 0) {
        settle();
    } else {
        watch(mu_prng_below(dice, 30));
    }
}

static void start_masters(void)
{
    if ((kit.plugin->traits & MU_TRAIT_ALONE) != 0) {
        report_unclaimed(GAP_RIVALS);
    }
    if (kit.is_virtual) {
        report_skip("a frozen leader (leave out 'virtual')");
    }
    election = kit.plugin->ops;
    m = sequence_share(sizeof(*m));
    masters = m->masters;
    kit_host_open(&kit);
    for (size_t i = 0; i < MASTERS; i++) {
        start_master(&masters[i], i > 0);
    }
    settle();
}

static void leader_with_a_slow_server_counts_its_lease_from_the_request(void **state)
{
    (void)state;
    start_masters();
    struct master *x = &masters[masters[1].epoch != 0 ? 1 : 2];
    if (!x->uses_http) {
        report_unclaimed(GAP_REQUESTS);
    }
    /* The last response that extends the lease is a slow one. */
    set_line(x, LINE_SLOW);
    watch(100);
    uint64_t lease_end_ms = x->lease_end_ms;
    for (uint64_t end_ms = fresh_now_ms() + kit.lease_ms;
         x->lease_end_ms == lease_end_ms && fresh_now_ms() < end_ms;) {
        watch(TURN_MS);
    }
    cut_off(x);
    set_line(x, LINE_GOOD);
    settle();
    _exit(0);
}

static void random_operations_match_the_model(void **state)
{
    (void)state;
    start_masters();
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
        TEST_WITH(leader_with_a_slow_server_counts_its_lease_from_the_request,
                  "A leader that alone loses its server gives way to another master.",
                  NULL, NULL),
        RANDOM_TEST(random_operations_match_the_model,
                    "When faults are over, one of the running candidates leads, and each "
                    "master knows it.",
                    16),
    };
    runner_run(tests, MU_COUNT_OF(tests));
}
