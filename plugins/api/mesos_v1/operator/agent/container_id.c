/* See container_id.h. */
#include "operator/agent/container_id.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "common/viewer.h"
#include "mesos/fields.h"
#include "mesos/ids.h"

/* A container's name is also used as the name of a directory in the sandbox. */
#define NAME_MAX_BYTES 200

static int check(const char *name, struct mu_error *err)
{
    size_t len = strlen(name);
    if (len == 0 || len > NAME_MAX_BYTES) {
        return mu_fail(err, MU_E_INVALID,
                       "'ContainerID.value' must have between 1 and %d characters",
                       NAME_MAX_BYTES);
    }
    for (const char *p = name; *p != '\0'; p++) {
        if ((unsigned char)*p <= ' ' || *p == '/' || *p == '.' || *p == 0x7f) {
            return mu_fail(err, MU_E_INVALID,
                           "'ContainerID.value' '%s' contains invalid characters: leave "
                           "out blanks, '/' and '.'",
                           name);
        }
    }
    return 0;
}

int container_id_read(const Mesos__V1__ContainerID *m,
                      char out[NESTED_ID_MAX],
                      struct mu_error *err)
{
    size_t at = NESTED_ID_MAX - 1;
    char text[NESTED_ID_MAX];
    text[at] = '\0';
    /* The message begins with the innermost container, but the string begins with the
     * root. So fill the buffer from its end. */
    for (const Mesos__V1__ContainerID *c = m; c != NULL; c = c->parent) {
        int rc = check(c->value, err);
        if (rc < 0) {
            return rc;
        }
        size_t len = strlen(c->value);
        if (len + 1 > at) {
            return mu_fail(err, MU_E_INVALID, "Containers are nested too deeply");
        }
        if (c != m) {
            text[--at] = '.';
        }
        at -= len;
        memcpy(text + at, c->value, len);
    }
    (void)snprintf(out, NESTED_ID_MAX, "%s", text + at);
    return 0;
}

Mesos__V1__ContainerID *container_id_create(const char *id)
{
    Mesos__V1__ContainerID *m = NULL;
    while (*id != '\0') {
        size_t len = strcspn(id, ".");
        mu_auto_free char *name = mu_xstrndup(id, len);
        Mesos__V1__ContainerID *child = mesos_container_id_create(name);
        child->parent = m;
        m = child;
        id += len + (id[len] == '.');
    }
    return m;
}

bool container_may(const struct agent_calls *a,
                   const char *principal,
                   enum mu_action action,
                   const char *id)
{
    struct agent_container_view view;
    mu_auto_free char *root = mu_xstrndup(id, strcspn(id, "."));
    static const char executor[] = MU_PRINCIPAL_EXECUTOR;
    if (principal != NULL && strncmp(principal, executor, sizeof(executor) - 1) == 0) {
        /* As in Mesos, an executor may do everything in its own container, and nothing
         * elsewhere. */
        return strcmp(principal + sizeof(executor) - 1, root) == 0;
    }
    if (!a->agent->container_get(a->agent->state, root, &view)) {
        return true;
    }
    struct plug_viewer viewer;
    plug_viewer_init_person(&viewer, a->host, a->core, principal);
    const struct mu_local_task_row row = {.info = view.info,
                                          .framework_user = view.framework->user};
    return plug_may_with_local_task(&viewer, action, &row);
}
