/* For a relay (relay.h) whose target needs more than the client has sent. Loop thread. */
#ifndef PLUG_RELAY_BODY_H
#define PLUG_RELAY_BODY_H

#include "kit/relay.h"

/* Replace the body of the request. The text must stay valid until plug_relay_send()
 * returns. NULL keeps the client's body. */
void plug_relay_set_body(struct plug_relay *r, const char *text);

#endif
