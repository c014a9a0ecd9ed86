/* See codec_warnings.h. */
#include "definitions/codec_warnings.h"

#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "apps/app_confinement.h"
#include "apps/app_executor.h"
#include "apps/app_network.h"
#include "apps/backups/gaps.h"
#include "containers/docker_options.h"

/* Marathon writes this delay into every health check, so it says nothing about what the
 * user wants. */
enum { DEFAULT_DELAY_MS = 15000 };

struct sink {
    mrt_warning_cb cb;
    void *arg;
    char prefix[48]; /* of the members that are being looked at: "containers[0]." */
};

static void warn_if(const struct sink *s, bool applies, const char *key, const char *why)
{
    if (applies) {
        char member[160];
        (void)snprintf(member, sizeof(member), "%s%.100s", s->prefix, key);
        s->cb(s->arg, &(struct mrt_warning){.member = member, .why = why});
    }
}

static struct sink inside(const struct sink *s, const char *list, size_t index)
{
    struct sink in = *s;
    (void)snprintf(in.prefix, sizeof(in.prefix), "%s[%zu].", list, index);
    return in;
}

/* The members that Muster only stores (codec_kept.h). */
static void warn_of_kept(const struct sink *s, const char *extra_json, bool has_executor)
{
    static const struct {
        const char *key, *why;
    } known[] = {
        {"tty", "has no effect, because tasks get no terminal. 'muster task exec' opens "
                "one in a running task."},
        {"executorResources", "has no effect, because the app has no custom 'executor'."},
        {"legacySharedCgroups", "has no effect, because each container has its own "
                                "limits. Give each the resources that it needs."},
    };
    json_t *kept = extra_json == NULL ? NULL : json_loads(extra_json, 0, NULL);
    const char *key;
    json_t *value;
    json_object_foreach (kept, key, value) {
        /* A newer master may have stored members that this one does not know. */
        const char *why = "has no effect in this version of Muster.";
        for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
            why = strcmp(known[i].key, key) == 0 ? known[i].why : why;
        }
        bool is_used = has_executor && strcmp(key, "executorResources") == 0;
        warn_if(s, !is_used && !json_is_false(value), key, why);
    }
    json_decref(kept);
}

static void
warn_of_uris(const struct sink *s, const char *list, const struct mu_uris *uris)
{
    for (size_t i = 0; i < uris->count; i++) {
        const char *uri = uris->v[i].uri;
        if (uri[0] != '/' && strncmp(uri, "http://", 7) != 0 &&
            strncmp(uri, "https://", 8) != 0 && strncmp(uri, "file://", 7) != 0) {
            char key[48];
            (void)snprintf(key, sizeof(key), "%s[%zu].uri", list, i);
            warn_if(s, true, key,
                    "cannot be fetched, so every task will fail. Use http://, https://, "
                    "file:// or an absolute path.");
        }
    }
}

static void warn_of_gpus(const struct sink *s, const char *key, uint32_t gpus)
{
    warn_if(s, gpus > 0, key,
            "only reserves GPUs. Muster gives the task no devices of its own, and keeps "
            "no other task away from them.");
}

/* Numbers, and names that only the image knows, take effect in a Docker container. */
static void warn_of_docker_user(const struct sink *s, const struct mu_app *app)
{
    bool has_parameter = false;
    for (size_t i = 0; i < app->parameters.count; i++) {
        has_parameter |= plug_option_is_in(" user u ", app->parameters.v[i].key);
    }
    warn_if(s, has_parameter, "user",
            "only decides who fetches the files, because the Docker parameter 'user' "
            "decides who runs the container.");
    bool is_name = app->user[strspn(app->user, "0123456789")] != '\0' &&
                   strchr(app->user, ':') == NULL;
    warn_if(s, is_name && !has_parameter, "user",
            "does not apply inside a Docker container if the host knows this name, as in "
            "Marathon. Write numbers such as 1000:1000, or set the Docker parameter "
            "'user'.");
}

