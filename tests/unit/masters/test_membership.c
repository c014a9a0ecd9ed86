/* Runs the decisions of membership.h in a simulated cluster. An operator follows a
 * script, and each part of the cluster fails at each tick of each script.
 *
 * The models of ZooKeeper and of the logs have only the rules for members and quorums. As
 * in the product, a ZooKeeper server trusts the roster on its own disk, each log changes
 * on its own, and the leader acts a tick after it has looked. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/prng.h"
#include "join/authority.h"
#include "lib/stride.h"
#include "masters/codec.h"
#include "masters/membership.h"

enum { HOSTS = 16, SEEDS = 340, LOGS = 4, TICKS_MAX = 1500, NOBODY = -1 };
#define BIT(h) (1u << (h))
#define host_foreach(h, set)                                                             \
    for (int h = 0; h < HOSTS; h++)                                                      \
        if ((set)&BIT(h))
#define SIZE(set) __builtin_popcount(set)

/* Words: "+b" b joins, "-b" b is removed, "!b" b dies for good, "d>b" d replaces b, and
 * "." waits until the cluster is settled. Host a is the first master. */
static const struct script {
    const char *words;
    int voters, rows; /* at the end */
} scripts[] = {
    {"+b", 1, 2},
    {"+b . -b", 1, 1},
    {"+b +c", 3, 3},
    {"+b . +c . +d", 3, 4},
    {"+b +c . +d +e", 5, 5},
    {"+b +c +d +e +f", 5, 6},
    {"+b +c . !b d>b", 3, 3},
    {"+b +c . !a a>a", 3, 3},
    {"+b +c . d>a", 3, 3},
    {"+b +c . -a", 2, 2},
    {"+b +c . !c -c . +d", 3, 3},
    {"+b +c +d . -a", 3, 3},
    {"+b +c +d +e . -a", 3, 4},
    {"+b +c +d +e . !a !b -a -b", 3, 3},
    {"+b +c +d +e . !c f>c", 5, 5},
    {"+b +c +d +e . -a -b -c", 2, 2},
    {"+b +c . +d +e -a -b", 3, 3},
};

/* These two replace the functions of lib/join. A real certificate takes a millisecond to
 * check, and the simulation only compares the texts. */
bool authority_is_name(const char *name)
{
    return name[0] != '\0';
}

int authority_first_cert(const char *text, char **out, struct mu_error *err)
{
    (void)err;
    *out = strdup(text);
    return 0;
}

/* A host with a new disk is a new entry, so sets of hosts are also sets of replicas. */
struct host {
    char name[2], replaces[2], certificate[2];
    uint32_t id;        /* 0: not admitted */
    struct roster disk; /* no members: its join has not got that far */
    int master_down_until, server_down_until;
};

struct world {
    const struct script *script;
    const char *word;
    char fault[80];
    struct mu_prng prng;
    int now, count, leader;
    struct host hosts[HOSTS];
    uint32_t gone, unwanted;
    struct roster store;
    uint32_t servers, version, highest_id;
    struct {
        uint32_t members;
        int quorum;
    } logs[LOGS];
    bool is_loaded, is_settled;
    /* The leader's decision of the last tick. */
    struct membership_step step;
    uint32_t step_servers, step_version;
    bool is_disturbed; /* something has failed since then */
};

static void require(const struct world *w, bool holds, const char *rule)
{
    if (!holds) {
        fail_msg("'%s', %s, tick %d: %s (%s)", w->script->words, w->fault, w->now, rule,
                 w->step.text);
    }
}

static bool chance(struct world *w)
{
    return mu_prng_next(&w->prng) % 3 != 0;
}

/* ---- what is true ---- */

static uint32_t hosts_of(const struct world *w, const struct roster *r, master_set rows)
{
    uint32_t set = 0;
    host_foreach (h, BIT(w->count) - 1) {
        const struct roster_member *m = roster_get(r, w->hosts[h].id);
        set |= m != NULL && (rows & BIT(m - r->members)) ? BIT(h) : 0;
    }
    return set;
}

