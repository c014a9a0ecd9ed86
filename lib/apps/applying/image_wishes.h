/* How an API tells the app scheduler which image a new version runs, beyond the stable
 * ABI. The scheduler's machine/apps/digests.h has the defaults. Pure. */
#ifndef PLUG_APPLYING_IMAGE_WISHES_H
#define PLUG_APPLYING_IMAGE_WISHES_H

#include <muster/kind/api.h>

/* Two wishes as in apps/secret_names.h, for Compose services. The value of the first is
 * the digest to run. The second resolves the tag again if the instances are replaced
 * anyway, and has any value. */
#define PLUG_PINS_DIGEST "(digest)"
#define PLUG_PINS_FOLLOW_TAG "(follow tag)"

/* Make a MU_CMD_APP_RESTART keep the digests of its apps. */
static inline void plug_restart_keep_images(struct mu_command_request *cmd)
{
    cmd->again = cmd->ids;
    cmd->again_count = cmd->id_count;
}

#endif
