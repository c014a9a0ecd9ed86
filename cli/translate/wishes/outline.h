/* Describes a project that has been read, without translating it. */
#ifndef MU_CLI_TRANSLATE_OUTLINE_H
#define MU_CLI_TRANSLATE_OUTLINE_H

#include "cli/translate/reading/project.h"

/* The result has the "group", the "ids" of all services by their names, the "profiles" as
 * keys, and "config": one Compose file that means the same in the project's folder. The
 * caller owns it. */
json_t *
cmp_outline(struct cmp_run *r, const struct cmp_project *project, const char *group);

#endif
