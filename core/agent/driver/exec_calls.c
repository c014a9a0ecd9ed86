/* See exec_calls.h. */
#include "agent/driver/exec_calls.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "containers/abilities.h"

/* The usual size of a terminal, for clients that specify no size. */
#define DEFAULT_ROWS 24
#define DEFAULT_COLUMNS 80
/* The terminals of web pages and of nearly all systems understand this type. The
 * container images of all distributions have a terminfo entry for it. */
#define DEFAULT_TERM "xterm-256color"

struct mu_exec_call {
    struct exec_calls *calls;
    struct mu_exec_call *next, *prev;
    const struct mu_containerizer_ops *ops;
    struct mu_exec *exec;
    const struct mu_exec_events *events; /* NULL: the owner has received its last event */
    void *arg;
    bool has_terminal, is_detached;
    /* For terminals: the owner has ended the input. */
    bool has_input_end;
    bool must_type_end; /* Ctrl-D is not sent yet, because the buffer was full */
    bool is_in_line;    /* the last line of the input is not complete */
};

/* A terminal stays open as long as its program runs. So end the input as a person does,
 * by typing Ctrl-D. That key means end of input only at the beginning of a line. In the
 * middle of a line, two are needed, because the first Ctrl-D only flushes the line. */
static void type_end(struct mu_exec_call *x)
{
    static const char keys[] = "\x04\x04";
    int rc = x->ops->exec_write(x->exec, keys, x->is_in_line ? 2 : 1);
    x->must_type_end = rc == -EAGAIN;
}

/* ---- events of the containerizer ---- */

static void on_output(void *arg, int fd, const char *data, size_t len)
{
    struct mu_exec_call *x = arg;
    if (x->events != NULL) {
        x->events->output(x->arg, fd, data, len);
    }
}

static void on_writable(void *arg)
{
    struct mu_exec_call *x = arg;
    if (x->must_type_end) {
        type_end(x);
    } else if (x->events != NULL && x->events->writable != NULL) {
        x->events->writable(x->arg);
    }
}

static void on_ended(void *arg, const struct mu_exec_exit *how)
{
    struct mu_exec_call *x = arg;
    if (x->prev != NULL) {
        x->prev->next = x->next;
    } else {
        x->calls->first = x->next;
    }
    if (x->next != NULL) {
        x->next->prev = x->prev;
    }
    /* If the agent stops, exec_calls_stop() has already notified the owner. */
    if (x->events != NULL) {
        x->events->ended(x->arg, how);
    }
    free(x);
}

static const struct mu_exec_events events_of_call = {
    .output = on_output, .ended = on_ended, .writable = on_writable};

/* ---- begin ---- */

static int check(const struct exec_calls *calls,
                 const struct agent_containerizer *by,
                 const struct mu_exec_spec *spec,
                 struct mu_error *err)
{
    if (calls->is_stopping) {
        return mu_fail(err, MU_E_UNAVAILABLE, "the agent is stopping");
    }
    if (spec->argv == NULL || spec->argv[0] == NULL || spec->argv[0][0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "no program is given");
    }
    if (by->ops->exec == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "containerizer %s cannot run programs in its containers",
                       by->name);
    }
    if ((spec->user != NULL || spec->workdir != NULL || spec->detaches) &&
        (plug_abilities_of(by->ops, by->instance) & MU_CONTAINERIZER_EXEC_OPTIONS) == 0) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "containerizer %s lacks the ability 'exec_options', for another "
                       "user, another directory or a detached program",
                       by->name);
    }
    if (!spec->has_terminal) {
        return 0;
    }
    if (!spec->has_stdin) {
        return mu_fail(err, MU_E_INVALID, "a program with a terminal needs stdin too");
    }
    if (by->ops->exec_resize == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "containerizer %s cannot give a program a terminal. Ask for none, "
                       "as 'compose exec -T' does",
                       by->name);
    }
    return 0;
}

