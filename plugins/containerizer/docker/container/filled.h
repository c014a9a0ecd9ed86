/* The steps around the engine's copy of an image's files into empty volumes.
 *
 * Before it, volumes with the unchanged files of another image are emptied
 * (containers/refill.h). After it, the container starts only when the files are on the
 * disk (images/syncs.h). Loop thread. */
#ifndef DKR_FILLED_H
#define DKR_FILLED_H

struct dkr_container;
struct mu_container_description;

/* Take the volumes that may be refilled from the description. */
void dkr_filled_init(struct dkr_container *c, const struct mu_container_description *d);
/* Call this before the engine creates the container. `next` may run inside the call. A
 * failure goes to the machine instead. */
void dkr_filled_expect(struct dkr_container *c, void (*next)(struct dkr_container *c));
/* Start the container, after a sync if the engine has filled a volume. */
void dkr_filled_start(struct dkr_container *c);
void dkr_filled_cancel(struct dkr_container *c);

#endif
