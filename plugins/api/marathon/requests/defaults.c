/* See defaults.h. */
#include "requests/defaults.h"

#include <string.h>

#include <muster/kind/election.h>

static void ignore_row(void *arg, const void *row)
{
    (void)arg;
    (void)row;
}

/* This is the rule of the scheduler's version_check.h. */
static void note_older_master(void *arg, const void *row)
{
    bool *has_older = arg;
    const struct mu_member_row *listed = row;
    const char *version = listed->member->version;
    if (listed->state != MU_MEMBER_AWAY && version != NULL && version[0] != '\0' &&
        strverscmp(version, "0.4.0") < 0) {
        *has_older = true;
    }
}

bool mrt_defaults_are_possible(const struct mu_core *core)
{
    bool has_older = false;
    /* Only `muster scheduler` lacks the first view. */
    return core->query(core, MU_Q_RETENTION, "", ignore_row, NULL) != MU_E_UNSUPPORTED &&
           core->query(core, MU_Q_MASTERS, NULL, note_older_master, &has_older) >= 0 &&
           !has_older;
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
