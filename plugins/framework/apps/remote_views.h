/* Answers queries about tasks and frameworks in a process without a master, from the app
 * scheduler's own state. The connected master has more information, but it cannot be
 * queried in this way, because it may be a Mesos master. Use this module only on the
 * event loop's thread. */
#ifndef MU_APPS_REMOTE_VIEWS_H
#define MU_APPS_REMOTE_VIEWS_H

#include <muster/kind/api.h>

struct scheduler_driver;

/* `type` is MU_Q_TASKS or MU_Q_FRAMEWORKS, and `key` is the id of a framework. Returns
 * MU_E_UNSUPPORTED for any other type. */
int remote_views_query(
    struct scheduler_driver *s, uint32_t type, const char *key, mu_row_cb cb, void *arg);

#endif
