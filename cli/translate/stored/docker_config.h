/* Reads the credentials of `docker login` on this machine: from config.json in
 * $DOCKER_CONFIG or ~/.docker, or from the credential helper that this file names. */
#ifndef MU_CLI_TRANSLATE_STORED_DOCKER_CONFIG_H
#define MU_CLI_TRANSLATE_STORED_DOCKER_CONFIG_H

#include <jansson.h>

#include <muster/error.h>

/* Put the entry for the image's registry into the object `auths`, if there is one. Errors
 * are sentences, and quote no credentials. */
MU_NODISCARD int
cmp_docker_config_read(const char *image, json_t *auths, struct mu_error *err);

#endif
