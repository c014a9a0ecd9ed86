/* Turns a task of the type DOCKER into the description of its container, by the rules of
 * Mesos' Docker containerizer. libmuster.so exports this, so the task means the same to
 * every containerizer. It finds every error that does not depend on the image or the
 * runtime. */
#include <muster/container.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/app_network.h"
#include "apps/local_volume.h"
#include "conduct.h"
#include "containers/abilities.h"
#include "containers/chained_resolvers.h"
#include "containers/oom.h"
#include "containers/required_mounts.h"
#include "containers/subpaths.h"
#include "containers/task_dns.h"
#include "containers/users.h"
#include "host_names.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "needs.h"
#include "params.h"
#include "text.h"

enum {
    /* The size limit for a variable or a path. The kernel refuses variables above this
     * size. */
    TEXT_MAX = 128 * 1024,
    /* Mesos uses the same period, shares and minimums, so a task gets the same limits
     * from Muster as from Mesos. The minimums are those of the kernel. */
    CFS_PERIOD_US = 100000,
    CFS_QUOTA_MIN_US = 1000,
    CPU_SHARES_PER_CPU = 1024,
    CPU_SHARES_MIN = 2,
};
static const int64_t mib = 1024 * 1024;
static const int64_t memory_min_mib = 32;

/* The data that the functions below share while they describe one container. */
struct build {
    const struct mu_container_spec *in;
    const struct mu_task_info *task;
    const struct mu_container_info *container;
    const struct mu_container_conduct *conduct;
    const struct mu_describe_options *options;
    struct mu_container_description *d;
    const char *network;
};

static int check_member(const struct build *b, struct mu_error *err)
{
    const char *option = plug_task_member(b->task) != NULL
                             ? plug_network_option(&b->container->parameters)
                             : NULL;
    return option != NULL
               ? mu_fail(err, MU_E_INVALID,
                         "the parameter '%s' is not possible in the private network",
                         option)
               : plug_check_member(b->task, b->container, err);
}

static int find_network(struct build *b, struct mu_error *err)
{
    /* The user's --network parameter wins over the task's network mode. */
    const char *asked = dkr_params_network(&b->container->parameters);
    if (asked != NULL) {
        /* The command line also has a longer form, "name=NET,alias=NAME". It is not
         * supported. */
        if (*asked == '\0' || strchr(asked, '=') != NULL || strchr(asked, ',') != NULL) {
            return mu_fail(err, MU_E_INVALID, "network '%s' is not a name", asked);
        }
        b->network = asked;
        return 0;
    }
    switch (b->container->network) {
    case 0: /* not given: the host's network, as in Mesos */
    case MU_NETWORK_HOST:
        b->network = "host";
        return 0;
    case MU_NETWORK_BRIDGE:
        b->network = "bridge";
        return 0;
    case MU_NETWORK_NONE:
        b->network = "none";
        return 0;
    case MU_NETWORK_USER:
        b->network = b->container->network_name;
        if (b->d->joins_private_network && b->options->private_network != NULL) {
            b->network = b->options->private_network;
        }
        if (b->network == NULL || *b->network == '\0') {
            return mu_fail(err, MU_E_INVALID, "network mode USER without a network name");
        }
        return 0;
    default:
        return mu_fail(err, MU_E_INVALID, "network mode %u is not known",
                       b->container->network);
    }
}

static void add_env(struct build *b, const char *name, const char *value)
{
    mu_auto_free char *entry = plug_format("%s=%s", name, value == NULL ? "" : value);
    mu_strings_add(&b->d->env, entry);
}

/* Write the environment. Errors name a variable, but not its value, which may be a
 * secret. */
