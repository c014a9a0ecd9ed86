/* Tells whether a container of the type DOCKER needs a Docker engine. Schedulers keep
 * such a task away from native hosts, and the native containerizer refuses it.
 * docs/how-to/native-hosts.md lists the settings. Pure. */
#ifndef DKR_ENGINE_ONLY_H
#define DKR_ENGINE_ONLY_H

#include <muster/buf.h>
#include <muster/task.h>

/* Judge the container's parameters, volumes and network. If the result is true, append a
 * phrase such as "the parameter 'log-driver=journald'" to out_setting, which may be NULL.
 * An invalid parameter needs no engine, because it fails on every host. */
bool plug_needs_engine(const struct mu_container_info *container,
                       struct mu_buf *out_setting);

#endif
