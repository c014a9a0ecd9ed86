/* `muster address`: the floating addresses of the gateways. */
#ifndef MU_CLI_FLOATING_ADDRESSES_H
#define MU_CLI_FLOATING_ADDRESSES_H

#include <jansson.h>

struct cli_session;

int cli_address_add(struct cli_session *s);
int cli_address_list(struct cli_session *s);
int cli_address_remove(struct cli_session *s);
/* The lines of `muster status`. */
void cli_address_say_all(struct cli_session *s, const json_t *status);

#endif
