/* See images.h. */
#include "operator/agent/images.h"

#include <errno.h>
#include <stdlib.h>

#include "agent/driver/agent_driver.h"
#include "base/alloc.h"
#include "mesos/agent.pb-c.h"
#include "operator/operator_call.h"

/* One call. It lives until all containerizers have answered. */
struct removal {
    struct mu_list node;
    struct operator_call *c; /* NULL: answered already */
    size_t pending;
    struct mu_error err; /* the first failure; code 0: none */
};

static void answer(struct removal *r)
{
    struct operator_call *c = r->c;
    r->c = NULL;
    mu_list_remove(&r->node);
    if (c != NULL && r->err.code < 0) {
        operator_call_refuse(c, 500, r->err.text);
    } else if (c != NULL) {
        operator_call_done(c, 200);
    }
}

static void on_pruned(void *arg, int status, const char *text)
{
    struct removal *r = arg;
    if (status < 0 && r->err.code == 0) {
        (void)mu_fail(&r->err, status, "Failed to prune images: %s", text);
    }
    if (--r->pending == 0) {
        answer(r);
        free(r);
    }
}

static void read_excluded(const struct operator_call *c, struct mu_strings *out)
{
    const Mesos__V1__Agent__Call *call = (const Mesos__V1__Agent__Call *)c->message;
    const Mesos__V1__Agent__Call__PruneImages *ask = call->prune_images;
    for (size_t i = 0; ask != NULL && i < ask->n_excluded_images; i++) {
        const Mesos__V1__Image *image = ask->excluded_images[i];
        if (image->docker != NULL) {
            mu_strings_add(out, image->docker->name);
        }
    }
}

void images_prune(void *arg, struct operator_call *c)
{
    struct agent_calls *a = arg;
    size_t count = 0;
    const struct agent_containerizer *list =
        agent_driver_containerizers(a->driver, &count);
    struct mu_strings excluded = {0};
    struct removal *r = MU_NEW(struct removal);
    read_excluded(c, &excluded);
    r->c = c;
    r->pending = 1; /* so that r lives until the loop below has ended */
    mu_list_init(&r->node);
    mu_list_append(&a->removals, &r->node);
    for (size_t i = 0; i < count; i++) {
        const struct mu_containerizer_ops *ops = list[i].ops;
        /* As in Mesos, containerizers without prune_images() have nothing to do. */
        if (MU_HAS(struct mu_containerizer_ops, ops, prune_images) &&
            ops->prune_images != NULL) {
            r->pending++;
            ops->prune_images(list[i].instance, &excluded, on_pruned, r);
        }
    }
    mu_strings_release(&excluded);
    on_pruned(r, 0, "");
}

void images_stop(struct agent_calls *a)
{
    struct mu_list *node;
    while ((node = mu_list_first(&a->removals)) != NULL) {
        struct removal *r = mu_list_entry(node, struct removal, node);
        (void)mu_fail(&r->err, -ECANCELED, "the agent is stopping");
        answer(r);
    }
}
