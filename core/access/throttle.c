/* See throttle.h. */
#include "access/throttle.h"

#include <stdbool.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "credentials/digest.h"

enum {
    SETS = 2048,
    WAYS = 4, /* the table has SETS sets with WAYS entries each */
    /* The number of failures that are allowed without a wait. A person mistypes a
     * password now and then, and an address may be the proxy of a whole company. */
    PAIR_FREE = 5,
    PAIR_FREE_IN_ATTACK = 1,
    ADDRESS_FREE = 50,
    /* A name is under attack after this many failures from all addresses together. */
    NAME_IN_ATTACK = 20,
    WAIT_FIRST_MS = 1000,
    WAIT_MAX_MS = 60 * 1000,
    FORGET_MS = 10 * 60 * 1000,
};

struct entry {
    uint64_t key;     /* 0: free */
    uint64_t attempt; /* a hash of the last wrong secret */
    uint64_t last_ms;
    uint32_t failures;
};

struct throttle {
    uint64_t seed;
    struct entry table[SETS][WAYS];
};

struct throttle *throttle_create(uint64_t seed)
{
    struct throttle *t = MU_NEW(struct throttle);
    t->seed = seed;
    return t;
}

void throttle_destroy(struct throttle *t)
{
    free(t);
}

/* Return the key of a table entry. Pass "" as name for the entry of an address, and "" as
 * address for the entry of a name. In the entry of a pair, neither string is empty. */
static uint64_t key_of(const struct throttle *t, const char *address, const char *name)
{
    uint64_t parts[2] = {mu_hash64(t->seed, address, strlen(address)),
                         mu_hash64(t->seed + 1, name, strlen(name))};
    uint64_t key = mu_hash64(t->seed, parts, sizeof(parts));
    return key != 0 ? key : 1;
}

static bool is_alive(const struct entry *e, uint64_t now_ms)
{
    return e->key != 0 && now_ms - e->last_ms < FORGET_MS;
}

static const struct entry *
find(const struct throttle *t, const char *address, const char *name, uint64_t now_ms)
{
    static const struct entry none;
    uint64_t key = key_of(t, address, name);
    const struct entry *set = t->table[key % SETS];
    for (size_t i = 0; i < WAYS; i++) {
        if (set[i].key == key && is_alive(&set[i], now_ms)) {
            return &set[i];
        }
    }
    return &none;
}

/* Return the entry of this key. If there is no such entry, create it in place of the
 * entry with the fewest failures in its set. */
static struct entry *take(struct throttle *t, uint64_t key, uint64_t now_ms)
{
    struct entry *set = t->table[key % SETS];
    struct entry *victim = &set[0];
    for (size_t i = 0; i < WAYS; i++) {
        if (!is_alive(&set[i], now_ms)) {
            set[i] = (struct entry){0};
        }
        if (set[i].key == key) {
            return &set[i];
        }
        if (set[i].failures < victim->failures) {
            victim = &set[i];
        }
    }
    *victim = (struct entry){.key = key};
    return victim;
}

static uint64_t wait_of(const struct entry *e, uint32_t free_attempts, uint64_t now_ms)
{
    if (e->failures < free_attempts) {
        return 0;
    }
    uint32_t doublings = e->failures - free_attempts;
    uint64_t wait_ms = doublings < 6 ? (uint64_t)WAIT_FIRST_MS << doublings : WAIT_MAX_MS;
    uint64_t passed_ms = now_ms - e->last_ms;
    return wait_ms > passed_ms ? wait_ms - passed_ms : 0;
}

uint64_t throttle_wait_ms(const struct throttle *t,
                          const char *address,
                          const char *name,
                          uint64_t now_ms)
{
    bool is_attack = find(t, "", name, now_ms)->failures >= NAME_IN_ATTACK;
    uint64_t pair_ms = wait_of(find(t, address, name, now_ms),
                               is_attack ? PAIR_FREE_IN_ATTACK : PAIR_FREE, now_ms);
    uint64_t address_ms = wait_of(find(t, address, "", now_ms), ADDRESS_FREE, now_ms);
    return pair_ms > address_ms ? pair_ms : address_ms;
}

static void count(struct entry *e, uint64_t now_ms)
{
    e->last_ms = now_ms;
    if (e->failures < UINT32_MAX) {
        e->failures++;
    }
}

bool throttle_failed(struct throttle *t,
                     const char *address,
                     const char *name,
                     const struct digest *attempt,
                     uint64_t now_ms)
{
    uint64_t secret = mu_hash64(t->seed, attempt->bytes, DIGEST_SIZE);
    struct entry *pair = take(t, key_of(t, address, name), now_ms);
    if (pair->failures > 0 && pair->attempt == secret) {
        return false;
    }
    pair->attempt = secret;
    count(pair, now_ms);
    /* The entries of the address and of the name may evict the pair's entry, if all three
     * entries are in the same set. In that case, one failure is not counted. */
    count(take(t, key_of(t, address, ""), now_ms), now_ms);
    count(take(t, key_of(t, "", name), now_ms), now_ms);
    return true;
}

void throttle_passed(struct throttle *t, const char *address, const char *name)
{
    uint64_t key = key_of(t, address, name);
    struct entry *set = t->table[key % SETS];
    for (size_t i = 0; i < WAYS; i++) {
        if (set[i].key == key) {
            set[i] = (struct entry){0};
        }
    }
}
