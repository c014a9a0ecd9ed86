/* `muster image`. Each function returns the exit status. */
#ifndef MU_CLI_IMAGES_COMMANDS_H
#define MU_CLI_IMAGES_COMMANDS_H

struct cli_session;

int cli_image_push(struct cli_session *s);
int cli_image_list(struct cli_session *s);
int cli_image_delete(struct cli_session *s);

#endif
