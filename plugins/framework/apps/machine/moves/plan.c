/* See plan.h. */
#include "machine/moves/plan.h"

#include "domain/app/app.h"
#include "machine/deployments/rolling.h"
#include "machine/tasks/tally.h"

static uint32_t missing(uint32_t wanted, uint32_t there)
{
    return wanted > there ? wanted - there : 0;
}

static uint32_t least(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

/* The instances of one class that do not leave. */
static uint32_t staying(const struct tally *t, enum task_class c)
{
    return tally_both(t, c) - t->leaving[c];
}

/* Count the leaving instances that serve no users. CLASS_FRESH is not counted, because it
 * becomes CLASS_UP within a second. CLASS_UNSURE is not counted, because such an instance
 * may be up. */
static uint32_t idle(const struct tally *t)
{
    return t->leaving[CLASS_STARTING] + t->leaving[CLASS_SETTLING] +
           t->leaving[CLASS_SICK] + t->leaving[CLASS_UNREACHABLE] +
           t->leaving[CLASS_SILENT];
}

/* rolling_limits() exceeds the strategy by one instance if a restart could not begin
 * otherwise. The app's owner has asked for a restart, but not for a drain. So the
 * arguments `false` and 0 turn both of these exceptions off. */
static void
strict_limits(const struct mu_app *def, uint32_t count, struct rolling_limits *out)
{
    struct mu_upgrade_strategy strategy = def->upgrade;
    if (app_is_tied(def)) {
        strategy.max_over_ppm = 0; /* only one instance may use a volume */
    }
    rolling_limits(count, &strategy, false, 0, out);
}

static void plan_kills(const struct tally *t, uint32_t count, struct moves_plan *p)
{
    /* An instance that was healthy once has proved that the app works on its host. So it
     * counts as a finished replacement. But min_up, the limit of the strategy, counts
     * only instances that are up now. */
    uint32_t good = staying(t, CLASS_UP) + staying(t, CLASS_SICK);
    uint32_t running = good + staying(t, CLASS_SETTLING) + staying(t, CLASS_FRESH);
    p->kill_idle = least(idle(t), missing(p->leaving, missing(count, running)));
    uint32_t replaced = missing(p->leaving - p->kill_idle, missing(count, good));
    p->kill_up = least(t->leaving[CLASS_UP], least(replaced, missing(p->up, p->min_up)));
}

/* No additional instance may exist, so an old instance must end before its replacement
 * starts. */
static void plan_exchange(const struct tally *t, uint32_t count, struct moves_plan *p)
{
    uint32_t coming = staying(t, CLASS_STARTING) + staying(t, CLASS_SETTLING) +
                      staying(t, CLASS_FRESH) + staying(t, CLASS_UNSURE);
    bool is_busy = p->want > 0 || coming > 0 || tally_both(t, CLASS_KILLING) > 0 ||
                   p->kill_idle + p->kill_up > 0;
    p->is_idle_next = idle(t) > 0;
    p->asks_for_room =
        !is_busy && (p->is_idle_next || (t->leaving[CLASS_UP] > 0 && p->up > p->min_up));
    p->is_forbidden = !p->is_idle_next && p->min_up >= count;
}

/* The instances of a resident app cannot move. They are killed as far as the strategy
 * allows, and start again when their agents accept tasks again. */
static void plan_stay(const struct tally *t,
                      const struct mu_app *def,
                      uint32_t count,
                      struct moves_plan *p)
{
    struct rolling_limits l;
    strict_limits(def, count, &l);
    p->min_up = l.min_healthy;
    /* An idle instance may be a database that is still reading its data. If it is killed,
     * it stays down for as long as the drain lasts. So keep those that the app needs. */
    p->kill_idle = missing(idle(t), missing(p->min_up, p->up));
    p->kill_up = least(t->leaving[CLASS_UP], missing(p->up, p->min_up));
    p->is_held = p->kill_idle + p->kill_up < idle(t) + t->leaving[CLASS_UP];
}

void moves_plan(const struct tally *t,
                const struct mu_app *def,
                uint32_t count,
                struct moves_plan *out)
{
    uint32_t present = tally_all_present(t), leaving = 0, leaving_ending = 0;
    *out = (struct moves_plan){.want = def != NULL ? missing(count, present) : 0};
    for (uint32_t c = 0; c < CLASS_COUNT; c++) {
        /* An inactive instance has a replacement already. */
        leaving += c != CLASS_INACTIVE && c != CLASS_KILLING ? t->leaving[c] : 0;
    }
    if (leaving == 0 || def == NULL || count == 0) {
        return;
    }
    out->leaving = leaving;
    out->up = tally_both(t, CLASS_UP);
    if (def->disk_count > 0 || def->borrows.count > 0) {
        plan_stay(t, def, count, out);
        return;
    }
    leaving_ending = t->leaving[CLASS_KILLING];
    struct rolling_limits l;
    strict_limits(def, count, &l);
    out->min_up = l.min_healthy;
    out->extra = least(leaving, missing(l.max_capacity, count));
    plan_kills(t, count, out);
    if (l.max_capacity > count) {
        uint32_t there = present - leaving - leaving_ending;
        uint32_t more = least(missing(count, there), missing(l.max_capacity, present));
        out->want = more > out->want ? more : out->want;
    } else {
        plan_exchange(t, count, out);
        out->want = out->asks_for_room ? 1 : out->want;
        out->is_held = out->is_forbidden && app_is_tied(def) && t->leaving[CLASS_UP] > 0;
    }
}
