/* See health.h. */
#include "cli/compose/health.h"

#include <math.h>
#include <string.h>

#include "apps/early_commands.h"
#include "base/alloc.h"
#include "cli/compose/ports.h"
#include "cli/compose/values.h"
#include "cli/fields.h"

/* The image's HEALTHCHECK, or NULL. The bridge form ignores it, also for built images. */
static const json_t *image_check(const struct cmp_apps *all, const struct cmp_app *a)
{
    const json_t *check = json_object_get(a->image_facts, "healthcheck");
    return all->is_private && json_is_object(check) ? check : NULL;
}

/* A test begins with CMD or CMD-SHELL, or is only NONE. */
static bool runs_command(const json_t *test)
{
    const char *kind = json_string_value(json_array_get(test, 0));
    return kind != NULL && cmp_begins(kind, "CMD") && json_array_size(test) > 1;
}

bool cmp_image_may_check(const struct cmp_apps *all, const struct cmp_app *a)
{
    return (all->is_private && a->image_facts == NULL) ||
           runs_command(json_object_get(image_check(all, a), "Test"));
}

static json_int_t seconds_of(double own_ms, double image_ns, json_int_t usual)
{
    double ms = own_ms > 0 ? own_ms : fmin(image_ns / 1e6, INT32_MAX);
    return ms > 0 ? (json_int_t)ceil(ms / 1000) : usual;
}

static json_t *
command_check(const struct cmp_node *check, const json_t *image, const json_t *test)
{
    json_t *command = json_object();
    if (strcmp(json_string_value(json_array_get(test, 0)), "CMD-SHELL") == 0) {
        cmp_json_set(command, "value", json_incref(json_array_get(test, 1)));
    } else {
        for (size_t i = 1; i < json_array_size(test); i++) {
            cmp_json_add(command, "argv", json_incref(json_array_get(test, i)));
        }
    }
    json_int_t interval =
        seconds_of(cmp_number(check, "interval", 0), cli_number(image, "Interval"), 30);
    json_int_t timeout =
        seconds_of(cmp_number(check, "timeout", 0), cli_number(image, "Timeout"), 30);
    /* Compose only marks a container as unhealthy, but Muster replaces it. So a service
     * without a `start_period` gets time for its first start, too. For the same reason,
     * an image can only lengthen that time. */
    json_int_t start = seconds_of(cmp_number(check, "start_period", 0),
                                  fmax(cli_number(image, "StartPeriod"), 60e9), 60);
    double retries = cmp_number(check, "retries", 0);
    retries = retries > 0 ? retries : fmin(cli_number(image, "Retries"), INT32_MAX);
    /* Muster acts at one failure more than its number, and never at 0. */
    return json_pack("{sssosIsIsIsIsI}", "protocol", "COMMAND", "command", command,
                     "intervalSeconds", interval, "timeoutSeconds", timeout,
                     "gracePeriodSeconds", start + interval, "maxConsecutiveFailures",
                     retries <= 0 ? 2 : (json_int_t)fmax(retries - 1, 1), "delaySeconds",
                     interval < 5 ? interval : 5);
}

/* This may miss a change, but it must not see one that leaves the tasks running. */
static bool gets_new_program(const struct cmp_app *a, const json_t *stored)
{
    const json_t *docker =
        json_object_get(json_object_get(stored, "container"), "docker");
    const json_t *args = json_object_get(a->json, "args");
    const char *name;
    json_t *value;
    bool has_new_value = false;
    json_object_foreach (json_object_get(a->json, "env"), name, value) {
        const json_t *old = json_object_get(json_object_get(stored, "env"), name);
        has_new_value = has_new_value || (old != NULL && !json_equal(old, value));
    }
    /* `x-muster` is merged later, and may replace each of these members. */
    const struct cmp_node *own = cmp_get(a->service, "x-muster");
    return (has_new_value && cmp_member(own, "env") == NULL) ||
           (json_array_size(args) > 0 && cmp_member(own, "args") == NULL &&
            !json_equal(args, json_object_get(stored, "args"))) ||
           (cmp_member(own, "container") == NULL &&
            !cli_is(docker, "image", cli_text(a->docker, "image")));
}

/* Without a delay, the agent probes a starting instance early and often. Another delay is
 * another task, so a service keeps its stored one until it gets a new program. */
static void drop_delay(const struct cmp_apps *all, const struct cmp_app *a, json_t *check)
{
    const json_t *app = cli_find(json_object_get(all->stored, "apps"), "id", a->id);
    const json_t *old = json_array_get(json_object_get(app, "healthChecks"), 0);
    mu_auto_free char *command = json_dumps(json_object_get(check, "command"), 0);
    if (command != NULL && plug_command_may_run_early(command) &&
        (cli_integer(old, "delaySeconds") != cli_integer(check, "delaySeconds") ||
         gets_new_program(a, app))) {
        cmp_json_set(check, "delaySeconds", json_integer(0));
    }
}

/* While nobody can describe the image, the service keeps the command that it has. */
static bool keep_stored_check(const struct cmp_apps *all, struct cmp_app *a)
{
    const json_t *app = cli_find(json_object_get(all->stored, "apps"), "id", a->id);
    const json_t *check =
        cli_find(json_object_get(app, "healthChecks"), "protocol", "COMMAND");
    if (!all->is_private || a->image_facts != NULL || check == NULL) {
        return false;
    }
    cmp_json_add(a->json, "healthChecks", json_deep_copy(check));
    return true;
}

void cmp_health_write(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *check = cmp_get(a->service, "healthcheck"),
                          *own = cmp_get(check, "test");
    const json_t *image = image_check(all, a);
    json_auto_t *test = cmp_first(own) != NULL
                            ? json_array()
                            : json_incref(json_object_get(image, "Test"));
    CMP_EACH(word, own)
    {
        (void)json_array_append_new(test, json_string(word->text));
    }
    int port = cmp_database_port(a);
    if (cmp_is(check, "disable", "true") ||
        (cmp_first(own) != NULL && strcmp(own->first->text, "NONE") == 0)) {
        cmp_app_parameter(a, "no-healthcheck", "true");
    } else if (runs_command(test)) {
        json_t *made = command_check(check, image, test);
        drop_delay(all, a, made);
        cmp_json_add(a->json, "healthChecks", made);
    } else if (keep_stored_check(all, a)) {
        return;
    } else if (check != NULL) {
        cmp_warn(all->r, check, "'healthcheck' has no effect without a 'test'. %s",
                 all->is_private ? "The image has none that is known."
                                 : "Muster does not use the image's own.");
    } else if (port >= 0 && cmp_get(a->service, "x-muster.healthChecks") == NULL) {
        /* Many programs end if their database is not up, which would fail their release.
         * This check makes them wait, and never replaces the database. */
        cmp_json_add(a->json, "healthChecks",
                     json_pack("{sssisisisisisi}", "protocol", "MESOS_TCP", "portIndex",
                               port, "intervalSeconds", 3, "timeoutSeconds", 2,
                               "gracePeriodSeconds", 300, "maxConsecutiveFailures", 0,
                               "delaySeconds", 0));
    }
}
