/* The processors of the agents, for which a client builds its images. Loop thread. */
#ifndef IMG_PLATFORMS_H
#define IMG_PLATFORMS_H

#include <muster/json_writer.h>

#include "calls.h"
#include "interfaces/platforms.h"

/* Write the members "platforms" and "platforms_known" of GET /muster/images. */
/* The leader's own platform stands in for one that is not known. */
struct plug_platform img_platform_of(const struct img_env *env, const char *agent_id);
/* The platforms of the hosts. There is at least one. */
void img_list_platforms(const struct img_env *env, struct mu_strings *out);
void img_write_platforms(const struct img_env *env, struct mu_jw *w);

#endif
