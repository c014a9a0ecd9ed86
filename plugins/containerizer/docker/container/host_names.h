/* Gives each instance of a Compose service with persistent volumes one host name for
 * life. Programs such as RabbitMQ keep their data under that name, and the engine's
 * default is the id of the container, which changes at each start.
 *
 * The name is a hash of the app's id and the instance's number, so it needs no record.
 * Replicas that only share volumes have no numbers. They all run on one host, and each
 * takes the first name that no other has. A renamed service uses its first id.
 *
 * A container from an agent before 0.5.0 has the engine's default. That name is stored in
 * an extended attribute of each volume's directory, and then replaces the hash. Moves,
 * backups and kept volumes carry the attribute. Loop thread. */
#ifndef DKR_CONTAINER_HOST_NAMES_H
#define DKR_CONTAINER_HOST_NAMES_H

#include <muster/task.h>

struct dkr_container;
struct dkr_instance;

struct dkr_host_name {
    char s[13]; /* 12 hexadecimal digits, like the engine's; "": none */
};

/* The name for a new container of the task. */
struct dkr_host_name dkr_host_names_choose(const struct dkr_instance *in,
                                           const struct mu_task_info *task);
/* The engine reports this name for a container that has started. */
void dkr_host_names_keep(struct dkr_container *c, const char *name);

#endif
