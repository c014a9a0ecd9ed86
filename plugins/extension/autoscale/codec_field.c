/* See codec_field.h. */
#include "codec_field.h"

#include <string.h>

#include <jansson.h>

#include "apps/mounts/mounts.h"

/* A start or a short burst spans up to three samples of CPU. */
enum { GROW_AFTER_S = 45, SHRINK_AFTER_S = 300 };

/* An instance at its limit must be clearly above the target, so cpuPercent ends at 90. */
const char asc_schema[] =
    "{\"description\": \"Lets the load set the number of instances.\","
    " \"type\": \"object\", \"additionalProperties\": false, \"required\": [\"max\"],"
    " \"properties\": {"
    "  \"min\": {\"description\": \"The fewest instances.\", \"default\": 1,"
    "   \"type\": \"integer\", \"minimum\": 1, \"maximum\": 10000},"
    "  \"max\": {\"description\": \"The most instances.\","
    "   \"type\": \"integer\", \"minimum\": 1, \"maximum\": 10000},"
    "  \"cpuPercent\": {\"description\": \"The CPU use that an instance should have.\","
    "   \"type\": \"number\", \"minimum\": 1, \"maximum\": 90},"
    "  \"requestsPerSecond\": {\"description\": \"What one instance should answer.\","
    "   \"type\": \"number\", \"minimum\": 0.1, \"maximum\": 1000000},"
    "  \"growAfterSeconds\": {\"description\": \"How long the load must be high.\","
    "   \"default\": 45, \"type\": \"integer\", \"minimum\": 0, \"maximum\": 86400},"
    "  \"shrinkAfterSeconds\": {\"description\": \"How long the load must be low.\","
    "   \"default\": 300, \"type\": \"integer\", \"minimum\": 5, \"maximum\": 86400}}}";

static bool is_volume(const struct plug_mount *m)
{
    return plug_mount_is_persistent(m) || m->kind == PLUG_MOUNT_EXTERNAL;
}

/* Muster itself refuses an owner of `instances` beside `everyHost`. */
static const char *obstacle_of(const struct mu_app *app, const struct asc_policy *p)
{
    const char *single = mu_pairs_get(&app->labels, "MARATHON_SINGLE_INSTANCE_APP");
    if (plug_has_mount(app, is_volume)) {
        return "cannot scale an app with volumes, because more instances would split its "
               "data or write it at the same time. Keep the data in another app.";
    }
    if (plug_has_mount(app, plug_mount_writes_to_host)) {
        return "cannot scale an app that writes to volumes of its host, because other "
               "hosts lack that data. Mount them read-only, or keep the data in another "
               "app.";
    }
    if (single != NULL && strcmp(single, "true") == 0) {
        return "cannot scale an app with the label MARATHON_SINGLE_INSTANCE_APP. Remove "
               "one of them.";
    }
    if (p->min > p->max) {
        return "has a 'min' above its 'max'.";
    }
    if (p->cpu_milli == 0 && p->rate_milli == 0) {
        return "needs a target: 'cpuPercent', 'requestsPerSecond' or both.";
    }
    if (p->rate_milli > 0 && app->port_count + app->mapping_count == 0) {
        return "cannot count the requests of an app without a port. Give it an HTTP port "
               "in 'expose', or use 'cpuPercent'.";
    }
    return NULL;
}

uint64_t asc_full_cpu_milli(const struct mu_app *app)
{
    if (app->limits.cpus_milli > 0) {
        return (uint64_t)app->limits.cpus_milli;
    }
    /* A Compose service reserves a token amount, which says nothing about its needs. */
    bool is_token = app->limits.cpus_milli == MU_UNLIMITED && app->cpus_milli < 1000;
    int64_t milli =
        app->cpus_milli - (app->pod != NULL ? app->pod->executor_cpus_milli : 0);
    return is_token || milli <= 0 ? 1000 : (uint64_t)milli;
}

int asc_policy_decode(const struct mu_app *app,
                      const char *json,
                      struct asc_policy *out,
                      struct mu_error *err)
{
    int min = 1, max = 0, grow_s = GROW_AFTER_S, shrink_s = SHRINK_AFTER_S;
    double percent = 0, rate = 0;
    json_auto_t *value = json_loads(json, 0, NULL);
    /* Another version of this plugin may have accepted a stored value. */
    if (json_unpack(value, "{s?i,s:i,s?F,s?F,s?i,s?i!}", "min", &min, "max", &max,
                    "cpuPercent", &percent, "requestsPerSecond", &rate,
                    "growAfterSeconds", &grow_s, "shrinkAfterSeconds", &shrink_s) < 0 ||
        min < 1 || max < 1 || percent < 0 || rate < 0 || grow_s < 0 || shrink_s < 0) {
        return mu_fail(err, MU_E_INVALID,
                       "has a value that this version does not know. Set it again.");
    }
    uint64_t cpu_milli = (uint64_t)(percent * (double)asc_full_cpu_milli(app) / 100);
    const struct asc_policy p = {.min = (uint32_t)min,
                                 .max = (uint32_t)max,
                                 .cpu_milli =
                                     percent > 0 && cpu_milli == 0 ? 1 : cpu_milli,
                                 .rate_milli = (uint64_t)(rate * 1000),
                                 .grow_after_ms = (uint64_t)grow_s * 1000,
                                 .shrink_after_ms = (uint64_t)shrink_s * 1000};
    const char *obstacle = obstacle_of(app, &p);
    if (obstacle != NULL) {
        return mu_fail(err, MU_E_INVALID, "%s", obstacle);
    }
    *out = p;
    return 0;
}
