/* See stranded.h. The paths of sandboxes are relative to the work_dir, because the
 * work_dir may have been moved. The file has two lines for each directory: its path, and
 * the path of the volume that should have the data. */
#include "agent/driver/migration/stranded.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/disk/volumes.h"
#include "agent/driver/mounts/paths.h"
#include "agent/driver/mounts/plan.h"
#include "base/alloc.h"
#include "base/map.h"
#include "domain/reservation.h"
#include "system/file.h"

#define FILE_MAX (64u << 20)
/* A volume's id begins with at most this many bytes of the app's id. */
#define APP_KEY_MAX 120u
enum { DEPTH_MAX = 32 };

struct stranded {
    const struct mu_host *host;
    char *work_dir;
    struct mu_map suspects; /* directory -> the path of its volume */
    /* Only until the survey. */
    struct mu_map apps;      /* app -> struct mu_map: container path -> volume's path */
    struct mu_map sandboxes; /* of forgotten tasks -> this struct */
};

static void put_text(struct mu_map *m, const char *key, const char *text)
{
    /* A line break would tear the file apart. */
    if (strchr(key, '\n') == NULL && strchr(text, '\n') == NULL) {
        free(mu_map_put(m, key, mu_xstrdup(text)));
    }
}

static void release_texts(struct mu_map *m)
{
    mu_map_foreach (e, m) {
        free(e->value);
    }
    mu_map_release(m);
}

/* The part of a sandbox's path from "slaves/" on, or NULL. */
static const char *own_part(const char *sandbox)
{
    const char *end = sandbox != NULL ? strstr(sandbox, "/frameworks/") : NULL;
    const char *found = NULL;
    for (; end != NULL && found == NULL; end = strstr(end + 1, "/frameworks/")) {
        const char *id = memrchr(sandbox, '/', (size_t)(end - sandbox));
        size_t len = strlen("slaves");
        if (id != NULL && (size_t)(id - sandbox) >= len &&
            memcmp(id - len, "slaves", len) == 0) {
            found = id - len;
        }
    }
    return found;
}

/* ---- the journal ---- */

/* The app of a task, as it begins the ids of its volumes. The caller frees it. */
static char *app_of(const char *task_id)
{
    /* Marathon's ids have the form APP.instance-UUID._app.N since version 1.8. */
    const char *instance = strstr(task_id, ".instance-");
    const char *end = instance != NULL ? instance : strrchr(task_id, '.');
    size_t len = end != NULL ? (size_t)(end - task_id) : strlen(task_id);
    return mu_xstrndup(task_id, len < APP_KEY_MAX ? len : APP_KEY_MAX);
}

static void
note_app(struct stranded *s, const char *app, const char *inside, const char *volume)
{
    struct mu_map *volumes = mu_map_get(&s->apps, app);
    if (volumes == NULL) {
        volumes = MU_NEW(struct mu_map);
        (void)mu_map_put(&s->apps, app, volumes);
    }
    /* Several instances of the app may have a volume on this host. Only a person knows
     * which of them a forgotten task belonged to, so name them all. */
    const char *known = mu_map_get(volumes, inside);
    if (known == NULL || strstr(known, volume) == NULL) {
        mu_auto_free char *all =
            known == NULL ? mu_xstrdup(volume) : mu_xasprintf("%s or %s", known, volume);
        put_text(volumes, inside, all);
    }
}

static void
suspect(struct stranded *s, const char *sandbox, const char *inside, const char *volume)
{
    mu_auto_free char *dir = mu_xasprintf("%s/%s", sandbox, inside);
    if (mu_map_get(&s->suspects, dir) == NULL && strstr(inside, "..") == NULL) {
        put_text(&s->suspects, dir, volume);
    }
}

static void note_volumes(struct stranded *s,
                         const struct mu_volumes *volumes,
                         const char *sandbox,
                         const char *app)
{
    for (size_t i = 0; i < volumes->count; i++) {
        const struct mu_volume *v = &volumes->v[i];
        mu_auto_free char *inside = mount_path_clean(v->container_path);
        if (v->host_path != NULL && v->host_path[0] == '/' && !v->read_only &&
            inside[0] != '/' && inside[0] != '\0') {
            suspect(s, sandbox, inside, v->host_path);
            note_app(s, app, inside, v->host_path);
        }
    }
}

