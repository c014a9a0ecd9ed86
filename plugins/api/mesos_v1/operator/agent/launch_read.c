/* See launch_read.h. */
#include "operator/agent/launch_read.h"

#include <stdint.h>
#include <string.h>

struct launch_parameters launch_parameters_of(const Mesos__V1__Agent__Call *call)
{
    if (call->type == MESOS__V1__AGENT__CALL__TYPE__LAUNCH_CONTAINER) {
        const Mesos__V1__Agent__Call__LaunchContainer *m = call->launch_container;
        return (struct launch_parameters){m->container_id, m->command, m->container,
                                          m->n_resources, m->n_limits};
    }
    const Mesos__V1__Agent__Call__LaunchNestedContainer *m =
        call->type == MESOS__V1__AGENT__CALL__TYPE__LAUNCH_NESTED_CONTAINER
            ? call->launch_nested_container
            : call->launch_nested_container_session;
    return (struct launch_parameters){m->container_id, m->command, m->container, 0, 0};
}

static int refuse(struct mu_error *err, const char *what, const char *why)
{
    return mu_fail(err, MU_E_UNSUPPORTED, "%s: a nested container %s", what, why);
}

static int read_environment(const Mesos__V1__Environment *m,
                            struct mu_pairs *out,
                            struct mu_error *err)
{
    for (size_t i = 0; m != NULL && i < m->n_variables; i++) {
        const Mesos__V1__Environment__Variable *v = m->variables[i];
        if (v->secret != NULL || v->value == NULL) {
            return refuse(err, "command.environment",
                          "accepts only variables with a plain value, not secrets");
        }
        if (v->name[0] == '\0' || strchr(v->name, '=') != NULL) {
            return mu_fail(err, MU_E_INVALID,
                           "command.environment: '%s' is not a valid name", v->name);
        }
        mu_pairs_add(out, v->name, v->value);
    }
    return 0;
}

static int read_command(const Mesos__V1__CommandInfo *m,
                        const char *user,
                        struct launch *out,
                        struct mu_error *err)
{
    if (m == NULL || m->value == NULL || m->value[0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "Expecting 'command.value' to be present");
    }
    if (m->n_uris > 0) {
        return refuse(err, "command.uris", "fetches no files: fetch them with the task");
    }
    if (m->user != NULL && (user == NULL || strcmp(m->user, user) != 0)) {
        return refuse(err, "command.user", "runs as the user of its task");
    }
    if (!m->has_shell || m->shell) {
        mu_strings_add(&out->argv, "/bin/sh");
        mu_strings_add(&out->argv, "-c");
        mu_strings_add(&out->argv, m->value);
        return read_environment(m->environment, &out->env, err);
    }
    mu_strings_add(&out->argv, m->value);
    /* Skip arguments[0], which is only the name that the program sees as argv[0]. */
    for (size_t i = 1; i < m->n_arguments; i++) {
        mu_strings_add(&out->argv, m->arguments[i]);
    }
    return read_environment(m->environment, &out->env, err);
}

static int check_container(const Mesos__V1__ContainerInfo *m, struct mu_error *err)
{
    const Mesos__V1__LinuxInfo *l = m->linux_info;
    if (m->docker != NULL || (m->mesos != NULL && m->mesos->image != NULL)) {
        return refuse(err, "container", "has the image of its task, and none of its own");
    }
    if (m->n_volumes > 0) {
        return refuse(err, "container.volumes", "has the volumes of its task");
    }
    if (m->n_network_infos > 0 || m->hostname != NULL) {
        return refuse(err, "container.network_infos", "has the network of its task");
    }
    if (m->rlimit_info != NULL) {
        return refuse(err, "container.rlimit_info", "has the limits of its task");
    }
    if (l != NULL && (l->capability_info != NULL || l->effective_capabilities != NULL ||
                      l->bounding_capabilities != NULL || l->seccomp != NULL)) {
        return refuse(err, "container.linux_info", "has the rights of its task");
    }
    if (l != NULL && l->has_share_cgroups && !l->share_cgroups) {
        return refuse(err, "container.linux_info.share_cgroups",
                      "always shares the cgroups of its parent");
    }
    return 0;
}

static uint16_t size_of(uint32_t n)
{
    return n <= UINT16_MAX ? (uint16_t)n : 0;
}

int launch_read(const struct launch_parameters *parameters,
                const char *user,
                struct launch *out,
                struct mu_error *err)
{
    *out = (struct launch){0};
    if (parameters->resource_count > 0 || parameters->limit_count > 0) {
        return refuse(err, "resources",
                      "shares the resources and limits of its parent: leave them out");
    }
    if (parameters->container != NULL) {
        int rc = check_container(parameters->container, err);
        if (rc < 0) {
            return rc;
        }
        const Mesos__V1__TTYInfo *tty = parameters->container->tty_info;
        out->has_terminal = tty != NULL;
        if (tty != NULL && tty->window_size != NULL) {
            out->rows = size_of(tty->window_size->rows);
            out->columns = size_of(tty->window_size->columns);
        }
    }
    return read_command(parameters->command, user, out, err);
}

void launch_release(struct launch *l)
{
    mu_strings_release(&l->argv);
    mu_pairs_release(&l->env);
}
