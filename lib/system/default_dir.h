/* Chooses the directory for an agent's files when --work_dir is not given. Call these
 * functions only during start-up, before other threads exist. */
#ifndef MU_SYSTEM_DEFAULT_DIR_H
#define MU_SYSTEM_DEFAULT_DIR_H

#include <sys/types.h>

#include <muster/error.h>

/* The choice of the directory depends on these values. The strings may be NULL. */
struct default_dir_env {
    uid_t uid;
    const char *system;     /* for root: /var/lib */
    const char *state_home; /* XDG_STATE_HOME */
    const char *home;       /* HOME */
    const char *tmp;        /* TMPDIR */
};

/* Return the values of this process. The strings are borrowed from its environment. */
struct default_dir_env default_dir_env(void);
/* Choose the directory and create it if it is missing. The caller frees the result. If no
 * directory is usable, the result is NULL and err holds the reason. Programs such as
 * systemd-tmpfiles delete old files in temporary directories. So a temporary directory is
 * used only if an agent already has its journal there, or if no other place can be
 * written to. */
char *default_dir_prepare(const struct default_dir_env *env, struct mu_error *err);

#endif
