/* See outage.h. */
#include "verdict/outage.h"

#include <inttypes.h>

#include "apps/backups/recovery.h"
#include "apps/compose/wording.h"
#include "interfaces/last_backup.h"
#include "verdict/words.h"

/* The hosts report requests every few seconds, and a program that has just started may
 * need longer until it serves. */
#define NEED_SETTLES_MS 30000

/* Visitors know a name better than a port. */
static const struct mu_exposed *public_entry(const struct mu_app *app)
{
    const struct mu_exposed *found = NULL;
    for (size_t i = 0; i < app->exposed_count; i++) {
        const struct mu_exposed *e = &app->exposed[i];
        if (e->host != NULL) {
            return e;
        }
        if (found == NULL && e->public_port != 0) {
            found = e;
        }
    }
    return found;
}

bool mst_is_site(const struct mu_app *app)
{
    return public_entry(app) != NULL;
}

bool mst_put_site(const struct mu_app *app, struct mu_buf *out)
{
    const struct mu_exposed *e = public_entry(app);
    (void)mu_buf_puts(out, plug_app_title(app).s);
    if (e != NULL && e->host != NULL) {
        (void)mu_buf_printf(out, " (%s)", e->host);
    } else if (e != NULL) {
        (void)mu_buf_printf(out, " (port %u)", e->public_port);
    }
    return e != NULL;
}

const char *mst_outage_host(const struct mst_outage_facts *o)
{
    const struct mst_app_facts *f = o->app;
    /* The apps that borrow a holder's volumes report the outage. */
    if (f->row->app->holds_only || f->row->app->instances == 0 || f->row->running > 0) {
        return NULL;
    }
    if (!mst_is_cut_off(f)) {
        return o->missed_host;
    }
    return f->stranded.host != NULL ? f->stranded.host : f->crowd->away.host;
}

/* This needs no visitors. */
static bool is_crashed_site(const struct mst_app_facts *f)
{
    const struct mu_app *app = f->row->app;
    if (f->row->given_up > 0 && f->row->ended >= app->instances) {
        return public_entry(app) != NULL;
    }
    bool has_finished = app->may_finish && f->queued == NULL && f->crowd == NULL;
    return f->symptoms.counts[MST_CRASHING] > 0 && !mst_is_first_release(f) &&
           !has_finished && public_entry(app) != NULL &&
           f->row->running <= (f->crowd != NULL ? f->crowd->just_started : 0);
}

static bool lacks_primary(const struct mst_crowd *crowd)
{
    return crowd != NULL && crowd->standbys > 0 &&
           crowd->primaries.count + crowd->undecided == 0;
}

enum mst_outage mst_outage_of(const struct mst_outage_facts *o)
{
    if (mst_outage_host(o) == NULL) {
        if (o->gateway_host != NULL && o->app->row->app->instances > 0) {
            return MST_NO_GATEWAY;
        }
        if (lacks_primary(o->app->crowd) && o->app->row->app->instances > 0 &&
            !mst_is_first_release(o->app)) {
            return MST_NO_PRIMARY;
        }
        bool fails = o->app->symptoms.outage.bad > 0 || is_crashed_site(o->app);
        return fails ? MST_FAILS_REQUESTS : MST_NO_OUTAGE;
    }
    if (o->app->stranded.host != NULL) {
        return MST_DATA_DOWN;
    }
    return public_entry(o->app->row->app) != NULL ? MST_SITE_DOWN : MST_APP_DOWN;
}

enum mst_need
mst_need_of(const struct mu_app_row *row, const struct mst_crowd *crowd, int64_t now_ms)
{
    if (crowd == NULL) {
        bool needs_no_task = row->app->holds_only || row->ended > row->given_up;
        return needs_no_task ? MST_NEED_MET : MST_NEED_NOT_RUNNING;
    }
    if (crowd->running == 0) {
        return crowd->away.count > 0 ? MST_NEED_AWAY : MST_NEED_NOT_RUNNING;
    }
    if (crowd->stopping == crowd->running) {
        return MST_NEED_STOPPING;
    }
    if (lacks_primary(crowd)) {
        return MST_NEED_NO_PRIMARY;
    }
    if (crowd->sick.count + crowd->unchecked.count >= crowd->running) {
        return MST_NEED_NOT_HEALTHY;
    }
    return now_ms - crowd->started_ms < NEED_SETTLES_MS ? MST_NEED_JUST_STARTED
                                                        : MST_NEED_MET;
}

