/* See job_list.h. */
#include "cli/apply/job_list.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/collection.h"
#include "cli/documents/node.h"
#include "cli/fields.h"

void cli_job_list_init(struct cli_job_list *list)
{
    *list = (struct cli_job_list){.jobs = json_array(), .groups = json_array()};
}

void cli_job_list_release(struct cli_job_list *list)
{
    json_decref(list->jobs);
    json_decref(list->groups);
    MU_VEC_RELEASE(&list->nodes);
}

static void add_listed_job(struct cli_job_list *list,
                           const char *group,
                           json_t *job,
                           const struct cli_node *node)
{
    (void)json_array_append_new(list->jobs,
                                json_pack("{s:s, s:O}", "group", group, "job", job));
    MU_VEC_PUSH(&list->nodes, node);
}

static const struct cli_node *
element_of(const struct cli_node *map, const char *key, size_t index)
{
    const struct cli_node *list = cli_node_get(map, key);
    return list != NULL && index < list->count ? &list->children[index] : NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
static void take_from_group(struct cli_job_list *list,
                            const char *parent,
                            json_t *group,
                            const struct cli_node *node)
{
    size_t i;
    json_t *one, *jobs = json_object_get(group, "jobs");
    mu_auto_free char *id = cli_collection_resolve(parent, cli_text(group, "id"));
    if (strcmp(id, "/") != 0) {
        (void)json_array_append_new(list->groups, json_string(id));
    }
    json_array_foreach (jobs, i, one) {
        add_listed_job(list, id, one, element_of(node, "jobs", i));
    }
    /* Without any other list, the master would take the rest for an app. */
    if (jobs != NULL && json_object_get(group, "groups") == NULL) {
        (void)json_object_set_new(group, "groups", json_array());
    }
    /* The master refuses any other value of `jobs`. */
    if (json_is_array(jobs) || json_is_null(jobs)) {
        (void)json_object_del(group, "jobs");
    }
    json_array_foreach (json_object_get(group, "groups"), i, one) {
        take_from_group(list, id, one, element_of(node, "groups", i));
    }
}

void cli_job_list_take(struct cli_job_list *list,
                       json_t *definition,
                       const struct cli_node *node)
{
    if (cli_is_job(definition)) {
        add_listed_job(list, "/", definition, node);
    } else if (json_object_get(definition, "jobs") != NULL ||
               json_object_get(definition, "groups") != NULL ||
               json_object_get(definition, "apps") != NULL ||
               json_object_get(definition, "pods") != NULL ||
               json_object_get(definition, "enforceRole") != NULL) {
        take_from_group(list, "/", definition, node);
    }
}
