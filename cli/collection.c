/* See collection.h. Marathon's groups form a tree, and ids and dependencies in it can be
 * relative. This file turns the tree into lists with absolute ids. Then apps of different
 * sources can be compared, and sent in one request. */
#include "cli/collection.h"

#include <stdbool.h>
#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/fields.h"

enum { DEPTH_MAX = 100 };

/* Remove the list `old` if the app has the list `new`. Return true if that loses nothing,
 * because `old` only repeats the member `key` of the elements of `new`. */
static bool strip_old_form(json_t *app, const char *old, const char *new, const char *key)
{
    const json_t *values = json_object_get(app, old), *list = json_object_get(app, new);
    bool repeats = true;
    if (list == NULL) {
        return true;
    }
    for (size_t i = 0; repeats && i < json_array_size(values); i++) {
        repeats = json_equal(json_array_get(values, i),
                             json_object_get(json_array_get(list, i), key));
    }
    (void)json_object_del(app, old);
    return repeats;
}

/* Remove the state of an app. `uris` and `ports` are older forms of `fetch` and
 * `portDefinitions`, and Marathon refuses a definition with both. Return false if they
 * said something else. */
static bool strip_app(json_t *app)
{
    /* Marathon adds these members to its answers. They would make equal definitions
     * differ. */
    static const char *const names[] = {
        "version",     "versionInfo",     "deployments",           "tasks",
        "tasksStaged", "tasksRunning",    "tasksUnhealthy",        "tasksHealthy",
        "taskStats",   "lastTaskFailure", "readinessCheckResults",
    };
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        (void)json_object_del(app, names[i]);
    }
    /* The master uses `uris` if `fetch` is empty. */
    bool needs_uris = json_array_size(json_object_get(app, "fetch")) == 0 &&
                      json_array_size(json_object_get(app, "uris")) > 0;
    bool has_uris = needs_uris || strip_old_form(app, "uris", "fetch", "uri");
    return strip_old_form(app, "ports", "portDefinitions", "port") && has_uris;
}

void cli_collection_strip(json_t *group)
{
    size_t i;
    json_t *one;
    (void)json_object_del(group, "version");
    json_array_foreach (json_object_get(group, "apps"), i, one) {
        (void)strip_app(one); /* the two forms of an answer agree */
    }
    json_array_foreach (json_object_get(group, "pods"), i, one) {
        (void)json_object_del(one, "version");
    }
    json_array_foreach (json_object_get(group, "groups"), i, one) {
        cli_collection_strip(one);
    }
}

/* ---- service ports ---- */

/* Return an object whose names are the app's service ports. With `requirePorts` they are
 * ports of the host, which apps on different hosts may share on purpose. */
static json_t *service_ports_of(const json_t *app)
{
    const json_t *container = json_object_get(app, "container");
    const struct {
        const json_t *list;
        const char *key; /* NULL: the item is the number */
    } places[] = {
        {json_object_get(app, "ports"), NULL},
        {json_object_get(app, "portDefinitions"), "port"},
        {json_object_get(container, "portMappings"), "servicePort"},
        {json_object_get(json_object_get(container, "docker"), "portMappings"),
         "servicePort"},
    };
    json_t *ports = json_object(), *one;
    bool is_fixed = json_is_true(json_object_get(app, "requirePorts"));
    for (size_t k = is_fixed ? 2 : 0; k < MU_COUNT_OF(places); k++) {
        size_t i;
        json_array_foreach (places[k].list, i, one) {
            json_int_t port = json_integer_value(
                places[k].key != NULL ? json_object_get(one, places[k].key) : one);
            mu_auto_free char *name = mu_xasprintf("%" JSON_INTEGER_FORMAT, port);
            if (port > 0) {
                (void)json_object_set(ports, name, json_object_get(app, "id"));
            }
        }
    }
    return ports;
}

