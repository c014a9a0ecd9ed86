/* Translates between the plugin's structs and the frames that it exchanges with a
 * supervisor (helper/wire.h). A supervisor is the process that watches one container.
 * These functions do no I/O. */
#ifndef NAT_CODEC_H
#define NAT_CODEC_H

#include <muster/task.h>

#include "cgroups/cgroups.h"
#include "confine/confine.h"
#include "helper/state_dir.h"
#include "user.h"

struct nat_rootfs;

/* Everything that a launch needs. The struct owns nothing. */
struct nat_launch {
    const char *id, *state_dir, *sandbox, *label;
    const struct mu_task_info *task;
    const struct mu_pairs *env; /* without MESOS_SANDBOX, which the codec adds */
    /* PATH and HOME for tasks whose environment does not set them. */
    const char *path, *home;
    const struct nat_rootfs *rootfs; /* NULL: the container has no image */
    const char *inside;      /* where a container with an image sees its sandbox */
    const char *network_dir; /* NULL: the container uses the host's network */
    const char *resolvers;   /* see NAT_KEY_RESOLVERS; NULL: none */
    /* For the type DOCKER: its limits. The frame then lacks its mounts and its OOM score,
     * and is not ended. NULL for other containers. */
    const struct mu_container_limits *docker_limits;
    uint32_t window; /* see NAT_KEY_WINDOW; 0: the task decides */
    const struct plug_user *user;
    const struct nat_layout *layout;
    const struct nat_limit_flags *limits;
    const struct nat_confine *confine;
    uint32_t flags;                              /* enum nat_spec_flags */
    uint64_t descriptors_soft, descriptors_hard; /* hard == 0: inherit the limits */
    uint64_t shm_bytes;                          /* 0: not given */
    uint64_t output_max;                         /* 0: no limit */
};

/* Encode a launch. Returns false if it does not fit into a frame. */
bool nat_codec_spec(const struct nat_launch *l, struct nat_out *out);

/* A program that runs beside a container's command. The struct owns nothing. */
struct nat_program {
    const char *state_dir, *sandbox; /* the container's */
    const char *const *argv;         /* ends with NULL */
    const char *path;                /* PATH, if neither task_env nor env has it */
    const struct nat_rootfs *rootfs; /* NULL: the container has no image */
    const char *inside;              /* as in struct nat_launch */
    const struct mu_pairs *task_env; /* without MESOS_SANDBOX, which the codec adds */
    const struct mu_pairs *env;      /* overrides task_env; NULL: nothing */
    uint64_t descriptors_soft, descriptors_hard;
};

/* Encode a program, but do not end the frame. The caller adds the user with
 * nat_codec_user() and the restrictions with nat_confine_encode(), because both may have
 * to be looked up first. The argument `home` of nat_codec_user() is the user's home
 * directory, or NULL if the environment already contains HOME. */
bool nat_codec_program(const struct nat_program *p, struct nat_out *out);
void nat_codec_user(const struct plug_user *user, const char *home, struct nat_out *out);
/* Encode a request to send a signal to the container's processes. If signal_number is 0,
 * encode a request to destroy the container instead. */
bool nat_codec_signal(int signal_number, struct nat_out *out);
bool nat_codec_clean(const char *state_dir,
                     uint32_t flags,
                     uint64_t timeout_ms,
                     struct nat_out *out);

/* A frame from a supervisor, or from another process of muster-container. The type
 * decides which members are set. */
struct nat_message {
    enum nat_frame_type type;
    int64_t pid;
    /* Why something failed, as a negative errno. 0: no failure. */
    int code;
    struct nat_status status;
    char text[384]; /* what failed, and the errno's description */
};

/* Returns false if the frame is damaged or of an unknown type. Callers skip such
 * frames. */
bool nat_codec_message(const struct nat_frame *frame, struct nat_message *out);
/* The source of a mount as the helper reads it (helper/subpath_mark.h). `subpath` may be
 * NULL. The caller frees the result. */
char *nat_encode_source(const char *path, const char *subpath);

#endif
