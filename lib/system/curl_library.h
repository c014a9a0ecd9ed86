/* Loads libcurl when the first request needs it. libcurl needs about thirty further
 * libraries. Loading them takes longer than most commands, and many commands send no
 * request.
 *
 * Include <curl/curl.h> as usual. curl_library.c has a function of the same name for each
 * function of libcurl that Muster calls, and this wrapper calls the loaded library. A
 * missing wrapper causes a link error. */
#ifndef MU_SYSTEM_CURL_LIBRARY_H
#define MU_SYSTEM_CURL_LIBRARY_H

#include <muster/error.h>

/* Load libcurl, unless that has been done, and call curl_global_init(). Call this before
 * any function of libcurl. Call curl_global_cleanup() once for each successful call. Main
 * thread. MU_E_UNAVAILABLE: libcurl is missing or does not start, and the text says
 * why. */
MU_NODISCARD int curl_library_start(struct mu_error *err);

#endif
