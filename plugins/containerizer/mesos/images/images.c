/* The containers that wait for their images. A "wait" is the request of one container
 * (struct nat_image_wait). It goes through these phases:
 *
 *   search  Find the credentials for the registry. Skipped if the store has the image.
 *   pull    All waits for the same image with the same credentials share one pull.
 *           If the disk is too full, it removes the unused images and tries again.
 *           After another failure, the wait pulls without the credentials.
 *   copy    If that fails too, find the masters' copy of the image, and pull that.
 *   use     Record on disk that the container uses the image, and read the image's
 *           configuration. A wait without a container only reads.
 */
#include "images.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "codec_image.h"
#include "collector.h"
#include "container/container.h"
#include "containers/images/credentials.h"
#include "containers/images/fallback.h"
#include "containers/images/kept.h"
#include "containers/images/pins.h"
#include "instance.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "kit/list.h"
#include "kit/texts.h"
#include "name.h"
#include "pull.h"
#include "store.h"
#include "tool.h"

/* One pull, and the waits that share it. */
struct shared_pull {
    struct shared_pull *next;
    struct nat_images *s;
    char *name, *login; /* login NULL: no credentials */
    char *renewed;      /* as in its waits */
    char *origin;
    bool only_asks, renews_flat, has_waited_for_space;
    struct nat_pull *pull; /* NULL: it waits for the removal of unused images */
    uint64_t began_ms;
    struct nat_image_wait *waits;
};

struct nat_images {
    struct nat_instance *n;
    char *dir; /* of the store; NULL: there is no place for one */
    char *docker_config;
    struct nat_registry registry;
    struct nat_store store;
    struct nat_collector *collector;
    struct shared_pull *pulls;
    bool is_recovered, is_making_space;
};

struct nat_image_wait {
    struct nat_image_wait *next; /* in the same pull */
    struct nat_images *s;
    struct nat_image_name name;
    struct mu_container_id container; /* empty: the wait only inspects the image */
    char *sandbox, *pull_config, *project_config;
    char *claim; /* of kept.h; NULL: none, or it has been used */
    bool force, only_resolves, never_pulls;
    nat_image_cb cb; /* NULL: cancelled */
    void *arg;

    struct plug_credentials_search *search; /* phase search */
    struct shared_pull *pull;               /* phase pull */
    bool seeks_copy;                        /* phase copy */
    char used[NAT_DIGEST_SIZE];             /* phase use */
    /* This is the second attempt, because the image's files were deleted from the
     * store. */
    bool is_second;
    /* The digits of the registry's digest by which a flat image is copied again. NULL:
     * the wait pulls by the name. */
    char *renewed;
    char *refusal; /* of the first pull, which users need to see; NULL: none */
    /* How the wait ends, for fail_later() and resolve_later(). */
    int code;
    char *text, *digest;
};

static void begin_search(struct nat_image_wait *w);
static void begin_pull(struct nat_image_wait *w, const char *login, const char *origin);

static bool only_inspects(const struct nat_image_wait *w)
{
    return w->container.s[0] == '\0';
}

/* ---- the end of a wait ---- */

static void wait_free(struct nat_image_wait *w)
{
    plug_copy_forget(w->s->n->host, w);
    nat_image_name_release(&w->name);
    free(w->claim);
    free(w->refusal);
    free(w->sandbox);
    free(w->pull_config);
    free(w->project_config);
    free(w->text);
    free(w->digest);
    free(w->renewed);
    free(w);
}

static void wait_fail(struct nat_image_wait *w, int code, const char *text)
{
    if (w->cb != NULL) {
        w->cb(w->arg, code, text, NULL);
    }
    wait_free(w);
}

static void on_fail(void *arg)
{
    struct nat_image_wait *w = arg;
    wait_fail(w, w->code, w->text);
}

static void fail_later(struct nat_image_wait *w, int code, const char *text)
{
    w->code = code;
    w->text = plug_strdup(text);
    plug_jobs_later(&w->s->n->jobs, on_fail, w);
}

/* ---- resolve ---- */

