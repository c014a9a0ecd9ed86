#include "driver.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "codec.h"
#include "container.h"
#include "containers/docker/host_settings.h"
#include "containers/handover.h"
#include "containers/images/credentials.h"
#include "docker_type/client.h"
#include "docker_type/confinement.h"
#include "docker_type/preparation.h"
#include "docker_type/settings.h"
#include "helper/state_dir.h"
#include "images/images.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "link.h"
#include "machine.h"
#include "network.h"
#include "network/networks.h"
#include "rights.h"
#include "rootfs/passwd.h"
#include "rootfs/rootfs.h"
#include "spawn.h"
#include "start.h"
#include "supervisor.h"

/* ---- the task's rights ---- */

struct rights_request {
    struct nat_container *c;
    struct mu_task_info *task;
    struct nat_rights rights;
    struct mu_error err;
    int code, handover_code;
};

static int find_docker_rights(struct rights_request *r)
{
    const struct nat_container *c = r->c;
    int is_of_task =
        plug_user_applies(r->task->command.user, c->docker->description->user, &r->err);
    if (is_of_task < 0) {
        return is_of_task;
    }
    r->rights.has_user = true;
    int rc = nat_docker_find_user(c->docker, &c->rootfs->layers,
                                  is_of_task > 0 ? r->task->command.user : NULL,
                                  c->rootfs->user, &r->rights.user, &r->err);
    return rc < 0
               ? rc
               : nat_confinement_find(c->n->confinement, c->docker, &r->rights, &r->err);
}

static int find_mesos_rights(struct rights_request *r)
{
    const struct nat_rootfs *image = r->c->rootfs;
    int rc = 0;
    if (image != NULL) {
        rc = nat_passwd_find(&image->layers, r->task->command.user, image->user,
                             &r->rights.user, &r->err);
        r->rights.has_user = rc == 0;
    }
    return rc < 0 ? rc
                  : nat_confinement_find_mesos(r->c->n->confinement, r->task, &r->rights,
                                               &r->err);
}

static void find_rights(void *arg)
{
    struct rights_request *r = arg;
    r->code = r->c->docker != NULL ? find_docker_rights(r) : find_mesos_rights(r);
    if (r->code == 0) {
        r->handover_code =
            plug_hand_over(r->task, r->c->sandbox, &r->rights.user, &r->err);
    }
}

static void on_rights(void *arg)
{
    struct rights_request *r = arg;
    struct nat_container *c = r->c;
    /* The machine waits for this event, so the container still exists. */
    c->rights = r->rights;
    c->knows_rights = r->code == 0;
    if (r->handover_code < 0) {
        c->n->host->log(c->n->host, MU_WARN, PLUG_HANDOVER_WARNING, "task=%s reason=%s",
                        r->task->id.s, r->err.text);
    }
    if (!c->n->is_stopping) {
        nat_driver_step(c, &(struct nat_event){.type = NAT_EV_USER_KNOWN,
                                               .code = r->code,
                                               .text = r->err.text});
    }
    mu_task_info_unref(r->task);
    free(r);
}

static void start_find_rights(struct nat_container *c)
{
    struct rights_request *r = plug_alloc(sizeof(*r));
    r->c = c;
    r->task = mu_task_info_ref(c->task);
    if (c->rootfs != NULL || nat_rights_are_special(c->task)) {
        /* A lookup in the user database may wait for the network, so a worker thread does
         * it. */
        plug_jobs_work(&c->n->jobs, find_rights, on_rights, r);
    } else {
        /* Nothing has to be looked up. Still, deliver the event in the next loop
         * iteration, because the machine is in the middle of a step. */
        plug_jobs_later(&c->n->jobs, on_rights, r);
    }
}

/* ---- effects ---- */

static void on_timer(void *arg)
{
    struct nat_container *c = arg;
    const struct mu_host *h = c->n->host;
    c->timer = NULL;
    h->log(h, MU_WARN, "supervisor of a native container does not answer",
           "container=%s state=%s pid=%d", c->id.s, nat_state_name(c->machine.state),
           (int)c->supervisor);
    nat_driver_step(c, &(struct nat_event){.type = NAT_EV_TIMER});
}

static void stop_timer(struct nat_container *c)
{
    c->n->host->timer_cancel(c->n->host, c->timer);
    c->timer = NULL;
}

static void forget(struct nat_container *c)
{
    struct nat_instance *n = c->n;
    bool is_orphan = c->machine.is_orphan;
    nat_images_release(n->images, &c->id);
    if (c->network != NULL) {
        /* The network is usually gone by now. It still exists only if no process was
         * started in the container, or if the container's processes cannot be killed. */
        (void)nat_network_leave(c->network, NULL, NULL);
    }
    /* A worker may still be starting the supervisor. */
    nat_start_abandon(c);
    if (c->link != NULL) {
        /* The supervisor was killed by force, so its connection has not ended yet. */
        nat_reap(n, c->supervisor);
    }
    nat_link_close(c->link);
    nat_link_close(c->cleaner);
    stop_timer(c);
    nat_containers_protect(c->n);
    nat_container_free(c);
    if (is_orphan && n->recovery != NULL) {
        /* If the orphan could not be destroyed, the next restart tries again. */
        nat_report_recovery_step(n);
    }
}

