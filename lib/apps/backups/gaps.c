/* See gaps.h. */
#include "apps/backups/gaps.h"

#include "apps/mounts/mounts.h"

#define IN_VOLUMES "container.volumes"
#define IN_PARAMETERS "container.docker.parameters"

static const char *const gap_reasons[] = {
    [PLUG_GAP_HOST_PATH] =
        "is not in the backup, because it is a path of the host. Use a "
        "persistent volume, or save the path in another way.",
    [PLUG_GAP_DOCKER_VOLUME] = "is not in the backup, because Docker keeps this volume. "
                               "Use a persistent volume, or save it in another way.",
    [PLUG_GAP_EXTERNAL] =
        "is not in the backup, because it is an external volume. Save it "
        "in its storage system.",
    [PLUG_GAP_OF_TASK] = "is not in the backup, and its data is lost with the task. To "
                         "keep it, use a persistent volume.",
    [PLUG_GAP_BESIDE_DUMP] =
        "is not in the backup, because the method 'command' saves only "
        "its 'path'. Let the command dump this data too, or use "
        "another method.",
    [PLUG_GAP_AROUND_DUMP] =
        "has only the dump at 'backup.path' in the backup. Its other "
        "files are not saved.",
    [PLUG_GAP_BORROWED] =
        "is not in the backup, because it belongs to another app. The app that owns it "
        "needs a 'backup' with the method 'freeze' or 'stop'.",
};

/* Does the relative path lead into the volume with this name? */
static bool leads_into(const char *path, const char *name)
{
    while (strncmp(path, "./", 2) == 0) {
        path += 2;
    }
    size_t len = strlen(name);
    return strncmp(path, name, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

static bool
find_volume_gap(const struct plug_mount *m, const char *dump, struct plug_gap *gap)
{
    gap->path = m->sandbox_path;
    if (m->is_borrowed) {
        gap->kind = PLUG_GAP_BORROWED;
        gap->list = "borrows";
        gap->lender = m->owner;
        return m->is_writable;
    }
    gap->kind = leads_into(dump, m->source) ? PLUG_GAP_AROUND_DUMP : PLUG_GAP_BESIDE_DUMP;
    return dump[0] != '\0' && strcmp(dump, m->source) != 0;
}

/* Return false if the backup lacks nothing of this mount. */
static bool find_gap(const struct plug_mount *m, const char *dump, struct plug_gap *gap)
{
    *gap = (struct plug_gap){.list = m->origin == PLUG_ORIGIN_PARAMETER ? IN_PARAMETERS
                                                                        : IN_VOLUMES,
                             .path = m->target[0] != '\0' ? m->target : m->text};
    switch (m->kind) {
    case PLUG_MOUNT_DATA:
        return find_volume_gap(m, dump, gap);
    case PLUG_MOUNT_EXTERNAL:
        gap->kind = PLUG_GAP_EXTERNAL;
        gap->path = m->sandbox_path;
        break;
    case PLUG_MOUNT_UNKNOWN:
    case PLUG_MOUNT_HOST_PATH:
        gap->kind = PLUG_GAP_HOST_PATH;
        break;
    case PLUG_MOUNT_ENGINE_VOLUME:
        gap->kind = PLUG_GAP_DOCKER_VOLUME;
        break;
    case PLUG_MOUNT_ANONYMOUS:
    case PLUG_MOUNT_SANDBOX:
        gap->kind = PLUG_GAP_OF_TASK;
        break;
    case PLUG_MOUNT_PROJECT_FILES:
    case PLUG_MOUNT_PIN:
    case PLUG_MOUNT_SYSTEM:
    case PLUG_MOUNT_SCRATCH:
        return false;
    }
    return m->is_writable;
}

void plug_gaps_each(const struct mu_app *app, const char *dump, plug_gap_cb cb, void *arg)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    struct mu_pairs told = {0}; /* a volume may be mounted at several paths */
    for (size_t i = 0; i < mounts.count; i++) {
        struct plug_gap gap;
        if (find_gap(&mounts.v[i], dump, &gap) && mu_pairs_get(&told, gap.path) == NULL) {
            mu_pairs_add(&told, gap.path, "");
            gap.why = gap_reasons[gap.kind];
            cb(arg, &gap);
        }
    }
    mu_pairs_release(&told);
}

bool plug_saves_whole_volumes(const struct mu_app *app)
{
    /* The JSON is compact, and a quote inside a user's text has a backslash before it. */
    return app != NULL && app->backup_json != NULL &&
           strstr(app->backup_json, "\"method\":\"command\"") == NULL;
}
