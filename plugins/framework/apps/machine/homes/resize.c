/* See resize.h. */
#include "machine/homes/resize.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "containers/images/pins.h"
#include "domain/reservation.h"
#include "launch/ports.h"
#include "machine/apps/apps.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/emit.h"
#include "machine/homes/resources.h"
#include "machine/homes/settle.h"
#include "machine/homes/single.h"
#include "machine/machine.h"
#include "machine/roles.h"
#include "machine/store/batch.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/pod_info.h"
#include "machine/tasks/tasks.h"

/* The master drops a forbidden operation without an answer, and offers the resources
 * again at once. So a home asks at most ASKS_MAX times, and then pauses. */
#define ASKS_MAX 3u
#define ASK_PAUSE_MS 5000u

static void fit_home(const struct sched_home *h,
                     const struct mu_app *def,
                     const struct mu_resources *own,
                     const struct resize_offer *o,
                     struct home_fit *out)
{
    static const struct mu_resources nothing;
    const struct home_fit_request in = {
        .app = def,
        .own = own,
        .free = o != NULL ? o->free : &nothing,
        .ports = h->ports,
        .port_count = h->port_count,
        .can_grow = o != NULL && (o->offer->abilities & MU_CAN_RESIZE) != 0,
    };
    home_fit(&in, out);
}

/* The app's definition before its running deployment, or NULL. */
static const struct mu_app *previous_def(const struct sched_app *a)
{
    return a->deployment != NULL ? a->deployment->changes[a->change].from : NULL;
}

/* From now on, resize_use_offer() looks for h in the offers of its agent. */
static void watch(struct scheduler *s, struct sched_home *h)
{
    mu_omap_put(&s->homes.resizing, h->key, h);
}

static void set_why(struct scheduler *s, struct sched_home *h, const char *why)
{
    /* The text changes with the free resources, so log only the first one. */
    if (why != NULL && h->resize.why == NULL) {
        emit_log(s, MU_WARN,
                 "an instance with volumes cannot get its new size on its host: app=%s "
                 "host=%s reason=%s",
                 h->app_id, h->host, why);
    }
    mu_text_set(&h->resize.why, why);
}

/* ---- the goal of the app ---- */

/* Does a volume of h have a name, a disk or a size that def would not give it? */
static bool has_other_volumes(const struct sched_home *h, const struct mu_app *def)
{
    size_t count = 0, same = 0;
    for (size_t i = 0; i < h->resources.count; i++) {
        count += reservation_is_volume(h->resources.v[i].role);
    }
    for (size_t i = 0; i < def->disk_count; i++) {
        const struct mu_persistent_volume *v = &def->disks[i];
        const struct mu_resource *r = home_find_volume(&h->resources, v->container_path);
        /* A volume on a MOUNT disk is as large as the disk. */
        same += r != NULL && home_volume_has_place(r, v) &&
                (v->disk == MU_DISK_MOUNT || r->scalar_milli == v->size_milli);
    }
    return same != count;
}

bool resize_is_done(const struct sched_home *h, const struct mu_app *def)
{
    struct home_fit f;
    fit_home(h, def, &h->resources, NULL, &f);
    bool is_done = home_fit_is_ready(&f);
    home_fit_release(&f);
    return is_done;
}

/* The app has dropped its last volume, so its tasks run outside the home. They may need
 * the CPUs, the memory and the ports that the home reserves. */
static void keep_only_volumes(struct scheduler *s, struct sched_home *h)
{
    struct mu_resources volumes = {0};
    for (size_t i = 0; i < h->resources.count; i++) {
        const struct mu_resources one = {.v = &h->resources.v[i], .count = 1, .cap = 1};
        int rc = reservation_is_volume(one.v->role)
                     ? mu_resources_add(&volumes, &one, NULL)
                     : 0;
        MU_ASSERT(rc == 0); /* the parts of one list do not overflow */
    }
    if (volumes.count != h->resources.count) {
        mu_resources_copy(&h->resources, &volumes);
        store_home(s, h);
    }
    mu_resources_release(&volumes);
    watch(s, h);
}

