/* See descriptions.h.
 *
 * The tasks of an app all have the same name, so the master looks up a framework's models
 * by task name. The models of one name form a ring, because several versions of an app
 * may run. */
#include "master/machine/tasks/descriptions.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "domain/task_patch.h"

/* A framework may give one name to many tasks that are not similar. So compare a new task
 * only with the newest models. */
#define MODELS_TRIED 4

static const char *key_of(const struct mu_task_info *info)
{
    return info->name != NULL ? info->name : "";
}

static struct master_model *older_than(const struct master_model *model)
{
    return mu_list_entry(model->ring.next, struct master_model, ring);
}

/* Return a model that suits info, with the patch in *patch. NULL: there is none. */
static struct master_model *find_model(struct master_model *newest,
                                       const struct mu_task_info *info,
                                       struct mu_buf *patch)
{
    struct master_model *model = newest;
    for (int i = 0; model != NULL && i < MODELS_TRIED; i++) {
        if (task_patch_find(model->info, info, patch)) {
            return model;
        }
        mu_buf_clear(patch);
        model = older_than(model) != newest ? older_than(model) : NULL;
    }
    return NULL;
}

static struct master_model *add_model(struct master_framework *f,
                                      const struct mu_task_info *info)
{
    struct master_model *model = MU_NEW(struct master_model);
    model->info = mu_task_info_ref(info);
    mu_list_init(&model->ring);
    struct master_model *older = mu_map_put(&f->models, key_of(info), model);
    if (older != NULL) {
        mu_list_insert_before(&older->ring, &model->ring);
    }
    return model;
}

static void remove_model(struct master_framework *f, struct master_model *model)
{
    const char *key = key_of(model->info);
    if (!mu_list_linked(&model->ring)) {
        (void)mu_map_remove(&f->models, key);
    } else if (mu_map_get(&f->models, key) == model) {
        (void)mu_map_put(&f->models, key, older_than(model));
    }
    mu_list_remove(&model->ring);
    mu_task_info_unref(model->info);
    free(model);
}

struct master_task *master_task_allocate(struct master_framework *f,
                                         const struct mu_task_info *info)
{
    MU_AUTO_BUF(patch, TASK_PATCH_MAX);
    struct master_model *model =
        find_model(mu_map_get(&f->models, key_of(info)), info, &patch);
    struct master_task *t = mu_xcalloc(1, sizeof(*t) + patch.len);
    t->framework = f;
    t->has_patch = model != NULL;
    t->model = model != NULL ? model : add_model(f, info);
    t->model->users++;
    memcpy(t->patch, mu_buf_str(&patch), patch.len);
    return t;
}

void master_task_free(struct master_task *t)
{
    t->model->users--;
    if (t->model->users == 0) {
        remove_model(t->framework, t->model);
    }
    free(t->rare);
    free(t);
}

const struct mu_task_info *master_task_describe(const struct master_task *t)
{
    return t->has_patch ? task_patch_apply(t->model->info, t->id, t->patch)
                        : mu_task_info_ref(t->model->info);
}

struct mu_resources master_task_resources(const struct master_task *t)
{
    return task_patch_resources(t->model->info, t->id, t->has_patch ? t->patch : NULL);
}

const struct mu_checks *master_task_checks(const struct master_task *t,
                                           const struct mu_task_info *info)
{
    return master_task_rare(t)->checks != NULL ? t->rare->checks : &info->checks;
}

struct mu_task_id master_task_id(const struct master_task *t)
{
    struct mu_task_id id = {0};
    memcpy(id.s, t->id, strlen(t->id)); /* it came from such a struct, so it fits */
    return id;
}
