/* See marks.h. */
#include "machine/commands/marks.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "base/vec.h"
#include "machine/commands/group_limits.h"
#include "machine/commands/proposal.h"
#include "machine/commands/role_check.h"
#include "machine/commands/tree_check.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/deployments.h"
#include "machine/machine.h"
#include "machine/store/records.h"

#define CALLBACKS_MAX 100u /* limited, because every event is sent to each of them */

static struct mu_omap *table_of(struct scheduler *s, uint32_t kind)
{
    return kind == MARK_GROUP ? &s->groups : &s->callbacks;
}

static void
put(struct scheduler *s, uint32_t kind, const char *name, struct sched_mark value)
{
    struct sched_mark *mark = mu_xmemdup(&value, sizeof(value));
    /* mu_omap_put() returns the replaced value, or NULL. */
    free(mu_omap_put(table_of(s, kind), name, mark));
}

void marks_load(struct scheduler *s, const struct scheduler_mark_record *r)
{
    put(s, r->kind, r->name,
        (struct sched_mark){r->version_ms, r->enforces_role, r->quota});
}

static void clear(struct mu_omap *table)
{
    mu_omap_foreach (e, table) {
        free(e->value);
    }
    mu_omap_release(table);
}

void marks_clear(struct scheduler *s)
{
    clear(&s->groups);
    clear(&s->callbacks);
}

/* ---- proposals ---- */

static void change(struct proposal *p, uint32_t kind, const char *name, bool remove)
{
    struct mark_change m = {.kind = kind, .remove = remove, .name = mu_xstrdup(name)};
    /* A callback is not part of a deployment, so it has no version. */
    m.version_ms = p->deployment != NULL ? p->deployment->version_ms : 0;
    MU_VEC_PUSH(&p->marks, m);
}

/* The work on the groups of one command, which may name thousands of them. Only the keys
 * of the maps matter. */
struct groups {
    const struct scheduler *s;
    struct proposal *p;
    struct mu_map changed; /* the marks that the command adds or removes */
    struct mu_map gone;    /* the groups that the command deletes */
};

static struct group_amounts quota_of(const struct scheduler *s, const char *group)
{
    const struct sched_mark *mark = mu_omap_get(&s->groups, group);
    return mark != NULL ? mark->quota : (struct group_amounts){0};
}

static void change_group(struct groups *g, const char *id, bool remove)
{
    if (mu_map_put(&g->changed, id, g) != NULL) {
        return;
    }
    /* A quota outlives the group's apps. Otherwise deleting them would lift it. */
    struct group_amounts quota = quota_of(g->s, id);
    change(g->p, MARK_GROUP, id, remove && !group_quota_is_set(&quota));
    g->p->marks.v[g->p->marks.count - 1].quota = quota;
}

/* Remove the marks of the group and of all groups below it. */
static void remove_within(struct groups *g, const char *group)
{
    if (mu_omap_get(&g->s->groups, group) != NULL) {
        change_group(g, group, true);
    }
    mu_auto_free char *prefix = mu_xasprintf("%s/", strcmp(group, "/") == 0 ? "" : group);
    size_t len = strlen(prefix);
    for (const struct mu_omap_entry *e = mu_omap_lower_bound(&g->s->groups, prefix);
         e != NULL && strncmp(e->key, prefix, len) == 0; e = e->next) {
        change_group(g, e->key, true);
    }
}

/* Return true if the group, or a group above it, will be an app after the command. */
static bool
is_taken_by_app(const struct scheduler *s, const struct proposal *p, const char *group)
{
    const struct deployment *d = p->deployment;
    return changes_result(d->changes, d->change_count, &s->tree, group) != NULL ||
           tree_is_below_app(s, d->changes, d->change_count, group);
}

static void add_group(struct groups *g, const char *id, struct outcome *o)
{
    if (is_taken_by_app(g->s, g->p, id)) {
        o->path = "/id";
        o->refuses_tree = true;
        o->status = mu_fail(&o->err, MU_E_INVALID, TREE_CLASH_TEXT);
    } else if (mu_omap_get(&g->s->groups, id) == NULL) {
        change_group(g, id, false);
    }
}

/* Return true if the command deletes the group, or a group above it. */
static bool is_gone(const struct groups *g, const char *group)
{
    bool is = mu_map_get(&g->gone, "/") != NULL;
    for (size_t len = 0; !is && group[len] != '\0';) {
        len += 1 + strcspn(group + len + 1, "/");
        is = mu_map_get_len(&g->gone, group, len) != NULL;
    }
    return is;
}

/* As in Marathon, a group stays when its last app or group is deleted. So add a mark for
 * the parent group of id. */
static void keep_parent(struct groups *g, const char *id, struct outcome *o)
{
    mu_auto_free char *parent = mu_xstrdup(id);
    char *slash = strrchr(parent, '/');
    if (slash == NULL || slash == parent) {
        return; /* the root always exists */
    }
    *slash = '\0';
    /* The command may also delete the parent, or replace the parent with an app. */
    if (!is_gone(g, parent) && !is_taken_by_app(g->s, g->p, parent)) {
        add_group(g, parent, o);
    }
}