static void judge(struct scheduler *s, struct sched_home *h, const struct mu_app *def)
{
    const struct sched_task *t = h->task;
    bool lacks = def->disk_count > 0 && !resize_is_done(h, def);
    h->resize.must_wait = h->resize.is_replacing && lacks;
    h->resize.asks = 0;
    set_why(s, h, NULL);
    if (!home_may_have_data(h) && (lacks || has_other_volumes(h, def))) {
        /* A new home can be on any host. */
        home_give_up(s, h);
        return;
    }
    if (def->disk_count == 0 && t == NULL) {
        keep_only_volumes(s, h);
    }
    bool is_current = t != NULL && !t->is_old;
    if (is_current && lacks) {
        emit_log(
            s, MU_WARN,
            "an instance has less than its app asks for. Restart the app: app=%s task=%s",
            h->app_id, t->id);
    }
    /* The app has returned to the configuration of this task. An earlier leader may have
     * reserved an addition for the configuration in between. */
    bool has_returned = is_current && def->last_config_ms > t->version_ms;
    if (h->resize.must_wait || has_returned || h->doomed.count > 0) {
        watch(s, h);
    }
    /* The scheduler may have declined the offers that it needs now. */
    s->demand.new_work =
        s->demand.new_work || mu_omap_get(&s->homes.resizing, h->key) != NULL;
}

/* A user can cancel the running deployment, so the definition before it counts too. */
static void
settle_hidden(struct scheduler *s, const struct sched_app *a, struct sched_home *h)
{
    bool hides = home_must_hide(a->def) || home_must_hide(previous_def(a));
    if (hides != h->is_hidden) {
        h->is_hidden = hides;
        store_home(s, h);
    }
}

void resize_settle(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    if (g->def == NULL) {
        return;
    }
    for (struct sched_home *h = homes_first(s, a->id); h != NULL; h = homes_next(s, h)) {
        if (h->state == HOME_GIVEN_UP || mu_resources_empty(&h->resources)) {
            continue;
        }
        settle_hidden(s, a, h);
        struct home_resize *r = &h->resize;
        bool is_replacing = g->mode == GOAL_RESTART && h->task != NULL && h->task->is_old;
        if (r->version_ms == g->def->version_ms && r->is_replacing == is_replacing &&
            r->had_task == (h->task != NULL)) {
            continue;
        }
        r->version_ms = g->def->version_ms;
        r->is_replacing = is_replacing;
        r->had_task = h->task != NULL;
        if (home_find_volume(&h->resources, NULL) != NULL) {
            judge(s, h, g->def);
        }
    }
}

bool resize_may_stop(const struct sched_task *t)
{
    /* A host that is drained offers nothing, so the drain and the restart would wait for
     * each other. */
    return t->home == NULL || !t->home->resize.must_wait || t->is_leaving;
}

void resize_put_waiting(const struct scheduler *s, const char *app_id, struct mu_buf *out)
{
    const struct sched_home *found = NULL;
    for (const struct sched_home *h = homes_first(s, app_id); h != NULL;
         h = homes_next(s, h)) {
        bool waits = h->resize.must_wait && h->state != HOME_GIVEN_UP;
        found = waits && (found == NULL || found->resize.why == NULL) ? h : found;
    }
    if (found != NULL) {
        (void)mu_buf_printf(out,
                            ", and the old instance on %s keeps running until its new "
                            "size is reserved there: %s",
                            found->host,
                            found->resize.why != NULL
                                ? found->resize.why
                                : "the host has offered nothing yet ('muster node list' "
                                  "shows whether it has capacity and takes tasks)");
    }
}

/* ---- offers ---- */

/* The offer and the home are parts of one agent's resources, so these cannot fail. */
static void add(struct mu_resources *to, const struct mu_resources *more)
{
    int rc = mu_resources_add(to, more, NULL);
    MU_ASSERT(rc == 0);
}

static void subtract(struct mu_resources *from, const struct mu_resources *less)
{
    int rc = mu_resources_subtract(from, less, NULL);
    MU_ASSERT(rc == 0);
}

/* Copy the parts of the offer that are reserved for h. */
static void collect(const struct mu_resources *offered,
                    const struct sched_home *h,
                    struct mu_resources *out)
{
    home_collect(offered, h->id.s, out);
    single_hide_doomed(h, out);
}

/* The containers of a pod can finish one by one. The master offers their resources, but
 * these are a part of h->resources and no addition to it. So take them out of `offered`.
 */
static void drop_finished(const struct sched_home *h, struct mu_resources *offered)
{
    const struct sched_task *t = h->task;
    const struct mu_pod *pod = t->def != NULL ? t->def->pod : NULL;
    for (size_t i = 0; pod != NULL && i < pod->container_count; i++) {
        const struct mu_pod_container *c = &pod->containers[i];
        const struct scheduler_container *runs = containers_find(&t->containers, c->name);
        if (runs != NULL && mu_task_state_is_terminal(runs->state)) {
            struct mu_resources dropped = {0};
            pod_take_amounts(offered, c, &dropped);
            mu_resources_release(&dropped);
        }
    }
    for (size_t i = 0; pod != NULL && i < h->port_count; i++) {
        struct mu_resources port = {0};
        pod_find_port(offered, h->ports[i], &port);
        subtract(offered, &port);
        mu_resources_release(&port);
    }
}

