/* Lists what an app, a pod or the task of a job mounts.
 *
 * A definition states mounts in several ways: as volumes, as `borrows`, as Docker
 * parameters, and in the description of a Compose service. This module
 * joins them. Secrets and the copies and blobs in `files` are a part of the definition,
 * and are not listed. The results depend only on the definition. Any thread may call
 * these functions. */
#ifndef PLUG_MOUNTS_MOUNTS_H
#define PLUG_MOUNTS_MOUNTS_H

#include <muster/app.h>

enum plug_mount_kind {
    /* Treat this as a writable path of the host. */
    PLUG_MOUNT_UNKNOWN,
    /* A persistent volume, of this app or of another one. */
    PLUG_MOUNT_DATA,
    /* A read-only copy of a project's files. The next deploy can send them again. */
    PLUG_MOUNT_PROJECT_FILES,
    /* An empty persistent volume that only keeps the app on its host. */
    PLUG_MOUNT_PIN,
    /* A volume that a storage system attaches to the host. */
    PLUG_MOUNT_EXTERNAL,
    PLUG_MOUNT_HOST_PATH,
    /* A path of the host that holds no data: a socket, a device, the time zone. */
    PLUG_MOUNT_SYSTEM,
    /* A named volume of Docker, or the volumes of another container. */
    PLUG_MOUNT_ENGINE_VOLUME,
    /* An anonymous volume of Docker. It is deleted with its container. */
    PLUG_MOUNT_ANONYMOUS,
    /* A directory in the task's sandbox. The next task gets a new one. */
    PLUG_MOUNT_SANDBOX,
    /* A tmpfs, or a volume that its user has declared temporary. */
    PLUG_MOUNT_SCRATCH,
};

/* The part of the definition that states a mount. */
enum plug_mount_origin {
    PLUG_ORIGIN_HOST_PATH, /* a volume with `hostPath`, or a pod's with `host` */
    PLUG_ORIGIN_VOLUME,    /* a volume that appears in the sandbox, or in a pod */
    PLUG_ORIGIN_PARAMETER,
    PLUG_ORIGIN_IMAGE, /* only `anonymousVolumes` names it */
};

/* The strings are never NULL. */
struct plug_mount {
    enum plug_mount_kind kind;
    enum plug_mount_origin origin;
    /* The path in the container. A relative path lies in the sandbox. */
    const char *target;
    /* A path, or the name that a volume has for its owner. With `kind` and `owner`, it
     * identifies the data. */
    const char *source;
    const char *owner;        /* the id of the app that has the persistent volume */
    const char *sandbox_path; /* of a persistent or external volume */
    const char *subpath;      /* in the volume. "": all of it */
    /* The `hostPath` as written, or the parameter's value. */
    const char *text;
    /* The relative bind mount of a Compose file that has become this volume, such as
     * "./data". */
    const char *project_path;
    bool is_writable;
    /* All instances on one host get the same data. */
    bool is_shared;
    bool is_borrowed;
};

struct plug_mounts {
    struct plug_mount *v;
    size_t count, cap;
    struct mu_strings texts; /* private */
};

/* A volume is listed once for each path at which it is mounted. A volume without such a
 * path is listed with its path in the sandbox. The result points into the app. */
struct plug_mounts plug_mounts_of(const struct mu_app *app);
void plug_mounts_release(struct plug_mounts *mounts);
#define PLUG_AUTO_MOUNTS __attribute__((cleanup(plug_mounts_release))) struct plug_mounts

/* The relative bind mount that has become this persistent volume of `owner`, or NULL. The
 * volume may be one that the owner has dropped. *out_is_copy tells whether it is
 * PLUG_MOUNT_PROJECT_FILES. */
const char *
plug_project_path_of(const struct mu_app *owner, const char *volume, bool *out_is_copy);
/* Are the paths equal, apart from slashes at their ends? */
bool plug_is_same_path(const char *a, const char *b);

/* Is it a Compose service in the private form? That form keeps all of a service's data in
 * persistent volumes, or on one host. */
bool plug_has_private_form(const struct mu_app *app);
/* Has the user declared that data at this container path may end with a task? `mounts`
 * are those of the app. */
bool plug_is_temporary_path(const struct mu_app *app,
                            const struct plug_mounts *mounts,
                            const char *target);

/* Do two mounts, of any apps, reach the same files if their tasks run on one host? */
bool plug_mounts_overlap(const struct plug_mount *a, const struct plug_mount *b);
/* Is it a persistent volume, of whichever kind? */
bool plug_mount_is_persistent(const struct plug_mount *m);
/* Can a task write something there that stays on its host, outside Muster's volumes? */
bool plug_mount_writes_to_host(const struct plug_mount *m);
/* Can a task write data there that its successor must find? */
bool plug_mount_keeps_data(const struct plug_mount *m);
/* Would a replacement on another host lack data? That includes a read-only volume of
 * Docker, which would silently be empty there. Persistent and external volumes do not
 * count, because the scheduler places tasks beside them. */
bool plug_mount_needs_its_host(const struct plug_mount *m);

/* Does any mount of the app pass this test? */
bool plug_has_mount(const struct mu_app *app, bool (*test)(const struct plug_mount *m));

#endif
