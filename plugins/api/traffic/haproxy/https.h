/* The cluster's certificates on a gateway: fetches their keys, gives them to the running
 * worker, keeps them on disk, and reports what is served.
 * plugins/api/traffic/haproxy/README.md has the design. Loop thread only. The calls
 * block.
 *
 * HAP_SITES_MAP serves the rules, and tells an agent what a running worker has:
 *
 *     acme:NAME   the thumbprint for its challenges
 *     ready:NAME  visitors may be sent to HTTPS
 *     has:NAME    the version of its certificate
 *     console     the leader's address, if visitors may go there
 *     tls         the worker has the list of certificates */
#ifndef HAP_HTTPS_H
#define HAP_HTTPS_H

#include <muster/host.h>

#include "certificates.h"
#include "console.h"
#include "model.h"

struct hap_https {
    /* The owner sets these members of a zeroed struct. */
    const struct mu_host *host;
    struct hap_model *model; /* its counted() also takes the reports */
    struct hap_certificates *files;
    const char *keys_dir; /* relative to HAProxy's directory */
    mu_cb wake;           /* has_work is set */
    void *wake_arg;
    struct hap_console console;

    bool has_work;     /* call hap_https_ask() */
    bool needs_reload; /* no command can make the change */
    struct mu_map sites;
    size_t awaited_count; /* the HTTPS port waits for so many of them */
    struct mu_map live;   /* the worker's map */
    bool knows_worker, must_sweep;
    bool is_changing;      /* the last question was not the one for the map */
    struct hap_site *sent; /* that question had its certificate */
};

/* As in struct svc_table_events. */
void hap_https_node_changed(struct hap_https *h,
                            const struct svc_node *before,
                            const struct svc_node *after);
/* Call it once a second. */
void hap_https_tick(struct hap_https *h);
/* The worker is another one, or has ended. */
void hap_https_forget_worker(struct hap_https *h, bool has_ended);
void hap_https_report_again(struct hap_https *h);
/* Return the next commands for the worker, or NULL. The caller frees them. They may hold
 * a key. Pass their answers on, if there are any. */
char *hap_https_ask(struct hap_https *h);
bool hap_https_take(struct hap_https *h, char *answers);

/* For a start or a reload. Append to HAProxy's list, and write the map. */
void hap_https_write(const struct hap_https *h,
                     bool has_tls,
                     struct mu_buf *out_list,
                     struct mu_buf *out_map);
bool hap_https_has_keys(const struct hap_https *h);
/* Call this before the HTTPS port opens. A gateway without keys fetches them. Returns
 * true while the port should wait for that. are_ports_changed tells of the end. */
bool hap_https_await_keys(struct hap_https *h);
/* As hap_certificates_blame(). */
bool hap_https_blame(struct hap_https *h, const char *alert);
void hap_https_release(struct hap_https *h);

#endif
