/* The records of all our names. The zone follows a copy of the table through its events.
 * A change of an instance costs the same, however many others there are. No I/O. */
#ifndef MU_NAMES_ZONE_H
#define MU_NAMES_ZONE_H

#include "askers.h"
#include "base/prng.h"
#include "base/vec.h"
#include "services/copy.h"

enum zone_type { ZONE_A, ZONE_AAAA, ZONE_SRV, ZONE_TYPES };

struct zone_record {
    const char *value; /* an address, or the target of an SRV record */
    uint16_t port;
    uint32_t users;      /* several instances may have the same record */
    uint32_t dead_users; /* those of them that seem dead */
    uint32_t place;      /* in its set */
};
struct zone_set {
    struct zone_record **v;
    size_t count, cap;
};
/* A name exists while it has records, or while a name below it exists. */
struct zone_name {
    struct zone_set sets[ZONE_TYPES];
    size_t users;
};

/* The services that have one name. Never empty. */
struct zone_owners {
    const struct svc_service **v;
    size_t count, cap;
};

struct zone {
    struct askers askers; /* the owner passes the agent's lines to it */
    struct svc_copy copy; /* the owner applies lines to it */
    struct mu_map names, records, members;
    /* From a whole name after records_unify() to a struct zone_owners. */
    struct mu_map apps, aliases;
    /* The same for the private network, from the names without their groups' domains. */
    struct mu_map bare_apps, bare_aliases;
    MU_VEC(char *) masters; /* the addresses of master0, master1, ... */
    struct mu_prng prng;
};

/* `address` is the server's own. The zone must not move in memory. */
void zone_init(struct zone *z, const char *address, uint64_t seed);
void zone_release(struct zone *z);
/* `name` is in lower case, without the last dot. NULL: it does not exist. */
struct zone_name *zone_get(const struct zone *z, const char *name);
/* Are all instances with this record on hosts that seem dead? */
bool zone_seems_dead(const struct zone_record *r);
/* Move a random record from the places `place` and up to `place`, and return it. Calls
 * with 0, 1, 2, ... give a shuffled set. */
const struct zone_record *zone_draw(struct zone *z, struct zone_set *set, size_t place);

#endif
