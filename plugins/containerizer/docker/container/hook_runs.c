#include "hook_runs.h"

#include <assert.h>
#include <string.h>

#include "exec/driver.h"
#include "kit/alloc.h"

enum { HOOK_TAIL_BYTES = 240 };

struct dkr_hook_run {
    struct dkr_container *c; /* NULL: cancelled. The next callback frees the struct */
    dkr_hooks_cb cb;
    enum mu_hook_moment moment;
    unsigned number;
    uint64_t end_ms; /* monotonic; 0: never */
    struct mu_exec *exec;
    uint64_t output_bytes;
    char tail[HOOK_TAIL_BYTES + 1]; /* of the output, as one line of ASCII */
};

static void start_next_hook(void *arg);

static const char *name_of_moment(const struct dkr_hook_run *r)
{
    return r->moment == MU_POST_START ? "post-start" : "pre-stop";
}

static void end_hook_run(struct dkr_hook_run *r, const char *why)
{
    struct dkr_container *c = r->c;
    if (c != NULL) {
        mu_auto_free char *failure =
            why == NULL
                ? NULL
                : plug_format("the %s hook %u failed: %s%s%s", name_of_moment(r),
                              r->number, why, r->tail[0] != '\0' ? ": " : "", r->tail);
        c->hook_run = NULL;
        r->cb(c, failure);
    }
    free(r);
}

static void on_hook_output(void *arg, int fd, const char *data, size_t len)
{
    struct dkr_hook_run *r = arg;
    size_t added = len < HOOK_TAIL_BYTES ? len : HOOK_TAIL_BYTES;
    size_t old = strlen(r->tail);
    size_t kept = old + added > HOOK_TAIL_BYTES ? HOOK_TAIL_BYTES - added : old;
    (void)fd;
    memmove(r->tail, r->tail + old - kept, kept);
    for (size_t i = 0; i < added; i++) {
        unsigned char byte = (unsigned char)data[len - added + i];
        r->tail[kept + i] = (char)(byte < ' ' ? ' ' : byte > '~' ? '?' : byte);
    }
    r->tail[kept + added] = '\0';
    r->output_bytes += len;
}

static void on_hook_ended(void *arg, const struct mu_exec_exit *how)
{
    struct dkr_hook_run *r = arg;
    r->exec = NULL;
    if (how->has_status && how->wait_status == 0) {
        start_next_hook(r);
    } else {
        end_hook_run(r, how->message);
    }
}

/* All of the exec call except the hook's program. */
static void put_hook_fields(const struct mu_hook *hook, struct mu_engine_fields *out)
{
    for (size_t i = 1; i < hook->args.count; i++) {
        dkr_fields_string(out, "Cmd.+", NULL, hook->args.v[i]);
    }
    for (size_t i = 0; i < hook->env.count; i++) {
        dkr_fields_string(out, "Env.+", NULL, hook->env.v[i]);
    }
    if (hook->user != NULL) {
        dkr_fields_string(out, "User", NULL, hook->user);
    }
    if (hook->workdir != NULL) {
        dkr_fields_string(out, "WorkingDir", NULL, hook->workdir);
    }
    if (hook->is_privileged) {
        dkr_fields_bool(out, "Privileged", true);
    }
}

static void start_next_hook(void *arg)
{
    static const struct mu_exec_events events = {.output = on_hook_output,
                                                 .ended = on_hook_ended};
    struct dkr_hook_run *r = arg;
    struct dkr_container *c = r->c;
    struct mu_engine_fields fields = {0};
    struct mu_error err;
    r->number++;
    r->tail[0] = '\0';
    const struct mu_hook *hook =
        c != NULL ? dkr_container_hook(c, r->moment, r->number) : NULL;
    int rc = 0;
    if (hook != NULL) {
        put_hook_fields(hook, &fields);
        uint64_t now_ms = c->in->host->now_ms(c->in->host);
        uint64_t left_ms = r->end_ms > now_ms ? r->end_ms - now_ms : 1;
        const char *const argv[] = {hook->args.v[0], NULL};
        const struct mu_exec_spec spec = {.struct_size = sizeof(spec),
                                          .argv = argv,
                                          .timeout_ms = r->end_ms != 0 ? left_ms : 0};
        const struct dkr_exec_place place = {
            .engine_id = c->machine.id, .first_pid = c->machine.pid, .fields = &fields};
        rc = dkr_exec(c->in, &place, &spec, &events, r, &r->exec, &err);
    }
    dkr_fields_release(&fields);
    if (hook == NULL || rc < 0) {
        end_hook_run(r, rc < 0 ? err.text : NULL);
    }
}

void dkr_hooks_run(struct dkr_container *c,
                   enum mu_hook_moment moment,
                   uint64_t limit_ms,
                   dkr_hooks_cb cb)
{
    const struct mu_host *h = c->in->host;
    assert(c->hook_run == NULL);
    c->hook_run = PLUG_NEW(struct dkr_hook_run);
    *c->hook_run =
        (struct dkr_hook_run){.c = c,
                              .cb = cb,
                              .moment = moment,
                              .end_ms = limit_ms != 0 ? h->now_ms(h) + limit_ms : 0};
    plug_jobs_later(&c->in->jobs, start_next_hook, c->hook_run);
}

void dkr_hooks_cancel(struct dkr_container *c)
{
    struct dkr_hook_run *r = mu_steal(&c->hook_run);
    if (r != NULL) {
        r->c = NULL;
        if (r->exec != NULL) {
            dkr_exec_kill(r->exec);
        }
    }
}

int dkr_hooks_progress(const struct dkr_hook_run *r,
                       uint64_t *out_mark,
                       struct mu_buf *text)
{
    (void)mu_buf_printf(text, "running the %s hook %u", name_of_moment(r), r->number);
    *out_mark = r->number + r->output_bytes;
    return 0;
}