static void
note_task(struct stranded *s, const struct mu_task_info *t, const char *sandbox)
{
    const struct mu_volumes *volumes = &t->container.volumes;
    bool has_relative = false;
    for (size_t i = 0; i < volumes->count; i++) {
        const char *host = volumes->v[i].host_path;
        has_relative = has_relative || host == NULL || host[0] != '/';
    }
    if (!has_relative) {
        return;
    }
    mu_auto_free char *app = app_of(t->id.s);
    mu_auto_free char *shared = mount_group_sandbox(t, sandbox);
    note_volumes(s, volumes, sandbox, app);
    if (shared != NULL) {
        note_volumes(s, &t->executor->container.volumes, shared, app);
    }
}

/* The id of an app's persistent volume has the form APP#PATH#UUID. */
static void note_persistent(struct stranded *s, const struct mu_resources *made)
{
    for (size_t i = 0; i < made->count; i++) {
        struct resource_details d;
        if (!reservation_is_volume(made->v[i].role) ||
            resource_details_parse(made->v[i].role, &d, NULL) < 0) {
            continue;
        }
        size_t len = strcspn(d.volume_id, "#");
        mu_auto_free char *app =
            mu_xstrndup(d.volume_id, len < APP_KEY_MAX ? len : APP_KEY_MAX);
        struct mu_strings path = {0};
        volumes_directories(s->work_dir,
                            &(struct mu_resources){.v = &made->v[i], .count = 1}, &path);
        note_app(s, app, d.container_path, path.v[0]);
        mu_strings_release(&path);
        resource_details_release(&d);
    }
}

void stranded_note(struct stranded *s, const struct agent_record *r)
{
    const char *sandbox = own_part(r->sandbox);
    if (r->type == AGENT_REC_TASK && r->task != NULL && sandbox != NULL) {
        note_task(s, r->task, sandbox);
    } else if (r->type == AGENT_REC_FORGET && sandbox != NULL) {
        (void)mu_map_put(&s->sandboxes, sandbox, s);
    } else if (r->type == AGENT_REC_OPERATION) {
        note_persistent(s, &r->made);
    }
}

/* The journal has only the path of a forgotten task's sandbox. The path names the task,
 * and so its app. */
static void suspect_forgotten(struct stranded *s, const char *sandbox)
{
    const char *id = strstr(sandbox, "/executors/");
    if (id == NULL) {
        return;
    }
    id += strlen("/executors/");
    mu_auto_free char *task = mu_xstrndup(id, strcspn(id, "/"));
    /* The executor of a pod is called instance-POD.UUID. */
    const char *name =
        strncmp(task, "instance-", strlen("instance-")) == 0 && strchr(task, '.') != NULL
            ? task + strlen("instance-")
            : NULL;
    const char *const ids[] = {task, name};
    for (size_t i = 0; i < 2 && ids[i] != NULL; i++) {
        mu_auto_free char *app = app_of(ids[i]);
        const struct mu_map *volumes = mu_map_get(&s->apps, app);
        for (struct mu_map_entry *e = volumes != NULL ? volumes->first : NULL; e != NULL;
             e = e->next) {
            suspect(s, sandbox, e->key, e->value);
        }
    }
}

/* ---- the disk ---- */

/* Returns whether the directory has anything but directories in it, at any depth. In
 * doubt, it has. */
static bool has_files(int parent, const char *name, unsigned depth)
{
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) {
        /* Without a mount namespace, the volume itself is a link at depth 0. */
        bool is_file = errno == ENOTDIR || errno == ELOOP;
        return is_file ? depth > 0 : errno != ENOENT;
    }
    DIR *dir = fdopendir(fd);
    if (dir == NULL) {
        close(fd);
        return true;
    }
    bool is_marked = depth == 0 && faccessat(fd, MOUNT_COVERED_MARK, F_OK, 0) == 0;
    bool found = depth == DEPTH_MAX;
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): this thread alone reads dir */
    while (!is_marked && !found && (e = readdir(dir)) != NULL) {
        found = strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
                has_files(fd, e->d_name, depth + 1);
    }
    (void)closedir(dir); /* nothing was written */
    return found;
}

