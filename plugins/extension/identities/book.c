/* See book.h. */
#include "book.h"

#include <stdio.h>

void idn_book_release(struct idn_book *b)
{
    mu_map_foreach (e, &b->records) {
        idn_record_destroy(e->value);
    }
    mu_map_release(&b->records);
    mu_map_release(&b->owners);
}

static void file_last(struct idn_book *b, struct idn_record *r)
{
    (void)snprintf(r->principal, sizeof(r->principal), PLUG_PRINCIPAL_HOST "%s", r->id);
    free(r->line);
    r->line = idn_record_encode(r);
    r->serial = ++b->serial;
    (void)mu_map_remove(&b->records, r->id);
    (void)mu_map_add(&b->records, r->id, r);
}

struct idn_record *idn_book_add(struct idn_book *b,
                                const char *id,
                                const char *name,
                                const struct idn_hash *hash)
{
    MU_PRE(strlen(id) == IDN_ID_DIGITS && mu_map_get(&b->records, id) == NULL);
    struct idn_record *r = MU_NEW(struct idn_record);
    memcpy(r->id, id, sizeof(r->id));
    r->name = mu_xstrdup(name);
    r->hash = *hash;
    file_last(b, r);
    return r;
}

/* The clock of the last leader may have been ahead. */
static int64_t next_stamp(int64_t stamp, int64_t wall_ms)
{
    return wall_ms > stamp ? wall_ms : stamp + 1;
}

void idn_book_touch(struct idn_book *b, struct idn_record *r, int64_t wall_ms)
{
    r->stamp = next_stamp(r->stamp, wall_ms);
    file_last(b, r);
}

void idn_book_revoke(struct idn_book *b, struct idn_record *r, int64_t wall_ms)
{
    if (!r->is_revoked) {
        r->is_revoked = true;
        b->revocations++;
        idn_book_touch(b, r, wall_ms);
    }
}

static void merge_fact(struct idn_book *b, struct idn_fact *own, struct idn_fact other)
{
    if (other.stamp > own->stamp ||
        (other.stamp == own->stamp && other.value > own->value)) {
        *own = other;
        b->serial++;
        b->revocations++;
    }
}

void idn_book_set(struct idn_book *b, struct idn_fact *fact, int value, int64_t wall_ms)
{
    if (fact->value != value) {
        merge_fact(b, fact, (struct idn_fact){value, next_stamp(fact->stamp, wall_ms)});
    }
}

static void disown(struct idn_book *b, const struct idn_record *r, const char *agent_id)
{
    if (mu_map_get(&b->owners, agent_id) == r) {
        (void)mu_map_remove(&b->owners, agent_id);
    }
}

/* A move of a place changes two records, which may arrive in any order. */
static void own_places(struct idn_book *b, struct idn_record *r)
{
    for (size_t i = 0; i < r->places.count; i++) {
        const struct idn_record *rival = mu_map_get(&b->owners, r->places.v[i].agent_id);
        if (rival == NULL ||
            (rival->is_revoked != r->is_revoked ? rival->is_revoked
                                                : rival->stamp <= r->stamp)) {
            (void)mu_map_put(&b->owners, r->places.v[i].agent_id, r);
        }
    }
}

static bool wins(const struct idn_record *r, const struct idn_record *own)
{
    if (r->is_revoked != own->is_revoked) {
        return r->is_revoked;
    }
    if (r->stamp != own->stamp) {
        return r->stamp > own->stamp;
    }
    mu_auto_free char *line = idn_record_encode(r);
    return strcmp(line, own->line) > 0;
}

static void merge_record(struct idn_book *b, struct idn_record *r)
{
    struct idn_record *own = mu_map_get(&b->records, r->id);
    if (own != NULL && !wins(r, own)) {
        idn_record_destroy(r);
        return;
    }
    for (size_t i = 0; own != NULL && i < own->places.count; i++) {
        disown(b, own, own->places.v[i].agent_id);
    }
    idn_record_destroy(own);
    b->revocations += r->is_revoked;
    file_last(b, r);
    own_places(b, r);
}

bool idn_book_merge(struct idn_book *b, const char *line, size_t len)
{
    struct idn_policy policy;
    struct idn_record *r = idn_record_decode(line, len);
    if (r != NULL) {
        merge_record(b, r);
        return true;
    }
    if (!idn_policy_decode(line, len, &policy)) {
        return false;
    }
    merge_fact(b, &b->policy.masters, policy.masters);
    merge_fact(b, &b->policy.shared, policy.shared);
    return true;
}

const struct mu_map_entry *idn_book_since(const struct idn_book *b, uint64_t serial)
{
    const struct mu_map_entry *first = NULL;
    for (const struct mu_map_entry *e = b->records.last;
         e != NULL && ((const struct idn_record *)e->value)->serial > serial;
         e = e->prev) {
        first = e;
    }
    return first;
}

uint64_t idn_book_serial_before(const struct idn_book *b, const struct mu_map_entry *e)
{
    return e != NULL ? ((const struct idn_record *)e->value)->serial - 1 : b->serial;
}

struct idn_record *idn_book_of(const struct idn_book *b, const char *principal)
{
    return plug_is_host(principal)
               ? mu_map_get(&b->records, principal + strlen(PLUG_PRINCIPAL_HOST))
               : NULL;
}

struct idn_place *idn_place_of(const struct idn_record *r, const char *agent_id)
{
    for (size_t i = 0; r != NULL && i < r->places.count; i++) {
        if (strcmp(r->places.v[i].agent_id, agent_id) == 0) {
            return &r->places.v[i];
        }
    }
    return NULL;
}

struct idn_place *
idn_place_add(struct idn_book *b, struct idn_record *r, const char *agent_id)
{
    if (idn_place_of(r, agent_id) == NULL) {
        const struct idn_place place = {mu_xstrdup(agent_id), mu_xstrdup(""), 0, false};
        MU_VEC_PUSH(&r->places, place);
    }
    r->is_bound = true;
    (void)mu_map_put(&b->owners, agent_id, r);
    return idn_place_of(r, agent_id);
}

void idn_place_remove(struct idn_book *b, struct idn_record *r, struct idn_place *p)
{
    MU_PRE(p != NULL);
    disown(b, r, p->agent_id);
    idn_place_release(p);
    MU_VEC_REMOVE(&r->places, (size_t)(p - r->places.v));
}
