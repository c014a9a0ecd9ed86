/* See translate.h. */
#include "cli/translate/translate.h"

#include <string.h>

#include "apps/applying/pruning.h"
#include "apps/compose/conventions.h"
#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "cli/translate/anonymous.h"
#include "cli/translate/backups.h"
#include "cli/translate/builds.h"
#include "cli/translate/connections.h"
#include "cli/translate/deploy.h"
#include "cli/translate/description.h"
#include "cli/translate/engine/hooks.h"
#include "cli/translate/engine/settings.h"
#include "cli/translate/engine/sharing.h"
#include "cli/translate/extension/domains.h"
#include "cli/translate/extension/schedule.h"
#include "cli/translate/health.h"
#include "cli/translate/holders.h"
#include "cli/translate/jobs.h"
#include "cli/translate/kept_defaults.h"
#include "cli/translate/mounts.h"
#include "cli/translate/networks.h"
#include "cli/translate/places.h"
#include "cli/translate/ports.h"
#include "cli/translate/preview.h"
#include "cli/translate/reading/forms.h"
#include "cli/translate/source.h"
#include "cli/translate/starts/order.h"
#include "cli/translate/starts/restarts.h"
#include "cli/translate/stored/uses.h"
#include "cli/translate/values.h"
#include "cli/translate/volumes.h"
#include "cli/translate/wishes/outline.h"
#include "cli/translate/wishes/part.h"

/* ---- the container ---- */

/* The values of a map in the order of their rows, with colons between them. */
static void
append_members(struct mu_buf *out, const struct cmp_key *row, const struct cmp_node *map)
{
    const char *colon = "";
    for (const struct cmp_key *below = row + 1; cmp_begins(below->path, row->path);
         below++) {
        const char *text = cmp_text(map, strrchr(below->path, '.') + 1, NULL);
        if (text != NULL) {
            (void)mu_buf_printf(out, "%s%s", colon, text);
            colon = ":";
        }
    }
}

static void
write_parameter(struct cmp_app *a, const struct cmp_key *row, struct cmp_node *n)
{
    if (n->kind == CLI_NODE_SCALAR) {
        if (n->text[0] != '\0' && (row->form != CMP_FLAG || n->text[0] == 't')) {
            cmp_app_parameter(a, row->text, n->text);
        }
        return;
    }
    if (n->kind == CLI_NODE_MAP || row->form == CMP_HOSTS) {
        cmp_sort(n, "");
    }
    MU_AUTO_BUF(value, 4 * CMP_TEXT_MAX);
    CMP_EACH(child, n)
    {
        mu_buf_clear(&value);
        (void)mu_buf_printf(&value, "%s%s%s", child->key != NULL ? child->key : "",
                            child->key != NULL ? "=" : "", child->text);
        append_members(&value, row, child);
        cmp_app_parameter(a, row->text, mu_buf_str(&value));
    }
}

static void write_parameters(struct cmp_apps *all, struct cmp_app *a)
{
    for (const struct cmp_key *row = cmp_keys; row < cmp_keys + cmp_key_count; row++) {
        struct cmp_node *n = row->effect == CMP_PARAMETER
                                 ? cmp_get(a->service, row->path + strlen(CMP_SERVICE))
                                 : NULL;
        if (n != NULL) {
            write_parameter(a, row, n);
        }
    }
    /* The parameter replaces the search list that Muster gives a task. */
    if (cmp_first(cmp_get(a->service, "dns_search")) != NULL) {
        cmp_app_parameter(a, "dns-search", all->domain);
    }
    CMP_EACH(domain, cmp_get(a->service, "dns_search"))
    {
        cmp_app_parameter(a, "dns-search", domain->text);
    }
}

