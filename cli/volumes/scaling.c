/* See scaling.h. */
#include "cli/volumes/scaling.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

/* The master also takes the number as a text. */
static double wanted_instances(const json_t *change)
{
    const json_t *scaling = json_object_get(change, "scaling"); /* of a pod */
    const json_t *count =
        json_object_get(scaling != NULL ? scaling : change, "instances");
    uint64_t parsed;
    return json_is_string(count) &&
                   mu_parse_u64(json_string_value(count), &parsed, NULL) == 0
               ? (double)parsed
               : json_number_value(count);
}

static bool has_own_volumes(const json_t *definition)
{
    size_t i;
    const json_t *volume, *container = json_object_get(definition, "container");
    json_array_foreach (
        json_object_get(container != NULL ? container : definition, "volumes"), i,
        volume) {
        if (json_object_get(volume, "persistent") != NULL) {
            return true;
        }
    }
    return false;
}

/* NULL after any failure, which the change itself then reports. */
static json_t *peek_at_app(struct cli_session *s, const char *id)
{
    struct cli_answer a = {0};
    struct mu_error err;
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("/muster/apps%s", encoded);
    json_t *app = cli_client_peek(s->client, path, &a, &err) == 0 && a.status == 200
                      ? json_loadb(mu_buf_str(&a.body), a.body.len, JSON_ALLOW_NUL, NULL)
                      : NULL;
    mu_buf_release(&a.body);
    return app;
}

static void warn_of_new_volumes(struct cli_session *s,
                                const char *id,
                                const json_t *change,
                                const json_t *app)
{
    /* The first instance has nobody to share with. */
    double wanted = wanted_instances(change);
    const json_t *present = json_object_get(app, "definition");
    if (wanted <= 1 || wanted <= cli_number(app, "instances") ||
        json_is_true(json_object_get(present, "holdsOnly")) ||
        !(has_own_volumes(present) || has_own_volumes(change))) {
        return;
    }
    bool has_idle = cli_find(json_object_get(app, "volumes"), "state", "kept") != NULL;
    cli_hint(
        s,
        "Warning: more instances of %s mean new, empty volumes. Instances share no data, "
        "and clients may reach any of them.%s",
        id,
        has_idle
            ? " An instance that was scaled down earlier gets its own old volumes again."
            : "");
}

/* The path at which all instances of a Compose service write to one volume, or NULL. */
static const char *find_shared_path(const json_t *definition)
{
    size_t i;
    const json_t *mount, *labels = json_object_get(definition, "labels");
    if (!cli_is(labels, "MUSTER_PORT_VARIABLES", "false") ||
        json_object_get(labels, CLI_LABEL_WRITERS) != NULL) {
        return NULL;
    }
    /* Such a service has two writers in each release anyway. */
    if (cli_number(json_object_get(definition, "upgradeStrategy"),
                   "maximumOverCapacity") > 0) {
        return NULL;
    }
    json_array_foreach (
        json_object_get(json_object_get(definition, "container"), "volumes"), i, mount) {
        const char *path = cli_text(mount, "hostPath");
        mu_auto_free char *name = mu_xstrndup(path, strcspn(path, "/"));
        if (cli_is(mount, "mode", "RW") &&
            cli_find(json_object_get(definition, "borrows"), "containerPath", name) !=
                NULL) {
            return cli_text(mount, "containerPath");
        }
    }
    return NULL;
}

int cli_scaling_check(struct cli_session *s, const char *id, const json_t *change)
{
    json_auto_t *app = wanted_instances(change) > 1 ? peek_at_app(s, id) : NULL;
    const char *path = cli_number(app, "instances") <= 1
                           ? find_shared_path(json_object_get(app, "definition"))
                           : NULL;
    if (path != NULL && !cli_has(&s->args, CLI_FORCE)) {
        cli_error(s,
                  "A second instance of %s would write to the same volume at %s, which "
                  "destroys most databases.",
                  id, path);
        cli_hint(s, "If the service can share its files, state 'replicas' in its Compose "
                    "file, or add --force.");
        return CLI_CONFLICT;
    }
    warn_of_new_volumes(s, id, change, app);
    return CLI_DONE;
}

void cli_scaling_warn(struct cli_session *s, const char *id, const json_t *change)
{
    json_auto_t *app = wanted_instances(change) > 1 ? peek_at_app(s, id) : NULL;
    warn_of_new_volumes(s, id, change, app);
}

void cli_scaling_warn_all(struct cli_session *s, const json_t *definitions)
{
    size_t i;
    const json_t *one;
    json_array_foreach (definitions, i, one) {
        if (has_own_volumes(one)) {
            cli_scaling_warn(s, cli_text(one, "id"), one);
        }
    }
}

void cli_scaling_warn_diff(struct cli_session *s, const json_t *diff)
{
    size_t i;
    const json_t *app;
    json_array_foreach (json_object_get(diff, "apps"), i, app) {
        const json_t *changes = json_object_get(app, "changes");
        if (!cli_is(app, "action", "create") &&
            (cli_find(changes, "member", "instances") != NULL ||
             cli_find(changes, "member", "scaling.instances") != NULL)) {
            cli_scaling_warn(s, cli_text(app, "id"), app);
        }
    }
}
