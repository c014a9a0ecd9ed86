/* See codec_container.h. */
#include "definitions/codec_container.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "definitions/codec_env.h"
#include "definitions/codec_linux.h"
#include "definitions/codec_ports.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "definitions/network_forms.h"
#include "definitions/volumes/codec_disks.h"
#include "definitions/volumes/codec_external.h"
#include "kit/alloc.h"
#include "kit/json_members.h"

/* ---- reading ---- */

/* Convert options of `docker run`, such as "-v /a:/b", "--net=host" or "--privileged", to
 * key-value parameters. */
static void options_to_parameters(const struct mrt_at *in,
                                  const struct mu_strings *options,
                                  struct mu_pairs *out)
{
    for (size_t i = 0; i < options->count; i++) {
        const char *name = options->v[i] + strspn(options->v[i], "-");
        size_t len = strcspn(name, "=");
        /* This word must be an option: hyphens followed by a name. It cannot be the value
         * of the previous option, because the code below consumes a value together with
         * its option. */
        if (name == options->v[i] || len == 0) {
            char path[MRT_PATH_MAX];
            mrt_path_index(in, "options", i, path);
            mrt_problem_add(in->problems, MRT_MODEL, path,
                            "must be an option of 'docker run'");
            continue;
        }
        /* Without '=', the value is the next word, unless the next word is an option
         * itself. */
        bool has_next = i + 1 < options->count && options->v[i + 1][0] != '-';
        const char *value = name[len] == '=' ? name + len + 1
                            : has_next       ? options->v[++i]
                                             : "";
        char *key = strndup(name, len);
        mu_pairs_add(out, key == NULL ? name : key, value);
        free(key);
    }
}

/* Decode a container in the form that Marathon had in 2014: {"image":
 * "docker:///libmesos/ubuntu", "options": [...]}. */
static void
decode_old_container(struct mrt_net *n, const struct mrt_at *in, const json_t *c)
{
    char *image = NULL;
    if (!mrt_read_word(in, c, "image", &image)) {
        return;
    }
    const char *name = strncmp(image, "docker://", 9) == 0 ? image + 9 : image;
    name += strspn(name, "/"); /* a third slash means that no registry is named */
    n->app->container_type = MU_CONTAINER_DOCKER;
    /* The container form of 2014 has no member for the network. Such apps use the host's
     * network. */
    n->legacy = MU_APP_NET_HOST;
    mu_text_set(&n->app->image, name);
    if (name[0] == '\0') {
        mrt_refuse(n->at, "container/image", "must not be empty");
    }
    free(image);
    struct mu_strings options = {0};
    if (mrt_read_strings(in, c, "options", &options)) {
        options_to_parameters(in, &options, &n->app->parameters);
    }
    mu_strings_release(&options);
}

static void
add_parameter(struct mrt_net *n, const char *path, const char *key, const json_t *value)
{
    const char *text = mrt_plain_text(value);
    if (key == NULL || key[0] == '\0' || text == NULL) {
        mrt_problem_add(n->at->problems, MRT_SHAPE, path, "error.path.missing");
    } else {
        mu_pairs_add(&n->app->parameters, key, text);
    }
}

/* Return true if the object is one parameter, such as {"key": "memory", "value": "1g"}.
 * Such an object cannot be a map from options to values, because `docker run` has no
 * options called "key" or "value". */
static bool is_one_parameter(const json_t *o)
{
    return json_object_size(o) == 2 && json_object_get(o, "key") != NULL &&
           json_object_get(o, "value") != NULL;
}

/* Read parameters from an object, such as {"hostname": "web", "volume": ["/a:/a",
 * "/b:/b"]}. */
static void
parameters_from_object(struct mrt_net *n, const struct mrt_at *in, json_t *options)
{
    const char *key;
    json_t *value;
    json_object_foreach (options, key, value) {
        char path[MRT_PATH_MAX];
        (void)snprintf(path, sizeof(path), "%s/parameters/%s", in->path, key);
        if (!json_is_array(value)) {
            add_parameter(n, path, key, value);
            continue;
        }
        size_t i;
        json_t *e;
        json_array_foreach (value, i, e) {
            add_parameter(n, path, key, e);
        }
    }
}

/* Read `parameters`, a list of options for `docker run`. In place of the list, users also
 * write a single {"key": ..., "value": ...} object, or an object that maps options to
 * values. */