static master_set rows_of(const struct world *w, const struct roster *r, uint32_t hosts)
{
    master_set set = 0;
    host_foreach (h, hosts) {
        const struct roster_member *m = roster_get(r, w->hosts[h].id);
        set |= m != NULL ? BIT(m - r->members) : 0;
    }
    return set;
}

static bool trusts(const struct world *w, int a, int b)
{
    return roster_get(&w->hosts[a].disk, w->hosts[b].id) != NULL;
}

static uint32_t running(const struct world *w, bool is_server)
{
    uint32_t set = 0;
    host_foreach (h, (BIT(w->count) - 1) & ~w->gone) {
        const struct host *x = &w->hosts[h];
        int until = is_server ? x->server_down_until : x->master_down_until;
        set |= w->now >= until && trusts(w, h, h) ? BIT(h) : 0;
    }
    return set;
}

/* The servers that are in touch with a voter that has a quorum. */
static uint32_t ensemble(const struct world *w, uint32_t servers, uint32_t without)
{
    uint32_t up = running(w, true) & ~without;
    host_foreach (head, up & servers) {
        uint32_t set = 0;
        host_foreach (h, up) {
            set |= trusts(w, h, head) && trusts(w, head, h) ? BIT(h) : 0;
        }
        if (SIZE(set & servers) > SIZE(servers) / 2) {
            return set;
        }
    }
    return 0;
}

/* The masters find each other's logs through ZooKeeper. */
static uint32_t candidates(const struct world *w, uint32_t without)
{
    return running(w, false) & ensemble(w, w->servers, without);
}

/* A master that the store has dropped may end at any moment. */
static bool has_quorums(const struct world *w, uint32_t without)
{
    uint32_t up = candidates(w, without | ~hosts_of(w, &w->store, ~0u));
    bool has = true;
    for (int k = 0; k < LOGS; k++) {
        has = has && SIZE(w->logs[k].members & up) >= w->logs[k].quorum;
    }
    return has;
}

static struct membership_facts facts_of(const struct world *w)
{
    const struct roster *r = &w->hosts[w->leader].disk;
    uint32_t up = running(w, false), connected = candidates(w, 0);
    struct membership_facts f = {.roster = r,
                                 .leader = rows_of(w, r, BIT(w->leader)),
                                 .up = rows_of(w, r, up),
                                 .follows = rows_of(w, r, connected),
                                 .votes = rows_of(w, r, up),
                                 .has_config = true,
                                 .servers = rows_of(w, r, w->servers),
                                 .server_count = (uint32_t)SIZE(w->servers),
                                 .log_count = LOGS};
    host_foreach (h, up) {
        f.current |= w->hosts[h].disk.serial == r->serial ? rows_of(w, r, BIT(h)) : 0;
    }
    for (int k = 0; k < LOGS; k++) {
        f.logs[k] =
            (struct membership_log){(uint32_t)w->logs[k].quorum, f.follows,
                                    rows_of(w, r, connected & w->logs[k].members)};
        f.votes &= f.logs[k].voters;
    }
    return f;
}

/* ---- the parts ---- */

static void install(struct host *h, const struct roster *r)
{
    if (roster_is_newer(r, &h->disk)) {
        roster_release(&h->disk);
        roster_copy(r, &h->disk);
    }
}

static void store(struct world *w, struct roster *next)
{
    require(w, next->serial == w->store.serial + 1, "no roster is overwritten");
    for (size_t i = 0; i < next->count; i++) {
        const struct roster_member *m = &next->members[i];
        const struct roster_member *old = roster_get(&w->store, m->id);
        require(w,
                old != NULL ? strcmp(old->certificate, m->certificate) == 0
                            : m->id > w->highest_id,
                "no id is used twice");
        w->highest_id = m->id > w->highest_id ? m->id : w->highest_id;
    }
    roster_release(&w->store);
    w->store = *next;
    *next = (struct roster){0};
    if (w->leader != NOBODY) {
        install(&w->hosts[w->leader], &w->store);
    }
}

