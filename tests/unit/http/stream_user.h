/* Callbacks for a byte stream (struct mu_stream). They count the events and collect the
 * data. */
#ifndef TESTS_HTTP_STREAM_USER_H
#define TESTS_HTTP_STREAM_USER_H

#include "http/byte_stream.h"
#include "http_fixture.h"

struct stream_user {
    struct mu_stream *stream;
    struct mu_buf got;
    int events; /* the number of all events */
    int opened, room, closed;
    int gone;        /* calls of stream_user_gone() */
    size_t pause_at; /* pause after this many bytes; 0: never pause */
    int status;      /* the argument of closed() */
    char why[256];
};

extern const struct mu_stream_events stream_user_events;

void stream_user_init(struct stream_user *u);
void stream_user_release(struct stream_user *u);
/* The callback for byte_stream_wait(). It counts the streams that end while they wait for
 * a connection. */
void stream_user_gone(void *arg);
/* Run the loop until len bytes have arrived. */
void stream_user_until(struct fx *f, const struct stream_user *u, size_t len);

#endif