static void warn_of_container(const struct sink *s, const struct mu_app *app)
{
    bool is_docker = app->has_container && app->container_type == MU_CONTAINER_DOCKER;
    warn_if(s, app->privileged && !is_docker, "container.docker.privileged",
            "only uncovers /proc and /sys in a container of the type MESOS. Ask for "
            "capabilities in 'linuxInfo', or use the type DOCKER.");
    if (is_docker && app->user != NULL && app->user[0] != '\0') {
        warn_of_docker_user(s, app);
    }
    for (size_t i = 0; is_docker && i < app->parameters.count; i++) {
        const char *key = app->parameters.v[i].key;
        const char *why = plug_option_warning(key);
        struct sink in = {s->cb, s->arg, "container.docker.parameters."};
        warn_if(&in, why != NULL, key, why);
    }
}

static void warn_of_mappings(const struct sink *s, const struct mu_app *app)
{
    for (size_t i = 0; i < app->mapping_count; i++) {
        const struct mu_strings *names = &app->mappings[i].network_names;
        if (names->count > 0) {
            struct sink in = inside(s, "container.portMappings", i);
            warn_if(
                &in, !mu_strings_equal(names, &app->network_names), "networkNames",
                "has no effect, because the port is mapped in the app's own network.");
        }
    }
}

static void warn_of_checks(const struct sink *s, const struct mu_checks *checks)
{
    for (size_t i = 0; i < checks->count; i++) {
        const struct mu_check *c = &checks->v[i];
        if (c->purpose == MU_CHECK_HEALTH && c->protocol != MU_CHECK_COMMAND &&
            !c->is_inside) {
            struct sink in = inside(s, "healthChecks", i);
            warn_if(&in, c->delay_ms != DEFAULT_DELAY_MS && c->delay_ms != 0,
                    "delaySeconds",
                    "has no effect with the protocols HTTP, HTTPS and TCP. Use "
                    "'gracePeriodSeconds', or a protocol that begins with MESOS_.");
        }
    }
}

static void warn_of_labels(const struct sink *s, const struct mu_pairs *labels)
{
    for (size_t i = 0; i < labels->count; i++) {
        if (plug_is_network_label(labels->v[i].key)) {
            char key[48];
            (void)snprintf(key, sizeof(key), "labels.%s", labels->v[i].key);
            warn_if(s, true, key,
                    "does not reach the tasks, because only Muster sets it.");
        }
    }
}

/* Only the lender's definition tells whether a borrowed volume is saved. */
static void warn_of_gap(void *arg, const struct plug_gap *gap)
{
    const struct sink *s = arg;
    char member[320];
    (void)snprintf(member, sizeof(member), "%s[%.255s]", gap->list, gap->path);
    if (gap->kind != PLUG_GAP_BORROWED) {
        s->cb(s->arg, &(struct mrt_warning){.member = member, .why = gap->why});
    }
}

static void warn_of_backup(struct sink s, const struct mu_app *app)
{
    if (app->backup_json != NULL) {
        json_auto_t *backup = json_loads(app->backup_json, 0, NULL);
        const char *dump = json_string_value(json_object_get(backup, "path"));
        plug_gaps_each(app, dump != NULL ? dump : "", warn_of_gap, &s);
    }
}

void mrt_warnings(const struct mu_app *app, mrt_warning_cb cb, void *arg)
{
    const struct sink s = {.cb = cb, .arg = arg};
    warn_of_kept(&s, app->extra_json, plug_app_has_executor(app));
    warn_if(
        &s, app->may_run_unconfined && !plug_app_needs_confinement(app),
        "container.linuxInfo",
        "is not enforced on agents that cannot do that, because an older version has "
        "stored this definition. Change the definition to have it enforced everywhere.");
    warn_of_labels(&s, &app->labels);
    if (app->pod == NULL) {
        warn_of_gpus(&s, "gpus", app->gpus);
        warn_of_uris(&s, "fetch", &app->fetch);
        warn_of_container(&s, app);
        warn_of_backup(s, app);
        warn_of_mappings(&s, app);
        warn_of_checks(&s, &app->checks);
        return;
    }
    for (size_t i = 0; i < app->pod->container_count; i++) {
        const struct mu_pod_container *c = &app->pod->containers[i];
        const struct sink in = inside(&s, "containers", i);
        warn_of_kept(&in, c->extra_json, false);
        warn_of_labels(&in, &c->labels);
        warn_of_gpus(&in, "resources.gpus", c->gpus);
        warn_of_uris(&in, "artifacts", &c->command.uris);
    }
}
