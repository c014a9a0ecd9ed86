#include "answers.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>

#include <ldns/ldns.h>

#include "lookup.h"
#include "records.h"
#include "services/reach.h"

#define TTL_SECONDS 5
#define DENIAL_TTL_SECONDS 1 /* a client that waits for a new app sees it at once */
#define FLEETING_TTL_SECONDS 1
#define UDP_ROOM 1232 /* no fragments on any network */
#define RCODE_BADVERS 16
#define RECORD_FIELDS 10 /* bytes between a record's name and its data */
#define OPT_BYTES 11

/* ldns returns NULL only if memory has run out. */
static void *needed(void *p)
{
    MU_ASSERT(p != NULL);
    return p;
}

/* A byte that our names cannot have, such as a dot inside a label, becomes '?'. */
static void read_name(const uint8_t *wire, char *out)
{
    size_t n = 0;
    for (; *wire != 0; wire += *wire + 1) {
        if (n > 0) {
            out[n++] = '.';
        }
        for (size_t k = 1; k <= *wire; k++) {
            out[n++] =
                (char)(isgraph(wire[k]) && wire[k] != '.' ? tolower(wire[k]) : '?');
        }
    }
    out[n] = '\0';
}

/* Returns the query's refusal. */
static uint16_t
read_question(struct query *q, const ldns_pkt *pkt, const uint8_t *data, size_t len)
{
    if (ldns_rr_list_rr_count(ldns_pkt_question(pkt)) != 1) {
        return LDNS_RCODE_FORMERR;
    }
    const ldns_rr *rr = ldns_rr_list_rr(ldns_pkt_question(pkt), 0);
    const ldns_rdf *name = ldns_rr_owner(rr);
    size_t size = ldns_rdf_size(name) + 4;
    /* The first name of a message cannot be compressed. */
    if (size > sizeof(q->question) || LDNS_HEADER_SIZE + size > len ||
        memcmp(ldns_rdf_data(name), data + LDNS_HEADER_SIZE, size - 4) != 0) {
        return LDNS_RCODE_FORMERR;
    }
    memcpy(q->question, data + LDNS_HEADER_SIZE, size);
    q->question_len = size;
    read_name(q->question, q->name);
    q->domain = records_domain_of(q->name);
    q->type = (uint16_t)ldns_rr_get_type(rr);
    q->has_edns = ldns_pkt_edns(pkt);
    if (q->has_edns && ldns_pkt_edns_version(pkt) != 0) {
        return RCODE_BADVERS;
    }
    bool is_transfer = q->type == LDNS_RR_TYPE_AXFR || q->type == LDNS_RR_TYPE_IXFR;
    bool is_other_class = q->domain != NULL && ldns_rr_get_class(rr) != LDNS_RR_CLASS_IN;
    return is_transfer || is_other_class ? LDNS_RCODE_REFUSED : 0;
}

bool answers_read_query(const uint8_t *data, size_t len, bool is_tcp, struct query *out)
{
    /* Two servers that answered answers would never stop. */
    if (len < LDNS_HEADER_SIZE || LDNS_QR_WIRE(data)) {
        return false;
    }
    *out = (struct query){.room = is_tcp ? NAMES_MESSAGE_MAX : LDNS_MIN_BUFLEN};
    memcpy(out->header, data, sizeof(out->header));
    ldns_pkt *pkt = NULL;
    if (LDNS_OPCODE_WIRE(data) != LDNS_PACKET_QUERY) {
        out->refusal = LDNS_RCODE_NOTIMPL;
    } else if (len > NAMES_QUERY_MAX || LDNS_QDCOUNT(data) != 1 ||
               LDNS_ANCOUNT(data) + LDNS_NSCOUNT(data) + LDNS_ARCOUNT(data) > 4 ||
               ldns_wire2pkt(&pkt, data, len) != LDNS_STATUS_OK) {
        out->refusal = LDNS_RCODE_FORMERR;
    } else {
        out->refusal = read_question(out, pkt, data, len);
        if (ldns_pkt_edns_udp_size(pkt) > out->room) {
            out->room = ldns_pkt_edns_udp_size(pkt);
        }
        if (!is_tcp && out->domain != NULL && out->room > UDP_ROOM) {
            out->room = UDP_ROOM;
        }
        ldns_pkt_free(pkt);
    }
    return true;
}

