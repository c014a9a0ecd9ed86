/* See restoration.h. */
#include "releases/restoration.h"

#include "apps/app_secrets.h"

/* The release whose files the project runs afterwards, or NULL. */
static const struct prj_release *find_source(const struct prj_book *b,
                                             const struct prj_plan *plan)
{
    if (plan->restores != 0) {
        return prj_book_numbered(b, plan->restores);
    }
    const struct prj_release *r = prj_book_numbered(b, b->last_number);
    while (r != NULL && (r->is_undone || r->kind == PRJ_RESTART)) {
        r = prj_book_numbered(b, r->number - 1);
    }
    return r;
}

void rel_restoration_fill(struct rel_record *r,
                          const struct prj_project *j,
                          const struct prj_plan *plan,
                          bool replaces)
{
    struct rel_changes *c = &r->changes;
    const struct prj_release *target = find_source(&j->book, plan);
    r->label.project = mu_xstrdup(j->id);
    r->label.restores = plan->restores;
    r->label.commit = mu_xstrdup(target != NULL ? target->commit : NULL);
    r->label.subject = mu_xstrdup(target != NULL ? target->subject : NULL);
    prj_app_command_fill(j, plan, replaces, &r->apps.command);
    for (size_t i = 0; i < plan->apps.count; i++) {
        mu_strings_add(&c->ids, prj_app_step_id(&plan->apps.v[i]));
    }
    for (size_t i = 0; i < plan->jobs.count; i++) {
        const struct prj_job_step *s = &plan->jobs.v[i];
        mu_strings_add(&c->ids, prj_job_step_id(s));
        if (s->after != NULL) {
            bool was_defined = s->before != NULL && !s->before->is_once;
            const struct rel_job job = {.before = was_defined ? job_ref(s->before) : NULL,
                                        .after = job_ref(s->after)};
            MU_VEC_PUSH(&c->jobs, job);
        }
        if (s->verb == PRJ_VERB_DELETE && s->before != NULL) {
            prj_expect_version(&r->pruned, s->before->id, s->before->version_ms);
        }
    }
    for (size_t i = 0; i < plan->secrets.count; i++) {
        const struct prj_secret_change *s = &plan->secrets.v[i];
        mu_strings_add(&c->secret_names, s->name);
        prj_secret_changes_add(&c->secrets, s->name, s->before, s->after);
    }
    mu_pairs_copy(&c->origins, &plan->origins);
    plug_texts_sort(&c->ids);
    plug_texts_sort(&c->secret_names);
}
