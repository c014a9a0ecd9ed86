/* See codec_service_keys.h. */
#include "definitions/changes/codec_service_keys.h"

#include <jansson.h>

#include <muster/json_writer.h>

#include "apps/project_secrets.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_digests.h"
#include "definitions/changes/codec_service_summary.h"
#include "kit/alloc.h"
#include "kit/json_members.h"

enum { SERVICE_KEYS_BYTES_MAX = 16 * 1024 * 1024 };

/* ---- the rules ---- */

/* The rule for a field of the view, and for all fields below it. */
struct key_rule {
    /* Without "run." and "container.". It may end with '*'. */
    const char *field;
    /* NULL: users never write the field. A final '.' stands for the rest of the field. */
    const char *key;
    /* Follows each value that is a number. NULL: the values differ from those in the
     * Compose file, so only the key is shown. */
    const char *unit;
    /* The values, as JSON between blanks, that a service gets without asking for them.
     * ANY: all values. A new service does not list them. */
    const char *usual;
    /* The beginnings of the keys whose change can add or remove a usual value, between
     * blanks. The field is left out if one of them is listed. */
    const char *causes;
};

#define ANY "*"
#define AS_IS ""
#define OF_PORTS " ports x-muster.expose expose image build network_mode "
#define OF_VARIABLES " environment command entrypoint healthcheck post_start pre_stop $ "
#define OF_MOUNTS " volumes file "
#define OF_COUNT "deploy.replicas deploy.mode x-muster.autoscale "
#define OF_ORDER                                                                         \
    OF_MOUNTS "ports network_mode deploy.placement.max x-muster.never deploy.mode "
#define OF_RELEASE " deploy.update_config.failure_action "

