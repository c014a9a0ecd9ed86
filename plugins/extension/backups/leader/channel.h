/* One step on an agent. The agent ends the step when the channel closes. Loop thread. */
#ifndef BACKUPS_LEADER_CHANNEL_H
#define BACKUPS_LEADER_CHANNEL_H

#include "run.h"

struct bk_channel;

/* cb gets each line, later, and a last one in every case. It must not close the channel.
 * NULL: the agent is not connected. */
struct bk_channel *bk_channel_open(struct bk_env *env,
                                   const char *agent_id,
                                   const json_t *order,
                                   bk_line_cb cb,
                                   void *arg);
/* Free the channel, also after its last line. No line follows. c may be NULL. */
void bk_channel_close(struct bk_channel *c);

#endif