void cli_collection_find_clashes(const json_t *apps,
                                 const json_t *present,
                                 const json_t *replaced,
                                 json_t *warnings)
{
    json_auto_t *owners = json_object();
    json_t *app, *id;
    const char *port;
    size_t i;
    json_array_foreach (present, i, app) {
        if (cli_find(replaced, "id", cli_text(app, "id")) == NULL) {
            (void)json_object_update_new(owners, service_ports_of(app));
        }
    }
    json_array_foreach (apps, i, app) {
        json_auto_t *ports = service_ports_of(app);
        json_object_foreach (ports, port, id) {
            const char *owner = json_string_value(json_object_get(owners, port));
            if (owner != NULL) {
                json_t *text = json_sprintf(
                    "The service port %s belongs to %s too. A load balancer that uses "
                    "service ports cannot tell them apart, so change one of them.",
                    port, owner);
                (void)json_array_append_new(
                    warnings, json_pack("{s:O, s:o}", "id", id, "message", text));
            }
        }
    }
}

/* ---- reading ---- */

bool cli_is_job(const json_t *definition)
{
    return json_object_get(definition, "run") != NULL ||
           json_object_get(definition, "schedules") != NULL;
}

char *cli_collection_resolve(const char *group, const char *id)
{
    mu_auto_free char *base = mu_xstrdup(id[0] == '/' ? "" : group);
    size_t len = strlen(base);
    /* The root group is "/", and the ids below it must not begin with two slashes. */
    while (len > 0 && base[len - 1] == '/') {
        base[--len] = '\0';
    }
    /* Marathon allows paths as in a file system. */
    while (strncmp(id, "../", 3) == 0) {
        char *slash = strrchr(base, '/');
        /* There is nothing above the root, so ".." stays there. */
        if (slash != NULL) {
            *slash = '\0';
        }
        id += 3;
    }
    id += strspn(id, "/");
    size_t id_len = strlen(id);
    while (id_len > 0 && id[id_len - 1] == '/') {
        id_len--;
    }
    return mu_xasprintf("%s/%.*s", base, (int)id_len, id);
}

/* Append a string to the list, unless the list already contains it. */
static void add_text(json_t *list, const char *text)
{
    size_t i;
    json_t *one;
    json_array_foreach (list, i, one) {
        if (json_is_string(one) && strcmp(json_string_value(one), text) == 0) {
            return;
        }
    }
    (void)json_array_append_new(list, json_string(text));
}

static void note_dropped(struct cli_collection *c, const char *id, const char *message)
{
    (void)json_array_append_new(c->dropped,
                                json_pack("{s:s, s:s}", "id", id, "message", message));
}

/* Append the dependencies of the app or group `id` to `list` as absolute ids. Relative
 * ids are resolved against `group`. */
static void add_dependencies(struct cli_collection *c,
                             const char *id,
                             json_t *list,
                             const char *group,
                             const json_t *dependencies)
{
    size_t i;
    json_t *one;
    bool is_whole =
        dependencies == NULL || json_is_null(dependencies) || json_is_array(dependencies);
    json_array_foreach (dependencies, i, one) {
        if (json_is_string(one)) {
            mu_auto_free char *other =
                cli_collection_resolve(group, json_string_value(one));
            add_text(list, other);
        }
        is_whole = is_whole && json_is_string(one);
    }
    if (!is_whole) {
        note_dropped(c, id,
                     "'dependencies' is imported only as far as it is a list of ids.");
    }
}

static void
add_app(struct cli_collection *c, const char *group, const json_t *app, json_t *inherited)
{
    json_t *copy = json_deep_copy(app);
    mu_auto_free char *id = cli_collection_resolve(group, cli_text(app, "id"));
    json_t *dependencies = json_array();
    (void)json_array_extend(dependencies, inherited);
    /* Marathon resolves the dependencies of an app relative to the app's own group. */
    mu_auto_free char *parent = mu_xstrdup(id);
    *strrchr(parent, '/') = '\0';
    add_dependencies(c, id, dependencies, parent, json_object_get(app, "dependencies"));
    (void)json_object_set(
        c->changed, id,
        json_object_get(json_object_get(app, "versionInfo"), "lastConfigChangeAt"));
    if (!strip_app(copy)) {
        note_dropped(c, id,
                     "'uris' or 'ports' is not imported, because 'fetch' or "
                     "'portDefinitions' says something else.");
    }
    (void)json_object_set_new(copy, "id", json_string(id));
    (void)json_object_set_new(copy, "dependencies", dependencies);
    (void)json_array_append_new(c->apps, copy);
}

