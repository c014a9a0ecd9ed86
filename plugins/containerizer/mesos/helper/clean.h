/* `muster-container clean`: cleans up a container whose supervisor is gone. With the flag
 * NAT_FORCE, it also kills a supervisor that is still alive. */
#ifndef NAT_HELPER_CLEAN_H
#define NAT_HELPER_CLEAN_H

/* Read a NAT_CLEAN frame from plugin_fd, clean up, and answer with NAT_CLEANED. Returns
 * the exit status of the process. */
int nat_clean(int plugin_fd);

#endif
