/* For a relay (relay.h) whose request may lose its validity while the target works on it.
 * The plugin gets the last word before the client sees any of the answer. Only relays
 * with an answer_head have this. Loop thread. */
#ifndef PLUG_RELAY_VETO_H
#define PLUG_RELAY_VETO_H

#include "kit/relay.h"

/* Gets the relay's arg. Return NULL to let the answer pass. Otherwise refused() gets 409
 * and the returned text, which is borrowed. */
typedef const char *(*plug_relay_veto_cb)(void *arg, struct mu_http_exchange *x);

/* cb may be NULL. */
void plug_relay_set_veto(struct plug_relay *r, plug_relay_veto_cb cb);

#endif