static void
add_pod(struct cli_collection *c, const char *group, const json_t *pod, json_t *inherited)
{
    mu_auto_free char *id = cli_collection_resolve(group, cli_text(pod, "id"));
    json_t *copy = json_deep_copy(pod);
    (void)json_object_del(copy, "version");
    (void)json_object_set_new(copy, "id", json_string(id));
    (void)json_array_append_new(c->pods, copy);
    if (json_array_size(inherited) > 0) {
        note_dropped(c, id,
                     "The 'dependencies' of its groups are not imported for a pod, so it "
                     "does not wait for them.");
    }
}

/* A definition outside of a group. Only a pod has `containers`. */
static void add_definition(struct cli_collection *c, const json_t *one, json_t *none)
{
    (json_object_get(one, "containers") != NULL ? add_pod : add_app)(c, "/", one, none);
}

/* Keep the members of a group that an import does not use. */
static void add_rest(struct cli_collection *c, const char *id, const json_t *group)
{
    static const char *const used[] = {"id",          "apps",         "pods",
                                       "groups",      "dependencies", "version",
                                       "enforceRole", "$schema",      "jobs"};
    json_t *rest = json_copy((json_t *)(uintptr_t)group);
    for (size_t i = 0; i < MU_COUNT_OF(used); i++) {
        (void)json_object_del(rest, used[i]);
    }
    if (json_object_size(rest) > 0) {
        (void)json_object_set_new(rest, "id", json_string(id));
        (void)json_array_append(c->rests, rest);
    }
    json_decref(rest);
}

static void add_job(struct cli_collection *c, const char *group, const json_t *job)
{
    (void)json_array_append_new(
        c->jobs, json_pack("{s:s, s:o}", "group", group, "job", json_deep_copy(job)));
}

static void add_group(struct cli_collection *c,
                      const char *id,
                      const json_t *group,
                      json_t *inherited,
                      int depth)
{
    size_t i;
    json_t *one;
    json_t *dependencies = json_array();
    (void)json_array_extend(dependencies, inherited);
    /* Muster has no dependencies of groups (docs/mesos/marathon-api.md). The masters
     * add a group's dependencies to each app of the group, and so does this function.
     * Otherwise an app in a file would differ from the same app in the cluster. */
    add_dependencies(c, id, dependencies, id, json_object_get(group, "dependencies"));
    if (strcmp(id, "/") != 0) {
        add_text(c->groups, id);
    }
    if (json_is_true(json_object_get(group, "enforceRole"))) {
        if (id[1] != '\0' && strchr(id + 1, '/') == NULL) {
            (void)json_object_set_new(c->enforcing, id, json_true());
        } else {
            note_dropped(c, id, "'enforceRole' is imported only for top-level groups.");
        }
    }
    add_rest(c, id, group);
    json_array_foreach (json_object_get(group, "apps"), i, one) {
        add_app(c, id, one, dependencies);
    }
    json_array_foreach (json_object_get(group, "pods"), i, one) {
        add_pod(c, id, one, dependencies);
    }
    json_array_foreach (json_object_get(group, "jobs"), i, one) {
        add_job(c, id, one);
    }
    json_array_foreach (json_object_get(group, "groups"), i, one) {
        /* A file can be nested deeper than any cluster, and must not exhaust the
         * stack. */
        if (depth < DEPTH_MAX) {
            mu_auto_free char *child = cli_collection_resolve(id, cli_text(one, "id"));
            add_group(c, child, one, dependencies, depth + 1);
        } else if (i == 0) {
            note_dropped(c, id,
                         "'groups' is not imported, because it is nested too deeply.");
        }
    }
    json_decref(dependencies);
}

