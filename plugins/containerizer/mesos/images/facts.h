/* Tells the agent what an image declares, and where the store is. These are methods of
 * struct mu_containerizer_ops. Loop thread. */
#ifndef NAT_IMAGES_FACTS_H
#define NAT_IMAGES_FACTS_H

#include <muster/kind/containerizer.h>

struct mu_inspection *nat_inspect(void *instance,
                                  const struct mu_image_question *question,
                                  mu_inspected_cb cb,
                                  void *arg);
void nat_inspect_end(struct mu_inspection *inspection);
int nat_inspect_progress(const struct mu_inspection *inspection, struct mu_buf *out);
void nat_list_directories(void *instance, struct mu_strings *out);

#endif
