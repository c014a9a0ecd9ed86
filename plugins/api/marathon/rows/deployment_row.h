/* Writes deployments as JSON, for lists and for events. */
#ifndef MRT_DEPLOYMENT_ROW_H
#define MRT_DEPLOYMENT_ROW_H

#include <muster/json_writer.h>
#include <muster/kind/api.h>

struct mrt_deployment_parts {
    /* Also write what the deployment waits for. Clients that refuse unknown members fail
     * on this part. */
    bool waiting;
    /* Writes the elements of `readinessCheckResults` of an action. */
    void (*write_readiness)(void *arg,
                            struct mu_jw *w,
                            const struct mu_deployment_row *d,
                            const char *app_id);
    void *arg;
};

/* Write an element of GET /v2/deployments. */
void mrt_deployment_write(struct mu_jw *w,
                          const struct mu_deployment_row *d,
                          const struct mrt_deployment_parts *parts);
/* Write the plan in an event. If light is true, leave out `original` and `target`, the
 * root group before and after the change. */
void mrt_plan_write(struct mu_jw *w, const struct mu_deployment_row *d, bool light);
/* Write only the member "steps". */
void mrt_steps_write(struct mu_jw *w,
                     const struct mu_deployment_step *steps,
                     size_t count);
/* Write {"actions": [...]} of the deployment's current step. */
void mrt_current_step_write(struct mu_jw *w, const struct mu_deployment_row *d);

#endif
