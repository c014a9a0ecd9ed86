/* See moves.h. */
#include "apps/mounts/moves.h"

#include <sys/stat.h>

static bool has_hash(const struct vf_entry *e, const char *hash)
{
    return strcmp(e->hash, hash) == 0;
}

static bool has_same_rights(const struct vf_entry *a, const struct vf_entry *b)
{
    return ((a->mode ^ b->mode) & 0777) == 0 && a->uid == b->uid && a->gid == b->gid;
}

static void copy_rights(struct vf_entry *to, const struct vf_entry *from)
{
    to->mode = from->mode;
    to->uid = from->uid;
    to->gid = from->gid;
}

static bool changes_executable(const struct vf_entry *e, const struct vf_entry *sent)
{
    return sent != NULL && e->kind == VF_FILE &&
           ((sent->offset ^ e->mode) & S_IXUSR) != 0;
}

void moves_ask(struct merge *m)
{
    for (size_t i = 0, at = 0; i < m->target.count; i++) {
        const struct vf_entry *e = &m->target.v[i],
                              *sent = merge_find_next(&m->base, &at, e->path);
        if (sent != NULL && (!has_same_rights(e, sent) || changes_executable(e, sent))) {
            merge_ask(m, e->path);
        }
    }
}

/* Whether the project has changed the path's owner or mode, and no service has. */
static bool has_new_rights(const struct vf_entry *e,
                           const struct merge_step *step,
                           const struct moves_rules *rules)
{
    const struct vf_entry *sent = step->base, *v = step->found;
    if (sent == NULL || v == NULL || (sent->mode == 0 && !rules->is_read_only) ||
        e->kind == VF_LINK || v->kind != e->kind || has_same_rights(e, sent) ||
        has_same_rights(e, v)) {
        return false;
    }
    return (has_same_rights(v, sent) || rules->is_read_only) &&
           (rules->is_noise == NULL || !rules->is_noise(rules->arg, e, v));
}

static void plan_move(struct vf_entry *e,
                      const struct merge_step *step,
                      const struct moves_rules *rules,
                      struct merge_entries *out)
{
    const struct vf_entry *sent = step->base, *v = step->found != NULL ? step->found : e;
    const struct vf_entry *known = sent != NULL && sent->mode != 0 ? sent : e;
    bool has_new_mode = changes_executable(e, sent);
    bool gets_rights = has_new_rights(e, step, rules);
    bool is_there = has_hash(v, e->hash) && !has_hash(e, VF_ABSENT);
    if (step->outcome != MERGE_WRITE && !(is_there && (has_new_mode || gets_rights))) {
        /* The manifest keeps the rights that were sent, unless the new ones are there. */
        copy_rights(e, has_new_mode || has_same_rights(e, v) ? e : known);
        return;
    }
    struct vf_entry move = *e;
    vf_set_hash(move.was, has_hash(v, VF_BLOCKED) ? VF_ABSENT : v->hash);
    move.is_extra = move.is_tracked = move.is_listed = move.is_seed = move.is_fill =
        move.is_open = move.is_text = false;
    /* For a new mode or owner, no service must lose a file that it has open. */
    move.is_in_place |= is_there;
    if (v->kind == e->kind && !gets_rights) {
        /* The service may have taken the file over. */
        move.uid = v->uid;
        move.gid = v->gid;
        e->uid = known->uid;
        e->gid = known->gid;
    }
    MU_VEC_PUSH(out, move);
}

void moves_plan(struct merge *m,
                const struct moves_rules *rules,
                struct merge_entries *out)
{
    for (size_t i = 0; i < m->target.count; i++) {
        plan_move(&m->target.v[i], &m->steps[i], rules, out);
    }
}

/* One rename replaces a file or a link by another one. */
static bool needs_removal(const struct vf_entry *move)
{
    return strcmp(move->was, VF_ABSENT) != 0 && !has_hash(move, move->was) &&
           !(vf_is_content(move->was) && vf_is_content(move->hash));
}

void moves_list_orders(const struct merge_entries *moves, struct merge_entries *out)
{
    /* Backwards, so that a directory goes after its files. */
    for (size_t i = moves->count; i-- > 0;) {
        struct vf_entry removal = moves->v[i];
        removal.kind = VF_REMOVE;
        if (needs_removal(&moves->v[i])) {
            MU_VEC_PUSH(out, removal);
        }
    }
    for (size_t i = 0; i < moves->count; i++) {
        struct vf_entry e = moves->v[i];
        if (needs_removal(&e)) {
            vf_set_hash(e.was, VF_ABSENT);
        }
        e.mode |= e.kind == VF_DIRECTORY ? S_IRWXU : 0;
        if (!has_hash(&e, VF_ABSENT)) {
            MU_VEC_PUSH(out, e);
        }
    }
}