/* Removes the remains of a container: processes, cgroups and the state directory.
 *
 * `muster-container clean` does this (helper/clean.c). If only the state directory is
 * left, a worker thread removes it. Call these functions on the loop thread only. */

static void report(struct nat_container *c)
{
    struct nat_instance *n = c->n;
    if (c->cleaned.code < 0) {
        n->host->log(n->host, MU_WARN, "clean-up of a native container failed",
                     "container=%s error=%s", c->id.s, c->cleaned.text);
    }
    const struct nat_event ev = {.type = NAT_EV_CLEANED,
                                 .code = c->cleaned.code,
                                 .text = c->cleaned.text,
                                 .status = &c->cleaned.status};
    /* If the agent is stopping, drop the event. The next recovery examines the container
     * again. */
    if (!n->is_stopping) {
        c->handle(c, &ev);
    }
}

static void report_cleaned(void *arg)
{
    struct nat_container *c = arg;
    if (c->cleaned.code < 0 || c->n->is_stopping) {
        report(c); /* keep the network: processes may still use it */
    } else {
        nat_container_disconnect(c, report);
    }
}

/* On a worker thread: remove the state directory. */
static void remove_directory(void *arg)
{
    /* The container is not freed before the machine gets NAT_EV_CLEANED. */
    struct nat_container *c = arg;
    c->cleaned = (struct nat_message){.type = NAT_CLEANED};
    int rc = nat_state_remove(c->state_dir);
    if (rc < 0) {
        c->cleaned.code = rc;
        (void)snprintf(c->cleaned.text, sizeof(c->cleaned.text), "remove '%s': %s",
                       c->state_dir, mu_strerror(rc));
    }
}

static void on_cleaner_message(void *arg, const struct nat_message *m)
{
    struct nat_container *c = arg;
    if (m->type == NAT_CLEANED) {
        c->cleaned = *m;
    }
}

static void on_cleaner_ended(void *arg)
{
    struct nat_container *c = arg;
    /* The clean-up is over when its connection ends, with or without an answer. */
    nat_link_close(c->cleaner);
    c->cleaner = NULL;
    nat_reap(c->n, c->cleaner_pid);
    report_cleaned(c);
}

/* Start `muster-container clean`, and connect to it. */
static int spawn_cleaner(struct nat_container *c, struct mu_error *err)
{
    struct nat_instance *n = c->n;
    struct nat_spawn s = {.helper = n->helper, .mode = "clean", .id = c->id.s};
    int rc = nat_spawn(&s, err);
    if (rc < 0) {
        return rc;
    }
    c->cleaner_pid = s.pid;
    rc = nat_link_open(n, s.fd, &c->cleaner, err);
    if (rc < 0) {
        /* The helper ends by itself when its connection ends. */
        nat_reap(n, s.pid);
    }
    return rc;
}

/* Carry out the effect NAT_FX_CLEAN (machine.h). NAT_EV_CLEANED follows, unless the agent
 * stops. */
static void cleanup_start(struct nat_container *c, const struct nat_effect *fx)
{
    static const struct nat_link_events events = {on_cleaner_message, on_cleaner_ended};
    struct nat_instance *n = c->n;
    if (fx->is_simple) {
        /* This is the usual case. It does not need a process of its own. */
        plug_jobs_work(&n->jobs, remove_directory, report_cleaned, c);
        return;
    }
    uint32_t flags = (fx->is_removing ? (uint32_t)NAT_REMOVE : 0u) |
                     (fx->is_forced ? (uint32_t)NAT_FORCE : 0u);
    struct nat_out out = {0};
    struct mu_error err;
    /* This is the result if the helper dies before it answers. */
    c->cleaned = (struct nat_message){
        .type = NAT_CLEANED, .code = MU_E_UNKNOWN_OUTCOME, .text = "clean-up failed"};
    int rc = spawn_cleaner(c, &err);
    if (rc < 0) {
        c->cleaned.code = rc;
        (void)snprintf(c->cleaned.text, sizeof(c->cleaned.text), "%s", err.text);
        plug_jobs_later(&n->jobs, report_cleaned, c);
        return;
    }
    nat_link_listen(c->cleaner, &events, c);
    if (nat_codec_clean(c->state_dir, flags, n->destroy_timeout_ms, &out)) {
        nat_link_send(c->cleaner, &out);
    }
    nat_out_release(&out);
}

/* Asks the store (../images) for a container's image. Call these functions on the loop
 * thread only. */

static void report_image(struct nat_container *c, int code, const char *text)
{
    c->image_wait = NULL;
    if (!c->n->is_stopping) {
        c->handle(c,
                  &(struct nat_event){.type = NAT_EV_IMAGE, .code = code, .text = text});
    }
}

