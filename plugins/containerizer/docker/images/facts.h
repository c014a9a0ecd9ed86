/* Asks the engine what an image declares, after a pull if need be. These are the methods
 * inspect, inspect_end and inspect_progress of struct mu_containerizer_ops. Loop thread.
 */
#ifndef DKR_IMAGES_FACTS_H
#define DKR_IMAGES_FACTS_H

#include "instance.h"

int dkr_facts_begin(void *instance,
                    const struct mu_image_question *question,
                    mu_inspected_cb cb,
                    void *arg,
                    struct mu_inspection **out,
                    struct mu_error *err);
void dkr_facts_end(struct mu_inspection *q);
int dkr_facts_progress(const struct mu_inspection *q, struct mu_buf *out);

#endif
