/* Keeps one HAProxy, a master with its workers, in step with the table. It serves what
 * its options name: the inner traffic, the gateway, or both. This module writes its
 * files, runs it through program.h, talks to its sockets, and reloads it.
 *
 * Calls and events without a comment are those of haproxy.h, for this HAProxy alone. */
#ifndef HAP_PROCESS_H
#define HAP_PROCESS_H

#include "haproxy.h"

struct hap_process;

struct hap_process_events {
    void (*applied)(void *arg, uint64_t mark);
    void (*connections)(void *arg, const char *instance_id, uint32_t count);
    void (*problem)(void *arg, const char *service_id, const char *text);
    /* This HAProxy's share of a gauge. */
    void (*gauge)(void *arg, const char *name, uint64_t value);
    /* The worker was found to need no reload. */
    void (*settled)(void *arg);
    void (*requests)(void *arg, const struct svc_line *line);
    /* See dead_peers.h. Pass it on to each HAProxy with hap_process_set_mute(). */
    void (*mute)(void *arg, const char *address, bool is_mute);
};

enum hap_place {
    HAP_MAIN = 0,
    HAP_APART,      /* in HAP_GATEWAY_DIR */
    HAP_BESIDE_MAIN /* the same, while another serves the main directory */
};

int hap_process_open(const struct mu_host *host,
                     const struct hap_options *options,
                     enum hap_place place,
                     const struct hap_process_events *events,
                     void *arg,
                     struct hap_process **out,
                     struct mu_error *err);
void hap_process_close(struct hap_process *h, bool must_end, mu_cb closed_cb, void *arg);

void hap_process_service_changed(struct hap_process *h,
                                 const struct svc_service *before,
                                 const struct svc_service *after,
                                 const char *address);
void hap_process_instance_changed(struct hap_process *h,
                                  const struct svc_instance *before,
                                  const struct svc_instance *after);
void hap_process_node_changed(struct hap_process *h,
                              const struct svc_node *before,
                              const struct svc_node *after);
void hap_process_keepers_changed(struct hap_process *h);
void hap_process_set_mute(struct hap_process *h, const char *address, bool is_mute);
void hap_process_set_path(struct hap_process *h, const char *agent_id, bool is_poor);
void hap_process_mark(struct hap_process *h, uint64_t mark);
void hap_process_report_again(struct hap_process *h);
void hap_process_begin(struct hap_process *h);

/* For those that put questions of their own to HAProxy. Valid in this turn of the loop.
 */
struct hap_process_view {
    const struct hap_model *model;
    const struct hap_processes *processes;
    int dir;
    bool runs;
    bool is_steady; /* the model describes the current worker */
};
struct hap_process_view hap_process_view(const struct hap_process *h);

/* Each start shares the listening sockets of `giver`, which serves the main directory.
 * NULL ends that. */
void hap_process_set_giver(struct hap_process *h, const struct hap_process *giver);
/* Add the last count of connections(). Returns false if there has been none. */
bool hap_process_add_connections(const struct hap_process *h,
                                 const char *instance_id,
                                 uint32_t *sum);
/* Report each problem as over, inside this call. */
void hap_process_retract_problems(struct hap_process *h);

#endif
