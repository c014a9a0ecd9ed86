/* See task_warnings.h. tests/unit/mesos_messages/test_members.c fails for a member that
 * the readers do not use and that this file does not name. */
#include "mesos/task_warnings.h"

#include <stdio.h>
#include <string.h>

#include <muster/buf.h>

#include "containers/docker_options.h"
#include "domain/reservation.h"
#include "mesos/cluster.pb-c.h"
#include "mesos/container_read.h"
#include "mesos/fields.h"

/* Every copy of the description holds the warnings. */
enum { WARNINGS_BYTES = 4096, MEMBER_BYTES = 160 };

struct verdict {
    struct mu_buf text;
    size_t more; /* warnings that did not fit */
    int status;
    struct mu_error *err;
};

/* A message inside the TaskInfo. */
struct part {
    struct verdict *verdict;
    char path[MEMBER_BYTES]; /* "container.volumes[0]." */
};

static struct part part_in(const struct part *p, const char *key)
{
    struct part in = {.verdict = p->verdict};
    (void)snprintf(in.path, sizeof(in.path), "%.100s%.40s.", p->path, key);
    return in;
}

static struct part item_in(const struct part *p, const char *key, size_t index)
{
    struct part in = {.verdict = p->verdict};
    (void)snprintf(in.path, sizeof(in.path), "%.90s%.40s[%zu].", p->path, key, index);
    return in;
}

static void warn_if(const struct part *p, bool applies, const char *key, const char *why)
{
    struct verdict *v = p->verdict;
    if (applies && v->text.len >= WARNINGS_BYTES) {
        v->more++;
    } else if (applies) {
        /* The key of a Docker parameter is the framework's text. */
        size_t len = strcspn(key, "\r\n");
        (void)mu_buf_printf(&v->text, "%s'%s%.*s' %s", v->text.len > 0 ? "\n" : "",
                            p->path, (int)(len < 60 ? len : 60), key, why);
    }
}

static const char other_kind[] = "has no effect, because it belongs to another type.";

/* ---- what the JSON reader has skipped ---- */

static void judge_skipped(const struct part *p, const ProtobufCMessage *m)
{
    const ProtobufCMessageDescriptor *d = m->descriptor;
    for (const char *at = mesos_message_skipped(m); *at != '\0';
         at = strchr(at, '\n') + 1) {
        char name[64];
        (void)snprintf(name, sizeof(name), "%.*s", (int)strcspn(at, "\n"), at);
        warn_if(p, true, name,
                protobuf_c_message_descriptor_get_field_by_name(d, name) != NULL
                    ? "has a value that is not known, which counts as not given. Check "
                      "its spelling and case."
                    : "has no effect, because no member has this name. Check its "
                      "spelling.");
    }
    for (unsigned i = 0; i < d->n_fields; i++) {
        const ProtobufCFieldDescriptor *f = &d->fields[i];
        if (f->type != PROTOBUF_C_TYPE_MESSAGE || !mesos_field_is_set(m, f)) {
            continue;
        }
        if (f->label != PROTOBUF_C_LABEL_REPEATED) {
            const struct part in = part_in(p, f->name);
            judge_skipped(&in, *(ProtobufCMessage **)mesos_field_at(m, f));
            continue;
        }
        for (size_t k = 0; k < *mesos_field_count(m, f); k++) {
            const struct part in = item_in(p, f->name, k);
            judge_skipped(&in, (*(ProtobufCMessage ***)mesos_field_at(m, f))[k]);
        }
    }
}

/* ---- commands and checks ---- */

static void judge_variable(const struct part *p,
                           const Mesos__V1__Environment__Variable *m)
{
    bool is_secret = m->type == MESOS__V1__ENVIRONMENT__VARIABLE__TYPE__SECRET;
    warn_if(p, is_secret && m->value != NULL, "value", other_kind);
    warn_if(p, !is_secret && m->secret != NULL, "secret",
            "has no effect unless the variable has the type SECRET.");
    if (is_secret && m->secret != NULL && m->secret->reference != NULL) {
        warn_if(p, m->secret->value != NULL, "secret.value", other_kind);
        warn_if(p, m->secret->reference->key != NULL, "secret.reference.key",
                "has no effect. The variable gets the whole file that 'name' names.");
    }
}

static void judge_arguments(const struct part *p, const Mesos__V1__CommandInfo *m)
{
    warn_if(p, m->shell && m->value != NULL && m->n_arguments > 0, "arguments",
            "has no effect unless 'shell' is false.");
}

static void judge_command(const struct part *p, const Mesos__V1__CommandInfo *m)
{
    judge_arguments(p, m);
    for (size_t i = 0; m->environment != NULL && i < m->environment->n_variables; i++) {
        const struct part in = item_in(p, "environment.variables", i);
        judge_variable(&in, m->environment->variables[i]);
    }
}

