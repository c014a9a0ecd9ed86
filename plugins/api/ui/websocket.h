/* One WebSocket (RFC 6455) with a browser. wslay handles the frames.
 *
 * The owner gets events from the loop. Inside an event, the owner may call any function,
 * including websocket_close(). Loop thread only. */
#ifndef UI_WEBSOCKET_H
#define UI_WEBSOCKET_H

#include <muster/host.h>

struct websocket;

struct websocket_events {
    /* A whole message; valid during the call. */
    void (*message)(void *arg, const void *data, size_t len);
    /* The unsent data has drained, so the owner can send again. May be NULL. */
    void (*room)(void *arg);
    /* The browser has disconnected. This is the last event, and the websocket is freed
     * after it. */
    void (*closed)(void *arg);
};

enum websocket_limits { WEBSOCKET_MESSAGE_MAX = 128 * 1024 };

/* Why a server closes a websocket. Browsers show the code to the page. */
enum websocket_code {
    WEBSOCKET_DONE = 1000,
    WEBSOCKET_GOING_AWAY = 1001,
    WEBSOCKET_REFUSED = 1008,
    WEBSOCKET_FAILED = 1011,
};

/* Complete the handshake. If the request is not a WebSocket handshake, answer it with an
 * error and return NULL. */
struct websocket *websocket_accept(const struct mu_host *host,
                                   struct mu_http_exchange *x,
                                   const struct mu_http_request *req,
                                   const struct websocket_events *events,
                                   void *arg);
void websocket_send_text(struct websocket *w, const char *text, size_t len);
void websocket_send_bytes(struct websocket *w, const void *data, size_t len);
/* Send a Ping frame. It also keeps proxies from closing the connection. */
void websocket_ping(struct websocket *w);
size_t websocket_unsent(const struct websocket *w);
void websocket_pause(struct websocket *w, bool is_paused);
/* Send a Close frame and close the connection. reason is cut to 123 bytes. No event
 * follows. */
void websocket_close(struct websocket *w, enum websocket_code code, const char *reason);

#endif
