/* See readiness.h. */
#include "machine/health/readiness.h"

#include "apps/app_ports.h"
#include "apps/port_check.h"

/* Why a port is expected. A port may be of several kinds. */
enum port_kind {
    PORT_OF_DOMAIN = 1 << 0,
    PORT_PUBLISHED = 1 << 1, /* the target of a published port that has answered */
    /* These three were open before. */
    PORT_KEPT = 1 << 2, /* it is still declared */
    PORT_UNDECLARED = 1 << 3,
    PORT_WITHDRAWN = 1 << 4, /* it has lost its declaration */
    PORT_NEW = 1 << 5        /* it is newly declared, and a former port is closed */
};

enum circumstance {
    IN_RELEASE = 1 << 0,
    IS_COVERED = 1 << 1,
    IS_DEAF = 1 << 2, /* no port is open */
    HAS_MOVED =
        1 << 3, /* a newly declared port is open. Images still declare the old one */
    HAS_SERVED = 1 << 4,
    IS_ACCEPTED = 1 << 5 /* --allow-fewer-ports */
};

/* The first row that has a closed port decides. Without such a row, the instance is
 * ready. Outside a release, replicas may differ in their inner ports, as a primary does.
 */
static const struct readiness_row {
    unsigned kinds;
    unsigned if_all, unless_any;
    enum readiness_verdict verdict;
} readiness_rows[] = {
    {PORT_OF_DOMAIN, .verdict = READINESS_LACKS_DOMAIN},
    /* An old instance can stay. */
    {PORT_PUBLISHED, IS_COVERED, IS_ACCEPTED | HAS_SERVED, READINESS_LACKS_FORMER},
    {PORT_KEPT, IS_COVERED | IN_RELEASE, IS_ACCEPTED | HAS_SERVED | HAS_MOVED,
     READINESS_LACKS_FORMER},
    /* A server must open at least one port. */
    {PORT_PUBLISHED | PORT_KEPT, IS_DEAF, IS_ACCEPTED, READINESS_LACKS_FORMER},
    {PORT_UNDECLARED | PORT_NEW, IS_DEAF, IS_ACCEPTED | HAS_SERVED,
     READINESS_LACKS_FORMER},
    /* These ports may stay closed. */
    {PORT_PUBLISHED, .verdict = READINESS_IN_GRACE},
    {PORT_KEPT | PORT_UNDECLARED, IN_RELEASE, .verdict = READINESS_IN_GRACE},
    {PORT_WITHDRAWN, IS_DEAF, .verdict = READINESS_IN_GRACE},
    {PORT_NEW, .verdict = READINESS_IN_GRACE},
};

/* ---- declarations ---- */

static uint16_t tcp_port_at(const struct mu_app *def, size_t index)
{
    const struct plug_port port = plug_port_at(def, index);
    return port.has_tcp ? port.container_port : 0;
}

static bool declares(const struct mu_app *def, uint16_t port)
{
    for (size_t i = 0; i < plug_port_count(def); i++) {
        if (tcp_port_at(def, i) == port) {
            return true;
        }
    }
    return false;
}

bool readiness_is_on_gateways(const struct mu_app *def, uint16_t port)
{
    for (size_t i = 0; i < def->exposed_count; i++) {
        if (plug_gateway_target(def, &def->exposed[i]) == port) {
            return true;
        }
    }
    return false;
}

/* A worker may open any port for the time of one job. */
void readiness_keep_telling(const struct mu_app *def, struct port_set *open)
{
    for (size_t i = open->count; i-- > 0 && open->v[i] >= PLUG_FIRST_EPHEMERAL_PORT;) {
        if (!declares(def, open->v[i])) {
            MU_VEC_REMOVE(open, i);
        }
    }
}

uint16_t readiness_closed_domain(const struct mu_app *def, const struct port_set *open)
{
    for (size_t i = 0; i < def->exposed_count; i++) {
        uint16_t port = plug_gateway_target(def, &def->exposed[i]);
        if (def->exposed[i].host != NULL && port != 0 && !port_set_has(open, port)) {
            return port;
        }
    }
    return 0;
}

