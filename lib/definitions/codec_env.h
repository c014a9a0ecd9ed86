/* `env` and `secrets` of an app. A variable is either a string or {"secret": NAME}. In
 * the second case the agent inserts the secret's value when it starts the task. The core
 * writes `secrets` (mu_app_write_parts() in muster/app.h). Volumes and `pullConfig` name
 * secrets too. */
#ifndef MRT_CODEC_ENV_H
#define MRT_CODEC_ENV_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_env_decode(const struct mrt_at *at,
                    const struct json_t *body,
                    struct mu_app *app);
/* Check the variables' names, and that each secret in use is defined. */
void mrt_env_settle(const struct mrt_at *at, const struct mu_app *app);
void mrt_env_write(struct mu_jw *w, const struct mu_app *app);

/* Read the variables in one member of o. Apps call this member `env`, and pods and their
 * containers call it `environment`. `plain` receives the variables with string values.
 * `secret` receives the other variables, each with the name of its secret. */
void mrt_variables_decode(const struct mrt_at *at,
                          const struct json_t *o,
                          const char *member,
                          struct mu_pairs *plain,
                          struct mu_pairs *secret);
/* Check the names of the variables, and that each secret in use is defined. `secrets`
 * contains the secrets that the app or pod defines. */
void mrt_variables_settle(const struct mrt_at *at,
                          const char *member,
                          const struct mu_pairs *plain,
                          const struct mu_pairs *secret,
                          const struct mu_pairs *secrets);
void mrt_variables_write(struct mu_jw *w,
                         const char *member,
                         const struct mu_pairs *plain,
                         const struct mu_pairs *secret);
/* Return what is wrong with the `source` of a secret, or NULL. A source is the name of a
 * stored secret, or the path of a file below the agents' --secrets_dir. It may begin with
 * '/', as it usually does in Marathon. */
const char *mrt_secret_source_fault(const char *source);
void mrt_secrets_decode(const struct mrt_at *at,
                        const struct json_t *body,
                        struct mu_app *app);

/* `pullConfig` in the object that describes an image. `container` is the name of a pod's
 * container, or "" for an app. `member` is the place for the problem. */
void mrt_pull_config_decode(const struct mrt_at *at,
                            const struct json_t *image,
                            const char *container,
                            struct mu_app *app);
void mrt_pull_config_settle(const struct mrt_at *at,
                            const char *member,
                            const char *container,
                            const struct mu_app *app);
void mrt_pull_config_write(struct mu_jw *w,
                           const char *container,
                           const struct mu_app *app);
/* Check that the secrets of the secret volumes are defined. */
void mrt_secret_volumes_settle(const struct mrt_at *at,
                               const char *member,
                               const struct mu_app *app);
/* Check the path at which a task sees a secret volume. */
void mrt_secret_path_check(const struct mrt_at *at, const char *member, const char *path);

#endif
