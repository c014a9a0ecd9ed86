/* Decides what the relative paths of a project in the private form become: the project's
 * files, the service's data, or both. Labels of the apps remember the choice. */
#ifndef MU_CLI_TRANSLATE_PATHS_H
#define MU_CLI_TRANSLATE_PATHS_H

#include "cli/translate/apps.h"

void cmp_paths_plan(struct cmp_apps *all);

#endif
