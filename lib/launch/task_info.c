/* Builds the description of one task: command, container, discovery, checks and secrets.
 *
 * If the app has cmd, the task runs it in a shell. If the app has args and no image, the
 * first word is the program. If it has args and an image, all words are arguments of the
 * image's entrypoint. If it has neither cmd nor args, the image's entrypoint runs alone.
 */
#include "launch/task_info.h"

#include <stdlib.h>
#include <string.h>

#include <muster/compose.h>
#include <muster/json_writer.h>

#include "apps/app_borrows.h"
#include "apps/app_confinement.h"
#include "apps/app_network.h"
#include "apps/app_secrets.h"
#include "apps/local_volume.h"
#include "base/alloc.h"
#include "base/decimal.h"
#include "base/map.h"
#include "base/vec.h"
#include "containers/compose_labels.h"
#include "containers/images/pins.h"
#include "containers/linux_info.h"
#include "containers/may_finish.h"
#include "domain/linux_info.h"
#include "domain/task_patch.h"
#include "domain/texts.h"
#include "launch/env.h"

#define DISCOVERY_MAX (256u * 1024)

/* The parts of an app id between its slashes, in order. The parts point into the id. */
struct segments {
    struct segment {
        const char *text;
        size_t len;
    } * v;
    size_t count, cap;
};

static void split_id(const char *id, struct segments *out)
{
    while (*id != '\0') {
        size_t len = strcspn(id, "/");
        if (len > 0) {
            MU_VEC_PUSH(out, ((struct segment){id, len}));
        }
        id += len;
        id += *id == '/';
    }
}

static char *join(const char *id, char between, bool reversed)
{
    struct segments s = {0};
    struct mu_buf out;
    /* The result is never longer than the id. */
    mu_buf_init(&out, strlen(id) + 1);
    split_id(id, &s);
    for (size_t i = 0; i < s.count; i++) {
        const struct segment *piece = &s.v[reversed ? s.count - 1 - i : i];
        if (i > 0) {
            (void)mu_buf_putc(&out, between);
        }
        (void)mu_buf_append(&out, piece->text, piece->len);
    }
    MU_VEC_RELEASE(&s);
    return mu_buf_take(&out);
}

char *app_id_safe_path(const char *id)
{
    return join(id, '_', false);
}

char *app_id_hostname(const char *id)
{
    return join(id, '.', true);
}

static void build_command(const struct task_place *place, struct mu_command *c)
{
    const struct mu_app *app = place->app;
    if (app->cmd != NULL) {
        c->has_value = true;
        c->shell = true;
        c->value = mu_xstrdup(app->cmd);
    } else if (app->has_args) {
        mu_strings_copy(&c->args, &app->args);
        if (app->image == NULL && app->args.count > 0) {
            c->has_value = true;
            c->value = mu_xstrdup(app->args.v[0]);
        }
    }
    /* Run the task as the app's user, or else as the framework's user. NULL leaves the
     * choice to the agent. */
    const char *user = app->user != NULL ? app->user : place->default_user;
    c->user = mu_xstrdup(user);
    env_build(place, &c->env);
    mu_uris_copy(&c->uris, &app->fetch);
}

static uint32_t network_of(uint32_t app_network)
{
    switch ((enum mu_app_network)app_network) {
    case MU_APP_NET_HOST:
        return MU_NETWORK_HOST;
    case MU_APP_NET_BRIDGE:
        return MU_NETWORK_BRIDGE;
    case MU_APP_NET_CONTAINER:
        return MU_NETWORK_USER;
    case MU_APP_NET_NONE:
        return MU_NETWORK_NONE;
    }
    return MU_NETWORK_HOST;
}

