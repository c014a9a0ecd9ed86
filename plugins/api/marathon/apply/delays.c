/* See delays.h. */
#include "apply/delays.h"

#include <string.h>

#include "apps/early_commands.h"

static bool is_other_text(const char *a, const char *b)
{
    return a != NULL && b != NULL && strcmp(a, b) != 0;
}

/* This may miss a change, but it must not see one that leaves the tasks running. */
static bool has_new_program(const struct mu_app *a, const struct mu_app *b)
{
    bool has = is_other_text(a->image, b->image) || is_other_text(a->cmd, b->cmd) ||
               !mu_strings_equal(&a->args, &b->args) || !mu_pairs_equal(&a->env, &b->env);
    for (size_t i = 0; i < a->fetch.count && i < b->fetch.count; i++) {
        has = has || is_other_text(a->fetch.v[i].uri, b->fetch.v[i].uri);
    }
    for (size_t i = 0; i < a->files.count && i < b->files.count; i++) {
        has = has || (strcmp(a->files.v[i].path, b->files.v[i].path) == 0 &&
                      is_other_text(a->files.v[i].source, b->files.v[i].source));
    }
    for (size_t i = 0; a->pod != NULL && b->pod != NULL && i < a->pod->container_count &&
                       i < b->pod->container_count;
         i++) {
        const struct mu_pod_container *x = &a->pod->containers[i],
                                      *y = &b->pod->containers[i];
        has = has || is_other_text(x->image, y->image) ||
              is_other_text(x->command.value, y->command.value);
    }
    return has;
}

static bool needs_its_delay(const struct mu_app *app, const struct mu_check *c)
{
    /* The delay of these checks only prevents early attempts. Docker's proxy accepts a
     * connection to a published port before the program does. */
    if (!c->is_inside && c->protocol != MU_CHECK_COMMAND) {
        return c->protocol == MU_CHECK_TCP && app->network_mode == MU_APP_NET_BRIDGE;
    }
    /* With a short grace period, failures would count earlier than with the delay. */
    return c->grace_ms < c->delay_ms ||
           (c->command != NULL && !plug_command_may_run_early(c->command));
}

/* The health check with this number, as in `unwritten_delays`, or NULL. */
static struct mu_check *numbered_check(const struct mu_app *app, size_t n)
{
    if (app->pod == NULL) {
        return n < app->checks.count ? &app->checks.v[n] : NULL;
    }
    return n < app->pod->container_count && app->pod->containers[n].checks.count > 0
               ? app->pod->containers[n].checks.v
               : NULL;
}

void mrt_delays_choose(struct mrt_batch_app *given, const struct mu_app *stored)
{
    if (given->unwritten_delays == 0) {
        return;
    }
    bool is_new = stored == NULL || has_new_program(stored, given->app);
    for (size_t n = 0; n < MRT_BATCH_DELAYS; n++) {
        struct mu_check *c = numbered_check(given->app, n);
        const struct mu_check *old = is_new ? NULL : numbered_check(stored, n);
        if (c != NULL && (given->unwritten_delays >> n & 1) != 0 &&
            !needs_its_delay(given->app, c) &&
            (old == NULL || old->delay_ms != c->delay_ms)) {
            c->delay_ms = 0;
        }
    }
}
