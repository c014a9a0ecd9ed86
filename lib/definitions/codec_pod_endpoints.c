/* See codec_pod_endpoints.h. */
#include "definitions/codec_pod_endpoints.h"

#include <string.h>
#include <strings.h>

#include <muster/json_writer.h>

#include "definitions/codec_checks.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"
#include "kit/json_members.h"

/* There is a limit because each endpoint is compared with all other endpoints of the
 * pod. */
enum { ENDPOINTS_MAX = 256 };

/* ---- endpoints ---- */

/* The names of an endpoint's protocols are stored as one text, with commas. */
enum { PROTOCOLS_BYTES_MAX = 1024 };

/* Read the list `protocol`, and set *slot to the transport that struct mu_port_definition
 * uses: "tcp", "udp" or "udp,tcp". As in Marathon, the names are free. Each name other
 * than "udp" is a protocol on top of TCP. */
static void read_protocols(const struct mrt_at *in,
                           const json_t *e,
                           const char *endpoint,
                           struct mu_app *pod,
                           char **slot)
{
    struct mu_strings names = {0};
    struct mu_buf all;
    bool tcp = false, udp = false, has_other = false;
    mu_buf_init(&all, PROTOCOLS_BYTES_MAX);
    (void)mrt_read_words(in, e, "protocol", &names);
    for (size_t i = 0; i < names.count; i++) {
        const char *name = names.v[i];
        if (name[0] == '\0' || strchr(name, ',') != NULL) {
            mrt_refuse(in, "protocol",
                       "must be a list of names without commas, such as [\"tcp\", "
                       "\"udp\"] or [\"http\"]");
            break;
        }
        if (strcasecmp(name, "sctp") == 0 && pod->network_mode != MU_APP_NET_HOST &&
            mrt_get(in, e, "hostPort") != NULL) {
            mrt_refuse(in, "protocol",
                       "a hostPort can be forwarded for TCP and UDP only. Leave it out, "
                       "or use the host's network");
            break;
        }
        bool is_udp = strcasecmp(name, "udp") == 0;
        tcp |= !is_udp;
        udp |= is_udp;
        has_other |= strcmp(name, "tcp") != 0 && strcmp(name, "udp") != 0;
        (void)mu_buf_printf(&all, "%s%s", i > 0 ? "," : "", name); /* checked below */
    }
    if (has_other && !mu_buf_ok(&all)) {
        mrt_refuse(in, "protocol", "the names must have at most 1024 bytes together");
    } else if (has_other && endpoint != NULL) {
        mu_pairs_add(&pod->endpoint_protocols, endpoint, mu_buf_str(&all));
    }
    mu_text_set(slot, tcp && udp ? "udp,tcp" : udp ? "udp" : "tcp");
    mu_buf_release(&all);
    mu_strings_release(&names);
}

size_t mrt_endpoint_count(const struct mu_app *pod)
{
    return pod->port_count + pod->mapping_count;
}

struct mrt_endpoint mrt_endpoint_at(const struct mu_app *pod, size_t i)
{
    /* Only one of the two lists has elements. */
    if (i < pod->port_count) {
        const struct mu_port_definition *p = &pod->ports[i];
        return (struct mrt_endpoint){.name = p->name,
                                     .protocol = p->protocol,
                                     .labels = &p->labels,
                                     .has_host_port = true,
                                     .host_port = p->port};
    }
    const struct mu_app_port_mapping *m = &pod->mappings[i - pod->port_count];
    return (struct mrt_endpoint){.name = m->name,
                                 .protocol = m->protocol,
                                 .labels = &m->labels,
                                 .has_host_port = m->has_host_port,
                                 .host_port = m->host_port,
                                 .mapping = m};
}

/* Add a problem if the endpoint that was just added has the same name or the same host
 * port as an earlier endpoint of the pod. */
static void check_unique(const struct mrt_at *in, const struct mu_app *pod)
{
    size_t last = mrt_endpoint_count(pod) - 1;
    struct mrt_endpoint p = mrt_endpoint_at(pod, last);
    for (size_t i = 0; i < last; i++) {
        struct mrt_endpoint q = mrt_endpoint_at(pod, i);
        if (p.name != NULL && q.name != NULL && strcmp(p.name, q.name) == 0) {
            mrt_refuse(in, "name", "Endpoint names must be unique");
        }
        if (p.host_port != 0 && p.host_port == q.host_port) {
            mrt_refuse(in, "hostPort", "another endpoint of the pod has the same port");
        }
    }
}

