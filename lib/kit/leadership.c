/* See leadership.h. */
#include "kit/leadership.h"

#include <muster/error.h>

static void take_master(void *arg, const void *row)
{
    const struct mu_master_row *master = row;
    struct plug_leadership *l = arg;
    l->leads = master->leading;
    l->elected_ms = master->elected_ms;
}

void plug_leadership_note(struct plug_leadership *l, const struct mu_core *core)
{
    *l = (struct plug_leadership){0};
    (void)core->query(core, MU_Q_MASTER, NULL, take_master, l);
}

int plug_leadership_check(const struct plug_leadership *l, const struct mu_core *core)
{
    struct plug_leadership current;
    plug_leadership_note(&current, core);
    bool is_same = current.leads == l->leads && current.elected_ms == l->elected_ms;
    return is_same ? 0 : MU_E_NOT_LEADER;
}