static bool is_internal(const struct zone *z, const struct query *q)
{
    const struct asker *a = mu_map_get(&z->askers.by_address, q->from);
    return a != NULL && a->member != NULL && svc_member_is_internal(a->member);
}

/* Whether other servers have no say about the name. */
static bool
is_decided(const struct zone *z, const struct query *q, const struct lookup *found)
{
    return found->count > 0 || is_internal(z, q);
}

static bool is_private_address(const struct zone *z, const char *address)
{
    const struct svc_node *n = mu_map_get(&z->copy.table.nodes, SVC_RANGE_ID);
    struct in_addr first, at;
    return n != NULL && n->kind == SVC_RANGE && inet_pton(AF_INET, n->ip, &first) == 1 &&
           inet_pton(AF_INET, address, &at) == 1 &&
           ntohl(first.s_addr ^ at.s_addr) >> (32 - n->prefix_bits) == 0;
}

void answers_own_servers(const struct zone *z,
                         const struct query *q,
                         struct upstreams *out)
{
    const struct asker *a = mu_map_get(&z->askers.by_address, q->from);
    out->count = 0;
    for (size_t k = 0; a != NULL && k < a->servers.count && out->count < UPSTREAMS_MAX;
         k++) {
        const char *server = a->servers.v[k];
        /* We ask as the host, which reaches the closed apps of all groups. */
        if (is_private_address(z, server)) {
            continue;
        }
        /* The address may be the alias of a service in the asker's group. */
        struct lookup found;
        lookup_name(z, server, q->from, &found);
        if (found.count > 0 && found.names[0]->sets[ZONE_A].count > 0) {
            server = found.names[0]->sets[ZONE_A].v[0]->value;
        }
        /* A server that asks us for itself would get its own queries back. */
        if (!found.is_self &&
            upstreams_parse_address(server, LDNS_PORT, &out->v[out->count])) {
            out->count++;
        }
    }
}

enum query_way answers_choose_way(const struct zone *z, const struct query *q)
{
    if (q->refusal != 0) {
        return QUERY_OURS;
    }
    const struct asker *a = mu_map_get(&z->askers.by_address, q->from);
    bool may_wait = !q->has_waited && (a == NULL || !a->has_waited);
    bool is_known = a != NULL && a->app != NULL;
    if (!is_known && q->from[0] != '\0' && !z->askers.is_complete) {
        if (may_wait) {
            return QUERY_EARLY;
        }
        /* The task may be internal, so it gets SERVFAIL for outside names. */
        if (is_private_address(z, q->from)) {
            return QUERY_OURS;
        }
    }
    if (!z->copy.is_complete) {
        return q->domain != NULL || is_internal(z, q) ? QUERY_TOO_SOON
               : is_known && may_wait                 ? QUERY_EARLY
                                                      : QUERY_FOREIGN;
    }
    struct lookup found;
    lookup_name(z, q->name, q->from, &found);
    if (found.is_early && may_wait) {
        return QUERY_EARLY;
    }
    if (is_decided(z, q, &found)) {
        return QUERY_OURS;
    }
    return q->domain == NULL                    ? QUERY_FOREIGN
           : strcmp(q->domain, SVC_DOMAIN) == 0 ? QUERY_OURS
                                                : QUERY_SHARED;
}

/* An answer that is being written. ldns does not keep a limit, so `used` counts. */
struct answer {
    struct zone *zone;
    const struct query *q;
    ldns_pkt *pkt;
    size_t used;
    uint32_t ttl;
};

static ldns_rdf *asked_name(const struct query *q)
{
    return needed(
        ldns_rdf_new_frm_data(LDNS_RDF_TYPE_DNAME, q->question_len - 4, q->question));
}

