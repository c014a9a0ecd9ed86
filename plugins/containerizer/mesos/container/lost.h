/* Ends containers whose state directory was deleted while they ran. This happens when
 * an operator deletes the whole work_dir, for example because the agent does not start.
 * The agent cannot reach the supervisors of such containers any more, so they would keep
 * their memory, files and ports for ever. */
#ifndef NAT_CONTAINER_LOST_H
#define NAT_CONTAINER_LOST_H

#include <stddef.h>

/* Kill all processes of containers whose directory below root was deleted. Their
 * supervisors then clean up and end. Returns the number of containers. Call it on a
 * worker thread, because it reads all of /proc. */
size_t nat_lost_end(const char *root);

#endif