void mrt_parameters_decode(struct mrt_net *n,
                           const struct mrt_at *in,
                           const json_t *docker)
{
    json_t *list = mrt_get(in, docker, "parameters");
    if (json_is_object(list) && !is_one_parameter(list)) {
        parameters_from_object(n, in, list);
        return;
    }
    size_t count = json_is_object(list)
                       ? 1
                       : json_array_size(mrt_read_array(in, docker, "parameters"));
    for (size_t i = 0; i < count; i++) {
        const json_t *e = json_is_object(list) ? list : json_array_get(list, i);
        char path[MRT_PATH_MAX];
        mrt_path_index(in, "parameters", i, path);
        add_parameter(n, path, json_string_value(mrt_get(in, e, "key")),
                      mrt_get(in, e, "value"));
    }
}

static void
decode_docker(struct mrt_net *n, const struct mrt_at *in, const json_t *container)
{
    json_t *docker = mrt_read_object(in, container, "docker");
    if (docker == NULL) {
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path(in, "docker", path);
    const struct mrt_at here = {in->problems, path};
    if (!mrt_read_word(&here, docker, "image", &n->app->image) ||
        n->app->image[0] == '\0') {
        mrt_refuse(n->at, "container/docker/image", "must not be empty");
    }
    (void)mrt_read_bool(&here, docker, "forcePullImage", &n->app->force_pull);
    (void)mrt_read_bool(&here, docker, "privileged", &n->app->privileged);
    mrt_parameters_decode(n, &here, docker);
    mrt_drop(&here, docker, "credential",
             "has no effect. Put the credentials into the agents' --docker_config.");
    bool is_native = n->app->container_type == MU_CONTAINER_MESOS;
    if (is_native && n->app->parameters.count > 0) {
        mrt_refuse(n->at, "container/docker/parameters",
                   "these are options of 'docker run': leave them out, or use the "
                   "container type DOCKER");
    }
    static const char *const networks[] = {"HOST", "BRIDGE", "USER", "NONE", NULL};
    static const uint32_t modes[] = {MU_APP_NET_HOST, MU_APP_NET_BRIDGE,
                                     MU_APP_NET_CONTAINER, MU_APP_NET_NONE};
    int k = mrt_read_enum(&here, docker, "network", networks);
    if (k >= 0) {
        n->legacy = modes[k];
        n->has_docker_network = true;
    }
    json_t *mappings = mrt_read_array(&here, docker, "portMappings");
    bool is_second = json_array_size(n->mappings) > 0; /* container.portMappings is set */
    if (is_second && json_array_size(mappings) > 0 &&
        !json_equal(mappings, n->mappings)) {
        mrt_refuse(n->at, "container",
                   "cannot specify both portMappings and docker.portMappings");
    } else if (mappings != NULL && !is_second) {
        /* Marathon up to 1.4 has the port mappings in `container.docker`. Later versions
         * have them directly in `container`. */
        n->mappings = mappings;
        n->mappings_path = "container/docker/portMappings";
    }
    mrt_pull_config_decode(&here, docker, "", n->app);
}

/* A volume has one source. The first of the list that it names is used. */
static void drop_other_sources(const struct mrt_at *at, const json_t *volume)
{
    static const char *const sources[] = {"persistent", "external", "secret", "hostPath"};
    bool has_source = false;
    for (size_t i = 0; i < sizeof(sources) / sizeof(sources[0]); i++) {
        if (has_source) {
            mrt_drop(at, volume, sources[i],
                     "has no effect, because the volume has another source.");
        }
        has_source = has_source || mrt_get(at, volume, sources[i]) != NULL;
    }
}

/* The letters of mu_app.volume_order, in the order for a definition without it. */
static const char volume_kinds[] = "hpes";

/* There is a limit because the paths of secret volumes are compared with each other. */
enum { SECRET_VOLUMES_MAX = 256 };

static void decode_secret_volume(const struct mrt_at *at,
                                 const json_t *e,
                                 const char *path,
                                 struct mu_app *app)
{
    char *name = NULL;
    if (path == NULL || path[0] == '\0') {
        mrt_problem_add(at->problems, MRT_MODEL, at->path,
                        "containerPath must not be empty");
    } else if (app->secret_volumes.count == SECRET_VOLUMES_MAX) {
        mrt_refuse(at, "secret", "got too many secret volumes, expected 256 or less");
    } else if (mu_pairs_get(&app->secret_volumes, path) != NULL) {
        mrt_refuse(at, "containerPath", "another secret volume has the same path");
    } else if (mrt_read_word(at, e, "secret", &name)) {
        mrt_secret_path_check(at, "containerPath", path);
        mu_pairs_add(&app->secret_volumes, path, name);
    }
    free(name);
}

/* Returns the letter for the kind of the volume. */
static char
decode_volume(struct mrt_net *n, const struct mrt_at *in, size_t i, const json_t *e)
{
    char kind = 'h';
    char here[MRT_PATH_MAX];
    mrt_path_index(in, "volumes", i, here);
    const struct mrt_at at = {in->problems, here};
    char *container_path = NULL, *host_path = NULL;
    /* An absent mode means "RW", as in Docker. */
    static const char *const modes[] = {"RW", "RO", NULL};
    (void)mrt_read_word(&at, e, "containerPath", &container_path);
    (void)mrt_read_word(&at, e, "hostPath", &host_path);
    int mode = mrt_read_enum(&at, e, "mode", modes);
    drop_other_sources(&at, e);
    if (mrt_get(in, e, "persistent") != NULL) {
        if (mode == 1) {
            mrt_problem_add(n->at->problems, MRT_MODEL, here, "mode must be RW");
        }
        mrt_disk_decode(&at, e, container_path, n->app);
        kind = 'p';
    } else if (mrt_get(in, e, "external") != NULL) {
        mrt_external_decode(&at, e, container_path, mode == 1, n->app);
        kind = 'e';
    } else if (mrt_get(in, e, "secret") != NULL) {
        if (mode == 0) {
            mrt_drop(&at, e, "mode",
                     "has no effect, because a secret is always read-only.");
        }
        decode_secret_volume(&at, e, container_path, n->app);
        kind = 's';
    } else if (container_path == NULL || container_path[0] == '\0') {
        mrt_problem_add(n->at->problems, MRT_MODEL, here,
                        "containerPath must not be empty");
    } else if (host_path == NULL || host_path[0] == '\0') {
        mrt_problem_add(n->at->problems, MRT_MODEL, here, "hostPath must not be empty");
    } else {
        (void)mu_volumes_add(&n->app->volumes, container_path, host_path, mode == 1);
    }
    free(container_path);
    free(host_path);
    return kind;
}

void mrt_volumes_decode(struct mrt_net *n,
                        const struct mrt_at *in,
                        const json_t *container)
{
    const json_t *list = mrt_read_array(in, container, "volumes");
    char *order = plug_alloc(json_array_size(list) + 1);
    bool is_sorted = true;
    size_t i;
    json_t *e;
    json_array_foreach (list, i, e) {
        order[i] = decode_volume(n, in, i, e);
        is_sorted = is_sorted && (i == 0 || strchr(volume_kinds, order[i - 1]) <=
                                                strchr(volume_kinds, order[i]));
    }
    order[json_array_size(list)] = '\0';
    /* A stored app without an order must equal the same app when a client sends it back.
     */
    mu_text_set(&n->app->volume_order, is_sorted ? NULL : order);
    free(order);
}

void mrt_container_decode(struct mrt_net *n, const json_t *body)
{
    json_t *c = mrt_read_object(n->at, body, "container");
    if (json_object_size(c) == 0) {
        return; /* {} and null change nothing, as in Marathon */
    }
    struct mu_app *app = n->app;
    char path[MRT_PATH_MAX];
    mrt_path(n->at, "container", path);
    const struct mrt_at in = {n->at->problems, path};
    app->has_container = n->has_container = true;
    /* A container in the body replaces the stored container as a whole, so clear the
     * stored values first. */
    mu_text_set(&app->image, NULL);
    app->force_pull = app->privileged = false;
    mu_pairs_release(&app->parameters);
    mu_volumes_release(&app->volumes);
    mu_app_clear_disks(app);
    mu_external_volumes_release(&app->externals);
    mu_pairs_release(&app->secret_volumes);
    mu_pairs_release(&app->pull_secrets);
    static const char *const types[] = {"DOCKER", "MESOS", NULL};
    int type = mrt_read_enum(&in, c, "type", types);
    app->container_type = type == 1 ? MU_CONTAINER_MESOS : MU_CONTAINER_DOCKER;
    n->mappings = mrt_read_array(&in, c, "portMappings");
    n->mappings_path = "container/portMappings";
    if (mrt_get(n->at, c, "image") != NULL && mrt_get(n->at, c, "docker") == NULL) {
        if (type == 1) {
            mrt_drop(&in, c, "type",
                     "has no effect, because 'container.image' always runs in Docker. "
                     "Use 'container.docker.image'.");
        }
        MRT_ALLOW(&in, c, "options");
        decode_old_container(n, &in, c);
    } else {
        decode_docker(n, &in, c);
        mrt_drop(&in, c, "image", "has no effect beside 'container.docker'.");
        mrt_drop(&in, c, "options",
                 "has no effect without 'container.image'. Use "
                 "'container.docker.parameters'.");
    }
    mrt_drop_restriction(&in, c, "appc",
                         "cannot be enforced, because Muster runs only Docker and OCI "
                         "images. Use 'container.docker.image'.");
    if (app->container_type == MU_CONTAINER_MESOS) {
        mrt_linux_decode(&in, c, NULL, app);
    } else if (json_object_size(mrt_read_object(&in, c, "linuxInfo")) > 0) {
        mrt_refuse(&in, "linuxInfo", "is only for containers of the type MESOS");
    }
    mrt_volumes_decode(n, &in, c);
    if (app->container_type == MU_CONTAINER_DOCKER && app->image == NULL &&
        !app->holds_only) {
        mrt_refuse(n->at, "container/docker/image", "must not be empty");
    }
}

/* ---- writing ---- */

void mrt_parameters_write(struct mu_jw *w, const struct mu_app *app)
{
    plug_kv_array(w, "parameters");
    for (size_t i = 0; i < app->parameters.count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "key", app->parameters.v[i].key);
        mu_jw_kv_string(w, "value", app->parameters.v[i].value);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void docker_write(struct mu_jw *w, const struct mu_app *app)
{
    plug_kv_object(w, "docker");
    mu_jw_kv_bool(w, "forcePullImage", app->force_pull);
    mu_jw_kv_string(w, "image", app->image);
    mrt_parameters_write(w, app);
    mu_jw_kv_bool(w, "privileged", app->privileged);
    mrt_pull_config_write(w, "", app);
    mu_jw_object_end(w);
}

/* Write the i-th volume of this kind. Returns false if there is none. */
static bool volume_write(struct mu_jw *w, const struct mu_app *app, char kind, size_t i)
{
    size_t count = kind == 'h'   ? app->volumes.count
                   : kind == 'p' ? app->disk_count
                   : kind == 'e' ? app->externals.count
                                 : app->secret_volumes.count;
    if (i >= count) {
        return false;
    }
    mu_jw_object_begin(w);
    if (kind == 'h') {
        mu_jw_kv_string(w, "containerPath", app->volumes.v[i].container_path);
        mu_jw_kv_string(w, "hostPath", app->volumes.v[i].host_path);
        mu_jw_kv_string(w, "mode", app->volumes.v[i].read_only ? "RO" : "RW");
    } else if (kind == 'p') {
        mu_jw_kv_string(w, "containerPath", app->disks[i].container_path);
        mu_jw_kv_string(w, "mode", "RW");
        mrt_disk_write(w, &app->disks[i]);
    } else if (kind == 'e') {
        mrt_external_write(w, &app->externals.v[i]);
    } else {
        mu_jw_kv_string(w, "containerPath", app->secret_volumes.v[i].key);
        mu_jw_kv_string(w, "secret", app->secret_volumes.v[i].value);
    }
    mu_jw_object_end(w);
    return true;
}

void mrt_volumes_write(struct mu_jw *w, const struct mu_app *app)
{
    size_t written[sizeof(volume_kinds)] = {0};
    plug_kv_array(w, "volumes");
    for (const char *at = app->volume_order; at != NULL && *at != '\0'; at++) {
        const char *kind = strchr(volume_kinds, *at);
        if (kind != NULL) {
            (void)volume_write(w, app, *kind, written[kind - volume_kinds]++);
        }
    }
    /* Another plugin may have added volumes that the order does not name. */
    for (size_t k = 0; volume_kinds[k] != '\0'; k++) {
        while (volume_write(w, app, volume_kinds[k], written[k])) {
            written[k]++;
        }
    }
    mu_jw_array_end(w);
}

void mrt_container_write(struct mu_jw *w, const struct mu_app *app)
{
    if (!app->has_container) {
        return;
    }
    plug_kv_object(w, "container");
    mu_jw_kv_string(w, "type",
                    app->container_type == MU_CONTAINER_MESOS ? "MESOS" : "DOCKER");
    /* A container of the type MESOS may have no image. */
    if (app->image != NULL) {
        docker_write(w, app);
    }
    if (app->container_type == MU_CONTAINER_MESOS) {
        mrt_linux_write(w, NULL, app);
    }
    mrt_volumes_write(w, app);
    /* An app in the host's network has port definitions instead of port mappings. */
    if (app->network_mode != MU_APP_NET_HOST) {
        mrt_mappings_write(w, app);
    }
    mu_jw_object_end(w);
}
