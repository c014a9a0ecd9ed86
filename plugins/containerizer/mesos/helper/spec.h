/* The decoded form of a NAT_SPEC frame, which says what a supervisor runs.
 *
 * All strings point into the frame's memory, which must live as long as the struct. The
 * arrays are in one block, which nat_spec_release frees. NAT_EXEC, NAT_CLEAN and
 * NAT_RECORD frames have the same keys and are decoded here, too. */
#ifndef NAT_HELPER_SPEC_H
#define NAT_HELPER_SPEC_H

#include "fault.h"
#include "wire.h"

#include <sys/types.h>

#define NAT_CGROUPS_MAX 16
#define NAT_LEAVES_MAX 4
#define NAT_RLIMITS_MAX 16
#define NAT_LAYERS_MAX 127

struct nat_cgroup {
    uint8_t flags; /* enum nat_cgroup_flags */
    char *path;    /* absolute */
};

struct nat_view {
    char *name, *path;
};

struct nat_setting {
    char *path, *value;
};

struct nat_volume {
    bool read_only;
    char *host, *container;
};

struct nat_spec {
    char *id, *state_dir, *sandbox, *label, *program, *boot;
    char *inside, *workdir;       /* only with NAT_IMAGE; workdir may be NULL */
    char *network_dir;            /* NULL: the host's network */
    char *resolvers;              /* NAT_KEY_RESOLVERS; may be NULL */
    char *oom_score;              /* may be NULL */
    uint32_t flags;               /* enum nat_spec_flags */
    char **argv, **envp;          /* end with NULL */
    size_t argc, envc;            /* envp has room for two more variables */
    char *layers[NAT_LAYERS_MAX]; /* NAT_KEY_LOWER */
    size_t layer_count;
    char **directories;
    size_t directory_count;
    bool has_user;
    uid_t uid;
    gid_t gid;
    gid_t *groups;
    size_t group_count;
    struct nat_cgroup cgroups[NAT_CGROUPS_MAX];
    size_t cgroup_count;
    struct nat_cgroup leaves[NAT_LEAVES_MAX];
    size_t leave_count;
    struct nat_view views[NAT_CGROUPS_MAX];
    size_t view_count;
    struct nat_rlimit rlimits[NAT_RLIMITS_MAX];
    size_t rlimit_count;
    uint64_t shm_bytes; /* 0: not given */
    struct nat_setting *settings;
    size_t setting_count;
    struct nat_volume *volumes;
    size_t volume_count;
    uint64_t timeout_ms, grace_ms;
    uint64_t files_soft, files_hard; /* hard 0: not given */
    uint64_t output_max;             /* 0: no limit */
    bool has_effective, has_bounding, no_new_privs;
    uint64_t effective, bounding; /* sets of capabilities: one bit for each */
    void *filter;                 /* struct sock_filter[] */
    size_t filter_len;            /* in bytes; 0: none */
    int stop_signal;              /* 0: SIGTERM */
    uint32_t window;              /* NAT_KEY_WINDOW; 0: no terminal */
    void *second_filter;
    size_t second_filter_len;
    char *host_name, *domain_name, *apparmor, *notice; /* each may be NULL */
    char *refill_image;                                /* may be NULL */
    struct nat_frame frame;                            /* for nat_spec_next() */
    int64_t pid;
    uint64_t start;
    void *block;
};

/* Returns 0, or a negative code with *fault filled in. *out is overwritten. */
int nat_spec_decode(const struct nat_frame *frame,
                    struct nat_spec *out,
                    struct nat_fault *fault);
void nat_spec_release(struct nat_spec *spec);

/* A field with a byte of flags and two strings, such as NAT_KEY_MOUNT. */
struct nat_entry {
    uint8_t flags;
    char *first, *second;
};
/* Step through the fields with this key. *at starts at 0. Returns false at the end. */
bool nat_spec_next(const struct nat_spec *spec,
                   enum nat_key key,
                   size_t *at,
                   struct nat_entry *out);

#endif
