/* See booleans.h. */
#include "cli/translate/extension/booleans.h"

#include <string.h>
#include <strings.h>

#include "base/alloc.h"

/* A * stands for each element of a list or map. Elsewhere, as in `env`, True and yes are
 * the user's text. A test compares this list with docs/compose.schema.json. */
static const char *const boolean_paths[] = {
    "backup.followsRole",
    "container.docker.forcePullImage",
    "container.docker.privileged",
    "container.linuxInfo.seccomp.unconfined",
    "container.volumes.*.external.shared",
    "dependsOn.*.required",
    "dependsOn.*.restart",
    "directClients",
    "directPeers",
    "dockerStop",
    "everyHost",
    "expose.*.loopback",
    "expose.*.proxyProtocol",
    "expose.*.stripPath",
    "fetch.*.cache",
    "fetch.*.executable",
    "fetch.*.extract",
    "files.*.folder",
    "fillVolumes",
    "healthChecks.*.ignoreHttp1xx",
    "holdsOnly",
    "keepSpread",
    "mayEndAtStart",
    "mayFinish",
    "mounts.*.sendIgnored",
    "mounts.*.shared",
    "neverTwice",
    "quickFailover",
    "readinessChecks.*.preserveLastResponse",
    "release.overData",
    "requirePorts",
    "rerun",
    "run.artifacts.*.cache",
    "run.artifacts.*.executable",
    "run.artifacts.*.extract",
    "run.docker.forcePullImage",
    "run.docker.privileged",
    "run.files.*.folder",
    "run.likeVolumes",
    "run.segments.*.internal",
    "run.ucr.image.forcePull",
    "run.ucr.privileged",
    "run.volumes.*.external.shared",
    "schedule.enabled",
    "schedules.*.enabled",
    "segments.*.internal",
};

const char *cmp_boolean_text(const char *text)
{
    static const char *const words[] = {"true", "false", "yes", "no",
                                        "on",   "off",   "y",   "n"};
    for (size_t i = 0; i < MU_COUNT_OF(words); i++) {
        if (strcasecmp(text, words[i]) == 0) {
            return words[i % 2];
        }
    }
    return NULL;
}

static void settle_boolean_at(struct cmp_node *n, const char *path)
{
    if (path[0] == '\0') {
        const char *text = cmp_boolean_text(n->text);
        if (text != NULL) {
            n->text = text;
            n->is_quoted = false;
        }
        return;
    }
    size_t len = strcspn(path, ".");
    CMP_EACH(child, n)
    {
        if (path[0] == '*' || (child->key != NULL && strlen(child->key) == len &&
                               strncmp(child->key, path, len) == 0)) {
            settle_boolean_at(child, path + len + (path[len] == '.'));
        }
    }
}

void cmp_booleans_settle(struct cmp_node *own)
{
    for (size_t i = 0; i < MU_COUNT_OF(boolean_paths); i++) {
        settle_boolean_at(own, boolean_paths[i]);
    }
}
