/* The settings of a project's maintenance mode, in which the gateways respond with 503
 * for its domains. One JSON form serves the API, the store and the service table. No I/O.
 */
#ifndef MU_SERVICES_CODEC_MAINTENANCE_H
#define MU_SERVICES_CODEC_MAINTENANCE_H

#include <jansson.h>

#include <muster/task.h>

/* The page must fit into one command and one response of the smallest gateway. */
enum { SVC_PAGE_BYTES_MAX = 8192 };

struct svc_maintenance {
    uint32_t retry_after_s;    /* 0: the mode is off, and the rest is empty */
    struct mu_strings allowed; /* networks of clients that still get through */
    char *page;                /* HTML; NULL: the gateway's own text */
};

/* Fill the zeroed `out`, which needs a release in any case. Other fields are ignored.
 * Returns NULL, or a constant sentence that says which field is wrong. */
const char *svc_maintenance_decode(const json_t *o, struct svc_maintenance *out);
json_t *svc_maintenance_encode(const struct svc_maintenance *m);

struct svc_maintenance svc_maintenance_copy(const struct svc_maintenance *m);
bool svc_maintenance_equal(const struct svc_maintenance *a,
                           const struct svc_maintenance *b);
void svc_maintenance_release(struct svc_maintenance *m);

#endif
