/* Random operations on a registry (sequences.h): commits, takeovers, restarts, kills and
 * pauses of the server, on three stores and by two masters.
 *
 * The model of a store is a map and an epoch, and the commits whose outcome is unknown.
 * Each recover must find the map with all acknowledged commits, plus a prefix of the
 * unknown ones. The keys and the stores have similar names on purpose. */
#include <errno.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "contract/report.h"
#include "contract/sequences.h"
#include "contract/stores.h"
#include "contract/suites.h"
#include "store/registry_store.h"
#include "system/clock.h"

static const char *const twins[] = {"A",   "a",     "a b", "a%", "a-", "a/",
                                    "a/b", "a/b/c", "a0",  "a_", "ab", "\xc3\xa4"};
static const char *const names[] = {"apps", "apps_2", "master"};

enum {
    TWINS = MU_COUNT_OF(twins),
    KEYS = TWINS + 3000,
    STORES = MU_COUNT_OF(names),
    BURST_MAX = 3,
};

#define RULE_PREFIX                                                                      \
    "recover finds all acknowledged commits of its store, plus a prefix of those "       \
    "without a known outcome, each of them whole."

struct map {
    uint64_t values[KEYS]; /* the hash of each key's value; 0: absent */
};

struct store {
    struct map map;
    /* The highest epoch that any recover was given, and that one has succeeded with. */
    uint64_t tried_epoch, epoch;
    struct {
        uint64_t seed;
        int status; /* PENDING: no answer */
    } sent[BURST_MAX];
    size_t sent_count;
};

static struct model {
    struct store stores[STORES];
    size_t next_step;
    uint64_t burst_ms; /* how long a burst takes */
    bool has_paused;
} * m;

/* Of this process. Each store has at most one writer. */
static struct subject subjects[STORES][2], *writers[STORES];

static const char *key_of(size_t index)
{
    static char many[KEYS][12];
    if (index >= TWINS && many[index][0] == '\0') {
        snprintf(many[index], sizeof(many[0]), "k/%04u", (unsigned)(index % 10000));
    }
    return index < TWINS ? twins[index] : many[index];
}

static size_t index_of(const char *key)
{
    unsigned number = 0;
    size_t index = sscanf(key, "k/%4u", &number) == 1 ? number : 0;
    while (index < KEYS && strcmp(key_of(index), key) != 0) {
        index++;
    }
    return index;
}

static uint64_t hash_of(const void *value, size_t len)
{
    return mu_hash64(0, value, len) | 1;
}

/* ---- commits ---- */

struct batch {
    struct mu_registry_op v[KEYS];
    size_t count;
};

static const struct batch *batch_of(uint64_t seed)
{
    enum { LARGE = 200 * 1024 };
    static struct batch b;
    static char bytes[2 * LARGE];
    static const size_t counts[] = {1, 2, 4, 4, 8, 8, 150, 400, KEYS - TWINS};
    struct mu_prng dice;
    mu_prng_seed(&dice, 0);
    for (size_t i = bytes[0] == 0 ? 0 : sizeof(bytes); i < sizeof(bytes); i++) {
        bytes[i] = (char)(i == 0 ? 1 : mu_prng_next(&dice));
    }
    mu_prng_seed(&dice, seed);
    b.count = mu_prng_below(&dice, counts[mu_prng_below(&dice, MU_COUNT_OF(counts))] + 1);
    for (size_t i = 0; i < b.count; i++) {
        /* Large commits use few enough keys that they meet those of earlier ones. */
        size_t index = mu_prng_below(&dice, b.count > 8 ? TWINS + b.count : TWINS);
        size_t len =
            mu_prng_below(&dice, i == 0 && mu_prng_below(&dice, 8) == 0 ? LARGE : 24);
        const char *value = bytes + mu_prng_below(&dice, LARGE);
        b.v[i] = mu_prng_below(&dice, 3) == 0
                     ? drop(key_of(index))
                     : (struct mu_registry_op){key_of(index), value, len};
    }
    return &b;
}

static void apply(struct map *map, uint64_t seed)
{
    const struct batch *b = batch_of(seed);
    for (const struct mu_registry_op *op = b->v; op < b->v + b->count; op++) {
        map->values[index_of(op->key)] =
            op->value == NULL ? 0 : hash_of(op->value, op->value_len);
    }
}

struct burst {
    struct store *store;
    struct answer answers[BURST_MAX];
};

/* The process may be killed at any moment, so the model learns of each answer at once. */
static void record_answers(void *arg)
{
    struct burst *b = arg;
    for (size_t i = 0; i < b->store->sent_count; i++) {
        b->store->sent[i].status = b->answers[i].status;
    }
}