static bool has_variable(const struct mu_task_info *t,
                         const Mesos__V1__Environment__Variable *v)
{
    const char *value = mu_pairs_get(&t->command.env, v->name);
    return v->value == NULL
               ? value != NULL || mu_pairs_get(&t->secret_env, v->name) != NULL
               : value != NULL && strcmp(value, v->value) == 0;
}

/* The command of a check runs like the task's own. Marathon repeats the task's variables
 * in it, which needs no warning. */
static void judge_probe(const struct part *p,
                        const Mesos__V1__CommandInfo *m,
                        const struct mu_task_info *t)
{
    const char *user = t->command.user;
    size_t count = m->environment != NULL ? m->environment->n_variables : 0;
    /* A task has a limited number of variables, so a longer list differs. */
    bool is_same = count <= t->command.env.count + t->secret_env.count;
    for (size_t i = 0; is_same && i < count; i++) {
        is_same = has_variable(t, m->environment->variables[i]);
    }
    judge_arguments(p, m);
    warn_if(p, !is_same, "environment",
            "has no effect, because a check gets the variables of its task. Set them "
            "there, or in the check's command line.");
    warn_if(p, m->user != NULL && (user == NULL || strcmp(user, m->user) != 0), "user",
            "has no effect, because a check runs as the user of its task.");
    warn_if(p, m->n_uris > 0, "uris", "has no effect. Let the task fetch these files.");
}

/* `protocol` is what the reader has made of the check. */
static void judge_kinds(const struct part *p, uint32_t protocol, const bool present[3])
{
    warn_if(p, present[0] && protocol != MU_CHECK_COMMAND, "command", other_kind);
    warn_if(p, present[1] && protocol != MU_CHECK_HTTP && protocol != MU_CHECK_HTTPS,
            "http", other_kind);
    warn_if(p, present[2] && protocol != MU_CHECK_TCP, "tcp", other_kind);
}

static void judge_checks(const struct part *p,
                         const Mesos__V1__TaskInfo *m,
                         const struct mu_task_info *t)
{
    /* TaskInfo.muster has replaced these checks with more complete ones. */
    if (m->muster != NULL) {
        return;
    }
    const Mesos__V1__HealthCheck *h = m->health_check;
    if (h != NULL) {
        const struct part in = part_in(p, "health_check"),
                          probe = part_in(&in, "command");
        uint32_t protocol = t->checks.v[0].protocol;
        judge_kinds(&in, protocol,
                    (const bool[]){h->command != NULL, h->http != NULL, h->tcp != NULL});
        if (protocol == MU_CHECK_COMMAND && h->command != NULL) {
            judge_probe(&probe, h->command, t);
        }
    }
    const Mesos__V1__CheckInfo *c = m->check;
    if (c != NULL) {
        const struct part in = part_in(p, "check"),
                          probe = part_in(&in, "command.command");
        uint32_t protocol = t->checks.v[t->checks.count - 1].protocol;
        judge_kinds(&in, protocol,
                    (const bool[]){c->command != NULL, c->http != NULL, c->tcp != NULL});
        if (protocol == MU_CHECK_COMMAND && c->command != NULL) {
            judge_probe(&probe, c->command->command, t);
        }
    }
}

/* ---- containers ---- */

static void judge_volume(const struct part *p, const Mesos__V1__Volume *m)
{
    static const char why[] = "has no effect, because the volume has another source.";
    const Mesos__V1__Volume__Source *s = m->source;
    if (s == NULL) {
        return;
    }
    bool is_reference = s->secret != NULL && s->secret->reference != NULL;
    /* In the order in which container_read.c prefers them. */
    const struct {
        const char *key;
        const void *member;
    } sources[] = {{"source.docker_volume", s->docker_volume},
                   {"source.secret", is_reference ? s->secret : NULL},
                   {"source.host_path", s->host_path},
                   {"source.sandbox_path", s->sandbox_path},
                   {"source.secret", is_reference ? NULL : s->secret},
                   {"source.csi_volume", s->csi_volume},
                   {"host_path", m->host_path},
                   {"image", m->image}};
    bool has_source = false;
    for (size_t i = 0; i < sizeof(sources) / sizeof(sources[0]); i++) {
        warn_if(p, has_source && sources[i].member != NULL, sources[i].key, why);
        has_source = has_source || sources[i].member != NULL;
    }
    warn_if(p, is_reference && s->secret->value != NULL, "source.secret.value",
            other_kind);
    warn_if(p, is_reference && s->secret->reference->key != NULL,
            "source.secret.reference.key",
            "has no effect. The volume is the whole file that 'name' names.");
    warn_if(p, s->secret != NULL && m->mode == MESOS__V1__VOLUME__MODE__RW, "mode",
            "has no effect, because a secret is always read-only.");
    warn_if(p,
            s->host_path != NULL && s->host_path->mount_propagation != NULL &&
                s->host_path->mount_propagation->mode ==
                    MESOS__V1__MOUNT_PROPAGATION__MODE__BIDIRECTIONAL,
            "source.host_path.mount_propagation",
            "has no effect. The host never sees the mounts that a task makes.");
}

