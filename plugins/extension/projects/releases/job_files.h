/* Makes the writable bind mounts of a release's jobs follow their definitions. */
#ifndef REL_JOB_FILES_H
#define REL_JOB_FILES_H

#include "releases/record.h"

/* Call this when the record has stored its jobs, and when it has reverted them. */
void rel_job_files_follow(const struct rel_record *r);

#endif
