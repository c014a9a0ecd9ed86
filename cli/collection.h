/* A collection is a flat list of apps, pods and groups. It is read from a file of `muster
 * export`, or from an answer of Marathon's API. These functions do no I/O. */
#ifndef MU_CLI_COLLECTION_H
#define MU_CLI_COLLECTION_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include <muster/error.h>

struct cli_collection {
    json_t *apps;    /* definitions with absolute ids and dependencies, without state */
    json_t *groups;  /* the ids of all groups below the root */
    json_t *pods;    /* definitions with absolute ids, without versions */
    json_t *jobs;    /* [{"group": "/shop", "job": DEFINITION}] */
    json_t *changed; /* for the id of each app, when its configuration last changed */
    json_t *rests; /* groups with only their ids and the members that are not imported */
    json_t *enforcing; /* its keys are the ids of the groups with enforceRole */
    json_t *dropped;   /* {"id": "/a", "message": "..."} for what the lists above lack */
};

/* Reduce the answer of GET /v2/groups to the configuration. This removes versions,
 * counts, and older spellings of the same member. */
void cli_collection_strip(json_t *group);

/* Append {"id": "/a", "message": "..."} to `warnings` for each service port of `apps`
 * that one of `present` has too, unless `replaced` has a new definition of that one. */
void cli_collection_find_clashes(const json_t *apps,
                                 const json_t *present,
                                 const json_t *replaced,
                                 json_t *warnings);

/* The absolute form of an id that is relative to a group, as in "db", "../db" and "/db".
 * The caller frees it. */
char *cli_collection_resolve(const char *group, const char *id);

/* Read a group with all its contents, `{"apps": [...]}`, a list of apps and pods, or one
 * of them. The dependencies of a group are added to its apps, as the masters do. Returns
 * MU_E_INVALID if `json` has none of these forms, or if an app has no id. The caller
 * releases `out` in any case. */
MU_NODISCARD int
cli_collection_read(const json_t *json, struct cli_collection *out, struct mu_error *err);
void cli_collection_release(struct cli_collection *c);

/* True if the definition is that of a job, and not of an app, pod or group. */
bool cli_is_job(const json_t *definition);

/* Keep only the apps, pods, jobs and groups that have one of the absolute `ids`, or are
 * inside a group with such an id. Returns the first id that matches nothing, or NULL. */
const char *cli_collection_select(struct cli_collection *c, const json_t *ids);

/* The number of instances in the definition of an app or a pod. */
json_int_t cli_collection_instances(const json_t *definition);
void cli_collection_set_instances(json_t *definition, bool is_pod, json_int_t instances);

/* Return an array of sentences that tell the user where Muster treats these apps
 * differently from Marathon. The caller owns the array. */
json_t *cli_collection_notes(const struct cli_collection *c);

/* Find out which definitions of a request the master has refused. `details` is the list
 * of errors in the master's answer. Each error has a path such as
 * "/apps(3)/container/volumes(0)". `prefix` is the part of the path before the index into
 * `list`, here "/apps(". The function removes each definition with an error from `list`.
 * It appends {"id": "/a", "reason": "..."} to `refused`, plus the definition's `version`
 * if there is one. Returns the number of removed definitions. */
size_t cli_take_refused(json_t *list,
                        const char *prefix,
                        const json_t *details,
                        json_t *refused);

#endif