static int build_env(struct build *b, struct mu_error *err)
{
    for (size_t i = 0; b->in->env != NULL && i < b->in->env->count; i++) {
        const struct mu_pair *pair = &b->in->env->v[i];
        size_t value_len = pair->value == NULL ? 0 : strlen(pair->value);
        if (*pair->key == '\0' || strchr(pair->key, '=') != NULL) {
            return mu_fail(err, MU_E_INVALID,
                           "'%s' is not a valid name for an environment variable",
                           pair->key);
        }
        if (strlen(pair->key) + value_len + 2 > TEXT_MAX) {
            return mu_fail(err, MU_E_INVALID,
                           "environment variable '%s' is longer than %d bytes", pair->key,
                           TEXT_MAX);
        }
        /* This variable is set below, to the path of the sandbox in the container. */
        if (!dkr_equal(pair->key, "MESOS_SANDBOX")) {
            add_env(b, pair->key, pair->value);
        }
    }
    add_env(b, "MESOS_SANDBOX", b->d->sandbox_directory);
    /* Mesos sets this variable, too. */
    mu_auto_free char *usual = plug_format(DKR_MESOS_PREFIX "%s", b->in->id.s);
    const char *name = b->options->container_name;
    add_env(b, "MESOS_CONTAINER_NAME", name != NULL ? name : usual);
    return 0;
}

static int build_command(struct build *b, struct mu_error *err)
{
    const struct mu_command *command = &b->task->command;

    if (command->shell) {
        if (!command->has_value || command->value == NULL) {
            return mu_fail(err, MU_E_INVALID, "a shell command without a value");
        }
        /* The image may have an entrypoint of its own. That entrypoint would get the
         * shell command as its arguments. So replace it with the shell, as Mesos does. */
        b->d->entrypoint = plug_strdup("/bin/sh");
        mu_strings_add(&b->d->args, "-c");
        mu_strings_add(&b->d->args, command->value);
        return 0;
    }
    /* If the command has neither a value nor arguments, the engine runs the image's own
     * command. */
    if (command->has_value && command->value != NULL) {
        mu_strings_add(&b->d->args, command->value);
    }
    for (size_t i = 0; i < command->args.count; i++) {
        mu_strings_add(&b->d->args, command->args.v[i]);
    }
    return 0;
}

static int64_t memory_bytes(int64_t mem_milli)
{
    int64_t bytes = 0;
    if (__builtin_mul_overflow(mem_milli / 1000, mib, &bytes) ||
        __builtin_add_overflow(bytes, mem_milli % 1000 * mib / 1000, &bytes)) {
        /* The limit does not fit into the engine's 64-bit number, so it is in effect
         * unlimited. */
        return INT64_MAX;
    }
    return bytes > memory_min_mib * mib ? bytes : memory_min_mib * mib;
}

static void
add_cpus(int64_t cpus_milli, int64_t quota_milli, struct mu_container_limits *out)
{
    /* Shares are a weight: they matter only while the processors are busy. The quota is a
     * hard limit. */
    int64_t shares = cpus_milli * CPU_SHARES_PER_CPU / 1000;
    out->cpu_shares = dkr_number_of(shares > CPU_SHARES_MIN ? shares : CPU_SHARES_MIN);
    if (quota_milli > 0) {
        int64_t quota = quota_milli * (CFS_PERIOD_US / 1000);
        out->cpu_period_us = dkr_number_of(CFS_PERIOD_US);
        out->cpu_quota_us =
            dkr_number_of(quota > CFS_QUOTA_MIN_US ? quota : CFS_QUOTA_MIN_US);
    }
}

void mu_container_describe_limits(const struct mu_resources *resources,
                                  const struct mu_limits *limits,
                                  bool limits_cpus,
                                  struct mu_container_limits *out)
{
    int64_t cpus_milli = mu_resources_scalar(resources, "cpus");
    int64_t mem_milli = mu_resources_scalar(resources, "mem");
    int64_t own_cpus = limits == NULL ? 0 : limits->cpus_milli;
    int64_t own_mem = limits == NULL ? 0 : limits->mem_milli;

    /* A task's own limit wins over the agent's --cgroups_enable_cfs. */
    int64_t quota_milli = own_cpus > 0                   ? own_cpus
                          : own_cpus == 0 && limits_cpus ? cpus_milli
                                                         : 0;
    /* Ignore numbers that would overflow. No host has so many processors. */
    if (cpus_milli > 0 && cpus_milli < INT64_MAX / CPU_SHARES_PER_CPU &&
        quota_milli < INT64_MAX / CFS_PERIOD_US) {
        add_cpus(cpus_milli, quota_milli, out);
    }
    if (mem_milli > 0 && own_mem != MU_UNLIMITED) {
        out->memory_bytes =
            dkr_number_of(memory_bytes(own_mem > 0 ? own_mem : mem_milli));
    }
    /* If the hard limit is higher or missing, reserve the requested memory, so that the
     * task keeps it when the host runs out of memory. */
    if (mem_milli > 0 && (own_mem == MU_UNLIMITED || own_mem > mem_milli)) {
        out->reserved_bytes = dkr_number_of(memory_bytes(mem_milli));
    }
}

