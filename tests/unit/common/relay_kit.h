/* A fake struct mu_host (the core's services for plugins). Its HTTP exchanges, streams
 * and timers exist only in memory.
 *
 * The test plays the peer of each stream: relay_kit_say() sends bytes to the code under
 * test, and relay_kit_hear() reads the bytes that this code has written. Time stands
 * still until relay_kit_advance(). */
#ifndef TESTS_UNIT_COMMON_RELAY_KIT_H
#define TESTS_UNIT_COMMON_RELAY_KIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <muster/buf.h>
#include <muster/host.h>

struct mu_stream {
    const struct mu_stream_events *events;
    void *arg;
    char address[64];  /* the argument of stream_connect() */
    struct mu_buf out; /* written, but not yet read by the test */
    struct mu_buf in;  /* sent by the test, but not yet delivered */
    bool is_open, is_paused, is_closed, owes_room;
};

struct mu_http_exchange {
    struct mu_http_request request;
    int status;       /* of the answer; 0: none */
    char text[256];   /* of the answer */
    bool is_taken;    /* http_take() has turned the connection into `client` */
    bool is_answered; /* also true after http_take() or a hang-up */
    struct mu_stream client;
    mu_http_closed_cb closed_cb;
    void *closed_arg;
};

enum { KIT_TARGETS_MAX = 8, KIT_TIMERS_MAX = 8 };

struct mu_timer {
    uint64_t due_ms;
    mu_cb cb; /* NULL: this slot is unused */
    void *arg;
};

struct relay_kit {
    struct mu_host host;
    struct mu_stream targets[KIT_TARGETS_MAX]; /* created by stream_connect() */
    size_t target_count;
    struct mu_timer timers[KIT_TIMERS_MAX];
    uint64_t now_ms;
};

void relay_kit_open(struct relay_kit *k);
/* Fails the test if a stream or a timer is left. */
void relay_kit_close(struct relay_kit *k);
/* Initialize x as a request for path. x must stay valid until
 * relay_kit_end_exchange(). */
void relay_kit_ask(struct mu_http_exchange *x,
                   const char *method,
                   const char *path,
                   const struct mu_http_header *headers,
                   size_t header_count,
                   const char *body);
void relay_kit_end_exchange(struct mu_http_exchange *x);
/* The client disconnects. */
void relay_kit_hang_up(struct mu_http_exchange *x);

void relay_kit_open_stream(struct mu_stream *s);
void relay_kit_say(struct mu_stream *s, const char *data, size_t len);
/* Read up to len of the bytes that were written to s. Returns their number. */
size_t relay_kit_hear(struct mu_stream *s, char *out, size_t len);
void relay_kit_end_stream(struct mu_stream *s, int status, const char *why);
void relay_kit_advance(struct relay_kit *k, uint64_t ms);

#endif
