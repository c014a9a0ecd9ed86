/* The inbox: other threads use it to hand messages to the loop thread.
 *
 * It consists of a list with a mutex and one uv_async handle. libuv may merge several
 * wake-ups into one, so the callback always takes the whole list. Items arrive in the
 * order in which they were posted.
 *
 * Any thread may post. Only the loop thread opens and closes. The poster allocates an
 * item, the receiver (or drop_cb) frees it. An item that is posted after close, but
 * before the closed callback, goes to drop_cb. The owner must ensure that no thread posts
 * after the closed callback, because the inbox is freed by then. */
#ifndef MU_HOST_INBOX_H
#define MU_HOST_INBOX_H

#include <muster/host.h>

/* Returns NULL if the loop cannot create a handle (no file descriptor is left). drop_cb
 * gets each item that is left at close. If drop_cb is NULL, these items are not freed. */
struct mu_inbox *
rt_inbox_open(struct uv_loop_s *loop, mu_inbox_cb cb, mu_inbox_cb drop_cb, void *arg);
void rt_inbox_post(struct mu_inbox *in, struct mu_inbox_item *item);
/* closed_cb runs from the loop after the last drop_cb. The inbox is already freed then.
 * closed_cb may be NULL. */
void rt_inbox_close(struct mu_inbox *in, mu_cb closed_cb, void *arg);

#endif
