/* One exchange with a socket of HAProxy: connect, send a text, and read to the end. Loop
 * thread only. */
#ifndef HAP_SOCKET_H
#define HAP_SOCKET_H

#include <muster/host.h>

struct hap_call;

/* answer is NULL if nobody listens, or the connection broke. The callback may change it.
 */
typedef void (*hap_answer_cb)(void *arg, char *answer);

/* dir is the descriptor of HAProxy's directory. To the worker go lines of commands, whose
 * answers hap_next_answer() tells apart. To the master goes one line. There is no time
 * limit. */
struct hap_call *hap_ask_worker(
    const struct mu_host *host, int dir, const char *lines, hap_answer_cb cb, void *arg);
struct hap_call *hap_ask_master(
    const struct mu_host *host, int dir, const char *line, hap_answer_cb cb, void *arg);
/* The bytes that have arrived so far. */
size_t hap_call_progress(const struct hap_call *c);
/* End the call early. Its callback follows, with NULL. */
void hap_call_cancel(struct hap_call *c);
void hap_call_redirect(struct hap_call *c, hap_answer_cb cb);

#endif
