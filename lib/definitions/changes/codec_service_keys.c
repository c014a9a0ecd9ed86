/* See codec_service_keys.h. The results of jansson's setters are ignored, because they
 * fail only for a value that is absent. */
#include "definitions/changes/codec_service_keys.h"

#include <jansson.h>

#include <muster/json_writer.h>

#include "apps/mounts/mounts.h"
#include "apps/project_secrets.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_digests.h"
#include "definitions/changes/codec_service_summary.h"
#include "definitions/changes/codec_source.h"
#include "definitions/compose_summary.h"
#include "kit/alloc.h"
#include "kit/json_members.h"

enum { SERVICE_KEYS_BYTES_MAX = 16 * 1024 * 1024, SHORT_DIGEST_DIGITS = 12 };

static const char *behind_start(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0 ? text + strlen(start) : NULL;
}

/* Is `field` the path, or below it? The path may end with '*'. */
static bool is_field_at(const char *field, const char *path)
{
    size_t len = strcspn(path, "*");
    return strncmp(field, path, len) == 0 &&
           (path[len] == '*' || strchr(".[", field[len]) != NULL);
}

/* ---- the settings that no source has ---- */

static const char *text_at(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static json_t *run_of(json_t *whole)
{
    return json_object_get(whole, "run") != NULL ? json_object_get(whole, "run") : whole;
}

static json_t *docker_of(json_t *whole)
{
    const json_t *container = json_object_get(whole, "container");
    return json_object_get(container != NULL ? container : run_of(whole), "docker");
}

/* Takes `value`. */
static void append_under(json_t *object, const char *key, json_t *value)
{
    if (json_object_get(object, key) == NULL) {
        json_object_set_new(object, key, json_array());
    }
    json_array_append_new(json_object_get(object, key), value);
}

static json_t *shorten_digest(const char *reference)
{
    const char *digest = strstr(reference, "sha256:");
    size_t len = strlen(reference);
    if (plug_is_digest(digest)) {
        len = (size_t)(digest - reference) + strlen("sha256:") + SHORT_DIGEST_DIGITS;
    }
    return len > 0 ? json_stringn(reference, len) : NULL;
}

static void lift_image(json_t *whole, json_t *own)
{
    json_t *docker = docker_of(whole);
    const char *name = text_at(docker, "image");
    const char *digest = run_of(whole) == whole ? text_at(whole, "digest")
                                                : text_at(docker, "pinnedImage");
    if (plug_image_is_pushed(name) && strchr(name, '@') != NULL) {
        json_object_set_new(own, "build", json_string(strchr(name, '@')));
    } else {
        digest = strchr(digest, '@') != NULL ? strchr(digest, '@') + 1 : digest;
        json_object_set_new(own, "image", shorten_digest(name));
        json_object_set_new(own, "image digest", shorten_digest(digest));
    }
    json_object_del(docker, "image");
    json_object_del(docker, "pinnedImage");
    json_object_del(whole, "digest");
}

/* A comparison of the list could only name a position, so it becomes a map. */
static void group_parameters(json_t *docker)
{
    json_t *groups = json_object(), *one;
    const char *hook = "hook";
    size_t i;
    json_array_foreach (json_object_get(docker, "parameters"), i, one) {
        const char *key = text_at(one, "key"), *text = text_at(one, "value");
        hook = strcmp(key, "hook") == 0 ? text : hook;
        if (behind_start(key, "hook") != NULL && strcmp(key, "hook-kill-after") != 0) {
            append_under(groups, hook, json_incref(one));
        } else if (strcmp(key, "label") != 0 ||
                   behind_start(text, "com.docker.compose.") == NULL) {
            append_under(groups, key, json_incref(json_object_get(one, "value")));
        }
    }
    json_object_set_new(docker, "parameters", groups);
}

static void lift_commands(json_t *whole, json_t *own)
{
    json_t *parameters = json_object_get(docker_of(whole), "parameters");
    json_t *check = json_array_get(json_object_get(whole, "healthChecks"), 0);
    json_t *test = json_object_get(check, "command"),
           *argv = json_object_get(test, "argv");
    /* The parameter has only the first word of `entrypoint`. */
    json_t *words = json_object_get(parameters, "entrypoint");
    json_array_extend(words, json_object_get(run_of(whole), "args"));
    json_object_set(own, words != NULL ? "entrypoint/command" : "command",
                    words != NULL ? words : json_object_get(run_of(whole), "args"));
    json_object_set(own, "healthcheck.test",
                    argv != NULL ? argv : json_object_get(test, "value"));
    json_object_del(parameters, "entrypoint");
    json_object_del(run_of(whole), "args");
    json_object_del(check, "command");
}

/* People also add domains without the file. */
static void lift_domains(json_t *whole, json_t *own)
{
    json_t *ports = json_array(), *entry;
    size_t i;
    json_array_foreach (json_object_get(whole, "expose"), i, entry) {
        if (json_object_get(entry, "host") == NULL) {
            json_array_append(ports, entry);
            continue;
        }
        const char *number = behind_start(text_at(entry, "port"), "tcp-");
        if (number != NULL) {
            json_object_set_new(entry, "port", json_loads(number, JSON_DECODE_ANY, NULL));
        }
        append_under(own, "x-muster.expose", json_incref(entry));
    }
    json_object_set_new(whole, "expose", ports);
}

static void list_own_mounts(const struct mu_app *task, json_t *own)
{
    struct mu_strings lines = {0};
    PLUG_AUTO_MOUNTS all = plug_mounts_of(task);
    for (size_t i = 0; i < all.count; i++) {
        const struct plug_mount *m = &all.v[i];
        /* The value of the parameter `tmpfs` begins with its path. */
        bool is_of_tmpfs = m->kind == PLUG_MOUNT_SCRATCH &&
                           m->origin == PLUG_ORIGIN_PARAMETER && m->text[0] == '/';
        if (task->holds_only) {
            mu_strings_add(&lines,
                           m->project_path[0] != '\0' ? m->project_path : m->source);
        } else if (!is_of_tmpfs) {
            mrt_compose_list_mount(m, &lines);
        }
    }
    for (size_t i = 0; i < lines.count; i++) {
        append_under(own, "volumes", json_string(lines.v[i]));
    }
    mu_strings_release(&lines);
}

/* Users know the path of such a secret, but its name may be generated. */
static void move_versions_to_files(json_t *whole)
{
    json_t *versions = json_object_get(whole, "secretVersions"), *file;
    json_auto_t *all = json_copy(versions);
    const char *path;
    json_object_foreach (json_object_get(run_of(whole), "files"), path, file) {
        const char *secret = text_at(file, "secret");
        json_object_set(file, "version", json_object_get(all, secret));
        json_object_del(versions, secret);
    }
}

/* Return a copy of the comparable definition. Its first field is `own`, to which some
 * settings have moved under their Compose keys. */
static json_t *service_view_create(struct mrt_service service)
{
    json_auto_t *whole = json_deep_copy(service.comparable);
    json_t *own = json_object(), *view = json_pack("{so}", "own", own);
    lift_image(whole, own);
    group_parameters(docker_of(whole));
    lift_commands(whole, own);
    lift_domains(whole, own);
    move_versions_to_files(whole);
    if (service.task != NULL) {
        list_own_mounts(service.task, own);
    }
    /* Most labels are generated, so their changes are named last. */
    json_auto_t *labels = json_incref(json_object_get(whole, "labels"));
    json_object_del(whole, "labels");
    json_object_update(view, whole);
    json_object_set(view, "labels", labels);
    return view;
}

/* ---- who names a field ---- */

enum key_kind {
    KEY_VALUES, /* the definition names the change, and has the values */
    KEY_BARE,   /* the same, but its values differ from those in the file */
    /* Like KEY_BARE, but the field comes and goes with other keys. Without a key, users
     * never write it. */
    KEY_GENERATED,
    KEY_SOURCE, /* the sources name it. The key, or else the field, stands in for them */
};

/* The first row that matches counts. A field without a row is of KEY_SOURCE. No other
 * kind is part of the seal, so all that is hidden from viewers needs a row. */
static const struct key_rule {
    const char *field; /* without "run." and "container." */
    const char *key;   /* with KEY_VALUES, the rest of the field follows */
    enum key_kind kind;
} key_rules[] = {
    {"own.build", "build", KEY_BARE},
    {"own.*", "", KEY_VALUES},
    {"env." PLUG_VARIABLE_PREFIX "*", NULL, KEY_GENERATED},
    {"secrets." PLUG_VARIABLE_PREFIX "*", NULL, KEY_GENERATED},
    {"docker.parameters.stored-variables", NULL, KEY_GENERATED},
    {"env", "environment", KEY_VALUES},
    {"cmd", "x-muster.cmd", KEY_VALUES},
    {"backup", "x-muster.backup", KEY_VALUES},
    {"instances", "deploy.replicas", KEY_VALUES},
    {"docker.parameters.label", "labels", KEY_VALUES},
    {"docker.parameters.log-opt", "logging.options", KEY_VALUES},
    {"docker.parameters.storage-opt", "storage_opt", KEY_VALUES},
    {"docker.parameters.sysctl", "sysctls", KEY_VALUES},
    {"docker.parameters.unset-env", "environment (without a value)", KEY_VALUES},
    {"docker.parameters.post-start", "post_start", KEY_BARE},
    {"docker.parameters.pre-stop", "pre_stop", KEY_BARE},
    {"docker.pullConfig", "registry credentials", KEY_BARE},
    {"secrets.muster-registry-auth", "registry credentials", KEY_BARE},
    {"schedules[0].enabled", "x-muster.schedule.enabled", KEY_GENERATED},
    {"labels.MUSTER_COMPOSE_FILES_*", "files of a bind mount", KEY_GENERATED},
    {"labels.MUSTER_COMPOSE_REPAIRS_*", "files of a bind mount", KEY_GENERATED},
    {"labels.MUSTER_COMPOSE_IMAGE_ID", "image digest", KEY_GENERATED},
    {"labels.MUSTER_COMPOSE_CONTAINER_NAME", "container_name", KEY_SOURCE},
    {"labels.MUSTER_*", NULL, KEY_GENERATED},
    {"labels", "deploy.labels", KEY_VALUES},
    {"volumes", "volumes", KEY_GENERATED},
    {"borrows", "volumes", KEY_GENERATED},
    {"docker.parameters.mount", "volumes", KEY_GENERATED},
    /* The leader can change these without a deploy. */
    {"portMappings", NULL, KEY_GENERATED},
    {"portDefinitions", NULL, KEY_GENERATED},
    {"quickFailover", "x-muster.quickFailover", KEY_GENERATED},
    {"keepSpread", "x-muster.keepSpread", KEY_GENERATED},
    /* People edit these in the web UI. */
    {"cpus", "deploy.resources.reservations.cpus", KEY_SOURCE},
    {"mem", "deploy.resources.reservations.memory", KEY_SOURCE},
    {"resourceLimits.cpus", "deploy.resources.limits.cpus", KEY_SOURCE},
    {"resourceLimits.mem", "deploy.resources.limits.memory", KEY_SOURCE},
};

struct key_change {
    char *key; /* may be NULL, as in struct key_rule */
    enum key_kind kind;
};

/* "files.PATH.ATTRIBUTE" */
static struct key_change describe_file(const char *path)
{
    const char *dot = strrchr(path, '.');
    int len = (int)(dot != NULL ? (size_t)(dot - path) : strlen(path));
    const char *end = path + len;
    if (strcmp(end, ".mode") == 0 || strcmp(end, ".owner") == 0) {
        return (struct key_change){plug_format("file %.*s (%s)", len, path, end + 1),
                                   KEY_GENERATED};
    }
    bool has_content = strcmp(end, ".text") == 0 || strcmp(end, ".base64") == 0;
    return (struct key_change){plug_format("file %.*s", len, path),
                               has_content ? KEY_VALUES : KEY_BARE};
}

static char *name_secret_version(const char *name)
{
    const struct plug_project_secret secret = plug_project_secret_parse(name);
    if (secret.kind == PLUG_SECRET_VARIABLE_COPY) {
        return plug_format("${%s}", secret.key);
    }
    return plug_is_registry_secret(name) ? plug_strdup("registry credentials")
                                         : plug_format("secret %s", secret.key);
}

static struct key_change describe_member(const char *member)
{
    const char *field = behind_start(member, "run.");
    field = field != NULL ? field : behind_start(member, "container.");
    field = field != NULL ? field : member;
    const char *path = behind_start(field, "files."),
               *secret = behind_start(field, "secretVersions.");
    if (path != NULL) {
        return describe_file(path);
    }
    if (secret != NULL) {
        return (struct key_change){name_secret_version(secret), KEY_GENERATED};
    }
    for (const struct key_rule *r = key_rules; r < key_rules + PLUG_COUNT_OF(key_rules);
         r++) {
        if (is_field_at(field, r->field)) {
            const char *rest =
                r->kind == KEY_VALUES ? field + strcspn(r->field, "*") : "";
            return (struct key_change){
                r->key != NULL ? plug_format("%s%s", r->key, rest) : NULL, r->kind};
        }
    }
    return (struct key_change){plug_strdup(member), KEY_SOURCE};
}

/* ---- the seal ---- */

/* A sum does not depend on the order of the fields. */
static void hash_member(void *arg, const char *member, json_t *before, json_t *after)
{
    (void)before;
    struct key_change c = describe_member(member);
    if (c.kind == KEY_SOURCE) {
        char *text = json_dumps(after, JSON_ENCODE_ANY | JSON_SORT_KEYS);
        *(uint64_t *)arg += mrt_token_add(mrt_token_add(MRT_TOKEN_SEED, member),
                                          text != NULL ? text : "");
        free(text);
    }
    free(c.key);
}

static uint64_t hash_of_view(json_t *view)
{
    uint64_t hash = 0;
    mrt_differences_each(NULL, view, hash_member, &hash);
    return hash;
}

uint64_t mrt_service_hash(json_t *comparable)
{
    json_auto_t *view = service_view_create((struct mrt_service){NULL, comparable});
    return hash_of_view(view);
}

/* A holder is in no file. */
static json_t *source_of_view(const struct mu_app *task, json_t *view)
{
    return task->holds_only ? json_object() : mrt_source_open(task, hash_of_view(view));
}

/* ---- the list ---- */

struct key_listing {
    struct mu_jw *w;
    struct mrt_shown *all;
    bool is_new;
    json_t *sources[2]; /* before and after; NULL: there is none */
    json_t *listed;     /* an object, as a set of keys */
    bool needs_sources; /* the definitions differ in a field that a source may explain */
    char *last_resort;  /* the name of a generated change; may be NULL */
};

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
    if (l->all == NULL) {
        list_bare_key(l, key);
        return;
    }
    struct mu_jw w;
    MU_AUTO_BUF(hidden, SIZE_MAX);
    MU_AUTO_BUF(named, SIZE_MAX);
    mu_jw_init(&w, &hidden);
    mrt_shown_write_change(&w, l->all, key, member, l->is_new ? NULL : before, after);
    put_with_variable_names(mu_buf_str(&hidden), &named);
    mu_jw_raw(l->w, mu_buf_str(&named), named.len);
    json_object_set_new(l->listed, key, json_true());
}

