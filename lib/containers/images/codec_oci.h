/* Decodes the manifests, indexes and configurations of images, in the formats of OCI and
 * Docker, for the CLI, the masters and the agents. The texts are untrusted input.
 *
 * Docker reads them with Go's encoding/json, and these functions follow it: keys match in
 * any case, null is a missing member, and unknown members are ignored. They refuse a text
 * that two readers could understand differently, such as one with "User" and "user".
 *
 * The functions do no I/O, and any thread may call them. They write `out` only on
 * success. A zeroed struct is empty. */
#ifndef PLUG_IMAGES_CODEC_OCI_H
#define PLUG_IMAGES_CODEC_OCI_H

#include <muster/error.h>
#include <muster/task.h>

#define PLUG_OCI_MANIFEST "application/vnd.oci.image.manifest.v1+json"
#define PLUG_OCI_INDEX "application/vnd.oci.image.index.v1+json"
#define PLUG_DOCKER_MANIFEST "application/vnd.docker.distribution.manifest.v2+json"
#define PLUG_DOCKER_LIST "application/vnd.docker.distribution.manifest.list.v2+json"

enum {
    PLUG_OCI_HEX_SIZE = 65,    /* a SHA-256 in hexadecimal digits, without "sha256:" */
    PLUG_OCI_PARTS_MAX = 1024, /* layers of a manifest, or entries of an index */
    PLUG_OCI_DEPTH_MAX = 4,    /* indexes that a caller follows to reach a manifest */
    PLUG_OCI_WORD_SIZE = 24,
    PLUG_OCI_PLATFORM_SIZE = 3 * PLUG_OCI_WORD_SIZE,
};

/* ---- platforms ---- */

/* The words are canonical: "amd64", never "x86_64". "": not stated. */
struct plug_oci_platform {
    char os[PLUG_OCI_WORD_SIZE];
    char architecture[PLUG_OCI_WORD_SIZE];
    char variant[PLUG_OCI_WORD_SIZE];
};

/* This host's platform, with the highest variant that its CPU runs. */
struct plug_oci_platform plug_oci_own_platform(void);
/* The text is "OS/ARCHITECTURE" or "OS/ARCHITECTURE/VARIANT". */
struct plug_oci_platform plug_oci_parse_platform(const char *text);
void plug_oci_format_platform(const struct plug_oci_platform *platform,
                              char out[static PLUG_OCI_PLATFORM_SIZE]);
/* An image that states no platform runs on every host. A host that states no variant may
 * have any. */
bool plug_oci_runs_on(const struct plug_oci_platform *image,
                      const struct plug_oci_platform *host);

/* ---- manifests and indexes ---- */

struct plug_oci_descriptor {
    char hex[PLUG_OCI_HEX_SIZE];
    int64_t size_bytes;                /* 0: empty, or not stated */
    char media_type[128];              /* "": not stated */
    struct plug_oci_platform platform; /* only in an index */
};

struct plug_oci_manifest {
    bool is_index;
    const char *media_type; /* one of the four above, also if the text states none */
    /* Of a manifest. The lowest layer comes first. */
    struct plug_oci_descriptor config, *layers;
    size_t layer_count;
    /* Of an index. Attestations and other artifacts are left out. */
    struct plug_oci_descriptor *entries;
    size_t entry_count;
};

/* Computes a SHA-256. Each user of this file loads OpenSSL in its own way. */
typedef void (*plug_oci_hash_cb)(const char *data,
                                 size_t len,
                                 char out[PLUG_OCI_HEX_SIZE]);

/* Decode a manifest or an index. `hash` checks the content that a descriptor embeds as
 * "data". Pass NULL only for a text that has passed this check before. Errors:
 *   MU_E_UNSUPPORTED  the manifest has Docker's schema 1, and nothing else
 *   MU_E_IMAGE        a layer is encrypted or no archive, or a descriptor has "urls"
 *   MU_E_INVALID      the text is malformed */
MU_NODISCARD int plug_oci_decode_manifest(const char *text,
                                          size_t len,
                                          plug_oci_hash_cb hash,
                                          struct plug_oci_manifest *out,
                                          struct mu_error *err);
void plug_oci_manifest_release(struct plug_oci_manifest *manifest);

/* Choose the entry of an index for a host: its own architecture with the highest variant
 * that it runs, then the 32-bit architecture that it also runs, then an entry without a
 * platform. A host that states no variant gets the lowest one.
 *
 * `after` is NULL, or an earlier choice, to get the next best entry. The entry can be
 * another index, in which the caller chooses again. *out points into `index`.
 * MU_E_NOT_FOUND: no entry fits, and the error lists the platforms of the index. */
MU_NODISCARD int plug_oci_choose(const struct plug_oci_manifest *index,
                                 const struct plug_oci_platform *host,
                                 const struct plug_oci_descriptor *after,
                                 const struct plug_oci_descriptor **out,
                                 struct mu_error *err);

/* ---- configurations ---- */

struct plug_oci_config {
    /* The digests of the uncompressed layers, without "sha256:". The caller compares
     * their number with the manifest's. */
    struct mu_strings diff_ids;
    struct plug_oci_platform platform;
    struct mu_strings entrypoint, cmd;
    struct mu_strings volumes, exposed_ports;
    struct mu_pairs env;
    char *workdir, *user, *stop_signal; /* NULL: none */
    /* A JSON object with Docker's keys "Test", "Interval", "Timeout", "StartPeriod",
     * "StartInterval" and "Retries", as far as the image has them. NULL: none. */
    char *healthcheck;
};

/* MU_E_INVALID: the text is malformed, or a known member has the wrong type. */
MU_NODISCARD int plug_oci_decode_config(const char *text,
                                        size_t len,
                                        struct plug_oci_config *out,
                                        struct mu_error *err);
void plug_oci_config_release(struct plug_oci_config *config);

#endif