static void send_burst(struct mu_prng *dice, size_t store, struct burst *b)
{
    struct store *s = b->store = &m->stores[store];
    for (size_t count = mu_prng_range(dice, 1, BURST_MAX); count > 0; count--) {
        struct answer *a = &b->answers[s->sent_count];
        s->sent[s->sent_count].seed = mu_prng_next(dice);
        s->sent[s->sent_count].status = PENDING;
        atomic_signal_fence(memory_order_seq_cst); /* SIGKILL may come at any moment */
        const struct batch *batch = batch_of(s->sent[s->sent_count++].seed);
        int rc = try_commit(writers[store], batch->v, batch->count, a);
        /* The header allows a largest commit. */
        require(rc >= 0 || (rc == -E2BIG && batch->count > 140),
                "commit has returned %s.", status_text(rc, a->text));
        s->sent_count -= rc < 0;
        a->then = record_answers;
        a->then_arg = b;
    }
}

/* Returns true if all commits have succeeded. */
static bool await_burst(const struct burst *b)
{
    bool is_good = true;
    for (size_t i = 0; i < b->store->sent_count; i++) {
        await_answer(&b->answers[i]);
        int status = b->answers[i].status;
        require_rule(is_good || status != 0,
                     "After a commit has failed, the commits behind it fail too, because "
                     "they may depend on it.",
                     "A later commit has succeeded.");
        is_good &= status == 0 || status == -E2BIG;
    }
    return is_good;
}

/* Move the answered commits of a good burst into the map. */
static void settle(struct store *s)
{
    for (size_t i = 0; i < s->sent_count; i++) {
        if (s->sent[i].status == 0) {
            apply(&s->map, s->sent[i].seed);
        }
    }
    s->sent_count = 0;
}

/* ---- recoveries ---- */

struct recovery {
    struct answer answer; /* first, because it is the argument of on_answer() */
    struct map map;
    size_t last;
};

static void on_found(void *arg, const char *key, const void *value, size_t len)
{
    struct recovery *r = arg;
    size_t index = index_of(key);
    require_rule(index < KEYS, RULE_PREFIX, "No commit has had the key '%s'.", key);
    require_rule(r->answer.entry_count++ == 0 || strcmp(key_of(r->last), key) < 0,
                 "recover passes each entry once, in the order of strcmp.",
                 "'%s' follows '%s'.", key, key_of(r->last));
    r->map.values[index] = hash_of(value, len);
    r->last = index;
}

static struct recovery *recover(struct subject *s, uint64_t epoch)
{
    static struct recovery r;
    struct mu_error err;
    memset(&r, 0, sizeof(r));
    r.answer = (struct answer){.who = s->who, .call = "recover"};
    trace("%s: recover(epoch %" PRIu64 ")", s->who, epoch);
    int rc = ops->recover(s->store, epoch, on_found, on_answer, &r, &err);
    require(rc >= 0, "recover has returned %s.", status_text(rc, err.text));
    await_answer(&r.answer);
    return &r;
}

static size_t first_difference(const struct map *a, const struct map *b)
{
    size_t index = 0;
    while (index < KEYS && a->values[index] == b->values[index]) {
        index++;
    }
    return index;
}

static void compare(size_t store, const struct map *found)
{
    static struct map wanted;
    struct store *s = &m->stores[store];
    wanted = s->map;
    size_t wrong = first_difference(&wanted, found);
    uint64_t expected = wrong < KEYS ? wanted.values[wrong] : 0;
    for (size_t i = 0; i < s->sent_count; i++) {
        int status = s->sent[i].status;
        if (status == MU_E_FENCED || status == -E2BIG) {
            continue; /* it has changed nothing */
        }
        apply(&wanted, s->sent[i].seed);
        size_t now = first_difference(&wanted, found);
        if (status == 0 || now == KEYS) {
            wrong = now;
            expected = wrong < KEYS ? wanted.values[wrong] : 0;
        }
    }
    require_rule(wrong == KEYS, RULE_PREFIX, "In the store '%s', the key '%s' %s.",
                 names[store], key_of(wrong),
                 expected == 0               ? "exists, but should not"
                 : found->values[wrong] == 0 ? "is missing"
                                             : "has another value");
    s->map = *found;
    s->sent_count = 0;
}

static struct subject *reopen(size_t store, size_t master)
{
    static char labels[STORES][2][16];
    struct subject *s = &subjects[store][master];
    if (s->store != NULL) {
        close_store(s);
    }
    (master == 0 ? open_store : open_rival)(s, names[store]);
    snprintf(labels[store][master], sizeof(labels[0][0]), "%c in %s", "AB"[master],
             names[store]);
    s->who = labels[store][master];
    return s;
}

/* Make this master the writer. As the core does, try again while the server is away. */
static const struct map *take_over(size_t store, size_t master, uint64_t epoch_step)
{
    struct store *s = &m->stores[store];
    uint64_t end_ms = kit.host->now_ms(kit.host) + kit.limit_ms;
    s->tried_epoch += epoch_step;
    writers[store] = reopen(store, master);
    const struct recovery *r = recover(writers[store], s->tried_epoch);
    while (registry_store_is_away(r->answer.status) &&
           kit.host->now_ms(kit.host) < end_ms) {
        kit_sleep(&kit, 100);
        r = recover(reopen(store, master), ++s->tried_epoch);
    }
    require(r->answer.status == 0, "recover with the highest epoch has failed with %s.",
            status_text(r->answer.status, r->answer.text));
    s->epoch = s->tried_epoch;
    return &r->map;
}

