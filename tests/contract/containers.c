/* See containers.h. */
#include "contract/containers.h"

#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <signal.h>

#include "base/alloc.h"
#include "contract/report.h"

static const struct containerizer_factory *const factories[] = {
    &containerizer_docker, &containerizer_external, &containerizer_mesos};

struct kit kit;
const struct containerizer_factory *factory;

/* ---- events from the plugin ---- */

static struct run *run_of(struct world *w, const struct mu_container_id *id)
{
    for (size_t i = 0; i < w->run_count; i++) {
        if (strcmp(w->runs[i].id.s, id->s) == 0) {
            return &w->runs[i];
        }
    }
    fail_msg("the plugin sent an event for a container that the test did not start: %s",
             id->s);
    abort(); /* not reached */
}

static void keep_how(struct run *r, const struct mu_container_exit *how)
{
    assert_true(how->struct_size > offsetof(struct mu_container_exit, message));
    assert_non_null(how->message);
    assert_true(how->message[0] != '\0');
    r->how = *how;
    snprintf(r->how_text, sizeof(r->how_text), "%s", how->message);
    r->how.message = r->how_text;
}

static void on_exited(void *arg,
                      const struct mu_container_id *id,
                      const struct mu_container_exit *how)
{
    struct world *w = arg;
    struct run *r = run_of(w, id);
    trace("%s: event exited: has_status %d, wait_status 0x%x, was_killed %d",
          r->task->id.s, how->has_status, (unsigned)how->wait_status, how->was_killed);
    require_rule(!r->exited, "The event exited comes once.", "It has come twice.");
    require_rule(!r->destroyed, "The event exited comes before the callback of destroy.",
                 "It has come later.");
    assert_true(r->launched || r->recovered_running);
    keep_how(r, how);
    r->exited = true;
    r->order_exited = ++w->order;
    if (r->destroys_when_exited) {
        run_ask_destroy(r);
    }
}

static const struct mu_containerizer_events events = {.exited = on_exited};

void run_on_launched(void *arg,
                     int status,
                     const char *error_text,
                     const struct mu_container_status *container)
{
    struct run *r = arg;
    require_later(!r->was_asked);
    trace("%s: launch -> %s", r->task->id.s, status_text(status, error_text));
    require_rule(!r->launched, RULE_ONCE, "The callback of launch has run twice.");
    r->launched = true;
    r->launch_status = status;
    if (status == 0) {
        assert_non_null(container);
        assert_true(container->struct_size >
                    offsetof(struct mu_container_status, detail));
        assert_non_null(container->ip);
        assert_non_null(container->detail);
        r->pid = container->pid;
    } else {
        assert_non_null(error_text);
        snprintf(r->text, sizeof(r->text), "%s", error_text);
    }
}

void run_on_destroyed(void *arg, int status, const char *error_text)
{
    struct run *r = arg;
    trace("destroy -> %s", status_text(status, error_text));
    require_rule(!r->destroyed, RULE_ONCE, "The callback of destroy has run twice.");
    r->destroyed = true;
    r->destroy_status = status;
    r->order_destroyed = ++r->w->order;
}

static void on_recovered(void *arg,
                         const struct mu_container_id *id,
                         bool is_running,
                         const struct mu_container_status *container,
                         const struct mu_container_exit *how)
{
    struct world *w = arg;
    struct run *r = run_of(w, id);
    trace("%s: on_each: is_running %d, %s an exit", r->task->id.s, is_running,
          how != NULL ? "with" : "without");
    assert_false(r->recovered);
    assert_false(w->recovery_done);
    assert_true(!is_running || container != NULL);
    r->recovered = true;
    r->recovered_running = is_running;
    r->recovered_how = how != NULL;
    if (is_running) {
        r->pid = container->pid;
    }
    if (how != NULL) {
        keep_how(r, how);
    }
    if (r->destroys_when_recovered) {
        w->ops->destroy(kit.instance, id, run_on_destroyed, r);
        require_later(r->destroyed);
    }
}

static void on_recovery_done(void *arg, int status, const char *error_text)
{
    struct world *w = arg;
    trace("recover -> %s", status_text(status, error_text));
    assert_int_equal(status, 0);
    assert_false(w->recovery_done);
    w->recovery_done = true;
}

/* ---- arguments ---- */

/* Arguments are valid only during a call. So the plugin gets a copy of the spec, which
 * spoil_spec() overwrites afterwards. */
struct lent_spec {
    struct mu_container_spec spec;
    struct mu_pairs env;
    char *sandbox, *label;
};

