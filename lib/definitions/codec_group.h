/* Decodes a group in a request. The result is a flat list of the apps and groups in its
 * tree. This header does not use the JSON library, so handlers can include it. */
#ifndef MRT_CODEC_GROUP_H
#define MRT_CODEC_GROUP_H

#include "definitions/codec_request.h"

/* A group that the body names. If the body gives the group a list `apps`, existing apps
 * of the group that are not in this list are deleted. In the same way, existing subgroups
 * that are not in a list `groups` are deleted. */
struct mrt_group_node {
    char *path;
    /* Whether the body gives this group a list `apps`, and a list `groups`. */
    bool has_apps, has_groups;
    bool has_enforce_role, enforces_role; /* only of top-level groups */
    size_t position;                      /* in the body */
};

struct mrt_group { /* all zero is an empty group */
    char *path;    /* of the outermost group */
    /* {"scaleBy": factor} or {"version": version}: scale all apps, or go back to a
     * version. In both cases, `nodes` and `apps` are empty. */
    bool scale_by, roll_back;
    double factor;
    char *version;                /* a timestamp */
    struct mrt_group_node *nodes; /* sorted by path */
    size_t node_count, node_cap;
    /* Apps and pods, sorted by id. The struct owns these references. */
    const struct mu_app **apps;
    size_t app_count, app_cap;
};

struct mrt_group_source {
    const char *path; /* the group in the URL, absolute */
    /* True for POST. Then the id in the body is relative to path, and defaults to path.
     * For other methods, the id in the body must be equal to path, unless path is "/". */
    bool create;
    const char *scheduler_role; /* as in struct mrt_app_source */
    struct mrt_stored stored;
    /* NULL, or a function that replaces mrt_definition_decode(). It keeps the problems of
     * the definition to itself, and returns NULL if there are any. The caller then also
     * looks for apps that are given twice. */
    struct mu_app *(*decode)(void *arg,
                             const struct mrt_at *at,
                             const struct json_t *body,
                             const struct mrt_app_source *source,
                             bool is_pod);
    void *arg;
};
/* Decode the body into out. Each app must have a complete definition, because missing
 * members are not taken from the stored definition. Returns false if there are problems.
 * Release *out even after a failure. */
bool mrt_group_decode(const struct mrt_body *b,
                      const struct mrt_group_source *source,
                      struct mrt_group *out,
                      struct mrt_problems *problems);
/* The same in steps. mrt_group_step() reads one app or group, and returns true if more
 * follows. The body's JSON, `out`, `problems` and what `source` points to must stay valid
 * meanwhile. mrt_group_end() accepts NULL, and a reader that has not finished. */
struct mrt_group_reader;
struct mrt_group_reader *mrt_group_begin(const struct mrt_body *b,
                                         const struct mrt_group_source *source,
                                         struct mrt_group *out,
                                         struct mrt_problems *problems);
bool mrt_group_step(struct mrt_group_reader *r);
void mrt_group_end(struct mrt_group_reader *r);
/* Return true if g has an app or a pod below the group `path`, which is not the root. */
bool mrt_group_has_apps(const struct mrt_group *g, const char *path);
/* Return true if this existing app is deleted when g replaces the group. Return false for
 * apps that are part of g, or outside the group. */
bool mrt_group_drops(const struct mrt_group *g, const char *app_id);
/* Return true if this existing group, which has no apps, is deleted when g replaces the
 * group at g->path. */
bool mrt_group_drops_group(const struct mrt_group *g, const char *group_id);
void mrt_group_release(struct mrt_group *g);

#endif
