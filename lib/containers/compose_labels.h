/* Labels of a task that make its Docker container behave as under Docker Compose. */
#ifndef PLUG_COMPOSE_LABELS_H
#define PLUG_COMPOSE_LABELS_H

/* Only the first process gets the stop signal. An app has `dockerStop` for this. */
#define PLUG_LABEL_DOCKER_STOP "MUSTER_COMPOSE_DOCKER_STOP"
/* The container gets this name in the engine as soon as the name is free. */
#define PLUG_LABEL_CONTAINER_NAME "MUSTER_COMPOSE_CONTAINER_NAME"
/* The container starts only when a client has attached to it. The value is a
 * plug_attach_lock() of entrance.h. */
#define PLUG_LABEL_ATTACHED "MUSTER_COMPOSE_ATTACHED"
/* The first app id of a renamed service, from which its host names are derived. */
#define PLUG_LABEL_FIRST_ID "MUSTER_COMPOSE_FIRST_ID"
/* The ID of an image that has no digest. See images/ids.h. */
#define PLUG_LABEL_IMAGE_ID "MUSTER_COMPOSE_IMAGE_ID"
/* A task of another type gets Docker's seccomp profile and capabilities, no_new_privs,
 * and an IPC namespace, unless its linux_info.h says otherwise. This is a label, so that
 * it also passes Mesos' API and the masters and agents of 0.6.0. */
#define PLUG_LABEL_CONFINED "MUSTER_CONFINED"

#endif
