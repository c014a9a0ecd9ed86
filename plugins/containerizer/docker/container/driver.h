/* The containers of one plugin instance. The driver turns callbacks into events for the
 * state machines (machine.c), and carries out their effects: calls, timers and answers
 * to the agent. */
#ifndef DKR_CONTAINER_DRIVER_H
#define DKR_CONTAINER_DRIVER_H

#include "engine/codec_answers.h"
#include "instance.h"

/* Check whether a container can be created from this spec. MU_E_INVALID: err says why
 * not. */
MU_NODISCARD int dkr_container_check_spec(const struct dkr_instance *in,
                                          const struct mu_container_spec *spec,
                                          struct mu_error *err);
/* Check the whole spec and begin the launch. -EEXIST: a container with this id exists. */
MU_NODISCARD int dkr_container_launch(struct dkr_instance *in,
                                      const struct mu_container_spec *spec,
                                      bool is_rehearsal,
                                      mu_launched_cb cb,
                                      void *arg,
                                      struct mu_error *err);
/* Find out what became of a container that the agent knows from before its restart. The
 * answer goes to the instance's on_recovered. */
void dkr_container_recover(struct dkr_instance *in,
                           const struct mu_container_known *known);
/* See progress() in struct mu_containerizer_ops. */
int dkr_container_progress(const struct dkr_container *c,
                           uint64_t *out_mark,
                           struct mu_buf *text);
void dkr_container_destroy(struct dkr_container *c, mu_status_cb cb, void *arg);
/* The agent is about to signal the container, so the container's end will be treated as
 * requested. -ESRCH: the container does not run. */
MU_NODISCARD int dkr_container_expect_end(struct dkr_container *c, struct mu_error *err);
/* Have the engine signal the container's first process. A failure is only logged. */
void dkr_container_signal(struct dkr_container *c, int signal_number);
/* Compare the containers with the engine's list. If the list lacks a container that
 * should be running, or shows it as stopped, ask the engine about this container. */
void dkr_containers_compare(struct dkr_instance *in, const struct dkr_list *list);

/* Free the plugin's data about all containers. The containers keep running. Pending
 * callbacks get -ECANCELED. */
void dkr_containers_stop(struct dkr_instance *in);

#endif
