/* Runs libcurl's multi interface in a libuv loop. libcurl says which sockets and which
 * timer to watch, and libuv's callbacks tell libcurl what happened.
 *
 * The owner adds easy handles to the multi handle and removes them. It must not do so
 * inside a callback of libcurl, because libcurl forbids that. Loop thread only.
 */
#ifndef MU_SYSTEM_CURL_LOOP_H
#define MU_SYSTEM_CURL_LOOP_H

#include <curl/curl.h>

#include <muster/host.h>

struct curl_loop;

/* The loop calls turn(arg) when transfers may have ended. The owner then calls
 * curl_multi_info_read(). max_idle is the number of idle connections that libcurl keeps
 * for later requests. Errors: -ENOMEM, and those of curl_library_start(). */
MU_NODISCARD int curl_loop_create(struct uv_loop_s *loop,
                                  long max_idle,
                                  mu_cb turn,
                                  void *arg,
                                  struct curl_loop **out,
                                  struct mu_error *err);
CURLM *curl_loop_multi(const struct curl_loop *l);
/* Return an error message for a failed transfer. details is the content of
 * CURLOPT_ERRORBUFFER and may be empty. */
const char *curl_loop_explain(CURLcode result, const char *details);
/* Close the idle connections, free l, then call cb from the loop. The owner must have
 * removed all easy handles before. */
void curl_loop_close(struct curl_loop *l, mu_cb cb, void *arg);

#endif
