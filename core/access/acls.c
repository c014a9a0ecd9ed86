/* See acls.h.
 *
 * A rule has a set of principals and a set of objects. A request names one principal and
 * one object. It can also leave out a name, which Mesos calls ANY. A set matches as it
 * does in Mesos:
 *
 *   set in the rule    matches          then allows
 *   ANY                every request    yes
 *   NONE               every request    no
 *   a list of names    a listed name    yes
 */
#include "access/acls.h"

#include <string.h>
#include <strings.h>

#include <jansson.h>

#include <muster/task.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/nearest.h"
#include "base/parse.h"
#include "base/vec.h"
#include "codec/json_util.h"
#include "credentials/json_place.h"

/* ---- actions ---- */

/* The actions that the file of --acls can have rules for, such as "view_tasks", and the
 * kind of object that each action applies to. */

enum acl_objects {
    ACL_NAMES,
    /* The names are paths, so "a/%" in a rule means everything below "a". */
    ACL_PATHS,
    ACL_HOSTS, /* "*.a.org" in a rule means every name that ends in ".a.org" */
    ACL_PORTS, /* a rule may name a range, such as "8000-8999" */
    /* The objects have no names, so a rule may only use ANY or NONE. */
    ACL_NO_NAMES,
};

struct acl_action {
    const char *key;
    const char *object; /* the JSON member of a rule that lists the objects */
    enum acl_objects objects;
};

/* Users bring their ACL files from Mesos, so this table has all keys of Mesos. Rules for
 * a feature that Muster lacks have no effect. */
static const struct acl_action acl_actions[] = {
    {"view_apps", "apps", ACL_PATHS},
    {"change_apps", "apps", ACL_PATHS},
    {"restore_volumes", "apps", ACL_PATHS},
    {"view_cluster", "cluster", ACL_NO_NAMES},
    {"change_cluster", "cluster", ACL_NO_NAMES},
    {"register_masters", "masters", ACL_NO_NAMES},
    {"use_secrets", "secrets", ACL_PATHS},
    {"set_secrets", "secrets", ACL_PATHS},
    {"claim_hosts", "hosts", ACL_HOSTS},
    {"claim_ports", "ports", ACL_PORTS},
    {"register_frameworks", "roles", ACL_PATHS},
    {"run_tasks", "users", ACL_NAMES},
    {"teardown_frameworks", "framework_principals", ACL_NAMES},
    {"reserve_resources", "roles", ACL_PATHS},
    {"unreserve_resources", "reserver_principals", ACL_NAMES},
    {"create_volumes", "roles", ACL_PATHS},
    {"resize_volumes", "roles", ACL_PATHS},
    {"destroy_volumes", "creator_principals", ACL_NAMES},
    {"create_block_disks", "roles", ACL_PATHS},
    {"destroy_block_disks", "roles", ACL_PATHS},
    {"create_mount_disks", "roles", ACL_PATHS},
    {"destroy_mount_disks", "roles", ACL_PATHS},
    {"destroy_raw_disks", "roles", ACL_PATHS},
    {"get_quotas", "roles", ACL_PATHS},
    {"update_quotas", "roles", ACL_PATHS},
    {"update_weights", "roles", ACL_PATHS},
    {"view_roles", "roles", ACL_PATHS},
    {"view_frameworks", "users", ACL_NAMES},
    {"view_tasks", "users", ACL_NAMES},
    {"view_executors", "users", ACL_NAMES},
    {"access_sandboxes", "users", ACL_NAMES},
    {"access_mesos_logs", "logs", ACL_NO_NAMES},
    {"view_flags", "flags", ACL_NO_NAMES},
    {"set_log_level", "level", ACL_NO_NAMES},
    {"get_endpoints", "paths", ACL_NAMES},
    {"register_agents", "agents", ACL_NO_NAMES},
    {"update_maintenance_schedules", "machines", ACL_NO_NAMES},
    {"get_maintenance_schedules", "machines", ACL_NO_NAMES},
    {"start_maintenances", "machines", ACL_NO_NAMES},
    {"stop_maintenances", "machines", ACL_NO_NAMES},
    {"get_maintenance_statuses", "machines", ACL_NO_NAMES},
    {"drain_agents", "agents", ACL_NO_NAMES},
    {"deactivate_agents", "agents", ACL_NO_NAMES},
    {"reactivate_agents", "agents", ACL_NO_NAMES},
    {"mark_agents_gone", "agents", ACL_NO_NAMES},
    {"view_resource_providers", "resource_providers", ACL_NO_NAMES},
    {"mark_resource_providers_gone", "resource_providers", ACL_NO_NAMES},
    {"modify_resource_provider_configs", "resource_providers", ACL_NO_NAMES},
    {"view_containers", "users", ACL_NAMES},
    {"launch_nested_containers_as_user", "users", ACL_NAMES},
    {"launch_nested_containers_under_parent_with_user", "users", ACL_NAMES},
    {"launch_nested_container_sessions_as_user", "users", ACL_NAMES},
    {"launch_nested_container_sessions_under_parent_with_user", "users", ACL_NAMES},
    {"attach_containers_input", "users", ACL_NAMES},
    {"attach_containers_output", "users", ACL_NAMES},
    {"kill_nested_containers", "users", ACL_NAMES},
    {"wait_nested_containers", "users", ACL_NAMES},
    {"remove_nested_containers", "users", ACL_NAMES},
    {"view_standalone_containers", "users", ACL_NO_NAMES},
    {"launch_standalone_containers", "users", ACL_NO_NAMES},
    {"kill_standalone_containers", "users", ACL_NO_NAMES},
    {"wait_standalone_containers", "users", ACL_NO_NAMES},
    {"remove_standalone_containers", "users", ACL_NO_NAMES},
    {"prune_images", "images", ACL_NO_NAMES},
};

