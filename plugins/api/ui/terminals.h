/* GET /ui/exec/{task}: a program in the container of a task, for a terminal in the page.
 *
 * Pages cannot speak the protocol of /muster/tasks/{task}/exec, because browsers let them
 * open WebSockets only. So this module opens that path on the task's agent and copies the
 * bytes in both directions. The bytes are the unchanged frames of that protocol. If one
 * side reads slowly, this module pauses the other side. */
#ifndef UI_TERMINALS_H
#define UI_TERMINALS_H

#include <muster/kind/api.h>

struct terminals;

struct terminals *terminals_create(const struct mu_host *host);
void terminals_attach(struct terminals *all, const struct mu_core *core);
/* An HTTP handler. Call it only on the leading master. arg is the struct terminals. */
void terminals_on_request(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req);
/* Close all terminals. No callback runs afterwards. */
void terminals_stop(struct terminals *all);
void terminals_destroy(struct terminals *all);

#endif
