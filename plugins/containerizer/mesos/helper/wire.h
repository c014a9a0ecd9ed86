/* The messages between the plugin and the helper `muster-container`, and the format of
 * the supervisor's files.
 *
 * A frame consists of a 4-byte little-endian length of the rest, a type byte, and fields.
 * A field consists of a key byte, a 4-byte little-endian length, the data, and a NUL. The
 * NUL lets receivers use a string in place. In the comments below, a word in capitals
 * such as PID means the field with the key NAT_KEY_PID. The files `record` and `status`
 * hold one frame each.
 *
 * A supervisor outlives upgrades of the agent. So receivers skip frames and keys that
 * they do not know, and numbers in this file are never reused and never change their
 * meaning. This module depends only on libc, because both sides link it. */
#ifndef NAT_HELPER_WIRE_H
#define NAT_HELPER_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Twice the kernel's own limit for arguments and environment (ARG_MAX is 2 MiB here). */
#define NAT_FRAME_MAX (4u << 20)
#define NAT_FRAME_HEAD 5u

enum nat_frame_type {
    /* from the plugin */
    NAT_SPEC = 'S',    /* what to run; the first frame, sent once */
    NAT_KILL = 'K',    /* send SIGNAL to the container */
    NAT_DESTROY = 'D', /* kill all processes and end */
    NAT_CLEAN = 'c',   /* to `muster-container clean`: STATE_DIR, FLAGS, TIMEOUT_MS */
    /* To `muster-container exec`: STATE_DIR and what to run there. The answer is
     * NAT_FAILED or NAT_EXITED. With NAT_ON_HOST, NAT_STARTED is sent before the
     * answer. */
    NAT_EXEC = 'E',
    NAT_ATTACH = 'A', /* see terminal.h; the supervisor repeats it */
    NAT_RESIZE = 'Z', /* WINDOW: the new size of the command's terminal */
    /* from the helper */
    NAT_WARNING = 'W', /* TEXT: a feature that the container runs without */
    NAT_STARTED = 'R', /* PID: the command has started */
    /* TEXT, ERRNO: the command was not executed. Only the state directory is left, unless
     * STATUS_LEFTOVER is 1. */
    NAT_FAILED = 'F',
    NAT_EXITED = 'X', /* the STATUS_* fields */
    /* Has the STATUS_* fields if the container's end was recorded. Has TEXT and ERRNO if
     * the clean-up failed. */
    NAT_CLEANED = 'C',
    /* on disk */
    NAT_RECORD = 'r', /* ID LABEL SANDBOX FLAGS CGROUP... PID START BOOT */
    NAT_STATUS = 's', /* the STATUS_* fields */
    /* The settings from a container's image: WORKDIR UID GID GROUP... ENV... Only the
     * plugin reads and writes them. */
    NAT_ROOTFS = 'i',
};