static bool
read_port(const struct mrt_at *in, const json_t *e, const char *key, uint16_t *out)
{
    int64_t n;
    bool is_given = mrt_read_int(in, e, key, 0, UINT16_MAX, &n);
    *out = is_given ? (uint16_t)n : 0;
    return is_given;
}

static void
decode_host_endpoint(const struct mrt_at *in, const json_t *e, struct mu_app *pod)
{
    struct mu_port_definition *p = mu_app_add_port(pod);
    (void)mrt_read_name(in, e, "name", &p->name);
    /* Port 0 means any free port. Marathon's clients leave out `hostPort` in that
     * case. */
    (void)read_port(in, e, "hostPort", &p->port);
    read_protocols(in, e, p->name, pod, &p->protocol);
    (void)mrt_read_pairs(in, e, "labels", &p->labels);
    if (mrt_get(in, e, "containerPort") != NULL) {
        mrt_refuse(in, "containerPort",
                   "is not allowed when using host-mode networking; the container must "
                   "listen on the port of the host");
    }
    if (json_array_size(mrt_get(in, e, "networkNames")) > 0) {
        mrt_refuse(in, "networkNames", "is not allowed when using host-mode networking");
    }
}

static void
decode_mapped_endpoint(const struct mrt_at *in, const json_t *e, struct mu_app *pod)
{
    struct mu_app_port_mapping *m = mu_app_add_mapping(pod);
    (void)mrt_read_name(in, e, "name", &m->name);
    bool is_given = read_port(in, e, "containerPort", &m->container_port);
    m->has_host_port = read_port(in, e, "hostPort", &m->host_port);
    if (!is_given) {
        mrt_refuse(in, "containerPort",
                   "is required when using container-mode networking");
    } else if (m->container_port == 0 && !m->has_host_port) {
        mrt_refuse(in, "containerPort", "must not be 0 without a hostPort");
    }
    read_protocols(in, e, m->name, pod, &m->protocol);
    (void)mrt_read_pairs(in, e, "labels", &m->labels);
    (void)mrt_read_words(in, e, "networkNames", &m->network_names);
    for (size_t i = 0; i < m->network_names.count; i++) {
        if (pod->network_names.count == 0 ||
            strcmp(m->network_names.v[i], pod->network_names.v[0]) != 0) {
            mrt_refuse(in, "networkNames",
                       "must contain only names of the pod's networks");
        }
    }
}

void mrt_endpoints_decode(const struct mrt_at *at,
                          const json_t *container,
                          struct mu_app *pod,
                          struct mu_pod_container *out)
{
    const json_t *list = mrt_read_array(at, container, "endpoints");
    size_t i;
    json_t *e;
    if (json_array_size(list) + mrt_endpoint_count(pod) > ENDPOINTS_MAX) {
        mrt_refuse(at, "endpoints",
                   "the pod has too many endpoints, expected 256 or less");
        return;
    }
    json_array_foreach (list, i, e) {
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "endpoints", i, path);
        const struct mrt_at in = {at->problems, path};
        if (pod->network_mode == MU_APP_NET_HOST) {
            decode_host_endpoint(&in, e, pod);
        } else {
            decode_mapped_endpoint(&in, e, pod);
        }
        check_unique(&in, pod);
        out->endpoint_count++;
    }
    /* In the host's network, a hostPort other than 0 asks for exactly that port of the
     * host. An app expresses this with require_ports, so set that member for the pod
     * too. */
    pod->require_ports = pod->network_mode == MU_APP_NET_HOST;
}

static void
protocols_write(struct mu_jw *w, const struct mu_app *pod, const struct mrt_endpoint *p)
{
    const char *names =
        p->name != NULL ? mu_pairs_get(&pod->endpoint_protocols, p->name) : NULL;
    if (names == NULL) {
        names = strcmp(p->protocol, "udp,tcp") == 0 ? "tcp,udp" : p->protocol;
    }
    plug_kv_array(w, "protocol");
    while (*names != '\0') {
        size_t len = strcspn(names, ",");
        mu_jw_string_len(w, names, len);
        names += len + (names[len] == ',' ? 1 : 0);
    }
    mu_jw_array_end(w);
}