void mst_put_absence(enum mst_absence absence, const char *host, struct mu_buf *out)
{
    switch (absence) {
    case MST_JUST_LEFT:
    case MST_UNHEARD:
        (void)mu_buf_printf(out, "the agent on %s is away", host);
        break;
    case MST_REJOINING:
        (void)mu_buf_printf(out, "the new leader is still waiting for the agent on %s",
                            host);
        break;
    case MST_SILENT:
        (void)mu_buf_printf(out, "%s does not respond", host);
        break;
    case MST_SHUT_DOWN:
        (void)mu_buf_printf(out, "%s has been shut down", host);
        break;
    case MST_REMOVED:
        (void)mu_buf_printf(out, "its volumes on %s are lost", host);
        break;
    }
}

static enum mst_absence absence_behind(const struct mst_outage_facts *o)
{
    return mst_is_cut_off(o->app) ? mst_absence_of(o->app) : MST_SILENT;
}

static void put_down(const struct mst_outage_facts *o, struct mu_buf *out)
{
    if (absence_behind(o) == MST_REJOINING) {
        (void)mu_buf_puts(out, " is in an unknown state");
        return;
    }
    (void)mu_buf_puts(out, absence_behind(o) < MST_SILENT ? " may be down" : " is down");
}

static void put_backup_age(const struct mst_outage_facts *o, struct mu_buf *out)
{
    int64_t age_ms = o->app->now_ms - o->backup_ms;
    if (o->backup_ms == PLUG_BACKUP_UNKNOWN) {
        (void)mu_buf_puts(out, ". The time of its last backup is not known");
    } else if (o->backup_ms == 0) {
        (void)mu_buf_puts(out, ". It has no backup");
    } else {
        (void)mu_buf_puts(out, ". Its last backup is ");
        mst_put_age(out, age_ms > 0 ? (uint64_t)age_ms : 0); /* by another host's clock */
        (void)mu_buf_puts(out, " old");
    }
}

static struct plug_phrase why_command(const struct mst_outage_facts *o, const char *id)
{
    return plug_app_command(o->app->row->app, "why", id);
}

static void put_ways_to_data(const struct mst_outage_facts *o, struct mu_buf *out)
{
    const struct mst_stranded *s = &o->app->stranded;
    bool is_removed = s->absence == MST_REMOVED;
    if (!is_removed) {
        (void)mu_buf_printf(out, ". Bring %s back, which has its volumes", s->host);
        if (s->absence < MST_SILENT) {
            return; /* the agent may only be restarting */
        }
        if (o->omits_last_resort) {
            (void)mu_buf_printf(out, ". If it stays away, see '%s'",
                                why_command(o, o->app->row->app->id).s);
            return;
        }
        (void)mu_buf_printf(
            out, ". If that host is off for good, run 'muster node remove %s'", s->host);
    }
    if (o->backup_ms != 0) {
        (void)mu_buf_printf(out, "%s '%s'", is_removed ? ". Run" : " and",
                            plug_restore_command(o->app->row->app, s->owner).s);
    } else if (!is_removed) {
        (void)mu_buf_puts(out, ", which gives up the data");
    } else {
        (void)mu_buf_printf(out, ". '%s' says how to go on", why_command(o, s->owner).s);
    }
}

static bool is_replaceable(const struct mu_app *app)
{
    return !app->unreachable.disabled && !app->every_host &&
           app->disk_count + app->borrows.count + app->externals.count == 0;
}

static void put_ways_to_instance(const struct mst_outage_facts *o, struct mu_buf *out)
{
    const struct mst_app_facts *f = o->app;
    const char *host = mst_outage_host(o);
    const struct plug_phrase why = why_command(o, f->row->app->id);
    if (f->crowd != NULL && f->crowd->starting.count > 0) {
        (void)mu_buf_printf(out, ". A replacement starts on %s: '%s' shows how far it is",
                            f->crowd->starting.host, why.s);
    } else if (f->queued != NULL && f->queued->count > 0) {
        (void)mu_buf_printf(out,
                            ". No replacement has started: '%s' says why. "
                            "Bring %s back, or free up capacity on another host",
                            why.s, host);
    } else if (is_replaceable(f->row->app)) {
        (void)mu_buf_printf(out,
                            ". If %s stays away, Muster replaces the instances. '%s' "
                            "says what it waits for",
                            host, why.s);
    } else if (o->omits_last_resort) {
        (void)mu_buf_printf(out, ". Bring %s back. If it stays away, see '%s'", host,
                            why.s);
    } else {
        (void)mu_buf_printf(out,
                            ". Bring %s back. If that host is off for good, 'muster "
                            "node remove %s' lets the %s start elsewhere",
                            host, host, plug_app_noun(f->row->app));
    }
}