/* A Compose service that mounts /mnt must find nothing of Muster there. */
static const char *choose_sandbox_directory(const struct build *b)
{
    const char *given = b->options->sandbox_directory;
    const char *usual = given != NULL ? given : "/mnt/mesos/sandbox";
    for (size_t i = 0; b->conduct->is_service && i < b->container->volumes.count; i++) {
        const char *path = b->container->volumes.v[i].container_path;
        size_t len = path != NULL ? strlen(path) : 0;
        if (len > 1 && strncmp(usual, path, len) == 0 && usual[len] == '/') {
            return "/.muster-sandbox";
        }
    }
    return usual;
}

static bool
is_listed_in(const struct build *b, const char *label, const struct mu_mount *m)
{
    const char *paths = mu_pairs_get(&b->task->labels, label);
    mu_auto_free char *line = plug_format("\n%s\n", m->target);
    return paths != NULL && strstr(paths, line) != NULL;
}

static bool is_seeded(const struct build *b, const struct mu_mount *m)
{
    bool is_volume = false;
    for (size_t i = 0; i < b->task->own_volumes.count; i++) {
        is_volume = is_volume || dkr_equal(b->task->own_volumes.v[i], m->source);
    }
    return !m->is_read_only && is_volume && is_listed_in(b, PLUG_LABEL_FILLS, m);
}

/* Return true if a component of the path is "..". */
static bool has_dot_dot(const char *path)
{
    for (const char *p = path; *p != '\0'; p += strspn(p, "/")) {
        size_t len = strcspn(p, "/");
        if (len == 2 && memcmp(p, "..", 2) == 0) {
            return true;
        }
        p += len;
    }
    return false;
}

static char *join(const char *directory, const char *path)
{
    struct mu_buf text;
    mu_buf_init(&text, TEXT_MAX);
    (void)mu_buf_printf(&text, "%s/%s", directory, path);
    return mu_buf_take(&text);
}

/* A service's volume also has a mount in the sandbox, which its file does not show. That
 * mount must not be a way around `:ro`, also for a part of the volume. */
static bool has_read_only_mount(const struct build *b, size_t index)
{
    const struct mu_volumes *all = &b->container->volumes;
    mu_auto_free char *own = plug_volume_source(b->task, index);
    if (!b->conduct->is_service || all->v[index].container_path[0] == '/' ||
        own == NULL) {
        return false;
    }
    size_t len = strlen(own);
    for (size_t i = 0; i < all->count; i++) {
        mu_auto_free char *other = plug_volume_source(b->task, i);
        if (all->v[i].read_only && other != NULL && strncmp(other, own, len) == 0 &&
            (other[len] == '\0' || other[len] == '/')) {
            return true;
        }
    }
    return false;
}

/* That mount must not show the rest of a volume of which the file mounts only subpaths.
 */
static bool has_only_subpath_mounts(const struct build *b, size_t index)
{
    const struct mu_volumes *all = &b->container->volumes;
    const char *volume = all->v[index].host_path;
    if (!b->conduct->is_service || all->v[index].container_path[0] == '/' ||
        volume == NULL) {
        return false;
    }
    bool has_subpath = false;
    for (size_t i = 0; i < all->count; i++) {
        const struct mu_pair *subpath = mu_task_subpath(b->task, i);
        has_subpath = has_subpath || (subpath != NULL && dkr_equal(subpath->key, volume));
        if (all->v[i].container_path[0] == '/' &&
            plug_same_text(all->v[i].host_path, volume)) {
            return false;
        }
    }
    return has_subpath;
}

