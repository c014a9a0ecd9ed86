/* See room.h. */
#include "verdict/room.h"

#include <stdlib.h>
#include <string.h>

#include "apps/drained_host.h"
#include "kit/alloc.h"
#include "verdict/words.h"

static const struct {
    const char *resource, *word, *singular;
    bool is_size; /* in MiB */
} kinds[MST_ROOM_KINDS] = {
    {"cpus", "CPUs", "CPU", false},
    {"mem", "memory", "memory", true},
    {"disk", "disk", "disk", true},
    {"gpus", "GPUs", "GPU", false},
};

void mst_room_add(struct mst_room *r,
                  const char *host,
                  const struct mu_resources *total,
                  const struct mu_resources *used)
{
    r->v = plug_grow(r->v, r->count, &r->cap, sizeof(*r->v));
    struct mst_room_host *h = &r->v[r->count];
    *h = (struct mst_room_host){.name = plug_strdup(host)};
    for (size_t k = 0; k < MST_ROOM_KINDS; k++) {
        h->total[k] = mu_resources_scalar(total, kinds[k].resource);
        h->free[k] = h->total[k] - mu_resources_scalar(used, kinds[k].resource);
        if (r->count == 0 || h->total[k] > r->v[r->largest[k]].total[k]) {
            r->largest[k] = r->count;
        }
        if (r->count == 0 || h->free[k] > r->v[r->freest[k]].free[k]) {
            r->freest[k] = r->count;
        }
    }
    r->count++;
    /* The new host may change the remembered answer. */
    r->was_asked = false;
}

void mst_room_release(struct mst_room *r)
{
    for (size_t i = 0; i < r->count; i++) {
        free(r->v[i].name);
    }
    free(r->v);
}

static void put_amount(struct mu_buf *out, size_t kind, int64_t milli)
{
    if (kinds[kind].is_size) {
        mst_put_size(out, milli);
    } else {
        mst_put_number(out, milli);
    }
}

static bool
explain_one(const struct mst_room *r, size_t k, int64_t wanted, struct mu_buf *out)
{
    const struct mst_room_host *largest = &r->v[r->largest[k]];
    const struct mst_room_host *freest = &r->v[r->freest[k]];
    /* At least one host has enough of this resource, so this resource alone is not the
     * reason. */
    if (wanted <= freest->free[k]) {
        return false;
    }
    (void)mu_buf_printf(out, "%s: an instance needs ", kinds[k].word);
    put_amount(out, k, wanted);
    if (wanted > largest->total[k]) {
        /* Even an empty host is too small, so waiting does not help. Name the most that
         * the app can ask for. */
        (void)mu_buf_puts(out, ", but the largest host has only ");
        put_amount(out, k, largest->total[k]);
        (void)mu_buf_printf(out, " (%s)", largest->name);
    } else {
        (void)mu_buf_puts(out, ", but no host has more than ");
        put_amount(out, k, freest->free[k]);
        (void)mu_buf_printf(out, " free (%s)", freest->name);
    }
    return true;
}

/* One host can have enough CPUs, while only another host has enough memory. A task needs
 * both on the same host. Store the result of the search in r->fits and r->is_scarce. */
static void search_hosts(struct mst_room *r, const int64_t wanted[MST_ROOM_KINDS])
{
    memset(r->is_scarce, 0, sizeof(r->is_scarce));
    r->fits = false;
    for (size_t i = 0; i < r->count && !r->fits; i++) {
        r->fits = true;
        for (size_t k = 0; k < MST_ROOM_KINDS; k++) {
            if (wanted[k] > r->v[i].free[k]) {
                r->is_scarce[k] = true;
                r->fits = false;
            }
        }
    }
}

/* Write a list such as "3 CPUs, 5 GB of memory and 1 GPU". If every host has enough of a
 * resource, that resource is not the reason, and the list leaves it out. */
static void put_scarce(const struct mst_room *r,
                       const int64_t wanted[MST_ROOM_KINDS],
                       struct mu_buf *out)
{
    size_t left = 0;
    for (size_t k = 0; k < MST_ROOM_KINDS; k++) {
        left += r->is_scarce[k];
    }
    for (size_t k = 0; k < MST_ROOM_KINDS; k++) {
        if (!r->is_scarce[k]) {
            continue;
        }
        left--;
        put_amount(out, k, wanted[k]);
        (void)mu_buf_puts(out, kinds[k].is_size ? " of " : " ");
        (void)mu_buf_puts(out, wanted[k] == 1000 ? kinds[k].singular : kinds[k].word);
        if (left > 0) {
            (void)mu_buf_puts(out, left > 1 ? ", " : " and ");
        }
    }
}

static bool explain_lack(struct mst_room *r, const struct mu_app *app, struct mu_buf *out)
{
    const int64_t wanted[MST_ROOM_KINDS] = {app->cpus_milli, app->mem_milli,
                                            app->disk_milli, (int64_t)app->gpus * 1000};
    if (r->count == 0 && r->closed_host != NULL) {
        (void)mu_buf_printf(out, "no host takes tasks (%s: %s)", r->closed_host,
                            r->closed_why);
        return true;
    }
    if (r->count == 0) {
        (void)mu_buf_puts(out, "no agent that takes tasks is connected");
        return true;
    }
    /* First check each resource by itself, because the simplest reason is that no host
     * has enough of one resource. If each resource is available somewhere, look for a
     * host that has all resources together. */
    for (size_t k = 0; k < MST_ROOM_KINDS; k++) {
        if (explain_one(r, k, wanted[k], out)) {
            return true;
        }
    }
    /* Many apps in a list often want the same resources, and this search walks over all
     * hosts. So remember the last answer. */
    if (!r->was_asked || memcmp(r->asked, wanted, sizeof(wanted)) != 0) {
        memcpy(r->asked, wanted, sizeof(wanted));
        search_hosts(r, wanted);
        r->was_asked = true;
    }
    if (!r->fits) {
        (void)mu_buf_puts(out, "no single host has ");
        put_scarce(r, wanted, out);
        (void)mu_buf_puts(out, " free at the same time");
    }
    return !r->fits;
}

bool mst_room_explain(struct mst_room *r, const struct mu_app *app, struct mu_buf *out)
{
    /* Only the scheduler knows whether a drained host has the app's volumes. */
    bool may_need_drained_host =
        r->drained_host != NULL && app->disk_count + app->borrows.count > 0;
    if (r->is_unknown || may_need_drained_host || !explain_lack(r, app, out)) {
        return false;
    }
    if (r->drained_host != NULL) {
        (void)mu_buf_printf(out, "; " PLUG_DRAINED_FORMAT, r->drained_host,
                            r->drained_host);
    }
    return true;
}