static void
on_image(void *arg, int status, const char *text, const struct nat_image *image)
{
    struct nat_container *c = arg;
    struct mu_error err;
    if (status == 0) {
        status = c->docker != NULL
                     ? nat_docker_rootfs(c->docker, image, &c->rootfs, &err)
                     : nat_rootfs_create(image, &c->task->command, &c->rootfs, &err);
        text = status < 0 ? err.text : "";
    }
    if (status == 0 && image->stop_signal != NULL && c->rootfs->stop_signal == 0) {
        c->n->host->log(c->n->host, MU_WARN,
                        "STOPSIGNAL of an image is no signal, so its task gets SIGTERM",
                        "container=%s image=%s", c->id.s, c->task->container.image);
    }
    if (status == 0 && c->docker != NULL && !c->n->is_stopping) {
        c->image_wait = NULL;
        nat_preparation_begin(c, report_image);
    } else {
        report_image(c, status, text);
    }
}

/* Request the image. The container's state machine (machine.h) gets NAT_EV_IMAGE later,
 * unless the agent stops. On success, c->rootfs is set. */
static void image_begin(struct nat_container *c)
{
    const struct mu_container_info *info = &c->task->container;
    const struct nat_image_ask ask = {.name = info->image,
                                      .force = info->force_pull,
                                      .sandbox = c->sandbox,
                                      .pull_config = plug_pull_config(c->task),
                                      .task = c->task,
                                      .container = &c->id};
    c->image_wait = nat_images_get(c->n->images, &ask, on_image, c);
}

static void on_cancelled(void *arg)
{
    report_image(arg, -ECANCELED, "destroyed before it was started");
}

/* Cancel the request. NAT_EV_IMAGE still follows, because the machine waits for it. */
static void image_cancel(struct nat_container *c)
{
    nat_images_cancel(c->image_wait);
    nat_preparation_cancel(c);
    c->image_wait = NULL;
    /* The machine is in the middle of a step, so deliver the event in the next loop
     * iteration. The container exists until then. */
    plug_jobs_later(&c->n->jobs, on_cancelled, c);
}

static void apply(struct nat_container *c, const struct nat_effect *fx)
{
    switch (fx->type) {
    case NAT_FX_GET_IMAGE:
        image_begin(c);
        break;
    case NAT_FX_CANCEL_IMAGE:
        image_cancel(c);
        break;
    case NAT_FX_FIND_USER:
        start_find_rights(c);
        break;
    case NAT_FX_SPAWN:
        nat_container_connect(c, nat_supervisor_start);
        break;
    case NAT_FX_STOP:
        if (!nat_container_stop_connecting(c)) {
            nat_supervisor_stop(c);
        }
        break;
    case NAT_FX_CLEAN:
        cleanup_start(c, fx);
        break;
    case NAT_FX_TIMER:
        stop_timer(c);
        c->timer = c->n->host->timer_start(c->n->host, fx->delay_ms, on_timer, c);
        break;
    case NAT_FX_TIMER_STOP:
        stop_timer(c);
        break;
    case NAT_FX_LAUNCHED:
        nat_report_launched(c, fx->code, fx->text);
        break;
    case NAT_FX_RECOVERED:
        nat_report_recovered(c, fx->is_running, fx->exit);
        break;
    case NAT_FX_EXITED:
        nat_report_exited(c, fx->exit);
        break;
    case NAT_FX_DESTROYED:
        nat_report_destroyed(c, fx->code, fx->text);
        break;
    case NAT_FX_FORGET:
        forget(c); /* always the last effect */
        break;
    }
}

/* The machine decides, and this function only carries out the effects, in their order. */
void nat_driver_step(struct nat_container *c, const struct nat_event *ev)
{
    struct nat_effects fx;
    enum nat_state before = c->machine.state;
    const struct mu_host *h = c->n->host;
    nat_machine_step(&c->machine, ev, &fx);
    if (c->machine.state != before) {
        c->n->starting += c->machine.state == NAT_IS_STARTING;
        c->n->starting -= before == NAT_IS_STARTING;
        h->log(h, MU_TRACE, "native container moves", "container=%s from=%s to=%s",
               c->id.s, nat_state_name(before), nat_state_name(c->machine.state));
    }
    for (size_t i = 0; i < fx.count; i++) {
        apply(c, &fx.v[i]);
    }
}

struct nat_container *nat_driver_add(struct nat_instance *n,
                                     const struct mu_container_id *id,
                                     const struct mu_container_spec *spec)
{
    struct nat_container *c = nat_container_create(n, id, spec);
    c->handle = nat_driver_step;
    return c;
}

static void stop_one(struct nat_container *c)
{
    /* The containers outlive the agent, so only close the connections. The exception is
     * an agent without a work_dir: its supervisors end their containers when the
     * connection closes. */
    stop_timer(c);
    nat_preparation_cancel(c);
    nat_report_to_client(c, "the agent is stopping");
    nat_link_close(c->link);
    nat_link_close(c->cleaner);
    c->link = c->cleaner = NULL;
}

void nat_driver_stop(struct nat_instance *n)
{
    n->host->timer_cancel(n->host, n->held.timer);
    n->held.timer = NULL;
    nat_containers_visit(n, stop_one);
}
