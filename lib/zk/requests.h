/* The requests of a session that wait for their answer.
 *
 * A server answers requests in order, so an answer belongs to the first request that
 * waits. The number in both frames only confirms that. */
#ifndef ZK_REQUESTS_H
#define ZK_REQUESTS_H

#include "session_data.h"

struct zks_pending {
    struct zks_pending *next;
    zks_answer_cb cb;
    void *arg;
    int32_t number, code;
    struct mu_buf frame; /* empty: it was sent */
    char *watch;         /* the path to watch; NULL: none */
};

/* Begin a request. The caller appends its fields to the frame, and then submits it. */
struct zks_pending *
zks_request_begin(struct zks *s, int32_t code, zks_answer_cb cb, void *arg);
/* Send the request. While the connection is lost, the request waits for the next
 * connection. While there is no session, the request is answered with ZINVALIDSTATE. */
void zks_request_submit(struct zks *s, struct zks_pending *p);

/* The link is up: send the requests that were made while it was down. */
void zks_send_waiting(struct zks *s);
/* Process an answer or the event of a watch. Return false if the frame is invalid. */
bool zks_receive(struct zks *s, char *frame, size_t len);
/* Answer the requests that were sent, or all of them, with rc. The callbacks run inside
 * this call, in the order of the requests. */
void zks_answer_sent(struct zks *s, int rc);
void zks_answer_all(struct zks *s, int rc);

#endif
