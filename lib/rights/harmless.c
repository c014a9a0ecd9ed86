/* See harmless.h. */
#include "rights/harmless.h"

#include "apps/app_executor.h"
#include "apps/app_network.h"
#include "apps/local_volume.h"
#include "containers/images/pushed.h"
#include "containers/linux_info.h"
#include "kit/alloc.h"
#include "kit/files.h"

#define DIGITS "0123456789"

/* `name` says which entry of the member is meant, and may be NULL. */
static bool
has_harm(struct mu_buf *out, const char *member, const char *name, const char *advice)
{
    if (out != NULL) {
        (void)mu_buf_printf(out, "has %s", member);
        /* A text that is cut could end inside a character. */
        if (name != NULL && strlen(name) <= 200) {
            (void)mu_buf_printf(out, " '%s'", name);
        }
        (void)mu_buf_printf(out, ". %s", advice);
    }
    return false;
}

static bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* ---- images and users ---- */

/* An engine finds an image by the first digits of its id. The agents serve the pushed
 * images under each name of their loopback address. */
bool plug_image_is_disguised(const char *name)
{
    const char *id = strstr(name, "sha256:");
    if ((id != NULL && (id == name || id[-1] == '/')) ||
        strspn(name, DIGITS "abcdef") >= 64) {
        return true;
    }
    for (const char *at = name; (at = strchr(at, ':')) != NULL;) {
        at++;
        if (plug_scan_u64(&at) == PLUG_PUSHED_PORT && *at == '/') {
            return !plug_image_is_pushed(name);
        }
    }
    return false;
}

/* A native task shares the key rings and the System V IPC of the host's user with its id.
 * Distributions give their accounts lower ids than these. */
static bool is_spare_user(const char *user)
{
    if (user == NULL || strcmp(user, "nobody") == 0 || strcmp(user, "nobody:") == 0) {
        return user != NULL;
    }
    do {
        size_t len = strspn(user, DIGITS);
        if (user[0] == '0' || len < 5 || len > 9 || len != strcspn(user, ":")) {
            return false;
        }
        user += len + (user[len] == ':');
    } while (user[0] != '\0');
    return true;
}

static bool judge_program(const char *image,
                          uint32_t type,
                          const char *user,
                          const struct mu_uris *fetch,
                          struct mu_buf *out)
{
    if (image == NULL || image[0] == '\0') {
        return has_harm(out, "no 'image', so it sees the host's files", NULL,
                        "Give it an image. A job may have 'like' instead.");
    }
    if (plug_image_is_disguised(image)) {
        return has_harm(out, "the 'image'", image,
                        "Name it by its registry, or as 'muster image push' prints it.");
    }
    if (type != MU_CONTAINER_DOCKER && !is_spare_user(user)) {
        return has_harm(out, "a native container whose 'user' may be one of the host",
                        NULL,
                        "Set 'user' to \"nobody\" or to numbers from 10000, such as "
                        "\"10001:10001\", or use Docker.");
    }
    return fetch->count == 0 ||
           has_harm(out, "'fetch' or 'artifacts', which the host itself reads", NULL,
                    "Put the files into the image or into 'files'.");
}

/* ---- labels and variables ---- */

static bool is_plain_label(const char *key)
{
    /* The other labels of marathon-lb are pieces of HAProxy's configuration. */
    if (has_prefix(key, "HAPROXY_")) {
        key += strlen("HAPROXY_");
        return plug_option_is_in(
            " GROUP ENABLED VHOST PATH PORT MODE STICKY REDIRECT_TO_HTTPS ",
            key + strspn(key, DIGITS "_"));
    }
    if (has_prefix(key, "MUSTER_")) {
        /* A job has PLUG_LABEL_FILLS in place of `fillVolumes`. */
        return has_prefix(key, "MUSTER_COMPOSE_") || strcmp(key, PLUG_LABEL_FILLS) == 0 ||
               has_prefix(key, "MUSTER_PUBLISHES_") ||
               strcmp(key, "MUSTER_PORT_VARIABLES") == 0;
    }
    /* A router can name any service of Traefik, and a middleware any address. */
    return strncasecmp(key, "traefik.", 8) != 0 && !has_prefix(key, "muster.");
}

static bool judge_labels(const struct mu_pairs *labels, struct mu_buf *out)
{
    for (size_t i = 0; i < labels->count; i++) {
        if (!is_plain_label(labels->v[i].key)) {
            return has_harm(out, "the label", labels->v[i].key,
                            "Leave it out. 'expose' publishes a port.");
        }
    }
    return true;
}

/* The program of an external containerizer gets some of Mesos' variables as its own.
 * Marathon's tell whose orphan a task is. */
