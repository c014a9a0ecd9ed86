/* Finds the app and the short name of a task by the task's id. The functions are pure:
 * they do no I/O and keep no state. */
#ifndef PLUG_APP_OF_TASK_H
#define PLUG_APP_OF_TASK_H

#include <stdio.h>
#include <string.h>

#include <muster/app.h>

struct plug_app_id {
    char s[MU_APP_ID_MAX];
};

/* See mu_app_of_task(). */
static inline bool plug_app_of_task(const char *task_id, struct plug_app_id *out)
{
    return mu_app_of_task(task_id, out->s);
}

/* Each container of a pod is a separate task. The task's id ends with the container's
 * name, as in "shop_pod.instance-2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11.web". Return this
 * name, which points into task_id, or NULL if the id does not have this form. */
static inline const char *plug_container_of_task(const char *task_id)
{
    struct plug_app_id pod;
    char instance[2 * MU_APP_ID_MAX];
    const char *dot = strrchr(task_id, '.');
    size_t len = dot != NULL ? (size_t)(dot - task_id) : 0;
    if (len == 0 || len >= sizeof(instance) || dot[1] == '\0') {
        return NULL;
    }
    memcpy(instance, task_id, len);
    instance[len] = '\0';
    return plug_app_of_task(instance, &pod) ? dot + 1 : NULL;
}

/* The task of a job's run has the id of an app's task at the job's path, such as
 * "shop_backup.2c4b4a5e-6f1d-8b0c-9d3c-0d6f5a3b7e11". So agents apply the
 * rules of that path to it. The version of the UUID tells the two apart.
 *
 * If the variant of the UUID is 'c', the run's id stands before the UUID:
 * "shop_backup.20260105030000sched.2c4b4a5e-6f1d-8b0c-cd3c-0d6f5a3b7e11". All new tasks
 * have this form. */
#define PLUG_RUN_UUID_VERSION '8'
#define PLUG_UUID_VERSION_AT 14
#define PLUG_RUN_UUID_VARIANT 'c'
#define PLUG_UUID_VARIANT_AT 19
/* A label of such a task: the id of the app that the run is like. */
#define PLUG_LABEL_LIKE "MUSTER_JOB_LIKE"

static inline bool plug_is_task_of_run(const char *task_id)
{
    enum { UUID_CHARS = 36 };
    struct plug_app_id path;
    /* NOLINTNEXTLINE(clang-analyzer-core.NonNullParamChecker): ids are arrays */
    const char *dot = strrchr(task_id, '.');
    return dot != NULL && strlen(dot + 1) == UUID_CHARS &&
           dot[1 + PLUG_UUID_VERSION_AT] == PLUG_RUN_UUID_VERSION &&
           plug_app_of_task(task_id, &path) && plug_container_of_task(task_id) == NULL;
}

/* Find the job of such a task: "shop.backup" for "shop_backup.UUID". */
static inline bool plug_job_of_task(const char *task_id, struct plug_app_id *out)
{
    if (!plug_is_task_of_run(task_id) || !plug_app_of_task(task_id, out)) {
        return false;
    }
    size_t len = strlen(out->s) - 1;
    for (size_t i = 0; i < len; i++) {
        out->s[i] = (char)(task_id[i] == '_' ? '.' : task_id[i]);
    }
    out->s[len] = '\0';
    return true;
}

/* The app that the task's run is like, or NULL. */
static inline const char *plug_like_of_task(const struct mu_task_info *t)
{
    return plug_is_task_of_run(t->id.s) ? mu_pairs_get(&t->labels, PLUG_LABEL_LIKE)
                                        : NULL;
}

/* The time between SIGTERM and SIGKILL at a job's time limit. Its default does not come
 * from the agent's flags, because the job scheduler must know it too. */
#define PLUG_LIMIT_GRACE_MS 3000u

/* The grace period after max_completion_ms. As in Mesos, other tasks have none. */
static inline uint64_t plug_limit_grace_ms(const struct mu_task_info *t)
{
    return !plug_is_task_of_run(t->id.s) ? 0
           : t->has_kill_grace           ? t->kill_grace_ms
                                         : PLUG_LIMIT_GRACE_MS;
}

struct plug_task_name {
    char s[MU_ID_MAX];
};

/* Return the short name of a task, such as "web.3b7e11" or, in a pod, "shop.3b7e11.log".
 * It has the end of the UUID, because the beginning is a time, and is alike for instances
 * that start together. A task whose id has another form is named by its id. The result
 * points into `out` or is task_id. */
static inline const char *plug_task_name(const char *task_id, struct plug_task_name *out)
{
    enum { DIGITS = 6 };
    struct plug_app_id app;
    if (!plug_app_of_task(task_id, &app)) {
        return task_id;
    }
    const char *container = plug_container_of_task(task_id);
    const char *end = container != NULL ? container - 1 : task_id + strlen(task_id);
    int len =
        snprintf(out->s, sizeof(out->s), "%s.%s", strrchr(app.s, '/') + 1, end - DIGITS);
    return len > 0 && (size_t)len < sizeof(out->s) ? out->s : task_id;
}

#endif
