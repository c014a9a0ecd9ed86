/* See machine.h. */
#include "releases/machine.h"

#include "base/check.h"

static const struct mu_sm_state phase_rows[] = {
    [REL_CHANGING] = {"changing", MU_SM_INITIAL,
                      MU_SM_TO(REL_DEPLOYING) | MU_SM_TO(REL_REVERTING) |
                          MU_SM_TO(REL_DONE)},
    [REL_DEPLOYING] = {"deploying", 0,
                       MU_SM_TO(REL_PRUNING) | MU_SM_TO(REL_REVERTING) |
                           MU_SM_TO(REL_DONE)},
    [REL_PRUNING] = {"pruning", 0, MU_SM_TO(REL_DONE)},
    [REL_REVERTING] = {"reverting", 0, MU_SM_TO(REL_DONE)},
    [REL_DONE] = {"done", MU_SM_FINAL, 0},
};
const struct mu_sm rel_phases = {"release", phase_rows, REL_PHASE_COUNT};

enum rel_fate rel_fate_of(const struct rel_history *h)
{
    MU_PRE(h->count > 0);
    const struct rel_version *v = h->versions;
    /* Undoing the release's own deployment makes the next version, or deploys the same
     * version again. An adopted deployment may be a mere restart that a user cancels. */
    if (!h->is_adopted && (v[0].is_undo || (h->count > 1 && v[1].is_undo))) {
        return REL_APPS_BACK;
    }
    /* Another deployment may have taken over, and its rollback may pass this release. */
    for (size_t i = 0; i < h->count; i++) {
        if (v[i].is_undo && !v[i].is_same) {
            return REL_APPS_BACK;
        }
        if (v[i].has_succeeded) {
            return v[i].is_same ? REL_APPS_SUCCEEDED : REL_APPS_REPLACED;
        }
    }
    if (h->is_deploying) {
        return REL_APPS_DEPLOYING;
    }
    return v[h->count - 1].is_same ? REL_APPS_FAILED : REL_APPS_REPLACED;
}

static enum rel_action
enter_phase(struct rel_state *s, enum rel_phase phase, enum rel_result result)
{
    s->phase = mu_sm_move(&rel_phases, s->phase, phase);
    s->result = result;
    return REL_WAIT;
}

static enum rel_action step_changing(struct rel_state *s, const struct rel_facts *f)
{
    /* This comes first, because the scheduler refuses the repetition of a command that it
     * has committed. */
    if (f->apps != REL_APPS_UNCHANGED) {
        return enter_phase(s, REL_DEPLOYING, REL_UNDECIDED);
    }
    if (!f->is_stored && f->cannot_be_stored) {
        return enter_phase(s, REL_DONE, REL_REFUSED);
    }
    if (f->has_conflict || f->was_refused[REL_SELECT_SECRETS] ||
        f->was_refused[REL_STORE_JOBS] || f->was_refused[REL_CHANGE_APPS]) {
        return enter_phase(s, REL_REVERTING, REL_REFUSED);
    }
    /* The apps pin the current secrets, and their deployment may run the jobs. */
    if (f->has_secrets_left) {
        return REL_SELECT_SECRETS;
    }
    return f->has_jobs_left ? REL_STORE_JOBS : REL_CHANGE_APPS;
}

static enum rel_action step_deploying(struct rel_state *s, const struct rel_facts *f)
{
    switch (f->apps) {
    case REL_APPS_SUCCEEDED:
        return enter_phase(s, REL_PRUNING, REL_SUCCEEDED);
    case REL_APPS_REPLACED:
        /* Until the successor ends, scheduled runs need the jobs from before both. */
        return f->has_successor ? REL_WAIT : enter_phase(s, REL_DONE, REL_REPLACED);
    case REL_APPS_FAILED:
        return enter_phase(s, REL_DONE, REL_FAILED);
    case REL_APPS_BACK:
        /* If the successor reverted second, it would bring this release's jobs back. */
        return f->has_successor ? REL_WAIT
                                : enter_phase(s, REL_REVERTING, REL_ROLLED_BACK);
    case REL_APPS_UNCHANGED:
    case REL_APPS_DEPLOYING:
        break;
    }
    return REL_WAIT;
}

static enum rel_action step_pruning(struct rel_state *s, const struct rel_facts *f)
{
    if (!f->has_jobs_left || f->was_refused[REL_DELETE_JOBS]) {
        return enter_phase(s, REL_DONE, s->result);
    }
    /* Half a migration is worse than a whole one. */
    return f->has_running_job ? REL_WAIT : REL_DELETE_JOBS;
}

static enum rel_action step_reverting(struct rel_state *s, const struct rel_facts *f)
{
    if (f->has_jobs_left && !f->was_refused[REL_RESTORE_JOBS]) {
        return REL_RESTORE_JOBS;
    }
    if (f->has_secrets_left && !f->was_refused[REL_RESTORE_SECRETS]) {
        return REL_RESTORE_SECRETS;
    }
    return enter_phase(s, REL_DONE, s->result);
}

enum rel_action rel_step(struct rel_state *s, const struct rel_facts *f)
{
    enum rel_action action = REL_WAIT;
    switch (s->phase) {
    case REL_CHANGING:
        action = step_changing(s, f);
        break;
    case REL_DEPLOYING:
        action = step_deploying(s, f);
        break;
    case REL_PRUNING:
        action = step_pruning(s, f);
        break;
    case REL_REVERTING:
        action = step_reverting(s, f);
        break;
    case REL_DONE:
    case REL_PHASE_COUNT:
        break;
    }
    /* The next leader must know of each change that this one begins. */
    return f->is_stored ? action : REL_WAIT;
}

bool rel_is_writing(const struct rel_state *s)
{
    return (MU_SM_TO(s->phase) & REL_WRITING_PHASES) != 0;
}

bool rel_is_untested(const struct rel_state *s, bool changes_no_app)
{
    /* No deployment tests a release without apps. And after a failure without a rollback,
     * the apps keep the new definitions, so the jobs follow them. */
    return s->phase == REL_REVERTING || (s->result == REL_UNDECIDED && !changes_no_app);
}
