/* See host_names.h. The attributes are read and written on the loop. Neither call syncs,
 * and a name must be stored before the agent can launch the container's successor. */
#include "host_names.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/xattr.h>

#include <muster/app.h>

#include "base/hash.h" /* NOLINT(include): the kit has a copy */
#include "containers/docker/text.h"
#include "host_settings.h"
#include "kit/alloc.h"

/* The hash that the value replaces follows, because services can share a volume. */
#define NAME_ATTRIBUTE "user.muster.hostname."

enum { NAME_DIGITS = sizeof(struct dkr_host_name) - 1, REPLICAS_MAX = 1024 };

/* The agent lists each persistent volume with its directory and a path in the sandbox. */
static const char *volume_directory(const struct mu_task_info *task, size_t i)
{
    const struct mu_volume *v = &task->container.volumes.v[i];
    bool is_persistent = v->host_path != NULL && v->host_path[0] == '/' &&
                         v->container_path != NULL && v->container_path[0] != '/';
    return is_persistent ? v->host_path : NULL;
}

static bool needs_host_name(const struct mu_task_info *task,
                            const struct mu_container_conduct *c)
{
    bool has_volume = false;
    for (size_t i = 0; i < task->container.volumes.count; i++) {
        has_volume |= volume_directory(task, i) != NULL;
    }
    return has_volume && c->is_service && !c->is_job_run && c->app_id != NULL;
}

static bool is_valid_host_name(const char *name)
{
    return strlen(name) == NAME_DIGITS && strspn(name, "0123456789abcdef") == NAME_DIGITS;
}

static const char *first_id_of(const struct mu_container_conduct *c)
{
    return c->first_app_id != NULL ? c->first_app_id : c->app_id;
}

/* The data of users depends on this function, so it must never change. */
static struct dkr_host_name hashed_name(const char *app, uint64_t number)
{
    struct dkr_host_name name;
    (void)snprintf(name.s, sizeof(name.s), "%012" PRIx64,
                   mu_siphash(number, 0, app, strlen(app)) >> 16); /* fits */
    return name;
}

static struct dkr_host_name name_of_instance(const struct mu_task_info *task,
                                             const struct mu_container_conduct *c,
                                             uint64_t number)
{
    const struct dkr_host_name hashed = hashed_name(first_id_of(c), number);
    mu_auto_free char *attribute = plug_format(NAME_ATTRIBUTE "%s", hashed.s);
    for (size_t i = 0; i < task->container.volumes.count; i++) {
        const char *directory = volume_directory(task, i);
        struct dkr_host_name stored = {0};
        /* The service itself can write the attribute. */
        if (directory != NULL &&
            lgetxattr(directory, attribute, stored.s, NAME_DIGITS) > 0 &&
            is_valid_host_name(stored.s)) {
            return stored;
        }
    }
    return hashed;
}

bool dkr_host_name_is_held(const struct mu_task_info *holder,
                           const char *held,
                           const struct mu_task_info *task,
                           const char *name)
{
    char own[MU_APP_ID_MAX], other[MU_APP_ID_MAX];
    return dkr_equal(held, name) && !dkr_equal(holder->id.s, task->id.s) &&
           mu_app_of_task(task->id.s, own) && mu_app_of_task(holder->id.s, other) &&
           dkr_equal(own, other);
}

static uint64_t choose_number(const struct dkr_name_holders *holders,
                              const struct mu_task_info *task,
                              const struct mu_container_conduct *c)
{
    if (c->number.is_given) {
        return (uint64_t)c->number.value;
    }
    uint64_t number = 0;
    while (number < REPLICAS_MAX &&
           holders->any_holds(holders->instance, task,
                              name_of_instance(task, c, number).s)) {
        number++;
    }
    return number;
}

struct dkr_host_name dkr_host_name_of_id(const char *container_id)
{
    struct dkr_host_name name = {0};
    size_t len = 0;
    for (const char *at = container_id; *at != '\0' && len < NAME_DIGITS; at++) {
        if (*at != '-') {
            name.s[len++] = *at;
        }
    }
    /* gethostbyname() takes a name without letters for an address, and fails. */
    if (name.s[strspn(name.s, "0123456789")] == '\0') {
        name.s[0] = 'a';
    }
    return name;
}

struct dkr_host_name dkr_host_names_choose(const struct dkr_name_holders *holders,
                                           const struct mu_task_info *task)
{
    DKR_AUTO_CONDUCT(c, task);
    if (!needs_host_name(task, c)) {
        return (struct dkr_host_name){0};
    }
    return name_of_instance(task, c, choose_number(holders, task, c));
}

static void store_host_name(const struct mu_host *host,
                            const struct mu_task_info *task,
                            const char *name,
                            const struct mu_container_conduct *c,
                            uint64_t number)
{
    const struct dkr_host_name hashed = hashed_name(first_id_of(c), number);
    if (dkr_equal(hashed.s, name)) {
        return;
    }
    mu_auto_free char *attribute = plug_format(NAME_ATTRIBUTE "%s", hashed.s);
    for (size_t i = 0; i < task->container.volumes.count; i++) {
        const char *directory = volume_directory(task, i);
        if (directory != NULL &&
            lsetxattr(directory, attribute, name, NAME_DIGITS, 0) < 0) {
            host->log(host, MU_WARN,
                      "a volume cannot store the host name; to keep it, set "
                      "'hostname' in the Compose file",
                      "app=%s hostname=%s volume=%s reason=%s", c->app_id, name,
                      directory, mu_strerror(-errno));
        }
    }
}

bool dkr_host_names_keep(const struct mu_host *host,
                         const struct dkr_name_holders *holders,
                         const struct mu_task_info *task,
                         const char *name)
{
    DKR_AUTO_CONDUCT(c, task);
    if (!is_valid_host_name(name) || !needs_host_name(task, c)) {
        return false;
    }
    uint64_t number = choose_number(holders, task, c);
    /* A replica may have its name under a higher number than the first free one. */
    bool is_replica = !c->number.is_given;
    for (uint64_t i = 0; is_replica && i < REPLICAS_MAX; i++) {
        if (dkr_equal(name_of_instance(task, c, i).s, name)) {
            number = i;
            break;
        }
    }
    /* This runs for a new container too, because its version may have added a volume. */
    store_host_name(host, task, name, c, number);
    return true;
}