static void judge_network(const struct part *p, const Mesos__V1__NetworkInfo *m)
{
    /* Marathon sends one empty entry, which asks for any address. */
    bool wants_address = m->n_ip_addresses > 1;
    for (size_t i = 0; i < m->n_ip_addresses; i++) {
        wants_address =
            wants_address || m->ip_addresses[i]->ip_address != NULL ||
            m->ip_addresses[i]->protocol == MESOS__V1__NETWORK_INFO__PROTOCOL__IPv6;
    }
    warn_if(p, wants_address, "ip_addresses",
            "has no effect, because the network chooses the addresses.");
    warn_if(p, m->labels != NULL && m->labels->n_labels > 0, "labels",
            "has no effect, because Muster passes no labels to network plugins.");
    if (m->n_groups > 0 && p->verdict->status == 0) {
        p->verdict->status =
            mu_fail(p->verdict->err, MU_E_INVALID,
                    "'%sgroups' cannot be enforced, because Muster passes no groups to "
                    "network plugins. Use a network that only these tasks join",
                    p->path);
    }
}

static void judge_docker(const struct part *p,
                         const Mesos__V1__ContainerInfo__DockerInfo *m)
{
    const struct part in = part_in(p, "parameters");
    warn_if(p, m->volume_driver != NULL, "volume_driver",
            "has no effect. Use a volume with a 'source' of the type DOCKER_VOLUME.");
    for (size_t i = 0; i < m->n_parameters; i++) {
        const char *why = plug_option_warning(m->parameters[i]->key);
        warn_if(&in, why != NULL, m->parameters[i]->key, why);
    }
}

static void judge_image(const struct part *p, const Mesos__V1__Image *m)
{
    warn_if(p, m->appc != NULL, "appc", "has no effect beside 'docker'.");
    if (m->docker != NULL) {
        static const char why[] =
            "has no effect. Put the credentials into the agents' --docker_config.";
        warn_if(p, m->docker->credential != NULL, "docker.credential", why);
        warn_if(p, m->docker->config != NULL, "docker.config", why);
    }
}

static void judge_cgroups(const struct part *p, const Mesos__V1__ContainerInfo *m)
{
    warn_if(p,
            m != NULL && m->linux_info != NULL && m->linux_info->has_share_cgroups &&
                m->linux_info->share_cgroups,
            "linux_info.share_cgroups",
            "has no effect, because each container has its own limits. Give each the "
            "resources that it needs.");
}

/* `read` is what the reader has made of m. */
static void judge_container(const struct part *p,
                            const Mesos__V1__ContainerInfo *m,
                            const struct mu_container_info *read)
{
    bool is_docker = m->type == MESOS__V1__CONTAINER_INFO__TYPE__DOCKER;
    warn_if(p, is_docker && m->mesos != NULL, "mesos", other_kind);
    warn_if(p, !is_docker && m->docker != NULL, "docker",
            "has no effect in a container of the type MESOS. Name the image in "
            "'mesos.image'.");
    warn_if(p, !is_docker && m->hostname != NULL && read->network == MU_NETWORK_HOST,
            "hostname",
            "has no effect, because the container has no network of its own.");
    judge_cgroups(p, m);
    if (is_docker) {
        const struct part in = part_in(p, "docker");
        judge_docker(&in, m->docker);
    } else if (m->mesos != NULL && m->mesos->image != NULL) {
        const struct part in = part_in(p, "mesos.image");
        judge_image(&in, m->mesos->image);
    }
    for (size_t i = 0; i < m->n_volumes; i++) {
        const struct part in = item_in(p, "volumes", i);
        judge_volume(&in, m->volumes[i]);
    }
    for (size_t i = 0; i < m->n_network_infos; i++) {
        const struct part in = item_in(p, "network_infos", i);
        const Mesos__V1__NetworkInfo *net = m->network_infos[i];
        judge_network(&in, net);
        warn_if(&in, net->n_port_mappings > 0 && !mesos_container_maps_ports(m, net),
                "port_mappings",
                "has no effect, because the entry names no network. Let the task listen "
                "on the host's port, or set 'name'.");
    }
}

/* ---- executors and tasks ---- */

