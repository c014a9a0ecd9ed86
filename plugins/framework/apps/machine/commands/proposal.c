/* See proposal.h. */
#include "machine/commands/proposal.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/commands/marks.h"
#include "machine/deployments/deployments.h"
#include "machine/machine.h"
#include "machine/releases/failure.h"

void queued_command_free(struct queued_command *c)
{
    for (size_t i = 0; i < c->apps.count; i++) {
        mu_app_unref(c->apps.v[i]);
    }
    MU_VEC_RELEASE(&c->apps);
    mu_strings_release(&c->ids);
    mu_strings_release(&c->groups);
    mu_strings_release(&c->gone_groups);
    mu_strings_release(&c->enforcing_groups);
    mu_strings_release(&c->lenient_groups);
    mu_pairs_release(&c->expected);
    mu_pairs_release(&c->kill_graces);
    mu_strings_release(&c->again);
    mu_map_release(&c->declared);
    free(c->client_ip);
    free(c->uri);
    free(c->principal);
    free(c);
}

void proposal_free(struct proposal *p)
{
    if (p == NULL) {
        return;
    }
    if (p->command != NULL) {
        queued_command_free(p->command);
    }
    deployment_free(p->deployment);
    mu_map_release(&p->restoring);
    mu_map_release(&p->given);
    mu_map_release(&p->enforce_lists);
    mu_map_release(&p->new_roles);
    mu_omap_release(&p->victims);
    MU_VEC_RELEASE(&p->cancelled);
    MU_VEC_RELEASE(&p->kills);
    mu_strings_release(&p->given_up);
    free(p->doomed_home);
    free(p->doomed_path);
    scheduler_record_release(&p->restored);
    record_list_release(&p->secrets);
    app_versions_release(&p->results);
    app_versions_release(&p->pruned);
    app_versions_release(&p->older);
    for (size_t i = 0; i < p->noted.count; i++) {
        mu_app_unref(p->noted.v[i].app);
        release_failure_destroy(p->noted.v[i].note.failure);
        free(p->noted.v[i].note.author);
    }
    MU_VEC_RELEASE(&p->noted);
    MU_VEC_RELEASE(&p->promoted);
    mu_pairs_release(&p->jobs_done);
    hazards_release(&p->hazards);
    free(p->refusal);
    mu_app_unref(p->resolved);
    marks_release(p);
    free(p);
}

/* A command may change thousands of apps. So p keeps the capacity of the array, and the
 * array need not be reallocated for each change. */
void proposal_add_change(struct proposal *p,
                         const char *id,
                         const struct mu_app *from,
                         const struct mu_app *to)
{
    struct deployment *d = p->deployment;
    struct {
        struct scheduler_change *v;
        size_t count, cap;
    } changes = {d->changes, d->change_count, p->change_cap};
    MU_VEC_PUSH_ZERO(&changes);
    changes.v[changes.count - 1] = (struct scheduler_change){
        .from = from != NULL ? mu_app_ref(from) : NULL,
        .to = to != NULL ? mu_app_ref(to) : NULL,
        .app_id = mu_xstrdup(id),
    };
    d->changes = changes.v;
    d->change_count = changes.count;
    p->change_cap = changes.cap;
    /* Only the keys of this map matter, but a value must not be NULL. */
    mu_map_put(&p->given, id, p);
}

void proposal_deploy_again(struct proposal *p, const struct mu_app *app)
{
    /* The definition stays the same. Without `restart`, the deployment would have nothing
     * to do. */
    proposal_add_change(p, app->id, app, app);
    p->deployment->changes[p->deployment->change_count - 1].restart = true;
}

void proposal_note_under_way(struct scheduler *s, struct proposal *p, const char *app_id)
{
    const struct sched_app *a = app_get(s, app_id);
    /* An answer can name only one deployment, so keep the first one found. */
    if (a != NULL && a->deployment != NULL && MU_ID_EMPTY(p->under_way)) {
        p->under_way = a->deployment->id;
        p->under_way_version_ms = a->deployment->version_ms;
    }
}

bool proposal_has_app(const struct proposal *p, const char *id)
{
    return mu_map_get(&p->given, id) != NULL;
}

bool proposal_is_under_way(const struct proposal *p)
{
    /* If the command also changes an app, it needs a deployment of its own. */
    return p->deployment != NULL && p->deployment->change_count == 0 &&
           !MU_ID_EMPTY(p->under_way);
}
