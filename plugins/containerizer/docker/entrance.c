/* See entrance.h. */
#include "entrance.h"

#include <stdio.h>

#include "container/client.h"
#include "container/container.h"
#include "exec/detached.h"
#include "exec/driver.h"

static int write_to_exec(void *handle, const void *data, size_t len)
{
    return dkr_exec_write(handle, data, len);
}

static void kill_exec(void *handle)
{
    dkr_exec_kill(handle);
}

static void pause_exec(void *handle, bool is_paused)
{
    dkr_exec_pause(handle, is_paused);
}

static void resize_exec(void *handle, uint16_t rows, uint16_t columns)
{
    dkr_exec_resize(handle, rows, columns);
}

static int find_first_process(void *instance,
                              const char *container_id,
                              struct plug_first_process *out,
                              struct mu_error *err)
{
    struct dkr_container *c = NULL;
    if (dkr_container_find_running(instance, container_id, &c, NULL) < 0) {
        return mu_fail(err, MU_E_NOT_FOUND, "the task has no running Docker container");
    }
    out->pid = c->machine.pid;
    (void)snprintf(out->mark, sizeof(out->mark), "%.127s", c->machine.id);
    return 0;
}

static int enter_container(void *instance,
                           const struct plug_entry *e,
                           struct plug_entered *out,
                           struct mu_error *err)
{
    static const struct plug_entered_calls calls = {write_to_exec, kill_exec, pause_exec,
                                                    resize_exec};
    struct plug_first_process first = {0};
    struct dkr_fields fields = {0};
    struct mu_exec *x = NULL;
    int rc = find_first_process(instance, e->container_id, &first, err);
    if (rc < 0) {
        return rc;
    }
    if (e->user[0] != '\0') {
        dkr_fields_string(&fields, "User", NULL, e->user);
    }
    if (e->workdir[0] != '\0') {
        dkr_fields_string(&fields, "WorkingDir", NULL, e->workdir);
    }
    const struct dkr_exec_place place = {first.mark, first.pid, &fields};
    rc = e->detaches ? dkr_exec_detached(instance, &place, e, out, err)
                     : dkr_exec(instance, &place, e->spec, e->events, e->arg, &x, err);
    dkr_fields_release(&fields);
    if (x != NULL) {
        *out = (struct plug_entered){&calls, x};
    }
    return rc;
}

const struct plug_entrance_calls dkr_entrance_calls = {
    sizeof(dkr_entrance_calls), enter_container, dkr_client_attach, find_first_process};
