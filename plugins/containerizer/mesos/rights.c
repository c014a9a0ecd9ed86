#include "rights.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/linux_info.h"
#include "confine/capabilities.h"

static bool has_user(const struct mu_task_info *task)
{
    return task->command.user != NULL && task->command.user[0] != '\0';
}

/* Applies the "wishes" of an app, which are its settings in `container.linuxInfo`. An app
 * can ask for capabilities or a seccomp profile that differ from the agent's flags. */

static const char *const asked_keys[] = {
    PLUG_EFFECTIVE_CAPABILITIES,
    PLUG_BOUNDING_CAPABILITIES,
    PLUG_SECCOMP_PROFILE,
    PLUG_SECCOMP_UNCONFINED,
};

/* Return true if the app asks for its own capabilities or seccomp settings. */
static bool confine_is_asked(const struct mu_container_info *c)
{
    for (size_t i = 0; i < PLUG_COUNT_OF(asked_keys); i++) {
        if (mu_pairs_get(&c->parameters, asked_keys[i]) != NULL) {
            return true;
        }
    }
    return false;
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
                            const struct mu_container_info *c,
                            bool is_root,
                            struct nat_confine *out,
                            struct mu_error *err)
{
    const char *profile = mu_pairs_get(&c->parameters, PLUG_SECCOMP_PROFILE);
    bool is_unconfined = mu_pairs_get(&c->parameters, PLUG_SECCOMP_UNCONFINED) != NULL;
    *out = *flags;
    out->filter = (struct nat_filter){0}; /* that filter belongs to `flags` */
    int rc = choose_capabilities(c, is_root, out, err);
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
    return has_user(task) || confine_is_asked(&task->container);
}

int nat_rights_find(const struct nat_confine *flags,
                    const struct mu_task_info *task,
                    struct nat_rights *out,
                    struct mu_error *err)
{
    struct nat_rights r = *out;
    int rc = r.has_user ? 0 : nat_user_find(task->command.user, &r.user, err);
    if (rc == 0 && confine_is_asked(&task->container)) {
        bool is_root = (r.user.must_switch ? r.user.uid : geteuid()) == 0;
        r.confine = plug_alloc(sizeof(*r.confine));
        rc = confine_for_task(flags, &task->container, is_root, r.confine, err);
    }
    if (rc < 0) {
        nat_rights_release(&r);
        return rc;
    }
    *out = r;
    return 0;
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
