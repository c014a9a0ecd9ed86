/* The label of the tasks of an app with mayFinish. A containerizer reports a status for
 * such a task only if nothing suggests that the task was stopped from outside. */
#ifndef PLUG_MAY_FINISH_H
#define PLUG_MAY_FINISH_H

#define PLUG_LABEL_MAY_FINISH "MUSTER_MAY_FINISH"

#endif