/* `key` begins with "x-muster.". */
static bool is_written_in(json_t *source, const char *key)
{
    const char *written;
    json_t *value;
    json_object_foreach (source, written, value) {
        if (json_is_null(value) && is_field_at(key, written)) {
            return true;
        }
    }
    return false;
}

static void list_difference(void *arg, const char *member, json_t *before, json_t *after)
{
    struct key_listing *l = arg;
    bool is_one_replica =
        strcmp(member, "instances") == 0 && json_integer_value(after) == 1;
    if (l->is_new && (after == NULL || is_one_replica)) {
        return;
    }
    struct key_change c = describe_member(member);
    char *own = plug_format("x-muster.%s", member);
    bool has_sources = l->sources[0] != NULL && l->sources[1] != NULL;
    l->needs_sources |= c.kind == KEY_GENERATED || c.kind == KEY_SOURCE;
    if (c.kind == KEY_BARE) {
        list_bare_key(l, c.key);
    } else if (c.kind != KEY_VALUES &&
               (is_written_in(l->sources[0], own) || is_written_in(l->sources[1], own))) {
        list_key_with_values(l, own, member, before, after);
    } else if (c.kind == KEY_VALUES ||
               (c.kind == KEY_SOURCE && !has_sources && !l->is_new)) {
        list_key_with_values(l, c.key, member, before, after);
    } else if (c.kind == KEY_GENERATED && c.key != NULL && !l->is_new) {
        if (before != NULL && after != NULL) {
            list_bare_key(l, c.key);
        } else if (l->last_resort == NULL) {
            l->last_resort = plug_strdup(c.key);
        }
    }
    free(own);
    free(c.key);
}

