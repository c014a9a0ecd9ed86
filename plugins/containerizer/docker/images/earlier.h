/* Finds the image of an earlier release whose tag has moved since.
 * containers/images/ids.h describes the labels.
 *
 * A deployer can write any ID into a label, so a label never names an image to the
 * engine. The agent records which image each container of an app has really run, and the
 * labels only select one of that app's records. Loop thread. */
#ifndef DKR_IMAGES_EARLIER_H
#define DKR_IMAGES_EARLIER_H

#include "engine/engine.h"
#include "instance.h"

/* The task's container runs. `container` is its id or name in the engine. */
void dkr_earlier_note(struct dkr_instance *in,
                      const struct mu_task_info *task,
                      const char *container);

/* With DKR_OK, `id` is the image to run, or NULL for the one under the tag. Otherwise
 * `text` has the reason. */
typedef void (*dkr_earlier_cb)(void *arg,
                               enum dkr_outcome outcome,
                               const char *id,
                               const char *text);

/* The caller embeds this struct, and sets the first five members. */
struct dkr_earlier_search {
    struct dkr_instance *in;
    const char *name;       /* borrowed */
    struct dkr_call **call; /* gets the running call. Cancelling it ends the search */
    dkr_earlier_cb cb;
    void *arg;
    char wanted[DKR_ENGINE_ID_SIZE], recorded[DKR_ENGINE_ID_SIZE];
};

/* Returns false if the task runs whatever its tag names. */
bool dkr_earlier_prepare(struct dkr_earlier_search *s, const struct mu_task_info *task);
/* cb runs once, later. */
void dkr_earlier_find(struct dkr_earlier_search *s);

#endif
