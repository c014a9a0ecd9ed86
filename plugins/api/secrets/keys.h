/* Finds out which masters lack the key of the stored secrets, before one of them leads.
 *
 * While secrets are stored, the leader asks each standby for the id of its key. The
 * result goes to the log, to the list of secrets, and to the gauge
 * "secrets/masters_without_key", which /muster/status reads.
 *
 * A master with several keys also sends them to each master that lacks one, if that is
 * safe. Loop thread only. */
#ifndef SEC_KEYS_H
#define SEC_KEYS_H

#include <muster/host.h>
#include <muster/json_writer.h>
#include <muster/kind/api.h>

#include "base/map.h"
#include "kit/master_calls.h"
#include "sealing.h"

/* The plugin sets the first five members, and zeroes the rest. */
struct sec_keys {
    const struct mu_host *host;
    const struct mu_core *core;
    const char *key_path;
    struct plug_jobs jobs;
    struct plug_calls calls;     /* also those of a rotation */
    struct mu_map masters;       /* "host:port" -> struct known_master */
    struct sec_key_id wanted;    /* of the value that was set last; empty: no secrets */
    struct mu_strings own, used; /* ids: of this master's keys, and of the values' keys */
    struct sec_rotation *rotation; /* no survey runs meanwhile */
    bool has_gauge;
};

/* The handler of SEC_KEY_PATH. Each master answers for itself. */
void sec_on_key(void *keys,
                struct mu_http_exchange *x,
                const struct mu_http_request *req);
/* Look at the own key, and ask the standbys. Call this every few seconds. */
void sec_keys_survey(struct sec_keys *k);
/* The answers so far are out of date. */
void sec_keys_forget(struct sec_keys *k);
/* Write a sentence for each master that lacks the key, as elements of an array. */
void sec_keys_write_problems(const struct sec_keys *k, struct mu_jw *w);
void sec_keys_stop(struct sec_keys *k, mu_cb cb, void *arg);
void sec_keys_release(struct sec_keys *k);

#endif