static void elect(struct world *w, int after)
{
    uint32_t set = candidates(w, 0);
    w->leader = NOBODY;
    w->is_loaded = w->is_settled = false;
    for (int i = HOSTS; i > 0; i--) {
        w->leader = set & BIT((after + i) % HOSTS) ? (after + i) % HOSTS : w->leader;
    }
}

/* The step may take effect although its leader has died meanwhile. */
static void finish_step(struct world *w)
{
    bool arrives = w->is_loaded || chance(w);
    if (w->step.kind == MEMBERSHIP_STORE && arrives && has_quorums(w, 0)) {
        store(w, &w->step.next);
    } else if (w->step.kind == MEMBERSHIP_RECONFIG && arrives &&
               w->step_version == w->version) {
        /* ZooKeeper refuses voters that have no quorum. */
        bool works = SIZE(ensemble(w, w->servers, 0) & w->step_servers) >
                     SIZE(w->step_servers) / 2;
        require(w, works || w->is_disturbed, "the new voters are there");
        w->servers = works ? w->step_servers : w->servers;
        w->version += works;
    } else if (w->step.kind == MEMBERSHIP_HAND_OVER && w->is_loaded) {
        elect(w, w->leader);
    }
    roster_release(&w->step.next);
    w->step.kind = MEMBERSHIP_WAIT;
}

/* The rules of paxos/coordinator/members.c. Seats go by address. */
static void change_log(struct world *w, int k)
{
    const struct roster *r = &w->hosts[w->leader].disk;
    uint32_t up = candidates(w, 0), *members = &w->logs[k].members, seated = 0;
    host_foreach (v, hosts_of(w, r, membership_seated(r, ROSTER_VOTING))) {
        host_foreach (h, BIT(w->count) - 1) {
            seated |= w->hosts[h].name[0] == w->hosts[v].name[0] ? BIT(h) : 0;
        }
    }
    if ((int)r->quorum != w->logs[k].quorum &&
        SIZE(seated & up) == 2 * (int)r->quorum - 1 &&
        (*members & ~seated & BIT(w->leader)) == 0) {
        *members = seated & up;
        w->logs[k].quorum = (int)r->quorum;
    }
    host_foreach (h, w->logs[k].quorum > 1 ? seated & up & ~*members : 0) {
        uint32_t same = 0, unseated = *members & ~seated & ~BIT(w->leader);
        host_foreach (m, *members) {
            same |= w->hosts[m].name[0] == w->hosts[h].name[0] ? BIT(m) : 0;
        }
        uint32_t victims = same                                      ? same
                           : unseated & ~up                          ? unseated & ~up
                           : SIZE(*members & up) > w->logs[k].quorum ? unseated
                                                                     : 0;
        *members ^= victims != 0 ? BIT(h) | (victims & -victims) : 0;
        return;
    }
}

/* ---- the operator ---- */

static int host_named(const struct world *w, char name)
{
    int found = NOBODY;
    host_foreach (h, BIT(w->count) - 1) {
        found = w->hosts[h].name[0] == name ? h : found;
    }
    return found;
}

static void add_host(struct world *w, char name, char replaces)
{
    assert_true(w->count < HOSTS);
    w->hosts[w->count] = (struct host){
        .name = {name}, .replaces = {replaces}, .certificate = {(char)('A' + w->count)}};
    w->count++;
    w->is_settled = false;
}

static void read_script(struct world *w)
{
    const char *word = w->word;
    int h = word[0] != '\0' ? host_named(w, word[word[1] == '>' ? 2 : 1]) : NOBODY;
    if (word[0] == '\0' || (word[0] == '.' && !w->is_settled) ||
        (word[0] == '!' && !has_quorums(w, BIT(h)))) {
        return;
    }
    host_foreach (k, word[0] == '-' || word[1] == '>' ? BIT(w->count) - 1 : 0) {
        w->unwanted |= w->hosts[k].name[0] == w->hosts[h].name[0] ? BIT(k) : 0;
    }
    if (word[0] == '+' || word[1] == '>') {
        add_host(w, word[word[0] == '+'], word[0] == '+' ? '\0' : word[2]);
    }
    w->gone |= word[0] == '!' ? BIT(h) : 0;
    w->is_disturbed = w->is_disturbed || word[0] == '!';
    w->is_settled = false;
    w->word += strcspn(word, " ");
    w->word += strspn(w->word, " ");
}