static void write_image(struct cmp_run *r, struct cmp_app *a)
{
    const char *image = cmp_text(a->service, "image", "");
    const struct cmp_node *policy = cmp_get(a->service, "pull_policy");
    if (image[0] == '\0' && cmp_get(a->service, "build") == NULL) {
        cmp_error(r, a->service, "'%s' needs an 'image' or 'build'.", a->service->key);
    }
    cmp_json_set(a->docker, "image", json_string(image));
    if (cmp_is(a->service, "pull_policy", "always")) {
        cmp_json_set(a->docker, "forcePullImage", json_true());
    } else if (policy != NULL && strcmp(policy->text, "missing") != 0 &&
               strcmp(policy->text, "if_not_present") != 0 &&
               !cmp_builds_replace_pull(a->service)) {
        cmp_warn(r, policy,
                 "'pull_policy: %s' has no effect. A host pulls an image that it lacks.",
                 policy->text);
    }
    if (cmp_is(a->service, "privileged", "true")) {
        cmp_json_set(a->docker, "privileged", json_true());
    }
}

static void warn_of_template(struct cmp_run *r, const struct cmp_node *n)
{
    if (n != NULL &&
        (strstr(n->text, "{{.Task.") != NULL || strstr(n->text, "{{.Node.") != NULL ||
         strstr(n->text, "{{.Service.") != NULL)) {
        cmp_warn(r, n,
                 "Muster does not fill in Swarm's templates. A task has its id in the "
                 "variable MESOS_TASK_ID.");
    }
}

static void
write_pairs(struct cmp_run *r, struct cmp_app *a, const char *path, const char *member)
{
    json_t *pairs = json_object();
    cmp_sort(cmp_get(a->service, path), "");
    CMP_EACH(pair, cmp_get(a->service, path))
    {
        warn_of_template(r, pair);
        /* A variable without a value is left to the image. */
        if (pair->kind == CLI_NODE_SCALAR || strcmp(member, "env") != 0) {
            cmp_json_set(pairs, pair->key, json_string(pair->text));
        }
    }
    cmp_json_set(a->json, member, pairs);
}

static void write_command(struct cmp_run *r, struct cmp_app *a)
{
    const struct cmp_node *entrypoint = cmp_get(a->service, "entrypoint");
    /* The parameter takes only one word. An empty one removes the image's entrypoint. */
    if (entrypoint != NULL) {
        cmp_app_parameter(a, "entrypoint",
                          entrypoint->first != NULL ? entrypoint->first->text : "");
        CMP_EACH(word, entrypoint)
        {
            if (word != entrypoint->first) {
                cmp_json_add(a->json, "args", json_string(word->text));
            }
        }
    }
    CMP_EACH(word, cmp_get(a->service, "command"))
    {
        cmp_json_add(a->json, "args", json_string(word->text));
    }
    write_pairs(r, a, "environment", "env");
    write_pairs(r, a, "deploy.labels", "labels");
    /* Compose sets neither HOST nor PORT, and many programs would listen there. */
    cmp_json_set(json_object_get(a->json, "labels"), PLUG_LABEL_PORT_VARIABLES,
                 json_string("false"));
    warn_of_template(r, cmp_get(a->service, "hostname"));
}

/* ---- the group ---- */

static void drop_if_empty(json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    if (json_array_size(value) + json_object_size(value) == 0) {
        (void)json_object_del(object, key);
    }
}

static void begin_app(struct cmp_apps *all, struct cmp_node *service)
{
    const char *name = cmp_app_name(all->r, service->key);
    if (name == NULL) {
        cmp_error(all->r, service,
                  "'%s' cannot name an app. Use up to 63 letters, digits, '-' and '_'.",
                  service->key);
        return;
    }
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->v[i].name, name) == 0) {
            cmp_error(all->r, service,
                      "'%s' and '%s' would both be the app '%s'. Rename one.",
                      all->v[i].service->key, service->key, name);
        }
    }
    struct cmp_app *a = &all->v[all->count++];
    a->service = service;
    a->name = name;
    a->id = mu_arena_printf(&all->r->arena, "%s/%s", all->group, name);
    cmp_job_begin(all, a);
    a->aliases = cmp_new(all->r, CLI_NODE_MAP, service);
    a->json = json_pack("{sss{sss{}s[]}}", "id", a->id, "container", "type", "DOCKER",
                        "docker", "volumes");
    a->container = json_object_get(a->json, "container");
    a->docker = json_object_get(a->container, "docker");
    a->volumes = json_object_get(a->container, "volumes");
    write_image(all->r, a);
    cmp_json_set(a->docker, "parameters", a->parameters = json_array());
    cmp_stored_begin(all, a);
    write_command(all->r, a);
    cmp_sizes_write(all->r, a);
    cmp_json_set(a->json, "files", a->files = json_array());
    write_parameters(all, a);
}