/* Add the RESERVE that f asks for. Returns false if h must wait instead. */
static bool ask(struct scheduler *s,
                struct sched_home *h,
                const struct home_fit *f,
                const struct resize_offer *o)
{
    struct home_resize *r = &h->resize;
    if (f->why[0] != '\0') {
        set_why(s, h, f->why);
        return false;
    }
    if (r->asks >= ASKS_MAX && s->now.mono_ms - r->asked_ms < ASK_PAUSE_MS) {
        set_why(
            s, h,
            "the master does not reserve the resources or change the volumes. Its log "
            "says why, in a line with 'operation dropped'");
        return false;
    }
    r->asks++;
    r->asked_ms = s->now.mono_ms;
    watch(s, h);
    emit_log(s, MU_INFO, "enlarging an instance with volumes: app=%s host=%s", h->app_id,
             h->host);
    subtract(o->free, &f->taken);
    home_operations_add(o->ops, MU_OPERATION_RESERVE, &f->addition, 0);
    return true;
}

/* The old task holds h->resources, and `offered` is what else is reserved for h. */
static void prepare_replacement(struct scheduler *s,
                                struct sched_home *h,
                                const struct mu_resources *offered,
                                const struct resize_offer *o)
{
    struct sched_app *a = h->task->app;
    struct mu_resources own = {0};
    struct home_fit f;
    mu_resources_copy(&own, &h->resources);
    add(&own, offered);
    fit_home(h, a->def, &own, o, &f);
    if (f.why[0] == '\0' && mu_resources_empty(&f.addition)) {
        h->resize.must_wait = false;
        set_why(s, h, NULL);
        app_mark_dirty(s, a);
    } else {
        (void)ask(s, h, &f, o);
    }
    home_fit_release(&f);
    mu_resources_release(&own);
}

/* Give back the offered part of h that its latest task did not have. */
static void give_back(struct scheduler *s,
                      struct sched_home *h,
                      const struct mu_resources *offered,
                      const struct resize_offer *o)
{
    struct mu_resources spare = {0};
    for (size_t i = 0; i < offered->count; i++) {
        const struct mu_resources one = {.v = &offered->v[i], .count = 1, .cap = 1};
        if (!reservation_is_volume(offered->v[i].role)) {
            add(&spare, &one);
        }
    }
    /* Without a task, the offer also has the resources that the home keeps. */
    bool is_certain = true;
    for (size_t i = 0; h->task == NULL && i < h->resources.count; i++) {
        const struct mu_resources one = {.v = &h->resources.v[i], .count = 1, .cap = 1};
        is_certain = is_certain && (reservation_is_volume(one.v->role) ||
                                    mu_resources_subtract(&spare, &one, NULL) == 0);
    }
    if (is_certain && !mu_resources_empty(&spare) && h->resize.asks++ < ASKS_MAX) {
        /* h stays watched, because only a later offer shows that this has worked. */
        subtract(o->free, &spare);
        home_operations_add(o->ops, MU_OPERATION_UNRESERVE, &spare, 0);
    } else {
        (void)mu_omap_remove(&s->homes.resizing, h->key);
    }
    mu_resources_release(&spare);
}

static void
look_at(struct scheduler *s, struct sched_home *h, const struct resize_offer *o)
{
    struct mu_resources all = {0}, offered = {0};
    single_use_offer(s, h, o);
    collect(o->free, h, &all);
    /* The master offers the dropped volumes also while a task runs. */
    if (h->task != NULL) {
        home_select_mounted(&all, h->task->def, &offered);
    } else {
        mu_resources_copy(&offered, &all);
    }
    mu_resources_release(&all);
    const struct sched_app *a = app_get(s, h->app_id);
    bool is_idle = !h->is_wanted || (a->def->holds_only && a->launch.want == 0);
    /* An offer with the volumes of a task says nothing about an addition. Either the task
     * has not started yet, or the update about its end is still on its way. */
    bool is_held = home_find_volume(&offered, NULL) == NULL;
    bool has_task = h->task != NULL;
    if (has_task && is_held) {
        drop_finished(h, &offered);
    }
    if (has_task && is_held && h->resize.must_wait) {
        prepare_replacement(s, h, &offered, o);
    } else if (h->doomed.count == 0 &&
               (has_task ? is_held && !h->resize.is_replacing : !is_held && is_idle)) {
        give_back(s, h, &offered, o);
    }
    mu_resources_release(&offered);
}

