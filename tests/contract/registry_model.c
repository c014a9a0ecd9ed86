/* Random operations on a registry (sequences.h): commits, takeovers, restarts, kills,
 * failing requests and pauses of the server, on three stores and by two masters.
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
#include "contract/http_faults.h"
#include "contract/report.h"
#include "contract/sequences.h"
#include "contract/stores.h"
#include "contract/suites.h"
#include "store/registry_store.h"
#include "system/clock.h"

/* Some of these are special in SQL, in JSON, in URLs or in paths. */
static const char *const twins[] = {
    "A",  "a",  "a b",  "a%",   "a-",     "a/", "a/b", "a/b/c",    "a0",    "a_",
    "ab", "a ", "a//b", "a%2f", "a/../a", "/a", ".",   "'\"\\?#&", "~\x7f", "\xc3\xa4"};
/* Wherever a page of keys ends, the next key differs little from the page's last. */
static const char *const suffixes[] = {"", " ", "/", "/a", "0"};
static const char *const names[] = {"apps", "apps_2", "a_name_with_the_most_letters_032"};

enum {
    TWINS = MU_COUNT_OF(twins),
    SUFFIXES = MU_COUNT_OF(suffixes),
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
    bool has_paused, only_fails_requests;
} * m;

/* Of this process. Each store has at most one writer. */
static struct subject subjects[STORES][2], *writers[STORES];

/* Requests are counted from 1. */
static struct {
    size_t requests, first, second; /* so far; the two that fail, or 0 */
    enum http_fault kind;
} faults;

static const char *key_of(size_t index)
{
    enum { LONG_EVERY = 37 };
    static char many[KEYS][MU_REGISTRY_KEY_MAX + 1];
    char *key = many[index];
    if (index >= TWINS && key[0] == '\0') {
        int len = snprintf(key, sizeof(many[0]), "k/%04zu%s", index / SUFFIXES,
                           suffixes[index % SUFFIXES]);
        if (index % LONG_EVERY == 0) {
            memset(key + len, 'z', (size_t)(MU_REGISTRY_KEY_MAX - len));
        }
    }
    return index < TWINS ? twins[index] : key;
}

static size_t index_of(const char *key)
{
    unsigned number = 0;
    size_t index = sscanf(key, "k/%4u", &number) == 1 ? number * SUFFIXES : 0;
    while (index < KEYS && strcmp(key_of(index), key) != 0) {
        index++;
    }
    return index < KEYS ? index : KEYS;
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
    enum { LARGE = MU_REGISTRY_VALUE_MAX, SMALL = 24, FEW = 8, LARGE_VALUES = 4 };
    static struct batch b;
    static char bytes[2 * LARGE];
    static const size_t counts[] = {1, 2, 4, 4, FEW, FEW, 150, 400, 400, KEYS - TWINS};
    struct mu_prng dice;
    mu_prng_seed(&dice, 0);
    for (size_t i = bytes[0] == 0 ? 0 : sizeof(bytes); i < sizeof(bytes); i++) {
        bytes[i] = (char)(i == 0 ? 1 : mu_prng_next(&dice));
    }
    mu_prng_seed(&dice, seed);
    b.count = mu_prng_below(&dice, counts[mu_prng_below(&dice, MU_COUNT_OF(counts))] + 1);
    bool has_large_values = mu_prng_below(&dice, 16) == 0;
    for (size_t i = 0; i < b.count; i++) {
        /* Large commits use few enough keys that they meet those of earlier ones. */
        size_t index = mu_prng_below(&dice, b.count > FEW ? TWINS + 2 * b.count : TWINS);
        size_t len =
            mu_prng_below(&dice, has_large_values && i < LARGE_VALUES ? LARGE : SMALL);
        const char *value = bytes + mu_prng_below(&dice, LARGE);
        /* Only a few keys get large values, so that the store stays small. */
        index = len > SMALL ? index % LARGE_VALUES : index % KEYS;
        b.v[i] = mu_prng_below(&dice, 3) == 0
                     ? drop(key_of(index))
                     : (struct mu_registry_op){key_of(index), value, len};
    }
    return &b;
}

