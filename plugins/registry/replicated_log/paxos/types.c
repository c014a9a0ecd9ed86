/* See types.h. */
#include "types.h"

#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "machine.h"

static int compare(uint64_t a, uint64_t b)
{
    return a < b ? -1 : a > b;
}

int paxos_ballot_cmp(const struct paxos_ballot *a, const struct paxos_ballot *b)
{
    int rc = compare(a->epoch, b->epoch);
    rc = rc != 0 ? rc : compare(a->round, b->round);
    return rc != 0 ? rc : compare(a->replica, b->replica);
}

struct paxos_value *paxos_value_create(uint8_t kind, const void *bytes, size_t len)
{
    struct paxos_value *v = plug_alloc(sizeof(*v) + len);
    v->refs = 1;
    v->kind = kind;
    v->len = len;
    if (len > 0) {
        memcpy(v->bytes, bytes, len);
    }
    return v;
}

struct paxos_value *paxos_value_ref(struct paxos_value *v)
{
    v->refs++;
    return v;
}

void paxos_value_unref(struct paxos_value *v)
{
    if (v != NULL && --v->refs == 0) {
        free(v);
    }
}

bool paxos_value_equal(const struct paxos_value *a, const struct paxos_value *b)
{
    return a->kind == b->kind && a->len == b->len &&
           (a->len == 0 || memcmp(a->bytes, b->bytes, a->len) == 0);
}

int paxos_members_find(const struct paxos_members *m, uint64_t id)
{
    for (uint32_t i = 0; i < m->count; i++) {
        if (m->v[i].id == id) {
            return (int)i;
        }
    }
    return -1;
}

uint32_t paxos_members_bit(const struct paxos_members *m, uint64_t id)
{
    int at = paxos_members_find(m, id);
    return at < 0 ? 0 : 1u << at;
}

uint32_t paxos_count_bits(uint32_t votes)
{
    uint32_t n = 0;
    for (; votes != 0; votes &= votes - 1) {
        n++;
    }
    return n;
}

bool paxos_members_add(struct paxos_members *m, uint64_t id, const char *address)
{
    /* Remove an old entry with this id first. So a member of a full set can get a new
     * address. */
    paxos_members_remove(m, id);
    if (m->count == PAXOS_MEMBERS_MAX) {
        return false;
    }
    uint32_t at = m->count++;
    while (at > 0 && m->v[at - 1].id > id) {
        m->v[at] = m->v[at - 1];
        at--;
    }
    m->v[at] = (struct paxos_member){.id = id};
    size_t len = strnlen(address, PAXOS_ADDRESS_MAX - 1);
    memcpy(m->v[at].address, address, len);
    return true;
}

void paxos_members_remove(struct paxos_members *m, uint64_t id)
{
    int at = paxos_members_find(m, id);
    if (at >= 0) {
        m->count--;
        memmove(&m->v[at], &m->v[at + 1], (m->count - (uint32_t)at) * sizeof(m->v[0]));
    }
}

bool paxos_members_same_ids(const struct paxos_members *a, const struct paxos_members *b)
{
    if (a->count != b->count) {
        return false;
    }
    for (uint32_t i = 0; i < a->count; i++) {
        if (a->v[i].id != b->v[i].id) {
            return false;
        }
    }
    return true;
}

/* xorshift64* (Vigna 2016) */
uint64_t paxos_random(struct paxos *p, uint64_t low, uint64_t high)
{
    p->random ^= p->random >> 12;
    p->random ^= p->random << 25;
    p->random ^= p->random >> 27;
    return low + (p->random * 2685821657736338717u) % (high - low + 1);
}
