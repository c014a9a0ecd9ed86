/* Copies and compares the descriptions of tasks and executors, and their parts. */
#include "domain/task.h"

#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "domain/reservation.h"
#include "domain/texts.h"

void task_command_copy(struct mu_command *dst, const struct mu_command *src)
{
    *dst = (struct mu_command){.has_value = src->has_value,
                               .shell = src->shell,
                               .value = mu_xstrdup(src->value),
                               .user = mu_xstrdup(src->user)};
    mu_strings_copy(&dst->args, &src->args);
    mu_pairs_copy(&dst->env, &src->env);
    mu_uris_copy(&dst->uris, &src->uris);
}

void task_container_copy(struct mu_container_info *dst,
                         const struct mu_container_info *src)
{
    *dst = (struct mu_container_info){.type = src->type,
                                      .image = mu_xstrdup(src->image),
                                      .network = src->network,
                                      .network_name = mu_xstrdup(src->network_name),
                                      .hostname = mu_xstrdup(src->hostname),
                                      .privileged = src->privileged,
                                      .force_pull = src->force_pull};
    mu_port_mappings_copy(&dst->ports, &src->ports);
    mu_pairs_copy(&dst->parameters, &src->parameters);
    mu_volumes_copy(&dst->volumes, &src->volumes);
}

struct mu_task_info *task_info_copy(const struct mu_task_info *src)
{
    struct mu_task_info *t = mu_task_info_create();
    t->id = src->id;
    t->framework_id = src->framework_id;
    t->agent_id = src->agent_id;
    t->name = mu_xstrdup(src->name);
    mu_resources_copy(&t->resources, &src->resources);
    task_command_copy(&t->command, &src->command);
    task_container_copy(&t->container, &src->container);
    mu_pairs_copy(&t->labels, &src->labels);
    t->has_kill_grace = src->has_kill_grace;
    t->kill_grace_ms = src->kill_grace_ms;
    t->discovery_json = mu_xstrdup(src->discovery_json);
    mu_checks_copy(&t->checks, &src->checks);
    mu_pairs_copy(&t->secret_env, &src->secret_env);
    t->limits = src->limits;
    t->has_terminal = src->has_terminal;
    t->terminal_rows = src->terminal_rows;
    t->terminal_columns = src->terminal_columns;
    t->role = mu_xstrdup(src->role);
    t->warnings = mu_xstrdup(src->warnings);
    t->executor = src->executor != NULL ? mu_executor_info_ref(src->executor) : NULL;
    t->group = src->group;
    t->max_completion_ms = src->max_completion_ms;
    t->wire = src->wire != NULL ? mu_xmemdup(src->wire, src->wire_len) : NULL;
    t->wire_len = src->wire_len;
    mu_external_volumes_copy(&t->externals, &src->externals);
    mu_strings_copy(&t->own_volumes, &src->own_volumes);
    mu_pairs_copy(&t->subpaths, &src->subpaths);
    mu_strings_copy(&t->shared_volumes, &src->shared_volumes);
    t->name_server = mu_xstrdup(src->name_server);
    t->search_domains = mu_xstrdup(src->search_domains);
    mu_files_append(&t->files, &src->files);
    mu_pairs_copy(&t->secret_versions, &src->secret_versions);
    mu_pairs_copy(&t->borrowed_volumes, &src->borrowed_volumes);
    return t;
}

/* ---- comparison ---- */

bool task_command_equal(const struct mu_command *a, const struct mu_command *b)
{
    return a->has_value == b->has_value && a->shell == b->shell &&
           texts_equal(a->value, b->value) && texts_equal(a->user, b->user) &&
           mu_strings_equal(&a->args, &b->args) && mu_pairs_equal(&a->env, &b->env) &&
           mu_uris_equal(&a->uris, &b->uris);
}

static bool same_ports(const struct mu_port_mappings *a, const struct mu_port_mappings *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++) {
        same = a->v[i].host_port == b->v[i].host_port &&
               a->v[i].container_port == b->v[i].container_port &&
               strcmp(a->v[i].protocol, b->v[i].protocol) == 0;
    }
    return same;
}

/* The agent appends one volume to the container for each persistent volume among the
 * resources. Either a or b may have been reported by an agent, so ignore these appended
 * volumes on either side. */
static bool same_volumes(const struct mu_executor_info *a,
                         const struct mu_executor_info *b)
{
    size_t appended = 0;
    for (size_t i = 0; i < a->resources.count; i++) {
        appended += reservation_is_volume(a->resources.v[i].role);
    }
    struct mu_volumes x = a->container.volumes, y = b->container.volumes;
    if (x.count == y.count + appended) {
        x.count = y.count;
    } else if (y.count == x.count + appended) {
        y.count = x.count;
    }
    return mu_volumes_equal(&x, &y);
}

/* Compare everything except the volumes. */
static bool same_container(const struct mu_container_info *a,
                           const struct mu_container_info *b)
{
    return a->type == b->type && texts_equal(a->image, b->image) &&
           a->network == b->network && texts_equal(a->network_name, b->network_name) &&
           texts_equal(a->hostname, b->hostname) && a->privileged == b->privileged &&
           a->force_pull == b->force_pull && same_ports(&a->ports, &b->ports) &&
           mu_pairs_equal(&a->parameters, &b->parameters);
}

static bool same_wire(const struct mu_executor_info *a, const struct mu_executor_info *b)
{
    return a->wire_len > 0 && a->wire_len == b->wire_len &&
           memcmp(a->wire, b->wire, a->wire_len) == 0;
}

bool executor_info_equal(const struct mu_executor_info *a,
                         const struct mu_executor_info *b)
{
    /* An agent adds the user and the volumes to an executor's description, and a new
     * master learns this changed description from the agent. So equal executors can
     * differ in these members. The agent does not change `wire`, the bytes that the
     * framework sent, so equal bytes prove equality. The executor of a task group has no
     * `wire`. That executor's command contains only the added user, so the command is not
     * compared. */
    bool is_group = a->type == MU_EXECUTOR_GROUP;
    /* An older master has dropped the linux_info of the running executor `a`. */
    struct mu_container_info asked = b->container;
    if (is_group && a->container.parameters.count == 0) {
        asked.parameters = a->container.parameters;
    }
    return a == b || same_wire(a, b) ||
           (a->type == b->type && strcmp(a->id.s, b->id.s) == 0 &&
            strcmp(a->framework_id.s, b->framework_id.s) == 0 &&
            texts_equal(a->name, b->name) && texts_equal(a->source, b->source) &&
            a->has_shutdown_grace == b->has_shutdown_grace &&
            a->shutdown_grace_ms == b->shutdown_grace_ms &&
            mu_resources_equal(&a->resources, &b->resources) &&
            (is_group || task_command_equal(&a->command, &b->command)) &&
            same_container(&a->container, &asked) && same_volumes(a, b) &&
            mu_pairs_equal(&a->labels, &b->labels));
}