/* The first rule that matches counts. */
static const struct key_rule key_rules[] = {
    /* the process */
    {"compose.cpu_shares", "cpu_shares", AS_IS, " \"102\" \"1024\" ",
     " deploy.resources "},
    {"compose.build", "build", NULL, NULL, NULL},
    {"compose.healthcheck.retries", "healthcheck.retries", AS_IS, " 3 ", " healthcheck "},
    {"compose.", ".", AS_IS, NULL, NULL},
    {"args", "command", AS_IS, NULL, NULL},
    {"env." PLUG_VARIABLE_PREFIX "*", NULL, NULL, ANY, OF_VARIABLES},
    {"secrets." PLUG_VARIABLE_PREFIX "*", NULL, NULL, ANY, OF_VARIABLES},
    {"generated.stored-variables", NULL, NULL, ANY, OF_VARIABLES},
    {"env.", "environment.", AS_IS, NULL, NULL},
    {"docker.forcePullImage", "pull_policy", NULL, " false ", NULL},
    {"docker.privileged", "privileged", AS_IS, " false ", NULL},
    {"docker.pullConfig", "registry credentials", NULL, NULL, NULL},
    {"secrets.muster-registry-auth", "registry credentials", NULL, NULL, NULL},
    {"generated.image", NULL, NULL, ANY, " image build "},
    {"generated.entrypoint", "entrypoint", NULL, ANY, " entrypoint "},
    {"generated.hook", NULL, NULL, ANY, " pre_stop "},
    {"taskKillGracePeriodSeconds", "stop_grace_period", "s", " 10 ", NULL},
    /* labels */
    {"labels.MUSTER_COMPOSE_CONTAINER_NAME", "container_name", AS_IS, NULL, NULL},
    {"labels.MUSTER_COMPOSE_FILES_*", "files of a bind mount", NULL, ANY, " volumes "},
    {"labels.MUSTER_COMPOSE_HOST_PORTS", "public host ports", NULL, ANY, " ports "},
    {"labels.MUSTER_COMPOSE_IMAGE_ID", "image ID", NULL, ANY, " image "},
    {"labels.MUSTER_COMPOSE_REPAIRS_*", "files of a bind mount", NULL, ANY, " volumes "},
    {"labels.MUSTER_COMPOSE_RERUN", NULL, NULL, ANY, " restart x-muster.schedule "},
    {"labels.MUSTER_PUBLISHES_*", NULL, NULL, ANY, " ports "},
    {"labels.MUSTER_*", NULL, NULL, ANY, OF_MOUNTS},
    {"labels.", "deploy.labels.", AS_IS, NULL, NULL},
    /* health and restarts */
    {"healthcheck.intervalSeconds", "healthcheck.interval", "s", " 30 ", " healthcheck "},
    {"healthcheck.timeoutSeconds", "healthcheck.timeout", "s", " 30 ", " healthcheck "},
    {"healthcheck.startSeconds", "healthcheck.start_period", "s", " 0 60 ",
     " healthcheck "},
    {"healthcheck.maxConsecutiveFailures", "healthcheck.retries", NULL, " 2 ",
     " healthcheck "},
    {"healthcheck", "healthcheck", NULL, ANY, " healthcheck "},
    {"healthChecks", "x-muster.healthChecks", AS_IS, NULL, NULL},
    {"whenUnhealthy", "x-muster.whenUnhealthy", AS_IS, " \"keep\" ", " healthcheck "},
    {"mayFinish", "restart", NULL, " true ", NULL},
    {"maxRestarts", "restart", NULL, NULL, NULL},
    {"restart", "restart", NULL, ANY, NULL},
    {"rerun", "x-muster.rerun", AS_IS, " true ", " restart "},
    {"mayEndAtStart", "x-muster.mayEndAtStart", AS_IS, " true ", " restart depends_on "},
    {"dockerStop", NULL, NULL, ANY, NULL},
    {"backoffSeconds", "deploy.restart_policy.delay", "s", NULL, NULL},
    {"backoffFactor", "x-muster.backoffFactor", AS_IS, " 1 1.15 ",
     " deploy.restart_policy "},
    /* dependencies */
    {"dependencies", "depends_on", NULL, NULL, NULL},
    {"dependsOn", "depends_on", NULL, NULL, NULL},
    {"release.before", "depends_on", NULL, NULL, NULL},
    /* ports and networks */
    {"generated.expose", "expose", NULL, ANY, OF_PORTS},
    {"generated.domains", "x-muster.expose", NULL, ANY, " x-muster.expose "},
    {"portMappings", "expose", NULL, ANY, OF_PORTS},
    {"portDefinitions", "x-muster.portDefinitions", AS_IS, ANY, OF_PORTS},
    {"requirePorts", "x-muster.requirePorts", AS_IS, ANY, OF_PORTS},
    {"directClients", "x-muster.directClients", AS_IS, " true ", OF_PORTS},
    {"directPeers", "x-muster.directPeers", AS_IS, " true ", " network_mode "},
    {"networks", "network_mode", NULL, ANY, NULL},
    {"segments", "networks", AS_IS, NULL, NULL},
    {"sharedNetworks", "networks", NULL, NULL, NULL},
    {"aliases", "networks.aliases", AS_IS, ANY, " container_name network_mode "},
    {"generated.dns", NULL, NULL, ANY, " dns network_mode "},
    /* volumes */
    {"volumes", "volumes", NULL, NULL, NULL},
    {"borrows", "volumes", NULL, NULL, NULL},
    {"generated.mount", "volumes", NULL, NULL, NULL},
    {"anonymousVolumes", "x-muster.anonymousVolumes", AS_IS, ANY,
     " volumes tmpfs image build "},
    {"fillVolumes", NULL, NULL, ANY, OF_MOUNTS},
    {"like", "x-muster.run.like", AS_IS, ANY, OF_MOUNTS},
    {"likeVolumes", NULL, NULL, ANY, OF_MOUNTS},
    {"holdsOnly", NULL, NULL, ANY, NULL},
    {"residency", NULL, NULL, ANY, OF_MOUNTS},
    {"unreachableStrategy", "x-muster.unreachableStrategy", NULL, ANY, OF_MOUNTS},
    /* resources, hosts and updates */
    {"instances", "deploy.replicas", AS_IS, " 1 ", NULL},
    {"everyHost", "deploy.mode", NULL, NULL, NULL},
    {"cpus", "deploy.resources.reservations.cpus", AS_IS, " 0 0.01 0.1 ", NULL},
    {"mem", "deploy.resources.reservations.memory", "M", " 0 32 64 ", NULL},
    {"resourceLimits.cpus", "deploy.resources.limits.cpus", AS_IS, " \"unlimited\" ",
     NULL},
    {"resourceLimits.mem", "deploy.resources.limits.memory", "M", " \"unlimited\" ",
     NULL},
    {"quickFailover", "x-muster.quickFailover", AS_IS, " true ",
     OF_MOUNTS "x-muster.never deploy.update_config.order deploy.replicas deploy.mode "},
    {"keepSpread", "x-muster.keepSpread", AS_IS, " true ", OF_MOUNTS "deploy. "},
    {"update.order", "deploy.update_config.order", AS_IS, ANY, OF_ORDER},
    /* The number of replicas limits the value that the definition tells. */
    {"update.parallelism", "deploy.update_config.parallelism", NULL, ANY,
     OF_ORDER OF_COUNT},
    {"update.failure_action", "deploy.update_config.failure_action", AS_IS,
     " \"rollback\" \"continue\" ", NULL},
    {"upgradeStrategy", "deploy.update_config", NULL, ANY,
     OF_ORDER OF_COUNT "deploy.update_config.order deploy.update_config.parallelism "},
    {"release.watchSeconds", "deploy.update_config.monitor", "s", " 5 ", OF_RELEASE},
    {"release.canary", "x-muster.release.canary", AS_IS, " 0 ", OF_RELEASE},
    {"release.promote", "x-muster.release.promote", AS_IS, " \"auto\" ", OF_RELEASE},
    {"release.deadlineSeconds", "x-muster.release.deadlineSeconds", AS_IS, " 600 ",
     OF_RELEASE},
    {"release.overData", "deploy.update_config.failure_action", NULL, NULL, NULL},
    /* cron jobs */
    {"schedule.cron", "x-muster.schedule", AS_IS, NULL, NULL},
    {"schedule.concurrencyPolicy", "x-muster.schedule.concurrency", AS_IS, " \"FORBID\" ",
     " x-muster.schedule "},
    {"schedule.timezone", "x-muster.schedule.timezone", AS_IS, " \"UTC\" ",
     " x-muster.schedule "},
    {"schedule.enabled", "x-muster.schedule.enabled", AS_IS, " true ",
     " x-muster.schedule "},
    {"schedule.timeout", "x-muster.schedule.timeout", "s", NULL, NULL},
    {"schedule", NULL, NULL, ANY, " x-muster.schedule "},
    /* the rest */
    {"generated", NULL, NULL, ANY, NULL},
    {"type", NULL, NULL, ANY, NULL},
    {"role", "x-muster.role", AS_IS, ANY, NULL},
};