int cli_collection_read(const json_t *json,
                        struct cli_collection *out,
                        struct mu_error *err)
{
    *out = (struct cli_collection){.apps = json_array(),
                                   .groups = json_array(),
                                   .pods = json_array(),
                                   .jobs = json_array(),
                                   .changed = json_object(),
                                   .rests = json_array(),
                                   .enforcing = json_object(),
                                   .dropped = json_array()};
    json_t *none = json_array();
    int status = 0;
    const json_t *list = json_is_array(json) ? json : NULL;
    if (json_object_get(json, "apps") != NULL || json_object_get(json, "pods") != NULL ||
        json_object_get(json, "groups") != NULL ||
        json_object_get(json, "jobs") != NULL) {
        const char *id = cli_text(json, "id");
        mu_auto_free char *root = cli_collection_resolve("/", id);
        add_group(out, root, json, none, 0);
    } else if (cli_is_job(json)) {
        add_job(out, "/", json);
    } else if (json_object_get(json, "id") != NULL) {
        add_definition(out, json, none);
    } else if (json_is_object(json_object_get(json, "app"))) {
        /* This is the answer of GET /v2/apps/{id}. */
        add_app(out, "/", json_object_get(json, "app"), none);
    } else if (list == NULL) {
        status = mu_fail(err, MU_E_INVALID,
                         "no apps found; expected a file written by 'muster export', or "
                         "a response from /v2/groups or /v2/apps");
    }
    size_t i;
    json_t *one;
    json_array_foreach (list, i, one) {
        if (cli_is_job(one)) {
            add_job(out, "/", one);
        } else {
            add_definition(out, one, none);
        }
    }
    json_decref(none);
    json_array_foreach (out->apps, i, one) {
        /* For a missing id, cli_collection_resolve() returns the path of the group and a
         * slash. */
        const char *id = cli_text(one, "id");
        if (status == 0 && (id[0] == '\0' || id[strlen(id) - 1] == '/')) {
            status = mu_fail(err, MU_E_INVALID, "app %zu has no id", i + 1);
        }
    }
    return status;
}

void cli_collection_release(struct cli_collection *c)
{
    json_decref(c->apps);
    json_decref(c->groups);
    json_decref(c->pods);
    json_decref(c->jobs);
    json_decref(c->changed);
    json_decref(c->rests);
    json_decref(c->enforcing);
    json_decref(c->dropped);
    *c = (struct cli_collection){0};
}

/* ---- parts ---- */

/* The place of a job in the tree of groups. The caller frees it. */
static char *path_of_job(const json_t *item)
{
    const char *id = cli_text(json_object_get(item, "job"), "id");
    bool is_whole = strchr(id, '.') != NULL && strchr(id, '/') == NULL;
    char *path = cli_collection_resolve(is_whole ? "/" : cli_text(item, "group"), id);
    for (char *p = path; (p = strchr(p, '.')) != NULL;) {
        *p = '/';
    }
    return path;
}

static bool is_within(const json_t *item, const char *group)
{
    if (json_object_get(item, "job") != NULL) {
        mu_auto_free char *path = path_of_job(item);
        return cli_is_below(path, group);
    }
    const char *id =
        json_is_string(item) ? json_string_value(item) : cli_text(item, "id");
    return cli_is_below(id, group);
}

