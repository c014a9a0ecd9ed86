/* GET /muster/tasks/{task}/exec: runs a program in the container of a task, with its
 * input and output on the connection. */
#ifndef MST_EXEC_H
#define MST_EXEC_H

#include "instance.h"

void mst_on_exec(void *arg,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req);
/* .../enter: the same with a user, a folder and variables, which an older agent would
 * ignore at /exec. */
void mst_on_enter(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);
/* .../attach: the streams of the task's own command. */
void mst_on_attach(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);
/* Kill all programs. To learn when they have ended, wait for m->jobs. */
void mst_exec_stop(struct mst *m);

#endif
