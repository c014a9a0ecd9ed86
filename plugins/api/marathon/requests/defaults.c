/* See defaults.h. */
#include "requests/defaults.h"

static void ignore_row(void *arg, const void *row)
{
    (void)arg;
    (void)row;
}

bool mrt_has_own_master(const struct mu_core *core)
{
    /* Only `muster scheduler` lacks this view. */
    return core->query(core, MU_Q_RETENTION, "", ignore_row, NULL) != MU_E_UNSUPPORTED;
}

void mrt_defaults_add(struct mrt_defaults wanted,
                      bool are_possible,
                      const struct mu_app *stored,
                      struct mu_app *app)
{
    if (wanted.quick_failover) {
        app->quick_failover = are_possible || (stored != NULL && stored->quick_failover);
    }
    if (wanted.keeps_spread) {
        app->keeps_spread = are_possible || (stored != NULL && stored->keeps_spread);
    }
}

bool mrt_defaults_are_new(struct mrt_defaults wanted,
                          const struct mu_app *stored,
                          const struct mu_app *app)
{
    bool failover_differs = app->quick_failover != stored->quick_failover;
    bool spread_differs = app->keeps_spread != stored->keeps_spread;
    bool is_written = (failover_differs && !wanted.quick_failover) ||
                      (spread_differs && !wanted.keeps_spread);
    return (failover_differs || spread_differs) && !is_written;
}

void mrt_defaults_ignore(struct mu_app *copy, const struct mu_app *stored)
{
    copy->quick_failover = stored->quick_failover;
    copy->keeps_spread = stored->keeps_spread;
}
