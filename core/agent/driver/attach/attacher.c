/* See attacher.h. An order goes through these steps: prepare the mount point, call the
 * plugin, and check the list of mounts on a worker thread. */
#include "agent/driver/attach/attacher.h"

#include <errno.h>
#include <stdlib.h>

#include <muster/volumes.h>

#include "agent/driver/attach/mount_points.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"

struct order {
    struct attacher *of;
    uint64_t token;
    bool is_attach;
    char *path;
    int status;
    bool may_be_attached; /* the order failed, but the volume may be attached */
    struct mu_error err;
};

struct attacher {
    struct attacher_config cfg;
    char *hostname;
    MU_VEC(struct order *) orders;
    bool is_stopping;
};

/* ---- the end of an order ---- */

static void free_order(struct order *o)
{
    free(o->path);
    free(o);
}

static void forget_order(struct order *o)
{
    struct attacher *a = o->of;
    for (size_t i = 0; i < a->orders.count; i++) {
        if (a->orders.v[i] == o) {
            MU_VEC_REMOVE_SWAP(&a->orders, i);
            break;
        }
    }
    free_order(o);
}

static void finish(void *arg)
{
    struct order *o = arg;
    struct attacher *a = o->of;
    bool is_detached =
        o->is_attach ? o->status < 0 && !o->may_be_attached : o->status == 0;
    if (is_detached) {
        mount_point_remove(a->cfg.work_dir, o->path);
    }
    struct agent_event ev = {.type = o->is_attach ? AGENT_EV_ATTACHED : AGENT_EV_DETACHED,
                             .token = o->token,
                             .status = o->status,
                             .text = o->status < 0 ? o->err.text : "",
                             .running = o->may_be_attached};
    if (!a->is_stopping) {
        a->cfg.answer(a->cfg.arg, &ev);
    }
    forget_order(o);
}

/* Answer in a later loop iteration, because the agent's state machine may still be
 * handling the event that caused this order. */
static void finish_later(struct order *o)
{
    (void)o->of->cfg.host->timer_start(o->of->cfg.host, 0, finish, o);
}

/* ---- the plugin's answer ---- */

/* Check that the list of mounts agrees with the plugin's answer. Runs on a worker. */
static void look(void *arg)
{
    struct order *o = arg;
    bool is_mounted = false;
    o->status = mount_point_is_used(o->path, &is_mounted, &o->err);
    if (o->status == 0 && is_mounted != o->is_attach) {
        o->status =
            mu_fail(&o->err, MU_E_PROTOCOL,
                    o->is_attach ? "the program has mounted nothing at '%s'"
                                 : "the program has left the volume mounted at '%s'",
                    o->path);
    }
    o->may_be_attached = o->status < 0;
}

static void on_answer(void *arg, int status, const char *text, bool may_be_attached)
{
    struct order *o = arg;
    const struct mu_host *host = o->of->cfg.host;
    if (o->of->is_stopping) {
        return; /* the next agent detaches the volume */
    }
    if (status < 0) {
        o->status =
            mu_fail(&o->err, status, "%s", text != NULL ? text : "no reason given");
        o->may_be_attached = may_be_attached;
        finish_later(o);
        return;
    }
    int rc = host->work(host, look, finish, o);
    if (rc < 0) {
        o->status = mu_fail(&o->err, rc, "no worker: %s", mu_strerror(rc));
        o->may_be_attached = true;
        finish_later(o);
    }
}

/* ---- the start of an order ---- */

/* Create the mount point, and fail if something is already mounted there. This can happen
 * if the agent's journal was deleted, so that the agent has no record of attached
 * volumes. A second mount would destroy the file system. The agent's state machine orders
 * a DETACH after this error. */
static int prepare_mount_point(struct order *o, struct mu_error *err)
{
    bool is_used = false;
    int rc = mount_point_make(o->of->cfg.work_dir, o->path, err);
    rc = rc < 0 ? rc : mount_point_is_used(o->path, &is_used, err);
    if (rc == 0 && is_used) {
        o->may_be_attached = true;
        rc = mu_fail(err, -EEXIST,
                     "it is still mounted at '%s', so the agent will detach it first",
                     o->path);
    }
    return rc;
}

static int
call_plugin(struct order *o, const struct agent_effect *fx, struct mu_error *err)
{
    const struct attacher_config *cfg = &o->of->cfg;
    void *instance = NULL;
    const struct mu_volume_driver *driver =
        cfg->host->find_interface(cfg->host, MU_VOLUMES, &instance);
    if (driver == NULL || !cfg->can_attach) {
        return mu_fail(err, MU_E_UNSUPPORTED, "the agent has no --volume_program%s",
                       driver != NULL
                           ? ""
                           : ", because that extension is switched off or not installed");
    }
    const struct mu_volume_order order = {.struct_size = sizeof(order),
                                          .volume = &fx->record.attached.v[0],
                                          .host = o->of->hostname,
                                          .path = o->path,
                                          .user = fx->text};
    mu_volume_call call = o->is_attach ? driver->attach : driver->detach;
    int rc = o->is_attach ? prepare_mount_point(o, err) : 0;
    return rc < 0 ? rc : call(instance, &order, on_answer, o, err);
}

void attacher_order(struct attacher *a, const struct agent_effect *fx)
{
    MU_PRE(fx->record.attached.count == 1);
    if (a->is_stopping) {
        return; /* the journal lists the volume, so the next agent continues */
    }
    struct order *o = MU_NEW(struct order);
    o->of = a;
    o->token = fx->token;
    o->is_attach = fx->type == AGENT_FX_ATTACH;
    o->path = mount_point_of(a->cfg.work_dir, &fx->record.attached.v[0]);
    MU_VEC_PUSH(&a->orders, o);
    int rc = call_plugin(o, fx, &o->err);
    if (rc < 0) {
        o->status = rc;
        finish_later(o);
    }
}

/* ---- life ---- */

struct attacher *attacher_create(const struct attacher_config *cfg)
{
    struct attacher *a = MU_NEW(struct attacher);
    a->cfg = *cfg;
    a->hostname = mu_xstrdup(cfg->hostname);
    return a;
}

void attacher_stop(struct attacher *a)
{
    a->is_stopping = true;
}

void attacher_destroy(struct attacher *a)
{
    if (a != NULL) {
        /* The plugin has dropped these orders, or the host has dropped their timers. */
        for (size_t i = 0; i < a->orders.count; i++) {
            free_order(a->orders.v[i]);
        }
        MU_VEC_RELEASE(&a->orders);
        free(a->hostname);
        free(a);
    }
}
