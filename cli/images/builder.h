/* Runs the user's Docker, or else Podman. No shell sees the arguments. Each function
 * prints its errors, and returns the exit status. */
#ifndef MU_CLI_IMAGES_BUILDER_H
#define MU_CLI_IMAGES_BUILDER_H

#include <jansson.h>

struct cli_session;

/* `order` has the "context", the "options" of `docker build`, and perhaps the text of a
 * Dockerfile as "inline". Its "platform" is for the caller. */
struct cli_build {
    const json_t *order;
    const char *platform;
    const char *path;  /* of the app or job that the image is for */
    const char *tag;   /* the image gets this name */
    const char *marks; /* the repository of containers/images/built.h */
    /* A list that gets the short ids of the stages, also after a failure. Only Docker's
     * classic builder leaves stages as images. */
    json_t *stages;
};
/* *out is as for cli_builder_inspect(). */
int cli_builder_build(struct cli_session *s, const struct cli_build *build, json_t **out);
/* Run the program with these arguments, and take them. Returns its standard output, which
 * the caller frees, or NULL after a failure. It prints no error. */
char *cli_builder_try(struct cli_session *s, const char *doing, json_t *words);
/* *out gets the image's "id", "platform", "tags", "digests", "layers", "facts" and
 * "is_in_containerd", and "has_loose_parents" if the removal of another image may take
 * its parents. The caller owns it. */
int cli_builder_inspect(struct cli_session *s, const char *image, json_t **out);
/* The same without errors. Returns NULL if the engine lacks the image. */
json_t *cli_builder_find(struct cli_session *s, const char *image);
/* Give the image another name, with the mark of a build in the repository `marks`. */
int cli_builder_tag(struct cli_session *s,
                    const char *id,
                    const char *name,
                    const char *marks);
/* Push the image to the registry in its name. */
int cli_builder_push(struct cli_session *s, const char *name);
/* Return a temporary file with space for an image, or -1. */
int cli_builder_open_file(struct cli_session *s);
/* Write the image's archive to the file. */
int cli_builder_save(struct cli_session *s, const char *id, int fd);

#endif
