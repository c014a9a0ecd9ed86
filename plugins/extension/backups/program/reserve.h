/* Keeps a little space on a target that is a directory.
 *
 * restic must write a lock and an index before it deletes anything. So each backup leaves
 * a file in the target, and a step that frees space removes that file first. All
 * repositories share the file. Other kinds of targets have none. The calls block. */
#ifndef BACKUPS_PROGRAM_RESERVE_H
#define BACKUPS_PROGRAM_RESERVE_H

#include "program/repository.h"

/* Both may fail in silence, because restic reports a target that it cannot write. */
void reserve_make(const struct repository *r);
void reserve_release(const struct repository *r);

#endif