static void on_resolved(void *arg)
{
    struct nat_image_wait *w = arg;
    if (w->cb != NULL) {
        w->cb(w->arg, 0, w->text, &(struct nat_image){.digest = w->digest});
    }
    wait_free(w);
}

/* digits may be NULL. */
static void resolve_later(struct nat_image_wait *w, const char *digits, const char *text)
{
    w->digest = digits != NULL ? plug_format("sha256:%s", digits) : NULL;
    w->text = plug_strdup(text);
    plug_jobs_later(&w->s->n->jobs, on_resolved, w);
}

/* Return the digits of the registry's digest for the image that the store has under the
 * tag, or NULL. */
static const char *stored_digest(const struct nat_image_wait *w)
{
    const struct nat_stock *stock = &w->s->store.stock;
    const struct nat_stock_image *image = nat_stock_find(stock, w->name.full);
    mu_auto_free char *prefix = plug_format("%s@sha256:", w->name.repository);
    for (size_t i = stock->name_count; image != NULL && i-- > 0;) {
        const struct nat_stock_name *n = &stock->names[i];
        if (strcmp(n->digest, image->digest) == 0 &&
            strncmp(n->name, prefix, strlen(prefix)) == 0) {
            return n->name + strlen(prefix);
        }
    }
    return NULL;
}

/* ---- use ---- */

static void on_named(void *arg, int status, const char *text)
{
    (void)arg; /* after a failure, the next launch tries again */
    (void)status;
    (void)text;
}

static void report_facts(const struct nat_image_wait *w,
                         const struct plug_oci_config *config)
{
    const struct nat_stock *stock = &w->s->store.stock;
    struct mu_strings digests = {0};
    for (size_t i = 0; i < stock->name_count; i++) {
        const char *name = stock->names[i].name;
        if (strcmp(stock->names[i].digest, w->used) == 0 && strchr(name, '@') != NULL &&
            !plug_image_has_tag(name)) {
            mu_strings_add(&digests, name);
        }
    }
    const struct plug_oci_platform *p = &config->platform;
    mu_auto_free char *platform = p->os[0] != '\0' && p->architecture[0] != '\0'
                                      ? plug_format("%s/%s", p->os, p->architecture)
                                      : NULL;
    const struct mu_image_facts facts = {.struct_size = sizeof(facts),
                                         .volumes = config->volumes,
                                         .exposed_ports = config->exposed_ports,
                                         .user = config->user,
                                         .platform = platform,
                                         .healthcheck = config->healthcheck,
                                         .digests = digests};
    w->cb(w->arg, 0, "", &(struct nat_image){.facts = &facts});
    mu_strings_release(&digests);
}

static void on_used(void *arg,
                    int status,
                    const char *text,
                    const struct mu_strings *layers,
                    const struct plug_oci_config *config)
{
    struct nat_image_wait *w = arg;
    if (w->cb == NULL) {
        nat_store_unuse(&w->s->store, &w->container);
        wait_free(w);
        return;
    }
    if (status == -ENOENT && !w->is_second) {
        w->is_second = true;
        begin_search(w);
        return;
    }
    if (status < 0) {
        wait_fail(w, status, text);
        return;
    }
    if (only_inspects(w)) {
        report_facts(w, config);
        wait_free(w);
        return;
    }
    /* By this name, the clean-up sees that the image had a tag which it must spare. */
    if (w->name.pinned != NULL &&
        nat_stock_find(&w->s->store.stock, w->name.pinned) == NULL) {
        const struct nat_store_new named = {.digest = w->used, .names = {w->name.pinned}};
        nat_store_add(&w->s->store, &named, on_named, NULL);
    }
    const struct nat_image image = {.layers = layers,
                                    .entrypoint = &config->entrypoint,
                                    .cmd = &config->cmd,
                                    .env = &config->env,
                                    .volumes = &config->volumes,
                                    .workdir = config->workdir,
                                    .stop_signal = config->stop_signal,
                                    .user = config->user};
    w->cb(w->arg, 0, "", &image);
    wait_free(w);
}