static void lend_spec(struct lent_spec *l, const struct run *r)
{
    l->spec = run_spec(r);
    l->env = (struct mu_pairs){0};
    mu_pairs_copy(&l->env, &r->env);
    l->spec.env = &l->env;
    l->spec.sandbox = l->sandbox = mu_xstrdup(l->spec.sandbox);
    l->spec.agent_label = l->label = mu_xstrdup(l->spec.agent_label);
}

static void spoil_spec(struct lent_spec *l)
{
    for (size_t i = 0; i < l->env.count; i++) {
        explicit_bzero(l->env.v[i].value, strlen(l->env.v[i].value));
    }
    mu_pairs_release(&l->env);
    explicit_bzero(l->sandbox, strlen(l->sandbox));
    explicit_bzero(l->label, strlen(l->label));
    free(l->sandbox);
    free(l->label);
    explicit_bzero(l, sizeof(*l));
}

/* ---- the world ---- */

void world_begin_instance(struct world *w)
{
    kit_create(&kit);
    w->ops = kit.plugin->ops;
    w->ops->listen(kit.instance, &events, w);
    kit_start(&kit);
}

void world_recover(struct world *w, struct run *const *known, size_t count, bool launched)
{
    static struct mu_container_known list[RUNS_MAX];
    static struct lent_spec lent[RUNS_MAX];
    struct mu_error err;

    for (size_t i = 0; i < count; i++) {
        known[i]->recovered = false;
        known[i]->exited = false;
        known[i]->launched = false;
        lend_spec(&lent[i], known[i]);
        list[i] = (struct mu_container_known){
            .spec = lent[i].spec, .launched = launched && !known[i]->was_interrupted};
    }
    w->recovery_done = false;
    trace("recover(%zu known containers)", count);
    assert_int_equal(w->ops->recover(kit.instance, list, count, on_recovered,
                                     on_recovery_done, w, &err),
                     0);
    require_later(w->recovery_done);
    for (size_t i = 0; i < count; i++) {
        require_later(known[i]->recovered);
        spoil_spec(&lent[i]);
    }
    explicit_bzero(list, sizeof(list));
    kit_await(&kit, &w->recovery_done, "the callback of recover");
    for (size_t i = 0; i < count; i++) {
        assert_true(known[i]->recovered);
    }
}

int world_setup(void **state)
{
    struct world *w = MU_NEW(struct world);
    kit_host_open(&kit);
    world_begin_instance(w);
    world_recover(w, NULL, 0, false);
    *state = w;
    return 0;
}

struct figures {
    bool done;
    int status;
    struct mu_container_usage usage;
};

static void on_usage(void *arg, int status, const struct mu_container_usage *usage)
{
    struct figures *f = arg;
    f->status = status;
    if (usage != NULL) {
        f->usage = *usage;
    }
    f->done = true;
}

struct mu_container_usage run_usage(struct run *r)
{
    struct figures f = {0};
    struct mu_error err;
    assert_int_equal(r->w->ops->usage(kit.instance, &r->id, on_usage, &f, &err), 0);
    require_later(f.done);
    await(f.done);
    assert_int_equal(f.status, 0);
    return f.usage;
}

void world_need_memory_limit(struct world *w)
{
    bool has_limit = factory->has_memory_limit != NULL && factory->has_memory_limit();
    /* An outside plugin claims a limit by reporting it. */
    if (factory == &containerizer_other && w->ops->usage != NULL) {
        struct run *r = run_launch(w, "sleep 1000");
        struct figures f = {0};
        if (w->ops->usage(kit.instance, &r->id, on_usage, &f, NULL) == 0) {
            await(f.done);
        }
        has_limit = f.usage.mem_limit_bytes > 0;
        run_destroy(r);
    }
    if (!has_limit) {
        report_unclaimed("memory limits (the plugin reports none on this host)");
    }
}

/* The agent would delete a volume's data with such a sandbox. */
static bool has_mount_in_sandbox(const struct run *r)
{
    FILE *mounts = fopen("/proc/self/mountinfo", "re");
    mu_auto_free char *line = NULL, *below = mu_xasprintf(" %s/", r->sandbox);
    size_t cap = 0;
    bool has = false;
    while (mounts != NULL && !has && getline(&line, &cap, mounts) > 0) {
        has = strstr(line, below) != NULL;
    }
    if (mounts != NULL) {
        (void)fclose(mounts); /* nothing was written */
    }
    return has;
}

