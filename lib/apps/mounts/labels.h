/* The labels with which the CLI describes the mounts of a Compose project. cli/compose
 * writes them, and mounts.c decodes them for everybody else. */
#ifndef PLUG_MOUNTS_LABELS_H
#define PLUG_MOUNTS_LABELS_H

/* Begins a label whose value is the kind of a relative path, a blank and the path. */
#define PLUG_LABEL_PATH "MUSTER_COMPOSE_PATH_"
/* Marks a service in the private form. */
#define PLUG_LABEL_PRIVATE "MUSTER_COMPOSE_PRIVATE"

#endif
