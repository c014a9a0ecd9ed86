/* Copies volumes with rsync, on this host or to a peer. Each entry of an order's
 * `volumes` has a `name`, and the directories `from` and `to` as far as they are on this
 * host.
 * ../agent/README.md describes the passes and the bytes between two peers. */
#ifndef BACKUPS_COPY_H
#define BACKUPS_COPY_H

#include "program/child.h"

/* rsync starts this program with this argument, in the place of ssh. */
#define COPY_SHELL "--shell"

int copy_step(const json_t *order, json_t *result, struct mu_error *err);
/* Take one pass of one volume from a peer. The result has `volume` and `last`. */
int copy_accept(const json_t *order, json_t *result, struct mu_error *err);
/* argv has what follows COPY_SHELL. Returns the exit status. */
int copy_shell(char **argv);

#endif