void run_wait_nothing_left(const struct run *r)
{
    for (unsigned i = 0; factory->is_left(&r->id); i++) {
        require(i < kit.limit_ms / 25, "A process or another part of %s is left.",
                r->id.s);
        kit_sleep(&kit, 25);
    }
}

void run_destroy(struct run *r)
{
    run_ask_destroy(r);
    run_wait_destroyed(r);
}

void run_ask_destroy(struct run *r)
{
    struct mu_container_id id = r->id;
    bool had_exited = r->exited;
    r->destroyed = false;
    trace("%s: destroy()", r->task->id.s);
    r->w->ops->destroy(kit.instance, &id, run_on_destroyed, r);
    explicit_bzero(&id, sizeof(id));
    require_later(r->destroyed || r->exited != had_exited);
}

void run_wait_destroyed(struct run *r)
{
    kit_await(&kit, &r->destroyed, "the callback of destroy");
    assert_int_equal(r->destroy_status, 0);
    /* A helper that a killed agent has left behind may need a moment to notice. */
    if (r->recovered) {
        run_wait_nothing_left(r);
    }
    require_rule(!factory->is_left(&r->id),
                 "Nothing is left of a container when the callback of destroy runs.",
                 "A process or another part of %s is left.", r->id.s);
    require_rule(!has_mount_in_sandbox(r), "destroy leaves nothing behind.",
                 "A mount is left in the sandbox of %s.", r->id.s);
}

int world_teardown(void **state)
{
    struct world *w = *state;
    for (size_t i = 0; i < w->run_count; i++) {
        if (w->runs[i].launch_status == 0 && !w->runs[i].destroyed) {
            run_destroy(&w->runs[i]);
        }
        mu_task_info_unref(w->runs[i].task);
        mu_pairs_release(&w->runs[i].env);
        free(w->runs[i].sandbox);
    }
    kit_destroy(&kit, true);
    kit_host_close(&kit);
    free(w);
    return 0;
}

void world_restart(struct world *w)
{
    kit_destroy(&kit, true);
    world_begin_instance(w);
}

int world_terminate(struct world *w, const struct mu_container_id *id)
{
    struct mu_error err = {0};
    int rc = w->ops->kill(kit.instance, id, SIGTERM, &err);
    trace("kill(%s, SIGTERM) returns %s", id->s, status_text(rc, err.text));
    return rc;
}

/* ---- runs ---- */

static void add_scalar(struct mu_task_info *task, const char *name, int64_t milli)
{
    struct mu_error err;
    assert_int_equal(mu_resources_add_scalar(&task->resources, name, "*", milli, &err),
                     0);
}

struct run *run_new(struct world *w)
{
    return run_new_as(w, NULL);
}

struct run *run_new_as(struct world *w, const struct mu_container_id *id)
{
    static unsigned serial;
    assert_true(w->run_count < RUNS_MAX);
    struct run *r = &w->runs[w->run_count++];
    r->w = w;
    snprintf(r->id.s, sizeof(r->id.s), "%08x-c0de-4000-8000-%012x", (unsigned)getpid(),
             ++serial);
    r->id = id != NULL ? *id : r->id;
    r->task = mu_task_info_create();
    snprintf(r->task->id.s, sizeof(r->task->id.s), "contract.%u", serial);
    snprintf(r->task->framework_id.s, sizeof(r->task->framework_id.s), "contract-0000");
    r->task->name = mu_xstrdup("contract");
    r->task->command.shell = true;
    add_scalar(r->task, "cpus", 100);
    add_scalar(r->task, "mem", 64 * 1000);
    const char *work_dir = kit.host->work_dir(kit.host);
    /* The path of a real sandbox is as long. */
    r->sandbox = mu_xasprintf("%s/%0200d-%s", work_dir, 0, r->id.s);
    assert_true(id != NULL || mkdir(r->sandbox, 0755) == 0);
    mu_pairs_add(&r->env, "GREETING", "hello world");
    mu_pairs_add(&r->env, "MESOS_TASK_ID", r->task->id.s);
    return r;
}

struct mu_container_spec run_spec(const struct run *r)
{
    return (struct mu_container_spec){.struct_size = sizeof(struct mu_container_spec),
                                      .id = r->id,
                                      .task = r->task,
                                      .sandbox = r->sandbox,
                                      .env = &r->env,
                                      .agent_label = kit.host->work_dir(kit.host)};
}

