/* Creates the terminal (a pty) of a program, and changes its size. Call these functions
 * on the loop thread only. */
#ifndef NAT_EXEC_TERMINAL_H
#define NAT_EXEC_TERMINAL_H

#include <stdint.h>

/* The caller owns both descriptors. Bytes written to *out_agent_fd reach the program as
 * keyboard input. When *out_agent_fd is closed, the kernel hangs the terminal up. Returns
 * a negative errno on failure. */
int nat_terminal_open(uint16_t rows,
                      uint16_t columns,
                      int *out_agent_fd,
                      int *out_program_fd);
/* The programs in the foreground get SIGWINCH. */
void nat_terminal_resize(int agent_fd, uint16_t rows, uint16_t columns);

#endif