static void note_subpath(const struct build *b, size_t index, struct mu_mount *m)
{
    const struct mu_pair *subpath = mu_task_subpath(b->task, index);
    if (subpath != NULL) {
        mu_auto_free char *unpinned = plug_volume_source(b->task, index);
        m->volume = plug_strdup(subpath->key);
        m->subpath = plug_strdup(subpath->value);
        m->is_pinned = !dkr_equal(m->source, unpinned);
    }
}

static int build_volume(struct build *b, size_t index, struct mu_error *err)
{
    const struct mu_volume *volume = &b->container->volumes.v[index];
    const char *inside = volume->container_path;
    const char *outside = volume->host_path;

    if (inside == NULL || *inside == '\0') {
        return mu_fail(err, MU_E_INVALID, "a volume without a container path");
    }
    if (has_only_subpath_mounts(b, index)) {
        return 0;
    }
    if (outside == NULL || *outside == '\0') { /* a directory of the sandbox */
        outside = inside + strspn(inside, "/");
        if (*inside != '/') {
            /* This directory is in the sandbox, which is mounted anyway. It needs no
             * mount of its own. */
            return 0;
        }
    }
    if (*outside != '/' && *inside != '/') {
        return mu_fail(err, MU_E_INVALID,
                       "volume '%s': host path '%s' and container path are both relative",
                       inside, outside);
    }
    if (*outside != '/' && has_dot_dot(outside)) {
        return mu_fail(err, MU_E_INVALID,
                       "volume '%s': host path '%s' leaves the sandbox", inside, outside);
    }
    /* A relative path means a path in the sandbox, on the host as well as in the
     * container. */
    char *host = *outside == '/' ? plug_strdup(outside) : join(b->in->sandbox, outside);
    char *target =
        *inside == '/' ? plug_strdup(inside) : join(b->d->sandbox_directory, inside);
    struct mu_mount *m = dkr_description_add_mount(b->d, MU_MOUNT_BIND, host, target);
    m->is_read_only = volume->read_only || has_read_only_mount(b, index);
    m->options = plug_strdup(m->is_read_only ? "ro" : "rw");
    note_subpath(b, index, m);
    m->is_seeded = is_seeded(b, m);
    if (m->is_seeded && is_listed_in(b, PLUG_LABEL_REFILLS, m)) {
        /* The name has the digest. An image without one has its ID in the label. */
        const char *id = b->conduct->image_id;
        m->refill_image = plug_format("%s %s", b->container->image, id != NULL ? id : "");
    }
    /* The long form follows links. So a label cannot choose it for a source that a task
     * can change: a part, or a path in the sandbox of the task or of its executor. */
    m->is_long_form = *outside == '/' && m->subpath == NULL &&
                      b->task->group.s[0] == '\0' &&
                      is_listed_in(b, PLUG_LABEL_REQUIRED_BINDS, m);
    free(host);
    free(target);
    bool is_safe = m->subpath == NULL || m->is_pinned ||
                   (b->options->abilities & MU_CONTAINERIZER_OPENS_SUBPATHS) != 0;
    return is_safe ? 0 : mu_fail(err, MU_E_UNSUPPORTED, PLUG_PINS_ADVICE);
}

static int build_volumes(struct build *b, struct mu_error *err)
{
    for (size_t i = 0; i < b->container->volumes.count; i++) {
        int rc = build_volume(b, i, err);
        if (rc < 0) {
            return rc;
        }
    }
    return 0;
}

static int build_ports(struct build *b, struct mu_error *err)
{
    const struct mu_port_mappings *ports = &b->container->ports;

    if (ports->count > 0 &&
        (dkr_equal(b->network, "host") || dkr_equal(b->network, "none"))) {
        return mu_fail(err, MU_E_INVALID,
                       "port mappings are not possible with network '%s'", b->network);
    }
    for (size_t i = 0; i < ports->count; i++) {
        const struct mu_port_mapping *port = &ports->v[i];
        /* The task may only use ports that it was offered. Otherwise two tasks could ask
         * for the same port. */
        if (!mu_resources_has_port(&b->task->resources, port->host_port)) {
            return mu_fail(err, MU_E_INVALID, "Port [%u] not included in resources",
                           port->host_port);
        }
        if (port->container_port == 0) {
            return mu_fail(err, MU_E_INVALID, "a port mapping without a container port");
        }
        mu_port_mappings_add(&b->d->ports, port->host_port, port->container_port,
                             port->protocol[0] == '\0' ? "tcp" : port->protocol);
    }
    return 0;
}