static const size_t acl_action_count = MU_COUNT_OF(acl_actions);

int acls_action(const char *key)
{
    if (strcmp(key, "shutdown_frameworks") == 0) { /* up to Mesos 0.22 */
        key = "teardown_frameworks";
    }
    for (size_t i = 0; i < acl_action_count; i++) {
        if (strcmp(acl_actions[i].key, key) == 0) {
            return (int)i;
        }
    }
    return -1;
}

bool acls_find_action(const char *key, struct mu_acl_action *out)
{
    int i = acls_action(key);
    if (i >= 0) {
        const struct acl_action *a = &acl_actions[i];
        *out = (struct mu_acl_action){a->key, a->object, a->objects == ACL_PATHS};
    }
    return i >= 0;
}

/* Return the known key that is most similar to a misspelled key, or NULL. */
static const char *acl_action_nearest(const char *key)
{
    const char *names[MU_COUNT_OF(acl_actions)];
    for (size_t i = 0; i < acl_action_count; i++) {
        names[i] = acl_actions[i].key;
    }
    return nearest_name(key, names, acl_action_count);
}

/* ---- rules ---- */

enum set_type { SET_NAMES, SET_ANY, SET_NONE };

struct set {
    enum set_type type;
    struct mu_strings names;
};

struct rule {
    struct set principals, objects;
};

struct rules {
    MU_VEC(struct rule) list;
};

struct acls {
    bool is_permissive;
    struct rules *actions; /* one for each entry of acl_actions */
};

/* ---- parse ---- */

struct reader {
    const char *text;
    struct json_place place; /* of the value that is being read */
    struct mu_error *err;
};

static int refuse(const struct reader *r, const char *what)
{
    size_t line = 0;
    size_t column = 0;
    json_place_find(r->text, &r->place, &line, &column);
    return mu_fail(r->err, MU_E_INVALID, "line %zu column %zu: %s", line, column, what);
}

static int refuse_name(const struct reader *r, const char *what, const char *name)
{
    char text[200];
    (void)snprintf(text, sizeof(text), "%s '%.60s'", what, name);
    return refuse(r, text);
}

/* Parse "8000" or "8000-8999". */
static bool parse_ports(const char *text, uint64_t *out_first, uint64_t *out_last)
{
    size_t len = strcspn(text, "-");
    mu_auto_free char *first = mu_xstrndup(text, len);
    return mu_parse_u64(first, out_first, NULL) == 0 &&
           mu_parse_u64(text[len] != '\0' ? text + len + 1 : text, out_last, NULL) == 0 &&
           *out_first <= *out_last;
}