/* Add one mapping for each protocol: "udp,tcp" makes two. */
static void add_mappings(const struct task_place *place, struct mu_container_info *c)
{
    const struct mu_app *app = place->app;
    for (size_t i = 0; i < app->mapping_count; i++) {
        const struct mu_app_port_mapping *m = &app->mappings[i];
        uint16_t host = place->host_ports[i];
        /* If there is no host port, clients connect to the container's own address, so
         * nothing has to be mapped. */
        if (host == 0) {
            continue;
        }
        /* Marathon's rule: the container port 0 stands for the number of the host
         * port. */
        uint16_t inside = m->container_port != 0 ? m->container_port : host;
        const char *protocol = m->protocol != NULL ? m->protocol : "tcp";
        if (strstr(protocol, "udp") != NULL) {
            (void)mu_port_mappings_add(&c->ports, host, inside, "udp");
        }
        if (strstr(protocol, "tcp") != NULL) {
            (void)mu_port_mappings_add(&c->ports, host, inside, "tcp");
        }
    }
}

void task_network_build(const struct task_place *place, struct mu_container_info *c)
{
    const struct mu_app *app = place->app;
    c->network = network_of(app->network_mode);
    if (app->network_mode == MU_APP_NET_CONTAINER && app->network_names.count > 0) {
        c->network_name = mu_xstrdup(app->network_names.v[0]);
    } else if (app->network_mode == MU_APP_NET_BRIDGE &&
               app->container_type != MU_CONTAINER_DOCKER) {
        /* Docker has a bridge of its own. Native containers use the network that the
         * operator has configured, as in Marathon. */
        c->network_name = mu_xstrdup(place->bridge_name);
    }
    /* With the host's network, the ports of the task are the ports of the host. */
    if (app->network_mode != MU_APP_NET_HOST) {
        add_mappings(place, c);
    }
}

static void build_container(const struct task_place *place, struct mu_container_info *c)
{
    const struct mu_app *app = place->app;
    task_network_build(place, c);
    if (!app->has_container) {
        return;
    }
    c->type = app->container_type;
    const struct plug_image image = plug_image_at(app, 0);
    c->image = plug_image_task_name(&image);
    c->privileged = app->privileged;
    c->force_pull = plug_image_is_forced(&image);
    mu_pairs_copy(&c->parameters, &app->parameters);
    if (linux_info_is_optional(app)) {
        mu_pairs_add(&c->parameters, PLUG_MAY_RUN_UNCONFINED, "true");
    }
    mu_volumes_copy(&c->volumes, &app->volumes);
}

static void write_port(struct mu_jw *w,
                       const struct task_place *place,
                       size_t i,
                       const char *protocol)
{
    const struct mu_app *app = place->app;
    bool host_net = app->network_mode == MU_APP_NET_HOST;
    const char *name = host_net ? app->ports[i].name : app->mappings[i].name;
    const struct mu_pairs *labels =
        host_net ? &app->ports[i].labels : &app->mappings[i].labels;
    bool container_scope = place->host_ports[i] == 0;
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "number", task_effective_port(place, i));
    if (name != NULL) {
        mu_jw_kv_string(w, "name", name);
    }
    mu_jw_kv_string(w, "protocol", protocol);
    /* In Mesos, `Labels` is a message with one member, which is also called `labels`. */
    mu_jw_key(w, "labels");
    mu_jw_object_begin(w);
    mu_jw_key(w, "labels");
    mu_jw_array_begin(w);
    for (size_t l = 0; l < labels->count; l++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "key", labels->v[l].key);
        mu_jw_kv_string(w, "value", labels->v[l].value);
        mu_jw_object_end(w);
    }
    mu_jw_object_begin(w);
    /* Marathon adds this label to each port. The label says whether the number is a port
     * of the host or of the container. */
    mu_jw_kv_string(w, "key", "network-scope");
    mu_jw_kv_string(w, "value", container_scope ? "container" : "host");
    mu_jw_object_end(w);
    mu_jw_array_end(w);
    mu_jw_object_end(w);
    mu_jw_object_end(w);
}

/* As in Marathon, an endpoint with protocols such as "http" is listed once for each. */
static void write_protocols(struct mu_jw *w, const struct task_place *place, size_t i)
{
    const struct mu_app *app = place->app;
    bool host_net = app->network_mode == MU_APP_NET_HOST;
    const char *name = host_net ? app->ports[i].name : app->mappings[i].name;
    const char *protocol = host_net ? app->ports[i].protocol : app->mappings[i].protocol;
    const char *names =
        name != NULL ? mu_pairs_get(&app->endpoint_protocols, name) : NULL;
    if (names == NULL) {
        write_port(w, place, i, protocol != NULL ? protocol : "tcp");
        return;
    }
    while (*names != '\0') {
        size_t len = strcspn(names, ",");
        mu_auto_free char *one = mu_xstrndup(names, len);
        write_port(w, place, i, one);
        names += len + (names[len] == ',' ? 1 : 0);
    }
}

