/* The member `roleCheck` of an entry of `expose`, and how the app scheduler learns its
 * results from the plugin `services`.
 *
 * The member is stored as site.h says, as {"path":"/primary","port":"api"}. The port is a
 * name, an index, or absent. The check covers its entry's port in all entries. */
#ifndef PLUG_TRAFFIC_ROLE_CHECK_H
#define PLUG_TRAFFIC_ROLE_CHECK_H

#include "apps/app_ports.h"
#include "services/traffic/site.h"

#define PLUG_ROLE_NAME_LETTERS                                                           \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"

struct plug_role_check {
    char path[PLUG_PATH_MAX + 1];
    int port; /* the index of the port that answers the check; -1: the app lacks it */
};

/* Such a path needs no escape in JSON or in HAProxy's configuration. */
static inline bool plug_is_role_path(const char *text)
{
    size_t len = strspn(text, PLUG_ROLE_NAME_LETTERS "/~?=&%+:");
    return text[0] == '/' && text[len] == '\0' && len <= PLUG_PATH_MAX;
}

/* Returns false if the entry has no check. */
static inline bool
plug_role_check_at(const struct mu_app *app, size_t entry, struct plug_role_check *out)
{
    const char *path = plug_site_get(app, entry, "path");
    if (path == NULL || sscanf(path, "\"%255[^\"]", out->path) != 1) {
        return false;
    }
    const char *port = plug_site_get(app, entry, "port");
    char name[PLUG_PATH_MAX + 1];
    struct mu_exposed asked = app->exposed[entry];
    if (port != NULL) {
        asked.port_name = sscanf(port, "\"%255[^\"]", name) == 1 ? name : NULL;
        asked.port_index = 0;
        for (; *port >= '0' && *port <= '9'; port++) {
            asked.port_index = asked.port_index * 10 + (uint32_t)(*port - '0');
        }
    }
    out->port = plug_exposed_port(app, &asked);
    return true;
}

/* The same for the port with this index. */
static inline bool
plug_role_check_of(const struct mu_app *app, int port, struct plug_role_check *out)
{
    for (size_t i = 0; i < app->exposed_count; i++) {
        if (plug_role_check_at(app, i, out) &&
            plug_exposed_port(app, &app->exposed[i]) == port) {
            return true;
        }
    }
    return false;
}

/* The index of the port of the first check, or -1. That check says which instances are
 * the app's holders. app may be NULL. */
static inline int plug_role_port(const struct mu_app *app)
{
    for (size_t i = 0; app != NULL && i < app->exposed_count; i++) {
        if (plug_site_get(app, i, "roleCheck") != NULL) {
            return plug_exposed_port(app, &app->exposed[i]);
        }
    }
    return -1;
}

static inline bool plug_has_role_check(const struct mu_app *app)
{
    return plug_role_port(app) >= 0;
}

#define PLUG_ROLES_INTERFACE "role_checks"

/* Loop thread. */
struct plug_role_calls {
    uint32_t struct_size;
    /* Return an enum mu_role_check for a task, or a pod's instance. `app` is the current
     * definition, and has a check. */
    uint32_t (*result)(void *instance, const struct mu_app *app, const char *task_id);
    /* cb runs when a result has changed. There is one such callback, or NULL. */
    void (*watch)(void *instance, void (*cb)(void *arg, const char *app_id), void *arg);
};

struct plug_roles {
    const struct plug_role_calls *calls; /* NULL: no plugin offers them */
    void *instance;
};

#endif