static void begin_use(struct nat_image_wait *w, const char *digest)
{
    memcpy(w->used, digest, sizeof(w->used));
    nat_store_use(&w->s->store, &w->container, digest, on_used, w);
}

/* ---- pull ---- */

/* The pull has failed. Returns the image that containers/images/fallback.h allows
 * instead, or NULL. */
static const struct nat_stock_image *find_fallback(const struct nat_image_wait *w)
{
    const struct nat_stock *stock = &w->s->store.stock;
    const struct nat_container *c = nat_container_find(w->s->n, w->container.s);
    if (c == NULL || c->task->container.type != MU_CONTAINER_DOCKER ||
        plug_registry_secret_of(c->task) == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < stock->use_count; i++) {
        const struct nat_container *other =
            nat_container_find(w->s->n, stock->uses[i].container.s);
        if (other != NULL && other->task != NULL &&
            plug_image_stands_in(other->task, c->task)) {
            return nat_stock_get(stock, stock->uses[i].digest);
        }
    }
    return nat_stock_find(stock, w->name.full);
}

static void shared_free(struct shared_pull *p)
{
    PLUG_UNLINK(&p->s->pulls, p);
    free(p->name);
    free(p->login);
    free(p->renewed);
    free(p->origin);
    free(p);
}

static void on_copy_found(void *arg, const char *name)
{
    struct nat_image_wait *w = arg;
    struct nat_image_name parsed;
    struct mu_error err;
    w->seeks_copy = false;
    if (name == NULL || w->s->n->is_stopping ||
        nat_image_name_parse(name, &w->s->registry, &parsed, &err) < 0) {
        wait_fail(w, MU_E_IMAGE, w->refusal);
        return;
    }
    /* The store knows the copy only by its own name, which other projects cannot use. */
    nat_image_name_release(&w->name);
    w->name = parsed;
    const struct nat_stock_image *image = nat_stock_find(&w->s->store.stock, parsed.full);
    if (image != NULL) {
        begin_use(w, image->digest);
    } else {
        begin_pull(w, NULL, "");
    }
}

/* The registry has not sent the image, with or without credentials. */
static void after_failed_pull(struct nat_image_wait *w)
{
    const struct mu_host *host = w->s->n->host;
    const struct nat_stock_image *stored =
        nat_stock_find(&w->s->store.stock, w->name.full);
    const struct nat_stock_image *fallback = !w->only_resolves ? find_fallback(w) : NULL;
    mu_auto_free char *claim = mu_steal(&w->claim);
    if (fallback != NULL) {
        host->log(host, MU_WARN,
                  "a pull has failed, so the task tries the host's copy of the image",
                  "container=%s image=%s", w->container.s, w->name.full);
        begin_use(w, fallback->digest);
    } else if (w->renewed != NULL && stored != NULL) {
        begin_use(w, stored->digest);
    } else if (w->only_resolves && !w->force && stored_digest(w) != NULL) {
        resolve_later(w, stored_digest(w), w->refusal);
    } else if (!w->only_resolves && plug_copy_find(host, claim, on_copy_found, w)) {
        w->seeks_copy = true;
    } else {
        fail_later(w, MU_E_IMAGE, w->refusal);
    }
}

static void on_pulled(void *arg, int status, const char *text, const char *digest);

static void start_pull(struct shared_pull *p, const struct nat_image_name *name)
{
    const struct nat_pull_ask ask = {.name = name,
                                     .folder = p->s->registry.folder,
                                     .login = p->login,
                                     .origin = p->origin,
                                     .only_asks = p->only_asks,
                                     .renews_flat = p->renews_flat,
                                     .digest = p->renewed};
    p->pull = nat_pull_start(&p->s->store, &ask, on_pulled, p);
}

static void on_space_made(void *arg, int status, const char *text)
{
    struct nat_images *s = arg;
    (void)status; /* the pulls show whether the space suffices */
    (void)text;
    s->is_making_space = false;
    for (struct shared_pull *p = s->pulls, *next; p != NULL; p = next) {
        next = p->next;
        if (p->pull == NULL && p->waits != NULL) {
            start_pull(p, &p->waits->name);
        } else if (p->pull == NULL) {
            shared_free(p);
        }
    }
}

