/* See schedule.h. */
#include "cli/translate/extension/schedule.h"

#include <string.h>

#include "cli/translate/places.h"
#include "cli/translate/values.h"

enum { CRON_DAY_OF_MONTH = 2, CRON_DAY_OF_WEEK = 4, CRON_FIELD_COUNT = 5 };

bool cmp_is_scheduled(const struct cmp_app *a)
{
    return cmp_get(a->service, "x-muster.schedule") != NULL;
}

/* Refuse the expressions that the masters accept with another meaning than other crons.
 * They read a sixth field as the year, and need both day fields to match. */
static void check_cron_dialect(struct cmp_run *r, const struct cmp_node *cron)
{
    size_t count = 0, restricted_days = 0;
    const char *field = cron->text + strspn(cron->text, " \t");
    if (field[0] == '@') {
        return;
    }
    for (; *field != '\0'; count++) {
        bool is_day = count == CRON_DAY_OF_MONTH || count == CRON_DAY_OF_WEEK;
        restricted_days += is_day && field[0] != '*' && field[0] != '?';
        field += strcspn(field, " \t");
        field += strspn(field, " \t");
    }
    if (count != CRON_FIELD_COUNT) {
        cmp_error(
            r, cron,
            "x-muster.schedule: '%s' must have five fields: minute, hour, day of the "
            "month, month and day of the week. For example, write \"0 3 * * *\" or "
            "\"@daily\".",
            cron->text);
    } else if (restricted_days == 2) {
        cmp_error(
            r, cron,
            "x-muster.schedule: '%s' sets both the day of the month and the day of the "
            "week. Make one of them '*'. The first Monday of a month is 'MON#1'.",
            cron->text);
    }
}

static void
write_concurrency(struct cmp_run *r, const struct cmp_node *n, json_t *schedule)
{
    static const char *const policies[][2] = {
        {"forbid", "FORBID"}, {"allow", "ALLOW"}, {"replace", "REPLACE"}};
    for (size_t i = 0; i < MU_COUNT_OF(policies); i++) {
        if (strcmp(n->text, policies[i][0]) == 0) {
            cmp_json_set(schedule, "concurrencyPolicy", json_string(policies[i][1]));
            return;
        }
    }
    cmp_error(r, n, "x-muster.schedule.concurrency must be forbid, allow or replace.");
}

static void write_run_timeout(struct cmp_run *r, const struct cmp_node *n, json_t *run)
{
    int64_t ms;
    if (!cmp_parse_duration(n->text, &ms) || ms < 1000) {
        cmp_error(
            r, n,
            "x-muster.schedule.timeout must be a duration of at least 1s, such as 30m.");
    } else if (json_object_get(run, "timeLimitSeconds") != NULL) {
        cmp_error(r, n,
                  "x-muster.schedule.timeout replaces run.timeLimitSeconds. Remove one "
                  "of them.");
    } else {
        cmp_json_set(run, "timeLimitSeconds", json_integer(ms / 1000));
    }
}

static void write_schedule_key(struct cmp_apps *all,
                               struct cmp_app *a,
                               const struct cmp_node *n,
                               json_t *schedule)
{
    struct cmp_run *r = all->r;
    const char *written = mu_arena_printf(&r->arena, "x-muster.schedule.%s", n->key);
    if (strcmp(n->key, "cron") == 0 || strcmp(n->key, "timezone") == 0) {
        cmp_json_set(schedule, n->key, json_string(n->text));
        cmp_places_note_field(all, a->id,
                              mu_arena_printf(&r->arena, "/schedules(0)/%s", n->key), n,
                              written);
    } else if (strcmp(n->key, "concurrency") == 0) {
        write_concurrency(r, n, schedule);
    } else if (strcmp(n->key, "timeout") == 0) {
        write_run_timeout(r, n, json_object_get(a->json, "run"));
        cmp_places_note_field(all, a->id, "/run/timeLimitSeconds", n, written);
    } else if (strcmp(n->key, "enabled") != 0) {
        cmp_error(r, n,
                  "%s does not exist. The keys are cron, timezone, concurrency, timeout "
                  "and enabled.",
                  written);
    } else if (strcmp(n->text, "false") == 0) {
        cmp_json_set(schedule, "enabled", json_false());
    } else if (strcmp(n->text, "true") != 0) {
        cmp_error(r, n, "%s must be true or false.", written);
    }
}

/* Only a release runs the jobs that a service waits for, and a cron job has no release.
 */
static bool is_run_by_release(const struct cmp_apps *all, const struct cmp_app *job)
{
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        if (a->needs[job - all->v] && !cmp_is_scheduled(a)) {
            return true;
        }
    }
    return false;
}

static void check_cron_dependencies(struct cmp_apps *all, const struct cmp_app *cron)
{
    const char *name = cron->service->key;
    for (const struct cmp_app *other = all->v; other < all->v + all->count; other++) {
        const struct cmp_node *rule =
            cmp_member(cmp_get(other->service, "depends_on"), name);
        if (other->needs[cron - all->v] && other->original == NULL &&
            !cmp_is(rule, "condition", "service_completed_successfully")) {
            cmp_error(
                all->r, rule != NULL ? rule : other->service,
                "'%s' cannot depend on the cron job '%s'. Remove the dependency. To also "
                "run the job at each deploy, add 'condition: "
                "service_completed_successfully'.",
                other->service->key, name);
        }
        if (cron->needs[other - all->v] && other->is_job &&
            !is_run_by_release(all, other)) {
            cmp_error(
                all->r, cron->service,
                "The cron job '%s' cannot wait for '%s', because a schedule starts only "
                "its own service. Put both steps into one command.",
                name, other->service->key);
        }
    }
}

void cmp_schedule_write(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *given = cmp_get(a->service, "x-muster.schedule");
    if (given == NULL) {
        return;
    }
    const struct cmp_node *cron =
        given->kind == CLI_NODE_MAP ? cmp_get(given, "cron") : given;
    if (cron == NULL || cron->kind != CLI_NODE_SCALAR) {
        cmp_error(all->r, given,
                  "x-muster.schedule must be a cron expression such as \"0 3 * * *\", or "
                  "a map with 'cron'.");
        return;
    }
    if (json_object_get(a->json, "schedules") != NULL) {
        cmp_error(all->r, given,
                  "x-muster.schedule replaces 'schedules'. Remove one of them.");
    }
    check_cron_dialect(all->r, cron);
    check_cron_dependencies(all, a);

    /* Overlapping runs would write to the same volumes. */
    json_t *schedule = json_pack("{ssssss}", "id", "default", "cron", cron->text,
                                 "concurrencyPolicy", "FORBID");
    cmp_places_note_field(all, a->id, "/schedules(0)/cron", cron, "x-muster.schedule");
    CMP_EACH(n, given)
    {
        if (n->kind != CLI_NODE_NULL) {
            write_schedule_key(all, a, n, schedule);
        }
    }
    (void)json_object_del(a->json, "schedule"); /* the merge has copied it */
    cmp_json_add(a->json, "schedules", schedule);
}
