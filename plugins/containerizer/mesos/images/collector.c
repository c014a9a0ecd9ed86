#include "collector.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "containers/images/codec_gc_config.h"
#include "containers/images/disk.h"
#include "containers/images/pins.h"
#include "kit/alloc.h"
#include "kit/jobs.h"

struct nat_collector {
    struct nat_store *s;
    const struct nat_registry *registry;
    struct plug_gc_config config;
    struct mu_timer *timer;
    bool is_busy; /* a round is under way */
    /* The disk was short of space at the last measurement. */
    bool was_short;
    /* The collector has already warned that the disk is almost full and that no image can
     * be removed. */
    bool has_warned;
    struct plug_disk disk;
    int disk_status;
    char removing[NAT_DIGEST_SIZE];
};

/* ---- which images stay ---- */

/* Compare complete names, because users write short names such as "busybox". */
static bool is_same(const struct nat_collector *c, const char *written, const char *name)
{
    struct nat_image_name parsed;
    if (nat_image_name_parse(written, c->registry, &parsed, NULL) < 0) {
        return false;
    }
    bool is_it =
        strcmp(parsed.full, name) == 0 || plug_image_is_pin_of(name, parsed.full);
    nat_image_name_release(&parsed);
    return is_it;
}

static bool is_excluded(void *arg, const char *name)
{
    const struct nat_collector *c = arg;
    for (size_t i = 0; i < c->config.excluded_count; i++) {
        if (is_same(c, c->config.excluded[i], name)) {
            return true;
        }
    }
    return false;
}

/* ---- one round ---- */

static void measure(struct nat_collector *c);

static void on_watch_due(void *arg)
{
    struct nat_collector *c = arg;
    c->timer = NULL;
    c->is_busy = true;
    measure(c);
}

static void end_round(struct nat_collector *c)
{
    c->is_busy = false;
    nat_collector_watch(c);
}

static void on_removed(void *arg, int status, const char *text)
{
    struct nat_collector *c = arg;
    const struct mu_host *host = c->s->n->host;
    if (status < 0) {
        if (!c->s->n->is_stopping) {
            host->log(host, MU_WARN, "image cannot be removed", "image=%s error=%s",
                      c->removing, text);
        }
        end_round(c);
        return;
    }
    host->log(host, MU_INFO, "image removed to free disk space", "image=%s disk=%s",
              c->removing, c->s->shelf.dir);
    /* Measure again after each image, so that no more images are removed than
     * necessary. */
    measure(c);
}

static void remove_one(struct nat_collector *c)
{
    const struct mu_host *host = c->s->n->host;
    const struct nat_stock_image *image =
        nat_store_may_remove(c->s) ? nat_stock_oldest(&c->s->stock, is_excluded, c)
                                   : NULL;
    if (image != NULL) {
        memcpy(c->removing, image->digest, sizeof(c->removing));
        nat_store_remove(c->s, c->removing, on_removed, c);
        return;
    }
    nat_store_sweep(c->s);
    if (!c->has_warned && nat_store_may_remove(c->s)) {
        /* Log this once, not at every measurement. */
        host->log(host, MU_WARN,
                  "disk with the images of native containers is almost full, and all "
                  "images are in use",
                  "disk=%s", c->s->shelf.dir);
        c->has_warned = true;
    }
    end_round(c);
}

static void on_look(void *arg)
{
    struct nat_collector *c = arg;
    c->disk_status = plug_disk_measure(c->s->shelf.dir, &c->disk);
}

static void on_looked(void *arg)
{
    struct nat_collector *c = arg;
    bool is_short =
        c->disk_status == 0 && plug_disk_free_share(&c->disk) < c->config.headroom;
    /* Remove an image only if the disk was short of space at two measurements in a row.
     * This gives the agent time to remove old sandboxes first, which may free enough
     * space. */
    bool may_remove = is_short && c->was_short && !c->s->n->is_stopping;
    c->was_short = is_short;
    c->has_warned = c->has_warned && is_short;
    if (may_remove) {
        remove_one(c);
    } else {
        end_round(c);
    }
}