/* Store the enforceRole of a top-level group, if the command changes it. */
static void set_enforcement(struct groups *g, const char *group, struct outcome *o)
{
    const struct sched_mark *mark = mu_omap_get(&g->s->groups, group);
    bool enforces = role_will_be_enforced(g->s, g->p, group);
    if (o->status != 0 || enforces == (mark != NULL && mark->enforces_role) ||
        mu_map_get(&g->changed, group) != NULL) {
        return;
    }
    const struct deployment *d = g->p->deployment;
    bool exists = role_group_exists(g->s, group);
    size_t len = strlen(group);
    o->status = enforces ? role_check_group(g->s, group, o) : 0;
    for (size_t i = 0; exists && i < d->change_count && o->status == 0; i++) {
        const char *id = d->changes[i].app_id;
        if (strncmp(id, group, len) == 0 && id[len] == '/') {
            o->path = "/enforceRole";
            o->status = mu_fail(&o->err, MU_E_INVALID,
                                "enforceRole cannot be modified in a request that adds, "
                                "removes or modifies services; change it first, with "
                                "PATCH /v2/groups%.100s",
                                group);
        }
    }
    if (o->status == 0 && is_taken_by_app(g->s, g->p, group)) {
        add_group(g, group, o); /* which refuses */
    } else if (o->status == 0) {
        change_group(g, group, false);
        g->p->marks.v[g->p->marks.count - 1].enforces_role = enforces;
    }
}

/* With --new_group_enforce_role, the first app or group in a top-level group gives that
 * group enforceRole. */
static void enforce_in_new(struct groups *g, const char *id, struct outcome *o)
{
    mu_auto_free char *top = mu_xstrndup(id, 1 + strcspn(id + 1, "/"));
    if (!role_group_exists(g->s, top)) {
        set_enforcement(g, top, o);
    }
}

static void propose_enforcement(struct groups *g, struct outcome *o)
{
    const struct queued_command *c = g->p->command;
    const struct mu_strings *const named[] = {&c->enforcing_groups, &c->lenient_groups};
    for (size_t i = 0; i < MU_COUNT_OF(named); i++) {
        for (size_t k = 0; k < named[i]->count; k++) {
            set_enforcement(g, named[i]->v[k], o);
        }
    }
    if (!g->s->cfg.new_groups_enforce_role) {
        return;
    }
    for (size_t i = 0; i < c->groups.count; i++) {
        enforce_in_new(g, c->groups.v[i], o);
    }
    for (size_t i = 0; i < c->apps.count; i++) {
        if (strchr(c->apps.v[i]->id + 1, '/') != NULL) {
            enforce_in_new(g, c->apps.v[i]->id, o);
        }
    }
}

static void replace_empty_group(struct groups *g, const char *app_id, struct outcome *o)
{
    struct group_amounts quota = quota_of(g->s, app_id);
    if (group_quota_is_set(&quota)) {
        o->path = "/id";
        o->status = mu_fail(
            &o->err, MU_E_INVALID,
            "%.100s is a group with a quota. Create the app inside that group.", app_id);
    } else {
        remove_within(g, app_id);
    }
}

static void
propose_groups(const struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct queued_command *c = p->command;
    struct groups g = {.s = s, .p = p};
    /* This comes first, because only the first change of a mark counts. */
    if (c->type == MU_CMD_APPS_PUT) {
        propose_enforcement(&g, o);
    }
    for (size_t i = 0; i < c->gone_groups.count; i++) {
        mu_map_put(&g.gone, c->gone_groups.v[i], &g);
    }
    for (size_t i = 0; i < c->gone_groups.count; i++) {
        remove_within(&g, c->gone_groups.v[i]);
        keep_parent(&g, c->gone_groups.v[i], o);
    }
    for (size_t i = 0; i < c->groups.count && o->status == 0; i++) {
        add_group(&g, c->groups.v[i], o);
    }
    /* When a deployment is undone, the groups that it created disappear with their
     * apps. */
    bool keeps = c->type != MU_CMD_DEPLOYMENT_STOP;
    for (size_t i = 0; i < p->deployment->change_count && o->status == 0; i++) {
        const struct scheduler_change *ch = &p->deployment->changes[i];
        if (ch->to == NULL && keeps) {
            keep_parent(&g, ch->app_id, o);
        } else if (ch->from == NULL) {
            replace_empty_group(&g, ch->app_id, o);
        }
    }
    mu_map_release(&g.changed);
    mu_map_release(&g.gone);
}