const char *cli_collection_select(struct cli_collection *c, const json_t *ids)
{
    json_t *const lists[] = {c->apps, c->pods, c->groups, c->jobs};
    json_t *found = json_object();
    size_t k;
    json_t *id;
    for (size_t list = 0; list < MU_COUNT_OF(lists); list++) {
        for (size_t i = json_array_size(lists[list]); i > 0; i--) {
            bool is_wanted = false;
            json_array_foreach (ids, k, id) {
                if (is_within(json_array_get(lists[list], i - 1),
                              json_string_value(id))) {
                    (void)json_object_set_new(found, json_string_value(id), json_true());
                    is_wanted = true;
                }
                /* The role of the selected apps depends on their top-level group. */
                const char *group = json_string_value(json_array_get(lists[list], i - 1));
                is_wanted = is_wanted || (group != NULL &&
                                          json_object_get(c->enforcing, group) != NULL &&
                                          is_within(id, group));
            }
            if (!is_wanted) {
                (void)json_array_remove(lists[list], i - 1);
            }
        }
    }
    /* A group above the selected ones may have lost something of them. */
    for (size_t i = json_array_size(c->dropped); i > 0; i--) {
        const json_t *note = json_array_get(c->dropped, i - 1);
        bool is_wanted = false;
        json_array_foreach (ids, k, id) {
            is_wanted = is_wanted || is_within(note, json_string_value(id)) ||
                        is_within(id, cli_text(note, "id"));
        }
        if (!is_wanted) {
            (void)json_array_remove(c->dropped, i - 1);
        }
    }
    const char *unknown = NULL;
    json_array_foreach (ids, k, id) {
        if (unknown == NULL && json_object_get(found, json_string_value(id)) == NULL) {
            unknown = json_string_value(id);
        }
    }
    json_decref(found);
    return unknown;
}

json_int_t cli_collection_instances(const json_t *definition)
{
    const json_t *scaling = json_object_get(definition, "scaling"); /* of a pod */
    const json_t *place = scaling != NULL ? scaling : definition;
    /* Marathon's default is 1 instance. */
    return json_object_get(place, "instances") == NULL ? 1
                                                       : cli_integer(place, "instances");
}

void cli_collection_set_instances(json_t *definition, bool is_pod, json_int_t instances)
{
    json_t *place = definition;
    if (is_pod) {
        place = json_pack("{s:s}", "kind", "fixed");
        (void)json_object_update(place, json_object_get(definition, "scaling"));
        (void)json_object_set_new(definition, "scaling", place);
    }
    (void)json_object_set_new(place, "instances", json_integer(instances));
}

/* ---- differences ---- */

static bool has_items(const json_t *app, const char *name)
{
    const json_t *value = json_object_get(app, name);
    return json_array_size(value) > 0 || json_object_size(value) > 0;
}

static bool has_master_checks(const json_t *app)
{
    size_t i;
    json_t *check;
    json_array_foreach (json_object_get(app, "healthChecks"), i, check) {
        const char *protocol = cli_text(check, "protocol");
        /* Marathon's leader runs HTTP, HTTPS and TCP checks itself. All other checks run
         * on the agents, as they do in Muster. */
        if (strncmp(protocol, "MESOS_", 6) != 0 && strcmp(protocol, "COMMAND") != 0) {
            return true;
        }
    }
    return false;
}

static bool has_secrets(const json_t *app)
{
    return has_items(app, "secrets");
}

/* Apps have their volumes in `container`, and pods at the top. */
static bool has_volume(const json_t *app, const char *kind)
{
    const json_t *container = json_object_get(app, "container");
    size_t i;
    json_t *volume;
    json_array_foreach (json_object_get(container != NULL ? container : app, "volumes"),
                        i, volume) {
        if (has_items(volume, kind)) {
            return true;
        }
    }
    return false;
}

static bool has_persistent_volume(const json_t *app)
{
    return has_volume(app, "persistent");
}

static bool has_external_volume(const json_t *app)
{
    return has_volume(app, "external");
}