static void measure(struct nat_collector *c)
{
    plug_jobs_work(&c->s->n->jobs, on_look, on_looked, c);
}

/* ---- starting and stopping ---- */

void nat_collector_watch(struct nat_collector *c)
{
    const struct mu_host *host = c->s->n->host;
    if (!c->is_busy && c->timer == NULL && c->s->stock.image_count > 0 &&
        !c->s->n->is_stopping) {
        c->timer = host->timer_start(host, c->config.interval_ms, on_watch_due, c);
    }
}

bool nat_collector_is_on(const struct nat_collector *c)
{
    return c->config.headroom > 0;
}

void nat_collector_stop(struct nat_collector *c)
{
    const struct mu_host *host = c->s->n->host;
    host->timer_cancel(host, c->timer);
    c->timer = NULL;
}

int nat_collector_create(struct nat_store *s,
                         const struct nat_registry *registry,
                         const char *config,
                         struct nat_collector **out,
                         struct mu_error *err)
{
    struct plug_gc_config parsed;
    int rc = plug_decode_gc_config(config, &parsed, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "--image_gc_config");
    }
    struct nat_collector *c = PLUG_NEW(struct nat_collector);
    *c = (struct nat_collector){.s = s, .registry = registry, .config = parsed};
    *out = c;
    return 0;
}

void nat_collector_destroy(struct nat_collector *c)
{
    if (c != NULL) {
        plug_gc_config_release(&c->config);
        free(c);
    }
}

/* ---- prune ---- */

struct prune {
    struct nat_collector *c;
    struct mu_strings excluded;
    nat_pruned_cb cb;
    void *arg;
    char removing[NAT_DIGEST_SIZE];
};

static bool is_excluded_here(void *arg, const char *name)
{
    const struct prune *p = arg;
    for (size_t i = 0; i < p->excluded.count; i++) {
        if (is_same(p->c, p->excluded.v[i], name)) {
            return true;
        }
    }
    return is_excluded(p->c, name);
}

static void prune_end(struct prune *p, int status, const char *text)
{
    p->cb(p->arg, status, text);
    mu_strings_release(&p->excluded);
    free(p);
}

static void on_pruned(void *arg, int status, const char *text);

/* Remove the next image, until no unused image is left. */
static void prune_next(void *arg)
{
    struct prune *p = arg;
    struct nat_store *s = p->c->s;
    if (s->n->is_stopping) {
        prune_end(p, -ECANCELED, "the agent is stopping");
        return;
    }
    if (!nat_store_is_open(s)) {
        prune_end(p, 0, ""); /* this agent has never had an image */
        return;
    }
    if (!nat_store_may_remove(s)) {
        prune_end(p, MU_E_UNAVAILABLE,
                  s->is_recovered ? "an image is being added: try it again"
                                  : "the agent has not found its containers yet");
        return;
    }
    const struct nat_stock_image *image =
        nat_stock_oldest(&s->stock, is_excluded_here, p);
    if (image == NULL) {
        prune_end(p, 0, "");
        return;
    }
    memcpy(p->removing, image->digest, sizeof(p->removing));
    nat_store_remove(s, p->removing, on_pruned, p);
}

static void on_pruned(void *arg, int status, const char *text)
{
    struct prune *p = arg;
    const struct mu_host *host = p->c->s->n->host;
    if (status < 0) {
        prune_end(p, status, text);
        return;
    }
    host->log(host, MU_INFO, "unused image removed", "image=%s", p->removing);
    prune_next(p);
}

void nat_collector_prune(struct nat_collector *c,
                         const struct mu_strings *excluded,
                         nat_pruned_cb cb,
                         void *arg)
{
    struct prune *p = PLUG_NEW(struct prune);
    *p = (struct prune){.c = c, .cb = cb, .arg = arg};
    if (excluded != NULL) {
        mu_strings_copy(&p->excluded, excluded);
    }
    plug_jobs_later(&c->s->n->jobs, prune_next, p);
}
