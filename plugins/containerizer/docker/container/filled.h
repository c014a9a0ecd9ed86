/* Lets a container start only when the files that the engine has copied from the image
 * into its empty volumes are on the disk (images/syncs.h). Loop thread. */
#ifndef DKR_FILLED_H
#define DKR_FILLED_H

struct dkr_container;

/* Call this before the engine creates the container. */
void dkr_filled_expect(struct dkr_container *c);
/* Start the container, after a sync if the engine has filled a volume. */
void dkr_filled_start(struct dkr_container *c);
void dkr_filled_cancel(struct dkr_container *c);

#endif
