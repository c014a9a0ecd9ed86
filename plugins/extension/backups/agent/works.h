/* The agent's part of the plugin: its two routes, and its works. A work has a scratch
 * directory, and runs one step at a time. See README.md. */
#ifndef BACKUPS_WORKS_H
#define BACKUPS_WORKS_H

#include "parts.h"

extern const struct bk_part bk_agent_part;

#endif