static void
list_source_difference(void *arg, const char *key, json_t *before, json_t *after)
{
    list_key_with_values(arg, key, key, before, after);
}

/* If only one version has an entrypoint, its words continue the other's command. */
static void align_commands(const json_t *view, const json_t *other)
{
    json_t *own = json_object_get(view, "own");
    if (json_object_get(json_object_get(other, "own"), "entrypoint/command") != NULL) {
        json_object_set(own, "entrypoint/command", json_object_get(own, "command"));
        json_object_del(own, "command");
    }
}

void mrt_service_keys_write(struct mu_jw *w,
                            struct mrt_shown *all,
                            struct mrt_service before,
                            struct mrt_service after,
                            bool is_new)
{
    json_auto_t *x = service_view_create(before), *y = service_view_create(after);
    json_auto_t *old = is_new ? json_object() : source_of_view(before.task, x);
    json_auto_t *new = source_of_view(after.task, y), *listed = json_object();
    struct key_listing l = {
        .w = w, .all = all, .is_new = is_new, .sources = {old, new}, .listed = listed};
    align_commands(x, y);
    align_commands(y, x);
    plug_kv_array(w, "keys");
    mrt_differences_each(x, y, list_difference, &l);
    /* A file that is only respelled is not deployed, so sources can differ by themselves.
     */
    if (l.needs_sources && old != NULL && new != NULL) {
        mrt_differences_each(old, new, list_source_difference, &l);
    }
    if (json_object_size(listed) == 0 &&
        mrt_differences_exist(before.comparable, after.comparable)) {
        list_bare_key(&l, l.last_resort != NULL ? l.last_resort : MRT_GENERATED_KEY);
    }
    mu_jw_array_end(w);
    free(l.last_resort);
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
