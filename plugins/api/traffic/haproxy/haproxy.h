/* Keeps this host's HAProxies in step with the table of services: one for inner traffic,
 * and one for the gateway. This is the only header of the folder that the rest of the
 * plugin includes.
 *
 * The owner passes on the table's changes. This module copies what it needs of
 * options and entries. Loop thread only. Events come from the loop, never inside a call,
 * and must not call hap_close(). */
#ifndef TRAFFIC_HAPROXY_H
#define TRAFFIC_HAPROXY_H

#include <muster/host.h>

#include "edge.h"
#include "services/codec.h"

struct hap;

struct hap_options {
    /* The path of HAProxy. NULL: none is wanted. hap_open() ends each that is not. */
    const char *program;
    const char *dir; /* absolute; hap_open() makes it, and nobody else writes there */
    /* The listener to which nftables redirects all TCP ports of all service addresses.
     * NULL: this host serves no names. */
    const char *inner_ip;
    uint16_t inner_port;
    const char *gateway_ip;         /* "::", "127.0.0.1"; NULL: not a gateway */
    uint16_t http_port, https_port; /* 0: none */
    bool spares_web_ports;          /* open these two only while there is a route */
    const char *certificates_dir;   /* NULL: none */
    const char *ca_file;            /* verifies the masters; NULL: none */
    const char *groups;             /* --gateway_groups, with commas; NULL: none */
    struct hap_edge edge;
    /* Return for whom this host keeps the port, such as "a master", or NULL if it may be
     * a public port. is_label: marathon-lb's labels ask for it. May be NULL. */
    const char *(*keeper)(void *arg, uint16_t port, bool is_label);
    /* Tells the set of the public ports that the gateway has got, in decimal. It gets
     * keeper_arg, and takes the set's content. May be NULL. */
    void (*tell_ports)(void *arg, struct mu_map *ports);
    void *keeper_arg;
};

struct hap_events {
    /* All changes before the call of hap_mark() with this number are in effect, and
     * connections() has told of the instances that they withdrew. */
    void (*applied)(void *arg, uint64_t mark);
    /* The open connections of an instance in SVC_LEAVING: once when it is withdrawn, and
     * then when the number changes. 0 is final. */
    void (*connections)(void *arg, const char *instance_id, uint32_t count);
    /* The problem of a service on this host has changed. text is NULL if it has none any
     * more. service_id is "" for the host itself, as for a bad certificate. Each `source`
     * has problems of its own. This module logs the problems. */
    void (*problem)(void *arg,
                    const char *source,
                    const char *service_id,
                    const char *text);
    /* A line of the type SVC_LINE_REQUESTS, SVC_LINE_TCP_COUNTS, SVC_LINE_EJECTION,
     * SVC_LINE_ROLE or SVC_LINE_SITE. */
    void (*requests)(void *arg, const struct svc_line *line);
};

/* As trf_program_runs() and trf_program_kill_strays(), for the `dir` of the options. */
bool hap_runs(const char *dir);
bool hap_kill_strays(const char *dir);

int hap_open(const struct mu_host *host,
             const struct hap_options *options,
             const struct hap_events *events,
             void *arg,
             struct hap **out,
             struct mu_error *err);
/* HAProxy runs on, unless must_end. No event follows. closed_cb comes from the loop. */
void hap_close(struct hap *h, bool must_end, mu_cb closed_cb, void *arg);

/* As in struct svc_table_events. `address` is the IPv4 address of `after` on this host,
 * or NULL. If only the address changes, pass the service as both. */
void hap_service_changed(struct hap *h,
                         const struct svc_service *before,
                         const struct svc_service *after,
                         const char *address);
void hap_instance_changed(struct hap *h,
                          const struct svc_instance *before,
                          const struct svc_instance *after);
void hap_node_changed(struct hap *h,
                      const struct svc_node *before,
                      const struct svc_node *after);
/* See hap_ejections_set_path(). */
void hap_set_path(struct hap *h, const char *agent_id, bool is_poor);
/* keeper() may have other answers. */
void hap_keepers_changed(struct hap *h);
/* Ask for the event applied(). A later mark may stand in for an earlier one. */
void hap_mark(struct hap *h, uint64_t mark);
/* Repeat the events connections() and problem() for all that have a value, as a new
 * leader needs them. */
void hap_report_again(struct hap *h);

/* Start HAProxy, or take over that of an earlier agent. Call this once, after the stored
 * table has been passed on. Until then HAProxy is left alone. */
void hap_begin(struct hap *h);

#endif