/* `owner` is NULL for the name of the question. */
static ldns_rr *
new_record(const struct answer *a, const char *owner, ldns_rr_type type, uint32_t ttl)
{
    ldns_rr *rr = needed(ldns_rr_new());
    ldns_rr_set_owner(rr, owner != NULL ? needed(ldns_dname_new_frm_str(owner))
                                        : asked_name(a->q));
    ldns_rr_set_type(rr, type);
    ldns_rr_set_ttl(rr, ttl);
    return rr;
}

static void add_field(ldns_rr *rr, ldns_rdf *field)
{
    bool is_added = ldns_rr_push_rdf(rr, needed(field));
    MU_ASSERT(is_added);
}

/* Take the record, and return false if it does not fit. A name in the answer section is
 * a pointer to the question. All other names count with their whole length. */
static bool push_record(struct answer *a, ldns_pkt_section section, ldns_rr *rr)
{
    size_t size = RECORD_FIELDS +
                  (section == LDNS_SECTION_ANSWER ? 2 : ldns_rdf_size(ldns_rr_owner(rr)));
    for (size_t k = 0; k < ldns_rr_rd_count(rr); k++) {
        size += ldns_rdf_size(ldns_rr_rdf(rr, k));
    }
    if (a->used + size > a->q->room || !ldns_pkt_push_rr(a->pkt, section, rr)) {
        ldns_rr_free(rr);
        return false;
    }
    a->used += size;
    return true;
}

static ldns_rr *to_record(const struct answer *a,
                          const char *owner,
                          enum zone_type type,
                          const struct zone_record *r)
{
    static const ldns_rr_type types[] = {LDNS_RR_TYPE_A, LDNS_RR_TYPE_AAAA,
                                         LDNS_RR_TYPE_SRV};
    static const ldns_rdf_type values[] = {LDNS_RDF_TYPE_A, LDNS_RDF_TYPE_AAAA,
                                           LDNS_RDF_TYPE_DNAME};
    ldns_rr *rr = new_record(a, owner, types[type], a->ttl);
    if (type == ZONE_SRV) {
        add_field(rr, ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, 0)); /* priority */
        add_field(rr, ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, 1)); /* weight */
        add_field(rr, ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, r->port));
    }
    add_field(rr, ldns_rdf_new_frm_str(values[type], r->value));
    return rr;
}

/* Add the addresses of a target. Returns false if the answer is full. A client would take
 * a part of a set for the whole (RFC 2181, 5), so only sets of one address are added. */
static bool push_target(struct answer *a, const char *target)
{
    const struct zone_name *n = zone_get(a->zone, target);
    for (enum zone_type type = ZONE_A; n != NULL && type <= ZONE_AAAA; type++) {
        if (n->sets[type].count == 1 &&
            !push_record(a, LDNS_SECTION_ADDITIONAL,
                         to_record(a, target, type, n->sets[type].v[0]))) {
            return false;
        }
    }
    return true;
}

static void push_set(struct answer *a, struct zone_set *set, enum zone_type type)
{
    /* The alarm about a host may be false, so a name keeps its last records. */
    bool has_living = false;
    for (size_t k = 0; k < set->count && !has_living; k++) {
        has_living = !zone_seems_dead(set->v[k]);
    }
    for (size_t k = 0; k < set->count; k++) {
        const struct zone_record *r = zone_draw(a->zone, set, k);
        if (has_living && zone_seems_dead(r)) {
            continue;
        }
        if (!push_record(a, LDNS_SECTION_ANSWER, to_record(a, NULL, type, r))) {
            ldns_pkt_set_tc(a->pkt, true);
            return;
        }
    }
    struct mu_map seen = {0};
    for (size_t k = 0; type == ZONE_SRV && k < set->count; k++) {
        const char *target = set->v[k]->value;
        if (has_living && zone_seems_dead(set->v[k])) {
            continue;
        }
        if (mu_map_put(&seen, target, set) == NULL && !push_target(a, target)) {
            break;
        }
    }
    mu_map_release(&seen);
}

