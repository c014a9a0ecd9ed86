/* The environment variables that Marathon gives its tasks, in the same order and form.
 * Resources are written with at least one decimal ("128.0"), but GPUs as an integer.
 */
#include "launch/env.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/network.h>
#include <muster/time.h>

#include "apps/compose_service.h"
#include "base/alloc.h"
#include "base/decimal.h"
#include "domain/texts.h"

/* Labels whose key has this many bytes or more are left out, so that the name of a
 * label's variable stays below 512 bytes. */
#define LABEL_KEY_MAX 493u
#define VALUE_MAX 512u
#define LABEL_NAMES_MAX (1024u * 1024)
#define GENERATED_PORT_FIRST 1025u
/* env_move() compares the name of each port with all variables. */
#define MOVED_PORTS_MAX 16u

static void set_number(struct mu_pairs *env, const char *key, uint64_t n)
{
    char text[MU_DECIMAL_TEXT];
    (void)mu_u64_format(n, text);
    mu_pairs_add(env, key, text);
}

static char *upper(const char *s)
{
    char *out = mu_xstrdup(s);
    for (char *c = out; *c != '\0'; c++) {
        *c = (char)toupper((unsigned char)*c);
    }
    return out;
}

static void set_named(struct mu_pairs *env, const char *name, uint16_t port)
{
    mu_auto_free char *up = upper(name);
    mu_auto_free char *key = mu_xasprintf("PORT_%s", up);
    set_number(env, key, port);
}

void env_add_ports(struct mu_pairs *env,
                   const uint16_t *requested,
                   const uint16_t *effective,
                   const char *const *names,
                   size_t count)
{
    if (count == 0) {
        return;
    }
    struct mu_buf list;
    /* Each port has at most five digits and a comma. */
    mu_buf_init(&list, count * 6 + 1);
    for (size_t i = 0; i < count; i++) {
        char key[8 + MU_DECIMAL_TEXT] = "PORT";
        (void)mu_u64_format(i, key + 4);
        set_number(env, key, effective[i]);
        /* If the app requests no port number, the variable is named after the chosen
         * port. */
        key[4] = '_';
        (void)mu_u64_format(requested[i] != 0 ? requested[i] : effective[i], key + 5);
        set_number(env, key, effective[i]);
        (void)mu_buf_puts(&list, i == 0 ? "" : ",");
        (void)mu_buf_puts(&list, env->v[env->count - 1].value);
        if (names[i] != NULL) {
            set_named(env, names[i], effective[i]);
        }
    }
    set_number(env, "PORT", effective[0]);
    mu_pairs_add(env, "PORTS", mu_buf_str(&list));
    mu_buf_release(&list);
}

uint16_t task_effective_port(const struct task_place *place, size_t i)
{
    if (place->host_ports[i] != 0) {
        return place->host_ports[i];
    }
    const struct mu_app *app = place->app;
    uint16_t inside =
        app->network_mode == MU_APP_NET_HOST ? 0 : app->mappings[i].container_port;
    return inside != 0 ? inside : (uint16_t)(GENERATED_PORT_FIRST + i);
}

static void add_port_variables(const struct task_place *place, struct mu_pairs *env)
{
    const struct mu_app *app = place->app;
    bool host_net = app->network_mode == MU_APP_NET_HOST;
    size_t count = place->port_count;
    uint16_t *requested = mu_xcalloc(count, sizeof(*requested));
    uint16_t *effective = mu_xcalloc(count, sizeof(*effective));
    const char **names = mu_xcalloc(count, sizeof(*names));
    for (size_t i = 0; i < count; i++) {
        /* With the host's network, an app requests host ports. Otherwise it requests
         * ports in its container. */
        requested[i] = host_net ? app->ports[i].port : app->mappings[i].container_port;
        effective[i] = task_effective_port(place, i);
        names[i] = host_net ? app->ports[i].name : app->mappings[i].name;
    }
    env_add_ports(env, requested, effective, names, count);
    free(requested);
    free(effective);
    free(names);
}

