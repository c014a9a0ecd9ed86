#include "store.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "kit/jobs.h"
#include "tool.h"

enum { SPARE_MS = 3600 * 1000 };

/* One change of the directories. */
struct nat_store_change {
    struct nat_store_change *next;
    struct nat_store *s;
    mu_cb work, done;

    char digest[NAT_DIGEST_SIZE];
    char *dir, *names[2];
    bool is_used; /* a container uses the image */
    struct mu_container_id container;
    struct plug_oci_config config;
    struct mu_pairs new_layers;
    struct mu_strings layer_dirs; /* of a used image */
    struct mu_strings held;       /* the keys that a sweep spares */
    struct mu_strings garbage;    /* directories to delete */
    struct mu_strings old_names;  /* of an image that is being removed */
    bool is_image_kept;           /* its removal has failed */
    int code;
    struct mu_error err;

    nat_store_cb cb; /* NULL: no callback */
    nat_store_used_cb used_cb;
    void *arg;
};

/* ---- the queue of changes ---- */

static struct nat_store_change *
change_create(struct nat_store *s, const char *digest, mu_cb work, mu_cb done)
{
    struct nat_store_change *c = PLUG_NEW(struct nat_store_change);
    c->s = s;
    c->work = work;
    c->done = done;
    (void)snprintf(c->digest, sizeof(c->digest), "%s", digest); /* fits; may be "" */
    return c;
}

static void change_free(struct nat_store_change *c)
{
    plug_oci_config_release(&c->config);
    mu_pairs_release(&c->new_layers);
    mu_strings_release(&c->layer_dirs);
    mu_strings_release(&c->held);
    mu_strings_release(&c->garbage);
    mu_strings_release(&c->old_names);
    free(c->dir);
    free(c->names[0]);
    free(c->names[1]);
    free(c);
}

static void start_change(struct nat_store *s);
static void begin_sweep(struct nat_store *s);

static void on_change_over(void *arg)
{
    struct nat_store *s = arg;
    struct nat_store_change *c = s->first_change;
    s->first_change = c->next;
    if (s->first_change != NULL) {
        start_change(s);
    }
    c->done(c);
    change_free(c);
}

static void on_change(void *arg)
{
    struct nat_store *s = arg;
    /* first_change does not change until on_change_over(). */
    s->first_change->work(s->first_change);
}

static void start_change(struct nat_store *s)
{
    plug_jobs_work(&s->n->jobs, on_change, on_change_over, s);
}

static void change_begin(struct nat_store_change *c)
{
    struct nat_store *s = c->s;
    if (s->first_change == NULL) {
        s->first_change = s->last_change = c;
        start_change(s);
    } else {
        s->last_change->next = c;
        s->last_change = c;
    }
}

/* ---- opening and closing ---- */

int nat_store_open(struct nat_store *s,
                   struct nat_instance *n,
                   const char *dir,
                   struct mu_error *err)
{
    struct mu_strings leftovers = {0};
    struct nat_stock stock = {0};
    int rc = nat_shelf_open(dir, &s->shelf, &stock, &leftovers, err);
    if (rc < 0) {
        nat_stock_release(&stock);
        mu_strings_release(&leftovers);
        return rc;
    }
    s->n = n;
    s->stock = stock;
    for (size_t i = 0; i < leftovers.count; i++) {
        nat_store_discard(s, leftovers.v[i]);
    }
    mu_strings_release(&leftovers);
    /* The last agent may have died between the change of an image and of its layers. */
    nat_store_sweep(s);
    return 0;
}

bool nat_store_is_open(const struct nat_store *s)
{
    return s->shelf.dir != NULL;
}

void nat_store_close(struct nat_store *s)
{
    nat_shelf_close(&s->shelf);
    nat_stock_release(&s->stock);
    mu_strings_release(&s->held);
    mu_strings_release(&s->spare);
}

/* ---- adding images ---- */

static void add(void *arg)
{
    struct nat_store_change *c = arg;
    const struct nat_shelf *shelf = &c->s->shelf;
    for (size_t i = 0; c->code == 0 && i < c->new_layers.count; i++) {
        const struct mu_pair *layer = &c->new_layers.v[i];
        c->code = nat_shelf_add_layer(shelf, layer->value, layer->key, &c->err);
    }
    if (c->code == 0 && c->dir != NULL) {
        c->code = nat_shelf_add(shelf, c->dir, c->digest, c->is_used, &c->err);
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(c->names); i++) {
        if (c->code == 0 && c->names[i] != NULL) {
            c->code = nat_shelf_name(shelf, c->names[i], c->digest, &c->err);
        }
    }
}

static void on_added(void *arg)
{
    struct nat_store_change *c = arg;
    struct nat_store *s = c->s;
    s->adding--;
    if (c->digest[0] == '\0') {
        s->spare_until_ms = s->n->host->now_ms(s->n->host) + SPARE_MS;
        for (size_t i = 0; i < c->new_layers.count; i++) {
            mu_strings_add(&s->spare, c->new_layers.v[i].key);
        }
    } else if (c->code == 0) {
        nat_stock_add(&s->stock, c->digest, s->n->host->wall_ms(s->n->host));
        nat_stock_get(&s->stock, c->digest)->is_flat &= c->dir == NULL;
        for (size_t i = 0; i < PLUG_COUNT_OF(c->names); i++) {
            if (c->names[i] != NULL) {
                nat_stock_name(&s->stock, c->names[i], c->digest);
            }
        }
    }
    c->cb(c->arg, c->code, c->code < 0 ? c->err.text : "");
}

