/* See containers.h. The statuses and most texts are those of Mesos. */
#include "operator/agent/containers.h"

#include <signal.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "mesos/agent.pb-c.h"
#include "mesos/fields.h"
#include "mesos/http/request.h"
#include "operator/agent/container_id.h"
#include "operator/agent/launch_read.h"
#include "operator/agent/nested.h"
#include "operator/agent/process_output.h"

static const Mesos__V1__Agent__Call *message_of(const struct operator_call *c)
{
    return (const Mesos__V1__Agent__Call *)c->message;
}

/* Read the container id, and check the caller's permission. If either fails, refuse the
 * call and return false. */
static bool begin(const struct agent_calls *a,
                  struct operator_call *c,
                  const Mesos__V1__ContainerID *m,
                  enum mu_action action,
                  char id[NESTED_ID_MAX])
{
    struct mu_error err;
    if (container_id_read(m, id, &err) < 0) {
        (void)mu_wrap(&err, MU_E_INVALID, "Failed to validate agent::Call");
        operator_call_refuse(c, 400, err.text);
        return false;
    }
    if (!container_may(a, c->principal, action, id)) {
        operator_call_refuse(c, 403, "Not authorized");
        return false;
    }
    return true;
}

/* ---- launch ---- */

/* A launch call that waits. It is answered when the program has started. */
struct start {
    struct operator_call *c;
    struct nested *n;
    char *id;
    bool is_session;
    struct process_form form;
};

static void on_started(void *arg, int status, const char *text)
{
    struct start *s = arg;
    if (status < 0) {
        operator_call_refuse(s->c, 400, text);
    } else if (s->is_session) {
        process_output_begin(s->n, s->id, true, &s->form, s->c);
    } else {
        operator_call_done(s->c, 200);
    }
    free(s->id);
    free(s);
}

static int launch(const struct agent_calls *a,
                  struct operator_call *c,
                  const struct process_form *form,
                  const struct launch_parameters *parameters,
                  const char *id,
                  struct mu_error *err)
{
    struct agent_container_view root;
    struct launch l;
    mu_auto_free char *root_id = mu_xstrndup(id, strcspn(id, "."));
    const char *user = NULL;
    if (a->agent->container_get(a->agent->state, root_id, &root)) {
        user = root.info->command.user != NULL ? root.info->command.user
                                               : root.framework->user;
    }
    int rc = launch_read(parameters, user, &l, err);
    MU_VEC(const char *) argv = {0};
    for (size_t i = 0; i < l.argv.count; i++) {
        MU_VEC_PUSH(&argv, l.argv.v[i]);
    }
    MU_VEC_PUSH(&argv, NULL);
    if (rc == 0) {
        struct start *s = MU_NEW(struct start);
        *s = (struct start){
            .c = c, .n = a->nested, .id = mu_xstrdup(id), .is_session = form != NULL};
        s->form = form != NULL ? *form : s->form;
        const struct nested_spec spec = {.id = id,
                                         .argv = argv.v,
                                         .env = &l.env,
                                         .is_session = s->is_session,
                                         .has_terminal = l.has_terminal,
                                         .rows = l.rows,
                                         .columns = l.columns};
        rc = nested_launch(s->n, &spec, on_started, s, err);
        if (rc < 0) {
            free(s->id);
            free(s);
        }
    }
    free(argv.v);
    launch_release(&l);
    return rc;
}

/* form is the format of the output stream for a session, and NULL for other launches. */
static void begin_launch(const struct agent_calls *a,
                         struct operator_call *c,
                         const struct process_form *form)
{
    char id[NESTED_ID_MAX];
    struct mu_error err;
    struct launch_parameters parameters = launch_parameters_of(message_of(c));
    enum mu_action action =
        form != NULL ? MU_ACTION_RUN_IN_CONTAINERS : MU_ACTION_LAUNCH_CONTAINERS;
    if (parameters.container_id->parent == NULL) {
        bool is_nested = strcmp(c->type, "LAUNCH_CONTAINER") != 0;
        mu_auto_free char *text = mu_xasprintf(
            is_nested ? "Failed to validate agent::Call: Expecting "
                        "'%s.container_id.parent' to be present"
                      : "%s: Muster has no containers without a task. Give "
                        "'container_id.parent', the container of a running task",
            strcmp(c->type, "LAUNCH_NESTED_CONTAINER") == 0 ? "launch_nested_container"
            : is_nested ? "launch_nested_container_session"
                        : c->type);
        operator_call_refuse(c, 400, text);
        return;
    }
    if (!begin(a, c, parameters.container_id, action, id)) {
        return;
    }
    int rc = launch(a, c, form, &parameters, id, &err);
    if (rc == MU_E_EXISTS) {
        operator_call_done(c, 202);
    } else if (rc < 0) {
        operator_call_refuse(c, 400, err.text);
    }
}

void containers_launch(void *arg, struct operator_call *c)
{
    begin_launch(arg, c, NULL);
}

/* Read which format the client wants for the output stream. On an error, refuse the call
 * and return false. */
