#include "store.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/alloc.h"
#include "common/jobs.h"
#include "tool.h"

/* One change of the directories. */
struct nat_turn {
    struct nat_turn *next;
    struct nat_store *s;
    mu_cb work, done;

    char digest[NAT_DIGEST_SIZE];
    char *dir, *names[2];
    bool is_used; /* a container uses the image */
    struct mu_container_id container;
    struct nat_image_config config;
    int code;
    struct mu_error err;

    nat_store_cb cb; /* NULL: no callback */
    nat_store_used_cb used_cb;
    void *arg;
};

/* ---- the queue of changes ("turns") ---- */

static struct nat_turn *
turn_create(struct nat_store *s, const char *digest, mu_cb work, mu_cb done)
{
    struct nat_turn *t = PLUG_NEW(struct nat_turn);
    t->s = s;
    t->work = work;
    t->done = done;
    memcpy(t->digest, digest, sizeof(t->digest));
    return t;
}

static void turn_free(struct nat_turn *t)
{
    nat_image_config_release(&t->config);
    free(t->dir);
    free(t->names[0]);
    free(t->names[1]);
    free(t);
}

static void start_turn(struct nat_store *s);

static void on_turn_over(void *arg)
{
    struct nat_store *s = arg;
    struct nat_turn *t = s->first_turn;
    s->first_turn = t->next;
    if (s->first_turn != NULL) {
        start_turn(s);
    }
    t->done(t);
    turn_free(t);
}

static void on_turn(void *arg)
{
    struct nat_store *s = arg;
    /* first_turn does not change until on_turn_over(). */
    s->first_turn->work(s->first_turn);
}

static void start_turn(struct nat_store *s)
{
    plug_jobs_work(&s->n->jobs, on_turn, on_turn_over, s);
}

static void turn_begin(struct nat_turn *t)
{
    struct nat_store *s = t->s;
    if (s->first_turn == NULL) {
        s->first_turn = s->last_turn = t;
        start_turn(s);
    } else {
        s->last_turn->next = t;
        s->last_turn = t;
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
}

/* ---- adding images ---- */

static void add(void *arg)
{
    struct nat_turn *t = arg;
    const struct nat_shelf *shelf = &t->s->shelf;
    t->code =
        t->dir == NULL ? 0 : nat_shelf_add(shelf, t->dir, t->digest, t->is_used, &t->err);
    for (size_t i = 0; i < PLUG_COUNT_OF(t->names); i++) {
        if (t->code == 0 && t->names[i] != NULL) {
            t->code = nat_shelf_name(shelf, t->names[i], t->digest, &t->err);
        }
    }
}

static void on_added(void *arg)
{
    struct nat_turn *t = arg;
    struct nat_store *s = t->s;
    s->adding--;
    if (t->code == 0) {
        nat_stock_add(&s->stock, t->digest, s->n->host->wall_ms(s->n->host));
        for (size_t i = 0; i < PLUG_COUNT_OF(t->names); i++) {
            if (t->names[i] != NULL) {
                nat_stock_name(&s->stock, t->names[i], t->digest);
            }
        }
    }
    t->cb(t->arg, t->code, t->code < 0 ? t->err.text : "");
}

void nat_store_add(struct nat_store *s,
                   const struct nat_store_new *image,
                   nat_store_cb cb,
                   void *arg)
{
    struct nat_turn *t = turn_create(s, image->digest, add, on_added);
    t->dir = plug_strdup(image->dir);
    t->is_used = nat_stock_is_used(&s->stock, image->digest);
    t->names[0] = plug_strdup(image->names[0]);
    t->names[1] = plug_strdup(image->names[1]);
    t->cb = cb;
    t->arg = arg;
    s->adding++;
    turn_begin(t);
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
    struct nat_turn *t = arg;
    t->code = nat_shelf_use(&t->s->shelf, t->container.s, t->digest, &t->config, &t->err);
}

static void on_used(void *arg)
{
    struct nat_turn *t = arg;
    struct nat_store *s = t->s;
    if (t->code < 0) {
        nat_stock_unuse(&s->stock, t->container.s);
        if (t->code == -ENOENT) {
            s->n->host->log(s->n->host, MU_WARN, "files of an image were deleted",
                            "image=%s store=%s", t->digest, s->shelf.dir);
            nat_stock_drop(&s->stock, t->digest);
        }
        t->used_cb(t->arg, t->code, t->err.text, NULL, NULL);
        return;
    }
    char *rootfs = plug_format("%s/images/%s/rootfs", s->shelf.dir, t->digest);
    t->used_cb(t->arg, 0, "", rootfs, &t->config);
    free(rootfs);
}

void nat_store_use(struct nat_store *s,
                   const struct mu_container_id *container,
                   const char *digest,
                   nat_store_used_cb cb,
                   void *arg)
{
    struct nat_turn *t = turn_create(s, digest, use, on_used);
    t->container = *container;
    t->used_cb = cb;
    t->arg = arg;
    /* Record the use at once, so that nothing removes the image. */
    nat_stock_use(&s->stock, container, digest, true);
    nat_stock_touch(&s->stock, t->digest, s->n->host->wall_ms(s->n->host));
    turn_begin(t);
}

static void unuse(void *arg)
{
    const struct nat_turn *t = arg;
    nat_shelf_unuse(&t->s->shelf, t->container.s, t->digest);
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
    struct nat_turn *t = turn_create(s, found->digest, unuse, on_unused);
    t->container = *container;
    nat_stock_unuse(&s->stock, t->container.s);
    nat_stock_touch(&s->stock, t->digest, s->n->host->wall_ms(s->n->host));
    turn_begin(t);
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
    struct nat_turn *t = arg;
    const struct mu_host *host = t->s->n->host;
    if (status < 0 && !t->s->n->is_stopping) {
        host->log(host, MU_WARN, "files of an image cannot be removed", "dir=%s error=%s",
                  t->dir, text);
    }
    if (t->cb != NULL) {
        t->cb(t->arg, status, text);
    }
    turn_free(t);
}

/* Remove a directory in work/ with rm, which copes with every tree. t is not put into the
 * queue of turns. It only holds the callback's data. */
static void discard(struct nat_turn *t)
{
    const char *const argv[] = {"rm", "-rf", "--one-file-system", "--", t->dir, NULL};
    const struct nat_tool_ask ask = {.dir = t->s->shelf.dir, .argv = argv};
    (void)nat_tool_start(t->s->n, &ask, on_discarded, t);
}

void nat_store_discard(struct nat_store *s, const char *dir)
{
    struct nat_turn *t = PLUG_NEW(struct nat_turn);
    t->s = s;
    t->dir = plug_strdup(dir);
    discard(t);
}

static void take(void *arg)
{
    struct nat_turn *t = arg;
    t->code = nat_shelf_take(&t->s->shelf, t->digest, &t->dir, &t->err);
}

static void on_taken(void *arg)
{
    struct nat_turn *t = arg;
    if (t->dir == NULL) {
        t->cb(t->arg, t->code, t->err.text);
        return;
    }
    struct nat_turn *rest = PLUG_NEW(struct nat_turn);
    *rest = (struct nat_turn){.s = t->s, .dir = t->dir, .cb = t->cb, .arg = t->arg};
    t->dir = NULL;
    discard(rest);
}

void nat_store_remove(struct nat_store *s, const char *digest, nat_store_cb cb, void *arg)
{
    struct nat_turn *t = turn_create(s, digest, take, on_taken);
    t->cb = cb;
    t->arg = arg;
    nat_stock_drop(&s->stock, t->digest);
    turn_begin(t);
}
