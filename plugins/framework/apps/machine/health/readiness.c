/* See readiness.h. */
#include "machine/health/readiness.h"

#include <muster/compose.h>

#include "apps/app_ports.h"
#include "apps/port_check.h"

/* ---- declarations ---- */

/* How firmly a definition says that its service has a TCP port. */
enum port_claim { CLAIM_NONE, CLAIM_GUESSED, CLAIM_DECLARED, CLAIM_ON_GATEWAYS };

static uint16_t tcp_port_at(const struct mu_app *def, size_t index)
{
    const struct plug_port port = plug_port_at(def, index);
    return port.has_tcp ? port.container_port : 0;
}

static enum port_claim claim_on(const struct mu_app *def, uint16_t port)
{
    for (size_t i = 0; i < def->exposed_count; i++) {
        if (plug_gateway_target(def, &def->exposed[i]) == port) {
            return CLAIM_ON_GATEWAYS;
        }
    }
    for (size_t i = 0; def->compose != NULL && i < def->compose->port_count; i++) {
        if (def->compose->ports[i].number == port && !def->compose->ports[i].is_udp) {
            return CLAIM_DECLARED;
        }
    }
    for (size_t i = 0; i < plug_port_count(def); i++) {
        if (tcp_port_at(def, i) == port) {
            return CLAIM_GUESSED;
        }
    }
    return CLAIM_NONE;
}

bool readiness_is_on_gateways(const struct mu_app *def, uint16_t port)
{
    return claim_on(def, port) == CLAIM_ON_GATEWAYS;
}

/* A worker may open any port for the time of one job. */
void readiness_keep_telling(const struct mu_app *def, struct port_set *open)
{
    for (size_t i = open->count; i-- > 0 && open->v[i] >= PLUG_FIRST_EPHEMERAL_PORT;) {
        if (claim_on(def, open->v[i]) == CLAIM_NONE) {
            MU_VEC_REMOVE(open, i);
        }
    }
}

/* ---- closed ports ---- */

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

/* Visitors know a published port by its number on the gateways, wherever it leads. */
static uint16_t find_closed_published(const struct readiness_facts *f)
{
    for (size_t i = 0; i < f->def->exposed_count; i++) {
        const struct mu_exposed *e = &f->def->exposed[i];
        uint16_t port = plug_gateway_target(f->def, e);
        if (port != 0 && !port_set_has(f->open, port) &&
            has_answered(f, e->public_port)) {
            return port;
        }
    }
    return 0;
}

/* A port has lost its declaration if the claim on it has become weaker. The image of a
 * server usually goes on declaring the standard port. */
static uint16_t find_closed_former(const struct readiness_facts *f)
{
    for (size_t i = 0; i < f->former->count; i++) {
        uint16_t port = f->former->v[i];
        enum port_claim claim = claim_on(f->def, port);
        if (!port_set_has(f->open, port) && claim != CLAIM_NONE &&
            claim >= claim_on(f->former_def, port)) {
            return port;
        }
    }
    return 0;
}

/* A port that only the new version declares, and that is open or closed. 0: none. */
static uint16_t find_new_port(const struct readiness_facts *f, bool is_open)
{
    for (size_t i = 0; i < plug_port_count(f->def); i++) {
        uint16_t port = tcp_port_at(f->def, i);
        if (port != 0 && port_set_has(f->open, port) == is_open &&
            !port_set_has(f->former, port) &&
            claim_on(f->former_def, port) == CLAIM_NONE) {
            return port;
        }
    }
    return 0;
}

/* The new port to which a former one may be moving, if that is still closed. */
static uint16_t find_closed_successor(const struct readiness_facts *f)
{
    for (size_t i = 0; i < f->former->count; i++) {
        if (!port_set_has(f->open, f->former->v[i])) {
            return find_new_port(f, false);
        }
    }
    return 0;
}

static bool has_withdrawn_ports(const struct readiness_facts *f)
{
    for (size_t i = 0; i < f->former->count; i++) {
        uint16_t port = f->former->v[i];
        if (claim_on(f->def, port) >= claim_on(f->former_def, port)) {
            return false;
        }
    }
    return true;
}

/* A former port that no version has declared, as behind a proxy whose image has the
 * address. It may be a debugger's port just as well, so it gets only a warning. */
static uint16_t find_closed_undeclared(const struct readiness_facts *f)
{
    for (size_t i = 0; f->is_release && !f->is_blind && i < f->former->count; i++) {
        uint16_t port = f->former->v[i];
        if (!port_set_has(f->open, port) && claim_on(f->former_def, port) == CLAIM_NONE) {
            return port;
        }
    }
    return 0;
}

/* ---- the rule ---- */

static struct readiness after_grace(bool is_over, uint16_t port)
{
    return (struct readiness){is_over ? READINESS_READY : READINESS_IN_GRACE, port};
}

/* `closed` is a former port that the instance needs, or 0. */
static struct readiness judge_deaf(const struct readiness_facts *f, uint16_t closed)
{
    if (closed == 0 && f->is_blind) {
        return (struct readiness){READINESS_READY, 0};
    }
    bool is_no_server =
        closed == 0 && has_withdrawn_ports(f) && find_new_port(f, false) == 0;
    uint16_t named = closed != 0 ? closed : f->former->v[0];
    if (f->allows_fewer_ports || is_no_server || (closed == 0 && f->has_served)) {
        return after_grace(f->running_ms >= READINESS_PATIENCE_MS, named);
    }
    return (struct readiness){READINESS_LACKS_FORMER, named};
}

struct readiness readiness_judge(const struct readiness_facts *f)
{
    uint16_t closed = readiness_closed_domain(f->def, f->open);
    if (closed != 0) {
        return (struct readiness){READINESS_LACKS_DOMAIN, closed};
    }
    if (f->former->count == 0) {
        return (struct readiness){READINESS_READY, 0};
    }
    uint16_t published = find_closed_published(f);
    /* Replicas of one version may differ in their inner ports, as a primary does. */
    closed = published != 0 || !f->is_release ? published : find_closed_former(f);
    if (f->open->count == 0 && !f->has_open_udp) {
        return judge_deaf(f, closed);
    }
    if (closed == 0) {
        bool is_early = f->listening_ms < READINESS_GRACE_MS;
        closed = is_early ? find_closed_successor(f) : 0;
        closed = closed != 0 ? closed : find_closed_undeclared(f);
        return after_grace(closed == 0 || !is_early, closed);
    }
    if (!(f->is_covered || f->has_old_peers) || f->allows_fewer_ports) {
        return after_grace(f->listening_ms >= READINESS_GRACE_MS, closed);
    }
    /* The image may still declare a port that the file has moved. */
    if (!f->is_covered || f->has_served ||
        (published == 0 && find_new_port(f, true) != 0)) {
        return after_grace(f->running_ms >= READINESS_PATIENCE_MS, closed);
    }
    return (struct readiness){READINESS_LACKS_FORMER, closed};
}
