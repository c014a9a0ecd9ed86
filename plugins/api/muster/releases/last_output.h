/* Reads the end of the output of each instance that has failed a release, and has the app
 * scheduler store it with the failure. The sandbox may be gone when a person looks.
 *
 * The work begins when a release fails, and when this master becomes the leader. It goes
 * in rounds: each asks the agents, one after the other, about all failures without
 * output. */
#ifndef MST_LAST_OUTPUT_H
#define MST_LAST_OUTPUT_H

#include "instance.h"

void mst_last_output_start(struct mst *m);
void mst_last_output_stop(struct mst *m);

#endif