static bool has_successor(const struct world *w, int old)
{
    bool has = false;
    host_foreach (h, (BIT(w->count) - 1) & ~w->gone & ~w->unwanted) {
        const struct roster_member *m = roster_get(&w->store, w->hosts[h].id);
        has = has || (m != NULL ? m->replaces == w->hosts[old].id
                                : w->hosts[h].replaces[0] == w->hosts[old].name[0]);
    }
    return has;
}

/* Repeat each command until it has worked. Return true if the leader stores a change. */
static bool run_commands(struct world *w, const struct membership_facts *f)
{
    host_foreach (h, (BIT(w->count) - 1) & ~w->gone & ~w->unwanted) {
        struct host *x = &w->hosts[h];
        char address[16];
        uint32_t id = 0;
        if (x->disk.count > 0 || w->now < x->master_down_until) {
            continue;
        }
        (void)snprintf(address, sizeof(address), "10.0.0.%d", x->name[0]);
        const struct roster_member m = {.host = x->name,
                                        .address = address,
                                        .port = 5050,
                                        .certificate = w->hosts[h].certificate};
        int status = membership_admit(f, &m, x->replaces[0] ? x->replaces : NULL,
                                      &w->step.next, &id, NULL);
        x->replaces[0] = status == MU_E_NOT_FOUND ? '\0' : x->replaces[0];
        if (status == 0) {
            install(x, f->roster);
        }
        w->is_settled = false;
        if (status > 0) {
            return true;
        }
    }
    host_foreach (h, (w->unwanted | w->gone) & hosts_of(w, f->roster, ~0u)) {
        char id[16];
        (void)snprintf(id, sizeof(id), "%u", w->hosts[h].id);
        w->is_settled = false;
        if ((w->unwanted & BIT(h)) && !has_successor(w, h) &&
            membership_remove(f, id, &w->step.next, NULL) > 0) {
            return true;
        }
    }
    return false;
}

/* ---- runs ---- */

static void learn_ids(struct world *w)
{
    host_foreach (h, BIT(w->count) - 1) {
        for (size_t i = 0; w->hosts[h].id == 0 && i < w->store.count; i++) {
            const struct roster_member *m = &w->store.members[i];
            w->hosts[h].id =
                strcmp(m->certificate, w->hosts[h].certificate) == 0 ? m->id : 0;
        }
    }
}

