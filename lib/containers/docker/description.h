/* What a task of the type DOCKER means, whichever containerizer runs it.
 *
 * describe.h fills this struct from a task, and params.h from its Docker parameters. The
 * Docker containerizer encodes it for the engine, and the native one carries it out.
 * Settings that both honour are typed members. The others are fields of the Engine API.
 * The struct owns its strings. NULL means "not given", so that the image or the default
 * decides. */
#ifndef DKR_DESCRIPTION_H
#define DKR_DESCRIPTION_H

#include <muster/task.h>

#include "fields.h"

/* The engine has defaults of its own, so "not given" differs from false and from 0. */
struct dkr_switch {
    bool is_given, is_on;
};
struct dkr_number {
    bool is_given;
    int64_t value;
};

enum dkr_mount_kind {
    DKR_MOUNT_BIND,
    DKR_MOUNT_TMPFS,
    /* A directory that starts with the image's files, and ends with the container. */
    DKR_MOUNT_ANONYMOUS,
};

struct dkr_mount {
    enum dkr_mount_kind kind;
    char *source, *target; /* only a bind has a source */
    bool is_read_only;
    /* An empty source gets the image's files at the target. */
    bool is_seeded;
    /* Names the image for containers/refill.h. NULL: the source is never refilled. */
    char *refill_image;
    /* It comes from the parameter `mount`, which creates no missing source. */
    bool is_long_form;
    char *options; /* of the short form, with commas between them */
    struct dkr_number tmpfs_bytes, tmpfs_mode; /* of the long form */
    struct dkr_number volume_index;            /* among the volumes of the task */
};

struct dkr_ulimit {
    char *name;
    int64_t soft, hard; /* -1: no limit */
};

struct dkr_device {
    char *source, *target;
    char *access; /* some of the letters r, w and m */
};

struct dkr_limits {
    struct dkr_number memory_bytes, reserved_bytes, swappiness;
    struct dkr_number memory_and_swap_bytes; /* -1: no limit */
    struct dkr_number cpu_shares, cpu_period_us, cpu_quota_us, nano_cpus;
    struct dkr_number pids;
};

/* The meaning of `security_options`. */
struct dkr_security {
    bool no_new_privileges, lacks_seccomp, lacks_apparmor;
};

struct dkr_description {
    char *image; /* with a tag or digest */

    char *entrypoint; /* "" removes the image's */
    struct mu_strings args;
    /* "NAME=value", or "NAME" to remove the image's variable. The last one wins. */
    struct mu_strings env;
    char *user, *workdir, *stop_signal;
    struct dkr_switch has_tty, has_init, has_open_stdin;
    bool waits_for_client; /* see PLUG_LABEL_ATTACHED */

    char *sandbox_directory; /* where the container sees its sandbox */
    struct dkr_mount *mounts;
    size_t mount_count, mount_cap;
    struct dkr_switch is_read_only;
    struct dkr_number shm_bytes;

    char *network; /* "host", "bridge", "default", "none", or the name of a network */
    struct mu_port_mappings ports;
    char *host_name, *domain_name;
    struct mu_strings extra_hosts; /* "NAME:ADDRESS" */
    struct mu_strings dns_servers, dns_search, dns_options;

    struct dkr_limits limits;
    struct dkr_number oom_score;
    struct dkr_ulimit *ulimits;
    size_t ulimit_count, ulimit_cap;

    struct dkr_switch is_privileged;
    struct mu_strings added_capabilities, dropped_capabilities, added_groups;
    struct mu_strings security_options;
    struct dkr_security security;
    struct dkr_device *devices;
    size_t device_count, device_cap;
    struct mu_pairs sysctls;
    char *pid_mode, *ipc_mode, *uts_mode; /* "host" shares the host's namespace */

    struct dkr_fields engine_fields;
    /* Names the first parameter that only an engine can honour. NULL: there is none, and
     * `engine_fields` only describe the container to the engine's other clients. */
    char *engine_parameter;
    struct mu_strings ignored; /* parameters without any effect */
};

/* Accepts a zeroed struct. */
void dkr_description_release(struct dkr_description *d);
/* Append a mount. The result is valid until the next call. */
struct dkr_mount *dkr_description_add_mount(struct dkr_description *d,
                                            enum dkr_mount_kind kind,
                                            const char *source,
                                            const char *target);
void dkr_description_add_ulimit(struct dkr_description *d,
                                const char *name,
                                int64_t soft,
                                int64_t hard);

static inline struct dkr_number dkr_number_of(int64_t value)
{
    return (struct dkr_number){.is_given = true, .value = value};
}

#endif