static const char *behind_start(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0 ? text + strlen(start) : NULL;
}

static const struct key_rule *find_key_rule(const char *field)
{
    for (size_t i = 0; i < PLUG_COUNT_OF(key_rules); i++) {
        const char *pattern = key_rules[i].field;
        size_t len = strcspn(pattern, "*");
        bool is_open = pattern[len] == '*' || pattern[len - 1] == '.';
        if (strncmp(field, pattern, len) == 0 &&
            (is_open || strchr(".[", field[len]) != NULL)) {
            return &key_rules[i];
        }
    }
    return NULL;
}

static bool is_usual_value(const char *usual, const json_t *value)
{
    if (usual == NULL || value == NULL || strcmp(usual, ANY) == 0) {
        return usual != NULL;
    }
    char *text = json_is_number(value) ? plug_format("%g", json_number_value(value))
                                       : json_dumps(value, JSON_ENCODE_ANY);
    char *word = plug_format(" %s ", text != NULL ? text : "");
    bool is = strstr(usual, word) != NULL;
    free(word);
    free(text);
    return is;
}

/* ---- one difference ---- */

struct key_change {
    char *key; /* NULL: the field is generated */
    const char *unit, *causes;
    bool is_implied; /* the user may not have asked for it */
};

/* "files.PATH.ATTRIBUTE" */
static struct key_change describe_file(const char *path, bool is_added_or_removed)
{
    const char *attribute = strrchr(path, '.');
    int len = (int)(attribute != NULL ? (size_t)(attribute - path) : strlen(path));
    attribute = path + len;
    if (strcmp(attribute, ".mode") == 0 || strcmp(attribute, ".owner") == 0) {
        return (struct key_change){
            plug_format("file %.*s (%s)", len, path, attribute + 1), AS_IS, " file ",
            is_added_or_removed};
    }
    bool has_content =
        strcmp(attribute, ".text") == 0 || strcmp(attribute, ".base64") == 0;
    return (struct key_change){.key = plug_format("file %.*s", len, path),
                               .unit = has_content ? AS_IS : NULL};
}

