/* What clients and other plugins ask about release records. Loop thread. */
#ifndef REL_CODEC_RELEASE_ROUTES_H
#define REL_CODEC_RELEASE_ROUTES_H

#include <muster/problems.h>

#include "project.h"

int rel_routes_add(struct prj *p, struct mu_error *err);
/* For struct plug_project_calls and struct mu_problem_calls. */
bool rel_is_changing_apps(void *prj, const char *release, const char *principal);
void rel_each_problem(void *prj, const struct mu_problem_reader *reader);

#endif