static int build_network(struct build *b, struct mu_error *err)
{
    const char *hostname = b->container->hostname;

    b->d->network = plug_strdup(b->network);
    if (hostname != NULL && *hostname != '\0') {
        if (dkr_equal(b->network, "host")) {
            return mu_fail(err, MU_E_INVALID,
                           "a hostname is not possible with network 'host'");
        }
        b->d->host_name = plug_strdup(hostname);
    }
    return build_ports(b, err);
}

static void copy_if_empty(struct mu_strings *dst, const struct mu_strings *src)
{
    if (dst->count == 0) {
        mu_strings_copy(dst, src);
    }
}

static void build_dns(struct build *b)
{
    struct mu_container_description *d = b->d;
    if (dkr_equal(b->network, "none") || dkr_starts_with(b->network, "container:")) {
        return;
    }
    if (plug_task_chains_resolvers(b->task) && d->joins_private_network) {
        mu_strings_release(&d->dns_servers);
    }
    const struct mu_describe_options *o = b->options;
    struct mu_dns dns = {0};
    /* As in Mesos, the host's default applies only if no parameter of the task is about
     * name servers. No server of the host knows the names of the private network. */
    bool has_default =
        d->dns_servers.count + d->dns_search.count + d->dns_options.count == 0 &&
        !dkr_equal(b->network, "host") && !d->joins_private_network &&
        o->find_dns != NULL && o->find_dns(o->arg, b->network, &dns);
    if (!has_default && d->dns_servers.count == 0 && b->task->name_server != NULL &&
        !o->omits_name_server) {
        plug_task_dns(b->task->name_server, b->task->search_domains, &dns);
    }
    copy_if_empty(&d->dns_servers, &dns.nameservers);
    copy_if_empty(&d->dns_search, &dns.search);
    copy_if_empty(&d->dns_options, &dns.options);
    plug_dns_release(&dns);
}

/* Apply the options where the task's parameters have set nothing. */
static void build_default_limits(struct build *b)
{
    struct mu_container_description *d = b->d;
    if (b->options->limits_swap && !d->limits.memory_and_swap_bytes.is_given) {
        d->limits.memory_and_swap_bytes = d->limits.memory_bytes;
    }
    int64_t reserved = memory_bytes(mu_resources_scalar(&b->task->resources, "mem"));
    int score = plug_oom_score(reserved, d->limits.memory_bytes.value,
                               b->options->host_memory_bytes);
    if (score != 0 && !d->oom_score.is_given) {
        d->oom_score = dkr_number_of(score);
    }
}

static void build_default_host_name(struct build *b)
{
    struct mu_container_description *d = b->d;
    const char *name = b->options->host_name;
    struct dkr_host_name of_volumes;
    /* Replicas without a number take names by which containers exist. */
    if (name == NULL && b->conduct->number.is_given) {
        of_volumes = dkr_host_names_choose(NULL, b->task);
        name = of_volumes.s;
    }
    bool is_shared = dkr_equal(b->network, "host") ||
                     dkr_starts_with(b->network, "container:") ||
                     b->conduct->joins[MU_NAMESPACE_NETWORK] ||
                     (d->uts_mode != NULL && d->uts_mode[0] != '\0');
    if (name != NULL && name[0] != '\0' && !is_shared && d->host_name == NULL) {
        d->host_name = plug_strdup(name);
    }
}

static void build_switches(struct build *b)
{
    static const struct mu_given_switch on = {.is_given = true, .is_on = true};
    struct mu_container_description *d = b->d;
    d->waits_for_client = b->conduct->waits_for_client;
    if (b->container->privileged) {
        d->is_privileged = on;
    }
    if (b->task->has_terminal) {
        d->has_tty = on;
    }
    if (b->task->has_terminal || d->waits_for_client) {
        d->has_open_stdin = on;
    }
}

