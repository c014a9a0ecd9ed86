/* Names the directories in which the engine keeps images, containers and logs, so that
 * their disks are watched. Loop thread. */
#ifndef DKR_IMAGES_DIRS_H
#define DKR_IMAGES_DIRS_H

#include "engine/engine.h"
#include <muster/task.h>

struct dkr_instance;

/* As `directories` of the containerizer. The first call after a start of the engine
 * asks the engine, and later calls have its answer. */
void dkr_dirs_list(void *instance, struct mu_strings *out);
/* Ask the engine now. cb must pass the reply to dkr_dirs_learn(). */
struct dkr_call *dkr_dirs_ask(struct dkr_instance *in, dkr_reply_cb cb, void *arg);
void dkr_dirs_learn(void *instance, const struct dkr_reply *reply);

#endif
