/* See versions.h. */
#include "versions.h"

#include "interfaces/folders.h"
#include "kit/texts.h"

static struct fld_wish copy_wish(const char *app,
                                 const char *label,
                                 const char *hash,
                                 int64_t version_ms,
                                 bool is_of_job)
{
    return (struct fld_wish){mu_xstrdup(app), mu_xstrdup(label), mu_xstrdup(hash),
                             version_ms,      version_ms,        is_of_job};
}

static void drop_wish(struct fld_wishes *all, size_t i)
{
    free(all->v[i].app);
    free(all->v[i].label);
    free(all->v[i].hash);
    MU_VEC_REMOVE(all, i);
}

void fld_wishes_add(struct fld_wishes *all,
                    const char *app,
                    const struct mu_pairs *labels,
                    int64_t version_ms,
                    bool is_of_job)
{
    for (size_t i = 0; i < labels->count; i++) {
        if (plug_is_files_label(&labels->v[i])) {
            MU_VEC_PUSH(all, copy_wish(app, labels->v[i].key, labels->v[i].value,
                                       version_ms, is_of_job));
        }
    }
}

void fld_wishes_release(struct fld_wishes *all)
{
    while (all->count > 0) {
        drop_wish(all, all->count - 1);
    }
    MU_VEC_RELEASE(all);
}

void fld_version_release(struct fld_version *version)
{
    mu_pairs_release(&version->labels);
    mu_strings_release(&version->overwritten);
}

void fld_state_release(struct fld_state *s)
{
    for (size_t i = 0; i < s->kept.count; i++) {
        fld_version_release(&s->kept.v[i]);
    }
    MU_VEC_RELEASE(&s->kept);
    fld_wishes_release(&s->wishes);
    mu_pairs_release(&s->current);
    mu_strings_release(&s->left);
    free(s->directory);
    *s = (struct fld_state){0};
}

bool fld_same_labels(const struct mu_pairs *a, const struct mu_pairs *b)
{
    bool is_same = a->count == b->count;
    for (size_t i = 0; is_same && i < a->count; i++) {
        is_same = plug_same_text(mu_pairs_get(b, a->v[i].key), a->v[i].value);
    }
    return is_same;
}

struct fld_version *fld_find_version(const struct fld_state *s,
                                     const struct mu_pairs *labels)
{
    for (size_t i = 0; i < s->kept.count; i++) {
        if (fld_same_labels(&s->kept.v[i].labels, labels)) {
            return &s->kept.v[i];
        }
    }
    return NULL;
}

/* ---- wishes ---- */

static struct fld_wish *find_wish(const struct fld_wishes *all, const struct fld_wish *w)
{
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->v[i].app, w->app) == 0 &&
            strcmp(all->v[i].label, w->label) == 0) {
            return &all->v[i];
        }
    }
    return NULL;
}

static void drop_wishes_of_job(struct fld_wishes *all, int64_t until_ms)
{
    for (size_t i = all->count; i-- > 0;) {
        if (all->v[i].is_of_job && all->v[i].version_ms <= until_ms) {
            drop_wish(all, i);
        }
    }
}

static bool note_wish(struct fld_wishes *all, const struct fld_wish *w)
{
    /* If a migration fails, its rollback is the next version that the agent sees of the
     * app, and names the files that it has always named. */
    if (!w->is_of_job) {
        drop_wishes_of_job(all, w->version_ms);
    }
    struct fld_wish *known = find_wish(all, w);
    /* An old instance that starts again during a release must not take the files back. */
    if (known != NULL && known->version_ms >= w->version_ms) {
        return false;
    }
    /* Neither may a scaling or a restart, if another service has chosen other files. */
    if (known != NULL && strcmp(known->hash, w->hash) == 0) {
        known->version_ms = w->version_ms;
        return false;
    }
    if (known != NULL) {
        drop_wish(all, (size_t)(known - all->v));
    }
    size_t at = 0;
    while (at < all->count && all->v[at].since_ms > w->version_ms) {
        at++;
    }
    MU_VEC_INSERT(all, at,
                  copy_wish(w->app, w->label, w->hash, w->version_ms, w->is_of_job));
    return !w->is_of_job;
}

bool fld_note_wishes(struct fld_state *s, const struct fld_wishes *news, bool are_all)
{
    bool has_changed = false;
    for (size_t i = s->wishes.count; are_all && i-- > 0;) {
        if (find_wish(news, &s->wishes.v[i]) == NULL) {
            drop_wish(&s->wishes, i);
        }
    }
    /* An old cron job must not take back the files of a migration. Without an app, each
     * run gets its own files. */
    if (news->count > 0 && news->v[0].is_of_job) {
        bool has_app = false;
        for (size_t i = 0; i < s->wishes.count; i++) {
            has_app |= !s->wishes.v[i].is_of_job;
        }
        drop_wishes_of_job(&s->wishes, has_app ? news->v[0].version_ms : INT64_MAX);
    }
    for (size_t i = 0; i < news->count; i++) {
        has_changed |= note_wish(&s->wishes, &news->v[i]);
    }
    return has_changed;
}

/* ---- the choice ---- */

/* The labels of an app are one wish. A version that has only some of them right is an
 * older one, with a path that has since gone to another volume. */
static bool fulfils(const struct fld_wishes *wishes,
                    const struct mu_pairs *labels,
                    const struct fld_wish *w)
{
    bool does = mu_pairs_get(labels, w->label) != NULL;
    for (size_t i = 0; does && i < wishes->count; i++) {
        const struct fld_wish *other = &wishes->v[i];
        const char *hash = mu_pairs_get(labels, other->label);
        does = strcmp(other->app, w->app) != 0 || hash == NULL ||
               strcmp(hash, other->hash) == 0;
    }
    return does;
}

bool fld_is_wanted(const struct fld_wishes *wishes, const struct mu_pairs *labels)
{
    /* A label that the version lacks is about another volume of the app. */
    for (size_t i = 0; i < wishes->count; i++) {
        if (mu_pairs_get(labels, wishes->v[i].label) != NULL) {
            return fulfils(wishes, labels, &wishes->v[i]);
        }
    }
    return true;
}

/* Services that share a volume may disagree. Then the latest change wins. */
static bool is_better_version(const struct fld_wishes *wishes,
                              const struct mu_pairs *labels,
                              const struct mu_pairs *other)
{
    for (size_t i = 0; i < wishes->count; i++) {
        bool does = fulfils(wishes, labels, &wishes->v[i]);
        if (does != fulfils(wishes, other, &wishes->v[i])) {
            return does;
        }
    }
    return false;
}

struct fld_version *fld_choose(const struct fld_state *s,
                               const struct mu_pairs *preferred)
{
    struct fld_version *best = fld_find_version(s, preferred);
    const struct mu_pairs *labels = preferred;
    for (size_t i = 0; i < s->kept.count; i++) {
        if (is_better_version(&s->wishes, &s->kept.v[i].labels, labels)) {
            best = &s->kept.v[i];
            labels = &best->labels;
        }
    }
    return fld_is_wanted(&s->wishes, labels) ? best : NULL;
}
