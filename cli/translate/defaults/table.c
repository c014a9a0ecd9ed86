/* See table.h. */
#include "cli/translate/defaults/table.h"

#include <string.h>

const struct cmp_default_row cmp_default_rows[CMP_OLD_DEFAULT_COUNT] = {
    [CMP_OLD_MARATHON_CHECKS] =
        {"marathon-checks",
         "A health check also replaces an instance that is still starting.",
         .end = CMP_ENDS_AT_ONCE, .version = "0.4.0", .hosts = CMP_MASTERS,
         .field = "whenUnhealthy"},
    [CMP_OLD_REPLACE_UNHEALTHY] = {"replace-unhealthy",
                                   "An instance that has become unhealthy is replaced.",
                                   .end = CMP_ENDS_ON_REQUEST},
    [CMP_OLD_CHECK_DELAY] = {"check-delay",
                             "The first health check waits up to 5 seconds.",
                             .end = CMP_ENDS_ON_REQUEST, .ends_in_bridge_form = true},
    [CMP_OLD_LONG_GRACE] = {"long-grace", "'start_period' is 60 seconds by default.",
                            .end = CMP_ENDS_ON_REQUEST},
    [CMP_OLD_PORT_CHECK] = {"port-check",
                            "A well-known database is healthy once its port is open.",
                            .end = CMP_ENDS_ON_REQUEST, .version = "0.4.0",
                            .hosts = CMP_MASTERS},
    [CMP_OLD_CAUTIOUS_ORDER] =
        {"cautious-order",
         "The service waits for the health of all services that it seems to use.",
         .end = CMP_ENDS_ON_REQUEST, .version = "0.4.0", .hosts = CMP_MASTERS},
    [CMP_OLD_REQUIRED_JOBS] = {"required-jobs",
                               "A job with 'required: false' must succeed.",
                               .end = CMP_ENDS_AT_ONCE, .field = "dependsOn"},
    [CMP_OLD_UNLIMITED_RESTARTS] = {"unlimited-restarts",
                                    "The service restarts after every failure.",
                                    .end = CMP_ENDS_AT_ONCE, .version = "0.4.0",
                                    .hosts = CMP_MASTERS_AND_AGENTS,
                                    .field = "maxRestarts"},
    [CMP_OLD_UNLIMITED_RETRIES] = {"unlimited-retries",
                                   "'max_attempts' does not limit the retries of a job.",
                                   .end = CMP_ENDS_AT_ONCE},
    [CMP_OLD_NO_RERUN] = {"no-rerun",
                          "A job or an exited service runs again only when it changes.",
                          .end = CMP_ENDS_ON_REQUEST, .version = "0.4.0",
                          .hosts = CMP_MASTERS},
    [CMP_OLD_MUSTER_STOP] = {"muster-stop",
                             "The stop signal also reaches the processes below a shell.",
                             .end = CMP_ENDS_ON_REQUEST},
    [CMP_OLD_STOP_LABEL] = {"stop-label", "A label takes the place of 'dockerStop'.",
                            .end = CMP_ENDS_ON_REQUEST, .version = "0.4.0",
                            .hosts = CMP_MASTERS},
    [CMP_OLD_CLOSED_STDIN] = {"closed-stdin", "'stdin_open' has no effect.",
                              .end = CMP_ENDS_UNLESS_RERUN, .version = "0.4.0",
                              .hosts = CMP_MASTERS_AND_AGENTS},
    [CMP_OLD_IMAGE_VARIABLE] =
        {"image-variable",
         "An environment variable without a value has that of the image.",
         .end = CMP_ENDS_ON_REQUEST, .version = "0.4.0", .hosts = CMP_MASTERS_AND_AGENTS},
    [CMP_OLD_NO_ENGINE_LABELS] =
        {"no-engine-labels",
         "The container lacks the labels and exposed ports that Compose sets.",
         .end = CMP_ENDS_UNLESS_RERUN},
    [CMP_OLD_NO_CONTAINER_NAME] =
        {"no-container-name",
         "Docker does not know the container by its 'container_name'.",
         .end = CMP_ENDS_WITH_RESTART},
    [CMP_OLD_PROXIED_PEERS] = {"proxied-peers", "Other services connect through a proxy.",
                               .end = CMP_ENDS_AT_ONCE, .version = "0.4.0",
                               .hosts = CMP_MASTERS_AND_AGENTS, .field = "directPeers"},
    [CMP_OLD_PROXIED_CLIENTS] =
        {"proxied-clients",
         "Published ports have a proxy, which hides the addresses of clients.",
         .end = CMP_ENDS_ON_REQUEST, .version = "0.4.0", .hosts = CMP_MASTERS_AND_AGENTS},
    [CMP_OLD_DIRECT_CLIENTS] =
        {"direct-clients",
         "'directClients' is on, although 'ports' publishes no TCP port.",
         .end = CMP_ENDS_ON_REQUEST},
    [CMP_OLD_UNSHARED_NETWORK] = {"unshared-network",
                                  "A named or external network joins no other project.",
                                  .end = CMP_ENDS_UNLESS_RERUN, .version = "0.4.0",
                                  .hosts = CMP_MASTERS_AND_AGENTS},
    [CMP_OLD_NO_FIXED_ADDRESS] = {"no-fixed-address", "'ipv4_address' has no effect.",
                                  .end = CMP_ENDS_AT_ONCE, .version = "0.4.0",
                                  .hosts = CMP_MASTERS_AND_AGENTS, .field = "aliases"},
    [CMP_OLD_NO_SHARED_ALIAS] =
        {"no-shared-alias", "An alias of several services does not lead to this one.",
         .end = CMP_ENDS_WITH_RESTART},
    [CMP_OLD_ONLY_OWN_DNS] = {"only-own-dns",
                              "With 'dns', the service does not find the others by name.",
                              .end = CMP_ENDS_UNLESS_RERUN, .version = "0.4.0",
                              .hosts = CMP_MASTERS_AND_AGENTS},
    [CMP_OLD_LARGE_MEMORY] = {"large-memory", "The service reserves 64 MB instead of 32.",
                              .end = CMP_ENDS_WITH_RESTART},
    [CMP_OLD_LARGE_CPU] = {"large-cpu", "The service reserves 0.1 CPUs instead of 0.01.",
                           .end = CMP_ENDS_WITH_RESTART, .version = "0.4.0",
                           .hosts = CMP_MASTERS},
    /* An edit of one service must not restart all others, which a deployer may not even
     * be allowed to change. */
    [CMP_OLD_CPU_WEIGHT] =
        {"cpu-weight",
         "The CPU weight has not followed a change of 'cpu_shares' in another service.",
         .end = CMP_ENDS_WITH_RESTART, .is_always_derived = true},
    [CMP_OLD_NO_ROLLBACK_OVER_DATA] =
        {"no-rollback-over-data",
         "'failure_action: rollback' does not set 'release.overData'.",
         .end = CMP_ENDS_AT_ONCE, .version = "0.5.0", .hosts = CMP_MASTERS,
         .field = "release.overData", .ends_in_bridge_form = true},
    [CMP_OLD_PLAIN_COPY] = {"plain-copy",
                            "A mount lacks the owners and modes of its files.",
                            .end = CMP_ENDS_UNLESS_RERUN, .version = "0.4.0",
                            .hosts = CMP_MASTERS_AND_AGENTS, .changes_files = true},
    [CMP_OLD_VISIBLE_KEY] = {"visible-key",
                             "A key file is part of the definition, and no secret.",
                             .end = CMP_ENDS_UNLESS_RERUN, .changes_files = true},
    [CMP_OLD_NO_IGNORED_FILES] =
        {"no-ignored-files",
         "The service has not restarted for the files that git ignores.",
         .end = CMP_ENDS_UNLESS_RERUN, .changes_files = true},
};

const char *cmp_default_meaning(const char *entry)
{
    size_t len = strcspn(entry, ":");
    for (size_t i = 0; i < CMP_OLD_DEFAULT_COUNT; i++) {
        const struct cmp_default_row *row = &cmp_default_rows[i];
        if (strlen(row->name) == len && strncmp(row->name, entry, len) == 0) {
            return row->meaning;
        }
    }
    return "";
}
