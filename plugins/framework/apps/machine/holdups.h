/* Names what holds an app back, where an offer does not show it: a quota, a drain, or the
 * task that has a wanted port. These functions read the master's views when a user asks,
 * so they cost nothing while offers are matched. A master in another process has no such
 * views.
 *
 * The other task and the numbers of the quota are not for everybody. So these functions
 * write the text without such a detail, and keep the detail aside. A view puts it in with
 * holdups_reveal(). A text that takes any other way, such as into the registry, stays
 * without it. */
#ifndef MU_APPS_MACHINE_HOLDUPS_H
#define MU_APPS_MACHINE_HOLDUPS_H

#include <muster/app.h>
#include <muster/buf.h>

struct holdups;
struct mu_agent_id;
struct mu_named;
struct quota_detail;
struct sched_app;
struct scheduler;

struct holdups *holdups_create(void);
void holdups_destroy(struct holdups *h);
/* Append the quota that leaves no room for another instance of the app, and return true.
 * Returns false if there is no such quota. */
bool holdups_put_quota(const struct scheduler *s,
                       const struct mu_app *app,
                       uint64_t now_ms,
                       struct mu_buf *out);
/* If this agent is drained, append `before`, its name and the command that ends the
 * drain, and return true. With an agent_id of NULL, any agent counts. */
bool holdups_put_drain(const struct scheduler *s,
                       const char *agent_id,
                       uint64_t now_ms,
                       const char *before,
                       struct mu_buf *out);
/* An offer of this agent has lacked a fixed port of the app. Append " (held by
 * another task)", or advice if the app itself has the port or if no agent has it at all.
 */
void holdups_put_port(const struct scheduler *s,
                      const struct sched_app *a,
                      const struct mu_agent_id *agent_id,
                      uint16_t port,
                      struct mu_buf *out);
/* If no agent has the port at all, append `before` and advice, and return true. */
bool holdups_put_unoffered(const struct scheduler *s,
                           const char *agent_id,
                           uint16_t port,
                           const char *before,
                           struct mu_buf *out);
/* Keep the numbers of a quota, which belong at the present end of `text`. */
void holdups_keep_quota(const struct scheduler *s,
                        const struct mu_buf *text,
                        const struct quota_detail *quota);
/* If a detail was kept, put it into *text and set *out_named. Both then borrow from the
 * result, which the caller frees. */
void *holdups_reveal(const struct scheduler *s,
                     const char **text,
                     const struct mu_named **out_named);

#endif
