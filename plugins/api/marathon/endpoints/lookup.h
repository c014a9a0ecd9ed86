/* Functions that look up apps and groups in the core, for the handlers. */
#ifndef MRT_LOOKUP_H
#define MRT_LOOKUP_H

#include "definitions/own/codec_own.h"
#include "marathon.h"

struct mrt_call;

/* Find the newest definition of an app. The caller must unref *out, which is NULL if
 * there is no such app. Returns 0 or a negative code. */
int mrt_find_app(const struct plug_viewer *v, const char *id, struct mu_app **out);
/* Like mrt_find_app(), but for a pod. mrt_find_app() itself does not find pods. */
int mrt_find_pod(const struct plug_viewer *v, const char *id, struct mu_app **out);
/* Where the definitions of this request keep Muster's own members from. With
 * ?keepMusterMembers=false, a definition that replaces an app is complete as it is. */
struct mrt_stored mrt_stored_of(struct mrt_call *c);
/* The same for complete definitions, which keep no member that they do not name. */
struct mrt_stored mrt_nothing_kept(const struct mrt_call *c);
/* Like mrt_find_app(), for an app that the call bases its change on. */
int mrt_find_base(struct mrt_call *c, const char *id, struct mu_app **out);
/* No other call runs while a call pauses. But the scheduler may roll a release back, or
 * restart apps for a new secret, and the call would undo that. So call this before you
 * submit. It returns true if an app from mrt_find_base() or mrt_stored_of() has changed.
 * Then `run` must drop its state and return. It is called again at once. */
bool mrt_call_starts_again(struct mrt_call *c);
/* Find one version of an app. MU_E_NOT_FOUND: there is no such version. */
int mrt_find_version(const struct plug_viewer *v,
                     const char *id,
                     int64_t version_ms,
                     struct mu_app **out);
struct mrt_apps {
    struct mu_app **v;
    size_t count, cap;
};

/* Find the newest definitions of all apps and pods below path ("/": all). The apps come
 * first and the pods second, each part sorted by id. Release *out even after an error. */
int mrt_find_apps_below(const struct plug_viewer *v,
                        const char *path,
                        struct mrt_apps *out);
/* Return the type of query that lists the versions of this app or pod. */
enum mu_query_type mrt_versions_view(const struct mu_app *app);
void mrt_apps_add(struct mrt_apps *a, const struct mu_app *app);
void mrt_apps_release(struct mrt_apps *a);
/* The groups at path or below it that the scheduler stores by name, sorted by id. Such a
 * group can exist without apps. The list leaves out groups that are only implied by the
 * ids of their apps. */
struct mrt_groups {
    struct mrt_group_mark {
        char *id;
        int64_t version_ms;
        bool enforces_role;
    } * v;
    size_t count, cap;
};
int mrt_find_groups(const struct plug_viewer *v,
                    const char *path,
                    struct mrt_groups *out);
void mrt_groups_release(struct mrt_groups *g);
/* Find the apps and the stored groups as they were at version_ms. At least one app or
 * group must have exactly this version, otherwise the result is MU_E_NOT_FOUND. Apps and
 * groups that were created later, or have been deleted since, are left out. Release both
 * lists even after a failure. */
int mrt_find_group_at(const struct plug_viewer *v,
                      const char *path,
                      int64_t version_ms,
                      struct mrt_apps *out_apps,
                      struct mrt_groups *out_groups);
/* Answer 404: "<what> '<id in the URL>' does not exist". */
void mrt_answer_missing(const struct mrt_request *rq, const char *what);
/* Parse the timestamp of a version. If text is not a valid timestamp, answer the request
 * with 422 and return false. */
bool mrt_read_version(const struct mrt_request *rq, const char *text, int64_t *out_ms);
struct mrt_problems;
/* With ?secretsOf=VERSION, let `app` have the values of stored secrets that this version
 * had. `muster app rollback` sends that with an old definition. */
void mrt_read_secrets_of(const struct mrt_request *rq,
                         struct mu_app *app,
                         struct mrt_problems *problems);
/* Return true if the app in the URL exists. Otherwise the call has been answered and
 * ended. */
bool mrt_call_require_app(struct mrt_call *c);

#endif
