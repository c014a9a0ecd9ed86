/* See gaps.h. */
#include "apps/backups/gaps.h"

#include <strings.h>

#include "apps/app_borrows.h"
#include "containers/docker_options.h"
#include "kit/alloc.h"

#define IN_VOLUMES "container.volumes"
#define IN_PARAMETERS "container.docker.parameters"

static const char *const gap_reasons[] = {
    [PLUG_GAP_HOST_PATH] =
        "is not in the backup, because it is a path of the host. Use a "
        "persistent volume, or save the path in another way.",
    [PLUG_GAP_DOCKER_VOLUME] = "is not in the backup, because Docker keeps this volume. "
                               "Use a persistent volume, or save it in another way.",
    [PLUG_GAP_EXTERNAL] =
        "is not in the backup, because it is an external volume. Save it "
        "in its storage system.",
    [PLUG_GAP_OF_TASK] = "is not in the backup, and its data ends with the task. To keep "
                         "it, use a persistent volume.",
    [PLUG_GAP_BESIDE_DUMP] =
        "is not in the backup, because the method 'command' saves only "
        "its 'path'. Let the command dump this data too, or use "
        "another method.",
    [PLUG_GAP_AROUND_DUMP] =
        "has only the dump at 'backup.path' in the backup. Its other "
        "files are not saved.",
    [PLUG_GAP_BORROWED] =
        "is not in the backup, because it is borrowed. The app that lends "
        "it needs a 'backup' with the method 'freeze' or 'stop'.",
};

struct gap_search {
    const struct mu_app *app;
    plug_gap_cb cb;
    void *arg;
};

static void tell_gap(const struct gap_search *s,
                     enum plug_gap_kind kind,
                     const char *list,
                     const char *path)
{
    s->cb(s->arg, &(struct plug_gap){kind, list, path, gap_reasons[kind], NULL});
}

