/* Writes the text lists of endpoints, which older load balancers read. There is one line
 * for each service port of an app, even if no task runs. Each line lists the addresses of
 * the running tasks. Pure functions. */
#ifndef MRT_ENDPOINT_LINES_H
#define MRT_ENDPOINT_LINES_H

#include <muster/buf.h>
#include <muster/kind/api.h>

struct mrt_tasks_text {
    const struct mu_app *app;
    /* Use the form of /v1, "id_port port host:port ", which has spaces instead of
     * tabs. */
    bool v1;
    /* For each port of the app, the addresses of the tasks that were added. */
    struct mu_buf *addresses;
    size_t count;
};

void mrt_tasks_text_add(struct mrt_tasks_text *t, const struct mu_app_task_row *row);
void mrt_tasks_text_write(const struct mrt_tasks_text *t, struct mu_buf *out);
void mrt_tasks_text_release(struct mrt_tasks_text *t);

#endif
