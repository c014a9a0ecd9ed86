/* The interface "release_names", since 0.13: how a sentence for the user of a Compose
 * project names the release that has stored a version of an app. The extension
 * `projects` offers it on masters. Loop thread. */
#ifndef MU_RELEASE_NAMES_H
#define MU_RELEASE_NAMES_H

#include <muster/buf.h>

MU_EXTERN_C_BEGIN

#define MU_RELEASE_NAMES_INTERFACE "release_names"

struct mu_app;

struct mu_release_name_calls {
    uint32_t struct_size;
    /* Append a phrase such as "release 6 of the project shop (web: new image)", the
     * command that lists the project's releases, and the command that rolls back. Returns
     * false, and appends nothing, if the app is not a service of a Compose project. */
    bool (*name)(void *instance,
                 const struct mu_app *version,
                 struct mu_buf *out_phrase,
                 struct mu_buf *out_list_command,
                 struct mu_buf *out_rollback_command);
};

MU_EXTERN_C_END
#endif
