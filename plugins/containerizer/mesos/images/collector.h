/* Removes unused images when the disk with the store is almost full, starting with the
 * least recently used image. The rules are the same as for Docker's images
 * (docker/images/image_gc.h). The collector removes an image only if the disk was short
 * of space at two measurements in a row. This gives the agent time to remove the
 * sandboxes of ended tasks first, which may free enough space. Call these functions on
 * the loop thread only. */
#ifndef NAT_IMAGES_COLLECTOR_H
#define NAT_IMAGES_COLLECTOR_H

#include "name.h"
#include "store.h"

struct nat_collector;

/* config is the value of --image_gc_config. NULL: use the defaults. The registry must
 * live as long as the collector. */
MU_NODISCARD int nat_collector_create(struct nat_store *s,
                                      const struct nat_registry *registry,
                                      const char *config,
                                      struct nat_collector **out,
                                      struct mu_error *err);
void nat_collector_destroy(struct nat_collector *c); /* accepts NULL */
/* Begin to watch the disk, if the store has images. Repeated calls do no harm. */
void nat_collector_watch(struct nat_collector *c);
void nat_collector_stop(struct nat_collector *c);

/* False if the operator has turned the removal of images off, with a headroom of 0. */
bool nat_collector_is_on(const struct nat_collector *c);

/* See nat_images_prune(). */
typedef void (*nat_pruned_cb)(void *arg, int status, const char *text);
void nat_collector_prune(struct nat_collector *c,
                         const struct mu_strings *excluded,
                         nat_pruned_cb cb,
                         void *arg);

#endif
