#include "container.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>

#include "containers/docker/host_settings.h"
#include "containers/docker/text.h"
#include "containers/images/pins.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "settings/spec.h"

struct dkr_container *dkr_container_create(struct dkr_instance *in,
                                           const struct mu_container_spec *spec,
                                           bool has_tty,
                                           bool is_resumed)
{
    struct dkr_container *c = plug_alloc(sizeof(*c));
    const char *label = spec->agent_label == NULL ? "" : spec->agent_label;

    *c = (struct dkr_container){.in = in, .next = in->containers, .id = spec->id};
    c->task = mu_task_info_ref(spec->task);
    c->conduct = mu_container_conduct_create(spec->task);
    c->has_tty = has_tty;
    c->agent_label = plug_strdup(label);
    c->sandbox = plug_strdup(spec->sandbox);
    dkr_spec_name(&spec->id, in->has_own_prefix, c->name);
    c->logs = dkr_logs_create(in->host, in->engine, spec->sandbox, has_tty, is_resumed);
    dkr_logs_bound(c->logs, dkr_output_max(c->conduct, in->output_max));
    dkr_machine_init(&c->machine, spec->task->container.force_pull);
    c->machine.may_finish = c->conduct->may_finish;
    if (dkr_container_hook(c, MU_POST_START, 1) != NULL) {
        c->machine.hooks = DKR_HOOKS_DUE;
    }
    PLUG_DLIST_ADD(&in->containers, c);
    if (in->agent_label == NULL || !dkr_equal(in->agent_label, label)) {
        /* orphans.c finds this agent's containers by the label. */
        mu_text_set(&in->agent_label, label);
    }
    return c;
}

const struct mu_hook *dkr_container_hook(const struct dkr_container *c,
                                         enum mu_hook_moment moment,
                                         unsigned number)
{
    for (size_t i = 0; i < c->conduct->hook_count; i++) {
        if (c->conduct->hooks[i].moment == moment && --number == 0) {
            return &c->conduct->hooks[i];
        }
    }
    return NULL;
}

/* The caller has closed the log files already. See let_go() in driver.c. */
void dkr_container_free(struct dkr_container *c)
{
    PLUG_DLIST_REMOVE(&c->in->containers, c);
    mu_task_info_unref(c->task);
    mu_container_conduct_destroy(c->conduct);
    free(c->agent_label);
    free(c->image);
    free(c->refusal);
    free(c->sandbox);
    free(c->user_parameter);
    free(c->create_body);
    free(c->bounded_body);
    free(c->network);
    mu_strings_release(&c->empty_volumes);
    mu_pairs_release(&c->refilled);
    mu_pairs_release(&c->unrecorded);
    free(c->nameless_body);
    free(c->nameless_bounded_body);
    free(c);
}

struct dkr_container *dkr_container_find(struct dkr_instance *in,
                                         const char *container_id)
{
    for (struct dkr_container *c = in->containers; c != NULL; c = c->next) {
        /* A container that is gone only waits for its log files. Its id may be in use
         * again. */
        if (!c->is_gone && dkr_equal(c->id.s, container_id)) {
            return c;
        }
    }
    return NULL;
}

int dkr_container_find_running(struct dkr_instance *in,
                               const char *container_id,
                               struct dkr_container **out,
                               struct mu_error *err)
{
    struct dkr_container *c = dkr_container_find(in, container_id);
    if (c == NULL || dkr_container_running_id(c) == NULL) {
        return mu_fail(err, -ESRCH, "container '%s' is not running", container_id);
    }
    *out = c;
    return 0;
}

int dkr_container_stop_signal(const struct dkr_container *c)
{
    /* `docker stop` also sends SIGTERM if the image names no signal. */
    return c->machine.stop_signal > 0 ? c->machine.stop_signal : SIGTERM;
}

const char *dkr_container_running_id(const struct dkr_container *c)
{
    /* The id is not known if the engine gave no answer during the recovery. */
    return dkr_machine_can_be_signalled(&c->machine) && c->machine.id[0] != '\0'
               ? c->machine.id
               : NULL;
}

bool dkr_containers_start_from(const struct dkr_instance *in, const char *image)
{
    for (const struct dkr_container *c = in->containers; c != NULL; c = c->next) {
        /* The states before DKR_RUNNING belong to a launch or a recovery. */
        if (!c->is_gone && c->image != NULL && c->machine.state < DKR_RUNNING &&
            (dkr_equal(c->image, image) || plug_image_is_pin_of(c->image, image))) {
            return true;
        }
    }
    return false;
}