static bool judge_variables(const struct mu_pairs *env, struct mu_buf *out)
{
    for (size_t i = 0; i < env->count; i++) {
        const char *name = env->v[i].key;
        if (has_prefix(name, "MESOS_") || has_prefix(name, "MARATHON_APP_")) {
            return has_harm(out, "Muster's own variable", name, "Choose another name.");
        }
    }
    return true;
}

/* ---- Docker's parameters, and linuxInfo ---- */

/* Compose writes this for a volume without a name, which ends with its container. */
static bool is_unnamed_volume(const char *mount)
{
    static const char start[] = "type=volume,target=";
    if (!has_prefix(mount, start)) {
        return false;
    }
    mount += strlen(start);
    mount += strcspn(mount, ",\"\r\n");
    return mount[0] == '\0' ||
           plug_option_is_in(" ,readonly ,volume-nocopy ,readonly,volume-nocopy ", mount);
}

static bool is_plain_parameter(const char *key, const char *value)
{
    static const char with_any_value[] =
        " env e user u group-add workdir w hostname h domainname entrypoint tty t init"
        " stop-signal stop-timeout read-only shm-size expose add-host dns dns-search"
        " dns-opt dns-option cap-drop pids-limit memory-swap memory-swappiness health-cmd"
        " health-interval health-timeout health-start-period health-retries"
        " open-stdin hook hook-arg hook-env hook-user hook-workdir hook-kill-after"
        " join-network share-network unset-env"
        " no-healthcheck " PLUG_BOUNDING_CAPABILITIES
        " " PLUG_SHM_SIZE PLUG_OPTIONS_IGNORED;
    static const struct {
        const char *key, *values, *end; /* the value counts up to `end` */
    } limited[] = {
        /* An engine gives these by default, so they only undo a cap-drop. */
        {" cap-add ",
         " CHOWN DAC_OVERRIDE FOWNER FSETID KILL NET_BIND_SERVICE SETGID SETUID ", ""},
        {" security-opt ",
         " no-new-privileges no-new-privileges:true no-new-privileges=true ", ""},
        /* A Compose service has the weight of 0.1 CPUs, but reserves less. It has
         * Docker's default if an administrator gives another service 'cpu_shares'. */
        {" cpu-shares ", " 102 1024 ", ""},
        {" log-driver ", " json-file local ", ""},
        {" log-opt ", " max-size max-file compress ", "="},
        {" ulimit ", " nofile nproc stack ", "="},
        {" " PLUG_IPC_MODE " ", " " PLUG_IPC_PRIVATE " ", ""},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(limited); i++) {
        if (plug_option_is_in(limited[i].key, key)) {
            mu_auto_free char *word = plug_copy(value, strcspn(value, limited[i].end));
            return plug_option_is_in(limited[i].values, word);
        }
    }
    if (plug_option_is_in(" tmpfs ", key)) {
        const char *options = value + strcspn(value, ":");
        return strstr(options, "bind") == NULL && strstr(options, "shared") == NULL &&
               strstr(options, "remount") == NULL;
    }
    return plug_option_is_in(" label l ", key) ? is_plain_label(value)
           : plug_option_is_in(" mount ", key) ? is_unnamed_volume(value)
                                               : plug_option_is_in(with_any_value, key);
}

static bool judge_parameters(const struct mu_app *app, struct mu_buf *out)
{
    for (size_t i = 0; i < app->parameters.count; i++) {
        const struct mu_pair *p = &app->parameters.v[i];
        const char *slash = app->pod != NULL ? strchr(p->key, '/') : NULL;
        const char *key = slash != NULL ? slash + 1 : p->key;
        if (!is_plain_parameter(key, p->value != NULL ? p->value : "")) {
            return has_harm(
                out,
                strchr(key, '_') != NULL ? "'linuxInfo' with" : "the Docker parameter",
                key,
                "Leave it out. The manual's page on security lists what is allowed.");
        }
    }
    return !app->privileged || has_harm(out, "'privileged'", NULL, "Leave it out.");
}

/* ---- volumes ---- */

/* A path inside a volume is no plain name: another task could replace a folder with a
 * link, between the agent's check and the mount. "NAME/." is the whole volume, as Compose
 * mounts a folder. */
static bool judge_source(const char *member, const char *path, struct mu_buf *out)
{
    size_t len = path != NULL ? strcspn(path, "/") : 0;
    return (len > 0 && strspn(path, ".") < len &&
            (path[len] == '\0' || strcmp(path + len, "/.") == 0)) ||
           has_harm(out, member, path,
                    "Mount a whole persistent volume by its name, or use 'files'.");
}

