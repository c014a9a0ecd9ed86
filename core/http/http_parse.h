/* Reads requests: the parser of a connection, and the server's limits on heads and
 * bodies. */
#ifndef MU_HTTP_HTTP_PARSE_H
#define MU_HTTP_HTTP_PARSE_H

#include "http/http_conn.h"

void http_parse_init(struct http_conn *c);
void http_parse_release(struct http_conn *c);
/* Free the memory that only large requests need. The strings of the last request become
 * invalid. */
void http_parse_trim(struct http_conn *c);
/* Update the count of bytes in large bodies. Returns NULL, or the message for a 503 if
 * this body exceeds the limit for all bodies together (max_bodies). */
const char *http_parse_count_body(struct http_conn *c);
/* Decompress the body if needed, and give it to the request. With is_small, the limit is
 * MU_HTTP_OPEN_BODY_MAX. Returns 0, or the HTTP status with which to refuse the
 * request. */
int http_parse_take_body(struct http_conn *c, bool is_small, const char **out_why);
/* Feed the parser until it needs more bytes, a request is complete (message_ready), or a
 * request must be refused (reject_status). Returns the number of bytes used. */
size_t http_parse_feed(struct http_conn *c, const char *data, size_t len);

#endif
