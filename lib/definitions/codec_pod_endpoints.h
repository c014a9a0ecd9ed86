/* `endpoints` and `healthCheck` of a pod's container. With the host's network, an
 * endpoint is a port of the host. With other networks, it is a port of the container, and
 * a port of the host may be mapped to it. The check names the endpoint that it connects
 * to. */
#ifndef MRT_CODEC_POD_ENDPOINTS_H
#define MRT_CODEC_POD_ENDPOINTS_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

/* A uniform view of an endpoint. struct mu_app stores an endpoint either as a port
 * definition or as a port mapping. */
struct mrt_endpoint {
    const char *name, *protocol;
    const struct mu_pairs *labels;
    bool has_host_port;
    uint16_t host_port;
    /* NULL if the pod uses the host's network. */
    const struct mu_app_port_mapping *mapping;
};
size_t mrt_endpoint_count(const struct mu_app *pod);
struct mrt_endpoint mrt_endpoint_at(const struct mu_app *pod, size_t i);

/* Append the endpoints of the container to the endpoints of the pod. `at` is the position
 * of the container in the body. */
void mrt_endpoints_decode(const struct mrt_at *at,
                          const struct json_t *container,
                          struct mu_app *pod,
                          struct mu_pod_container *out);
/* first: the index of the container's first endpoint among the endpoints of the pod. */
void mrt_endpoints_write(struct mu_jw *w,
                         const struct mu_pod_container *c,
                         const struct mu_app *pod,
                         size_t first);

void mrt_container_check_decode(const struct mrt_at *at,
                                const struct json_t *container,
                                const struct mu_app *pod,
                                size_t first,
                                struct mu_pod_container *out);
void mrt_container_check_write(struct mu_jw *w,
                               const struct mu_pod_container *c,
                               const struct mu_app *pod,
                               size_t first);

#endif