static bool judge_volumes(const struct mu_app *app, struct mu_buf *out)
{
    bool ok = app->externals.count == 0 ||
              has_harm(out, "an 'external' volume", NULL, "Use a 'persistent' one.");
    for (size_t i = 0; ok && i < app->volumes.count; i++) {
        ok = judge_source("the 'hostPath'", app->volumes.v[i].host_path, out);
    }
    for (size_t i = 0; ok && app->pod != NULL && i < app->pod->volume_count; i++) {
        const char *path = app->pod->volumes[i].host_path;
        ok = path == NULL || judge_source("a volume with the 'host'", path, out);
    }
    return ok;
}

/* ---- networks ---- */

static bool judge_network(const struct mu_app *app, struct mu_buf *out)
{
    static const char advice[] =
        "Set 'networks' to [{\"mode\": \"container\", \"name\": \"" MU_PRIVATE_NETWORK
        "\"}], or to the mode container/bridge.";
    if (app->network_mode == MU_APP_NET_CONTAINER) {
        return (app->network_names.count == 1 && plug_names_private_network(app)) ||
               has_harm(out, "a network that others may use", NULL, advice);
    }
    if (app->network_mode != MU_APP_NET_BRIDGE && app->network_mode != MU_APP_NET_NONE) {
        return has_harm(out, "the host's network", NULL, advice);
    }
    for (size_t i = 0; i < app->checks.count; i++) {
        const struct mu_check *c = &app->checks.v[i];
        if (c->protocol != MU_CHECK_COMMAND && c->has_port && !c->is_inside) {
            return has_harm(out, "a check with a 'port' of the host", NULL,
                            "Use 'portIndex'.");
        }
    }
    return true;
}

/* ---- the whole ---- */

bool plug_is_harmless(const struct mu_app *app, struct mu_buf *out)
{
    if (plug_app_has_executor(app)) {
        return has_harm(out, "an 'executor'", NULL, "Leave it out.");
    }
    for (size_t i = 0; i < app->field_count; i++) {
        if ((app->fields[i].traits & MU_FIELD_HARMLESS) == 0) {
            return has_harm(out, "the member", app->fields[i].name, "Leave it out.");
        }
    }
    bool ok = judge_parameters(app, out) && judge_volumes(app, out) &&
              judge_labels(&app->labels, out) && judge_variables(&app->env, out) &&
              judge_variables(&app->secret_env, out);
    /* A holder has no task. But the check of a backup would run like one that borrows. */
    if (!ok || (app->holds_only && app->borrows.count == 0)) {
        return ok;
    }
    ok =
        app->pod != NULL || judge_program(plug_image_at(app, 0).name, app->container_type,
                                          app->user, &app->fetch, out);
    for (size_t i = 0; ok && app->pod != NULL && i < app->pod->container_count; i++) {
        const struct mu_pod_container *c = &app->pod->containers[i];
        ok = judge_program(c->image, MU_CONTAINER_MESOS,
                           c->command.user != NULL ? c->command.user : app->user,
                           &c->command.uris, out) &&
             judge_labels(&c->labels, out) && judge_variables(&c->command.env, out) &&
             judge_variables(&c->secret_env, out);
    }
    return ok && judge_network(app, out);
}

/* This follows plugins/framework/jobs/like.c. All else that a run takes from a harmless
 * app is harmless. */
bool plug_is_harmless_like(const struct mu_app *task,
                           const struct mu_app *like,
                           struct mu_buf *out)
{
    char image[] = "image", user[] = "nobody";
    struct mu_app run = *task; /* borrows all members */
    if (run.image == NULL) {
        run.has_container = true;
        run.image = like != NULL ? like->image : image;
        run.container_type = like != NULL ? like->container_type : MU_CONTAINER_DOCKER;
    }
    if (run.user == NULL) {
        run.user = like != NULL ? like->user : user;
    }
    if (run.network_mode == MU_APP_NET_HOST && (like == NULL || like->is_private)) {
        run.network_mode = MU_APP_NET_NONE;
    }
    return plug_is_harmless(&run, out);
}

bool plug_run_is_harmless(const struct mu_task_info *t)
{
    const struct mu_container_info *c = &t->container;
    bool has_own_network = c->network == MU_NETWORK_BRIDGE ||
                           c->network == MU_NETWORK_NONE ||
                           mu_pairs_get(&t->labels, MU_LABEL_MEMBER) != NULL;
    const struct mu_app run = {.has_container = true,
                               .container_type = c->type,
                               .image = c->image,
                               .user = t->command.user,
                               .fetch = t->command.uris,
                               .privileged = c->privileged,
                               .parameters = c->parameters,
                               .volumes = c->volumes,
                               .network_mode = MU_APP_NET_NONE};
    return has_own_network && plug_is_harmless(&run, NULL);
}