void mrt_endpoints_write(struct mu_jw *w,
                         const struct mu_pod_container *c,
                         const struct mu_app *pod,
                         size_t first)
{
    plug_kv_array(w, "endpoints");
    for (size_t i = 0; i < c->endpoint_count; i++) {
        mu_jw_object_begin(w);
        struct mrt_endpoint p = mrt_endpoint_at(pod, first + i);
        mu_jw_kv_string(w, "name", p.name);
        if (p.mapping != NULL) {
            mu_jw_kv_int(w, "containerPort", p.mapping->container_port);
        }
        if (p.has_host_port) {
            mu_jw_kv_int(w, "hostPort", p.host_port);
        }
        protocols_write(w, pod, &p);
        mrt_pairs_write(w, "labels", p.labels);
        if (p.mapping != NULL && p.mapping->network_names.count > 0) {
            mrt_strings_write(w, "networkNames", &p.mapping->network_names);
        }
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

/* ---- the check ---- */

/* Replace the endpoint's name in the check with the endpoint's index in its container. */
static void resolve_endpoint(const struct mrt_at *in,
                             const struct mu_app *pod,
                             size_t first,
                             struct mu_check *c)
{
    const char *kind = c->protocol == MU_CHECK_TCP ? "tcp/endpoint" : "http/endpoint";
    if (c->protocol == MU_CHECK_COMMAND) {
        return;
    }
    /* The endpoints of this container begin at `first` and reach to the end of the pod's
     * list, because later containers have not been read yet. */
    size_t i = first;
    size_t count = mrt_endpoint_count(pod);
    for (; i < count; i++) {
        const char *name = mrt_endpoint_at(pod, i).name;
        if (c->port_name != NULL && name != NULL && strcmp(name, c->port_name) == 0) {
            break;
        }
    }
    if (i == count) {
        mrt_refuse(in, kind, "must be the name of an endpoint of this container");
    }
    c->has_port = false;
    c->port_index = (uint32_t)(i - first);
    mu_text_set(&c->port_name, NULL);
}

void mrt_container_check_decode(const struct mrt_at *at,
                                const json_t *container,
                                const struct mu_app *pod,
                                size_t first,
                                struct mu_pod_container *out)
{
    json_t *o = mrt_read_object(at, container, "healthCheck");
    char path[MRT_PATH_MAX];
    mrt_path(at, "healthCheck", path);
    const struct mrt_at in = {at->problems, path};
    if (o != NULL) {
        struct mu_check *c = mu_checks_add(&out->checks);
        mrt_pod_check_decode(&in, o, c);
        resolve_endpoint(&in, pod, first, c);
    }
}

static void command_write(struct mu_jw *w, const char *command)
{
    plug_kv_object(w, "exec");
    plug_kv_object(w, "command");
    mu_jw_kv_string(w, "shell", command);
    mu_jw_object_end(w);
    mu_jw_object_end(w);
}

static void address_write(struct mu_jw *w, const struct mu_check *c, const char *endpoint)
{
    plug_kv_object(w, c->protocol == MU_CHECK_TCP ? "tcp" : "http");
    mu_jw_kv_string(w, "endpoint", endpoint);
    if (c->protocol != MU_CHECK_TCP) {
        plug_kv_optional(w, "path", c->path);
        mu_jw_kv_string(w, "scheme", c->protocol == MU_CHECK_HTTPS ? "HTTPS" : "HTTP");
    }
    mu_jw_object_end(w);
}

void mrt_container_check_write(struct mu_jw *w,
                               const struct mu_pod_container *container,
                               const struct mu_app *pod,
                               size_t first)
{
    if (container->checks.count == 0) {
        return;
    }
    const struct mu_check *c = &container->checks.v[0];
    plug_kv_object(w, "healthCheck");
    if (c->protocol == MU_CHECK_COMMAND) {
        command_write(w, c->command);
    } else {
        address_write(w, c, mrt_endpoint_at(pod, first + c->port_index).name);
    }
    mu_jw_kv_int(w, "gracePeriodSeconds", (int64_t)(c->grace_ms / 1000));
    mu_jw_kv_int(w, "intervalSeconds", (int64_t)(c->interval_ms / 1000));
    mu_jw_kv_int(w, "maxConsecutiveFailures", c->max_failures);
    mu_jw_kv_int(w, "timeoutSeconds", (int64_t)(c->timeout_ms / 1000));
    mu_jw_kv_int(w, "delaySeconds", (int64_t)(c->delay_ms / 1000));
    mu_jw_object_end(w);
}
