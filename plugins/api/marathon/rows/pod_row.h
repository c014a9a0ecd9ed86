/* Writes pods as JSON: their definitions, and the status of their instances and
 * containers. */
#ifndef MRT_POD_ROW_H
#define MRT_POD_ROW_H

#include <muster/json_writer.h>
#include <muster/kind/api.h>

/* own_members: see definitions/own/codec_own.h. */
void mrt_pod_write(struct mu_jw *w, const struct mu_app *pod, bool own_members);

/* The part of a pod's status that is about all its instances. */
struct mrt_pod_tally {
    uint32_t stable;
    int64_t changed_ms; /* wall clock: the latest change */
};
/* Write one instance as an object, and count it. tally may be NULL. */
void mrt_pod_instance_write(struct mu_jw *w,
                            const struct mu_app_task_row *t,
                            struct mrt_pod_tally *tally);
/* Write an element of GET /v2/pods/::status. Between these two calls, write the instances
 * with mrt_pod_instance_write(). `failure` may be NULL. */
void mrt_pod_status_begin(struct mu_jw *w,
                          const struct mu_app *pod,
                          bool own_members,
                          struct mrt_pod_tally *out_tally);
void mrt_pod_status_end(struct mu_jw *w,
                        const struct mu_app *pod,
                        const struct mu_task_failure *failure,
                        const struct mrt_pod_tally *tally);

#endif