static int run(struct mu_exec_call *x,
               const struct agent_containerizer *by,
               const struct mu_container_id *id,
               struct mu_exec_spec *spec,
               struct mu_error *err)
{
    struct mu_pairs env = {0};
    if (spec->has_terminal) {
        spec->rows = spec->rows == 0 ? DEFAULT_ROWS : spec->rows;
        spec->columns = spec->columns == 0 ? DEFAULT_COLUMNS : spec->columns;
        if (spec->env != NULL) {
            mu_pairs_copy(&env, spec->env);
        }
        if (mu_pairs_get(&env, "TERM") == NULL) {
            mu_pairs_add(&env, "TERM", DEFAULT_TERM);
        }
        spec->env = &env;
    }
    int rc = by->ops->exec(by->instance, id, spec, &events_of_call, x, &x->exec, err);
    mu_pairs_release(&env);
    return rc;
}

/* It takes all parameters of exec() in struct mu_core, hence eight.
 * NOLINTNEXTLINE(readability-function-size) */
int exec_calls_begin(struct exec_calls *calls,
                     const struct agent_containerizer *by,
                     const struct mu_container_id *id,
                     const struct mu_exec_spec *wanted,
                     const struct mu_exec_events *events,
                     void *arg,
                     struct mu_exec_call **out,
                     struct mu_error *err)
{
    struct mu_exec_spec spec = {0};
    memcpy(&spec, wanted,
           MU_HAS(struct mu_exec_spec, wanted, detaches)
               ? sizeof(spec)
               : offsetof(struct mu_exec_spec, user));
    spec.struct_size = sizeof(spec);
    spec.has_stdin = spec.has_stdin && !spec.detaches;
    spec.has_terminal = spec.has_terminal && !spec.detaches;
    int rc = check(calls, by, &spec, err);
    if (rc < 0) {
        return rc;
    }
    struct mu_exec_call *x = MU_NEW(struct mu_exec_call);
    *x = (struct mu_exec_call){.calls = calls,
                               .next = calls->first,
                               .ops = by->ops,
                               .events = events,
                               .arg = arg,
                               .has_terminal = spec.has_terminal,
                               .is_detached = spec.detaches};
    rc = run(x, by, id, &spec, err);
    if (rc < 0) {
        free(x);
        /* The container has not started yet, or it has ended. */
        return rc == -ESRCH ? mu_fail(err, MU_E_NOT_FOUND, "the container is not running")
                            : rc;
    }
    if (calls->first != NULL) {
        calls->first->prev = x;
    }
    calls->first = x;
    *out = x;
    return 0;
}

void exec_calls_stop(struct exec_calls *calls)
{
    static const struct mu_exec_exit how = {.struct_size = sizeof(how),
                                            .message = "the agent is stopping"};
    calls->is_stopping = true;
    for (struct mu_exec_call *x = calls->first; x != NULL; x = x->next) {
        const struct mu_exec_events *events = x->events;
        x->events = NULL;
        /* The kill also resumes a paused output. Otherwise, the containerizer would wait
         * for an owner that no longer exists. */
        exec_call_kill(x);
        events->ended(x->arg, &how);
    }
}

/* ---- the owner's calls ---- */

int exec_call_write(struct mu_exec_call *x, const void *data, size_t len)
{
    if (x->has_input_end || x->is_detached) {
        return -EPIPE;
    }
    if (len == 0 && x->has_terminal) {
        x->has_input_end = true;
        type_end(x);
        return 0;
    }
    int rc = x->ops->exec_write(x->exec, data, len);
    if (rc == 0 && len > 0) {
        char last = ((const char *)data)[len - 1];
        x->is_in_line = last != '\n' && last != '\r';
    }
    return rc;
}

void exec_call_kill(struct mu_exec_call *x)
{
    if (!x->is_detached) {
        x->ops->exec_kill(x->exec);
    }
}

void exec_call_pause(struct mu_exec_call *x, bool is_paused)
{
    if (!x->is_detached) {
        x->ops->exec_pause(x->exec, is_paused);
    }
}

void exec_call_resize(struct mu_exec_call *x, uint16_t rows, uint16_t columns)
{
    /* Without a terminal, there is nothing to change. Ignore a size of 0, because
     * programs could not draw anything. A client may report that size when it hides its
     * window. */
    if (x->has_terminal && rows > 0 && columns > 0) {
        x->ops->exec_resize(x->exec, rows, columns);
    }
}
