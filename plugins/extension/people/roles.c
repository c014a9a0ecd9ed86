/* See roles.h. */
#include "roles.h"

#include <strings.h>

#include "apps/secret_names.h"
#include "base/alloc.h"
#include "base/parse.h"
#include "services/traffic/routes.h"

enum { LIST_MAX = 1000 };

enum scope { EVERYWHERE, APPS, SECRETS, HOSTS, PORTS };

/* The object of an action about tasks is a system user. Its handler also asks about the
 * task's app, and about MU_ACTION_REACH_HOSTS. */
static const struct {
    enum mu_action action;
    enum ppl_role from;
    enum scope scope;
} allowed[] = {
    {MU_ACTION_VIEW_APPS, PPL_VIEWER, APPS},
    {MU_ACTION_OPEN, PPL_VIEWER, EVERYWHERE},
    {MU_ACTION_READ, PPL_VIEWER, EVERYWHERE},
    {MU_ACTION_GET_ENDPOINTS, PPL_VIEWER, EVERYWHERE},
    {MU_ACTION_VIEW_FRAMEWORKS, PPL_VIEWER, EVERYWHERE},
    {MU_ACTION_VIEW_TASKS, PPL_VIEWER, EVERYWHERE},
    {MU_ACTION_VIEW_EXECUTORS, PPL_VIEWER, EVERYWHERE},
    {MU_ACTION_ACCESS_SANDBOXES, PPL_VIEWER, EVERYWHERE},
    {MU_ACTION_CHANGE_APPS, PPL_DEPLOYER, APPS},
    {MU_ACTION_VIEW_VARIABLES, PPL_DEPLOYER, APPS},
    {MU_ACTION_RUN_TASKS, PPL_DEPLOYER, EVERYWHERE},
    {MU_ACTION_USE_SECRETS, PPL_DEPLOYER, SECRETS},
    {MU_ACTION_KEEP_SECRETS, PPL_DEPLOYER, SECRETS},
    {MU_ACTION_SET_SECRETS, PPL_DEPLOYER, SECRETS},
    {MU_ACTION_CLAIM_HOSTS, PPL_DEPLOYER, HOSTS},
    {MU_ACTION_CLAIM_PORTS, PPL_DEPLOYER, PORTS},
    {MU_ACTION_RUN_IN_CONTAINERS, PPL_OPERATOR, EVERYWHERE},
    {MU_ACTION_RESTORE_VOLUMES, PPL_OPERATOR, APPS},
};

enum ppl_role ppl_role_parse(const char *name)
{
    static const char *const names[] = {"", "viewer", "deployer", "operator", "admin"};
    enum ppl_role role = PPL_ADMIN;
    while (role > PPL_NOBODY && strcmp(names[role], name) != 0) {
        role--;
    }
    return role;
}

/* Copy the next item of a list. Returns false at the list's end. */
static bool next_item(const char **list, char out[LIST_MAX + 1])
{
    size_t len = strcspn(*list, ",");
    if (**list == '\0' || len > LIST_MAX) {
        return false;
    }
    memcpy(out, *list, len);
    out[len] = '\0';
    *list += len + ((*list)[len] == ',');
    return true;
}

/* Parse "8000" or "8000-8099". */
static bool parse_ports(const char *text, uint64_t out[2])
{
    size_t len = strcspn(text, "-");
    mu_auto_free char *first = mu_xstrndup(text, len);
    return mu_parse_u64(first, &out[0], NULL) == 0 &&
           mu_parse_u64(text[len] != '\0' ? text + len + 1 : text, &out[1], NULL) == 0 &&
           out[0] >= 1 && out[0] <= out[1] && out[1] <= 65535;
}

/* An object of NULL stands for all. */
static bool item_covers(const char *item, enum scope scope, const char *object)
{
    size_t len = strlen(item);
    uint64_t own[2], asked[2];
    if (scope == PORTS) {
        return parse_ports(item, own) &&
               parse_ports(object != NULL ? object : "1-65535", asked) &&
               own[0] <= asked[0] && asked[1] <= own[1];
    }
    if (strcmp(item, scope == HOSTS ? "*" : "/") == 0) {
        return true;
    }
    if (object == NULL || len == 0) {
        return false;
    }
    if (scope == HOSTS) {
        return item[0] == '*'
                   ? strlen(object) >= len &&
                         strcasecmp(item + 1, object + strlen(object) - (len - 1)) == 0
                   : strcasecmp(item, object) == 0;
    }
    return strncmp(item, object, len) == 0 &&
           (object[len] == '\0' || object[len] == '/') && strstr(object, "/..") == NULL;
}

