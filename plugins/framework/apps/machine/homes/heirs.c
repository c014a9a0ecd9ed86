/* See heirs.h. */
#include "machine/homes/heirs.h"

#include "base/alloc.h"
#include "domain/kept.h"
#include "domain/reservation.h"
#include "domain/texts.h"

void heirs_list_kept_ids(const struct sched_home *h, struct mu_pairs *out)
{
    /* A restore that waits for capacity has left its data among the kept volumes. */
    if (h->state != HOME_GIVEN_UP && mu_resources_empty(&h->resources)) {
        mu_pairs_copy(out, &h->restore);
    }
    for (size_t i = 0; i < h->resources.count; i++) {
        struct resource_details d = {0};
        if (resource_details_parse(h->resources.v[i].role, &d, NULL) == 0 &&
            d.volume_id != NULL) {
            mu_auto_free char *id = kept_id_of(d.volume_id);
            mu_pairs_add(out, d.container_path, id);
        }
        resource_details_release(&d);
    }
}

static bool is_heir_of(const struct sched_home *h, const struct sched_home *old)
{
    if (h->state == HOME_GIVEN_UP || old->state != HOME_GIVEN_UP || old->is_destroying ||
        mu_resources_empty(&old->resources)) {
        return false;
    }
    bool is = false;
    struct mu_pairs ids = {0};
    heirs_list_kept_ids(old, &ids);
    for (size_t i = 0; i < ids.count; i++) {
        is |= texts_equal(mu_pairs_get(&h->restore, ids.v[i].key), ids.v[i].value);
    }
    mu_pairs_release(&ids);
    return is;
}

bool heirs_must_wait(const struct scheduler *s, const struct sched_home *h)
{
    for (const struct sched_home *old = homes_first(s, h->app_id); old != NULL;
         old = homes_next(s, old)) {
        if (is_heir_of(h, old)) {
            return true;
        }
    }
    return false;
}

bool heirs_exist(const struct scheduler *s, const struct sched_home *old)
{
    for (const struct sched_home *h = homes_first(s, old->app_id); h != NULL;
         h = homes_next(s, h)) {
        if (h->is_switched && is_heir_of(h, old)) {
            return true;
        }
    }
    return false;
}