enum nat_key {
    NAT_KEY_ID = 1,
    NAT_KEY_STATE_DIR,
    NAT_KEY_SANDBOX,
    /* The agent's label. The supervisor only copies it into the record. The plugin must
     * still send it, because released versions of muster-container crash without it. */
    NAT_KEY_LABEL,
    NAT_KEY_FLAGS,   /* enum nat_spec_flags */
    NAT_KEY_PROGRAM, /* without a slash: looked up in the PATH of ENV */
    NAT_KEY_ARG,     /* repeated; the first is argv[0] */
    NAT_KEY_ENV,     /* repeated, "NAME=value" */
    NAT_KEY_UID,
    NAT_KEY_GID,
    NAT_KEY_GROUP,   /* repeated */
    NAT_KEY_CGROUP,  /* repeated: 1 byte enum nat_cgroup_flags, absolute path */
    NAT_KEY_SETTING, /* repeated: absolute path, NUL, value; written before the start */
    NAT_KEY_LEAVE,   /* repeated, like CGROUP: groups that the supervisor itself joins */
    NAT_KEY_VOLUME,  /* repeated: 1 byte read-only, host path, NUL, container path */
    /* For NAT_CLEAN: how long to try. In NAT_SPEC: the command is killed after this. */
    NAT_KEY_TIMEOUT_MS,
    NAT_KEY_FILES_SOFT, /* RLIMIT_NOFILE of the command */
    NAT_KEY_FILES_HARD,
    NAT_KEY_OUTPUT_MAX,     /* how many bytes of stdout and of stderr to keep */
    NAT_KEY_CAPS_EFFECTIVE, /* sets of capabilities: one bit for each */
    NAT_KEY_CAPS_BOUNDING,
    NAT_KEY_NO_NEW_PRIVS,
    NAT_KEY_FILTER, /* an array of struct sock_filter */
    /* These three are for NAT_IMAGE. */
    NAT_KEY_LOWER,   /* once for each layer of the image, the lowest first */
    NAT_KEY_INSIDE,  /* where the container sees its sandbox */
    NAT_KEY_WORKDIR, /* where the program starts; default: the sandbox */
    /* The directory of the container's network (../network/directory.h). Without it, the
     * container uses the host's network. */
    NAT_KEY_NETWORK,
    NAT_KEY_SIGNAL = 32,
    NAT_KEY_PID,
    NAT_KEY_TEXT,
    NAT_KEY_ERRNO,
    NAT_KEY_START,            /* field 22 of /proc/PID/stat */
    NAT_KEY_BOOT,             /* /proc/sys/kernel/random/boot_id */
    NAT_KEY_STOP_SIGNAL = 47, /* in NAT_SPEC: replaces the SIGTERM of a NAT_KILL */
    NAT_KEY_STATUS_WAIT = 48, /* as from waitpid */
    NAT_KEY_STATUS_OOM,
    NAT_KEY_STATUS_ASKED, /* the agent had asked for a kill or destroy */
    NAT_KEY_STATUS_MEM_LIMIT,
    NAT_KEY_STATUS_MEM_MAX,
    NAT_KEY_STATUS_LEFTOVER, /* 1: a cgroup could not be removed, so `clean` must run */
    NAT_KEY_STATUS_STARTED,  /* in NAT_CLEANED, 1: the command may have run */
    NAT_KEY_STATUS_OVERDUE,  /* 1: killed after NAT_KEY_TIMEOUT_MS */
    NAT_KEY_STATUS_HOST_OOM, /* 1: an OOM kill below the container's own limit */
    /* With NAT_IMAGE, repeated: the controllers of a v1 hierarchy ("" for v2), NUL, the
     * group that the container sees under that name in /sys/fs/cgroup. */
    NAT_KEY_VIEW = 64,
    NAT_KEY_RLIMIT,   /* repeated: a struct nat_rlimit */
    NAT_KEY_SHM_SIZE, /* of /dev/shm in bytes; default: the kernel's */
    /* With NAT_IMAGE, repeated: a directory that is made if the image lacks it. */
    NAT_KEY_DIRECTORY = 80,
    /* In NAT_SPEC: the command gets a terminal. The value is rows * 65536 + columns. */
    NAT_KEY_WINDOW,
    /* In NAT_SPEC: the text of resolv.conf for a task that has a name server. With
     * NAT_KEY_NETWORK, the network's file counts instead. */
    NAT_KEY_RESOLVERS,
    /* In NAT_SPEC: at NAT_KEY_TIMEOUT_MS, the command gets its stop signal, and is killed
     * only this much later. */
    NAT_KEY_GRACE_MS,
    NAT_KEY_OOM_SCORE, /* oom_score_adj as text; default: 0 */
    /* The next keys are for NAT_DOCKER. The first three are repeated, and have 1 byte of
     * flags, a string, NUL, and another string. */
    /* enum nat_mount_flags; the target; the source, the options of a tmpfs, or the text
     */
    NAT_KEY_MOUNT = 96,
    NAT_KEY_DEVICE,    /* BPF_DEVCG_ACC_...; the host's path; the container's path */
    NAT_KEY_SYSCTL,    /* 0; the name; the value */
    NAT_KEY_HOST_NAME, /* without it, the container shares the host's UTS namespace */
    NAT_KEY_DOMAIN_NAME,
    NAT_KEY_APPARMOR,      /* the name of a loaded profile */
    NAT_KEY_SECOND_FILTER, /* like NAT_KEY_FILTER; both apply */
    NAT_KEY_NOTICE,        /* lines for the beginning of the file stderr */
    NAT_KEY_REFILL_IMAGE,  /* for the mounts with NAT_MOUNT_REFILLED */
};

enum nat_mount_flags {
    NAT_MOUNT_BIND,
    NAT_MOUNT_TMPFS,
    NAT_MOUNT_ANONYMOUS, /* a new directory that ends with the container */
    NAT_MOUNT_TEXT,      /* a new file */
    NAT_MOUNT_KIND = 3,  /* the mask for the four values above */
    NAT_MOUNT_READ_ONLY = 1u << 2,
    NAT_MOUNT_SEEDED = 1u << 3,  /* see seed.h */
    NAT_MOUNT_CREATES = 1u << 4, /* the source is like that of a NAT_KEY_VOLUME */
    /* The source is a part that the container sees at the target through another mount.
     * It is only created and seeded. */
    NAT_MOUNT_VISIBLE = 1u << 5,
    NAT_MOUNT_REFILLED = 1u << 6, /* see containers/refill.h */
};

/* In the state directory of a container with NAT_DOCKER: a NAT_RECORD of the container's
 * first process, and the container's devpts in the supervisor's mount namespace. */
#define NAT_FIRST_NAME "work/first"
#define NAT_PTS_NAME "work/pts"

/* In this mode, a supervisor gets a client's stdin, stdout and stderr from this
 * descriptor on. */
#define NAT_CLIENT_MODE "run-attached"
#define NAT_CLIENT_FD 4

/* A NAT_WARNING begins with this text if NAT_KEY_RESOLVERS has no effect. */
#define NAT_LACKS_RESOLVERS "resolv.conf: "