static char *build_discovery(const struct task_place *place, const char *name)
{
    struct mu_buf out;
    struct mu_jw w;
    mu_buf_init(&out, DISCOVERY_MAX);
    mu_jw_init(&w, &out);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "visibility", "FRAMEWORK");
    mu_jw_kv_string(&w, "name", name);
    mu_jw_key(&w, "ports");
    mu_jw_object_begin(&w);
    mu_jw_key(&w, "ports");
    mu_jw_array_begin(&w);
    for (size_t i = 0; i < place->port_count; i++) {
        write_protocols(&w, place, i);
    }
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
    mu_jw_object_end(&w);
    /* If large labels overflow the buffer, the task runs without discovery
     * information. */
    if (!mu_buf_ok(&out)) {
        mu_buf_release(&out);
        return NULL;
    }
    return mu_buf_take(&out);
}

/* ---- checks ---- */

/* Return the index of the port that the check connects to, or port_count if there is no
 * such port. Readiness checks refer to the port by name instead of by index. */
static size_t port_of_check(const struct task_place *place, const struct mu_check *c)
{
    const struct mu_app *app = place->app;
    if (c->port_name == NULL) {
        return c->port_index < place->port_count ? c->port_index : place->port_count;
    }
    for (size_t i = 0; i < place->port_count; i++) {
        const char *name = app->network_mode == MU_APP_NET_HOST ? app->ports[i].name
                                                                : app->mappings[i].name;
        if (name != NULL && strcmp(name, c->port_name) == 0) {
            return i;
        }
    }
    return place->port_count;
}

/* Marathon connects to the host's port, unless the task has an address of its own. A
 * check that runs inside the task's network connects to the container's port. */
static uint16_t port_to_check(const struct task_place *place, const struct mu_check *c)
{
    const struct mu_app *app = place->app;
    size_t i = port_of_check(place, c);
    if (c->has_port || i == place->port_count) {
        return c->port;
    }
    bool is_container_side = app->network_mode == MU_APP_NET_CONTAINER ||
                             (app->network_mode != MU_APP_NET_HOST && c->is_inside);
    if (is_container_side && app->mappings[i].container_port != 0) {
        return app->mappings[i].container_port;
    }
    return task_effective_port(place, i);
}

void task_checks_build(const struct task_place *place, struct mu_checks *out)
{
    mu_checks_copy(out, &place->app->checks);
    for (size_t i = 0; i < out->count; i++) {
        struct mu_check *c = &out->v[i];
        if (c->protocol != MU_CHECK_COMMAND) {
            c->port = port_to_check(place, c);
            c->has_port = true;
        }
    }
}

/* Return the source of the secret with this name, or NULL. The agent gets it
 * without a leading '/'. */
static const char *source_of(const struct mu_map *sources, const char *name)
{
    const char *source = mu_map_get(sources, name);
    return source != NULL ? source + strspn(source, "/") : NULL;
}

/* A variable, a volume or an image names a secret, and the secret names its source. The
 * agent needs only the source. */
static void build_secrets(const struct mu_app *app, struct mu_task_info *t)
{
    struct mu_map sources = {0};
    texts_pairs_index(&app->secrets, &sources);
    for (size_t i = 0; i < app->secret_env.count; i++) {
        const struct mu_pair *e = &app->secret_env.v[i];
        const char *source = source_of(&sources, e->value);
        if (source != NULL) {
            mu_pairs_add(&t->secret_env, e->key, source);
        }
    }
    for (size_t i = 0; i < app->secret_volumes.count; i++) {
        const struct mu_pair *e = &app->secret_volumes.v[i];
        const char *source = source_of(&sources, e->value);
        if (source != NULL) {
            (void)mu_files_add(&t->files, MU_FILE_SECRET, e->key, source);
        }
    }
    const char *pull = mu_pairs_get(&app->pull_secrets, "");
    const char *config = pull != NULL ? source_of(&sources, pull) : NULL;
    if (config != NULL) {
        (void)mu_files_add(&t->files, MU_FILE_PULL_CONFIG, NULL, config);
    }
    mu_map_release(&sources);
}

