/* Writes a task as JSON. The core has two views of a task: the app scheduler's view and
 * the master's view. This module converts both to struct mst_task_view. */
#ifndef MST_TASK_ROW_H
#define MST_TASK_ROW_H

#include <muster/json_writer.h>
#include <muster/kind/api.h>

enum mst_why { MST_WHY_END, MST_WHY_WAIT, MST_WHY_ACTIVITY, MST_WHY_CHECK };
/* For each enum mst_why: its name in JSON, and the words before a task's `why`. */
extern const struct mst_why_words {
    const char *name, *intro;
} mst_why_words[];

/* The ports that the gateways use. */
enum mst_port {
    MST_PORT_OPEN,     /* or nothing says otherwise */
    MST_PORT_AWAITED,  /* the task is still starting, so it is not healthy yet */
    MST_PORT_REFUSING, /* the task is unhealthy, whatever its checks say */
};

/* All strings are borrowed. NULL, "" and 0 mean that a member is not known. */
struct mst_task_view {
    const char *id, *app_id, *node, *host, *ip, *framework;
    const char *container; /* its name, if the task is a container of a pod */
    uint32_t state;
    bool has_healthy, healthy, is_canary;
    enum mst_port port; /* the caller of mst_view_app_task() sets it */
    bool is_unknown;    /* `state` and the health are only the last news from its host */
    bool awaits_turn;
    bool has_number;
    uint32_t number;     /* as in struct mu_home_row */
    uint32_t role_check; /* enum mu_role_check */
    int64_t staged_ms, started_ms, ended_ms, version_ms;
    bool has_wait_status;
    uint16_t wait_status; /* as from waitpid */
    int64_t cpus_milli, mem_milli;
    const uint16_t *ports;
    size_t port_count;
    /* The definition that names `ports`, and how many of its host ports come before them.
     */
    const struct mu_app *app;
    size_t first_port;
    const char *named_ports; /* a result of mst_named_ports(), used if `app` is NULL */
    const struct mu_resources *resources; /* holds the ports if `ports` is NULL */
    const char *why;
    enum mst_why why_kind;
};

/* Return why the last health check of the task failed, or NULL. */
const char *mst_failed_check(const struct mu_app_task_row *t);
/* If the task waits for its first health check, return the text that says when this check
 * runs. Otherwise return NULL. */
const char *mst_first_check(const struct mu_app_task_row *t);
/* `now_ms` is the wall clock's time. */
enum mst_port mst_judge_port(const struct mu_app_task_row *t, int64_t now_ms);
/* Has a running task opened its ports and passed its latest health checks? */
bool mst_may_serve(const struct mu_app_task_row *t);
/* Return what the agent does to start the task, such as "pulling image 'x'", or NULL. */
const char *mst_start_activity(const struct mu_app_task_row *t);
/* Does this state claim that the task starts or runs? */
bool mst_can_be_unknown(uint32_t state);
void mst_view_app_task(const struct mu_app_task_row *t, struct mst_task_view *out);
/* Fill `out` for the container with this index in the pod instance t. */
void mst_view_container(const struct mu_app_task_row *t,
                        size_t index,
                        struct mst_task_view *out);
/* Fill `out` from the master's view of a task. The caller sets app_id and host. */
void mst_view_task(const struct mu_task_row *t, struct mst_task_view *out);
/* Return the ports that have names as a JSON object, or NULL if there are none. The
 * caller frees the text. */
char *mst_named_ports(const struct mst_task_view *v);
/* Write the members into the JSON object that is open in w. */
void mst_write_task_members(struct mu_jw *w, const struct mst_task_view *v);
/* The same for the master's view of a task, with the members of `known` that only the app
 * scheduler has. One of them is the start time. The master keeps only the last status of
 * each state, so it loses the first TASK_RUNNING when a health check's result arrives. */
void mst_write_known_task(struct mu_jw *w,
                          const struct mst_task_view *v,
                          const struct mst_task_view *known);
/* Write the short name of a state, such as "running" for MU_TASK_RUNNING. */
void mst_state_name(uint32_t state, char out[32]);
#endif
