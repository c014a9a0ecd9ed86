/* A backup of the method "command" has only one path of one volume: the *dump*. Its
 * *depth* counts the names in that path, so "data/dump" has 2. */
#ifndef BACKUPS_DUMP_H
#define BACKUPS_DUMP_H

#include "program/child.h"

/* 0 for "". */
size_t dump_depth(const char *path);
/* `directories` has the restored volumes by their names. Return the only path of this
 * depth in them, or NULL if they hold anything beside it. The caller frees the result. */
char *dump_find(json_t *directories, size_t depth);
/* `graft` has the directories `from` and `to`, which stand for one volume. Move its
 * `path` from the first into the second, in the place of what is there. */
int dump_graft(const json_t *graft, struct mu_error *err);

#endif
