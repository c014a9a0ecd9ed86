/* Pods and their instances: first POST, PUT and DELETE, then GET. */
#ifndef MRT_PODS_H
#define MRT_PODS_H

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

/* GET of pods: definitions, versions, and the status of their instances. */

struct mrt_request;

void mrt_pods_list(struct mrt_request *rq);
void mrt_pod_get(struct mrt_request *rq);
void mrt_pods_status(struct mrt_request *rq);
void mrt_pod_status(struct mrt_request *rq);
void mrt_pod_versions(struct mrt_request *rq);
void mrt_pod_version(struct mrt_request *rq);

#endif
