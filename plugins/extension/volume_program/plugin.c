/* Offers the interface "volumes" by running --volume_program once for each order.
 * docs/design/volume-program.md has the program's protocol. */
#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include <muster/kind/extension.h>
#include <muster/volumes.h>

#include "codec.h"
#include "kit/alloc.h"
#include "kit/earlier_runs.h"
#include "kit/list.h"
#include "kit/program_run.h"

enum { LIMIT_MIN_MS = 1000, LIMIT_MAX_MS = 24 * 3600 * 1000 };

static const struct mu_flag program_flags[] = {
    {"volume_program", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "PATH",
     "Executable that attaches external volumes to this host and detaches them. Without "
     "this flag, the agent gets no apps with external volumes."},
    {"volume_program_timeout", MU_FLAG_DURATION, MU_FLAG_GLOBAL_NAME, "2mins", NULL,
     "Timeout after which --volume_program is killed."},
    {0},
};

struct program {
    const struct mu_host *host;
    const char *path;  /* NULL or empty: none */
    uint64_t limit_ms; /* for each run */
    struct earlier_runs *earlier;
    struct order *orders;
    size_t leaving; /* runs that are not freed yet */
    mu_cb stopped;
    void *stopped_arg;
};

struct order {
    struct order *next;
    struct program *of;
    bool is_attach;
    struct program_run *run;
    int pid;
    bool may_be_attached; /* the order failed, but the volume may be attached */
    mu_volume_cb cb;
    void *arg;
};

/* ---- orders ---- */

/* Interpret the program's answer. Returns 0 if the program reports success. */
static int
read_answer(struct order *o, const struct program_result *r, struct mu_error *err)
{
    struct volume_answer answer = {0};
    struct mu_error why;
    int rc = volume_answer_decode(r->answer.data, r->answer.len, &answer, &why);
    if (rc == 0 && answer.busy != NULL && o->is_attach) {
        rc = mu_fail(err, -EBUSY, "%s", answer.busy);
    } else if (rc == 0 && (answer.error != NULL || answer.busy != NULL)) {
        rc = mu_fail(err, -EIO, "%s", answer.error != NULL ? answer.error : answer.busy);
    } else if (r->status < 0) {
        rc = mu_fail(err, r->status, "%s", r->err.text);
        /* With -ENOEXEC, the program never started. With -EIO, the program has noticed
         * its own failure. It may have attached the volume partly, but no task uses the
         * volume, so it does not count as attached. After any other error, the volume may
         * be attached. */
        o->may_be_attached = r->status != -EIO && r->status != -ENOEXEC;
    } else if (rc < 0) {
        rc = mu_fail(err, MU_E_PROTOCOL,
                     "the program has not responded with a JSON object: %s", why.text);
        o->may_be_attached = true;
    }
    free(answer.busy);
    free(answer.error);
    return rc;
}

static void on_ended(void *arg, const struct program_result *r)
{
    struct order *o = arg;
    struct mu_error err = {0};
    PLUG_UNLINK(&o->of->orders, o);
    if (o->pid > 0) {
        earlier_runs_end(o->of->earlier, o->pid);
    }
    int status = read_answer(o, r, &err);
    o->cb(o->arg, status, err.text, o->may_be_attached);
    free(o);
}

/* Record the run in a file before the program receives its input, which names the volume.
 * If the agent dies before the file exists, the program gets an empty input. So an
 * unrecorded run cannot disturb the runs of the restarted agent. */
static void on_started(void *arg, int pid)
{
    struct order *o = arg;
    o->pid = pid;
    earlier_runs_begin(o->of->earlier, pid);
}

static int
run(const struct order *wish, const struct mu_volume_order *what, struct mu_error *err)
{
    struct program *p = wish->of;
    int pid = earlier_runs_find(p->earlier);
    if (pid != 0) {
        /* With EBUSY, the task waits instead of failing. */
        return mu_fail(err, -EBUSY,
                       "process %d of the volume program has not ended since the agent "
                       "was restarted",
                       pid);
    }
    struct mu_buf input;
    mu_buf_init(&input, VOLUME_ORDER_MAX);
    volume_order_encode(&input, what);
    if (!mu_buf_ok(&input)) {
        mu_buf_release(&input);
        return mu_fail(err, -E2BIG, "the options of the volume are too long");
    }
    /* The agent's other variables may contain secrets, and the program needs none. */
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment */
    const char *path = getenv("PATH"), *home = getenv("HOME");
    mu_auto_free char *path_entry = plug_format("PATH=%s", path != NULL ? path : "");
    mu_auto_free char *home_entry = plug_format("HOME=%s", home != NULL ? home : "/");
    const struct program_order order = {.program = p->path,
                                        .verb = wish->is_attach ? "attach" : "detach",
                                        .input = &input,
                                        .answer_max = VOLUME_ANSWER_MAX,
                                        .limit_ms = p->limit_ms,
                                        .env = (char *[]){path_entry, home_entry, NULL},
                                        .dir = "/",
                                        .started = on_started};
    struct order *o = plug_copy(wish, sizeof(*wish));
    o->next = p->orders;
    p->orders = o;
    o->run = program_run_begin(p->host, &order, on_ended, o);
    return 0;
}

