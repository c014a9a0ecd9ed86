/* Finds the members of a definition that could lead its tasks to their host. A member
 * counts as harmless only if this module knows it to be so.
 * tests/integration/roles_members.py classifies every member of the schema. The functions
 * are pure, and verdict.h adds what depends on the cluster. */
#ifndef PLUG_HARMLESS_H
#define PLUG_HARMLESS_H

#include <muster/app.h>

enum plug_harm_kind {
    PLUG_HARM_FIXED,   /* only an administrator may store it */
    PLUG_HARM_SETTING, /* an administrator can approve it */
    PLUG_HARM_PARTNER, /* the same, but it only opens another container of the group */
    PLUG_HARM_PART,    /* a path in a volume, which agents of Mesos mount unsafely */
};

struct plug_harm { /* valid during the call */
    enum plug_harm_kind kind;
    const char *setting; /* see settings.h. NULL: Compose has no key for it */
    /* For the sentences "The app has MEMBER 'NAME'. ADVICE". `name` may be NULL. */
    const char *member, *name, *advice;
};

struct plug_harm_reader {
    void (*tell)(void *arg, const struct plug_harm *harm);
    void *arg;
};

/* For an app, a pod, or all that a run executes. */
void plug_harms_find(const struct mu_app *app, const struct plug_harm_reader *out);
/* For the task of a job that is like this app. NULL: the app does not exist yet, so only
 * the job's own members count. */
void plug_harms_find_like(const struct mu_app *task,
                          const struct mu_app *like,
                          const struct plug_harm_reader *out);
/* For the task of a run, which outlives its definition. */
void plug_harms_find_in_run(const struct mu_task_info *t,
                            const struct plug_harm_reader *out);
/* Return true if the name could get around the rule for pushed images. */
bool plug_image_is_disguised(const char *name);

#endif
