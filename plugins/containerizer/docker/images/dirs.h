/* Names the directories in which the engine keeps images, containers and logs, so that
 * their disks are watched (views/supplies.h). Loop thread. */
#ifndef DKR_IMAGES_DIRS_H
#define DKR_IMAGES_DIRS_H

#include "views/supplies.h"

/* As `each` of struct plug_engine_dirs_calls. The first call after a start of the engine
 * asks the engine, and later calls have its answer. */
void dkr_dirs_each(void *instance, plug_engine_dir_cb cb, void *arg);

#endif
