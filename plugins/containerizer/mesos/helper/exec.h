/* `muster-container exec`: runs another program in a running container. */
#ifndef NAT_HELPER_EXEC_H
#define NAT_HELPER_EXEC_H

/* Read a NAT_EXEC frame from plugin_fd, run the program, and answer with NAT_EXITED or
 * NAT_FAILED. If plugin_fd reaches its end of file, the program is killed. A program with
 * a terminal first gets a second to exit. The descriptors in `stdio` become the program's
 * descriptors 0 to 2. Returns the exit status for muster-container itself, not that of
 * the program. */
int nat_exec(int plugin_fd, const int stdio[3]);

#endif
