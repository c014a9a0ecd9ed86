/* Tells what an option of `docker run` does as a parameter of a container, so that a
 * master can warn of it before any agent sees it. The table in docker/params.c
 * decides, and a test compares the two. The rule run_tasks also learns here which user a
 * container gets. */
#ifndef PLUG_DOCKER_OPTIONS_H
#define PLUG_DOCKER_OPTIONS_H

#include <stdbool.h>
#include <string.h>
#include <strings.h>

#include <muster/error.h>
#include <muster/task.h>

#include "base/parse.h"

/* Lists of names, with a blank before and after each name. */
#define PLUG_OPTIONS_APPLIED                                                             \
    " env e label l user u workdir w hostname h domainname entrypoint tty t"             \
    " stop-signal stop-timeout init volume v mount tmpfs volumes-from volume-driver"     \
    " read-only storage-opt shm-size net network net-alias network-alias ip ip6"         \
    " link-local-ip link mac-address expose publish p publish-all P add-host dns"        \
    " dns-search dns-opt dns-option memory m memory-swap memory-reservation"             \
    " memory-swappiness kernel-memory oom-kill-disable oom-score-adj cpu-shares c cpus"  \
    " cpu-period cpu-quota cpu-rt-period cpu-rt-runtime cpuset-cpus cpuset-mems"         \
    " pids-limit ulimit blkio-weight blkio-weight-device device-read-bps"                \
    " device-write-bps device-read-iops device-write-iops privileged cap-add cap-drop"   \
    " security-opt group-add device device-cgroup-rule gpus userns pid ipc uts cgroupns" \
    " cgroup-parent sysctl runtime isolation log-driver log-opt health-cmd"              \
    " health-interval health-timeout health-start-period health-retries no-healthcheck "
#define PLUG_OPTIONS_IGNORED                                                             \
    " interactive i rm detach d sig-proxy attach a detach-keys disable-content-trust"    \
    " name restart "
/* Muster's own parameters, since 0.4.0: see containers/partners.h, and docker/conduct.c.
 */
#define PLUG_OPTIONS_OWN                                                                 \
    " open-stdin hook hook-arg hook-env hook-user hook-workdir hook-privileged"          \
    " hook-kill-after join-network join-pid join-ipc share-network share-pid share-ipc"  \
    " unset-env stored-variables "

static inline bool plug_option_is_in(const char *names, const char *key)
{
    const char *name = key + strspn(key, "-");
    size_t len = strlen(name);
    for (const char *p = names + 1; *p != '\0'; p += strcspn(p, " ") + 1) {
        if (strcspn(p, " ") == len && memcmp(p, name, len) == 0) {
            return true;
        }
    }
    return false;
}

/* Return the end of a sentence that begins with the parameter, or NULL if the parameter
 * takes effect. */
static inline const char *plug_option_warning(const char *key)
{
    if (plug_option_is_in(" stop-timeout ", key)) {
        return "applies only to 'docker stop'. Muster waits for the kill grace period of "
               "the task instead.";
    }
    if (plug_option_is_in(PLUG_OPTIONS_APPLIED, key) ||
        plug_option_is_in(PLUG_OPTIONS_OWN, key)) {
        return NULL;
    }
    return plug_option_is_in(PLUG_OPTIONS_IGNORED, key)
               ? "has no effect, because Muster itself names, runs, replaces and removes "
                 "containers."
               : "is not an option that Muster can pass to Docker, so every task will "
                 "fail. Correct it or remove it.";
}

/* Return the value of the last parameter `user`. NULL: the engine gets none. */
static inline const char *plug_option_user(const struct mu_pairs *parameters)
{
    const char *user = NULL;
    for (size_t i = 0; i < parameters->count; i++) {
        if (plug_option_is_in(" user u ", parameters->v[i].key)) {
            user = parameters->v[i].value;
        }
    }
    return user != NULL && user[0] != '\0' ? user : NULL;
}

/* Return the user of a Docker container whose task names the user `named`, which may be
 * NULL. The result is "root" wherever the image can decide: the engine looks the name in
 * a parameter up in the image, and the agent ignores a plain name that its host knows
 * (plugins/containerizer/docker/container/owner.h). */
static inline const char *plug_docker_user(const struct mu_pairs *parameters,
                                           const char *named)
{
    const char *given = plug_option_user(parameters);
    const char *user = given != NULL ? given : named != NULL ? named : "";
    bool is_certain = given != NULL ? strspn(given, "0123456789") == strcspn(given, ":")
                                    : mu_parse_user_has_ids(user);
    return is_certain && !mu_parse_user_is_root(user) ? user : "root";
}

/* Return true if `user`, which may be NULL, has the form "NAME:". A job in the Docker
 * image of such an app gets that form for its own plain name too. */
static inline bool plug_user_has_colon(const char *user)
{
    return user != NULL && user[0] != ':' && strcmp(user + strcspn(user, ":"), ":") == 0;
}

/* Return true if a job gets that colon. Both users may be NULL. */
static inline bool plug_job_gets_colon(const char *job_user, const char *app_user)
{
    return job_user != NULL && !mu_parse_user_has_ids(job_user) &&
           !mu_parse_user_is_root(job_user) && plug_user_has_colon(app_user);
}

static inline bool plug_option_needs_root(const char *key, const char *value)
{
    if (plug_option_is_in(" privileged hook-privileged ", key)) {
        return strcasecmp(value, "false") != 0;
    }
    if (plug_option_is_in(" cap-add ", key)) {
        const char *name = strncasecmp(value, "CAP_", 4) == 0 ? value + 4 : value;
        return strcasecmp(name, "NET_BIND_SERVICE") != 0;
    }
    if (plug_option_is_in(" security-opt ", key)) {
        /* The engine may have no-new-privileges as its default. */
        return strncmp(value, "no-new-privileges", 17) == 0 && value[17] != '\0' &&
               strcasecmp(value + 18, "true") != 0;
    }
    if (plug_option_is_in(" net network ipc ", key)) {
        return strncmp(value, "container:", 10) == 0;
    }
    return plug_option_is_in(" group-add device device-cgroup-rule volumes-from pid"
                             " hook-user join-network join-pid join-ipc ",
                             key);
}

/* Return the name of a setting that gives a container more than the rights of its user,
 * or that leads into other containers and to their secrets. NULL: there is none. */
static inline const char *plug_docker_root_option(const struct mu_pairs *parameters,
                                                  bool is_privileged)
{
    for (size_t i = 0; i < parameters->count; i++) {
        const struct mu_pair *p = &parameters->v[i];
        if (plug_option_needs_root(p->key, p->value != NULL ? p->value : "")) {
            return p->key + strspn(p->key, "-");
        }
    }
    return is_privileged ? "privileged" : NULL;
}

/* Tell a framework what to write. The arguments are results of the functions above. */
static inline int
plug_docker_refuse(const char *user, const char *option, struct mu_error *err)
{
    return option != NULL
               ? mu_fail(
                     err, MU_E_INVALID,
                     "Not authorized to launch as user 'root', which Docker's '%.40s' "
                     "needs. Leave it out",
                     option)
               : mu_fail(err, MU_E_INVALID,
                         "Not authorized to launch as user '%.40s'. The user of a Docker "
                         "image counts as root. Write the user as 'NAME:' or as numbers, "
                         "and the Docker parameter 'user' only as numbers",
                         user);
}

#endif