static void set_milli(struct mu_pairs *env, const char *key, int64_t milli)
{
    char text[32];
    (void)snprintf(text, sizeof(text), "%" PRId64 ".%03d", milli / 1000,
                   (int)(milli % 1000));
    size_t len = strlen(text);
    while (text[len - 1] == '0' && text[len - 2] != '.') {
        text[--len] = '\0';
    }
    mu_pairs_add(env, key, text);
}

/* The label as part of a variable's name: in upper case, with one '_' for each run of
 * characters that are not letters, digits or '_'. */
static char *label_variable(const char *label)
{
    char *out = mu_xstrdup(label);
    size_t len = 0;
    for (const char *c = label; *c != '\0'; c++) {
        bool word = isalnum((unsigned char)*c) || *c == '_';
        if (word) {
            out[len++] = (char)toupper((unsigned char)*c);
        } else if (c == label || isalnum((unsigned char)c[-1]) || c[-1] == '_') {
            out[len++] = '_';
        }
    }
    out[len] = '\0';
    return out;
}

static void add_labels(const struct mu_pairs *labels, struct mu_pairs *env)
{
    MU_AUTO_BUF(names, LABEL_NAMES_MAX);
    for (size_t i = 0; i < labels->count; i++) {
        const struct mu_pair *l = &labels->v[i];
        /* Like Marathon, leave out labels with a long name or value. */
        if (strlen(l->key) >= LABEL_KEY_MAX || strlen(l->value) >= VALUE_MAX) {
            continue;
        }
        mu_auto_free char *name = label_variable(l->key);
        mu_auto_free char *key = mu_xasprintf("MARATHON_APP_LABEL_%s", name);
        mu_pairs_add(env, key, l->value);
        (void)mu_buf_printf(&names, names.len == 0 ? "%s" : " %s", name);
    }
    mu_pairs_add(env, "MARATHON_APP_LABELS", mu_buf_str(&names));
}

static void add_all(struct mu_pairs *out, const struct mu_pairs *more)
{
    for (size_t i = 0; i < more->count; i++) {
        mu_pairs_add(out, more->v[i].key, more->v[i].value);
    }
}

static void add_place_variables(const struct task_place *place, struct mu_pairs *out)
{
    /* Many programs listen on $HOST and $PORT if they are set. In a bridge network, that
     * is not where the container's port leads. */
    if (!plug_omits_port_variables(place->app)) {
        mu_pairs_add(out, "HOST", place->host);
        add_port_variables(place, out);
    }
}

static void add_instance_number(const struct task_place *place, struct mu_pairs *out)
{
    if (place->has_number) {
        set_number(out, MU_LABEL_NUMBER, place->number);
    }
}

void env_build(const struct task_place *place, struct mu_pairs *out)
{
    const struct mu_app *app = place->app;
    char version[MU_TIME_TEXT];
    mu_time_format(app->version_ms, version);
    mu_pairs_add(out, "MESOS_TASK_ID", place->task_id.s);
    mu_pairs_add(out, "MARATHON_APP_ID", app->id);
    mu_pairs_add(out, "MARATHON_APP_VERSION", version);
    if (app->container_type == MU_CONTAINER_DOCKER && app->image != NULL) {
        mu_pairs_add(out, "MARATHON_APP_DOCKER_IMAGE", app->image);
    }
    set_milli(out, "MARATHON_APP_RESOURCE_CPUS", app->cpus_milli);
    set_milli(out, "MARATHON_APP_RESOURCE_MEM", app->mem_milli);
    set_milli(out, "MARATHON_APP_RESOURCE_DISK", app->disk_milli);
    set_number(out, "MARATHON_APP_RESOURCE_GPUS", app->gpus);
    mu_pairs_add(out, "MARATHON_APP_ENFORCE_GROUP_ROLE",
                 place->enforces_role ? "TRUE" : "FALSE");
    add_labels(&app->labels, out);
    add_instance_number(place, out);
    add_place_variables(place, out);
    /* The last variable of a name wins, so the app's own variables come last. */
    add_all(out, &app->env);
    texts_pairs_merge(out);
}

