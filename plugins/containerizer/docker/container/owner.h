/* Finds the user of a container before the container is created, and gives the task's
 * directories to that user (containers/handover.h). Loop thread.
 *
 * The parameter `user` decides first, then the task's user as far as plug_user_applies()
 * says, then the image.
 *
 * The engine shows the files of an image only in a container. So if /etc/passwd matters,
 * this module creates a container that never starts, reads the files, and removes it.
 * That container has the name and the labels of the real one. So the state machine finds
 * and removes it after a lost answer or a crash, as it does with the real one. The
 * instance remembers the files of the latest images.
 *
 * The answer about the image also lists its VOLUMEs, so this module warns of those that
 * hide a part of a volume. */
#ifndef DKR_CONTAINER_OWNER_H
#define DKR_CONTAINER_OWNER_H

#include "container.h"

/* Carry out DKR_FX_CREATE. A failure on the way counts as the answer of the create
 * call. */
void dkr_owner_create(struct dkr_container *c);
/* The caller cancels c->call. */
void dkr_owner_cancel(struct dkr_container *c);
void dkr_owner_forget_images(struct dkr_instance *in);

#endif
