/* See parts.h. */
#include "parts.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apps/local_volume.h"
#include "containers/volume_parts.h"
#include "kit/alloc.h"
#include "kit/files.h"

#define PARTS_ADVICE                                                                     \
    "a subfolder or a single file of a volume needs an agent that is root, and whose "   \
    "mounts the engine sees. If the cluster has no deployers, --docker_trust_tasks "     \
    "also helps"

struct dkr_pinning {
    struct dkr_instance *in;
    struct dkr_container *c; /* NULL: cancelled */
    struct mu_container_id id;
    void (*next)(struct dkr_container *c);
    /* For the worker. */
    struct mu_task_info *task;
    char *directory;
    int status;
    struct mu_error err;
    /* Only for dkr_parts_make(). `pin` is NULL if the engine gets the part's own path. */
    dkr_part_cb cb;
    void *arg;
    char *part, *pin;
    bool is_empty;
};

/* ---- on a worker ---- */

/* Return a descriptor, or a negative errno. */
static int open_part(const char *path, bool creates)
{
    const char *rest = plug_part_of(path);
    mu_auto_free char *volume = plug_copy(path, (size_t)(rest - path));
    int fd = open(volume, O_PATH | O_DIRECTORY | O_CLOEXEC);
    fd = fd < 0 ? -errno : fd;
    for (rest += strspn(rest, "/"); fd >= 0 && *rest != '\0'; rest += strspn(rest, "/")) {
        mu_auto_free char *name = plug_copy(rest, strcspn(rest, "/"));
        rest += strlen(name);
        struct stat st;
        if (creates) {
            (void)mkdirat(fd, name, 0755); /* the next call reports a failure */
        }
        int next = openat(fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        if (next < 0) {
            next = -errno;
        } else if (fstat(next, &st) < 0 || S_ISLNK(st.st_mode)) {
            plug_close(next);
            next = -ELOOP;
        }
        plug_close(fd);
        fd = next;
    }
    return fd;
}

static int pin_part(const char *path, const char *pin)
{
    struct stat st;
    int fd = open_part(path, false);
    if (fd < 0) {
        return fd;
    }
    mu_auto_free char *opened = plug_format("/proc/self/fd/%d", fd);
    bool is_done =
        fstat(fd, &st) == 0 &&
        ((S_ISDIR(st.st_mode) ? mkdir(pin, 0700) : mknod(pin, S_IFREG | 0600, 0)) == 0 ||
         errno == EEXIST) &&
        mount(opened, pin, NULL, MS_BIND | MS_REC, NULL) == 0;
    int rc = is_done ? 0 : -errno;
    plug_close(fd);
    return rc;
}

static void unpin_all(void *directory)
{
    /* Without MS_PRIVATE, a mount inside a part would also end at its true place. */
    while (mount(NULL, directory, NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
           umount2(directory, MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
    }
    /* This ends the copies in other namespaces. The next agent repeats a failure. */
    (void)rmdir(directory);
}

/* A directory that exists has its tmpfs. */
static int make_pin_directory(const char *directory)
{
    mu_auto_free char *parent =
        plug_copy(directory, (size_t)(strrchr(directory, '/') - directory));
    (void)mkdir(parent, 0700); /* the next call reports a failure */
    if (mkdir(directory, 0700) < 0) {
        return errno == EEXIST ? 0 : -errno;
    }
    if (mount("muster-parts", directory, "tmpfs", 0, "mode=0700") < 0) {
        int rc = -errno;
        (void)rmdir(directory); /* it is empty */
        return rc;
    }
    return 0;
}

static void make_part(void *arg)
{
    struct dkr_pinning *p = arg;
    struct stat st;
    int fd = open_part(p->part, true);
    p->status = fd >= 0 && fstat(fd, &st) == 0 && S_ISDIR(st.st_mode) ? 0 : -ENOTDIR;
    plug_close(fd);
    if (p->status == 0 && p->pin != NULL) {
        p->status = make_pin_directory(p->directory);
        p->status = p->status == 0 ? pin_part(p->part, p->pin) : p->status;
    }
    p->is_empty =
        p->status == 0 && plug_is_empty_directory(p->pin != NULL ? p->pin : p->part);
}

static void pin_all(void *arg)
{
    struct dkr_pinning *p = arg;
    unpin_all(p->directory); /* the create call is repeated after a pull */
    p->status = make_pin_directory(p->directory);
    if (p->status < 0) {
        int rc = p->status;
        p->status = mu_fail(&p->err, rc, "%s: " PARTS_ADVICE, mu_strerror(rc));
    }
    for (size_t i = 0; p->status == 0 && i < p->task->container.volumes.count; i++) {
        const struct mu_volume *v = &p->task->container.volumes.v[i];
        mu_auto_free char *pin = plug_format("%s/%zu", p->directory, i);
        int rc = plug_part_of(v->host_path) != NULL ? pin_part(v->host_path, pin) : 0;
        if (rc < 0) {
            p->status = mu_fail(
                &p->err, rc, "volume '%.60s': %s", v->container_path,
                rc == -ELOOP ? "its path has become a symbolic link. Remove the link"
                             : mu_strerror(rc));
        }
    }
}

/* ---- on the loop ---- */

static void on_pinned(void *arg)
{
    mu_auto_free struct dkr_pinning *p = arg;
    mu_auto_free char *directory = p->directory;
    mu_auto_free char *part = p->part, *pin = p->pin;
    struct dkr_container *c = p->c;
    mu_task_info_unref(p->task);
    if (c == NULL) {
        /* The removal may have overtaken the worker. */
        if (!p->in->is_stopping && dkr_container_find(p->in, p->id.s) == NULL) {
            plug_jobs_work(&p->in->jobs, unpin_all, free, mu_steal(&directory));
        }
        return;
    }
    c->pinning = NULL;
    if (p->cb != NULL) {
        const char *source = pin != NULL ? pin : part;
        p->cb(p->arg, p->status == 0 ? source : NULL, p->is_empty);
    } else if (p->status == 0) {
        p->next(c);
    } else {
        c->handle(c, &(struct dkr_event){.type = DKR_EV_ANSWER,
                                         .outcome = DKR_REFUSED,
                                         .text = p->err.text});
    }
}

static struct dkr_pinning *begin_pinning(struct dkr_container *c)
{
    c->pinning = PLUG_NEW(struct dkr_pinning);
    *c->pinning =
        (struct dkr_pinning){.in = c->in,
                             .c = c,
                             .id = c->id,
                             .task = mu_task_info_ref(c->task),
                             .directory = dkr_spec_pins(c->agent_label, c->id.s)};
    return c->pinning;
}

void dkr_parts_pin(struct dkr_container *c, void (*next)(struct dkr_container *c))
{
    bool has_parts = false;
    for (size_t i = 0; i < c->task->container.volumes.count; i++) {
        has_parts |= plug_part_of(c->task->container.volumes.v[i].host_path) != NULL;
    }
    /* Once the user is known, the body also names the pins of dkr_parts_make(). */
    if (!has_parts || !c->in->guards_host || c->knows_user) {
        next(c);
        return;
    }
    begin_pinning(c)->next = next;
    plug_jobs_work(&c->in->jobs, pin_all, on_pinned, c->pinning);
}

void dkr_parts_make(
    struct dkr_container *c, const char *part, size_t number, dkr_part_cb cb, void *arg)
{
    struct dkr_pinning *p = begin_pinning(c);
    p->cb = cb;
    p->arg = arg;
    p->part = plug_strdup(part);
    p->pin =
        c->in->guards_host ? plug_format("%s/image-%zu", p->directory, number) : NULL;
    plug_jobs_work(&c->in->jobs, make_part, on_pinned, p);
}

void dkr_parts_cancel(struct dkr_container *c)
{
    if (c->pinning != NULL) {
        c->pinning->c = NULL;
        c->pinning = NULL;
    }
}

/* The task of a recovered container does not tell whether it has pins. */
void dkr_parts_unpin(const struct dkr_container *c)
{
    mu_auto_free char *directory = dkr_spec_pins(c->agent_label, c->id.s);
    if (access(directory, F_OK) == 0) {
        plug_jobs_work(&c->in->jobs, unpin_all, free, mu_steal(&directory));
    }
}

void dkr_parts_sweep(struct dkr_instance *in)
{
    mu_auto_free char *all =
        in->agent_label != NULL ? dkr_spec_pins(in->agent_label, "") : NULL;
    DIR *dir = all != NULL ? opendir(all) : NULL;
    if (dir == NULL) {
        return;
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
    for (const struct dirent *e; (e = readdir(dir)) != NULL;) {
        if (e->d_name[0] != '.' && dkr_container_find(in, e->d_name) == NULL) {
            plug_jobs_work(&in->jobs, unpin_all, free,
                           dkr_spec_pins(in->agent_label, e->d_name));
        }
    }
    (void)closedir(dir); /* nothing was written */
}

const char *dkr_parts_explain(const char *refusal)
{
    return strstr(refusal, DKR_PINS) != NULL ? PARTS_ADVICE : refusal;
}
