/* POST, PUT and DELETE of pods, and of their instances. */
#ifndef MRT_PODS_WRITE_H
#define MRT_PODS_WRITE_H

struct mrt_call;

void mrt_pods_create(struct mrt_call *c);
void mrt_pod_put(struct mrt_call *c);
void mrt_pod_delete(struct mrt_call *c);
/* mrt_pod_scale() and mrt_pod_restart() are extensions that Marathon does not have.
 * mrt_pod_scale() handles PATCH and changes only `scaling`, so that two clients cannot
 * undo each other's changes. */
void mrt_pod_scale(struct mrt_call *c);
void mrt_pod_restart(struct mrt_call *c);
void mrt_pod_instances_kill(struct mrt_call *c);
void mrt_pod_instance_kill(struct mrt_call *c);

#endif
