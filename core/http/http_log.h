/* The log of the HTTP server. */
#ifndef MU_HTTP_HTTP_LOG_H
#define MU_HTTP_HTTP_LOG_H

#include <muster/abi.h>

struct http_server;

/* message is a constant string. fmt formats the fields of the line, "key=value ...". */
void http_log(const struct http_server *s,
              int level,
              const char *message,
              const char *fmt,
              ...) MU_PRINTF(4, 5);

#endif
