#include "recovery.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "container.h"
#include "driver.h"
#include "helper/procs.h"
#include "images/images.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/jobs.h"
#include "machine.h"
#include "network.h"
#include "network/networks.h"
#include "rootfs/rootfs.h"
#include "supervisor.h"

/* The search for state directories. During the search, only the worker thread uses this
 * struct. */
struct scan {
    struct nat_instance *n;
    struct nat_container **known; /* in the order of the agent's list */
    bool *was_launched;
    size_t known_count;
    struct mu_container_id *found; /* names of the state directories */
    size_t found_count, found_cap;
    size_t lost_count;
    int code;
};

static void add_found(struct scan *s, const char *name)
{
    struct mu_container_id id;
    /* A directory whose name is no container id is not ours. */
    if (MU_ID_SET(&id, "container id", name, NULL) == 0) {
        s->found = plug_grow(s->found, s->found_count, &s->found_cap, sizeof(*s->found));
        s->found[s->found_count++] = id;
    }
}

/* Load the file "image" from the container's state directory. Health checks and shells
 * get their user and environment from that file. The worker thread may change the
 * container, because no other code uses it until the scan is over. */
static void take_image(struct nat_container *c)
{
    if (nat_rootfs_is_needed(c->task)) {
        c->rootfs = nat_rootfs_load(c->state_dir, &c->rights.user);
        c->rights.has_user = c->rootfs != NULL;
    }
}

/* Ends containers whose state directory was deleted while they ran. This happens when
 * an operator deletes the whole work_dir, for example because the agent does not start.
 * The agent cannot reach the supervisors of such containers any more, so they would keep
 * their memory, files and ports for ever.
 *
 * A supervisor holds its state directory open. /proc/PID/fd shows the path of that
 * directory, and whether it was deleted. This method also finds supervisors that an older
 * version of Muster started. Supervisors of other agents are not affected, because their
 * directories have other paths. */

/* The process name of a supervisor, whose program is muster-container. The kernel cuts
 * such names at 15 bytes. */
#define SUPERVISOR_NAME "muster-containe\n"
#define DELETED " (deleted)"

static bool is_supervisor(pid_t pid)
{
    char path[48];
    char name[32];
    snprintf(path, sizeof(path), "/proc/%d/comm", (int)pid);
    return plug_read_file(AT_FDCWD, path, name, sizeof(name)) > 0 &&
           strcmp(name, SUPERVISOR_NAME) == 0;
}

/* Return true if path is "ROOT/<container id> (deleted)". */
static bool is_deleted_below(const char *path, const char *root)
{
    size_t root_len = strlen(root);
    size_t len = strlen(path);
    size_t mark_len = strlen(DELETED);
    return strncmp(path, root, root_len) == 0 && path[root_len] == '/' &&
           len > root_len + 1 + mark_len && strcmp(path + len - mark_len, DELETED) == 0 &&
           strchr(path + root_len + 1, '/') == NULL;
}

static bool has_lost_directory(pid_t pid, const char *root)
{
    char path[48];
    snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
    DIR *d = opendir(path);
    const struct dirent *e;
    bool found = false;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (d != NULL && !found && (e = readdir(d)) != NULL) {
        char target[PATH_MAX];
        ssize_t n = readlinkat(dirfd(d), e->d_name, target, sizeof(target) - 1);
        target[n > 0 ? n : 0] = '\0';
        found = is_deleted_below(target, root);
    }
    if (d != NULL) {
        closedir(d);
    }
    return found;
}

/* Kill all processes of containers whose directory below root was deleted. Their
 * supervisors then clean up and end. Returns the number of containers. Call it on a
 * worker thread, because it reads all of /proc. */
static size_t lost_end(const char *root)
{
    /* The kernel shows paths without symbolic links. */
    char *real_root = realpath(root, NULL);
    /* The agent's start waits for this search. So read only the name of each process,
     * which costs much less than nat_procs_scan(). */
    DIR *d = real_root != NULL ? opendir("/proc") : NULL;
    const struct dirent *e;
    size_t count = 0;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (d != NULL && (e = readdir(d)) != NULL) {
        const char *name = e->d_name;
        pid_t pid = *name >= '1' && *name <= '9' ? (pid_t)plug_scan_u64(&name) : 0;
        if (pid > 0 && is_supervisor(pid) && has_lost_directory(pid, real_root)) {
            /* Do not kill the supervisor itself. When its container is empty, it removes
             * the cgroups and ends. */
            nat_procs_signal_below(pid, SIGKILL);
            count++;
        }
    }
    if (d != NULL) {
        closedir(d);
    }
    free(real_root);
    return count;
}

/* On a worker thread: find the state directories, and end containers whose directories
 * were deleted. */
