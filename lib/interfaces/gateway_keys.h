/* The interfaces by which the key of a certificate reaches a gateway. The plugin
 * `secrets` carries it, with the ticket of stored secrets. Loop thread. */
#ifndef PLUG_GATEWAY_KEYS_H
#define PLUG_GATEWAY_KEYS_H

#include <muster/buf.h>
#include <muster/error.h>
#include <muster/secrets.h>

#define PLUG_KEY_FETCHER_INTERFACE "gateway_key_fetcher"
#define PLUG_KEY_KEEPER_INTERFACE "gateway_key_keeper"

/* `secrets` offers it on agents. The calls are as in struct mu_secret_source. */
struct plug_key_fetcher_calls {
    uint32_t struct_size;
    void *(*ask)(void *instance,
                 const char *name,
                 const char *version,
                 mu_secrets_cb cb,
                 void *arg);
    void (*cancel)(void *instance, void *request);
};

/* `services` offers it on masters. */
struct plug_key_keeper_calls {
    uint32_t struct_size;
    /* Append chain and key, if the agent is a gateway. The caller has checked its ticket.
     */
    int (*open)(void *instance,
                const char *agent_id,
                const char *name,
                const char *version,
                struct mu_buf *out,
                struct mu_error *err);
};

#endif
