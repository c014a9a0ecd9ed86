/* `linuxInfo` of a container: capabilities and the seccomp profile of a task with the
 * container type MESOS. The member `seccomp` has Marathon's form. The other members are
 * named after the fields of Mesos' LinuxInfo. */
#ifndef MRT_CODEC_LINUX_H
#define MRT_CODEC_LINUX_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

/* `at` is the position of the container in the body. app->container_type must already be
 * set. */
void mrt_linux_decode(const struct mrt_at *at,
                      const struct json_t *container,
                      struct mu_app *app);
void mrt_linux_write(struct mu_jw *w, const struct mu_app *app);

#endif
