/* Makes and pins the subpaths that keep the VOLUMEs of an image (image_volumes.h). The
 * pins lie beside the agent's own (containers/subpaths.h), and go with them. Loop thread.
 */
#ifndef DKR_CONTAINER_PARTS_H
#define DKR_CONTAINER_PARTS_H

#include "container.h"
#include "containers/docker/hidden_data.h"

/* Create the directory `part` if it is missing, and pin it if the agent guards the host.
 * `cb` runs later, and gets the path for the engine. That is NULL if the part leads
 * through a link, or cannot be made or pinned. `number` differs for each part of a
 * container. */
typedef void (*dkr_part_cb)(void *arg, const char *source, bool is_empty);
void dkr_parts_make(struct dkr_container *c,
                    const struct dkr_image_part *part,
                    size_t number,
                    dkr_part_cb cb,
                    void *arg);
/* After this call, no callback runs. */
void dkr_parts_cancel(struct dkr_container *c);
/* Return the engine's refusal of a create call, or advice if it misses a pin. */
const char *dkr_parts_explain(const char *refusal);

#endif