/* The status borrows its strings from the container, so it is valid until the container
 * is freed. */
static struct mu_container_status status_of(const struct dkr_container *c)
{
    return (struct mu_container_status){.struct_size = sizeof(struct mu_container_status),
                                        .ip = c->machine.ip,
                                        .pid = c->machine.pid,
                                        .detail = c->machine.id};
}

void dkr_report_launched(struct dkr_container *c, int status, const char *text)
{
    struct mu_container_status container = status_of(c);
    /* The agent may destroy the container inside the callback, so read everything
     * first. */
    mu_launched_cb cb = c->launched_cb;
    const struct mu_host *host = c->in->host;

    c->launched_cb = NULL;
    if (status == 0) {
        host->log(host, MU_INFO, "docker container started",
                  "container=%s task=%s engine_id=%.12s", c->id.s, c->task->id.s,
                  c->machine.id);
    } else if (status != DKR_REHEARSED) {
        /* The text can quote a stored variable. The agent checks that, and reports it. */
        host->log(host, MU_WARN, "docker container not started", "container=%s task=%s",
                  c->id.s, c->task->id.s);
    }
    cb(c->launched_arg, status, text, status == 0 ? &container : NULL);
}

void dkr_report_recovery_over(struct dkr_instance *in, int status, const char *text)
{
    if (in->is_recovering) {
        in->is_recovering = false;
        in->recovered_cb(in->recover_arg, status, text);
    }
}

void dkr_report_recovered(struct dkr_container *c,
                          bool is_running,
                          const struct mu_container_exit *how)
{
    struct dkr_instance *in = c->in;
    struct mu_container_status container = status_of(c);

    in->host->log(in->host, MU_INFO,
                  is_running ? "docker container taken over"
                             : "docker container ended while the agent was away",
                  "container=%s engine_id=%.12s how=%s", c->id.s, c->machine.id,
                  is_running    ? "it runs"
                  : how == NULL ? "it never started"
                                : how->message);
    in->on_recovered(in->recover_arg, &c->id, is_running, is_running ? &container : NULL,
                     how);
    assert(in->recover_left > 0);
    /* The recovery as a whole ends with the answer for the last container. */
    in->recover_left--;
    if (in->recover_left == 0) {
        dkr_report_recovery_over(in, 0, "");
    }
}

void dkr_report_exited(struct dkr_container *c, const struct mu_container_exit *how)
{
    struct dkr_instance *in = c->in;
    in->host->log(in->host, MU_INFO, "docker container ended",
                  "container=%s task=%s how=%s", c->id.s, c->task->id.s, how->message);
    if (in->events != NULL) {
        in->events->exited(in->events_arg, &c->id, how);
    }
}

void dkr_report_destroyed(struct dkr_container *c, int status, const char *text)
{
    struct dkr_destroy_wait *waits = c->destroys;
    /* A callback may ask for another destroy, which adds to the list. So take the list
     * first. */
    c->destroys = NULL;
    while (waits != NULL) {
        struct dkr_destroy_wait *wait = waits;
        waits = wait->next;
        wait->cb(wait->arg, status, text);
        free(wait);
    }
}

bool dkr_container_any_holds_name(const void *instance,
                                  const struct mu_task_info *task,
                                  const char *name)
{
    const struct dkr_instance *in = instance;
    for (const struct dkr_container *c = in->containers; c != NULL; c = c->next) {
        /* After a reboot, each replica that has exited must still get a number of its
         * own. */
        bool counts = c->machine.state < DKR_DRAIN || in->is_recovering;
        if (counts && dkr_host_name_is_held(c->task, c->host_name.s, task, name)) {
            return true;
        }
    }
    return false;
}

void dkr_container_keep_host_name(struct dkr_container *c, const char *name)
{
    const struct dkr_name_holders holders = {dkr_container_any_holds_name, c->in};
    if (!c->has_kept_host_name &&
        dkr_host_names_keep(c->in->host, &holders, c->task, name)) {
        c->has_kept_host_name = true;
        memcpy(c->host_name.s, name, sizeof(c->host_name.s));
    }
}
