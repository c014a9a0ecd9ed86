/* /v2/info, /v2/leader, /ping, /metrics, /config and /v2/plugins. See routes.h for what a
 * handler does. */
#ifndef MRT_INFO_H
#define MRT_INFO_H

struct mrt_call;
struct mrt_request;

void mrt_info(struct mrt_request *rq);
void mrt_leader_get(struct mrt_request *rq);
void mrt_leader_delete(struct mrt_call *c);
void mrt_ping(struct mrt_request *rq);
void mrt_config(struct mrt_request *rq);
void mrt_plugins(struct mrt_request *rq);

struct mrt_request;

void mrt_metrics_json(struct mrt_request *rq);
void mrt_metrics_prometheus(struct mrt_request *rq);

#endif