static void finish_app(struct cmp_apps *all, size_t index)
{
    struct cmp_app *a = &all->v[index];
    cmp_domains_resolve(all, a);
    cmp_networks_write(all, a);
    cmp_ports_write(all, a);
    for (size_t i = 0; i < a->ports.count; i++) {
        if (a->ports.v[i].is_withheld) {
            cmp_kept_guard(all, a, CMP_KEPT_INTERNAL_PORT,
                           cmp_port_name(all->r, &a->ports.v[i]));
        }
    }
    cmp_connections_write(all, a);
    if (!a->is_job) {
        cmp_health_write(all, a);
    }
    json_auto_t *before = a->is_job ? NULL : cmp_order_write(all, a);
    cmp_deploy_write(all, a, before);
    cmp_anonymous_write(all, a);
    cmp_hooks_write(all, a);
    cmp_settings_write(all, a);
    drop_if_empty(a->docker, "parameters");
    drop_if_empty(a->container, "volumes");
    drop_if_empty(a->json, "files");
    drop_if_empty(a->json, "env");
    if (a->is_job) {
        cmp_job_write(all, a);
    }

    const struct cmp_node *own = cmp_get(a->service, "x-muster");
    if (own != NULL &&
        (own->kind != CLI_NODE_MAP || own->overrides || cmp_member(own, "id") != NULL ||
         cmp_member(own, "compose") != NULL)) {
        cmp_error(
            all->r, own,
            "'x-muster' must be a map with fields of %s, without 'id' and 'compose'.",
            a->is_job ? "a job" : "an app");
    } else if (own != NULL) {
        cmp_places_note_merge(all, a->id, a->json, own);
        a->json = cmp_json_merge(a->json, own);
        cmp_schedule_write(all, a);
    }
    cmp_stored_write(all, a);
    cmp_rerun_write(all, a);
    cmp_networks_label(all, a);
    cmp_ports_label(a);
    cmp_kept_write(all, a);
}

/* The name may be a path, such as team/shop. */
static bool name_group(struct cmp_apps *all, const char *name)
{
    all->group = all->project = "";
    all->domain = "muster";
    for (const char *at = name + (name[0] == '/');; at++) {
        size_t len = strcspn(at, "/");
        const char *given = mu_arena_memdup(&all->r->arena, at, len),
                   *part = cmp_id_part(all->r, given);
        if (part == NULL || strlen(name) > 150) {
            cmp_error(all->r, NULL,
                      "The project's name '%s' cannot name a group. Give --name one of "
                      "letters, digits and '-'.",
                      name);
            return false;
        }
        all->group = mu_arena_printf(&all->r->arena, "%s/%s", all->group, part);
        all->domain = mu_arena_printf(&all->r->arena, "%s.%s", part, all->domain);
        all->project = mu_arena_printf(&all->r->arena, "%s%s%s", all->project,
                                       all->project[0] != '\0' ? "_" : "", given);
        at += len;
        if (*at == '\0') {
            return true;
        }
    }
}

/* The stores borrow from `folders`, so this is the last step. */
static void drop_parts_of_services(struct cli_stack *out)
{
    /* These calls fail only for NULL. */
    (void)json_object_clear(out->secrets);
    (void)json_object_clear(out->fresh_volumes);
    (void)json_array_clear(out->folders);
    (void)json_array_clear(out->repeatable_jobs);
    json_decref(mu_steal(&out->digests));
}

