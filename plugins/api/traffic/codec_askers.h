/* Describes this agent's tasks to the name server: the line NAMES_ASKERS of
 * names/protocol.h. Loop thread only. */
#ifndef TRF_CODEC_ASKERS_H
#define TRF_CODEC_ASKERS_H

#include <muster/buf.h>
#include <muster/kind/api.h>

#include "base/map.h"
#include "netlink.h"

/* Append the line. Returns false while a task is about to get an address. `seen` belongs
 * to the caller, begins empty, and carries the tasks' processes to the next call. */
bool trf_askers_encode(const struct mu_core *core,
                       struct trf_range service_range,
                       struct mu_map *seen,
                       struct mu_buf *out);

#endif
