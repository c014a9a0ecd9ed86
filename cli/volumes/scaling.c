/* See scaling.h. */
#include "cli/volumes/scaling.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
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

/* Such instances copy their data to each other, and clients reach only the holder. */
static bool has_role_check(const json_t *present, const json_t *change)
{
    size_t i;
    const json_t *entry, *changed = json_object_get(change, "expose");
    /* The change may be a row of a diff. */
    json_array_foreach (json_object_get(change, "changes"), i, entry) {
        const char *member = cli_text(entry, "member");
        const json_t *after = json_object_get(entry, "after");
        if (strcmp(member, "expose") == 0) {
            changed = after != NULL ? after : json_null();
        } else if (after != NULL && strncmp(member, "expose[", strlen("expose[")) == 0 &&
                   strstr(member, "].roleCheck") != NULL) {
            return true;
        }
    }
    json_array_foreach (changed != NULL ? changed : json_object_get(present, "expose"), i,
                        entry) {
        if (json_is_object(json_object_get(entry, "roleCheck"))) {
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

void cli_scaling_warn(struct cli_session *s, const char *id, const json_t *change)
{
    /* The first instance has nobody to share with. */
    double wanted = wanted_instances(change);
    json_auto_t *app = wanted > 1 ? peek_at_app(s, id) : NULL;
    const json_t *present = json_object_get(app, "definition");
    if (wanted <= 1 || wanted <= cli_number(app, "instances") ||
        json_is_true(json_object_get(present, "holdsOnly")) ||
        has_role_check(present, change) ||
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