static void translate_services(struct cmp_apps *all,
                               const struct cmp_request *request,
                               const json_t *sources,
                               struct cli_stack *out)
{
    CMP_EACH(service, cmp_get(all->root, "services"))
    {
        begin_app(all, service);
    }
    /* Without this, a service with a bad name would be reported as missing, too. */
    if (all->count == cmp_get(all->root, "services")->count) {
        cmp_part_choose(all, &request->wishes);
        cmp_networks_begin(all, request->choose_form(request->arg, all));
        if (request->store_credentials != NULL) {
            request->store_credentials(request->arg, all);
        }
        cmp_builds_write(all, request);
        out->is_private = all->is_private;
        if (request->read_cluster != NULL) {
            request->read_cluster(request->arg, all, &out->cluster);
        }
        if (request->read_facts != NULL) {
            request->read_facts(request->arg, all);
        }
        cmp_stored_warn(all);
        cmp_volumes_plan(all);
        for (size_t i = 0; i < all->count; i++) {
            cmp_mounts_write(all, &all->v[i]);
        }
        cmp_ports_find(all);
        cmp_sharing_write(all);
        cmp_ports_move(all, request->moved_ports.v, request->moved_ports.count);
        cmp_order_read(all);
        for (size_t i = 0; i < all->count; i++) {
            finish_app(all, i);
        }
    }
    out->group = json_pack("{ss}", "id", all->group);
    for (size_t i = 0; i < all->count; i++) {
        struct cmp_app *a = &all->v[i];
        mu_auto_free char *place =
            mu_xasprintf(CLI_PLACE, CLI_PLACE_OF(a->service->place));
        cmp_json_set(out->places, a->id, json_string_nocheck(place));
        cmp_places_note(all, a, out->places);
        cmp_json_add(out->group, a->is_job ? "jobs" : "apps", a->json);
    }
    cmp_holders_write(all, out->group);
    bool has_services = request->wishes.withheld == NULL;
    if (!cmp_has_failed(all->r) && !has_services) {
        cmp_holders_isolate(all, out->group, request->wishes.withheld);
    }
    if (!cmp_has_failed(all->r)) {
        cmp_description_write(all, out->group);
        cmp_sources_write(all, sources);
        if (has_services) {
            cmp_backups_write(all, out->group);
        }
        cmp_preview_write(all, out->group);
        cmp_provenance_collect(all, &out->provenance);
        cmp_part_cut(all, &request->wishes, out->group, out->inactive);
    }
    if (!has_services) {
        drop_parts_of_services(out);
    }
    for (size_t i = 0; i < all->count; i++) {
        MU_VEC_RELEASE(&all->v[i].ports);
    }
}

static void translate_project(struct cmp_apps *all,
                              const struct cmp_request *request,
                              struct cli_stack *out)
{
    const struct cmp_node *services = cmp_get(all->root, "services");
    cmp_forms_judge(all->r, all->root);
    if (request->choose_preview != NULL && !cmp_has_failed(all->r)) {
        request->choose_preview(request->arg, all->group, &out->preview);
    }
    cmp_preview_isolate(all);
    cmp_hooks_expand(all);
    if (services->count > CMP_SERVICES_MAX) {
        cmp_error(all->r, services, "There are more than %d services. Split the project.",
                  CMP_SERVICES_MAX);
        return;
    }
    json_auto_t *sources = cmp_sources_create(all);
    cmp_sharing_expand(all);

    all->v = mu_arena_calloc(&all->r->arena, services->count, sizeof(*all->v));
    translate_services(all, request, sources, out);
}

struct stored_lookup {
    const struct cmp_world *world;
    const struct cmp_request *request;
    char *group;     /* NULL: not known yet. "": the project has no valid name */
    json_t *imports; /* NULL: not listed yet */
};

/* A line of .env can need a stored variable before the project's name is known. So a
 * separate reading finds the name, and leaves its errors to the real one. */
static char *find_group_early(const struct stored_lookup *lookup)
{
    json_auto_t *errors = json_object(), *warnings = json_object();
    struct cmp_run r = {.world = lookup->world, .errors = errors, .warnings = warnings};
    struct cmp_apps all = {.r = &r};
    struct cmp_project project;
    struct cmp_request request = *lookup->request;
    request.only_names = true;
    bool is_named =
        cmp_project_read(&r, &request, &project) && name_group(&all, project.name);
    char *group = mu_xstrdup(is_named ? all.group : "");
    mu_arena_release(&r.arena);
    return group;
}

