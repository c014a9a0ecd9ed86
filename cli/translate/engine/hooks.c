/* See hooks.h. */
#include "cli/translate/engine/hooks.h"

#include <ctype.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/engine/settings.h"

/* Compose has no limit, but a hook that hangs must not block a release or a drain. */
enum { PRE_STOP_SECONDS = 300 };

/* ---- pre_start ---- */

/* Put a copy of `value`, which may be NULL, at a path with dots. */
static void put_copy_at(struct cmp_run *r,
                        struct cmp_node *map,
                        const char *path,
                        const struct cmp_node *value)
{
    if (value == NULL || cmp_is_full(r)) {
        return;
    }
    for (const char *dot; (dot = strchr(path, '.')) != NULL; path = dot + 1) {
        map = cmp_map_at(r, map, mu_arena_memdup(&r->arena, path, (size_t)(dot - path)));
    }
    cmp_put(map, path, cmp_copy(r, value));
}

static const char *image_of_service(const struct cmp_apps *all,
                                    const struct cmp_node *service)
{
    char *built = mu_arena_printf(&all->r->arena, "%s-%s", all->project, service->key);
    for (char *c = built; *c != '\0'; c++) {
        *c = (char)tolower((unsigned char)*c);
    }
    const char *given = cmp_text(service, "image", "");
    return given[0] != '\0' ? given : built;
}

/* As in Compose, the hook gets neither the service's entrypoint, nor its user or folder.
 */
static struct cmp_node *service_of_hook(struct cmp_apps *all,
                                        const struct cmp_node *service,
                                        const struct cmp_node *hook)
{
    static const char *const inherited[] = {
        "environment", "depends_on", "network_mode",
        "secrets",     "configs",    "deploy.placement.constraints"};
    static const char *const own[] = {"command", "user", "privileged", "working_dir"};
    static const char *const moved[][2] = {
        {"x-muster.env", "x-muster.run.env"},
        {"x-muster.secrets", "x-muster.run.secrets"},
        {"x-muster.container.docker.pullConfig", "x-muster.run.docker.pullConfig"},
    };
    struct cmp_run *r = all->r;
    struct cmp_node *job = cmp_new(r, CLI_NODE_MAP, hook);
    cmp_put_text(r, job, CMP_PRE_START, service->key);
    cmp_put_text(r, job, "image",
                 cmp_text(hook, "image", image_of_service(all, service)));
    if (cmp_is(service, "pull_policy", "always") &&
        cmp_is(job, "image", image_of_service(all, service))) {
        cmp_put_text(r, job, "pull_policy", "always");
    }
    for (size_t i = 0; i < MU_COUNT_OF(inherited); i++) {
        put_copy_at(r, job, inherited[i], cmp_get(service, inherited[i]));
    }
    for (size_t i = 0; i < MU_COUNT_OF(own); i++) {
        put_copy_at(r, job, own[i], cmp_get(hook, own[i]));
    }
    for (size_t i = 0; i < MU_COUNT_OF(moved); i++) {
        put_copy_at(r, job, moved[i][1], cmp_get(service, moved[i][0]));
    }
    CMP_EACH(variable, cmp_get(hook, "environment"))
    {
        cmp_put(cmp_map_at(r, job, "environment"), variable->key, cmp_copy(r, variable));
    }
    CMP_EACH(network, cmp_get(service, "networks"))
    {
        (void)cmp_map_at(r, cmp_map_at(r, job, "networks"),
                         network->key); /* without aliases */
    }
    struct cmp_node *from = cmp_new(r, CLI_NODE_SCALAR, hook);
    from->text = service->key;
    cmp_put(job, "volumes_from", cmp_new(r, CLI_NODE_LIST, hook));
    cmp_append(cmp_get(job, "volumes_from"), from);
    return job;
}

void cmp_hooks_expand(struct cmp_apps *all)
{
    struct cmp_run *r = all->r;
    struct cmp_node *services = cmp_get(all->root, "services");
    CMP_EACH(service, services)
    {
        unsigned number = 0;
        CMP_EACH(hook, cmp_get(service, "pre_start"))
        {
            const char *name =
                mu_arena_printf(&r->arena, "%s-pre-start-%u", service->key, ++number);
            if (cmp_member(services, name) != NULL) {
                cmp_error(r, hook,
                          "This hook runs as '%s'. Rename the service of that name.",
                          name);
            } else if (cmp_is(service, "deploy.mode", "global")) {
                cmp_error(r, hook,
                          "'pre_start' runs once, and cannot prepare all hosts of a "
                          "global service. Run that command from the entrypoint.");
            } else if (services->count <= CMP_SERVICES_MAX) {
                cmp_put(services, name, service_of_hook(all, service, hook));
                /* The next hook inherits this, and so waits for this one. */
                cmp_put_text(r, cmp_map_at(r, cmp_map_at(r, service, "depends_on"), name),
                             "condition", "service_completed_successfully");
            }
        }
    }
}

/* ---- post_start and pre_stop ---- */

static void write_hook(struct cmp_run *r,
                       struct cmp_app *a,
                       const struct cmp_node *hook,
                       const char *moment)
{
    if (cmp_first(cmp_get(hook, "command")) == NULL) {
        cmp_error(r, hook, "A hook needs a 'command'.");
    }
    cmp_app_parameter(a, "hook", moment);
    CMP_EACH(word, cmp_get(hook, "command"))
    {
        cmp_app_parameter(a, "hook-arg", word->text);
    }
    cmp_sort(cmp_get(hook, "environment"), "");
    CMP_EACH(variable, cmp_get(hook, "environment"))
    {
        mu_auto_free char *pair = mu_xasprintf("%s=%s", variable->key, variable->text);
        cmp_app_parameter(a, "hook-env",
                          variable->kind == CLI_NODE_SCALAR ? pair : variable->key);
    }
    if (cmp_get(hook, "user") != NULL) {
        cmp_app_parameter(a, "hook-user", cmp_text(hook, "user", ""));
    }
    if (cmp_get(hook, "working_dir") != NULL) {
        cmp_app_parameter(a, "hook-workdir", cmp_text(hook, "working_dir", ""));
    }
    if (cmp_is(hook, "privileged", "true")) {
        cmp_app_parameter(a, "hook-privileged", "true");
    }
}

void cmp_hooks_write(struct cmp_apps *all, struct cmp_app *a)
{
    static const struct {
        const char *key, *moment;
    } kinds[] = {{"post_start", "post-start"}, {"pre_stop", "pre-stop"}};
    if (cmp_first(cmp_get(a->service, "pre_start")) != NULL) {
        cmp_settings_require(all, cmp_get(a->service, "pre_start"));
    }
    for (size_t i = 0; i < MU_COUNT_OF(kinds); i++) {
        const struct cmp_node *hooks = cmp_get(a->service, kinds[i].key);
        if (cmp_first(hooks) != NULL) {
            cmp_settings_require(all, hooks);
        }
        CMP_EACH(hook, hooks)
        {
            write_hook(all->r, a, hook, kinds[i].moment);
        }
    }
    /* `stop_grace_period` begins after the hooks, but the task's period includes them. */
    if (cmp_first(cmp_get(a->service, "pre_stop")) != NULL) {
        double seconds = cli_number(a->json, "taskKillGracePeriodSeconds");
        cmp_app_parameter(a, "hook-kill-after",
                          mu_arena_printf(&all->r->arena, "%.0f", seconds));
        cmp_json_set(a->json, "taskKillGracePeriodSeconds",
                     cmp_json_number(seconds + PRE_STOP_SECONDS));
    }
}
