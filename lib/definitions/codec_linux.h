/* `linuxInfo` of an app's container, of a pod, and of a pod's container: capabilities,
 * the seccomp profile and the IPC namespace. `seccomp` and `ipcInfo` have Marathon's
 * form. The other members are named after the fields of Mesos' LinuxInfo. The settings
 * are kept in the app's parameters (containers/linux_info.h). */
#ifndef MRT_CODEC_LINUX_H
#define MRT_CODEC_LINUX_H

#include <muster/app.h>
#include <muster/json_writer.h>

struct json_t;
struct mrt_at;

/* `owner` is the object at `at` that may have the member. `container` is the name of a
 * pod's container, and otherwise NULL. */
void mrt_linux_decode(const struct mrt_at *at,
                      const struct json_t *owner,
                      const char *container,
                      struct mu_app *app);
void mrt_linux_write(struct mu_jw *w, const char *container, const struct mu_app *app);

#endif
