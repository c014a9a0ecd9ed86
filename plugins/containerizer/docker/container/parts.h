/* Pins the parts of volumes (containers/volume_parts.h) that a container mounts.
 *
 * The engine takes only paths, and follows their links. So the agent opens each part
 * without following one, and binds it at WORK_DIR/volume_parts/CONTAINER/INDEX, where no
 * task can write. That directory is a tmpfs: an engine that does not see the agent's
 * mounts finds no source, rather than an empty one. The pins last as long as the
 * container, because `docker cp` mounts again. Loop thread. */
#ifndef DKR_CONTAINER_PARTS_H
#define DKR_CONTAINER_PARTS_H

#include "container.h"

/* Call `next`, perhaps inside this call, or answer the machine with a refusal. */
void dkr_parts_pin(struct dkr_container *c, void (*next)(struct dkr_container *c));
/* Create the directory `part` if it is missing, and pin it if the agent guards the host.
 * `cb` runs later, and gets the path for the engine. That is NULL if the part leads
 * through a link, or cannot be made or pinned. `number` differs for each part of a
 * container. */
typedef void (*dkr_part_cb)(void *arg, const char *source, bool is_empty);
void dkr_parts_make(
    struct dkr_container *c, const char *part, size_t number, dkr_part_cb cb, void *arg);
/* After this call, no callback runs, and the machine gets no answer. */
void dkr_parts_cancel(struct dkr_container *c);
/* The container is removed. */
void dkr_parts_unpin(const struct dkr_container *c);
/* Remove the pins of all containers that the instance does not know. */
void dkr_parts_sweep(struct dkr_instance *in);
/* Return the engine's refusal of a create call, or advice if it misses a pin. */
const char *dkr_parts_explain(const char *refusal);

#endif
