/* See harmless.h. */
#include "rights/harmless.h"

#include "apps/app_confinement.h"
#include "apps/app_executor.h"
#include "apps/app_network.h"
#include "apps/local_volume.h"
#include "apps/mounts/parameters.h"
#include "containers/linux_info.h"
#include "interfaces/pushed_images.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/texts.h"
#include "rights/settings.h"

#define DIGITS "0123456789"

static void tell_harm(const struct plug_harm_reader *out,
                      enum plug_harm_kind kind,
                      const char *setting,
                      const char *member,
                      const char *name,
                      const char *advice)
{
    out->tell(out->arg, &(struct plug_harm){kind, setting, member, name, advice});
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

static void judge_program(const char *image,
                          uint32_t type,
                          const char *user,
                          const struct mu_uris *fetch,
                          const struct plug_harm_reader *out)
{
    if (image == NULL || image[0] == '\0') {
        tell_harm(out, PLUG_HARM_FIXED, NULL, "no 'image', so it sees the host's files",
                  NULL, "Give it an image. A job may have 'like' instead.");
    } else if (plug_image_is_disguised(image)) {
        tell_harm(out, PLUG_HARM_FIXED, "image", "the 'image'", image,
                  "Name it by its registry, or as 'muster image push' prints it.");
    } else if (type != MU_CONTAINER_DOCKER && !plug_is_spare_user(user)) {
        tell_harm(out, PLUG_HARM_FIXED, NULL,
                  "a native container whose 'user' may be one of the host", NULL,
                  "Set 'user' to \"nobody\" or to numbers from 10000, such as "
                  "\"10001:10001\", or use Docker.");
    }
    if (fetch->count > 0) {
        tell_harm(out, PLUG_HARM_FIXED, NULL,
                  "'fetch' or 'artifacts', which the host itself reads", NULL,
                  "Put the files into the image or into 'files'.");
    }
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

static void judge_labels(const struct mu_pairs *labels,
                         const struct plug_harm_reader *out)
{
    for (size_t i = 0; i < labels->count; i++) {
        const struct mu_pair *l = &labels->v[i];
        bool opts_out =
            strcmp(l->key, "traefik.enable") == 0 && plug_same_text(l->value, "false");
        if (!opts_out && !is_plain_label(l->key)) {
            mu_auto_free char *setting = plug_setting_format("labels", l->key);
            tell_harm(out,
                      strncasecmp(l->key, "muster", 6) == 0 ? PLUG_HARM_FIXED
                                                            : PLUG_HARM_SETTING,
                      setting, "the label", l->key,
                      "Leave it out. 'expose' publishes a port.");
        }
    }
}

/* The program of an external containerizer gets some of Mesos' variables as its own.
 * Marathon's tell whose orphan a task is. */
static void judge_variables(const struct mu_pairs *env,
                            const struct plug_harm_reader *out)
{
    for (size_t i = 0; i < env->count; i++) {
        const char *name = env->v[i].key;
        if (has_prefix(name, "MESOS_") || has_prefix(name, "MARATHON_APP_")) {
            mu_auto_free char *setting = plug_setting_format("environment", name);
            tell_harm(out, PLUG_HARM_FIXED, setting, "Muster's own variable", name,
                      "Choose another name.");
        }
    }
}

/* ---- Docker's parameters, and linuxInfo ---- */

/* Only these two forms are known to end with their container. */
static bool is_plain_mount(const char *key, const struct plug_mount_parameter *p)
{
    if (plug_option_is_in(" tmpfs ", key)) {
        return p->kind == PLUG_MOUNT_SCRATCH;
    }
    return p->kind == PLUG_MOUNT_ANONYMOUS && p->is_of_compose && !p->has_options;
}

/* The first ones are an engine's defaults, so they only undo a cap-drop. IPC_LOCK keeps
 * the container's own memory out of the swap space. */
static bool is_plain_capability(const char *name)
{
    mu_auto_free char *setting = plug_setting_format("cap_add", name);
    return plug_option_is_in(
        " AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE "
        "NET_RAW SETFCAP SETGID SETPCAP SETUID SYS_CHROOT IPC_LOCK ",
        strchr(setting, '=') + 1);
}

/* Each namespace has these for itself. An engine refuses them in those of the host. */
static bool is_plain_sysctl(const char *name)
{
    static const char *const starts[] = {
        "net.ipv4.",  "net.ipv6.",  "net.unix.",   "net.core.somaxconn=",
        "kernel.shm", "kernel.msg", "kernel.sem=", "fs.mqueue."};
    bool is_plain = false;
    for (size_t i = 0; i < PLUG_COUNT_OF(starts); i++) {
        is_plain |= has_prefix(name, starts[i]);
    }
    return is_plain && strchr(name, '/') == NULL;
}

static bool is_plain_parameter(const char *key, const char *value)
{
    static const char with_any_value[] =
        " env e user u group-add workdir w hostname h domainname entrypoint tty t init"
        " stop-signal stop-timeout read-only shm-size expose add-host dns dns-search"
        " dns-opt dns-option cap-drop pids-limit memory-swap memory-swappiness health-cmd"
        " health-interval health-timeout health-start-period health-retries"
        " open-stdin hook hook-arg hook-env hook-user hook-workdir hook-kill-after"
        " join-network share-network unset-env stored-variables"
        /* A definition chooses its resources and their limits anyway. */
        " cpu-shares c cpus cpu-period cpu-quota cpuset-cpus cpuset-mems memory m"
        " memory-reservation blkio-weight blkio-weight-device device-read-bps"
        " device-write-bps device-read-iops device-write-iops"
        " no-healthcheck " PLUG_BOUNDING_CAPABILITIES
        " " PLUG_SHM_SIZE PLUG_OPTIONS_IGNORED;
    static const struct {
        const char *key, *values, *end; /* the value counts up to `end` */
    } limited[] = {
        {" security-opt ",
         " no-new-privileges no-new-privileges:true no-new-privileges=true ", ""},
        {" log-driver ", " json-file local journald none ", ""},
        {" log-opt ",
         " max-size max-file compress tag labels labels-regex env env-regex mode "
         "max-buffer-size ",
         "="},
        {" ulimit ",
         " as core cpu data fsize locks memlock msgqueue nofile nproc rss sigpending "
         "stack ",
         "="},
        {" storage-opt ", " size ", "="},
        {" ipc ", " private shareable none ", ""},
        {" cgroupns ", " private ", ""},
        {" isolation ", " default ", ""},
        {" privileged hook-privileged oom-kill-disable ", " false ", ""},
        {" " PLUG_IPC_MODE " ", " " PLUG_IPC_PRIVATE " ", ""},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(limited); i++) {
        if (plug_option_is_in(limited[i].key, key)) {
            mu_auto_free char *word = plug_copy(value, strcspn(value, limited[i].end));
            return plug_option_is_in(limited[i].values, word);
        }
    }
    PLUG_AUTO_MOUNT_PARAMETER mount = {0};
    if (plug_mount_parameter_parse(key, value, &mount)) {
        return is_plain_mount(key, &mount);
    }
    if (plug_option_is_in(" label l ", key)) {
        return is_plain_label(value) || strcmp(value, "traefik.enable=false") == 0;
    }
    if (plug_option_is_in(" oom-score-adj ", key)) {
        return value[strspn(value, DIGITS)] == '\0';
    }
    return plug_option_is_in(" cap-add ", key)  ? is_plain_capability(value)
           : plug_option_is_in(" sysctl ", key) ? is_plain_sysctl(value)
                                                : plug_option_is_in(with_any_value, key);
}

static void judge_parameters(const struct mu_app *app, const struct plug_harm_reader *out)
{
    for (size_t i = 0; i < app->parameters.count; i++) {
        const struct mu_pair *p = &app->parameters.v[i];
        const char *slash = app->pod != NULL ? strchr(p->key, '/') : NULL;
        const char *key = slash != NULL ? slash + 1 : p->key;
        const char *value = p->value != NULL ? p->value : "";
        if (is_plain_parameter(key, value)) {
            continue;
        }
        mu_auto_free char *setting = plug_setting_of_parameter(key, value);
        bool is_shared =
            plug_option_is_in(" join-pid join-ipc share-pid share-ipc ", key);
        tell_harm(out, is_shared ? PLUG_HARM_PARTNER : PLUG_HARM_SETTING, setting,
                  strchr(key, '_') != NULL ? "'linuxInfo' with" : "the Docker parameter",
                  key,
                  plug_option_is_in(" mount ", key)
                      ? "Docker's volumes belong to no group. Use one without "
                        "'external', 'name', 'driver' and 'driver_opts'."
                      : "Leave it out.");
    }
    if (app->privileged) {
        tell_harm(out, PLUG_HARM_SETTING, "privileged=true", "'privileged'", NULL,
                  "Leave it out.");
    }
}

/* ---- volumes ---- */

/* These tell nothing about a host but its time zone. */
static bool is_public_path(const char *path)
{
    return plug_option_is_in(" /etc/localtime /etc/timezone /usr/share/zoneinfo "
                             "/dev/null /dev/random /dev/urandom ",
                             path) ||
           (has_prefix(path, "/usr/share/zoneinfo/") && strpbrk(path, ".:") == NULL);
}

static void judge_host_path(const char *member,
                            const char *path,
                            bool is_read_only,
                            const struct plug_harm_reader *out)
{
    if (is_read_only && is_public_path(path)) {
        return;
    }
    mu_auto_free char *value = plug_format("%s%s", path, is_read_only ? ":ro" : "");
    mu_auto_free char *setting = plug_setting_format("volumes", value);
    /* A setting ends at a colon, so it would stand for another path. */
    tell_harm(out, strchr(path, ':') != NULL ? PLUG_HARM_FIXED : PLUG_HARM_SETTING,
              setting, member, path,
              is_public_path(path) ? "Mount it read-only, with ':ro'."
                                   : "Use a named volume, or a relative path.");
}

/* "NAME/." is the whole volume, as Compose mounts a folder. */
static void judge_source(const char *member,
                         const char *path,
                         bool is_read_only,
                         const struct plug_harm_reader *out)
{
    size_t len = strcspn(path, "/");
    mu_auto_free char *framed = plug_format("/%s/", path);
    if (path[0] == '/') {
        judge_host_path(member, path, is_read_only, out);
    } else if (strspn(path, ".") >= len || strstr(framed, "/../") != NULL) {
        tell_harm(out, PLUG_HARM_FIXED, NULL, member, path,
                  "Begin it with the name of a volume, and write it without '..'.");
    } else if (path[len] != '\0' && strcmp(path + len, "/.") != 0) {
        tell_harm(out, PLUG_HARM_PART, "volumes", member, path,
                  "Mount the whole volume.");
    }
}

static void judge_volumes(const struct mu_app *app, const struct plug_harm_reader *out)
{
    if (app->externals.count > 0) {
        tell_harm(out, PLUG_HARM_FIXED, NULL, "an 'external' volume", NULL,
                  "Use a 'persistent' one.");
    }
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct plug_mount *m = &mounts.v[i];
        if (m->origin != PLUG_ORIGIN_HOST_PATH) {
            continue;
        }
        if (app->pod != NULL) {
            judge_source("a volume with the 'host'", m->text, false, out);
        } else {
            judge_source("the 'hostPath'", m->text, !m->is_writable, out);
        }
    }
}

/* ---- networks ---- */

static void judge_network(const struct mu_app *app, const struct plug_harm_reader *out)
{
    static const char advice[] =
        "Set 'networks' to [{\"mode\": \"container\", \"name\": \"" MU_PRIVATE_NETWORK
        "\"}], or to the mode container/bridge.";
    if (app->network_mode == MU_APP_NET_CONTAINER) {
        bool has_one = app->network_names.count == 1;
        if (!has_one || !plug_names_private_network(app)) {
            mu_auto_free char *setting =
                plug_setting_format("networks", has_one ? app->network_names.v[0] : "");
            tell_harm(out, PLUG_HARM_SETTING, setting, "a network that others may use",
                      NULL, advice);
        }
        return;
    }
    if (app->network_mode != MU_APP_NET_BRIDGE && app->network_mode != MU_APP_NET_NONE) {
        tell_harm(out, PLUG_HARM_SETTING, "network_mode=host", "the host's network", NULL,
                  advice);
        return;
    }
    for (size_t i = 0; i < app->checks.count; i++) {
        const struct mu_check *c = &app->checks.v[i];
        if (c->protocol != MU_CHECK_COMMAND && c->has_port && !c->is_inside) {
            tell_harm(out, PLUG_HARM_FIXED, NULL, "a check with a 'port' of the host",
                      NULL, "Use 'portIndex'.");
        }
    }
}

/* ---- the whole ---- */

void plug_harms_find(const struct mu_app *app, const struct plug_harm_reader *out)
{
    if (plug_app_has_executor(app)) {
        tell_harm(out, PLUG_HARM_FIXED, NULL, "an 'executor'", NULL, "Leave it out.");
    }
    for (size_t i = 0; i < app->field_count; i++) {
        if ((app->fields[i].traits & MU_FIELD_HARMLESS) == 0) {
            tell_harm(out, PLUG_HARM_FIXED, NULL, "the field", app->fields[i].name,
                      "Leave it out.");
        }
    }
    judge_parameters(app, out);
    judge_volumes(app, out);
    judge_labels(&app->labels, out);
    judge_variables(&app->env, out);
    judge_variables(&app->secret_env, out);
    /* A holder has no task. But the check of a backup would run like one that borrows. */
    if (app->holds_only && app->borrows.count == 0) {
        return;
    }
    if (app->pod == NULL) {
        judge_program(plug_image_at(app, 0).name, app->container_type, app->user,
                      &app->fetch, out);
    }
    for (size_t i = 0; app->pod != NULL && i < app->pod->container_count; i++) {
        const struct mu_pod_container *c = &app->pod->containers[i];
        judge_program(c->image, MU_CONTAINER_MESOS,
                      c->command.user != NULL ? c->command.user : app->user,
                      &c->command.uris, out);
        judge_labels(&c->labels, out);
        judge_variables(&c->command.env, out);
        judge_variables(&c->secret_env, out);
    }
    judge_network(app, out);
}

/* This follows plugins/framework/jobs/like.c. All else that a run takes from a harmless
 * app is harmless. */
void plug_harms_find_like(const struct mu_app *task,
                          const struct mu_app *like,
                          const struct plug_harm_reader *out)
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
    plug_harms_find(&run, out);
}

void plug_harms_find_in_run(const struct mu_task_info *t,
                            const struct plug_harm_reader *out)
{
    const struct mu_container_info *c = &t->container;
    bool has_own_network = c->network == MU_NETWORK_BRIDGE ||
                           c->network == MU_NETWORK_NONE ||
                           mu_pairs_get(&t->labels, MU_LABEL_MEMBER) != NULL;
    struct mu_app run = {.has_container = true,
                         .container_type = c->type,
                         .image = c->image,
                         .user = t->command.user,
                         .fetch = t->command.uris,
                         .privileged = c->privileged,
                         .parameters = c->parameters,
                         .volumes = c->volumes,
                         .network_mode = MU_APP_NET_NONE};
    char *network = c->network_name;
    if (!has_own_network) {
        run.network_mode =
            c->network == MU_NETWORK_USER ? MU_APP_NET_CONTAINER : MU_APP_NET_HOST;
        /* Without the label, the private network's name means an ordinary network. */
        bool is_named = network != NULL && strcmp(network, MU_PRIVATE_NETWORK) != 0;
        run.network_names = (struct mu_strings){.v = &network, .count = is_named};
    }
    plug_harms_find(&run, out);
}
