/* The commands `volume list`, `volume restore` and `volume delete`. */
#ifndef MU_CLI_VOLUMES_H
#define MU_CLI_VOLUMES_H

struct cli_session;

int cli_volume_list(struct cli_session *s);
int cli_volume_restore(struct cli_session *s);
int cli_volume_delete(struct cli_session *s);

#endif
