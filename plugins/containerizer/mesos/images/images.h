/* The store of images: downloads the image of a container to this host and unpacks it.
 *
 * Each image is unpacked once and shared by all its containers. Launches of the same
 * image with the same credentials share one pull. The store never removes an image that a
 * container uses, even after a restart of the agent. The store frees nothing that the
 * caller owns, and copies all strings that it gets. Call these functions on the loop
 * thread only. */
#ifndef NAT_IMAGES_IMAGES_H
#define NAT_IMAGES_IMAGES_H

#include <stdbool.h>
#include <stdint.h>

#include <muster/buf.h>
#include <muster/error.h>
#include <muster/ids.h>
#include <muster/task.h>

#include "containers/containerizer_flags.h"

struct nat_images;
struct nat_image_wait;
struct nat_instance;

/* clang-format off */
#define NAT_IMAGES_FLAGS \
    {"docker_registry", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "URL|DIR", \
     "The registry for images of native containers, if the image name includes no " \
     "registry. By default, it is Docker Hub. DIR is a directory with files " \
     "NAME:TAG.tar made by 'docker save'. Then all images come from there."}, \
    {"docker_store_dir", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "DIR", \
     "Directory for the images of native containers. By default, it is 'images' in the " \
     "work_dir."}, \
    {"image_providers", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "DOCKER", \
     "Accepted for compatibility with Mesos. Native containers always support Docker " \
     "images, and no others."}, \
    PLUG_FLAG_DOCKER_CONFIG, \
    PLUG_FLAG_IMAGE_GC_CONFIG
/* clang-format on */

/* An image that is unpacked on this host. Valid during the callback. */
struct nat_image {
    /* The absolute paths of the image's layers, the lowest first. They are the lower
     * directories of an overlay, and there is at least one. Never write to them. The
     * files come from a registry and are untrusted: they may be device nodes and setuid
     * programs, and symbolic links may point anywhere. */
    const struct mu_strings *layers;
    const struct mu_strings *entrypoint, *cmd; /* never NULL */
    const struct mu_pairs *env;                /* never NULL */
    /* Both are NULL if the image does not set them. `user` is "name", "uid", "uid:gid" or
     * "name:group", with names of the image's own /etc/passwd and /etc/group. */
    const char *workdir, *user;
    const char *stop_signal;          /* as the image names it; NULL: none */
    const struct mu_strings *volumes; /* the paths of VOLUME; never NULL */
    /* With only_resolves, this is the only member: as in mu_resolved_cb. */
    const char *digest;
    /* Without a container, this is the only member. */
    const struct mu_image_facts *facts;
};

/* On success, status is 0. On failure, status is negative, `text` is the message for the
 * task's status, and `image` is NULL. */
typedef void (*nat_image_cb)(void *arg,
                             int status,
                             const char *text,
                             const struct nat_image *image);

struct nat_image_ask {
    const char *name; /* as in Docker: "busybox", "reg.example:5000/a/b:tag" */
    bool force;       /* ask the registry even if the store has the image */
    /* Only find the digest of the tag, as resolve() of a containerizer does. The store
     * and its tags stay as they are. */
    bool only_resolves;
    /* The task's sandbox, which may contain credentials for the registry. NULL: none. */
    const char *sandbox;
    const char *pull_config;         /* see plug_pull_config(); NULL: none */
    const char *project_config;      /* see struct plug_credentials_ask */
    const struct mu_task_info *task; /* for the masters' copy of its image; NULL: none */
    bool never_pulls;                /* fail with MU_E_NOT_FOUND instead */
    /* NULL: only inspect the image. Nothing uses it afterwards. */
    const struct mu_container_id *container;
};

/* Get an image for a container. cb runs once, never inside this call. If its status is 0,
 * the container uses the image from then on, until nat_images_release(). The returned
 * handle is invalid as soon as cb runs. */
struct nat_image_wait *nat_images_get(struct nat_images *s,
                                      const struct nat_image_ask *ask,
                                      nat_image_cb cb,
                                      void *arg);
/* After this, cb does not run, and the container does not use the image. A pull is
 * cancelled when no container waits for it any more. Accepts NULL. */
void nat_images_cancel(struct nat_image_wait *w);
/* See progress() in struct mu_containerizer_ops. Returns -ESRCH if no pull is running for
 * this request. */
int nat_images_progress(const struct nat_image_wait *w,
                        uint64_t *out_mark,
                        struct mu_buf *text);

/* The directory of the store, or NULL if this agent has never had an image. */
const char *nat_images_dir(const struct nat_images *s);

/* After a restart of the agent, record that this container still uses its image.
 * Containers without an image are accepted. */
void nat_images_keep(struct nat_images *s, const struct mu_container_id *container);
/* The recovery is over. Containers that were not passed to nat_images_keep() are gone, so
 * their images may be removed. Until this call, no image is removed. */
void nat_images_recovered(struct nat_images *s);
/* The container is gone. Accepts containers without an image. */
void nat_images_release(struct nat_images *s, const struct mu_container_id *container);

/* For Mesos' call PRUNE_IMAGES: remove all images that no container uses, except those
 * with these names. The images that --image_gc_config excludes stay, too. excluded may be
 * NULL. cb runs once, never inside this call. */
typedef void (*nat_images_pruned_cb)(void *arg, int status, const char *text);
void nat_images_prune(struct nat_images *s,
                      const struct mu_strings *excluded,
                      nat_images_pruned_cb cb,
                      void *arg);

/* The plugin calls nat_images_create() when it is created, nat_images_start() when the
 * work_dir exists, and nat_images_stop() when it stops. After the stop, pending requests
 * fail. Call nat_images_destroy() only after all jobs of the instance (instance.h) have
 * finished. It accepts NULL. */
MU_NODISCARD int
nat_images_create(struct nat_instance *n, struct nat_images **out, struct mu_error *err);
void nat_images_start(struct nat_images *s);
void nat_images_stop(struct nat_images *s);
void nat_images_destroy(struct nat_images *s);

#endif