int run_try_launch(struct run *r)
{
    struct lent_spec lent;
    struct mu_error err = {0};
    lend_spec(&lent, r);
    trace("%s: launch(%s)", r->task->id.s,
          r->task->command.value != NULL ? r->task->command.value : "");
    int rc = r->w->ops->launch(kit.instance, &lent.spec, run_on_launched, r, &err);
    spoil_spec(&lent);
    snprintf(r->text, sizeof(r->text), "%s", rc < 0 ? err.text : "");
    r->was_asked = true;
    return rc;
}

void run_ask_launch(struct run *r)
{
    int rc = run_try_launch(r);
    require(rc >= 0, "launch has returned %s.", status_text(rc, r->text));
}

struct run *run_begin(struct world *w, const char *command)
{
    struct run *r = run_new(w);
    factory->fill(r->task, command);
    run_ask_launch(r);
    return r;
}

struct run *run_launch(struct world *w, const char *command)
{
    struct run *r = run_begin(w, command);
    kit_await(&kit, &r->launched, "the callback of launch");
    if (r->launch_status != 0) {
        fail_msg("The launch has failed with %s.",
                 status_text(r->launch_status, r->text));
    }
    return r;
}

void run_wait_exit(struct run *r)
{
    kit_await(&kit, &r->exited, "the event exited");
}

void run_assert_exit_code(const struct run *r, int code)
{
    if (!r->how.has_status || !WIFEXITED(r->how.wait_status) ||
        WEXITSTATUS(r->how.wait_status) != code) {
        fail_msg("expected exit status %d, got: %s", code, r->how_text);
    }
}

char *run_read_file(const struct run *r, const char *name)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", r->sandbox, name);
    FILE *f = fopen(path, "r");
    if (f == NULL) {
        return mu_xstrdup("(no such file)");
    }
    struct mu_buf text;
    char piece[4096];
    size_t n = 0;
    mu_buf_init(&text, 64 * 1024 * 1024);
    while ((n = fread(piece, 1, sizeof(piece), f)) > 0) {
        mu_buf_append(&text, piece, n);
    }
    fclose(f);
    return mu_buf_take(&text);
}

void run_assert_file(const struct run *r, const char *name, const char *content)
{
    mu_auto_free char *text = run_read_file(r, name);
    require(strcmp(text, content) == 0,
            "The sandbox's file %s has \"%.200s\", but must have \"%s\".", name, text,
            content);
}

void run_wait_for_text(struct run *r, const char *name, const char *wanted)
{
    for (unsigned i = 0; i < kit.limit_ms / 25; i++) {
        mu_auto_free char *text = run_read_file(r, name);
        if (strstr(text, wanted) != NULL) {
            return;
        }
        kit_sleep(&kit, 25);
    }
    fail_msg("'%s' did not appear in %s", wanted, name);
}

void run_assert_counted(const struct run *r, const char *name, int from, int to)
{
    mu_auto_free char *text = run_read_file(r, name);
    const char *p = text;
    for (int i = from; i <= to; i++) {
        char line[32];
        int len = snprintf(line, sizeof(line), "%d\n", i);
        if (strncmp(p, line, (size_t)len) != 0) {
            fail_msg("%s: expected %d, got '%.20s' at byte %td", name, i, p, p - text);
        }
        p += len;
    }
    assert_string_equal(p, "");
}

void run_wait_pid_gone(const struct run *r)
{
    /* Not every plugin reports the process id. Without an id, wait for the last line of
     * the container's output instead. No instance of the plugin exists at this moment, so
     * this function waits with poll() and does not run the host's loop. */
    for (unsigned i = 0; r->pid == 0 && i < kit.limit_ms / 20; i++) {
        mu_auto_free char *text = run_read_file(r, "stdout");
        if (strstr(text, "2\n") != NULL) {
            return;
        }
        (void)poll(NULL, 0, 20);
    }
    int fd = (int)syscall(SYS_pidfd_open, (pid_t)r->pid, 0);
    if (fd < 0) {
        assert_int_equal(errno, ESRCH);
        return;
    }
    struct pollfd ended = {.fd = fd, .events = POLLIN};
    assert_int_equal(poll(&ended, 1, kit.limit_ms), 1);
    close(fd);
}

void world_choose_factory(void)
{
    factory = &containerizer_other;
    for (size_t i = 0; kit.image == NULL && i < MU_COUNT_OF(factories); i++) {
        if (strcmp(factories[i]->plugin, kit.plugin->name) == 0) {
            factory = factories[i];
        }
    }
}

void world_load(int argc, char **argv)
{
    kit_load(&kit, argc, argv, MU_KIND_CONTAINERIZER);
    world_choose_factory();
}
