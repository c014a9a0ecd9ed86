/* Describes for users how a health check or a shell in a container ended. Does no I/O. */
#ifndef NAT_EXEC_EXEC_END_H
#define NAT_EXEC_EXEC_END_H

#include <muster/kind/containerizer.h>

#include "codec.h"

struct nat_exec_end {
    /* The helper's last message, NAT_EXITED or NAT_FAILED. NULL if none arrived. */
    const struct nat_message *word;
    uint64_t timeout_ms;
    bool has_timed_out, was_killed;
    bool has_container_ended, has_agent_stopped;
    /* The plugin has hung up the program's terminal in order to end the program. */
    bool was_hung_up;
    /* The program was killed, but one of its processes does not end. */
    bool is_stuck;
};

/* Fill in *out. Its message points into text. */
void nat_exec_end(const struct nat_exec_end *end,
                  char *text,
                  size_t size,
                  struct mu_exec_exit *out);

#endif