static int
read_names(struct reader *r, const json_t *values, enum acl_objects kind, struct set *out)
{
    if (!json_is_array(values)) {
        return refuse(r, "expected {\"type\": \"ANY\"}, {\"type\": \"NONE\"} or "
                         "{\"values\": [...]}");
    }
    for (size_t i = 0; i < json_array_size(values); i++) {
        const char *name = json_string_value(json_array_get(values, i));
        if (name == NULL) {
            return refuse(r, "the values must be strings");
        }
        uint64_t first, last;
        if (kind == ACL_PORTS && !parse_ports(name, &first, &last)) {
            return refuse_name(r, "write a port or a range such as 8000-8999, not", name);
        }
        if (kind == ACL_HOSTS &&
            strpbrk(name + (strncmp(name, "*.", 2) == 0), "*%/:") != NULL) {
            return refuse_name(r, "write a host such as a.org or *.a.org, not", name);
        }
        mu_strings_add(&out->names, name);
    }
    return 0;
}

static int
read_set(struct reader *r, json_t *json, enum acl_objects kind, struct set *out)
{
    const json_t *type = json_object_get(json, "type");
    const char *name = type != NULL ? json_string_value(type) : "SOME";
    const char *key;
    json_t *value;
    json_object_foreach (json, key, value) {
        if (strcmp(key, "type") != 0 && strcmp(key, "values") != 0) {
            return refuse_name(r, "unknown key", key);
        }
    }
    if (name != NULL && strcmp(name, "ANY") == 0) {
        out->type = SET_ANY;
        return 0;
    }
    if (name != NULL && strcmp(name, "NONE") == 0) {
        out->type = SET_NONE;
        return 0;
    }
    if (name == NULL || strcmp(name, "SOME") != 0) {
        return refuse(r, "the type must be \"ANY\", \"NONE\" or \"SOME\"");
    }
    if (kind == ACL_NO_NAMES) {
        return refuse(r, "the type must be \"ANY\" or \"NONE\" here");
    }
    out->type = SET_NAMES;
    return read_names(r, json_object_get(json, "values"), kind, out);
}

static int read_rule(struct reader *r,
                     json_t *json,
                     const struct acl_action *action,
                     struct rule *out)
{
    size_t found = 0;
    const char *key;
    json_t *value;
    r->place.depth = 3;
    r->place.index[2] = 0;
    json_object_foreach (json, key, value) {
        int status;
        if (strcmp(key, "principals") == 0) {
            status = read_set(r, value, ACL_NAMES, &out->principals);
        } else if (strcmp(key, action->object) == 0) {
            status = read_set(r, value, action->objects, &out->objects);
        } else {
            status = refuse_name(r, "unknown key", key);
        }
        if (status < 0) {
            return status;
        }
        found++;
        r->place.index[2]++;
    }
    r->place.depth = 2;
    /* "/shop/db" and "shop/db" are one secret, and requests name it without the slash. */
    for (size_t i = 0;
         i < out->objects.names.count && strcmp(action->object, "secrets") == 0; i++) {
        char *name = out->objects.names.v[i];
        memmove(name, name + (name[0] == '/'), strlen(name) + (name[0] != '/'));
    }
    /* jansson refuses duplicate keys, so a count of 2 means that the rule has both
     * sets. */
    return found == 2
               ? 0
               : refuse_name(r, "a rule needs the keys 'principals' and", action->object);
}

static int read_action(struct reader *r, const json_t *list, int action, struct acls *a)
{
    if (!json_is_array(list)) {
        return refuse(r, "the rules of an action must be a list");
    }
    struct rules *rules = &a->actions[action];
    int status = 0;
    for (size_t i = 0; status == 0 && i < json_array_size(list); i++) {
        r->place.depth = 2;
        r->place.index[1] = i;
        MU_VEC_PUSH_ZERO(&rules->list);
        status = read_rule(r, json_array_get(list, i), &acl_actions[action],
                           &rules->list.v[rules->list.count - 1]);
    }
    return status;
}

static int refuse_action(const struct reader *r, const char *key)
{
    const char *nearest = acl_action_nearest(key);
    char text[200];
    if (nearest == NULL) {
        return refuse_name(r, "unknown action", key);
    }
    (void)snprintf(text, sizeof(text), "unknown action '%.60s', did you mean '%s'?", key,
                   nearest);
    return refuse(r, text);
}

