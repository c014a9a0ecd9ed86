/* Asks a registry plugin for the condition of one of its stores. The plugin's methods for
 * this are optional. Loop thread. */
#ifndef MU_PROCESS_REGISTRY_VIEW_H
#define MU_PROCESS_REGISTRY_VIEW_H

#include <muster/kind/api.h>

#include "process/roles.h"

/* Maximum size of a buffer for an explanation. */
#define REGISTRY_WHY_MAX 4096u

/* Append the reason why a store does not answer. Appends nothing if
 * no reason is known. `runtime` is the struct runtime. */
void registry_explain_master(void *runtime, struct mu_buf *out);
void registry_explain_framework(const struct runtime *rt,
                                const char *store,
                                struct mu_buf *out);
/* Calls cb with one struct mu_registry_row. */
void registry_row(const struct runtime_plugin *registry,
                  const char *store,
                  mu_row_cb cb,
                  void *arg);

#endif