static bool covers(const char *list, enum scope scope, const char *object)
{
    for (char item[LIST_MAX + 1]; next_item(&list, item);) {
        if (item_covers(item, scope, object)) {
            return true;
        }
    }
    return false;
}

static bool covers_all(const char *list, enum scope scope, const char *objects)
{
    for (char item[LIST_MAX + 1]; next_item(&objects, item);) {
        if (!covers(list, scope, item)) {
            return false;
        }
    }
    return true;
}

static bool is_list(const char *list, enum scope scope)
{
    bool is_good = strlen(list) <= LIST_MAX;
    uint64_t ports[2];
    for (char item[LIST_MAX + 1]; is_good && next_item(&list, item);) {
        is_good =
            scope == PORTS ? parse_ports(item, ports)
            : scope == HOSTS
                ? strcmp(item, "*") == 0 || plug_is_route_host(item)
                : strcmp(item, "/") == 0 ||
                      (plug_is_route_path(item) &&
                       item[strspn(item, "abcdefghijklmnopqrstuvwxyz0123456789-./")] ==
                           '\0');
    }
    return is_good;
}

const char *ppl_rights_fault(const struct ppl_rights *r)
{
    bool has_claims = r->hosts[0] != '\0' || r->ports[0] != '\0';
    if (r->role == PPL_NOBODY) {
        return "'role' must be viewer, deployer, operator or admin.";
    }
    if (r->role == PPL_ADMIN) {
        return has_claims || r->apps[0] != '\0' ? "An admin may do everything, and takes "
                                                  "no 'apps', 'hosts' or 'ports'."
                                                : NULL;
    }
    if (r->role == PPL_VIEWER && has_claims) {
        return "A viewer changes nothing, and takes no 'hosts' or 'ports'.";
    }
    if (r->apps[0] == '\0') {
        return "'apps' (--apps) is required for this role: groups such as /shop,/blog, "
               "or / for all.";
    }
    if (!is_list(r->apps, APPS)) {
        return "'apps' must name groups, such as /shop,/blog, in at most 1,000 bytes. / "
               "stands for all.";
    }
    if (!is_list(r->hosts, HOSTS)) {
        return "'hosts' must be names in lower case, such as example.org,*.example.org, "
               "in at most 1,000 bytes.";
    }
    return is_list(r->ports, PORTS) ? NULL
                                    : "'ports' must be ports or ranges, such as "
                                      "8000-8099,9000, in at most 1,000 bytes.";
}

const char *ppl_rights_excess(const struct ppl_rights *r, const struct ppl_rights *limit)
{
    return limit->role == PPL_ADMIN                     ? NULL
           : r->role > limit->role                      ? "role"
           : !covers_all(limit->apps, APPS, r->apps)    ? "apps"
           : !covers_all(limit->hosts, HOSTS, r->hosts) ? "hosts"
           : !covers_all(limit->ports, PORTS, r->ports) ? "ports"
                                                        : NULL;
}

/* The secret "shop/db" belongs to the group /shop. */
static bool has_secret(const char *apps, const char *source)
{
    struct plug_secret_name name;
    mu_auto_free char *id = source != NULL && plug_secret_name(source, &name)
                                ? mu_xasprintf("/%s", name.s)
                                : NULL;
    return covers(apps, APPS, id);
}

bool ppl_rights_allow(const struct ppl_rights *r,
                      enum mu_action action,
                      const char *object,
                      bool is_any)
{
    /* Agents, masters and frameworks outlast a token, and sign in with --credentials. */
    if (r->role == PPL_ADMIN) {
        return action != MU_ACTION_REGISTER_AGENTS &&
               action != MU_ACTION_REGISTER_MASTERS &&
               !(action == MU_ACTION_REGISTER_FRAMEWORKS && is_any);
    }
    for (size_t i = 0; i < MU_COUNT_OF(allowed); i++) {
        enum scope scope = allowed[i].scope;
        if (allowed[i].action == action && r->role >= allowed[i].from) {
            const char *list = scope == HOSTS   ? r->hosts
                               : scope == PORTS ? r->ports
                                                : r->apps;
            return scope == EVERYWHERE ||
                   (is_any             ? list[0] != '\0'
                    : scope == SECRETS ? has_secret(list, object)
                                       : covers(list, scope, object));
        }
    }
    return false;
}
