/* Gives each instance of a Compose service with persistent volumes one host name for
 * life. Programs such as RabbitMQ keep their data under that name, and Docker's
 * default is the id of the container, which changes at each start.
 *
 * The name is a hash of the app's id and the instance's number, so it needs no record.
 * Replicas that only share volumes have no numbers. They all run on one host, and each
 * takes the first name that no other has. A renamed service uses its first id.
 *
 * A container from an agent before 0.5.0 has the engine's default. That name is stored in
 * an extended attribute of each volume's directory, and then replaces the hash. Moves,
 * backups and kept volumes carry the attribute. Loop thread. */
#ifndef DKR_HOST_NAMES_H
#define DKR_HOST_NAMES_H

#include <muster/host.h>
#include <muster/task.h>

struct dkr_host_name {
    char s[13]; /* 12 hexadecimal digits, like the engine's; "": none */
};

/* The containers of a containerizer that still hold their names. */
struct dkr_name_holders {
    /* Call dkr_host_name_is_held() for each, and return true at the first true. */
    bool (*any_holds)(const void *instance,
                      const struct mu_task_info *task,
                      const char *name);
    const void *instance;
};
/* Does a container of `holder` with the name `held` keep `task` from taking `name`? */
bool dkr_host_name_is_held(const struct mu_task_info *holder,
                           const char *held,
                           const struct mu_task_info *task,
                           const char *name);

/* The name that an engine would give: the first hexadecimal digits of the id. */
struct dkr_host_name dkr_host_name_of_id(const char *container_id);
/* The name for a new container of the task. For an instance with a number, `holders` may
 * be NULL. */
struct dkr_host_name dkr_host_names_choose(const struct dkr_name_holders *holders,
                                           const struct mu_task_info *task);
/* A container of the task has started with this name. Store the name if it is not the
 * hash. Returns false if the name is not one that this module manages. */
bool dkr_host_names_keep(const struct mu_host *host,
                         const struct dkr_name_holders *holders,
                         const struct mu_task_info *task,
                         const char *name);

#endif