static struct key_change describe_secret_version(const char *name,
                                                 bool is_added_or_removed)
{
    const struct plug_project_secret secret = plug_project_secret_parse(name);
    struct key_change c = {.causes = OF_VARIABLES "x-muster.secrets registry ",
                           .is_implied = is_added_or_removed};
    if (secret.kind == PLUG_SECRET_VARIABLE_COPY) {
        c.key = plug_format("${%s}", secret.key);
    } else if (plug_is_registry_secret(name)) {
        c.key = plug_format("registry credentials");
    } else {
        c.key = plug_format("secret %s", secret.key);
    }
    return c;
}

static struct key_change
describe_difference(const char *member, const json_t *before, const json_t *after)
{
    const char *field = behind_start(member, "run.");
    field = field != NULL ? field : behind_start(member, "container.");
    field = field != NULL ? field : member;
    bool is_added_or_removed = before == NULL || after == NULL;
    const char *rest = behind_start(field, "files.");
    if (rest != NULL) {
        return describe_file(rest, is_added_or_removed);
    }
    rest = behind_start(field, "secretVersions.");
    if (rest != NULL) {
        return describe_secret_version(rest, is_added_or_removed);
    }
    const struct key_rule *rule = find_key_rule(field);
    if (rule == NULL) {
        /* `x-muster` reaches each field of a definition. */
        return (struct key_change){.key = plug_format("x-muster.%s", member),
                                   .unit = AS_IS};
    }
    struct key_change c = {.unit = rule->unit,
                           .causes = rule->causes,
                           .is_implied = is_usual_value(rule->usual, before) &&
                                         is_usual_value(rule->usual, after)};
    if (rule->key != NULL) {
        bool has_rest = rule->key[strlen(rule->key) - 1] == '.';
        c.key = plug_format("%s%s", strcmp(rule->key, ".") == 0 ? "" : rule->key,
                            has_rest ? field + strlen(rule->field) : "");
    }
    return c;
}

/* ---- the list ---- */

struct key_listing {
    struct mu_jw *w;
    struct mrt_shown *all;
    bool is_new;
    bool lists_implied; /* in the second pass */
    json_t *listed;     /* an object, as a set of keys */
};

static bool is_cause_listed(const struct key_listing *l, const char *causes)
{
    for (const char *p = causes != NULL ? causes + 1 : ""; *p != '\0';) {
        size_t len = strcspn(p, " ");
        const char *key;
        json_t *unused;
        json_object_foreach (l->listed, key, unused) {
            if (strncmp(key, p, len) == 0) {
                return true;
            }
        }
        p += len + 1;
    }
    return false;
}

static json_t *value_with_unit(json_t *value, const char *unit)
{
    return json_is_number(value) && unit[0] != '\0'
               ? json_sprintf("%.15g%s", json_number_value(value), unit)
               : json_incref(value);
}

static void list_bare_key(const struct key_listing *l, const char *key)
{
    if (json_object_get(l->listed, key) == NULL) {
        mu_jw_object_begin(l->w);
        mu_jw_kv_string(l->w, "member", key);
        mu_jw_object_end(l->w);
        json_object_set_new(l->listed, key, json_true());
    }
}

/* The translation has replaced each ${NAME} of a stored variable with a reference. In a
 * shell script, that is an environment variable with a prefix. */