void nat_store_add(struct nat_store *s,
                   const struct nat_store_new *image,
                   nat_store_cb cb,
                   void *arg)
{
    struct nat_store_change *c =
        change_create(s, image->digest != NULL ? image->digest : "", add, on_added);
    c->dir = plug_strdup(image->dir);
    if (image->layers != NULL) {
        mu_pairs_copy(&c->new_layers, image->layers);
    }
    c->is_used = nat_stock_is_used(&s->stock, c->digest);
    c->names[0] = plug_strdup(image->names[0]);
    c->names[1] = plug_strdup(image->names[1]);
    c->cb = cb;
    c->arg = arg;
    s->adding++;
    change_begin(c);
}

static void hold(void *arg)
{
    (void)arg; /* this change only waits for the earlier ones */
}

static void on_held(void *arg)
{
    const struct nat_store_change *c = arg;
    c->cb(c->arg, 0, "");
}

void nat_store_hold(struct nat_store *s,
                    const struct nat_layers *layers,
                    nat_store_cb cb,
                    void *arg)
{
    for (size_t i = 0; i < layers->count; i++) {
        mu_strings_add(&s->held, layers->v[i].key);
    }
    struct nat_store_change *c = change_create(s, "", hold, on_held);
    c->cb = cb;
    c->arg = arg;
    change_begin(c);
}

void nat_store_let_go(struct nat_store *s, const struct nat_layers *layers)
{
    for (size_t i = 0; i < layers->count; i++) {
        size_t at = 0;
        while (strcmp(s->held.v[at], layers->v[i].key) != 0) {
            at++;
        }
        free(s->held.v[at]);
        s->held.v[at] = s->held.v[--s->held.count];
    }
    /* A layer may have lost its last image while it was held. */
    if (s->n->host->now_ms(s->n->host) >= s->spare_until_ms) {
        mu_strings_release(&s->spare);
    }
    begin_sweep(s);
}

bool nat_store_pin(struct nat_store *s, const char *digest)
{
    struct nat_stock_image *image = nat_stock_get(&s->stock, digest);
    if (image != NULL) {
        image->pins++;
    }
    return image != NULL;
}

void nat_store_unpin(struct nat_store *s, const char *digest)
{
    struct nat_stock_image *image = nat_stock_get(&s->stock, digest);
    /* The store may have dropped the image from its list, because the image's files were
     * deleted. */
    if (image != NULL && image->pins > 0) {
        image->pins--;
    }
}

/* ---- uses ---- */

static void use(void *arg)
{
    struct nat_store_change *c = arg;
    c->code = nat_shelf_use(&c->s->shelf, c->container.s, c->digest, &c->config,
                            &c->layer_dirs, &c->err);
}

static void on_used(void *arg)
{
    struct nat_store_change *c = arg;
    struct nat_store *s = c->s;
    if (c->code < 0) {
        nat_stock_unuse(&s->stock, c->container.s);
        if (c->code == -ENOENT) {
            s->n->host->log(s->n->host, MU_WARN, "files of an image were deleted",
                            "image=%s store=%s", c->digest, s->shelf.dir);
            nat_stock_drop(&s->stock, c->digest);
        }
        c->used_cb(c->arg, c->code, c->err.text, NULL, NULL);
        return;
    }
    c->used_cb(c->arg, 0, "", &c->layer_dirs, &c->config);
}

void nat_store_use(struct nat_store *s,
                   const struct mu_container_id *container,
                   const char *digest,
                   nat_store_used_cb cb,
                   void *arg)
{
    struct nat_store_change *c = change_create(s, digest, use, on_used);
    c->container = *container;
    c->used_cb = cb;
    c->arg = arg;
    /* Record the use at once, so that nothing removes the image. */
    if (container->s[0] != '\0') {
        nat_stock_use(&s->stock, container, digest, true);
    }
    nat_stock_touch(&s->stock, c->digest, s->n->host->wall_ms(s->n->host));
    change_begin(c);
}

static void unuse(void *arg)
{
    const struct nat_store_change *c = arg;
    nat_shelf_unuse(&c->s->shelf, c->container.s, c->digest);
}

static void on_unused(void *arg)
{
    (void)arg; /* no caller waits for this change */
}

void nat_store_unuse(struct nat_store *s, const struct mu_container_id *container)
{
    const struct nat_stock_use *found = nat_stock_use_of(&s->stock, container->s);
    if (found == NULL) {
        return;
    }
    struct nat_store_change *c = change_create(s, found->digest, unuse, on_unused);
    c->container = *container;
    nat_stock_unuse(&s->stock, c->container.s);
    nat_stock_touch(&s->stock, c->digest, s->n->host->wall_ms(s->n->host));
    change_begin(c);
}

