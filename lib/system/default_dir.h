/* Chooses the directory for a daemon's files when --work_dir is not given. Call these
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
/* Choose the directory of a master, for default_dir_claim(). Each port has its own
 * directory, so two masters of one machine share nothing. */
char *default_dir_of_master(const struct default_dir_env *env,
                            unsigned port,
                            struct mu_error *err);
/* Create a default directory, and keep other masters out of it. Returns the descriptor
 * that holds the lock, or a negative error. */
MU_NODISCARD int default_dir_claim(const char *dir, struct mu_error *err);

#endif