static void put_failures(const struct mst_outage_facts *o, struct mu_buf *out)
{
    if (o->app->row->given_up > 0) {
        (void)mu_buf_puts(out,
                          " is down: it has failed, and does not start again by itself");
    } else if (o->app->symptoms.outage.bad == 0) {
        (void)mu_buf_puts(out, " is down: its instances keep crashing");
    } else {
        const struct mst_error_rate *rate = &o->app->symptoms.outage;
        (void)mu_buf_puts(out, " is down");
        if (rate->bad < rate->all) {
            (void)mu_buf_printf(out, " for %" PRIu64 "%% of its traffic",
                                rate->bad * 100 / rate->all);
        }
        (void)mu_buf_puts(out, ": ");
        mst_put_error_rate(&o->app->symptoms, out);
    }
}

static void put_missing_primary(const struct mst_outage_facts *o, struct mu_buf *out)
{
    const char *host = o->app->crowd->lost_host, *id = o->app->row->app->id;
    (void)mu_buf_puts(out, " is down: it has no primary");
    if (host != NULL) {
        (void)mu_buf_printf(
            out, ", and %s does not respond. If no standby takes over, bring %s back",
            host, host);
    } else if (o->app->queued != NULL && o->app->queued->waiting_for != NULL) {
        (void)mu_buf_printf(out, ". An instance is missing: %.600s",
                            o->app->queued->waiting_for);
    }
    (void)mu_buf_printf(out, ". See '%s'",
                        plug_app_command(o->app->row->app, "logs", id).s);
}

/* Say why no instance gets the requests. Crashes have their own sentence. */
static void put_missing_instance(const struct mst_app_facts *f, struct mu_buf *out)
{
    const struct mst_crowd *crowd = f->crowd;
    if (f->symptoms.outage.bad == 0 || (crowd != NULL && crowd->serving > 0)) {
        return;
    }
    if (crowd != NULL && crowd->running + crowd->starting.count > 0) {
        (void)mu_buf_puts(out, ". No instance is ready");
    } else if (f->queued != NULL && f->queued->waiting_for != NULL) {
        (void)mu_buf_printf(out, ". No instance is running: %.300s",
                            f->queued->waiting_for);
    }
}

static void put_failed_requests(const struct mst_outage_facts *o, struct mu_buf *out)
{
    const struct mu_app *app = o->app->row->app;
    put_failures(o, out);
    put_missing_instance(o->app, out);
    if (o->need == MST_NEED_AWAY) {
        (void)mu_buf_printf(out, ". It depends on %s, whose host %s is away",
                            plug_name_beside(app, o->needed_app), o->needed_host);
        return;
    }
    static const char *const troubles[] = {
        [MST_NEED_JUST_STARTED] = "has just started",
        [MST_NEED_NOT_HEALTHY] = "has no healthy instance",
        [MST_NEED_NO_PRIMARY] = "has no primary",
        [MST_NEED_STOPPING] = "is being stopped",
        [MST_NEED_NOT_RUNNING] = "has no running instance"};
    if (o->need != MST_NEED_MET) {
        (void)mu_buf_printf(out, ". It depends on %s, which %s",
                            plug_name_beside(app, o->needed_app), troubles[o->need]);
    }
    const char *id = o->need > MST_NEED_JUST_STARTED ? o->needed_app : app->id;
    (void)mu_buf_printf(out, ". See '%s' and '%s'", why_command(o, id).s,
                        plug_app_command(app, "logs", id).s);
}

void mst_put_outage(const struct mst_outage_facts *o, struct mu_buf *out)
{
    enum mst_outage kind = mst_outage_of(o);
    (void)mst_put_site(o->app->row->app, out);
    if (kind == MST_FAILS_REQUESTS) {
        put_failed_requests(o, out);
        return;
    }
    if (kind == MST_NO_PRIMARY) {
        put_missing_primary(o, out);
        return;
    }
    if (kind == MST_NO_GATEWAY) {
        (void)mu_buf_printf(
            out,
            " is down, because no gateway serves it while %s is away. Bring that host "
            "back, or start another agent with --gateway and send the visitors there",
            o->gateway_host);
        return;
    }
    put_down(o, out);
    (void)mu_buf_puts(out, ", because ");
    mst_put_absence(absence_behind(o), mst_outage_host(o), out);
    if (o->dependent_site != NULL) {
        (void)mu_buf_printf(out, ". The site %s depends on it", o->dependent_site);
    }
    if (absence_behind(o) == MST_REJOINING) {
        (void)mu_buf_puts(out, ". " MST_REJOIN_ADVICE);
    } else if (kind == MST_DATA_DOWN) {
        put_backup_age(o, out);
        put_ways_to_data(o, out);
    } else {
        put_ways_to_instance(o, out);
    }
}

void mst_put_outage_effect(const struct mst_outage_facts *o, struct mu_buf *out)
{
    (void)mst_put_site(o->app->row->app, out);
    if (mst_outage_of(o) == MST_FAILS_REQUESTS) {
        put_failures(o, out);
        return;
    }
    put_down(o, out);
}
