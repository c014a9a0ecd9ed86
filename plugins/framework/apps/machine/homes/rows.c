/* See rows.h. */
#include "machine/homes/rows.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "domain/reservation.h"
#include "launch/task_info.h"
#include "machine/tasks/tasks.h"

static void add_volume(struct home_row *out, const struct mu_resource *r)
{
    struct resource_details d = {0};
    int rc = resource_details_parse(r->role, &d, NULL);
    MU_ASSERT(rc == 0); /* roles are validated before a resource enters a list */
    size_t i = out->row.volume_count++;
    out->texts[2 * i] = mu_xstrdup(d.container_path);
    out->texts[2 * i + 1] = mu_xstrdup(d.volume_id);
    out->volumes[i] = (struct mu_local_volume){
        .container_path = out->texts[2 * i],
        .persistence_id = out->texts[2 * i + 1],
        .size_milli = r->scalar_milli,
    };
    resource_details_release(&d);
}

void home_row_make(const struct sched_home *h, struct home_row *out)
{
    mu_auto_free char *path = app_id_safe_path(h->app_id);
    *out = (struct home_row){.id = mu_xasprintf("%s.%s", path, h->id.s)};
    out->volumes = mu_xcalloc(h->resources.count, sizeof(*out->volumes));
    out->texts = mu_xcalloc(2 * h->resources.count, sizeof(*out->texts));
    out->row = (struct mu_home_row){
        .id = out->id,
        .uuid = h->id.s,
        .app_id = h->app_id,
        .agent_id = h->agent_id.s,
        .host = h->host,
        .task_id = h->task != NULL ? h->task->id : NULL,
        .is_wanted = h->is_wanted,
        /* Others may write to a home that is made, so the next leader must keep it. */
        .is_made = h->state == HOME_MADE &&
                   (h->task != NULL || h->has_data == h->is_data_stored),
        .volumes = out->volumes,
        .is_given_up = h->state == HOME_GIVEN_UP,
        .keeps_data = h->keeps_data,
        .restore = &h->restore,
        .number = h->number,
        .is_lost = h->is_missing,
    };
    for (size_t i = 0; i < h->resources.count; i++) {
        if (reservation_is_volume(h->resources.v[i].role)) {
            add_volume(out, &h->resources.v[i]);
        }
    }
}

void home_row_release(struct home_row *r)
{
    for (size_t i = 0; i < r->row.volume_count; i++) {
        free(r->texts[2 * i]);
        free(r->texts[2 * i + 1]);
    }
    free(r->texts);
    free(r->volumes);
    free(r->id);
}
