/* Lists the keys of a store for a master that uses another registry. The search has a
 * session of its own, and does not take the store over. See search() in
 * <muster/kind/registry.h>. */
#ifndef ZKR_SEARCH_H
#define ZKR_SEARCH_H

#include <muster/kind/registry.h>

int zkr_search(const struct mu_registry_search *what,
               void **out_search,
               struct mu_error *err);
void zkr_search_cancel(void *search);

#endif
