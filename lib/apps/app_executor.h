/* The custom executor of an app. Each task of such an app has an executor of its own. */
#ifndef PLUG_APP_EXECUTOR_H
#define PLUG_APP_EXECUTOR_H

#include <string.h>

#include <muster/app.h>

/* The `source` of an executor that exists for one task. The agent shuts such an executor
 * down when the task has ended, even if the scheduler is away. */
#define PLUG_EXECUTOR_OF_APP "muster.app"

static inline bool plug_app_has_executor(const struct mu_app *app)
{
    return app->executor != NULL && app->executor[0] != '\0' &&
           strcmp(app->executor, "//cmd") != 0;
}

#endif
