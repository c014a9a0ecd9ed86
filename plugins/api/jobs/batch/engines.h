/* Finds the jobs of a request that need a Docker engine, although their runs can only go
 * to native hosts. Such runs would wait, and nobody watches a scheduled run. */
#ifndef JAP_BATCH_ENGINES_H
#define JAP_BATCH_ENGINES_H

#include "batch/codec_job_batch.h"

/* Set `hazard` and `needs_force` of the items that are created or updated. */
void jap_find_stranded(struct jap_batch *b);

#endif
