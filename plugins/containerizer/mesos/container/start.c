#include "start.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "docker_type/confinement.h"
#include "docker_type/preparation.h"
#include "helper/state_dir.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "rootfs/rootfs.h"
#include "spawn.h"

/* The nursery forks one supervisor at a time, so more workers would only wait for it. */
#define WORKERS_MAX 3u

static void start_free(struct nat_start *st)
{
    for (int i = 1; st->has_client && i < NAT_SPAWN_FDS; i++) {
        close(st->fds[i]);
    }
    free(st->state_dir);
    free(st->leave_v2);
    nat_out_release(&st->image);
    free(st);
}

/* On a worker thread: make the state directory and start the supervisor. */
static void start(void *arg)
{
    struct nat_start *st = arg;
    if (st->code < 0) {
        return;
    }
    int listen_fd = nat_state_listen(st->state_dir);
    if (listen_fd < 0) {
        /* With -EEXIST, the directory belongs to an older container with the same id.
         * That container needs a full clean-up. */
        st->has_leftover = listen_fd == -EEXIST;
        st->code = mu_fail(&st->err, listen_fd, "make '%s': %s", st->state_dir,
                           mu_strerror(listen_fd));
        return;
    }
    st->fds[0] = listen_fd;
    st->spawn.fds = st->fds;
    st->spawn.fd_count = st->has_client ? NAT_SPAWN_FDS : 1;
    /* After a restart, the agent reads the file "image". So this file must be written
     * before the container starts. */
    int rc = st->image.len > 0 ? nat_state_write_image(st->state_dir, &st->image) : 0;
    if (rc < 0) {
        st->code =
            mu_fail(&st->err, rc, "write '%s/image': %s", st->state_dir, mu_strerror(rc));
    } else if (st->spawn.is_sealed) { /* the nursery runs the host's file */
        st->code = nat_spawn(&st->spawn, &st->err);
    } else {
        st->code = nat_nursery_spawn(&st->n->nursery, &st->spawn, &st->err);
    }
    /* The supervisor has its own copy of the socket. */
    close(listen_fd);
}

/* The launch was cancelled. The supervisor ends when its connection is closed. */
static void let_go(struct nat_start *st)
{
    if (st->code == 0) {
        close(st->spawn.fd);
        nat_reap(st->n, st->spawn.pid);
    }
    /* If the plugin is stopping, or if this removal fails, the next recovery removes the
     * directory. */
    if (st->code == 0 && !st->n->is_stopping) {
        (void)nat_state_remove(st->state_dir);
    }
}

static void finish(struct nat_start *st)
{
    struct nat_container *c = st->c;
    if (c != NULL) {
        c->start = NULL;
    }
    if (c == NULL || st->n->is_stopping) {
        let_go(st);
    } else {
        st->started_cb(c, st);
    }
    start_free(st);
}

static void on_started(void *arg);

static void work_on_queue(struct nat_instance *n)
{
    while (n->starts.first != NULL && n->starts.working < WORKERS_MAX) {
        struct nat_start *st = n->starts.first;
        n->starts.first = st->next;
        if (st->c == NULL || n->is_stopping) {
            st->code = -ECANCELED;
            finish(st);
        } else {
            n->starts.working++;
            plug_jobs_work(&n->jobs, start, on_started, st);
        }
    }
}

static void on_started(void *arg)
{
    struct nat_start *st = arg;
    struct nat_instance *n = st->n;
    n->starts.working--;
    finish(st);
    work_on_queue(n);
}

static void adapt_to_docker(struct nat_start *st, struct nat_container *c)
{
    st->spawn.is_sealed = true;
    if (c->client != NULL) {
        st->has_client = true;
        st->spawn.mode = NAT_CLIENT_MODE;
        st->window = c->client_calls->take_streams(c, st->fds + 1);
    } else if (c->docker->description->waits_for_client) {
        st->code = mu_fail(&st->err, MU_E_UNAVAILABLE, NAT_NO_CLIENT);
    }
}

void nat_start_begin(struct nat_container *c, nat_started_cb started_cb)
{
    struct nat_instance *n = c->n;
    struct nat_start *st = plug_alloc(sizeof(*st));
    st->n = n;
    st->started_cb = started_cb;
    st->c = c;
    /* The container may be freed while the worker runs, so the worker gets copies. */
    st->id = c->id;
    st->state_dir = plug_strdup(c->state_dir);
    if (c->rootfs != NULL) {
        /* Ignore a failure. If these settings do not fit into a frame, the launch request
         * does not fit either, so the launch fails later. */
        (void)nat_rootfs_encode(c->rootfs, &c->rights.user, &st->image);
    }
    if (n->layout.leave_v2[0] != '\0') {
        st->leave_v2 = plug_format("%s/supervisors", n->layout.leave_v2);
    }
    st->spawn = (struct nat_spawn){
        .helper = n->helper,
        .mode = "run",
        .id = st->id.s,
        .leave_v2 = st->leave_v2,
        .wants_namespaces = n->has_namespaces &&
                            (nat_container_namespaces(c).flags & NAT_OWN_MOUNTS) == 0,
    };
    if (c->docker != NULL) {
        adapt_to_docker(st, c);
    }
    c->start = st;
    *(n->starts.first != NULL ? &n->starts.last->next : &n->starts.first) = st;
    n->starts.last = st;
    work_on_queue(n);
}

void nat_start_abandon(struct nat_container *c)
{
    if (c->start != NULL) {
        c->start->c = NULL;
        c->start = NULL;
    }
}
