/* See codec_roles.h. */
#include "definitions/codec_roles.h"

#include <stdio.h>
#include <string.h>

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"
#include "kit/json_members.h"

enum { DROPPED_ROLES_MAX = 512 }; /* bytes in a log line */

void mrt_roles_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    /* An absent list means every role that the scheduler may use. An empty list would
     * match no offer at all. */
    if (mrt_read_words(at, body, "acceptedResourceRoles", &app->accepted_roles)) {
        app->has_accepted_roles = true;
        if (app->accepted_roles.count == 0) {
            mrt_refuse(at, "acceptedResourceRoles", "must not be empty");
        }
    }
    (void)mrt_read_word(at, body, "role", &app->role);
}

/* Remove from acceptedResourceRoles the roles that can never match an offer. If no role
 * is left, remove the list itself. Marathon 1.9 does the same. For example, definitions
 * from DC/OS name the role "slave_public", which agents outside DC/OS usually do not
 * have. */
static void keep_usable_roles(const struct mrt_at *at,
                              const char *role,
                              const char *other,
                              struct mu_app *app)
{
    struct mu_strings kept = {0};
    struct mu_buf dropped;
    mu_buf_init(&dropped, DROPPED_ROLES_MAX);
    for (size_t i = 0; i < app->accepted_roles.count; i++) {
        const char *r = app->accepted_roles.v[i];
        if (strcmp(r, "*") == 0 || strcmp(r, role) == 0 || strcmp(r, other) == 0) {
            mu_strings_add(&kept, r);
        } else {
            (void)mu_buf_printf(&dropped, dropped.len == 0 ? "%s" : ",%s", r);
        }
    }
    if (kept.count < app->accepted_roles.count) {
        mrt_remark_add(at->problems, MRT_ROLES_DROPPED, app->id, mu_buf_str(&dropped));
        char path[MRT_PATH_MAX];
        mrt_path(at,
                 app->pod == NULL ? "acceptedResourceRoles"
                                  : "scheduling/placement/acceptedResourceRoles",
                 path);
        mrt_notes_add(&at->problems->notes, MRT_DROPPED, NULL, path,
                      "loses all roles except '*' and the app's own, because the app "
                      "gets no resources of other roles. Use 'constraints' to choose "
                      "hosts.");
        mu_strings_copy(&app->accepted_roles, &kept);
        app->has_accepted_roles = kept.count > 0;
    }
    mu_strings_release(&kept);
    mu_buf_release(&dropped);
}

void mrt_roles_settle(const struct mrt_at *at, const char *own, struct mu_app *app)
{
    if (own == NULL) {
        return;
    }
    /* Marathon's rule: an app has the scheduler's role or the name of its top-level
     * group. Only the scheduler knows whether the group enforces its role. */
    char group[MU_APP_ID_MAX] = "";
    const char *slash =
        app->id != NULL && app->id[0] == '/' ? strchr(app->id + 1, '/') : NULL;
    if (slash != NULL) {
        (void)snprintf(group, sizeof(group), "%.*s", (int)(slash - app->id - 1),
                       app->id + 1);
    }
    bool has_own = strcmp(own, "*") != 0,
         has_group = slash != NULL && strcmp(group, own) != 0;
    if (app->role == NULL) {
        keep_usable_roles(at, own, has_group ? group : own, app);
    } else if (strcmp(app->role, "*") == 0 || strcmp(app->role, own) == 0 ||
               (has_group && strcmp(app->role, group) == 0)) {
        keep_usable_roles(at, app->role, app->role, app);
    } else {
        char path[MRT_PATH_MAX];
        mrt_path(at, "role", path);
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "got %s, expected one of: [*%s%s%s%s]", app->role,
                        has_own ? ", " : "", has_own ? own : "", has_group ? ", " : "",
                        has_group ? group : "");
    }
}

void mrt_roles_write(struct mu_jw *w, const struct mu_app *app)
{
    plug_kv_optional(w, "role", app->role);
    if (app->has_accepted_roles) {
        mrt_strings_write(w, "acceptedResourceRoles", &app->accepted_roles);
    }
}
