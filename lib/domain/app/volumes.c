/* Volumes that outlive the tasks of an app: see <muster/app.h> and <muster/task.h>.
 *
 * If you add a member, add it to the functions that release, copy and compare a volume.
 * The unit test of apps changes each member in turn, so it finds a member that was
 * forgotten. */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "domain/app/app.h"
#include "domain/texts.h"

/* ---- persistent volumes ---- */

struct mu_persistent_volume *mu_app_add_disk(struct mu_app *a)
{
    a->disks = mu_xrealloc_array(a->disks, a->disk_count + 1, sizeof(*a->disks));
    struct mu_persistent_volume *added = &a->disks[a->disk_count++];
    *added = (struct mu_persistent_volume){0};
    return added;
}

struct mu_constraint *mu_persistent_volume_add_constraint(struct mu_persistent_volume *v)
{
    v->constraints = mu_xrealloc_array(v->constraints, v->constraint_count + 1,
                                       sizeof(*v->constraints));
    struct mu_constraint *added = &v->constraints[v->constraint_count++];
    *added = (struct mu_constraint){0};
    return added;
}

void mu_app_clear_disks(struct mu_app *a)
{
    for (size_t i = 0; i < a->disk_count; i++) {
        struct mu_persistent_volume *v = &a->disks[i];
        free(v->container_path);
        for (size_t k = 0; k < v->constraint_count; k++) {
            free(v->constraints[k].field);
            free(v->constraints[k].value);
        }
        free(v->constraints);
    }
    free(a->disks);
    a->disks = NULL;
    a->disk_count = 0;
}

void app_disks_copy(struct mu_app *dst, const struct mu_app *src)
{
    for (size_t i = 0; i < src->disk_count; i++) {
        const struct mu_persistent_volume *from = &src->disks[i];
        struct mu_persistent_volume *v = mu_app_add_disk(dst);
        v->container_path = mu_xstrdup(from->container_path);
        v->disk = from->disk;
        v->size_milli = from->size_milli;
        v->max_size_milli = from->max_size_milli;
        for (size_t k = 0; k < from->constraint_count; k++) {
            struct mu_constraint *c = mu_persistent_volume_add_constraint(v);
            c->field = mu_xstrdup(from->constraints[k].field);
            c->op = from->constraints[k].op;
            c->value = mu_xstrdup(from->constraints[k].value);
        }
    }
}

bool app_same_disk_choice(const struct mu_persistent_volume *x,
                          const struct mu_persistent_volume *y)
{
    bool same = x->disk == y->disk && x->max_size_milli == y->max_size_milli &&
                x->constraint_count == y->constraint_count;
    for (size_t i = 0; same && i < x->constraint_count; i++) {
        const struct mu_constraint *a = &x->constraints[i], *b = &y->constraints[i];
        same = a->op == b->op && texts_equal(a->field, b->field) &&
               texts_equal(a->value, b->value);
    }
    return same;
}

bool app_same_disks(const struct mu_app *a, const struct mu_app *b)
{
    bool same = a->disk_count == b->disk_count;
    for (size_t i = 0; same && i < a->disk_count; i++) {
        const struct mu_persistent_volume *x = &a->disks[i], *y = &b->disks[i];
        same = texts_equal(x->container_path, y->container_path) &&
               x->size_milli == y->size_milli && app_same_disk_choice(x, y);
    }
    return same;
}

/* ---- external volumes ---- */

struct mu_external_volume *mu_external_volumes_add(struct mu_external_volumes *v)
{
    MU_VEC_PUSH_ZERO(v);
    return &v->v[v->count - 1];
}

void mu_external_volumes_release(struct mu_external_volumes *v)
{
    for (size_t i = 0; i < v->count; i++) {
        free(v->v[i].container_path);
        free(v->v[i].name);
        free(v->v[i].provider);
        mu_pairs_release(&v->v[i].options);
    }
    MU_VEC_RELEASE(v);
}

void mu_external_volumes_copy(struct mu_external_volumes *dst,
                              const struct mu_external_volumes *src)
{
    struct mu_external_volumes copy = {0};
    for (size_t i = 0; i < src->count; i++) {
        const struct mu_external_volume *from = &src->v[i];
        struct mu_external_volume *v = mu_external_volumes_add(&copy);
        v->container_path = mu_xstrdup(from->container_path);
        v->read_only = from->read_only;
        v->name = mu_xstrdup(from->name);
        v->provider = mu_xstrdup(from->provider);
        mu_pairs_copy(&v->options, &from->options);
        v->size_milli = from->size_milli;
        v->is_shared = from->is_shared;
    }
    mu_external_volumes_release(dst);
    *dst = copy;
}

bool mu_external_volumes_equal(const struct mu_external_volumes *a,
                               const struct mu_external_volumes *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++) {
        const struct mu_external_volume *x = &a->v[i], *y = &b->v[i];
        same = texts_equal(x->container_path, y->container_path) &&
               x->read_only == y->read_only && texts_equal(x->name, y->name) &&
               texts_equal(x->provider, y->provider) &&
               mu_pairs_equal(&x->options, &y->options) &&
               x->size_milli == y->size_milli && x->is_shared == y->is_shared;
    }
    return same;
}

bool app_is_tied(const struct mu_app *a)
{
    bool tied = a->disk_count > 0 || a->never_twice;
    for (size_t i = 0; i < a->externals.count; i++) {
        tied = tied || !a->externals.v[i].is_shared;
    }
    return tied;
}
