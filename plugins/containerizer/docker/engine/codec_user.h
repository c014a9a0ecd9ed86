/* The requests and answers that concern the user of a container (container/owner.h).
 * Pure. The caller frees all returned texts. */
#ifndef DKR_ENGINE_CODEC_USER_H
#define DKR_ENGINE_CODEC_USER_H

#include <muster/task.h>

#include "containers/users.h"

/* Read the answer to an inspect call for an image. *out_user is "" if it names none.
 * The paths of the image's VOLUMEs are appended to out_volumes. */
MU_NODISCARD int dkr_decode_image_user(const char *body,
                                       size_t len,
                                       char **out_id,
                                       char **out_user,
                                       struct mu_strings *out_volumes,
                                       struct mu_error *err);
/* Return the text of the first file in a tar archive, or NULL if the archive begins with
 * something else. If that is a symbolic link, set *out_link to its target. */
char *dkr_decode_archive(const char *tar, size_t len, char **out_link);
/* The body of "create container" for a container that only shows the image's files. It
 * has the labels of create_body. */
char *dkr_encode_reader(const char *create_body, const char *image_id);
/* Like the reader's, but creating this container fills empty volumes with the image's
 * files. If `source` is NULL, these are the volumes that create_body fills. Otherwise it
 * is that directory, and the call fails if the engine does not see it. */
char *dkr_encode_filler(const char *create_body,
                        const char *image_id,
                        const char *source,
                        const char *target);
/* Replace *io_body, unless it is NULL, with a body whose container runs with these ids.
 * The engine then looks up no name, so the image cannot change the ids. */
void dkr_encode_user(char **io_body, const struct plug_user *user);
/* Likewise, add a bind mount for each pair of a target and a source. */
void dkr_encode_binds(char **io_body, const struct mu_pairs *binds);
/* Likewise, give the container traefik.enable=false if only its image has labels for
 * Traefik. `image` is the answer to an inspect call. Returns true if that is news. */
bool dkr_encode_unrouted(char **io_body, const char *image, size_t len);

#endif
