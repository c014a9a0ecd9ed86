/* Byte streams, since 0.4: connections that carry any protocol in both directions.
 *
 * Three functions create streams: http_take() and stream_connect() of struct mu_host, and
 * agent_connect() of struct mu_core. The host owns the stream. Do not use the pointer
 * after stream_close(), or after the event closed(). Loop thread only.
 *
 * To pass data from one stream to another, pause the source when more than
 * MU_STREAM_LOW_BYTES are unsent on the target. Resume the source when the target reports
 * the event room(). */
#ifndef MU_STREAM_H
#define MU_STREAM_H

#include <muster/error.h>

MU_EXTERN_C_BEGIN

struct mu_stream;

enum mu_stream_limits {
    MU_STREAM_LOW_BYTES = 64 * 1024,
    MU_STREAM_UNSENT_MAX = 256 * 1024,
};

/* The struct must stay valid until the stream has ended. data and closed are required,
 * and the other functions may be NULL. All of them run from the loop, never inside a call
 * to the host. */
struct mu_stream_events {
    uint32_t struct_size;
    /* The connection is established. Streams of http_take() are open from the start and
     * do not get this event. */
    void (*opened)(void *arg);
    /* Bytes have arrived. They are valid during the call only. */
    void (*data)(void *arg, const char *data, size_t len);
    /* More than MU_STREAM_LOW_BYTES were unsent, and now there are fewer. */
    void (*room)(void *arg);
    /* The last event: the other side has closed the connection, or the connection broke
     * or could not be established. status is 0 or a negative code, and why is one phrase
     * for users. */
    void (*closed)(void *arg, int status, const char *why);
};

MU_EXTERN_C_END
#endif
