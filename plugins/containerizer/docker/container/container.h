/* One container: its data, and the list of all containers of the instance.
 *
 * driver.c drives the state machine of each container, engine_calls.c makes the engine
 * calls, and container.c answers the agent. Only these files change a container. Loop
 * thread.
 */
#ifndef DKR_CONTAINER_H
#define DKR_CONTAINER_H

#include <muster/container.h>

#include "containers/docker/host_names.h"
#include "containers/images/credentials.h"
#include "instance.h"
#include "machine.h"
#include "output/logs.h"

struct dkr_destroy_wait {
    struct dkr_destroy_wait *next;
    mu_status_cb cb;
    void *arg;
};

struct dkr_container {
    struct dkr_instance *in;
    /* Give an event to the container's state machine. */
    void (*handle)(struct dkr_container *c, const struct dkr_event *ev);
    struct dkr_container *prev, *next;
    struct dkr_machine machine;
    struct mu_container_id id;
    struct mu_task_info *task;
    struct mu_container_conduct *conduct;
    char name[DKR_NAME_MAX];
    /* An earlier run of the agent created the container, perhaps with another value of
     * --docker_name_prefix. */
    bool may_have_other_name;
    bool may_be_renamed; /* likewise, by naming.c */
    unsigned renames;    /* those that are under way, or may have succeeded */
    /* See host_names.h. */
    struct dkr_host_name host_name;
    bool has_kept_host_name;
    char *agent_label;
    char *image, *sandbox;
    bool has_fallback_image; /* see codec_fallback.h, and containers/images/kept.h */
    char *refusal;           /* of the pull, while the leader is asked for a copy */
    char *create_body;       /* JSON; freed after the start */
    /* Like create_body, but with a size limit for the engine's log. NULL if the task has
     * its own log settings. */
    char *bounded_body;
    /* A user's network whose driver is not known yet, and both bodies without the task's
     * name server, which only a bridge can reach. */
    char *network, *nameless_body, *nameless_bounded_body;
    struct dkr_private *private_net; /* NULL: it is not in the private network */
    struct dkr_submounts *submounts; /* the search that is under way */
    bool seeds_volumes;              /* see filled.h */
    bool has_covers;                 /* the bodies have the result of that search */
    bool has_plain_log;              /* it was created from create_body */
    bool is_waiting_for_log;         /* its create call waits for engine_log */
    /* The engine's id of the new container, kept here while engine_calls.c checks whether
     * the container's log has a size limit. */
    char created_id[DKR_ENGINE_ID_SIZE];
    struct dkr_pinning *pinning;     /* NULL: none is under way */
    struct mu_strings empty_volumes; /* see filled.h */
    struct dkr_sync *sync;           /* of those volumes; NULL: none */
    /* A volume's directory -> `refill_image` of its mount. The second list has those that
     * were empty at the last create call. */
    struct mu_pairs refilled, unrecorded;
    struct dkr_refill *refill; /* a worker has these volumes; NULL: none */
    void (*after_clearing)(struct dkr_container *c);
    /* See required.h. */
    struct {
        size_t found;
        void (*next)(struct dkr_container *c);
    } required;
    struct dkr_logs *logs;
    char *user_parameter;    /* the value of the parameter `user`; NULL: none */
    struct dkr_owner *owner; /* while owner.c looks for the user */
    bool knows_user;         /* owner.c has finished */
    /* See look_at_events() in engine_calls.c. */
    bool has_seen_events, was_stopped;
    struct dkr_hook_run *hook_run; /* NULL: none */
    /* See client.h. The timer runs while the start waits. */
    struct dkr_client *client;
    struct mu_timer *client_wait;
    bool had_client, has_tty;
    void (*after_slice)(struct dkr_container *c); /* see codec_slice.h */
    /* See signals/stop_order.h. */
    bool has_begun_stop;
    struct mu_timer *kill_timer;

    /* Events that the next loop iteration delivers. See driver.c. */
    unsigned posted;
    /* For a recovery: true if the agent had been notified that the container started. */
    bool known_launched;
    struct dkr_call *call, *wait;
    enum dkr_effect_type call_type;
    /* Pull the image even if the engine has it. */
    bool must_pull;
    struct plug_credentials_search *credentials_search; /* runs before image_wait */
    struct dkr_image_wait *image_wait;
    struct mu_timer *timer;

    mu_launched_cb launched_cb;
    void *launched_arg;
    struct dkr_destroy_wait *destroys;
    /* The container is removed. Only its log files are still being closed. */
    bool is_gone;
};

/* Create a container and add it to the list. is_resumed is true for a container from
 * before the agent's restart. */
struct dkr_container *dkr_container_create(struct dkr_instance *in,
                                           const struct mu_container_spec *spec,
                                           bool has_tty,
                                           bool is_resumed);
void dkr_container_free(struct dkr_container *c);
/* A hook of this moment by its number, which begins with 1, or NULL. */
const struct mu_hook *dkr_container_hook(const struct dkr_container *c,
                                         enum mu_hook_moment moment,
                                         unsigned number);
/* Return NULL if the container is not known or already removed. */
struct dkr_container *dkr_container_find(struct dkr_instance *in,
                                         const char *container_id);
/* -ESRCH: the container is not known, or does not run. */
MU_NODISCARD int dkr_container_find_running(struct dkr_instance *in,
                                            const char *container_id,
                                            struct dkr_container **out,
                                            struct mu_error *err);
/* The signal that stops the container: from the task's parameters or the image, else
 * SIGTERM. */
int dkr_container_stop_signal(const struct dkr_container *c);
/* The engine's id of a container that may run. NULL if the container does not run or its
 * id is not known. */
const char *dkr_container_running_id(const struct dkr_container *c);
/* Return true if a container is about to start from this image. */
bool dkr_containers_start_from(const struct dkr_instance *in, const char *image);

/* Notifies the agent about a container: delivers the answers that the agent waits for,
 * and reports the container's end. Loop thread. */

void dkr_report_launched(struct dkr_container *c, int status, const char *text);
/* how: NULL if the container never started. */
void dkr_report_recovered(struct dkr_container *c,
                          bool is_running,
                          const struct mu_container_exit *how);
/* Report that the recovery of all containers is over, if the agent waits for this
 * report. */
void dkr_report_recovery_over(struct dkr_instance *in, int status, const char *text);
void dkr_report_exited(struct dkr_container *c, const struct mu_container_exit *how);
void dkr_report_destroyed(struct dkr_container *c, int status, const char *text);

/* For struct dkr_name_holders. */
bool dkr_container_any_holds_name(const void *instance,
                                  const struct mu_task_info *task,
                                  const char *name);
/* The engine reports this host name for a container that has started. */
void dkr_container_keep_host_name(struct dkr_container *c, const char *name);

#endif