static void
propose_callback(const struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const char *url = p->command->ids.count > 0 ? p->command->ids.v[0] : "";
    bool is_there = mu_omap_get(&s->callbacks, url) != NULL;
    bool adds = p->command->type == MU_CMD_CALLBACK_ADD;
    if (adds && !is_there && s->callbacks.count >= CALLBACKS_MAX) {
        o->status = mu_fail(
            &o->err, MU_E_LIMIT,
            "the limit of %u callbacks is reached; remove one before you add another",
            CALLBACKS_MAX);
    } else if (adds != is_there) {
        change(p, MARK_CALLBACK, url, !adds);
    }
}

/* An empty amount in the command keeps that limit as it is. */
static int propose_quota(const struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct mu_strings *ids = &p->command->ids;
    const char *group = ids->count == 1 + GROUP_QUOTA_KINDS ? ids->v[0] : "";
    if (group[0] != '/' || group[1] == '\0' || strchr(group + 1, '/') != NULL) {
        return mu_fail(&o->err, MU_E_INVALID, "Only a top-level group can have a quota.");
    }
    if (mu_omap_get(&s->tree, group) != NULL) {
        return mu_fail(&o->err, MU_E_CONFLICT,
                       "%.100s is an app. Only a group can have a quota.", group);
    }
    struct mark_change m = {.kind = MARK_GROUP,
                            .enforces_role = role_will_be_enforced(s, p, group),
                            .quota = quota_of(s, group)};
    bool had_quota = group_quota_is_set(&m.quota);
    for (size_t i = 0; i < GROUP_QUOTA_KINDS; i++) {
        if (ids->v[1 + i][0] != '\0' &&
            mu_parse_i64(ids->v[1 + i], &m.quota.milli[i], &o->err) < 0) {
            return MU_E_INVALID;
        }
    }
    if (!had_quota && !group_quota_is_set(&m.quota)) {
        return mu_fail(&o->err, MU_E_NOT_FOUND, "%.100s has no quota.", group);
    }
    m.name = mu_xstrdup(group);
    const struct sched_mark *old = mu_omap_get(&s->groups, group);
    m.version_ms = old != NULL ? old->version_ms : s->now.wall_ms;
    MU_VEC_PUSH(&p->marks, m);
    return 0;
}

void marks_propose(const struct scheduler *s, struct proposal *p, struct outcome *o)
{
    uint32_t type = p->command->type;
    if (type == MU_CMD_CALLBACK_ADD || type == MU_CMD_CALLBACK_REMOVE) {
        propose_callback(s, p, o);
    } else if (type == MU_CMD_QUOTA_SET) {
        o->status = propose_quota(s, p, o);
    } else if (p->changes_tree) {
        propose_groups(s, p, o);
    }
}

void marks_record(const struct proposal *p, struct record_list *out)
{
    for (size_t i = 0; i < p->marks.count; i++) {
        const struct mark_change *m = &p->marks.v[i];
        struct scheduler_record r = {.kind = SCHED_REC_MARK,
                                     .remove = m->remove,
                                     .mark = MU_NEW(struct scheduler_mark_record)};
        r.mark->kind = m->kind;
        r.mark->name = mu_xstrdup(m->name);
        r.mark->enforces_role = m->enforces_role;
        r.mark->quota = m->quota;
        r.mark->version_ms = m->version_ms;
        MU_VEC_PUSH(out, r);
    }
}

void marks_apply(struct scheduler *s, const struct proposal *p)
{
    for (size_t i = 0; i < p->marks.count; i++) {
        const struct mark_change *m = &p->marks.v[i];
        /* The maps do not free their values. */
        if (m->remove) {
            free(mu_omap_remove(table_of(s, m->kind), m->name));
        } else {
            put(s, m->kind, m->name,
                (struct sched_mark){m->version_ms, m->enforces_role, m->quota});
        }
    }
}

void marks_release(struct proposal *p)
{
    for (size_t i = 0; i < p->marks.count; i++) {
        free(p->marks.v[i].name);
    }
    MU_VEC_RELEASE(&p->marks);
}

/* ---- rows ---- */

int marks_query(const struct scheduler *s, uint32_t type, mu_row_cb cb, void *arg)
{
    const struct mu_omap *table = type == MU_Q_GROUPS ? &s->groups : &s->callbacks;
    mu_omap_foreach (e, table) {
        const struct sched_mark *mark = e->value;
        struct mu_group_row group = {.id = e->key,
                                     .version_ms = mark->version_ms,
                                     .enforces_role = mark->enforces_role};
        if (group_quota_is_set(&mark->quota)) {
            struct group_amounts reserved = group_limits_reserved(s, e->key);
            memcpy(group.quota_milli, mark->quota.milli, sizeof(group.quota_milli));
            memcpy(group.reserved_milli, reserved.milli, sizeof(group.reserved_milli));
        }
        const struct mu_callback_row callback = {.url = e->key};
        cb(arg, type == MU_Q_GROUPS ? (const void *)&group : (const void *)&callback);
    }
    return (int)table->count;
}
