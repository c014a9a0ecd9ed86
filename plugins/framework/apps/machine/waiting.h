/* Builds the messages that explain to users why apps and deployments wait. These
 * functions change no state. */
#ifndef MU_APPS_MACHINE_WAITING_H
#define MU_APPS_MACHINE_WAITING_H

#include <muster/buf.h>

struct deployment;
struct mu_deployment_row;
struct sched_app;
struct scheduler;

/* Return true if the app has instances that are starting, or whose agent is
 * unreachable. */
bool waiting_is_on_its_way(const struct sched_app *a);
/* Append ", 2 starting: ..., 1 unreachable: ...", or nothing. */
void waiting_put_on_its_way(const struct sched_app *a,
                            uint64_t now_ms,
                            struct mu_buf *out);

/* Append the reason why the app's missing instances have not been launched yet. */
void waiting_put_launch(const struct scheduler *s,
                        const struct sched_app *a,
                        uint64_t now_ms,
                        struct mu_buf *out);

/* Append what the app's deployment waits for, as far as this app is concerned. */
void waiting_put_app(const struct scheduler *s,
                     const struct sched_app *a,
                     uint64_t now_ms,
                     struct mu_buf *out);
/* This also sets the kind and the subject of the wait in `row`. */
void waiting_put_deployment(const struct scheduler *s,
                            const struct deployment *d,
                            uint64_t now_ms,
                            struct mu_buf *out,
                            struct mu_deployment_row *row);

#endif
