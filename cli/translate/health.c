/* See health.h. */
#include "cli/translate/health.h"

#include <math.h>
#include <string.h>

#include "apps/early_commands.h"
#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/kept_defaults.h"
#include "cli/translate/values.h"

/* The image's HEALTHCHECK, or NULL. */
static const json_t *image_check(const struct cmp_app *a)
{
    const json_t *check = json_object_get(cmp_known_facts(a), "healthcheck");
    return json_is_object(check) ? check : NULL;
}

/* A test begins with CMD or CMD-SHELL, or is only NONE. */
static bool runs_command(const json_t *test)
{
    const char *kind = json_string_value(json_array_get(test, 0));
    return kind != NULL && cmp_begins(kind, "CMD") && json_array_size(test) > 1;
}

bool cmp_image_may_check(const struct cmp_app *a)
{
    return cmp_known_facts(a) == NULL ||
           runs_command(json_object_get(image_check(a), "Test"));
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
    /* Without `whenUnhealthy`, Muster replaces a starting container too. So a service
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

/* Without a delay, the agent probes a starting instance early and often. */
static void drop_delay(json_t *check)
{
    mu_auto_free char *command = json_dumps(json_object_get(check, "command"), 0);
    if (command != NULL && plug_command_may_run_early(command)) {
        cmp_json_set(check, "delaySeconds", json_integer(0));
    }
}

/* While nobody can describe the image, the service keeps the command that it has. */
static bool keep_stored_check(const struct cmp_apps *all, struct cmp_app *a)
{
    const json_t *app = cmp_carried_image(all, a, cmp_known_facts(a));
    const json_t *check =
        cli_find(json_object_get(app, "healthChecks"), "protocol", "COMMAND");
    if (check == NULL) {
        return false;
    }
    cmp_json_add(a->json, "healthChecks", json_deep_copy(check));
    return true;
}

/* Write `whenUnhealthy`. Returns true if the app has it. A check in `x-muster` asks for
 * Marathon's rules. */
static bool limit_check(struct cmp_app *a)
{
    const struct cmp_node *own = cmp_get(a->service, "x-muster");
    if (cmp_member(own, "whenUnhealthy") != NULL ||
        cmp_member(own, "healthChecks") != NULL) {
        return cmp_get(own, "whenUnhealthy") != NULL;
    }
    cmp_json_set(a->json, "whenUnhealthy", json_string("keep"));
    return true;
}

/* A check that ends no starting container needs no more time than its file gives it. */
static void shorten_grace(const struct cmp_app *a, json_t *made)
{
    json_int_t exact = cli_integer(made, "intervalSeconds") +
                       seconds_of(cmp_number(a->service, "healthcheck.start_period", 0),
                                  cli_number(image_check(a), "StartPeriod"), 0);
    cmp_json_set(made, "gracePeriodSeconds", json_integer(exact));
}

/* The agent's early attempts do the work of `start_interval`. */
static void
judge_start_interval(struct cmp_run *r, const struct cmp_node *check, const json_t *made)
{
    const struct cmp_node *n = cmp_get(check, "start_interval");
    if (n != NULL && cli_integer(made, "delaySeconds") > 0) {
        cmp_warn(r, n,
                 "'healthcheck.start_interval' has no effect. This check gets no early "
                 "attempts, so 'interval' also holds during the start.");
    } else if (n != NULL) {
        cmp_needless(r, "healthcheck.start_interval");
    }
}

void cmp_health_write(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *check = cmp_get(a->service, "healthcheck"),
                          *own = cmp_get(check, "test");
    const json_t *image = image_check(a);
    json_auto_t *test = cmp_first(own) != NULL
                            ? json_array()
                            : json_incref(json_object_get(image, "Test"));
    CMP_EACH(word, own)
    {
        (void)json_array_append_new(test, json_string(word->text));
    }
    if (cmp_is(check, "disable", "true") ||
        (cmp_first(own) != NULL && strcmp(own->first->text, "NONE") == 0)) {
        cmp_app_parameter(a, "no-healthcheck", "true");
    } else if (runs_command(test)) {
        json_t *made = command_check(check, image, test);
        drop_delay(made);
        judge_start_interval(all->r, check, made);
        if (limit_check(a)) {
            shorten_grace(a, made);
        }
        cmp_json_add(a->json, "healthChecks", made);
        if (cmp_get(check, "start_period") == NULL) {
            cmp_kept_guard(all, a, CMP_KEPT_LONG_GRACE, NULL);
        }
    } else if (keep_stored_check(all, a)) {
        (void)limit_check(a);
    } else if (check != NULL) {
        cmp_warn(all->r, check,
                 "'healthcheck' has no effect without a 'test'. The image has none that "
                 "is known.");
    }
}
