/* The agent's side: implements <muster/secrets.h> by asking the leader. delivery.h
 * describes the exchange. No value is kept after the callback. Loop thread only. */
#ifndef SEC_AGENT_H
#define SEC_AGENT_H

#include <muster/host.h>
#include <muster/kind/api.h>
#include <muster/secrets.h>

#include "base/list.h"
#include "codec.h"
#include "kit/master_calls.h"

struct sec_agent {
    const struct mu_host *host;
    const struct mu_core *core;
    struct mu_secret_source source; /* for provide_secrets() */
    struct mu_list requests;
    char nonce[SEC_TOKEN_DIGITS + 1], ticket[SEC_TOKEN_DIGITS + 1];
    struct plug_jobs jobs;
    struct plug_calls calls;
    bool is_stopping;
};

void sec_agent_init(struct sec_agent *a,
                    const struct mu_host *host,
                    const struct mu_core *core);
/* As `ask` of struct plug_key_fetcher_calls. a->source cancels it. */
void *sec_agent_ask_key(struct sec_agent *a,
                        const char *name,
                        const char *version,
                        mu_secrets_cb cb,
                        void *arg);
/* The handler of SEC_TICKET_PATH. */
void sec_on_ticket(void *agent,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);
/* Stop asking, and call cb later. The requests stay open, because a task must not fail
 * when its agent stops. */
void sec_agent_stop(struct sec_agent *a, mu_cb cb, void *arg);
void sec_agent_release(struct sec_agent *a);

#endif
