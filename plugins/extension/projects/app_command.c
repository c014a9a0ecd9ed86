/* See app_command.h. */
#include "app_command.h"

#include <inttypes.h>

#include "base/parse.h"

void prj_expect_version(struct mu_pairs *expected, const char *id, int64_t version_ms)
{
    mu_auto_free char *text = mu_xasprintf("%" PRId64, version_ms);
    mu_pairs_add(expected, id, text);
}

int64_t prj_version_parse(const char *text)
{
    int64_t version_ms;
    return mu_parse_i64(text, &version_ms, NULL) == 0 ? version_ms : -1;
}

bool prj_is_in_the_way(const struct prj_plan *plan, const struct prj_deployment *d)
{
    bool is = false;
    for (size_t i = 0; i < d->affected.count && !is; i++) {
        is = prj_plan_step_of(plan, d->affected.v[i]) != NULL;
    }
    return is;
}

/* The new deployment finishes the work of one that it replaces. */
static void add_unfinished_apps(const struct prj_survey *s,
                                const struct prj_plan *plan,
                                struct prj_app_command *c)
{
    for (size_t i = 0; i < s->deployments.count; i++) {
        const struct prj_deployment *d = &s->deployments.v[i];
        size_t count = prj_is_in_the_way(plan, d) ? d->affected.count : 0;
        for (size_t k = 0; k < count; k++) {
            const struct prj_app *a = prj_survey_app(s, d->affected.v[k]);
            if (a != NULL && mu_pairs_get(&c->expected, a->now->id) == NULL) {
                MU_VEC_PUSH(&c->apps, mu_app_ref(a->now));
                prj_expect_version(&c->expected, a->now->id, a->now->version_ms);
            }
        }
    }
}

static bool restores_deleted_app(const struct prj_plan *plan)
{
    for (size_t i = 0; i < plan->apps.count; i++) {
        if (plan->apps.v[i].verb == PRJ_VERB_RESTORE && plan->apps.v[i].before == NULL) {
            return true;
        }
    }
    return false;
}

/* Append the apps of the project, and those that the plan brings back. */
static void list_app_ids(const struct prj_survey *s,
                         const struct prj_plan *plan,
                         struct mu_strings *out)
{
    for (size_t i = 0; i < s->apps.count; i++) {
        mu_strings_add(out, s->apps.v[i].now->id);
    }
    for (size_t i = 0; i < plan->apps.count; i++) {
        mu_strings_add(out, prj_app_step_id(&plan->apps.v[i]));
    }
}

void prj_app_command_fill(const struct prj_project *j,
                          const struct prj_plan *plan,
                          bool replaces,
                          struct prj_app_command *out)
{
    *out = (struct prj_app_command){.replaces = replaces};
    for (size_t i = 0; i < plan->apps.count; i++) {
        const struct prj_app_step *s = &plan->apps.v[i];
        const char *id = prj_app_step_id(s);
        prj_expect_version(&out->expected, id,
                           s->before != NULL ? s->before->version_ms : 0);
        if (s->after == NULL) {
            mu_strings_add(&out->ids, id);
            continue;
        }
        struct mu_app *app = mu_app_clone(s->after);
        if (s->pins_of_ms != 0) {
            app->restores_ms = s->pins_of_ms;
        } else if (s->verb == PRJ_VERB_RESTORE && app->image_digests.count > 0) {
            app->image_choice = MU_IMAGE_GIVEN;
        }
        MU_VEC_PUSH(&out->apps, app);
        if (s->runs_again) {
            mu_strings_add(&out->again, id);
        }
    }
    if (replaces) {
        add_unfinished_apps(&j->survey, plan, out);
    }
    /* The scheduler has forgotten with which services a deleted one has shared data. */
    if (restores_deleted_app(plan)) {
        list_app_ids(&j->survey, plan, &out->declared);
    }
}

struct mu_command_request prj_app_command_request(const struct prj_app_command *c)
{
    return (struct mu_command_request){.struct_size = sizeof(struct mu_command_request),
                                       .type = MU_CMD_APPS_PUT,
                                       .apps = c->apps.v,
                                       .app_count = c->apps.count,
                                       .ids = (const char *const *)c->ids.v,
                                       .id_count = c->ids.count,
                                       .declared = (const char *const *)c->declared.v,
                                       .declared_count = c->declared.count,
                                       .again = (const char *const *)c->again.v,
                                       .again_count = c->again.count,
                                       .expected = &c->expected,
                                       .force = c->replaces};
}

void prj_app_command_release(struct prj_app_command *c)
{
    for (size_t i = 0; i < c->apps.count; i++) {
        mu_app_unref(c->apps.v[i]);
    }
    MU_VEC_RELEASE(&c->apps);
    mu_strings_release(&c->ids);
    mu_strings_release(&c->declared);
    mu_strings_release(&c->again);
    mu_pairs_release(&c->expected);
}