/* The header calls 140 keys an ordinary commit. */
static bool is_large(const struct batch *b)
{
    size_t bytes = 0;
    for (size_t i = 0; i < b->count; i++) {
        bytes += b->v[i].value_len;
    }
    return b->count > 140 || bytes > MU_REGISTRY_VALUE_MAX;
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

/* A burst that will be interrupted mostly begins with a commit of a few hundred
 * operations, because a registry may need several requests for that. The other commits
 * are small, so that the interruption meets the first one. */
static uint64_t choose_batch(struct mu_prng *dice, bool is_doomed, bool is_first)
{
    bool is_big = is_first && mu_prng_below(dice, 8) > 0;
    for (;;) {
        uint64_t seed = mu_prng_next(dice);
        const struct batch *b = batch_of(seed);
        if (!is_doomed || (is_big ? b->count > 200 && b->count <= 400 : b->count <= 8)) {
            return seed;
        }
    }
}

static void
send_burst(struct mu_prng *dice, size_t store, struct burst *b, bool is_doomed)
{
    struct store *s = b->store = &m->stores[store];
    for (size_t count = mu_prng_range(dice, 1, BURST_MAX); count > 0; count--) {
        struct answer *a = &b->answers[s->sent_count];
        s->sent[s->sent_count].seed = choose_batch(dice, is_doomed, s->sent_count == 0);
        s->sent[s->sent_count].status = PENDING;
        atomic_signal_fence(memory_order_seq_cst); /* SIGKILL may come at any moment */
        const struct batch *batch = batch_of(s->sent[s->sent_count++].seed);
        int rc = try_commit(writers[store], batch->v, batch->count, a);
        /* The header allows a largest commit. */
        require(rc >= 0 || (rc == -E2BIG && is_large(batch)), "commit has returned %s.",
                status_text(rc, a->text));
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
        require_rule(status == 0 || status == -E2BIG || status == MU_E_FENCED ||
                         registry_store_is_away(status),
                     RULE_AWAY, "commit has ended with %s.", status_text(status, NULL));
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
        if (status == MU_E_FENCED || status == -E2BIG || status == MU_E_UNAVAILABLE) {
            continue; /* a commit that may have arrived has MU_E_UNKNOWN_OUTCOME */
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
    static char labels[STORES][2][48];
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
    uint64_t end_ms = kit.host->now_ms(kit.host) + kit.lease_ms;
    s->tried_epoch += epoch_step;
    /* Every other time, a store that is open stays open, whatever has happened to it. */
    bool stays_open = subjects[store][master].store != NULL && s->tried_epoch % 2 == 0;
    writers[store] = stays_open ? &subjects[store][master] : reopen(store, master);
    const struct recovery *r = recover(writers[store], s->tried_epoch);
    /* The first tries do not depend on the time, because the machine may have stalled. */
    for (int tries = 0; registry_store_is_away(r->answer.status) &&
                        (tries < 10 || kit.host->now_ms(kit.host) < end_ms);
         tries++) {
        kit_sleep(&kit, faults.first > 0 ? 1 : 100);
        r = recover(reopen(store, master), ++s->tried_epoch);
    }
    require(r->answer.status == 0, "recover with the highest epoch has failed with %s.",
            status_text(r->answer.status, r->answer.text));
    s->epoch = s->tried_epoch;
    writers[store]->was_fenced = false;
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
    send_burst(dice, store, &b, false);
    require(await_burst(&b), "A commit of the only writer has failed.");
    require_rule(!writers[store]->was_fenced, "After the event fenced, all commits fail.",
                 "%s has got that event, but its commits succeed.", writers[store]->who);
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
        send_burst(dice, store, &b, true);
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

/* The master steps down while it commits. */
static void step_close(struct mu_prng *dice, size_t store)
{
    struct burst b;
    send_burst(dice, store, &b, true);
    kit_sleep(&kit, mu_prng_below(dice, 2 * m->burst_ms + 1));
    close_store(writers[store]);
    for (size_t i = 0; i < b.store->sent_count; i++) {
        require_rule(b.answers[i].is_done, "close first answers the pending calls.",
                     "A commit has got no callback.");
    }
    (void)await_burst(&b);
    compare(store, take_over(store, mu_prng_below(dice, 2), 1));
}

static enum http_fault choose_fault(void)
{
    faults.requests++;
    return faults.requests == faults.first || faults.requests == faults.second
               ? faults.kind
               : HTTP_INTACT;
}

/* One request of a burst fails, and perhaps one of the recovery after it. The next burst
 * meets what this one has left on the server. */
static void step_fail_request(struct mu_prng *dice, size_t store)
{
    static size_t span = 8; /* follows the number of requests in a burst */
    struct burst b;
    if (faults.requests == 0) {
        return;
    }
    faults.requests = 0;
    faults.kind = (enum http_fault)mu_prng_range(dice, HTTP_REFUSED, HTTP_RESPONSE_LOST);
    faults.first = mu_prng_range(dice, 1, span);
    faults.second = faults.first + mu_prng_below(dice, 16);
    send_burst(dice, store, &b, true);
    (void)await_burst(&b);
    span = faults.requests < faults.first ? span * 3 / 4 + 1
                                          : span + (faults.first * 2 > span);
    compare(store, take_over(store, mu_prng_below(dice, 2), 1));
    faults.first = faults.second = 0;
    http_faults_deliver(&kit);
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
    send_burst(dice, store, &b, false);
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
    send_burst(dice, store, &b, true);
    sequence_die_soon(dice, 2 * m->burst_ms + 2);
    for (;;) {
        kit_sleep(&kit, 100);
    }
}

static void live(void)
{
    static void (*const steps[])(struct mu_prng *, size_t) = {
        step_commit,       step_commit,    step_commit, step_commit,
        step_commit,       step_commit,    step_read,   step_stale_recover,
        step_take_over,    step_take_over, step_close,  step_fail_request,
        step_fail_request, step_die};
    kit_host_open(&kit);
    http_faults_begin(&kit, choose_fault);
    kit_create(&kit);
    kit_start(&kit);
    for (size_t i = 0; i < STORES; i++) {
        compare(i, take_over(i, 0, 1));
    }
    if (m->only_fails_requests && faults.requests == 0) {
        report_unclaimed(GAP_REQUESTS);
    }
    while (m->next_step < sequence.count) {
        struct mu_prng dice;
        mu_prng_seed(&dice, sequence.steps[m->next_step++]);
        size_t store = mu_prng_below(&dice, 5) % STORES;
        size_t choice = mu_prng_below(&dice, 10 * MU_COUNT_OF(steps) + 1);
        if (m->only_fails_requests) {
            step_fail_request(&dice, 0);
        } else {
            (choice == 0 ? step_pause : steps[choice % MU_COUNT_OF(steps)])(&dice, store);
        }
    }
    for (size_t i = 0; i < STORES; i++) {
        compare(i, take_over(i, other_master(i), 1));
    }
}

static void run_model(bool only_fails_requests)
{
    stores_be_patient();
    m = sequence_share(sizeof(*m));
    m->only_fails_requests = only_fails_requests;
    kit.lasting_dir = getenv("TMPDIR");
    while (sequence_live(live)) {
    }
    sequence_follow_outcome();
}

static void random_operations_match_the_model(void **state)
{
    (void)state;
    run_model(false);
}

static void random_requests_fail_without_harm(void **state)
{
    (void)state;
    run_model(true);
}

void registry_model_suite(void)
{
    const struct contract_test tests[] = {
        RANDOM_TEST(
            random_operations_match_the_model,
            "Each store has one writer, which is the master with the highest epoch.", 40),
        RANDOM_TEST(random_requests_fail_without_harm,
                    "A store works again after any of its requests has failed.",
                    SEQUENCE_STEPS_MAX),
    };
    runner_run(tests, MU_COUNT_OF(tests));
}
