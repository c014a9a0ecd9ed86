/* The command that makes the app scheduler carry out the app steps of a plan. It owns its
 * texts and references, so that a release record can store it. The functions are pure. */
#ifndef PRJ_APP_COMMAND_H
#define PRJ_APP_COMMAND_H

#include "plan.h"

struct prj_app_command { /* zeroed: empty */
    MU_VEC(const struct mu_app *) apps;
    struct mu_strings ids, declared;
    struct mu_strings again; /* only for `start`, so no release record has it */
    struct mu_pairs expected;
    bool replaces; /* the running deployments in its way, and finishes their work */
};

void prj_app_command_fill(const struct prj_project *j,
                          const struct prj_plan *plan,
                          bool replaces,
                          struct prj_app_command *out);
/* The request borrows from c. */
struct mu_command_request prj_app_command_request(const struct prj_app_command *c);
void prj_app_command_release(struct prj_app_command *c);

bool prj_is_in_the_way(const struct prj_plan *plan, const struct prj_deployment *d);
/* Add id -> version, as both schedulers expect it. */
void prj_expect_version(struct mu_pairs *expected, const char *id, int64_t version_ms);
/* The reverse. -1: the text is no number. */
int64_t prj_version_parse(const char *text);

#endif