static void tick(struct world *w)
{
    if (w->leader == NOBODY || (candidates(w, 0) & BIT(w->leader)) == 0) {
        w->leader = NOBODY;
        w->is_loaded = false;
    }
    bool had_quorums = has_quorums(w, 0);
    finish_step(w);
    learn_ids(w);
    require(w, !had_quorums || w->is_disturbed || has_quorums(w, 0),
            "no step loses a quorum");
    had_quorums = has_quorums(w, 0);
    if (w->leader == NOBODY) {
        elect(w, (int)(mu_prng_next(&w->prng) % HOSTS));
    }
    host_foreach (h, running(w, false)) {
        host_foreach (peer, chance(w)
                                ? running(w, false) & hosts_of(w, &w->hosts[h].disk, ~0u)
                                : 0) {
            install(&w->hosts[h], &w->hosts[peer].disk);
        }
    }
    for (int k = 0; w->leader != NOBODY && had_quorums && k < LOGS; k++) {
        if (chance(w) && (candidates(w, 0) & BIT(w->leader))) {
            change_log(w, k);
        }
    }
    require(w, !had_quorums || has_quorums(w, 0), "no roster and no log loses a quorum");
    w->is_disturbed = w->is_settled = false;
    if (w->leader != NOBODY && had_quorums) {
        install(&w->hosts[w->leader], &w->store);
        w->is_loaded = candidates(w, 0) & BIT(w->leader);
    }
    if (w->is_loaded && had_quorums) {
        struct membership_facts f = facts_of(w);
        w->is_settled = true;
        if (run_commands(w, &f)) {
            w->step.kind = MEMBERSHIP_STORE;
        } else {
            membership_next(&f, &w->step);
            require(w, (w->step.kind == MEMBERSHIP_SETTLED) == (w->step.text[0] == '\0'),
                    "nothing waits in silence");
        }
        w->is_settled = w->is_settled && w->step.kind == MEMBERSHIP_SETTLED;
        w->step_servers = hosts_of(w, f.roster, w->step.servers);
        w->step_version = w->version;
        host_foreach (h, w->step.kind == MEMBERSHIP_RECONFIG
                             ? w->step_servers & running(w, false)
                             : 0) {
            require(w, (w->step_servers & ~hosts_of(w, &w->hosts[h].disk, ~0u)) == 0,
                    "the new voters trust each other");
        }
    }
    host_foreach (h, (BIT(w->count) - 1) & ~w->gone & ~w->unwanted) {
        w->is_settled = w->is_settled && w->hosts[h].disk.count > 0;
    }
    read_script(w);
    w->now++;
}

enum fault { MASTER_ENDS, SERVER_ENDS, HOST_REBOOTS, HOST_IS_LOST, FAULT_COUNT };

static void strike(struct world *w, int h, enum fault fault, int ticks)
{
    if (h >= w->count || (w->gone & BIT(h))) {
        return;
    }
    struct host *x = &w->hosts[h];
    w->is_disturbed = true;
    w->is_settled = false;
    if (fault != HOST_IS_LOST) {
        x->master_down_until =
            fault != SERVER_ENDS ? w->now + ticks : x->master_down_until;
        x->server_down_until =
            fault != MASTER_ENDS ? w->now + ticks : x->server_down_until;
        return;
    }
    /* The loss of a quorum needs `muster master recover`. A removal that has been
     * accepted counts as a loss. */
    uint32_t leavers =
        hosts_of(w, &w->store, membership_seated(&w->store, ROSTER_LEAVING));
    if (w->count < HOSTS - 6 && w->step.kind != MEMBERSHIP_STORE &&
        has_quorums(w, BIT(h) | leavers)) {
        w->gone |= BIT(h);
        if ((w->unwanted & BIT(h)) == 0) {
            add_host(w, x->name[0], x->id != 0 ? x->name[0] : x->replaces[0]);
        }
    }
}

static void begin(struct world *w, const struct script *s, uint64_t seed)
{
    memset(w, 0, sizeof(*w));
    w->script = s;
    w->word = s->words;
    w->leader = NOBODY;
    w->servers = w->highest_id = w->store.serial = 1;
    w->store.quorum = 2;
    mu_prng_seed(&w->prng, seed);
    add_host(w, 'a', '\0');
    const struct roster_member first = {.seat = ROSTER_VOTING,
                                        .host = w->hosts[0].name,
                                        .address = (char[]){"10.0.0.97"},
                                        .port = 5050,
                                        .certificate = w->hosts[0].certificate};
    assert_int_equal(roster_add(&w->store, &first, &w->hosts[0].id, NULL), 0);
    install(&w->hosts[0], &w->store);
    for (int k = 0; k < LOGS; k++) {
        w->logs[k].members = 1;
        w->logs[k].quorum = 1;
    }
}

