/* The apps that the services of a project become, while they are being built. */
#ifndef MU_CLI_TRANSLATE_APPS_H
#define MU_CLI_TRANSLATE_APPS_H

#include "base/vec.h"
#include "cli/translate/stack.h"
#include "cli/translate/tree.h"

enum { CMP_SERVICES_MAX = 200 };

/* A job has this label in place of the field `rerun`. */
#define CMP_LABEL_RERUN "MUSTER_COMPOSE_RERUN"
/* A service reserves the least that a job may have. */
#define CMP_LEAST_CPUS 0.01
#define CMP_LEAST_MB 32.0

struct cmp_port {
    unsigned number; /* in the container */
    bool is_udp, is_http;
    unsigned published; /* 0: it is not */
    unsigned written;   /* the file's number, if --port has changed `published` */
    bool is_loopback;   /* only the gateways' loopback has it */
    bool is_on_host;    /* the file asks for a port of the task's own host */
    bool is_withheld;   /* it is in `ports`, but the service's networks are internal */
    bool is_guessed;    /* neither the file nor the image declares it */
};

struct cmp_app {
    struct cmp_node *service;
    const char *name; /* the service's name, as the last part of an id */
    const char *id;
    /* The definition, which owns the others. Empty lists are removed at the end. */
    json_t *json, *container, *docker, *parameters, *volumes, *files;
    MU_VEC(struct cmp_port) ports;     /* a number occurs once for each published port */
    struct cmp_node *aliases;          /* a map; the keys are further names */
    struct cmp_node *stored_variables; /* a map; the keys are their names */
    struct cmp_node *missing_paths;    /* a map; see struct cmp_service_sources */
    const struct cmp_node *named_at;   /* where another service refers to this one */
    bool needs[CMP_SERVICES_MAX];      /* by the index of an app that must start first */
    const char *named_host;            /* of 'node.hostname =='; NULL: none */
    bool is_job;                       /* see jobs.h */
    const struct cmp_app *lender;   /* the job uses the volumes of this app; NULL: none */
    bool is_left_out;               /* see wishes/part.h */
    const struct cmp_app *original; /* of the one-off copy; NULL for all others */
    bool is_private;                /* see networks.h */
    const json_t *image_facts;      /* NULL: unknown */
    const json_t *bridge_facts;     /* see cmp_known_facts() */
    bool has_persistent_volume;
    bool lacks_restart;   /* the file has no restart policy, and the service may end */
    bool must_stop_first; /* two instances on one host would share data or a port */
};

struct cmp_store;
struct cmp_wishes;

struct cmp_apps {
    struct cmp_run *r;
    const struct cmp_node *root;
    const char *project; /* its name in Compose */
    const char *group;   /* "/shop" */
    const char *domain;  /* "shop.muster" */
    struct cmp_app *v;
    size_t count;
    bool is_private; /* the project's form */
    bool reads_secrets;
    bool renames_volumes, keeps_mount_data, prunes, is_brief;
    const char *folder;                /* the project's */
    const struct cmp_node *inactive;   /* see struct cmp_project */
    const struct cmp_cluster *cluster; /* that of `out` */
    const json_t *restarting;          /* see struct cmp_request */
    const struct cmp_wishes *wishes;
    const char *one_off; /* see struct cmp_wishes */
    struct cli_stack *out;
    json_t *notes;            /* see struct cmp_result */
    json_t *scans, *packs;    /* see volumes.h */
    json_t *facts;            /* a list that owns the apps' `image_facts` */
    struct cmp_store *stores; /* see stores.h */
};

/* The app of the service with this name, or NULL. */
struct cmp_app *cmp_app_find(const struct cmp_apps *all, const char *service);
/* `name` in lower case, with '-' for '_'. NULL if that is no part of an id. */
const char *cmp_id_part(struct cmp_run *r, const char *name);
/* The last part of the id of a service's app, or NULL. */
const char *cmp_app_name(struct cmp_run *r, const char *service);
/* What is known about the image, or NULL. The bridge form takes neither volumes nor ports
 * from a pulled image, so it lacks `image_facts`. */
const json_t *cmp_known_facts(const struct cmp_app *a);
/* Whether `x-muster.dependencies` of `a` has the other service. */
bool cmp_app_names_dependency(const struct cmp_app *a, const struct cmp_app *other);
/* Whether an app's definition has a TCP port that other machines can reach. */
bool cmp_publishes_tcp(const json_t *app);
/* Add an option of `docker run`. */
void cmp_app_parameter(struct cmp_app *a, const char *key, const char *value);
/* Append to the list `key` of the object, which is created if needed. Takes `value`. */
void cmp_json_add(json_t *object, const char *key, json_t *value);
void cmp_json_set(json_t *object, const char *key, json_t *value);
/* An integer if the number is whole. */
json_t *cmp_json_number(double number);
/* Whether a map or list of `x-muster` replaces `base`, instead of adding to it. */
bool cmp_json_replaces(const json_t *base, const struct cmp_node *n);
/* Merge a part of `x-muster` into `base`, which may be NULL. Takes `base`. */
json_t *cmp_json_merge(json_t *base, const struct cmp_node *n);

#endif
