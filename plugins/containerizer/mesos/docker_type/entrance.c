#include "entrance.h"

#include <fcntl.h>

#include "client.h"
#include "exec/exec.h"
#include "helper/spec.h"
#include "kit/alloc.h"
#include "kit/files.h"

static int write_to_program(void *handle, const void *data, size_t len)
{
    return nat_exec_write(handle, data, len);
}

static void kill_program(void *handle)
{
    nat_exec_kill(handle);
}

static void pause_program(void *handle, bool is_paused)
{
    nat_exec_pause(handle, is_paused);
}

static void resize_program(void *handle, uint16_t rows, uint16_t columns)
{
    nat_exec_resize(handle, rows, columns);
}

static const struct nat_container *
find_enterable(void *instance, const char *id, struct mu_error *err)
{
    const struct nat_container *c = nat_container_find(instance, id);
    if (c == NULL || c->docker == NULL || c->rootfs == NULL ||
        !nat_container_is_running(c)) {
        (void)mu_fail(err, MU_E_NOT_FOUND,
                      "the task has no running container of the type DOCKER");
        return NULL;
    }
    return c;
}

static int enter_container(void *instance,
                           const struct plug_entry *e,
                           struct plug_entered *out,
                           struct mu_error *err)
{
    static const struct plug_entered_calls calls = {write_to_program, kill_program,
                                                    pause_program, resize_program};
    const struct nat_container *c = find_enterable(instance, e->container_id, err);
    if (c == NULL) {
        return MU_E_NOT_FOUND;
    }
    const struct nat_exec_options options = {.user = e->user[0] != '\0' ? e->user : NULL,
                                             .workdir = e->workdir[0] != '\0' ? e->workdir
                                                                              : NULL,
                                             .detaches = e->detaches};
    struct mu_exec *x = NULL;
    int rc = nat_exec_begin(c, e->spec, &options, e->events, e->arg, &x, err);
    if (rc == 0) {
        *out = (struct plug_entered){&calls, x};
    }
    return rc;
}

static int find_first_process(void *instance,
                              const char *container_id,
                              struct plug_first_process *out,
                              struct mu_error *err)
{
    const struct nat_container *c = find_enterable(instance, container_id, err);
    if (c == NULL) {
        return MU_E_NOT_FOUND;
    }
    mu_auto_free char *buf = NULL;
    struct nat_frame frame;
    struct nat_spec record;
    struct nat_fault fault;
    int dir = open(c->state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_read = dir >= 0 && nat_state_read(dir, NAT_FIRST_NAME, &buf, &frame) == 0 &&
                   nat_spec_decode(&frame, &record, &fault) == 0;
    plug_close(dir);
    if (!is_read) {
        return mu_fail(err, MU_E_NOT_FOUND, "'%s/" NAT_FIRST_NAME "' cannot be read",
                       c->state_dir);
    }
    out->pid = record.pid;
    /* Each cgroup of the container has its id as the name. */
    (void)snprintf(out->mark, sizeof(out->mark), "%.127s", c->id.s);
    nat_spec_release(&record);
    return 0;
}

const struct plug_entrance_calls nat_entrance_calls = {
    sizeof(nat_entrance_calls), enter_container, nat_client_attach, find_first_process};
