/* Finds the records that a name has for one asker: bare names, aliases, numbers, and
 * peers that are not healthy yet. The cost grows only with the number of services that
 * have the name. No I/O. */
#ifndef MU_NAMES_LOOKUP_H
#define MU_NAMES_LOOKUP_H

#include "zone.h"

#define LOOKUP_NAMES_MAX 64

struct lookup {
    /* Their records together are the answer. Only an alias has several. */
    struct zone_name *names[LOOKUP_NAMES_MAX];
    size_t count;
    bool is_fleeting; /* the answer changes while instances start */
    bool is_self;     /* the answer is the address of the asker */
    bool is_early;    /* the asker belongs into the answer, but the table lacks it */
};

/* `name` is in lower case. `from` is the asker's address, or "" for the host itself. */
void lookup_name(const struct zone *z,
                 const char *name,
                 const char *from,
                 struct lookup *out);

#endif
