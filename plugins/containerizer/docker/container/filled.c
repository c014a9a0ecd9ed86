/* See filled.h. */
#include "filled.h"

#include "client.h"
#include "container.h"
#include "containers/docker/description.h"
#include "containers/empty_directory.h"
#include "containers/refill.h"
#include "images/syncs.h"
#include "instance.h"
#include "kit/alloc.h"

/* ---- the worker ---- */

struct dkr_refill {
    struct dkr_container *c; /* NULL: cancelled */
    atomic_bool is_cancelled;
    struct mu_pairs volumes; /* as `refilled` of the container */
    void (*next)(struct dkr_container *c);
    int status;
};

static void clear_old_files(void *arg)
{
    struct dkr_refill *r = arg;
    for (size_t i = 0; r->status == 0 && i < r->volumes.count; i++) {
        r->status = plug_refill_clear(r->volumes.v[i].key, r->volumes.v[i].value,
                                      &r->is_cancelled);
    }
}

static void record_new_files(void *arg)
{
    struct dkr_refill *r = arg;
    for (size_t i = 0; i < r->volumes.count; i++) {
        plug_refill_record(r->volumes.v[i].key, r->volumes.v[i].value, &r->is_cancelled);
    }
}

static void on_refill_step_done(void *arg)
{
    mu_auto_free struct dkr_refill *r = arg;
    struct dkr_container *c = r->c;
    mu_pairs_release(&r->volumes);
    if (c == NULL) {
        return;
    }
    c->refill = NULL;
    if (r->status == 0) {
        r->next(c);
        return;
    }
    mu_auto_free char *text =
        plug_format("remove the previous image's files from an anonymous volume: %s",
                    mu_strerror(r->status));
    c->handle(c, &(struct dkr_event){
                     .type = DKR_EV_ANSWER, .outcome = DKR_REFUSED, .text = text});
}

static void run_refill_step(struct dkr_container *c,
                            const struct mu_pairs *volumes,
                            mu_cb work,
                            void (*next)(struct dkr_container *c))
{
    if (volumes->count == 0) {
        next(c);
        return;
    }
    c->refill = PLUG_NEW(struct dkr_refill);
    *c->refill = (struct dkr_refill){.c = c, .next = next};
    mu_pairs_copy(&c->refill->volumes, volumes);
    plug_jobs_work(&c->in->jobs, work, on_refill_step_done, c->refill);
}

/* ---- before the copy ---- */

void dkr_filled_init(struct dkr_container *c, const struct mu_container_description *d)
{
    for (size_t i = 0; i < d->mount_count; i++) {
        c->seeds_volumes |= d->mounts[i].kind == MU_MOUNT_BIND && d->mounts[i].is_seeded;
        if (d->mounts[i].refill_image != NULL) {
            mu_pairs_add(&c->refilled, d->mounts[i].source, d->mounts[i].refill_image);
        }
    }
}

static void list_empty_volumes(struct dkr_container *c)
{
    /* An earlier create call may have filled the volumes already. */
    if (c->empty_volumes.count > 0 || !c->seeds_volumes) {
        return;
    }
    for (size_t i = 0; i < c->task->own_volumes.count; i++) {
        if (plug_is_empty_directory(c->task->own_volumes.v[i])) {
            mu_strings_add(&c->empty_volumes, c->task->own_volumes.v[i]);
        }
    }
}

static void on_old_files_cleared(struct dkr_container *c)
{
    /* A user may have copied files into a volume while the image was being pulled. So
     * only the last create call counts. */
    mu_pairs_release(&c->unrecorded);
    for (size_t i = 0; i < c->refilled.count; i++) {
        if (plug_is_empty_directory(c->refilled.v[i].key)) {
            mu_pairs_add(&c->unrecorded, c->refilled.v[i].key, c->refilled.v[i].value);
        }
    }
    list_empty_volumes(c);
    c->after_clearing(c);
}

void dkr_filled_expect(struct dkr_container *c, void (*next)(struct dkr_container *c))
{
    c->after_clearing = next;
    run_refill_step(c, &c->refilled, clear_old_files, on_old_files_cleared);
}

/* ---- after the copy ---- */

static void on_filled_synced(void *arg)
{
    struct dkr_container *c = arg;
    c->sync = NULL;
    mu_strings_release(&c->empty_volumes);
    dkr_client_start(c);
}

static void sync_and_start(struct dkr_container *c)
{
    for (size_t i = 0; i < c->empty_volumes.count; i++) {
        if (!plug_is_empty_directory(c->empty_volumes.v[i])) {
            c->sync = dkr_sync_dirs(c->in, &c->empty_volumes, on_filled_synced, c);
            return;
        }
    }
    dkr_client_start(c);
}

void dkr_filled_start(struct dkr_container *c)
{
    /* If the machine repeats the start, the container may have written meanwhile. */
    struct mu_pairs volumes = c->unrecorded;
    c->unrecorded = (struct mu_pairs){0};
    run_refill_step(c, &volumes, record_new_files, sync_and_start);
    mu_pairs_release(&volumes);
}

void dkr_filled_cancel(struct dkr_container *c)
{
    struct dkr_refill *r = mu_steal(&c->refill);
    if (r != NULL) {
        r->c = NULL;
        atomic_store(&r->is_cancelled, true);
    }
    dkr_sync_cancel(mu_steal(&c->sync));
}
