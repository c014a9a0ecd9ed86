/* Sends a message to the addresses of a receiver, so that none holds up another.
 *
 * A message counts as taken when one address has it. An address that the server puts off
 * (4xx) is owed those alerts, and gets mails of its own until it has caught up. The
 * outcome's memory is {"refused": {ADDRESS: reason}, "owed": {ADDRESS: message}}. A
 * message without alerts only tries what is owed. */
#ifndef ALERTS_MAIL_H
#define ALERTS_MAIL_H

#include "transfer.h"

/* The caller closes t, which was zeroed. */
void mail_send(struct transfer *t, const json_t *order, struct outcome *out);

#endif
