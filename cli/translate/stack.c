/* See stack.h. */
#include "cli/translate/stack.h"

#include "cli/volumes/scan.h"

void cli_stack_init(struct cli_stack *stack)
{
    *stack = (struct cli_stack){
        .secrets = json_object(),
        .places = json_object(),
        .inactive = json_array(),
        .folders = json_array(),
        .holder_hosts = json_object(),
        .temporary_paths = json_object(),
        .unguarded_paths = json_object(),
        .replaced_paths = json_object(),
        .keepable_volumes = json_object(),
        .former_services = json_object(),
        .fresh_volumes = json_object(),
        .ending_defaults = json_object(),
        .corrections = json_array(),
        .postponed = json_array(),
        .repeatable_jobs = json_array(),
        .awaited_jobs = json_array(),
    };
}

static void release_cluster_state(struct cmp_cluster *c)
{
    json_decref(c->apps);
    json_decref(c->jobs);
    json_decref(c->rows);
    json_decref(c->volumes);
    json_decref(c->networks);
    json_decref(c->approvals);
    json_decref(c->secret_names);
}

void cli_stack_release(struct cli_stack *stack)
{
    json_decref(stack->group);
    json_decref(stack->secrets);
    json_decref(stack->places);
    json_decref(stack->inactive);
    release_cluster_state(&stack->cluster);
    cmp_provenance_release(&stack->provenance);
    json_decref(stack->digests);
    json_decref(stack->adopted_jobs);
    json_decref(stack->folders);
    cli_scans_destroy(stack->scans);
    json_decref(stack->holder_hosts);
    json_decref(stack->temporary_paths);
    json_decref(stack->unguarded_paths);
    json_decref(stack->replaced_paths);
    json_decref(stack->keepable_volumes);
    json_decref(stack->former_services);
    json_decref(stack->fresh_volumes);
    json_decref(stack->ending_defaults);
    json_decref(stack->corrections);
    json_decref(stack->postponed);
    json_decref(stack->repeatable_jobs);
    json_decref(stack->whole_apps);
    json_decref(stack->whole_jobs);
    json_decref(stack->one_off);
    json_decref(stack->awaited_jobs);
    json_decref(stack->run_secrets);
    *stack = (struct cli_stack){0};
}
