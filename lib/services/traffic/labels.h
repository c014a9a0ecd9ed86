/* Reads the labels with which apps asked marathon-lb, DC/OS and Traefik for traffic.
 *
 * The table of services and the rules claim_hosts and claim_ports must agree on what a
 * label means, so both use this reader. Labels are free text, and stored apps have them.
 * So a bad value refuses nothing: the reader leaves it out, and adds a sentence to
 * `problems`, which may be NULL. `index` is a port's index (app_ports.h). No I/O. */
#ifndef PLUG_TRAFFIC_LABELS_H
#define PLUG_TRAFFIC_LABELS_H

#include <muster/app.h>

#include "services/traffic/routes.h"

/* ---- marathon-lb ---- */

enum { PLUG_LB_VALUES_MAX = 64 };

struct plug_lb_port {
    /* At least one: letters, digits and "-._". "*": the port has a host name or a public
     * port but no group, so only a balancer for all groups serves it. */
    struct mu_strings groups;
    /* Each host is routed with each path, or as a whole if there is no path. All values
     * follow routes.h, and there are at most PLUG_LB_VALUES_MAX such pairs. */
    struct mu_strings hosts, paths;
    /* HAPROXY_n_PORT, or else the service port. 0: the port has neither. */
    uint16_t public_port;
    bool has_port_label;
    bool has_mode, is_http; /* HAPROXY_n_MODE. Without it, is_http: there are hosts */
    bool is_sticky, wants_https; /* these also apply to the routes of `expose` */
};
/* Return false if marathon-lb would not serve the port: it has no group, is not enabled,
 * or has no TCP. *out then has only is_sticky and wants_https. */
bool plug_lb_read(const struct mu_app *app,
                  size_t index,
                  struct plug_lb_port *out,
                  struct mu_strings *problems);
void plug_lb_release(struct plug_lb_port *p);
/* Name the labels that belong to none of the app's ports. */
void plug_lb_find_strays(const struct mu_app *app, struct mu_strings *problems);

/* ---- DC/OS ---- */

enum { PLUG_VIPS_MAX = 16 }; /* for each port */

struct plug_vip {
    const char *label; /* the key, borrowed from the app */
    bool is_address;
    /* A numeric IPv4 address, or "NAME.FRAMEWORK.l4lb.thisdcos.directory". */
    char host[PLUG_HOST_MAX + 1];
    size_t name_len;               /* of NAME */
    char alias[PLUG_HOST_MAX + 1]; /* see names.h; "": none */
    uint16_t port;
};
/* Call cb for each valid VIP label of the port. */
void plug_vips_read(const struct mu_app *app,
                    size_t index,
                    const char *framework_name,
                    void (*cb)(void *arg, const struct plug_vip *vip),
                    void *arg,
                    struct mu_strings *problems);

/* ---- Traefik ---- */

/* Return whether a router's rule matches only requests for hosts that it names, and add
 * those to out_hosts. Such a rule has no brackets around matchers and no negation, and
 * each of its alternatives has Host() or HostSNI(). */
bool plug_traefik_rule_hosts(const char *rule, struct mu_strings *out_hosts);

/* ---- claims ---- */

/* An address whose traffic an app asks for, in `expose` or in a label. */
struct plug_claim {
    bool is_port;
    /* The host, the address or the port, as rules name it. NULL: any. "0": the
     * service port that the scheduler will choose. */
    const char *object;
    /* With `object`, this tells claims apart: a path, a VIP's port, a rule, or "". */
    const char *detail;
    const char *member; /* where the definition says so, such as "HAPROXY_0_VHOST" */
    const char *alias;  /* that comes with the name of a VIP; NULL: none */
};
/* Only the claims of Docker's parameters `publish` and `label`, which jobs have too. */
void plug_parameter_claims_read(const struct mu_app *app,
                                void (*cb)(void *arg, const struct plug_claim *claim),
                                void *arg);
/* The claim is valid only during the call. */
void plug_claims_read(const struct mu_app *app,
                      const char *framework_name,
                      void (*cb)(void *arg, const struct plug_claim *claim),
                      void *arg);

#endif
