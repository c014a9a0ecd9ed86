/* Looks after the kept volumes of this agent (domain/kept.h): it reports them to the
 * master, and removes each one when its time is over, when its disk runs short, or when a
 * user asks.
 *
 * The records on the disk (kept_store.h) are the truth, and the keeper has a copy of
 * them. volumes.c adds and takes records. One worker at a time measures disks or removes
 * data. Use this module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_DISK_KEEPER_H
#define MU_AGENT_DRIVER_DISK_KEEPER_H

#include <muster/host.h>

#include "agent/machine/agent.h"

struct keeper;
struct link_client;

/* The keeper borrows all arguments. */
struct keeper *keeper_create(const struct mu_host *host,
                             const char *work_dir,
                             uint64_t retention_ms,
                             const struct agent *machine,
                             struct link_client *link);
/* Read the records of earlier processes. Call this when the agent owns the work_dir. */
void keeper_start(struct keeper *k);
/* The records on the disk may have changed. */
void keeper_look_soon(struct keeper *k);
void keeper_look_now(struct keeper *k);
/* A message of the master has arrived. The keeper reports after each registration. */
void keeper_on_message(struct keeper *k, uint64_t link, const struct mu_msg *msg);
/* Answer MU_Q_LOCAL_KEPT. */
int keeper_query(const struct keeper *k, const char *id, mu_row_cb cb, void *arg);
/* See kept_delete() in <muster/kind/api.h>. */
MU_NODISCARD int keeper_delete(struct keeper *k, const char *id, struct mu_error *err);
void keeper_metrics(const struct keeper *k, mu_metric_cb cb, void *arg);
/* Make a running removal end soon. The next start of the agent continues it. */
void keeper_stop(struct keeper *k);
/* Call this after the host has stopped, because a worker may run until then. */
void keeper_destroy(struct keeper *k);

#endif