/* The collector does not see the need, because a failed pull leaves nothing. */
static void make_space(struct nat_images *s)
{
    /* The host's copy of an image is the fallback of its pull. */
    struct mu_strings spared = {0};
    for (const struct shared_pull *p = s->pulls; p != NULL; p = p->next) {
        mu_strings_add(&spared, p->name);
    }
    s->is_making_space = true;
    nat_collector_prune(s->collector, &spared, on_space_made, s);
    mu_strings_release(&spared);
}

static void on_pulled(void *arg, int status, const char *text, const char *digest)
{
    struct shared_pull *p = arg;
    struct nat_images *s = p->s;
    /* Another pull may have made space meanwhile, so each pull gets a second attempt. */
    if (status == -ENOSPC && !p->has_waited_for_space &&
        nat_collector_is_on(s->collector)) {
        p->has_waited_for_space = true;
        p->pull = NULL;
        if (!s->is_making_space) {
            make_space(s);
        }
        return;
    }
    struct nat_image_wait *waits = p->waits;
    const struct mu_host *host = s->n->host;
    bool may_omit_login = p->login != NULL && status != -ENOSPC;
    status = status == -ENOSPC ? MU_E_IMAGE : status;
    if (status == 0 && !p->only_asks) {
        host->gauge_set(host,
                        "containerizer/mesos/provisioner/docker_store/image_pull_ms",
                        (double)(host->now_ms(host) - p->began_ms));
    }
    /* A callback may ask for the same image again. That must begin a new pull, so take
     * the finished pull off the list first. */
    shared_free(p);
    for (struct nat_image_wait *w = waits; w != NULL; w = w->next) {
        w->pull = NULL;
    }
    while (waits != NULL) {
        struct nat_image_wait *w = waits;
        waits = w->next;
        w->next = NULL;
        if (status == MU_E_IMAGE && w->refusal == NULL) {
            w->refusal = plug_strdup(text);
        }
        if (status == 0 && w->only_resolves) {
            resolve_later(w, digest, "");
        } else if (status == 0) {
            begin_use(w, digest);
        } else if (status == MU_E_IMAGE && may_omit_login) {
            /* Registries refuse expired credentials even for a public image. */
            begin_pull(w, NULL, "");
        } else if (status == MU_E_IMAGE) {
            after_failed_pull(w);
        } else {
            /* A callback may cancel another of these waits. So defer the callbacks until
             * after this loop. */
            fail_later(w, status, text);
        }
    }
    nat_collector_watch(s->collector);
}

static void begin_pull(struct nat_image_wait *w, const char *login, const char *origin)
{
    struct nat_images *s = w->s;
    struct shared_pull *p = s->pulls;
    assert(w->name.full != NULL); /* a wait without a name fails before it gets here */
    while (p != NULL &&
           (strcmp(p->name, w->name.full) != 0 || !plug_same_text(p->login, login) ||
            p->only_asks != w->only_resolves || p->renews_flat != only_inspects(w) ||
            !plug_same_text(p->renewed, w->renewed))) {
        p = p->next;
    }
    if (p == NULL) {
        p = PLUG_NEW(struct shared_pull);
        *p = (struct shared_pull){.next = s->pulls,
                                  .s = s,
                                  .name = plug_strdup(w->name.full),
                                  .login = plug_strdup(login),
                                  .renewed = plug_strdup(w->renewed),
                                  .origin = plug_strdup(origin),
                                  .only_asks = w->only_resolves,
                                  .renews_flat = only_inspects(w),
                                  .began_ms = s->n->host->now_ms(s->n->host)};
        s->pulls = p;
        start_pull(p, &w->name);
    }
    w->pull = p;
    w->next = p->waits;
    p->waits = w;
}

/* ---- search ---- */

static void on_credentials(void *arg, const struct plug_credentials *found)
{
    struct nat_image_wait *w = arg;
    w->search = NULL;
    begin_pull(w, found->login.file, found->origin);
}