static void scan(void *arg)
{
    struct scan *s = arg;
    if (s->n->root == NULL) {
        /* There is no work_dir, and the agent knows no containers. So there is no place
         * to search. */
        return;
    }
    for (size_t i = 0; i < s->known_count; i++) {
        take_image(s->known[i]);
    }
    nat_networks_load(s->n->networks);
    s->lost_count = lost_end(s->n->root);
    DIR *d = opendir(s->n->root);
    if (d == NULL) {
        /* Without the directory, there were no containers. */
        s->code = errno == ENOENT ? 0 : -errno;
        return;
    }
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while ((e = readdir(d)) != NULL) {
        if (e->d_name[0] != '.') {
            add_found(s, e->d_name);
        }
    }
    closedir(d);
}

static bool has_directory(const struct scan *s, const char *id)
{
    for (size_t i = 0; i < s->found_count; i++) {
        if (strcmp(s->found[i].s, id) == 0) {
            return true;
        }
    }
    return false;
}

static enum nat_found look_for(struct nat_container *c)
{
    /* Only the socket shows whether the supervisor lives. See helper/state_dir.h. */
    return nat_supervisor_find(c) ? NAT_FOUND_ALIVE : NAT_FOUND_DEAD;
}

static void begin_known(const struct scan *s, size_t i)
{
    struct nat_container *c = s->known[i];
    struct nat_event ev = {.type = NAT_EV_RECOVER, .was_launched = s->was_launched[i]};
    ev.found = has_directory(s, c->id.s) ? look_for(c) : NAT_FOUND_NOTHING;
    nat_images_keep(s->n->images, &c->id);
    nat_container_reconnect(c);
    nat_driver_step(c, &ev);
}

static void begin_orphan(struct nat_instance *n, const struct mu_container_id *id)
{
    n->host->log(n->host, MU_INFO,
                 "destroying a native container that the agent does not know",
                 "container=%s", id->s);
    struct nat_container *c = nat_driver_add(n, id, NULL);
    n->recovery->pending++;
    nat_images_keep(n->images, id);
    nat_driver_step(c, &(struct nat_event){.type = NAT_EV_ORPHAN, .found = look_for(c)});
}

static void begin_all(const struct scan *s)
{
    struct nat_instance *n = s->n;
    n->recovery->code = s->code;
    for (size_t i = 0; i < s->known_count; i++) {
        begin_known(s, i);
    }
    /* All containers of the agent's journal are in the table. So a directory without an
     * entry belongs to an orphan. */
    for (size_t i = 0; i < s->found_count; i++) {
        if (nat_container_find(n, s->found[i].s) == NULL) {
            begin_orphan(n, &s->found[i]);
        }
    }
    nat_report_recovery_step(n); /* remove the extra count of nat_recover() */
}

static void on_scanned(void *arg)
{
    struct scan *s = arg;
    struct nat_instance *n = s->n;
    if (s->lost_count > 0) {
        n->host->log(n->host, MU_WARN,
                     "killed native containers whose state directories were deleted",
                     "containers=%zu root=%s", s->lost_count, n->root);
    }
    if (!n->is_stopping) {
        begin_all(s);
    }
    free(s->known);
    free(s->was_launched);
    free(s->found);
    free(s);
}

int nat_recover(struct nat_instance *n,
                const struct mu_container_known *known,
                size_t count,
                mu_recovered_cb on_each,
                mu_status_cb cb,
                void *arg,
                struct mu_error *err)
{
    if (n->recovery != NULL) {
        return mu_fail(err, MU_E_CONFLICT, "recovery is under way");
    }
    n->recovery = plug_alloc(sizeof(*n->recovery));
    /* `pending` starts at the number of containers plus 1. The extra 1 keeps the recovery
     * from ending before it has begun for every container. */
    *n->recovery = (struct nat_recovery){
        .on_each = on_each, .cb = cb, .arg = arg, .pending = count + 1};
    struct scan *s = plug_alloc(sizeof(*s));
    *s = (struct scan){.n = n, .known_count = count};
    s->known = plug_alloc_array(count, sizeof(*s->known));
    s->was_launched = plug_alloc_array(count, sizeof(*s->was_launched));
    for (size_t i = 0; i < count; i++) {
        const struct mu_container_spec *spec = &known[i].spec;
        nat_containers_use_label(n, spec->agent_label);
        s->known[i] = nat_driver_add(n, &spec->id, spec);
        s->was_launched[i] = known[i].launched;
        struct mu_error why;
        if (spec->task->container.type == MU_CONTAINER_DOCKER &&
            nat_container_describe(s->known[i], spec, &why) < 0) {
            /* The agent's flags may have changed. The container goes on. */
            n->host->log(n->host, MU_WARN,
                         "no further program can run in a native container",
                         "container=%s reason=%s", spec->id.s, why.text);
        }
    }
    plug_jobs_work(&n->jobs, scan, on_scanned, s);
    return 0;
}
