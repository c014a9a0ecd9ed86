/* A blocking HTTP client behind the host's two calls for requests, so that this program
 * uses the same registry client as the plugins (containers/images/repository.h).
 *
 * A slow reader of a body slows down the sender, so no download piles up in memory. Each
 * thread needs its own client. Needs curl_library_start(). */
#ifndef IMG_HTTP_H
#define IMG_HTTP_H

#include <muster/host.h>

struct img_http;

struct img_http *img_http_create(void);
void img_http_destroy(struct img_http *h);
/* Only http_request and http_cancel are set. One request may be pending at a time.
 *
 * Without a complete response, the status is -ECONNRESET if the transfer was cut, and
 * -EHOSTUNREACH if the server did not respond. */
const struct mu_host *img_http_host(const struct img_http *h);
/* Send the pending request, and all requests that the callbacks make. */
void img_http_run(struct img_http *h);

#endif
