/* The last step of http_server_stop(). */
#ifndef MU_HTTP_HTTP_STOP_H
#define MU_HTTP_HTTP_STOP_H

struct http_server;

/* If the server is stopping, and all its connections and listening sockets are closed,
 * complete the stop. No other function completes the stop, so call this function whenever
 * a connection or a listening socket has closed. */
void http_stop_check(struct http_server *s);

#endif