static int check_needs(struct build *b, struct mu_error *err)
{
    struct mu_container_description *d = b->d;
    MU_AUTO_BUF(setting, TEXT_MAX);
    d->needs = plug_container_needs(b->container, &setting);
    mu_text_set(&d->engine_setting, setting.len > 0 ? mu_buf_str(&setting) : NULL);
    d->needs |= d->joins_private_network ? MU_CONTAINERIZER_PRIVATE_NETWORK : 0u;
    d->needs |= b->task->has_terminal ? MU_CONTAINERIZER_TTY : 0u;
    d->needs = d->waits_for_client ? plug_needs_of_attached(d->needs) : d->needs;
    uint32_t lacks = d->needs & ~b->options->abilities;
    if (lacks == 0) {
        return 0;
    }
    const struct plug_ability_words words = plug_ability_words(lacks);
    return mu_fail(err, MU_E_UNSUPPORTED,
                   "%s: the host's containerizer lacks the ability '%s'", words.purpose,
                   words.name);
}

static int build_user(struct build *b, struct mu_error *err)
{
    int applies = b->options->omits_task_user
                      ? 0
                      : plug_user_applies(b->task->command.user, b->d->user, err);
    if (applies > 0) {
        mu_text_set(&b->d->user, b->task->command.user);
    }
    return applies < 0 ? applies : 0;
}

static int build_all(struct build *b, struct mu_error *err)
{
    struct mu_container_description *d = b->d;
    d->image = dkr_image_with_tag(b->container->image);
    d->sandbox_directory = plug_strdup(choose_sandbox_directory(b));
    d->joins_private_network =
        plug_task_member(b->task) != NULL && !b->options->avoids_private_network;
    int rc = check_member(b, err);
    if (rc < 0 || (rc = find_network(b, err)) < 0 || (rc = build_env(b, err)) < 0 ||
        (rc = build_command(b, err)) < 0 || (rc = build_volumes(b, err)) < 0 ||
        (rc = build_network(b, err)) < 0) {
        return rc;
    }
    mu_container_describe_limits(&b->task->resources, &b->task->limits,
                                 b->options->limits_cpus, &d->limits);
    build_switches(b);
    /* The user's docker parameters come after the task's other settings, because a later
     * setting replaces an earlier setting. */
    struct dkr_params_target target = {
        .description = d, .network = b->network, .api_version = b->options->api_version};
    rc = dkr_params_apply(&b->container->parameters, &target, err);
    if (rc < 0 ||
        (rc = dkr_conduct_check(&b->container->parameters, b->network, err)) < 0 ||
        (rc = check_needs(b, err)) < 0 || (rc = build_user(b, err)) < 0) {
        return rc;
    }
    build_dns(b);
    build_default_host_name(b);
    build_default_limits(b);
    return 0;
}

int mu_container_describe(const struct mu_container_spec *spec,
                          const struct mu_describe_options *options,
                          struct mu_container_description **out,
                          struct mu_error *err)
{
    const struct mu_container_info *container = &spec->task->container;
    if (container->type != MU_CONTAINER_DOCKER) {
        return mu_fail(err, MU_E_INVALID, "the container is not of the type DOCKER");
    }
    if (container->image == NULL || *container->image == '\0') {
        return mu_fail(err, MU_E_INVALID, "a docker container without an image");
    }
    if (spec->sandbox == NULL || spec->sandbox[0] != '/') {
        return mu_fail(err, MU_E_INVALID, "the sandbox is not an absolute path");
    }
    struct mu_container_conduct *conduct = mu_container_conduct_create(spec->task);
    struct build b = {.in = spec,
                      .task = spec->task,
                      .container = container,
                      .conduct = conduct,
                      .options = options,
                      .d = PLUG_NEW(struct mu_container_description),
                      .network = ""};
    int rc = build_all(&b, err);
    mu_container_conduct_destroy(conduct);
    if (rc < 0) {
        mu_container_description_destroy(b.d);
        return rc;
    }
    *out = b.d;
    return 0;
}

void mu_container_description_destroy(struct mu_container_description *d)
{
    if (d != NULL) {
        dkr_description_release(d);
        free(d);
    }
}
