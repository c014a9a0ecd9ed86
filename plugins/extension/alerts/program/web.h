/* Sends a message to a receiver that speaks HTTP. */
#ifndef ALERTS_WEB_H
#define ALERTS_WEB_H

#include "transfer.h"

/* The caller closes t, which was zeroed. */
void web_send(struct transfer *t,
              const char *kind,
              const json_t *order,
              struct outcome *out);

#endif