static int read_all(struct reader *r, json_t *root, struct acls *a)
{
    const char *key;
    json_t *value;
    size_t member = 0;
    int status = 0;
    json_object_foreach (root, key, value) {
        int action = acls_action(key);
        r->place = (struct json_place){.index = {member}, .depth = 1};
        if (strcmp(key, "permissive") == 0) {
            a->is_permissive = json_is_true(value);
            status = json_is_boolean(value)
                         ? 0
                         : refuse(r, "the value of this key must be true or false");
        } else if (action < 0) {
            status = refuse_action(r, key);
        } else {
            status = read_action(r, value, action, a);
        }
        if (status < 0) {
            return status;
        }
        member++;
    }
    return 0;
}

int acls_parse(const char *text, struct acls **out, struct mu_error *err)
{
    json_error_t where;
    json_auto_t *root = json_loads(text, JSON_REJECT_DUPLICATES, &where);
    if (root == NULL) {
        return mu_jr_explain(&where, err);
    }
    if (!json_is_object(root)) {
        return mu_fail(err, MU_E_INVALID, "not a JSON object");
    }
    struct acls *a = MU_NEW(struct acls);
    struct reader r = {.text = text, .err = err};
    a->is_permissive = true;
    a->actions = mu_xcalloc(acl_action_count, sizeof(*a->actions));
    int status = read_all(&r, root, a);
    if (status < 0) {
        acls_destroy(a);
        return status;
    }
    *out = a;
    return 0;
}

void acls_destroy(struct acls *a)
{
    if (a == NULL) {
        return;
    }
    for (size_t i = 0; i < acl_action_count; i++) {
        struct rules *rules = &a->actions[i];
        for (size_t k = 0; k < rules->list.count; k++) {
            mu_strings_release(&rules->list.v[k].principals.names);
            mu_strings_release(&rules->list.v[k].objects.names);
        }
        MU_VEC_RELEASE(&rules->list);
    }
    free(a->actions);
    free(a);
}

/* ---- evaluate ---- */

bool acls_has_rules(const struct acls *a, int action)
{
    MU_PRE(action >= 0 && (size_t)action < acl_action_count);
    return a->actions[action].list.count > 0;
}

/* Return whether `rule`, a name that is listed in a rule, matches this path. As in the
 * roles of Mesos, "a/%" is everything below "a", but not "a" itself. */
static bool is_same_path(const char *rule, const char *path)
{
    size_t len = strlen(rule);
    if (len < 2 || strcmp(rule + len - 2, "/%") != 0) {
        return strcmp(rule, path) == 0;
    }
    return strncmp(rule, path, len - 1) == 0 && path[len - 1] != '\0';
}

static bool is_same_name(const char *rule, const char *name, enum acl_objects kind)
{
    uint64_t first, last, port;
    if (kind == ACL_PORTS) {
        return parse_ports(rule, &first, &last) && mu_parse_u64(name, &port, NULL) == 0 &&
               first <= port && port <= last;
    }
    if (kind == ACL_HOSTS && rule[0] == '*' && strlen(name) >= strlen(rule)) {
        return strcasecmp(rule + 1, name + strlen(name) - strlen(rule + 1)) == 0;
    }
    return kind == ACL_PATHS ? is_same_path(rule, name)
                             : (kind == ACL_HOSTS ? strcasecmp : strcmp)(rule, name) == 0;
}

/* name is NULL if the request is about all principals or all objects. */
static bool set_matches(const struct set *s, const char *name, enum acl_objects kind)
{
    if (s->type != SET_NAMES) {
        return true;
    }
    for (size_t i = 0; name != NULL && i < s->names.count; i++) {
        if (is_same_name(s->names.v[i], name, kind)) {
            return true;
        }
    }
    return false;
}

/* Return the first rule that matches, or NULL. */
static const struct rule *
find_rule(const struct acls *a, int action, const char *principal, const char *object)
{
    MU_PRE(action >= 0 && (size_t)action < acl_action_count);
    const struct rules *rules = &a->actions[action];
    bool is_user = object != NULL && strcmp(acl_actions[action].object, "users") == 0;
    /* "www:" is the user "www" with its usual groups, also in a Docker container. */
    size_t len = is_user ? strcspn(object, ":") : 0;
    mu_auto_free char *plain =
        len > 0 && strcmp(object + len, ":") == 0 ? mu_xstrndup(object, len) : NULL;
    /* Only the agent knows which user a number stands for. It may be a forbidden one, as
     * may one of the hosts that a star stands for. */
    bool may_be_any = object == NULL ||
                      (acl_actions[action].objects == ACL_HOSTS && object[0] == '*') ||
                      (is_user && mu_parse_user_has_ids(plain != NULL ? plain : object));
    for (size_t i = 0; i < rules->list.count; i++) {
        const struct rule *r = &rules->list.v[i];
        if (!set_matches(&r->principals, principal, ACL_NAMES)) {
            continue;
        }
        /* A rule that lists objects by name does not match a request for all objects. The
         * exception is a rule that forbids the listed objects to everybody. */
        bool forbids_some = may_be_any && r->principals.type == SET_NONE &&
                            r->objects.type == SET_NAMES && r->objects.names.count > 0;
        if (forbids_some || set_matches(&r->objects, plain, ACL_NAMES) ||
            set_matches(&r->objects, object, acl_actions[action].objects)) {
            return r;
        }
    }
    return NULL;
}

