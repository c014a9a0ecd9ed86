/* See filled.h. */
#include "filled.h"

#include "apps/local_volume.h"
#include "client.h"
#include "container.h"
#include "images/syncs.h"
#include "kit/alloc.h"

void dkr_filled_expect(struct dkr_container *c)
{
    /* An earlier create call may have filled the volumes already. */
    if (c->empty_volumes.count > 0 ||
        mu_pairs_get(&c->task->labels, PLUG_LABEL_FILLS) == NULL) {
        return;
    }
    for (size_t i = 0; i < c->task->own_volumes.count; i++) {
        if (plug_is_empty_directory(c->task->own_volumes.v[i])) {
            mu_strings_add(&c->empty_volumes, c->task->own_volumes.v[i]);
        }
    }
}

static void on_filled_synced(void *arg)
{
    struct dkr_container *c = arg;
    c->sync = NULL;
    mu_strings_release(&c->empty_volumes);
    dkr_client_start(c);
}

void dkr_filled_start(struct dkr_container *c)
{
    for (size_t i = 0; i < c->empty_volumes.count; i++) {
        if (!plug_is_empty_directory(c->empty_volumes.v[i])) {
            c->sync = dkr_sync_dirs(c->in, &c->empty_volumes, on_filled_synced, c);
            return;
        }
    }
    dkr_client_start(c);
}

void dkr_filled_cancel(struct dkr_container *c)
{
    dkr_sync_cancel(mu_steal(&c->sync));
}
