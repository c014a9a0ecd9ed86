/* See defaults.h. */
#include "cli/people/defaults.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"

bool cli_is_below_admin(const json_t *me)
{
    return cli_is(me, "role", "deployer") || cli_is(me, "role", "operator");
}

static bool has_private_network(const json_t *network)
{
    size_t i;
    const json_t *host;
    bool has = json_is_true(json_object_get(network, "is_pending"));
    json_array_foreach (json_object_get(network, "hosts"), i, host) {
        has |= cli_text(host, "obstacle")[0] == '\0';
    }
    return has && !json_is_false(json_object_get(network, "enabled"));
}

static void move_into_group(json_t *definition, const char *groups, bool is_job)
{
    groups += groups[0] == '/';
    mu_auto_free char *id = mu_xasprintf("%.*s/%s", (int)strcspn(groups, ","), groups,
                                         cli_text(definition, "id"));
    if (id[0] == '/') {
        return;
    }
    for (char *c = id; is_job && (c = strchr(c, '/')) != NULL;) {
        *c = '.';
    }
    (void)json_object_set_new(definition, "id", json_string(id));
}

int cli_fit_to_role(struct cli_session *s, json_t *definition, bool is_unnamed)
{
    json_t *run = json_object_get(definition, "run");
    json_t *task = run != NULL ? run : definition;
    if (json_object_get(task, "container") == NULL &&
        json_object_get(task, "docker") == NULL &&
        json_object_get(task, "like") == NULL) {
        return CLI_DONE;
    }
    struct cli_reply r;
    int status = cli_ask(s, "GET", "/muster/people/me", NULL, &r);
    bool is_walled = status == CLI_DONE && cli_is_below_admin(r.json);
    /* A job that is like an app has its group already. */
    if (is_walled && is_unnamed && json_object_get(task, "like") == NULL) {
        move_into_group(definition, cli_text(r.json, "apps"), run != NULL);
    }
    cli_reply_release(&r);
    if (!is_walled) {
        return status;
    }
    status = cli_ask(s, "GET", "/muster/network", NULL, &r);
    (void)json_object_set_new(
        task, "networks",
        has_private_network(r.json)
            ? json_pack("[{s:s, s:s}]", "mode", "container", "name", "muster")
            : json_pack("[{s:s}]", "mode", "container/bridge"));
    cli_reply_release(&r);
    return status;
}
