/* Parses the names of images and of registries. Does no I/O. */
#ifndef NAT_IMAGES_NAME_H
#define NAT_IMAGES_NAME_H

#include <stdbool.h>

#include <muster/error.h>

/* Where images come from if their names have no registry: --docker_registry. */
struct nat_registry { /* zeroed: Docker Hub */
    char *host;       /* "reg.example:5000"; NULL: Docker Hub, or a folder */
    /* A folder of this host with files NAME:TAG.tar. If this is set, all images come from
     * that folder. */
    char *folder;
    bool is_plain; /* http:// */
};

/* Parse the value of --docker_registry. `value` is NULL if the flag is not given. */
MU_NODISCARD int
nat_registry_parse(const char *value, struct nat_registry *out, struct mu_error *err);
void nat_registry_release(struct nat_registry *r);

struct nat_image_name {
    /* The complete name, "docker.io/library/busybox:latest" or "reg/a@sha256:...".
     * Different spellings of one name have the same complete name. The complete name fits
     * into a file name. */
    char *full;
    /* The part of `full` before the tag or the digest. */
    char *repository;
    /* The name as it was given, with a tag: "busybox:latest". */
    char *given;
    /* "reg/a:tag@sha256:...", if the name has both. NULL also if that is too long. */
    char *pinned;
    /* The registry may speak HTTP without TLS: it is on loopback, or --docker_registry
     * names it with http://. */
    bool is_plain;
};

/* Errors: MU_E_INVALID. The text quotes the name. */
MU_NODISCARD int nat_image_name_parse(const char *text,
                                      const struct nat_registry *registry,
                                      struct nat_image_name *out,
                                      struct mu_error *err);
void nat_image_name_release(struct nat_image_name *name);

#endif
