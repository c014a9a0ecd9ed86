/* Since 0.13. What a Compose file says about a service or a job: `compose` of struct
 * mu_app. docs/design/services.md explains who writes it.
 *
 * A description restarts no instance, and grants no permission. Apps share it, so it
 * never changes once an app refers to it. Like an app, it belongs to one thread. */
#ifndef MU_COMPOSE_H
#define MU_COMPOSE_H

#include <muster/app.h>

MU_EXTERN_C_BEGIN

enum mu_compose_mount_kind {
    MU_COMPOSE_VOLUME,    /* a named volume */
    MU_COMPOSE_ANONYMOUS, /* a volume without a name, or an image's VOLUME */
    /* The next three are relative paths. */
    MU_COMPOSE_DATA,  /* it starts empty, and only services write to it */
    MU_COMPOSE_FILES, /* a read-only copy of the project's files */
    MU_COMPOSE_BOTH,  /* it has the project's files, and services write to it */
    MU_COMPOSE_HOST_PATH,
    MU_COMPOSE_PIN, /* an empty volume that keeps the users of a host path together */
    MU_COMPOSE_EXTERNAL, /* a volume that Docker or a storage system keeps */
    MU_COMPOSE_TEMPORARY
};

/* What the user expects of several replicas. */
enum mu_compose_sharing {
    MU_COMPOSE_SINGLE,   /* nothing says that there may be several */
    MU_COMPOSE_SHARED,   /* they write to the same data */
    MU_COMPOSE_SEPARATE, /* each has its own data */
    MU_COMPOSE_ANYWHERE  /* all hosts have the same data at this path */
};

struct mu_compose_mount {
    uint32_t kind, sharing;
    /* The path in the container. For a volume that is not mounted, its name. */
    char *target;
    char *source; /* the volume's key or the path, as in the file. NULL: none */
    char *volume; /* the name of the persistent volume that has the data. NULL: none */
    struct mu_strings writers; /* the other apps of its group that may write to it, by the
                                  last part of their ids */
};

struct mu_compose_port {
    uint16_t number; /* in the container */
    bool is_udp;
};

/* An app that is no service and owns no volumes does not come from Compose. */
struct mu_compose {
    uint32_t refs;
    char *project; /* its name in Compose. NULL: not known */
    char *service; /* its key in the file. NULL: the app is no service or job */
    /* The project's directory in its git repository, such as "." or "./deploy". Relative
     * paths start there. NULL: not known. */
    char *directory;
    bool only_owns_volumes; /* a holder, or the app of a service that was removed */
    bool is_private;        /* the project has the private network mode */
    bool is_derived;        /* no file has stated this description */
    /* Since 0.14. The file says `order: stop-first`, so the service stops before the jobs
     * that it waits for. */
    bool stops_before_jobs;
    /* Since 0.14. The file has no `restart`, so a worker stays down after a failure. */
    bool restarts_only_as_server;
    struct mu_compose_port *ports;
    size_t port_count;
    struct mu_compose_mount *mounts;
    size_t mount_count;
};

/* The result has one reference. */
MU_API struct mu_compose *mu_compose_create(void);
/* The next three functions accept NULL. */
MU_API const struct mu_compose *mu_compose_ref(const struct mu_compose *c);
MU_API void mu_compose_unref(const struct mu_compose *c);
MU_API bool mu_compose_equal(const struct mu_compose *a, const struct mu_compose *b);
/* Append a port, unless it is there. */
MU_API void mu_compose_add_port(struct mu_compose *c, struct mu_compose_port port);
/* Append a copy of the mount, and return it. */
MU_API struct mu_compose_mount *
mu_compose_add_mount(struct mu_compose *c, const struct mu_compose_mount *mount);
/* Replace the app's description. This takes the caller's reference. */
MU_API void mu_app_set_compose(struct mu_app *a, const struct mu_compose *c);

MU_EXTERN_C_END
#endif