enum nat_spec_flags {
    NAT_NAMESPACES = 1u << 0, /* the container has its own PID and mount namespaces */
    NAT_EPHEMERAL = 1u << 1,  /* the container ends with the plugin's connection */
    NAT_REMOVE = 1u << 2,     /* for NAT_CLEAN: remove the state directory, too */
    NAT_FORCE = 1u << 3,      /* for NAT_CLEAN: even if the supervisor lives */
    NAT_FORKED = 1u << 4,     /* in NAT_RECORD: the command may have run */
    NAT_IN_V2 = 1u << 5,      /* the supervisor is already in the v2 LEAVE group */
    NAT_IMAGE = 1u << 6,      /* the container has a root directory of its own (root.h) */
    NAT_UNMASKED = 1u << 7,   /* no files in /proc and /sys are hidden */
    /* For NAT_EXEC: run the program on the host, in no container. STATE_DIR is missing.
     */
    NAT_ON_HOST = 1u << 8,
    /* With NAT_IMAGE: setuid programs of the image gain no rights. */
    NAT_NO_SETUID = 1u << 9,
    /* PROGRAM is an interpreter. If its first argument is no script, run the arguments
     * without it (../rootfs/rootfs.h). */
    NAT_MAY_SKIP_PROGRAM = 1u << 15,
    /* Without NAT_NAMESPACES: the supervisor makes a mount namespace itself. The
     * container is in the agent's PID namespace. */
    NAT_OWN_MOUNTS = 1u << 16,
    /* The owner of the container's IPC namespace and /dev/shm (siblings.h): the
     * container, its task group, or the host. At most one of these flags is set. */
    NAT_OWN_IPC = 1u << 17,
    NAT_GROUP_IPC = 1u << 18,
    NAT_HOST_IPC = 1u << 19,
    /* With NAT_IMAGE: the container has the type DOCKER. The later flags need this one.
     */
    NAT_DOCKER = 1u << 20,
    NAT_PRIVILEGED = 1u << 21, /* all devices, and a writable /sys and /proc */
    NAT_INIT = 1u << 22,       /* see init.h */
    NAT_READ_ONLY = 1u << 23,  /* the root directory */
    NAT_NO_NETWORK = 1u << 24,
    NAT_SIGNALS_FIRST = 1u << 25, /* only the first process gets the stop signal */
    NAT_OPEN_STDIN = 1u << 26,    /* stdin is a pipe that never ends */
    /* The supervisor has got a client's three streams (terminal.h, outputs.h). */
    NAT_CLIENT = 1u << 27,
    NAT_DETACH = 1u << 28, /* for NAT_EXEC: report the start as a successful end */
};

/* The arguments of setrlimit(). UINT64_MAX means no limit. */
struct nat_rlimit {
    uint64_t resource, soft, hard;
};

enum nat_cgroup_flags {
    NAT_CGROUP_V2 = 1u << 0,
    NAT_CGROUP_MEMORY = 1u << 1,  /* this group reports OOM */
    NAT_CGROUP_DEVICES = 1u << 2, /* see devices.h */
    NAT_CGROUP_CPUSET = 1u << 3,  /* v1: the group needs the CPUs of its parent */
};

/* A frame under construction, which grows as needed. A zeroed struct is empty. After a
 * failure (no memory, or larger than NAT_FRAME_MAX), `failed` stays set until
 * nat_out_begin. */
struct nat_out {
    char *data;
    size_t len, cap;
    bool failed;
};

void nat_out_begin(struct nat_out *o, enum nat_frame_type type); /* drops the old frame */
void nat_out_bytes(struct nat_out *o, enum nat_key key, const void *data, size_t len);
void nat_out_text(struct nat_out *o, enum nat_key key, const char *text);
void nat_out_u64(struct nat_out *o, enum nat_key key, uint64_t value);
/* Append a field that consists of a flag byte and two strings. `flags` and `second` may
 * be NULL, and are then left out. */
void nat_out_pair(struct nat_out *o,
                  enum nat_key key,
                  const uint8_t *flags,
                  const char *first,
                  const char *second);
bool nat_out_end(struct nat_out *o); /* fills in the length; false if it failed */
void nat_out_release(struct nat_out *o);

struct nat_frame {
    uint8_t type;
    char *body;
    size_t len;
};

/* Take one frame from the front of data. Returns its size, 0 if more bytes are needed, or
 * -1 if the data is not a valid frame. *out points into data. */
long nat_frame_take(char *data, size_t len, struct nat_frame *out);

struct nat_field {
    uint8_t key;
    size_t len; /* without the NUL */
    char *data;
};

/* Step through the fields. *at starts at 0. Returns 1 with the next field in *out, 0 at
 * the end, or -1 if the frame is damaged. */
int nat_field_next(const struct nat_frame *f, size_t *at, struct nat_field *out);
uint64_t nat_field_u64(const struct nat_field *f); /* 0 if its size is wrong */
/* Return the second string of a pair, or NULL. Set `skip` to 1 if the field begins with a
 * flag byte, and to 0 otherwise. */
char *nat_field_second(const struct nat_field *f, size_t skip);

#endif