/* Does the relative path lead into the volume with this name? */
static bool leads_into(const char *path, const char *name)
{
    while (strncmp(path, "./", 2) == 0) {
        path += 2;
    }
    size_t len = strlen(name);
    return strncmp(path, name, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

/* ---- container.volumes ---- */

static bool leads_into_any_volume(const struct mu_app *app, const char *path)
{
    bool leads = false;
    for (size_t i = 0; i < app->disk_count; i++) {
        leads |= leads_into(path, app->disks[i].container_path);
    }
    for (size_t i = 0; i < app->borrows.count; i++) {
        leads |= leads_into(path, app->borrows.v[i].key);
    }
    for (size_t i = 0; i < app->externals.count; i++) {
        leads |= leads_into(path, app->externals.v[i].container_path);
    }
    return leads;
}

static bool has_volume_driver(const struct mu_app *app)
{
    bool has = false;
    for (size_t i = 0; i < app->parameters.count; i++) {
        has |= plug_option_is_in(" volume-driver ", app->parameters.v[i].key);
    }
    return has;
}

static void search_mount(const struct gap_search *s, const struct mu_volume *v)
{
    const char *source = v->host_path != NULL ? v->host_path : "";
    if (v->read_only) {
        return;
    }
    if (source[0] == '/' && plug_may_hold_data(source)) {
        tell_gap(s, PLUG_GAP_HOST_PATH, IN_VOLUMES, v->container_path);
    } else if (source[0] != '/' && !leads_into_any_volume(s->app, source)) {
        tell_gap(s, has_volume_driver(s->app) ? PLUG_GAP_DOCKER_VOLUME : PLUG_GAP_OF_TASK,
                 IN_VOLUMES, v->container_path);
    }
}

static void search_disk(const struct gap_search *s,
                        const struct mu_persistent_volume *d,
                        const char *dump)
{
    const char *name = d->container_path;
    if (strcmp(dump, name) != 0 && !plug_is_pin(name, d->size_milli)) {
        tell_gap(s, leads_into(dump, name) ? PLUG_GAP_AROUND_DUMP : PLUG_GAP_BESIDE_DUMP,
                 IN_VOLUMES, name);
    }
}

/* Without a mount, the app uses the volume in its sandbox. */
static void search_loan(const struct gap_search *s, const struct plug_borrow *b)
{
    bool is_mounted = false, is_written = false;
    for (size_t i = 0; i < s->app->volumes.count; i++) {
        const struct mu_volume *v = &s->app->volumes.v[i];
        if (v->host_path != NULL && leads_into(v->host_path, b->path)) {
            is_mounted = true;
            is_written |= !v->read_only;
        }
    }
    if (is_mounted ? is_written : !plug_is_pin_name(b->volume)) {
        s->cb(s->arg, &(struct plug_gap){PLUG_GAP_BORROWED, "borrows", b->path,
                                         gap_reasons[PLUG_GAP_BORROWED], b->lender});
    }
}

/* ---- options of Docker ---- */

struct engine_mount {
    const char *source, *target;
    bool is_read_only, is_tmpfs;
};

/* "TARGET", or "SOURCE:TARGET" with any ":OPTIONS". The result points into the text. */
static struct engine_mount parse_volume_option(char *text)
{
    struct engine_mount m = {.source = ""};
    if (strchr(text, ':') != NULL) {
        m.source = strsep(&text, ":");
    }
    m.target = strsep(&text, ":");
    while (text != NULL) {
        m.is_read_only |= strcmp(strsep(&text, ","), "ro") == 0;
    }
    return m;
}

/* A line of CSV with "KEY=VALUE" in each field. The result points into the text. */
static struct engine_mount parse_mount_option(char *text)
{
    struct engine_mount m = {.source = "", .target = ""};
    while (text != NULL) {
        bool is_quoted = text[0] == '"';
        text += is_quoted;
        char *value = strsep(&text, is_quoted ? "\"" : ",");
        const char *key = strsep(&value, "=");
        const char *given = value != NULL ? value : "true";
        if (plug_option_is_in(" source src ", key)) {
            m.source = given;
        } else if (plug_option_is_in(" target destination dst ", key)) {
            m.target = given;
        } else if (plug_option_is_in(" readonly ro ", key)) {
            m.is_read_only = strcasecmp(given, "true") == 0 || strcmp(given, "1") == 0;
        } else if (strcmp(given, "type=tmpfs") == 0 || strcmp(given, "tmpfs") == 0) {
            m.is_tmpfs |= plug_option_is_in(" type volume-opt ", key);
        }
    }
    return m;
}

static void search_parameter(const struct gap_search *s, const struct mu_pair *p)
{
    mu_auto_free char *text = mu_xstrdup(p->value != NULL ? p->value : "");
    if (plug_option_is_in(" volumes-from ", p->key) && strstr(text, ":ro") == NULL) {
        tell_gap(s, PLUG_GAP_DOCKER_VOLUME, IN_PARAMETERS, text);
    }
    if (!plug_option_is_in(" mount volume v ", p->key)) {
        return;
    }
    const struct engine_mount m = plug_option_is_in(" mount ", p->key)
                                      ? parse_mount_option(text)
                                      : parse_volume_option(text);
    if (m.is_read_only || m.is_tmpfs || !plug_may_hold_data(m.source)) {
        return;
    }
    if (m.source[0] != '\0') {
        tell_gap(s, m.source[0] == '/' ? PLUG_GAP_HOST_PATH : PLUG_GAP_DOCKER_VOLUME,
                 IN_PARAMETERS, m.target);
    } else if (mu_pairs_get(&s->app->labels, "MUSTER_COMPOSE_PRIVATE") == NULL) {
        /* A service with that label has such a volume only if it calls it temporary. */
        tell_gap(s, PLUG_GAP_OF_TASK, IN_PARAMETERS, m.target);
    }
}

/* ---- the whole ---- */

void plug_gaps_each(const struct mu_app *app, const char *dump, plug_gap_cb cb, void *arg)
{
    const struct gap_search s = {app, cb, arg};
    for (size_t i = 0; i < app->volumes.count; i++) {
        search_mount(&s, &app->volumes.v[i]);
    }
    for (size_t i = 0; i < app->externals.count; i++) {
        if (!app->externals.v[i].read_only) {
            tell_gap(&s, PLUG_GAP_EXTERNAL, IN_VOLUMES,
                     app->externals.v[i].container_path);
        }
    }
    for (size_t i = 0; i < app->parameters.count; i++) {
        search_parameter(&s, &app->parameters.v[i]);
    }
    for (size_t i = 0; dump[0] != '\0' && i < app->disk_count; i++) {
        search_disk(&s, &app->disks[i], dump);
    }
    for (size_t i = 0; i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        search_loan(&s, &b);
    }
}

bool plug_saves_whole_volumes(const struct mu_app *app)
{
    /* The JSON is compact, and a quote inside a user's text has a backslash before it. */
    return app != NULL && app->backup_json != NULL &&
           strstr(app->backup_json, "\"method\":\"command\"") == NULL;
}