static void begin_search(struct nat_image_wait *w)
{
    struct nat_images *s = w->s;
    if (w->never_pulls) {
        mu_auto_free char *text =
            plug_format("this host has no image '%s'", w->name.given);
        fail_later(w, MU_E_NOT_FOUND, text);
        return;
    }
    if (s->registry.folder != NULL) {
        begin_pull(w, NULL, "");
        return;
    }
    const struct plug_credentials_ask ask = {.sandbox = w->sandbox,
                                             .image = w->name.full,
                                             .flag = s->docker_config,
                                             .pull_config = w->pull_config,
                                             .project_config = w->project_config};
    w->search = plug_credentials_find(&s->n->jobs, &ask, on_credentials, w);
}

/* ---- the calls ---- */

/* Open the store when the first image is needed, because most agents need none. */
static int need_store(struct nat_images *s, struct mu_error *err)
{
    if (nat_store_is_open(&s->store)) {
        return 0;
    }
    if (s->dir == NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "there is no place for images: set --docker_store_dir or "
                       "--work_dir on the agent");
    }
    int rc = nat_store_open(&s->store, s->n, s->dir, err);
    if (rc == 0 && s->is_recovered) {
        /* The recovery could not tell a closed store which containers have survived. */
        for (size_t i = 0; i < s->store.stock.use_count; i++) {
            struct nat_stock_use *use = &s->store.stock.uses[i];
            use->is_kept = nat_container_find(s->n, use->container.s) != NULL;
        }
        nat_store_recovered(&s->store);
    }
    return rc;
}

struct nat_image_wait *nat_images_get(struct nat_images *s,
                                      const struct nat_image_ask *ask,
                                      nat_image_cb cb,
                                      void *arg)
{
    struct nat_image_wait *w = PLUG_NEW(struct nat_image_wait);
    struct mu_error err;
    *w = (struct nat_image_wait){
        .s = s,
        .project_config = plug_strdup(ask->project_config),
        .never_pulls = ask->never_pulls,
        .claim = ask->task != NULL ? plug_claim_of_task(ask->task) : NULL,
        .sandbox = plug_strdup(ask->sandbox),
        .pull_config = plug_strdup(ask->pull_config),
        .force = ask->force,
        .only_resolves = ask->only_resolves,
        .cb = cb,
        .arg = arg};
    if (ask->container != NULL) {
        w->container = *ask->container;
    }
    int rc = s->n->is_stopping
                 ? mu_fail(&err, -ECANCELED, "the agent is stopping")
                 : nat_image_name_parse(ask->name, &s->registry, &w->name, &err);
    if (rc == 0) {
        rc = need_store(s, &err);
    }
    if (rc < 0) {
        fail_later(w, rc, err.text);
        return w;
    }
    const struct nat_stock_image *image = nat_stock_find(&s->store.stock, w->name.full);
    /* The configuration of a flat image may lack the health check. Copy the image again
     * by its digest, so that the tag keeps its content. If that is impossible, the flat
     * image gives the facts. */
    if (image != NULL && image->is_flat && only_inspects(w) && !w->force &&
        !w->only_resolves && !w->never_pulls && s->registry.folder == NULL) {
        w->renewed = plug_strdup(stored_digest(w));
    }
    if (ask->only_resolves && s->registry.folder != NULL) {
        resolve_later(w, NULL,
                      "its images are files in the directory of --docker_registry");
    } else if (image != NULL && !ask->force && !ask->only_resolves &&
               w->renewed == NULL) {
        begin_use(w, image->digest);
    } else {
        begin_search(w);
    }
    return w;
}

void nat_images_cancel(struct nat_image_wait *w)
{
    if (w == NULL) {
        return;
    }
    w->cb = NULL;
    if (w->search != NULL || w->seeks_copy) {
        plug_credentials_cancel(w->search);
        wait_free(w);
    } else if (w->pull != NULL) {
        struct shared_pull *p = w->pull;
        PLUG_UNLINK(&p->waits, w);
        wait_free(w);
        if (p->waits == NULL && p->pull != NULL) {
            nat_pull_cancel(p->pull);
            shared_free(p);
        }
    }
    /* In all other phases, a pending callback frees the wait. */
}

