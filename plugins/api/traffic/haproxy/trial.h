/* A trial of HAProxy's files before a reload, with `haproxy -c`.
 *
 * Since 3.1, the master counts its worker as an old one after a reload that failed. The
 * next reload then does not take over that worker's sockets, and the connections that
 * wait in them are lost. So these versions reload only files that have passed a trial.
 * The owner embeds the struct, and keeps it while is_running is set. Loop thread only. */
#ifndef HAP_TRIAL_H
#define HAP_TRIAL_H

#include <muster/host.h>

struct hap_trial {
    /* The owner sets these. */
    const char *program, *dir;
    /* `refusal` is HAProxy's output, which the callback may change. It is NULL if the
     * files are good, and also if the trial has no result. */
    void (*cb)(void *arg, char *refusal);
    void *arg;

    bool is_running;
    char *refusal; /* a worker owns it while is_running is set */
};

/* No trial may be running. Returns false if the host has no thread, and otherwise the
 * callback follows. */
bool hap_trial_begin(struct hap_trial *t, const struct mu_host *host);

#endif
