/* Labels of a task that name the mounts whose sources a host must not create. Each entry
 * of a value stands between two newlines. Agents before 0.7.0 ignore the labels. */
#ifndef PLUG_REQUIRED_MOUNTS_H
#define PLUG_REQUIRED_MOUNTS_H

/* The container paths of bind mounts. */
#define PLUG_LABEL_REQUIRED_BINDS "MUSTER_COMPOSE_REQUIRED_BINDS"
/* The names of Docker volumes. */
#define PLUG_LABEL_REQUIRED_VOLUMES "MUSTER_COMPOSE_REQUIRED_VOLUMES"

#endif