int nat_images_progress(const struct nat_image_wait *w,
                        uint64_t *out_mark,
                        struct mu_buf *text)
{
    if (w->pull == NULL || w->pull->pull == NULL) {
        return -ESRCH;
    }
    nat_pull_progress(w->pull->pull, out_mark, text);
    return 0;
}

const char *nat_images_dir(const struct nat_images *s)
{
    return s->store.shelf.dir;
}

void nat_images_keep(struct nat_images *s, const struct mu_container_id *container)
{
    nat_store_keep(&s->store, container);
}

void nat_images_recovered(struct nat_images *s)
{
    s->is_recovered = true;
    if (nat_store_is_open(&s->store)) {
        nat_store_recovered(&s->store);
        nat_collector_watch(s->collector);
    }
}

void nat_images_release(struct nat_images *s, const struct mu_container_id *container)
{
    nat_store_unuse(&s->store, container);
}

void nat_images_prune(struct nat_images *s,
                      const struct mu_strings *excluded,
                      nat_images_pruned_cb cb,
                      void *arg)
{
    nat_collector_prune(s->collector, excluded, cb, arg);
}

/* ---- starting and stopping ---- */

/* Muster supports only the provider DOCKER. Other providers cause only a warning, because
 * the agent can still run. The agent refuses to launch a task with an image of such a
 * provider. */
static void check_providers(const struct mu_host *host, const char *providers)
{
    if (providers != NULL && strcasecmp(providers, "docker") != 0) {
        host->log(host, MU_WARN, "only images of the provider DOCKER are supported",
                  "image_providers=%s", providers);
    }
}

int nat_images_create(struct nat_instance *n,
                      struct nat_images **out,
                      struct mu_error *err)
{
    const struct mu_flags *values = n->values;
    const char *dir = mu_flags_string(values, "docker_store_dir");
    const char *config = mu_flags_string(values, "docker_config");
    if (dir != NULL && dir[0] != '/') {
        return mu_fail(err, MU_E_INVALID,
                       "--docker_store_dir: '%s' is not an absolute path", dir);
    }
    int rc = config != NULL ? plug_credentials_check_flag(config, err) : 0;
    if (rc < 0) {
        return mu_wrap(err, rc, "--docker_config");
    }
    struct nat_images *s = PLUG_NEW(struct nat_images);
    s->n = n;
    s->store.n = n;
    s->dir = plug_strdup(dir);
    s->docker_config = plug_strdup(config);
    rc =
        nat_registry_parse(mu_flags_string(values, "docker_registry"), &s->registry, err);
    rc = rc < 0 ? mu_wrap(err, rc, "--docker_registry")
                : nat_collector_create(&s->store, &s->registry,
                                       mu_flags_string(values, "image_gc_config"),
                                       &s->collector, err);
    if (rc < 0) {
        nat_images_destroy(s);
        return rc;
    }
    check_providers(n->host, mu_flags_string(values, "image_providers"));
    *out = s;
    return 0;
}

void nat_images_start(struct nat_images *s)
{
    const struct mu_host *host = s->n->host;
    const char *work_dir = host->work_dir(host);
    struct mu_error err;
    if (s->dir == NULL && work_dir != NULL) {
        s->dir = plug_format("%s/images", work_dir);
    }
    /* Containers that survived the restart may use images, so open the store now if it
     * exists. If the store cannot be opened, the agent can still run tasks that have no
     * image. */
    if (s->dir != NULL && access(s->dir, F_OK) == 0 && need_store(s, &err) < 0) {
        host->log(host, MU_WARN, "no images for native containers", "error=%s", err.text);
    }
}

void nat_images_stop(struct nat_images *s)
{
    nat_collector_stop(s->collector);
    /* Each pull fails when its program ends, and reports that to its waits. */
    nat_tools_stop(s->n);
}

void nat_images_destroy(struct nat_images *s)
{
    if (s != NULL) {
        nat_store_close(&s->store);
        nat_collector_destroy(s->collector);
        nat_registry_release(&s->registry);
        free(s->dir);
        free(s->docker_config);
        free(s);
    }
}