static void judge_executor(const struct part *p,
                           const Mesos__V1__ExecutorInfo *m,
                           const struct mu_executor_info *read)
{
    static const char why[] = "has no effect, because the agent runs the tasks of a "
                              "DEFAULT executor without a program of its own.";
    const struct part command = part_in(p, "command"),
                      container = part_in(p, "container");
    if (m->container != NULL) {
        judge_container(&container, m->container, &read->container);
        warn_if(
            &container, m->container->tty_info != NULL, "tty_info",
            "has no effect, because executors get no terminal. Ask for one in the task.");
    }
    if (read->type == MU_EXECUTOR_GROUP) {
        warn_if(p, m->command != NULL, "command", why);
        warn_if(p, m->has_data, "data", why);
        warn_if(p, m->discovery != NULL, "discovery", why);
        warn_if(p, read->container.image != NULL,
                read->container.type == MU_CONTAINER_DOCKER ? "container.docker"
                                                            : "container.mesos.image",
                why);
    } else if (m->command != NULL) {
        judge_command(&command, m->command);
    }
}

static void judge_task(const struct part *p,
                       const Mesos__V1__TaskInfo *m,
                       const struct mu_task_info *t)
{
    const struct part command = part_in(p, "command"),
                      container = part_in(p, "container");
    warn_if(p, m->has_data && m->data.len > 0, "data",
            "has no effect, because only a custom executor gets it.");
    /* A task of a group may repeat the executor of the group. */
    warn_if(p,
            m->executor != NULL && t->executor != NULL &&
                strcmp(m->executor->executor_id->value, t->executor->id.s) != 0,
            "executor", "has no effect, because the task has the executor of its group.");
    if (m->command != NULL) {
        judge_command(&command, m->command);
    }
    if (m->container != NULL) {
        judge_container(&container, m->container, &t->container);
    }
    judge_checks(p, m, t);
}

/* A custom executor gets the whole TaskInfo, and decides what its members mean. These are
 * the wishes that it cannot fulfil by itself. */
static void judge_guest(const struct part *p,
                        const Mesos__V1__TaskInfo *m,
                        const struct mu_task_info *t)
{
    const struct part container = part_in(p, "container");
    bool has_volume = false;
    for (size_t i = 0; i < t->resources.count; i++) {
        has_volume = has_volume || reservation_is_volume(t->resources.v[i].role);
    }
    warn_if(p, has_volume, "resources",
            "has a persistent volume, which is mounted only if the executor launches the "
            "task in a nested container. If it does not, put the volume into the "
            "resources of the executor.");
    judge_cgroups(&container, m->container);
}

int mesos_task_judge(const Mesos__V1__TaskInfo *m,
                     const Mesos__V1__ExecutorInfo *executor,
                     struct mu_task_info *t,
                     struct mu_error *err)
{
    struct verdict v = {.err = err};
    const struct part top = {.verdict = &v}, of_executor = {&v, "executor."};
    mu_buf_init(&v.text, 2 * WARNINGS_BYTES);
    if (executor == NULL || t->executor->type != MU_EXECUTOR_CUSTOM) {
        judge_task(&top, m, t);
    } else {
        judge_guest(&top, m, t);
    }
    if (executor != NULL) {
        judge_executor(&of_executor, executor, t->executor);
    }
    judge_skipped(&top, &m->base);
    if (executor != NULL && m->executor == NULL) {
        judge_skipped(&of_executor, &executor->base);
    }
    warn_if(&top, mu_resources_scalar(&t->resources, "gpus") > 0, "resources",
            "only reserves its GPUs. Muster gives the task no devices of its own, and "
            "keeps no other task away from them.");
    if (v.more > 0) {
        (void)mu_buf_printf(&v.text, "\nFurther members that do not take effect: %zu.",
                            v.more);
    }
    mu_text_set(&t->warnings, v.text.len > 0 ? mu_buf_str(&v.text) : NULL);
    mu_buf_release(&v.text);
    return v.status;
}

char *mesos_message_warnings(const ProtobufCMessage *m)
{
    struct verdict v = {0};
    const struct part top = {.verdict = &v};
    mu_buf_init(&v.text, 2 * WARNINGS_BYTES);
    warn_if(&top,
            m->descriptor == &mesos__v1__framework_info__descriptor &&
                ((const Mesos__V1__FrameworkInfo *)m)->n_offer_filters > 0,
            "offer_filters",
            "has no effect. An offer has at least 0.01 cpus or 32 MB of memory. Decline "
            "offers that are too small.");
    judge_skipped(&top, m);
    for (size_t i = 0; i < v.text.len; i++) {
        v.text.data[i] = v.text.data[i] == '\n' ? ' ' : v.text.data[i];
    }
    char *text = v.text.len > 0 ? mu_buf_take(&v.text) : NULL;
    mu_buf_release(&v.text);
    return text;
}
