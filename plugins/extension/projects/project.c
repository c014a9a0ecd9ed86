/* See project.h. */
#include "project.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"
#include "interfaces/turns.h"

/* One look, and one commit, serve a whole burst of deployments. */
enum { DEPLOYMENT_DELAY_MS = 200 };

struct prj_project *prj_project_get(struct prj *p, const char *id)
{
    struct prj_project *j = mu_omap_get(&p->projects, id);
    if (j == NULL) {
        j = MU_NEW(struct prj_project);
        j->id = mu_xstrdup(id);
        (void)mu_omap_put(&p->projects, id, j);
    }
    return j;
}

void prj_project_forget(struct prj *p, struct prj_project *j)
{
    MU_PRE(j->operation == NULL);
    (void)mu_omap_remove(&p->projects, j->id);
    mu_omap_foreach (e, &j->copies) {
        prj_copy_destroy(e->value);
    }
    mu_omap_release(&j->copies);
    prj_notes_clear(j);
    prj_survey_release(&j->survey);
    prj_book_release(&j->book);
    free(j->id);
    free(j);
}

void prj_look_within(struct prj *p, struct prj_project *j, uint64_t delay_ms)
{
    uint64_t due_ms = p->host->now_ms(p->host) + delay_ms;
    if (j != NULL && (j->due_ms == 0 || due_ms < j->due_ms)) {
        j->due_ms = due_ms;
    }
    if (p->records.is_loaded && (p->timer == NULL || due_ms < p->timer_ms)) {
        p->host->timer_cancel(p->host, p->timer);
        p->timer = p->host->timer_start(p->host, delay_ms, p->on_timer, p);
        p->timer_ms = due_ms;
    }
}

struct prj_note *prj_note_add(struct prj *p,
                              struct prj_project *j,
                              enum prj_note_type type,
                              enum prj_kind source,
                              const char *author)
{
    const struct prj_note n = {.type = type,
                               .source = source,
                               .at_ms = p->host->wall_ms(p->host),
                               .author = mu_xstrdup(author)};
    MU_VEC_PUSH(&j->notes, n);
    prj_look_within(p, j, type == PRJ_NOTE_DEPLOYMENT ? DEPLOYMENT_DELAY_MS : 0);
    return &j->notes.v[j->notes.count - 1];
}

void prj_notes_clear(struct prj_project *j)
{
    for (size_t i = 0; i < j->notes.count; i++) {
        struct prj_note *n = &j->notes.v[i];
        free(n->author);
        free(n->deployment);
        free(n->undoes);
        mu_strings_release(&n->ids);
        mu_strings_release(&n->unlisted);
        mu_strings_release(&n->secrets);
    }
    MU_VEC_RELEASE(&j->notes);
}

/* The id itself would not fit into a key of the store, beside that of its project. */
struct prj_copy_name prj_copy_name(const char *id, int64_t version_ms)
{
    struct prj_copy_name name;
    (void)snprintf(name.s, sizeof(name.s), "%016" PRIx64,
                   mu_hash64((uint64_t)version_ms, id, strlen(id)));
    return name;
}

void prj_copy_destroy(struct prj_copy *c)
{
    mu_app_unref(c->app);
    job_unref(c->job);
    free(c);
}

const struct mu_app *
prj_app_at(const struct prj_project *j, const char *id, int64_t version_ms)
{
    const struct mu_app *app = prj_survey_version(&j->survey, id, version_ms);
    const struct prj_copy *c =
        app == NULL ? mu_omap_get(&j->copies, prj_copy_name(id, version_ms).s) : NULL;
    return c != NULL ? c->app : app;
}

const struct job *
prj_job_at(const struct prj_project *j, const char *id, int64_t version_ms)
{
    const struct prj_copy *c = mu_omap_get(&j->copies, prj_copy_name(id, version_ms).s);
    return c != NULL ? c->job : NULL;
}

bool prj_project_exists(const struct prj_project *j)
{
    const struct prj_survey *s = &j->survey;
    return s->apps.count + s->jobs.count + s->deployments.count + j->book.secrets.count >
               0 ||
           s->has_group || j->book.chore != PRJ_NO_CHORE;
}

bool prj_is_being_applied(const struct prj *p, const char *id)
{
    void *instance;
    const struct plug_turn_calls *turns =
        p->host->find_interface(p->host, PLUG_TURNS_INTERFACE, &instance);
    mu_auto_free char *path = prj_path_of(id);
    return turns != NULL && turns->is_taken(instance, path) > 0;
}