static void build_files(const struct mu_app *app, struct mu_task_info *t)
{
    for (size_t i = 0; i < app->files.count; i++) {
        struct mu_task_file *f = &app->files.v[i];
        if (f->kind == MU_FILE_SECRET) {
            const char *source = f->source + strspn(f->source, "/");
            mu_files_add(&t->files, f->kind, f->path, source)->mode = f->mode;
        } else {
            mu_files_append(&t->files, &(struct mu_files){.v = f, .count = 1});
        }
    }
}

/* An agent gets the values of these secrets. So leave out those that only another
 * container of the pod uses. */
static void build_secret_versions(const struct mu_app *app, struct mu_task_info *t)
{
    struct mu_strings used = {0};
    if (app->secret_versions.count > 0) {
        plug_app_secrets(app, PLUG_SECRETS_USED, &used);
    }
    for (size_t i = 0; i < app->secret_versions.count; i++) {
        const struct mu_pair *e = &app->secret_versions.v[i];
        if (plug_secrets_have(&used, e->key)) {
            mu_pairs_add(&t->secret_versions, e->key, e->value);
        }
    }
    mu_strings_release(&used);
}

/* The anonymous volumes of a Compose service. A shared one is left out, because its other
 * users may run during the launch, and have other images. */
static void add_refills_label(const struct mu_app *app, struct mu_pairs *out)
{
    MU_AUTO_BUF(paths, SIZE_MAX / 2);
    for (size_t i = 0; app->compose != NULL && i < app->compose->mount_count; i++) {
        const struct mu_compose_mount *m = &app->compose->mounts[i];
        if (m->kind == MU_COMPOSE_ANONYMOUS && m->volume != NULL &&
            m->writers.count == 0 && plug_disk_at(app, m->volume) != NULL) {
            (void)mu_buf_printf(&paths, "\n%s", m->target);
        }
    }
    if (paths.len > 0 && mu_buf_putc(&paths, '\n') == 0) {
        mu_pairs_set(out, PLUG_LABEL_REFILLS, mu_buf_str(&paths));
    }
}

/* The mounts whose host path is exactly the name of a persistent volume. */
static void add_fills_label(const struct mu_app *app, struct mu_pairs *out)
{
    MU_AUTO_BUF(paths, SIZE_MAX / 2);
    for (size_t i = 0; i < app->volumes.count; i++) {
        const struct mu_volume *v = &app->volumes.v[i];
        bool is_volume =
            v->host_path != NULL && mu_pairs_get(&app->borrows, v->host_path) != NULL;
        for (size_t k = 0; v->host_path != NULL && k < app->disk_count; k++) {
            is_volume |= strcmp(app->disks[k].container_path, v->host_path) == 0;
        }
        /* The engine refuses to mount a volume without a name read-only. */
        if (is_volume && !v->read_only && v->container_path[0] == '/') {
            /* The agent compares paths without repeated and final slashes. */
            (void)mu_buf_putc(&paths, '\n');
            for (const char *c = v->container_path; *c != '\0'; c++) {
                if (*c != '/' || (c[1] != '/' && c[1] != '\0')) {
                    (void)mu_buf_putc(&paths, *c);
                }
            }
        }
    }
    if (paths.len > 0 && mu_buf_putc(&paths, '\n') == 0 &&
        mu_pairs_get(out, PLUG_LABEL_FILLS) == NULL) {
        mu_pairs_add(out, PLUG_LABEL_FILLS, mu_buf_str(&paths));
    }
}

