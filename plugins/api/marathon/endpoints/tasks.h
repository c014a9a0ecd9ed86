/* Requests that kill or list tasks. See routes.h for what a handler does. */
#ifndef MRT_TASKS_H
#define MRT_TASKS_H

struct mrt_call;

void mrt_app_tasks_kill(struct mrt_call *c);
void mrt_app_task_kill(struct mrt_call *c);
void mrt_tasks_delete(struct mrt_call *c);

/* GET of tasks. */

struct mrt_request;

void mrt_tasks_list(struct mrt_request *rq);
void mrt_app_tasks(struct mrt_request *rq);
void mrt_group_tasks(struct mrt_request *rq);

#endif