/* Run without further faults, and check the result. Return the number of ticks. */
static int finish(struct world *w)
{
    while (!w->is_settled || w->word[0] != '\0') {
        require(w, w->now < TICKS_MAX, "the cluster settles");
        tick(w);
    }
    uint32_t voters = hosts_of(w, &w->store, membership_seated(&w->store, ROSTER_VOTING));
    require(w,
            SIZE(voters) == w->script->voters && (int)w->store.count == w->script->rows,
            "the cluster has the right size");
    require(w, w->servers == voters, "ZooKeeper has the voters");
    for (int k = 0; k < LOGS; k++) {
        require(w,
                (w->logs[k].members & hosts_of(w, &w->store, ~0u)) == voters &&
                    w->logs[k].quorum == SIZE(voters) / 2 + 1,
                "each log has the voters");
    }
    struct membership_facts f = facts_of(w);
    require(w, membership_margin(&f, 0) == (SIZE(voters) - 1) / 2, "the margin is right");
    host_foreach (h, BIT(w->count) - 1) {
        roster_release(&w->hosts[h].disk);
    }
    roster_release(&w->store);
    return w->now;
}

static struct world world; /* too large for the stack */

static void each_part_fails_at_each_tick(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(scripts) / sizeof(scripts[0]); i++) {
        begin(&world, &scripts[i], i);
        int ticks = finish(&world), hosts = world.count;
        for (int n = 0; n < ticks * hosts * FAULT_COUNT; n += (int)test_stride()) {
            int at = n / FAULT_COUNT / hosts, h = n / FAULT_COUNT % hosts;
            begin(&world, &scripts[i], i);
            (void)snprintf(world.fault, sizeof(world.fault),
                           "fault %d of host %d at tick %d", n % FAULT_COUNT, h, at);
            while (world.now < at) {
                tick(&world);
            }
            strike(&world, h, (enum fault)(n % FAULT_COUNT), chance(&world) ? 15 : 2);
            (void)finish(&world);
        }
    }
}

static void many_parts_fail_at_once(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < test_rounds(SEEDS); seed++) {
        begin(&world, &scripts[seed % (sizeof(scripts) / sizeof(scripts[0]))], seed);
        (void)snprintf(world.fault, sizeof(world.fault), "seed %d", (int)seed);
        while (world.now < 100) {
            uint64_t r = mu_prng_next(&world.prng);
            if (r % 4 == 0) {
                strike(&world, (int)(r >> 8 & 7), (enum fault)((r >> 16) % HOST_IS_LOST),
                       (int)(r >> 32 & 15) + 1);
            }
            tick(&world);
        }
        (void)finish(&world);
    }
}

/* The leader works without a damaged log of jobs. The other two are its last quorum. */
static void a_log_that_the_leader_cannot_open_keeps_its_quorum(void **state)
{
    (void)state;
    struct membership_facts f = {
        .up = 7, .follows = 7, .votes = 7, .servers = 7, .server_count = 3};
    const struct plug_seats seats = {0};
    struct mu_registry_row row = {.plugin = "zk", .details = "{}", .details_len = 2};
    assert_true(masters_decode_log(&row, &seats, BIT(0), &f));
    assert_int_equal(membership_margin(&f, BIT(1)), 0);
    row.plugin = "replicated_log";
    assert_false(masters_decode_log(&row, &seats, BIT(0), &f));
    assert_int_equal(membership_margin(&f, BIT(1)), -1);
    assert_int_equal(membership_margin(&f, BIT(0)), 0);
}

static void a_replaced_voter_is_dismissed_although_it_keeps_its_seat(void **state)
{
    (void)state;
    const struct roster before = {
        .count = 2,
        .members = {{.id = 1, .seat = ROSTER_VOTING}, {.id = 2, .seat = ROSTER_VOTING}}};
    struct roster joined = before;
    joined.members[joined.count++] = (struct roster_member){.id = 3, .replaces = 2};
    assert_int_equal(membership_dismissed(&before, &joined), BIT(1));
    for (size_t i = 0; i < joined.count; i++) {
        struct roster removed = joined;
        removed.members[i].seat = ROSTER_LEAVING;
        assert_int_equal(membership_dismissed(&joined, &removed), BIT(i));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_part_fails_at_each_tick),
        cmocka_unit_test(many_parts_fail_at_once),
        cmocka_unit_test(a_log_that_the_leader_cannot_open_keeps_its_quorum),
        cmocka_unit_test(a_replaced_voter_is_dismissed_although_it_keeps_its_seat),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
