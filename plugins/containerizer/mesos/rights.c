#include "rights.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "confine/capabilities.h"
#include "containers/docker/host_settings.h"
#include "containers/linux_info.h"
#include "kit/alloc.h"
#include "kit/files.h"

static bool has_user(const struct mu_task_info *task)
{
    return task->command.user != NULL && task->command.user[0] != '\0';
}

/* Applies the "wishes" of a task (containers/linux_info.h). A task can ask for
 * capabilities, a seccomp profile or rlimits that differ from the agent's flags. */

static const struct mu_container_info no_wishes;

/* Return the container of the task's group, which holds the defaults for the task. */
static const struct mu_container_info *group_of(const struct mu_task_info *task)
{
    const struct mu_executor_info *e = task->executor;
    return e != NULL && (e->type == MU_EXECUTOR_GROUP || !MU_ID_EMPTY(task->group))
               ? &e->container
               : &no_wishes;
}

/* Two keys that belong together come from one container: from the task's own if it has
 * one of them, and else from its group's. */
static const struct mu_container_info *
asker(const struct mu_task_info *task, const char *key, const char *other)
{
    const struct mu_pairs *own = &task->container.parameters;
    return mu_pairs_get(own, key) != NULL || mu_pairs_get(own, other) != NULL
               ? &task->container
               : group_of(task);
}

bool nat_rights_are_as_in_docker(const struct mu_task_info *task)
{
    DKR_AUTO_CONDUCT(conduct, task);
    return conduct->is_confined;
}

bool nat_rights_name_profile(const struct mu_task_info *task)
{
    const struct mu_pairs *asked =
        &asker(task, PLUG_SECCOMP_PROFILE, PLUG_SECCOMP_UNCONFINED)->parameters;
    return mu_pairs_get(asked, PLUG_SECCOMP_PROFILE) != NULL ||
           mu_pairs_get(asked, PLUG_SECCOMP_UNCONFINED) != NULL;
}

/* Return true if the task asks for capabilities, a profile or rlimits of its own. */
static bool confine_is_asked(const struct mu_task_info *task)
{
    static const char *const keys[] = {PLUG_EFFECTIVE_CAPABILITIES,
                                       PLUG_BOUNDING_CAPABILITIES, PLUG_SECCOMP_PROFILE,
                                       PLUG_SECCOMP_UNCONFINED, PLUG_RLIMIT};
    for (size_t i = 0; i < PLUG_COUNT_OF(keys); i++) {
        if (mu_pairs_get(&asker(task, keys[i], keys[i])->parameters, keys[i]) != NULL) {
            return true;
        }
    }
    return nat_rights_are_as_in_docker(task);
}

static int choose_rlimits(const struct mu_container_info *c,
                          struct nat_confine *io,
                          struct mu_error *err)
{
    for (size_t i = 0; i < c->parameters.count; i++) {
        const struct mu_pair *p = &c->parameters.v[i];
        if (strcmp(p->key, PLUG_RLIMIT) == 0 &&
            !plug_rlimits_put(&io->rlimits, p->value)) {
            return mu_fail(err, MU_E_INVALID, "'%s' is not an rlimit", p->value);
        }
    }
    return 0;
}

/* Read a list such as "NET_RAW,KILL". Returns 1 if the app has such a list, 0 if not. */
static int read_asked(const struct mu_container_info *c,
                      const char *key,
                      uint64_t *out,
                      struct mu_error *err)
{
    const char *list = mu_pairs_get(&c->parameters, key);
    if (list == NULL) {
        return 0;
    }
    char *copy = plug_strdup(list);
    char *save = NULL;
    int rc = 1;
    *out = 0;
    for (const char *name = strtok_r(copy, ",", &save); name != NULL && rc > 0;
         name = strtok_r(NULL, ",", &save)) {
        if (!nat_capability_add(name, out)) {
            rc = mu_fail(err, MU_E_INVALID, "'%s' is not a capability", name);
        }
    }
    free(copy);
    return rc;
}

/* Refuse capabilities that are not in the allowed set. */
static int
check_asked(uint64_t asked, uint64_t allowed, const char *limit, struct mu_error *err)
{
    char names[128];
    if ((asked & ~allowed) == 0) {
        return 0;
    }
    nat_capabilities_format(asked & ~allowed, names, sizeof(names));
    return mu_fail(err, -EPERM, "the app asks for the capability %s, but %s", names,
                   limit);
}

struct asked {
    bool has_effective, has_bounding;
    uint64_t effective, bounding;
};

/* An app may always ask for fewer capabilities than its user has. It gets additional
 * capabilities only if --bounding_capabilities contains them. Otherwise an app that may
 * not run as root could make itself as powerful as root. */
static int check_all(const struct asked *a,
                     const struct nat_confine *flags,
                     bool is_root,
                     struct mu_error *err)
{
    static const char flag[] = "--bounding_capabilities of the agent does not allow it";
    uint64_t limit = flags->has_bounding ? flags->bounding : NAT_ALL_CAPABILITIES;
    int rc = a->has_bounding ? check_asked(a->bounding, limit, flag, err) : 0;
    if (rc == 0 && a->has_effective) {
        rc = check_asked(a->effective, flags->has_bounding || is_root ? limit : 0, flag,
                         err);
    }
    if (rc == 0 && a->has_effective && a->has_bounding) {
        rc = check_asked(a->effective, a->bounding,
                         "its boundingCapabilities do not contain it", err);
    }
    return rc == 0 && geteuid() != 0
               ? mu_fail(err, -EPERM,
                         "capabilities of an app need an agent that runs as root")
               : rc;
}

