/* The headers of a request that one process passes on to another, and of the answer on
 * its way back (RFC 9110, section 7.6). Headers that concern only one connection are left
 * out. This process adds itself to Via, and the client's address to X-Forwarded-For. The
 * functions do no I/O. The strings in struct plug_hops are borrowed from the request or
 * the answer, or point into the struct's own buffers. */
#ifndef PLUG_HOPS_H
#define PLUG_HOPS_H

#include <muster/buf.h>
#include <muster/http.h>

/* This header marks a request that a master has passed on. Via cannot serve as the mark,
 * because any proxy adds a Via header. */
#define PLUG_PASSED_BY "X-Muster-Passed-By"
/* A master adds this header to its answer if it has not acted on a request that another
 * master passed on. The other master may then send the request again. */
#define PLUG_NOT_TAKEN "X-Muster-Not-Taken"

enum { PLUG_HOPS_HEADERS_MAX = 160 };

struct plug_hops {
    struct mu_http_header v[PLUG_HOPS_HEADERS_MAX];
    size_t count;
    /* These buffers hold the values of Via and X-Forwarded-For. */
    struct mu_buf via, forwarded;
};

/* Return true if another master has passed this request on. */
bool plug_hops_was_passed(const struct mu_http_request *req);
/* Return true if this request has already passed through `self` ("host:port"). */
bool plug_hops_is_loop(const struct mu_http_request *req, const char *self);
/* Fill h with the headers to send to the next master. MU_E_LIMIT: there are more headers
 * than can be passed on. Release h even after an error. */
int plug_hops_request(struct plug_hops *h,
                      const struct mu_http_request *req,
                      const char *self);
/* Fill h with the headers of an answer on its way back to the client. Errors and
 * ownership are as in plug_hops_request(). */
int plug_hops_answer(struct plug_hops *h,
                     const struct mu_http_header *headers,
                     size_t count,
                     const char *self);
void plug_hops_release(struct plug_hops *h);
/* Write the address of a client without its port: "127.0.0.1:4711" -> "127.0.0.1",
 * "[::1]:5" -> "::1". */
void plug_hops_peer_ip(const char *peer, char *out, size_t cap);

#endif
