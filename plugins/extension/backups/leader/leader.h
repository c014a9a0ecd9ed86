/* The part of the plugin that schedules and drives operations on the leading master. */
#ifndef BACKUPS_LEADER_LEADER_H
#define BACKUPS_LEADER_LEADER_H

#include "parts.h"

extern const struct bk_part bk_leader_part;

#endif
