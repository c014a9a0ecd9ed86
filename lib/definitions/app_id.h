/* App ids and task ids. An app id is a path, such as "/shop/web". A task id contains the
 * id of its app. Pure functions. */
#ifndef MRT_APP_ID_H
#define MRT_APP_ID_H

#include <muster/app.h>

#include "definitions/json/problems.h"

/* Make an id absolute: "a//b/" becomes "/a/b". Relative ids start at base (NULL: at "/"),
 * repeated slashes become one, and ".." goes one level up. -E2BIG: the id is too long. */
int mrt_app_id_normalise(const char *text, const char *base, char *out, size_t cap);
/* Add a problem at path if the absolute id is the root, contains a forbidden character or
 * ends in a reserved word. */
void mrt_app_id_check(const char *id, const char *path, struct mrt_problems *problems);
/* Return true if the absolute id of an app or a group is inside the group `path` or one
 * of its subgroups. */
bool mrt_is_below(const char *id, const char *path);
/* "/a/b" -> "a_b" */
void mrt_app_id_safe(const char *id, char *out, size_t cap);

/* The parts of a task id. The id may have any form that Marathon ever used: "a_b.<uuid>",
 * "a_b.marathon-<uuid>" or "a_b.instance-<uuid>", each with or without an incarnation
 * number at the end ("._app.1", ".3"). */
struct mrt_task_ref {
    char app_id[MU_APP_ID_MAX];                 /* "/a/b" */
    char task_id[MU_APP_ID_MAX + MU_UUID_TEXT]; /* "a_b.<uuid>" */
};
int mrt_task_id_parse(const char *text, struct mrt_task_ref *out); /* or MU_E_INVALID */
/* "a_b.<uuid>" -> "a_b.marathon-<uuid>" */
void mrt_instance_id(const char *task_id, char *out, size_t cap);
/* "a_b.<uuid>" -> "a_b.instance-<uuid>", the id of an instance of a pod. The core writes
 * this id in the same form. */
void mrt_pod_instance_id(const char *task_id, char *out, size_t cap);

#endif