static int attach_volume(void *p,
                         const struct mu_volume_order *o,
                         mu_volume_cb cb,
                         void *arg,
                         struct mu_error *err)
{
    return run(&(struct order){.of = p, .is_attach = true, .cb = cb, .arg = arg}, o, err);
}

static int detach_volume(void *p,
                         const struct mu_volume_order *o,
                         mu_volume_cb cb,
                         void *arg,
                         struct mu_error *err)
{
    return run(&(struct order){.of = p, .cb = cb, .arg = arg}, o, err);
}

static int check_program(void *instance, struct mu_error *err)
{
    const char *path = ((const struct program *)instance)->path;
    if (path == NULL || path[0] == '\0') {
        return MU_E_UNSUPPORTED;
    }
    /* The path must be absolute, because the program does not run in the agent's current
     * directory. */
    return path[0] == '/' && access(path, X_OK) == 0
               ? 0
               : mu_fail(
                     err, MU_E_INVALID,
                     "--volume_program: '%s' is not the absolute path of an executable",
                     path);
}

/* ---- life ---- */

static int program_create(const struct mu_host *host,
                          const struct mu_flags *values,
                          void **out_instance,
                          struct mu_error *err)
{
    uint64_t limit_ms = mu_flags_duration_ms(values, "volume_program_timeout");
    if (limit_ms < LIMIT_MIN_MS || limit_ms > LIMIT_MAX_MS) {
        return mu_fail(err, MU_E_INVALID,
                       "--volume_program_timeout: %" PRIu64
                       " ms is not between %d and %d ms",
                       limit_ms, LIMIT_MIN_MS, LIMIT_MAX_MS);
    }
    struct program *p = PLUG_NEW(struct program);
    p->host = host;
    p->path = mu_flags_string(values, "volume_program");
    p->limit_ms = limit_ms;
    *out_instance = p;
    return 0;
}

static void program_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)instance, (void)roles, (void)core;
}

/* The agent has locked the work_dir, so no other agent adds a run to those found here. */
static int program_start(void *instance, struct mu_error *err)
{
    struct program *p = instance;
    (void)err;
    p->earlier = earlier_runs_open(p->host, "meta/volume-program", p->limit_ms);
    return 0;
}

static void on_left(void *arg)
{
    struct program *p = arg;
    if (--p->leaving == 0) {
        p->stopped(p->stopped_arg);
    }
}

/* Running programs are not killed, because that would leave their volumes in an unknown
 * state. The next agent waits for them. */
static void program_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct program *p = instance;
    p->stopped = stopped_cb;
    p->stopped_arg = arg;
    for (p->leaving = 1; p->orders != NULL; p->leaving++) {
        struct order *o = p->orders;
        p->orders = o->next;
        program_run_leave(o->run, on_left, p);
        free(o);
    }
    (void)p->host->timer_start(p->host, 0, on_left, p);
}

static void program_destroy(void *instance)
{
    earlier_runs_close(((struct program *)instance)->earlier);
    free(instance);
}

static const struct mu_api_ops program_ops = {sizeof(program_ops), program_attach};
static const struct mu_volume_driver program_driver = {
    sizeof(program_driver), check_program, attach_volume, detach_volume};

MU_PLUGIN_DEFINE(extension_volume_program) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "volume_program",
    .version = MU_PLUGIN_VERSION,
    .summary = "attaches external volumes with the operator's executable",
    .flags = program_flags,
    .ops = &program_ops,
    .create = program_create,
    .start = program_start,
    .stop = program_stop,
    .destroy = program_destroy,
    .interfaces = (const struct mu_interface[]){{MU_VOLUMES, &program_driver}, {0}},
    .roles = MU_ROLE_AGENT,
};
