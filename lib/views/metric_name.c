/* See metric_name.h. */
#include "views/metric_name.h"

#include <string.h>

#include "kit/alloc.h"

/* Each {name} is a variable part. A part with a star, such as {role*}, can contain
 * slashes. The other parts end at the next slash. */
static const char *const patterns[] = {
    "master/frameworks/{framework}/{framework_id}/calls/{type}",
    "master/frameworks/{framework}/{framework_id}/events/{type}",
    "master/frameworks/{framework}/{framework_id}/operations/{type}",
    "master/frameworks/{framework}/{framework_id}/tasks/active/{state}",
    "master/frameworks/{framework}/{framework_id}/tasks/terminal/{state}",
    "master/frameworks/{framework}/{framework_id}/offers/sent",
    "master/frameworks/{framework}/{framework_id}/offers/accepted",
    "master/frameworks/{framework}/{framework_id}/offers/declined",
    "master/frameworks/{framework}/{framework_id}/offers/rescinded",
    "master/frameworks/{framework}/{framework_id}/roles/{role*}/suppressed",
    "master/frameworks/{framework}/{framework_id}/calls",
    "master/frameworks/{framework}/{framework_id}/events",
    "master/frameworks/{framework}/{framework_id}/operations",
    "master/frameworks/{framework}/{framework_id}/subscribed",
    "frameworks/{principal*}/messages_received",
    "frameworks/{principal*}/messages_processed",
    "allocator/mesos/quota/roles/{role}/resources/{resource*}/guarantee",
    "allocator/mesos/quota/roles/{role}/resources/{resource*}/limit",
    "allocator/mesos/quota/roles/{role}/resources/{resource*}/offered_or_allocated",
    "allocator/mesos/quota/roles/{role*}/resources/{resource*}/consumed",
    "allocator/mesos/offer_filters/roles/{role*}/active",
    "allocator/mesos/roles/{role*}/shares/dominant",
    "traffic/apps/{app*}/requests_total",
    "traffic/apps/{app*}/errors_total",
    "traffic/apps/{app*}/connections_total",
    "traffic/apps/{app*}/connections_open",
    "traffic/gateway/{reason}/answers_total",
    /* Prometheus keeps the label `job` for itself. */
    "job/{job_id}/last_success_timestamp_seconds",
    "job/{job_id}/last_failure_timestamp_seconds",
    "job/{job_id}/active_runs",
    "job/{job_id}/missed_total",
};

/* Return true if the rest of the name matches the rest of the pattern. Add the variable
 * parts to *out. */
static bool fits(const char *pattern, const char *name, struct plug_metric_name *out)
{
    while (*pattern != '{' && *pattern != '\0' && *pattern == *name) {
        pattern++;
        name++;
    }
    if (*pattern != '{') {
        return *pattern == '\0' && *name == '\0';
    }
    size_t key_len = strcspn(pattern + 1, "*}");
    bool is_long = pattern[1 + key_len] == '*';
    const char *rest = strchr(pattern, '}') + 1;
    struct plug_metric_part *part = &out->parts[out->count++];
    /* A part with a star ends at the last slash after which the rest still matches. */
    for (size_t len = is_long ? strlen(name) : strcspn(name, "/"); len > 0; len--) {
        bool can_end = name[len] == '/' || name[len] == '\0';
        if (can_end && fits(rest, name + len, out)) {
            *part = (struct plug_metric_part){pattern + 1, key_len, name, len};
            return true;
        }
    }
    out->count--;
    return false;
}

bool plug_metric_parse(const char *name, struct plug_metric_name *out)
{
    /* Only names with these prefixes can match a pattern. */
    if (strncmp(name, "master/frameworks/", 18) != 0 &&
        strncmp(name, "frameworks/", 11) != 0 && strncmp(name, "traffic/", 8) != 0 &&
        strncmp(name, "job/", 4) != 0 && strncmp(name, "allocator/mesos/", 16) != 0) {
        return false;
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(patterns); i++) {
        *out = (struct plug_metric_name){.pattern = patterns[i]};
        if (fits(patterns[i], name, out)) {
            return true;
        }
    }
    return false;
}

const struct plug_metric_part *plug_metric_part(const struct plug_metric_name *n,
                                                const char *key)
{
    for (size_t i = 0; i < n->count; i++) {
        const struct plug_metric_part *part = &n->parts[i];
        if (part->key_len == strlen(key) && memcmp(part->key, key, part->key_len) == 0) {
            return part;
        }
    }
    return NULL;
}
