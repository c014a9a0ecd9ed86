/* Reads the description of a Compose service from the leader's responses.
 *
 * A response without `embed=...muster` has none, and neither has the output of `muster
 * convert`. Labels and names answer then. `definition` is that of an app or a job, and
 * may be NULL. */
#ifndef MU_CLI_DESCRIBED_H
#define MU_CLI_DESCRIBED_H

#include <jansson.h>

#include "apps/compose/words.h"

/* The member `compose`, or NULL. */
const json_t *cli_description(const json_t *definition);
/* Has a Compose file stated the description? */
bool cli_is_described(const json_t *definition);

bool cli_is_service(const json_t *definition);
/* Is it a holder, or the app of a service that was removed? */
bool cli_is_volume_owner(const json_t *definition);
bool cli_has_private_form(const json_t *definition);

/* These return an enum mu_compose_mount_kind: of an entry of `mounts`, of a persistent
 * volume that the app owns or borrows, and of a row of GET /muster/volumes. */
uint32_t cli_mount_kind(const json_t *mount);
uint32_t cli_volume_kind(const json_t *definition, const char *volume);
uint32_t cli_volume_row_kind(const json_t *row);
/* Is it the volume of a file that is mounted by itself? */
bool cli_volume_has_one_file(const char *volume);
/* Are both the same anonymous volume of a Compose file, before or after `up -V`? */
bool cli_volumes_are_of_one_mount(const char *a, const char *b);

#endif