static bool warn_if_stranded(const struct stranded *s, const struct mu_map_entry *e)
{
    mu_auto_free char *dir = mu_xasprintf("%s/%s", s->work_dir, e->key);
    if (!has_files(AT_FDCWD, dir, 0)) {
        return false;
    }
    s->host->log(s->host, MU_WARN,
                 "a task wrote to its sandbox instead of its volume, so this directory "
                 "may hold the only copy of its data, and its next task does not get it. "
                 "Stop the app, copy the files into the volume with cp -a, and remove "
                 "the directory. The sandbox is kept until then",
                 "directory=%s volume=%s", dir, (const char *)e->value);
    return true;
}

int stranded_check(const struct stranded *s, const char *sandbox, struct mu_error *err)
{
    const char *own = own_part(sandbox);
    int rc = 0;
    mu_map_foreach (e, &s->suspects) {
        const char *below = own != NULL ? mount_path_below(e->key, own) : NULL;
        if (below != NULL && warn_if_stranded(s, e)) {
            rc = mu_fail(
                err, -EBUSY,
                "its directory '%.100s' may hold the only copy of a volume's data",
                below);
        }
    }
    return rc;
}

/* ---- the survey ---- */

/* Returns the text of the file, or NULL. The caller frees it. */
static char *load(struct stranded *s, const char *path)
{
    char *text = NULL;
    struct mu_error err;
    int rc = file_read_text(path, FILE_MAX, &text, &err);
    if (rc < 0 && rc != -ENOENT) {
        s->host->log(s->host, MU_WARN, "the list of sandboxes with data cannot be read",
                     "error=%s", err.text);
    }
    mu_auto_free char *lines = mu_xstrdup(text);
    for (char *rest = lines; rest != NULL;) {
        const char *dir = strsep(&rest, "\n"), *volume = strsep(&rest, "\n");
        if (volume != NULL) {
            put_text(&s->suspects, dir, volume);
        }
    }
    return text;
}

static void release_notes(struct stranded *s)
{
    mu_map_foreach (e, &s->apps) {
        release_texts(e->value);
        free(e->value);
    }
    mu_map_release(&s->apps);
    mu_map_release(&s->sandboxes);
}

void stranded_survey(struct stranded *s)
{
    mu_auto_free char *path = mu_xasprintf("%s/meta/stranded", s->work_dir);
    mu_auto_free char *stored = load(s, path);
    mu_map_foreach (e, &s->sandboxes) {
        suspect_forgotten(s, e->key);
    }
    MU_AUTO_BUF(text, FILE_MAX);
    mu_map_foreach_safe (e, &s->suspects) {
        mu_auto_free char *dir = mu_xasprintf("%s/%s", s->work_dir, e->key);
        struct stat st;
        if (lstat(dir, &st) < 0 && errno == ENOENT) {
            free(mu_map_remove(&s->suspects, e->key));
            continue;
        }
        /* An empty directory stays on the list, because its task may still write. */
        (void)warn_if_stranded(s, e);
        (void)mu_buf_printf(&text, "%s%s\n%s", text.len > 0 ? "\n" : "", e->key,
                            (const char *)e->value);
    }
    release_notes(s);
    struct mu_error err;
    if (strcmp(mu_buf_str(&text), stored != NULL ? stored : "") != 0 &&
        file_write_text(path, mu_buf_str(&text), 0600, &err) < 0) {
        /* This process still has the list, and the next start surveys again. */
        s->host->log(s->host, MU_WARN, "the list of sandboxes with data cannot be stored",
                     "error=%s", err.text);
    }
}

/* ---- life ---- */

struct stranded *stranded_create(const struct mu_host *host, const char *work_dir)
{
    struct stranded *s = MU_NEW(struct stranded);
    s->host = host;
    s->work_dir = mu_xstrdup(work_dir);
    return s;
}

void stranded_destroy(struct stranded *s)
{
    if (s != NULL) {
        release_notes(s);
        release_texts(&s->suspects);
        free(s->work_dir);
        free(s);
    }
}
