/* Runs the user's Docker, or else Podman. No shell sees the arguments. Each function
 * prints its errors, and returns the exit status. */
#ifndef MU_CLI_IMAGES_BUILDER_H
#define MU_CLI_IMAGES_BUILDER_H

#include <jansson.h>

struct cli_session;

/* `order` has the "context", the "options" of `docker build`, and perhaps the text of a
 * Dockerfile as "inline". Its "platform" is for the caller. The image gets the name
 * `tag`. */
int cli_builder_build(struct cli_session *s,
                      const json_t *order,
                      const char *platform,
                      const char *tag);
/* *out gets the image's "id", "platform" and "facts". The caller owns it. */
int cli_builder_inspect(struct cli_session *s, const char *image, json_t **out);
/* Write the image's archive to the file. */
int cli_builder_save(struct cli_session *s, const char *id, int fd);

#endif
