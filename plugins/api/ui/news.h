/* GET /ui/socket: a WebSocket that notifies open web pages of the apps that have changed.
 * These notifications are called news. A page then requests the changed data again.
 *
 * The plugin subscribes to the core's events only once (struct mu_watch), for all pages.
 * Changes are collected for a moment and sent together. Otherwise a deployment of many
 * instances would make every page send requests all the time. */
#ifndef UI_NEWS_H
#define UI_NEWS_H

#include <muster/kind/api.h>

struct news;

struct news *news_create(const struct mu_host *host);
void news_attach(struct news *n, const struct mu_core *core);
/* An HTTP handler. Call it only on the leading master. arg is the struct news. */
void news_on_request(void *arg,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req);
/* Close all sockets. No callback runs afterwards. */
void news_stop(struct news *n);
void news_destroy(struct news *n);

#endif