/* ---- the kinds of a port ---- */

/* Visitors know a published port by its number on the gateways, wherever it leads. */
static bool has_answered(const struct readiness_facts *f, uint16_t public_port)
{
    const struct mu_app *old = f->former_def;
    for (size_t i = 0; public_port != 0 && i < old->exposed_count; i++) {
        if (old->exposed[i].public_port == public_port &&
            port_set_has(f->former, plug_gateway_target(old, &old->exposed[i]))) {
            return true;
        }
    }
    return false;
}

static bool is_new_port(const struct readiness_facts *f, uint16_t port)
{
    return !port_set_has(f->former, port) && !declares(f->former_def, port);
}

static unsigned kind_of_former(const struct readiness_facts *f, uint16_t port)
{
    /* The image of a server goes on declaring the port that the file has replaced. */
    if (declares(f->def, port) && (readiness_is_on_gateways(f->def, port) ||
                                   !readiness_is_on_gateways(f->former_def, port))) {
        return PORT_KEPT;
    }
    if (f->is_blind) {
        return 0;
    }
    return declares(f->former_def, port) ? PORT_WITHDRAWN : PORT_UNDECLARED;
}

static unsigned kinds_of(const struct readiness_facts *f, uint16_t port)
{
    unsigned kinds = port_set_has(f->former, port) ? kind_of_former(f, port) : 0;
    for (size_t i = 0; i < f->def->exposed_count; i++) {
        const struct mu_exposed *e = &f->def->exposed[i];
        if (plug_gateway_target(f->def, e) == port) {
            kinds |= e->host != NULL ? PORT_OF_DOMAIN : 0;
            kinds |= has_answered(f, e->public_port) ? PORT_PUBLISHED : 0;
        }
    }
    for (size_t i = 0; is_new_port(f, port) && i < f->former->count; i++) {
        kinds |= port_set_has(f->open, f->former->v[i]) ? 0 : PORT_NEW;
    }
    return kinds;
}

/* ---- the rule ---- */

static unsigned circumstances_of(const struct readiness_facts *f)
{
    bool has_moved = false;
    for (size_t i = 0; i < f->open->count; i++) {
        has_moved |= declares(f->def, f->open->v[i]) && is_new_port(f, f->open->v[i]);
    }
    return (f->is_release ? IN_RELEASE : 0u) | (f->is_covered ? IS_COVERED : 0u) |
           (f->open->count == 0 && !f->has_open_udp ? IS_DEAF : 0u) |
           (has_moved ? HAS_MOVED : 0u) | (f->has_served ? HAS_SERVED : 0u) |
           (f->allows_fewer_ports ? IS_ACCEPTED : 0u);
}

/* Returns 0 if each port of these kinds is open. */
static uint16_t find_closed(const struct readiness_facts *f, unsigned kinds)
{
    size_t count = f->former->count;
    for (size_t i = 0; i < count + plug_port_count(f->def); i++) {
        uint16_t port = i < count ? f->former->v[i] : tcp_port_at(f->def, i - count);
        if (port != 0 && !port_set_has(f->open, port) &&
            (kinds_of(f, port) & kinds) != 0) {
            return port;
        }
    }
    return 0;
}

struct readiness readiness_judge(const struct readiness_facts *f)
{
    unsigned now = circumstances_of(f);
    for (size_t i = 0; i < MU_COUNT_OF(readiness_rows); i++) {
        const struct readiness_row *row = &readiness_rows[i];
        bool applies = (now & row->if_all) == row->if_all && (now & row->unless_any) == 0;
        uint16_t port = applies ? find_closed(f, row->kinds) : 0;
        if (port == 0) {
            continue;
        }
        if (row->verdict == READINESS_IN_GRACE && f->is_patience_over) {
            /* The warning is about a port that has worked. */
            return (struct readiness){READINESS_READY, row->kinds == PORT_NEW ? 0 : port};
        }
        return (struct readiness){row->verdict, port};
    }
    return (struct readiness){READINESS_READY, 0};
}
