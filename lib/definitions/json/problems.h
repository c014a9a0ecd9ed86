/* Collects everything that is wrong with a request, so that one answer reports all of it,
 * as Marathon does.
 *
 * A request is checked in two phases, first its shape and then its values. Shape problems
 * are wrong types and missing members ("Invalid JSON"). Model problems are values that
 * are not allowed ("Object is not valid"). If there is a shape problem, the answer leaves
 * out the model problems. Paths have Marathon's form: "/", "/cpus", "/fetch(0)/uri",
 * "/env/KEY". */
#ifndef MRT_PROBLEMS_H
#define MRT_PROBLEMS_H

#include <muster/buf.h>

#include "definitions/json/notes.h"

enum mrt_phase { MRT_SHAPE = 1, MRT_MODEL = 2 };

struct mrt_problem {
    char *path, *text;
};

/* A remark records that a decoder dropped a member of a request but accepted the request.
 * It is for the log. The client learns of the member from a note (notes.h). */
enum mrt_remark {
    MRT_ROLES_DROPPED,    /* roles in acceptedResourceRoles */
    MRT_MAPPINGS_DROPPED, /* portMappings of an app in the host's network */
    MRT_REMARKS,
};

/* The first app with this remark, the dropped value, and the number of apps in the
 * request that have this remark. */
struct mrt_remarked {
    char *app_id, *value;
    size_t app_count;
};

/* A member that no decoder knows (codec_unknown.h). It does not make a request invalid.
 */
struct mrt_unknown {
    const char *kind;       /* "apps", "pods" or "groups" */
    char *path;             /* in the definition: "healthChecks[0].interval" */
    const char *suggestion; /* NULL: no known member is similar */
    char *id;               /* of the first definition with this member, or NULL */
    size_t count;           /* definitions with this member */
};
enum { MRT_UNKNOWN_MAX = 16 };

struct mrt_problems { /* zeroed: none */
    struct mrt_problem *v;
    size_t count;
    /* All problems in v have the same phase: MRT_SHAPE if true, otherwise MRT_MODEL. */
    bool is_shape;
    struct mrt_remarked remarks[MRT_REMARKS];
    struct mrt_unknown unknown[MRT_UNKNOWN_MAX];
    size_t unknown_count, more_unknown;
    struct mrt_notes notes;       /* all members that were dropped or are unknown */
    struct mrt_look_up *look_ups; /* for codec_unknown.c */
    size_t look_up_count, look_up_cap;
    size_t spent_bytes;
    const char *code; /* of a guard that has refused the request; NULL: none */
};

#define MRT_PATH_MAX 512

void mrt_problem_add(struct mrt_problems *p,
                     enum mrt_phase phase,
                     const char *path,
                     const char *fmt,
                     ...) MU_PRINTF(4, 5);
bool mrt_problems_any(const struct mrt_problems *p);
/* Return true if a problem of the phase MRT_SHAPE was added, even if the list was full at
 * that time. Required members of the decoded definition may then be NULL. */
bool mrt_problems_shape(const struct mrt_problems *p);
/* Write {"message":...,"details":[{"path":...,"errors":[...]}]}. Problems with the same
 * path are grouped, in the order in which they were found. */
void mrt_problems_write(const struct mrt_problems *p, struct mu_buf *out);
/* A short request can describe large definitions: they get defaults, stored members, and
 * the ids and dependencies of their groups. Count bytes of such definitions. Returns
 * false and adds a problem if the request has more than MRT_SPENT_MAX. The decoders then
 * stop, so that the request takes no more time and memory. */
#define MRT_SPENT_MAX ((size_t)32 * 1024 * 1024)
bool mrt_problems_spend(struct mrt_problems *p, size_t bytes);
/* Write "apps have no 'memory'; did you mean 'mem'? (in /web)". */
void mrt_unknown_format(const struct mrt_unknown *u, struct mu_buf *out);
void mrt_problems_release(struct mrt_problems *p);
/* Add a remark. It does not make the request invalid: mrt_problems_any() does not count
 * it. value may be NULL. */
void mrt_remark_add(struct mrt_problems *p,
                    enum mrt_remark what,
                    const char *app_id,
                    const char *value);

#endif