bool acls_may(const struct acls *a, int action, const char *principal, const char *object)
{
    const struct rule *r = find_rule(a, action, principal, object);
    return r != NULL ? r->principals.type != SET_NONE && r->objects.type != SET_NONE
                     : a->is_permissive;
}

bool acls_has_match(const struct acls *a,
                    int action,
                    const char *principal,
                    const char *object)
{
    return find_rule(a, action, principal, object) != NULL;
}

int acls_principals(const struct acls *a, void (*cb)(void *, const void *), void *arg)
{
    static const char *const keys[] = {"view_apps", "change_apps", "run_tasks"};
    int count = 0;
    for (size_t k = 0; a != NULL && k < MU_COUNT_OF(keys); k++) {
        const struct rules *rules = &a->actions[acls_action(keys[k])];
        for (size_t i = 0; i < rules->list.count; i++) {
            const struct mu_strings *names = &rules->list.v[i].principals.names;
            for (size_t n = 0; n < names->count; n++, count++) {
                cb(arg, names->v[n]);
            }
        }
    }
    return count;
}

bool acls_may_some(const struct acls *a, int action, const char *principal)
{
    MU_PRE(action >= 0 && (size_t)action < acl_action_count);
    const struct rules *rules = &a->actions[action];
    for (size_t i = 0; i < rules->list.count; i++) {
        const struct rule *r = &rules->list.v[i];
        bool is_empty = r->objects.type == SET_NAMES && r->objects.names.count == 0;
        if (is_empty || !set_matches(&r->principals, principal, ACL_NAMES)) {
            continue;
        }
        bool is_allowed = r->principals.type != SET_NONE && r->objects.type != SET_NONE;
        /* A rule that forbids only some objects does not decide, because a later rule may
         * allow other objects. Every other rule decides. */
        if (is_allowed || r->objects.type != SET_NAMES) {
            return is_allowed;
        }
    }
    return a->is_permissive;
}

/* ---- compare ---- */

/* Return the first rule from *at on that is about the principal, or NULL. */
static const struct rule *
next_rule(const struct rules *rules, const char *principal, size_t *at)
{
    while (*at < rules->list.count) {
        const struct rule *r = &rules->list.v[(*at)++];
        if (set_matches(&r->principals, principal, ACL_NAMES)) {
            return r;
        }
    }
    return NULL;
}

static bool have_same_effect(const struct rule *a, const struct rule *b)
{
    bool is_same = (a->principals.type == SET_NONE) == (b->principals.type == SET_NONE) &&
                   a->objects.type == b->objects.type &&
                   a->objects.names.count == b->objects.names.count;
    for (size_t i = 0; is_same && i < a->objects.names.count; i++) {
        is_same = strcmp(a->objects.names.v[i], b->objects.names.v[i]) == 0;
    }
    return is_same;
}

bool acls_differ_for(const struct acls *a, const struct acls *b, const char *principal)
{
    bool differ = a->is_permissive != b->is_permissive;
    for (size_t i = 0; i < acl_action_count && !differ; i++) {
        size_t at_a = 0;
        size_t at_b = 0;
        const struct rule *in_a = NULL;
        /* An action without any rule may follow the rules of another action. */
        differ = acls_has_rules(a, (int)i) != acls_has_rules(b, (int)i);
        do {
            in_a = next_rule(&a->actions[i], principal, &at_a);
            const struct rule *in_b = next_rule(&b->actions[i], principal, &at_b);
            differ =
                differ || (in_a != NULL && in_b != NULL ? !have_same_effect(in_a, in_b)
                                                        : in_a != in_b);
        } while (in_a != NULL && !differ);
    }
    return differ;
}
