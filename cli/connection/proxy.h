/* Recognizes the errors of an HTTP proxy between the client and a master.
 *
 * A reverse proxy such as nginx stands in front of the masters. A forward proxy comes
 * from the client's environment. Main thread. */
#ifndef MU_CLI_CONNECTION_PROXY_H
#define MU_CLI_CONNECTION_PROXY_H

#include <curl/curl.h>

#include <muster/buf.h>

/* nginx's default limit for a request body. Uploads use pieces of at most this size. */
enum { CLI_PROXY_BODY_MAX = 1024 * 1024 };

/* If the response that `easy` has received is a proxy's error page, replace `body` with
 * {"message": ..., "proxy": true}. */
void cli_proxy_error_to_json(CURL *easy, long status, struct mu_buf *body);

/* If a forward proxy has caused the failure `code`, return a text that names the proxy,
 * and otherwise NULL. `detail` is libcurl's error buffer. The caller frees the text. */
char *cli_proxy_failure(CURL *easy, CURLcode code, const char *detail);

#endif