static size_t count_name(const struct mu_pairs *env, const char *name)
{
    size_t count = 0;
    for (size_t i = 0; i < env->count; i++) {
        count += env->v[i].key[0] == name[0] && strcmp(env->v[i].key, name) == 0;
    }
    return count;
}

bool env_move(const struct task_place *place, struct mu_pairs *env, struct mu_pairs *own)
{
    if (place->port_count > MOVED_PORTS_MAX) {
        return false;
    }
    add_place_variables(place, own);
    size_t behind = own->count + place->app->env.count;
    /* If env_build() has merged one of the last variables with another, HOST is nearer to
     * the end. Then a value of the app may have replaced a value of the place. */
    if (own->count == 0 || behind >= env->count ||
        strcmp(env->v[env->count - behind].key, own->v[0].key) != 0) {
        return false;
    }
    struct mu_pair *v = env->v + env->count - behind;
    for (size_t i = 0; i < own->count; i++) {
        v[i].value = own->v[i].value;
        if (strcmp(v[i].key, own->v[i].key) != 0) {
            v[i].key = own->v[i].key;
            if (count_name(env, v[i].key) > 1) {
                return false;
            }
        }
    }
    mu_pairs_add(own, "", place->task_id.s);
    env->v[0].value = own->v[own->count - 1].value; /* MESOS_TASK_ID */
    return true;
}

/* ---- containers of pods ---- */

/* Each container gets variables for the endpoints of all containers, because the
 * containers of a pod share one address. */
static void add_endpoints(const struct task_place *place, struct mu_pairs *env)
{
    const struct mu_app *app = place->app;
    bool host_net = app->network_mode == MU_APP_NET_HOST;
    for (size_t i = 0; i < place->port_count; i++) {
        const char *name = host_net ? app->ports[i].name : app->mappings[i].name;
        uint16_t inside = host_net ? 0 : app->mappings[i].container_port;
        if (name == NULL) {
            continue;
        }
        mu_auto_free char *word = label_variable(name);
        mu_auto_free char *endpoint = mu_xasprintf("ENDPOINT_%s", word);
        mu_auto_free char *host = mu_xasprintf("EP_HOST_%s", word);
        /* ENDPOINT_<NAME> is the port that the program listens on. */
        set_number(env, endpoint, inside != 0 ? inside : place->host_ports[i]);
        if (place->host_ports[i] != 0) {
            set_number(env, host, place->host_ports[i]);
        }
    }
}

void env_build_container(const struct task_place *place,
                         const struct mu_pod_container *c,
                         const struct mu_task_id *id,
                         const struct mu_pairs *labels,
                         struct mu_pairs *out)
{
    char version[MU_TIME_TEXT];
    mu_time_format(place->app->version_ms, version);
    /* In pods, Marathon's variables replace the user's variables of the same name. In
     * apps, it is the other way round. */
    add_all(out, &place->app->env);
    add_all(out, &c->command.env);
    mu_pairs_add(out, "HOST", place->host);
    mu_pairs_add(out, "MESOS_TASK_ID", id->s);
    mu_pairs_add(out, "MESOS_EXECUTOR_ID", place->task_id.s);
    mu_pairs_add(out, "MARATHON_APP_ID", place->app->id);
    mu_pairs_add(out, "MARATHON_APP_VERSION", version);
    mu_pairs_add(out, "MARATHON_CONTAINER_ID", c->name);
    set_milli(out, "MARATHON_CONTAINER_RESOURCE_CPUS", c->cpus_milli);
    set_milli(out, "MARATHON_CONTAINER_RESOURCE_MEM", c->mem_milli);
    set_milli(out, "MARATHON_CONTAINER_RESOURCE_DISK", c->disk_milli);
    set_number(out, "MARATHON_CONTAINER_RESOURCE_GPUS", c->gpus);
    add_labels(labels, out);
    add_endpoints(place, out);
    add_instance_number(place, out);
    texts_pairs_merge(out);
}
