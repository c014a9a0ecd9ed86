/* See engines.h. */
#include "batch/engines.h"

#include <stdio.h>

#include "apps/app_borrows.h"
#include "apps/app_engine.h"
#include "base/alloc.h"
#include "domain/texts.h"
#include "launch/runtime.h"
#include "views/runtimes.h"

struct native_search {
    const struct mu_core *core;
    char host[128]; /* a native host that was found; "": none */
};

static void note_native_agent(void *arg, const void *row)
{
    struct native_search *x = arg;
    const struct mu_agent_row *a = row;
    if ((a->runtimes & MU_RUNTIME_NATIVE) != 0) {
        (void)snprintf(x->host, sizeof(x->host), "%s", a->hostname);
    }
}

static void note_native_home(void *arg, const void *row)
{
    struct native_search *x = arg;
    const struct mu_home_row *h = row;
    /* An agent that is away has no row, and its runtime is not known. */
    (void)x->core->query(x->core, MU_Q_AGENTS, h->agent_id, note_native_agent, x);
}

static bool job_needs_engine(const struct job *job, struct mu_buf *out_setting)
{
    return job != NULL && plug_app_is_docker(job->task) &&
           plug_app_needs_engine(job->task, out_setting);
}

static bool uses_volumes_of(const struct job *job, const char *app_id)
{
    return plug_borrows_from(job->task, app_id, NULL) ||
           (job->has_like_volumes && texts_equal(job->like, app_id));
}

static bool check_lender(const struct jap_request *rq,
                         struct jap_item *item,
                         const char *lender,
                         const char *setting)
{
    struct native_search x = {.core = rq->api->core};
    /* After an error, no host is known, and so no hazard. */
    (void)plug_view(&rq->viewer, MU_Q_HOMES, lender, note_native_home, &x);
    if (x.host[0] == '\0') {
        return false;
    }
    item->hazard = mu_xasprintf("The job %s could not run: %s needs Docker, and its "
                                "shared volume is on the native host %s. Remove the "
                                "setting, or first run 'muster node switch %s docker'.",
                                item->id, setting, x.host, x.host);
    /* If the stored job has the same problem, the user has accepted it already. */
    item->needs_force =
        !job_needs_engine(item->stored, NULL) || !uses_volumes_of(item->stored, lender);
    return true;
}

static bool check_shared_volumes(const struct jap_request *rq,
                                 struct jap_item *item,
                                 const char *setting)
{
    const struct job *job = item->given;
    for (size_t i = 0; i < job->task->borrows.count; i++) {
        const struct plug_borrow borrow = plug_borrow_at(job->task, i);
        if (check_lender(rq, item, borrow.lender, setting)) {
            return true;
        }
    }
    return job->has_like_volumes && job->like != NULL &&
           check_lender(rq, item, job->like, setting);
}

static void
check_engine_hosts(const struct mu_core *core, struct jap_item *item, const char *setting)
{
    struct native_search x = {.core = core};
    struct runtime_engines engines = {.app = item->given->task};
    if (core->query(core, PLUG_Q_ENGINE_HOSTS, NULL, runtime_note_engine, &engines) < 0 ||
        engines.has_other_host ||
        core->query(core, MU_Q_AGENTS, NULL, note_native_agent, &x) < 0 ||
        x.host[0] == '\0') {
        return;
    }
    item->hazard = mu_xasprintf("The job %s could not run: %s needs Docker, and no host "
                                "that the job may use has Docker.",
                                item->id, setting);
    /* As for an app, only a change of something that has worked is refused. */
    item->needs_force = item->stored != NULL && !job_needs_engine(item->stored, NULL);
}

void jap_find_stranded(struct jap_batch *b)
{
    for (size_t i = 0; i < b->given_count; i++) {
        struct jap_item *item = &b->items.v[i];
        MU_AUTO_BUF(setting, 4096);
        if (jap_item_changes(item) && job_needs_engine(item->given, &setting) &&
            !check_shared_volumes(&b->rq, item, mu_buf_str(&setting))) {
            check_engine_hosts(b->rq.api->core, item, mu_buf_str(&setting));
        }
    }
}