static void put_with_variable_names(const char *text, struct mu_buf *out)
{
    static const char of_shell[] = "${" PLUG_VARIABLE_PREFIX;
    struct plug_reference reference;
    bool has_reference = plug_reference_find(text, &reference);
    while (*text != '\0') {
        if (has_reference && text == reference.start) {
            (void)mu_buf_printf(out, "${%s}", reference.name);
            text = reference.end;
            has_reference = plug_reference_find(text, &reference);
        } else if (strncmp(text, of_shell, strlen(of_shell)) == 0) {
            (void)mu_buf_puts(out, "${");
            text += strlen(of_shell);
        } else {
            (void)mu_buf_putc(out, *text++);
        }
    }
}

/* The values are hidden first, because a password that begins with "${" would stay
 * visible. */
static void list_key_with_values(const struct key_listing *l,
                                 const char *key,
                                 const char *member,
                                 json_t *before,
                                 json_t *after)
{
    struct mu_jw w;
    MU_AUTO_BUF(hidden, SIZE_MAX);
    MU_AUTO_BUF(named, SIZE_MAX);
    mu_jw_init(&w, &hidden);
    mrt_shown_write_change(&w, l->all, key, member, before, after);
    put_with_variable_names(mu_buf_str(&hidden), &named);
    mu_jw_raw(l->w, mu_buf_str(&named), named.len);
    json_object_set_new(l->listed, key, json_true());
}

static void list_difference(void *arg, const char *member, json_t *before, json_t *after)
{
    const struct key_listing *l = arg;
    if (l->is_new && after == NULL) {
        return;
    }
    struct key_change c = describe_difference(member, l->is_new ? NULL : before, after);
    bool is_due = c.is_implied == l->lists_implied &&
                  !(c.is_implied && is_cause_listed(l, c.causes));
    if (is_due && (c.key == NULL || c.unit == NULL || l->all == NULL)) {
        list_bare_key(l, c.key != NULL ? c.key : MRT_GENERATED_KEY);
    } else if (is_due) {
        json_auto_t *x = value_with_unit(before, c.unit),
                    *y = value_with_unit(after, c.unit);
        list_key_with_values(l, c.key, member, l->is_new ? NULL : x, y);
    }
    free(c.key);
}

void mrt_service_keys_write(struct mu_jw *w,
                            struct mrt_shown *all,
                            struct mrt_service before,
                            struct mrt_service after,
                            bool is_new)
{
    json_auto_t *x = mrt_service_view_create(before), *y = mrt_service_view_create(after);
    json_auto_t *listed = json_object();
    struct key_listing l = {.w = w, .all = all, .is_new = is_new, .listed = listed};
    if (!is_new) {
        mrt_service_views_align(x, y);
    }
    plug_kv_array(w, "keys");
    mrt_differences_each(x, y, list_difference, &l);
    if (!is_new) {
        l.lists_implied = true;
        mrt_differences_each(x, y, list_difference, &l);
    }
    /* The view has lost the order of Docker's parameters. */
    if (json_object_size(listed) == 0 &&
        mrt_differences_exist(before.comparable, after.comparable)) {
        list_bare_key(&l, MRT_GENERATED_KEY);
    }
    mu_jw_array_end(w);
}

json_t *mrt_service_keys_create(struct mrt_shown *all,
                                struct mrt_service before,
                                struct mrt_service after)
{
    struct mu_jw w;
    MU_AUTO_BUF(text, SERVICE_KEYS_BYTES_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mrt_service_keys_write(&w, all, before, after, false);
    mu_jw_object_end(&w);
    json_auto_t *o = json_loadb(mu_buf_str(&text), text.len, JSON_ALLOW_NUL, NULL);
    return json_incref(json_object_get(o, "keys"));
}

json_t *mrt_service_keys_of_apps(struct mrt_shown *all,
                                 const struct mu_app *before,
                                 const struct mu_app *after)
{
    json_auto_t *x = mrt_comparable_create(before), *y = mrt_comparable_create(after);
    if (mrt_digest_changes(before, after)) {
        mrt_digest_add(x, before);
        mrt_digest_add(y, after);
    }
    return mrt_service_keys_create(all, (struct mrt_service){before, x},
                                   (struct mrt_service){after, y});
}

char *mrt_service_summary_of_apps(const struct mu_app *before, const struct mu_app *after)
{
    json_auto_t *keys = mrt_service_keys_of_apps(NULL, before, after);
    return mrt_service_summary(keys, NULL);
}
