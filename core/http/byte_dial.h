/* Makes outgoing connections for byte streams (byte_stream.h). It looks up the name, and
 * tries its addresses one after the other. An address that does not answer delays the
 * next one only a little. Loop thread only. */
#ifndef MU_HTTP_BYTE_DIAL_H
#define MU_HTTP_BYTE_DIAL_H

#include "http/byte_stream.h"

struct byte_dial_target {
    const char *address;
    uint64_t timeout_ms;
    /* A trusted user of this machine must run the server: system/local_user.h. */
    bool checks_server;
};

/* See stream_connect() of struct mu_host. The connection uses TLS if set->tls is not
 * NULL. Errors: MU_E_INVALID (address is not "host:port"), -ECANCELED (the process is
 * stopping). */
MU_NODISCARD int byte_dial(struct byte_streams *set,
                           const struct byte_dial_target *target,
                           const struct mu_stream_events *events,
                           void *arg,
                           struct mu_stream **out,
                           struct mu_error *err);

#endif
