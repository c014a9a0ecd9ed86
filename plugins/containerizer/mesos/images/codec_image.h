/* Reads the JSON of an image in the OCI format: which files it has, and how its
 * containers start. The JSON comes from a registry, so it is untrusted input. Does no
 * I/O. */
#ifndef NAT_IMAGES_CODEC_IMAGE_H
#define NAT_IMAGES_CODEC_IMAGE_H

#include <muster/error.h>
#include <muster/task.h>

/* A SHA-256 in hexadecimal digits, without "sha256:". */
#define NAT_DIGEST_SIZE 65

/* Find the first "sha256:..." in a text. Returns false if there is none. */
bool nat_digest_find(const char *text, char out[static NAT_DIGEST_SIZE]);

/* nat_decode_index() gets the digest of the manifest from index.json.
 * nat_decode_manifest() gets the digest of the configuration from the manifest. Both
 * return MU_E_INVALID on failure. */
MU_NODISCARD int nat_decode_index(const char *text,
                                  size_t len,
                                  char out[static NAT_DIGEST_SIZE],
                                  struct mu_error *err);
MU_NODISCARD int nat_decode_manifest(const char *text,
                                     size_t len,
                                     char out[static NAT_DIGEST_SIZE],
                                     struct mu_error *err);

/* These return the value of the header Authorization, which the caller frees, or NULL.
 * They read the answer of a registry's token server, and an auth.json with one entry. */
char *nat_decode_token(const char *text, size_t len);
char *nat_decode_login(const char *text);

/* How containers of the image start. See struct nat_image. */
struct nat_image_config { /* zeroed: empty */
    struct mu_strings entrypoint, cmd;
    struct mu_strings volumes;
    struct mu_pairs env;
    char *workdir, *user, *stop_signal; /* NULL: none */
};

MU_NODISCARD int nat_decode_config(const char *text,
                                   size_t len,
                                   struct nat_image_config *out,
                                   struct mu_error *err);
void nat_image_config_release(struct nat_image_config *c);

#endif