/* Replace the capabilities from the flags in *io with the app's capabilities. */
static int choose_capabilities(const struct mu_container_info *c,
                               bool is_root,
                               struct nat_confine *io,
                               struct mu_error *err)
{
    struct asked a = {0};
    int rc = read_asked(c, PLUG_EFFECTIVE_CAPABILITIES, &a.effective, err);
    a.has_effective = rc > 0;
    if (rc >= 0) {
        rc = read_asked(c, PLUG_BOUNDING_CAPABILITIES, &a.bounding, err);
        a.has_bounding = rc > 0;
    }
    if (rc < 0 || (!a.has_effective && !a.has_bounding)) {
        return rc;
    }
    rc = check_all(&a, io, is_root, err);
    if (rc < 0) {
        return rc;
    }
    if (a.has_bounding || !io->has_bounding) {
        io->has_bounding = true;
        io->bounding = a.has_bounding ? a.bounding : a.effective;
    }
    if (a.has_effective) {
        io->has_effective = true;
        io->effective = a.effective;
    }
    io->effective &= io->bounding;
    return 0;
}

/* Merge the wishes with the flags. is_root: the task's user is root. Fails if the app
 * asks for more than it may have, or if its profile cannot be read. Blocks. The caller
 * releases *out, also after an error. */
static int confine_for_task(const struct nat_confine *flags,
                            const struct mu_task_info *task,
                            bool is_root,
                            struct nat_confine *out,
                            struct mu_error *err)
{
    const struct mu_container_info *c =
        asker(task, PLUG_SECCOMP_PROFILE, PLUG_SECCOMP_UNCONFINED);
    const char *profile = mu_pairs_get(&c->parameters, PLUG_SECCOMP_PROFILE);
    bool is_unconfined = mu_pairs_get(&c->parameters, PLUG_SECCOMP_UNCONFINED) != NULL;
    *out = *flags;
    out->filter = (struct nat_filter){0}; /* that filter belongs to `flags` */
    int rc = choose_capabilities(
        asker(task, PLUG_EFFECTIVE_CAPABILITIES, PLUG_BOUNDING_CAPABILITIES), is_root,
        out, err);
    rc = rc < 0 ? rc : choose_rlimits(group_of(task), out, err);
    rc = rc < 0 ? rc : choose_rlimits(&task->container, out, err);
    if (rc < 0 || is_unconfined) {
        return rc;
    }
    if (profile == NULL) {
        profile = flags->profile_name;
    } else if (strchr(profile, '/') != NULL) {
        return mu_fail(err, MU_E_INVALID, "seccomp profile '%s' is not a file name",
                       profile);
    }
    /* Build the filter again, because it depends on the capabilities. */
    return nat_confine_use_profile(out, profile, err);
}

bool nat_rights_are_special(const struct mu_task_info *task)
{
    return has_user(task) || confine_is_asked(task);
}

int nat_rights_find(const struct nat_confine *flags,
                    const struct mu_task_info *task,
                    struct nat_rights *out,
                    struct mu_error *err)
{
    struct nat_rights r = *out;
    int rc = r.has_user ? 0 : nat_user_find(task->command.user, &r.user, err);
    if (rc == 0 && confine_is_asked(task)) {
        bool is_root = (r.user.must_switch ? r.user.uid : geteuid()) == 0;
        r.confine = plug_alloc(sizeof(*r.confine));
        rc = confine_for_task(flags, task, is_root, r.confine, err);
    }
    if (rc < 0) {
        nat_rights_release(&r);
        return rc;
    }
    *out = r;
    return 0;
}

static bool
is_value(const struct mu_container_info *c, const char *key, const char *value)
{
    const char *own = mu_pairs_get(&c->parameters, key);
    return own != NULL && strcmp(own, value) == 0;
}

struct nat_namespaces nat_rights_namespaces(const struct mu_task_info *task)
{
    const struct mu_container_info *own = &task->container, *group = group_of(task);
    struct nat_namespaces r = {0};
    if (is_value(own, PLUG_IPC_MODE, PLUG_IPC_PRIVATE)) {
        r.flags = NAT_OWN_IPC;
    } else if (is_value(group, PLUG_IPC_MODE, PLUG_IPC_PRIVATE)) {
        r.flags = NAT_GROUP_IPC;
    } else if (is_value(group != &no_wishes ? group : own, PLUG_IPC_MODE,
                        PLUG_IPC_SHARE_PARENT)) {
        /* As in Mesos, the parent of a group and of a single task is the agent. */
        r.flags = NAT_HOST_IPC;
    } else if (nat_rights_are_as_in_docker(task)) {
        r.flags = group != &no_wishes ? NAT_GROUP_IPC : NAT_OWN_IPC;
    }
    const char *mib =
        mu_pairs_get(&(r.flags == NAT_OWN_IPC ? own : group)->parameters, PLUG_SHM_SIZE);
    r.shm_bytes = mib != NULL ? plug_scan_u64(&mib) << 20 : 0;
    r.are_needed = (r.flags & (NAT_OWN_IPC | NAT_GROUP_IPC)) != 0 ||
                   is_value(own, PLUG_SHARE_PID, "false");
    r.flags |= is_value(own, PLUG_SHARE_PID, "true") ? NAT_OWN_MOUNTS : 0u;
    return r;
}

void nat_rights_copy(struct nat_rights *dst, const struct nat_rights *src)
{
    struct nat_rights copy = *src;
    if (src->confine != NULL) {
        copy.confine = plug_copy(src->confine, sizeof(*src->confine));
        copy.confine->filter.code =
            plug_copy(src->confine->filter.code, src->confine->filter.len);
    }
    nat_rights_release(dst);
    *dst = copy;
}

void nat_rights_release(struct nat_rights *r)
{
    if (r->confine != NULL) {
        nat_confine_release(r->confine);
        free(r->confine);
    }
    *r = (struct nat_rights){0};
}