/* Return true if the value has, at any depth, a label whose name begins with `prefix`. */
static bool has_label(const json_t *value, const char *prefix)
{
    bool has = false;
    size_t i;
    const char *key;
    json_t *inner;
    json_object_foreach (json_object_get(value, "labels"), key, inner) {
        has = has || strncmp(key, prefix, strlen(prefix)) == 0;
    }
    json_object_foreach ((json_t *)(uintptr_t)value, key, inner) {
        has = has || has_label(inner, prefix);
    }
    json_array_foreach (value, i, inner) {
        has = has || has_label(inner, prefix);
    }
    return has;
}

static bool has_virtual_address(const json_t *app)
{
    return has_label(app, "VIP_");
}

/* docs/mesos/marathon-api.md lists all differences. This table has the differences
 * that people notice after they move apps from Marathon. Members that do not take effect
 * need no row, because the masters refuse them or warn of them. */
static const struct {
    bool (*concerns)(const json_t *app);
    const char *text;
} differences[] = {
    {has_master_checks, "Health checks run on the agents, not on the leading master. So "
                        "the agents' hosts must be able to reach the apps."},
    {has_secrets,
     "The 'source' of a secret names a file below the agents' --secrets_dir."},
    {has_persistent_volume, "The data of persistent volumes is not copied. New instances "
                            "begin with empty volumes."},
    {has_external_volume, "External volumes need agents with a --volume_program."},
    {has_virtual_address,
     "Labels such as VIP_0 are kept, but Muster provides no address for them."},
};

json_t *cli_collection_notes(const struct cli_collection *c)
{
    json_t *notes = json_array(), *all = json_copy(c->apps);
    (void)json_array_extend(all, c->pods);
    for (size_t d = 0; d < MU_COUNT_OF(differences); d++) {
        size_t count = 0;
        const char *first = "";
        size_t i;
        json_t *app;
        json_array_foreach (all, i, app) {
            if (differences[d].concerns(app)) {
                first = count == 0 ? cli_text(app, "id") : first;
                count++;
            }
        }
        /* Write one sentence for all affected apps. A list of hundreds of apps would hide
         * the other notes. */
        if (count > 0) {
            mu_auto_free char *text =
                count == 1 ? mu_xasprintf("%s: %s", first, differences[d].text)
                           : mu_xasprintf("%s and %zu more: %s", first, count - 1,
                                          differences[d].text);
            (void)json_array_append_new(notes, json_string(text));
        }
    }
    json_decref(all);
    return notes;
}

/* ---- refused definitions ---- */

size_t
cli_take_refused(json_t *list, const char *prefix, const json_t *details, json_t *refused)
{
    size_t count = 0;
    size_t i;
    json_t *one;
    json_array_foreach (details, i, one) {
        const char *path = cli_text(one, "path");
        const char *reason =
            json_string_value(json_array_get(json_object_get(one, "errors"), 0));
        uint64_t index;
        if (strncmp(path, prefix, strlen(prefix)) != 0) {
            continue;
        }
        path += strlen(prefix);
        mu_auto_free char *number = mu_xstrndup(path, strcspn(path, ")"));
        json_t *app = mu_parse_u64(number, &index, NULL) < 0
                          ? NULL
                          : json_array_get(list, (size_t)index);
        if (app != NULL && !json_is_null(app)) {
            const char *member = strchr(path, '/');
            mu_auto_free char *text = mu_xasprintf(
                "%s%s%s", member == NULL ? "" : member + 1, member == NULL ? "" : ": ",
                reason == NULL ? "not valid" : reason);
            json_t *item =
                json_pack("{s:s, s:s}", "id", cli_text(app, "id"), "reason", text);
            json_t *version = json_object_get(app, "version");
            if (version != NULL) {
                (void)json_object_set(item, "version", version);
            }
            (void)json_array_append_new(refused, item);
            /* Keep the other indexes as they are until all errors are read. */
            (void)json_array_set_new(list, (size_t)index, json_null());
            count++;
        }
    }
    for (i = json_array_size(list); i > 0; i--) {
        if (json_is_null(json_array_get(list, i - 1))) {
            (void)json_array_remove(list, i - 1);
        }
    }
    return count;
}
