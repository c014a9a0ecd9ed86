/* See ahead_info.h. */
#include "machine/tasks/ahead_info.h"

#include <string.h>

#include "apps/task_files.h"
#include "base/alloc.h"
#include "base/hash.h"
#include "containers/images/ids.h"
#include "domain/texts.h"
#include "launch/task_info.h"
#include "machine/apps/apps.h"
#include "machine/tasks/containers.h"

/* An app, or one container of a pod. All members are borrowed. */
struct fetched_part {
    struct plug_image image;
    const char *user;
    uint32_t type;
    const struct mu_uris *uris;
    uint64_t grace_ms;
};

static struct fetched_part part_at(const struct mu_app *def, size_t i)
{
    if (def->pod == NULL) {
        return (struct fetched_part){.image = plug_image_at(def, i),
                                     .user = def->user,
                                     .type = def->container_type,
                                     .uris = &def->fetch,
                                     .grace_ms = def->kill_grace_ms};
    }
    const struct mu_pod_container *c = &def->pod->containers[i];
    return (struct fetched_part){.image = plug_image_at(def, i),
                                 .user = c->command.user != NULL ? c->command.user
                                                                 : def->user,
                                 .type = MU_CONTAINER_MESOS,
                                 .uris = &c->command.uris,
                                 .grace_ms = c->kill_grace_ms};
}

static bool uses_image_of(const struct mu_app *def, const struct fetched_part *part)
{
    for (size_t i = 0; def != NULL && i < plug_image_count(def); i++) {
        const struct fetched_part own = part_at(def, i);
        /* Each containerizer has its own store of images. */
        if (own.type == part->type && texts_equal(own.image.name, part->image.name) &&
            texts_equal(own.image.digest, part->image.digest)) {
            return true;
        }
    }
    return false;
}

bool ahead_info_is_needed(const struct mu_app *old, const struct mu_app *def)
{
    for (size_t i = 0; i < def->files.count; i++) {
        const struct mu_task_file *f = &def->files.v[i];
        /* An agent prepares only tasks that have an image. */
        if (f->kind == MU_FILE_BLOB && plug_image_at(def, 0).name != NULL &&
            (old == NULL || !plug_files_have_blob(&old->files, f->source))) {
            return true;
        }
    }
    for (size_t i = 0; i < plug_image_count(def); i++) {
        const struct fetched_part part = part_at(def, i);
        if (part.uris->count > 0 ||
            (part.image.name != NULL &&
             (plug_image_is_forced(&part.image) || !uses_image_of(old, &part)))) {
            return true;
        }
    }
    return false;
}

void ahead_info_id(const struct mu_app *def, const char *old_id, struct mu_task_id *out)
{
    struct mu_uuid uuid;
    mu_uuid_make_time(def->last_config_ms, 0, mu_hash64(0, old_id, strlen(old_id)),
                      &uuid);
    app_task_id_make(def, &uuid, out);
}

/* NULL: the image has no pullConfig. */
static const char *pull_source(const struct mu_app *def, const char *part)
{
    const char *name = mu_pairs_get(&def->pull_secrets, part);
    const char *source = name != NULL ? mu_pairs_get(&def->secrets, name) : NULL;
    return source != NULL ? source + strspn(source, "/") : NULL;
}

bool ahead_info_needs_stored_secret(const struct mu_app *def)
{
    for (size_t i = 0; i < plug_image_count(def); i++) {
        const char *source = pull_source(def, plug_image_at(def, i).part);
        if (source != NULL && mu_pairs_get(&def->secret_versions, source) != NULL) {
            return true;
        }
    }
    return false;
}

static void add_pull_config(const struct mu_app *def,
                            const struct fetched_part *part,
                            struct mu_task_info *t)
{
    const char *source = pull_source(def, part->image.part);
    if (source == NULL) {
        return;
    }
    (void)mu_files_add(&t->files, MU_FILE_PULL_CONFIG, NULL, source);
    const char *version = mu_pairs_get(&def->secret_versions, source);
    if (version != NULL) {
        mu_pairs_add(&t->secret_versions, source, version);
    }
}

static void add_fetched_part(const struct task_place *place,
                             size_t i,
                             bool with_blobs,
                             const char *earlier,
                             struct mu_msg *m)
{
    const struct mu_app *def = place->app;
    const struct fetched_part part = part_at(def, i);
    if (part.image.name == NULL && part.uris->count == 0) {
        return;
    }
    struct mu_task_info *t = mu_task_info_create();
    t->id = place->task_id;
    if (def->pod != NULL) {
        container_task_id(place->task_id.s, part.image.part, &t->id);
    }
    t->framework_id = place->framework_id;
    t->agent_id = place->agent_id;
    t->name = app_id_hostname(def->id);
    t->command.user = mu_xstrdup(part.user != NULL ? part.user : place->default_user);
    mu_uris_copy(&t->command.uris, part.uris);
    /* The agent gives the downloads only to a task with this variable. */
    mu_pairs_add(&t->command.env, "MARATHON_APP_ID", def->id);
    if (part.image.name != NULL) {
        t->container.type = part.type;
        t->container.network = MU_NETWORK_HOST;
        t->container.image = plug_image_task_name(&part.image);
        t->container.force_pull = plug_image_is_forced(&part.image);
        add_pull_config(def, &part, t);
    }
    if (earlier != NULL) {
        mu_pairs_add(&t->labels, PLUG_LABEL_EARLIER_IMAGE, earlier);
    }
    for (size_t k = 0; with_blobs && k < def->files.count; k++) {
        const struct mu_task_file *f = &def->files.v[k];
        if (f->kind == MU_FILE_BLOB) {
            (void)mu_files_add(&t->files, f->kind, f->path, f->source);
        }
    }
    mu_msg_add_task(m, t);
    mu_task_info_unref(t);
}

void ahead_info_add_part(const struct task_place *place, size_t i, struct mu_msg *m)
{
    add_fetched_part(place, i, false, NULL, m);
}

void ahead_info_add(const struct task_place *place, const char *earlier, struct mu_msg *m)
{
    for (size_t i = 0; i < plug_image_count(place->app); i++) {
        add_fetched_part(place, i, true, earlier, m);
    }
}

uint64_t ahead_info_grace_ms(const struct mu_app *def)
{
    uint64_t longest_ms = 0;
    for (size_t i = 0; i < plug_image_count(def); i++) {
        uint64_t ms = part_at(def, i).grace_ms;
        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    return longest_ms;
}