static bool read_form(struct operator_call *c, struct process_form *form)
{
    struct mesos_refusal refusal;
    if (c->exchange == NULL) {
        (void)operator_call_take(c); /* a plugin cannot receive a stream: refuse */
        return false;
    }
    if (!process_form_read(c->host->http_request_of(c->exchange), form, &refusal)) {
        operator_call_refuse(c, refusal.status, refusal.text.text);
        return false;
    }
    return true;
}

void containers_session(void *arg, struct operator_call *c)
{
    struct process_form form;
    if (read_form(c, &form)) {
        begin_launch(arg, c, &form);
    }
}

void containers_output(void *arg, struct operator_call *c)
{
    const struct agent_calls *a = arg;
    struct process_form form;
    char id[NESTED_ID_MAX];
    if (read_form(c, &form) &&
        begin(a, c, message_of(c)->attach_container_output->container_id,
              MU_ACTION_READ_CONTAINERS, id)) {
        process_output_begin(a->nested, id, false, &form, c);
    }
}

/* ---- wait ---- */

struct wait {
    struct nested_wait w;
    struct operator_call *c;
};

static void on_ended(void *arg, const struct nested_exit *how)
{
    struct wait *w = arg;
    struct operator_call *c = w->c;
    free(w);
    if (how->agent_stops) {
        /* An executor repeats its call after a 503. */
        operator_call_refuse(c, 503, "The agent is stopping");
        return;
    }
    Mesos__V1__Agent__Response__WaitContainer *m =
        mesos_message_create(&mesos__v1__agent__response__wait_container__descriptor);
    m->has_exit_status = how->has_status;
    m->exit_status = how->wait_status;
    m->message = how->has_status ? NULL : mu_xstrdup(how->message);
    operator_call_answer(c, m);
}

static void on_gone(void *arg)
{
    struct wait *w = arg;
    nested_wait_cancel(&w->w);
    operator_call_free(w->c);
    free(w);
}

void containers_wait(void *arg, struct operator_call *c)
{
    const struct agent_calls *a = arg;
    const Mesos__V1__Agent__Call *m = message_of(c);
    const Mesos__V1__Agent__Call__WaitContainer *part =
        m->type == MESOS__V1__AGENT__CALL__TYPE__WAIT_CONTAINER
            ? m->wait_container
            : m->wait_nested_container;
    char id[NESTED_ID_MAX];
    struct mu_error err;
    if (!begin(a, c, part->container_id, MU_ACTION_WAIT_FOR_CONTAINERS, id)) {
        return;
    }
    struct wait *w = MU_NEW(struct wait);
    *w = (struct wait){.w = {.ended = on_ended, .arg = w}, .c = c};
    /* An executor may lose its connection and ask again, many times. So end the wait when
     * the client disconnects, or old waits would pile up. */
    struct mu_http_exchange *x = c->exchange;
    if (x != NULL) {
        c->host->http_on_close(x, on_gone, w);
    }
    if (nested_wait(a->nested, id, &w->w, &err) < 0) {
        if (x != NULL) {
            c->host->http_on_close(x, NULL, NULL);
        }
        free(w);
        operator_call_refuse(c, 404, err.text);
    }
}

/* ---- kill and remove ---- */

void containers_kill(void *arg, struct operator_call *c)
{
    const struct agent_calls *a = arg;
    const Mesos__V1__Agent__Call *m = message_of(c);
    const Mesos__V1__Agent__Call__KillContainer *part =
        m->type == MESOS__V1__AGENT__CALL__TYPE__KILL_CONTAINER
            ? m->kill_container
            : m->kill_nested_container;
    char id[NESTED_ID_MAX];
    struct mu_error err;
    int number = part->has_signal ? part->signal : SIGKILL;
    if (number < 1 || number > 64) {
        mu_auto_free char *text =
            mu_xasprintf("'signal' %d is not a valid signal", number);
        operator_call_refuse(c, 400, text);
    } else if (begin(a, c, part->container_id, MU_ACTION_KILL_CONTAINERS, id)) {
        if (nested_kill(a->nested, id, number, &err) < 0) {
            operator_call_refuse(c, 404, err.text);
        } else {
            operator_call_done(c, 200);
        }
    }
}

void containers_remove(void *arg, struct operator_call *c)
{
    const struct agent_calls *a = arg;
    const Mesos__V1__Agent__Call *m = message_of(c);
    const Mesos__V1__Agent__Call__RemoveContainer *part =
        m->type == MESOS__V1__AGENT__CALL__TYPE__REMOVE_CONTAINER
            ? m->remove_container
            : m->remove_nested_container;
    char id[NESTED_ID_MAX];
    struct mu_error err;
    if (!begin(a, c, part->container_id, MU_ACTION_REMOVE_CONTAINERS, id)) {
        return;
    }
    if (nested_remove(a->nested, id, &err) < 0) {
        operator_call_refuse(c, 500, err.text);
    } else {
        operator_call_done(c, 200);
    }
}
