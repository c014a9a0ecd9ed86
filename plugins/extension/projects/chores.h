/* The work that must wait for the end of a deployment: enum prj_chore. The book has it,
 * so it outlasts the command and the leader. Each step has the rights of its author. */
#ifndef PRJ_CHORES_H
#define PRJ_CHORES_H

#include "project.h"

/* Take the next step, if there is one. Call this after prj_catch_up(). Loop thread. */
void prj_chore_step(struct prj *p, struct prj_project *j);

#endif