void nat_store_keep(struct nat_store *s, const struct mu_container_id *container)
{
    struct nat_stock_use *found = nat_stock_use_of(&s->stock, container->s);
    if (found != NULL) {
        found->is_kept = true;
    }
}

void nat_store_recovered(struct nat_store *s)
{
    s->is_recovered = true;
    /* Go backwards, because a removal moves the last element into the freed slot. */
    for (size_t i = s->stock.use_count; i-- > 0;) {
        if (!s->stock.uses[i].is_kept) {
            const struct mu_container_id gone = s->stock.uses[i].container;
            nat_store_unuse(s, &gone);
        }
    }
}

/* ---- removing images ---- */

bool nat_store_may_remove(const struct nat_store *s)
{
    /* The store may already have the image that is being added. Removing the existing
     * copy at the same time would leave a name without an image. */
    return s->is_recovered && s->adding == 0;
}

static void on_discarded(void *arg, int status, const char *text)
{
    struct nat_store_change *c = arg;
    const struct mu_host *host = c->s->n->host;
    if (status < 0 && !c->s->n->is_stopping) {
        host->log(host, MU_WARN, "files of an image cannot be removed", "dir=%s error=%s",
                  c->garbage.v[0], text);
    }
    if (c->cb != NULL) {
        c->cb(c->arg, status, text);
    }
    change_free(c);
}

/* Remove directories in work/ with rm, which copes with every tree. c is not put into the
 * queue of changes. It only holds the callback's data. */
static void discard(struct nat_store_change *c)
{
    static const char *const command[] = {"rm", "-rf", "--one-file-system", "--"};
    mu_auto_free const char **argv =
        plug_alloc(sizeof(command) + (c->garbage.count + 1) * sizeof(*argv));
    memcpy(argv, command, sizeof(command));
    for (size_t i = 0; i < c->garbage.count; i++) {
        argv[PLUG_COUNT_OF(command) + i] = c->garbage.v[i];
    }
    const struct nat_tool_ask ask = {.dir = c->s->shelf.dir, .argv = argv};
    (void)nat_tool_start(c->s->n, &ask, on_discarded, c);
}

void nat_store_discard(struct nat_store *s, const char *dir)
{
    struct nat_store_change *c = PLUG_NEW(struct nat_store_change);
    c->s = s;
    mu_strings_add(&c->garbage, dir);
    discard(c);
}

static void sweep(void *arg)
{
    struct nat_store_change *c = arg;
    c->code = nat_shelf_sweep(&c->s->shelf, &c->held, &c->garbage, &c->err);
}

static void take(void *arg)
{
    struct nat_store_change *c = arg;
    c->code = nat_shelf_take(&c->s->shelf, c->digest, &c->err);
    c->is_image_kept = c->code < 0;
    if (c->code == 0) {
        sweep(c);
    }
}

static void on_taken(void *arg)
{
    struct nat_store_change *c = arg;
    const struct mu_host *host = c->s->n->host;
    if (c->is_image_kept) {
        /* The image counts as just used, so that it does not block the other images. */
        nat_stock_add(&c->s->stock, c->digest, host->wall_ms(host));
        for (size_t i = 0; i < c->old_names.count; i++) {
            nat_stock_name(&c->s->stock, c->old_names.v[i], c->digest);
        }
    } else if (c->code < 0) {
        host->log(host, MU_WARN, "unused layers cannot be removed", "store=%s error=%s",
                  c->s->shelf.dir, c->err.text);
    }
    if (c->garbage.count > 0) {
        struct nat_store_change *rest = PLUG_NEW(struct nat_store_change);
        *rest = (struct nat_store_change){
            .s = c->s, .garbage = c->garbage, .cb = c->cb, .arg = c->arg};
        c->garbage = (struct mu_strings){0};
        discard(rest);
    } else if (c->cb != NULL) {
        c->cb(c->arg, c->code, c->err.text);
    }
}

static void begin_sweep(struct nat_store *s)
{
    struct nat_store_change *c = change_create(s, "", sweep, on_taken);
    mu_strings_copy(&c->held, &s->held);
    for (size_t i = 0; i < s->spare.count; i++) {
        mu_strings_add(&c->held, s->spare.v[i]);
    }
    change_begin(c);
}

void nat_store_sweep(struct nat_store *s)
{
    mu_strings_release(&s->spare);
    begin_sweep(s);
}

void nat_store_remove(struct nat_store *s, const char *digest, nat_store_cb cb, void *arg)
{
    struct nat_store_change *c = change_create(s, digest, take, on_taken);
    c->cb = cb;
    c->arg = arg;
    mu_strings_copy(&c->held, &s->held);
    for (size_t i = 0; i < s->stock.name_count; i++) {
        if (strcmp(s->stock.names[i].digest, c->digest) == 0) {
            mu_strings_add(&c->old_names, s->stock.names[i].name);
        }
    }
    /* The image leaves the list at once, so that no container begins to use it. */
    nat_stock_drop(&s->stock, c->digest);
    change_begin(c);
}
