/* See advice.h. */
#include "advice.h"

#include <inttypes.h>
#include <stdlib.h>

#include "apps/compose/wording.h"
#include "base/alloc.h"
#include "machine/apps/apps.h"
#include "machine/launch/bad_host.h"
#include "machine/moves/crowding.h"
#include "machine/releases/migration.h"
#include "views/problem_keys.h"

enum { CROWDED_APPS_MAX = 5 };

struct adviser {
    const struct scheduler *s;
    const struct mu_host *host;
    const struct mu_problem_reader *reader;
    size_t count;
};

static void give_advice(const struct adviser *a, const char *text)
{
    a->reader->tell(a->reader->arg,
                    &(struct mu_finding){.key = PLUG_KEY_ADVICE "one-host", .text = text},
                    NULL);
}

/* The caller frees the text. NULL: this cluster lacks the command. */
static char *remedy_text(const struct adviser *a, const struct crowded_app *app)
{
    void *unused;
    switch (app->remedy) {
    case CROWDING_REBALANCE:
        return mu_xstrdup("'muster rebalance' spreads them");
    case CROWDING_RESTART:
        return mu_xasprintf("'%s' spreads them",
                            plug_app_command(app->def, "restart", app->def->id + 1).s);
    case CROWDING_MOVE_VOLUME:
        return a->host->find_interface(a->host, "backups", &unused) == NULL
                   ? NULL
                   : mu_xasprintf("'muster volume move VOLUME --to=%s' moves one, and "
                                  "'muster volume list' names its volume",
                                  app->other_host);
    case CROWDING_STAYS:
        break;
    }
    return NULL;
}

static void on_crowded(void *arg, const struct crowded_app *app)
{
    struct adviser *a = arg;
    mu_auto_free char *remedy = remedy_text(a, app);
    if (remedy == NULL ||
        !a->host->may(a->host, a->reader->principal, MU_ACTION_VIEW_APPS, app->def->id)) {
        return;
    }
    if (++a->count <= CROWDED_APPS_MAX) {
        mu_auto_free char *text = mu_xasprintf(
            "all %" PRIu32
            " instances of %s run on %s, so the %s is down if that host fails. %s",
            app->def->instances, plug_app_title(app->def).s, app->host,
            plug_app_noun(app->def), remedy);
        give_advice(a, text);
    }
}

static void on_kept(void *arg, const char *id)
{
    const struct adviser *a = arg;
    if (!a->reader->is_survey &&
        !a->host->may(a->host, a->reader->principal, MU_ACTION_VIEW_APPS, id)) {
        return;
    }
    mu_auto_free char *key = mu_xasprintf("migration%s", id);
    const struct mu_app *def = app_definition(a->s, id);
    const struct plug_phrase command = plug_app_command(def, "logs", id + 1);
    mu_auto_free char *text = mu_xasprintf(
        "%s was not rolled back after a failed release, because its new "
        "image may have changed its data. Wait until it is ready, deploy a "
        "fix, or run '%s'%s",
        plug_app_title(def).s, plug_rollback_command(def).s,
        plug_has_project(def) ? " with the number of a release that had the old image"
                              : "");
    const struct mu_finding problem = {
        .key = key, .text = text, .command = command.s, .app_id = id};
    a->reader->tell(a->reader->arg, &problem, NULL);
}

static void on_bad_host(void *arg, const struct bad_host_report *report)
{
    const struct adviser *a = arg;
    if (!a->reader->is_survey && !a->host->may(a->host, a->reader->principal,
                                               MU_ACTION_VIEW_APPS, report->app_id)) {
        return;
    }
    const struct mu_app *def = app_definition(a->s, report->app_id);
    mu_auto_free char *key = mu_xasprintf("bad-host/%s%s", report->host, report->app_id);
    mu_auto_free char *text = mu_xasprintf(
        "the host %s could not start %s in the last %u min, but another host could",
        report->host, def != NULL ? plug_app_title(def).s : report->app_id,
        BAD_HOST_MINUTES);
    mu_auto_free char *restart = mu_xasprintf(PLUG_KEY_ENGINE_RESTART "%s", report->host);
    struct mu_finding problem = {
        .key = key, .text = text, .command = "muster status", .app_id = report->app_id};
    if (!a->reader->is_survey) {
        problem.cause = restart;
        problem.since_ms = a->host->wall_ms(a->host) - (int64_t)report->age_ms;
    }
    a->reader->tell(a->reader->arg, &problem, report->cause);
}

void apps_advice_tell(const struct scheduler *s,
                      const struct mu_host *host,
                      const struct mu_problem_reader *reader)
{
    struct adviser a = {s, host, reader, 0};
    migration_each_unready(s, on_kept, &a);
    bad_host_each(s, host->now_ms(host), on_bad_host, &a);
    if (!reader->is_survey) {
        crowding_each(s, on_crowded, &a);
    }
    if (a.count > CROWDED_APPS_MAX) {
        give_advice(&a, "more apps have all their instances on one host");
    }
}
