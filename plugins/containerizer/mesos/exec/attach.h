/* The agent's connection to the terminal of a container's command. The supervisor holds
 * the terminal: helper/terminal.h has the protocol. See terminal_open and the calls
 * behind it in struct mu_containerizer_ops. Loop thread only. */
#ifndef NAT_EXEC_ATTACH_H
#define NAT_EXEC_ATTACH_H

#include "container/container.h"

int nat_attach_open(const struct nat_container *c,
                    const struct mu_exec_events *events,
                    void *arg,
                    struct mu_terminal **out,
                    struct mu_error *err);
int nat_attach_write(struct mu_terminal *t, const void *data, size_t len);
void nat_attach_pause(struct mu_terminal *t, bool is_paused);
void nat_attach_resize(struct mu_terminal *t, uint16_t rows, uint16_t columns);
void nat_attach_close(struct mu_terminal *t);
/* The same without a connection. Accepts NULL. */
void nat_attach_resize_container(const struct nat_container *c,
                                 uint16_t rows,
                                 uint16_t columns);

#endif