static void push_found(struct answer *a, const struct lookup *found, enum zone_type type)
{
    if (found->is_self && type == ZONE_A) {
        const struct zone_record own = {.value = a->q->from};
        /* One address always fits. */
        (void)push_record(a, LDNS_SECTION_ANSWER, to_record(a, NULL, type, &own));
        return;
    }
    size_t first = found->count > 1 ? mu_prng_below(&a->zone->prng, found->count) : 0;
    for (size_t k = 0; k < found->count; k++) {
        push_set(a, &found->names[(first + k) % found->count]->sets[type], type);
    }
}

static void push_soa(struct answer *a, ldns_pkt_section section)
{
    /* The serial, three times for secondary servers, and the life of a denial. */
    static const uint32_t numbers[] = {1, 60, 600, 86400, DENIAL_TTL_SECONDS};
    ldns_rr *rr = new_record(a, section == LDNS_SECTION_ANSWER ? NULL : a->q->domain,
                             LDNS_RR_TYPE_SOA, DENIAL_TTL_SECONDS);
    add_field(rr, ldns_dname_new_frm_str("ns1." NAMES_MESOS));
    add_field(rr, ldns_dname_new_frm_str("root.ns1." NAMES_MESOS));
    for (size_t k = 0; k < MU_COUNT_OF(numbers); k++) {
        add_field(rr, ldns_native2rdf_int32(LDNS_RDF_TYPE_INT32, numbers[k]));
    }
    (void)push_record(a, section, rr); /* a denial is valid without it too */
}

/* Returns the response code. */
static uint16_t push_from_zone(struct answer *a)
{
    const struct query *q = a->q;
    struct lookup found;
    lookup_name(a->zone, q->name, q->from, &found);
    if (q->domain == NULL && !is_decided(a->zone, q, &found)) {
        return LDNS_RCODE_SERVFAIL;
    }
    a->ttl = found.is_fleeting ? FLEETING_TTL_SECONDS : TTL_SECONDS;
    bool is_apex = q->domain != NULL && strcmp(q->name, q->domain) == 0;
    ldns_pkt_set_aa(a->pkt, true);
    if (is_apex && q->type == LDNS_RR_TYPE_SOA) {
        push_soa(a, LDNS_SECTION_ANSWER);
    } else if (is_apex && q->type == LDNS_RR_TYPE_NS) {
        ldns_rr *rr = new_record(a, NULL, LDNS_RR_TYPE_NS, TTL_SECONDS);
        add_field(rr, ldns_dname_new_frm_str("ns1." NAMES_MESOS));
        (void)push_record(a, LDNS_SECTION_ANSWER, rr); /* it is short */
    }
    static const uint16_t asked[] = {LDNS_RR_TYPE_A, LDNS_RR_TYPE_AAAA, LDNS_RR_TYPE_SRV};
    /* ANY gets one set (RFC 8482). */
    for (enum zone_type type = ZONE_A; type < ZONE_TYPES; type++) {
        if (q->type == asked[type] ||
            (q->type == LDNS_RR_TYPE_ANY && ldns_pkt_ancount(a->pkt) == 0)) {
            push_found(a, &found, type);
        }
    }
    if (ldns_pkt_ancount(a->pkt) == 0 && !ldns_pkt_tc(a->pkt)) {
        push_soa(a, LDNS_SECTION_AUTHORITY);
    }
    /* Mesos-DNS gives an empty list for a service without tasks, and its clients tell
     * that from a failure. */
    bool is_empty_list = q->type == LDNS_RR_TYPE_SRV && q->domain != NULL &&
                         strcmp(q->domain, NAMES_MESOS) == 0;
    return found.count > 0 || is_apex || is_empty_list ? LDNS_RCODE_NOERROR
                                                       : LDNS_RCODE_NXDOMAIN;
}