void task_labels_build(const struct task_place *place, struct mu_pairs *out)
{
    const struct mu_app *app = place->app;
    /* With these labels, a user could take the rights or the name of another instance. */
    for (size_t i = 0; i < app->labels.count; i++) {
        const struct mu_pair *l = &app->labels.v[i];
        if (!plug_is_network_label(l->key)) {
            mu_pairs_add(out, l->key, l->value);
        }
    }
    if (app->is_private) {
        MU_AUTO_BUF(member, SIZE_MAX / 2); /* the decoder limits the segments */
        plug_member_format(place->member_id != NULL ? place->member_id : app->id, app,
                           &member);
        mu_pairs_add(out, MU_LABEL_MEMBER, mu_buf_str(&member));
    }
    if (app->may_finish && mu_pairs_get(out, PLUG_LABEL_MAY_FINISH) == NULL) {
        mu_pairs_add(out, PLUG_LABEL_MAY_FINISH, "true");
    }
    if (app->docker_stop && mu_pairs_get(out, PLUG_LABEL_DOCKER_STOP) == NULL) {
        mu_pairs_add(out, PLUG_LABEL_DOCKER_STOP, "true");
    }
    if (app->borrows.count > 0 && mu_pairs_get(out, PLUG_LABEL_SHARES) == NULL) {
        mu_pairs_add(out, PLUG_LABEL_SHARES, "true");
    }
    if (plug_app_is_confined(app) && mu_pairs_get(out, PLUG_LABEL_CONFINED) == NULL) {
        mu_pairs_add(out, PLUG_LABEL_CONFINED, "true");
    }
    if (app->fills_volumes) {
        add_fills_label(app, out);
        add_refills_label(app, out);
    }
    if (place->has_number) {
        char number[MU_DECIMAL_TEXT];
        (void)mu_u64_format(place->number, number);
        mu_pairs_add(out, MU_LABEL_NUMBER, number);
    }
}

struct mu_task_info *task_info_begin(const struct task_place *place,
                                     struct mu_resources *resources)
{
    struct mu_task_info *t = mu_task_info_create();
    t->id = place->task_id;
    t->framework_id = place->framework_id;
    t->agent_id = place->agent_id;
    /* Tools such as Mesos-DNS derive a host name from the task's name. */
    t->name = app_id_hostname(place->app->id);
    t->resources = *resources;
    mu_resources_init(resources);
    build_container(place, &t->container);
    task_labels_build(place, &t->labels);
    t->has_kill_grace = place->app->has_kill_grace;
    t->kill_grace_ms = place->app->kill_grace_ms;
    t->discovery_json = build_discovery(place, t->name);
    task_checks_build(place, &t->checks);
    build_secrets(place->app, t);
    build_files(place->app, t);
    build_secret_versions(place->app, t);
    t->limits = place->app->limits;
    mu_external_volumes_copy(&t->externals, &place->app->externals);
    return t;
}

struct mu_task_info *task_info_build(const struct task_place *place,
                                     struct mu_resources *resources)
{
    struct mu_task_info *t = task_info_begin(place, resources);
    build_command(place, &t->command);
    return t;
}

const struct mu_task_info *task_info_build_like(const struct mu_task_info *model,
                                                const struct task_place *place,
                                                const struct mu_resources *resources)
{
    /* t borrows from the model all members that do not depend on the place. */
    struct mu_task_info t = *model;
    t.id = place->task_id;
    t.agent_id = place->agent_id;
    t.resources = *resources;
    t.discovery_json = build_discovery(place, t.name);
    t.checks = (struct mu_checks){0};
    task_checks_build(place, &t.checks);
    t.container.ports = (struct mu_port_mappings){0};
    if (place->app->network_mode != MU_APP_NET_HOST) {
        add_mappings(place, &t.container);
    }
    struct mu_pairs *env = &t.command.env, own = {0};
    env->v = mu_xmemdup(env->v, env->count * sizeof(*env->v));
    MU_AUTO_BUF(patch, TASK_PATCH_MAX);
    const struct mu_task_info *out = NULL;
    if (env_move(place, env, &own) && task_patch_make(model, &t, &patch)) {
        out = task_patch_apply(model, t.id.s, patch.data);
    }
    free(env->v);
    mu_pairs_release(&own);
    mu_port_mappings_release(&t.container.ports);
    mu_checks_release(&t.checks);
    free(t.discovery_json);
    return out;
}