static bool knows_group(struct stored_lookup *lookup)
{
    if (lookup->group == NULL) {
        lookup->group = find_group_early(lookup);
    }
    return lookup->group[0] != '\0';
}

static const json_t *get_stored_imports(void *arg)
{
    struct stored_lookup *lookup = arg;
    if (lookup->imports != NULL || !knows_group(lookup)) {
        return lookup->imports;
    }
    const char *name;
    const json_t *row;
    json_t *rows = lookup->request->list_secrets(lookup->request->arg);
    mu_auto_free char *prefix = mu_xasprintf("%s" PLUG_IMPORTED_FILES, lookup->group + 1);
    lookup->imports = json_array();
    json_object_foreach (rows, name, row) {
        if (cmp_begins(name, prefix) && json_object_get(row, "env_file") != NULL) {
            (void)json_array_append(lookup->imports, json_object_get(row, "env_file"));
        }
    }
    return lookup->imports;
}

static const json_t *get_stored_row(void *arg, const char *directory, const char *key)
{
    struct stored_lookup *lookup = arg;
    if (!knows_group(lookup)) {
        return NULL;
    }
    mu_auto_free char *secret = mu_xasprintf("%s%s%s", lookup->group + 1, directory, key);
    return json_object_get(lookup->request->list_secrets(lookup->request->arg), secret);
}

void cmp_translate(const struct cmp_world *world,
                   const struct cmp_request *request,
                   bool reads_secrets,
                   struct cmp_result *out)
{
    *out = (struct cmp_result){.notes = json_array(),
                               .errors = json_object(),
                               .warnings = json_object(),
                               .needless = json_object()};
    struct cli_stack *stack = &out->stack;
    cli_stack_init(stack);
    json_auto_t *scans = json_object(), *packs = json_object(), *facts = json_array();
    struct stored_lookup lookup = {.world = world, .request = request};
    const struct cmp_stored_names stored = {get_stored_row, get_stored_imports, &lookup};
    struct cmp_run r = {.world = world,
                        .stored = request->list_secrets != NULL ? &stored : NULL,
                        .errors = out->errors,
                        .warnings = out->warnings,
                        .needless = out->needless};
    struct cmp_project project;
    struct cmp_apps all = {.r = &r,
                           .reads_secrets = reads_secrets,
                           .renames_volumes = request->renames_volumes,
                           .keeps_mount_data = request->keeps_mount_data,
                           .prunes = request->prunes,
                           .is_brief = request->is_brief,
                           .cluster = &stack->cluster,
                           .restarting = request->restarting,
                           .wishes = &request->wishes,
                           .one_off = request->wishes.one_off,
                           .out = stack,
                           .notes = out->notes,
                           .scans = scans,
                           .packs = packs,
                           .facts = facts};
    if (cmp_project_read(&r, request, &project) && name_group(&all, project.name)) {
        all.root = project.root;
        all.folder = project.folder;
        all.inactive = project.inactive;
        if (request->wishes.only_reads) {
            stack->group = cmp_outline(&r, &project, all.group);
        } else {
            translate_project(&all, request, stack);
            stack->provenance.override_file = mu_xstrdup(project.override_file);
        }
        /* A Compose file has no subgroups, so they are other projects or previews. */
        (void)json_array_append_new(stack->inactive,
                                    json_sprintf("%s" PLUG_KEEP_SUBGROUPS, all.group));
        CMP_EACH(service, project.inactive)
        {
            const char *name = cmp_app_name(&r, service->text);
            if (name != NULL) {
                (void)json_array_append_new(stack->inactive,
                                            json_sprintf("%s/%s", all.group, name));
            }
        }
    }
    if (cmp_has_failed(&r)) {
        json_decref(stack->group);
        stack->group = NULL;
    } else if (stack->group == NULL && request->wishes.may_lack_file) {
        stack->group = json_object();
    }
    free(lookup.group);
    json_decref(lookup.imports);
    mu_arena_release(&r.arena);
}

void cmp_result_release(struct cmp_result *result)
{
    cli_stack_release(&result->stack);
    json_decref(result->notes);
    json_decref(result->errors);
    json_decref(result->warnings);
    json_decref(result->needless);
    *result = (struct cmp_result){0};
}
