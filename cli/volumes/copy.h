/* The command `volume copy`. */
#ifndef MU_CLI_VOLUMES_COPY_H
#define MU_CLI_VOLUMES_COPY_H

struct cli_session;

int cli_volume_copy(struct cli_session *s);

#endif