static struct answer begin_answer(struct zone *z, const struct query *q)
{
    struct answer a = {z, q, needed(ldns_pkt_new()), LDNS_HEADER_SIZE + q->question_len,
                       TTL_SECONDS};
    ldns_pkt_set_id(a.pkt, LDNS_ID_WIRE(q->header));
    ldns_pkt_set_opcode(a.pkt, (ldns_pkt_opcode)LDNS_OPCODE_WIRE(q->header));
    ldns_pkt_set_rd(a.pkt, LDNS_RD_WIRE(q->header));
    ldns_pkt_set_cd(a.pkt, LDNS_CD_WIRE(q->header));
    ldns_pkt_set_qr(a.pkt, true);
    ldns_pkt_set_ra(a.pkt, true);
    if (q->question_len > 0) {
        ldns_rr *rr = new_record(&a, NULL, (ldns_rr_type)q->type, 0);
        ldns_rr_set_class(rr, ldns_read_uint16(q->question + q->question_len - 2));
        ldns_rr_set_question(rr, true);
        bool is_added = ldns_pkt_push_rr(a.pkt, LDNS_SECTION_QUESTION, rr);
        MU_ASSERT(is_added);
    }
    if (q->has_edns) {
        ldns_pkt_set_edns_udp_size(a.pkt, UDP_ROOM);
        a.used += OPT_BYTES;
    }
    return a;
}

static void end_answer(struct answer *a, uint16_t code, struct mu_buf *out)
{
    ldns_pkt_set_rcode(a->pkt, code & 15);
    ldns_pkt_set_edns_extended_rcode(a->pkt, (uint8_t)(code >> 4));
    /* ldns_pkt2wire() would allocate 64 KiB for each answer. */
    ldns_buffer *wire = needed(ldns_buffer_new(a->used));
    if (ldns_pkt2buffer_wire(wire, a->pkt) == LDNS_STATUS_OK) {
        (void)mu_buf_append(out, ldns_buffer_begin(wire), ldns_buffer_position(wire));
    }
    ldns_buffer_free(wire);
    ldns_pkt_free(a->pkt);
}

void answers_write(struct zone *z, const struct query *q, struct mu_buf *out)
{
    struct answer a = begin_answer(z, q);
    uint16_t code = q->refusal;
    if (code == 0) {
        code = z->copy.is_complete ? push_from_zone(&a) : LDNS_RCODE_SERVFAIL;
    }
    end_answer(&a, code, out);
}

static bool repeats_question(const struct query *q, const uint8_t *data, size_t len)
{
    if (LDNS_QDCOUNT(data) != 1 || len < LDNS_HEADER_SIZE + q->question_len) {
        return false;
    }
    const uint8_t *theirs = data + LDNS_HEADER_SIZE;
    size_t name_len = q->question_len - 4;
    for (size_t k = 0; k < name_len; k++) {
        if (tolower(theirs[k]) != tolower(q->question[k])) {
            return false;
        }
    }
    return memcmp(theirs + name_len, q->question + name_len, 4) == 0;
}

enum reply_worth
answers_judge_reply(const struct query *q, uint16_t id, const uint8_t *data, size_t len)
{
    if (len < LDNS_HEADER_SIZE || LDNS_ID_WIRE(data) != id || !LDNS_QR_WIRE(data)) {
        return REPLY_STRAY;
    }
    int code = LDNS_RCODE_WIRE(data);
    bool has_failed = code != LDNS_RCODE_NOERROR && code != LDNS_RCODE_NXDOMAIN;
    /* A server that cannot read a query does not repeat the question. */
    if (!repeats_question(q, data, len) && !(has_failed && LDNS_QDCOUNT(data) == 0)) {
        return REPLY_STRAY;
    }
    if (has_failed) {
        return REPLY_FAILED;
    }
    return code == LDNS_RCODE_NXDOMAIN ? REPLY_DENIED : REPLY_GOOD;
}

void answers_relay(const struct query *q,
                   const uint8_t *data,
                   size_t len,
                   struct mu_buf *out)
{
    if (len > q->room) {
        struct answer a = begin_answer(NULL, q);
        ldns_pkt_set_tc(a.pkt, true);
        end_answer(&a, LDNS_RCODE_NOERROR, out);
        return;
    }
    (void)mu_buf_append(out, q->header, 2); /* the buffer has room for any message */
    (void)mu_buf_append(out, data + 2, len - 2);
}