/* ---- steps ---- */

static size_t other_master(size_t store)
{
    return writers[store] == &subjects[store][0] ? 1 : 0;
}

static void step_commit(struct mu_prng *dice, size_t store)
{
    struct burst b;
    uint64_t began_us = rt_clock_now_us();
    send_burst(dice, store, &b);
    require(await_burst(&b), "A commit of the only writer has failed.");
    settle(b.store);
    m->burst_ms = (3 * m->burst_ms + (rt_clock_now_us() - began_us) / 1000 + 3) / 4;
}

/* The writer reads its store, as for a backup. */
static void step_read(struct mu_prng *dice, size_t store)
{
    (void)dice;
    const struct recovery *r = recover(writers[store], m->stores[store].epoch);
    require(r->answer.status == 0, "recover with the writer's epoch has failed with %s.",
            status_text(r->answer.status, r->answer.text));
    compare(store, &r->map);
}

static void step_take_over(struct mu_prng *dice, size_t store)
{
    struct burst b = {.store = &m->stores[store]};
    struct subject *old = writers[store];
    struct answer late;
    if (mu_prng_below(dice, 3) > 0) {
        send_burst(dice, store, &b);
        kit_sleep(&kit, mu_prng_below(dice, m->burst_ms + 1));
    }
    const struct map *found = take_over(store, other_master(store),
                                        mu_prng_below(dice, 4) == 0 ? UINT32_MAX : 1);
    (void)await_burst(&b);
    compare(store, found);
    const struct mu_registry_op op = put(twins[0], "late");
    if (try_commit(old, &op, 1, &late) == 0) {
        await_answer(&late);
        require(late.status < 0, "A commit of an earlier epoch has succeeded.");
    }
}

static void step_stale_recover(struct mu_prng *dice, size_t store)
{
    uint64_t epoch = m->stores[store].epoch;
    if (epoch > 1) {
        epoch =
            mu_prng_below(dice, 2) == 0 ? epoch - 1 : mu_prng_range(dice, 1, epoch - 1);
        int status = recover(reopen(store, other_master(store)), epoch)->answer.status;
        require(status == MU_E_FENCED, "recover with an earlier epoch has ended with %s.",
                status_text(status, NULL));
    }
}

/* The first pause lasts until a request times out, if that happens soon. */
static void step_pause(struct mu_prng *dice, size_t store)
{
    enum { LONG_MS = 8000 };
    struct burst b = {0};
    if (kit.pause == NULL || m->has_paused) {
        return;
    }
    m->has_paused = true;
    server_pause();
    send_burst(dice, store, &b);
    (void)kit_run_for(&kit, &b.answers[0].is_done,
                      kit.lease_ms < LONG_MS ? kit.lease_ms : LONG_MS);
    server_resume();
    (void)await_burst(&b);
    /* A session with the server may have ended, so all stores start anew. */
    for (size_t i = 0; i < STORES; i++) {
        compare(i, take_over(i, 0, 1));
    }
}

static void step_die(struct mu_prng *dice, size_t store)
{
    struct burst b;
    if (kit.is_virtual || stores_are_private() || !(kit.is_durable || is_shared)) {
        return;
    }
    sequence_die_soon(dice, 2 * m->burst_ms + 2);
    send_burst(dice, store, &b);
    for (;;) {
        kit_sleep(&kit, 100);
    }
}

static void live(void)
{
    static void (*const steps[])(struct mu_prng *, size_t) = {
        step_commit,    step_commit,    step_commit, step_commit,
        step_commit,    step_commit,    step_read,   step_stale_recover,
        step_take_over, step_take_over, step_die,    step_die};
    (void)stores_setup(NULL);
    for (size_t i = 0; i < STORES; i++) {
        compare(i, take_over(i, 0, 1));
    }
    while (m->next_step < sequence.count) {
        struct mu_prng dice;
        mu_prng_seed(&dice, sequence.steps[m->next_step++]);
        size_t store = mu_prng_below(&dice, 5) % STORES;
        size_t choice = mu_prng_below(&dice, 4 * MU_COUNT_OF(steps) + 1);
        (choice == 0 ? step_pause : steps[choice % MU_COUNT_OF(steps)])(&dice, store);
    }
    for (size_t i = 0; i < STORES; i++) {
        compare(i, take_over(i, other_master(i), 1));
    }
}

static void random_operations_match_the_model(void **state)
{
    (void)state;
    m = sequence_share(sizeof(*m));
    kit.lasting_dir = getenv("TMPDIR");
    while (sequence_live(live)) {
    }
    sequence_follow_outcome();
}

void registry_model_suite(void)
{
    const struct contract_test tests[] = {
        RANDOM_TEST(
            random_operations_match_the_model,
            "Each store has one writer, which is the master with the highest epoch.", 40),
    };
    runner_run(tests, MU_COUNT_OF(tests));
}
