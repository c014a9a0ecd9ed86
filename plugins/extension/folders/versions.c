/* See versions.h. */
#include "versions.h"

#include "interfaces/folders.h"
#include "kit/texts.h"

static struct fld_wish
make_wish(const char *app, const char *label, const char *hash, int64_t version_ms)
{
    return (struct fld_wish){mu_xstrdup(app), mu_xstrdup(label), mu_xstrdup(hash),
                             version_ms,      version_ms,        false};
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
                    int64_t version_ms)
{
    for (size_t i = 0; i < labels->count; i++) {
        if (plug_is_files_label(&labels->v[i])) {
            MU_VEC_PUSH(all,
                        make_wish(app, labels->v[i].key, labels->v[i].value, version_ms));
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

void fld_stage_release(struct fld_stage *stage)
{
    mu_pairs_release(&stage->labels);
    mu_pairs_release(&stage->before);
    fld_wishes_release(&stage->awaited);
    free(stage->base);
    *stage = (struct fld_stage){0};
}

void fld_state_release(struct fld_state *s)
{
    fld_stage_release(&s->stage);
    for (size_t i = 0; i < s->kept.count; i++) {
        mu_pairs_release(&s->kept.v[i].labels);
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

int fld_find_version(const struct fld_state *s, const struct mu_pairs *labels)
{
    for (size_t i = 0; i < s->kept.count; i++) {
        if (fld_same_labels(&s->kept.v[i].labels, labels)) {
            return (int)i;
        }
    }
    return FLD_NOT_KEPT;
}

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

static bool note_wish(struct fld_wishes *all, const struct fld_wish *w)
{
    struct fld_wish *known = find_wish(all, w);
    /* An old instance that starts again during a release must not take the files back. */
    if (known != NULL && known->version_ms >= w->version_ms) {
        return false;
    }
    /* Neither may a scaling or a restart, if another service has chosen other files. */
    if (known != NULL && !known->is_overtaken && strcmp(known->hash, w->hash) == 0) {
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
    MU_VEC_INSERT(all, at, make_wish(w->app, w->label, w->hash, w->version_ms));
    return true;
}

bool fld_note_wishes(struct fld_state *s, const struct fld_wishes *news, bool are_all)
{
    bool has_changed = false;
    for (size_t i = s->wishes.count; are_all && i-- > 0;) {
        if (find_wish(news, &s->wishes.v[i]) == NULL) {
            drop_wish(&s->wishes, i);
        }
    }
    for (size_t i = 0; i < news->count; i++) {
        has_changed |= note_wish(&s->wishes, &news->v[i]);
    }
    return has_changed;
}

bool fld_commits_stage(const struct fld_state *s, const struct fld_wishes *committed)
{
    for (size_t i = 0; i < committed->count; i++) {
        const struct fld_wish *w = &committed->v[i];
        const struct fld_wish *awaited = find_wish(&s->stage.awaited, w);
        const struct fld_wish *known = find_wish(&s->wishes, w);
        /* An instance of an earlier version may name the same files. */
        bool is_outdated = known != NULL && known->version_ms > w->version_ms;
        if (awaited != NULL && !is_outdated && strcmp(awaited->hash, w->hash) == 0) {
            return true;
        }
    }
    return false;
}

void fld_overtake_wishes(struct fld_state *s)
{
    for (size_t i = 0; i < s->wishes.count; i++) {
        struct fld_wish *known = &s->wishes.v[i];
        known->is_overtaken |= find_wish(&s->stage.awaited, known) != NULL;
    }
}

static const char *
hash_in(const struct fld_state *s, int version, const struct fld_wish *w)
{
    return mu_pairs_get(version == FLD_CURRENT ? &s->current : &s->kept.v[version].labels,
                        w->label);
}

static bool fulfils(const struct fld_state *s, int version, const struct fld_wish *w)
{
    return plug_same_text(hash_in(s, version, w), w->hash);
}

/* Services that share a folder may disagree. Then the latest change wins. */
static bool is_better_version(const struct fld_state *s, int version, int other)
{
    for (size_t i = 0; i < s->wishes.count; i++) {
        bool does = fulfils(s, version, &s->wishes.v[i]);
        if (does != fulfils(s, other, &s->wishes.v[i])) {
            return does;
        }
    }
    return false;
}

int fld_choose(const struct fld_state *s)
{
    int best = FLD_CURRENT;
    for (int i = 0; i < (int)s->kept.count; i++) {
        best = is_better_version(s, i, best) ? i : best;
    }
    /* A label that neither version has is about another volume of the app. */
    for (size_t i = 0; i < s->wishes.count; i++) {
        const struct fld_wish *w = &s->wishes.v[i];
        if (hash_in(s, best, w) != NULL || hash_in(s, FLD_CURRENT, w) != NULL) {
            return fulfils(s, best, w) ? best : FLD_NOT_KEPT;
        }
    }
    return best;
}
