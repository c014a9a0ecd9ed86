/* Tells which variables the services and jobs of a project refer to, from the origins in
 * its book. A definition does not show a variable that only fills one of its secrets.
 * Loop thread. */
#ifndef PRJ_CODEC_VARIABLE_USES_H
#define PRJ_CODEC_VARIABLE_USES_H

#include "interfaces/projects.h"
#include "project.h"

void prj_each_variable_in(const struct prj_project *j,
                          plug_variable_use_cb cb,
                          void *arg);
/* See `each_variable_use` of struct plug_project_calls. */
void prj_each_variable_use(void *instance,
                           const char *group,
                           plug_variable_use_cb cb,
                           void *arg);

#endif