void resize_use_offer(struct scheduler *s, const struct resize_offer *o)
{
    mu_omap_foreach_safe (e, &s->homes.resizing) {
        struct sched_home *h = e->value;
        if (h->state == HOME_GIVEN_UP) {
            (void)mu_omap_remove(&s->homes.resizing, h->key);
        } else if (strcmp(h->agent_id.s, o->offer->agent_id.s) == 0 &&
                   roles_fit_home(s, h, o->offer) &&
                   app_definition(s, h->app_id) != NULL) {
            look_at(s, h, o);
        }
    }
}

/* The sizes do not count, because a volume may have grown since h was stored. */
static bool has_all_volumes(const struct mu_resources *offered,
                            const struct sched_home *h)
{
    size_t count = 0;
    for (size_t i = 0; i < h->resources.count; i++) {
        const struct mu_resource *r = &h->resources.v[i];
        if (reservation_is_volume(r->role)) {
            if (mu_resources_find(offered, r->name, r->role) == NULL) {
                return false;
            }
            count++;
        }
    }
    return count > 0;
}

/* Give the next task of h the resources that f has chosen for def. */
static void settle_on(struct scheduler *s,
                      struct sched_home *h,
                      const struct mu_app *def,
                      struct home_fit *f,
                      const struct resize_offer *o)
{
    single_note_added(s, h, def, &f->use);
    mu_resources_copy(&h->resources, &f->use);
    free(h->ports);
    h->ports = mu_steal(&f->ports);
    h->port_count = ports_defined(def);
    if (!mu_resources_empty(&f->spare)) {
        watch(s, h);
    }
    subtract(o->free, &f->spare);
    home_operations_add(o->ops, MU_OPERATION_UNRESERVE, &f->spare, 0);
}

/* The host has no room for the new definition. Return true if h takes the previous one.
 */
static bool fall_back(struct scheduler *s,
                      struct sched_home *h,
                      const struct mu_resources *own,
                      const struct resize_offer *o)
{
    const struct sched_app *a = app_get(s, h->app_id);
    const struct mu_app *def = previous_def(a);
    struct goal g;
    goal_of(a, &g);
    /* Failures of an old definition cause no launch delay, so limit the rate here. */
    bool is_early = h->resize.fell_back_ms != 0 &&
                    s->now.mono_ms - h->resize.fell_back_ms < ASK_PAUSE_MS;
    if (g.mode != GOAL_RESTART || def == NULL || def->disk_count == 0 || is_early ||
        plug_images_are_pending(def) || !mu_pairs_equal(&def->borrows, &g.def->borrows)) {
        return false;
    }
    struct home_fit f;
    fit_home(h, def, own, NULL, &f);
    bool fits = home_fit_is_ready(&f);
    if (fits) {
        h->resize.fell_back_ms = s->now.mono_ms;
        settle_on(s, h, def, &f, o);
    }
    home_fit_release(&f);
    return fits;
}

enum resize_answer resize_for_launch(struct scheduler *s,
                                     struct sched_home *h,
                                     const struct mu_app *def,
                                     const struct resize_offer *o)
{
    if (!has_all_volumes(o->free, h)) {
        return RESIZE_REFUSED;
    }
    struct mu_resources own = {0};
    struct home_fit f;
    collect(o->free, h, &own);
    fit_home(h, def, &own, o, &f);
    enum resize_answer answer = RESIZE_REFUSED;
    h->resize.has_fallen_back = f.why[0] != '\0' && fall_back(s, h, &own, o);
    if (h->resize.has_fallen_back) {
        answer = RESIZE_READY;
    } else if (home_fit_is_ready(&f)) {
        answer = RESIZE_READY;
        set_why(s, h, NULL);
        settle_on(s, h, def, &f, o);
    } else if (ask(s, h, &f, o)) {
        /* Mesos does not let the same ACCEPT use a volume that it has grown. */
        answer = RESIZE_ASKED;
        subtract(o->free, &own);
        for (size_t i = 0; i < f.grows.count; i++) {
            home_operations_add(o->ops, f.grows.v[i].type, &f.grows.v[i].resources,
                                f.grows.v[i].resize_milli);
        }
    }
    home_fit_release(&f);
    mu_resources_release(&own);
    return answer;
}

const struct mu_app *resize_launch_def(const struct sched_app *a,
                                       const struct sched_home *h)
{
    return h != NULL && h->resize.has_fallen_back ? previous_def(a) : a->launch.def;
}
