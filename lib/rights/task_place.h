/* Finds the agent that has a task, for requests that a master passes on to this agent.
 *
 * An agent trusts its master and does not know which person sent the request. So the
 * master checks the person's permission with this function before it connects to the
 * agent. */
#ifndef PLUG_TASK_PLACE_H
#define PLUG_TASK_PLACE_H

#include "rights/viewer.h"

enum plug_permission {
    PLUG_UNKNOWN,   /* there is no such task, or the person may not see it */
    PLUG_FORBIDDEN, /* the person sees the task, but may not do this with it */
    PLUG_ALLOWED,
};

struct plug_task_place {
    char agent_id[sizeof(struct mu_agent_id)]; /* "": not known */
    struct mu_framework_id framework_id;
    bool has_ended;
};

/* Find the task's agent, and decide whether the viewer may perform the action on the
 * task. In the rules of --acls, each action has an object. This function is only for
 * actions whose object is the task's user. */
enum plug_permission plug_task_place(const struct plug_viewer *v,
                                     const char *task_id,
                                     enum mu_action action,
                                     struct plug_task_place *out);
/* Return true if the viewer may read the output of the app's tasks, whichever system
 * user they have had. If app is "", only the rights for the users are checked. */
bool plug_may_read_forgotten(const struct plug_viewer *v, const char *app);

#endif
